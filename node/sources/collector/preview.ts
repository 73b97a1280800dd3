/** The events that a log would give for a sample file, before their encryption. */

import { FormatError } from '../../../src/errors.ts'
import type { SealRule } from '../../client/seal-rules.ts'
import type { DigestKey } from '../common/digests.ts'
import type { MappedRecord } from '../common/mapping.ts'
import type { LogConfig } from './config.ts'
import { eventOfLine } from './events.ts'
import { checkJsonLines } from './json-log.ts'
import { isBlank, linesIn } from './lines.ts'

export async function previewLog(
  config: LogConfig,
  sample: { readonly name: string; readonly body: Uint8Array },
  rules: readonly SealRule[],
  key: DigestKey,
): Promise<MappedRecord[]> {
  async function* read() {
    yield sample.body
    // A node would wait for the end of the last line.
    yield Uint8Array.of(0x0a)
  }
  const isMapped = 'mapping' in config.kind
  if (isMapped) await checkJsonLines(sample.name, { read })
  const records: MappedRecord[] = []
  let number = 0
  for await (const line of linesIn(read(), 0)) {
    number++
    if (isMapped && isBlank(line)) continue
    const found = await eventOfLine({ ...line, number }, config, rules, async () => key)
    const fault =
      found.isUnreadable && new FormatError('bad-field', `The line is not a record of ${config.name}.`)
    records.push({ ...(fault && { fault }), ...found })
  }
  return records
}
