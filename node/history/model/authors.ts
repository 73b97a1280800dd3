/** The authors of a change request: everybody who opened it, had an agent write it, or pushed to it. */
import { type EvidenceItem, evidenceIn } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { type Chain, type ChangeRequest, requestOf } from './chain.ts'
import type { Records } from './records.ts'

export interface Author {
  /** Undefined if the event does not say. */
  readonly name: string | undefined
  readonly event: RecordedEvent
}

/** The branch that a request is, or was, merged into. */
export function finalBase({ merge, events }: ChangeRequest): string | undefined {
  const baseIn = (event?: RecordedEvent) => event?.facts?.request?.base
  return baseIn(merge) ?? baseIn(events.findLast(baseIn))
}

function ownBranch(events: readonly RecordedEvent[]): string | undefined {
  return events.findLast(({ facts }) => facts?.request?.branch)?.facts?.request?.branch
}

/** The authors that edits name themselves. */
export function editorsOf(
  records: Records,
  edits: readonly EvidenceItem[],
  request?: ChangeRequest,
): Author[] {
  const [base, branch] = request ? [finalBase(request), ownBranch(request.events)] : []
  return edits.flatMap((edit, i) => {
    const { commit, reporter, source, mayRepeat, actor, origin } = edit
    const pushes = commit === undefined ? [] : records.pushesOf(commit)
    const heard = pushes.filter((each) => each.reporter === reporter && each.source === source)
    // Fast-forward merges push the same commit to other branches, and their deliveries may come first.
    const push =
      heard.find(({ facts }) => branch !== undefined && facts?.push?.branch === branch) ??
      heard.find(({ facts }) => facts?.push?.branch !== base) ??
      heard[0]
    if (i > 0 && push && request && isUpdate(records, push, request)) return []
    // Azure DevOps reports that a request has a new commit, but not who pushed it.
    return { name: (mayRepeat && push?.actor) || actor, event: origin }
  })
}

/** The forge has merged into the branch what was then the base of a request for it. Who asked for that has written no code. */
function isUpdate(records: Records, push: RecordedEvent, request: ChangeRequest): boolean {
  const { mergedBranch: merged, commits } = push.facts?.push ?? {}
  if (merged === undefined) return false
  // Only the commits tell whose code has come from a former base.
  if (commits === undefined && merged !== finalBase(request)) return false
  const hasBase = ({ facts, reporter }: RecordedEvent) =>
    reporter === push.reporter && [facts?.request?.base, facts?.request?.formerBase].includes(merged)
  return request.events.some(hasBase) || records.ofCommit(push.commit!).some(hasBase)
}

/** Whether somebody else than these authors has approved a request. */
export type IsReviewed = (request: ChangeRequest, authors: readonly Author[]) => boolean

/** @param brought the authors that each merge has brought along, as far as they were asked for */
export function authorsOf(
  records: Records,
  chain: Chain,
  request: ChangeRequest,
  isReviewed: IsReviewed,
  brought = new Map<RecordedEvent, readonly Author[]>(),
): Author[] {
  const { isTrusted, release } = chain
  const events = request.events.filter(isTrusted)
  const edits = evidenceIn(events, { kinds: ['edit'] })
  const base = finalBase(request)
  const branch = ownBranch(events)
  const authors = editorsOf(records, edits, request)
  for (const event of events)
    for (const name of event.facts?.request?.authors ?? []) authors.push({ name, event })

  /** Code that was merged into the branch brings its authors along, unless somebody else has approved it there. */
  const broughtBy = (merge: RecordedEvent): readonly Author[] => {
    if (!brought.has(merge)) {
      brought.set(merge, [])
      const inner = requestOf(records, merge, isTrusted, release.before)
      const writers = authorsOf(records, chain, inner, isReviewed, brought)
      if (!isReviewed(inner, writers)) brought.set(merge, writers)
    }
    return brought.get(merge)!
  }
  const isEarlier = (other: RecordedEvent) =>
    isTrusted(other) &&
    !request.events.includes(other) &&
    !records.isAfter(other, request.merge ?? events.at(-1)!)
  const isInBase = ({ facts }: RecordedEvent) =>
    base !== undefined && (facts?.push?.branch ?? facts?.request?.base) === base
  const heads = new Set([...edits, request.merge].flatMap((each) => each?.commit ?? []))
  const mergesOfHead = (head: string) =>
    records
      .ofCommit(head)
      .filter((each) => records.isMerge(each) && isEarlier(each) && records.commits.isSame(each.commit, head))
  /** Who merges the base into the branch pushes its tips again, or heads that were merged into it, and all that came with them. */
  const takenFromBase = (added: readonly string[]) =>
    new Set(
      added
        .filter((tip) => !records.commits.overlap([tip], [...heads]))
        .flatMap((tip) => [tip, ...mergesOfHead(tip).flatMap(({ mergeCommits = [] }) => mergeCommits)])
        .flatMap((tip) => records.pushesOf(tip))
        .filter((push) => isInBase(push) && isTrusted(push))
        // Most pushes state no time, but their merges do.
        .filter(
          (push) =>
            isEarlier(push) || records.mergeOf(push.commit!, (each) => isInBase(each) && isEarlier(each)),
        )
        .flatMap(({ facts }) => facts?.push?.commits ?? []),
    )
  // Follows the pushes back from each head, to where the branch left code that another request has answered for.
  const commits = new Set(heads)
  for (const commit of commits) {
    const named = records
      .ofCommit(commit)
      .filter((each) => each.isOfRequest && isEarlier(each) && records.commits.isSame(each.commit, commit))
    const pushes = records.pushesOf(commit).filter(isTrusted)
    const passedOn = [...named.filter((each) => records.isMerge(each)), ...pushes.filter(isEarlier)]
    if (!heads.has(commit) && passedOn.some(isInBase)) continue
    // A fast-forward merge pushes the head to the base.
    const first = pushes.find((each) => !isInBase(each))
    const own = pushes.find(({ facts }) => facts?.push?.branch === branch)
    // Fast-forward merges pass one commit on from branch to branch.
    const merge =
      records.mergeOf(commit, (each) => isEarlier(each) && each.facts?.request?.base === branch) ??
      records.mergeOf(commit, isEarlier)
    if (merge) {
      if (branch === undefined || merge.facts?.request?.base !== branch) continue
      authors.push(...broughtBy(merge))
    } else {
      // Closing a request and opening another one for the same commit does not shed its authors.
      const updater = first && isUpdate(records, first, request) ? first.actor : null
      for (const { actor, origin, mayRepeat } of evidenceIn(named, { kinds: ['edit'] }))
        if (!mayRepeat && actor !== updater && records.isAfter(events[0]!, origin))
          authors.push({ name: actor, event: origin })
      for (const event of new Set([first, own]))
        if (event && !isUpdate(records, event, request)) authors.push({ name: event.actor, event })
    }
    for (const push of merge ? [own] : [first, own]) {
      if (!push?.facts?.push) continue
      const { before, commits: added = [], mergedBranch } = push.facts.push
      if (before !== undefined) commits.add(before)
      if (base !== undefined && mergedBranch === base) continue
      const fromBase = takenFromBase(added)
      // What came from a former base has authors, too. That branch may be unprotected, so its merges answer for nothing.
      for (const each of mergedBranch === undefined ? [] : added) {
        const made = fromBase.has(each) ? undefined : records.mergeOf(each, isEarlier)
        if (made && !isInBase(made)) authors.push(...broughtBy(made))
      }
      // One push of a merge queue brings several merges.
      for (const each of added)
        if (!fromBase.has(each) && (!merge || records.mergeOf(each, isEarlier))) commits.add(each)
    }
  }
  return authors
}
