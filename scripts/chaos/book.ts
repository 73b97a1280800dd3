/**
 * Records which events nodes acknowledged and which the chain holds. Events are numbered from 0. Each takes 36 bytes,
 * so that a run of a million events needs little memory compared with a node.
 */

import type { Stage } from '../../node/api/stages.ts'
import { fromHex, toHex } from '../../src/bytes.ts'
import { HASH_BYTES } from '../../src/limits.ts'

const CHUNK = 65_536
/** The event was found in the chain. */
const FOUND = 1
/** A node accepted the event, with or without a promise. */
const ADMITTED = 2
const STAGE_CODES: readonly (Stage | undefined)[] = [undefined, 'pending', 'ordered', 'final']

interface Chunk {
  /** Index in STAGE_CODES. */
  readonly stages: Uint8Array
  /** FOUND and ADMITTED. */
  readonly marks: Uint8Array
  /** One bit for each node that acknowledged the event. */
  readonly tellers: Uint16Array
  /** The acknowledged leaf hash; replaced by the one in the chain if the promise was only `pending`. */
  readonly leaves: Uint8Array
}

export interface Acknowledged {
  readonly event: number
  readonly stage: Stage
  /** Indexes of the nodes that acknowledged it. */
  readonly tellers: readonly number[]
  /** Leaf hash in hex. */
  readonly id: string
}

export class Book {
  readonly #chunks: Chunk[] = []
  /** The number of acknowledged events, by stage. */
  readonly acknowledged: Record<Stage, number> = { pending: 0, ordered: 0, final: 0 }
  #events = 0

  /** Events submitted. */
  get events(): number {
    return this.#events
  }

  /** Events acknowledged at any stage. */
  get promised(): number {
    return this.acknowledged.pending + this.acknowledged.ordered + this.acknowledged.final
  }

  /** Adds an event that is about to be submitted. Returns its number. */
  submit(): number {
    if (this.#events % CHUNK === 0) {
      this.#chunks.push({
        stages: new Uint8Array(CHUNK),
        marks: new Uint8Array(CHUNK),
        tellers: new Uint16Array(CHUNK),
        leaves: new Uint8Array(CHUNK * HASH_BYTES),
      })
    }
    return this.#events++
  }

  /** Records that a node acknowledged the event at this stage, with this leaf hash. */
  acknowledge(event: number, stage: Stage, node: number, id: string): void {
    const { stages, tellers, leaves } = this.#chunk(event)
    const at = event % CHUNK
    const earlier = STAGE_CODES[stages[at]!]
    if (earlier !== undefined) this.acknowledged[earlier]--
    const code = Math.max(stages[at]!, STAGE_CODES.indexOf(stage))
    stages[at] = code
    tellers[at]! |= 1 << node
    // A retry may reach a node that lags, and that calls another leaf with this event pending.
    if (STAGE_CODES[code] === stage) leaves.set(fromHex(id, HASH_BYTES), at * HASH_BYTES)
    this.acknowledged[STAGE_CODES[code]!]++
  }

  /**
   * Records that the chain holds the event as the leaf `id`. Returns false if it was found before. An entry that was
   * acknowledged as pending may lose to another entry with the same event; the audit then proves that one.
   */
  find(event: number, id: string): boolean {
    const { stages, marks, leaves } = this.#chunk(event)
    const at = event % CHUNK
    if (this.isFound(event)) return false
    marks[at]! |= FOUND
    if (STAGE_CODES[stages[at]!] === 'pending') leaves.set(fromHex(id, HASH_BYTES), at * HASH_BYTES)
    return true
  }

  isFound(event: number): boolean {
    return (this.#chunk(event).marks[event % CHUNK]! & FOUND) !== 0
  }

  /** Records that a node accepted the event. */
  admit(event: number): void {
    this.#chunk(event).marks[event % CHUNK]! |= ADMITTED
  }

  /** Events that a node accepted without a promise and that are not in the chain. */
  get vanished(): number {
    let count = 0
    for (let event = 0; event < this.#events; event++) {
      const { marks, stages } = this.#chunk(event)
      if (marks[event % CHUNK] === ADMITTED && stages[event % CHUNK] === 0) count++
    }
    return count
  }

  /** All acknowledged events, in order of submission. */
  *promises(): Iterable<Acknowledged> {
    for (let event = 0; event < this.#events; event++) {
      const { stages, tellers } = this.#chunk(event)
      const stage = STAGE_CODES[stages[event % CHUNK]!]
      if (stage === undefined) continue
      const bits = tellers[event % CHUNK]!
      const nodes = Array.from({ length: 16 }, (_, i) => i).filter((i) => bits & (1 << i))
      yield { event, stage, tellers: nodes, id: this.#leaf(event) }
    }
  }

  #chunk(event: number): Chunk {
    return this.#chunks[Math.floor(event / CHUNK)]!
  }

  #leaf(event: number): string {
    const at = (event % CHUNK) * HASH_BYTES
    return toHex(this.#chunk(event).leaves.subarray(at, at + HASH_BYTES))
  }
}
