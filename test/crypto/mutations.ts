/** Valid signatures of ML-DSA with small changes: those that a careless verifier would still accept. */
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { toHex } from '../../src/bytes.ts'
import type { MlDsaAlg, PublicKey } from '../../src/crypto/suite.ts'
import { seededRandom } from '../support/seeded-random.ts'
import { PARAMETERS } from './ml-dsa-twin.ts'
import { flipped } from './suite.compliance.ts'

export interface Signed {
  readonly key: PublicKey
  readonly message: Uint8Array
  readonly signature: Uint8Array
}

/** Cases that are made from one signature. */
const PER_SIGNATURE = 40

/** `count` cases. Some of them are left valid. */
export async function* mutations(alg: MlDsaAlg, count: number): AsyncGenerator<Signed> {
  const random = seededRandom(`fuzz ${alg}`)
  const below = (limit: number) => new DataView(random(4).slice().buffer).getUint32(0) % limit
  const flip = (bytes: Uint8Array, within = bytes.length) => flipped(bytes, below(within), below(8))
  const edit = (change: (signature: Uint8Array) => unknown) => (signed: Signed) => {
    const signature = signed.signature.slice()
    change(signature)
    return { ...signed, signature }
  }
  const { k, omega } = PARAMETERS[alg]
  /** The end of a signature: omega places of hints, then where those of each polynomial end (FIPS 204 algorithm 20). */
  const editHints = (change: (places: Uint8Array, ends: Uint8Array) => unknown) =>
    edit((signature) => change(signature.subarray(-k - omega, -k), signature.subarray(-k)))
  const changes: ((signed: Signed) => Signed)[] = [
    (signed) => signed,
    (signed) => ({ ...signed, key: { alg, bytes: flip(signed.key.bytes) } }),
    (signed) => ({ ...signed, message: flip(signed.message) }),
    (signed) => ({ ...signed, message: Uint8Array.of(...signed.message, 0) }),
    (signed) => ({ ...signed, signature: flip(signed.signature) }),
    // The commitment hash has up to 64 bytes.
    (signed) => ({ ...signed, signature: flip(signed.signature, 64) }),
    edit((signature) => {
      const at = below(signature.length)
      signature.fill(below(2) * 0xff, at, at + 1 + below(5))
    }),
    editHints((places) => places.set([below(256)], below(omega))),
    editHints((_, ends) => ends.set([below(omega + 2)], below(k))),
    // The next three keep the set of hints, and spell it in a way that is not allowed.
    editHints((places) => places.subarray(below(omega)).subarray(0, 2).reverse()),
    editHints((places) => places.set([1 + below(255)], omega - 1)),
    editHints((places, ends) => {
      const at = below(ends[k - 1]! + 1)
      places.copyWithin(at + 1, at)
      for (const [row, end] of ends.entries()) if (end > at) ends[row]!++
    }),
  ]
  let signed: Signed | undefined
  for (let i = 0; i < count; i++) {
    if (!signed || i % PER_SIGNATURE === 0) {
      const { publicKey: key, sign } = opensslSuite.signer(alg, random(32))
      const message = random(1 + below(300))
      signed = { key, message, signature: await sign(message) }
    }
    yield changes[below(changes.length)]!(signed)
  }
}

export function describeSigned({ key, message, signature }: Signed): string {
  return `key ${toHex(key.bytes)}, message ${toHex(message)}, signature ${toHex(signature)}`
}
