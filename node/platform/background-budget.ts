/** How much of the main thread's time each kind of background work may take. */

export const SHARES = {
  /** A pass of the scrubber. Nobody waits for it, but it goes on under load, so that a busy node is checked, too. */
  scrub: 0.025,
  /** Clients get errors until a corrupt block is back. */
  repair: 0.5,
  /** Hashing for the archive, which must keep up with ordering. */
  archive: 0.5,
  /** Decoding imported blocks. Their signatures wait behind those of new ones. */
  import: 0.5,
  /** At full speed, the parity of a flushed table would delay several blocks. */
  parity: 0.15,
  /** A new leader reads past entries for its alerts, and has to order, too. */
  alerts: 0.1,
  /** Only this work can wait for a saturated node, because nothing but counts and lists depends on it. */
  counts: {
    /** A call waits for the index, or has lately. */
    inUse: 1 / 2,
    /** Only pages ask a saturated node, and they say how far the index has come. */
    watched: 1 / 16,
    unused: 1 / 32,
    /** Nobody asks a saturated node. */
    deferred: 1 / 256,
  },
} as const

/** The pause that keeps this much work within its share. */
export function pauseAfter(workedMs: number, share: number): number {
  return workedMs * (1 / share - 1)
}
