import { toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'

/** The name of the validators' group counts the membership changes, also those that concern no validator. */
const COUNTED_GROUP = / validators(?:\/[1-9]\d*)?(?=[ \n])/g

/** The text of a policy as it would be after another number of membership changes that have left the validators as they are. */
export function withChangeCount(policy: string, count: number): string {
  const name = count === 0 ? ' validators' : ` validators/${count}`
  return policy.replace(/^(?:group|quorum) .*\n/gm, (line) => line.replace(COUNTED_GROUP, name))
}

/**
 * The SHA-256 of a policy file without its count of changes, so that it stays while the validators and witnesses do. For a
 * ledger's first policy, it is what `sha256sum` prints, and is the fingerprint of the ledger.
 */
export function fingerprintDigits(policy: Uint8Array): string {
  return toHex(sha256(utf8(withChangeCount(new TextDecoder().decode(policy), 0))))
}

/** People compare fingerprints by eye, so commands and pages must show the same text. */
export const fingerprintOf = (policy: Uint8Array): string => inGroups(fingerprintDigits(policy))

/** The SHA-256 of the file, which also covers its witnesses. Releases up to 0.1.0 showed it as the fingerprint. */
export const fileHashOf = (policy: Uint8Array): string => inGroups(toHex(sha256(policy)))

export const inGroups = (digits: string): string => digits.match(/.{8}/g)!.join(' ')
