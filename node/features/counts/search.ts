/** Runs one search over the index, from the newest segment to the oldest, with a bounded amount of work. */
import type { OnRead } from '../../kernel/service.ts'
import { type Clock, nextTurn } from '../../platform/clock.ts'
import type { EventIndex } from './event-index.ts'
import type { Segment } from './segment.ts'
import type { Selection } from './selection.ts'

/** The segments of one search: about two million leaves, unless they have very long texts. */
const SEGMENTS_MAX = 512
/** Cost in bytes read of one pass over one row, by the time that it takes. */
const ROW_COST = 1.5
const TURN_MS = 4

export interface Collector {
  /** How often it goes over the selected rows. */
  readonly passes: number
  add(segment: Segment): void
  needs?(span: readonly [number, number]): boolean
}

export interface Coverage {
  readonly indexed: number
  readonly partial: boolean
}

export interface SearchPorts {
  readonly index: Pick<EventIndex, 'snapshot' | 'segment'>
  readonly clock: Pick<Clock, 'elapsed' | 'soon'>
  readonly onRead: OnRead
}

export async function search(
  { index, clock, onRead }: SearchPorts,
  selection: Selection,
  collector: Collector,
  segmentsMax = SEGMENTS_MAX,
): Promise<Coverage> {
  const { indexed, head, summaries } = index.snapshot()
  let [left, isMissing, turnMs] = [segmentsMax, false, clock.elapsed()]
  collector.add(head)
  for (const summary of summaries.toReversed()) {
    const span = summary.spans[selection.time]
    if (!selection.needs(span)) continue
    if (!selection.followsSeries && collector.needs?.(span) === false) continue
    if (left-- === 0) return { indexed, partial: true }
    const segment = await index.segment(summary, onRead)
    if (segment) collector.add(segment)
    else isMissing = true
    onRead(ROW_COST * (selection.passes + collector.passes) * (segment?.rows ?? 0))
    if (clock.elapsed() - turnMs < TURN_MS) continue
    await nextTurn(clock)
    turnMs = clock.elapsed()
  }
  return { indexed, partial: isMissing || selection.isPartial }
}
