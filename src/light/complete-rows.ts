/** Selects the rows of one epoch that answer some lookups, and verifies such a selection against the epoch's record. */
import { toHex } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { ProofError } from '../errors.ts'
import type { EpochRecord } from '../ledger/epoch-record.ts'
import { compareKeys, HAS_NAMES_KEY, type Row, type RowSource, rowHash } from '../ledger/epoch-rows.ts'
import { splitPoint } from '../merkle/geometry.ts'
import { EMPTY_ROOT, nodeHash } from '../merkle/hash.ts'
import { atOnce } from '../steps.ts'
import type { EpochProof, GivenRow } from './complete-file.ts'
import { type Lookup, lookupsOf, type Question } from './complete-question.ts'

/** Rows between two yields: a few ms. */
const STEP_ROWS = 512

/** The rows with the prefix of a lookup, and the neighbour on each side. */
export function proveEpoch(
  record: EpochRecord,
  source: RowSource,
  questions: readonly Question[],
): EpochProof {
  return atOnce(proveEpochInSteps(record, source, questions))
}

/** Like `proveEpoch`, for a caller that has other work to do. */
export function* proveEpochInSteps(
  record: EpochRecord,
  source: RowSource,
  questions: readonly Question[],
): Generator<undefined, EpochProof> {
  const { size } = source
  let steps = 0
  /** By position: whether a lookup accepts the row. */
  const chosen = new Map<number, boolean>()
  const lookups = questions.flatMap(lookupsOf)
  if (lookups.some(({ needsNames }) => needsNames)) {
    const [start, end] = prefixRange(size, (at) => source.keyAt(at), HAS_NAMES_KEY)
    if (start < end) chosen.set(start, false)
  }
  for (const { prefix, accepts, skipsBetween } of lookups) {
    const [start, end] = prefixRange(size, (at) => source.keyAt(at), prefix)
    for (let at = Math.max(0, start - 1); at < Math.min(size, end + 1); at++) {
      const isSkipped =
        at > start && at < end - 1 && skipsBetween?.(source.keyAt(at - 1), source.keyAt(at + 1))
      if (!isSkipped) chosen.set(at, chosen.get(at) || (at >= start && at < end && accepts(source.keyAt(at))))
      if (++steps % STEP_ROWS === 0) yield
    }
  }
  const rows: GivenRow[] = []
  for (const at of Uint32Array.from(chosen.keys()).sort()) {
    const [key, postings] = [source.keyAt(at), source.postingsAt(at)]
    rows.push(chosen.get(at) ? { at, key, postings } : { at, key, digest: sha256(postings) })
    if (++steps % STEP_ROWS === 0) yield
  }
  const hashes: Uint8Array[] = []
  const skip = (): void => undefined
  yield* foldTree(size, rows, {
    row: skip,
    join: skip,
    gap: (start, end) => void hashes.push(source.hashOf(start, end)),
  })
  return { record, rows, hashes }
}

/** How many rows a lookup has to test. */
export function rowsWithPrefix(source: RowSource, { prefix }: Lookup): number {
  const [start, end] = prefixRange(source.size, (at) => source.keyAt(at), prefix)
  return end - start
}

/**
 * Verifies that the rows are the epoch's, and that none with the prefix of a lookup is missing. Returns the accepted rows
 * of each lookup. The caller must have verified the record. Throws ProofError.
 */
export function verifyEpoch(epoch: EpochProof, lookups: readonly Lookup[]): Row[][] {
  const { record, rows } = epoch
  atOnce(verifyRootInSteps(epoch))
  if (lookups.some(({ needsNames }) => needsNames) && !showsNames(epoch))
    throw incomplete(record, 'does not show that the index has the names of subjects')
  const used = new Set<GivenRow>()
  const accepted = lookups.map(({ prefix, accepts, skipsBetween }) => {
    const [start, end] = prefixRange(rows.length, (i) => rows[i]!.key, prefix)
    // The rows from the left neighbour to the right one must be consecutive. The ends of the epoch count as neighbours.
    const [left, right] = [rows[start - 1]?.at ?? -1, rows[end]?.at ?? record.rows]
    let skipped = 0
    for (let i = start + 1; skipsBetween && i < end; i++) {
      const [one, other] = [rows[i - 1]!, rows[i]!]
      if (skipsBetween(one.key, other.key)) skipped += other.at - one.at - 1
    }
    if (right - left !== end - start + 1 + skipped) throw incomplete(record, 'leaves out rows that may match')
    return rows.slice(start, end).flatMap((row) => {
      if (!accepts(row.key)) return []
      if (!('postings' in row)) throw incomplete(record, 'leaves out the entries of a matching row')
      used.add(row)
      return [row]
    })
  })
  if (rows.some((row) => 'postings' in row && !used.has(row))) {
    throw incomplete(record, 'lists entries that no question asks for')
  }
  return accepted
}

export function showsNames({ rows }: EpochProof): boolean {
  return rows.some(({ key }) => compareKeys(key, HAS_NAMES_KEY) === 0)
}

/** Verifies only that the rows are the epoch's. Throws ProofError. */
export function* verifyRootInSteps({ record, rows, hashes }: EpochProof): Generator<undefined, void> {
  const isSorted = rows.every(
    ({ at, key }, i) =>
      at < record.rows && (i === 0 || (rows[i - 1]!.at < at && compareKeys(rows[i - 1]!.key, key) < 0)),
  )
  if (!isSorted) throw incomplete(record, 'has rows that are out of order')
  let taken = 0
  const root = yield* foldTree(record.rows, rows, {
    row: (row) => rowHash(row.key, 'postings' in row ? sha256(row.postings) : row.digest),
    gap: () => hashes[taken++] ?? EMPTY_ROOT,
    join: nodeHash,
  })
  if (taken !== hashes.length || toHex(root ?? EMPTY_ROOT) !== record.root) {
    throw incomplete(record, 'does not match the root that the validators signed')
  }
}

function incomplete({ number }: EpochRecord, fault: string): ProofError {
  return new ProofError('incomplete', `In epoch ${number}, the proof ${fault}.`, { epoch: number })
}

interface Fold<T> {
  row(row: GivenRow): T
  /** A largest subtree without a given row. */
  gap(start: number, end: number): T
  join(left: T, right: T): T
}

/** Walks the RFC 6962 tree of `size` rows from left to right. Undefined for the empty tree. */
function* foldTree<T>(
  size: number,
  rows: readonly GivenRow[],
  fold: Fold<T>,
): Generator<undefined, T | undefined> {
  let next = 0
  function* visit(start: number, end: number): Generator<undefined, T> {
    if (next === rows.length || rows[next]!.at >= end) return fold.gap(start, end)
    if (end - start === 1) {
      if (++next % STEP_ROWS === 0) yield
      return fold.row(rows[next - 1]!)
    }
    const middle = start + splitPoint(end - start)
    return fold.join(yield* visit(start, middle), yield* visit(middle, end))
  }
  return size === 0 ? undefined : yield* visit(0, size)
}

/** The positions `start` to `end` - 1 of the sorted keys that begin with `prefix`. */
function prefixRange(size: number, keyAt: (at: number) => Uint8Array, prefix: Uint8Array): [number, number] {
  const firstWith = (order: number): number => {
    let [low, high] = [0, size]
    while (low < high) {
      const middle = Math.floor((low + high) / 2)
      if (compareKeys(keyAt(middle).subarray(0, prefix.length), prefix) < order) low = middle + 1
      else high = middle
    }
    return low
  }
  return [firstWith(0), firstWith(1)]
}
