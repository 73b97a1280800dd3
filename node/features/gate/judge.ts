/** Applies the rules of a gate to the release model. Pure: the same entries give the same answer. */
import { chainOf, releaseIn } from '../../history/model/chain.ts'
import { type Evaluation, evaluate } from '../../history/model/evaluate.ts'
import { relianceClauses } from '../../history/model/exceptions.ts'
import { explainChain, explainPushes, type Reason, reason } from '../../history/model/explain.ts'
import { Records } from '../../history/model/records.ts'
import { releaseAuthors } from '../../history/model/release-authors.ts'
import type { Verdict } from '../../history/model/requirement.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'
import { daysOf, type GateRules, type Need, type Workload } from './gate-rules.ts'
import { signatureNote } from './provenance/signer.ts'
import type { ProvenanceVerifier } from './provenance/verify.ts'

export interface Judged extends Omit<Verdict, 'clause'> {
  readonly need: Need
}

/** `warned`: the release may proceed only because all needs that it fails are in warning mode. */
export type GateOutcome = 'passed' | 'warned' | 'refused'

export function outcomeOf(judged: readonly Judged[]): GateOutcome {
  const unmet = judged.filter(({ against }) => against !== undefined)
  if (unmet.length === 0) return 'passed'
  return unmet.every(({ need }) => need.mode === 'warn') ? 'warned' : 'refused'
}

/**
 * The needs that the decision rests on. If the enforced ones are met, it leaves out those in warning mode that fail, or that
 * rely on something that ends. So trying a new need stops no later gate or permit, and rules that enforce nothing vouch for nothing.
 */
export function decisiveOf(judged: readonly Judged[]): readonly Judged[] {
  if (outcomeOf(judged) === 'refused' || judged.every(({ need }) => need.mode === 'warn')) return judged
  return judged.filter(
    ({ need, against, exceptions, emergencies }) =>
      need.mode !== 'warn' || (against ?? exceptions ?? emergencies) === undefined,
  )
}

export interface JudgeOptions {
  /** Without it, no need with a signer is met. */
  readonly verifier?: Pick<ProvenanceVerifier, 'whyUnverified'> | undefined
  /** Entries before this time were pruned, in ms since 1970. */
  readonly prunedToMs?: number | undefined
}

export class Judge {
  readonly #rules: GateRules
  readonly #options: JudgeOptions
  readonly #records: Records
  /** The parts of large attestations. */
  readonly #parts: RecordedEvent[] = []

  /** @param events in the order of the ledger */
  constructor(events: readonly RecordedEvent[], rules: GateRules, options: JudgeOptions = {}) {
    this.#rules = rules
    this.#options = options
    this.#records = new Records(events, rules.groups.get('merged change'))
    this.#records.prunedToMs = options.prunedToMs
    this.#addParts(events)
  }

  /** @param events that come after all others */
  add(events: readonly RecordedEvent[]): void {
    this.#records.add(events)
    this.#addParts(events)
  }

  #addParts(events: readonly RecordedEvent[]): void {
    for (const event of events) if (event.data?.parts !== undefined) this.#parts.push(event)
  }

  /**
   * Only what was recorded before `asked` counts.
   * @param asked names the subject, commit and artifact that the evidence must be about
   */
  judge(asked: RecordedEvent, workload: Workload): Judged[] {
    return this.#evaluate(asked, workload).verdicts.map(({ clause: _, ...verdict }, i) => ({
      need: workload.needs[i]!,
      ...verdict,
    }))
  }

  /** Who may neither grant an exception for the release, nor approve it after an emergency. */
  authors(asked: RecordedEvent, { needs }: Workload): string[] {
    return releaseAuthors(this.#records, releaseIn(asked), needs, this.#rules.groups)
  }

  /** The chain of the release, and then each need with what it rests on. */
  explain(asked: RecordedEvent, workload: Workload): Reason {
    const { release, build, verdicts } = this.#evaluate(asked, workload)
    const { needs } = workload
    const named = needs.flatMap(({ reporters = [] }) => reporters)
    const chains = [chainOf(this.#records, release, named), chainOf(this.#records, release)]
    const chain = chains.find(({ requests }) => requests.length > 0) ?? chains[1]!
    const howMet = (i: number) => {
      const clauses = relianceClauses(verdicts[i]!)
      return clauses.length > 0
        ? `covered by ${clauses.join('; ')}`
        : `met${signatureNote(needs[i]!, verdicts[i]!.events)}`
    }
    const weighed = verdicts.map(({ against, events }, i) =>
      reason(
        `${needs[i]!.evidence}: ${against ?? howMet(i)}`,
        [],
        events.map((event) => reason(describe(event), [event])),
        against !== undefined,
      ),
    )
    const isRefused = weighed.some(({ isBroken }) => isBroken)
    const parts = [
      reason(
        'Chain',
        [],
        [...explainChain(this.#records, chain, build), ...explainPushes(this.#records, chain)],
      ),
      reason('Requirements', [], weighed),
    ]
    return reason(asked.subject, [], parts, isRefused)
  }

  /** Needs affect each other, as by whose provenance counts. Those in warning mode must not affect the enforced ones. */
  #evaluate(asked: RecordedEvent, workload: Workload): Evaluation {
    const all = this.#evaluateTogether(asked, workload)
    const needs = workload.needs.filter(({ mode }) => mode !== 'warn')
    if (needs.length === 0 || needs.length === workload.needs.length) return all
    const enforced = this.#evaluateTogether(asked, { ...workload, needs })
    const verdicts = workload.needs.map(
      (need, i) => enforced.verdicts[needs.indexOf(need)] ?? all.verdicts[i]!,
    )
    return { ...enforced, verdicts }
  }

  #evaluateTogether(asked: RecordedEvent, workload: Workload): Evaluation {
    const { groups, isAgeLimited, exceptions, emergencies } = this.#rules
    const days = daysOf(workload, this.#rules)
    const { verifier } = this.#options
    return evaluate(this.#records, releaseIn(asked), workload.needs, {
      groups,
      exceptions,
      emergencies,
      nowMs: asked.recordedMs,
      // What is known of a commit or a digest stays true. A subject may be reused, and scans miss new vulnerabilities.
      daysOf: ({ kind }, isExact) =>
        isAgeLimited || !isExact || kind === 'security scan' ? days : undefined,
      isByRecording: !isAgeLimited,
      ignores: (event) => isOwnAnswer(event, asked),
      whyUnverified: (event, need) =>
        verifier
          ? verifier.whyUnverified(event, need, this.#parts)
          : need.signer && 'The provenance is unverified.',
    })
  }
}

/** A gate that asks for the answer of another one must not take its own. */
function isOwnAnswer({ type, source, series }: RecordedEvent, asked: RecordedEvent): boolean {
  return (
    type.startsWith('gate.') && series !== undefined && series === asked.series && source === asked.source
  )
}

function describe({ report, series, type, subject, actor, reporter, isOfRequest }: RecordedEvent): string {
  const what = isOfRequest ? subject : `${report?.path ?? report?.name ?? series ?? type} for ${subject}`
  return `${what}${actor === undefined ? '' : ` by ${actor}`}, reported by ${reporter}`
}
