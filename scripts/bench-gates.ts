/** `npm run bench:gates`: measures `qat gate` and `qat report` among few and many unrelated events, and the proof of a year. */
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { createClient } from '../node/client/transport.ts'
import { useNativeCode } from '../node/crypto/native.ts'
import { BenchCluster } from './bench/cluster.ts'
import { conclude } from './bench/conclude.ts'
import { awaitCountsIndex } from './bench/counts-index.ts'
import { BATCH_EVENTS, crowdedEntry, entriesFor, GATE_RULES, releaseOf } from './bench/crowded-past.ts'
import { highest, round, spread } from './bench/figures.ts'
import { type Close, inFolder } from './bench/folder.ts'
import { foundWithPast } from './bench/past.ts'
import { measureYearProof } from './bench/year-proof.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { type Line, statusLine } from './support/terminal.ts'

const HELP = `npm run bench:gates -- [--events N] [--data DIR] [--json] [--out DIR]

Runs a gate and a SOC 2 report on two ledgers with the same releases: one with 10,000 unrelated events, and one with N. Both
span a year, and the gate is asked about the oldest release. The unrelated events are in batches of ${BATCH_EVENTS}, and a
million take about 1 GB of disk. It also measures a proof of completeness for a year with 300 events a day.

  --events N     unrelated events in the large ledger (1000000)
  --data DIR     keep the ledgers in DIR, and use them again, for three weeks
  --json         one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR      keep the result in DIR: bench-gates.json, and README.md over all results there
  --port P       ports from P upwards, and from P + 1000 (19680)
`

const FEW_EVENTS = 10_000
const BLOCK_ENTRIES = 64
const YEAR_MS = 365 * 86_400_000
const ROUNDS = 3
const READY_MS = 180_000
const QAT = fileURLToPath(new URL('../node/bin/qat.js', import.meta.url))
/** Makes a command print its use of resources as its last line. */
const METER = `data:text/javascript,${encodeURIComponent(
  "process.on('exit', () => console.error(JSON.stringify(process.resourceUsage())))",
)}`

interface Cost {
  readonly ms: number
  /** Of the first round, in which the node has kept no proofs yet. */
  readonly firstMs: number
  readonly cpuMs: number
  readonly rssMB: number
}

type Options = ReturnType<typeof readOptions>

await main(HELP, readOptions, gates)

function readOptions(args: readonly string[]) {
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    data: { type: 'string' },
    events: { type: 'string', default: '1000000' },
    port: { type: 'string', default: '19680' },
  })
  return {
    ...values,
    events: wholeNumber('--events', values.events, FEW_EVENTS, 20_000_000),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function gates(options: Options): Promise<void> {
  const { events, out, json } = options
  useNativeCode()
  await inFolder('gates', async (scratch, onClose) => {
    const line = statusLine()
    const year = measureYearProof()
    const few = await measure(FEW_EVENTS, options, scratch, onClose, line)
    const many = await measure(events, options, scratch, onClose, line)
    const rowsOf = (count: number, costs: Record<string, Cost>) =>
      Object.entries(costs).map(([name, { ms, firstMs, cpuMs, rssMB }]) => [
        name,
        count,
        ...[ms, firstMs, cpuMs, rssMB].map((each) => round(each)),
      ])
    await conclude({
      name: 'bench-gates',
      figures: {
        events,
        gateMs: round(many.gate.ms),
        gateFirstMs: round(many.gate.firstMs),
        gateRssMB: round(many.gate.rssMB),
        reportMs: round(many.report.ms),
        reportRssMB: round(many.report.rssMB),
        reportTimeRatio: round(many.report.ms / few.report.ms),
        reportRssRatio: round(many.report.rssMB / few.report.rssMB),
        ...year,
      },
      tables: [
        {
          title: 'Commands',
          columns: ['command', 'unrelated events', 'ms', 'first ms', 'CPU ms', 'peak MB'],
          rows: [...rowsOf(FEW_EVENTS, few), ...rowsOf(events, many)],
        },
      ],
      out,
      json,
    })
  })
}

async function measure(
  events: number,
  { data, port }: Options,
  scratch: string,
  onClose: (close: Close) => void,
  line: Line,
): Promise<Record<'gate' | 'report', Cost>> {
  const layout = {
    dir: join(data ?? scratch, `events-${events}`),
    nodes: 1,
    port,
    foundedMs: Date.now() - YEAR_MS,
  }
  // Written last, so it marks a complete past.
  const rules = `${layout.dir}.rules.json`
  if (!existsSync(rules)) {
    await rm(layout.dir, { recursive: true, force: true })
    const entries = entriesFor(events)
    await foundWithPast({
      ...{ layout, present: 1, entries, blockEntries: BLOCK_ENTRIES, line },
      pastEntry: (number, signer) => crowdedEntry(number, entries, signer),
    })
    await writeFile(rules, JSON.stringify(GATE_RULES))
  }
  line.update('waiting for the node to index the past …')
  const cluster = await BenchCluster.start({ ...layout, readyMs: READY_MS })
  onClose(() => cluster.stop())
  const { token, policyPath } = cluster.devnet
  const node = createClient(cluster.urls[0]!, { token })
  while (!(await node.call<{ closed: boolean }>('epoch.close')).closed);
  await awaitCountsIndex((method, params) => node.call(method, params), line)
  const access = ['--rpc', cluster.urls[0]!, '--token', token, '--json']
  const { subject, commit } = releaseOf(0)
  line.update('running gates …')
  const gate = await costOf(() => [
    ...['gate', '--rules', rules, '--subject', subject, '--commit', commit, '--ledger-policy', policyPath],
    ...access,
  ])
  line.update('making reports …')
  const report = await costOf((i) => [
    ...[
      'report',
      '--framework',
      'soc2',
      '--from',
      '366d',
      '--policy',
      policyPath,
      '--out',
      join(scratch, `report-${events}-${i}`),
    ],
    ...access,
  ])
  await cluster.stop()
  line.done(`measured among ${events} events`)
  return { gate, report }
}

/** The median times and the highest memory of a command, which must succeed. */
async function costOf(argsOf: (round: number) => string[]): Promise<Cost> {
  const costs: Omit<Cost, 'firstMs'>[] = []
  for (let i = 0; i < ROUNDS; i++) {
    const beganMs = performance.now()
    // Without a PATH, a report finds no browser to print a PDF with.
    const { stderr } = await promisify(execFile)(process.execPath, ['--import', METER, QAT, ...argsOf(i)], {
      env: { ...process.env, PATH: '' },
    })
    const usage = JSON.parse(stderr.trimEnd().split('\n').at(-1)!) as NodeJS.ResourceUsage
    const cpuMs = (usage.userCPUTime + usage.systemCPUTime) / 1_000
    costs.push({ ms: performance.now() - beganMs, cpuMs, rssMB: (1_024 * usage.maxRSS) / 1e6 })
  }
  return {
    ms: spread(costs.map(({ ms }) => ms)).p50,
    firstMs: costs[0]!.ms,
    cpuMs: spread(costs.map(({ cpuMs }) => cpuMs)).p50,
    rssMB: highest(costs.map(({ rssMB }) => rssMB)),
  }
}
