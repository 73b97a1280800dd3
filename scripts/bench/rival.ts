/** Measures a server that a user might choose instead of the ledger: each of its setups, with each number of clients. */
import { mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { errorMessage } from '../../src/errors.ts'
import type { Line } from '../support/terminal.ts'
import { highest, round, type Spread, say, significant } from './figures.ts'
import type { Close } from './folder.ts'
import { LeanPool } from './lean-http.ts'
import { closedLoop, type LoadResult, type Outcome } from './load.ts'
import { Programs } from './programs.ts'
import type { Figures, Table } from './result.ts'

/** Every rival gets records of this size. */
export const RECORD_BYTES = 1_024
/** The name of the setup that changes nothing. */
export const DEFAULTS = 'defaults'

/** Where and how long a rival is measured. */
export interface Site {
  readonly line: Line
  readonly dir: string
  /** The first of the ports that it may use. */
  readonly port: number
  /** For each setup and number of clients. A warm-up of a quarter of it comes first. */
  readonly seconds: number
  /** The least number of calls of a single client. */
  readonly callsMin?: number
  readonly onClose: (close: Close) => void
}

export interface Setup {
  readonly name: string
  readonly clients: readonly number[]
  /** Starts the servers in an empty folder. Resolves when they take records. */
  start(programs: Programs, dir: string, port: number): Promise<Load>
}

export type Load = (clients: number, seconds: number, callsMin: number) => Promise<Rate>

export interface Rate extends Pick<LoadResult, 'perS' | 'failed' | 'why'> {
  /** Undefined if the clients do not wait for the commit. */
  readonly latencyMs: Spread | undefined
}

export interface Run extends Rate {
  readonly setup: string
  readonly clients: number
}

/** Runs one setup at a time. A setup that fails gets a second try, so that a rare fault does not cost the whole bench. */
export async function runSetups(site: Site, name: string, setups: readonly Setup[]): Promise<Run[]> {
  const runs: Run[] = []
  for (const setup of setups) {
    // At the defaults of a rival that needs tuning, a call can take a second.
    const own = setup.name === DEFAULTS && setups.length > 1 ? { ...site, callsMin: 0 } : site
    const tryAgain = (error: unknown) => {
      site.line.done(`${name}, ${setup.name}, did not finish: ${errorMessage(error)}`)
      return runSetup(own, name, setup)
    }
    runs.push(...(await runSetup(own, name, setup).catch(tryAgain)))
  }
  return runs
}

/** Always removes the processes and files of the setup. */
async function runSetup(site: Site, name: string, setup: Setup): Promise<Run[]> {
  const programs = new Programs(site.onClose)
  site.line.update(`starting ${name}, ${setup.name} …`)
  const dir = await mkdtemp(join(site.dir, `${name}-`))
  try {
    const load = await setup.start(programs, dir, site.port)
    const runs: Run[] = []
    for (const clients of setup.clients) {
      site.line.update(`${name}, ${setup.name}, ${clients} clients …`)
      const rate = await load(clients, site.seconds, clients === 1 ? (site.callsMin ?? 0) : 0)
      programs.check()
      for (const [message, times] of rate.why) say(`  ${times} × ${message}`)
      runs.push({ ...rate, setup: setup.name, clients })
    }
    return runs
  } finally {
    await programs.stop()
    await rm(dir, { recursive: true, force: true })
  }
}

export interface Calls {
  readonly urls: readonly string[]
  readonly request: (number: number) => Buffer
  readonly outcomeOf: (body: string) => Outcome | Promise<Outcome>
}

/** Runs a closed loop, with the client that also loads our nodes. */
export async function loopOver(
  calls: Calls,
  clients: number,
  seconds: number,
  callsMin = 0,
): Promise<LoadResult> {
  const { urls, request, outcomeOf } = calls
  const pool = new LeanPool(urls, clients)
  return closedLoop({
    clients,
    calls: Number.POSITIVE_INFINITY,
    rampSeconds: seconds / 4,
    seconds,
    callsMin,
    send: async (number) => outcomeOf(await pool.call(request(number))),
  }).finally(() => pool.close())
}

/** Makes the first call on each server. Resolves when all have succeeded. */
export async function untilEachTakes(programs: Programs, { urls, request, outcomeOf }: Calls): Promise<void> {
  for (const url of urls) {
    const pool = new LeanPool([url], 1)
    const takes = async () => (await outcomeOf(await pool.call(request(0)))) === 'done'
    await programs.until(url, takes).finally(() => pool.close())
  }
}

interface Best {
  readonly perS: number | null
  readonly p50Ms: number | null
  readonly latenciesMs: readonly number[]
}

/** The highest throughput of these runs, and the latencies of one client in the fastest setup. Null without such a run. */
export function bestOf(runs: readonly Run[]): Best {
  const alone = runs.flatMap(({ clients, latencyMs }) => (clients === 1 && latencyMs?.count ? latencyMs : []))
  const [fastest] = alone.toSorted((a, b) => a.p50 - b.p50)
  const perS = runs.length === 0 ? null : round(highest(runs.map((run) => run.perS)))
  return { perS, p50Ms: fastest ? round(fastest.p50, 2) : null, latenciesMs: fastest?.values ?? [] }
}

/** The best figures of all setups, and those at the defaults. */
export function figuresOf(prefix: string, runs: readonly Run[]): Figures {
  const named = (name: string, some: readonly Run[]) => {
    const { perS, p50Ms } = bestOf(some)
    return { [`${name}PerS`]: perS, [`${name}P50Ms`]: p50Ms }
  }
  const defaults = runs.filter(({ setup }) => setup === DEFAULTS)
  return { ...named(prefix, runs), ...named(`${prefix}Default`, defaults) }
}

/** @param unit what the rival calls its records */
export function tableOf(title: string, unit: string, runs: readonly Run[]): Table {
  return {
    title,
    columns: ['setup', 'clients', `${unit}/s`, 'p50 ms', 'p90 ms', 'p99 ms', 'failed'],
    rows: runs.map(({ setup, clients, perS, latencyMs, failed }) => [
      setup,
      clients,
      significant(perS),
      ...(['p50', 'p90', 'p99'] as const).map((p) => (latencyMs ? significant(latencyMs[p]) : null)),
      failed,
    ]),
  }
}
