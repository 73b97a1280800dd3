/**
 * Decides which images may run. Requests that come while the ledger is asked share the next question, so many pods at once take
 * hardly longer than one.
 */

import { relianceOf } from '../../history/declarations/exceptions.ts'
import { relianceClauses } from '../../history/model/exceptions.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import type { Clock } from '../../platform/clock.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { counted, printable } from '../../platform/text.ts'
import type { Review, Verdict } from './admission-review.ts'
import { askAbout, type Decision, type Gate, type Question } from './gate.ts'
import { type Workload, workloadOf } from './gate-rules.ts'
import { INVALID_NAME, readImage } from './images.ts'
import { type Judged, outcomeOf } from './judge.ts'
import { eventOf, type RecordEvents } from './record.ts'
import type { LoadedRules } from './rules-file.ts'

/** So long a decision holds, unless the ledger has something newer that changes it. */
const DECISION_MS = 300_000
const DECISIONS_MAX = 10_000
/** The API server waits 10 s by default. With an answer, it can say why there is no decision. */
export const ANSWER_MS = 9_000
/** The events of one call. */
const ROUND_MAX = 100
const REASONS_MAX = 5

interface Decided {
  readonly question: Question
  readonly decision: Decision
  readonly atMs: number
}

interface Waiting {
  readonly question: Question
  readonly decided: Promise<Decision>
  /** The place of the image in its request. */
  turn: number
  /** When somebody asked last. */
  askedMs: number
  readonly resolve: (decision: Decision) => void
  readonly reject: (error: unknown) => void
}

interface Answer {
  readonly against?: string | undefined
  readonly warning?: string | undefined
  readonly entry?: number
}

/** An image to which the rules cannot be applied. */
interface Unjudged {
  readonly subject: string
  readonly lacks: string
  readonly against: string
  readonly workload?: Workload | undefined
}

interface AdmissionOptions {
  readonly gate: Pick<Gate, 'decide' | 'expect' | 'read' | 'asOf'>
  readonly record: RecordEvents
  readonly rules: LoadedRules
  /** The cluster, as a URI. All replicas have the same one: a gate does not take its own answers as evidence. */
  readonly source: string
  readonly clock: Pick<Clock, 'now'>
}

export class Admission {
  readonly #options: AdmissionOptions
  readonly #decided = new BoundedMap<string, Decided>(DECISIONS_MAX)
  readonly #warned = new BoundedMap<string, { atMs: number; entry: Promise<number> }>(DECISIONS_MAX)
  /** Questions that the ledger is asked now. */
  readonly #pending = new Map<string, Promise<Decision>>()
  /** Those that come next. */
  readonly #waiting = new Map<string, Waiting>()
  /** One at a time reads the ledger. */
  readonly #turns = new SerialQueue()

  constructor(options: AdmissionOptions) {
    this.#options = options
  }

  /** Reads what is new in the ledger, so that the next question takes less time. */
  async readAhead(): Promise<void> {
    if (this.#turns.size === 0) await this.#turns.run(() => this.#options.gate.read())
  }

  /** Rejects if the ledger gives no answer. */
  async review({ images, isTrial }: Pick<Review, 'images' | 'isTrial'>): Promise<Verdict> {
    const answers = await Promise.all(images.map((image, turn) => this.#answer(image, turn, isTrial)))
    const reasons = answers.flatMap(({ against }) => against ?? [])
    const more = reasons.length - REASONS_MAX
    return {
      isAllowed: reasons.length === 0,
      message: [
        ...reasons.slice(0, REASONS_MAX),
        ...(more > 0 ? [`${counted(more, 'more image')} may not run.`] : []),
      ].join(' '),
      // The API server drops a warning with a control character.
      warnings: answers.flatMap(({ warning }) => warning ?? []).map(printable),
      entries: answers.flatMap(({ entry }) => entry ?? []),
      asOf: this.#options.gate.asOf,
    }
  }

  async #answer(reference: string, turn: number, isTrial: boolean): Promise<Answer> {
    const image = readImage(reference)
    if (!image) {
      const against = `${JSON.stringify(reference.slice(0, 200))} is no reference to an image.`
      return this.#answerUnjudged({ subject: INVALID_NAME, lacks: 'image reference', against }, isTrial)
    }
    const { name, digest } = image
    const { rules, source, clock } = this.#options
    const workload = workloadOf(name, rules.rules)
    if (digest === undefined) {
      const against = `${reference} has no digest, so it could be any image. Write it as ${name}@sha256:…`
      return this.#answerUnjudged({ subject: reference, lacks: 'image digest', against, workload }, isTrial)
    }
    const key = `${name}@${digest}`
    if (!workload) {
      const against = `${rules.file.name} has no workload for ${name}. Add it to the subjects of one.`
      return this.#answerUnjudged({ subject: key, lacks: 'workload', against }, isTrial)
    }
    const known = this.#decided.get(key)
    if (known && clock.now() - known.atMs < DECISION_MS && this.#holds(known))
      return withEntry(answerFor(key, known.decision.judged), known.decision.index)
    const question = {
      // The name alone would also find what is about older images.
      event: await askAbout({ subject: key, artifact: digest, source }, rules),
      workload,
    }
    if (isTrial) return answerFor(key, this.#expect(question))
    const { judged, index } = await (this.#pending.get(key) ?? this.#decide(key, question, turn))
    return withEntry(answerFor(key, judged), index)
  }

  /**
   * An admission by an exception or an emergency release is never reused. Only a new entry shows the time of an idle ledger, and
   * that the node withholds no withdrawal.
   */
  #holds({ question, decision: { judged } }: Decided): boolean {
    const expected = this.#expect(question)
    const isByException = outcomeOf(judged) !== 'refused' && reliedOn([...judged, ...expected]) !== ''
    return !isByException && judged.every(({ against }, i) => against === expected[i]!.against)
  }

  #expect(question: Question): readonly Judged[] {
    const { gate, clock } = this.#options
    const { time, lastBlock = time } = gate.asOf
    return gate.expect(question, Math.max(clock.now(), Date.parse(lastBlock)))
  }

  async #answerUnjudged(image: Unjudged, isTrial: boolean): Promise<Answer> {
    const { against, workload } = image
    const { rules, clock } = this.#options
    if (!(workload?.needs ?? [rules.rules]).every(({ mode }) => mode === 'warn')) return { against }
    const answer = { warning: `The gate would refuse this: ${against}` }
    if (isTrial) return answer
    const key = `${image.subject} ${against}`
    let known = this.#warned.get(key)
    if (!known || clock.now() - known.atMs >= DECISION_MS) {
      known = { atMs: clock.now(), entry: this.#recordWarning(image) }
      this.#warned.set(key, known)
      known.entry.catch(() => this.#warned.delete(key))
    }
    return withEntry(answer, await known.entry)
  }

  async #recordWarning({ subject, lacks, against }: Unjudged): Promise<number> {
    const { record, rules, source } = this.#options
    const needs = [{ phase: 'deploy', evidence: lacks, met: false, against, mode: 'warn', entries: [] }]
    const [recorded] = await record([
      await eventOf('gate.warned', subject, { policy: rules.file, needs }, source),
    ])
    return recorded!.index
  }

  #decide(key: string, question: Question, turn: number): Promise<Decision> {
    const askedMs = this.#options.clock.now()
    const known = this.#waiting.get(key)
    if (known) {
      known.turn = Math.min(known.turn, turn)
      known.askedMs = askedMs
      return known.decided
    }
    const { promise: decided, resolve, reject } = Promise.withResolvers<Decision>()
    this.#waiting.set(key, { question, decided, turn, askedMs, resolve, reject })
    void this.#turns.run(() => this.#decideSome())
    return decided
  }

  async #decideSome(): Promise<void> {
    const round = this.#nextRound()
    if (round.length === 0) return
    for (const [key, { decided }] of round) this.#pending.set(key, decided)
    try {
      const decisions = await this.#options.gate.decide(round.map(([, { question }]) => question))
      const atMs = this.#options.clock.now()
      for (const [i, [key, { question, resolve }]] of round.entries()) {
        const decision = decisions[i]!
        this.#decided.delete(key)
        this.#decided.set(key, { question, decision, atMs })
        resolve(decision)
      }
    } catch (error) {
      for (const [, { reject }] of round) reject(error)
    } finally {
      for (const [key] of round) this.#pending.delete(key)
    }
  }

  /** The first images of all requests go first. So nobody waits long for a request that has many. */
  #nextRound(): [string, Waiting][] {
    const now = this.#options.clock.now()
    for (const [key, { askedMs, reject }] of this.#waiting) {
      if (now - askedMs <= ANSWER_MS) continue
      // Nobody waits for the answer any more.
      this.#waiting.delete(key)
      reject(new Error('Too many images wait for a decision.'))
    }
    const round = [...this.#waiting].sort(([, a], [, b]) => a.turn - b.turn).slice(0, ROUND_MAX)
    for (const [key] of round) this.#waiting.delete(key)
    return round
  }
}

function answerFor(image: string, judged: readonly Judged[]): Answer {
  const reasons = judged.flatMap(({ against }) => against ?? []).join(' ')
  if (outcomeOf(judged) === 'refused') return { against: `${image} may not run: ${reasons}` }
  const relied = reliedOn(judged)
  const warnings = [
    ...(reasons === '' ? [] : [`The gate would refuse ${image}: ${reasons}`]),
    ...(relied === '' ? [] : [`${image} relies on ${relied}.`]),
  ]
  return warnings.length > 0 ? { warning: warnings.join(' ') } : {}
}

function reliedOn(judged: readonly Judged[]): string {
  return relianceClauses(relianceOf(judged)).join('; ')
}

function withEntry({ against, warning }: Answer, entry: number): Answer {
  const cited = (text: string | undefined) => text && `${text} The decision is entry ${entry}.`
  return { against: cited(against), warning: cited(warning), entry }
}
