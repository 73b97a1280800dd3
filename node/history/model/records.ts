/** The recorded events, found by what they are about: a commit, an artifact, a subject, a run, a branch or an alert. */
import type { EvidenceKind } from '../../capture/declaration.ts'
import { EXCEPTION_TYPES } from '../../capture/exception-facts.ts'
import { Commits, commitsOf, shortOf } from '../commits.ts'
import { type Group, itemsOf } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'

class Lists {
  readonly #lists = new Map<string, RecordedEvent[]>()

  add(key: string | undefined, event: RecordedEvent): void {
    if (key === undefined) return
    const list = this.#lists.get(key)
    if (!list) this.#lists.set(key, [event])
    else if (list.at(-1) !== event) list.push(event)
  }

  /** In the order of the ledger. */
  of(key: string | undefined): readonly RecordedEvent[] {
    return (key !== undefined && this.#lists.get(key)) || []
  }
}

export function isKind({ evidence }: RecordedEvent, kind: EvidenceKind): boolean {
  return evidence?.some((each) => each.kind === kind && each.outcome === 'success') === true
}

/** Whether the model needs an event even if no requirement asks for its kind. */
export function isOfChain(event: RecordedEvent): boolean {
  const { report, isOfRequest, facts } = event
  return (
    (report ??
      isOfRequest ??
      facts?.builtFrom ??
      facts?.isSigned ??
      facts?.manifests ??
      facts?.run?.command) !== undefined ||
    isKind(event, 'push') ||
    EXCEPTION_TYPES.includes(event.type)
  )
}

/** The digests of what an event is about, or of what its report has examined. */
export function digestsOf({ artifacts, facts }: RecordedEvent): readonly string[] | undefined {
  return facts?.examined?.length ? [...facts.examined, ...(artifacts ?? [])] : artifacts
}

/** The same for all merges into one branch of one repository. */
export function baseOf({ source, facts }: RecordedEvent): string | undefined {
  const base = facts?.request?.base
  return base && JSON.stringify([source, facts.repository, base])
}

export class Records {
  readonly commits = new Commits()
  readonly bySubject = new Lists()
  /** By digest, and by name if there is none. */
  readonly byArtifact = new Lists()
  readonly byAlert = new Lists()
  /** The commands of `qat run`, by the id of their job's attempt. */
  readonly commandsByRun = new Lists()
  readonly scansByRun = new Lists()
  readonly mergesByBase = new Lists()
  /** All events about exceptions and emergency releases, in the order of the ledger. */
  readonly exceptions: RecordedEvent[] = []
  /** Entries before this time were pruned, in ms since 1970. */
  prunedToMs: number | undefined
  readonly #byCommit = new Lists()
  readonly #merged: Group
  /** An entry may have several events. */
  readonly #places = new Map<RecordedEvent, number>()

  /** @param merged the events that merge a change request */
  constructor(events: readonly RecordedEvent[], merged: Group = { kinds: ['merged change'] }) {
    this.#merged = merged
    this.add(events)
  }

  /** @param events that come after all others */
  add(events: readonly RecordedEvent[]): void {
    for (const event of events) {
      const { subject, alert, mentions = [], facts } = event
      this.#places.set(event, this.#places.size)
      this.bySubject.add(subject, event)
      this.byAlert.add(alert, event)
      for (const commit of commitsOf(event)) {
        this.commits.add(commit)
        this.#byCommit.add(shortOf(commit), event)
      }
      for (const name of [...(digestsOf(event) ?? []), ...mentions]) this.byArtifact.add(name, event)
      if (facts?.run?.command) this.commandsByRun.add(facts.run.id, event)
      if (event.evidence?.some(({ kind, isOnlyAgainst }) => kind === 'security scan' && !isOnlyAgainst))
        this.scansByRun.add(facts?.run?.id, event)
      if (EXCEPTION_TYPES.includes(event.type)) this.exceptions.push(event)
      if (this.isMerge(event)) this.mergesByBase.add(baseOf(event), event)
    }
  }

  /** In the order of the ledger. */
  ofCommit(commit: string): RecordedEvent[] {
    return this.#byCommit
      .of(shortOf(commit))
      .filter((each) => this.commits.overlap(commitsOf(each), [commit]))
  }

  /** The pushes that made this commit the tip of a branch, the first one first. */
  pushesOf(commit: string): RecordedEvent[] {
    const isPush = (each: RecordedEvent) => isKind(each, 'push') && this.commits.isSame(each.commit, commit)
    return inTimeOrder(this.ofCommit(commit).filter(isPush))
  }

  isMerge(event: RecordedEvent): boolean {
    return (
      event.isOfRequest === true && itemsOf(event, this.#merged).some(({ result }) => result === 'success')
    )
  }

  /** The merge that made this commit. A later one, such as a fast-forward of another branch, only passes it on. */
  mergeOf(commit: string, isTrusted: (event: RecordedEvent) => boolean): RecordedEvent | undefined {
    const hasMadeIt = (each: RecordedEvent) =>
      this.commits.overlap(each.mergeCommits ?? [], [commit]) && this.isMerge(each) && isTrusted(each)
    return inTimeOrder(this.ofCommit(commit).filter(hasMadeIt))[0]
  }

  /** Each event once, in the order of the ledger. */
  sorted(events: readonly RecordedEvent[]): RecordedEvent[] {
    return [...new Set(events)].sort((one, other) => this.#places.get(one)! - this.#places.get(other)!)
  }

  /** By their sender's clock if both have its time, because deliveries overtake each other. */
  isAfter(one: RecordedEvent, other: RecordedEvent): boolean {
    const [ms, otherMs] = [one.facts?.statedMs, other.facts?.statedMs]
    if (ms !== undefined && otherMs !== undefined) return ms > otherMs
    return this.#places.get(one)! > this.#places.get(other)!
  }
}

/**
 * Puts the events of each series into the order of their own times, if all of them state one.
 * @param events in the order of the ledger
 */
export function inTimeOrder<T extends RecordedEvent>(
  events: readonly T[],
  seriesOf: (event: T) => string = () => '',
): T[] {
  const all = Map.groupBy(events, seriesOf)
  for (const series of all.values()) {
    if (series.every(({ facts }) => facts?.statedMs !== undefined))
      series.sort((one, other) => timeOf(one) - timeOf(other))
    series.reverse()
  }
  return events.map((event) => all.get(seriesOf(event))!.pop()!)
}

/** A report cannot move itself into the future. The clock of a platform is the same for all its events. */
function timeOf({ facts, recordedMs, isByPlatform }: RecordedEvent): number {
  return isByPlatform ? facts!.statedMs! : Math.min(facts!.statedMs!, recordedMs)
}
