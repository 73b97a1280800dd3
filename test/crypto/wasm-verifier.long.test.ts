/** The WebAssembly verifier of ML-DSA, and its supervision by OpenSSL. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { fastSuite, openSuite, selfTest, wasmVerifier } from '../../node/crypto/fast-suite.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { toHex, u64 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import { EXPANDED_KEYS_MAX } from '../../src/crypto/wasm-verifier.ts'
import type { InvariantError } from '../../src/errors.ts'
import { PARAMETERS, signWeakly, weakKey } from './ml-dsa-twin.ts'
import { ALGS, flipped, SEED, testSignatureSuite } from './suite.compliance.ts'

const MESSAGE = new TextEncoder().encode('an entry of the ledger')

describe('ML-DSA by WebAssembly', () => {
  testSignatureSuite(fastSuite(), nobleSuite)

  it('takes messages of every length around a block of the hash, and of several pieces', async () => {
    const verifier = wasmVerifier()
    const signer = opensslSuite.signer('ML-DSA-65', SEED)
    const lengths = [...Array.from({ length: 300 }, (_, i) => i), 65_535, 65_536, 65_537, 200_000]
    for (const length of lengths) {
      const message = new Uint8Array(length).fill(length)
      const signature = await signer.sign(message)
      assert.ok(verifier.verify(signer.publicKey, message, signature), `${length} bytes`)
      if (length > 0)
        assert.ok(!verifier.verify(signer.publicKey, flipped(message, length - 1, 0), signature), `${length}`)
    }
  })

  it('drops the least recently used keys, and answers for all', async () => {
    const verifier = wasmVerifier()
    const signers = await Promise.all(
      Array.from({ length: EXPANDED_KEYS_MAX + 20 }, async (_, i) => {
        const { publicKey, sign } = opensslSuite.signer('ML-DSA-44', sha256(u64(i)))
        return { publicKey, signature: await sign(MESSAGE) }
      }),
    )
    for (let round = 0; round < 2; round++) {
      for (const [i, { publicKey, signature }] of signers.entries()) {
        assert.ok(verifier.verify(publicKey, MESSAGE, signature))
        const { signature: other } = signers[(i + 1) % signers.length]!
        assert.ok(!verifier.verify(publicKey, MESSAGE, other))
      }
    }
  })
})

describe('ML-DSA signatures with values at every limit', () => {
  /** Mostly numbers at a limit, so that sums and borders come up that real signatures almost never have. */
  const coefficient = (limit: number) =>
    fc.oneof(fc.constantFrom(0, 1, -1, limit, -limit), fc.integer({ min: -limit, max: limit }))
  const places = fc.uniqueArray(fc.integer({ min: 0, max: 255 }), { maxLength: 9 })

  for (const alg of ALGS) {
    const { k, l, gamma1, beta } = PARAMETERS[alg]
    it(`${alg}: the WebAssembly, OpenSSL and a slow twin agree`, async function () {
      this.timeout(60_000)
      const verifier = wasmVerifier()
      const polynomial = fc.array(coefficient(gamma1 - beta - 1), { minLength: 256, maxLength: 256 })
      await fc.assert(
        fc.asyncProperty(
          fc.uint8Array({ minLength: 32, maxLength: 32 }),
          fc.array(polynomial, { minLength: l, maxLength: l }),
          fc.array(places, { minLength: k, maxLength: k }),
          fc.nat(l - 1),
          fc.nat(255),
          async (rho, z, hints, row, place) => {
            const key = weakKey(alg, rho)
            const sets = hints.map((each) => new Set(each))
            const signature = signWeakly(key, MESSAGE, z, sets)
            assert.equal(verifier.verify(key, MESSAGE, signature), true)
            assert.equal(await opensslSuite.verify(key, MESSAGE, signature), true)
            // One coefficient more than allowed, and everything else right.
            for (const value of [gamma1 - beta, beta - gamma1, gamma1]) {
              const large = z.map((each, i) => (i === row ? each.with(place, value) : each))
              const refused = signWeakly(key, MESSAGE, large, sets)
              assert.equal(verifier.verify(key, MESSAGE, refused), false)
              assert.equal(await opensslSuite.verify(key, MESSAGE, refused), false)
            }
          },
        ),
        // A smaller counterexample would take minutes.
        { numRuns: 10, endOnFailure: true },
      )
    })
  }
})

describe('the suite of a node', () => {
  const signer = opensslSuite.signer('ML-DSA-65', SEED)

  it('repeats one verification in a thousand by OpenSSL', async () => {
    let repeated = 0
    const judge = { ...opensslSuite, verify: async () => ++repeated > 0 }
    const suite = fastSuite({ judge })
    const signature = await signer.sign(MESSAGE)
    for (let i = 0; i < 2_001; i++) assert.ok(await suite.verify(signer.publicKey, MESSAGE, signature))
    assert.equal(repeated, 3)
  })

  it('is OpenSSL alone if the setting says so', async () => {
    assert.equal(await openSuite('openssl', {}), opensslSuite)
    assert.notEqual(await openSuite(undefined, {}), opensslSuite)
  })

  it('lets no verifier start that accepts everything, or nothing of one parameter set', async () => {
    const real = wasmVerifier()
    await selfTest(real)
    await assert.rejects(selfTest({ verify: () => true }), { code: 'invariant' })
    const verify: typeof real.verify = (key, ...rest) => key.alg !== 'ML-DSA-87' && real.verify(key, ...rest)
    await assert.rejects(selfTest({ verify }), { facts: { alg: 'ML-DSA-87' } })
  })

  it('reports a disagreement with the evidence', async () => {
    const faults: unknown[] = []
    const suite = fastSuite({ verifier: { verify: () => true }, onFault: (error) => faults.push(error) })
    const signature = flipped(await signer.sign(MESSAGE), 0, 0)
    await assert.rejects(suite.verify(signer.publicKey, MESSAGE, signature), { code: 'invariant' })
    const [fault] = faults as InvariantError[]
    assert.equal(fault?.facts.signature, toHex(signature))
  })
})
