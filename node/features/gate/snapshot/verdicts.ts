/** Judges the images that run as the admission webhook would, and checks that the ledger has heard of their release. */
import { UNPRINTABLE } from '../../../../src/json.ts'
import { matches } from '../../../../src/ledger/pattern.ts'
import { relianceOf } from '../../../history/declarations/exceptions.ts'
import { itemsOf } from '../../../history/groups.ts'
import { mayBeLive } from '../../../history/model/environments.ts'
import { relianceClauses } from '../../../history/model/exceptions.ts'
import { isKind } from '../../../history/model/records.ts'
import { type RunningImage, referenceOf, SNAPSHOT_LIMITS } from '../../../history/model/running.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import type { Gate } from '../gate.ts'
import { workloadOf } from '../gate-rules.ts'
import type { Image } from '../images.ts'
import { decisiveOf, type Judged, outcomeOf } from '../judge.ts'
import type { LoadedRules } from '../rules-file.ts'
import type { ImageUse } from './pod-list.ts'

const TEXT_CHARS_MAX = 400

export interface Judging {
  readonly gate: Pick<Gate, 'expect'>
  readonly rules: LoadedRules
  /** All that the gate has read. */
  readonly events: readonly RecordedEvent[]
  /** The request for the snapshot. Its subject is the environment, and its time is the ledger's. */
  readonly asked: Pick<RecordedEvent, 'source' | 'subject' | 'recordedMs'>
  /** Patterns of `namespace/name`, or of the name if there is no namespace. */
  readonly ignored: readonly string[]
}

type Verdict = Pick<RunningImage, 'verdict' | 'why'>

/** One result for each name and digest, sorted by them. An image is ignored only if all of its uses are. */
export function judgeUses(uses: readonly ImageUse[], judging: Judging): RunningImage[] {
  const verdictOf = judgeOf(judging)
  const isJudged = ({ namespace, name }: ImageUse) =>
    !judging.ignored.some((pattern) => matches(pattern, namespace ? `${namespace}/${name}` : name))
  const byImage = Map.groupBy(uses, referenceOf)
  return [...byImage.keys()].sort().map((reference) => {
    const all = byImage.get(reference)!
    const judged = all.filter(isJudged)
    const { verdict, why }: Verdict = judged[0] ? verdictOf(judged[0]) : { verdict: 'ignored' }
    const pods = (judged[0] ? judged : all).flatMap(({ namespace, pod }) =>
      pod ? `${namespace}/${pod}` : [],
    )
    const places = [...new Set(pods)].slice(0, SNAPSHOT_LIMITS.places).map(recordable)
    return { name: all[0]!.name, digest: all[0]!.digest, verdict, why: why && recordable(why), places }
  })
}

function judgeOf({ gate, rules, events, asked }: Judging): (image: Image) => Verdict {
  const released = new Set(
    events
      .filter((event) => isRelease(event, asked.subject))
      .flatMap(({ artifacts = [], facts }) => [...artifacts, ...(facts?.manifests ?? [])]),
  )
  const listings = Map.groupBy(
    events.flatMap((event) => (event.facts?.manifests ?? []).map((manifest) => ({ manifest, event }))),
    ({ manifest }) => manifest,
  )
  return ({ name, digest }) => {
    if (digest === undefined)
      return { verdict: 'refused', why: 'It has no digest, so it could be any image.' }
    const workload = workloadOf(name, rules.rules)
    if (!workload) return { verdict: 'refused', why: `${rules.file.name} has no workload for it.` }
    const judge = (artifact: string) => {
      const data = { policy: rules.file, artifact, ...(artifact !== digest && { manifests: [digest] }) }
      // Without the commit of a pipeline that takes the snapshot, whose evidence says nothing about this image.
      const event = { type: 'gate.asked', source: asked.source, subject: `${name}@${artifact}`, data }
      const judged = decisiveOf(gate.expect({ event, workload }, asked.recordedMs))
      return { judged, ...verdictBy(judged, released.has(artifact)) }
    }
    const own = judge(digest)
    if (hasPass(own)) return own
    // Some runtimes report the manifest for their platform, whereas its index was released.
    for (const { event } of listings.get(digest) ?? []) {
      const indexes = (event.artifacts ?? []).map(judge)
      const found = indexes.find((index) => hasPass(index) && isVouched(event, index.judged))
      if (found) return found
    }
    return own
  }
}

const hasPass = ({ verdict }: Verdict) => verdict === 'passed' || verdict === 'excepted'

/** Only those on whom the pass of an index rests may say which manifests it has. A mere request to a gate says nothing. */
function isVouched(listing: RecordedEvent, judged: readonly Judged[]): boolean {
  return judged
    .flatMap(({ events }) => events)
    .some(({ index, reporter }) =>
      listing.type.startsWith('gate.') ? index === listing.index : reporter === listing.reporter,
    )
}

function verdictBy(judged: readonly Judged[], isReleased: boolean): Verdict {
  const reasons = judged.flatMap(({ against }) => against ?? [])
  if (outcomeOf(judged) === 'warned') reasons.unshift('The rules only warn.')
  if (reasons.length > 0) return { verdict: 'refused', why: reasons.join(' ') }
  if (!isReleased)
    return {
      verdict: 'unrecorded',
      why: 'It meets the rules, but no gate has passed it, and no deployment names it.',
    }
  const clauses = relianceClauses(relianceOf(judged))
  if (clauses.length > 0) return { verdict: 'excepted', why: `It relies on ${clauses.join('; ')}.` }
  return { verdict: 'passed' }
}

/** A deployment to staging does not explain an image in production. */
function isRelease(event: RecordedEvent, name: string): boolean {
  return (
    isKind(event, 'passed gate') ||
    itemsOf(event, { kinds: ['deployment'] }).some(
      (item) =>
        item.result === 'success' &&
        (mayBeLive(item) || !mayBeLive({ ...item, facts: { environment: { name } } })),
    )
  )
}

/** Reasons quote the events of others, which must not make a snapshot invalid. */
function recordable(text: string): string {
  const short = text.length > TEXT_CHARS_MAX ? `${text.slice(0, TEXT_CHARS_MAX)}…` : text
  return short.toWellFormed().split(UNPRINTABLE).join(' ')
}
