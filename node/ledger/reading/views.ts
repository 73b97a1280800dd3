/** Entries and blocks as the node shows them to clients. */
import { fromUtf8, toHex } from '../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { type Membership, signerName } from '../../../src/ledger/membership.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import type { BlockView, EntryView } from '../../api/results.ts'
import type { BlockFacts } from '../../store/ledger-store.ts'

export interface PlacedEntry {
  readonly leaf: Uint8Array
  /** The leaf as JSON. */
  readonly entry: JsonObject
  readonly index: number
  /** Of its block. */
  readonly facts: BlockFacts
}

/** A stored leaf as JSON. It was checked before it was stored, and a checksum covers it. */
export function leafJson(leaf: Uint8Array): JsonObject {
  return JSON.parse(fromUtf8(leaf)) as JsonObject
}

/**
 * @param membership under which the entry was ordered
 * @param finalSize of the newest certificate's tree
 */
export function entryView(
  { leaf, entry, index, facts }: PlacedEntry,
  membership: Membership,
  finalSize: number,
): EntryView {
  const [signature] = entry.signatures as JsonObject[]
  const submitter = signerName(membership, String(entry.payloadType), String(signature!.keyid))
  return {
    id: toHex(leafHash(leaf)),
    status: index < finalSize ? 'final' : 'ordered',
    index,
    height: facts.height,
    recorded: formatInstant(facts.time),
    entry,
    ...(submitter ? { submitter } : {}),
  }
}

export function blockView(bytes: Uint8Array, facts: BlockFacts): BlockView {
  const { seal, id, leafHashes, leaves } = decodeBlock(bytes, true)
  return {
    height: seal.height,
    term: seal.term,
    hash: id,
    previous: toHex(seal.previous),
    proposer: seal.proposer,
    time: formatInstant(seal.time),
    firstIndex: seal.firstIndex,
    count: seal.count,
    entriesRoot: toHex(seal.entriesRoot),
    size: facts.size,
    root: toHex(facts.root),
    entries: leafHashes.slice(0, -1).map(toHex),
    seal: leafJson(leaves.at(-1)!),
  }
}
