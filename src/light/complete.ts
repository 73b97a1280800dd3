/** Verifies a proof of completeness: these are all entries of a period that answer some questions. */
import { ProofError } from '../errors.ts'
import { formatInstant } from '../json.ts'
import { decodeEpochPayload, type EpochRecord, epochRecordHash } from '../ledger/epoch-record.ts'
import { decodePostings, type Row } from '../ledger/epoch-rows.ts'
import type { CompleteFile, EpochProof, Inquiry } from './complete-file.ts'
import { answersIn, type Lookup, lookupsOf } from './complete-question.ts'
import { verifyEpoch } from './complete-rows.ts'
import { nearMissesIn } from './near-misses.ts'
import type { Proven } from './verify.ts'

/** An entry of the list. */
export interface Listed {
  readonly index: number
  /** The time of its block seal, in ms since 1970. */
  readonly time: number
  /** The positions of the questions that it answers. */
  readonly questions: readonly number[]
  /** For each of these questions, and each of its lookups: how many claims of the entry meet it. */
  readonly counts: readonly (readonly number[])[]
}

/** What a valid proof shows, as long as the policy's quorum is honest. */
export interface ProvenComplete extends Inquiry {
  readonly origin: string
  /** All entries that answer a question, by ascending index. */
  readonly list: readonly Listed[]
  /** The indexes of the listed entries whose content is not in the proof: pruned, or left out by its sender. */
  readonly notShown: readonly number[]
  /** The events in the shown entries that answer a question, and those that only share a batch with such events. */
  readonly events: number
  readonly otherEvents: number
  /** The numbers of the first and the last epoch. */
  readonly epochs: readonly [number, number]
  /** The time of genesis, if the first epoch begins with it. */
  readonly began: number | undefined
  /** When the leaf of the last epoch was recorded. Until then, nothing had fixed the list. */
  readonly fixed: number
  /** Messages about rows of the proof that the questions narrowly miss. */
  readonly nearMisses: readonly string[]
}

/** A verified entry of a proof set. */
export interface ShownLeaf {
  readonly proven: Pick<
    Proven,
    'origin' | 'index' | 'kind' | 'payloadType' | 'claims' | 'submitter' | 'recorded'
  >
  readonly payload: Uint8Array
}

/**
 * Throws ProofError `incomplete`, or FormatError.
 * @param leaves all entries of the proof set beside the file, each verified with its records
 */
export function verifyComplete(file: CompleteFile, leaves: readonly ShownLeaf[]): ProvenComplete {
  const [anchor, ...more] = leaves.filter(({ proven }) => proven.kind === 'epoch')
  if (!anchor?.proven.recorded || more.length > 0) {
    throw new ProofError('incomplete', 'The proof must contain exactly one epoch leaf, with its block seal.')
  }
  const { ledger, record } = decodeEpochPayload(anchor.payload)
  const { origin } = anchor.proven
  if (ledger !== origin) throw new ProofError('incomplete', 'The epoch leaf is that of another ledger.')
  const list = listComplete(file, record)
  if (anchor.proven.recorded.time < file.to)
    throw new ProofError('incomplete', 'The epoch leaf was recorded before the end of the period.')
  const unseen = new Map(list.map((listed) => [listed.index, listed]))
  const lookups = file.questions.map(lookupsOf)
  let [events, otherEvents] = [0, 0]
  for (const { proven } of leaves.filter((leaf) => leaf !== anchor)) {
    const { index, payloadType, claims, submitter, recorded } = proven
    const listed = unseen.get(index)
    if (!listed) {
      throw new ProofError('incomplete', `The proof shows entry ${index}, which is not in its list.`, {
        index,
      })
    }
    const leaf = { payloadType, claims, submitter: submitter?.name }
    const hasCounts = listed.questions.every((question, i) =>
      lookups[question]!.every(({ countIn }, k) => countIn(leaf) === listed.counts[i]![k]),
    )
    if (!hasCounts || recorded?.time !== listed.time) {
      throw new ProofError('incomplete', `Entry ${index} differs from what the list says about it.`, {
        index,
      })
    }
    unseen.delete(index)
    const matching = answersIn(leaf, file.questions)
    events += matching.length
    otherEvents += claims.length - matching.length
  }
  const { questions, from, to, epochs } = file
  return {
    ...{ origin, questions, from, to, list, notShown: [...unseen.keys()], events, otherEvents },
    epochs: [epochs[0]!.record.number, record.number],
    nearMisses: nearMissesIn(file),
    began: beginningOf(file),
    fixed: anchor.proven.recorded.time,
  }
}

/**
 * The entries that answer the file's questions. Throws ProofError `incomplete`, or FormatError.
 * @param signed the record in a verified epoch leaf
 */
export function listComplete(file: CompleteFile, signed: EpochRecord): Listed[] {
  verifyChain(file, signed)
  const lookups = file.questions.map(lookupsOf)
  return file.epochs.flatMap((epoch) => listEpoch(epoch, file, lookups))
}

/** The time of genesis, if the first epoch begins with it. */
export function beginningOf({ epochs: [first] }: CompleteFile): number | undefined {
  return first?.record.before === null ? first.record.opened : undefined
}

/** Times of seals never decrease, so no block of the period is outside of epochs that pass this. */
function verifyChain({ epochs, from, to }: CompleteFile, signed: EpochRecord): void {
  let expected = epochRecordHash(signed)
  for (const { record } of epochs.toReversed()) {
    if (epochRecordHash(record) !== expected) {
      const message = `The record of epoch ${record.number} is not the one that the validators signed, or a later epoch is missing.`
      throw new ProofError('incomplete', message, { epoch: record.number })
    }
    expected = record.previous
  }
  const before = epochs[0]?.record.before
  if (before === undefined || (before !== null && before >= from)) {
    throw new ProofError('incomplete', `The proof does not reach back to ${formatInstant(from)}.`)
  }
  if (signed.after < to) {
    const message = `The proof ends at ${formatInstant(signed.after)}, and its period at ${formatInstant(to)}.`
    throw new ProofError('incomplete', message)
  }
}

/** The part of the list in one epoch. The caller must verify its record. Throws as `listComplete` does. */
export function listEpoch(
  epoch: EpochProof,
  inquiry: Inquiry,
  lookups: readonly Lookup[][] = inquiry.questions.map(lookupsOf),
): Listed[] {
  const accepted = verifyEpoch(epoch, lookups.flat())
  const rowsOfQuestions = lookups.map(({ length }) => accepted.splice(0, length))
  const list = new Map<number, { index: number; time: number; questions: number[]; counts: number[][] }>()
  for (const [question, rowsOfLookups] of rowsOfQuestions.entries()) {
    const found = rowsOfLookups.map((rows) => postedIn(epoch.record, rows, inquiry))
    for (const [index, { time }] of found[0]!) {
      if (!found.every((posted) => posted.has(index))) continue
      const listed = list.get(index) ?? { index, time, questions: [], counts: [] }
      listed.questions.push(question)
      listed.counts.push(found.map((posted) => posted.get(index)!.count))
      list.set(index, listed)
    }
  }
  return [...list.values()].sort((a, b) => a.index - b.index)
}

/** The postings of the period by index. An entry may be in several rows, and then its counts add up. */
function postedIn(
  { first, opened }: EpochRecord,
  rows: readonly Row[],
  { from, to }: Inquiry,
): Map<number, { time: number; count: number }> {
  const posted = new Map<number, { time: number; count: number }>()
  for (const { postings } of rows) {
    for (const { offset, delayMs, count } of decodePostings(postings)) {
      const [index, time] = [first + offset, opened + delayMs]
      if (time >= from && time < to)
        posted.set(index, { time, count: count + (posted.get(index)?.count ?? 0) })
    }
  }
  return posted
}
