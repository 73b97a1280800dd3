/** Finds for each event the other one that it needs, or says why there is none. The release model judges, as for a gate. */

import { shortOf } from '../../../history/commits.ts'
import { type EvidenceItem, evidenceIn } from '../../../history/groups.ts'
import { chainOf, type Release, releaseIn } from '../../../history/model/chain.ts'
import { type Change, Deployed, targetOf } from '../../../history/model/changes.ts'
import { evaluate } from '../../../history/model/evaluate.ts'
import { inTimeOrder } from '../../../history/model/records.ts'
import { clauseOf, isByPeople, type Verdict } from '../../../history/model/requirement.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { Ask } from '../controls/control-map.ts'
import type { Asked } from './answer.ts'
import { minuteOf, spanOf } from './times.ts'

const HOUR = 3_600_000
/** A report names who has reported each event, and leaves it to the reader whom to trust. */
const EVERYBODY = ['*']

export interface Match {
  readonly event: RecordedEvent
  /** What it needs, or what comes closest to it. */
  readonly other?: RecordedEvent
  /** Why it is an exception. */
  readonly why?: string
  /** By which gate exception or emergency release it has passed a gate. */
  readonly reliance?: string
}

type Each = Ask<'each'>

export function matchesOf(question: Each, events: readonly EvidenceItem[], asked: Asked): Match[] {
  const changes = changesOf(question, asked)
  return events.map((event) => {
    const release = releaseBy(question.link, event)
    const { commits, digests, mentions, alert, subject, request } = release
    if (commits.length === 0 && !(digests ?? mentions ?? alert ?? subject ?? request))
      return { event, why: `it names no ${question.link === 'change' ? 'commit' : question.link}` }
    // Each source of a deployment must be approved. Not each has tests or provenance.
    const parts =
      isOfApproval(question, asked) && event.facts?.commits ? commits.map((each) => [each]) : [commits]
    const matches = parts.map((each) => matchOf(question, event, { ...release, commits: each }, asked))
    const match = matches.find(({ why }) => why !== undefined) ?? matches[0]!
    // An approval outside any request, such as that of a change board, is of the release as a whole.
    if (match.why !== undefined || !match.other?.isOfRequest) return match
    for (const change of changes.get(event.origin) ?? []) {
      const why = whyUnapproved(question, event, change, asked)
      if (why !== undefined) return { event, other: change.event, why }
    }
    return match
  })
}

const recordsOf = ({ needs, notBy }: Each, asked: Asked) => asked.records(needs, notBy)

const isOfApproval = ({ needs, link }: Each, asked: Asked) =>
  link === 'change' && asked.group(needs).kinds?.includes('approval') === true

function releaseBy(link: Each['link'], event: EvidenceItem): Release {
  const { subject, service, commits, digests, mentions } = releaseIn(event)
  const none = { commits: [], before: Number.POSITIVE_INFINITY }
  switch (link) {
    case 'change': {
      const request = event.isOfRequest ? event.origin : undefined
      return { ...none, service, commits, digests, isPinned: commits.length > 0, request }
    }
    case 'artifact':
      return { ...none, digests, mentions }
    case 'alert':
      return { ...none, alert: event.alert }
    case 'subject':
      return { ...none, subject, digests }
  }
}

function matchOf(question: Each, event: EvidenceItem, asking: Release, asked: Asked): Match {
  const { needs, notBy, approvers, when } = question
  const [records, { groups }] = [recordsOf(question, asked), asked]
  const requirement = { evidence: needs, notBy, approvers, reporters: EVERYBODY }
  const judge = (lastIndex: number) =>
    evaluate(records, asking, [requirement], {
      groups,
      nowMs: event.recordedMs,
      ignores: (other) =>
        (other.index > lastIndex && !isLateObjection(other, event)) ||
        ('origin' in other && other.origin === event.origin),
    })
  const { release, verdicts } = judge(when === 'before' ? event.index : Number.POSITIVE_INFINITY)
  const [verdict] = verdicts as [Verdict]
  if (verdict.against !== undefined) {
    const [later] = when === 'before' ? judge(Number.POSITIVE_INFINITY).verdicts : []
    const other = later?.events.find(
      (each) => each.index > event.index && 'result' in each && each.result === 'success',
    )
    if (other && (later!.against === undefined || verdict.events.length === 0))
      return { event, other, why: whyUntimely(question, event, other)! }
    const [closest] = verdict.events
    const { prunedToMs } = records
    const since =
      closest || prunedToMs === undefined
        ? ''
        : ` since ${minuteOf(prunedToMs)}, before which entries were pruned`
    return { event, ...(closest && { other: closest }), why: clauseOf(verdict) + since }
  }
  // A repetition does not make the first answer late. People count only with their last word.
  const earlier = isByPeople(requirement, asked.group(needs))
    ? []
    : evidenceIn(chainOf(records, release, EVERYBODY).events, asked.group(needs))
  const found = [
    ...earlier.filter(
      ({ result, isOnlyAgainst, origin }) =>
        result === 'success' && !isOnlyAgainst && origin !== event.origin,
    ),
    ...verdict.events,
  ].sort((one, other) => one.index - other.index)
  const timely = found.find((other) => whyUntimely(question, event, other) === undefined)
  if (timely) return { event, other: timely }
  // Of late answers, the first one. Otherwise the last one.
  const other = (when === 'after' && found.find(({ index }) => index > event.index)) || found.at(-1)!
  return { event, other, why: whyUntimely(question, event, other)! }
}

/** A failure or a withdrawal counts from when it happened, even if its delivery took longer than that of the event. */
function isLateObjection(other: RecordedEvent | EvidenceItem, { facts, recordedMs }: RecordedEvent): boolean {
  const statedMs = other.facts?.statedMs
  return (
    'result' in other &&
    other.result !== 'success' &&
    statedMs !== undefined &&
    statedMs <= (facts?.statedMs ?? recordedMs)
  )
}

function whyUntimely(
  { needs, when, withinHours }: Each,
  event: RecordedEvent,
  other: RecordedEvent,
): string | undefined {
  const ms = other.recordedMs - event.recordedMs
  const [isBefore, isAfter] = [ms < 0 || other.index < event.index, ms > 0 || other.index > event.index]
  if (when === 'before' && isAfter) return `the ${needs} came ${spanOf(ms)} after it`
  if (when === 'after' && isBefore) return `the ${needs} came ${spanOf(-ms)} before it`
  if (withinHours !== undefined && Math.abs(ms) > withinHours * HOUR)
    return `the ${needs} took ${spanOf(Math.abs(ms))}`
  return undefined
}

/** The earlier changes that each deployment brings along. */
function changesOf(question: Each, asked: Asked): Map<RecordedEvent, readonly Change[]> {
  const changes = new Map<RecordedEvent, readonly Change[]>()
  if (!isOfApproval(question, asked) || !asked.group(question.events).kinds?.includes('deployment'))
    return changes
  const deployed = new Deployed(recordsOf(question, asked))
  for (const item of inTimeOrder(asked.ever(question.events), targetOf)) {
    const { release } = evaluate(
      recordsOf(question, asked),
      releaseBy('change', item),
      [{ evidence: 'provenance statement' }],
      {
        groups: asked.groups,
        nowMs: item.recordedMs,
      },
    )
    changes.set(item.origin, deployed.add(item, release.commits))
  }
  return changes
}

function whyUnapproved(
  question: Each,
  event: EvidenceItem,
  change: Change,
  asked: Asked,
): string | undefined {
  const release = { commits: [change.commit], isPinned: true, before: Number.POSITIVE_INFINITY }
  const { withinHours: _, ...untimed } = question
  const { why } = matchOf(untimed, event, release, asked)
  if (why === undefined) return undefined
  const { actor = 'somebody', facts } = change.event
  const merge = recordsOf(question, asked).mergeOf(change.commit, () => true)
  return merge
    ? `it includes ${merge.subject}, for which ${why}`
    : `it includes commit ${shortOf(change.commit)}, which ${actor} pushed to ${facts?.push?.branch} without a pull request`
}
