/** Verifier keys (C2SP signed-note): `<name>+<key ID>+<base64 of type byte and public key>`. */
import { concat, fromBase64, toBase64, toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { ML_DSA } from '../crypto/suite.ts'
import { FormatError } from '../errors.ts'

/** The type byte of a timestamped ML-DSA-44 cosignature, the only type that makes anything final. */
export const COSIGNATURE_TYPE = 0x06

export interface VerifierKey {
  /** Not empty, without `+`, white space and control characters. */
  readonly name: string
  /** The signature type byte. Keys of other types than 0x06 match no signature, except in hybrid certificates. */
  readonly type: number
  /** The key ID, 8 lower-case hex digits. It identifies the key, but does not commit to it. */
  readonly id: string
  readonly bytes: Uint8Array
}

/** Computes the key ID as C2SP signed-note recommends and tlog-cosignature requires, as 8 hex digits. */
export function noteKeyId(name: string, type: number, publicKey: Uint8Array): string {
  return toHex(sha256(utf8(`${name}\n`), Uint8Array.of(type), publicKey).subarray(0, 4))
}

/** Throws FormatError bad-key for a name that C2SP signed-note does not allow. */
export function checkKeyName(name: string): void {
  // The second class is that of the characters below the space.
  if (name === '' || !name.isWellFormed() || /[\p{White_Space}+]|[^ -\u{10ffff}]/u.test(name)) {
    throw new FormatError(
      'bad-key',
      'A key name has no white space, control characters or plus, and is not empty.',
    )
  }
}

/**
 * Parses a verifier key. For type 0x06, the key ID and the length of the key must be right. Other types have rules
 * of their own, so their ID is not checked. Throws FormatError bad-key or bad-base64.
 */
export function parseVkey(text: string): VerifierKey {
  const [, name, id, encoded] = /^([^+]+)\+([0-9a-f]{8})\+([A-Za-z0-9+/=]+)$/.exec(text) ?? []
  if (name === undefined || id === undefined || encoded === undefined) {
    throw new FormatError('bad-key', 'A verifier key reads <name>+<8 hex digits>+<base64>.')
  }
  checkKeyName(name)
  const decoded = fromBase64(encoded)
  const type = decoded[0]!
  const bytes = decoded.subarray(1)
  if (bytes.length === 0) throw new FormatError('bad-key', 'The verifier key holds no public key.', { name })
  if (type === COSIGNATURE_TYPE) {
    if (bytes.length !== ML_DSA['ML-DSA-44'].publicKey) {
      throw new FormatError('bad-key', 'A verifier key of type 0x06 holds an ML-DSA-44 key of 1312 bytes.', {
        name,
      })
    }
    if (noteKeyId(name, type, bytes) !== id) {
      throw new FormatError('bad-key', 'The key ID does not belong to this name and key.', { name, id })
    }
  }
  return { name, type, id, bytes }
}

export function printVkey({ name, type, id, bytes }: VerifierKey): string {
  checkKeyName(name)
  return `${name}+${id}+${toBase64(concat(Uint8Array.of(type), bytes))}`
}
