/**
 * Creates the parts of a replica and connects them. Many refer to each other, so they reach one another through `this`
 * when they are called, never while they are created.
 */
import { Driver } from '../../../consensus/driver.ts'
import type { Raft } from '../../../consensus/raft.ts'
import type { BlockRef, HardState, SoftState } from '../../../consensus/types.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { FRAME } from '../../net/network.ts'
import type { LedgerStore, Recovering } from '../../store/ledger-store.ts'
import { OwnSignatures } from '../evidence/own-signatures.ts'
import type { Certifier } from '../finality/certifier.ts'
import type { PublishedFinality } from '../finality/published.ts'
import type { ValidatorClocks } from '../finality/validator-clocks.ts'
import type { Announcements } from '../gossip/announcements.ts'
import { Gossip } from '../gossip/gossip.ts'
import { Publisher } from '../gossip/publisher.ts'
import { Admission } from '../intake/admission.ts'
import { Forwarding } from '../intake/forwarding.ts'
import { PeerEntries } from '../intake/peer-entries.ts'
import { PendingEntries } from '../intake/pending-entries.ts'
import { mayPromote } from '../membership/caught-up.ts'
import { isMember, type Standing } from '../membership/standing.ts'
import { BlockPipeline } from '../ordering/block-pipeline.ts'
import { ClockHandover } from '../ordering/clock-handover.ts'
import { Patience } from '../ordering/patience.ts'
import { Proposer } from '../ordering/proposer.ts'
import { ReadIndex } from '../ordering/read-index.ts'
import { Signing } from '../ordering/signing.ts'
import { StallDetector } from '../ordering/stall-detector.ts'
import { Statements } from '../ordering/statements.ts'
import { Timeliness } from '../ordering/timeliness.ts'
import type { Unapplied } from '../ordering/unapplied.ts'
import { Following } from '../sync/following.ts'
import { Puller } from '../sync/puller.ts'
import { UnknownBase } from '../sync/unknown-base.ts'
import { broadcastEncoder } from '../wire/broadcast-encoder.ts'
import { Inbox } from './inbox.ts'
import type { ReplicaPorts } from './ports.ts'

/** What a replica reads from the disk when it opens. */
export interface Opened {
  readonly raft: Raft
  readonly hardState: HardState
  readonly unapplied: Unapplied
  readonly certifier: Certifier
  readonly published: PublishedFinality
  /** Height of the last block in the log. */
  readonly logEnd: number
  /** Whether the store held a block when it was opened. */
  readonly held: (block: BlockRef) => Promise<boolean>
  readonly standing: Standing
  /** Set if the store may have forgotten signatures of this node. */
  readonly recovering: Recovering | undefined
  readonly announcements: Announcements
  readonly clocks: ValidatorClocks
}

/** What the parts need to know of their replica, and tell it. */
export interface Owner {
  readonly isStopped: () => boolean
  readonly leader: () => string | undefined
  readonly onSoftState: (state: SoftState) => void
}

export class Parts {
  readonly certifier: Certifier
  readonly published: PublishedFinality
  readonly timeliness: Timeliness
  readonly pipeline: BlockPipeline
  readonly driver: Driver
  readonly pending: PendingEntries
  readonly admission: Admission
  readonly forwarding: Forwarding
  readonly patience: Patience
  readonly clockHandover: ClockHandover
  readonly proposer: Proposer
  readonly puller: Puller
  /** Only on an observer. */
  readonly following: Following | undefined
  readonly unknownBase: UnknownBase
  readonly publisher: Publisher
  readonly gossip: Gossip
  readonly clocks: ValidatorClocks
  readonly readIndex: ReadIndex
  readonly stalls: StallDetector
  readonly ownSignatures: OwnSignatures
  readonly inbox: Inbox
  readonly #store: LedgerStore

  constructor(ports: ReplicaPorts, opened: Opened, owner: Owner) {
    const { name, store, pool, network, clock, nodeKey, suites, evidence, logger, metrics, onFatal } = ports
    const { certifier, unapplied, standing, announcements, clocks } = opened
    const { leader } = owner
    const configuration = () => this.driver.raft.configuration
    const others = () => configuration().voters.filter((voter) => voter !== name)
    const propose = () => this.proposer.kick()
    const signing = new Signing({ clock, logger, isStopped: owner.isStopped })

    this.#store = store
    this.certifier = certifier
    this.clocks = clocks
    this.published = opened.published
    this.pending = new PendingEntries(ports)
    const skewMs = store.genesis.parameters.limits.clockSkewMs
    this.timeliness = new Timeliness({ raft: opened.raft, unapplied, clocks, clock, skewMs, logger })
    this.pipeline = new BlockPipeline(opened.logEnd, {
      ...ports,
      unapplied,
      certifier,
      clocks,
      timeliness: this.timeliness,
      pending: this.pending,
    })
    this.driver = this.#openDriver(ports, opened, owner, signing)
    this.admission = new Admission(
      store,
      pool,
      suites.ordinary,
      (learner) => mayPromote(this.driver, learner),
      () => clocks.now(),
      ports.rules,
    )
    this.patience = new Patience({
      pool,
      clock,
      size: () => store.tip.size,
      finalSize: () => certifier.size,
      network,
      others,
      complain: () => {
        logger.warn(
          { leader: leader() },
          'the leader is too slow, or does not sign checkpoints: this node asks for a new leader',
        )
        this.driver.complain()
      },
    })
    this.clockHandover = new ClockHandover({ driver: this.driver, clocks, clock, logger })
    this.proposer = new Proposer({
      name,
      keyid: keyId(nodeKey.publicKey),
      signer: nodeKey,
      signing,
      driver: this.driver,
      pool,
      unapplied,
      store,
      clock,
      sealTime: () => clocks.sealTime(),
      isSettled: () => store.members.boundaryAbove(certifier.size) === undefined,
      reject: (entry, rejection) => this.pending.drop(entry, rejection),
      rules: ports.rules,
      onFatal: (error) => {
        // A block under construction may not fit what the next replica has applied.
        if (!owner.isStopped()) onFatal(error)
      },
    })
    this.puller = new Puller({
      name,
      network,
      sources: ports.sources,
      suite: suites.past,
      driver: this.driver,
      store,
      unapplied,
      certifier,
      evidence,
      clock,
      logger,
      outside: !isMember(standing),
      onFatal,
    })
    this.following = ports.sources && new Following({ ...ports, sources: ports.sources, puller: this.puller })
    this.forwarding = new Forwarding(pool, this.following ?? network, clock)
    this.unknownBase = new UnknownBase({ store, unapplied, network, clock, onFatal })
    this.publisher = new Publisher(network, clock, () => {
      const linked = [name, ...network.peers()]
      return [...this.membership.nodeByName.keys()].every((member) => linked.includes(member))
    })
    this.gossip = new Gossip({
      name,
      store,
      network,
      publisher: this.publisher,
      clock,
      suite: suites.ordinary,
      nodeKey,
      driver: this.driver,
      certifier,
      evidence,
      puller: this.puller,
      pool,
      announcements,
      logger,
      // A new leader may have waited for the others' clocks.
      onAnnouncement: () => this.proposer.kickIfNew(),
    })
    this.readIndex = new ReadIndex({
      name,
      driver: this.driver,
      network,
      clock,
      leader,
      height: () => store.tip.height,
    })
    this.stalls = new StallDetector({
      name,
      certifier,
      network,
      clock,
      logger,
      leader,
      configuration,
      clocks,
      signing,
    })
    this.ownSignatures = new OwnSignatures({
      ledger: store.genesis.parameters.ledger,
      key: nodeKey.publicKey,
      suite: suites.urgent,
      hardState: opened.hardState,
      holds: opened.held,
      cosignedBeyond: (note) => certifier.cosignedBeyond(note),
      quorum: () => ({ others: others(), count: configuration().quorum }),
      request: (to, bytes, timeoutMs) => network.request(to, bytes, timeoutMs),
    })
    const peerEntries = new PeerEntries({
      clock,
      pool,
      store,
      network,
      admission: this.admission,
      pending: this.pending,
      forwarding: this.forwarding,
      isLeader: () => this.isLeader,
      leader,
      propose,
    })
    this.inbox = new Inbox({
      store,
      network,
      evidence,
      driver: this.driver,
      unapplied,
      certifier,
      gossip: this.gossip,
      logger,
      metrics,
      peerEntries,
      onQuestion: ports.onQuestion,
      membership: () => this.membership,
      takesFrames: () => !owner.isStopped() && isMember(standing),
    })
  }

  get isLeader(): boolean {
    return this.driver.raft.role === 'leader'
  }

  /** In force above the newest certificate. */
  get membership(): Membership {
    return this.#store.members.at(this.certifier.size + 1)
  }

  #openDriver(ports: ReplicaPorts, opened: Opened, owner: Owner, signing: Signing): Driver {
    const { network, logger, onFatal } = ports
    const { raft, unapplied, certifier } = opened
    unapplied.setTail(() => raft.tail.hash)
    const statements = new Statements({
      ...ports,
      signing,
      timeliness: this.timeliness,
      unapplied,
      finality: certifier.finality,
      suite: ports.suites.urgent,
      term: () => raft.term,
      tail: () => raft.tail.hash,
    })
    const encode = broadcastEncoder()
    return new Driver(raft, {
      sign: (statement) => statements.sign(statement),
      verify: (by, statement, signature) => statements.verify(by, statement, signature),
      sealer: (block, seal) => statements.sealer(block, seal),
      configurationAfter: (block) => statements.configurationAfter(block),
      configurationsFor: (block) => statements.configurationsFor(block),
      isGenesis: (block) => statements.isGenesis(block),
      isCovered: (block, bytes) => statements.isCovered(block, bytes),
      persist: (write) => this.pipeline.persist(write),
      send: (to, message) => void network.send(to, FRAME.raft, encode(message)),
      check: (blocks, parent) => this.pipeline.check(blocks, parent),
      apply: (blocks) => this.pipeline.apply(blocks),
      onSoftState: owner.onSoftState,
      onBehind: (height) => this.puller.pullTo(height),
      onUnknownBase: (from, base) => void this.unknownBase.learn(from, base),
      onBadMessage: (from, error) => {
        // A leader that has joined late may not have the content of old blocks.
        if (error.code === 'pruned-block') return this.puller.pullTo(raft.commit + 1)
        // The sender runs a newer release. This node stops when the change of the rules is committed.
        if (error.code === 'unknown-rules') return logger.error({ from }, error.message)
        // If two clocks differ, this node's own may be the wrong one.
        if (error.code !== 'bad-time') network.misbehaved(from, error.code)
      },
      onFatal,
    })
  }
}
