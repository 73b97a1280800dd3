/** Which of the admins' decisions is in force. Nodes and commands must agree on it. */
import { isSendersFault } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { readVaultRules, VAULT_DECISION } from '../../src/ledger/vault-decisions.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'

/** A decision that is final in the ledger, at the leaf `index`. */
export interface FinalDecision {
  readonly index: number
  readonly event: JsonObject
}

/** Also in the formats of later releases. Erasures are not among them: none replaces another. */
const REPLACEABLE = /^dev\.quantum-audit-trail\.decision\.(retention|hold|release|vault)\./

export function kindOf({ type }: JsonObject): string | undefined {
  return REPLACEABLE.exec(String(type))?.[1]
}

/** Decisions with the same key replace each other. Undefined if nothing replaces this one. */
export function replacementKey(event: JsonObject): string | undefined {
  const kind = kindOf(event)
  return kind === 'hold' || kind === 'release' ? `hold ${event.subject}` : kind
}

export const signedMs = ({ time }: JsonObject): number => timestampMs(String(time))

/**
 * The signed time counts before the order of the ledger, because somebody may keep a decision back, and submit it after a
 * newer one.
 */
export function byPrecedence(a: FinalDecision, b: FinalDecision): number {
  return signedMs(a.event) - signedMs(b.event) || a.index - b.index
}

/**
 * False for a decision about encrypted fields that cannot be read, which nodes pass over. One about retention counts even
 * then, and stops all pruning.
 */
export function canTakeEffect(event: JsonObject): boolean {
  if (kindOf(event) !== 'vault') return true
  try {
    readVaultRules(event.data)
    return event.type === VAULT_DECISION
  } catch (error) {
    if (isSendersFault(error)) return false
    throw error
  }
}

/** @param decisions with the same `replacementKey` */
export function inForce<T extends FinalDecision>(decisions: readonly T[]): T | undefined {
  return decisions.toSorted(byPrecedence).findLast(({ event }) => canTakeEffect(event))
}
