/** A ledger refuses a group as a whole. This narrows a refusal down to the events that have caused it. */
import type { JsonObject } from '../../src/json.ts'
import { audienceOf } from '../../src/ledger/audience.ts'
import { RPC_ERRORS, type RpcError } from '../api/errors.ts'

/**
 * The parts to sign again. The refusal stands for events that are in none. Each part is smaller than the group, so no response
 * can keep a client signing for ever.
 */
export function partsToRetry(
  events: readonly JsonObject[],
  { code, rpcCode, facts }: RpcError,
): JsonObject[][] {
  if (code === 'unknown-key') return []
  // Not as a batch: this node may only be behind the others.
  if (code === 'groups-not-active' || rpcCode === RPC_ERRORS['invalid-params'].code)
    return events.map((event) => [event])
  // It does not fit into the blocks of this ledger.
  if (facts.blockEntries !== undefined) return halves(events)
  if (code === 'not-permitted') {
    const audiences = [...new Set(events.map((event) => audienceOf(event)))]
    if (audiences.length === 1) return []
    return halves(audiences).map((half) => events.filter((event) => half.includes(audienceOf(event))))
  }
  const lists = (positions: unknown, i: number): boolean => Array.isArray(positions) && positions.includes(i)
  // A group of only repeated events records nothing, and the response says where each of them is.
  const repeated = events.filter((_, i) => lists(facts.earlier, i) && !lists(facts.differing, i))
  const fresh = events.filter((_, i) => !lists(facts.earlier, i))
  const parts = [repeated, fresh].filter(({ length }) => length > 0)
  return parts.some(({ length }) => length === events.length) ? halves(events) : parts
}

function halves<T>(items: readonly T[]): T[][] {
  const middle = Math.ceil(items.length / 2)
  return [items.slice(0, middle), items.slice(middle)]
}
