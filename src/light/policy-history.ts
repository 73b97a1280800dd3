/** Connects a later trust policy to the ledger's first one, whose SHA-256 is the ledger's fingerprint. */
import { fromBase64, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import type { SignatureSuite } from '../crypto/suite.ts'
import { type Json, object } from '../json.ts'
import type { Genesis } from '../ledger/genesis.ts'
import { policyOf } from '../ledger/membership.ts'
import { fingerprintDigits } from '../notes/fingerprint.ts'
import { parsePolicy, printPolicy } from '../notes/policy.ts'
import { policySequence } from './next-policy.ts'
import type { ProofPageData } from './proof-page.ts'
import { decodePolicyUpdates, followPolicy } from './updates.ts'
import { withoutWitnesses } from './with-witnesses.ts'

/** As a node or a page claims it. */
export interface PolicyHistory {
  readonly firstPolicy: string
  /** Base64 of the policy updates since then. */
  readonly firstUpdates: string
}

export interface NodeCall {
  (method: 'policy.get', params: { readonly first: true }): Promise<Json>
  (method: 'policy.updates', params: { readonly since: number }): Promise<Json>
}

/** About 150 changes of a ledger with four validators. */
const PAGE_HISTORY_CHARS_MAX = 4_000_000

export const firstPolicyOf = ({ parameters, membership }: Genesis): string =>
  printPolicy(policyOf(parameters.ledger, membership))

/** It is the ledger's fingerprint as long as the ledger has its first validators. */
export const validatorsFingerprint = (policy: string): string =>
  fingerprintDigits(utf8(withoutWitnesses(policy)))

/** Undefined if the policy has the first validators, or the node does not tell. Verifies nothing. */
export async function fetchPolicyHistory(call: NodeCall, policy: string): Promise<PolicyHistory | undefined> {
  const get = async (reply: Promise<Json>, member: string) =>
    String(object(await reply, 'The response')[member])
  try {
    if (!policySequence(parsePolicy(policy))) return undefined
    const firstPolicy = await get(call('policy.get', { first: true }), 'policy')
    if (validatorsFingerprint(firstPolicy) === validatorsFingerprint(policy)) return undefined
    return { firstPolicy, firstUpdates: await get(call('policy.updates', { since: 0 }), 'updates') }
  } catch {
    return undefined
  }
}

/** Adds what a page needs to show the ledger's fingerprint. The proof is valid without it. */
export async function withPolicyHistory(data: ProofPageData, call?: NodeCall): Promise<ProofPageData> {
  const history = call && data.policy ? await fetchPolicyHistory(call, data.policy) : undefined
  return history && history.firstUpdates.length <= PAGE_HISTORY_CHARS_MAX ? { ...data, ...history } : data
}

/**
 * The digits that a reader compares before trusting `policy`: the ledger's fingerprint if the history verifiably leads to
 * its validators, and otherwise the fingerprint of those.
 */
export async function fingerprintToConfirm(
  suite: SignatureSuite,
  policy: string,
  history: PolicyHistory | undefined,
): Promise<string> {
  const own = validatorsFingerprint(policy)
  if (!history) return own
  try {
    const updates = decodePolicyUpdates(fromBase64(history.firstUpdates))
    const included = updates.slice(0, policySequence(parsePolicy(policy)))
    const reached = await followPolicy(suite, parsePolicy(history.firstPolicy), included)
    if (printPolicy(reached) === withoutWitnesses(policy)) return toHex(sha256(utf8(history.firstPolicy)))
  } catch {
    // A false history shows nothing, as if there were none.
  }
  return own
}
