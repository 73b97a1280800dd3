/** Which exceptions and emergency releases count for one release under the rules of a gate, and why others do not. */
import { withoutVersion } from '../../capture/evidence/scan.ts'
import {
  type EmergencyRelease,
  type GateException,
  GRANTED,
  type Grant,
} from '../../capture/exception-facts.ts'
import type { Cause } from '../../capture/release-facts.ts'
import { counted } from '../../platform/text.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { firstOfEach } from '../series.ts'
import { isHeard, type Release } from './chain.ts'
import {
  DAY,
  emergencyIn,
  exceptionsIn,
  findingOf,
  includes,
  includesPlace,
  nameOf,
  whyLapsed,
  withApproval,
} from './exceptions.ts'
import { accountOf, isAmong, normalName } from './people.ts'
import type { Records } from './records.ts'
import { releaseAuthors } from './release-authors.ts'
import type { Cover, Requirement, Terms, Verdict } from './requirement.ts'

const NOTES_SHOWN = 3
export const NO_COVER: Cover = { exceptions: [], events: [], notes: [] }

type ExceptionTerms = Pick<Terms, 'groups' | 'nowMs' | 'exceptions' | 'emergencies'>

export class ReleaseExceptions {
  readonly #records: Records
  readonly #release: Release
  readonly #requirements: readonly Requirement[]
  readonly #terms: ExceptionTerms
  /** The newest first. */
  #events: readonly RecordedEvent[] | undefined
  #authors: readonly string[] | undefined

  constructor(
    records: Records,
    release: Release,
    requirements: readonly Requirement[],
    terms: ExceptionTerms,
  ) {
    this.#records = records
    this.#release = release
    this.#requirements = requirements
    this.#terms = terms
  }

  ofFinding({ name, version }: Cause, { phase }: Requirement): Cover {
    const { rule, place } = findingOf(name)
    return this.#cover((grant) => {
      const granted = findingOf(grant.finding)
      return (
        grant.finding !== undefined &&
        granted.rule === rule &&
        includesPlace(granted.place, place, version) &&
        (grant.phase ?? phase) === phase
      )
    })
  }

  /** The verdict, after the exceptions for its whole requirement. */
  withGrants(verdict: Verdict, { evidence, phase }: Requirement): Verdict {
    if (verdict.against === undefined || !this.#terms.exceptions) return verdict
    const isAmbiguous = this.#requirements.some((each) => each.evidence === evidence && each.phase !== phase)
    const { exceptions, events, notes } = this.#cover(
      (grant) => grant.evidence === evidence && (grant.phase ?? phase) === phase,
      isAmbiguous,
    )
    if (exceptions.length > 0) return { events, exceptions, despite: verdict.against }
    const malformed = this.#known()
      .filter(({ type, subject, facts }) => type === GRANTED && !facts?.grants && this.#isFor(subject))
      .map(
        ({ index }) =>
          `the exception in entry ${index} lacks a reason, a duration, or one requirement or finding`,
      )
    return withNotes(verdict, [...notes, ...malformed])
  }

  /** The verdict, after the emergency releases, which stand in for every requirement. */
  withEmergency(verdict: Verdict): Verdict {
    const { emergencies: rules, nowMs } = this.#terms
    if (verdict.against === undefined || !rules) return verdict
    const declared = this.#known().flatMap((event) => {
      const found = emergencyIn(event, rules)
      if (!found || !this.#isReleasedBy(event)) return []
      const notBy = [...new Set([...found.notBy, ...this.#writers()])]
      return { event, emergency: withApproval({ ...found, notBy }, this.#records.exceptions, nowMs) }
    })
    const isAllowed = ({ releasedBy }: EmergencyRelease) => isHeard(releasedBy, rules.releasedBy)
    const waiting = declared
      .map(({ emergency }) => emergency)
      .findLast((each) => isAllowed(each) && each.approval === undefined)
    const notes: string[] = []
    for (const { event, emergency } of declared) {
      // Declaring it again, as a repeated job does, must not move the deadline.
      const emergencies = [{ ...emergency, dueMs: Math.min(emergency.dueMs, (waiting ?? emergency).dueMs) }]
      const why = isAllowed(emergency)
        ? whyLapsed({ emergencies }, this.#records.exceptions, nowMs)
        : `${nameOf(emergency)} is by ${event.reporter}, who may not make one`
      if (why === undefined) return { events: [event], emergencies, despite: verdict.against }
      notes.push(why)
    }
    return {
      ...withNotes(verdict, notes.slice(0, 1)),
      ...(waiting && waiting.dueMs <= nowMs && { overdue: waiting }),
    }
  }

  #known(): readonly RecordedEvent[] {
    this.#events ??= this.#records.exceptions.filter(({ index }) => index < this.#release.before).reverse()
    return this.#events
  }

  #writers(): readonly string[] {
    this.#authors ??= releaseAuthors(this.#records, this.#release, this.#requirements, this.#terms.groups)
    return this.#authors
  }

  #isFor(subject: string): boolean {
    const { subject: own, digests = [] } = this.#release
    return (own !== undefined && includes(subject, own)) || digests.includes(subject.split('@').at(-1)!)
  }

  /** Nobody else has agreed to it yet, so it is for exactly the artifact or the commit that it names. */
  #isReleasedBy({ subject, artifacts = [], commit }: RecordedEvent): boolean {
    const { subject: own, digests, commits } = this.#release
    if (digests) return [...artifacts, subject.split('@').at(-1)!].some((each) => digests.includes(each))
    return subject === own && (commits.length === 0 || this.#records.commits.overlap([commit], commits))
  }

  #cover(isWanted: (grant: Grant) => boolean, needsPhase = false): Cover {
    const { exceptions: rules } = this.#terms
    if (!rules) return NO_COVER
    const service = withoutVersion(this.#release.subject ?? '')
    const valid: { readonly exception: GateException; readonly event: RecordedEvent }[] = []
    const [notes, others]: [string[], string[]] = [[], []]
    for (const event of this.#known().filter(({ facts }) => facts?.grants?.some(isWanted))) {
      for (const exception of exceptionsIn(event, rules.maxDays).filter(isWanted)) {
        if (this.#isFor(exception.subject)) {
          const why = this.#whyNot(exception, event, needsPhase)
          if (why === undefined) valid.push({ exception, event })
          else notes.push(why)
        } else if (
          rules.grantedBy.length > 0 &&
          withoutVersion(exception.subject) === service &&
          this.#terms.nowMs < exception.endMs
        )
          others.push(`${nameOf(exception)} is for ${exception.subject}`)
      }
    }
    valid.sort((one, other) => other.exception.endMs - one.exception.endMs)
    // One credential is one person, whichever names it states. So are two that state the same name.
    const accounts = firstOfEach(valid, ({ event }) => accountOf(event.reporter))
    const people = firstOfEach(accounts, ({ event }) => normalName(event.actor ?? event.reporter))
    const counting = people.length >= rules.people ? people.slice(0, rules.people) : []
    if (people.length > 0)
      notes.unshift(
        `${nameOf(people[0]!.exception)} is granted by ${people.length} of ${rules.people} people`,
      )
    return {
      exceptions: counting.map(({ exception }) => exception),
      events: counting.map(({ event }) => event),
      notes: counting.length > 0 ? [] : notes.length > 0 ? notes : others.slice(0, 1),
    }
  }

  #whyNot(exception: GateException, event: RecordedEvent, needsPhase: boolean): string | undefined {
    const { grantedBy, maxDays } = this.#terms.exceptions!
    const { reporter, actor = reporter, recordedMs } = event
    const name = nameOf(exception)
    if (grantedBy.length === 0) return `${name} does not count, because the rules have no "exceptions"`
    if (!isHeard(reporter, grantedBy)) return `${name} is by ${reporter}, who may not grant one`
    if (exception.endMs > recordedMs + maxDays * DAY)
      return `${name} is for more than the allowed ${counted(maxDays, 'day')}`
    const lapsed = whyLapsed({ exceptions: [exception] }, this.#records.exceptions, this.#terms.nowMs)
    if (lapsed !== undefined) return lapsed
    if (needsPhase && exception.phase === undefined)
      return `${name} names no phase, and several phases need this evidence`
    const author = [reporter, actor].find((each) => isAmong(each, this.#writers()))
    return author && `${name} is by ${author}, who is an author of the change`
  }
}

/** @param notes clauses that say why something does not stand in for the evidence */
export function withNotes(verdict: Verdict, notes: readonly string[]): Verdict {
  const sentences = [...new Set(notes)].slice(0, NOTES_SHOWN).map((note) => `${note.replace(/^t/, 'T')}.`)
  return notes.length === 0 ? verdict : { ...verdict, against: [verdict.against, ...sentences].join(' ') }
}
