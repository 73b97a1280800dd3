/** The methods by which admins manage the tokens of a running node. */
import { Type } from 'typebox'
import type { Json } from '../../src/json.ts'
import { ATTRIBUTE_BYTES_MAX } from '../../src/limits.ts'
import { Hash } from '../api/results.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { type Method, method } from './method.ts'
import { ROLES } from './roles.ts'
import { params } from './schemas.ts'
import type { TokenFile } from './token-file.ts'
import { addToken, reachOf, revokedError, revokeToken, unrevoked } from './token-list.ts'
import { type TokenRecord, tokensFromJson } from './tokens.ts'

const { Optional } = Type
const Name = Type.String({ minLength: 1, maxLength: ATTRIBUTE_BYTES_MAX })
const Patterns = Type.Array(Name, { minItems: 1, maxItems: 64 })

const shown = {
  name: Name,
  sources: Optional(Patterns),
  types: Optional(Patterns),
  expires: Optional(Type.String({ description: 'RFC 3339. Without it, the token never expires' })),
  mixedBatches: Optional(
    Type.Boolean({
      description:
        'Before protocol version 3, its events may share entries with events of other sources and types',
    }),
  ),
  shared: Optional(
    Type.Enum(['issued', 'accepted'], {
      description: 'Several nodes take the token: this node has issued it, or accepted it from another',
    }),
  ),
}
const Role = Type.Enum([...ROLES])
/** Without the hash. */
const TokenView = Type.Object({
  ...shown,
  role: Role,
  alsoCalls: Optional(
    Type.Array(Type.String(), { description: 'Methods beyond the role, kept from the first release' }),
  ),
  isPerson: Optional(Type.Boolean({ description: 'A user who has logged in at the identity provider' })),
})

/** @param isRevoked whether the ledger holds the revocation of a shared token, by its SHA-256 */
export function tokenMethods(
  file: Pick<TokenFile, 'change' | 'list'>,
  { clock, logger }: { readonly clock: Pick<Clock, 'now'>; readonly logger: Pick<Logger, 'info'> },
  isRevoked?: (sha256: string) => Promise<boolean>,
): readonly Method[] {
  return [
    method({
      name: 'token.add',
      summary:
        'Adds a token. The caller generates it from at least 128 random bits and sends only its SHA-256.',
      params: params({ ...shown, role: Role, sha256: Hash }),
      result: TokenView,
      errors: ['refused', 'malformed', 'unavailable'],
      needs: 'manage',
      async handle(given, { principal }) {
        const by = principal().name
        const [added] = tokensFromJson([given as unknown as Json])
        if (added!.shared !== undefined && (await isRevoked?.(added!.sha256))) throw revokedError(added!)
        await file.change((records) => addToken(records, added!))
        logger.info({ by, token: added!.name, role: added!.role }, 'an admin added a token')
        return viewOf(added!)
      },
    }),
    method({
      name: 'token.list',
      summary: 'Lists the tokens, without their secrets, and the users who have logged in.',
      params: params({}),
      result: Type.Object({ tokens: Type.Array(TokenView) }),
      errors: ['unavailable'],
      needs: 'manage',
      handle: async (_params, { sessions }) => ({
        tokens: [...unrevoked(await file.list()).map(viewOf), ...sessions.people],
      }),
    }),
    method({
      name: 'token.revoke',
      summary: 'Revokes a token or the logins of a user, and closes their sessions and WebSockets.',
      params: params({
        name: Name,
        force: Optional(Type.Boolean({ description: 'Revoke it even if it is the last admin token' })),
        everywhere: Optional(
          Type.Boolean({ description: 'Revoke a shared token on all nodes, although another one issued it' }),
        ),
      }),
      result: Type.Object({
        name: Name,
        everywhere: Optional(
          Type.Boolean({ description: 'Of a shared token: whether the other nodes revoke it, too' }),
        ),
      }),
      errors: ['refused', 'not-found', 'unavailable'],
      needs: 'manage',
      async handle({ name, force = false, everywhere = false }, { principal, sessions }) {
        const by = principal().name
        let reach = {}
        if (sessions.people.some((person) => person.name === name)) sessions.endAll(name)
        else {
          await file.change((records) => {
            reach = reachOf(records, name, everywhere)
            return revokeToken(records, { name, force, everywhere }, clock.now())
          })
        }
        logger.info({ by, token: name }, 'an admin revoked a token')
        return { name, ...reach }
      },
    }),
  ]
}

/** A token as it is shown. */
export function viewOf({ sha256: _, shared, ...shown }: TokenRecord) {
  return { ...shown, ...(shared !== undefined && shared !== 'revoked' && { shared }) }
}
