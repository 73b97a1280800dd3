/**
 * A node's running part in the ledger: it orders entries with its peers through Raft, applies and cosigns blocks, and
 * pulls the ones that it missed. It has no socket, clock or disk of its own.
 *
 * A replica is never reconfigured. When the node's keys or its place in the membership change, or its disk was full,
 * `Lifecycle` halts it and opens another from the same store.
 */
import type { Role, SoftState } from '../../../consensus/types.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { ForeignEnvelope } from '../../../src/ledger/foreign-envelope.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { type Sender, ServiceError } from '../../kernel/service.ts'
import type { FrameKind, GossipAction, Topic } from '../../net/network.ts'
import { type BoundedLog, boundedLog } from '../../platform/bounded-log.ts'
import { sleep } from '../../platform/clock.ts'
import type { Recovering } from '../../store/ledger-store.ts'
import type { PublishedFinality } from '../finality/published.ts'
import type { ValidatorClocks } from '../finality/validator-clocks.ts'
import type { Announcements } from '../gossip/announcements.ts'
import type { EntryVerdict, Rejection } from '../intake/verdict.ts'
import { Resumption } from '../membership/resumption.ts'
import { isMember, type Standing } from '../membership/standing.ts'
import type { Announcement } from '../wire/announcement.ts'
import { blockListeners, finalityListeners } from './listeners.ts'
import { type Opened, Parts } from './parts.ts'
import type { ReplicaPorts } from './ports.ts'

const TICK_MS = 50
const SECOND_MS = 1_000
const ANNOUNCE_MS = 2_000
/** How often a node that has just started asks the others for its own signatures. */
const ASK_MS = 250
/** A leader that stops waits this long for its successor. */
const TRANSFER_MS = 1_000
const TRANSFER_POLL_MS = 20

export class Replica {
  readonly standing: Standing
  /** Set if the store may have forgotten signatures of this node. Then the node follows, and signs nothing. */
  readonly recovering: Recovering | undefined
  readonly #ports: ReplicaPorts
  readonly #parts: Parts
  readonly #roleLog: BoundedLog
  readonly #announcements: Announcements
  readonly #resumption: Resumption | undefined
  #leader: string | undefined
  #stopped = false
  #timers: readonly (() => void)[] = []

  /** @param roleLog for changes of role, of which more are logged than of other lines */
  constructor(ports: ReplicaPorts, roleLog: BoundedLog, opened: Opened) {
    this.#ports = ports
    this.#roleLog = roleLog
    this.recovering = opened.recovering
    this.standing = opened.standing
    this.#announcements = opened.announcements
    this.#parts = new Parts(ports, opened, {
      isStopped: () => this.#stopped,
      leader: () => this.#leader,
      onSoftState: (state) => this.#onSoftState(state),
    })
    this.#resumption =
      opened.recovering &&
      new Resumption({
        ...ports,
        mark: opened.recovering,
        announcements: opened.announcements,
        term: () => this.term,
        hasLeader: () => this.#leader !== undefined,
      })
    const { pipeline, certifier } = this.#parts
    pipeline.listeners = blockListeners(this.#parts, ports)
    certifier.finality.listeners = finalityListeners(this.#parts, ports, () => this.#stopped)
    ports.onDriver?.(this.#parts.driver)
  }

  // ---- its life

  /** Brings the pool, which is older than this replica, in line with the store. */
  async restorePool(): Promise<void> {
    const { pending, admission } = this.#parts
    await pending.removeRecorded()
    await pending.reload(admission)
  }

  start(): void {
    const { clock } = this.#ports
    const takesPart = isMember(this.standing)
    const timers = takesPart ? this.#memberTimers() : this.#outsideTimers()
    this.#timers = timers.map(([everyMs, run]) => clock.every(everyMs, run))
    this.#parts.published.askWitnesses()
    if (!takesPart) return
    void this.#beginSigning()
    this.#announce()
  }

  #outsideTimers(): Timer[] {
    const { following, forwarding } = this.#parts
    if (!following) return [[SECOND_MS, () => void this.#pullFromOutside()]]
    following.start()
    forwarding.setLeader('source')
    return [[SECOND_MS, () => this.#retryPending()]]
  }

  #memberTimers(): Timer[] {
    const { driver, stalls, patience, clockHandover, proposer } = this.#parts
    const timers: Timer[] = [
      [TICK_MS, () => driver.tick()],
      [ANNOUNCE_MS, () => this.#announce()],
      [ANNOUNCE_MS, () => stalls.check()],
      [ANNOUNCE_MS, () => this.#pullWithoutLeader()],
      [SECOND_MS, () => this.#retryPending()],
      [SECOND_MS, () => patience.check()],
      [SECOND_MS, () => clockHandover.check()],
      [SECOND_MS, () => this.#repeatCosignatures()],
      [SECOND_MS, () => proposer.kick()],
    ]
    if (!this.recovering) timers.push([ASK_MS, () => void this.#beginSigning()])
    // Its keys may be replaced. Then it hears nothing more, and has to ask.
    else timers.push([SECOND_MS, () => void this.#parts.puller.pullFinal()])
    if (this.#resumption) timers.push([SECOND_MS, () => void this.#resume()])
    return timers
  }

  #retryPending(): void {
    const { pending, admission, forwarding } = this.#parts
    void pending.readmit(admission)
    forwarding.resend()
  }

  /** The members that this node knows may be so old that it can verify no leader. Then it pulls the changes since. */
  #pullWithoutLeader(): void {
    if (this.#leader === undefined) void this.#parts.puller.pullFinal()
  }

  /** A round may have lost a message. It is repeated, so that everything becomes final in an idle cluster, too. */
  #repeatCosignatures(): void {
    const { driver, certifier } = this.#parts
    if (driver.raft.role === 'leader' || certifier.boundaryDue) certifier.startRound()
    else certifier.repeat()
  }

  /** Before it signs anything, a node asks the others whether its store has forgotten a signature. */
  async #beginSigning(): Promise<void> {
    const { driver, certifier, ownSignatures } = this.#parts
    if (this.#stopped || this.recovering || !driver.raft.listening) return
    const found = await ownSignatures.ask().catch((error: unknown) => {
      // The disk cannot be read.
      if (!this.#stopped) this.#ports.onFatal(error)
      return 'open' as const
    })
    if (this.#stopped || found === 'open') return
    if (found === 'forgotten') {
      this.onForgotten(this.#ports.store.tip.size)
      return
    }
    driver.allowSigning()
    certifier.allowSigning()
  }

  async #resume(): Promise<void> {
    const signed = await this.#resumption?.attempt()
    if (signed && !this.#stopped) this.#ports.onResumed(signed)
  }

  async #pullFromOutside(): Promise<void> {
    const peer = await this.#parts.puller.pullFinal()
    const { name, store } = this.#ports
    const { nodeByName } = store.members.newest
    const isAlone = nodeByName.size === 1 && nodeByName.has(name)
    if ((peer !== undefined || isAlone) && !this.#stopped) this.#ports.onLeftOut(peer)
  }

  #announce(): void {
    const { metrics, network, logger, clock } = this.#ports
    metrics.peers.set(network.peers().length)
    boundedLog(logger, clock.elapsed).flush()
    this.#roleLog.flush()
    // An announcement is signed, too.
    if (!this.recovering) void this.#parts.gossip.announce()
  }

  /** Hands leadership over if it can. Resolves when all writes have ended. */
  async stop(): Promise<void> {
    const { driver } = this.#parts
    if (!this.#stopped && driver.transfer().ok) {
      for (let waitedMs = 0; waitedMs < TRANSFER_MS; waitedMs += TRANSFER_POLL_MS) {
        if (driver.raft.role !== 'leader') break
        await sleep(this.#ports.clock, TRANSFER_POLL_MS)
      }
    }
    this.halt()
    await this.ended()
    await this.#ports.evidence.idle()
  }

  /** From now on it signs, sends and starts nothing. It still answers requests from the disk. */
  halt(): void {
    const { puller, following, unknownBase, certifier, published, publisher, forwarding } = this.#parts
    this.#stopped = true
    for (const cancel of this.#timers) cancel()
    puller.stop()
    following?.stop()
    unknownBase.stop()
    certifier.stop()
    published.stop()
    publisher.stop()
    forwarding.setLeader(undefined)
  }

  /** Resolves when all writes have ended. Call `halt` before. */
  async ended(): Promise<void> {
    const { driver, certifier, published } = this.#parts
    await driver.stop()
    await certifier.idle()
    await published.idle()
  }

  // ---- what others may know of it

  /** In force above the newest certificate. It decides who may connect, and what this node is. */
  get membership(): Membership {
    return this.#parts.membership
  }

  /** What clients are told is final. */
  get finality(): Pick<PublishedFinality, 'size' | 'note' | 'sequence' | 'policyAt' | 'needsWitnesses'> {
    return this.#parts.published
  }

  get finalSize(): number {
    return this.#parts.published.size
  }

  get clocks(): Pick<ValidatorClocks, 'now' | 'sealTime' | 'latest'> {
    return this.#parts.clocks
  }

  /** Whether this is a validator whose store is known to have all its signatures. */
  get maySign(): boolean {
    const { listening } = this.#parts.driver.raft
    return this.standing === 'validator' && !this.#stopped && !this.recovering && !listening
  }

  get term(): number {
    return this.#parts.driver.raft.term
  }

  get role(): Role {
    return this.#parts.driver.raft.role
  }

  /** The leader as far as this node knows. */
  get leader(): string | undefined {
    return this.#leader
  }

  /** Why nothing is ordered or becomes final, in a sentence for the operator. */
  get stall(): { readonly note: string | undefined; readonly isStalled: boolean } {
    const { note, isStalled } = this.#parts.stalls
    const missing = this.#ports.witnesses?.note
    // Without certificates there is nothing that a witness could cosign.
    return isStalled || missing === undefined ? { note, isStalled } : { note: missing, isStalled: true }
  }

  /** What a marked node waits for before it goes on with its keys. Undefined if it needs new ones, or is not marked. */
  get resumptionNote(): string | undefined {
    return this.#resumption?.note
  }

  /** On an observer: the node that it follows, or undefined while none answers. */
  get source(): string | undefined {
    return this.#parts.following?.source
  }

  /** Whether this is an observer that still fetches what was final when it began to follow its source. */
  get isBehind(): boolean {
    return this.#parts.following?.isBehind ?? false
  }

  /** On an observer: see Following.aliveMs. */
  get aliveMs(): number | undefined {
    return this.#parts.following?.aliveMs
  }

  /** The newest announcement of each other node. */
  announcements(): { readonly said: Announcement; readonly ageMs: number }[] {
    return this.#announcements.all()
  }

  /** See Timeliness. */
  refusedLateMs(leader: string): number | undefined {
    return this.#parts.timeliness.refusedLateMs(leader)
  }

  /** Resolves when this node has applied all that was committed before the call. Throws ServiceError unavailable. */
  async barrier(timeoutMs: number): Promise<void> {
    if (this.standing === 'observer') throw new ServiceError('unavailable', NO_BARRIER)
    return this.#parts.readIndex.barrier(timeoutMs)
  }

  // ---- entries of this node's clients

  /** The key ids of an envelope's signatures, see LedgerService. */
  signers(envelope: ForeignEnvelope, sender?: Sender): Promise<string[]> {
    return this.#parts.admission.signers(envelope, sender)
  }

  /**
   * Admits an entry, and proposes it or sends it to the leader. Throws ServiceError overloaded.
   * @param keep puts it on disk first, so that it may be acknowledged as pending
   */
  async submit(entry: Entry, keep: boolean, sender?: Sender): Promise<EntryVerdict> {
    const { admission, pending, driver, proposer, forwarding } = this.#parts
    const { metrics, pool, clock } = this.#ports
    const startMs = clock.elapsed()
    const verdict = await admission.admit(entry, false, sender)
    if (verdict.outcome === 'admitted') metrics.steps?.admitted(entry, startMs)
    if (keep) await pending.keep(entry.id)
    if (verdict.outcome === 'admitted') {
      metrics.pending.set(pool.size)
      if (driver.raft.role === 'leader') proposer.kick()
      else forwarding.add(entry)
    }
    return verdict
  }

  /** What speaks against an entry that has no signature yet. */
  judge(entry: Entry): Promise<Rejection | undefined> {
    return this.#parts.admission.judge(entry)
  }

  /** Puts an entry of the pool on disk. After that it may be acknowledged as pending. */
  keep(id: string): Promise<void> {
    return this.#parts.pending.keep(id)
  }

  // ---- what happens to it

  #onSoftState({ role, leader }: SoftState): void {
    const { name, metrics, clock } = this.#ports
    const { driver, forwarding, patience, proposer } = this.#parts
    const { term } = driver.raft
    // An observer knows no leader. It gets blocks of many terms all the same.
    if (this.standing === 'observer') return
    this.#leader = leader
    metrics.isLeader.set(role === 'leader' ? 1 : 0)
    metrics.term.set(term)
    this.#roleLog.info({ role, leader, term }, 'role changed')
    const other = leader === name ? undefined : leader
    forwarding.setLeader(other)
    patience.setLeader(other)
    // A new leader opens its term with a block. It can do so as soon as this call has returned to Raft.
    if (role === 'leader') clock.soon(() => proposer.kick())
    // The new leader needs to know the others' clocks.
    else if (leader !== undefined && !this.#stopped) this.#announce()
  }

  /** Another node holds a signature of this one that the store does not have. */
  onForgotten(size: number): void {
    const { store, logger, onForgotten } = this.#ports
    if (this.#stopped) return
    this.halt()
    logger.error(
      { size, ours: store.tip.size },
      'the others hold a signature of this node that its store has forgotten: an old copy of the store ' +
        'was restored. The node signs nothing more under its keys, and needs new ones',
    )
    onForgotten()
  }

  // ---- what other nodes send

  frame(from: string, kind: FrameKind, bytes: Uint8Array): void {
    this.#parts.inbox.frame(from, kind, bytes)
  }

  request(from: string, bytes: Uint8Array, peerId: string): Promise<Uint8Array> {
    return this.#parts.inbox.request(from, bytes, peerId)
  }

  async gossip(from: string, topic: Topic, bytes: Uint8Array): Promise<GossipAction> {
    return this.#stopped ? 'ignore' : this.#parts.inbox.gossip(from, topic, bytes)
  }

  disconnected(peer: string): void {
    this.#parts.driver.lostLink(peer)
  }
}

const NO_BARRIER =
  'This node is an observer, and cannot know what was ordered a moment ago. Ask a validator, or leave out "linearizable".'

/** An interval in ms, and what is done then. */
type Timer = readonly [everyMs: number, run: () => void]
