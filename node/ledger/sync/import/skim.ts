/**
 * Reads a segment of an untrusted archive: hashes every leaf, and derives the index records of its blocks. It neither
 * validates entries nor verifies signatures, so the result counts only if a certificate covers the segment's leaf hashes.
 */
import { equalBytes, toHex } from '../../../../src/bytes.ts'
import { errorMessage, FormatError } from '../../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../../src/ledger/block.ts'
import { decodeEntry, type Entry, eventName } from '../../../../src/ledger/entry.ts'
import type { Claim } from '../../../../src/ledger/event.ts'
import { PAYLOAD_TYPES } from '../../../../src/ledger/payload-types.ts'
import type { BlobStore } from '../../../blob/blob-store.ts'
import {
  leafHashesAt,
  type SegmentBlock,
  type SegmentName,
  SegmentReader,
  segmentPath,
} from '../../../store/blocks/archive/api.ts'
import { leafWrites, type PackedRecords, packWrites } from '../../../store/verify/api.ts'

export interface SkimmedBlock {
  readonly height: number
  /** All blocks of a segment share one buffer. */
  readonly bytes: Uint8Array
  /** 32 bytes each, the seal's last. */
  readonly leafHashes: Uint8Array
  /** Absent for genesis, and if the block has a tombstone, a membership change or a decision, which need more checks. */
  readonly records?: PackedRecords
}

export type Skimmed =
  | { readonly problem: string }
  | { readonly problem?: never; readonly blocks: SkimmedBlock[] }

const PAYLOAD_AT = '{"payload":"'.length
const TYPE_AFTER = '","payloadType":"'.length
const QUOTE = 0x22

export async function skimSegment(archive: BlobStore, name: SegmentName): Promise<Skimmed> {
  try {
    const { blocks } = (await SegmentReader.open(archive, name)).head
    const [start, end] = [blocks[0]!.start, blocks.at(-1)!.end]
    // The leaf hashes verify these bytes, so the hashes of whole blocks need not be computed.
    const bytes = await archive.readRange(segmentPath(name), start, end)
    if (bytes?.length !== end - start) throw new FormatError('truncated', 'It is truncated.')
    return { blocks: blocks.map((row) => skimBlock(row, bytes.subarray(row.start - start, row.end - start))) }
  } catch (error) {
    return { problem: errorMessage(error) }
  }
}

/** Whether an entry changes the membership or is a decision of the admins. */
export function governs({ change, envelope }: Entry): boolean {
  return change !== undefined || envelope.payloadType === PAYLOAD_TYPES.decision
}

function skimBlock(row: SegmentBlock, bytes: Uint8Array): SkimmedBlock {
  const block = decodeBlock(bytes, true)
  const { height, firstIndex } = block.seal
  const leafHashes = new Uint8Array(Buffer.concat(block.leafHashes))
  const isListed = equalBytes(leafHashes, Buffer.concat(leafHashesAt(row)))
  if (!isListed || height !== row.height || firstIndex !== row.firstIndex)
    throw new FormatError('bad-block', `Block ${row.height} is not the one that its head lists.`)
  const entries = block.holes || height === 0 ? undefined : entriesOf(block)
  if (!entries || entries.some(governs)) return { height, bytes, leafHashes }
  const records = packWrites(leafWrites({ block, entries }))
  return { height, bytes, leafHashes, records }
}

function entriesOf({ leaves, leafHashes }: Block): Entry[] {
  return leaves.slice(0, -1).map((leaf, i) => skimEntry(leaf, leafHashes[i]!))
}

/**
 * An entry with CloudEvents, without its signature, in a tenth of the time of `decodeEntry`. For a valid entry, both find the
 * same names and attributes.
 */
export function skimEntry(bytes: Uint8Array, hash: Uint8Array): Entry {
  const leaf = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  const payloadEnd = leaf.indexOf(QUOTE, PAYLOAD_AT)
  const typeAt = payloadEnd + TYPE_AFTER
  const payloadType = leaf.toString('latin1', typeAt, leaf.indexOf(QUOTE, typeAt))
  if (payloadType !== PAYLOAD_TYPES.event && payloadType !== PAYLOAD_TYPES.batch)
    return decodeEntry(bytes, hash)
  const payload = Buffer.from(leaf.toString('latin1', PAYLOAD_AT, payloadEnd), 'base64')
  const claims = claimsIn(payload)
  if (!claims) return decodeEntry(bytes, hash)
  const names = claims.map(({ source, id }) => eventName(source, id!))
  return { bytes, hash, id: toHex(hash), envelope: { payload, payloadType, signatures: [] }, claims, names }
}

function claimsIn(payload: Buffer): Claim[] | undefined {
  try {
    const events: Claim[] = [JSON.parse(payload.toString())].flat()
    const isClaim = ({ id, source, type, subject }: Claim) =>
      [id, source, type, subject].every((value) => typeof value === 'string')
    return events.every(isClaim) ? events : undefined
  } catch {
    return undefined
  }
}
