/** Fetches the file of an epoch from another node, and verifies it against the recorded root. */
import { fromBase64 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { object } from '../../../src/json.ts'
import type { EpochRecord } from '../../../src/ledger/epoch-record.ts'
import { inTurns } from '../../platform/clock.ts'
import { NAME, type Ports } from './ports.ts'
import { encodeQuestion } from './questions.ts'
import { verifiedCopy } from './rows-file.ts'

/** Fits into the response to a peer. */
export const PART_BYTES = 57_344
/** Several times the largest epoch: 8 MiB of keys, and one more block. */
const FILE_BYTES_MAX = 134_217_728
const PART_MS = 5_000
/** So that a slow node cannot keep the others from being asked. */
const FILE_MS = 60_000

type PartAt = (position: number) => Promise<Uint8Array>

/** Undefined if no node that responds has the rows. */
export async function fetchRows(ports: Ports, record: EpochRecord): Promise<Uint8Array | undefined> {
  const { reader, askPeer, sources, clock, logger } = ports
  const { number } = record
  const fromPeers = reader.view().status.peers.map(
    (peer): PartAt =>
      (position) =>
        askPeer(peer, NAME, encodeQuestion({ kind: 'rows', number, position }), PART_MS),
  )
  const fromSources = sources.map(
    (source): PartAt =>
      async (position) =>
        fromBase64(String(object(await source('epoch.rows', { number, position }), 'The response').part)),
  )
  for (const partAt of [...fromPeers, ...fromSources]) {
    try {
      const endMs = clock.elapsed() + FILE_MS
      const file = await download(partAt, () => clock.elapsed() < endMs)
      if (file.length > 0) return await inTurns(clock, verifiedCopy(record, file))
    } catch (error) {
      logger.debug(
        { epoch: number, error: errorMessage(error) },
        'a node did not provide the rows of an epoch',
      )
    }
  }
  return undefined
}

async function download(partAt: PartAt, hasTime: () => boolean): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  for (let position = 0; position < FILE_BYTES_MAX && hasTime(); position += PART_BYTES) {
    parts.push(await partAt(position))
    if (parts.at(-1)!.length !== PART_BYTES) break
  }
  return Buffer.concat(parts)
}
