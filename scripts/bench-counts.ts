/** `npm run bench:counts`: measures `event.count`, `event.list` and the dashboard on one node with a million events. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '../node/client/transport.ts'
import { useNativeCode } from '../node/crypto/native.ts'
import { launchChromium } from '../test/browser/chromium.ts'
import { BenchCluster } from './bench/cluster.ts'
import { conclude } from './bench/conclude.ts'
import { awaitCountsIndex, type CountCall } from './bench/counts-index.ts'
import { highest, round, spread } from './bench/figures.ts'
import { inFolder } from './bench/folder.ts'
import { peakRssMiB } from './bench/meters.ts'
import { foundWithPast } from './bench/past.ts'
import { EVENTS_PER_ENTRY, pipelineEntry } from './bench/pipeline-events.ts'
import { measureRestart } from './bench/restart.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { bar, type Line, statusLine } from './support/terminal.ts'

const HELP = `npm run bench:counts -- [--events N] [--json] [--out DIR]

Signs a past of pipeline events in batches of ${EVENTS_PER_ENTRY}, lets one node index it, and measures counts, facets, histograms,
and how soon the Overview and the Explorer show their figures. A million events take about 1 GB of disk.

  --events N     events in the ledger (1000000)
  --json         one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR      keep the result in DIR: bench-counts.json, and README.md over all results there
  --port P       ports from P upwards, and from P + 1000 (18680)
`

/** One call examines about so many at most. */
const EVENTS_MAX = 4_000_000
const BLOCK_ENTRIES = 64
const ROUNDS = 25
const PAGE_LOADS = 5
/** Between calls, so that the node's limit on the cost of reads does not delay them. */
const PAUSE_MS = 200
const READY_MS = 180_000

const EXPLORER = {
  time: 'happened',
  facets: ['outcome', 'actor', 'source', 'type'],
  histogram: { by: 'phase' },
}
/** Each covers all time. */
const CALLS = {
  histogram: ['event.count', { time: 'happened', histogram: { by: 'phase' } }],
  'facet of actors': ['event.count', { facets: ['actor'] }],
  'facet of subjects': ['event.count', { facets: ['subject'] }],
  'histogram and four facets': ['event.count', EXPLORER],
  'the same for a pattern of subjects': ['event.count', { ...EXPLORER, subject: 'service-1*' }],
  'open critical findings': ['event.count', { openCritical: true }],
  'the latest failures': ['event.list', { time: 'happened', outcome: 'failure', limit: 25 }],
} as const

await main(HELP, readOptions, counts)

function readOptions(args: readonly string[]) {
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    events: { type: 'string', default: '1000000' },
    port: { type: 'string', default: '18680' },
  })
  return {
    ...values,
    events: wholeNumber('--events', values.events, 1_000, EVENTS_MAX),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function counts({ events, port, json, out }: ReturnType<typeof readOptions>): Promise<void> {
  useNativeCode()
  await inFolder('counts', async (dir, onClose) => {
    const line = statusLine()
    const layout = { dir, nodes: 1, port }
    const entries = Math.ceil(events / EVENTS_PER_ENTRY)
    const nowMs = Date.now()
    await foundWithPast({
      ...{ layout, present: 1, entries, blockEntries: BLOCK_ENTRIES, line },
      pastEntry: (number, signer) => pipelineEntry(number, entries, nowMs, signer),
    })
    line.update('starting the node …')
    const cluster = await BenchCluster.start({ ...layout, readyMs: READY_MS })
    onClose(() => cluster.stop())
    const url = cluster.urls[0]!
    const call: CountCall = (method, params) => createClient(url).call(method, params)

    const indexMs = await timed(() => awaitCountsIndex(call, line))
    const { total } = await call('event.count', { source: 'https://bench.example/*' })
    if (total !== entries * EVENTS_PER_ENTRY) throw new Error(`The node has counted ${total} events.`)
    line.done(`indexed ${total} events in ${round(indexMs / 1_000)} s`)

    line.update('restarting the node …')
    await measureRestart(cluster.devnet, cluster.nodes[0]!.name, 'SIGTERM')
    const firstMs = await timed(async () => {
      await awaitCountsIndex(call, line)
      await call('event.count', EXPLORER)
    })
    const times = await measureCalls(call, line)
    const pages = await measurePages(url, line)
    line.done('measured')
    await conclude({
      name: 'bench-counts',
      figures: {
        events: total,
        indexedPerS: round(total / (indexMs / 1_000)),
        firstCountAfterRestartMs: round(firstMs),
        slowestCallP95Ms: round(highest(times.map(({ p95 }) => p95))),
        ...pages,
        rssMaxMiB: round(await peakRssMiB(cluster.nodes)),
      },
      tables: [
        {
          title: 'Calls',
          columns: ['call', 'p50 ms', 'p95 ms'],
          rows: times.map(({ name, p50, p95 }) => [name, round(p50), round(p95)]),
        },
      ],
      out,
      json,
    })
  })
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const beganMs = performance.now()
  await work()
  return performance.now() - beganMs
}

async function measureCalls(call: CountCall, line: Line) {
  const calls = Object.entries(CALLS).map(([name, asked]) => ({ name, asked, times: [] as number[] }))
  for (let i = 0; i < ROUNDS; i++) {
    line.update(`calls ${bar(i, ROUNDS)}`)
    for (const { asked, times } of calls) {
      times.push(await timed(() => call(asked[0], asked[1])))
      await sleep(PAUSE_MS)
    }
  }
  return calls.map(({ name, times }) => ({ name, ...spread(times) }))
}

/** The median time until a page shows its chart and its events, with an empty cache. Null without Chromium. */
async function measurePages(url: string, line: Line) {
  const browser = await launchChromium().catch(() => undefined)
  if (!browser) return { overviewPaintMs: null, explorerPaintMs: null }
  const paintMs = async (address: string) => {
    const times: number[] = []
    for (let i = 0; i < PAGE_LOADS; i++) {
      line.update(`loading ${address} ${bar(i, PAGE_LOADS)}`)
      const page = await browser.newPage({ serviceWorkers: 'block' })
      await page.addInitScript(notePaint)
      await page.goto(url + address)
      await page.waitForSelector('html[data-painted-ms]', { state: 'attached' })
      times.push(Number(await page.getAttribute('html', 'data-painted-ms')))
      await page.close()
      await sleep(PAUSE_MS)
    }
    return round(spread(times).p50)
  }
  try {
    return { overviewPaintMs: await paintMs('/#/'), explorerPaintMs: await paintMs('/#/explorer?q=') }
  } finally {
    await browser.close()
  }
}

/** Runs in the page, whose own clock leaves out the delays of the program that drives it. */
function notePaint(): void {
  const changes = new MutationObserver(() => {
    if (!document.querySelector('.chart-bar i') || !document.querySelector('main .mark')) return
    changes.disconnect()
    requestAnimationFrame(() =>
      document.documentElement.setAttribute('data-painted-ms', `${performance.now()}`),
    )
  })
  changes.observe(document, { childList: true, subtree: true })
}
