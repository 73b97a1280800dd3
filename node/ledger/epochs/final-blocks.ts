/** Final blocks in the form that epochs need. Decoding costs more than all else, so recent ones are kept as applied. */
import { invariant } from '../../../src/errors.ts'
import { type Block, decodeBlockInSteps } from '../../../src/ledger/block.ts'
import { decodeEnvelope } from '../../../src/ledger/dsse.ts'
import { type Entry, entryAt } from '../../../src/ledger/entry.ts'
import { EPOCH_LIMITS, type EpochBlock } from '../../../src/ledger/epoch.ts'
import type { KeyedLeaf } from '../../../src/ledger/epoch-rows.ts'
import { decodeLeaves } from '../../../src/ledger/hole.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { SUBMITTED } from '../../../src/ledger/payload-types.ts'
import { BLOCK_ENTRIES_MAX } from '../../../src/limits.ts'
import type { EpochBlocks } from '../../kernel/epochs.ts'
import { type Clock, inTurns } from '../../platform/clock.ts'
import type { AppliedBlock, LedgerStore } from '../../store/ledger-store.ts'

/** Leaves and claims that are kept: enough for the time that closing an epoch takes under full load. */
const RECENT_MAX = EPOCH_LIMITS.claims
/** Claims that are decoded in one turn of the event loop. */
const DECODED_AT_ONCE = 64

export interface FinalBlocksPorts {
  readonly store: LedgerStore
  readonly clock: Pick<Clock, 'soon'>
  readonly finalSize: () => number
}

export class FinalBlocks implements EpochBlocks {
  readonly #ports: FinalBlocksPorts
  /** By first leaf, oldest first. A block leaves when it is read. */
  readonly #recent = new Map<number, EpochBlock>()
  #recentWeight = 0

  constructor(ports: FinalBlocksPorts) {
    this.#ports = ports
  }

  applied({ block, entries }: AppliedBlock): void {
    if (block.holes) return
    const { firstIndex, count, time } = block.seal
    const members = this.#ports.store.members.at(firstIndex + 1)
    const kept = {
      seal: { firstIndex, count, time },
      leaves: entries.map((entry) => keyed(entry, members)),
      rules: members.rules,
    }
    this.#recent.set(firstIndex, kept)
    this.#recentWeight += weightOf(kept)
    while (this.#recentWeight > RECENT_MAX) this.#take(this.#recent.keys().next().value!)
  }

  #take(index: number): EpochBlock | undefined {
    const block = this.#recent.get(index)
    this.#recent.delete(index)
    if (block) this.#recentWeight -= weightOf(block)
    return block
  }

  async at(index: number): Promise<EpochBlock | 'pruned' | undefined> {
    const { store, clock, finalSize } = this.#ports
    // A certificate covers whole blocks.
    if (index >= finalSize()) return undefined
    const recent = this.#take(index)
    if (recent) return recent
    const facts = await store.chain.factsOfLeaf(index)
    invariant(facts?.firstIndex === index, 'An epoch begins with a block.', { index })
    const block = await inTurns(
      clock,
      decodeBlockInSteps((await store.chain.blockBytes(facts.height))!, true),
    )
    if (block.holes) return 'pruned'
    const members = store.members.at(index + 1)
    return {
      seal: block.seal,
      leaves: await inTurns(clock, keyedLeaves(block, members)),
      rules: members.rules,
    }
  }

  async timeOf(index: number): Promise<number> {
    return (await this.#ports.store.chain.factsOfLeaf(index))!.time
  }

  async prunedAt(height: number): Promise<number | undefined> {
    const { chain } = this.#ports.store
    const facts = await chain.facts(height)
    if (!facts || facts.size > chain.prunedTo) return undefined
    const { holes } = decodeLeaves((await chain.blockBytes(height))!, BLOCK_ENTRIES_MAX + 1)
    return holes.size > 0 ? facts.firstIndex : undefined
  }
}

function keyed({ envelope, claims }: Entry, members: Membership): KeyedLeaf {
  const { payloadType, signatures } = envelope
  const submitter = SUBMITTED.includes(payloadType)
    ? members.submitterByKeyId.get(signatures[0]!.keyid)?.name
    : undefined
  return { payloadType, claims, submitter }
}

function* keyedLeaves(block: Block, members: Membership): Generator<undefined, KeyedLeaf[]> {
  if (block.seal.height === 0) {
    return block.leaves
      .slice(0, -1)
      .map((leaf) => ({ payloadType: decodeEnvelope(leaf).payloadType, claims: [] }))
  }
  const leaves: KeyedLeaf[] = []
  let decoded = 0
  for (let place = 0; place < block.seal.count; place++) {
    const leaf = keyed(entryAt(block, place), members)
    leaves.push(leaf)
    decoded += 1 + leaf.claims.length
    if (decoded < DECODED_AT_ONCE) continue
    decoded = 0
    yield
  }
  return leaves
}

function weightOf({ leaves }: EpochBlock): number {
  return leaves.reduce((sum, { claims }) => sum + 1 + claims.length, 1)
}
