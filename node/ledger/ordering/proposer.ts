/**
 * The leader's work: it makes blocks of the entries in the pool. While one block is being written, entries gather for
 * the next (group commit). So blocks are small when little happens, and large under load.
 */

import type { Driver } from '../../../consensus/driver.ts'
import { toHex } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { invariant } from '../../../src/errors.ts'
import { sealBlock } from '../../../src/ledger/block.ts'
import { type ChainState, nextPlace } from '../../../src/ledger/chain.ts'
import { type Entry, uniqueHashes } from '../../../src/ledger/entry.ts'
import { utcDay } from '../../../src/ledger/epoch.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { EPOCH_RULES, RULES } from '../../../src/ledger/rules.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import type { Clock } from '../../platform/clock.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import type { Pool } from '../intake/pool.ts'
import { judgeEntry, type Rejection } from '../intake/verdict.ts'
import type { Signing } from './signing.ts'
import type { Unapplied } from './unapplied.ts'

/**
 * Every block costs each node signatures, disk syncs and messages, however small it is. So under load the next block
 * waits, by this much for each entry of the last one. With few entries nobody notices the wait.
 */
const WAIT_MS_PER_ENTRY = 2
const WAIT_MS_MAX = 100
/** It also waits until the last one is applied, but no longer than this. So the slower a round is, the more entries share it. */
const ROUND_MS_MAX = 1_000

export interface ProposerPorts {
  readonly name: string
  readonly keyid: string
  readonly signer: Signer
  readonly signing: Pick<Signing, 'sign'>
  readonly driver: Driver
  readonly pool: Pool
  readonly unapplied: Unapplied
  readonly store: LedgerStore
  readonly clock: Clock
  /** The time for a seal, in ms since 1970. Undefined if it is not known yet: then nothing is proposed. */
  readonly sealTime: () => number | undefined
  /**
   * Whether the last change of membership is certified. Until then nodes that the change removes, or gives new keys,
   * may still be needed under their old ones.
   */
  readonly isSettled: () => boolean
  /** An entry of the pool can never be ordered. */
  readonly reject: (entry: Entry, rejection: Rejection) => void
  readonly onFatal: (error: unknown) => void
  /** The newest rules for blocks that this node knows. */
  readonly rules?: number | undefined
}

export class Proposer {
  readonly #ports: ProposerPorts
  #working = false
  #again = false
  /** When the last block was proposed, by `Clock.elapsed`, and how long the next one waits after it. */
  #last = { at: Number.NEGATIVE_INFINITY, waitMs: 0 }
  /** When the earliest timer continues the work, by `Clock.elapsed`. */
  #alarmAt = Number.POSITIVE_INFINITY

  constructor(ports: ProposerPorts) {
    this.#ports = ports
  }

  /** Call this when there may be something to propose: a new entry, a new term, or room in Raft's window. */
  kick(): void {
    this.#again = true
    if (!this.#working) void this.#work()
  }

  /** Proposes the block that opens a new leader's term, if that is due. */
  kickIfNew(): void {
    if (this.#ports.driver.raft.needsOpening) this.kick()
  }

  async #work(): Promise<void> {
    this.#working = true
    try {
      while (this.#again) {
        this.#again = false
        while (await this.#proposeOne()) {
          // It proposes as long as there is room in the window.
        }
      }
    } catch (error) {
      this.#ports.onFatal(error)
    }
    this.#working = false
  }

  /** Builds, signs and proposes one block. False if there is nothing to do now. */
  async #proposeOne(): Promise<boolean> {
    const { driver, unapplied, store, name, keyid, signer, signing, clock, sealTime, isSettled } = this.#ports
    const { raft } = driver
    // A stopped driver refuses every block. Sealing another for each attempt would sign several for one height and
    // term.
    if (driver.isStopped) return false
    // A new leader opens its term with an empty block, so that blocks of earlier terms can commit.
    const opening = raft.needsOpening
    if (!raft.canPropose() || (!opening && this.#tooSoon())) return false
    const time = sealTime()
    if (time === undefined) return false
    const { tail, term } = raft
    const before = unapplied.stateAfter(tail.hash)
    // After a change of membership the next block waits for its certificate. Then entries are checked against the new
    // members, and a node that lacks the change can prove it by the certificate if other nodes fail.
    if (!opening && (before?.membership !== store.members.newest || !isSettled())) return false
    // The change may have removed this leader or given it other keys, so that nobody would accept its seal. Or it has put
    // rules in force that this release does not know.
    if (before && !this.#maySeal(before)) {
      driver.transfer()
      return false
    }
    const entries = opening || !before ? [] : await this.#choose(tail.hash, before)
    if (!opening && entries.length === 0 && !(before && endsDay(before, time))) return false
    const isCurrent = () => raft.tail.hash === tail.hash && raft.term === term
    // A transfer of leadership may have begun meanwhile. If it fails, this height would be sealed a second time.
    if (!isCurrent() || !raft.canPropose()) return true
    const state = unapplied.stateAfter(tail.hash)
    invariant(state, 'The tail of the log is unknown to the ledger.', { height: tail.height })
    const place = nextPlace(state, term, name, time)
    const leaves = entries.flatMap(leavesOf)
    const seal = () => sealBlock(place, leaves, [{ keyid, signer }])
    // If there is another node that can lead, nobody waits for this one's signer.
    const block = await signing.sign('blocks', seal, () => isCurrent() && !driver.transfer().ok)
    if (!isCurrent()) return true
    if (!block) return false
    invariant(store.tip.height <= tail.height, 'The chain has outgrown the log.')
    const raftBlock = unapplied.add(block, leaves)
    this.#last = { at: clock.elapsed(), waitMs: Math.min(WAIT_MS_MAX, WAIT_MS_PER_ENTRY * entries.length) }
    return driver.propose(raftBlock).ok
  }

  #maySeal({ membership }: ChainState): boolean {
    const { name, keyid, rules = RULES } = this.#ports
    const record = membership.validatorByName.get(name)
    return record !== undefined && keyId(record.nodeKey) === keyid && membership.rules <= rules
  }

  /** Whether the next block still waits for more entries. If so, a timer continues the work. */
  #tooSoon(): boolean {
    const { clock, pool, store, driver } = this.#ports
    const isInRound = driver.raft.tail.height > store.tip.height
    const dueAt = this.#last.at + (isInRound ? ROUND_MS_MAX : this.#last.waitMs)
    const restMs = dueAt - clock.elapsed()
    if (restMs <= 0 || pool.size >= store.state.parameters.limits.blockEntries) return false
    if (dueAt < this.#alarmAt) {
      this.#alarmAt = dueAt
      clock.after(restMs, () => {
        if (this.#alarmAt === dueAt) this.#alarmAt = Number.POSITIVE_INFINITY
        this.kick()
      })
    }
    return true
  }

  /** The oldest entries that are in no block of the branch that ends with `tail`, with one change at most. */
  async #choose(tail: string, state: ChainState): Promise<Entry[]> {
    const { pool, unapplied, store } = this.#ports
    const { blockEntries, blockBytes } = state.parameters.limits
    const inFlight = (entry: Entry) => unapplied.overlaps(tail, entry)
    const chosen = pool.oldest(blockEntries, blockBytes - ENTRY_BYTES_MAX, inFlight)
    // A peer that has not seen its block may have sent an applied entry again.
    const hashes = chosen.flatMap(uniqueHashes)
    const recorded = await store.leaves.has(hashes)
    const taken = new Set(hashes.filter((_, i) => recorded[i]).map(toHex))
    const isTaken = (entry: Entry) =>
      taken.size > 0 && uniqueHashes(entry).some((hash) => taken.has(toHex(hash)))
    const kept = chosen.filter((entry) => isTaken(entry) && pool.remove(entry.id))
    if (kept.length > 0) await store.pending.remove(kept.map(({ hash }) => hash))
    let changes = 0
    return chosen.filter((entry) => {
      if (isTaken(entry)) return false
      // No two entries of the pool share an event, so no other one has a leaf of this group.
      if (entry.leaves) return true
      for (const hash of uniqueHashes(entry).slice(1)) taken.add(toHex(hash))
      if (!entry.change) return true
      return changes === 0 && this.#mayChange(entry, state) && ++changes === 1
    })
  }

  /** Whether a change of membership may be proposed now. One that does not fit the present members is rejected. */
  #mayChange(entry: Entry, state: ChainState): boolean {
    const { driver, reject } = this.#ports
    const { rejection } = judgeEntry(state, entry)
    if (rejection) reject(entry, rejection)
    return rejection === undefined && driver.raft.canChange
  }
}

/** An epoch ends only before another block, so a quiet ledger gets an empty one after midnight. */
function endsDay({ membership, time }: ChainState, sealTime: number): boolean {
  return membership.rules >= EPOCH_RULES && utcDay(sealTime) > utcDay(time)
}
