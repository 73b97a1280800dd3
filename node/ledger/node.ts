/**
 * A running node as its callers see it (`LedgerService`). It connects submissions, questions and followers with the
 * present replica.
 */

import { randomBytes } from 'node:crypto'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorMessage } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { evidenceEvent } from '../../src/ledger/evidence-event.ts'
import type { ForeignEnvelope } from '../../src/ledger/foreign-envelope.ts'
import { GROUP_RULES } from '../../src/ledger/rules.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { TILE_WIDTH, type TileId } from '../../src/merkle/tiles.ts'
import type { EntryQuery, QueryPage, ValuePage, ValueQuery } from '../api/queries.ts'
import type { BlockView, BundleFiles, CheckpointView, EntryView, Submission } from '../api/results.ts'
import type { Stage } from '../api/stages.ts'
import { type AppliedListener, decodedBlock } from '../kernel/decoded-entries.ts'
import { Feed } from '../kernel/feed.ts'
import type { Outbox } from '../kernel/outbox.ts'
import {
  type EventAnswer,
  type EventVerdict,
  type FollowOptions,
  type LedgerService,
  type LedgerView,
  type OnRead,
  type Principal,
  type Progress,
  type PruneRules,
  type Sender,
  ServiceError,
} from '../kernel/service.ts'
import type { StepListener } from '../kernel/steps.ts'
import { boundedLog } from '../platform/bounded-log.ts'
import { nextTurn } from '../platform/clock.ts'
import type { Meters } from '../platform/metrics.ts'
import type { AppliedBlock, Pruned } from '../store/ledger-store.ts'
import { Epochs } from './epochs/epochs.ts'
import { checkEvents } from './event-check.ts'
import { type Accusation, EvidenceCollector, type EvidencePorts } from './evidence/evidence.ts'
import { answerFor, eventsOfGateway, stampEvent } from './intake/gateway.ts'
import { Pool } from './intake/pool.ts'
import { Waiters } from './intake/waiters.ts'
import { Lifecycle } from './lifecycle.ts'
import { gatewayNote } from './membership/gateway-note.ts'
import { MembershipWatch, type MembershipWatchPorts } from './membership-watch.ts'
import { clusterMeters } from './meters/cluster-meters.ts'
import { type LedgerMeters, ledgerMeters } from './meters/meters.ts'
import { LedgerReader } from './reading/reader.ts'
import { sharedReads } from './reading/shared-reads.ts'
import { openReplica } from './replica/open.ts'
import type { ReplicaPorts } from './replica/ports.ts'
import type { Replica } from './replica/replica.ts'
import { Submissions } from './submissions.ts'
import { answerFrom } from './sync/answer.ts'
import { Observers } from './sync/observers.ts'
import { View, type ViewPorts } from './view.ts'
import { encodeRequest, isBriefRequest } from './wire/requests.ts'

/** Limit for the blocks of one answer to a client. The first block is sent even if it alone is larger. */
const SYNC_BYTES_MAX = 1_048_576

/** Ports of the replica that the node itself provides. */
type Provided =
  | 'metrics'
  | 'nodeSigner'
  | 'pool'
  | 'evidence'
  | 'onOrdered'
  | 'onFinal'
  | 'onRejected'
  | 'onBroken'
  | 'onMembership'
  | 'onLeftOut'
  | 'onForgotten'
  | 'onResumed'

export interface LedgerNodePorts extends Omit<ReplicaPorts, Provided>, MembershipWatchPorts {
  /** Signs for clients that have a token and no key. */
  readonly gateway: Signer
  /** For the salts of event leaves. A simulator replaces the system's generator. */
  readonly randomBytes?: (length: number) => Uint8Array
  /** Where the ledger declares its metrics. */
  readonly meters: Meters
  /** Evidence from earlier runs, and what stores new evidence. */
  readonly knownEvidence: EvidencePorts['known']
  readonly onEvidence: EvidencePorts['onEvidence']
  /** Records events of this node in the ledger. */
  readonly outbox: Pick<Outbox, 'record' | 'size'>
  readonly endings?: ViewPorts['endings']
  readonly warnings?: ViewPorts['warnings']
  readonly scrubbed?: ViewPorts['scrubbed']
  readonly archiveStart?: ViewPorts['archiveStart']
  /** Is told about the steps of entries, to trace them. */
  readonly steps?: StepListener | undefined
}

export class LedgerNode implements LedgerService {
  readonly epochs: Epochs
  readonly #ports: LedgerNodePorts
  readonly #metrics: LedgerMeters
  readonly #pool = new Pool()
  readonly #waiters: Waiters
  readonly #observers: Observers
  readonly #lifecycle: Lifecycle<Replica>
  readonly #members: MembershipWatch
  readonly #submissions: Submissions
  readonly #view: View
  readonly #feed: Feed
  readonly #appliedListeners = new Set<AppliedListener>()
  #reader!: LedgerReader
  #evidence!: EvidenceCollector
  /** Those of the present replica. Evidence may be found before the first one is open. */
  #clocks: Replica['clocks'] | undefined

  private constructor(ports: LedgerNodePorts) {
    this.#ports = ports
    const { store, clock, logger, onFatal } = ports
    const metrics = ledgerMeters(ports.meters, ports.steps)
    this.#metrics = metrics
    const pool = this.#pool
    const waiters = new Waiters(clock)
    const lifecycle = new Lifecycle({ store, clock, logger, open: () => this.#openReplica(), onFatal })
    const reader = () => this.#reader
    this.#waiters = waiters
    this.#observers = new Observers(clock, () => this.replica.finalSize)
    this.#lifecycle = lifecycle
    this.#members = new MembershipWatch(ports, lifecycle)
    this.#submissions = new Submissions({
      gateway: ports.gateway,
      hasGroups: () => store.members.newest.rules >= GROUP_RULES,
      randomBytes: ports.randomBytes ?? randomBytes,
      replacesGateway: () => this.#members.replacesGateway(),
      gatewayNote: () => gatewayNote(store.members.newest, ports),
      pool,
      waiters,
      lifecycle,
      reader,
      clock,
      metrics,
      logger,
    })
    const finalSize = () => Math.min(lifecycle.replica.finalSize, store.tip.size)
    this.epochs = new Epochs({
      ...ports,
      reader,
      finalSize,
      suite: ports.suites.ordinary,
      maySign: () => lifecycle.replica.maySign,
      submit: (...given) => this.submit(...given),
    })
    this.#view = new View({
      ...ports,
      epochs: this.epochs.leaves,
      pool,
      lifecycle,
      members: this.#members,
      evidence: () => this.#evidence,
      reader,
    })
    clusterMeters(ports.meters, () => this.#view.cluster)
    this.#feed = new Feed({
      get size() {
        return store.tip.size
      },
      get finalSize() {
        return finalSize()
      },
      firstOfType: (...given) => reader().firstOfType(...given),
      ...sharedReads({ reader, finalSize, clock }),
    })
  }

  static async open(ports: LedgerNodePorts): Promise<LedgerNode> {
    const node = new LedgerNode(ports)
    const { store, suites, logger, clock, knownEvidence } = ports
    node.#evidence = await EvidenceCollector.open({
      store,
      suite: suites.ordinary,
      logger: boundedLog(logger, clock.elapsed),
      elapsed: clock.elapsed,
      known: knownEvidence,
      onEvidence: async (accusation) => {
        node.#report(accusation)
        await ports.onEvidence(accusation)
      },
    })
    await node.#lifecycle.open()
    return node
  }

  async #openReplica(): Promise<Replica> {
    const { store, keyRing } = this.#ports
    const members = this.#members
    const replica = await openReplica({
      ...this.#ports,
      metrics: this.#metrics,
      nodeSigner: (key) => keyRing.nodeSigner(key),
      pool: this.#pool,
      evidence: this.#evidence,
      onOrdered: (blocks) => this.#onOrdered(blocks),
      onFinal: (size) => this.#onFinal(size),
      onRejected: (...given) => this.#submissions.rejected(...given),
      onBroken: (entry) => this.#recordEach(entry),
      onMembership: (membership) => members.changed(membership),
      onLeftOut: (peer) => void members.leftOut(peer),
      onForgotten: () => members.forgotten(),
      onResumed: (signed) => members.resumed(signed),
      onFatal: (error) => this.#lifecycle.failed(error),
    })
    this.#clocks = replica.clocks
    this.#reader = new LedgerReader(store, replica.finality)
    // On a quiet ledger, it may take hours until the next block sets them.
    this.#metrics.height.set(store.tip.height)
    this.#metrics.treeSize.set(store.tip.size)
    this.#metrics.finalSize.set(replica.finalSize)
    await members.opened(replica)
    return replica
  }

  /** The present replica. */
  get replica(): Replica {
    return this.#lifecycle.replica
  }

  now(): number {
    return (this.#clocks ?? this.#ports.clock).now()
  }

  async start(): Promise<void> {
    const { network } = this.#ports
    await network.start({
      frame: (from, kind, bytes) => this.replica.frame(from, kind, bytes),
      request: (from, bytes, peerId) => this.replica.request(from, bytes, peerId),
      isBrief: isBriefRequest,
      gossip: (from, topic, bytes) => this.replica.gossip(from, topic, bytes),
      connected: () => this.#metrics.peers.set(network.peers().length),
      disconnected: (peer) => this.replica.disconnected(peer),
    })
    this.#lifecycle.start()
    for (const accusation of this.#evidence.accusations) this.#report(accusation)
  }

  /** Takes the node out of the ledger while `work` runs, which may add blocks to the store. See `Lifecycle.hold`. */
  async hold(...given: Parameters<Lifecycle<Replica>['hold']>): Promise<void> {
    await this.#lifecycle.hold(...given)
    this.#onFinal(this.replica.finalSize)
  }

  async stop(): Promise<void> {
    this.#waiters.releaseAll()
    this.#observers.final(Number.POSITIVE_INFINITY)
    await this.#lifecycle.stop()
    await this.#ports.network.stop()
  }

  // ---- what happens in the replica

  #onOrdered(blocks: readonly AppliedBlock[]): void {
    for (const { block, entries } of blocks) {
      const { firstIndex, height } = block.seal
      for (const [i, { id }] of entries.entries())
        this.#submissions.ordered(id, { index: firstIndex + i, height })
      this.#feed.applied(height, entries)
      this.epochs.applied({ block, entries })
      if (this.#appliedListeners.size === 0) continue
      const decoded = decodedBlock(block, entries, this.#ports.store.members.at(firstIndex + 1))
      for (const listener of this.#appliedListeners) listener(decoded)
    }
    this.#feed.moved()
    this.epochs.moved()
  }

  #onFinal(size: number): void {
    this.#waiters.final(size)
    this.#observers.final(size)
    this.#feed.moved()
    this.epochs.moved()
  }

  /** Records evidence in the ledger. Every node that has found it does so, so that a single one cannot hide it. */
  #report({ evidence, accused }: Accusation): void {
    const { name, store, logger, outbox } = this.#ports
    const { ledger } = store.genesis.parameters
    const event = evidenceEvent(evidence, { reporter: name, accused, ledger, now: this.now() })
    outbox.record(event).catch((error: unknown) => {
      logger.error(
        { accused, error: errorMessage(error) },
        'an equivocation proof is not recorded until the next start',
      )
    })
  }

  /**
   * An entry of the gateway was acknowledged, and cannot be recorded as it is. So its events are recorded one by one, and with
   * the next key if this one was replaced.
   */
  async #recordEach(entry: Entry): Promise<void> {
    const { name, store, outbox } = this.#ports
    await Promise.all(eventsOfGateway(name, store.members, entry).map((event) => outbox.record(event)))
  }

  // ---- submissions

  submit(entry: Entry, stage: Stage, timeoutMs: number, sender?: Sender): Promise<Submission> {
    return this.#submissions.submit(entry, stage, timeoutMs, sender)
  }

  signers(envelope: ForeignEnvelope, sender?: Sender): Promise<string[]> {
    return this.#submissions.signers(envelope, sender)
  }

  submitEvents(
    events: readonly JsonObject[],
    principal: Principal,
    stage: Stage,
    timeoutMs: number,
    sender: Sender = { name: `token ${principal.name}`, known: true },
  ): Promise<readonly EventAnswer[]> {
    const { ledger } = this.#ports.store.state.parameters
    const now = this.#gatewayTime()
    const submit = async (event: JsonObject) =>
      this.#submissions.submitEvent(stampEvent(event, principal, ledger, now), stage, timeoutMs, sender)
    return Promise.all(events.map((event) => answerFor(() => submit(event))))
  }

  checkEvents(events: readonly JsonObject[], principal: Principal): Promise<readonly EventVerdict[]> {
    const { store, gateway } = this.#ports
    const { ledger } = store.state.parameters
    return checkEvents(events, principal, {
      gateway,
      ledger,
      now: this.#gatewayTime(),
      replica: this.replica,
    })
  }

  /** Where the clocks are split, an event gets the time that its block would get. */
  #gatewayTime(): number {
    return this.replica.clocks.sealTime() ?? this.now()
  }

  submission(id: string, stage: Stage, timeoutMs: number): Promise<Submission> {
    return this.#submissions.reach(id, stage, timeoutMs)
  }

  // ---- old entries

  async prune(height: number, rules: PruneRules): Promise<Pruned | undefined> {
    const { until, isDue, decision, onCertifiedLater } = rules
    const { store, clock } = this.#ports
    const facts = await store.chain.facts(height)
    // Files of the log that are not full are for readers who have just been here. The tip is the base of the next block.
    const fullTiles = TILE_WIDTH * Math.floor(this.replica.finality.size / TILE_WIDTH)
    if (!facts || facts.time > until || facts.size > fullTiles || height === store.tip.height)
      return undefined
    // The leader chooses the time of a seal, and may have dated it back.
    const certifiedMs = await store.certificates.certifiedAt(facts.size)
    if (certifiedMs === undefined) return undefined
    if (certifiedMs > until) return void onCertifiedLater?.(facts.time, certifiedMs)
    if (await this.epochs.leaves.isAwaited(facts)) {
      throw new ServiceError('not-final', `Pruning waits for the epoch leaf that covers block ${height}.`, {
        height,
      })
    }
    return store.pruning.prune({
      height,
      isDue: (entry) => isDue(entry, Math.max(facts.time, certifiedMs)),
      why: { prunedAt: this.now(), decision },
      pause: () => nextTurn(clock),
    })
  }

  compact(fromHeight: number, toHeight: number): Promise<void> {
    return this.#ports.store.pruning.compact(fromHeight, toHeight)
  }

  // ---- questions

  barrier(timeoutMs: number): Promise<void> {
    return this.replica.barrier(timeoutMs)
  }

  async entry(by: { readonly id: string } | { readonly index: number }): Promise<EntryView> {
    if ('index' in by) return this.#reader.entryAt(by.index)
    const index = await this.#reader.indexOf(by.id)
    if (index !== undefined) return this.#reader.entryAt(index)
    const pending = this.#pool.leaf(by.id)
    if (!pending) throw this.#submissions.notFound(by.id)
    return {
      id: by.id,
      status: 'pending',
      entry: JSON.parse(new TextDecoder().decode(pending.bytes)) as JsonObject,
    }
  }

  query(query: EntryQuery, onRead: OnRead): Promise<QueryPage> {
    return this.#reader.query(query, onRead)
  }

  values(query: ValueQuery, onRead: OnRead): Promise<ValuePage> {
    return this.#reader.values(query, onRead)
  }

  block(height: number, onRead: OnRead): Promise<BlockView> {
    return this.#reader.block(height, onRead)
  }

  checkpoint(): Promise<CheckpointView> {
    return this.#reader.checkpoint()
  }

  inclusion(index: number, size: number): Promise<readonly string[]> {
    return this.#reader.inclusion(index, size)
  }

  consistency(from: number, to: number): Promise<readonly string[]> {
    return this.#reader.consistency(from, to)
  }

  bundle(id: string, since?: number): Promise<BundleFiles> {
    return this.#reader.bundle(id, since)
  }

  policyUpdates(since: number, max?: number): Promise<Uint8Array> {
    return this.#reader.policyUpdates(since, max)
  }

  pruningProof(): Promise<Uint8Array | undefined> {
    return this.#reader.pruningProof()
  }

  minimumIndex(): number {
    return this.#reader.minimumIndex()
  }

  tile(tile: TileId, onRead: OnRead): Promise<Uint8Array> {
    return this.#reader.tile(tile, onRead)
  }

  async finalBeyond(size: number, timeoutMs: number, observer: string, sender?: Sender): Promise<Progress> {
    const final = await this.#observers.wait(size, timeoutMs, observer, sender)
    const { aliveMs } = this.#view
    return { size: final, ...(aliveMs !== undefined && { aliveMs }) }
  }

  async sync(from: number): Promise<Uint8Array> {
    const { store } = this.#ports
    return encodeSyncAnswer(await answerFrom(store, this.replica.finality.note, from, SYNC_BYTES_MAX))
  }

  follow(options: FollowOptions): ReturnType<Feed['follow']> {
    return this.#feed.follow(options)
  }

  onApplied(listener: AppliedListener): () => void {
    this.#appliedListeners.add(listener)
    return () => void this.#appliedListeners.delete(listener)
  }

  /** Asks the same feature of another member. Rejects with NetworkError. */
  askFeature(to: string, feature: string, question: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.#ports.network.request(to, encodeRequest({ kind: 'feature', feature, question }), timeoutMs)
  }

  view(): LedgerView {
    return this.#view
  }
}
