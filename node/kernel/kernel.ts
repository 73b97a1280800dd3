/**
 * The kernel: what a node offers to its features. It has six narrow ports, and lets features provide keys for links
 * and witnesses for certificates. It knows nothing about the features.
 *
 *   intake  takes entries and events, returns a submission with its stages
 *   reader  returns entries, blocks, queries, proofs, policy, members, status
 *   follow  yields the log as it grows: feed.ts
 *   outbox  records the node's own events: outbox.ts
 *   pruner  removes the content of old entries from this node
 *   epochs  reads blocks for epochs, and signs and submits their leaves: epochs.ts
 */

import { join } from 'node:path'
import type { Signer } from '../../src/crypto/suite.ts'
import { invariant } from '../../src/errors.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import type { SealedEvent } from '../client/seal-events.ts'
import type { SealRule } from '../client/seal-rules.ts'
import type { LinkKeys } from '../links/encrypter.ts'
import type { LinkSession } from '../links/session.ts'
import type { Clock } from '../platform/clock.ts'
import type { Ending } from '../platform/expiry.ts'
import type { Logger } from '../platform/logger.ts'
import type { Meters } from '../platform/metrics.ts'
import { checkedKv, type Kv, openLevel } from '../store/records/api.ts'
import type { AppliedListener } from './decoded-entries.ts'
import type { EpochPort } from './epochs.ts'
import type { Outbox } from './outbox.ts'
import type { Intake, LedgerService, Pruner, Reader } from './service.ts'
import type { StepListener } from './steps.ts'
import type { OutsideWitnesses } from './witnesses.ts'

export type { Kv, SealedEvent }

export interface Kernel extends Sealer {
  /** Name of the node, and of the ledger. */
  readonly name: string
  readonly ledger: string
  /** The node's folder. */
  readonly dir: string
  /** Once the node is open, `now` is `LedgerService.now`, so that a wrong clock gets into no event. */
  readonly clock: Clock
  readonly logger: Logger
  readonly meters: Meters
  /** These ports work once the node is open. Features open before it, and may keep the kernel for later. */
  readonly intake: Intake
  readonly reader: Reader
  readonly follow: LedgerService['follow']
  readonly pruner: Pruner
  readonly epochs: EpochPort
  readonly outbox: Pick<Outbox, 'record' | 'size'>
  /**
   * Opens a store of a feature's own, in `folder` of the node's folder. Its writes do not wait for those of the ledger. The
   * feature closes it. Throws StoreError.
   */
  openStore(folder: string): Promise<Kv>
  /** Opens a key file of a feature's own, with the passphrase of the node's keys if it has one. Throws KeyFileError. */
  readonly openSigner: (path: string) => Promise<Signer>
  /**
   * Asks this feature of another node, which answers by `answerPeer`. Question and answer are short: 60 kB at most. Rejects
   * with a QatError if there is no answer in time.
   */
  readonly askPeer: AskPeer
  /** On an observer, which has no peers: calls a JSON-RPC method of each node that it may follow. Otherwise empty. */
  readonly sources: readonly CallSource[]
  readonly links: {
    /** Sets the source of link keys. Call it before the node is open. */
    keyBy(keys: LinkKeys): void
    /** Returns the open links. */
    sessions(): LinkSession[]
  }
  /** Sets who encrypts for this node. */
  sealBy(sealer: Sealer): void
  /** Sets the outside witnesses that cosign the node's certificates. Call it before the node is open. */
  witnessBy(witnesses: OutsideWitnesses): void
  /** Sets who is told about the steps of entries on this node. Call it before the node is open. */
  watchSteps(listener: StepListener): void
  /** Adds a listener for applied blocks, and returns a function that removes it. It works once the node is open. */
  onApplied(listener: AppliedListener): () => void
  /** Adds a listener that deletes what a feature has derived from pruned entries. */
  onPruned(listener: PruneListener): void
  /** The leaves whose content no caller may learn without a record of the read. A feature provides them by `sensitiveBy`. */
  sensitiveIndexes(): Promise<ReadonlySet<number>>
  sensitiveBy(indexes: () => Promise<ReadonlySet<number>>): void
  /** Adds a certificate of the node to those whose end its status and alerts announce. */
  warnOf(ending: () => Ending | undefined): void
  /** Adds the present problems of a feature to the node's status: each with its next step, and fit for every reader. */
  warnBy(warnings: () => readonly string[]): void
}

/**
 * Is told of each block that the pruner has looked at, and how many entries it has removed. The pruner waits for it, and
 * fails with it. After a crash it is told again, then with no entries.
 */
export type PruneListener = (height: number, entries: number) => Promise<void>

export type CallSource = (method: string, params: JsonObject) => Promise<Json>

export type AskPeer = (
  to: string,
  feature: string,
  question: Uint8Array,
  timeoutMs: number,
) => Promise<Uint8Array>

/**
 * Returns the event with its raw record in it, sealed for the readers that the admins have named: src/ledger/raw-record.ts.
 * Throws ServiceError if there are none, or if too few nodes keep the key now.
 * @param dataSubject by which the record can be erased
 */
export type SealRaw = (event: JsonObject, raw: string, dataSubject: string) => Promise<JsonObject>

/** Field encryption, which the vault provides. */
export interface Sealer {
  readonly sealRaw: SealRaw
  /**
   * Applies the node's rules. Rejects with `unavailable` if too few nodes keep the keys now.
   * @param sources patterns of those that the sender may submit to
   */
  readonly sealEvents: (
    events: readonly JsonObject[],
    sources?: readonly string[],
  ) => Promise<readonly SealedEvent[]>
  /** The rules in force. No digest of the clear text of a matching event may be recorded. */
  readonly sealRules: () => readonly SealRule[]
}

export type KernelBase = Pick<
  Kernel,
  'name' | 'ledger' | 'dir' | 'clock' | 'logger' | 'meters' | 'outbox' | 'openSigner'
>

type OpenNode = LedgerService & Pick<Kernel, 'epochs' | 'onApplied'>

/** The kernel that features get while the node opens. `bind` connects it to the node. */
export class OpeningKernel implements Kernel {
  /** The open stores of features, by their directory. */
  readonly stores = new Map<string, Kv>()
  readonly name: string
  readonly ledger: string
  readonly dir: string
  readonly clock: Clock
  readonly logger: Logger
  readonly meters: Meters
  readonly outbox: Pick<Outbox, 'record' | 'size'>
  readonly openSigner: Kernel['openSigner']
  linkKeys: LinkKeys
  sources: readonly CallSource[] = []
  witnesses: OutsideWitnesses | undefined
  steps: StepListener | undefined
  #sealer: Sealer | undefined
  #service: OpenNode | undefined
  #sessions: () => LinkSession[] = () => []
  #askPeer: AskPeer | undefined
  #sensitive: (() => Promise<ReadonlySet<number>>) | undefined
  readonly #pruneListeners: PruneListener[] = []
  readonly #warnings: (() => readonly string[])[] = []
  readonly #endings: (() => Ending | undefined)[] = []

  /** @param linkKeys the default, which a feature may replace */
  constructor(
    { name, ledger, dir, clock, logger, meters, outbox, openSigner }: KernelBase,
    linkKeys: LinkKeys,
  ) {
    this.name = name
    this.ledger = ledger
    this.dir = dir
    this.clock = { ...clock, now: () => this.#service?.now() ?? clock.now() }
    this.logger = logger
    this.meters = meters
    this.outbox = outbox
    this.openSigner = openSigner
    this.linkKeys = linkKeys
  }

  /** Connects the ports to the open node. */
  bind(service: OpenNode, sessions: () => LinkSession[], askPeer: AskPeer): void {
    this.#service = service
    this.#askPeer = askPeer
    this.#sessions = sessions
  }

  get #opened(): OpenNode {
    invariant(this.#service, 'The node is not open yet.')
    return this.#service
  }

  get intake(): Intake {
    return this.#opened
  }

  get reader(): Reader {
    return this.#opened
  }

  get epochs(): EpochPort {
    return this.#opened.epochs
  }

  get pruner(): Pruner {
    const service = this.#opened
    return {
      prune: async (height, rules) => {
        const pruned = await service.prune(height, rules)
        if (pruned) for (const listener of this.#pruneListeners) await listener(height, pruned.entries)
        return pruned
      },
      compact: (from, to) => service.compact(from, to),
    }
  }

  onApplied(listener: AppliedListener): () => void {
    return this.#opened.onApplied(listener)
  }

  onPruned(listener: PruneListener): void {
    this.#pruneListeners.push(listener)
  }

  async sensitiveIndexes(): Promise<ReadonlySet<number>> {
    return (await this.#sensitive?.()) ?? new Set()
  }

  sensitiveBy(indexes: () => Promise<ReadonlySet<number>>): void {
    this.#sensitive = indexes
  }

  get follow(): LedgerService['follow'] {
    const service = this.#opened
    return (options) => service.follow(options)
  }

  async openStore(folder: string): Promise<Kv> {
    const kv = checkedKv(await openLevel(join(this.dir, folder)))
    const close = () => {
      if (this.stores.get(folder) === opened) this.stores.delete(folder)
      return kv.close()
    }
    const opened = { ...kv, close }
    this.stores.set(folder, opened)
    return opened
  }

  readonly askPeer: AskPeer = (...question) => {
    invariant(this.#askPeer, 'The node is not open yet.')
    return this.#askPeer(...question)
  }

  readonly links = {
    keyBy: (keys: LinkKeys) => {
      this.linkKeys = keys
    },
    sessions: () => this.#sessions(),
  }

  readonly sealRaw: SealRaw = (...record) => {
    invariant(this.#sealer, 'This node has no erasure key store.')
    return this.#sealer.sealRaw(...record)
  }

  readonly sealEvents: Sealer['sealEvents'] = async (events, sources) =>
    this.#sealer?.sealEvents(events, sources) ?? events.map((event) => ({ event, isSealed: false }))

  readonly sealRules: Sealer['sealRules'] = () => this.#sealer?.sealRules() ?? []

  sealBy(sealer: Sealer): void {
    this.#sealer = sealer
  }

  witnessBy(witnesses: OutsideWitnesses): void {
    this.witnesses = witnesses
  }

  watchSteps(listener: StepListener): void {
    this.steps = listener
  }

  warnOf(ending: () => Ending | undefined): void {
    this.#endings.push(ending)
  }

  warnBy(warnings: () => readonly string[]): void {
    this.#warnings.push(warnings)
  }

  warnings(): string[] {
    return this.#warnings.flatMap((warnings) => warnings())
  }

  /** The certificates that end soon. */
  endings(): Ending[] {
    return this.#endings.map((ending) => ending()).filter((ending) => ending !== undefined)
  }
}
