/** Asks a node for the present members, and for the state of its cluster. The answers are not verified. */
import { FormatError } from '../../../src/errors.ts'
import { array, count, type Json, type JsonObject, object, text } from '../../../src/json.ts'
import { memberFromJson } from '../../../src/ledger/member.ts'
import { type Membership, membershipOf } from '../../../src/ledger/membership.ts'
import { checkOrigin, ORIGIN_BYTES_MAX } from '../../../src/ledger/names.ts'
import { VALIDATORS_MAX } from '../../../src/limits.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { readReply, shortText } from '../replies.ts'
import { askUntil, type Target } from '../rpc.ts'

export interface Present {
  readonly ledger: string
  readonly membership: Membership
}

const MEMBERS_MAX = 100_000

/** Retries until there is an answer or `budgetMs` is over. */
export async function presentMembers(target: Target, budgetMs: number): Promise<Present> {
  return readReply(await askUntil(target, 'membership.get', () => ({}), budgetMs), presentFromJson)
}

export function presentFromJson(value: Json): Present {
  const found = object(value, 'The membership')
  const quorums = {
    cosigners: count(found.cosigners, '"cosigners"'),
    adminQuorum: count(found.adminQuorum, '"adminQuorum"'),
  }
  // Nodes of early releases do not say it.
  const rules = found.rules === undefined ? 1 : count(found.rules, '"rules"')
  const past = { sequence: count(found.sequence, '"sequence"'), rules, leaving: undefined, former: new Map() }
  const members = array(found.members, '"members"', 1, MEMBERS_MAX).map(memberFromJson)
  return {
    ledger: checkOrigin(text(found.ledger, '"ledger"', ORIGIN_BYTES_MAX)),
    membership: membershipOf(members, quorums, past),
  }
}

/** The state of a node, as far as changes of membership need it. */
export interface NodeView {
  readonly name: string
  readonly kind: string
  readonly online: boolean
  readonly height: number
  /** The newest rules for blocks that it knows; undefined if it does not say. */
  readonly rules: number | undefined
}

export interface ClusterView {
  readonly leader: string | undefined
  readonly nodes: readonly NodeView[]
}

/**
 * The cluster in the view of one node, which may be two seconds old. Throws OperationError `refused` if that is an observer.
 */
export async function presentCluster(target: Target, budgetMs: number): Promise<ClusterView> {
  const cluster = readReply(await askUntil(target, 'cluster.status', () => ({}), budgetMs), (value) => {
    const cluster = object(value, 'The cluster')
    return {
      leader: cluster.leader === undefined ? undefined : shortText(cluster.leader, '"leader"'),
      nodes: array(cluster.nodes, '"nodes"', 1, VALIDATORS_MAX).map(nodeView),
    }
  })
  if (!cluster.nodes.some(({ kind }) => kind === 'observer')) return cluster
  const message = `${target.rpc} is an observer, and does not know which nodes are online. Name a member of the ledger by --rpc.`
  throw new OperationError('refused', message)
}

/** The release of a node in the answer to `cluster.status`, if it is known. Throws FormatError. */
export function saidRelease(
  node: JsonObject,
): { readonly version: string; readonly rules: number } | undefined {
  if (node.release === undefined) return undefined
  const { version, rules } = object(node.release, '"release"')
  return { version: shortText(version, '"version"'), rules: count(rules, '"rules"') }
}

function nodeView(value: Json): NodeView {
  const node = object(value, 'A node')
  if (typeof node.online !== 'boolean') throw new FormatError('bad-field', '"online" must be true or false.')
  return {
    name: shortText(node.name, '"name"'),
    kind: shortText(node.kind, '"kind"'),
    online: node.online,
    height: count(node.height, '"height"'),
    rules: saidRelease(node)?.rules,
  }
}
