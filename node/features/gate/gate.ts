/** A gate: records questions, judges them by the verified ledger, and records its decisions. */

import type { JsonObject } from '../../../src/json.ts'
import type { AsOf } from '../../../src/light/view-age.ts'
import { EMERGENCY, EMERGENCY_APPROVED } from '../../capture/exception-facts.ts'
import { known } from '../../capture/members.ts'
import { relianceJson } from '../../history/declarations/exceptions.ts'
import { isHeard } from '../../history/model/chain.ts'
import type { Reason } from '../../history/model/explain.ts'
import { type RecordedEvent, recordedEvent } from '../../history/recorded-event.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { shellWord } from '../../platform/text.ts'
import type { GateLog } from './gate-log.ts'
import type { GateRules, Workload } from './gate-rules.ts'
import { decisiveOf, type GateOutcome, Judge, type Judged, outcomeOf } from './judge.ts'
import { signatureOf } from './provenance/signer.ts'
import { eventOf } from './record.ts'
import type { LoadedRules } from './rules-file.ts'
import { isOpenToAnybody, vouchersOf } from './vouching.ts'

export interface About {
  /** By default repository and commit of the pipeline. */
  readonly subject?: string | undefined
  readonly commit?: string | undefined
  /** `sha256:…` */
  readonly artifact?: string | undefined
  /** Further digests of the artifact, by algorithm. */
  readonly digests?: Readonly<Record<string, string>> | undefined
  /** The artifact is an image index with these manifests. */
  readonly manifests?: readonly string[] | undefined
  /** Who asks, as a URI; by default the pipeline. */
  readonly source?: string | undefined
}

export interface Question {
  /** `gate.asked`, as it will be recorded. */
  readonly event: JsonObject
  readonly workload: Workload
  /** Why it must be released even if it does not meet the rules. */
  readonly emergency?: string | undefined
}

interface Answer {
  readonly outcome: GateOutcome
  /** Also despite a warning, if there are enforced needs. */
  readonly isPassed: boolean
  readonly judged: readonly Judged[]
  /** The chain of the release, and what each need rests on. */
  readonly explain: () => Reason
  readonly authors: () => string[]
  /** What the ledger has of it, besides the subject. */
  readonly facts: JsonObject
}

export interface Decision extends Answer {
  /** The entry of the decision, and its place in the ledger. */
  readonly entry: string
  readonly index: number
  /** Of the view that it rests on. */
  readonly asOf: AsOf
}

/** The event that asks a gate with these rules. */
export function askAbout(
  { subject, commit, artifact, digests, manifests, source }: About,
  { file }: LoadedRules,
): Promise<JsonObject> {
  const data = {
    policy: file,
    ...(artifact !== undefined && { artifact }),
    ...(digests !== undefined && { digests }),
    ...(manifests !== undefined && { manifests: [...manifests] }),
    ...(commit !== undefined && { commit }),
  }
  return eventOf('gate.asked', subject, data, source)
}

export class Gate {
  readonly #log: GateLog
  readonly #rules: LoadedRules
  #judge: Judge
  /** What the judge knows. */
  #events: readonly RecordedEvent[] = []
  #known = 0

  constructor(log: GateLog, rules: LoadedRules) {
    this.#log = log
    this.#rules = rules
    this.#judge = new Judge([], rules.rules)
  }

  /** Reads what is new in the ledger. Not while it decides. */
  read(): Promise<void> {
    return this.#log.read()
  }

  /** Records both the questions and the answers. Throws OperationError if the node may hide something. */
  async decide(questions: readonly Question[]): Promise<Decision[]> {
    const asked = await this.#log.ask(questions.map(({ event }) => event))
    const { isWhole, days } = this.#log.recent
    if (!isWhole) throw pruned(days)
    const answers: Answer[] = []
    for (const [i, question] of questions.entries()) answers.push(await this.#answer(question, asked[i]!))
    const { asOf } = this
    const warnings = answers.flatMap(({ outcome, isPassed, facts }, i) =>
      isPassed && outcome === 'warned' ? replyTo(questions[i]!, 'gate.warned', facts) : [],
    )
    // Before the passes, because the newest decision counts.
    if (warnings.length > 0) await this.#log.record(await Promise.all(warnings))
    const events = answers.map(({ judged, facts }, i) => {
      const decisive = decisiveOf(judged)
      return replyTo(questions[i]!, `gate.${outcomeOf(decisive)}`, { ...facts, needs: decisive.map(needOf) })
    })
    const recorded = await this.#log.record(await Promise.all(events))
    return answers.map((answer, i) => ({
      ...answer,
      entry: recorded[i]!.id,
      index: recorded[i]!.index,
      asOf,
    }))
  }

  async #answer(
    question: Question,
    { id, own }: { readonly id: string; readonly own: RecordedEvent },
  ): Promise<Answer> {
    const { event, workload, emergency: reason } = question
    const { artifact, digests, manifests } = event.data as JsonObject
    const about = known({
      ...{ asked: id, workload: workload.name, policy: this.#rules.file },
      ...{ artifact, digests, manifests, commit: own.commit },
    })
    let asked = own
    let judged = this.#judgeNow(asked, workload)
    const isEmergency = reason !== undefined && !passes(judged)
    const emergencyRefused = isEmergency ? whyNoEmergency(this.#rules.rules, own.reporter, judged) : undefined
    if (isEmergency && emergencyRefused === undefined) {
      const { approvedBy, withinHours, maxDays } = this.#rules.rules.emergencies!
      const authors = this.#judge.authors(own, workload)
      const emergency = { reason, approvedBy: [...approvedBy], withinHours, maxDays, authors }
      const data = { ...about, emergency, needs: judged.map(needOf) }
      const [declared] = await this.#log.ask([await replyTo(question, EMERGENCY, data)])
      // It counts as it will for every later question: as an entry of the ledger.
      asked = { ...own, index: declared!.own.index + 1, recordedMs: declared!.own.recordedMs }
      judged = this.#judgeNow(asked, workload)
    }
    return {
      ...{ outcome: outcomeOf(judged), isPassed: passes(judged), judged },
      facts: known({ ...about, needs: judged.map(needOf), emergencyRefused }),
      explain: () => this.#judge.explain(asked, workload),
      authors: () => this.#judge.authors(asked, workload),
    }
  }

  /** Of what was read last. */
  get asOf(): AsOf {
    return this.#log.recent.asOf
  }

  /** What the answer would be by what was read last. Records nothing. Throws as `decide` does. */
  expect({ event, workload }: Question, now: number): readonly Judged[] {
    const { isWhole, days } = this.#log.recent
    if (!isWhole) throw pruned(days)
    const index = Number.POSITIVE_INFINITY
    return this.#judgeNow(
      recordedEvent(event, { index, seal: index, recordedMs: now, submitter: '' }),
      workload,
    )
  }

  #judgeNow(asked: RecordedEvent, workload: Workload): Judged[] {
    const { events, prunedToMs } = this.#log.recent
    if (events !== this.#events) {
      this.#judge = new Judge([], this.#rules.rules, { prunedToMs, verifier: this.#rules.verifier })
      this.#events = events
      this.#known = 0
    }
    this.#judge.add(events.slice(this.#known))
    this.#known = events.length
    return this.#judge.judge(asked, workload)
  }
}

const passes = (judged: readonly Judged[]) => outcomeOf(decisiveOf(judged)) === 'passed'

function replyTo({ event }: Question, type: string, data: JsonObject): Promise<JsonObject> {
  return eventOf(type, String(event.subject), data, String(event.source))
}

export const approvalCommand = (subject: string): string =>
  `qat log --require --type ${EMERGENCY_APPROVED} --subject ${shellWord(subject)}`

function whyNoEmergency(
  { emergencies }: GateRules,
  reporter: string,
  judged: readonly Judged[],
): string | undefined {
  if (!emergencies) return 'The rules allow no emergency release, because they have no "emergencies".'
  const [overdue] = judged.flatMap((each) => each.overdue ?? [])
  if (overdue)
    return `The emergency release in entry ${overdue.entry} is overdue, and cannot be declared again until ${overdue.approvedBy.join(' or ')} approves it: ${approvalCommand(overdue.subject)}`
  if (isHeard(reporter, emergencies.releasedBy)) return undefined
  return `The rules allow an emergency release by ${emergencies.releasedBy.join(', ')}, and not by ${reporter}.`
}

function needOf(judged: Judged): JsonObject {
  const { need, against, despite, events } = judged
  const signature = (against ?? despite) === undefined ? signatureOf(need, events) : undefined
  return {
    phase: need.phase,
    evidence: need.evidence,
    met: against === undefined,
    ...(against !== undefined && { against }),
    ...(need.mode === 'warn' && { mode: need.mode }),
    ...(despite !== undefined && { despite }),
    ...relianceJson(judged),
    entries: [...new Set(events.map(({ index }) => index))],
    ...(against === undefined && { vouchedBy: vouchersOf(judged), anyReporter: isOpenToAnybody(judged) }),
    ...(signature !== undefined && { signature }),
  }
}

/** What was pruned may have spoken against a release. */
function pruned(days: number): OperationError {
  const message =
    `The node has pruned entries of the last ${days} days, which could block the release. Ask another ` +
    'node, or set "days" in the rules to fewer days than the ledger keeps.'
  return new OperationError('verification-failed', message, { days })
}
