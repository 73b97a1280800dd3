/** Keys, envelopes and signature lines by src/FORMATS.md. Nothing here checks a rule, so a case can break any. */
import { createHash } from 'node:crypto'
import { ed25519 } from '@noble/curves/ed25519.js'
import { ml_dsa44, ml_dsa65, ml_dsa87 } from '@noble/post-quantum/ml-dsa.js'

type Part = Uint8Array | string
export const bytes = (...parts: Part[]) => Buffer.concat(parts.map((part) => Buffer.from(part)))
export const sha256 = (...parts: Part[]) =>
  createHash('sha256')
    .update(bytes(...parts))
    .digest()
export const base64 = (...parts: Part[]) => bytes(...parts).toString('base64')
export const hex = (part: Part) => bytes(part).toString('hex')
export const leafHash = (leaf: Uint8Array) => sha256('\0', leaf)

export function uint(width: number, value: number | bigint): Buffer {
  return Buffer.from(value.toString(16).padStart(2 * width, '0'), 'hex')
}

export function canonical(value: unknown): string {
  return JSON.stringify(value, (_name, member) =>
    member?.constructor === Object
      ? Object.fromEntries(Object.entries(member).sort(([a], [b]) => (a < b ? -1 : 1)))
      : member,
  )
}

function remembered<T>(cache: Map<string, T>, name: string, make: () => T): T {
  if (!cache.has(name)) cache.set(name, make())
  return cache.get(name)!
}

const SETS = { 44: ml_dsa44, 65: ml_dsa65, 87: ml_dsa87 }

export interface Key {
  publicKey: Uint8Array
  jwk: Record<string, string>
  id: string
  sign(message: Uint8Array): Uint8Array
}

const keys = new Map<string, Key>()

/** The key whose seed is the hash of its name. Its signatures are deterministic. */
export function keyOf(name: string, set: keyof typeof SETS = 44): Key {
  return remembered(keys, `${name} ${set}`, () => {
    const { publicKey, secretKey } = SETS[set].keygen(sha256(name))
    const jwk = { alg: `ML-DSA-${set}`, kty: 'AKP', pub: bytes(publicKey).toString('base64url') }
    const signatures = new Map<string, Uint8Array>()
    const sign = (message: Uint8Array) =>
      remembered(signatures, hex(sha256(message)), () =>
        SETS[set].sign(message, secretKey, { extraEntropy: false }),
      )
    return { publicKey, jwk, id: sha256(canonical(jwk)).toString('base64url'), sign }
  })
}

export function ed25519KeyOf(name: string): Key {
  const seed = sha256(name)
  const publicKey = ed25519.getPublicKey(seed)
  const jwk = { crv: 'Ed25519', kty: 'OKP', x: bytes(publicKey).toString('base64url') }
  return { publicKey, jwk, id: '', sign: (message) => ed25519.sign(message, seed) }
}

export const TYPES = {
  event: 'application/cloudevents+json',
  batch: 'application/cloudevents-batch+json',
  statement: 'application/vnd.in-toto+json',
  own: (kind: string) => `application/vnd.quantum-audit-trail.${kind}+json`,
}

/** A leaf. A payload that is neither text nor bytes is written as canonical JSON. */
export function envelope(payloadType: string, content: unknown, ...signers: Key[]): Buffer {
  const payload = bytes(
    typeof content === 'string' || content instanceof Uint8Array ? content : canonical(content),
  )
  const message = bytes(`DSSEv1 ${payloadType.length} ${payloadType} ${payload.length} `, payload)
  const signatures = signers.map((key) => ({ keyid: key.id, sig: base64(key.sign(message)) }))
  return bytes(canonical({ payload: base64(payload), payloadType, signatures }))
}

export interface Checkpoint {
  origin: string
  size: number
  root: Uint8Array
}

export const checkpointText = ({ origin, size, root }: Checkpoint) => `${origin}\n${size}\n${base64(root)}\n`

const noteKeyId = (name: string, type: number, key: Key) =>
  sha256(name, '\n', uint(1, type), key.publicKey).subarray(0, 4)

export const verifierKey = (name: string, key: Key, type = 6) =>
  `${name}+${hex(noteKeyId(name, type, key))}+${base64(uint(1, type), key.publicKey)}`

/** A signature line of type 0x06 (ML-DSA-44), 0x04 or 0x01 (Ed25519). */
export function line(
  name: string,
  key: Key,
  checkpoint: Checkpoint,
  time: number | bigint,
  type = 6,
): string {
  const { origin, size, root } = checkpoint
  const sized = (text: string) => bytes(uint(1, Buffer.byteLength(text)), text)
  const message = {
    6: bytes('subtree/v1\n\0', sized(name), uint(8, time), sized(origin), uint(8, 0), uint(8, size), root),
    4: bytes(`cosignature/v1\ntime ${time}\n`, checkpointText(checkpoint)),
    1: bytes(checkpointText(checkpoint)),
  }[type]!
  return `— ${name} ${base64(noteKeyId(name, type, key), type === 1 ? '' : uint(8, time), key.sign(message))}\n`
}

/** The line with one bit of its signature flipped. */
export function broken(signatureLine: string): string {
  const [dash, name, encoded] = signatureLine.trimEnd().split(' ')
  const signature = Buffer.from(encoded!, 'base64')
  signature[20]! ^= 1
  return `${dash} ${name} ${base64(signature)}\n`
}
