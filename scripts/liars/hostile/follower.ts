/**
 * A thin follower: the production state machine for ordering, with state only in memory, and no verification. With it a
 * hostile member receives honest traffic, takes part as far as an act wants, and can be elected. Its behaviour filters
 * every message that it sends.
 */
import { DEFAULT_LIMITS } from '../../../consensus/config.ts'
import { Driver } from '../../../consensus/driver.ts'
import type { Message } from '../../../consensus/messages.ts'
import { Raft } from '../../../consensus/raft.ts'
import type { Statement } from '../../../consensus/types.ts'
import { configurationOf } from '../../../node/ledger/ordering/unapplied.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { acknowledgementMessage } from '../../../src/ledger/acknowledgement.ts'
import { decodeEnvelope } from '../../../src/ledger/dsse.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { decodeSeal } from '../../../src/ledger/seal.ts'
import { voteMessage } from '../../../src/ledger/vote.ts'
import { Chain, refOf } from './chain.ts'

/** The same values as in node/ledger/replica/replica.ts. */
const TICK_MS = 50
const ELECTION_TICKS = 20
const HEARTBEAT_TICKS = 4
/** Limit on the entries that peers forward to it as the leader. It drops the rest. */
const POOL_MAX = 4_096
const BLOCK_ENTRIES = 256
/** The number of recent messages to keep, for acts that replay them. */
const HEARD_MAX = 128

/** How it deviates from the protocol. It is honest in everything that is not set. */
export interface Behaviour {
  /** Replaces a message to `to`. */
  readonly say?: (to: string, message: Message) => readonly Message[]
  /** Whether it handles a received message. */
  readonly hears?: (from: string, message: Message) => boolean
  /** As leader: which entries it orders. */
  readonly orders?: (entry: Entry) => boolean
  /** As leader: minimum time between blocks. */
  readonly blockMs?: number
  /** As leader: leaves that it adds to its next block. */
  readonly adds?: () => readonly Entry[]
  /** As leader: maximum number of entries in a block. */
  readonly blockEntries?: number
  /** As leader: the time of its next block, in ms since 1970. That of the block before is the least. */
  readonly sealTime?: () => number
  /** As leader: whether it proposes anything. */
  readonly proposes?: boolean
  /** As leader: whether it signs checkpoints as the log. */
  readonly signsAsLog?: boolean
  /** As leader: called with the entries that peers forward. */
  readonly onForwarded?: (from: string, entries: readonly Entry[]) => void
}

export interface FollowerPorts {
  readonly name: string
  readonly genesis: Genesis
  readonly nodeKey: Signer
  readonly send: (to: string, message: Message) => void
  /** Fetches committed blocks up to a height. */
  readonly pull: (height: number) => void
  readonly onTrouble: (what: string, error: unknown) => void
}

export class Follower {
  readonly chain: Chain
  readonly driver: Driver
  behaviour: Behaviour = {}
  /** The newest received messages and their senders. */
  readonly heard: { readonly from: string; readonly message: Message }[] = []
  readonly #ports: FollowerPorts
  readonly #pool = new Map<string, Entry>()
  #timer: NodeJS.Timeout | undefined
  #proposedAt = 0
  #proposing = false

  constructor(ports: FollowerPorts) {
    this.#ports = ports
    const { name, genesis, nodeKey, send, pull, onTrouble } = ports
    const { membership, parameters } = genesis
    const ledger = parameters.ledger
    const chain = new Chain(genesis)
    this.chain = chain
    const block = chain.applied[0]!
    const raft = new Raft({
      id: name,
      configuration: configurationOf(membership),
      electionTicks: ELECTION_TICKS,
      heartbeatTicks: HEARTBEAT_TICKS,
      // The longest election timeout: it becomes a candidate by itself only if no other node does.
      random: () => 0.99,
      hardState: { term: 0, vote: undefined, abstains: false },
      log: { blocks: [block], commit: 0 },
      certified: { block: refOf(block), proof: { kind: 'genesis' } },
      limits: { ...DEFAULT_LIMITS, windowBlocks: 2 },
    })
    raft.allowSigning()
    this.driver = new Driver(raft, {
      sign: (statement) => nodeKey.sign(statementBytes(ledger, statement)),
      verify: async () => true,
      sealer: async (_, seal) => decodeSeal(decodeEnvelope(seal).payload).proposer,
      configurationAfter: async () => configurationOf(membership),
      configurationsFor: async () => [configurationOf(membership)],
      isGenesis: () => true,
      isCovered: async () => true,
      persist: async () => {},
      send: (to, message) => {
        for (const said of this.behaviour.say?.(to, message) ?? [message]) send(to, said)
      },
      check: async (blocks) => blocks.map((each) => chain.read(each)),
      apply: async (blocks) => {
        for (const each of blocks) chain.apply(each)
      },
      onSoftState: () => {},
      onBehind: pull,
      onUnknownBase: () => {},
      onBadMessage: (from, error) => onTrouble(`handling a message of ${from}`, error),
      onFatal: (error) => onTrouble('running the follower', error),
    })
  }

  start(): void {
    this.#timer = setInterval(() => {
      this.driver.tick()
      this.propose()
    }, TICK_MS)
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.driver.stop()
  }

  hear(from: string, message: Message): void {
    this.heard.push({ from, message })
    if (this.heard.length > HEARD_MAX) this.heard.shift()
    if (this.behaviour.hears?.(from, message) ?? true) this.driver.deliver(from, message)
  }

  /** Peers have forwarded these entries to it as the leader. */
  forwarded(from: string, entries: readonly Entry[]): void {
    if (this.driver.raft.role !== 'leader') return
    for (const entry of entries) if (this.#pool.size < POOL_MAX) this.#pool.set(entry.id, entry)
    this.behaviour.onForwarded?.(from, entries)
  }

  /** As leader: proposes the next block if there are entries to order. */
  propose(): void {
    if (this.#proposing || this.driver.raft.role !== 'leader' || this.behaviour.proposes === false) return
    this.#proposing = true
    this.#propose()
      .catch((error: unknown) => this.#ports.onTrouble('proposing a block', error))
      .finally(() => {
        this.#proposing = false
      })
  }

  async #propose(): Promise<void> {
    const { raft } = this.driver
    const { name, nodeKey } = this.#ports
    const { blockMs = 0, blockEntries = BLOCK_ENTRIES, sealTime = Date.now } = this.behaviour
    if (!raft.canPropose() || Date.now() - this.#proposedAt < blockMs) return
    const before = this.chain.stateAfter(raft.tail.hash)
    if (!before) return
    const opens = raft.needsOpening
    const entries = opens ? [] : [...this.#next(blockEntries), ...(this.behaviour.adds?.() ?? [])]
    if (!opens && entries.length === 0) return
    const { term } = raft
    const block = await this.chain.forge(before, {
      term,
      proposer: name,
      signer: nodeKey,
      entries,
      time: sealTime(),
    })
    this.#proposedAt = Date.now()
    this.driver.propose(this.chain.read(block))
  }

  /** Picks the leaves of the first pending entries and groups that may be in one block. */
  #next(most: number): Entry[] {
    const chosen: Entry[] = []
    const events = new Set<string>()
    for (const [id, entry] of this.#pool) {
      if (this.chain.has(entry)) this.#pool.delete(id)
      else if (this.behaviour.orders?.(entry) ?? true) {
        const names = entry.claims.map(({ source, id: event }) => `${source} ${event}`)
        if (names.some((event) => events.has(event))) continue
        for (const event of names) events.add(event)
        chosen.push(...leavesOf(entry))
        if (chosen.length >= most) break
      }
    }
    return chosen
  }
}

/** Returns the bytes that a statement's signature covers. */
export function statementBytes(ledger: string, statement: Statement): Uint8Array {
  if (statement.kind === 'acknowledgement') {
    const { term, height, hash } = statement
    return acknowledgementMessage({ ledger, term, height, hash })
  }
  const { term, candidate, base } = statement
  return voteMessage({ ledger, term, candidate, base: refOf(base) })
}
