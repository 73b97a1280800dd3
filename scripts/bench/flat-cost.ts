/**
 * Compares one validator that has a long past of grouped events with one that has a short past. A single node waits for
 * no peer, so the cost of its store shows most clearly.
 */
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { openLayout } from '../../node/devnet/layout.ts'
import { FILES } from '../../node/folder/layout.ts'
import { SHARES } from '../../node/platform/background-budget.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { Throttle } from '../../node/platform/throttle.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { BLOCKS_DIRECTORY } from '../../node/store/records/keys.ts'
import { Archiver, archiveAll } from '../../node/store/transfer/archiver.ts'
import type { Line } from '../support/terminal.ts'
import { closedLoopOf } from './closed-loops.ts'
import { BenchCluster } from './cluster.ts'
import type { Conclusion } from './conclude.ts'
import { round } from './figures.ts'
import { bytesIn, type Close } from './folder.ts'
import { copyShared } from './history.ts'
import { cpuMsOf, diskBytesOf } from './machine.ts'
import { peakRssMiB } from './meters.ts'
import { foundWithPast } from './past.ts'
import { measureProofs } from './proofs.ts'
import { measureRestart } from './restart.ts'
import { benchEntry, GROUPED } from './workload.ts'

export interface FlatCostOptions {
  readonly events: number
  readonly small: number
  readonly seconds: number
  readonly clients: number
  readonly port: number
  /** Keeps the ledgers between runs. Each run measures a copy. */
  readonly data: string
  readonly line: Line
  readonly onClose: (close: Close) => void
}

/** About 2 MB. */
const BLOCK_GROUPS = Math.floor(2_048 / GROUPED.events)
const BYTES_PER_EVENT = 1_300
const READY_MS = 180_000
const SCRUBBED_BLOCKS = 48
const IDLE = { samples: 10, sampleMs: 500, share: 0.25 }
const MADE = 'made.json'

interface Made {
  /** Of the whole past, so it includes the rare large merges that a short load can miss. */
  readonly pastBytesPerEvent: number
}

export async function flatCost(options: FlatCostOptions): Promise<Pick<Conclusion, 'figures' | 'tables'>> {
  const sizes = [options.small, options.events]
  for (const events of sizes) await prepare(events, options)
  const [small, large] = [await measure(options.small, options), await measure(options.events, options)]
  const names = Object.keys(small) as (keyof typeof small)[]
  const ratio = (name: keyof typeof small) => round(large[name] / small[name], 2)
  return {
    figures: {
      events: options.events,
      groupSize: GROUPED.events,
      throughputRatio: ratio('eventsPerS'),
      cpuRatio: ratio('cpuUsPerEvent'),
      bytesRatio: Math.max(ratio('bytesPerEvent'), ratio('pastBytesPerEvent')),
      memoryRatio: ratio('rssMaxMiB'),
      proofRatio: ratio('proveP50Ms'),
      restartReadyMs: large.restartReadyMs,
      restartAfterKillMs: large.restartAfterKillMs,
      archivedDiskPerEvent: await archivedDisk(options),
      failed: small.failed + large.failed,
    },
    tables: [
      {
        title: 'By size',
        columns: ['', ...sizes.map((events) => `${events.toLocaleString('en')} events`)],
        rows: names.map((name) => [name, small[name], large[name]]),
        note: 'The aims are: throughput at least 0.9, bytes at most 1.5, memory at most 1.3, a proof at most 2, and a restart within 5 s.',
      },
    ],
  }
}

/** The name has the size of the groups, so that a past of another shape is never continued. */
function keptIn(data: string, events: number): string {
  return join(data, `${events}-in-groups-of-${GROUPED.events}`)
}

/** Writes what is missing of the past, and lets the node's features read it. */
async function prepare(events: number, { data, port, line, onClose }: FlatCostOptions): Promise<void> {
  const dir = keptIn(data, events)
  if (!(await stat(join(dir, MADE)).catch(() => false))) {
    let signed = 0
    const before = (await diskBytesOf(process.pid)) ?? Number.NaN
    await foundWithPast({
      ...{ layout: { dir, nodes: 1, port }, present: 1, line },
      ...{ entries: Math.ceil(events / GROUPED.events), blockEntries: BLOCK_GROUPS },
      entryBytes: BYTES_PER_EVENT * GROUPED.events,
      pastEntry(number, signer) {
        signed += GROUPED.events
        return benchEntry(`past-${number}`, signer, GROUPED)
      },
    })
    const made: Made = {
      pastBytesPerEvent: round((((await diskBytesOf(process.pid)) ?? 0) - before) / signed),
    }
    await writeFile(join(dir, MADE), JSON.stringify(made))
  }
  line.update(`${events} events: waiting until the node has read its past …`)
  const cluster = await BenchCluster.start({ dir, readyMs: READY_MS })
  onClose(() => cluster.stop())
  await untilIdle(cluster.nodes[0]!.pid!)
  await cluster.stop()
}

/**
 * The scrubber and the index of counts go on in short bursts for hours, so this looks at the average. A process that gets no
 * processor on a busy machine is not idle, so it also looks at its state.
 */
async function untilIdle(pid: number): Promise<void> {
  for (;;) {
    const beforeMs = (await cpuMsOf(pid)) ?? 0
    let running = 0
    for (let i = 0; i < IDLE.samples; i++) {
      await sleep(IDLE.sampleMs)
      if (/\) R /.test(await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => ''))) running++
    }
    const share = (((await cpuMsOf(pid)) ?? 0) - beforeMs) / (IDLE.samples * IDLE.sampleMs)
    if (share < IDLE.share && running < IDLE.samples / 2) return
  }
}

async function measure(events: number, { data, seconds, clients, line, onClose }: FlatCostOptions) {
  const [kept, dir] = [keptIn(data, events), join(data, 'run')]
  const { pastBytesPerEvent }: Made = JSON.parse(await readFile(join(kept, MADE), 'utf8'))
  const remove = () => rm(dir, { recursive: true, force: true })
  onClose(remove)
  await copyShared(kept, dir)
  const besideBlocks = await bytesBesideBlocks(dir)
  const cluster = await BenchCluster.start({ dir, readyMs: READY_MS })
  onClose(() => cluster.stop())
  const { name, dir: folder } = cluster.nodes[0]!
  line.update(`${events} events: proofs …`)
  const { proveMs } = await measureProofs(cluster.urls[0]!)
  const bench = { cluster, line, clients, rampSeconds: 3, limitPerS: undefined }
  const { result, meter } = await closedLoopOf(bench, GROUPED, seconds)
  const done = result.done * GROUPED.events
  const rssMaxMiB = await peakRssMiB(cluster.nodes)
  line.update(`${events} events: restarts …`)
  const killed = await measureRestart(cluster.devnet, name, 'SIGKILL')
  const restartCpuMs = (await cpuMsOf(cluster.nodes[0]!.pid!)) ?? Number.NaN
  const orderly = await measureRestart(cluster.devnet, name, 'SIGTERM')
  await cluster.stop()
  const scrubbedPerDay = await inStore(folder, scrubRate)
  await remove()
  line.done(`${events} events: ${round(result.perS * GROUPED.events)} events/s final`)
  return {
    eventsPerS: round(result.perS * GROUPED.events),
    cpuUsPerEvent: round((1_000 * meter.nodesCpuMs) / done, 1),
    bytesPerEvent: round(meter.highest('diskBytes') / done),
    pastBytesPerEvent,
    rssMaxMiB: round(rssMaxMiB),
    proveP50Ms: round(proveMs.p50, 2),
    restartReadyMs: round(orderly.readyMs),
    restartAfterKillMs: round(killed.readyMs),
    restartCpuMs,
    diskBesideBlocksPerEvent: round(besideBlocks / events),
    scrubbedPerDay,
    failed: result.failed + result.later,
  }
}

/** The local bytes for each event of the short past after its blocks have moved to an archive, which copies them all. */
async function archivedDisk({ data, small }: FlatCostOptions): Promise<number> {
  const dir = join(data, 'run')
  await copyShared(keptIn(data, small), dir)
  const [node] = (await openLayout({ dir })).nodes
  const archive = join(dir, 'archive')
  await mkdir(archive)
  const archiving = (store: LedgerStore) =>
    archiveAll(new Archiver(store, { node: node!.name, keepBytes: 0 }))
  await inStore(node!.dir, archiving, archive)
  const isFreed = (await bytesIn(node!.dir)) < (await bytesIn(archive))
  const bytes = await bytesBesideBlocks(node!.dir)
  await rm(dir, { recursive: true })
  return isFreed ? round(bytes / small) : Number.NaN
}

function bytesBesideBlocks(dir: string): Promise<number> {
  return bytesIn(dir, (path) => !path.includes(join(FILES.store, BLOCKS_DIRECTORY)))
}

async function inStore<T>(
  folder: string,
  work: (store: LedgerStore) => Promise<T>,
  archive?: string,
): Promise<T> {
  const kv = await openStoreDirectory(join(folder, FILES.store), { create: false, archive })
  try {
    return await work(await LedgerStore.open(kv, await readFile(join(folder, FILES.genesis))))
  } finally {
    await kv.close()
  }
}

/** The events that a node scrubs in a day, from the time that its throttle counts for the first blocks. */
async function scrubRate({ scrubbing, chain }: LedgerStore): Promise<number> {
  const throttle = new Throttle(systemClock, 0.999, new AbortController().signal)
  const pass = scrubbing.pass(throttle.paced)
  let groups = 0
  for (let height = 1; height <= Math.min(SCRUBBED_BLOCKS, chain.tip.height); height++) {
    await pass.check(height)
    const { size, firstIndex } = (await chain.facts(height))!
    groups += (size - firstIndex - 1) / (GROUPED.events + 1)
  }
  return round((groups * GROUPED.events * SHARES.scrub * 86_400_000) / throttle.workedMs)
}
