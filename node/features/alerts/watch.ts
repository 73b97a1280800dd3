/**
 * Reads the alerts in the ledger every few seconds, and judges what this node is to judge: the cluster and the ledger if
 * it leads, and always what it alone can measure. While a node sees no leader, it judges whether the ledger stands still.
 * Only the leader reads all entries, for the habits of their sources.
 */

import { randomUUID } from 'node:crypto'
import { errorMessage } from '../../../src/errors.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import type { EntryView } from '../../api/results.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Projection } from '../../kernel/projection.ts'
import { ServiceError } from '../../kernel/service.ts'
import { nextTurn, sleep } from '../../platform/clock.ts'
import { singleFlight } from '../../platform/single-flight.ts'
import {
  acknowledgedEvent,
  alertSource,
  endedEvent,
  openedEvent,
  type Place,
  rulesEvent,
} from './alert-event.ts'
import { type Alert, Alerts, FACT_TYPES } from './alerts.ts'
import { GateReader } from './gate-reader.ts'
import { GATE_RULES } from './gate-readings.ts'
import { HabitLearner, PAGE } from './habit-learner.ts'
import { HABIT_RULES } from './habits.ts'
import { type Doubts, judge } from './judge.ts'
import { OwnReadings } from './own-readings.ts'
import { clusterReadings, Lasting, leaderlessReading } from './readings.ts'
import { RequiredSources } from './required-sources.ts'
import { BUILT_IN, type RuleChange } from './rules.ts'
import { type Begun, turnOf, Unrecorded, type UnrecordedAlert } from './unrecorded.ts'

const ROUND_MS = 3_000
const SAVE_MS = 600_000
/** An acknowledgement is in the ledger within this time, unless the ledger stands still. */
const RECORDED_MS = 10_000
const POLL_MS = 200

type Task = 'round' | 'sources' | 'gates'

export class AlertWatch {
  readonly alerts: Alerts
  readonly sources: RequiredSources
  readonly #gates: GateReader
  readonly #unrecorded = new Unrecorded()
  readonly #kernel: Kernel
  readonly #lasting = new Lasting()
  readonly #own: OwnReadings
  #doubts: Doubts = new Map()
  /** One for alerts, and one for each type of fact. The log has an index of these entries. */
  readonly #projections: readonly Projection[]
  readonly #learner: HabitLearner
  /** The size of the log in the last round. */
  #sizeBefore = Number.POSITIVE_INFINITY
  /** Why each task last failed. It is logged once. */
  readonly #problems = new Map<Task, string>()
  readonly #running = new Set<Task>()

  constructor(kernel: Kernel) {
    this.#kernel = kernel
    this.#own = new OwnReadings(kernel, this.#lasting)
    this.#learner = new HabitLearner(kernel)
    this.alerts = new Alerts(kernel.ledger)
    this.sources = new RequiredSources(kernel, this.alerts)
    this.#gates = new GateReader(kernel)
    const filters = [{ source: alertSource(kernel.ledger) }, ...FACT_TYPES.map((type) => ({ type }))]
    const paging = { limit: PAGE, afterPage: () => nextTurn(kernel.clock) }
    const apply = (entry: EntryView): void => this.alerts.add(entry)
    this.#projections = filters.map(
      (filter) => new Projection(kernel, { filter, until: 'ordered', apply, ...paging }),
    )
  }

  start(signal: AbortSignal): void {
    const { clock } = this.#kernel
    const stops = [
      clock.every(ROUND_MS, () => void this.#alone('round', signal, () => this.#round(signal))),
      clock.every(SAVE_MS, () => void this.save()),
    ]
    signal.addEventListener('abort', () => stops.map((stop) => stop()), { once: true })
  }

  save(): Promise<void> {
    return this.#learner.save()
  }

  async acknowledge(id: string, by: string, comment: string | undefined): Promise<Alert> {
    const alert = this.alerts.open.get(id)
    if (!alert && this.late.some((late) => late.id === id)) {
      const message = 'The ledger has not recorded this alert yet. Acknowledge it when it has.'
      throw new ServiceError('unavailable', message)
    }
    if (!alert) throw new ServiceError('not-found', `No open alert has the id ${JSON.stringify(id)}.`)
    if (!alert.acknowledged) {
      await this.#kernel.outbox.record(acknowledgedEvent(alert, by, comment, this.place))
      // An alert that has happened once ends with this.
      await this.#until(
        () => this.alerts.open.get(id)?.acknowledged !== undefined || !this.alerts.open.has(id),
      )
    }
    return this.alerts.open.get(id) ?? alert
  }

  async setRules(change: RuleChange, by: string): Promise<void> {
    const before = this.alerts.rules
    await this.#kernel.outbox.record(rulesEvent(randomUUID(), change, by, this.place))
    await this.#until(() => this.alerts.rules !== before)
  }

  /** Open alerts that the ledger has not recorded in time. */
  get late(): readonly UnrecordedAlert[] {
    return this.#late.map(({ alert }) => alert)
  }

  /** The events that open them, for the webhooks. */
  get due(): readonly JsonObject[] {
    return this.#late.map(({ event }) => event)
  }

  get #late(): readonly Begun[] {
    const late = this.#unrecorded.late(this.#kernel.clock.elapsed())
    return late.filter(({ alert }) => !this.alerts.open.has(alert.id))
  }

  get place(): Place {
    return { ledger: this.#kernel.ledger, nowMs: this.#kernel.clock.now() }
  }

  /** Reads what was recorded since the last call. */
  readonly #update = singleFlight(async () => {
    for (const projection of this.#projections) await projection.update()
  })

  /** Rejects with ServiceError unavailable if the ledger does not record it in time. */
  async #until(condition: () => boolean): Promise<void> {
    const { clock } = this.#kernel
    const endMs = clock.elapsed() + RECORDED_MS
    for (;;) {
      await this.#update()
      if (condition()) return
      if (clock.elapsed() > endMs) {
        const message =
          'The ledger has not recorded it yet. This node keeps it, and records it as soon as it can.'
        throw new ServiceError('unavailable', message)
      }
      await sleep(clock, POLL_MS)
    }
  }

  /** Runs a task, unless it is under way. */
  async #alone(task: Task, signal: AbortSignal, work: () => Promise<void>): Promise<void> {
    if (this.#running.has(task) || signal.aborted) return
    this.#running.add(task)
    try {
      await work()
      this.#problems.delete(task)
    } catch (error) {
      // The node closes its store while a task may still be reading.
      if (signal.aborted) return
      const problem = errorMessage(error)
      if (problem !== this.#problems.get(task))
        this.#kernel.logger.warn({ error: problem }, 'alert rules could not be evaluated')
      this.#problems.set(task, problem)
    } finally {
      this.#running.delete(task)
    }
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { size } = this.#kernel.reader.view().status
    // A new leader first has to know what the one before it has recorded.
    await this.#update()
    await this.#judge(signal)
    this.#sizeBefore = size
  }

  async #judge(signal: AbortSignal): Promise<void> {
    const { name, reader, clock, outbox } = this.#kernel
    const { cluster, status } = reader.view()
    const isLeader = status.role === 'leader'
    const isMember = (node: string) => cluster.nodes.some((member) => member.name === node)
    const turn = turnOf(name, cluster)
    const habits = isLeader ? this.#learner.covering(this.#sizeBefore) : undefined
    if (!isLeader) this.#learner.pause()
    const ofGates = isLeader ? this.#gates.covering(this.#sizeBefore) : undefined
    const isOurs = ({ rule, node, subject }: Alert) => {
      // Without habits there are no readings, which would look as if all was well.
      if (HABIT_RULES.includes(rule)) return habits !== undefined
      if (GATE_RULES.includes(rule)) return ofGates !== undefined
      if (rule === 'source-overdue') return isLeader && !this.sources.isUnknown(subject)
      if (rule === 'final-lag') return isLeader || turn !== undefined
      return BUILT_IN[rule].judge === 'node' ? node === name || (isLeader && !isMember(node)) : isLeader
    }
    this.#lasting.startRound()
    const readings = await this.#own.read()
    // Long searches must not delay the other rules, so the next round gets their results.
    void this.#alone('sources', signal, () => this.sources.update(signal))
    if (isLeader) {
      void this.#alone('gates', signal, () => this.#gates.update(signal))
      void this.#learner.learn(signal)
      readings.push(
        ...clusterReadings(cluster, this.#lasting, clock.elapsed()),
        ...this.alerts.facts,
        ...(habits?.readings(clock.now()) ?? []),
        ...this.sources.readings(),
        ...(ofGates ?? []),
      )
    }
    if (turn !== undefined) {
      readings.push(leaderlessReading(name, cluster.nodes, this.#lasting, clock.elapsed()))
    }
    const { rules } = this.alerts
    const open = [...this.alerts.open.values()].filter(isOurs)
    const hadAlert = this.alerts.hasEnded.bind(this.alerts)
    const { begun, ended, doubts } = judge(rules, readings, open, hadAlert, this.#doubts, clock.now())
    this.#doubts = doubts
    const opened = begun.map(({ reading, sinceMs }) => {
      const { rule, subject, text, value } = reading
      const id = this.alerts.nextId(reading)
      const { severity, threshold } = rules[rule]
      const { unit } = BUILT_IN[rule]
      const since = formatInstant(sinceMs)
      return {
        alert: { id, rule, subject, severity, text, value, threshold, unit, since, node: name },
        event: openedEvent(id, reading, rules[rule], sinceMs, this.place),
      }
    })
    // First of all, because a full disk takes no event.
    this.#unrecorded.set(opened, clock.elapsed())
    for (const { alert, event } of opened) {
      // All nodes that look for a leader have begun this alert. The first of them records it.
      if (alert.rule === 'final-lag' && turn !== undefined && turn > 0) continue
      await outbox.record(event)
    }
    for (const alert of ended) await outbox.record(endedEvent(alert, this.place))
  }
}
