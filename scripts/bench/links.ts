/** Compares our links with plain Noise, in alternation, over loopback TCP with both ends in this process. */
import { randomBytes, randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import type { Connection, PrivateKey, Stream } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { generateSeed } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { createQkdNoise, type QkdNoise } from '../../node/links/encrypter.ts'
import { FrameReader, LENGTH_BYTES } from '../../node/links/frame-reader.ts'
import { type KeyProvider, QkdError } from '../../node/links/key-provider.ts'
import { RecordOpener, RecordSealer } from '../../node/links/records.ts'
import { REKEY_LIMITS } from '../../node/links/session.ts'
import { systemClock } from '../../node/platform/clock.ts'
import type { Line } from '../support/terminal.ts'
import { median, round, spread } from './figures.ts'
import type { Findings } from './result.ts'

export interface LinksPlan {
  readonly mib: number
  readonly rounds: number
  readonly dials: number
}

const MESSAGE_BYTES = 16_384
const WARM_UP_MIB = 32
const PROTOCOL = '/bench/1'
const ECHO = '/bench/echo/1'
/** Interval of key renewals while the bench measures their cost. The default is two minutes. */
const RENEWAL_MS = 100
/** What consensus sends most: a small message, to which an answer comes. */
const SMALL = { bytes: 400, warmUp: 2_000, messages: 6_000 }

const KINDS = ['noise', 'qkd-noise', 'renewing'] as const
type Kind = (typeof KINDS)[number]

export async function measureLinks(line: Line, plan: LinksPlan): Promise<Findings> {
  const rates: Record<Kind, number[]> = { noise: [], 'qkd-noise': [], renewing: [] }
  const dialsMs: Record<Kind, number[]> = { noise: [], 'qkd-noise': [], renewing: [] }
  const smallUs: Record<Kind | 'least', number[]> = { noise: [], 'qkd-noise': [], renewing: [], least: [] }
  let renewals = 0
  for (let i = 0; i < plan.rounds; i++) {
    for (const kind of KINDS) {
      line.update(`links: ${kind}, round ${i + 1} of ${plan.rounds} …`)
      const pair = await openPair(kind)
      try {
        for (let dial = 0; dial < plan.dials; dial++) {
          const startMs = performance.now()
          const connection = await pair.dial()
          dialsMs[kind].push(performance.now() - startMs)
          await connection.close()
        }
        if (kind !== 'renewing') smallUs[kind].push(await costOfMessage(await pair.echo()))
        // Warms up the compiler.
        await throughput(pair, WARM_UP_MIB)
        const timer = setInterval(() => pair.renew(), RENEWAL_MS)
        if (kind !== 'renewing') clearInterval(timer)
        rates[kind].push(await throughput(pair, plan.mib))
        clearInterval(timer)
        renewals += pair.renewals()
      } finally {
        await pair.stop()
      }
    }
  }
  for (let i = 0; i < plan.rounds; i++) {
    smallUs.least.push(await costOfMessage(await encryptedSocket()))
  }
  const [plain, ours, renewing] = KINDS.map((kind) => median(rates[kind])) as [number, number, number]
  const renewalsPerS = renewals / (rates.renewing.length * (plan.mib / renewing))
  // As a part of a link's throughput, for one renewal in two minutes.
  const renewalCost = (1 - renewing / ours) / renewalsPerS / (REKEY_LIMITS.ms / 1_000)
  const setUp = spread(dialsMs['qkd-noise'])
  line.done(
    `a link: ${round(ours)} MiB/s (plain Noise ${round(plain)}), set up in ${round(setUp.p50)} ms (${round(median(dialsMs.noise))})`,
  )
  return {
    figures: {
      linkMiBPerS: round(ours, 1),
      noiseMiBPerS: round(plain, 1),
      linkShareOfNoise: round(ours / plain, 2),
      renewingMiBPerS: round(renewing, 1),
      renewalsPerS: round(renewalsPerS, 1),
      renewalCostPercent: round(100 * renewalCost, 4),
      linkSetUpP50Ms: round(setUp.p50, 1),
      linkSetUpP95Ms: round(setUp.p95, 1),
      noiseSetUpP50Ms: round(median(dialsMs.noise), 1),
      linkMessageCpuUs: round(median(smallUs['qkd-noise'])),
      noiseMessageCpuUs: round(median(smallUs.noise)),
      leastMessageCpuUs: round(median(smallUs.least)),
    },
  }
}

/** Answers each message with the same one. */
interface Echo {
  send(message: Uint8Array): void
  /** Sets what is called for each answer. */
  onAnswer(answer: () => void): void
  close(): Promise<void> | void
}

/** Processor time for one message of an exchange, in µs, both ends together. */
async function costOfMessage(echo: Echo): Promise<number> {
  const message = new Uint8Array(randomBytes(SMALL.bytes))
  const exchange = async (count: number) => {
    for (let i = 0; i < count; i++) {
      const { promise, resolve } = Promise.withResolvers<void>()
      echo.onAnswer(resolve)
      echo.send(message.slice())
      await promise
    }
  }
  await exchange(SMALL.warmUp)
  const before = process.cpuUsage()
  await exchange(SMALL.messages)
  const { user, system } = process.cpuUsage(before)
  await echo.close()
  return (user + system) / (2 * SMALL.messages)
}

/** The least that an encrypted message can cost: AES-256-GCM over plain TCP. */
async function encryptedSocket(): Promise<Echo> {
  const keys = () => ({ key: new Uint8Array(32), iv: new Uint8Array(12) })
  const echoing = createServer((socket) => {
    const [opener, sealer, reader] = [new RecordOpener(keys()), new RecordSealer(keys()), new FrameReader()]
    socket.setNoDelay(true)
    socket.on('data', (data) => {
      reader.read(data, (frame) => {
        socket.write(sealer.seal('data', opener.open(frame.subarray(LENGTH_BYTES)).content))
      })
    })
  })
  await once(echoing.listen(0, '127.0.0.1'), 'listening')
  const socket = connect((echoing.address() as AddressInfo).port, '127.0.0.1')
  socket.setNoDelay(true)
  await once(socket, 'connect')
  const [opener, sealer, reader] = [new RecordOpener(keys()), new RecordSealer(keys()), new FrameReader()]
  let answered = () => {}
  socket.on('data', (data) => {
    reader.read(data, (frame) => {
      opener.open(frame.subarray(LENGTH_BYTES))
      answered()
    })
  })
  return {
    send: (message) => void socket.write(sealer.seal('data', message)),
    onAnswer: (answer) => {
      answered = answer
    },
    close: () => {
      socket.destroy()
      echoing.close()
    },
  }
}

interface Pair {
  dial(): Promise<Connection>
  /** A stream of a new connection. */
  echo(): Promise<Echo>
  received(): number
  /** Renews the keys of every link now. */
  renew(): void
  /** The number of renewals. */
  renewals(): number
  stop(): Promise<void>
}

async function openPair(kind: Kind): Promise<Pair> {
  const signers = [0, 1].map(() => opensslSuite.signer('ML-DSA-65', generateSeed()))
  const privateKeys = await Promise.all([0, 1].map(() => generateKeyPairFromSeed('Ed25519', generateSeed())))
  const peerIds = privateKeys.map((key) => peerIdFromPrivateKey(key).toString())
  const names = ['dialler', 'listener']
  const keys = sharedKeys()
  let renewals = 0
  const made: QkdNoise[] = []
  const node = (i: 0 | 1, privateKey: PrivateKey) => {
    const link = createQkdNoise(
      {
        name: names[i]!,
        signer: signers[i]!,
        verify: opensslSuite.verify,
        policy: 'require',
        keys,
        limits: REKEY_LIMITS,
        clock: systemClock,
        random: (bytes) => new Uint8Array(randomBytes(bytes)),
        onEvent: (event) => {
          if (event.kind === 'rekeyed' && event.dialled) renewals++
        },
      },
      (peerId) => {
        const at = peerIds.indexOf(peerId)
        return at < 0 ? undefined : { peerId, name: names[at]!, nodeKey: signers[at]!.publicKey }
      },
      () => {},
    )
    made.push(link)
    return createLibp2p({
      privateKey,
      addresses: { listen: i === 1 ? ['/ip4/127.0.0.1/tcp/0'] : [] },
      transports: [tcp()],
      connectionEncrypters: [kind === 'noise' ? noise() : link.encrypter],
      streamMuxers: [yamux()],
      connectionManager: { inboundConnectionThreshold: 1_000 },
    })
  }
  const [dialler, listener] = [await node(0, privateKeys[0]!), await node(1, privateKeys[1]!)]
  let received = 0
  await listener.handle(PROTOCOL, (stream: Stream) => {
    stream.addEventListener('message', ({ data }) => {
      received += data.byteLength
    })
  })
  await listener.handle(ECHO, (stream: Stream) => {
    stream.addEventListener('message', ({ data }) => void stream.send(data.slice()))
  })
  return {
    dial: () => dialler.dial(listener.getMultiaddrs()),
    async echo() {
      const connection = await dialler.dial(listener.getMultiaddrs())
      const stream = await connection.newStream(ECHO)
      let [answered, left] = [() => {}, SMALL.bytes]
      stream.addEventListener('message', ({ data }) => {
        left -= data.byteLength
        if (left > 0) return
        left = SMALL.bytes
        answered()
      })
      return {
        send: (message) => void stream.send(message),
        onAnswer: (answer) => {
          answered = answer
        },
        close: () => connection.close(),
      }
    },
    received: () => received,
    renew: () => {
      for (const link of made) for (const session of link.links()) session.rekey()
    },
    renewals: () => renewals,
    stop: async () => {
      await dialler.stop()
      await listener.stop()
    },
  }
}

/** Returns MiB per second in one direction. */
async function throughput(pair: Pair, mib: number): Promise<number> {
  const connection = await pair.dial()
  const stream = await connection.newStream(PROTOCOL)
  const message = new Uint8Array(randomBytes(MESSAGE_BYTES))
  const before = pair.received()
  const total = (mib * 1_048_576) / MESSAGE_BYTES
  const startMs = performance.now()
  for (let i = 0; i < total; i++) if (!stream.send(message.slice())) await stream.onDrain()
  while (pair.received() - before < total * MESSAGE_BYTES) await new Promise((done) => setTimeout(done, 1))
  const seconds = (performance.now() - startMs) / 1_000
  await connection.close()
  return mib / seconds
}

/** Stands for two KMEs that share keys. Never returns a key twice. */
function sharedKeys(): KeyProvider {
  const held = new Map<string, Uint8Array>()
  return {
    status: async () => ({ keySizeBits: 256, storedKeys: 1_000, maxKeys: 1_000 }),
    async getKey(_peer, bits) {
      const key = { id: randomUUID(), bytes: new Uint8Array(randomBytes(bits / 8)) }
      held.set(key.id, key.bytes.slice())
      return key
    },
    async getKeyById(_master, id) {
      const bytes = held.get(id)
      if (!bytes || !held.delete(id)) throw new QkdError('key-not-found', 'There is no such key.')
      return { id, bytes }
    },
  }
}
