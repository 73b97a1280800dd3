/**
 * Admission: every check that an entry must pass before it enters the pool. It is the same for entries that clients
 * submit and for entries that other nodes forward.
 */

import { fromBase64 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import { ML_DSA, type PublicKey, type SignatureSuite } from '../../../src/crypto/suite.ts'
import { type QatError, RefusedError } from '../../../src/errors.ts'
import { text } from '../../../src/json.ts'
import { learnerPromotedBy } from '../../../src/ledger/chain.ts'
import { pae } from '../../../src/ledger/dsse.ts'
import { type Entry, verifyAll } from '../../../src/ledger/entry.ts'
import { readClaims } from '../../../src/ledger/event.ts'
import type { ForeignEnvelope } from '../../../src/ledger/foreign-envelope.ts'
import { maySpeak } from '../../../src/ledger/pattern.ts'
import { SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { RULES, unknownRules } from '../../../src/ledger/rules.ts'
import { type Sender, ServiceError } from '../../kernel/service.ts'
import { Arrivals } from '../../platform/arrivals.ts'
import { FairQueue, type FairQueueLimits, type Source } from '../../platform/fair-queue.ts'
import { RecentReads } from '../../platform/recent-reads.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import { judgeEpochRequest } from './epoch-requests.ts'
import { untimely } from './event-time.ts'
import type { Pool } from './pool.ts'
import { type EarlierLeaf, isJudgedByEvent, judgeRepeated, recordedLeaves } from './repeated-events.ts'
import {
  compareEvents,
  type EntryVerdict,
  isRejection,
  judgeCosigners,
  judgeEntry,
  type Rejection,
} from './verdict.ts'

/** Keys that are tried for a signature without a key id. Anyone may send such, and each try costs a verification. */
const KEYS_TRIED_MAX = 16

/** Retry time when the pool is full: about as long as a loaded cluster takes to order a good part of it. */
export const RETRY_AFTER_MS = 500

/** Limits for entries whose signatures are being verified. */
const VERIFY_LIMITS: FairQueueLimits = {
  // As many as the verification queue runs at a time. More would wait there in front of work that came earlier.
  atOnce: 16,
  // As many as a peer may have in flight to its leader.
  perSource: { entries: 1_024, bytes: 8 * 1_024 * 1_024 },
  total: { entries: 4_096, bytes: 24 * 1_024 * 1_024 },
}

/**
 * Recorded entries to keep for comparison. A sender that got no answer repeats all its events, and hundreds of them may
 * be in one entry.
 */
const COMPARED_MAX = 16

/** A verdict, or the index of a recorded leaf that has one of the entry's events. */
type Earlier = EntryVerdict | { readonly outcome: 'recorded'; readonly index: number }

export class Admission {
  readonly #store: LedgerStore
  readonly #pool: Pool
  readonly #suite: SignatureSuite
  readonly #mayPromote: (learner: string) => boolean
  readonly #now: () => number
  readonly #rules: number
  readonly #queue = new FairQueue(overloaded, VERIFY_LIMITS)
  readonly #arrivals = new Arrivals()
  /** By leaf index. */
  readonly #compared = new RecentReads(COMPARED_MAX, (index) => this.#store.chain.entry(index))

  /**
   * @param mayPromote whether a learner holds enough blocks to become a validator, as far as this node must know
   * @param rules the newest rules for blocks that this node knows
   */
  constructor(
    store: LedgerStore,
    pool: Pool,
    suite: SignatureSuite,
    mayPromote: (learner: string) => boolean,
    now: () => number,
    rules = RULES,
  ) {
    this.#store = store
    this.#pool = pool
    this.#suite = suite
    this.#mayPromote = mayPromote
    this.#now = now
    this.#rules = rules
  }

  /**
   * Checks an entry and puts it into the pool. The entries of a connection enter it in the order in which they came. Throws
   * ServiceError overloaded.
   * @param accepted another node has accepted the entry already, or this node did before it restarted
   * @param sender the client or peer that sent the entry; absent if this node made it
   */
  admit(entry: Entry, accepted = false, sender?: Sender): Promise<EntryVerdict> {
    const { name, part = '' } = sourceOf(sender)
    return this.#arrivals.next(`${name} ${part}`, (earlier) => this.#admit(entry, accepted, sender, earlier))
  }

  /** @param earlier resolves when earlier entries of this connection are in the pool, or are refused */
  async #admit(
    entry: Entry,
    accepted: boolean,
    sender: Sender | undefined,
    earlier: Promise<void>,
  ): Promise<EntryVerdict> {
    // The check below would refuse a recorded change as stale.
    if (entry.change) {
      const { leaf } = await this.#store.leaves.recorded(entry)
      if (leaf !== undefined) return { outcome: 'known' }
    }
    const { state } = this.#store
    const { signatures, rejection } = judgeEntry(state, entry)
    if (rejection) return rejection
    const untimely =
      this.#judgePromotion(entry) ??
      this.#judgeRules(entry) ??
      judgeCosigners(state.membership, entry) ??
      (accepted ? undefined : (judgeEpochRequest(state.membership, entry) ?? this.#judgeTimes(entry)))
    if (untimely) return untimely
    const { height } = this.#store.tip
    const before = await this.#findEarlier(entry)
    // The other verdicts tell what the ledger has, so the sender must first show that it may sign such an event.
    if (before && (accepted || before.outcome === 'known')) return this.#conclude(entry, before)
    const known = sender?.known ? sender.name : undefined
    // A forged signature can name any submitter. So room is only checked here, and taken after the verification.
    const hasRoom = () =>
      this.#pool.hasRoom(entry, this.#store.state.membership.submitters.length, accepted, known)
    if (!before && !hasRoom()) throw overloaded()
    const verified = this.#queue.run(sourceOf(sender), entry.bytes.length, () =>
      verifyAll(this.#suite, signatures),
    )
    if (!(await verified)) {
      return refuse('bad-signature', "The entry's signature does not verify.", { id: entry.id })
    }
    await earlier
    // Other entries were admitted and applied meanwhile. Blocks applied from here on look into the pool themselves.
    const meanwhile = await this.#findEarlier(entry, before ? undefined : height)
    if (meanwhile) return this.#conclude(entry, meanwhile)
    // A change of membership that was applied meanwhile has checked the pool before this entry was in it.
    if (state.membership !== this.#store.state.membership) {
      const now = judgeEntry(this.#store.state, entry)
      if (now.rejection) return now.rejection
    }
    // Another admission may have ended during the last await. There must be none between these checks and `add`.
    const pooled = this.#judgeByPool(entry)
    if (pooled) return pooled
    if (!hasRoom()) throw overloaded()
    this.#pool.add(entry, known)
    return { outcome: 'admitted' }
  }

  /** What speaks against an entry that has no signature yet. */
  async judge(entry: Entry): Promise<Rejection | undefined> {
    const refused = judgeEntry(this.#store.state, entry).rejection ?? this.#judgeTimes(entry)
    if (refused) return refused
    const earlier = await this.#findEarlier(entry)
    const verdict = earlier && (await this.#conclude(entry, earlier))
    return verdict && isRejection(verdict) ? verdict : undefined
  }

  /**
   * The key ids of an envelope's signatures. For a signature without a key id it tries the keys of all members that may
   * submit the payload. Throws FormatError, RefusedError, or ServiceError overloaded.
   */
  async signers(envelope: ForeignEnvelope, sender?: Sender): Promise<string[]> {
    const { signatures } = envelope
    const payload = fromBase64(envelope.payload)
    const payloadType = text(envelope.payloadType, '"payloadType"', 128)
    const message = pae(payloadType, payload)
    const candidates = this.#keysThatMaySubmit(payloadType, payload)
    const find = async (sig: Uint8Array): Promise<string> => {
      const keys = candidates.filter(({ alg }) => ML_DSA[alg].signature === sig.length)
      if (keys.length > KEYS_TRIED_MAX) {
        const why = `${keys.length} members may have signed, and a signature does not name its key`
        throw new RefusedError('unknown-key', `${why}. Give its "keyid": the RFC 7638 thumbprint of the key.`)
      }
      for (const key of keys) {
        const check = () => this.#suite.verify(key, message, sig)
        if (await this.#queue.run(sourceOf(sender), message.length + sig.length, check)) return keyId(key)
      }
      throw new RefusedError('unknown-key', 'No member that may submit this has made the signature.')
    }
    return Promise.all(signatures.map(({ keyid, sig }) => keyid ?? find(fromBase64(sig))))
  }

  #keysThatMaySubmit(payloadType: string, payload: Uint8Array): PublicKey[] {
    const { admins, submitters } = this.#store.state.membership
    if (!SUBMITTED.includes(payloadType)) return admins.map(({ key }) => key)
    const claims = readClaims(payloadType, payload)
    return submitters
      .filter((submitter) => claims.every((claim) => maySpeak(submitter, claim)))
      .map(({ key }) => key)
  }

  #judgePromotion(entry: Entry): Rejection | undefined {
    const name = learnerPromotedBy(entry, this.#store.state.membership)
    return name === undefined || this.#mayPromote(name) ? undefined : notCaughtUp(name)
  }

  /** A leader of this release could not go on after the change. */
  #judgeRules({ change }: Entry): Rejection | undefined {
    if (change?.rules === undefined || change.rules <= this.#rules) return undefined
    const error = unknownRules(change.rules, this.#rules)
    return { outcome: 'refused', error }
  }

  #judgeTimes({ claims }: Entry): Rejection | undefined {
    // The time of the last block counts, too, because this node's clock may be slow. It is also cheaper to read.
    if (!untimely(claims, this.#store.tip.time)) return undefined
    const error = untimely(claims, Math.max(this.#now(), this.#store.tip.time))
    return error && { outcome: 'refused', error }
  }

  /** Whether the pool has another entry with one of the same CloudEvents. */
  hasRival(entry: Entry): boolean {
    const rival = this.#findInPool(entry)
    return rival !== undefined && rival.id !== entry.id
  }

  /**
   * Whether the chain or the pool has the same leaf or one of the same CloudEvents.
   * @param searched the chain up to this height is known to have neither
   */
  async #findEarlier(entry: Entry, searched = -1): Promise<Earlier | undefined> {
    let recorded: { readonly leaf?: number | undefined; readonly event?: number | undefined } = {}
    for (let height = searched; height < this.#store.tip.height; ) {
      height = this.#store.tip.height
      recorded = await this.#store.leaves.recorded(entry)
    }
    if (recorded.leaf !== undefined) return { outcome: 'known' }
    if (recorded.event === undefined) return this.#judgeByPool(entry)
    return { outcome: 'recorded', index: recorded.event }
  }

  /** Compares the events with recorded ones. That may read many blocks, so it is not done for an unverified signature. */
  async #conclude(entry: Entry, earlier: Earlier): Promise<EntryVerdict> {
    if (earlier.outcome !== 'recorded') return earlier
    const { index } = earlier
    // Before any await: what leaves the pool meanwhile is found in the chain.
    const pooled = this.#pooledLeaves(entry)
    const read = (at: number): Promise<Entry> => this.#compared.get(at)
    const first = await read(index)
    if (!isJudgedByEvent(entry, first)) return compareEvents(entry, first, index)
    const recorded = await recordedLeaves(entry, this.#store.leaves, read)
    return judgeRepeated(
      entry,
      recorded.map((found, i) => found ?? pooled[i]),
    )
  }

  /** The verdict on an entry if the pool has the same leaf or one of the same CloudEvents. */
  #judgeByPool(entry: Entry): EntryVerdict | undefined {
    if (this.#pool.get(entry.id)) return { outcome: 'known' }
    return this.#findInPool(entry) && judgeRepeated(entry, this.#pooledLeaves(entry))
  }

  #pooledLeaves({ names }: Entry): (EarlierLeaf | undefined)[] {
    return names.map((name) => {
      const leaf = this.#pool.leafWithEvent(name)
      return leaf && { leaf }
    })
  }

  #findInPool(entry: Entry): Entry | undefined {
    for (const name of entry.names) {
      const rival = this.#pool.withEvent(name)
      if (rival) return rival
    }
    return undefined
  }
}

function refuse(code: RefusedError['code'], message: string, facts: Record<string, unknown>): Rejection {
  return { outcome: 'refused', error: new RefusedError(code, message, facts) }
}

/** Whose turn it is to have signatures verified: those of a client's connections are counted together. */
function sourceOf(sender: Sender | undefined): Source {
  return sender ? { ...sender, part: sender.connection } : { name: 'self', known: true }
}

/** Only the leader knows how far a learner is, so other nodes take this refusal from it. */
export function notCaughtUp(learner: string): Rejection {
  return refuse(
    'not-caught-up',
    `${learner} has not caught up yet. Try again when it holds the blocks that the others have.`,
    { name: learner },
  )
}

export function overloaded(): QatError {
  return new ServiceError('overloaded', "The node's queue of pending entries is full. Try again shortly.", {
    retryAfterMs: RETRY_AFTER_MS,
  })
}
