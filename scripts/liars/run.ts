/** One run: starts the nodes, replaces one by a liar, applies load while the liar acts, and judges the honest nodes. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import type { DevnetNode } from '../../node/devnet/devnet.ts'
import { readNodeFolder } from '../../node/folder/layout.ts'
import { counted } from '../../node/platform/text.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { Random } from '../../test/consensus/sim/random.ts'
import { type Audited, audit, awaitSettled } from '../chaos/audit.ts'
import { Availability } from '../chaos/availability.ts'
import { Book } from '../chaos/book.ts'
import { ChaosCluster } from '../chaos/cluster.ts'
import { Load } from '../chaos/load.ts'
import type { Reporter } from '../chaos/reporter.ts'
import { ACTS } from './acts/all.ts'
import { untilServed } from './aftermath.ts'
import { BlockTimes } from './block-times.ts'
import { readBlockHashes, readKeptEvidence, readPeakRssMiB, readRecorded } from './findings.ts'
import { FALSE_EVENT_TYPE } from './hostile/forge.ts'
import { HostileProcess } from './hostile-process.ts'
import { accusationsOf, accusedIn, blamedIn, type Counts, faultsOf, isServed, splitsOf } from './judge.ts'
import type { Options } from './options.ts'

export interface RunOptions
  extends Pick<Options, 'seconds' | 'nodes' | 'acts' | 'qkd' | 'seed' | 'rate' | 'port'> {
  /** A new folder for the nodes. */
  readonly dir: string
  /** Aborts the run without a verdict. */
  readonly interrupted: AbortSignal
  readonly reporter: Reporter
}

export interface Result extends Counts {
  readonly liar: string
  /** Acts performed. */
  readonly acts: number
  /** Acts that failed, by name. */
  readonly failed: Readonly<Record<string, number>>
  readonly submitted: number
  readonly final: number
  /**
   * Submissions that clients gave up without a promise from any node. They show an outage and are no fault of their
   * own.
   */
  readonly unanswered: number
  readonly proved: number
  /** Size of the longest log of an honest node. */
  readonly logMaxKiB: number
  /** Broken promises, one sentence each; empty if there are none. */
  readonly faults: readonly string[]
}

const SETTLE_MS = 120_000
const PROGRESS_MS = 1_000

/** Returns undefined if interrupted. Throws if the run could not complete. Leaves no process behind. */
export async function run(options: RunOptions): Promise<Result | undefined> {
  const { dir, nodes, port, interrupted, reporter } = options
  let ended = 0
  const cluster = await ChaosCluster.start({
    dir,
    nodes,
    port,
    isolated: false,
    ...(options.qkd && { qkd: 'require' }),
    onCrash: (name, { code, signal }) => {
      ended++
      if (ended <= 20) reporter.say(`${name} ENDED (${signal ?? `exit code ${code}`}); see its log`)
    },
  })
  const trial = new LiarRun(options, cluster)
  try {
    await trial.runLiar()
    if (interrupted.aborted) return undefined
    return await trial.judge(() => ended)
  } finally {
    await trial.close()
    await cluster.stop()
  }
}

class LiarRun {
  readonly #options: RunOptions
  readonly #cluster: ChaosCluster
  readonly #liar: string
  readonly #honest: readonly string[]
  readonly #book = new Book()
  readonly #availability: Availability
  readonly #load: Load
  readonly #hostile: HostileProcess
  readonly #blockTimes: BlockTimes
  #longestWaitMs = 0
  readonly #rss = new Map<string, number>()
  /** Called for every final entry, with the number of its event. */
  #onFinal: (event: number) => void = () => {}

  constructor(options: RunOptions, cluster: ChaosCluster) {
    const { rate, seed } = options
    this.#options = options
    this.#cluster = cluster
    this.#liar = cluster.names.at(-1)!
    this.#honest = cluster.names.slice(0, -1)
    this.#blockTimes = new BlockTimes(this.#honest.map((name) => cluster.url(name)))
    const availability = new Availability(cluster.names.length, cluster.quorum, () => performance.now())
    this.#availability = availability
    this.#hostile = new HostileProcess({
      dir: this.#node(this.#liar).dir,
      seed,
      acts: options.acts,
      honest: this.#honest,
      cluster,
      availability,
      reporter: options.reporter,
    })
    this.#load = new Load({
      urls: this.#honest.map((name) => cluster.url(name)),
      token: cluster.devnet.token,
      signer: cluster.signer,
      rate,
      random: new Random(seed + 1),
      book: this.#book,
      onFinal: (event, waitedMs) => {
        availability.final()
        this.#longestWaitMs = Math.max(this.#longestWaitMs, Math.round(waitedMs))
        this.#onFinal(event)
      },
    })
  }

  /** Runs the load and the liar until the time is over. Then waits until all clients have their answers. */
  async runLiar(): Promise<void> {
    const { seconds, interrupted, reporter } = this.#options
    await this.#cluster.devnet.kill(this.#liar, 'SIGTERM')
    this.#availability.strike([this.#liar])
    await this.#hostile.start()
    reporter.say(`${counted(this.#honest.length, 'honest node')} up, ${this.#liar} lies; three clients begin`)
    const over = AbortSignal.any([interrupted, AbortSignal.timeout(1_000 * seconds)])
    const last = new AbortController()
    const served = new AbortController()
    this.#availability.begin()
    const watching = this.#watch(served.signal)
    const loading = this.#load.run(last.signal)
    await new Promise<void>((resolve) => over.addEventListener('abort', () => resolve()))
    if (!interrupted.aborted) {
      await this.#hostile.end()
      reporter.say('the time is over, the liar has stopped; waiting for the last answers')
    }
    const cluster = this.#honestView()
    await untilServed({
      availability: this.#availability,
      answersAgain: (ms) => this.#answersAgain(ms),
      stopLoad: () => {
        last.abort()
        return loading
      },
      drain: (ms) => this.#load.drain(interrupted.aborted ? 0 : ms),
      served: (ms) => {
        return cluster.until(async () => interrupted.aborted || isServed(await cluster.statuses()), ms)
      },
    })
    served.abort()
    await watching
  }

  /** Waits until an entry that is submitted after this call is final, at most `ms`, or until the run is interrupted. */
  async #answersAgain(ms: number): Promise<void> {
    const { interrupted } = this.#options
    const first = this.#book.events
    const answered = new AbortController()
    this.#onFinal = (event) => event >= first && answered.abort()
    await sleep(ms, undefined, { signal: AbortSignal.any([answered.signal, interrupted]) }).catch(() => {})
  }

  async judge(ended: () => number): Promise<Result> {
    const { reporter } = this.#options
    const cluster: Audited = this.#honestView()
    const others: string[] = [...this.#hostile.lost]
    if (!(await awaitSettled(cluster, SETTLE_MS))) {
      others.push(`the honest nodes did not agree within ${SETTLE_MS / 1_000} s`)
    }
    reporter.say('reading every block of every honest node, and proving all acknowledged entries')
    const chains = this.#honest.map(async (name) => {
      const { height = -1 } = (await this.#cluster.status(name)) ?? {}
      return readBlockHashes(this.#cluster.url(name), height)
    })
    const splits = splitsOf(await Promise.all(chains))
    const { lost, unproved, duplicated, proved, sentences } = await audit(
      cluster,
      this.#book,
      reporter.progress,
    )
    const { genesis } = await readNodeFolder(this.#node(this.#liar).dir)
    const { membership } = genesis
    const dirs = this.#honest.map((name) => this.#node(name).dir)
    const kept = await accusationsOf(opensslSuite, await readKeptEvidence(dirs), membership, this.#liar)
    const url = this.#cluster.url(this.#honest[0]!)
    const forged = await readRecorded(url, FALSE_EVENT_TYPE)
    if (forged.length > 0) others.push(`${forged.length} events of false groups are in the chain`)
    const recorded = await accusedIn(opensslSuite, await readRecorded(url, EVIDENCE_EVENT_TYPE), membership)
    const logs = await Promise.all(dirs.map((dir) => readFile(join(dir, 'log'), 'utf8')))
    const counts: Counts = {
      byAct: this.#hostile.performed,
      splits: splits.length,
      ended: ended(),
      framed: kept.framed + recorded.filter((name) => name !== this.#liar).length,
      named: kept.named,
      blamed: logs.reduce((sum, log) => sum + blamedIn(log, this.#honest), 0),
      lost: lost + unproved,
      refused: [...this.#load.refusals.values()].reduce((sum, times) => sum + times, 0),
      neverFinal: this.#book.vanished,
      longestUnavailableMs: Math.round(this.#availability.longest.ms),
      longestWaitMs: this.#longestWaitMs,
      latestBlockMs: this.#blockTimes.latestMs,
      rssMaxMiB: Math.max(0, ...this.#rss.values()),
    }
    if (duplicated > 0) others.push(`${duplicated} events are in the chain twice`)
    for (const [sentence, times] of this.#load.refusals) others.push(`refused ${times} times: ${sentence}`)
    return {
      ...counts,
      liar: this.#liar,
      acts: sum(this.#hostile.performed),
      failed: this.#hostile.failed,
      submitted: this.#book.events,
      final: this.#book.acknowledged.final,
      unanswered: this.#book.events - this.#book.promised - counts.refused,
      proved,
      logMaxKiB: Math.round(Math.max(...logs.map((log) => log.length)) / 1_024),
      faults: [...faultsOf(counts, this.#liar, ACTS), ...others, ...sentences],
    }
  }

  async close(): Promise<void> {
    await this.#hostile.close()
  }

  // ---- views of the cluster

  #node(name: string): DevnetNode {
    return this.#cluster.devnet.nodes.find((node) => node.name === name)!
  }

  #honestView(): Audited {
    const { policy } = this.#cluster
    return {
      names: this.#honest,
      policy,
      url: (name) => this.#cluster.url(name),
      statuses: () => Promise.all(this.#honest.map((name) => this.#cluster.status(name))),
      until: (probe, ms) => this.#cluster.until(probe, ms),
    }
  }

  /** Reports progress every few seconds. */
  async #watch(over: AbortSignal): Promise<void> {
    const { reporter } = this.#options
    while (!over.aborted) {
      await sleep(PROGRESS_MS, undefined, { signal: over }).catch(() => undefined)
      for (const name of this.#honest) {
        const rss = await readPeakRssMiB(this.#node(name).pid)
        this.#rss.set(name, Math.max(this.#rss.get(name) ?? 0, rss))
      }
      await this.#blockTimes.look()
      if (over.aborted) return
      const { events, acknowledged } = this.#book
      const gap = `longest pause ${(this.#availability.longest.ms / 1_000).toFixed(1)} s`
      reporter.progress(
        `${events} submitted, ${acknowledged.final} final · ${counted(sum(this.#hostile.performed), 'act')} · ${gap}`,
      )
    }
  }
}

function sum(counts: Readonly<Record<string, number>>): number {
  return Object.values(counts).reduce((total, count) => total + count, 0)
}
