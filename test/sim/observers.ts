/**
 * Observers of production (LedgerNode and all below it) around simulated validators. They call their sources as by
 * JSON-RPC: with delays, over links that nobody cuts, to nodes that may be dead, slow or lying. Every call is counted.
 */
import { LedgerNode } from '../../node/ledger/node.ts'
import type { Source } from '../../node/ledger/sync/source.ts'
import { noPeers } from '../../node/net/no-peers.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { errorMessage } from '../../src/errors.ts'
import { decodeEntryOrGroup } from '../../src/ledger/group.ts'
import { decodeSyncAnswer, encodeSyncAnswer } from '../../src/light/sync.ts'
import type { Random } from '../consensus/sim/random.ts'
import type { Cast } from './cast.ts'
import { SimDisk } from './disk.ts'
import { Life, MachineClock } from './life.ts'
import { listeningLogger, noMeters } from './silent.ts'
import type { Timeline } from './timeline.ts'

/** A node that observers can read from. */
export interface Served {
  readonly name: string
  readonly ledger: LedgerNode | undefined
  readonly life: Life | undefined
}

export interface ObserverWorld {
  readonly timeline: Timeline
  readonly random: Random
  readonly cast: Cast
}

/** What a node has answered to observers. Bytes are those of the ledger, without those of HTTP and JSON. */
export interface ServedCount {
  calls: number
  bytes: number
  /** How often it has lied. */
  lies: number
}

/** How a source deceives those who read from it. */
export type Lie = 'forges' | 'boasts' | 'keeps back' | 'is silent'
export const LIES: readonly Lie[] = ['forges', 'boasts', 'keeps back', 'is silent']

const DELAY_MS_MAX = 20
const TIMEOUT_MS = 30_000
const SIZE_BYTES = 8

export class SimObserver implements Served {
  /** The newest rules for blocks that its release knows. */
  rules = 1
  readonly name: string
  ledger: LedgerNode | undefined
  life: Life | undefined
  /** Why it has stopped by itself, which it never should. */
  fatal: string | undefined
  readonly #world: ObserverWorld
  readonly #sources: readonly Source[]
  readonly #disk: SimDisk
  readonly #clock: MachineClock
  #lives = 0

  constructor(name: string, world: ObserverWorld, sources: (observer: SimObserver) => readonly Source[]) {
    this.name = name
    this.#world = world
    this.#disk = new SimDisk(world.random, { syncMaxMs: 5, readMaxMs: 0 })
    this.#clock = new MachineClock(world.timeline)
    this.#sources = sources(this)
  }

  start(): void {
    const life = new Life(this.name, ++this.#lives, this.#world.timeline, this.#clock, () => {})
    this.life = life
    life.run(() => {
      this.#open(life).catch((error: unknown) => this.#stops(life, error))
    })
  }

  /** The process dies in the middle of its work. */
  crash(): void {
    if (this.life) this.life.alive = false
    this.life = undefined
    this.ledger = undefined
    this.#disk.crash(true)
  }

  async #open(life: Life): Promise<void> {
    const { cast, random } = this.#world
    const { node, cosigner, gateway } = cast.keysOf(this.name, 0)
    const parts = await this.#disk.open(life, { writes() {}, durable() {}, changesFile() {} })
    const store = await LedgerStore.open(parts, cast.genesis, { fresh: true })
    const ids = [keyId(node.publicKey), keyId(cosigner.publicKey)]
    const ledger = await LedgerNode.open({
      name: this.name,
      store,
      network: noPeers,
      sources: this.#sources,
      rules: this.rules,
      clock: life,
      random: random.next,
      suites: { urgent: cast.suite, ordinary: cast.suite, past: cast.suite },
      nodeKey: node,
      cosigner,
      gateway,
      logger: listeningLogger(() => {}),
      meters: noMeters,
      knownEvidence: [],
      onEvidence: async () => {},
      onFatal: (error) => this.#stops(life, error),
      keyRing: {
        ids: async () => ({ inPlace: ids, next: [] }),
        prepare: async () => '',
        nodeSigner: async () => undefined,
        holds: async () => false,
        holdsGateway: async () => false,
      },
      outbox: { record: async () => {}, size: 0 },
      onOut: () => this.#stops(life, new Error('it takes itself for a removed member')),
    })
    await ledger.start()
    if (life.alive) this.ledger = ledger
  }

  #stops(life: Life, error: unknown): void {
    if (life.alive) this.fatal ??= errorMessage(error)
  }
}

/** `to` as a source of `from`. */
export function sourceOf(
  world: ObserverWorld,
  from: SimObserver,
  to: Served,
  count: ServedCount,
  lie?: Lie,
): Source {
  const { timeline, random } = world
  const delay = () => random.int(1, DELAY_MS_MAX)
  const call = <T>(answer: (ledger: LedgerNode) => Promise<T>, bytesOf: (value: T) => number): Promise<T> => {
    const caller = from.life
    return new Promise((resolve, reject) => {
      const back = (settle: () => void) => caller?.later(delay(), settle)
      const late = timeline.after(TIMEOUT_MS, () => caller?.run(() => reject(new Error('no answer in time'))))
      const fail = (error: unknown) => {
        late.cancelled = true
        back(() => reject(error))
      }
      timeline.after(delay(), () => {
        const { life, ledger } = to
        if (!life || !ledger) return fail(new Error('connection refused'))
        if (lie) count.lies++
        if (lie === 'is silent') return
        life.run(() => {
          answer(ledger).then((value) => {
            if (!life.alive) return fail(new Error('connection closed'))
            count.calls++
            count.bytes += bytesOf(value)
            late.cancelled = true
            back(() => resolve(value))
          }, fail)
        })
      })
    })
  }
  return {
    name: to.name,
    wait: (size, timeoutMs) =>
      call(
        async (ledger) => {
          if (lie === 'boasts') return { size: size + 1_000, aliveMs: 0 }
          if (lie !== 'keeps back') return ledger.finalBeyond(size, timeoutMs, from.name)
          // It answers as if nothing more had become final.
          await new Promise<void>((resolve) => void timeline.after(timeoutMs, resolve))
          return { size, aliveMs: 0 }
        },
        () => SIZE_BYTES,
      ),
    sync: (height) =>
      call(
        async (ledger) => {
          const answer = await ledger.sync(height)
          return lie === 'forges' ? forged(answer) : answer
        },
        (bytes) => bytes.length,
      ),
    submit: (leaves) =>
      call(
        async (ledger) => void (await ledger.submit(decodeEntryOrGroup(leaves), 'pending', 0)),
        () => 0,
      ),
  }
}

/** The answer with one byte of its first block changed. */
function forged(bytes: Uint8Array): Uint8Array {
  const answer = decodeSyncAnswer(bytes)
  const [first, ...others] = answer.blocks
  if (!first) return bytes
  const changed = first.slice()
  changed[changed.length >> 1]! ^= 1
  return encodeSyncAnswer({ ...answer, blocks: [changed, ...others] })
}
