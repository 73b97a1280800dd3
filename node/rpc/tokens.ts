/**
 * Bearer tokens (RFC 6750 section 2.1). The node keeps only their SHA-256 hashes, so its configuration does not let a
 * reader log in. Tokens must be random: a plain hash protects only those.
 */
import { hash, timingSafeEqual } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import { fromHex } from '../../src/bytes.ts'
import { FormatError } from '../../src/errors.ts'
import { array, fields, isObject, type Json, oneOf, text, texts } from '../../src/json.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { isTimestamp } from '../../src/ledger/timestamp.ts'
import { ATTRIBUTE_BYTES_MAX, HASH_BYTES } from '../../src/limits.ts'
import { claimsOfToken } from '../api/reporter.ts'
import { type Clock, systemClock } from '../platform/clock.ts'
import { TOKENS_MAX } from './limits.ts'
import { type Account, checkScope, maySubmit, ROLES, type Role } from './roles.ts'
import type { Login } from './sessions.ts'

export interface TokenRecord extends Account {
  /** Lower-case hex of the token's SHA-256. */
  readonly sha256: string
  /** RFC 3339. The token is invalid from then on. */
  readonly expires?: string
  /** Several nodes take this token. It was `issued` by this one, or `accepted` from another. */
  readonly shared?: Sharing
}

/** A `revoked` token is invalid. Its record stays, so that the node tells the others, and does not accept it again. */
export const SHARINGS = ['issued', 'accepted', 'revoked'] as const
export type Sharing = (typeof SHARINGS)[number]

export interface TokenStore {
  /** Replaces all tokens. Throws FormatError like createTokenStore, and then keeps the old ones. */
  replace(records: readonly TokenRecord[]): void
  /** Calls `listener` after each `replace`, and when a token has expired. Returns a function that removes it. */
  onChange(listener: () => void): () => void
  /** The holder of the token in an Authorization header, or undefined. Never throws. */
  find(header: string | undefined): Account | undefined
  /** Like `find`. The login is valid until the token is revoked, has expired or has other rights. */
  loginBy(header: string | undefined): Login | undefined
}

/** RFC 6750 section 2.1: the scheme and a b64token. */
const BEARER = /^Bearer +([A-Za-z0-9._~+/-]{1,512}=*)$/i

/** The longest time that a timer of Node.js can wait. */
const TIMER_MS_MAX = 2_147_483_647

/** In the first release, a token could call this method if it could log events of the type with the same name. */
const DISTURB = 'qkd.disturb'

/** Whether a record has the shape of the first release: `{name, sha256, sources, types}`. */
export function isWithoutRole(item: Json): boolean {
  return isObject(item) && item.role === undefined && item.sources !== undefined && item.types !== undefined
}

/**
 * Reads `[{name, sha256, role, sources, types, expires, alsoCalls, mixedBatches, shared}]`; the last six are optional. A record of the first
 * release is a submitter with the rights that it had. Throws FormatError.
 */
export function tokensFromJson(value: Json): TokenRecord[] {
  return array(value, 'The list of tokens', 0, TOKENS_MAX).map((item) => {
    const isOld = isWithoutRole(item)
    const required = ['name', 'sha256', ...(isOld ? [] : ['role'])]
    const record = fields(item, 'A token', required, [
      'sources',
      'types',
      'expires',
      'alsoCalls',
      'mixedBatches',
      'shared',
    ])
    const sha256 = text(record.sha256, '"sha256"', 2 * HASH_BYTES)
    fromHex(sha256, HASH_BYTES)
    const role = isOld ? 'submitter' : oneOf(record.role, '"role"', ROLES)
    const patterns = (name: 'sources' | 'types') =>
      record[name] === undefined ? undefined : texts(record[name], `"${name}"`, 1, 64, ATTRIBUTE_BYTES_MAX)
    const [sources, types] = [patterns('sources'), patterns('types')]
    checkScope(role, { ...(sources && { sources }), ...(types && { types }) })
    const expires = record.expires === undefined ? undefined : text(record.expires, '"expires"', 64)
    if (expires !== undefined && !isTimestamp(expires)) {
      throw new FormatError('bad-field', '"expires" must be an RFC 3339 time such as 2027-01-31T12:00:00Z.')
    }
    const mixes = readMixedBatches(record.mixedBatches, role)
    const shared = record.shared === undefined ? undefined : oneOf(record.shared, '"shared"', SHARINGS)
    if (shared !== undefined && (role === 'admin' || role === 'operator')) {
      throw new FormatError('bad-field', `The role ${role} is for one node, so its token cannot be shared.`)
    }
    const listed = array(record.alsoCalls ?? [], '"alsoCalls"', 0, 1)
    for (const method of listed) oneOf(method, '"alsoCalls"', [DISTURB])
    const disturbs = listed.length > 0 || (isOld && types?.some((pattern) => matches(pattern, DISTURB)))
    return {
      name: text(record.name, '"name"', ATTRIBUTE_BYTES_MAX),
      sha256,
      role,
      sources: sources ?? ['*'],
      types: types ?? ['*'],
      ...(expires !== undefined && { expires }),
      ...(mixes && { mixedBatches: true }),
      ...(shared !== undefined && { shared }),
      ...(disturbs && { alsoCalls: [DISTURB] }),
    }
  })
}

function readMixedBatches(value: Json | undefined, role: Role): boolean {
  if (value === undefined || value === false) return false
  if (value !== true) throw new FormatError('bad-field', '"mixedBatches" must be true or false.')
  if (maySubmit(role)) return true
  throw new FormatError(
    'bad-field',
    `The role ${role} cannot submit events: mixed batches are for submitter and admin.`,
  )
}

/** Throws FormatError if two records share a hash, since their token would be ambiguous. */
export function createTokenStore(
  records: readonly TokenRecord[],
  clock: Pick<Clock, 'now'> = systemClock,
): TokenStore {
  let known = readRecords(records)
  let timer: NodeJS.Timeout | undefined
  const listeners = new Set<() => void>()
  const change = () => {
    awaitExpiry()
    for (const listener of [...listeners]) listener()
  }

  function awaitExpiry(): void {
    clearTimeout(timer)
    const now = clock.now()
    const next = Math.min(...known.map(({ endMs }) => endMs).filter((endMs) => endMs > now))
    if (next < Number.POSITIVE_INFINITY)
      timer = setTimeout(change, Math.min(next - now, TIMER_MS_MAX)).unref()
  }

  function search(hash: Uint8Array | undefined): Known | undefined {
    if (hash === undefined) return undefined
    let found: Known | undefined
    // Compares all hashes, so that the time taken reveals nothing about the list.
    for (const record of known) if (timingSafeEqual(record.hash, hash)) found = record
    return found && found.endMs > clock.now() ? found : undefined
  }

  awaitExpiry()
  return {
    find: (header) => search(hashOf(header))?.account,
    loginBy(header) {
      const hash = hashOf(header)
      const found = search(hash)
      if (!found) return undefined
      const { account, endMs } = found
      const list = known
      const isValid = () =>
        list === known ? endMs > clock.now() : isDeepStrictEqual(search(hash)?.account, account)
      return { account, isValid }
    },
    replace(records) {
      known = readRecords(records)
      change()
    },
    onChange(listener) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
}

/** The token or other secret in an Authorization header. */
export function bearerOf(header: string | undefined): string | undefined {
  return header === undefined ? undefined : BEARER.exec(header)?.[1]
}

function hashOf(header: string | undefined): Uint8Array | undefined {
  const token = bearerOf(header)
  return token === undefined ? undefined : hash('sha256', token, 'buffer')
}

/** When a token ends, in milliseconds since 1970; infinite if it has no end. */
export function endOf({ expires }: { readonly expires?: string | undefined }): number {
  return expires === undefined ? Number.POSITIVE_INFINITY : Date.parse(expires.toUpperCase())
}

interface Known {
  readonly hash: Uint8Array
  readonly account: Account
  readonly endMs: number
}

function readRecords(records: readonly TokenRecord[]): Known[] {
  if (new Set(records.map(({ sha256 }) => sha256)).size !== records.length) {
    throw new FormatError('bad-field', 'Two tokens have the same SHA-256.')
  }
  const valid = records.filter(({ shared }) => shared !== 'revoked')
  return valid.map(({ sha256, expires, shared: _, ...account }) => ({
    hash: fromHex(sha256, HASH_BYTES),
    account: { ...account, ...claimsOfToken(account.name) },
    endMs: endOf({ expires }),
  }))
}
