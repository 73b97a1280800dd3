/** Counts the people who stand behind a release. An approval is judged at the merge, for its request, base and head. */
import { cdeventKind } from '../../capture/declaration.ts'
import { type EvidenceItem, evidenceIn, type Group } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { lastWords } from '../series.ts'
import { type Author, authorsOf, editorsOf, finalBase } from './authors.ts'
import { type Chain, type ChangeRequest, isHeard } from './chain.ts'
import { normalName, whyIneligible } from './people.ts'
import type { Records } from './records.ts'
import type { Requirement, Verdict } from './requirement.ts'

const SHOWN = 3

interface Case {
  readonly records: Records
  readonly chain: Chain
  readonly requirement: Requirement
  /** The events whose authors do not count. */
  readonly notBy: Group | undefined
  readonly whyTooOld: (item: EvidenceItem) => string | undefined
}

/**
 * The reviews of two requests never add up. Approvals outside any request, such as those of a change board, add to each.
 * @param heard the newest first
 */
export function countPeople(given: Case, heard: readonly EvidenceItem[]): Verdict {
  const { requests, events } = given.chain
  const inRequests = new Set(requests.flatMap((request) => request.events))
  const loose = events.filter((event) => !inRequests.has(event))
  const verdicts = (requests.length > 0 ? requests : [undefined]).map((request) => {
    const own = new Set(request?.events)
    const items = heard.filter(({ origin }) => own.has(origin) || !inRequests.has(origin))
    const isOfCode = request && given.notBy?.kinds?.includes('edit')
    const authors = isOfCode ? authorsFor(given.records, given.chain, request, given.requirement) : undefined
    return countIn(given, request, items, [...own, ...loose], authors)
  })
  return (
    verdicts.find(({ against }) => against === undefined) ??
    verdicts.findLast(({ events }) => events.length > 0) ??
    verdicts[0]!
  )
}

/** The authors of a request, by a requirement's view of who may approve what was merged into its branch. */
export function authorsFor(
  records: Records,
  chain: Chain,
  request: ChangeRequest,
  { approvers, reporters }: Pick<Requirement, 'approvers' | 'reporters'> = {},
): Author[] {
  const requirement = { evidence: 'approval', notBy: 'edit', approvers, reporters }
  return authorsOf(records, chain, request, (inner, authors) => {
    const events = inner.events.filter(chain.isTrusted)
    const versions = [inner.merge?.commit].filter((each) => each !== undefined)
    const given: Case = {
      records,
      chain: { ...chain, versions },
      requirement,
      notBy: { kinds: ['edit'] },
      whyTooOld: () => undefined,
    }
    const reviews = evidenceIn(events, { kinds: ['approval'] }).reverse()
    return countIn(given, inner, reviews, events, authors).against === undefined
  })
}

/** @param writers of the request's code, if they do not count */
function countIn(
  given: Case,
  request: ChangeRequest | undefined,
  items: readonly EvidenceItem[],
  events: readonly RecordedEvent[],
  writers: readonly Author[] | undefined,
): Verdict {
  const { records, chain, requirement, whyTooOld } = given
  const { evidence, people, notBy, reporters, approvers } = requirement
  // Somebody with one token could name many people. So a reporter is one person, unless it is trusted to name them.
  const personOf = ({ actor, reporter, isByPlatform }: EvidenceItem) =>
    actor !== undefined && (reporters !== undefined || isByPlatform) ? actor : reporter
  const merge = request?.merge
  const isLate = ({ origin, result, facts }: EvidenceItem) =>
    merge !== undefined &&
    request!.events.includes(origin) &&
    records.isAfter(origin, merge) &&
    // Without its own time, a withdrawal may only have been delivered late.
    (result === 'success' || (facts?.statedMs !== undefined && merge.facts?.statedMs !== undefined))
  const whyDependent = independence(given, request, events, writers)
  const ineligible = (item: EvidenceItem) => whyIneligible(personOf(item), item, approvers)
  const whyNot = (item: EvidenceItem): string | undefined => {
    const { result, outcome, commit, headCommit } = item
    if (result !== 'success')
      return outcome === undefined
        ? `the answer of ${personOf(item)} has no known outcome`
        : `${personOf(item)} answered "${outcome}"`
    const isOther =
      chain.versions.length > 0 &&
      (commit ?? headCommit) !== undefined &&
      !records.commits.overlap([commit, headCommit], chain.versions)
    return (
      ineligible(item) ??
      whyDependent(item, personOf(item)) ??
      (isOther ? `the ${evidence} is of another version` : undefined) ??
      (request && whyOtherBase(records, request, item, evidence)) ??
      whyTooOld(item)
    )
  }
  const answers = lastWords(
    items.filter((item) => !isLate(item)),
    (item) => normalName(personOf(item)),
  )
  // A requirement that counts no people is not met while somebody objects. Who has withdrawn does not object.
  const objection =
    people === undefined &&
    notBy === undefined &&
    answers.find((item) => ['failure', 'unknown'].includes(item.result) && ineligible(item) === undefined)
  if (objection) {
    const clause = whyNot(objection)!
    return { against: `The ${evidence} is not given: ${clause}.`, clause, events: [objection] }
  }
  const counting = answers.filter((item) => whyNot(item) === undefined)
  const needed = people ?? 1
  if (counting.length >= needed) return { events: counting }
  const late = items.filter((item) => isLate(item) && item.result === 'success')
  const reasons = [
    ...answers.flatMap((item) => whyNot(item) ?? []),
    ...late.map((item) => `the ${evidence} by ${personOf(item)} came after the merge`),
  ]
  const clause = [...new Set(reasons)].slice(0, SHOWN).join('; ')
  return {
    against: `${counting.length} of ${needed} people count for the ${evidence}${clause && `: ${clause}`}.`,
    ...(clause && { clause }),
    events: [...answers, ...late].slice(0, SHOWN),
  }
}

/** With another base, a request brings other changes. */
function whyOtherBase(
  records: Records,
  request: ChangeRequest,
  { origin, facts }: EvidenceItem,
  evidence: string,
): string | undefined {
  if (!request.events.includes(origin)) return undefined
  const change = request.events.find(
    (each) => each.facts?.request?.formerBase !== undefined && records.isAfter(each, origin),
  )
  const base = finalBase(request)
  const seen = [change?.facts?.request?.formerBase, facts?.request?.base].find(
    (each) => each && each !== base,
  )
  return base && seen && `the ${evidence} was given for a merge into ${seen}, not into ${base}`
}

/** Returns why a person's approval is not that of somebody else, for the final version. */
function independence(
  { records, chain, requirement, notBy }: Case,
  request: ChangeRequest | undefined,
  events: readonly RecordedEvent[],
  writers: readonly Author[] | undefined,
): (item: EvidenceItem, person: string) => string | undefined {
  if (!notBy) return () => undefined
  const { evidence, notBy: edit, reporters } = requirement
  const edits = evidenceIn(events, notBy).filter(
    ({ reporter, result }) => isHeard(reporter, reporters) && result !== 'skipped',
  )
  const authors: Author[] = [...editorsOf(records, edits, request), ...(writers ?? [])]
  const names = new Set(authors.map(({ name }) => name && normalName(name)))
  const versions = edits.filter(({ commit }) => commit !== undefined)
  const head = writers && request?.merge?.commit
  const newest = versions.at(-1)
  // The merge says which of two edits of the same second was the last one.
  const isLast = ({ commit, origin }: EvidenceItem) =>
    records.commits.isSame(commit, head) && !records.isAfter(newest!.origin, origin)
  const last = versions.findLast(isLast) ?? newest
  // A request that is closed reports no new head, so only the push says who made it.
  const branch = request?.merge?.facts?.request?.branch
  const isHeadPushed =
    head !== undefined &&
    branch !== undefined &&
    records.pushesOf(head).some((each) => chain.isTrusted(each) && each.facts?.push?.branch === branch)
  const isOpeningKnown = events.some(
    ({ type, facts }) => facts?.request?.authors !== undefined || cdeventKind(type) === 'change.created',
  )
  return ({ commit, origin }, person) => {
    if (edits.length === 0) return `no ${edit} is recorded, so its author is not known`
    if (names.has(undefined)) return `not every ${edit} says who made it`
    if (names.has(normalName(person))) return `the ${evidence} is by ${person}, who also made the ${edit}`
    if (writers && records.prunedToMs !== undefined && !isOpeningKnown)
      return 'the beginning of the request was pruned, so its authors are not known'
    if (last === undefined || records.commits.isSame(last.commit, commit)) return undefined
    // Events of one entry have the same index.
    if (records.isAfter(last.origin, origin) || (last.index === origin.index && commit === undefined))
      return `there was another ${edit} after the ${evidence}`
    if (records.commits.isSame(head, commit))
      return isHeadPushed ? undefined : `no ${edit} of the merged version is recorded`
    return commit === undefined ? undefined : `the ${evidence} is of an older version`
  }
}
