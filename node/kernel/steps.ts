/**
 * The steps of an entry on its way through this node, for a feature that times them. Times are of the node's monotonic
 * clock, in ms. The calls come from the middle of ordering: they must be quick, and must not throw.
 */
import type { Entry } from '../../src/ledger/entry.ts'
import type { AppliedBlock } from '../store/ledger-store.ts'

export type { AppliedBlock }

export interface StepListener {
  /** An entry of a client is checked, and waits for a block. The node got it at `sinceMs`. */
  admitted(entry: Entry, sinceMs: number): void
  /** Blocks are on the disk of this node, and wait for other nodes. Writing them began at `sinceMs`. */
  written(heights: readonly number[], sinceMs: number): void
  /** Blocks are committed, and in this node's ledger. Applying them began at `sinceMs`. */
  applied(blocks: readonly AppliedBlock[], sinceMs: number): void
  /** A certificate covers the first `size` leaves. */
  certified(size: number): void
  /** The trace of an entry that a client of this node has submitted lately. */
  traceOf(id: string): string | undefined
}
