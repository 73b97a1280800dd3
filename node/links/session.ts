/**
 * One link from its first key agreement to its end: records in both directions, renewal of keys, and the state that
 * operators see. It handles bytes and time; `encrypter.ts` connects it to libp2p.
 *
 * Only the side that dialled renews the keys, so there are never two agreements at once. A renewal without a QKD key
 * still carries on the earlier ones by the chain secret of the key schedule, and makes the link AGED.
 */

import { QatError } from '../../src/errors.ts'
import { Backoff } from '../platform/backoff.ts'
import type { Clock } from '../platform/clock.ts'
import { LENGTH_BYTES } from './frame-reader.ts'
import {
  type Agreement,
  type HandshakeOptions,
  initiate,
  type LinkPeer,
  refusalOf,
  respond,
} from './handshake.ts'
import { type KeyStatus, QkdError } from './key-provider.ts'
import { wipeSecrets } from './key-schedule.ts'
import { RecordOpener, RecordSealer } from './records.ts'

/** FRESH: the present keys contain a new QKD key. AGED: only earlier keys did. NONE: no keys ever did. */
export const LINK_STATES = ['FRESH', 'AGED', 'NONE'] as const
export type LinkState = (typeof LINK_STATES)[number]

export interface RekeyLimits {
  /** Limits for one set of keys: age, and bytes and records of either direction. */
  readonly ms: number
  readonly bytes: number
  readonly records: number
  /** Interval for asking the KME for its status while the link is not FRESH; twice as long while it is. */
  readonly checkMs: number
  /** How long a link may be AGED if this node requires QKD keys. */
  readonly agedMs: number
  /**
   * Deadlines for the KME of one side, in the first agreement and in renewals. Both sides ask one after the other, and
   * libp2p allows ten seconds until a link is open. A renewal can wait for slow devices, because the link goes on
   * meanwhile.
   */
  readonly kmeMs: number
  readonly renewalKmeMs: number
}

export const REKEY_LIMITS: RekeyLimits = {
  ms: 120_000,
  bytes: 1_073_741_824,
  records: 1_048_576,
  checkMs: 1_000,
  agedMs: 86_400_000,
  kmeMs: 4_000,
  renewalKmeMs: 10_000,
}
/** Closes the link at this multiple of the limits, because the dialling peer did not renew the keys. */
const OVERDUE = 4
/** Time for the KMEs of both sides, and for the messages. */
const REKEY_TIMEOUT_MS = 25_000
const FRESH_CHECKS = 2
/**
 * Limits for the pause between attempts to get a QKD key, in checks. Each attempt can waste a key: if only the peer's
 * KME fails, or if the own KME answers too late.
 * With these limits there are five attempts in the first minute, and our KME tolerates five unknown key ids a minute.
 */
const PAUSE_CHECKS = { min: 2, max: 32 }

export type LinkEvent = { readonly peer: string; readonly dialled: boolean } & (
  | { readonly kind: 'opened'; readonly state: LinkState; readonly ms: number }
  | { readonly kind: 'rekeyed'; readonly qkd: boolean }
  | { readonly kind: 'state'; readonly from: LinkState; readonly to: LinkState; readonly reason: string }
  | { readonly kind: 'closed' }
  | { readonly kind: 'refused'; readonly code: string }
)

export interface SessionOptions
  extends Pick<HandshakeOptions, 'self' | 'verify' | 'random' | 'policy' | 'keys'> {
  readonly role: 'initiator' | 'responder'
  /** The peer as the present membership has it; undefined ends the link. */
  readonly peer: () => LinkPeer | undefined
  readonly clock: Clock
  readonly limits: RekeyLimits
  /** Sends a frame of the first agreement, with its length field. It is not encrypted yet. */
  readonly sendBare: (bytes: Uint8Array) => void
  /** Sends a record, with its length field. */
  readonly send: (bytes: Uint8Array) => void
  readonly deliver: (content: Uint8Array) => void
  /** The link has failed. Called once. */
  readonly fail: (error: unknown) => void
  readonly onEvent: (event: LinkEvent) => void
}

/** Unencrypted frames that each side receives before the first record. */
const BARE_FRAMES = { initiator: 2, responder: 3 } as const

export class LinkSession {
  readonly #options: SessionOptions
  readonly peerName: string
  /** The number of records that have come from the peer. */
  received = 0
  readonly #frames: Uint8Array[] = []
  #wake: (() => void) | undefined
  #bareLeft: number
  #sealer: RecordSealer | undefined
  #opener: RecordOpener | undefined
  #chain: Uint8Array = new Uint8Array(0)
  #state: LinkState = 'NONE'
  #keyedMs = 0
  #everQkd = false
  /** Since when the link has been AGED, if it is. */
  #agedSinceMs = 0
  #agreeing = false
  /** Whether the first agreement is done. */
  #opened = false
  #ended = false
  #stopCheck = () => {}
  #checks = 0
  /** Whether the KME has not answered the last status request yet. */
  #asking = false
  /** Checks until the next attempt to get a QKD key, and in the pause after that one. */
  #pause = 0
  readonly #pauses = new Backoff(PAUSE_CHECKS)

  constructor(options: SessionOptions) {
    this.#options = options
    this.peerName = this.#peer().name
    this.#bareLeft = BARE_FRAMES[options.role]
  }

  get state(): LinkState {
    return this.#state
  }

  get dialled(): boolean {
    return this.#options.role === 'initiator'
  }

  /** Milliseconds since the last agreement. */
  get keyAgeMs(): number {
    return this.#options.clock.elapsed() - this.#keyedMs
  }

  /** Makes the first key agreement. Rejects with a QatError if there is no link. */
  async open(signal: AbortSignal): Promise<void> {
    const { clock, limits, onEvent } = this.#options
    const startMs = clock.elapsed()
    await this.#agree(signal)
    this.#stopCheck = clock.every(limits.checkMs, () => void this.#check())
    onEvent({
      kind: 'opened',
      peer: this.peerName,
      dialled: this.dialled,
      state: this.#state,
      ms: clock.elapsed() - startMs,
    })
  }

  /**
   * Takes a frame from the peer, without its length field, and keeps no reference to it. If it throws (QkdError), the caller
   * must end the link.
   */
  receive(frame: Uint8Array): void {
    if (this.#bareLeft > 0) {
      this.#bareLeft--
      this.#take(new Uint8Array(frame))
      return
    }
    if (!this.#opener)
      throw new QkdError('handshake', 'The peer sent a record before the key agreement was done.')
    const { type, content } = this.#opener.open(frame)
    this.received++
    if (type === 'data') this.#options.deliver(content)
    else {
      this.#take(content)
      if (!this.#agreeing) {
        if (this.dialled)
          throw new QkdError('handshake', 'The peer asks for new keys, but only the side that dialled may.')
        this.#renew()
      }
    }
  }

  /** Encrypts `content` as a complete frame. */
  seal(content: Uint8Array): Uint8Array {
    const { bytes, records } = this.#options.limits
    const sealer = this.#sealer
    if (!sealer) throw new QkdError('handshake', 'There are no keys for this link yet.')
    // Later: the first message would overtake the records of this turn, which are encrypted but not sent yet.
    if (this.dialled && (sealer.bytes > bytes || sealer.records > records)) queueMicrotask(() => this.rekey())
    return sealer.seal('data', content)
  }

  /** Agrees on new keys now, unless an agreement is under way. */
  rekey(): void {
    if (this.dialled && !this.#agreeing && !this.#ended) this.#renew()
  }

  /** Ends the link and its connection. */
  abort(error: Error): void {
    this.close()
    this.#options.fail(error)
  }

  close(): void {
    if (this.#ended) return
    this.#ended = true
    this.#stopCheck()
    this.#chain.fill(0)
    this.#wake?.()
    if (this.#sealer) {
      this.#options.onEvent({ kind: 'closed', peer: this.peerName, dialled: this.dialled })
    }
    this.#sealer = undefined
    this.#opener = undefined
  }

  #renew(): void {
    this.#agree(AbortSignal.timeout(REKEY_TIMEOUT_MS)).then(
      (agreement) => {
        const { peerName: peer, dialled } = this
        this.#options.onEvent({ kind: 'rekeyed', peer, dialled, qkd: agreement.qkd })
      },
      (error) => this.#fail(error),
    )
  }

  async #agree(signal: AbortSignal): Promise<Agreement> {
    const { role, self, verify, random, policy, keys, limits } = this.#options
    this.#agreeing = true
    try {
      const agreement = await (role === 'initiator' ? initiate : respond)({
        channel: { send: (frame) => this.#send(frame), receive: (within) => this.#receive(within) },
        signal,
        self,
        peer: this.#peer(),
        verify,
        random,
        policy,
        keys,
        kmeMs: this.#opened ? limits.renewalKmeMs : limits.kmeMs,
        chain: this.#chain,
        agreed: ({ fromInitiator, fromResponder }) => {
          const receiving = role === 'initiator' ? fromResponder : fromInitiator
          if (this.#opener) this.#opener.next(receiving)
          else this.#opener = new RecordOpener(receiving)
        },
      })
      if (this.#ended) throw new QkdError('handshake', 'The link was closed during the key agreement.')
      const { fromInitiator, fromResponder, chain } = agreement.secrets
      const sending = role === 'initiator' ? fromInitiator : fromResponder
      if (this.#sealer) this.#sealer.next(sending)
      else this.#sealer = new RecordSealer(sending)
      this.#chain.fill(0)
      this.#chain = chain.slice()
      wipeSecrets(agreement.secrets)
      this.#setState(agreement)
      return agreement
    } finally {
      this.#agreeing = false
      // The side that dialled may have sent the first message of the next agreement together with the last one of this.
      if (!this.dialled && this.#sealer && this.#frames.length > 0) this.#renew()
    }
  }

  #setState({ qkd, lack }: Agreement): void {
    const now = this.#options.clock.elapsed()
    this.#keyedMs = now
    this.#everQkd ||= qkd
    if (qkd) {
      this.#pause = 0
      this.#pauses.reset()
    }
    const from = this.#state
    this.#state = qkd ? 'FRESH' : this.#everQkd ? 'AGED' : 'NONE'
    if (this.#state !== from) this.#agedSinceMs = now
    if (this.#opened && from !== this.#state) {
      const reason = qkd ? 'keyed' : (lack ?? 'no-keys')
      const { peerName: peer, dialled } = this
      this.#options.onEvent({ kind: 'state', peer, dialled, from, to: this.#state, reason })
    }
    this.#opened = true
  }

  /** Renews the keys when they are due, and ends a link whose keys are overdue. */
  async #check(): Promise<void> {
    const { limits, policy, clock } = this.#options
    if (!this.#options.peer()) return this.#fail(new QkdError('policy', 'The peer is not a member any more.'))
    const aged = this.#state === 'AGED' && clock.elapsed() - this.#agedSinceMs > limits.agedMs
    if (policy === 'require' && aged) {
      return this.#fail(new QkdError('no-keys', 'The link has been without a new QKD key for too long.'))
    }
    const [bytes, records] = [this.#used('bytes'), this.#used('records')]
    if (
      this.keyAgeMs > OVERDUE * limits.ms ||
      bytes > OVERDUE * limits.bytes ||
      records > OVERDUE * limits.records
    ) {
      return this.#fail(
        new QkdError('policy', 'The keys of the link are overdue, and the peer does not renew them.'),
      )
    }
    if (!this.dialled || this.#agreeing) return
    if (this.keyAgeMs >= limits.ms || bytes > limits.bytes || records > limits.records) this.rekey()
    else if (this.#pause > 0) this.#pause--
    else if (await this.#wouldChangeState()) {
      if (this.#state !== 'FRESH') this.#pause = this.#pauses.next()
      this.rekey()
    }
  }

  #used(what: 'bytes' | 'records'): number {
    return Math.max(this.#sealer?.[what] ?? 0, this.#opener?.[what] ?? 0)
  }

  /** Whether a renewal now would change the state: the KME has keys again, or has none any more. */
  async #wouldChangeState(): Promise<boolean> {
    const { keys } = this.#options
    if (!keys || this.#asking || (this.#state === 'FRESH' && ++this.#checks % FRESH_CHECKS !== 0))
      return false
    let status: KeyStatus
    this.#asking = true
    try {
      status = await keys.status(this.peerName, AbortSignal.timeout(REKEY_TIMEOUT_MS))
    } catch (error) {
      if (error instanceof QatError) return false
      throw error
    } finally {
      this.#asking = false
    }
    const gives =
      status.storedKeys > 0 && (status.linkState === undefined || GIVING.includes(status.linkState))
    return gives !== (this.#state === 'FRESH')
  }

  #send(frame: Uint8Array): void {
    if (this.#ended) throw new QkdError('handshake', 'The link is closed.')
    if (this.#sealer) this.#options.send(this.#sealer.seal('handshake', frame))
    else this.#options.sendBare(bareFrame(frame))
  }

  #take(frame: Uint8Array): void {
    if (this.#frames.length > 4)
      throw new QkdError('handshake', 'The peer sends messages without waiting for responses.')
    this.#frames.push(frame.slice())
    this.#wake?.()
  }

  #receive(signal: AbortSignal): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const settle = () => {
        const [frame] = this.#frames
        if (frame === undefined && !this.#ended && !signal.aborted) return
        this.#wake = undefined
        signal.removeEventListener('abort', settle)
        if (frame !== undefined) resolve(this.#frames.shift()!)
        else reject(new QkdError('handshake', 'The peer did not finish its part of the key agreement.'))
      }
      this.#wake = settle
      signal.addEventListener('abort', settle)
      settle()
    })
  }

  #peer(): LinkPeer {
    const peer = this.#options.peer()
    if (peer) return peer
    throw new QkdError('policy', 'The peer is not a member of the ledger.')
  }

  #fail(error: unknown): void {
    if (this.#ended) return
    const code = refusalOf(error)
    this.#options.onEvent({ kind: 'refused', peer: this.peerName, dialled: this.dialled, code })
    this.close()
    this.#options.fail(error)
  }
}

/** States of a fibre in which our own KME gives keys. */
const GIVING = ['OK', 'WARN']

/** A frame of the first agreement, which is not encrypted, with its length field. */
export function bareFrame(frame: Uint8Array): Uint8Array {
  const out = new Uint8Array(LENGTH_BYTES + frame.length)
  new DataView(out.buffer).setUint16(0, frame.length)
  out.set(frame, LENGTH_BYTES)
  return out
}
