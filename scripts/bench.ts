/**
 * `npm run bench`: measures the throughput, latency and cost of four or more nodes on this machine. For comparison it
 * also measures the limit that signatures set, and other software, in the same run. scripts/README.md explains the
 * figures.
 */

import { join } from 'node:path'
import { useNativeCode } from '../node/crypto/native.ts'
import { planQkd } from '../node/features/qkd/commands/new-ledger.ts'
import { commitOf, compareWith } from './bench/against.ts'
import { besideAims } from './bench/aims.ts'
import { auditRate } from './bench/audit-rate.ts'
import type { Bench } from './bench/bench.ts'
import { measureEtcd, measureGoRival, measureHypercoreHere, measureLimits } from './bench/beside.ts'
import { measureBrowserProofs } from './bench/browser-proofs.ts'
import { measureBuildSteps } from './bench/build-step.ts'
import { measureClientImport } from './bench/client-import.ts'
import { closedLoopOf, measureClosedLoops, measureGroups } from './bench/closed-loops.ts'
import { BenchCluster } from './bench/cluster.ts'
import { COMETBFT } from './bench/cometbft.ts'
import { conclude } from './bench/conclude.ts'
import { round, sum } from './bench/figures.ts'
import { type Close, inFolder } from './bench/folder.ts'
import { measureGateway, measureVaried } from './bench/gateway.ts'
import { measureIdle } from './bench/idle.ts'
import { measureLinks } from './bench/links.ts'
import { measureLoadedProofs } from './bench/loaded-proofs.ts'
import { peakRssMiB } from './bench/meters.ts'
import { measureOneClient } from './bench/one-client.ts'
import { measureOpenLoops, measureOverload } from './bench/open-loops.ts'
import { HELP, type Options, type Part, readOptions } from './bench/options.ts'
import { measurePages } from './bench/pages.ts'
import { measureProofs } from './bench/proofs.ts'
import { type Figures, type Findings, merged } from './bench/result.ts'
import { summaryOf } from './bench/rounds.ts'
import { TESSERA } from './bench/tessera.ts'
import { GROUPED, NODES, nameOf, SINGLE, type Workload } from './bench/workload.ts'
import { main } from './support/command-line.ts'
import { type Line, statusLine } from './support/terminal.ts'

const ON_NODES: readonly Part[] = [
  'idle',
  'one',
  'closed',
  'grouped',
  'varied',
  'gateway',
  'steps',
  'open',
  'overload',
  'proofs',
  'verifiers',
  'pages',
]
/** The parts that are compared with each other. The rest runs only in the first round. */
const REPEATED: ReadonlySet<Part> = new Set([
  'etcd',
  'cometbft',
  'tessera',
  'one',
  'closed',
  'grouped',
  'varied',
  'gateway',
])
/** Enough proofs for a median. */
const PROOFS_MIN = 200
/** The ports of other software are this far above those of the nodes. */
const RIVAL_PORT_OFFSET = 20
/**
 * Duration of a short closed loop if the full one is left out. It estimates the rate for the open loops and makes
 * entries to prove.
 */
const ESTIMATE_SECONDS = 3

await main(HELP, readKnownOptions, bench)

function readKnownOptions(args: readonly string[]): Options {
  const options = readOptions(args)
  if (options.against) commitOf(options.against.ref)
  return options
}

async function bench(options: Options): Promise<void> {
  const { plan, parts, rounds, nodes, qkd, against, json, out } = options
  if (against) return compareWith({ ...against, rounds, json, out })
  useNativeCode()
  await inFolder('bench', async (dir, onClose) => {
    const line = statusLine()
    const baselines: Findings[] = []
    const limits = parts.has('limits') ? await measureLimits(line, dir, nodes, plan) : undefined
    if (limits) baselines.push(limits)
    if (parts.has('links')) baselines.push(await measureLinks(line, plan.links))
    if (parts.has('hypercore')) baselines.push(await measureHypercoreHere(line, dir, plan.hypercore))
    const place = { line, dir, onClose, limitPerS: limits && limits.verifyPerS / nodes }
    const first = await measureRound(place, options)
    const found = [first]
    const repeated = new Set([...parts].filter((part) => REPEATED.has(part)))
    while (repeated.size > 0 && found.length < rounds) {
      line.done(`round ${found.length + 1} of ${rounds}`)
      found.push(await measureRound(place, { ...options, parts: repeated }, first.figures))
    }
    const summary = summaryOf(found)
    const all = merged([...baselines, first, summary])
    const { figures, tables, versions } = merged([all, besideAims(all.figures, summary.ranges)])
    const failed = Object.entries(figures).filter(([name]) => /(?<!overload)Failed$/.test(name))
    await conclude({
      name: 'bench',
      variant: [nodes === NODES ? [] : `${nodes}-nodes`, qkd ? 'qkd' : []].flat().join('-') || undefined,
      figures: {
        nodes,
        rounds: found.length,
        ...figures,
        failed: sum(failed.map(([, times]) => Number(times))),
      },
      tables,
      versions,
      out,
      json,
    })
  })
}

interface Place {
  readonly line: Line
  readonly dir: string
  readonly onClose: (close: Close) => void
  readonly limitPerS: number | undefined
}

/**
 * Measures one system after the other, each from an empty store and alone on the machine. Adds the ratios of this round.
 * @param first the figures of the first round, if this is a later one
 */
async function measureRound(place: Place, options: Options, first?: Figures): Promise<Findings> {
  const { line, dir, onClose, limitPerS } = place
  const { plan, parts, clients, nodes, port, qkd } = options
  const callsMin = callsPerRound(options)
  const site = (seconds: number) => ({
    line,
    dir,
    port: port + RIVAL_PORT_OFFSET,
    seconds,
    callsMin,
    onClose,
  })
  const found: Findings[] = []
  if (parts.has('tessera')) found.push(await measureGoRival(site(plan.tessera), TESSERA, first))
  if (parts.has('etcd')) found.push(await measureEtcd(site(plan.etcd), nodes * clients))
  if (parts.has('cometbft')) found.push(await measureGoRival(site(plan.cometbft), COMETBFT, first))
  if (ON_NODES.some((part) => parts.has(part))) {
    line.update(`starting ${nodes} nodes …`)
    const cluster = await BenchCluster.start({
      dir: join(dir, 'nodes'),
      nodes,
      port,
      ...(qkd && { features: [planQkd({ mode: 'require' })] }),
    })
    onClose(() => cluster.stop())
    line.done(`${nodes} nodes are up`)
    found.push(await onNodes({ cluster, line, clients, rampSeconds: plan.ramp, limitPerS }, options))
    await cluster.remove()
  }
  return merged([...found, { figures: besideAims(merged(found).figures).figures }])
}

function callsPerRound({ calls, rounds }: Options): number {
  return Math.ceil(calls / rounds)
}

async function onNodes(bench: Bench, options: Options): Promise<Findings> {
  const { plan, parts } = options
  const found: Findings[] = []
  if (parts.has('idle')) found.push(await measureIdle(bench, plan.idle))
  if (parts.has('one')) {
    const final = Math.max(plan.oneCalls, callsPerRound(options))
    found.push(await measureOneClient(bench, { ordered: plan.oneCalls, final }))
  }
  if (parts.has('closed')) found.push(await measureClosedLoops(bench, plan.workloads, plan))
  if (parts.has('grouped')) found.push(await measureGroups(bench, plan.single))
  if (parts.has('gateway')) found.push(await measureGateway(bench, plan.gateway))
  if (parts.has('gateway') || parts.has('varied')) found.push(await measureVaried(bench, plan.gateway))
  if (parts.has('steps'))
    found.push(await measureBuildSteps(bench, plan.steps), await measureClientImport(bench))
  if (parts.has('open'))
    found.push(await measureOpenLoops(bench, await rateOf(bench, SINGLE), plan.openShares, plan.open))
  if (parts.has('verifiers')) found.push(await verifiers(bench))
  if (parts.has('proofs')) found.push(await proofs(bench, options))
  if (parts.has('pages')) found.push(await measurePages(bench, plan.pages))
  if (parts.has('overload'))
    found.push(await measureOverload(bench, await rateOf(bench, SINGLE), plan.overload))
  return merged([...found, { figures: { rssMaxMiB: round(await peakRssMiB(bench.cluster.nodes)) } }])
}

/** The highest rate of a workload. Afterwards the ledger has entries of it. */
async function rateOf(bench: Bench, workload: Workload): Promise<number> {
  const known = bench.cluster.rates.get(nameOf(workload))
  return known ?? (await closedLoopOf(bench, workload, ESTIMATE_SECONDS)).result.perS
}

async function proofs(bench: Bench, { plan, calls }: Options): Promise<Findings> {
  const { cluster, line } = bench
  for (const workload of [SINGLE, GROUPED]) await rateOf(bench, workload)
  line.update('proofs …')
  const idle = await measureProofs(cluster.urls.at(-1)!, Math.max(PROOFS_MIN, calls))
  const figures = {
    proveP50Ms: round(idle.proveMs.p50, 2),
    proveP99Ms: round(idle.proveMs.p99, 2),
    verifyBundleMs: round(idle.verifyMs.p50, 2),
    bundleBytes: idle.bundleBytes.p50,
    entryProofBytes: idle.entryProofBytes.p50,
    groupedProofBytes: idle.groupedProofBytes.p50,
    treeSize: idle.treeSize,
  }
  line.done(`a proof takes ${figures.proveP50Ms} ms, its verification ${figures.verifyBundleMs} ms`)
  const least = { secondsMin: plan.proofs, callsMin: calls }
  return merged([
    { figures },
    await measureLoadedProofs(bench, { prefix: 'loadedProve', workload: SINGLE, ...least }),
    await measureLoadedProofs(bench, { prefix: 'groupedProve', workload: GROUPED, ...least }),
  ])
}

async function verifiers(bench: Bench): Promise<Findings> {
  const { cluster, line, limitPerS } = bench
  const rpc = cluster.urls.at(-1)!
  await rateOf(bench, SINGLE)
  line.update('proofs in Chromium …')
  const inBrowser = await measureBrowserProofs((await measureProofs(rpc, PROOFS_MIN)).bundles)
  line.update('auditing the whole ledger …')
  const { signatures, perS } = await auditRate(rpc, cluster.devnet.policyPath)
  line.done(`qat audit verifies ${round(perS)} signatures a second`)
  return {
    figures: {
      ...inBrowser,
      auditSignatures: signatures,
      auditPerS: round(perS),
      auditShareOfV: limitPerS === undefined ? null : round(perS / (limitPerS * cluster.urls.length), 2),
    },
  }
}
