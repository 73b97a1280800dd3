/** Describes changes of membership, for admins who sign them and for readers of the ledger. */
import { toBase64Url } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import { applyChange, type Change } from '../../../src/ledger/change.ts'
import type { Member } from '../../../src/ledger/member.ts'
import { isHybrid, isNode, type Membership, type Quorums } from '../../../src/ledger/membership.ts'
import { isHybridPolicy, policySequence, validatorsOf } from '../../../src/light/next-policy.ts'
import type { FollowedChange } from '../../../src/light/updates.ts'
import { type ProvenChange, provenChange } from '../../../src/light/verify.ts'
import type { Policy } from '../../../src/notes/policy.ts'
import { counted, factSheet } from '../../platform/text.ts'
import { aKind } from './kind.ts'

export type Fact = readonly [string, string]

const MEANING = {
  learner: 'as a learner: it stores and serves the ledger, but neither votes nor cosigns',
  validator: 'as a validator: it votes and cosigns',
  admin: 'as an admin: it signs changes like this one',
  submitter: 'as a submitter: it signs entries',
} as const

/**
 * Says what the change does. If the members before the change are given, it also says what was before. Throws
 * RefusedError if the change is invalid for these members.
 */
export function changeText(change: Change, before?: Membership): string {
  const { ledger, sequence, what } = change
  const earlier = before?.members.find(({ name }) => name === ('put' in what ? what.put.name : what.remove))
  // A change of the rules repeats the record of a member.
  const isRepeated = change.rules !== undefined
  const facts = isRepeated
    ? []
    : 'put' in what
      ? recordFacts(what.put, earlier)
      : earlier
        ? recordFacts(earlier)
        : []
  const quorums = before ? quorumFacts(before, applyChange(before, change)) : bareQuorumFacts(change)
  return `Change ${sequence} of ${ledger} ${deed(change, before, earlier)}.\n\n${factSheet([...facts, ...quorums])}`
}

/** One line for each change of an operation, so that an admin sees all of it before the question. */
export function operationSummary(changes: readonly Change[]): string {
  const lines = changes.map(({ sequence, what, rules }) => {
    const record = 'put' in what ? `${what.put.name} is ${described(what.put)}` : `${what.remove} is removed`
    return `  ${sequence}. ${rules === undefined ? record : `It ${rulesDeed(rules)}`}.`
  })
  return `These ${changes.length} changes are one operation. They take effect one after the other:\n${lines.join('\n')}`
}

function deed({ what, rules }: Change, before: Membership | undefined, earlier: Member | undefined): string {
  if (rules !== undefined) return rulesDeed(rules)
  if ('remove' in what) return `removes ${what.remove}${earlier ? `, ${described(earlier)}` : ''}`
  const { put } = what
  const who = `${put.name} of team ${put.team}`
  if (!before) return `adds or replaces ${who} ${MEANING[put.kind]}`
  if (!earlier) return `adds ${who} ${MEANING[put.kind]}`
  if (earlier.kind !== put.kind)
    return `makes the learner ${who} a validator: it votes and cosigns from then on`
  return `replaces the record of ${put.name}, ${described(earlier)}`
}

export function described({ kind, team }: Member): string {
  return `${aKind(kind)} of team ${team}`
}

/** The facts in a record. A fact that differs from the earlier record shows both values. */
export function recordFacts(member: Member, earlier?: Member): Fact[] {
  const was = new Map(earlier ? factsOf(earlier) : [])
  return factsOf(member).map(([name, value]) => {
    const old = was.get(name)
    return [name, old === undefined || old === value ? value : `${value} (before: ${old})`]
  })
}

function factsOf(member: Member): Fact[] {
  const team: Fact = ['Team', member.team]
  if (isNode(member)) {
    return [
      team,
      ['Node key', keyId(member.nodeKey)],
      ['Cosigner key', keyId(member.cosignerKey)],
      ...(member.ed25519Key ? [['Ed25519 key', toBase64Url(member.ed25519Key)] as const] : []),
      ['Peer id', member.peerId],
      ['Addresses', member.addresses.join(', ')],
      ['JSON-RPC', member.url],
    ]
  }
  const key: Fact = ['Key', `${keyId(member.key)} (${member.key.alg})`]
  if (member.kind === 'admin') return [team, key]
  return [team, key, ['Sources', member.sources.join(', ')], ['Types', member.types.join(', ')]]
}

function quorumFacts(before: Membership, after: Membership): Fact[] {
  const fact = (name: string, spelled: (members: Membership) => string): Fact => {
    const [was, is] = [spelled(before), spelled(after)]
    return [name, was === is ? `${is}, as before` : `${is} (before: ${was})`]
  }
  return [
    fact('Cosigners', cosignersText),
    fact('Admins', ({ adminQuorum, admins }) => `${adminQuorum} of ${admins.length} must sign a change`),
  ]
}

const BOTH_KINDS = ' with both ML-DSA and Ed25519'

const makes = (count: number): string => (count === 1 ? 'makes' : 'make')

export function cosignersText(members: Membership): string {
  const { cosigners, validators } = members
  const down = validators.length - cosigners
  const how = isHybrid(members) ? BOTH_KINDS : ''
  return `${cosigners} of ${counted(validators.length, 'validator')} ${makes(cosigners)} an entry final${how}; ${down} may be down`
}

export function bareQuorumFacts({ cosigners, adminQuorum }: Quorums): Fact[] {
  return [
    ['Cosigners', `${counted(cosigners, 'validator')} ${makes(cosigners)} an entry final after this`],
    ['Admins', `${adminQuorum} must sign a change after this`],
  ]
}

export function rulesDeed(rules: number): string {
  return `activates protocol version ${rules} from the next block on`
}

/** Says in one line what a change does, without knowledge of the members. */
export function changeDeed(what: ProvenChange['what']): string {
  if ('remove' in what) return `removes ${what.remove}`
  const { kind, name } = what.put
  return `adds the ${kind} ${name}, or replaces its record`
}

/** Says in one line what a change does to the validators. */
export function changeEffect({
  what,
  effect,
  rules,
}: Pick<ProvenChange, 'what' | 'effect' | 'rules'>): string {
  if (rules !== undefined) return rulesDeed(rules)
  const name = 'put' in what ? what.put.name : what.remove
  switch (effect) {
    case 'validator-added':
      return `makes ${name} a validator`
    case 'validator-removed':
      return `removes the validator ${name}`
    case 'cosigner-key-replaced':
      return `gives the validator ${name} a new cosigner key`
    case 'cosigner-key-kept':
      return `replaces the record of the validator ${name}, not its cosigner key`
    case 'no-validator':
      return 'remove' in what ? `removes ${name}, which is not a validator` : changeDeed(what)
  }
}

/** Says in one line what a change does to the validators and the quorum. */
export function changeDeedBetween(before: Policy, step: FollowedChange): string {
  const [old, now] = [quorumText(before), quorumText(step.policy)]
  const deed = changeEffect(provenChange(step))
  return old === now ? deed : `${deed}; after this, ${now} make a certificate`
}

/** The quorum that makes a certificate, such as "3 of 4 validators". A policy of another log has its own names. */
export function quorumText(policy: Policy): string {
  if (policySequence(policy) === undefined) return policy.quorum
  const { threshold, members } = validatorsOf(policy)
  return `${threshold} of ${members.length} validators${isHybridPolicy(policy) ? BOTH_KINDS : ''}`
}
