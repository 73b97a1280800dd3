/**
 * Measures the index of events without a node: each random key is looked up and then written, as for a new event. It
 * reports at each power of ten what the keys since the one before have cost, with all background work.
 */
import { createCipheriv } from 'node:crypto'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { encodeFacts } from '../../node/store/records/block-facts.ts'
import { eventHashKey, factsKey } from '../../node/store/records/keys.ts'
import { versionWrite } from '../../node/store/records/meta.ts'
import { u64 } from '../../src/bytes.ts'
import { bar, type Line } from '../support/terminal.ts'
import type { Conclusion } from './conclude.ts'
import { round } from './figures.ts'
import { bytesIn } from './folder.ts'
import { diskBytesOf } from './machine.ts'

export interface StoreAloneOptions {
  readonly keys: number
  /** In layout 5, the keys are in LevelDB. */
  readonly layout: number
  readonly dir: string
  readonly line: Line
}

const BATCH_KEYS = 1_000
const READ_BATCHES = 10
const NO_HASH = '00'.repeat(32)
const FACTS = encodeFacts({
  height: 0,
  term: 0,
  hash: NO_HASH,
  firstIndex: 0,
  size: 0,
  root: new Uint8Array(32),
  time: 0,
})
const COLUMNS = [
  'keys',
  'CPU µs, new key',
  'bytes written',
  'bytes on disk',
  'CPU µs, stored key',
  'CPU ms, opening',
  'peak MiB',
]

export async function storeAlone({
  keys,
  layout,
  dir,
  line,
}: StoreAloneOptions): Promise<Pick<Conclusion, 'figures' | 'tables'>> {
  const empty = await openStoreDirectory(dir)
  await empty.records.write([versionWrite(NO_HASH, layout)], true).finally(() => empty.close())
  let parts = await openStoreDirectory(dir)
  const rows: number[][] = []
  const batches = Math.ceil(keys / BATCH_KEYS)
  try {
    for (let done = 0, end = Math.min(100, batches); done < batches; end = Math.min(10 * end, batches)) {
      const count = (end - done) * BATCH_KEYS
      const bytesBefore = (await diskBytesOf(process.pid)) ?? Number.NaN
      const writeMs = await cpuMsFor(async () => {
        for (; done < end; done++) {
          const batch = keysOf(done)
          if (await parts.index.stored.findFirst(batch)) throw new Error('A new key was found.')
          const writes = batch.map((key) => ({ key, value: u64(done) }))
          await parts.write(
            { index: writes, records: [{ key: factsKey(done), value: FACTS }], applied: done },
            false,
          )
          line.update(`writing keys ${bar(done * BATCH_KEYS, keys)}`)
        }
        await parts.index.files?.settle()
        await parts.close()
      })
      const written = ((await diskBytesOf(process.pid)) ?? Number.NaN) - bytesBefore
      const onDisk = await bytesIn(dir)
      const openMs = await cpuMsFor(async () => {
        parts = await openStoreDirectory(dir)
      })
      const readMs = await cpuMsFor(async () => {
        for (let i = 0; i < READ_BATCHES; i++) {
          const found = await parts.index.stored.getMany(keysOf(Math.floor((i * done) / READ_BATCHES)))
          if (found.includes(undefined)) throw new Error('A stored key is missing.')
        }
      })
      const total = done * BATCH_KEYS
      const costs = [round((1_000 * writeMs) / count, 1), round(written / count), round(onDisk / total)]
      const readUs = round((1_000 * readMs) / (READ_BATCHES * BATCH_KEYS), 1)
      rows.push([total, ...costs, readUs, round(openMs), round(process.resourceUsage().maxRSS / 1_024)])
      line.done(
        rows
          .at(-1)!
          .map((value, i) => `${COLUMNS[i]}: ${value}`)
          .join('; '),
      )
    }
  } finally {
    await parts.close()
  }
  return {
    figures: { keys, layout },
    tables: [{ title: `The index alone, layout ${layout}`, columns: COLUMNS, rows }],
  }
}

/** The same pseudorandom keys for the same number. */
function keysOf(batch: number): Uint8Array[] {
  const start = Buffer.concat([u64(batch), u64(0)])
  const bytes = createCipheriv('aes-128-ctr', Buffer.alloc(16), start).update(Buffer.alloc(32 * BATCH_KEYS))
  return Array.from({ length: BATCH_KEYS }, (_, i) => eventHashKey(bytes.subarray(32 * i, 32 * i + 32)))
}

/** Of all threads. */
async function cpuMsFor(work: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage()
  await work()
  const { user, system } = process.cpuUsage(before)
  return (user + system) / 1_000
}
