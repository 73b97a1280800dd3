/** The members of the ledger, each with the change that brought its present record. */
import { fromBase64, toHex } from '../../../../src/bytes.ts'
import { keyId } from '../../../../src/crypto/keys.ts'
import { type Member, memberFromJson } from '../../../../src/ledger/member.ts'
import { updatesAfter } from '../../../../src/light/update-pages.ts'
import { decodePolicyUpdates } from '../../../../src/light/updates.ts'
import { leafHash } from '../../../../src/merkle/hash.ts'
import type { MembershipView } from '../../../api/results.ts'
import { call } from './rpc.ts'

export interface ListedMember {
  readonly name: string
  readonly team: string
  readonly kind: Member['kind']
  /** What each key is for, and its RFC 7638 thumbprint. */
  readonly keys: readonly (readonly [string, string])[]
  /** Absent for founding members. */
  readonly change?: { readonly sequence: number; readonly id: string; readonly recorded?: string | undefined }
}

export async function listMembers(
  { members, sequence }: MembershipView,
  signal: AbortSignal,
): Promise<readonly ListedMember[]> {
  const changes = new Map<string, NonNullable<ListedMember['change']>>()
  const pageAfter = async (since: number) =>
    since < sequence
      ? decodePolicyUpdates(fromBase64((await call('policy.updates', { since }, { signal })).updates))
      : []
  for await (const { change, leaf } of updatesAfter(0, pageAfter)) {
    if ('put' in change.what)
      changes.set(change.what.put.name, { sequence: change.sequence, id: toHex(leafHash(leaf)) })
  }
  return Promise.all(
    members.map(async (record) => {
      const member = memberFromJson(record)
      const { name, team, kind } = member
      const change = changes.get(name)
      const entry = change && (await call('entry.get', { id: change.id }, { signal }))
      const listed = { name, team, kind, keys: keysOf(member) }
      return change ? { ...listed, change: { ...change, recorded: entry?.recorded } } : listed
    }),
  )
}

function keysOf(member: Member): [string, string][] {
  if (!('nodeKey' in member)) return [['signing', keyId(member.key)]]
  return [
    ['node', keyId(member.nodeKey)],
    ['cosigner', keyId(member.cosignerKey)],
  ]
}
