/**
 * Makes spans of the steps that entries take on this node. An event says itself to which trace it belongs, by the
 * CloudEvents attribute `traceparent`, so all nodes know it from the entry, and no message between them has to say it.
 */

import { toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import { leavesOf } from '../../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { AppliedBlock, StepListener } from '../../kernel/steps.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import type { Clock } from '../../platform/clock.ts'
import { readTraceparent, type TraceParent } from '../../platform/traceparent.ts'
import type { Span } from './spans.ts'

const REMEMBERED_MAX = 4_096
/** Traced events of one entry. It may have hundreds, and each costs several spans on every node. */
const EVENTS_MAX = 64
/** A node that catches up applies old blocks. That is no part of what their senders waited for. */
const OLD_MS = 60_000

/** One traced event of an entry. */
interface Traced extends TraceParent {
  /** The span of the event's way through the ledger. It follows from the entry, so all nodes know it. */
  readonly ownSpan: string
}

interface Period {
  readonly startMs: number
  readonly endMs: number
}

interface Waiting {
  readonly id: string
  readonly events: readonly Traced[]
  readonly height: number
  readonly isLeader: boolean
  /** Number of leaves that a certificate has to cover. */
  readonly size: number
  readonly applied: Period
}

export class Tracer implements StepListener {
  readonly #node: string
  readonly #clock: Pick<Clock, 'now' | 'elapsed'>
  readonly #emit: (span: Span) => void
  /** By entry id: those of this node's clients. */
  readonly #admitted = new BoundedMap<string, Period & { readonly traceId: string }>(REMEMBERED_MAX)
  /** By height. */
  readonly #written = new BoundedMap<number, Period>(REMEMBERED_MAX)
  /** By entry id, in the order of the ledger. */
  readonly #waiting = new BoundedMap<string, Waiting>(REMEMBERED_MAX)

  constructor(node: string, clock: Pick<Clock, 'now' | 'elapsed'>, emit: (span: Span) => void) {
    this.#node = node
    this.#clock = clock
    this.#emit = emit
  }

  admitted(entry: Entry, sinceMs: number): void {
    for (const leaf of leavesOf(entry)) {
      const [first] = tracedIn(leaf)
      if (!first) continue
      const admitted = { ...this.#since(sinceMs), traceId: first.traceId }
      this.#admitted.set(leaf.id, admitted)
      // The latency of a group is measured under the id of its signature leaf.
      this.#admitted.set(entry.id, admitted)
    }
  }

  written(heights: readonly number[], sinceMs: number): void {
    const period = this.#since(sinceMs)
    for (const height of heights) this.#written.set(height, period)
  }

  applied(blocks: readonly AppliedBlock[], sinceMs: number): void {
    const applied = this.#since(sinceMs)
    for (const { block, entries } of blocks) {
      const { height, proposer, firstIndex, time } = block.seal
      if (this.#clock.now() - time > OLD_MS) continue
      const size = firstIndex + block.leaves.length
      const isLeader = proposer === this.#node
      for (const entry of entries) {
        const events = tracedIn(entry)
        if (events.length === 0) continue
        this.#waiting.set(entry.id, { id: entry.id, events, height, isLeader, size, applied })
      }
    }
  }

  certified(size: number): void {
    for (const waiting of this.#waiting.values()) {
      if (waiting.size > size) return
      this.#waiting.delete(waiting.id)
      this.#trace(waiting)
    }
  }

  traceOf(id: string): string | undefined {
    return this.#admitted.get(id)?.traceId
  }

  #trace({ id, events, height, isLeader, applied }: Waiting): void {
    const { endMs } = this.#since(0)
    const admitted = this.#admitted.get(id)
    const written = this.#written.get(height)
    const steps: (readonly [string, number, number])[] = []
    if (admitted) steps.push(['check', admitted.startMs, admitted.endMs])
    if (admitted && written) steps.push(['wait for a block', admitted.endMs, written.startMs])
    if (written) {
      steps.push(['write', written.startMs, written.endMs], ['commit', written.endMs, applied.startMs])
    }
    steps.push(['apply', applied.startMs, applied.endMs], ['certify', applied.endMs, endMs])
    // The monotonic clock gives the durations, and the other one their place in time.
    const wallMs = this.#clock.now() - this.#clock.elapsed()
    const attributes = { 'qat.entry': id, 'qat.height': height, 'qat.leader': isLeader }
    for (const { traceId, spanId, ownSpan } of events) {
      const add = (name: string, kind: Span['kind'], own: string, parent: string, from: number, to: number) =>
        this.#emit({
          ...{ traceId, spanId: own, parentSpanId: parent, name, kind, attributes },
          startMs: wallMs + from,
          endMs: wallMs + Math.max(from, to),
        })
      if (admitted) add('record an event', 'server', ownSpan, spanId, admitted.startMs, endMs)
      for (const [name, from, to] of steps) {
        add(name, 'internal', spanIdOf(this.#node, name, ownSpan), ownSpan, from, to)
      }
    }
  }

  #since(startMs: number): Period {
    return { startMs, endMs: this.#clock.elapsed() }
  }
}

const spanIdOf = (...parts: readonly unknown[]) => toHex(sha256(utf8(JSON.stringify(parts)))).slice(0, 16)

/** The events of an entry whose senders record their trace. */
function tracedIn({ id, envelope }: Entry): readonly Traced[] {
  const { payloadType, payload } = envelope
  if (payloadType !== PAYLOAD_TYPES.event && payloadType !== PAYLOAD_TYPES.batch) return []
  // Most entries have none, and need not be parsed.
  if (!Buffer.from(payload.buffer, payload.byteOffset, payload.length).includes('"traceparent"')) return []
  const traced: Traced[] = []
  for (const [position, event] of decodeEvents(payload).entries()) {
    const parent = readTraceparent(event.traceparent)
    if (parent?.isSampled) traced.push({ ...parent, ownSpan: spanIdOf(id, position) })
    if (traced.length === EVENTS_MAX) break
  }
  return traced
}
