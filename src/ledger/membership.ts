/**
 * The members at one height, with indexes for checking entries and blocks. Immutable: a change creates a new
 * membership.
 */

import { toHex } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import type { PublicKey } from '../crypto/suite.ts'
import { FormatError, RefusedError } from '../errors.ts'
import { ENVELOPE_SIGNATURES_MAX, VALIDATORS_MAX } from '../limits.ts'
import { cosignatureKey } from '../notes/cosignature.ts'
import { ed25519CosignerKey, ed25519LogKey, ed25519Name } from '../notes/ed25519-line.ts'
import {
  ED25519_GROUP,
  HYBRID_GROUP,
  type Policy,
  type PolicyGroup,
  type PolicyLog,
  type PolicyWitness,
} from '../notes/policy.ts'
import type { Admin, Learner, Member, NodeMember, Submitter, Validator } from './member.ts'
import { validatorsGroup } from './names.ts'
import { PAYLOAD_TYPES } from './payload-types.ts'

export interface Quorums {
  /** Number of cosignatures that a certificate needs. */
  readonly cosigners: number
  /** Number of admin signatures that a change needs. */
  readonly adminQuorum: number
}

/** State from earlier memberships. */
interface Past {
  /** Number of membership changes since genesis. */
  readonly sequence: number
  /** The version of the rules by which the next block is judged: rules.ts. */
  readonly rules: number
  /** The node that the latest change removed. It still receives that change, and nothing after the next one. */
  readonly leaving: string | undefined
  /**
   * The last records of nodes that have left or changed their peer id, by the old peer id. They may still ask for the blocks
   * up to this change, so that they learn of it.
   */
  readonly former: ReadonlyMap<string, NodeMember>
}

export interface Membership extends Quorums, Past {
  readonly members: readonly Member[]
  /** Sorted by name, like the other lists. */
  readonly validators: readonly Validator[]
  readonly learners: readonly Learner[]
  readonly admins: readonly Admin[]
  readonly submitters: readonly Submitter[]
  /** Submitters by the key id that envelopes use. */
  readonly submitterByKeyId: ReadonlyMap<string, Submitter>
  readonly adminByKeyId: ReadonlyMap<string, Admin>
  readonly validatorByName: ReadonlyMap<string, Validator>
  /** Validators and learners. */
  readonly nodeByName: ReadonlyMap<string, NodeMember>
  readonly nodeByPeerId: ReadonlyMap<string, NodeMember>
}

const GENESIS_PAST: Past = { sequence: 0, rules: 1, leaving: undefined, former: new Map() }

/**
 * Builds a membership. Throws FormatError bad-genesis if two members share a name, key or peer id, if there are too
 * few or too many validators, or if the members cannot meet the quorums.
 */
export function membershipOf(
  members: readonly Member[],
  { cosigners, adminQuorum }: Quorums,
  past: Past = GENESIS_PAST,
): Membership {
  const names = new Set<string>()
  const keys = new Set<string>()
  const claim = (set: Set<string>, value: string, what: string) => {
    if (set.has(value)) throw bad(`Two members share the ${what} ${value}.`)
    set.add(value)
  }
  for (const member of members) {
    claim(names, member.name, 'name')
    for (const key of keysOf(member)) claim(keys, keyId(key), 'key')
    if (!isNode(member)) continue
    claim(keys, member.peerId, 'peer id')
    if (member.ed25519Key) claim(keys, toHex(member.ed25519Key), 'Ed25519 key')
  }
  const ofKind = <K extends Member['kind']>(kind: K) =>
    members
      .filter((member): member is Extract<Member, { kind: K }> => member.kind === kind)
      .sort((a, b) => (a.name < b.name ? -1 : 1))
  const validators = ofKind('validator')
  const learners = ofKind('learner')
  const admins = ofKind('admin')
  const submitters = ofKind('submitter')
  const nodes: readonly NodeMember[] = [...validators, ...learners]
  if (validators.length === 0 || nodes.length > VALIDATORS_MAX) {
    throw bad(`A ledger has at least one validator, and at most ${VALIDATORS_MAX} with its learners.`)
  }
  if (cosigners > validators.length) throw bad('The ledger requires more cosigners than it has validators.')
  if (cosigners < 1) throw bad('At least one validator must cosign.')
  if (adminQuorum < 1 || adminQuorum > admins.length)
    throw bad('The admin quorum must be from 1 to the number of admins.')
  // Otherwise no change would ever be possible again.
  if (adminQuorum > ENVELOPE_SIGNATURES_MAX) {
    throw bad(`At most ${ENVELOPE_SIGNATURES_MAX} admins can sign one change.`)
  }
  return {
    ...past,
    cosigners,
    adminQuorum,
    members,
    validators,
    learners,
    admins,
    submitters,
    submitterByKeyId: new Map(submitters.map((member) => [keyId(member.key), member])),
    adminByKeyId: new Map(admins.map((member) => [keyId(member.key), member])),
    validatorByName: new Map(validators.map((member) => [member.name, member])),
    nodeByName: new Map(nodes.map((member) => [member.name, member])),
    nodeByPeerId: new Map(nodes.map((member) => [member.peerId, member])),
  }
}

/**
 * All validators sign as the log under one name, so only the key id tells their lines apart. It has 32 bits, and a liar
 * could make a key with the id of an honest validator, whose lines would then be refused as forged. Throws FormatError
 * bad-genesis if two nodes have such keys.
 */
export function checkLogKeys(origin: string, { nodeByName }: Pick<Membership, 'nodeByName'>): void {
  const owners = new Map<string, string>()
  for (const { name, cosignerKey, ed25519Key } of nodeByName.values()) {
    const keys = [
      cosignatureKey(origin, cosignerKey),
      ...(ed25519Key ? [ed25519LogKey(origin, ed25519Key)] : []),
    ]
    for (const { id } of keys) {
      const owner = owners.get(id)
      if (owner !== undefined) {
        throw bad(
          `Signatures of ${owner} and ${name} would have the same key id ${id}. Make new keys for one of them.`,
        )
      }
      owners.set(id, name)
    }
  }
}

export function isNode(member: Member): member is NodeMember {
  return member.kind === 'validator' || member.kind === 'learner'
}

/** Whether certificates need Ed25519 signatures, too: as soon as every validator has such a key. */
export function isHybrid({ validators }: Pick<Membership, 'validators'>): boolean {
  return validators.every(({ ed25519Key }) => ed25519Key !== undefined)
}

/** The smallest number that is more than half of `count`. */
export function majorityOf(count: number): number {
  return Math.floor(count / 2) + 1
}

/** How many validators elect a leader and decide a block. Two halves must not be able to decide different blocks. */
export function orderingQuorum({
  validators,
  cosigners,
}: Pick<Membership, 'validators' | 'cosigners'>): number {
  return Math.max(cosigners, majorityOf(validators.length))
}

/**
 * Throws if a new ledger or a new change lets half of the validators, or fewer, make a certificate. Before protocol
 * version 3 this is no rule for blocks: the first release allowed it. Such a ledger may keep its numbers.
 */
export function checkMajority(after: Membership, before?: Membership): void {
  const isKept = after.cosigners === before?.cosigners && after.validators.length === before.validators.length
  if (isKept || after.cosigners === orderingQuorum(after)) return
  const message = 'More than half of the validators must cosign.'
  throw before ? new RefusedError('bad-change', message) : bad(message)
}

/** The default number of cosigners of a certificate: n − ⌊(n−1)/3⌋ of n validators. */
export function defaultCosigners(validators: number): number {
  return validators - Math.floor((validators - 1) / 3)
}

/** The key name of a validator's cosignatures. The log's own signature lines use the origin alone. */
export function cosignerName(origin: string, validator: string): string {
  return `${origin}/${validator}`
}

/**
 * The policy for verifying this ledger (C2SP tlog-policy). It lists each validator's ML-DSA-44 key twice, as a log
 * key under the origin and as a witness under the validator's own name, and sets the threshold. Ed25519 keys are
 * further witnesses. Once all validators have one, the quorum demands both kinds of signatures.
 */
export function policyOf(
  origin: string,
  { validators, cosigners, sequence }: Pick<Membership, 'validators' | 'cosigners' | 'sequence'>,
): Policy {
  return policyFrom(
    validators.map((validator) => policyLines(origin, validator)),
    validatorsGroup(sequence),
    cosigners,
  )
}

/** The lines of one validator in a policy. */
export interface PolicyLines {
  readonly log: PolicyLog
  readonly witness: PolicyWitness
  /** The witness with its Ed25519 key, if it has one. */
  readonly ed25519?: PolicyWitness
}

/** @param label the validator's name in the policy */
export function policyLines(
  origin: string,
  { name, cosignerKey, ed25519Key, url }: NodeMember,
  label = name,
): PolicyLines {
  const cosigner = cosignerName(origin, name)
  return {
    log: { key: cosignatureKey(origin, cosignerKey), url },
    witness: { name: label, key: cosignatureKey(cosigner, cosignerKey), url },
    ...(ed25519Key && {
      ed25519: { name: ed25519Name(label), key: ed25519CosignerKey(cosigner, ed25519Key), url },
    }),
  }
}

/** The policy of validators with these lines. */
export function policyFrom(validators: readonly PolicyLines[], group: string, threshold: number): Policy {
  const ed25519 = validators.flatMap((lines) => lines.ed25519 ?? [])
  const named = (name: string, witnesses: readonly PolicyWitness[]): PolicyGroup => {
    return { name, threshold, members: witnesses.map((witness) => witness.name) }
  }
  const witnesses = validators.map(({ witness }) => witness)
  const groups = [named(group, witnesses)]
  const isHybrid = ed25519.length === validators.length
  if (isHybrid) {
    groups.push(named(ED25519_GROUP, ed25519))
    groups.push({ name: HYBRID_GROUP, threshold: 2, members: [group, ED25519_GROUP] })
  }
  return {
    logs: validators.map(({ log }) => log),
    witnesses: [...witnesses, ...ed25519],
    groups,
    quorum: isHybrid ? HYBRID_GROUP : group,
  }
}

function keysOf(member: Member): PublicKey[] {
  return isNode(member) ? [member.nodeKey, member.cosignerKey] : [member.key]
}

function bad(message: string): FormatError {
  return new FormatError('bad-genesis', message)
}

/** The member whose key has signed an entry: an admin for a decision, and otherwise a submitter. */
export function signerName(members: Membership, payloadType: string, keyid: string): string | undefined {
  const byKeyId = payloadType === PAYLOAD_TYPES.decision ? members.adminByKeyId : members.submitterByKeyId
  return byKeyId.get(keyid)?.name
}
