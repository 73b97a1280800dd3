/**
 * How an observer follows the ledger. It is no member, and only knows some nodes that it may read from. It stays with one
 * of them, which tells it at once when more is final, and changes to another if that one fails, lies or lags. Everything
 * is verified, so a source can delay the observer, but not deceive it.
 */

import { toHex } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { splitAtSignatures } from '../../../src/ledger/group.ts'
import { decodeSyncAnswer } from '../../../src/light/sync.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { decodeEntryBundle } from '../../../src/merkle/tiles.ts'
import type { Progress } from '../../kernel/service.ts'
import type { FrameKind } from '../../net/network.ts'
import { type Clock, sleep } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import { claimedPlace } from '../../store/verify/api.ts'
import { POOL_ENTRIES_MAX } from '../intake/pool.ts'
import { type Puller, Unanswered } from './puller.ts'
import type { Source } from './source.ts'

/** How long one request waits for news. */
const WAIT_MS = 5_000
/** How often another source is asked how far it is. */
const COMPARE_MS = 10_000
/** An observer that has not got within this time what another source has, changes to that one. */
const LATE_MS = 2_000
/** Blocks of a megabyte arrive within this time. */
const ANSWER_MS = 15_000
/**
 * How long the word of a validator counts that entries become final. It passes from observer to observer, and each of them may
 * be told as late as WAIT_MS. It grows old on the way, so observers that follow each other do not believe it for ever.
 */
const ALIVE_MS = 30_000
const RETRY_MS = 1_000
/** How long others are preferred to a source that has failed. */
const USELESS_MS = 30_000
/** Entries that are handed on at a time. Each takes a connection, of which a source allows each address a limited number. */
const SUBMITTED_AT_ONCE = 32
/** After this time, `Forwarding` sends an entry again. */
const SUBMIT_MS = 5_000

export interface FollowingPorts {
  readonly sources: readonly Source[]
  readonly puller: Pick<Puller, 'receive' | 'isPeersFault'>
  readonly store: Pick<LedgerStore, 'tip'>
  readonly clock: Clock
  /** Uniform in [0, 1). It spreads the observers over the sources. */
  readonly random: () => number
  readonly logger: Logger
}

export class Following {
  readonly #ports: FollowingPorts
  #source: Source
  /** Whether the source has answered. */
  #answered = false
  #isBehind: boolean
  /** From then on, a source that names a size that it cannot show does not keep readers away. */
  #hasCaughtUp = false
  /** When a validator last knew that entries become final, by `Clock.elapsed` and the word of the source. */
  #aliveAt = Number.NEGATIVE_INFINITY
  #stopped = false
  #cancel = () => {}
  /** When sources that have failed may be chosen again, by `Clock.elapsed`. */
  readonly #uselessUntil = new Map<Source, number>()
  /** Entries to hand on, by hash: one that waits for long comes twice. */
  readonly #entries = new Map<string, readonly Uint8Array[]>()
  #submitting = 0

  constructor(ports: FollowingPorts) {
    this.#ports = ports
    this.#source = this.#choose()
    this.#isBehind = ports.store.tip.height === 0
  }

  /**
   * Whether the source had more than this node when it began to follow it, and still has. An observer that is new, or was
   * down for long, would show its readers an old ledger meanwhile.
   */
  get isBehind(): boolean {
    return this.#isBehind
  }

  /** The source that this node follows, or undefined while none answers. */
  get source(): string | undefined {
    return this.#answered ? this.#source.name : undefined
  }

  /** How long ago a validator knew that entries become final, as the source says. Undefined if that is too long ago. */
  get aliveMs(): number | undefined {
    const ms = Math.ceil(this.#ports.clock.elapsed() - this.#aliveAt)
    return ms < ALIVE_MS ? ms : undefined
  }

  start(): void {
    this.#cancel = this.#ports.clock.every(COMPARE_MS, () => void this.#compare())
    void this.#run()
  }

  stop(): void {
    this.#stopped = true
    this.#entries.clear()
    this.#cancel()
  }

  /**
   * Hands entries of this node's clients to the source. `Forwarding` calls it in the place of `Network.send`, and sends
   * again what does not get into a block.
   */
  send(_leader: string, _kind: FrameKind, frame: Uint8Array): boolean {
    for (const leaves of splitAtSignatures(decodeEntryBundle(frame, POOL_ENTRIES_MAX))) {
      this.#entries.set(toHex(leafHash(leaves.at(-1)!)), leaves)
    }
    while (this.#submitting < SUBMITTED_AT_ONCE && this.#entries.size > 0) void this.#submit()
    return true
  }

  /** Hands on one entry after the other, until none is left. */
  async #submit(): Promise<void> {
    this.#submitting++
    for (const [hash, leaves] of this.#entries) {
      this.#entries.delete(hash)
      const source = this.#source
      await this.#within(SUBMIT_MS, source.submit(leaves)).catch((error: unknown) => {
        const facts = { source: source.name, error: errorMessage(error) }
        this.#ports.logger.debug(facts, 'an entry was not forwarded')
      })
    }
    this.#submitting--
  }

  async #run(): Promise<void> {
    const { clock, logger, puller } = this.#ports
    while (!this.#stopped) {
      const source = this.#source
      try {
        await this.#follow(source)
      } catch (error) {
        if (!puller.isPeersFault(error)) return
        logger.info({ source: source.name, error: errorMessage(error) }, 'trying another source')
        this.#uselessUntil.set(source, clock.elapsed() + USELESS_MS)
        if (this.#source === source) this.#change(this.#choose())
        await sleep(clock, RETRY_MS)
      }
    }
  }

  /** Takes blocks from a source until this node changes to another. Rejects if the source fails or lies. */
  async #follow(source: Source): Promise<void> {
    const { puller, store, clock } = this.#ports
    let final = await this.#news(source, 0, 0)
    let next: Promise<Uint8Array> | undefined
    if (!this.#hasCaughtUp) this.#isBehind = final > store.tip.size
    while (!this.#stopped && source === this.#source) {
      this.#answered = true
      const { height, size } = store.tip
      if (final <= size) {
        this.#isBehind = false
        this.#hasCaughtUp = true
        const asked = clock.elapsed()
        final = await this.#news(source, size, WAIT_MS)
        // Otherwise, a source that stops or lies could keep this node asking without a pause.
        if (final <= size && clock.elapsed() - asked < WAIT_MS / 2)
          throw new Unanswered('It does not wait for new blocks.')
        continue
      }
      const answer = decodeSyncAnswer(await (next ?? this.#sync(source, height + 1)))
      const last = answer.blocks.at(-1)
      const end = last && claimedPlace(last)
      // Fetches the next part while this node verifies this one.
      next = end && end.size < final ? this.#sync(source, end.height + 1) : undefined
      next?.catch(() => {})
      await puller.receive(source, height + 1, answer)
      if (store.tip.height === height && !this.#stopped)
        throw new Unanswered('It says that more is final, but does not show it.')
    }
  }

  /** Returns how much is final at the source that this node follows. */
  async #news(source: Source, size: number, timeoutMs: number): Promise<number> {
    const { size: final, aliveMs = Number.POSITIVE_INFINITY } = await this.#wait(source, size, timeoutMs)
    this.#aliveAt = this.#ports.clock.elapsed() - aliveMs
    return final
  }

  #wait(source: Source, size: number, timeoutMs: number): Promise<Progress> {
    return this.#within(timeoutMs + LATE_MS, source.wait(size, timeoutMs))
  }

  #sync(source: Source, from: number): Promise<Uint8Array> {
    return this.#within(ANSWER_MS, source.sync(from))
  }

  /** Rejects with Unanswered if the source fails, or takes longer than `ms`. */
  #within<T>(ms: number, answer: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const fail = (why: string) => reject(new Unanswered(why))
      const cancel = this.#ports.clock.after(ms, () => fail('It does not respond in time.'))
      answer.then(resolve, (cause: unknown) => fail(errorMessage(cause))).finally(cancel)
    })
  }

  /** A source that lags or keeps blocks back looks like a quiet ledger. So this asks another one how far it is. */
  async #compare(): Promise<void> {
    const { clock, store, logger } = this.#ports
    const before = this.#source
    const other = this.#choose(before)
    if (other === before) return
    const final = await this.#wait(other, 0, 0).then(
      ({ size }) => size,
      () => 0,
    )
    if (final <= store.tip.size) return
    await sleep(clock, LATE_MS)
    if (this.#stopped || this.#source !== before || final <= store.tip.size) return
    logger.info({ source: before.name, other: other.name }, 'another source has more; following that one')
    this.#change(other)
  }

  #change(source: Source): void {
    this.#source = source
    this.#answered = false
  }

  /** Any source but `not`. One that has failed lately is chosen only if there is no other. */
  #choose(not = this.#source): Source {
    const { sources, random, clock } = this.#ports
    const others = sources.filter((source) => source !== not)
    const useful = others.filter((source) => (this.#uselessUntil.get(source) ?? 0) <= clock.elapsed())
    const among = useful.length > 0 ? useful : others.length > 0 ? others : sources
    return among[Math.floor(random() * among.length)]!
  }
}
