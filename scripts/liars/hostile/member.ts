/** A hostile member: it has a validator's keys, uses the real network, and runs its own follower instead of a node. */
import { join } from 'node:path'
import type { Lead } from '../../../consensus/messages.ts'
import type { Certified } from '../../../consensus/types.ts'
import { decodeMessage } from '../../../consensus/wire.ts'
import { readKeyFile } from '../../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../../node/crypto/openssl.ts'
import { FILES, readNodeFolder } from '../../../node/folder/layout.ts'
import { FRAME, type FrameKind } from '../../../node/net/network.ts'
import { createLogger, type Logger } from '../../../node/platform/logger.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { errorMessage } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { Genesis } from '../../../src/ledger/genesis.ts'
import { decodeEntryOrGroup, splitAtSignatures } from '../../../src/ledger/group.ts'
import { decodeEntryBundle } from '../../../src/merkle/tiles.ts'
import { ActFailed } from './act-failed.ts'
import { catchUp } from './catch-up.ts'
import { Follower } from './follower.ts'
import { Forge, type MemberKeys } from './forge.ts'
import type { InventedKeys } from './invented-keys.ts'
import { type OpenNetwork, openNetwork } from './open-network.ts'
import { until } from './wait.ts'
import { Wire } from './wire.ts'

const CONNECT_MS = 20_000
/** Interval at which the leader signs its newest checkpoint as the log. */
const LOG_LINE_MS = 250
/** The number of entries from peers to keep, for acts that use them. */
const SEEN_MAX = 256

/** Controls the processes of the honest nodes. Each resolves when it is done. */
export interface Processes {
  readonly pause: (node: string) => Promise<void>
  readonly resume: (node: string) => Promise<void>
  /** Kills the process of a node, as may happen to any machine, restarts it, and waits until it answers. */
  readonly restart: (node: string) => Promise<void>
}

/** Answers the requests of peers, such as for blocks or for the committed height. */
export type Answer = (from: string, question: Uint8Array) => Promise<Uint8Array>

const NOTHING: Answer = async () => new Uint8Array(0)

export class Member {
  readonly name: string
  readonly genesis: Genesis
  readonly nodeKey: Signer
  readonly processes: Processes
  readonly follower: Follower
  readonly forge: Forge
  readonly wire: Wire
  readonly qkdKeys: InventedKeys | undefined
  answer: Answer = NOTHING
  /** Entries received from peers, newest last. */
  readonly seen: Entry[] = []
  readonly #logger: Logger
  readonly #opened: OpenNetwork
  #isCatchingUp = false
  #logLine: NodeJS.Timeout | undefined

  private constructor(name: string, genesis: Genesis, keys: MemberKeys, opened: OpenNetwork, parts: Parts) {
    this.name = name
    this.genesis = genesis
    this.nodeKey = keys.nodeKey
    this.processes = parts.processes
    this.#logger = parts.logger
    this.#opened = opened
    this.qkdKeys = opened.qkdKeys
    this.wire = new Wire(opened.network)
    this.follower = new Follower({
      name,
      genesis,
      nodeKey: keys.nodeKey,
      send: (to, message) => void this.wire.send(to, message),
      pull: (height) => void this.#catchUp(height),
      onTrouble: (what, error) => this.#logger.info({ error: errorMessage(error) }, `error: ${what}`),
    })
    this.forge = new Forge(name, keys, this.follower.chain)
  }

  /** Joins the cluster with the keys of the node in `dir`. */
  static async join(dir: string, processes: Processes): Promise<Member> {
    const { config, genesis } = await readNodeFolder(dir)
    const { name } = config
    const logger = createLogger(name, 'info')
    const key = async (file: string) => {
      const { alg, seed } = await readKeyFile(join(dir, file))
      return { seed, signer: opensslSuite.signer(alg, seed) }
    }
    const { seed: nodeSeed, signer: nodeKey } = await key(FILES.nodeKey)
    const cosigner = (await key(FILES.cosignerKey)).signer
    const gateway = (await key(FILES.gatewayKey)).signer
    const opened = await openNetwork({ dir, config, genesis, nodeSeed, nodeKey, logger })
    const keys = { nodeKey, cosigner, gateway }
    const member = new Member(name, genesis, keys, opened, { processes, logger })
    await member.#start()
    return member
  }

  async #start(): Promise<void> {
    await this.#opened.network.start({
      frame: (from, kind, bytes) => this.#hear(from, kind, bytes),
      request: (from, question) => this.answer(from, question),
      isBrief: () => false,
      gossip: async () => 'accept',
      connected: () => {},
      disconnected: (peer) => this.follower.driver.lostLink(peer),
    })
    this.follower.start()
    this.#logLine = setInterval(() => void this.#signAsLog(), LOG_LINE_MS)
  }

  async stop(): Promise<void> {
    clearInterval(this.#logLine)
    await this.follower.stop()
    await this.#opened.close()
  }

  /** Waits until it is connected to all others and follows a leader. Throws ActFailed after `ms`. */
  async settle(ms = CONNECT_MS): Promise<void> {
    const connected = () => {
      const { leader, role } = this.follower.driver.raft
      return this.wire.peers.length === this.others.length && (leader !== undefined || role === 'leader')
    }
    if (!(await until(connected, ms)))
      throw new ActFailed('it is not connected to all peers, or there is no leader')
    // This process has lost the blocks that the node before it acknowledged. An idle leader does not send them again.
    if (this.follower.chain.applied.length === 1) await this.#catchUp(1)
  }

  // ---- state

  get ledger(): string {
    return this.genesis.parameters.ledger
  }

  /** The other validators. */
  get others(): readonly string[] {
    return this.genesis.membership.validators.map(({ name }) => name).filter((name) => name !== this.name)
  }

  get term(): number {
    return this.follower.driver.raft.term
  }

  get leads(): boolean {
    return this.follower.driver.raft.role === 'leader'
  }

  /** The leader's name. Throws ActFailed if there is no leader, or if this member leads. */
  get leader(): string {
    const { leader } = this.follower.driver.raft
    if (leader === undefined || leader === this.name)
      throw new ActFailed('no honest node leads at the moment')
    return leader
  }

  /** A node that does not lead. */
  get someFollower(): string {
    const { leader } = this
    return this.others.filter((name) => name !== leader).at(this.term % 2)!
  }

  get certified(): Certified {
    return this.follower.driver.raft.certified
  }

  /** The newest term certificate that it received. Throws ActFailed if there is none. */
  get lead(): Lead {
    const heard = this.follower.heard.findLast(({ message }) => message.kind === 'lead')
    if (heard?.message.kind === 'lead') return heard.message
    throw new ActFailed('it has received no term certificate lately')
  }

  /** The addresses at which the other nodes listen for peers, by name. */
  get addresses(): ReadonlyMap<string, { readonly host: string; readonly port: number }> {
    const nodes = this.others.map((name) => this.genesis.membership.nodeByName.get(name)!)
    return new Map(
      nodes.map(({ name, addresses }) => {
        const [, , host, , port] = addresses[0]!.split('/')
        return [name, { host: host!, port: Number(port) }]
      }),
    )
  }

  // ---- what it does as a member

  #hear(from: string, kind: FrameKind, bytes: Uint8Array): void {
    try {
      if (kind === FRAME.raft) this.follower.hear(from, decodeMessage(bytes))
      else if (kind === FRAME.forward || kind === FRAME.late) {
        const entries = splitAtSignatures(decodeEntryBundle(bytes, 65_536)).map((leaves) =>
          decodeEntryOrGroup(leaves),
        )
        this.seen.push(...entries)
        this.seen.splice(0, Math.max(0, this.seen.length - SEEN_MAX))
        this.follower.forwarded(from, entries)
      }
    } catch (error) {
      this.#logger.info({ from, kind, error: errorMessage(error) }, 'error: reading a frame')
    }
  }

  /** As leader, signs its newest tree as the log, which makes it final, unless the current behaviour forbids that. */
  async #signAsLog(): Promise<void> {
    if (!this.leads || this.follower.behaviour.signsAsLog === false) return
    const { tip, root } = this.follower.chain
    const checkpoint = { origin: this.ledger, size: tip.size, root }
    const note = await this.forge.cosigned(checkpoint, Math.floor(Date.now() / 1_000))
    this.wire.frames(FRAME.cosignature, note)
  }

  async #catchUp(height: number): Promise<void> {
    if (this.#isCatchingUp) return
    this.#isCatchingUp = true
    try {
      await catchUp(this.follower, this.wire, height)
    } catch (error) {
      this.#logger.info({ error: errorMessage(error) }, 'error: catching up')
    } finally {
      this.#isCatchingUp = false
    }
  }
}

interface Parts {
  readonly processes: Processes
  readonly logger: Logger
}
