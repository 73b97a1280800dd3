/** Adds outside witnesses to the policy of a ledger, so that its own validators alone can no longer satisfy it. */
import { type Policy, type PolicyWitness, parsePolicy, printPolicy, readBack } from '../notes/policy.ts'
import { COSIGNATURE_TYPE } from '../notes/vkey.ts'
import { outsideWitnesses } from './next-policy.ts'

/** No member of a ledger can have these names, because they contain a slash. */
const WITNESSES_GROUP = 'witnesses/outside'
const BOTH_GROUP = 'witnesses/and/validators'

/**
 * Returns the policy with further witnesses. If `quorum` is not 0, that many of them must cosign in addition to the
 * quorum that the policy has. Only witnesses with an ML-DSA-44 key count. `nextPolicy` keeps these lines when the
 * members change. Throws FormatError bad-policy if a name or key is in the policy already, or if fewer than `quorum`
 * witnesses count.
 */
export function withWitnesses(policy: Policy, witnesses: readonly PolicyWitness[], quorum: number): Policy {
  const all = [...policy.witnesses, ...witnesses]
  if (quorum === 0) return readBack({ ...policy, witnesses: all })
  const counted = witnesses.filter(({ key }) => key.type === COSIGNATURE_TYPE)
  const outside = { name: WITNESSES_GROUP, threshold: quorum, members: counted.map(({ name }) => name) }
  const both = { name: BOTH_GROUP, threshold: 2, members: [policy.quorum, WITNESSES_GROUP] }
  return readBack({
    ...policy,
    witnesses: all,
    groups: [...policy.groups, outside, both],
    quorum: BOTH_GROUP,
  })
}

/** Undoes `withWitnesses` in the text of a policy. A text of any other form, which could demand less, stays as it is. */
export function withoutWitnesses(text: string): string {
  try {
    const policy = parsePolicy(text)
    const names = outsideWitnesses(policy)
    const [outside, both] = [WITNESSES_GROUP, BOTH_GROUP].map((group) =>
      policy.groups.find(({ name }) => name === group),
    )
    const own: Policy = {
      logs: policy.logs,
      witnesses: policy.witnesses.filter(({ name }) => !names.has(name)),
      groups: policy.groups.filter((group) => group !== outside && group !== both),
      quorum: both?.members[0] ?? policy.quorum,
    }
    const added = policy.witnesses.filter(({ name }) => names.has(name))
    return printPolicy(withWitnesses(own, added, outside?.threshold ?? 0)) === text ? printPolicy(own) : text
  } catch {
    return text
  }
}
