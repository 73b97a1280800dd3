/** The time of `qat prove` for one person's events of a year, with their decrypted values, among those of many other people. */
import { randomBytes, randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type PersonKey, sealEvent } from '../../node/client/seal-keys.ts'
import { createClient } from '../../node/client/transport.ts'
import { readReaderKey } from '../../node/crypto/reader-key.ts'
import { sealing } from '../../node/crypto/sealing.ts'
import { openLayout } from '../../node/devnet/layout.ts'
import { DEVNET_LEDGER } from '../../node/devnet/names.ts'
import { inParts } from '../../node/platform/in-parts.ts'
import { utf8 } from '../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { signGroup } from '../../src/ledger/group.ts'
import { type KeyRecord, keyRecordJson, newFieldKey } from '../../src/ledger/key-record.ts'
import { pseudonymOf } from '../../src/ledger/pseudonym.ts'
import { KEYS_PER_CALL_MAX } from '../../src/ledger/vault-request.ts'
import type { Line } from '../support/terminal.ts'
import { createReaderKey, qatIn, READER, setVault } from '../support/vault.ts'
import { BenchCluster } from './cluster.ts'
import { round, spread } from './figures.ts'
import type { Close } from './folder.ts'
import { foundWithPast } from './past.ts'
import type { Figures } from './result.ts'

export interface PersonListOptions {
  readonly events: number
  readonly people: number
  readonly port: number
  readonly dir: string
  readonly line: Line
  readonly onClose: (close: Close) => void
}

const SOURCE = '//hospital'
const YEAR_MS = 365 * 86_400_000
const GROUP_EVENTS = 100
/** More than one a day, so that each day has an epoch. */
const BLOCKS_MIN = 500
const BLOCK_GROUPS_MAX = 16
const BYTES_PER_EVENT = 2_000
const ROUNDS = 5
const READY_MS = 180_000
/** Written last, so it marks a complete past. It has the time at which the past begins. */
const MADE = 'made'

const idOf = (person: number): string => `MRN-${100_000 + person}`

export async function personList(options: PersonListOptions): Promise<Figures> {
  const { events, people, dir, line, onClose } = options
  const foundedMs = Date.now() - YEAR_MS
  const keys = existsSync(join(dir, MADE)) ? undefined : await writePast(options, foundedMs)
  line.update('waiting for the node to index the past …')
  const cluster = await BenchCluster.start({ dir, readyMs: READY_MS })
  onClose(() => cluster.stop())
  const [rpc, { token }] = [cluster.urls[0]!, cluster.devnet]
  const node = createClient(rpc, { token, timeoutMs: READY_MS })
  const indexed = async (until: string): Promise<void> => {
    while (!(await node.call<{ closed: boolean }>('epoch.close', { until })).closed);
  }
  if (keys) {
    // Without the index, the admin's command would have to read the whole past.
    await indexed(formatInstant(Date.now()))
    await setVault(cluster.devnet)
    for (const part of inParts(keys, KEYS_PER_CALL_MAX))
      await node.call('vault.keep', { keys: part.map(keyRecordJson) })
    await writeFile(join(dir, MADE), formatInstant(foundedMs))
  }
  // A year that is over needs no new epoch.
  const to = formatInstant(Date.now())
  await indexed(to)

  line.update('making lists …')
  const from = await readFile(join(dir, MADE), 'utf8')
  const listed = Math.floor(events / people)
  const times: number[] = []
  // Each round asks about another person, so that the node has kept no proof for it.
  for (let person = 0; person < Math.min(ROUNDS, people); person++) {
    const question = ['--data-subject', idOf(person), '--from', from, '--to', to, '--policy', 'policy']
    for (const name of ['list.zip', 'list.json']) await rm(join(dir, name), { force: true })
    const beganMs = performance.now()
    await qatIn(dir, [
      ...['prove', '--complete', ...question, '--reader-key', READER.key],
      ...['--out', 'list.zip', '--disclosure', 'list.json', '--rpc', rpc, '--token', token],
    ])
    times.push(performance.now() - beganMs)
    const printed = await qatIn(dir, ['verify', 'list.zip', ...question, '--disclosed', 'list.json'])
    if (printed.split('confirmed').length <= listed)
      throw new Error(`The list lacks some of its ${listed} changes.`)
  }
  line.done(`listed ${listed} of ${events} events`)
  return { events, people, listed, listMs: round(spread(times).p50), listFirstMs: round(times[0]!) }
}

/** Returns the keys for the erasure key store. Those who will be listed have one for each event, and the others one in all. */
async function writePast(
  { events, people, port, dir, line }: PersonListOptions,
  foundedMs: number,
): Promise<KeyRecord[]> {
  const layout = { dir, nodes: 1, port, foundedMs }
  await rm(dir, { recursive: true, force: true })
  await openLayout(layout)
  await createReaderKey(dir)
  const { publicKey } = await readReaderKey(join(dir, READER.key))
  const readers = [{ name: READER.name, publicKey }]
  const salts = Array.from({ length: people }, () => randomBytes(32).toString('hex'))
  const keys: PersonKey[] = []
  const records: KeyRecord[] = []
  const eventAt = (number: number): Uint8Array => {
    const person = number % people
    const [patient, salt] = [idOf(person), salts[person]!]
    const time = formatInstant(foundedMs + Math.floor((YEAR_MS * number) / events))
    if (person < ROUNDS || !keys[person]) {
      const { key, record } = newFieldKey(sealing, patient, time, readers, { salt, source: SOURCE })
      keys[person] = { key, pseudonym: pseudonymOf(salt, patient) }
      records.push(record)
    }
    return utf8(
      JSON.stringify(sealEvent(changeOf(patient, time), ['/before', '/after', '/patient'], keys[person]!)),
    )
  }
  const entries = Math.ceil(events / GROUP_EVENTS)
  await foundWithPast({
    ...{ layout, present: 1, entries, line, entryBytes: BYTES_PER_EVENT * GROUP_EVENTS },
    blockEntries: Math.min(BLOCK_GROUPS_MAX, Math.ceil(entries / BLOCKS_MIN)),
    pastEntry(number, signer) {
      const first = number * GROUP_EVENTS
      const payloads = Array.from({ length: Math.min(GROUP_EVENTS, events - first) }, (_, i) =>
        eventAt(first + i),
      )
      return signGroup(payloads, DEVNET_LEDGER, signer, randomBytes)
    },
  })
  return records
}

function changeOf(patient: string, time: string): JsonObject {
  return {
    ...{ specversion: '1.0', id: randomUUID(), source: SOURCE, type: 'data.updated', time },
    datacontenttype: 'application/json',
    data: {
      ...{ actor: 'internist', action: 'update', object: 'chart', outcome: 'success', purpose: 'treatment' },
      ...{ patient, before: { diagnosis: 'suspected' }, after: { diagnosis: 'confirmed' } },
    },
  }
}
