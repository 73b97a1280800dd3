/** `npm run bench:webhooks`: how long GitHub waits until a node has its delivery on disk, at a fixed rate. */
import { createHmac } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { useNativeCode } from '../node/crypto/native.ts'
import { BenchCluster, statusOf } from './bench/cluster.ts'
import { conclude } from './bench/conclude.ts'
import { round } from './bench/figures.ts'
import { inFolder } from './bench/folder.ts'
import { LeanPool } from './bench/lean-http.ts'
import { openLoop } from './bench/load.ts'
import { ClusterMeter } from './bench/meters.ts'
import { NODES } from './bench/workload.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'
import { changeSettings } from './support/settings.ts'
import { statusLine } from './support/terminal.ts'

const HELP = `npm run bench:webhooks -- [--rate R] [--seconds S] [--json] [--out DIR]

Sends the end of workflow runs, as GitHub does, to one of four nodes, and measures the time until each answer. The events
are from 20 repositories.

  --rate R      deliveries a second (200)
  --seconds S   measured time (15)
  --json        one line of JSON at the end, on standard output; other output goes to standard error
  --out DIR     keep the result in DIR: bench-webhooks.json, and README.md over all results there
  --port P      ports from P upwards, and from P + 1000 (18880)
`

const REPOSITORIES = 20
const RAMP_SECONDS = 3
const CONNECTIONS = 64
const SECRET = 'the secret of the bench'

await main(HELP, readOptions, measure)

function readOptions(args: readonly string[]) {
  const text = (fallback: string) => ({ type: 'string', default: fallback }) as const
  const values = parseCommandLine(args, {
    out: { type: 'string' },
    rate: text('200'),
    seconds: text('15'),
    port: text('18880'),
  })
  return {
    ...values,
    rate: wholeNumber('--rate', values.rate, 1, 100_000),
    seconds: wholeNumber('--seconds', values.seconds, 1, 3_600),
    port: wholeNumber('--port', values.port, 1_024, 64_000),
  }
}

async function measure({ rate, seconds, port, json, out }: ReturnType<typeof readOptions>): Promise<void> {
  useNativeCode()
  await inFolder('webhooks', async (dir, onClose) => {
    const line = statusLine()
    line.update('starting four nodes …')
    const cluster = await BenchCluster.start({ dir: join(dir, 'nodes'), nodes: NODES, port })
    onClose(() => cluster.stop())
    const [node] = cluster.nodes
    await addWebhook(node!.dir)
    await cluster.devnet.restart(node!.name)
    const pool = new LeanPool([node!.rpc], CONNECTIONS)
    onClose(async () => pool.close())
    line.update(`${rate} deliveries a second for ${seconds} s …`)
    const meter = new ClusterMeter(cluster.nodes)
    const before = await statusOf(node!.rpc)
    const load = await openLoop({
      meter,
      perS: rate,
      calls: rate * (RAMP_SECONDS + seconds),
      rampSeconds: RAMP_SECONDS,
      async send(number) {
        const answer = await pool.call(delivery(number))
        return answer.startsWith('{"events"') ? 'done' : { failed: answer.slice(0, 200) }
      },
    })
    const after = await statusOf(node!.rpc)
    line.done(`answered after ${round(load.latencyMs.p50)} ms, 95 % after ${round(load.latencyMs.p95)} ms`)
    await conclude({
      name: 'bench-webhooks',
      figures: {
        nodes: NODES,
        offeredPerS: rate,
        answeredP50Ms: round(load.latencyMs.p50, 1),
        answeredP99Ms: round(load.latencyMs.p99, 1),
        answeredMaxMs: round(load.latencyMs.max, 1),
        failed: load.failed,
        blocksPerS: round((after.height - before.height) / (RAMP_SECONDS + seconds), 1),
        leavesPerS: round((after.size - before.size) / (RAMP_SECONDS + seconds), 1),
        // Independent of what else runs on the machine.
        cpuMsPerDelivery: round(meter.nodesCpuMs / (rate * seconds), 2),
        cpuMsOfItsNode: round(meter.costs[0]!.cpuMs / (rate * seconds), 2),
      },
      tables: [],
      out,
      json,
    })
  })
}

async function addWebhook(dir: string): Promise<void> {
  const hook = { name: 'github', connector: 'github', secrets: [{ file: 'github.secret' }], source: '*' }
  await writeFile(join(dir, 'github.secret'), SECRET, { mode: 0o600 })
  await changeSettings(dir, { webhooks: { hooks: [hook] } })
}

/** The bytes of a request. */
function delivery(number: number): Buffer {
  const name = `acme/web-${number % REPOSITORIES}`
  const html_url = `https://github.com/${name}`
  const commit = createHmac('sha1', SECRET).update(`${number}`).digest('hex')
  const body = JSON.stringify({
    action: 'completed',
    workflow_run: {
      id: number + 1,
      name: 'CI',
      run_attempt: 1,
      status: 'completed',
      conclusion: 'success',
      head_branch: 'main',
      head_sha: commit,
      html_url: `${html_url}/actions/runs/${number + 1}`,
      updated_at: new Date().toISOString(),
      // GitHub sends about 10 kB more, of which the ledger keeps nothing.
      head_commit: { id: commit, message: 'x'.repeat(10_000) },
    },
    repository: { full_name: name, html_url },
    sender: { login: 'ada' },
  })
  const code = createHmac('sha256', SECRET).update(body).digest('hex')
  const head = [
    'POST /webhooks/github HTTP/1.1',
    'host: localhost',
    'content-type: application/json',
    'x-github-event: workflow_run',
    `x-hub-signature-256: sha256=${code}`,
    `content-length: ${body.length}`,
  ]
  return Buffer.from(`${head.join('\r\n')}\r\n\r\n${body}`)
}
