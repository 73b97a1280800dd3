/** `npm run bench:epochs`: what the index for proofs of completeness costs in throughput, CPU time and disk. */

import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '../node/client/transport.ts'
import { generateSeed } from '../node/crypto/keyfile.ts'
import { useNativeCode } from '../node/crypto/native.ts'
import { opensslSuite } from '../node/crypto/openssl.ts'
import { type Devnet, startDevnet } from '../node/devnet/devnet.ts'
import { localNodes } from '../node/devnet/names.ts'
import { initCluster } from '../node/folder/init.ts'
import type { PublicKey } from '../src/crypto/suite.ts'
import type { JsonObject } from '../src/json.ts'
import { DEFAULT_LIMITS, FOUNDING_LIMITS, type GenesisParameters } from '../src/ledger/genesis.ts'
import { submitEach } from './bench/cluster.ts'
import { conclude } from './bench/conclude.ts'
import { round, sum } from './bench/figures.ts'
import { inFolder } from './bench/folder.ts'
import { ClusterMeter } from './bench/meters.ts'
import { BATCH32, NODES, SINGLE, signRequests, type Workload } from './bench/workload.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { statusLine } from './support/terminal.ts'

const HELP = `npm run bench:epochs -- [--entries N] [--rounds N] [--json] [--out DIR]

Starts two ledgers of four nodes in a temporary folder, one with epochs and one without, and submits the same entries to
them in turn. Removes everything at the end.

  --entries N  single events in a round; a round of batches has a quarter as many entries of 32 (6000)
  --rounds N   measured rounds of each workload (4)
  --json       one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR    keep the result in DIR: bench-epochs.json, and README.md over all results there
  --port P     ports from P upwards, and from P + 1000 (18680)
`

const WORKLOADS = [
  {
    name: 'single',
    title: 'single events, all subjects differ',
    of: SINGLE,
    subjects: Infinity,
    target: 0.93,
  },
  { name: 'batch', title: 'batches of 32, 2,000 subjects', of: BATCH32, subjects: 2_000, target: 0.85 },
  {
    name: 'batchDistinct',
    title: 'batches of 32, all subjects differ',
    of: BATCH32,
    subjects: Infinity,
    target: 0.85,
  },
] as const
const SOURCES = 20
const TYPES = 10
const CLIENTS = 256
const CLOSE_MS = 60_000

interface Cost {
  readonly ms: number
  readonly cpuMs: number
}

await main(HELP, readOptions, compare)

function readOptions(args: readonly string[]) {
  const text = (fallback: string) => ({ type: 'string', default: fallback }) as const
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    entries: text('6000'),
    rounds: text('4'),
    port: text('18680'),
  })
  return {
    ...values,
    entries: wholeNumber('--entries', values.entries, 4, 100_000),
    // With the rounds that warm up, they stay below the 32 epochs that a day ends without a wait.
    rounds: wholeNumber('--rounds', values.rounds, 1, 8),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function compare({ entries, rounds, port, out, json }: ReturnType<typeof readOptions>): Promise<void> {
  useNativeCode()
  await inFolder('epochs', async (folder, onClose) => {
    const line = statusLine()
    const signer = opensslSuite.signer('ML-DSA-65', generateSeed())
    const ledgers: Devnet[] = []
    for (const [i, limits] of [DEFAULT_LIMITS, FOUNDING_LIMITS].entries()) {
      const devnet = await found(join(folder, `${i}`), port + 2 * NODES * i, limits, signer.publicKey)
      ledgers.push(devnet)
      onClose(() => devnet.stop())
    }
    const results = []
    for (const { name, title, of, subjects, target } of WORKLOADS) {
      const count = of === SINGLE ? entries : Math.ceil(entries / 4)
      const workload: Workload = { ...of, vary: spreadOver(subjects) }
      const costs: Cost[][] = [[], []]
      const bytesBefore = await indexBytes(ledgers[1]!)
      for (let turn = 0; turn <= rounds; turn++) {
        line.update(`${title}: round ${turn} of ${rounds}`)
        const requests = await signRequests({
          name: `${name}-${turn}`,
          workload,
          count,
          signer,
          stage: 'final',
        })
        for (const i of turn % 2 === 0 ? [0, 1] : [1, 0]) {
          const cost = await submitAll(ledgers[i]!, requests, of === SINGLE ? CLIENTS : CLIENTS / 4)
          if (turn > 0) costs[i]!.push(cost)
        }
      }
      const events = count * of.events
      const total = (i: number, what: keyof Cost) => sum(costs[i]!.map((cost) => cost[what]))
      results.push({
        ...{ name, title, target },
        perS: [0, 1].map((i) => round((1_000 * rounds * events) / total(i, 'ms'))),
        ratio: round(total(0, 'ms') / total(1, 'ms'), 3),
        cpuRatio: round(total(0, 'cpuMs') / total(1, 'cpuMs'), 3),
        bytes: round(((await indexBytes(ledgers[1]!)) - bytesBefore) / ((rounds + 1) * events), 1),
      })
    }
    line.done('')
    const figures = results.flatMap(({ name, ratio, cpuRatio, bytes }) => [
      [`${name}Ratio`, ratio],
      [`${name}CpuRatio`, cpuRatio],
      [`${name}BytesPerEvent`, bytes],
    ])
    const table = {
      title: 'The cost of epochs',
      columns: [
        'workload',
        'events/s without',
        'with',
        'ratio',
        'target',
        'ratio by CPU time',
        'bytes an event',
      ],
      rows: results.map(({ title, perS, ratio, target, cpuRatio, bytes }) => [
        title,
        ...perS,
        ratio,
        target,
        cpuRatio,
        bytes,
      ]),
      note: 'The target for the disk is at most 100 bytes an event.',
    }
    await conclude({ name: 'bench-epochs', figures: Object.fromEntries(figures), tables: [table], out, json })
  })
}

async function found(
  dir: string,
  port: number,
  limits: GenesisParameters['limits'],
  key: PublicKey,
): Promise<Devnet> {
  await initCluster({
    dir,
    ledger: 'bench.example/epochs',
    nodes: localNodes(NODES, port),
    limits,
    token: { name: 'devnet', role: 'admin', sources: ['*'], types: ['*'] },
    submitters: [{ kind: 'submitter', name: 'bench', team: 'bench', key, sources: ['*'], types: ['*'] }],
  })
  return startDevnet({ dir, port, nodes: NODES, logLevel: 'warn' })
}

/** Gives events 200 pairs of source and type, and so many different subjects. */
function spreadOver(subjects: number): () => JsonObject {
  let n = 0
  return () => ({
    source: `https://bench.example/${++n % SOURCES}`,
    type: `example.bench.${Math.floor(n / SOURCES) % TYPES}`,
    subject: `service-${n % subjects}`,
  })
}

/** Until all entries are final, and on a ledger with epochs until every node has the leaf that covers them. */
async function submitAll(
  { nodes, token }: Devnet,
  requests: readonly Buffer[],
  clients: number,
): Promise<Cost> {
  const meter = new ClusterMeter(nodes)
  await meter.begin()
  const startMs = performance.now()
  await submitEach(
    nodes.map(({ rpc }) => rpc),
    requests,
    clients,
  )
  let until: string | undefined
  for (const { rpc } of nodes) {
    const { call } = createClient(rpc, { token, timeoutMs: 2 * CLOSE_MS })
    const answer = await call<JsonObject>('epoch.close', { ...(until && { until }), timeoutMs: CLOSE_MS })
    if (answer.active && !answer.closed) throw new Error('The epoch was not closed in time.')
    until ??= answer.reach as string | undefined
  }
  const ms = performance.now() - startMs
  await meter.end()
  return { ms, cpuMs: meter.nodesCpuMs }
}

async function indexBytes({ dir, nodes }: Devnet): Promise<number> {
  const folder = join(dir, nodes[0]!.name, 'epochs')
  const names = await readdir(folder).catch(() => [])
  return sum(await Promise.all(names.map(async (name) => (await stat(join(folder, name))).size)))
}
