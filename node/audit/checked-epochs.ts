/**
 * Recomputes the epochs from the blocks, and compares them with the records that the validators have signed.
 *
 * Pruned entries leave the rows and the cuts of their day unknown. Every day begins a new epoch, so the computation
 * resumes with the next day.
 */
import { invariant } from '../../src/errors.ts'
import { type EpochBlock, firstEpochStart, OpenEpoch, utcDay } from '../../src/ledger/epoch.ts'
import { breakInChain } from '../../src/ledger/epoch-chain.ts'
import type { EpochRecord } from '../../src/ledger/epoch-record.ts'
import type { Inspected, Place } from '../store/verify/api.ts'

export interface EpochCounts {
  /** How many signed records were compared with the blocks. */
  readonly recomputed: number
  /** Ranges of epoch numbers, both ends included, of which only the chain was verified. */
  readonly notRecomputed: readonly (readonly [first: number, last: number])[]
}

/** Leaves that could not be cut into epochs. `end` is absent until their day is over. */
interface Unknown {
  readonly first: number
  readonly end?: number
}

export interface SavedEpochs extends EpochCounts {
  /** The time of the last block. */
  readonly time: number | null
  /** The open epoch, with its blocks. Absent while its leaves are unknown. */
  readonly open?: { readonly start: OpenEpoch['start']; readonly blocks: readonly EpochBlock[] }
  /** The computed records that await their epoch leaves. Their numbers count from genesis, and are not compared. */
  readonly computed: readonly EpochRecord[]
  readonly unknown: readonly Unknown[]
  /** The record of the last epoch leaf. */
  readonly last?: EpochRecord
  /** Epoch 0 begins with the first block after this time. Absent if it begins with genesis. */
  readonly startsAfter?: number
  /** The day on which epoch 0 begins, if that is after the day's first block. */
  readonly partialDay?: number
}

const CUT = ['end', 'before', 'opened', 'after', 'earlierToday'] as const

export class CheckedEpochs {
  #state: Omit<SavedEpochs, 'open' | 'computed'>
  #computed: EpochRecord[]
  #open: OpenEpoch | undefined
  #blocks: EpochBlock[]

  private constructor({ open, computed, ...state }: SavedEpochs) {
    this.#state = state
    this.#computed = [...computed]
    this.#open = open && new OpenEpoch(open.start)
    this.#blocks = [...(open?.blocks ?? [])]
    for (const block of this.#blocks) this.#open!.add(block)
  }

  static begin(): CheckedEpochs {
    const open = { start: firstEpochStart(), blocks: [] }
    return new CheckedEpochs({
      recomputed: 0,
      notRecomputed: [],
      computed: [],
      unknown: [],
      time: null,
      open,
    })
  }

  /** @param saved undefined if an earlier release has audited the blocks up to `place` */
  static load(saved: SavedEpochs | undefined, { time }: Place): CheckedEpochs {
    return new CheckedEpochs(
      saved ?? { recomputed: 0, notRecomputed: [], computed: [], unknown: [{ first: 0 }], time },
    )
  }

  save(): SavedEpochs {
    const open = this.#open && { start: this.#open.start, blocks: this.#blocks }
    return { ...this.#state, computed: this.#computed, ...(open && { open }) }
  }

  /** Undefined if the ledger has no epoch leaf. */
  get counts(): EpochCounts | undefined {
    const { last, recomputed, notRecomputed } = this.#state
    return last && { recomputed, notRecomputed }
  }

  /** @param startsAfter of the membership change that activates epochs */
  activate(startsAfter: number): void {
    if (Number.isFinite(startsAfter)) this.#state = { ...this.#state, startsAfter }
  }

  /** Takes the next block. Returns what is wrong with its epoch leaves. */
  take({ firstIndex, pruned, place: { time }, content }: Inspected): string[] {
    invariant(content, 'The inspector of an audit returns the content of blocks.')
    const { leaves, epochs, rules } = content
    this.#cut({ seal: { firstIndex, count: leaves.length, time }, leaves, rules }, pruned > 0)
    return epochs.flatMap((record) => {
      const problems = [this.#breakBefore(record), this.#difference(record)]
      this.#state = { ...this.#state, last: record }
      return problems.filter((problem) => problem !== undefined)
    })
  }

  #cut(block: EpochBlock, hasHoles: boolean): void {
    const { firstIndex, time } = block.seal
    let { unknown, time: before } = this.#state
    if (!this.#open && utcDay(time) > utcDay(before!)) {
      unknown = unknown.with(-1, { first: unknown.at(-1)!.first, end: firstIndex })
      this.#open = new OpenEpoch(firstEpochStart(firstIndex, before))
    } else if (this.#open?.endsBefore(block)) {
      const { record } = this.#open.closeAtOnce(time)
      this.#computed.push(record)
      this.#open = this.#open.next(record)
      this.#blocks = []
    }
    if (this.#open && hasHoles) {
      unknown = [...unknown, { first: this.#open.start.first }]
      this.#open = undefined
      this.#blocks = []
    } else if (this.#open) {
      this.#open.add(block)
      this.#blocks.push(block)
    }
    this.#state = { ...this.#state, unknown, time }
  }

  #breakBefore(record: EpochRecord): string | undefined {
    const { last, startsAfter = Number.NEGATIVE_INFINITY } = this.#state
    if (last) return breakInChain(last, record)
    const { number, previous, first, before, opened } = record
    if (number !== 0 || previous !== firstEpochStart().previous)
      return `The first epoch leaf, that of epoch ${number}, does not begin a chain.`
    const isAtStart = opened > startsAfter && (before === null ? first === 0 : before <= startsAfter)
    if (!isAtStart) return 'Epoch 0 does not begin with the block at which epochs start.'
    if (before !== null && utcDay(before) === utcDay(opened))
      this.#state = { ...this.#state, partialDay: utcDay(opened) }
    return undefined
  }

  #difference(signed: EpochRecord): string | undefined {
    const { number, first, end, opened, before } = signed
    const { recomputed, notRecomputed, partialDay } = this.#state
    const own = this.#computed.find((each) => each.first === first)
    while (this.#computed[0] && this.#computed[0].first <= first) this.#computed.shift()
    const unknown = this.#state.unknown.filter((each) => each.end === undefined || each.end > first)
    const isUnknown = unknown.some((each) => each.first <= first && end <= (each.end ?? end))
    if (isUnknown || (utcDay(opened) === partialDay && before !== null)) {
      const range = notRecomputed.at(-1)
      const ranges: EpochCounts['notRecomputed'] =
        range?.[1] === number - 1
          ? notRecomputed.with(-1, [range[0], number])
          : [...notRecomputed, [number, number]]
      this.#state = { ...this.#state, unknown, notRecomputed: ranges }
      return undefined
    }
    this.#state = { ...this.#state, unknown, recomputed: recomputed + 1 }
    if (!own || CUT.some((name) => own[name] !== signed[name]))
      return `Epoch ${number} (leaves ${first} to ${end - 1}) does not begin and end where the protocol cuts the chain.`
    if (own.root === signed.root && own.rows === signed.rows) return undefined
    return `The index of epoch ${number} differs from its entries, so proofs of completeness for it may omit entries.`
  }
}
