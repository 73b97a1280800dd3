/** What a store records about its archive. It has one small record for each segment, and none for a block or a leaf. */
import { concat, fromHex, fromU64, fromUtf8, toHex, u64, utf8 } from '../../../../src/bytes.ts'
import { Reader } from '../../../../src/codec/reader.ts'
import { Writer } from '../../../../src/codec/writer.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { canonicalJson, count, fields, parseCanonicalJson, text, texts } from '../../../../src/json.ts'
import { HASH_BYTES } from '../../../../src/limits.ts'
import type { Kv, KvRange, KvWrite } from '../../records/kv.ts'
import { RECORD_BYTES_MAX } from '../../records/meta.ts'
import { leafAt, type SegmentHead } from './segment.ts'
import { type SegmentName, segmentPath } from './segment-name.ts'

const ADDRESS_BYTES_MAX = 4_096
export const FORMER_MAX = 8
const SHAPE_BYTES = 16

/** The second byte of a key. The first is Z. */
const KINDS = { state: 'm', segment: 's', stale: 'p', obsolete: 'd' } as const
const keyOf = (kind: keyof typeof KINDS, rest: Uint8Array) => concat(utf8(`Z${KINDS[kind]}`), rest)
/** No height and no path begins with the byte 255. */
const rangeOf = (kind: keyof typeof KINDS, from = new Uint8Array(0) as Uint8Array): KvRange => ({
  from: keyOf(kind, from),
  to: keyOf(kind, Uint8Array.of(255)),
})

const STATE = keyOf('state', new Uint8Array(0))

export interface ArchiveState {
  readonly address: string
  /** Earlier addresses, which may still have segments that the present one lacks. */
  readonly former: readonly string[]
  /** The first height that is in no segment. */
  readonly next: number
  /** The first height whose local copy was not freed. */
  readonly freed: number
  /** The height at which the verification of segments continues. */
  readonly verified: number
  readonly segments: number
  readonly bytes: number
  /** The size of the segments from `freed` on. */
  readonly localBytes: number
}

const COUNTS = ['next', 'freed', 'verified', 'segments', 'bytes', 'localBytes'] as const

export interface SegmentRecord {
  readonly name: SegmentName
  readonly headBytes: number
  readonly bytes: number
  /** The shape of each block, if the segment has tombstones. It tells which entries are pruned even if the segment is lost. */
  readonly shapes: Uint8Array
}

export class Catalog {
  readonly #kv: Pick<Kv, 'get' | 'range'>

  constructor(kv: Pick<Kv, 'get' | 'range'>) {
    this.#kv = kv
  }

  /** Undefined if the store has never had an archive. */
  async state(): Promise<ArchiveState | undefined> {
    const bytes = await this.#kv.get(STATE)
    if (!bytes) return undefined
    const json = parseCanonicalJson(bytes, RECORD_BYTES_MAX)
    const found = fields(json, 'The state of the archive', ['address', 'former', ...COUNTS])
    const counts = Object.fromEntries(COUNTS.map((name) => [name, count(found[name], `"${name}"`)]))
    return {
      address: text(found.address, '"address"', ADDRESS_BYTES_MAX),
      former: texts(found.former, '"former"', 0, FORMER_MAX, ADDRESS_BYTES_MAX),
      ...(counts as Record<(typeof COUNTS)[number], number>),
    }
  }

  /** The segment with the block at `height`. */
  async find(height: number): Promise<SegmentRecord | undefined> {
    for await (const [, value] of this.#kv.range({ ...rangeOf('segment', u64(height)), limit: 1 })) {
      const record = decodeRecord(value)
      if (record.name.first <= height) return record
    }
    return undefined
  }

  async *segments(): AsyncGenerator<SegmentRecord> {
    for await (const [, value] of this.#kv.range(rangeOf('segment'))) yield decodeRecord(value)
  }

  /** The last heights of the segments with a block that was written locally since: pruned, or restored. */
  async stale(): Promise<number[]> {
    return Array.fromAsync(this.#kv.range(rangeOf('stale')), ([key]) => fromU64(key, 2))
  }

  /** The paths of the objects that must be deleted. */
  async obsolete(): Promise<string[]> {
    return Array.fromAsync(this.#kv.range(rangeOf('obsolete')), ([key]) => fromUtf8(key.subarray(2)))
  }
}

export function stateWrite(state: ArchiveState): KvWrite {
  return { key: STATE, value: canonicalJson({ ...state, former: [...state.former] }) }
}

export function staleWrite(last: number, isStale: boolean): KvWrite {
  return markWrite(keyOf('stale', u64(last)), isStale)
}

export function obsoleteWrite(name: SegmentName | string, isObsolete: boolean): KvWrite {
  return markWrite(keyOf('obsolete', utf8(typeof name === 'string' ? name : segmentPath(name))), isObsolete)
}

function markWrite(key: Uint8Array, isSet: boolean): KvWrite {
  return isSet ? { key, value: new Uint8Array(0) } : { key }
}

export function segmentWrite({ name, headBytes, bytes, blocks }: SegmentHead): KvWrite {
  const writer = new Writer().u53(name.first).u53(name.last).u16(name.tombstones).bytes(fromHex(name.hash))
  writer.u32(headBytes).u32(bytes)
  for (const block of name.tombstones > 0 ? blocks : []) {
    const leaves = Array.from({ length: block.leaves }, (_, place) => leafAt(block, place)!)
    writer.bytes(shapeOf(leaves.map(({ start, end }) => end - start)))
  }
  return { key: keyOf('segment', u64(name.last)), value: writer.finish() }
}

function decodeRecord(value: Uint8Array): SegmentRecord {
  const reader = new Reader(value)
  const [first, last, tombstones] = [reader.u53(), reader.u53(), reader.u16()]
  const name = { first, last, tombstones, hash: toHex(reader.bytes(HASH_BYTES)) }
  const [headBytes, bytes] = [reader.u32(), reader.u32()]
  const shapes = reader.bytes(tombstones > 0 ? (last - first + 1) * SHAPE_BYTES : 0)
  reader.end()
  return { name, headBytes, bytes, shapes }
}

/** A digest of the sizes of a block's leaves and tombstones. */
export function shapeOf(sizes: readonly number[]): Uint8Array {
  return sha256(utf8(sizes.join())).subarray(0, SHAPE_BYTES)
}

/** Empty if the segment has no tombstones. */
export function shapeAt({ name, shapes }: SegmentRecord, height: number): Uint8Array {
  return shapes.subarray((height - name.first) * SHAPE_BYTES, (height - name.first + 1) * SHAPE_BYTES)
}
