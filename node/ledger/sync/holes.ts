/**
 * Catching up over blocks whose old entries were pruned. A peer that lies could leave out the content of any entry, such
 * as a change of the members. So this node takes a tombstone only if a retention decision justifies it, and so many of the
 * present validators have shown it that one of them must be honest. It fills the holes with what any peer has: honest
 * peers always have the ledger's own records.
 */
import { equalBytes } from '../../../src/bytes.ts'
import { type Block, decodeBlock } from '../../../src/ledger/block.ts'
import { encodeLeaves, type Hole } from '../../../src/ledger/hole.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { lacksGroupSignature, mergeBlocks } from '../../../src/ledger/merge-blocks.ts'
import { justifies } from '../../../src/ledger/retention-decision.ts'
import type { Clock } from '../../platform/clock.ts'
import { Lookahead, type LookaheadPorts } from './lookahead.ts'
import type { BlockSource } from './source.ts'

/** Two answers. */
const BLOCKS_MAX = 512

export interface HolesPorts extends LookaheadPorts {
  /** Of this node. */
  readonly name: string
  /** The nodes that can be asked at present. None is trusted. */
  readonly sources: () => readonly BlockSource[]
  readonly clock: Pick<Clock, 'elapsed' | 'now'>
}

/** The justified tombstones of one source's copy of a block. */
interface Copy {
  readonly source: BlockSource
  readonly holes: ReadonlyMap<number, Hole>
}

interface Shown {
  /** With all content that any source has shown. */
  readonly block: Block
  readonly copies: readonly Copy[]
}

export class Holes {
  readonly #ports: HolesPorts
  readonly #lookahead: Lookahead
  /** By block hash: what peers have shown, but this node has not taken yet. */
  #shown = new Map<string, Shown>()

  constructor(ports: HolesPorts) {
    this.#ports = ports
    this.#lookahead = new Lookahead(ports)
  }

  /**
   * Returns the blocks of an answer with all content that peers have shown so far, or undefined if more peers must be
   * asked.
   */
  async fill(source: BlockSource, blocks: readonly Block[]): Promise<Block[] | undefined> {
    if (blocks.every(({ holes }) => !holes)) return [...blocks]
    if (blocks.some(lacksGroupSignature)) return undefined
    const members = await this.#lookahead.members(this.#ports.sources())
    const counts = mayConfirm(source, members) && (await this.#areJustified(source, blocks))
    const shown = blocks.map((block): Shown => {
      const before = this.#shown.get(block.id)
      const others = (before?.copies ?? []).filter(
        (copy) => copy.source.name !== source.name && mayConfirm(copy.source, members),
      )
      return {
        block: before ? mergeBlocks(block, before.block) : block,
        copies: counts && block.holes ? [...others, { source, holes: block.holes }] : others,
      }
    })
    const needed = this.#needed(members)
    const taken = shown.flatMap((each) => confirmed(each, needed) ?? [])
    const isSure = taken.length === blocks.length
    const kept = new Map([...this.#shown, ...shown.map((each) => [each.block.id, each] as const)])
    this.#shown = isSure ? new Map() : new Map([...kept].slice(-BLOCKS_MAX))
    return isSure ? taken : undefined
  }

  async #areJustified(source: BlockSource, blocks: readonly Block[]): Promise<boolean> {
    for (const { seal, holes } of blocks) {
      for (const hole of holes?.values() ?? []) {
        const decision = await this.#lookahead.decision(hole.decision, source)
        if (!justifies(decision, hole, seal.time, this.#ports.clock.now())) return false
      }
    }
    return true
  }

  /**
   * As many as the present membership demands. But a node that is far behind may have no link to the validators that joined
   * later, and would wait for ever. It then needs all that it knows, and at least as many as its own membership demands. The
   * threat model states what that costs.
   */
  #needed(present: Membership): number {
    const applied = this.#ports.store.members.newest
    const sources = this.#ports.sources().filter((source) => mayConfirm(source, present))
    const isMember = sources.some(({ member }) => member)
    const known = present.validators.filter(({ peerId }) => isMember && applied.nodeByPeerId.has(peerId))
    const reachable = new Set([...sources, ...known].map(({ name }) => name))
    reachable.delete(this.#ports.name)
    return Math.min(confirmationsFor(present), Math.max(confirmationsFor(applied), reachable.size))
  }
}

/** Of members, only validators count. An observer cannot authenticate its sources, and relies on its operator's choice. */
export function mayConfirm({ name, member }: BlockSource, { validatorByName }: Membership): boolean {
  if (!member) return true
  const validator = validatorByName.get(name)
  // A joining node has the names of its peers from another node, which may have given them to its own identities.
  return validator !== undefined && (member.peerId ?? validator.peerId) === validator.peerId
}

/** One more than the validators that may lie (consensus/README.md), but not more than there are others. */
export function confirmationsFor({ validators, cosigners }: Membership): number {
  const { length } = validators
  return Math.max(1, Math.min(2 * cosigners - length, length - 1))
}

/** The block, if enough copies agree on the events of each tombstone. False ones would make new events look like duplicates. */
function confirmed({ block, copies }: Shown, needed: number): Block | undefined {
  if (!block.holes) return block
  const holes = new Map<number, Hole>()
  for (const place of block.holes.keys()) {
    const shown = copies.flatMap((copy) => copy.holes.get(place) ?? [])
    const hole = shown.find((one) => shown.filter((other) => haveSameNames(one, other)).length >= needed)
    if (!hole) return undefined
    holes.set(place, hole)
  }
  return decodeBlock(encodeLeaves({ leaves: block.leaves, holes }), true)
}

function haveSameNames({ names }: Hole, other: Hole): boolean {
  return names.length === other.names.length && names.every((name, i) => equalBytes(name, other.names[i]!))
}
