/**
 * The Network over libp2p. Direct streams carry consensus (more than ten times as fast as gossip, measured); gossip
 * carries what every member should see.
 */
import type { Connection, MessageStream, PeerId, Stream } from '@libp2p/interface'
import { errorMessage } from '../../src/errors.ts'
import { createQkdNoise, type QkdNoise, type QkdNoiseOptions } from '../links/encrypter.ts'
import type { LinkEvent, LinkSession } from '../links/session.ts'
import { type BoundedLog, boundedLog } from '../platform/bounded-log.ts'
import { HALF_OPEN_LIMITS, HalfOpen } from '../platform/half-open.ts'
import type { Logger } from '../platform/logger.ts'
import type { Meters } from '../platform/metrics.ts'
import { type Release, releaseOf } from './agent.ts'
import { DeadLinks } from './dead-links.ts'
import { DialSchedule, REDIAL_MS } from './dial-schedule.ts'
import { FrameReceiver, FrameSender, INBOUND_STREAMS_MAX } from './frame-streams.ts'
import { protocols } from './frames.ts'
import { VALIDATOR_RESULTS } from './gossip.ts'
import { createHost, DIAL_TIMEOUT_MS, type Host } from './host.ts'
import { IncompatiblePeers } from './incompatible-peers.ts'
import { networkMeters } from './meters.ts'
import {
  type FrameKind,
  type Network,
  NetworkError,
  type NetworkHandlers,
  type Peers,
  TOPICS,
  type Topic,
} from './network.ts'
import { PeerBook } from './peer-book.ts'
import { ask, REQUESTS_PER_PEER_MAX, Responder } from './requests.ts'

export interface NetworkOptions {
  readonly self: string
  readonly genesisId: string
  /** 32 bytes: the libp2p identity. */
  readonly peerSeed: Uint8Array
  /** libp2p multiaddrs to listen on. */
  readonly listen: readonly string[]
  readonly logger: Logger
  /** Where the network declares its metrics. */
  readonly meters: Meters
  /** How links to peers are keyed. */
  readonly links: Omit<QkdNoiseOptions, 'name'>
  /** Deadline for a connected member to subscribe to the topics of all members; 10,000 if not given. */
  readonly subscribeMs?: number
}

/** Subscribing takes milliseconds. A busy machine may need the time of a second identify exchange. */
const SUBSCRIBE_MS = 10_000
/** Reasons for a refused link that a dial a second later would meet again. */
const KEYLESS = ['no-keys', 'key-not-found', 'kme-unavailable']

export async function createNetwork(options: NetworkOptions): Promise<Libp2pNetwork> {
  const { self, links } = options
  const metrics = networkMeters(options.meters)
  const { clock } = links
  const logger = boundedLog(options.logger, clock.elapsed)
  const book = new PeerBook(self)
  const schedule = new DialSchedule(self)
  const halfOpen = new HalfOpen<MessageStream>(HALF_OPEN_LIMITS, clock, () => metrics.halfOpenClosed.inc())
  const onStranger = (peerId: string) => {
    metrics.refusedPeers.inc()
    logger.warn({ peerId }, 'refused a peer that is not a member')
  }
  const onEvent = (event: LinkEvent) => {
    if (event.kind === 'opened') schedule.reset(event.peer)
    if (event.kind === 'refused' && event.dialled && KEYLESS.includes(event.code)) {
      schedule.backOff(event.peer, clock.elapsed())
    }
    links.onEvent(event)
  }
  const qkdNoise = createQkdNoise(
    { ...links, name: self, onEvent },
    (peerId) => book.linkPeer(peerId),
    onStranger,
    {
      spoke: (connection) => halfOpen.spoke(connection),
      known: (connection) => halfOpen.done(connection),
    },
  )
  const host = await createHost({
    peerSeed: options.peerSeed,
    listen: options.listen,
    topics: TOPICS.map(protocols(options.genesisId).topic),
    encrypter: qkdNoise.encrypter,
    isMember: (peerId) => book.memberName(peerId) !== undefined,
    mayConnect: (peerId) => {
      const isKnown = book.nameOf(peerId) !== undefined
      if (!isKnown) onStranger(peerId)
      return isKnown
    },
    onInbound: (connection, remoteHost) => {
      halfOpen.came(connection, remoteHost)
      connection.addEventListener('close', () => halfOpen.done(connection))
    },
  })
  return new Libp2pNetwork(options, { logger, metrics, book, schedule, halfOpen, qkdNoise, host })
}

interface Parts {
  readonly logger: BoundedLog
  readonly metrics: ReturnType<typeof networkMeters>
  readonly book: PeerBook
  readonly schedule: DialSchedule
  readonly halfOpen: HalfOpen<MessageStream>
  readonly qkdNoise: QkdNoise
  readonly host: Host
}

export class Libp2pNetwork implements Network {
  readonly #options: NetworkOptions
  readonly #parts: Parts
  readonly #names: ReturnType<typeof protocols>
  readonly #senders = new Map<string, FrameSender>()
  /** What the members have said in the newest identify exchange, by PeerId. */
  readonly #releases = new Map<string, Release | undefined>()
  /** By PeerId: how many dials have failed, which selects the next address. */
  readonly #failedDials = new Map<string, number>()
  readonly #incompatible: IncompatiblePeers
  #stopUpkeep = () => {}

  constructor(options: NetworkOptions, parts: Parts) {
    this.#options = options
    this.#parts = parts
    this.#names = protocols(options.genesisId)
    this.#incompatible = new IncompatiblePeers(options.logger)
  }

  get incompatibleNote(): string | undefined {
    return this.#incompatible.noteOn(this.#parts.book.names)
  }

  /** Open links and how they are keyed. */
  links(): LinkSession[] {
    return this.#parts.qkdNoise.links()
  }

  setPeers(peers: Peers): void {
    const { book, logger } = this.#parts
    const { retired, malformed } = book.update(peers)
    for (const { name, peerId, addresses } of malformed) {
      logger.warn(
        { peer: name, peerId, addresses },
        'the record of a member has a malformed peer id or address',
      )
    }
    for (const { name, id } of retired) {
      this.#senders.delete(name)
      // A former member may connect again to ask for what is final. Its old streams had the rights of a member.
      this.#abort(id, 'no longer a member')
    }
  }

  async start(handlers: NetworkHandlers): Promise<void> {
    const { host, book } = this.#parts
    await this.#handleStreams(handlers)
    this.#handleGossip(handlers)
    host.addEventListener('peer:connect', ({ detail }) => {
      const name = book.memberName(detail.toString())
      if (name === undefined) return
      this.#incompatible.connected(name)
      handlers.connected(name)
    })
    host.addEventListener('peer:identify', ({ detail: { peerId, agentVersion } }) => {
      this.#releases.set(peerId.toString(), releaseOf(agentVersion))
    })
    host.addEventListener('peer:disconnect', ({ detail }) => {
      this.#releases.delete(detail.toString())
      const name = book.memberName(detail.toString())
      if (name !== undefined && !this.#connectionTo(name)) handlers.disconnected(name)
    })
    try {
      await host.start()
    } catch (error) {
      throw listenError(this.#options.listen, error)
    }
    for (const topic of TOPICS) host.services.pubsub.subscribe(this.#names.topic(topic))
    this.#dialMissing()
    const deadLinks = new DeadLinks()
    this.#stopUpkeep = this.#options.links.clock.every(REDIAL_MS, () => {
      this.#parts.logger.flush()
      deadLinks.check(this.links())
      this.#closeUnsubscribed()
      this.#dialMissing()
    })
  }

  peers(): string[] {
    return this.#parts.book.names.filter((name) => this.#connectionTo(name) !== undefined)
  }

  peerIdOf(peer: string): string | undefined {
    return this.#connectionTo(peer)?.remotePeer.toString()
  }

  releaseOf(peer: string): Release | undefined {
    const ids = this.#parts.book.nodesOf(peer).map(({ id }) => id.toString())
    return ids.map((id) => this.#releases.get(id)).find((release) => release !== undefined)
  }

  send(to: string, kind: FrameKind, bytes: Uint8Array): boolean {
    const isSent = this.#connectionTo(to) !== undefined && this.#senderTo(to).send(kind, bytes)
    if (isSent) this.#parts.metrics.sentFrames.inc()
    else this.#parts.metrics.droppedFrames.inc({ peer: to })
    return isSent
  }

  async request(to: string, bytes: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    // AbortSignal.timeout takes whole milliseconds only.
    const signal = AbortSignal.timeout(Math.ceil(timeoutMs))
    try {
      return await ask(await this.openStream(to, this.#names.request, signal), bytes, signal)
    } catch (cause) {
      if (cause instanceof NetworkError) throw cause
      throw new NetworkError('request-failed', `${to} did not respond.`, {}, { cause })
    }
  }

  async publish(topic: Topic, bytes: Uint8Array): Promise<void> {
    await this.#parts.host.services.pubsub.publish(this.#names.topic(topic), bytes)
  }

  misbehaved(peer: string, code: string): void {
    this.#parts.metrics.misbehaviour.inc({ peer, code })
    this.#parts.logger.warn({ peer, code }, 'closed the connection of a peer that broke the protocol')
    for (const { id } of this.#parts.book.nodesOf(peer)) this.#abort(id, code)
  }

  async stop(): Promise<void> {
    this.#stopUpkeep()
    await this.#parts.host.stop()
    this.#parts.halfOpen.stop()
  }

  /**
   * Opens a stream of its own to a member, by default one for a request. Without a signal, the peer has ten seconds to
   * accept it. Rejects with NetworkError `not-connected`, or with an error of libp2p.
   */
  async openStream(
    to: string,
    protocol: string = this.#names.request,
    signal?: AbortSignal,
  ): Promise<Stream> {
    const connection = this.#connectionTo(to)
    if (!connection) throw new NetworkError('not-connected', `${to} is not connected.`)
    return connection.newStream(protocol, signal && { signal })
  }

  async #handleStreams(handlers: NetworkHandlers): Promise<void> {
    const { host, book, logger } = this.#parts
    const receiver = new FrameReceiver({
      memberName: (peerId) => book.memberName(peerId),
      frame: (from, kind, bytes) => handlers.frame(from, kind, bytes),
      misbehaved: (peer, code) => this.misbehaved(peer, code),
    })
    await host.handle(this.#names.frames, (stream, connection) => receiver.read(stream, connection), {
      maxInboundStreams: INBOUND_STREAMS_MAX,
    })
    const responder = new Responder({
      nameOf: (peerId) => book.nameOf(peerId),
      request: (from, bytes, peerId) => handlers.request(from, bytes, peerId),
      isBrief: (bytes) => handlers.isBrief(bytes),
      logger,
    })
    await host.handle(
      this.#names.request,
      (stream, connection) => void responder.answer(stream, connection),
      {
        maxInboundStreams: REQUESTS_PER_PEER_MAX,
        maxOutboundStreams: REQUESTS_PER_PEER_MAX,
      },
    )
  }

  #handleGossip(handlers: NetworkHandlers): void {
    const { host, book } = this.#parts
    for (const topic of TOPICS) {
      host.services.pubsub.topicValidators.set(this.#names.topic(topic), async (peer, message) => {
        const from = book.memberName(peer.toString())
        return VALIDATOR_RESULTS[
          from === undefined ? 'ignore' : await handlers.gossip(from, topic, message.data)
        ]
      })
    }
  }

  #connectionTo(name: string): Connection | undefined {
    const { book, host } = this.#parts
    const connections = book.nodesOf(name).flatMap(({ id }) => host.getConnections(id))
    return connections.find(({ status }) => status === 'open')
  }

  #senderTo(name: string): FrameSender {
    const sender = this.#senders.get(name) ?? new FrameSender(() => this.openStream(name, this.#names.frames))
    this.#senders.set(name, sender)
    return sender
  }

  #dialMissing(): void {
    const { book, schedule, host, logger, qkdNoise } = this.#parts
    const missing = book.names.filter((name) => this.#connectionTo(name) === undefined)
    const due = schedule.due(missing, this.#options.links.clock.elapsed())
    for (const { name, targets, id } of due.flatMap((each) => book.nodesOf(each))) {
      // A second link would take another QKD key.
      if (targets.length === 0 || qkdNoise.isOpening(id.toString())) continue
      // One address at a time, because one that never responds would use up the time of all.
      const failed = this.#failedDials.get(id.toString()) ?? 0
      const target = targets[failed % targets.length]!
      host.dial(target, { signal: AbortSignal.timeout(DIAL_TIMEOUT_MS) }).catch((error) => {
        this.#failedDials.set(id.toString(), failed + 1)
        logger.debug({ peer: name, error: errorMessage(error) }, 'dialling failed; will try again')
        this.#incompatible.dialFailed(name, error)
      })
    }
  }

  /**
   * Closes connections to members that have subscribed to no topic. gossipsub 17.1.1 keeps a stream that closed while
   * it was being opened, and then sends nothing on the next connection to that peer; nor does it send anything where
   * identify failed. Only a new connection makes the other side start again.
   */
  #closeUnsubscribed(): void {
    const { host, book, logger } = this.#parts
    const subscribers = host.services.pubsub.getSubscribers(this.#names.topic(TOPICS[0])).map(String)
    const openedBefore = this.#options.links.clock.now() - (this.#options.subscribeMs ?? SUBSCRIBE_MS)
    for (const { name, id } of book.peers) {
      if (subscribers.includes(id.toString())) continue
      for (const connection of host.getConnections(id)) {
        if (connection.timeline.open > openedBefore) continue
        logger.info({ peer: name }, 'no gossip comes over this connection; reconnecting')
        connection.abort(new Error('no gossip'))
      }
    }
  }

  #abort(peer: PeerId, why: string): void {
    for (const connection of this.#parts.host.getConnections(peer)) connection.abort(new Error(why))
  }
}

function listenError(listen: readonly string[], error: unknown): NetworkError {
  const reasons =
    error instanceof AggregateError ? error.errors.map(errorMessage).join('; ') : errorMessage(error)
  const addresses = listen.join(', ')
  return /EADDRINUSE|in use/.test(`${reasons} ${errorMessage(error)}`)
    ? new NetworkError(
        'port-in-use',
        `The peer port of ${addresses} is in use. Stop the other process or choose another port.`,
      )
    : new NetworkError('listen-failed', `Cannot listen for peers on ${addresses}: ${reasons}`)
}
