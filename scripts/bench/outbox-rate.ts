/** Compares rows of an outbox table, which one node encrypts and signs, with plain events that clients have signed in advance. */
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { openLayout } from '../../node/devnet/layout.ts'
import { QatError } from '../../src/errors.ts'
import { startPostgres } from '../../test/support/databases.ts'
import { CREATE_OUTBOX, insertChanges, outboxSettings, sql } from '../../test/support/outbox-table.ts'
import { changeSettings } from '../support/settings.ts'
import type { Line } from '../support/terminal.ts'
import { createReaderKey, setVault } from '../support/vault.ts'
import { BenchCluster, submitEach } from './cluster.ts'
import { round, spread } from './figures.ts'
import type { Close } from './folder.ts'
import { ClusterMeter } from './meters.ts'
import type { Figures } from './result.ts'
import { GROUPED, NODES, signRequests } from './workload.ts'

export interface OutboxRateOptions {
  readonly rows: number
  readonly rounds: number
  readonly people: number
  readonly port: number
  readonly dir: string
  readonly line: Line
  readonly onClose: (close: Close) => void
}

interface Rate {
  readonly perS: number
  /** For one event, of all nodes. */
  readonly cpuUs: number
}

const CLIENTS = 32
const POLL_MS = 50
const PATIENCE_MS = 1_800_000

export async function outboxRate({
  rows,
  rounds,
  people,
  port,
  dir,
  line,
  onClose,
}: OutboxRateOptions): Promise<Figures> {
  line.update('starting PostgreSQL and four nodes …')
  const server = await startPostgres()
  if (!server) throw new QatError('not-installed', 'PostgreSQL is not installed. Run: .ci/install postgresql')
  onClose(() => server.stop())
  await sql(server.url, CREATE_OUTBOX)
  const db = new pg.Client(server.url)
  await db.connect()
  onClose(() => db.end())
  const layout = { dir, nodes: NODES, port }
  await changeSettings((await openLayout(layout)).nodes[0]!.dir, outboxSettings(server.url))
  const cluster = await BenchCluster.start(layout)
  onClose(() => cluster.stop())
  await createReaderKey(dir)
  await setVault(cluster.devnet)

  const plain = async (turn: number): Promise<Rate> => {
    const count = Math.ceil(rows / GROUPED.events)
    const { signer, urls } = cluster
    const requests = await signRequests({
      name: `plain-${turn}`,
      workload: GROUPED,
      count,
      signer,
      stage: 'final',
    })
    return rateOf(cluster, count * GROUPED.events, () => submitEach(urls, requests, CLIENTS))
  }
  const outbox = async (turn: number, count: number): Promise<Rate> => {
    await db.query(`BEGIN; ${insertChanges(turn * rows, count, people)}`)
    return rateOf(cluster, count, async () => {
      await db.query('COMMIT')
      const signal = AbortSignal.timeout(PATIENCE_MS)
      while ((await db.query('SELECT FROM audit_outbox LIMIT 1')).rowCount)
        await sleep(POLL_MS, undefined, { signal })
    })
  }

  line.update('warming up, and making a key for each person …')
  await plain(0)
  const first = await outbox(0, people)
  const pairs: Record<'plain' | 'outbox', Rate>[] = []
  for (let turn = 1; turn <= rounds; turn++) {
    line.update(`round ${turn} of ${rounds} …`)
    const pair = { plain: await plain(turn), outbox: await outbox(turn, rows) }
    line.done(`${round(pair.plain.perS)} plain events/s, ${round(pair.outbox.perS)} rows/s`)
    pairs.push(pair)
  }
  const median = (of: (pair: (typeof pairs)[number]) => number): number => spread(pairs.map(of)).p50
  return {
    ...{ nodes: NODES, rows, people },
    plainPerS: round(median(({ plain }) => plain.perS)),
    outboxPerS: round(median(({ outbox }) => outbox.perS)),
    outboxRatio: round(
      median(({ plain, outbox }) => outbox.perS / plain.perS),
      2,
    ),
    newPeoplePerS: round(first.perS),
    plainCpuUs: round(median(({ plain }) => plain.cpuUs)),
    outboxCpuUs: round(median(({ outbox }) => outbox.cpuUs)),
  }
}

/** @param work resolves when the events are final */
async function rateOf(cluster: BenchCluster, events: number, work: () => Promise<void>): Promise<Rate> {
  const meter = new ClusterMeter(cluster.nodes)
  const before = await cluster.size()
  await meter.begin()
  const startMs = performance.now()
  await work()
  const ms = performance.now() - startMs
  await meter.end()
  if ((await cluster.size()) - before < events) throw new Error('The ledger has not recorded all events.')
  return { perS: (1_000 * events) / ms, cpuUs: (1_000 * meter.nodesCpuMs) / events }
}
