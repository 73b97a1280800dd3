/** Changes of a node's list of tokens. Pure. */
import { QatError } from '../../src/errors.ts'
import { endOf, type TokenRecord } from './tokens.ts'

export class TokenError extends QatError<'token-exists' | 'token-unknown' | 'last-admin'> {}

export const unrevoked = (records: readonly TokenRecord[]): TokenRecord[] =>
  records.filter(({ shared }) => shared !== 'revoked')

export function revokedError({ name }: TokenRecord): TokenError {
  const message = `The token ${JSON.stringify(name)} has been revoked. Ask its team to share a new one.`
  return new TokenError('token-exists', message, { name })
}

/** Throws TokenError `token-exists`. */
export function addToken(records: readonly TokenRecord[], added: TokenRecord): TokenRecord[] {
  const { name, sha256 } = added
  if (records.some((record) => record.sha256 === sha256 && record.shared === 'revoked'))
    throw revokedError(added)
  if (unrevoked(records).some((record) => record.name === name || record.sha256 === sha256)) {
    const message = `There is already a token ${JSON.stringify(name)}. Choose another name, or revoke it first.`
    throw new TokenError('token-exists', message, { name })
  }
  return [...records, added]
}

export interface Revocation {
  readonly name: string
  /** Also if nobody can manage the node by its address afterwards. */
  readonly force: boolean
  /** Also on the other nodes, although this one has only accepted the token. */
  readonly everywhere?: boolean
}

/** Whether the other nodes that take the token are to revoke it, too. */
const isForAllNodes = ({ shared }: Pick<TokenRecord, 'shared'>, everywhere = false): boolean =>
  shared === 'issued' || (shared === 'accepted' && everywhere)

/** Throws TokenError `token-unknown` or `last-admin`. */
export function revokeToken(
  records: readonly TokenRecord[],
  { name, force, everywhere }: Revocation,
  nowMs: number,
): TokenRecord[] {
  const revoked = unrevoked(records).find((record) => record.name === name)
  const left = records.filter((record) => record !== revoked)
  if (!revoked) {
    throw new TokenError('token-unknown', `There is no token ${JSON.stringify(name)}.`, { name })
  }
  const hasAdmin = (list: readonly TokenRecord[]) =>
    list.some((record) => record.role === 'admin' && endOf(record) > nowMs)
  if (!force && hasAdmin(records) && !hasAdmin(left)) {
    const message =
      `${JSON.stringify(name)} is the last token of an admin. Without one, tokens can be created only ` +
      "in the node's data directory. Create another first, or add --force."
    throw new TokenError('last-admin', message, { name })
  }
  return isForAllNodes(revoked, everywhere) ? [...left, { ...revoked, shared: 'revoked' }] : left
}

/** Of a shared token: whether its revocation reaches the other nodes. */
export function reachOf(
  records: readonly TokenRecord[],
  name: string,
  everywhere: boolean,
): { readonly everywhere?: boolean } {
  const record = unrevoked(records).find((each) => each.name === name)
  return record?.shared === undefined ? {} : { everywhere: isForAllNodes(record, everywhere) }
}
