/** Entries as the node has decoded them to check their block. A feature that reads every entry need not decode it again. */
import { fromBase64 } from '../../src/bytes.ts'
import type { Block } from '../../src/ledger/block.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import type { Claim } from '../../src/ledger/event.ts'
import { type Membership, signerName } from '../../src/ledger/membership.ts'
import { claimsOf } from '../api/entry-filter.ts'
import type { EntryView } from '../api/results.ts'

export interface DecodedEntry {
  readonly id: string
  readonly index: number
  /** The time of its block, in milliseconds since 1970. */
  readonly recordedMs: number
  readonly submitter: string | undefined
  readonly claims: readonly Claim[]
  readonly payload: () => Uint8Array
}

export interface DecodedBlock {
  /** The index of its first leaf, and that of the next block's. */
  readonly firstIndex: number
  readonly size: number
  /** Those with events. They keep the bytes of the block in memory. */
  readonly entries: readonly DecodedEntry[]
}

/** Is told of each applied block, in order. Ordering waits for it, so it must return at once, and must not throw. */
export type AppliedListener = (block: DecodedBlock) => void

/** @param members those in force for the block */
export function decodedBlock({ seal }: Block, entries: readonly Entry[], members: Membership): DecodedBlock {
  const { firstIndex, count, time } = seal
  const decoded: DecodedEntry[] = []
  for (const [place, { id, claims, envelope }] of entries.entries()) {
    if (claims.length === 0) continue
    const submitter = signerName(members, envelope.payloadType, envelope.signatures[0]!.keyid)
    const payload = () => envelope.payload
    decoded.push({ id, index: firstIndex + place, recordedMs: time, submitter, claims, payload })
  }
  return { firstIndex, size: firstIndex + count + 1, entries: decoded }
}

/** The same form for an entry that was read from the log. */
export function decodeView({ id, index, recorded, submitter, entry }: EntryView): DecodedEntry {
  const payload = () => fromBase64(String(entry.payload))
  return { id, index: index!, recordedMs: Date.parse(recorded!), submitter, claims: claimsOf(entry), payload }
}
