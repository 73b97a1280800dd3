/**
 * Pulls committed blocks when this node has fallen behind. It asks the peers in turn, verifies one part while it
 * fetches the next, and hands the blocks to Raft.
 */

import type { Driver } from '../../../consensus/driver.ts'
import { toHex } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorMessage, isSendersFault, ProofError } from '../../../src/errors.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import { decodeSyncAnswer, encodeCovering, proveCommitted, type SyncAnswer } from '../../../src/light/sync.ts'
import type { Checkpoint } from '../../../src/notes/checkpoint.ts'
import type { Network } from '../../net/network.ts'
import { type Clock, sleep } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import { Wakeup } from '../../platform/wakeup.ts'
import type { AppliedBlock, LedgerStore } from '../../store/ledger-store.ts'
import { type EvidenceCollector, forked } from '../evidence/evidence.ts'
import type { Certifier } from '../finality/certifier.ts'
import type { Unapplied } from '../ordering/unapplied.ts'
import { encodeRequest } from '../wire/requests.ts'
import { Holes } from './holes.ts'
import { type PeerNetwork, peerSource, peerSources } from './peer-sources.ts'
import type { BlockSource } from './source.ts'

const REQUEST_TIMEOUT_MS = 10_000
const RETRY_MS = 500
/** How long other peers are preferred to one that gave no answer, a wrong one, or a late one. */
const USELESS_MS = 60_000
/** An answer counts as late after this time. */
const LATE_MS = 2_000
/** After a fork, this many blocks are searched for a proposer that has sealed both sides. */
const FORK_BLOCKS = 32
/** How often each peer is asked without success before this node gives up until it hears of new blocks. */
const ROUNDS_MAX = 4

export interface PullerPorts {
  readonly name: string
  readonly network: PeerNetwork & Pick<Network, 'misbehaved'>
  /** Only on an observer, which has no peers. */
  readonly sources?: readonly BlockSource[] | undefined
  readonly suite: SignatureSuite
  readonly driver: Driver
  readonly store: Pick<LedgerStore, 'chain' | 'genesis' | 'members' | 'tip'>
  readonly unapplied: Unapplied
  readonly certifier: Certifier
  readonly evidence: EvidenceCollector
  readonly clock: Clock
  readonly logger: Logger
  /** This node is outside of the membership. Then it pulls on its own account, not because it hears of blocks. */
  readonly outside: boolean
  readonly onFatal: (error: unknown) => void
}

/** The peer gave no answer that helps. */
export class Unanswered extends Error {}

/** Blocks that a peer has proven committed. Their entries are decoded, but not checked yet. */
interface Part {
  readonly peer: string
  readonly certificate: string
  readonly checkpoint: Checkpoint
  readonly blocks: readonly AppliedBlock[]
  /** Audit path of the last block's seal in the certified tree. */
  readonly path: readonly Uint8Array[]
}

function lastHeight(part: Part | undefined): number | undefined {
  return part?.blocks.at(-1)?.block.seal.height
}

export class Puller {
  readonly #ports: PullerPorts
  /** Height up to which committed blocks exist, as far as this node has heard. */
  #target = 0
  readonly #progress = new Wakeup()
  #pulling = false
  #refreshing = false
  #stopped = false
  #turn = 0
  /** When peers that gave no useful answer may be asked again, by `Clock.elapsed`. */
  readonly #uselessUntil = new Map<string, number>()
  readonly #holes: Holes
  /** Number of blocks that were committed because they were pulled. */
  #installed = 0

  constructor(ports: PullerPorts) {
    const { sources, network, store } = ports
    this.#ports = ports
    this.#holes = new Holes({ ...ports, sources: () => sources ?? peerSources(network, store) })
  }

  /** Pulls missing blocks up to `height`, because a peer says that they are committed. */
  pullTo(height: number): void {
    if (this.#ports.outside) return
    this.#target = Math.max(this.#target, height)
    if (!this.#pulling && !this.#stopped) void this.#pull()
  }

  /** Asks a peer for its certificate alone. This node has the blocks, but missed the cosignatures. */
  async refreshCertificate(peer: string): Promise<void> {
    // One request at a time, however often peers announce a newer certificate.
    if (this.#refreshing || this.#stopped) return
    this.#refreshing = true
    try {
      await this.#fetch(peer, Number.MAX_SAFE_INTEGER)
    } catch (error) {
      this.isPeersFault(error)
      this.#ports.logger.debug({ peer, error: errorMessage(error) }, 'no newer certificate')
    }
    this.#refreshing = false
  }

  /**
   * Pulls final blocks without having heard of any. Nodes that are outside of the membership or hear no leader do so.
   * Returns the peer if this node then has everything that the peer claims to have.
   */
  async pullFinal(): Promise<string | undefined> {
    if (this.#pulling || this.#stopped) return undefined
    this.#pulling = true
    const peer = this.#nextPeer()
    try {
      return (await this.#run(Number.POSITIVE_INFINITY, peer)) ? peer : undefined
    } catch (error) {
      this.isPeersFault(error)
      this.#ports.logger.debug({ error: errorMessage(error) }, 'following failed with this peer')
      return undefined
    } finally {
      this.#pulling = false
      if (this.#ports.driver.raft.commit < this.#target) this.pullTo(this.#target)
    }
  }

  /** Call this when blocks have been applied: the next part may be handed to Raft. */
  applied(): void {
    this.#progress.notify()
  }

  stop(): void {
    this.#stopped = true
    this.#progress.notify()
  }

  async #pull(): Promise<void> {
    const { driver, network, clock, logger } = this.#ports
    this.#pulling = true
    for (let idle = 0; !this.#stopped && driver.raft.commit < this.#target; idle++) {
      const before = this.#installed
      try {
        await this.#run(this.#target)
      } catch (error) {
        if (!this.isPeersFault(error)) break
        logger.info({ error: errorMessage(error) }, 'catching up failed with this peer; trying another')
      }
      // Only pulled blocks count. Under load, ordering commits others, and a search for a false height would not end.
      if (this.#installed > before) {
        idle = 0
        continue
      }
      // No peer has it. Either the height was false, or its certificate is still to come, and a peer will announce it.
      if (idle >= ROUNDS_MAX * network.peers().length) this.#target = driver.raft.commit
      else await sleep(clock, RETRY_MS)
    }
    this.#pulling = false
  }

  /**
   * Takes an answer that an observer got from a source, for the blocks from `from` on. Resolves once they are applied.
   * Rejects if the source is to blame: see isPeersFault.
   */
  async receive(source: BlockSource, from: number, answer: SyncAnswer): Promise<void> {
    const part = await this.#verify(source, from, answer)
    if (!part || part.blocks.length === 0) return
    await this.#take(part)
    await this.#appliedTo(this.#ports.driver.raft.commit)
  }

  /** Whether a peer has caused the error. If not, this node stops. */
  isPeersFault(error: unknown): boolean {
    if (error instanceof Unanswered || isSendersFault(error)) return true
    if (!this.#stopped) this.#ports.onFatal(error)
    return false
  }

  /**
   * Pulls up to `height`, or until a peer has no more. It verifies one part while it fetches the next and applies the
   * one before. True if this node then has everything that the first peer had when it was asked.
   */
  async #run(height: number, peer = this.#nextPeer()): Promise<boolean> {
    const { store, certifier, driver } = this.#ports
    // Waits for what an earlier run has handed to Raft, so that it is not fetched again.
    await this.#appliedTo(driver.raft.commit)
    const { boundaryDue, size: certified } = certifier
    const { sequence } = store.members.newest
    let part = await this.#fetch(peer, store.tip.height + 1)
    if (part?.blocks.length === 0) {
      // The certificate of a change may need this node under the keys that the change names. Then no more will come.
      const { size } = part.checkpoint
      return size <= certified || (!boundaryDue && store.tip.size >= size)
    }
    const there = part?.checkpoint.size
    for (let last = lastHeight(part); part && last !== undefined && !this.#stopped; last = lastHeight(part)) {
      const next = last < height ? this.#fetch(this.#nextPeer(), last + 1) : undefined
      // Awaited below, unless this part fails first.
      next?.catch(() => {})
      await this.#take(part)
      part = await next
    }
    await this.#appliedTo(driver.raft.commit)
    // An answer ends at a change of membership. Then the peer may have more.
    const sameMembers = store.members.newest.sequence === sequence
    return there !== undefined && !boundaryDue && sameMembers && store.tip.size >= there
  }

  /** Takes the peers in turn. One that was useless lately is asked only if there is no other. */
  #nextPeer(): string | undefined {
    const { network, clock } = this.#ports
    const peers = network.peers()
    const useful = peers.filter((peer) => (this.#uselessUntil.get(peer) ?? 0) <= clock.elapsed())
    const asked = useful.length > 0 ? useful : peers
    return asked[this.#turn++ % Math.max(asked.length, 1)]
  }

  /** One request. Rejects if the peer gives no answer or a wrong one, and then prefers other peers for a while. */
  async #fetch(peer: string | undefined, from: number): Promise<Part | undefined> {
    if (peer === undefined) return undefined
    try {
      return await this.#ask(peer, from)
    } catch (error) {
      if (this.isPeersFault(error)) this.#avoid(peer)
      throw error
    }
  }

  #avoid(peer: string): void {
    this.#uselessUntil.set(peer, this.#ports.clock.elapsed() + USELESS_MS)
  }

  async #ask(peer: string, from: number): Promise<Part | undefined> {
    const { network, store, certifier, clock } = this.#ports
    const source = peerSource(network, store, peer)
    const asked = clock.elapsed()
    const bytes = await source.sync(from, certifier.size).catch((cause: unknown) => {
      throw new Unanswered(errorMessage(cause))
    })
    // A lying peer could slow down catching up by answering late.
    if (clock.elapsed() - asked < LATE_MS) this.#uselessUntil.delete(peer)
    else this.#avoid(peer)
    return this.#verify(source, from, decodeSyncAnswer(bytes))
  }

  /** Verifies the certificate, and that it covers the blocks. Decodes their entries. */
  async #verify(source: BlockSource, from: number, answer: SyncAnswer): Promise<Part | undefined> {
    const { certifier, unapplied } = this.#ports
    if (answer.certificate === '') return undefined
    const checkpoint = await certifier.receiveCertificate(answer.certificate)
    const shown = proveCommitted(answer, checkpoint, true)
    const proven = await this.#holes.fill(source, shown)
    if (!proven)
      throw new Unanswered(
        'It has tombstones, which need a retention decision and the confirmation of other validators.',
      )
    if ((proven[0]?.seal.height ?? from) > from) {
      throw new ProofError('bad-inclusion', 'The response omits the first block that was asked for.')
    }
    const blocks: AppliedBlock[] = []
    for (const block of proven) blocks.push(await unapplied.read(block))
    return { peer: source.name, certificate: answer.certificate, checkpoint, blocks, path: answer.path }
  }

  /** Checks the blocks with all signatures, and hands them to Raft once the part before them is applied. */
  async #take({ peer, certificate, blocks: all, path }: Part): Promise<void> {
    const { driver, store, unapplied } = this.#ports
    const blocks = all.filter(({ block }) => block.seal.height > store.tip.height)
    const seal = blocks[0]?.block.seal
    if (!seal) return
    const parent = toHex(seal.previous)
    // This node's applied blocks are committed, too. So proven blocks that do not follow them are a fork.
    if (seal.height === store.tip.height + 1 && parent !== store.tip.hash)
      await this.#foundFork(peer, certificate)
    const checked = await unapplied.checkProven(parent, blocks)
    await this.#appliedTo(seal.height - 1)
    const last = blocks.at(-1)!.block.leaves.at(-1)!
    if (this.#stopped) return
    const before = driver.raft.commit
    driver.install(checked, encodeCovering({ certificate, seal: last, path }))
    this.#installed += driver.raft.commit - before
  }

  /** Resolves when the block at `height` is applied, or this replica stops. */
  async #appliedTo(height: number): Promise<void> {
    while (!this.#stopped && this.#ports.store.tip.height < height) await this.#progress.wait()
  }

  /** The quorum has certified another chain than this node has applied. Searches for who sealed both, and stops. */
  async #foundFork(peer: string, certificate: string): Promise<never> {
    const { network, store, evidence, certifier } = this.#ports
    const { height, hash } = store.tip
    const from = Math.max(1, height - FORK_BLOCKS)
    const rivals = await network
      .request(peer, encodeRequest({ kind: 'blocks', from, certified: certifier.size }), REQUEST_TIMEOUT_MS)
      .then((bytes) => decodeSyncAnswer(bytes).blocks.map((block) => decodeBlock(block, true)))
      .catch(() => [])
    for (const rival of rivals) await evidence.examine(rival.leaves.at(-1))
    await evidence.idle()
    throw forked(evidence.accusations, { height, ours: hash, certificate, from: peer })
  }
}
