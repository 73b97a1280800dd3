/**
 * The path of a block under Raft: it is written to the log, checked, and applied once it is committed. Then the
 * listeners are called in order. The driver never calls one of these methods before its previous call has resolved.
 */
import type { Write } from '../../../consensus/driver.ts'
import type { BlockRef, Block as RaftBlock } from '../../../consensus/types.ts'
import { invariant } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { checkRules, RULES } from '../../../src/ledger/rules.ts'
import type { Clock } from '../../platform/clock.ts'
import type { AppliedBlock, LedgerStore } from '../../store/ledger-store.ts'
import type { Certifier } from '../finality/certifier.ts'
import type { ValidatorClocks } from '../finality/validator-clocks.ts'
import type { PendingEntries } from '../intake/pending-entries.ts'
import type { Pool } from '../intake/pool.ts'
import type { LedgerMeters } from '../meters/meters.ts'
import type { Timeliness } from './timeliness.ts'
import type { Unapplied } from './unapplied.ts'

/** What was applied in one write. */
export interface AppliedBatch {
  readonly blocks: readonly AppliedBlock[]
  readonly entries: readonly Entry[]
  /** Whether one of the entries has changed the membership. */
  readonly changesMembers: boolean
}

/** Must not throw: that would stop the node. */
export type BlockListener = (batch: AppliedBatch) => void

export interface BlockPipelinePorts {
  readonly store: LedgerStore
  readonly unapplied: Unapplied
  readonly certifier: Pick<Certifier, 'apply'>
  readonly pending: Pick<PendingEntries, 'recorded'>
  readonly pool: Pick<Pool, 'size'>
  readonly clock: Pick<Clock, 'now' | 'elapsed'>
  readonly clocks: Pick<ValidatorClocks, 'now'>
  readonly timeliness: Pick<Timeliness, 'received'>
  readonly metrics: LedgerMeters
  readonly rules?: number
}

export class BlockPipeline {
  /** Called in this order when blocks have been applied. */
  listeners: readonly BlockListener[] = []
  readonly #ports: BlockPipelinePorts
  /** Height of the last block in the log on disk. */
  #logEnd: number

  constructor(logEnd: number, ports: BlockPipelinePorts) {
    this.#logEnd = logEnd
    this.#ports = ports
  }

  async persist(write: Write): Promise<void> {
    const { store, metrics, clock } = this.#ports
    const { truncateFrom, blocks } = write
    const end = metrics.persistSeconds.startTimer()
    const startMs = clock.elapsed()
    await store.log.persist(write, this.#logEnd)
    this.#logEnd = blocks.at(-1)?.height ?? (truncateFrom === undefined ? this.#logEnd : truncateFrom - 1)
    end()
    metrics.steps?.written(
      blocks.map(({ height }) => height),
      startMs,
    )
  }

  /** Undefined if `parent` is not here. Throws RefusedError or FormatError if a block breaks a rule. */
  async check(blocks: readonly RaftBlock[], parent: BlockRef): Promise<readonly RaftBlock[] | undefined> {
    const { unapplied, clock, clocks, timeliness } = this.#ports
    if (!unapplied.stateAfter(parent.hash)) return undefined
    // The later of the two: if all clocks were set forward at once, the announcements are out of date for a moment.
    const checked = await unapplied.check(parent.hash, blocks, Math.max(clock.now(), clocks.now()))
    timeliness.received(checked)
    return checked
  }

  async apply(committed: readonly RaftBlock[]): Promise<void> {
    const { store, unapplied, pending, metrics, clock, rules = RULES } = this.#ports
    const blocks = committed.map(({ hash, height }) => {
      const block = unapplied.get(hash)
      invariant(block, 'A committed block was never checked.', { height })
      return block
    })
    const end = metrics.applySeconds.startTimer()
    const startMs = clock.elapsed()
    const { newest } = store.members
    await this.#ports.certifier.apply(blocks)
    end()
    metrics.steps?.applied(blocks, startMs)
    // Stops the node: it cannot judge the next block. A newer release goes on from here.
    checkRules(store.members.newest.rules, rules)
    unapplied.prune()
    const entries = blocks.flatMap((block) => block.entries)
    await pending.recorded(entries)
    this.#measure(blocks, entries)
    const batch = { blocks, entries, changesMembers: store.members.newest !== newest }
    for (const listener of this.listeners) listener(batch)
  }

  #measure(blocks: readonly AppliedBlock[], entries: readonly Entry[]): void {
    const { store, pool, metrics, clock } = this.#ports
    metrics.entriesApplied.inc(entries.length)
    metrics.blocksApplied.inc(blocks.length)
    metrics.height.set(store.tip.height)
    metrics.treeSize.set(store.tip.size)
    metrics.pending.set(pool.size)
    metrics.certificateWait.applied(store.tip.size, clock.elapsed())
  }
}
