/**
 * Fetches single blocks that lie ahead of this node's chain. To judge a tombstone, a node that catches up needs the present
 * validators and a retention decision, and both are usually later in the log. It finds their blocks by bisection, with the
 * request for blocks that every release answers, and takes nothing that a certificate does not cover.
 */
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { isSendersFault } from '../../../src/errors.ts'
import { type Block, decodeBlock } from '../../../src/ledger/block.ts'
import { applyChange, type Change } from '../../../src/ledger/change.ts'
import { entryAt } from '../../../src/ledger/entry.ts'
import { type Membership, policyOf } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { type RecordedRetention, recordedRetention } from '../../../src/ledger/retention-decision.ts'
import { decodeSyncAnswer, proveCommitted, type SyncAnswer } from '../../../src/light/sync.ts'
import { verifyCertificate } from '../../../src/notes/certificate.ts'
import { checkpointOf } from '../../../src/notes/checkpoint.ts'
import type { Clock } from '../../platform/clock.ts'
import { appliedRetention, type LedgerStore } from '../../store/ledger-store.ts'
import type { BlockSource } from './source.ts'

/** A source gets no further request after this time, since it may be slow on purpose. The next search continues the work. */
const SEARCH_MS = 10_000
/** How often a source is asked for further membership changes. */
const REFRESH_MS = 60_000
const ENDS_MAX = 256

export interface LookaheadPorts {
  readonly store: Pick<LedgerStore, 'chain' | 'genesis' | 'members' | 'tip'>
  readonly suite: SignatureSuite
  readonly clock: Pick<Clock, 'elapsed'>
}

/** The height of a block, and the size of the tree at its end. */
interface End {
  readonly height: number
  readonly size: number
}

/** A membership that is in force after a block. */
interface Era extends End {
  readonly membership: Membership
}

/** Returns undefined if the source fails, or its time is over. */
type Ask = (from: number, certified: number) => Promise<SyncAnswer | undefined>

export class Lookahead {
  readonly #ports: LookaheadPorts
  /** In the order of the log. */
  readonly #eras: Era[] = []
  /** Of verified blocks. They shorten later searches. */
  #ends: readonly End[] = []
  /** By leaf index. */
  readonly #decisions = new Map<number, RecordedRetention>()
  /** By source, and by `Clock.elapsed`. */
  readonly #refreshedAt = new Map<string, number>()

  constructor(ports: LookaheadPorts) {
    this.#ports = ports
  }

  /** The newest membership that any source has proved. All are asked, because one may withhold a change. */
  async members(sources: readonly BlockSource[]): Promise<Membership> {
    const { clock } = this.#ports
    for (const source of sources) {
      const refreshedAt = this.#refreshedAt.get(source.name) ?? Number.NEGATIVE_INFINITY
      if (clock.elapsed() - refreshedAt < REFRESH_MS) continue
      await unlessFalse(this.#followChanges(this.#asking(source)))
      this.#refreshedAt.set(source.name, clock.elapsed())
    }
    return this.#eraOf(Number.POSITIVE_INFINITY).membership
  }

  /** The retention decision at a leaf. Undefined if it is none, or if neither this node nor the source can show it now. */
  async decision(index: number, source: BlockSource): Promise<RecordedRetention | undefined> {
    const { tip, chain } = this.#ports.store
    const found =
      this.#decisions.get(index) ??
      (await (index < tip.size
        ? appliedRetention(chain, index)
        : unlessFalse(this.#fetchDecision(index, source))))
    if (found) this.#decisions.set(index, found)
    return found
  }

  async #fetchDecision(index: number, source: BlockSource): Promise<RecordedRetention | undefined> {
    // The certificate of the decision may be by validators that are not known yet.
    if (index >= this.#eraOf(Number.POSITIVE_INFINITY).size) await this.#followChanges(this.#asking(source))
    const block = await this.#find(index, this.#asking(source))
    const leaf = block?.leaves[index - block.seal.firstIndex]
    return leaf && recordedRetention(leaf, block.seal.time)
  }

  #asking(source: BlockSource): Ask {
    const { clock } = this.#ports
    const endMs = clock.elapsed() + SEARCH_MS
    return async (from, certified) => {
      if (clock.elapsed() > endMs) return undefined
      const bytes = await source.sync(from, certified).catch(() => undefined)
      return bytes && decodeSyncAnswer(bytes)
    }
  }

  /** The newest known membership for a leaf that this node has not applied. */
  #eraOf(index: number): Era {
    const { tip, members } = this.#ports.store
    const era = this.#eras.findLast(({ size }) => size <= index)
    return era && era.size > tip.size
      ? era
      : { height: tip.height, size: tip.size, membership: members.newest }
  }

  /** A source answers with the certificate of the next change, if there is one, so that change is in its last block. */
  async #followChanges(ask: Ask): Promise<void> {
    for (;;) {
      const era = this.#eraOf(Number.POSITIVE_INFINITY)
      const answer = await ask(era.height + 1, era.size)
      if (!answer?.blocks.length) return
      const index = checkpointOf(answer.certificate).size - 1
      const block = blockWith(index, await this.#verify(answer)) ?? (await this.#find(index, ask))
      const change = block && changeIn(block)
      if (!change) return
      // Refuses a change that is not the next one.
      const membership = applyChange(era.membership, change)
      if (membership.sequence > (this.#eras.at(-1)?.membership.sequence ?? 0))
        this.#eras.push({ ...endOf(block), membership })
    }
  }

  /** The block with a leaf. */
  async #find(index: number, ask: Ask): Promise<Block | undefined> {
    const era = this.#eraOf(index)
    let low = this.#ends.reduce<End>((a, b) => (b.size > a.size && b.size <= index ? b : a), era)
    let high = Number.POSITIVE_INFINITY
    for (let from = low.height + 1; from > low.height && index >= low.size; ) {
      const answer = await ask(from, era.size)
      if (!answer) return undefined
      const first = answer.blocks[0] && decodeBlock(answer.blocks[0], true).seal
      if (first && first.height !== from) return undefined
      // A block after the leaf may have a certificate of unknown validators. A false claim only spoils this search.
      if (!first || first.firstIndex > index) high = from - 1
      else {
        const blocks = await this.#verify(answer)
        const found = blockWith(index, blocks)
        if (found) return found
        low = endOf(blocks.at(-1)!)
      }
      // Each block has at least one leaf.
      high = Math.min(high, low.height + 1 + index - low.size)
      from = Math.floor((low.height + 1 + high) / 2)
    }
    return undefined
  }

  /** Throws ProofError or FormatError. */
  async #verify(answer: SyncAnswer): Promise<Block[]> {
    const { store, suite } = this.#ports
    const { size } = checkpointOf(answer.certificate)
    const members = size > store.tip.size ? this.#eraOf(size - 1).membership : store.members.at(size)
    const policy = policyOf(store.genesis.parameters.ledger, members)
    const { checkpoint } = await verifyCertificate(suite, policy, answer.certificate)
    const blocks = proveCommitted(answer, checkpoint, true)
    this.#ends = [...this.#ends.slice(1 - ENDS_MAX), endOf(blocks.at(-1)!)]
    return blocks
  }
}

/** Undefined if a source has sent something false. */
function unlessFalse<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (isSendersFault(error)) return undefined
    throw error
  })
}

function endOf({ seal, leaves }: Block): End {
  return { height: seal.height, size: seal.firstIndex + leaves.length }
}

function blockWith(index: number, blocks: readonly Block[]): Block | undefined {
  return blocks.find((block) => block.seal.firstIndex <= index && index < endOf(block).size)
}

/** Decodes only the entries that mention the payload type, since a block may have thousands. */
function changeIn(block: Block): Change | undefined {
  for (const [place, { buffer, byteOffset, length }] of block.leaves.slice(0, -1).entries()) {
    if (!Buffer.from(buffer, byteOffset, length).includes(PAYLOAD_TYPES.change)) continue
    const { change } = entryAt(block, place)
    if (change) return change
  }
  return undefined
}
