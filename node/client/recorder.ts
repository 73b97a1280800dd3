/**
 * The way of an event to the ledger, for programs and commands alike:
 *
 * 1. Several events are distributed to groups, or to batches unless the ledger is known to have groups.
 * 2. redact-contents.ts removes secrets, and seal-contents.ts encrypts personal data.
 * 3. With a spool, spool-writer.ts writes it to the disk, and spool-sender.ts reads it back behind what waits there.
 * 4. submitter.ts signs it or lets the node sign it, and submits it until it reaches the stage.
 */
import type { Signer } from '../../src/crypto/suite.ts'
import type { JsonObject } from '../../src/json.ts'
import { inBatches, inGroups } from '../../src/ledger/batches.ts'
import type { Stage } from '../api/stages.ts'
import type { Spool } from '../spool/spool.ts'
import { type Content, type EventContent, type EventResult, inGivenOrder, type Result } from './content.ts'
import { sendDirectly } from './direct-sender.ts'
import { askGroupSupport } from './group-support.ts'
import { type SecretOptions, withoutSecrets } from './redact-contents.ts'
import type { LedgerFacts } from './replies.ts'
import type { Target } from './rpc.ts'
import type { SealCache, SealOptions } from './seal-contents.ts'
import type { TrustedPolicy } from './session.ts'
import { type Spooled, Spooler, type SpoolSettings } from './spooler.ts'
import { type SubmitPolicy, Submitter } from './submitter.ts'

/** What stays the same for all calls of a recorder. */
export interface RecorderSettings extends Pick<SecretOptions, 'secretEnv'>, SpoolSettings {
  /** Without it, the node signs for the token of the target. */
  readonly signer?: Signer | undefined
  readonly policy: SubmitPolicy
  /** Verifies who the readers of sealed fields are. It comes before the file that `SealOptions` name. */
  readonly trusted?: TrustedPolicy | undefined
}

export interface RecorderCall extends SealOptions {
  readonly target: Target
  readonly wait: Stage
  readonly limitMs: number
  /** When the time limit began, by `performance.now()`. By default, now. */
  readonly startMs?: number | undefined
  /** Called once everything is in the spool. */
  readonly onKept?: ((spool: string) => void) | undefined
}

/** A call whose contents each fit into one group or entry. */
interface Plan<T extends Content> {
  readonly contents: readonly T[]
  readonly hasGroups: boolean | undefined
  readonly call: RecorderCall
  readonly startMs: number
}

/** Each call with a spool tries at least this long to send. */
const TRY_MS = 250
/** What a process takes to say what happened and to end. */
const END_MS = 50
/** The node gets a part of the time to name the readers of sealed fields. */
const READERS_SHARE = 0.5
/** The same for its protocol version. The events are not on the disk yet, so this is short. */
const VERSION_SHARE = 0.25
const VERSION_MS_MAX = 2_000

export class Recorder {
  readonly #settings: RecorderSettings
  readonly #spooler: Spooler
  readonly #sealCache: SealCache = {}
  /** The name of the ledger, for calls without a spool. */
  #ledger: string | undefined
  /** Never false, because a ledger can be upgraded at any time. */
  #hasGroups: true | undefined

  constructor(settings: RecorderSettings) {
    this.#settings = settings
    this.#spooler = new Spooler(settings)
    this.#ledger = settings.ledger
  }

  /** Whether the ledger has signed groups; undefined if no node says so in time. */
  async hasGroups({ target, limitMs }: RecorderCall, spool: Spool | undefined): Promise<boolean | undefined> {
    if (this.#hasGroups) return true
    const facts = await askGroupSupport(target, spool, Math.min(VERSION_SHARE * limitMs, VERSION_MS_MAX))
    if (facts && !spool) this.#remember(facts)
    return facts?.hasGroups
  }

  #remember({ ledger, hasGroups }: LedgerFacts): void {
    this.#ledger = ledger
    this.#hasGroups = hasGroups || undefined
  }

  /** Records events, and returns the result of each. Without a spool, what no node confirms in time is kept nowhere. */
  async record(
    events: readonly JsonObject[],
    spool: Spool | undefined,
    call: RecorderCall,
  ): Promise<Pick<Spooled, 'leftBehind'> & { readonly results: EventResult[] }> {
    const plan = await this.#plan([{ events }], call, spool)
    const { results, leftBehind } = spool
      ? await this.#keepAndSend(plan, spool)
      : { results: await this.#send(plan), leftBehind: [] }
    const parts = plan.contents.map((content) => content.events)
    return { results: inGivenOrder(events, parts, results), leftBehind }
  }

  /** Writes contents to a spool, then sends what waits there. What is not sent in time stays for a later call. */
  async keepAndSend(contents: readonly Content[], spool: Spool, call: RecorderCall): Promise<Spooled> {
    return this.#keepAndSend(await this.#plan(contents, call, spool), spool)
  }

  async #plan<T extends Content>(
    given: readonly T[],
    call: RecorderCall,
    spool: Spool | undefined,
  ): Promise<Plan<T>> {
    const { startMs = performance.now() } = call
    const hasSeveral = given.some((content) => 'events' in content && content.events.length > 1)
    const hasGroups = hasSeveral ? await this.hasGroups(call, spool) : undefined
    const distribute = hasGroups ? inGroups : inBatches
    const contents = given.flatMap((content) =>
      'events' in content ? distribute(content.events).map((events) => ({ ...content, events })) : [content],
    )
    return { contents, hasGroups, call, startMs }
  }

  async #send({ contents, hasGroups, call, startMs }: Plan<EventContent>): Promise<Result[]> {
    const { signer, policy } = this.#settings
    const { target, wait, limitMs } = call
    const prepared = await this.#prepare(contents, call, hasGroups)
    const submitter = new Submitter({
      target,
      policy,
      endMs: startMs + limitMs,
      ledger: this.#ledger,
      hasGroups,
      onLedger: (facts) => this.#remember(facts),
    })
    return sendDirectly(prepared, submitter, wait, signer)
  }

  async #keepAndSend({ contents, hasGroups, call, startMs }: Plan<Content>, spool: Spool): Promise<Spooled> {
    const { target, wait, limitMs, onKept } = call
    const kept = await this.#spooler.keep(
      await this.#prepare(contents, call, hasGroups, spool),
      spool,
      target,
      hasGroups,
    )
    onKept?.(kept.spool.dir)
    // A machine under load may have needed the time for the start of this process.
    const endMs = Math.max(startMs + limitMs - END_MS, performance.now() + Math.min(limitMs, TRY_MS))
    return this.#spooler.send(kept, { target, wait, endMs })
  }

  /** Nothing is written, signed or sent before it has passed this. */
  async #prepare<T extends Content>(
    contents: readonly T[],
    call: RecorderCall,
    hasGroups: boolean | undefined,
    spool?: Spool,
  ): Promise<readonly T[]> {
    const { secretEnv, trusted, signer } = this.#settings
    const { target, seal, dataSubject, sealRules, limitMs } = call
    target.signal?.throwIfAborted()
    const clean = await withoutSecrets(contents, { ...target, secretEnv })
    if ((seal ?? dataSubject ?? sealRules) === undefined) return clean
    // Most calls seal nothing, and need not load this code.
    const { withSealedFields } = await import('./seal-contents.ts')
    const ledger = this.#ledger ?? (await spool?.ledgerAt(target.rpc))
    const timeoutMs = READERS_SHARE * limitMs
    const place = {
      target,
      signer,
      ledger,
      hasGroups,
      trusted,
      spool: spool?.dir,
      cache: this.#sealCache,
      timeoutMs,
    }
    const sealed = await withSealedFields(clean, call, place)
    // So that the entry is signed before it is kept: the vault takes keys only with an entry or a token.
    if (ledger === undefined && sealed.ledger !== undefined)
      await spool?.rememberLedger(target.rpc, sealed.ledger)
    if (!spool) this.#ledger ??= sealed.ledger
    return sealed.contents
  }
}
