/**
 * Makes the evidence of a report a proof of completeness. Its questions cover the entries that it shows, the types of
 * the populations, and the types of the events that the report has not found.
 */
import { errorCode } from '../../../src/errors.ts'
import { keyedClaims } from '../../../src/ledger/epoch-rows.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { listComplete } from '../../../src/light/complete.ts'
import { encodeCompleteFile } from '../../../src/light/complete-file.ts'
import { QUESTIONS_MAX, type Question } from '../../../src/light/complete-question.ts'
import { readLeaf } from '../../../src/light/leaf.ts'
import { fetchEpochs } from '../../client/complete-epochs.ts'
import { type EpochIndex, NoIndex, type Pair, recordIn } from '../../client/epoch-index.ts'
import { MEMBERSHIP_TYPES } from '../../client/event-blocks.ts'
import { type Group, itemsOf } from '../../history/groups.ts'
import type { Period } from '../../history/read-period.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'
import { mayBeIn, typePatternsOf } from '../../sources/declared-types.ts'
import { eventOf, type Population } from './populations/population.ts'
import type { Gaps } from './questions/coverage.ts'

/** With the entries, a browser still opens the page in a few seconds. */
const BYTES_MAX = 8_388_608

export interface GapProof {
  readonly gaps: Gaps
  /** The file `complete.json`, and the index of its epoch leaf. */
  readonly complete?: { readonly bytes: Uint8Array; readonly leaf: number }
  /** The indexes of the entries in its list. */
  readonly indexes?: ReadonlySet<number>
}

export interface Shown {
  readonly event: RecordedEvent
  readonly leaf: Uint8Array
}

const unproved = (why: string): GapProof => ({ gaps: { proved: new Map(), why } })

/**
 * Throws ProofError or FormatError if the node's proof is false.
 * @param lacking the groups of which the period has no event, by name
 */
export async function proveGaps(
  period: Period,
  lacking: ReadonlyMap<string, Group>,
  shown: readonly Shown[],
  populations: readonly Population[] = [],
): Promise<GapProof> {
  const { index, whyNoIndex } = period
  if (!index) return unproved(whyNoIndex!)
  const times = shown.map(({ event }) => event.recordedMs)
  const from = Math.max(0, Math.min(period.fromMs, ...times))
  const to = Math.min(Math.max(period.toMs - 1, ...times) + 1, index.last.after)
  if (to <= period.fromMs || times.some((ms) => ms >= to))
    return unproved('the newest entries are in no closed epoch yet')
  const questions = new Map<string, Question>()
  const add = (more: readonly Question[]): boolean => {
    const fresh = more
      .map((each) => [JSON.stringify(each), each] as const)
      .filter(([key]) => !questions.has(key))
    if (questions.size + fresh.length > QUESTIONS_MAX) return false
    for (const [key, question] of fresh) questions.set(key, question)
    return true
  }
  if (!shown.every((each) => add([questionFor(each)])))
    return unproved(`the cited entries have more than ${QUESTIONS_MAX} types`)
  const types = new Set((await index.pairs()).map(({ type }) => type))
  const covered = populations
    .map((population) => [population, populationQuestions(population, types)] as const)
    .filter(([, own]) => own.length > 0 && add(own))
  const asked = new Map<string, readonly Question[]>()
  for (const [name, group] of lacking) {
    const own = gapQuestions(group, period, await index.pairs())
    if (own.length > 0 && add(own)) asked.set(name, own)
  }
  if (questions.size === 0) return { gaps: { proved: new Map() } }
  const inquiry = { questions: [...questions.values()], from, to }
  const file = await fetchFile(index, inquiry)
  if ('gaps' in file) return file
  const keys = [...questions.keys()]
  const answered = new Set(
    file.list
      .filter(({ time }) => time >= period.fromMs && time < period.toMs)
      .flatMap((listed) => listed.questions.map((i) => keys[i])),
  )
  const proved = new Map(
    [...asked].filter(([, own]) => own.every((each) => !answered.has(JSON.stringify(each)))),
  )
  const indexes = new Set(file.list.map((each) => each.index))
  const isListed = (event: RecordedEvent | undefined) =>
    !event || event.recordedMs < from || event.recordedMs >= to || indexes.has(event.index)
  const listed = new Map(covered.filter(([{ items }]) => items.map(eventOf).every(isListed)))
  return {
    gaps: { proved, listed, ...(to < period.toMs && { untilMs: to }) },
    complete: file.complete,
    indexes,
  }
}

/** @param indexed the types in the index of the epochs */
function populationQuestions({ items, types = [] }: Population, indexed: ReadonlySet<string>): Question[] {
  const found = [...new Set(items.flatMap((item) => eventOf(item)?.type ?? []))]
  const isOfMembers = MEMBERSHIP_TYPES.some((type) => found.includes(type))
  return [
    ...[...new Set([...types, ...found.filter((type) => indexed.has(type))])].map((type) => ({ type })),
    ...(isOfMembers ? [{ payloadType: PAYLOAD_TYPES.change }] : []),
  ]
}

async function fetchFile(
  { call, log }: EpochIndex,
  inquiry: Parameters<typeof fetchEpochs>[1],
): Promise<
  | GapProof
  | { readonly list: ReturnType<typeof listComplete>; readonly complete: Required<GapProof>['complete'] }
> {
  const tooLarge = unproved('the list of entries would be too long for one page')
  try {
    const { epochs, gone, leaf } = await fetchEpochs(call, inquiry)
    if (gone.length > 0 || leaf === undefined) return unproved('entries of the period were pruned')
    const file = { ...inquiry, epochs }
    const bytes = encodeCompleteFile(file)
    if (bytes.length > BYTES_MAX) return tooLarge
    return { list: listComplete(file, await recordIn(call, log, leaf)), complete: { bytes, leaf } }
  } catch (error) {
    if (error instanceof NoIndex) return unproved(error.message)
    if (errorCode(error) === 'usage') return tooLarge
    throw error
  }
}

/** The type of an event as it was read may differ from the one in its entry. */
function questionFor({ event, leaf }: Shown): Question {
  const { envelope, claims } = readLeaf(leaf)
  const { payloadType } = envelope
  const types = keyedClaims({ payloadType, claims }).map(({ type }) => type)
  const type = types.find((each) => event.type.endsWith(each)) ?? types[0]
  return type === undefined ? { payloadType } : { type }
}

/** None if the index cannot show the gap, as when the period has events of a type that counts with other data. */
function gapQuestions(group: Group, { events, fromMs, toMs }: Period, pairs: readonly Pair[]): Question[] {
  const mayCount = (event: RecordedEvent) => mayBeIn(group, event) || itemsOf(event, group).length > 0
  if (events.some((event) => event.recordedMs >= fromMs && event.recordedMs < toMs && mayCount(event)))
    return []
  const others = [...new Set(pairs.filter((pair) => !mayBeIn(group, pair)).map(({ type }) => type))]
  const patterns = [...new Set([...(group.types ?? []), ...(group.kinds ?? []).flatMap(typePatternsOf)])]
  // Such a pattern would list unrelated entries, and the other patterns alone do not prove the gap.
  if (patterns.some((pattern) => others.some((type) => matches(pattern, type)))) return []
  const isOfMembers = MEMBERSHIP_TYPES.some((type) => mayBeIn(group, { source: '', type }))
  return [
    ...patterns.map((type) => ({ type })),
    ...(isOfMembers ? [{ payloadType: PAYLOAD_TYPES.change }] : []),
  ]
}
