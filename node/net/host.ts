/** Configures libp2p: TCP, QKD-keyed links, yamux, gossipsub. Only members may connect. */
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { identify } from '@libp2p/identify'
import type { MessageStream } from '@libp2p/interface'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { RULES } from '../../src/ledger/rules.ts'
import type { QkdNoise } from '../links/encrypter.ts'
import { DATA_BYTES_MAX } from '../links/yamux-guard.ts'
import { VERSION } from '../platform/version.ts'
import { hostOf } from './addresses.ts'
import { agentOf } from './agent.ts'
import { PING_MS } from './dead-links.ts'
import { gossipOn } from './gossip.ts'

/** As long as libp2p allows an inbound connection: both ends may have to wait for their KMEs. */
export const DIAL_TIMEOUT_MS = 10_000
/**
 * So that one peer cannot use up the connections of all. Two members that dial each other at once have two, and libp2p
 * may count broken ones for some seconds.
 */
const CONNECTIONS_PER_PEER_MAX = 8

export interface HostOptions {
  /** 32 bytes. */
  readonly peerSeed: Uint8Array
  /** libp2p multiaddrs. */
  readonly listen: readonly string[]
  readonly topics: string[]
  readonly encrypter: QkdNoise['encrypter']
  readonly isMember: (peerId: string) => boolean
  /** Asked once the peer has proved its PeerId. */
  readonly mayConnect: (peerId: string) => boolean
  /** Told of each inbound connection before the peer has said anything. */
  readonly onInbound: (connection: MessageStream, remoteHost: string) => void
}

export type Host = Awaited<ReturnType<typeof createHost>>

/** A libp2p node that does not listen yet. */
export async function createHost(options: HostOptions) {
  const { isMember, mayConnect, onInbound } = options
  const host = await createLibp2p({
    start: false,
    nodeInfo: { userAgent: agentOf({ version: VERSION, rules: RULES }) },
    privateKey: await generateKeyPairFromSeed('Ed25519', options.peerSeed),
    addresses: { listen: [...options.listen] },
    transports: [tcp()],
    connectionEncrypters: [options.encrypter],
    streamMuxers: [
      yamux({ keepAliveInterval: PING_MS, streamOptions: { maxStreamWindowSize: DATA_BYTES_MAX } }),
    ],
    connectionGater: {
      denyDialPeer: (peer) => !isMember(peer.toString()),
      denyInboundConnection: (connection) => {
        onInbound(connection, hostOf(connection.remoteAddr))
        return false
      },
      denyInboundEncryptedConnection: (peer): boolean =>
        !mayConnect(peer.toString()) || host.getConnections(peer).length >= CONNECTIONS_PER_PEER_MAX,
      denyDialMultiaddr: () => false,
    },
    // libp2p's own limits refuse the newest connection, which may be a member's: strangers could keep members out.
    // `HalfOpen` closes the connections that have got least far instead.
    connectionManager: {
      inboundConnectionThreshold: Number.MAX_SAFE_INTEGER,
      maxIncomingPendingConnections: Number.MAX_SAFE_INTEGER,
      dialTimeout: DIAL_TIMEOUT_MS,
      addressDialTimeout: DIAL_TIMEOUT_MS,
    },
    // It opens a stream for each ping, which takes eight messages. dead-links.ts does its work.
    connectionMonitor: { enabled: false },
    services: { identify: identify(), ping: ping(), pubsub: gossipOn(options.topics, isMember) },
  })
  return host
}
