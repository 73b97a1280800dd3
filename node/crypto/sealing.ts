/**
 * The encryption of sealed fields, by the OpenSSL inside Node. Senders may have an older Node, whose OpenSSL lacks ML-KEM, and
 * then use that of noble, which is slower.
 */
import crypto, {
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  createSecretKey,
  type KeyObject,
  randomFillSync,
} from 'node:crypto'
import { ml_kem768 } from '@noble/post-quantum/ml-kem.js'
import { concat, fromHex } from '../../src/bytes.ts'
import type { SealingSuite } from '../../src/crypto/sealing-suite.ts'
import { FormatError } from '../../src/errors.ts'

const CIPHER = 'aes-256-gcm'
const TAG_BYTES = 16
/** SubjectPublicKeyInfo up to the key: id-alg-ml-kem-768 (RFC 9935). */
const SPKI_HEAD = fromHex('308204b2300b0609608648016503040402038204a100')

/** Each call of the generator costs as much as the encryption of a field. */
const pool = new Uint8Array(4_096)
let used = pool.length

function random(length: number): Uint8Array {
  if (length > pool.length) return randomFillSync(new Uint8Array(length))
  if (used + length > pool.length) {
    randomFillSync(pool)
    used = 0
  }
  const bytes = pool.slice(used, used + length)
  pool.fill(0, used, used + length)
  used += length
  return bytes
}

const imported = new WeakMap<Uint8Array, KeyObject>()

/** Undefined if OpenSSL cannot use the key. */
function nativeKey(publicKey: Uint8Array): KeyObject | undefined {
  if (typeof crypto.encapsulate !== 'function') return undefined
  try {
    if (!imported.has(publicKey))
      imported.set(
        publicKey,
        createPublicKey({ key: Buffer.concat([SPKI_HEAD, publicKey]), format: 'der', type: 'spki' }),
      )
    return imported.get(publicKey)
  } catch {
    return undefined
  }
}

export const sealing: SealingSuite = {
  random,
  encrypt(key, nonce, plaintext, associated) {
    // Node takes three times as long with a key that is given as bytes.
    const cipher = createCipheriv(CIPHER, createSecretKey(key), nonce).setAAD(associated)
    return concat(cipher.update(plaintext), cipher.final(), cipher.getAuthTag())
  },
  decrypt(key, nonce, ciphertext, associated) {
    if (ciphertext.length < TAG_BYTES) return undefined
    const decipher = createDecipheriv(CIPHER, createSecretKey(key), nonce, { authTagLength: TAG_BYTES })
    decipher.setAAD(associated).setAuthTag(ciphertext.subarray(-TAG_BYTES))
    const plaintext = decipher.update(ciphertext.subarray(0, -TAG_BYTES))
    try {
      return concat(plaintext, decipher.final())
    } catch {
      return undefined
    }
  },
  encapsulate(publicKey) {
    const key = nativeKey(publicKey)
    if (key) {
      const { ciphertext, sharedKey } = crypto.encapsulate(key)
      return { ciphertext, secret: sharedKey }
    }
    try {
      const { cipherText, sharedSecret } = ml_kem768.encapsulate(publicKey)
      return { ciphertext: cipherText, secret: sharedSecret }
    } catch (cause) {
      throw new FormatError('bad-key', 'This is not an ML-KEM-768 public key.', {}, { cause })
    }
  },
}
