/** Where epochs start on a ledger that activated protocol version 2 by a membership change (FORMATS.md, "Protocol version"). */

const HOUR_MS = 3_600_000
const DAY_MS = 24 * HOUR_MS

/**
 * Epoch 0 begins with the first block whose time is later than the result, so that no node can have pruned any of its
 * entries. -Infinity stands for genesis.
 * @param activatedMs the time of the block with the change
 * @param retentionDays `leastRetentionDays` of each decision up to and including that block
 */
export function startsAfter(activatedMs: number, retentionDays: readonly (number | undefined)[]): number {
  const days = retentionDays.reduce<number>((a, b) => Math.min(a, b ?? a), Number.POSITIVE_INFINITY)
  return activatedMs - days * DAY_MS + HOUR_MS
}
