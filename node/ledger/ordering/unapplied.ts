/**
 * Checks blocks, and keeps those that pass until they are applied, each with the chain state after it. Checking the
 * next block needs that state, and applying a block needs the entries that the check has decoded.
 */
import type { Configuration, Block as RaftBlock } from '../../../consensus/types.ts'
import { toHex } from '../../../src/bytes.ts'
import type { PublicKey, SignatureSuite } from '../../../src/crypto/suite.ts'
import { invariant, RefusedError } from '../../../src/errors.ts'
import { type Block, decodeBlockInSteps } from '../../../src/ledger/block.ts'
import { type ChainState, checkBlockInSteps, extend } from '../../../src/ledger/chain.ts'
import { type Entry, entryAt, uniqueHashes, uniqueIds, verifyAll } from '../../../src/ledger/entry.ts'
import { type Membership, orderingQuorum } from '../../../src/ledger/membership.ts'
import { RULES, unknownRules } from '../../../src/ledger/rules.ts'
import type { VerifyLanes } from '../../crypto/verify-queue.ts'
import { type Clock, inTurns, nextTurn } from '../../platform/clock.ts'
import { type AppliedBlock, type LedgerStore, toRaftBlock } from '../../store/ledger-store.ts'
import type { EvidenceCollector } from '../evidence/evidence.ts'
import type { Pool } from '../intake/pool.ts'

interface Known extends AppliedBlock {
  readonly state: ChainState
  readonly ids: ReadonlySet<string>
  /** A certificate covers it, so no other block can take its height. */
  readonly proven: boolean
}

/** The chain state after a block, and the ids of entries in the branch's blocks that are not applied. */
interface Base {
  readonly state: ChainState
  readonly ids: readonly string[]
}

/** Bytes of entries that are decoded in one turn of the event loop, which takes about 1 ms. */
const READ_BYTES_AT_ONCE = 65_536
/** Seals of invalid blocks that are kept as possible evidence. Their sender is disconnected after that. */
const EXAMINED_MAX = 4

export class Unapplied {
  readonly #store: LedgerStore
  readonly #pool: Pool
  readonly #suites: Pick<VerifyLanes, 'urgent' | 'past'>
  readonly #evidence: Pick<EvidenceCollector, 'sawSeal' | 'examine'>
  readonly #clock: Pick<Clock, 'soon'>
  /** The newest rules by which this node can judge blocks. */
  readonly #rules: number
  /**
   * By block hash: blocks of the log and of branches that peers have shown, proven blocks, and briefly blocks that Raft
   * may take.
   */
  readonly #known = new Map<string, Known>()
  /** By peer: hash of the last block of the branch that it has shown. The branch is kept like the log. */
  readonly #shown = new Map<string, string>()
  #tail: (() => string) | undefined

  constructor(
    store: LedgerStore,
    pool: Pool,
    suites: Pick<VerifyLanes, 'urgent' | 'past'>,
    evidence: Pick<EvidenceCollector, 'sawSeal' | 'examine'>,
    clock: Pick<Clock, 'soon'>,
    rules = RULES,
  ) {
    this.#store = store
    this.#pool = pool
    this.#suites = suites
    this.#evidence = evidence
    this.#clock = clock
    this.#rules = rules
  }

  /**
   * `tail` returns the hash of the last block in the log. From now on, blocks that are not in the log are forgotten.
   */
  setTail(tail: () => string): void {
    this.#tail = tail
  }

  /** The number of blocks that are kept. */
  get size(): number {
    return this.#known.size
  }

  /**
   * The chain state after the block with this hash. Undefined if it is neither kept here nor the last applied block.
   */
  stateAfter(hash: string): ChainState | undefined {
    return this.#known.get(hash)?.state ?? (hash === this.#store.tip.hash ? this.#store.state : undefined)
  }

  /**
   * The state for checking blocks on top of the one with this hash. Read it before the first await: it then has the ids
   * of blocks that are applied meanwhile.
   */
  #base(hash: string): Base {
    const state = this.stateAfter(hash)
    if (!state) throw new RefusedError('bad-chain', 'The blocks do not follow any block that this node has.')
    const ids: string[] = []
    for (let at = this.#known.get(hash); at; at = this.#known.get(toHex(at.block.seal.previous))) {
      ids.push(...at.ids)
    }
    return { state, ids }
  }

  /** Whether an entry, or one of its CloudEvents, is in a block of the unapplied branch that ends with `hash`. */
  overlaps(hash: string, entry: Entry): boolean {
    const names = entry.names
    for (let at = this.#known.get(hash); at; at = this.#known.get(toHex(at.block.seal.previous))) {
      const events = eventsOf(at)
      if (at.ids.has(entry.id) || names.some((name) => events.has(name))) return true
    }
    return false
  }

  /**
   * Checks consecutive blocks on top of the block with hash `parent`, with all signatures, and keeps them. Returns them
   * with the configurations that their changes bring. Throws RefusedError or FormatError, and then keeps none of them.
   * @param now this node's clock in ms since 1970; Infinity for blocks of the own log, which were not sealed just now
   */
  async check(parent: string, blocks: readonly RaftBlock[], now: number): Promise<RaftBlock[]> {
    const base = this.#base(parent)
    const read: AppliedBlock[] = []
    for (const block of blocks)
      read.push(await this.read(await inTurns(this.#clock, decodeMatching(block, now))))
    const checked = await this.#check(base, read, now, false, this.#suites.urgent).catch((error: unknown) => {
      this.#examine(read)
      throw error
    })
    // Raft decides at once whether it takes them. After that, blocks that are not in its log can be forgotten.
    this.#clock.soon(() => this.#forgetUnreached())
    return checked
  }

  /** An invalid block has a seal, too. It may contradict another seal of the same proposer. */
  #examine(blocks: readonly AppliedBlock[]): void {
    for (const { block } of blocks.slice(0, EXAMINED_MAX)) void this.#evidence.examine(block.leaves.at(-1))
  }

  /** As `check`, for blocks from `read` that a certificate has proven committed. */
  async checkProven(parent: string, blocks: readonly AppliedBlock[]): Promise<RaftBlock[]> {
    return this.#check(this.#base(parent), blocks, Number.POSITIVE_INFINITY, true, this.#suites.past)
  }

  /** As `check`, for a branch that `peer` shows as certified. It is kept until the peer shows another. */
  async checkBranch(peer: string, parent: string, blocks: readonly Block[]): Promise<void> {
    const base = this.#base(parent)
    const read: AppliedBlock[] = []
    for (const block of blocks) read.push(await this.read(block))
    await this.#check(base, read, Number.POSITIVE_INFINITY, false, this.#suites.past).catch(
      (error: unknown) => {
        this.#examine(read)
        throw error
      },
    )
    const last = blocks.at(-1)
    if (last) this.#shown.set(peer, last.id)
    this.#clock.soon(() => this.#forgetUnreached())
  }

  /** Decodes the entries of a block, a few in each turn of the event loop, so that other work goes on meanwhile. */
  async read(block: Block): Promise<AppliedBlock> {
    const entries: Entry[] = []
    let bytes = 0
    for (let i = 0; i < block.seal.count; i++) {
      if (bytes >= READ_BYTES_AT_ONCE) {
        bytes = 0
        await nextTurn(this.#clock)
      }
      const pooled = this.#pool.leaf(toHex(block.leafHashes[i]!))
      entries.push(pooled ?? entryAt(block, i))
      if (!pooled) bytes += block.leaves[i]!.length
    }
    return { block, entries }
  }

  async #check(
    base: Base,
    blocks: readonly AppliedBlock[],
    now: number,
    proven: boolean,
    suite: SignatureSuite,
  ): Promise<RaftBlock[]> {
    let { state } = base
    const seen = new Set([...base.ids, ...(await this.#recorded(blocks))])
    const passed: Known[] = []
    const configured: RaftBlock[] = []
    const signatures = []
    const sealers: PublicKey[] = []
    for (const { block, entries } of blocks) {
      // Below, the signatures show whether the admins have put these rules in force.
      if (state.membership.rules > this.#rules) break
      const checking = checkBlockInSteps(
        state,
        block,
        now,
        (id) => seen.has(id),
        (_, place) => entries[place]!,
      )
      const { sealSignature, entrySignatures } = await inTurns(this.#clock, checking)
      sealers.push(sealSignature.key)
      // Admission has verified the entries of the pool.
      const unknown = entrySignatures.filter((_, i) => !this.#pool.get(entries[i]!.id))
      signatures.push(sealSignature, ...unknown.flat())
      const { membership } = state
      state = extend(state, block, entries)
      configured.push(withConfiguration(block, membership, state.membership))
      const next = known(block, entries, state, proven)
      for (const id of next.ids) seen.add(id)
      passed.push(next)
    }
    if (!(await verifyAll(suite, signatures))) {
      throw new RefusedError('bad-signature', 'A block holds a signature that does not verify.')
    }
    if (passed.length < blocks.length) throw unknownRules(state.membership.rules, this.#rules)
    for (const [i, { block }] of passed.entries()) {
      this.#evidence.sawSeal(sealers[i]!, block.sealEnvelope, block.seal)
    }
    for (const block of passed) this.#remember(block)
    return configured
  }

  /** Keeps a block that this node has made of entries of its pool. Returns it as Raft needs it. */
  add(block: Block, entries: readonly Entry[]): RaftBlock {
    const parent = this.stateAfter(toHex(block.seal.previous))
    invariant(parent, 'A proposal must follow the tail of the log.')
    const state = extend(parent, block, entries)
    this.#remember(known(block, entries, state, false))
    return withConfiguration(block, parent.membership, state.membership)
  }

  #remember(block: Known): void {
    const { id } = block.block
    const isProven = block.proven || this.#known.get(id)?.proven === true
    if (block.state.height > this.#store.tip.height) this.#known.set(id, { ...block, proven: isProven })
  }

  /** Forgets blocks outside of the log and of shown branches: a lying leader could seal any number of them. */
  #forgetUnreached(): void {
    if (!this.#tail) return
    const kept = new Set<string>()
    for (const end of [this.#tail(), ...this.#shown.values()]) {
      for (let at = this.#known.get(end); at; at = this.#known.get(toHex(at.block.seal.previous))) {
        kept.add(at.block.id)
      }
    }
    for (const [hash, { proven }] of this.#known) {
      if (!proven && !kept.has(hash)) this.#known.delete(hash)
    }
  }

  /** The checked block with this hash. */
  get(hash: string): AppliedBlock | undefined {
    return this.#known.get(hash)
  }

  /** Forgets blocks at or below the applied height. */
  prune(): void {
    for (const [hash, { state }] of this.#known) {
      if (state.height <= this.#store.tip.height) this.#known.delete(hash)
    }
    for (const [peer, hash] of this.#shown) if (!this.#known.has(hash)) this.#shown.delete(peer)
  }

  /**
   * The unique hashes of entries that are in the applied chain at another index. At the same index it is the same block: it may come
   * from the leader and by catching up, and be applied while the second copy is being checked.
   */
  async #recorded(blocks: readonly AppliedBlock[]): Promise<string[]> {
    const leaves: { hash: Uint8Array; index: number }[] = []
    for (const { block, entries } of blocks) {
      for (const [i, entry] of entries.entries()) {
        for (const hash of uniqueHashes(entry)) leaves.push({ hash, index: block.seal.firstIndex + i })
      }
    }
    const found = await this.#store.leaves.find(leaves.map(({ hash }) => hash))
    const elsewhere = leaves.filter(({ index }, i) => found[i] !== undefined && found[i] !== index)
    return elsewhere.map(({ hash }) => toHex(hash))
  }
}

function known(block: Block, entries: readonly Entry[], state: ChainState, proven: boolean): Known {
  const ids = new Set<string>()
  for (const entry of entries) for (const id of uniqueIds(entry)) ids.add(id)
  return { block, entries, state, ids, proven }
}

/** Only a leader needs them, and only if it proposes on top of a block that is not applied yet. */
const eventNames = new WeakMap<readonly Entry[], ReadonlySet<string>>()

/** The CloudEvents of a block's entries, by `Entry.names`. */
function eventsOf({ entries }: Known): ReadonlySet<string> {
  const names = eventNames.get(entries) ?? new Set(entries.flatMap((entry) => entry.names))
  eventNames.set(entries, names)
  return names
}

/** The voters and learners. A node that was just removed stays a learner, so that it learns of its removal. */
export function configurationOf({ validators, learners, leaving, cosigners }: Membership): Configuration {
  const names = learners.map(({ name }) => name)
  return {
    voters: validators.map(({ name }) => name),
    quorum: orderingQuorum({ validators, cosigners }),
    learners: leaving === undefined ? names : [...names, leaving],
  }
}

function withConfiguration(block: Block, before: Membership, after: Membership): RaftBlock {
  const raftBlock = toRaftBlock(block)
  return before === after ? raftBlock : { ...raftBlock, configuration: configurationOf(after) }
}

/**
 * Decodes the block of a Raft block. Throws RefusedError if the header differs from the seal. Only blocks of the own log
 * may have holes: it had fetched them with a proof.
 */
function* decodeMatching(
  { height, term, hash, prev, body }: RaftBlock,
  now: number,
): Generator<undefined, Block> {
  const block = yield* decodeBlockInSteps(body, now === Number.POSITIVE_INFINITY)
  const { seal } = block
  if (block.id !== hash || seal.height !== height || seal.term !== term || toHex(seal.previous) !== prev) {
    throw new RefusedError('bad-chain', 'The header of a block does not agree with its seal.')
  }
  return block
}
