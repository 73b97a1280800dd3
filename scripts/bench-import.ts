/**
 * `npm run bench:import`: a validator with an empty store gets the ledger from its peers, and then from an archive.
 * Compares the two.
 */
import { existsSync } from 'node:fs'
import { copyFile, link, mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { useNativeCode } from '../node/crypto/native.ts'
import { NODE_OPTIONS, NodeProcess } from '../node/devnet/child.ts'
import { openLayout } from '../node/devnet/layout.ts'
import { isUp, untilAll, type Watched } from '../node/devnet/ready.ts'
import { FILES } from '../node/folder/layout.ts'
import { createMissingStore } from '../node/folder/mounted-files.ts'
import { LedgerStore } from '../node/store/ledger-store.ts'
import { openStoreDirectory } from '../node/store/open-store.ts'
import { BLOCKS_DIRECTORY } from '../node/store/records/keys.ts'
import { statusOf } from './bench/cluster.ts'
import { conclude } from './bench/conclude.ts'
import { round } from './bench/figures.ts'
import { inFolder } from './bench/folder.ts'
import { metricIn } from './bench/meters.ts'
import { ENTRIES_MAX, foundWithPast } from './bench/past.ts'
import { NODES } from './bench/workload.ts'
import { writeArchive } from './bench/write-archive.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { bar, type Line, statusLine } from './support/terminal.ts'

const HELP = `npm run bench:import -- [--entries N] [--data DIR] [--sample S] [--json] [--out DIR]

Starts three nodes with a past. A fourth, with an empty store, catches up from them for a while. Then it starts again with
an empty store and --from-archive.

  --entries N    entries of the past (100000); ignored if --data has one
  --data DIR     keep the past and its archive in DIR, and use them again; must be on the disk of the temporary directory
  --sample S     seconds of catching up from peers (20)
  --profile DIR  write CPU profiles of the start from the archive to DIR
  --json         one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR      keep the result in DIR: bench-import.json, and README.md over all results there
  --port P       ports of a new past, from P upwards, and from P + 1000 (18680)
`

const READY_MS = 120_000
const POLL_MS = 250
/** If the node makes no progress for this long, it has failed. */
const PATIENCE_MS = 120_000
const BLOCK_ENTRIES = 256
/** The scrubber, the counts and the alerts work through a new past for hours, but only at a small share of a core. */
const QUIET_CORES = 0.3

type Options = ReturnType<typeof readOptions>

interface Sample {
  readonly atMs: number
  /** The number of leaves in the node's store. */
  readonly size: number
  /** Whether the node serves reads, and all of the past is final there. */
  readonly isReady: boolean
  readonly cpuSeconds: number
  readonly residentMb: number
}

await main(HELP, readOptions, compare)

function readOptions(args: readonly string[]) {
  const text = (fallback: string) => ({ type: 'string', default: fallback }) as const
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    data: { type: 'string' },
    profile: { type: 'string' },
    entries: text('100000'),
    sample: text('20'),
    port: text('18680'),
  })
  return {
    ...values,
    entries: wholeNumber('--entries', values.entries, 1, ENTRIES_MAX),
    sampleMs: 1_000 * wholeNumber('--sample', values.sample, 1, 3_600),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function compare(options: Options): Promise<void> {
  useNativeCode()
  const { sampleMs, profile, out, json } = options
  await inFolder('import', async (folder, onClose) => {
    const line = statusLine()
    const data = options.data ?? join(folder, 'data')
    const size = await pastIn(data, options, line)
    const dir = join(folder, 'nodes')
    await copyNodes(join(data, 'nodes'), dir)
    const { nodes } = await openLayout({ dir })
    const start = (node: (typeof nodes)[number], args: string[] = [], through: string[] = []): Watched => {
      const process = new NodeProcess(node.dir, ['--open-reads', '--log-level', 'warn', ...args], through)
      onClose(() => process.stop())
      return { ...node, process }
    }
    const others = nodes.slice(0, -1).map((node) => start(node))
    await untilAll(others, isUp, READY_MS)
    await untilQuiet(others, line)

    /** Runs the last node with an empty store, until it is ready or has run for `limitMs`. */
    const run = async (what: string, limitMs: number, args?: string[], through?: string[]) => {
      const node = nodes.at(-1)!
      for (const name of await readdir(node.dir))
        if (!existsSync(join(data, 'nodes', node.name, name)) || name === FILES.store)
          await rm(join(node.dir, name), { recursive: true })
      await createMissingStore(node.dir)
      const spawnedMs = performance.now()
      const running = start(node, args, through)
      await untilAll([running], async ({ process }) => process.answers, READY_MS)
      const samples = await watch(node.rpc, size, limitMs, (done) =>
        line.update(`${what} ${bar(done, size)}`),
      )
      await running.process.stop()
      line.done(`${what}: ${samples.at(-1)!.size} of ${size} leaves`)
      return { spawnedMs, samples, last: samples.at(-1)! }
    }
    const peers = await run('from peers', sampleMs)
    const prof = ['env', `NODE_OPTIONS=${NODE_OPTIONS} --cpu-prof --cpu-prof-dir=${profile}`]
    const args = ['--from-archive', join(data, 'archive')]
    const archive = await run('from the archive', Number.POSITIVE_INFINITY, args, profile ? prof : [])

    // The rate of catching up leaves out the start of the process and the first connection. The other one includes all.
    const moving = peers.samples.find(
      (each) => each.size > peers.samples[0]!.size && each.size < peers.last.size,
    )
    const first = moving ?? peers.samples[0]!
    const peersPerS = (peers.last.size - first.size) / ((peers.last.atMs - first.atMs) / 1_000)
    const peersCpuUs = ((peers.last.cpuSeconds - first.cpuSeconds) * 1e6) / (peers.last.size - first.size)
    const up = archive.samples[0]!
    const [startSeconds, importSeconds] = [up.atMs - archive.spawnedMs, archive.last.atMs - up.atMs].map(
      (ms) => ms / 1_000,
    )
    const importPerS = (size - up.size) / importSeconds!
    const importCpuUs = ((archive.last.cpuSeconds - up.cpuSeconds) * 1e6) / (size - up.size)
    await conclude({
      name: 'bench-import',
      figures: {
        leaves: size,
        peersPerS: round(peersPerS),
        peersCpuUs: round(peersCpuUs),
        importPerS: round(importPerS),
        importCpuUs: round(importCpuUs),
        startSeconds: round(startSeconds!, 1),
        importSeconds: round(importSeconds!, 1),
        rateRatio: round(importPerS / peersPerS, 1),
        cpuRatio: round(peersCpuUs / importCpuUs, 1),
        readyRatio: round(size / peersPerS / (startSeconds! + importSeconds!), 1),
        importMb: round(Math.max(...archive.samples.map(({ residentMb }) => residentMb))),
      },
      tables: [],
      out,
      json,
    })
  })
}

/** Makes what `data` lacks. Returns the number of leaves of the past. */
async function pastIn(data: string, { entries, port }: Options, line: Line): Promise<number> {
  const [dir, archive, sizeFile] = [join(data, 'nodes'), join(data, 'archive'), join(data, 'size')]
  if (!existsSync(sizeFile)) {
    const layout = { dir, nodes: NODES, port }
    const past = await foundWithPast({
      layout,
      present: NODES - 1,
      entries,
      blockEntries: BLOCK_ENTRIES,
      line,
    })
    await writeFile(sizeFile, String(past.size))
  }
  if (!existsSync(archive)) {
    line.update('writing the archive …')
    const { nodes } = await openLayout({ dir })
    const kv = await openStoreDirectory(join(nodes[0]!.dir, FILES.store))
    const store = await LedgerStore.open(kv, await readFile(join(dir, FILES.genesis)))
    await writeArchive(store, `${archive}.draft`).finally(() => store.close())
    await rename(`${archive}.draft`, archive)
  }
  return Number(await readFile(sizeFile, 'utf8'))
}

/** The files of blocks never change, so the copy shares them. */
async function copyNodes(from: string, to: string): Promise<void> {
  await mkdir(to, { mode: 0o700 })
  for (const found of await readdir(from, { recursive: true, withFileTypes: true })) {
    const name = relative(from, join(found.parentPath, found.name))
    if (found.isDirectory()) await mkdir(join(to, name), { recursive: true, mode: 0o700 })
    else
      await (name.split(sep).includes(BLOCKS_DIRECTORY) ? link : copyFile)(join(from, name), join(to, name))
  }
}

/** Nodes whose past was written for them first build the indexes of their features. */
async function untilQuiet(nodes: readonly Watched[], line: Line): Promise<void> {
  line.update('waiting until the other nodes are idle …')
  const cpu = async () =>
    (await Promise.all(nodes.map(({ rpc }) => sample(rpc, 0)))).map((each) => each.cpuSeconds)
  for (let before = await cpu(); ; ) {
    await sleep(2_000)
    const now = await cpu()
    if (now.every((seconds, i) => seconds - before[i]! < 2 * QUIET_CORES)) return
    before = now
  }
}

async function watch(
  rpc: string,
  size: number,
  limitMs: number,
  onProgress: (size: number) => void,
): Promise<Sample[]> {
  const samples = [await sample(rpc, size)]
  for (let moved = samples[0]!; ; ) {
    await sleep(POLL_MS)
    const now = await sample(rpc, size)
    samples.push(now)
    onProgress(now.size)
    if (now.isReady || now.atMs - samples[0]!.atMs > limitMs) return samples
    if (now.size > moved.size) moved = now
    if (now.atMs - moved.atMs > PATIENCE_MS) throw new Error(`the node is stuck at ${now.size} leaves`)
  }
}

async function sample(rpc: string, past: number): Promise<Sample> {
  const [{ size, finalSize, ready }, metrics] = await Promise.all([
    statusOf(rpc),
    fetch(`${rpc}/metrics`).then((response) => response.text()),
  ])
  return {
    atMs: performance.now(),
    size,
    isReady: ready.reads && size >= past && finalSize >= past,
    cpuSeconds: metricIn(metrics, 'process_cpu_seconds_total'),
    residentMb: metricIn(metrics, 'process_resident_memory_bytes') / 1e6,
  }
}
