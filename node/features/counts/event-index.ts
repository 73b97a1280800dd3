/**
 * The index of events: full segments on disk, and the newest rows in memory. Only whole segments are stored, each with the
 * leaves that it covers, so after a crash the index goes on behind the last one and counts nothing twice.
 */
import { errorCode, isSendersFault } from '../../../src/errors.ts'
import { EVENT_TIMES } from '../../api/event-filter.ts'
import type { EntryView } from '../../api/results.ts'
import type { OnRead, Reader } from '../../kernel/service.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { activitiesOf, type Row, rowsOf } from './rows.ts'
import { type Segment, SegmentBuilder } from './segment.ts'
import type { SegmentStore, Summary } from './segment-store.ts'

/** A segment is full when it reaches one of these. After a start, the node reads the leaves of the last one again. */
export interface SegmentLimits {
  readonly rows: number
  readonly leaves: number
  readonly characters: number
}

const SEGMENT_LIMITS: SegmentLimits = { rows: 8_192, leaves: 4_096, characters: 1_048_576 }
/** Entries that are read at once, and events after which other work gets a turn. */
const PAGE = 32
const EVENTS_AT_ONCE = 16

export interface IndexPorts {
  readonly reader: Pick<Reader, 'query' | 'view' | 'block' | 'minimumIndex'>
  /** Lets other work run. */
  readonly pause: () => Promise<void>
}

/** A segment that is being built. */
class Draft {
  readonly builder = new SegmentBuilder()
  readonly from: number
  /** The first leaf that was not read. */
  next: number
  heights: readonly [number, number] | undefined

  constructor(from: number) {
    this.from = from
    this.next = from
  }

  add(view: EntryView): number {
    const rows = readableRows(view)
    for (const row of rows) this.builder.add(row)
    this.heights = [this.heights?.[0] ?? view.height!, view.height!]
    this.next = view.index! + 1
    return rows.length
  }
}

/** The index at one moment. */
export interface Snapshot {
  /** The leaves that it covers. */
  readonly indexed: number
  /** The newest rows, and the segments before them, the oldest first. */
  readonly head: Segment
  readonly summaries: readonly Summary[]
}

export class EventIndex {
  readonly #ports: IndexPorts
  readonly #store: SegmentStore
  readonly #limits: SegmentLimits
  /** A page that was read before entries were pruned must be in the index before they are removed from it. */
  readonly #changes = new SerialQueue()
  /** Undefined until the store is loaded, and after it has failed. */
  #head: Draft | undefined
  #rebuilt: Draft | undefined
  #needsCompaction = false
  #isCorrupt = false

  constructor(ports: IndexPorts, store: SegmentStore, limits = SEGMENT_LIMITS) {
    this.#ports = ports
    this.#store = store
    this.#limits = limits
  }

  get indexed(): number {
    return this.#head?.next ?? 0
  }

  snapshot(): Snapshot {
    const head = this.#head ?? new Draft(0)
    return {
      indexed: head.next,
      head: head.builder.build(),
      summaries: this.#head ? this.#store.summaries : [],
    }
  }

  /** Undefined if the segment is being rebuilt. Throws StoreError. */
  async segment(summary: Summary, onRead: OnRead): Promise<Segment | undefined> {
    this.#store.trimCache()
    try {
      return summary.isStale ? undefined : await this.#store.get(summary, onRead)
    } catch (error) {
      if (errorCode(error) !== 'store-damaged') throw error
      this.#isCorrupt = true
      return undefined
    }
  }

  /**
   * Does a bounded amount of work. Returns false if there is none.
   * @param mayRebuild false while retention is at work, which would undo it
   */
  step(mayRebuild = true): Promise<boolean> {
    return this.#change(async (head) => {
      const { size } = this.#ports.reader.view().status
      const stale = mayRebuild ? this.#store.summaries.findLast(({ isStale }) => isStale) : undefined
      if (stale && this.#needsCompaction) {
        await this.#store.compact()
        this.#needsCompaction = false
      } else if (stale) await this.#rebuild(stale)
      else if (head.next < size) await this.#extend(head, size)
      else return false
      return true
    })
  }

  /**
   * Deletes the rows of a block that retention has looked at.
   * @param entries how many it has pruned now. It may have pruned some before a crash, too.
   */
  async pruned(height: number, entries: number): Promise<void> {
    await this.#change(async (head) => {
      const has = (heights?: readonly [number, number]) =>
        heights && heights[0] <= height && height <= heights[1]
      if (entries > 0 && has(head.heights)) this.#head = new Draft(head.from)
      for (const summary of this.#store.summaries.filter(({ heights }) => has(heights))) {
        if (summary.from >= this.#ports.reader.minimumIndex()) continue
        if (this.#rebuilt?.from === summary.from) this.#rebuilt = undefined
        if (summary.isStale) continue
        await this.#store.put({ ...summary, isStale: true })
        this.#needsCompaction = true
      }
    })
  }

  close(): Promise<void> {
    return this.#changes.run(() => this.#store.close())
  }

  #change<T>(work: (head: Draft) => Promise<T>): Promise<T> {
    return this.#changes.run(async () => {
      try {
        if (!this.#head || this.#isCorrupt) await this.#load()
        return await work(this.#head!)
      } catch (error) {
        // After a failed write, only the disk knows what it has.
        this.#head = undefined
        throw error
      }
    })
  }

  async #load(): Promise<void> {
    const store = this.#store
    this.#head = undefined
    this.#rebuilt = undefined
    const isIntact = !this.#isCorrupt && (await store.load().catch(falseIf('store-damaged')))
    const last = store.summaries.at(-1)
    if (!isIntact || (last && !(await this.#isOfLedger(last)))) await store.clear()
    this.#isCorrupt = false
    this.#needsCompaction = store.summaries.some(({ isStale }) => isStale)
    this.#head = new Draft(store.summaries.at(-1)?.to ?? 0)
  }

  /** The node's store may have been replaced. */
  #isOfLedger({ heights, hash }: Summary): Promise<boolean> {
    const block = this.#ports.reader.block(heights[1], () => {})
    return block.then((found) => found.hash === hash, falseIf('not-found'))
  }

  async #extend(head: Draft, size: number): Promise<void> {
    const { rows, leaves, characters } = this.#limits
    const { builder, from } = head
    const isFull = () =>
      builder.rows > 0 &&
      (builder.rows >= rows || builder.characters >= characters || head.next - from >= leaves)
    await this.#read(head, size, isFull)
    if (!isFull()) return
    const heights = head.heights!
    const { hash } = await this.#ports.reader.block(heights[1], () => {})
    const summary = { from, to: head.next, heights, hash, spans: spansOf(builder.build()) }
    await this.#store.put(summary, builder.encode())
    this.#head = new Draft(head.next)
  }

  async #rebuild({ isStale: _, ...summary }: Summary): Promise<void> {
    if (this.#rebuilt?.from !== summary.from) this.#rebuilt = new Draft(summary.from)
    const draft = this.#rebuilt
    await this.#read(draft, summary.to)
    if (draft.next < summary.to) return
    await this.#store.put({ ...summary, spans: spansOf(draft.builder.build()) }, draft.builder.encode())
    this.#rebuilt = undefined
  }

  /** Adds one page of the entries before leaf `to`. */
  async #read(draft: Draft, to: number, isFull = () => false): Promise<void> {
    const query = { order: 'asc', limit: PAGE, ...(draft.next > 0 && { after: draft.next - 1 }) } as const
    const { entries, next } = await this.#ports.reader.query(query, () => {})
    let events = 0
    for (const view of entries.filter(({ index }) => index! < to)) {
      events += draft.add(view)
      if (isFull()) return
      if (events < EVENTS_AT_ONCE) continue
      events = 0
      await this.#ports.pause()
    }
    draft.next = next === undefined ? to : Math.min(to, next + 1)
  }
}

/** One entry that cannot be read must not stop the index. */
function readableRows(view: EntryView): readonly Row[] {
  try {
    return activitiesOf(view).flatMap((activity, position) => rowsOf(view, activity, position))
  } catch (error) {
    if (isSendersFault(error)) return []
    throw error
  }
}

function spansOf({ numbers, rows }: Segment): Summary['spans'] {
  const spanOf = (times: Float64Array) => (rows === 0 ? [0, 0] : [Math.min(...times), Math.max(...times)])
  return Object.fromEntries(EVENT_TIMES.map((time) => [time, spanOf(numbers[time])])) as never
}

const falseIf = (code: string) => (error: unknown) => {
  if (errorCode(error) !== code) throw error
  return false
}
