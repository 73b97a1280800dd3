/** The network against strangers, greedy peers, silent members, unknown names and malformed member records. */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import type { Connection, MessageStream, Stream } from '@libp2p/interface'
import { lpStream } from '@libp2p/utils'
import { multiaddr } from '@multiformats/multiaddr'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { REDIAL_MS } from '../../node/net/dial-schedule.ts'
import { protocols } from '../../node/net/frames.ts'
import { createNetwork } from '../../node/net/libp2p-network.ts'
import { FRAME, type Network, type NetworkHandlers, type PeerRecord, TOPICS } from '../../node/net/network.ts'
import { peerIdOf } from '../../node/net/peer-id.ts'
import { type Clock, systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { fromUtf8, utf8 } from '../../src/bytes.ts'
import { until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { rawPeer } from '../support/liar.ts'
import { linkOptions } from '../support/link-options.ts'
import { PairedKeys } from '../support/paired-keys.ts'

const GENESIS_ID = 'ab'.repeat(32)
const SUBSCRIBE_MS = 1_200
const BRIEF = 7

describe('a network of two members', function () {
  this.timeout(30_000)
  const seeds = { alpha: new Uint8Array(32).fill(1), bravo: new Uint8Array(32).fill(2) }
  const handlers: NetworkHandlers = {
    frame: (from, _kind, bytes) => frames.push(`${from} ${bytes[0]}`),
    request: (...asked) => answer(...asked),
    isBrief: (question) => question[0] === BRIEF,
    gossip: async (from, topic) => {
      heard.push(`${from} ${topic}`)
      return 'ignore'
    },
    connected() {},
    disconnected: (peer) => gone.push(peer),
  }
  const frames: string[] = []
  let answer: NetworkHandlers['request'] = async () => new Uint8Array(0)
  const gone: string[] = []
  const heard: string[] = []
  let nodes: PeerRecord[]
  let alpha: Network
  let bravo: Network
  /** When alpha last looked for connections without gossip. */
  let upkeepMs = 0
  const clock: Clock = {
    ...systemClock,
    every: (ms, run) =>
      systemClock.every(ms, () => {
        if (ms === REDIAL_MS) upkeepMs = Date.now()
        run()
      }),
  }
  /** Waits until alpha has judged the connections that are open now. */
  const untilUpkeep = (meanwhile?: () => Promise<unknown>) => {
    const dueMs = Date.now() + SUBSCRIBE_MS
    return until(async () => {
      await meanwhile?.()
      return upkeepMs > dueMs
    })
  }

  before(async () => {
    const ports = await freePorts(2)
    const address = (i: number) => `/ip4/127.0.0.1/tcp/${ports[i]}`
    nodes = [
      { name: 'alpha', peerId: await peerIdOf(seeds.alpha), addresses: [address(0)] },
      { name: 'bravo', peerId: await peerIdOf(seeds.bravo), addresses: [address(1)] },
    ]
    const open = async (self: 'alpha' | 'bravo', i: number) => {
      const logger = createLogger(self, 'silent')
      const meters = createMeters({ node: self, ledger: 'test' })
      const network = await createNetwork({
        self,
        genesisId: GENESIS_ID,
        peerSeed: seeds[self],
        listen: [address(i)],
        logger,
        meters,
        links: {
          ...linkOptions(opensslSuite.signer('ML-DSA-65', seeds[self])),
          ...(self === 'alpha' && { clock }),
        },
        subscribeMs: SUBSCRIBE_MS,
      })
      network.setPeers({ nodes, former: new Map() })
      await network.start(handlers)
      return network
    }
    alpha = await open('alpha', 0)
    bravo = await open('bravo', 1)
    await until(() => alpha.peers().length === 1 && bravo.peers().length === 1)
  })
  after(() => Promise.all([alpha?.stop(), bravo?.stop()]))

  it('answers former members, and sends them no gossip', async () => {
    let sent = 0
    const publish = () => alpha.publish('blocks', Uint8Array.of(sent++))
    heard.length = 0
    await until(async () => {
      await publish()
      return heard.length > 0
    })
    const [, record] = nodes
    alpha.setPeers({ nodes: nodes.slice(0, 1), former: new Map([[record!.peerId, record!]]) })
    await until(() => bravo.peers().length === 0)
    await until(() => bravo.peers().length === 1)
    answer = async (from) => utf8(`for ${from}`)
    assert.equal(fromUtf8(await bravo.request('alpha', Uint8Array.of(1), 5_000)), 'for bravo')
    // gossipsub remembers scores for a second, which is less than the time to subscribe.
    await untilUpkeep()
    heard.length = 0
    await untilUpkeep(publish)
    assert.deepEqual(heard, [])
    alpha.setPeers({ nodes, former: new Map() })
    await until(() => alpha.peers().length === 1 && bravo.peers().length === 1)
  })

  it('keeps its connections when a former member is reported for misbehaviour', () => {
    alpha.misbehaved('charlie', 'bad-frame-length')
    assert.deepEqual(alpha.peers(), ['bravo'])
  })

  it('logs the same fault of a peer once, and counts it', async () => {
    const lines: object[] = []
    const logger = createLogger('alpha', 'silent')
    const meters = createMeters({ node: 'alpha', ledger: 'test' })
    const network = await createNetwork({
      self: 'alpha',
      genesisId: GENESIS_ID,
      peerSeed: seeds.alpha,
      listen: [],
      logger: Object.assign(Object.create(logger), { warn: (facts: object) => lines.push(facts) }),
      meters,
      links: linkOptions(opensslSuite.signer('ML-DSA-65', seeds.alpha)),
    })
    network.setPeers({ nodes, former: new Map() })
    for (let i = 0; i < 500; i++) network.misbehaved('bravo', 'bad-time')
    network.misbehaved('bravo', 'bad-frame')
    assert.deepEqual(lines, [
      { peer: 'bravo', code: 'bad-time' },
      { peer: 'bravo', code: 'bad-frame' },
    ])
    const text = await meters.text()
    assert.match(text, /qat_peer_misbehaviour_total\{peer="bravo",code="bad-time".*\} 500/)
  })

  it('ignores members whose records have a malformed address or PeerId', async () => {
    const { peerId } = nodes[1]!
    const strange = [
      { name: 'charlie', peerId: 'nobody', addresses: ['/ip4/127.0.0.1/tcp/1'] },
      { name: 'delta', peerId: await peerIdOf(new Uint8Array(32).fill(3)), addresses: ['127.0.0.1:4001'] },
    ]
    alpha.setPeers({ nodes: [...strange, ...nodes], former: new Map() })
    alpha.misbehaved('bravo', 'test')
    await until(() => alpha.peers().length === 0)
    // Both are dialled again in the same turn, the unusable address first.
    await until(() => alpha.peers().length === 1)
    assert.deepEqual(alpha.peers(), ['bravo'])
    assert.equal(nodes[1]!.peerId, peerId)
  })

  it('reaches a member at one address if the other never responds', async function () {
    this.timeout(60_000)
    const sockets = []
    const mute = createServer((socket) => sockets.push(socket.on('error', () => {})))
    await once(mute.listen(0, '127.0.0.1'), 'listening')
    const addresses = [`/ip4/127.0.0.1/tcp/${mute.address().port}`, ...nodes[1].addresses]
    try {
      bravo.setPeers({ nodes: [{ ...nodes[0], addresses: [] }, nodes[1]], former: new Map() })
      while (sockets.length === 0) {
        alpha.setPeers({ nodes: [nodes[0], { ...nodes[1], addresses }], former: new Map() })
        alpha.misbehaved('bravo', 'test')
        await until(() => alpha.peers().length === 0)
        await until(() => alpha.peers().length === 1 && bravo.peers().length === 1)
        addresses.reverse()
      }
    } finally {
      for (const network of [alpha, bravo]) network.setPeers({ nodes, former: new Map() })
      for (const socket of sockets) socket.destroy()
      mute.close()
    }
  })

  const strangers = [
    { do: 'say nothing', first: [], closedMs: 4_000 },
    {
      do: 'begin a handshake and never finish it',
      first: ['\x13/multistream/1.0.0\n', '\x15/qat/qkd-noise/2.0.0\n', '\x00\x20'],
      closedMs: 8_000,
    },
  ]
  for (const stranger of strangers) {
    it(`lets a member in while strangers ${stranger.do}, and open each closed connection again`, async () => {
      const ports = nodes.map(({ addresses }) => Number(addresses[0]!.split('/').at(-1)))
      const sockets = new Set<Socket>()
      let flooding = true
      const open = (port: number) => {
        const socket = connect(port, '127.0.0.1')
        sockets.add(socket)
        for (const text of stranger.first) socket.write(text, 'latin1')
        socket.on('data', () => {})
        socket.on('error', () => {})
        socket.on('close', () => {
          sockets.delete(socket)
          if (flooding) setTimeout(() => open(port), 20)
        })
      }
      for (let i = 0; i < 200; i++) open(ports[i % 2]!)
      try {
        await until(() => sockets.size >= 100)
        alpha.misbehaved('bravo', 'test')
        await until(() => alpha.peers().length === 0)
        await until(() => alpha.peers().length === 1 && bravo.peers().length === 1)
        const since = performance.now()
        const crowd = [...sockets]
        await until(() => crowd.every((socket) => socket.destroyed))
        assert.ok(performance.now() - since < stranger.closedMs, 'unknown peers are closed within seconds')
        assert.deepEqual(alpha.peers(), ['bravo'])
      } finally {
        flooding = false
        for (const socket of sockets) socket.destroy()
      }
    })
  }

  it('reconnects to a member that sends no gossip, and only to that one', async () => {
    const seed = new Uint8Array(32).fill(4)
    const mute = await rawPeer({
      privateKey: await generateKeyPairFromSeed('Ed25519', seed),
      name: 'echo',
      signer: opensslSuite.signer('ML-DSA-65', seed),
      others: new Map(nodes.map(({ name, peerId }) => [peerId, name])),
    })
    try {
      const echo = { name: 'echo', peerId: await peerIdOf(seed), addresses: [] }
      alpha.setPeers({ nodes: [...nodes, echo], former: new Map() })
      const connection = await mute.dial(multiaddr(nodes[0]!.addresses[0]!))
      await until(() => alpha.peers().length === 2)
      await until(() => connection.status !== 'open')
      await until(() => alpha.peers().join() === 'bravo')
      await until(() => gone.includes('echo'))

      mute.services.pubsub.subscribe(protocols(GENESIS_ID).topic(TOPICS[0]))
      const second = await mute.dial(multiaddr(nodes[0]!.addresses[0]!))
      await untilUpkeep()
      assert.equal(second.status, 'open')
      assert.deepEqual(alpha.peers(), ['bravo', 'echo'])
    } finally {
      await mute.stop()
    }
  })

  /** A member `echo` without a node, connected `connections` times to alpha, and gossiping. */
  const withEcho = async (
    connections: number,
    test: (opened: readonly Connection[]) => Promise<void>,
    address = nodes[0]!.addresses[0]!,
  ): Promise<void> => {
    const seed = new Uint8Array(32).fill(5)
    const identity = {
      privateKey: await generateKeyPairFromSeed('Ed25519', seed),
      name: 'echo',
      signer: opensslSuite.signer('ML-DSA-65', seed),
      others: new Map(nodes.map(({ name, peerId }) => [peerId, name])),
    }
    const peers = await Promise.all(Array.from({ length: connections }, () => rawPeer(identity)))
    try {
      const echo = { name: 'echo', peerId: await peerIdOf(seed), addresses: [] }
      alpha.setPeers({ nodes: [...nodes, echo], former: new Map() })
      const opened: Connection[] = []
      for (const peer of peers) {
        peer.services.pubsub.subscribe(protocols(GENESIS_ID).topic(TOPICS[0]))
        opened.push(await peer.dial(multiaddr(address)))
      }
      await test(opened)
    } finally {
      await Promise.all(peers.map((peer) => peer.stop()))
    }
  }

  it('makes two long answers at a time for a peer that reads none, and answers the others', async () => {
    let made = 0
    answer = async (from, question) => {
      if (question[0] === BRIEF) return Uint8Array.of(BRIEF)
      if (from === 'echo') made++
      return new Uint8Array(4 * 1024 * 1024 - 1_000)
    }
    await withEcho(2, async (connections) => {
      const ask = async (connection: Connection, question: number) => {
        const stream = await connection.newStream(protocols(GENESIS_ID).request)
        await lpStream(stream).write(Uint8Array.of(question))
        return stream
      }
      const streams: Stream[] = []
      for (let i = 0; i < 100; i++) {
        const stream = await ask(connections[i % 2]!, 1)
        stream.pause()
        streams.push(stream)
      }
      await until(() => made >= 2 && streams.filter(({ status }) => status !== 'open').length >= 80)
      assert.equal(made, 2)
      assert.equal((await bravo.request('alpha', Uint8Array.of(1), 5_000)).length, 4 * 1024 * 1024 - 1_000)
      const brief = lpStream(await ask(connections[0]!, BRIEF))
      assert.equal((await brief.read()).get(0), BRIEF)

      for (const stream of streams) stream.abort(new Error('enough'))
      const again = lpStream(await ask(connections[1]!, 1), { maxBufferSize: 2 ** 23 })
      assert.equal((await again.read()).byteLength, 4 * 1024 * 1024 - 1_000)
      // No answer is made for a request whose stream has closed.
      assert.ok(made <= 4, `${made}`)
    })
  })

  it('gives up a request when its time is over, also if the peer does not accept the stream', async () => {
    await withEcho(1, async ([connection]) => {
      const { muxer, onIncomingStream } = connection as unknown as {
        muxer: EventTarget
        onIncomingStream: (event: Event) => void
      }
      await until(() => alpha.peers().includes('echo'))
      muxer.removeEventListener('stream', onIncomingStream)
      const startMs = performance.now()
      await assert.rejects(alpha.request('echo', Uint8Array.of(BRIEF), 500), { code: 'request-failed' })
      const tookMs = performance.now() - startMs
      assert.ok(tookMs < 4_000, `${tookMs} ms`)
    })
  })

  /** `echo`, connected by way of two sockets that a test can keep from passing on what they get. */
  const withWire = async (
    test: (wire: { fromEcho: Socket; fromAlpha: Socket }, link: Connection) => Promise<void>,
  ) => {
    let wire: Parameters<typeof test>[0] | undefined
    const server = createServer((fromEcho) => {
      const fromAlpha = connect(Number(nodes[0]!.addresses[0]!.split('/').at(-1)), '127.0.0.1')
      fromEcho.pipe(fromAlpha).pipe(fromEcho)
      wire = { fromEcho: fromEcho.on('error', () => {}), fromAlpha: fromAlpha.on('error', () => {}) }
    }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const whenLinked = async ([link]: readonly Connection[]) => {
      // Until then alpha might end it for want of gossip.
      await untilUpkeep()
      assert.ok(alpha.peers().includes('echo'))
      gone.length = 0
      await test(wire!, link!)
    }
    await withEcho(1, whenLinked, `/ip4/127.0.0.1/tcp/${(server.address() as AddressInfo).port}`).finally(
      () => {
        for (const socket of Object.values(wire ?? {})) socket.destroy()
        server.close()
      },
    )
  }

  it('ends a link over which nothing comes any more, and keeps one that is only quiet', () =>
    withWire(async ({ fromEcho, fromAlpha }) => {
      for (const socket of [fromEcho, fromAlpha]) socket.unpipe()
      await until(() => gone.includes('echo'), 20_000)
      assert.deepEqual(gone, ['echo'])
    }))

  it('ends a link whose peer asks for answers, and reads none', () =>
    withWire(async ({ fromAlpha }, link) => {
      fromAlpha.unpipe()
      const { maConn } = (link as unknown as { muxer: { maConn: MessageStream } }).muxer
      // Version 0, type 2 (ping), flag 1 (SYN).
      const pings = Uint8Array.from({ length: 12 * 5_000 }, (_, i) => [0, 2, 0, 1][i % 12] ?? 0)
      while (!gone.includes('echo') && maConn.status === 'open') {
        if (!maConn.writableNeedsDrain) maConn.send(pings)
        await sleep(5)
      }
      assert.deepEqual(gone, ['echo'])
    }))

  it('disconnects a member whose frame is too long, or of no kind', async () => {
    for (const frame of [Uint8Array.of(0xff, 0xff, 0xff, 0x7f), Uint8Array.of(1, 0xee), Uint8Array.of(0)]) {
      await withEcho(1, async ([connection]) => {
        const stream = await connection!.newStream(protocols(GENESIS_ID).frames)
        stream.send(frame)
        await until(() => connection!.status !== 'open')
      })
    }
  })

  it('reads only the two newest frame streams of a peer', async () => {
    await withEcho(2, async (connections) => {
      const streams: Stream[] = []
      for (let i = 0; i < 6; i++) {
        const stream = await connections[Math.floor(i / 2) % 2]!.newStream(protocols(GENESIS_ID).frames)
        // Half a frame, except on the last.
        if (i < 5) stream.send(Uint8Array.of(100, FRAME.raft, i))
        else await lpStream(stream).write(Uint8Array.of(FRAME.raft, 42))
        streams.push(stream)
        await until(() => streams.filter(({ status }) => status === 'open').length <= 2)
      }
      await until(() => frames.includes('echo 42'))
      assert.deepEqual(
        streams.map(({ status }) => status === 'open'),
        [false, false, false, false, true, true],
      )
    })
  })
})

describe('two members with slow KMEs', function () {
  this.timeout(30_000)

  it('open one link, and use one QKD key for it', async () => {
    const paired = new PairedKeys()
    // Longer than the second of them waits before it dials, too.
    paired.slowMs = 3_800
    const ports = await freePorts(2)
    const members = await Promise.all(
      ['alpha', 'bravo'].map(async (name, i) => {
        const peerSeed = new Uint8Array(32).fill(i + 1)
        const signer = opensslSuite.signer('ML-DSA-65', peerSeed)
        const addresses = [`/ip4/127.0.0.1/tcp/${ports[i]}`]
        return {
          peerSeed,
          signer,
          record: { name, peerId: await peerIdOf(peerSeed), addresses, nodeKey: signer.publicKey },
        }
      }),
    )
    const networks = await Promise.all(
      members.map(async ({ peerSeed, signer, record: { name, addresses } }) => {
        const network = await createNetwork({
          self: name,
          genesisId: GENESIS_ID,
          peerSeed,
          listen: addresses,
          logger: createLogger(name, 'silent'),
          meters: createMeters({ node: name, ledger: 'test' }),
          links: { ...linkOptions(signer), keys: paired.provider },
        })
        network.setPeers({ nodes: members.map(({ record }) => record), former: new Map() })
        await network.start({
          frame() {},
          request: async () => new Uint8Array(0),
          isBrief: () => false,
          gossip: async () => 'ignore',
          connected() {},
          disconnected() {},
        })
        return network
      }),
    )
    try {
      await until(() => networks.every((network) => network.peers().length === 1))
      const links = networks.flatMap((network) => network.links().map(({ state }) => state))
      assert.deepEqual([links, paired.issued.length], [['FRESH', 'FRESH'], 1])
    } finally {
      await Promise.all(networks.map((network) => network.stop()))
    }
  })
})
