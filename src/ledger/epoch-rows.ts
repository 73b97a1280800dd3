/** The rows of an epoch: which keys a leaf has, and the Merkle tree over the sorted rows (FORMATS.md, "Epochs"). */
import { concat, fromUtf8, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { FormatError } from '../errors.ts'
import { ATTRIBUTE_BYTES_MAX } from '../limits.ts'
import { splitPoint } from '../merkle/geometry.ts'
import { EMPTY_ROOT, leafHash, nodeHash } from '../merkle/hash.ts'
import type { Claim } from './event.ts'
import { PAYLOAD_TYPES, WITH_EVENTS } from './payload-types.ts'

/** The first byte of a key. */
export const KEY_KINDS = {
  source: 1,
  type: 2,
  subject: 3,
  submitter: 4,
  payloadType: 5,
  file: 6,
  hasNames: 7,
  subjectName: 8,
} as const
export const ROW_KEY_BYTES_MAX = 2 + 2 * ATTRIBUTE_BYTES_MAX
export const POSTING_BYTES = 10
/** The row with this key states that the epoch has the names of all its subjects. */
export const HAS_NAMES_KEY: Uint8Array = Uint8Array.of(KEY_KINDS.hasNames)
/** So many `@` of a subject end a name, which bounds the rows that one event can cause. */
export const SUBJECT_NAMES_MAX = 4

/** The leaves of the admins, which are found by their payload type. */
export const KEYED_PAYLOAD_TYPES: readonly string[] = [
  PAYLOAD_TYPES.member,
  PAYLOAD_TYPES.change,
  PAYLOAD_TYPES.decision,
]

/** What an epoch needs to know about a leaf. */
export interface KeyedLeaf {
  readonly payloadType: string
  readonly claims: readonly Pick<Claim, 'source' | 'type' | 'subject' | 'hasFile'>[]
  /** For a submitted entry: the name in the member record of its key, by the members before its block. */
  readonly submitter?: string | undefined
}

export interface Row {
  readonly key: Uint8Array
  readonly postings: Uint8Array
}

/** One leaf that has a key. `offset` counts from the epoch's first leaf, and `delayMs` from the time of its first block. */
export interface Posting {
  readonly offset: number
  readonly delayMs: number
  /** How many claims of the leaf have the key. */
  readonly count: number
}

/** The claims that have keys. An epoch leaf has none, although its payload is an event. */
export function keyedClaims({ payloadType, claims }: KeyedLeaf): KeyedLeaf['claims'] {
  return WITH_EVENTS.includes(payloadType) ? claims : []
}

export function textKey(kind: number, text: string): Uint8Array {
  return utf8(String.fromCharCode(kind) + text)
}

export function subjectKey(subject: string): Uint8Array {
  return concat(Uint8Array.of(KEY_KINDS.subject), sha256(utf8(subject)))
}

export function subjectNameKey(name: string): Uint8Array {
  return concat(Uint8Array.of(KEY_KINDS.subjectName), sha256(utf8(name)))
}

/** `web@1.2@eu` has the names `web` and `web@1.2`, so that a name finds what a search for `NAME@*` finds. */
export function subjectNames(subject: string): string[] {
  const names: string[] = []
  for (let i = 0, at = subject.indexOf('@'); at >= 0 && i < SUBJECT_NAMES_MAX; i++) {
    if (at > 0) names.push(subject.slice(0, at))
    at = subject.indexOf('@', at + 1)
  }
  return names
}

/** Whether the row of this name has all subjects that the pattern `NAME@*` matches. */
export function isSubjectName(name: string): boolean {
  return name !== '' && !name.includes('*') && name.split('@').length <= SUBJECT_NAMES_MAX
}

/** Undefined unless it is a valid key by source or by type. */
export function pairInKey(key: Uint8Array): { source: string; type: string } | undefined {
  if (key[0] !== KEY_KINDS.source && key[0] !== KEY_KINDS.type) return undefined
  try {
    const texts = fromUtf8(key).slice(1).split('\0')
    const [source, type] = key[0] === KEY_KINDS.source ? texts : texts.reverse()
    return texts.length === 2 ? { source: source!, type: type! } : undefined
  } catch {
    return undefined
  }
}

/** The terminator keeps `ci` from being a prefix of `ci-2`. */
export function nameKey(kind: number, name: string): Uint8Array {
  return textKey(kind, `${name}\0`)
}

/** By bytes. JavaScript orders strings differently above U+FFFF. */
export function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length)
  for (let i = 0; i < shared; i++) if (a[i] !== b[i]) return a[i]! - b[i]!
  return a.length - b.length
}

/** @param numbers offset, delay and count of each posting, one after the other */
export function encodePostings(numbers: readonly number[]): Uint8Array {
  const bytes = new Uint8Array((numbers.length / 3) * POSTING_BYTES)
  // A DataView would move each of these small arrays out of V8's heap.
  const put = (at: number, width: number, value: number): void => {
    for (let i = 0; i < width; i++) bytes[at + i] = value >>> (8 * (width - 1 - i))
  }
  for (let i = 0, at = 0; i < numbers.length; i += 3, at += POSTING_BYTES) {
    put(at, 4, numbers[i]!)
    put(at + 4, 4, numbers[i + 1]!)
    put(at + 8, 2, numbers[i + 2]!)
  }
  return bytes
}

/** Throws FormatError. */
export function decodePostings(bytes: Uint8Array): Posting[] {
  if (bytes.length === 0 || bytes.length % POSTING_BYTES !== 0) {
    throw new FormatError('bad-field', `"postings" must be one or more items of ${POSTING_BYTES} bytes.`)
  }
  const u16 = (at: number): number => 256 * bytes[at]! + bytes[at + 1]!
  const u32 = (at: number): number => 65_536 * u16(at) + u16(at + 2)
  const postings: Posting[] = []
  for (let at = 0; at < bytes.length; at += POSTING_BYTES) {
    postings.push({ offset: u32(at), delayMs: u32(at + 4), count: u16(at + 8) })
  }
  return postings
}

/** The leaf hash of a row in the epoch's tree. `digest` is the SHA-256 of its postings. */
export function rowHash(key: Uint8Array, digest: Uint8Array): Uint8Array {
  return leafHash(concat(key, digest))
}

/** The sorted rows of one epoch, in memory or in a file. */
export interface RowSource {
  readonly size: number
  keyAt(at: number): Uint8Array
  postingsAt(at: number): Uint8Array
  /** The RFC 6962 hash of the rows `start` to `end` - 1, which are a subtree of the epoch's tree. */
  hashOf(start: number, end: number): Uint8Array
}

/** A source that hashes on demand: a proof costs as much as hashing all rows once. */
export function rowsInMemory(rows: readonly Row[]): RowSource {
  const hashOf = (start: number, end: number): Uint8Array => {
    if (end === start) return EMPTY_ROOT
    if (end - start === 1) return rowHash(rows[start]!.key, sha256(rows[start]!.postings))
    const middle = start + splitPoint(end - start)
    return nodeHash(hashOf(start, middle), hashOf(middle, end))
  }
  return { size: rows.length, keyAt: (at) => rows[at]!.key, postingsAt: (at) => rows[at]!.postings, hashOf }
}

/** The root as a record has it. */
export function rootOfRows(rows: RowSource): string {
  return toHex(rows.hashOf(0, rows.size))
}
