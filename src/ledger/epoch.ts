/**
 * Cuts the chain into epochs, and computes their rows and records (FORMATS.md, "Epochs"). The result depends only on
 * final blocks, so all nodes and auditors get the same one.
 */
import { toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { invariant } from '../errors.ts'
import { HASH_BYTES } from '../limits.ts'
import { Frontier, type OnNode } from '../merkle/frontier.ts'
import { atOnce } from '../steps.ts'
import { type EpochRecord, epochRecordHash } from './epoch-record.ts'
import {
  compareKeys,
  encodePostings,
  HAS_NAMES_KEY,
  KEY_KINDS,
  KEYED_PAYLOAD_TYPES,
  type KeyedLeaf,
  keyedClaims,
  nameKey,
  type Row,
  rowHash,
  subjectKey,
  subjectNameKey,
  subjectNames,
  textKey,
} from './epoch-rows.ts'
import { GROUP_RULES } from './rules.ts'
import type { Seal } from './seal.ts'

/** An event of this type asks for the open epoch to end before the event's block. */
export const EPOCH_REQUEST_TYPE = 'dev.quantum-audit-trail.epoch.request.v1'

/** An epoch ends once it has reached one of these. They are part of the format. */
export const EPOCH_LIMITS = { claims: 65_536, leaves: 1_048_576, keyBytes: 8_388_608 } as const
/** So many epochs of a day end at any request. Later ones last at least a minute, which bounds the size of proofs. */
export const PROMPT_EPOCHS = 32
export const LATER_EPOCH_MS = 60_000
const DAY_MS = 86_400_000
/** Rows between two yields of `close`: about 2 ms. */
const STEP_ROWS = 512

export interface EpochBlock {
  readonly seal: Pick<Seal, 'firstIndex' | 'count' | 'time'>
  /** All leaves before the seal, none of them pruned. */
  readonly leaves: readonly KeyedLeaf[]
  /** The protocol version by which the block was judged. Audits that earlier releases saved lack it. */
  readonly rules?: number
}

/** What the record of an epoch takes from the chain before it. */
export type EpochStart = Pick<EpochRecord, 'number' | 'previous' | 'earlierToday' | 'first' | 'before'>

export interface ClosedEpoch {
  readonly record: EpochRecord
  /** Sorted by key. */
  readonly rows: readonly Row[]
}

export function utcDay(ms: number): number {
  return Math.floor(ms / DAY_MS)
}

/** The start of epoch 0: genesis, or the block with the leaf `first`, after a block of the time `before`. */
export function firstEpochStart(first = 0, before: number | null = null): EpochStart {
  return { number: 0, previous: '00'.repeat(HASH_BYTES), earlierToday: 0, first, before }
}

/** The start of the next epoch. `before` is the time of the last block in the epoch of `record`. */
export function epochStartAfter(record: EpochRecord, before: number): EpochStart {
  return {
    number: record.number + 1,
    previous: epochRecordHash(record),
    earlierToday: utcDay(record.after) === utcDay(record.opened) ? record.earlierToday + 1 : 0,
    first: record.end,
    before,
  }
}

/** Offset, delay and count of each posting, one after the other: far smaller than objects. */
type Postings = number[]

/** For each block: if `endsBefore(block)`, then `close` and continue with `next`. Then `add(block)`. */
export class OpenEpoch {
  readonly start: EpochStart
  #end: number
  #opened: number | undefined
  #latest = 0
  #claims = 0
  #keyBytes = 0
  /** The same for all its blocks, because an epoch ends where this changes. */
  #hasNames = false
  /** By source, then by type. The keys by source and by type share these postings. */
  readonly #pairs = new Map<string, Map<string, Postings>>()
  readonly #subjects = new Map<string, Postings>()
  readonly #subjectNames = new Map<string, Postings>()
  readonly #submitters = new Map<string, Postings>()
  readonly #payloadTypes = new Map<string, Postings>()
  /** It has one row at most, under the empty name. */
  readonly #files = new Map<string, Postings>()

  constructor(start: EpochStart) {
    this.start = start
    this.#end = start.first
  }

  /** The index of the first leaf that was not added. */
  get end(): number {
    return this.#end
  }

  /** A request ends this epoch if its block has this time or a later one. */
  get endsOnRequestFrom(): number {
    const isPrompt = this.start.earlierToday < PROMPT_EPOCHS
    return isPrompt || this.#opened === undefined ? 0 : this.#opened + LATER_EPOCH_MS
  }

  endsBefore({ seal: { time }, leaves, rules }: EpochBlock): boolean {
    if (this.#opened === undefined) return false
    return (
      utcDay(time) > utcDay(this.#opened) ||
      hasNames(rules) !== this.#hasNames ||
      this.#claims >= EPOCH_LIMITS.claims ||
      this.#end - this.start.first >= EPOCH_LIMITS.leaves ||
      this.#keyBytes >= EPOCH_LIMITS.keyBytes ||
      (time >= this.endsOnRequestFrom && leaves.some(isRequest))
    )
  }

  add({ seal, leaves, rules }: EpochBlock): void {
    invariant(
      seal.firstIndex === this.#end && seal.count === leaves.length,
      'An epoch takes whole blocks in order.',
      { expected: this.#end, firstIndex: seal.firstIndex },
    )
    if (this.#opened === undefined && hasNames(rules)) {
      this.#hasNames = true
      this.#keyBytes += HAS_NAMES_KEY.length
    }
    this.#opened ??= seal.time
    this.#latest = seal.time
    for (const [place, leaf] of leaves.entries()) {
      this.#addLeaf(leaf, seal.firstIndex + place - this.start.first, seal.time - this.#opened)
    }
    this.#end += leaves.length + 1
  }

  #addLeaf(leaf: KeyedLeaf, offset: number, delayMs: number): void {
    /** Returns whether the key is new. */
    const post = (rows: Map<string, Postings>, name: string, count: number): boolean => {
      const postings = rows.get(name)
      if (!postings) rows.set(name, [offset, delayMs, count])
      else if (postings[postings.length - 3] === offset) postings[postings.length - 1]! += count
      else postings.push(offset, delayMs, count)
      return !postings
    }
    const claims = keyedClaims(leaf)
    this.#claims += claims.length
    for (const { source, type, subject, hasFile } of claims) {
      let types = this.#pairs.get(source)
      if (!types) {
        types = new Map()
        this.#pairs.set(source, types)
      }
      if (post(types, type, 1)) this.#keyBytes += 2 * (2 + utf8(source).length + utf8(type).length)
      if (post(this.#subjects, subject, 1)) this.#keyBytes += 1 + HASH_BYTES
      if (this.#hasNames) {
        for (const name of subjectNames(subject))
          if (post(this.#subjectNames, name, 1)) this.#keyBytes += 1 + HASH_BYTES
      }
      if (hasFile && post(this.#files, '', 1)) this.#keyBytes += 1
    }
    const { submitter, payloadType } = leaf
    if (submitter !== undefined && post(this.#submitters, submitter, claims.length)) {
      this.#keyBytes += 2 + submitter.length
    }
    if (KEYED_PAYLOAD_TYPES.includes(payloadType) && post(this.#payloadTypes, payloadType, 1)) {
      this.#keyBytes += 2 + payloadType.length
    }
  }

  /**
   * Sorts and hashes the rows. It yields about every 2 ms, because a full epoch takes up to a second.
   * @param after the time of the next block
   * @param onNode receives each perfect subtree of the rows' tree
   */
  *close(after: number, onNode?: OnNode): Generator<undefined, ClosedEpoch> {
    invariant(this.#opened !== undefined, 'An epoch has at least one block.')
    let steps = 0
    // Most keys are hashes, so their first two bytes spread them over buckets that sort quickly.
    const buckets = new Map<number, Row[]>()
    for (const row of this.#rows()) {
      const head = 256 * row.key[0]! + (row.key[1] ?? 0)
      const bucket = buckets.get(head)
      if (bucket) bucket.push(row)
      else buckets.set(head, [row])
      if (++steps % STEP_ROWS === 0) yield
    }
    const rows: Row[] = []
    const tree = new Frontier()
    for (const [, bucket] of [...buckets].sort(([a], [b]) => a - b)) {
      for (const row of bucket.sort((a, b) => compareKeys(a.key, b.key))) {
        rows.push(row)
        tree.append(rowHash(row.key, sha256(row.postings)), onNode)
        if (++steps % STEP_ROWS === 0) yield
      }
    }
    const computed = { end: this.#end, opened: this.#opened, after, rows: rows.length }
    return { record: { ...this.start, ...computed, root: toHex(tree.root()) }, rows }
  }

  /** `close` without pauses. */
  closeAtOnce(after: number, onNode?: OnNode): ClosedEpoch {
    return atOnce(this.close(after, onNode))
  }

  /** The epoch after this one, whose record is `record`. */
  next(record: EpochRecord): OpenEpoch {
    return new OpenEpoch(epochStartAfter(record, this.#latest))
  }

  *#rows(): Generator<Row> {
    for (const [source, types] of this.#pairs) {
      for (const [type, numbers] of types) {
        const postings = encodePostings(numbers)
        yield { key: textKey(KEY_KINDS.source, `${source}\0${type}`), postings }
        yield { key: textKey(KEY_KINDS.type, `${type}\0${source}`), postings }
      }
    }
    for (const [subject, numbers] of this.#subjects) {
      yield { key: subjectKey(subject), postings: encodePostings(numbers) }
    }
    for (const [name, numbers] of this.#submitters) {
      yield { key: nameKey(KEY_KINDS.submitter, name), postings: encodePostings(numbers) }
    }
    for (const [type, numbers] of this.#payloadTypes) {
      yield { key: nameKey(KEY_KINDS.payloadType, type), postings: encodePostings(numbers) }
    }
    for (const numbers of this.#files.values()) {
      yield { key: Uint8Array.of(KEY_KINDS.file), postings: encodePostings(numbers) }
    }
    if (this.#hasNames) yield { key: HAS_NAMES_KEY, postings: encodePostings([0, 0, 0]) }
    for (const [name, numbers] of this.#subjectNames) {
      yield { key: subjectNameKey(name), postings: encodePostings(numbers) }
    }
  }
}

function hasNames(rules: number | undefined): boolean {
  return rules !== undefined && rules >= GROUP_RULES
}

function isRequest(leaf: KeyedLeaf): boolean {
  return keyedClaims(leaf).some(({ type }) => type === EPOCH_REQUEST_TYPE)
}
