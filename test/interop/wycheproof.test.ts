/** The verifiers of ML-DSA in Node, by the cases of Project Wycheproof. */
import assert from 'node:assert/strict'
import { wasmVerifier } from '../../node/crypto/fast-suite.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import { testWycheproof } from '../support/wycheproof.ts'

describe('the verifiers of ML-DSA', () => {
  testWycheproof(async (cases) => {
    const verifier = wasmVerifier()
    for (const { name, given, context, isValid } of cases) {
      assert.equal(verifier.verify(...given, context), isValid, name)
      // The ledger uses no context, so its suites take none.
      if (context.length > 0) continue
      assert.equal(await opensslSuite.verify(...given), isValid, `OpenSSL, ${name}`)
      assert.equal(await nobleSuite.verify(...given), isValid, `noble, ${name}`)
    }
  })
})
