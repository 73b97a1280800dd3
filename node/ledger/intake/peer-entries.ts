/**
 * Entries that other nodes send: to the leader, so that it orders them, and to every validator, when the leader has let
 * them wait too long. The leader answers only what its sender cannot know: that a learner lags too far to be promoted.
 */

import { toHex } from '../../../src/bytes.ts'
import { Reader } from '../../../src/codec/reader.ts'
import { Writer } from '../../../src/codec/writer.ts'
import { FormatError } from '../../../src/errors.ts'
import { learnerPromotedBy } from '../../../src/ledger/chain.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeEntryOrGroup, splitAtSignatures } from '../../../src/ledger/group.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { FRAME, type Network } from '../../net/network.ts'
import type { Clock } from '../../platform/clock.ts'
import { Pacer } from '../../platform/pacer.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import { type Admission, notCaughtUp } from './admission.ts'
import { weightOf } from './entry-frames.ts'
import type { Forwarding } from './forwarding.ts'
import type { PendingEntries } from './pending-entries.ts'
import { POOL_ENTRIES_MAX, type Pool } from './pool.ts'
import type { EntryVerdict } from './verdict.ts'

/** Entries of a peer that are decoded in one turn of the event loop. */
const ENTRIES_PER_TURN = 8
/** While so much of a peer waits for admission, its further frames are dropped. It sends their entries again. */
const WAITING_BYTES_MAX = 16 * 1024 * 1024
/** What an entry or a group counts at least. Its signature alone is larger. */
const ENTRY_BYTES_MIN = 2_048

export interface PeerEntriesPorts {
  readonly clock: Pick<Clock, 'soon'>
  readonly pool: Pool
  readonly store: Pick<LedgerStore, 'members'>
  readonly network: Pick<Network, 'send' | 'misbehaved'>
  readonly admission: Pick<Admission, 'admit' | 'hasRival'>
  readonly pending: Pick<PendingEntries, 'drop'>
  readonly forwarding: Pick<Forwarding, 'add'>
  readonly isLeader: () => boolean
  readonly leader: () => string | undefined
  /** There are new entries to propose. */
  readonly propose: () => void
}

export class PeerEntries {
  readonly #ports: PeerEntriesPorts
  readonly #peers = new Map<string, { readonly pacer: Pacer; waitingBytes: number }>()

  constructor(ports: PeerEntriesPorts) {
    this.#ports = ports
  }

  /** `leaves` are for this node to order. It sends nothing back for those that it will order. */
  async onForwarded(from: string, leaves: readonly Uint8Array[]): Promise<void> {
    const { network, isLeader } = this.#ports
    // The sender will learn who leads now, and sends its entries there.
    if (!isLeader()) return
    const lagging = await this.#admit(from, leaves)
    if (lagging.length > 0) network.send(from, FRAME.forwardReply, encodeLagging(lagging))
  }

  /** `leaves` have waited too long at another node. From now on this node waits for them, too. */
  async onLate(from: string, leaves: readonly Uint8Array[]): Promise<void> {
    const { forwarding, isLeader } = this.#ports
    await this.#admit(from, leaves)
    for (const run of splitAtSignatures(leaves)) {
      const entry = this.#pooled(run)
      if (entry && !isLeader()) forwarding.add(entry)
    }
  }

  /**
   * The leader says that these entries promote learners that lag. Nobody else can know that, so it is believed. Every
   * other reason for a refusal this node sees for itself, and no leader can make it drop an entry.
   */
  onLagging(from: string, ids: readonly string[]): void {
    const { pool, store, pending, leader } = this.#ports
    if (from !== leader()) return
    for (const id of ids) {
      const entry = pool.get(id)
      const learner = entry && learnerPromotedBy(entry, store.members.newest)
      if (!entry || learner === undefined) continue
      pending.drop(entry, notCaughtUp(learner))
    }
  }

  #pooled(leaves: readonly Uint8Array[]): Entry | undefined {
    return this.#ports.pool.get(toHex(leafHash(leaves.at(-1)!)))
  }

  /** Admits what can be admitted. Returns the hashes of changes that promote a lagging learner. */
  async #admit(from: string, leaves: readonly Uint8Array[]): Promise<Uint8Array[]> {
    const peer = this.#peers.get(from) ?? {
      pacer: new Pacer(this.#ports.clock, ENTRIES_PER_TURN),
      waitingBytes: 0,
    }
    this.#peers.set(from, peer)
    if (peer.waitingBytes > WAITING_BYTES_MAX) return []
    // A slow leader gets everything again. Decoding a group again would make it slower still.
    const runs = splitAtSignatures(leaves).filter((run) => run.length === 1 || !this.#pooled(run))
    const bytesOf = (run: readonly Uint8Array[]): number => run.reduce((sum, { length }) => sum + length, 0)
    const bytes = runs.reduce((sum, run) => sum + Math.max(bytesOf(run), ENTRY_BYTES_MIN), 0)
    const lagging: Uint8Array[] = []
    let fault: string | undefined
    const admit = async (run: readonly Uint8Array[]) => {
      await peer.pacer.turn(weightOf(run.length))
      if (fault !== undefined) return
      try {
        const entry = decodeEntryOrGroup(run)
        const verdict = await this.#admitOne(from, entry)
        if (verdict?.outcome !== 'refused') return
        const { code } = verdict.error
        if (code === 'not-caught-up') lagging.push(entry.hash)
        // An honest node verifies an entry before it forwards it.
        if (code === 'bad-signature') fault ??= code
      } catch (error) {
        // Otherwise this node is overloaded or its disk fails. That passes, and the sender keeps the entry.
        if (error instanceof FormatError) fault ??= error.code
      }
    }
    peer.waitingBytes += bytes
    await Promise.all(runs.map(admit))
    peer.waitingBytes -= bytes
    if (fault !== undefined) this.#ports.network.misbehaved(from, fault)
    return lagging
  }

  async #admitOne(from: string, entry: Entry): Promise<EntryVerdict | undefined> {
    const { admission, propose } = this.#ports
    // A rival in the pool may yet be lost. Once it is in a block, the sender sees it there.
    if (admission.hasRival(entry)) return undefined
    const connection = entry.envelope.signatures[0]?.keyid ?? ''
    const verdict = await admission.admit(entry, true, { name: `peer ${from}`, connection, known: true })
    if (verdict.outcome === 'admitted') propose()
    return verdict
  }
}

/** Leaf hashes: a count (u16), then 32 bytes each. */
export function encodeLagging(hashes: readonly Uint8Array[]): Uint8Array {
  const out = new Writer().u16(hashes.length)
  for (const hash of hashes) out.bytes(hash)
  return out.finish()
}

/** The entries' ids. Throws FormatError. */
export function decodeLagging(bytes: Uint8Array): string[] {
  const input = new Reader(bytes)
  const ids = Array.from({ length: input.count(POOL_ENTRIES_MAX) }, () => toHex(input.bytes(HASH_BYTES)))
  input.end()
  return ids
}
