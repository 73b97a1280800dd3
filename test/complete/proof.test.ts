/** The verifier of proofs of completeness, on honest, forged and malformed proofs with real signatures. */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { rememberingSuite } from '../../src/crypto/remember.ts'
import { FormatError, ProofError } from '../../src/errors.ts'
import { decodeEnvelope } from '../../src/ledger/dsse.ts'
import { verifyComplete } from '../../src/light/complete.ts'
import { COMPLETE_FILE, decodeCompleteFile } from '../../src/light/complete-file.ts'
import { SET_FILE } from '../../src/light/handed-proof.ts'
import { bundlesOf, decodeProofSet } from '../../src/light/proof-set.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { completenessCases } from './fixture.ts'

const suite = rememberingSuite(opensslSuite)

async function verify(files) {
  const leaves = []
  for (const bundle of bundlesOf(decodeProofSet(files[SET_FILE]), files.policy)) {
    const verdict = await verifyBundle(suite, bundle)
    assert.ok(verdict.ok, verdict.reason)
    leaves.push({ proven: verdict.proves, payload: decodeEnvelope(bundle.entry).payload })
  }
  return verifyComplete(decodeCompleteFile(files[COMPLETE_FILE]), leaves)
}

describe('a proof of completeness', function () {
  this.timeout(30_000)
  let cases: Awaited<ReturnType<typeof completenessCases>>
  before(async () => {
    cases = await completenessCases()
  })

  it('lists exactly the entries that answer its questions', async () => {
    for (const { name, files, list, notShown } of cases.filter(({ refusal }) => !refusal)) {
      const proven = await verify(files)
      assert.deepEqual([proven.list.map(({ index }) => index), proven.notShown], [list, notShown], name)
    }
  })

  it('counts the matching events of a batch apart from the others', async () => {
    const { events, otherEvents } = await verify(cases[0].files)
    assert.deepEqual({ events, otherEvents }, { events: 5, otherEvents: 1 })
  })

  it('is refused as false if it is forged, and as malformed if it is not in its format', async () => {
    for (const { name, files, refusal } of cases.filter(({ refusal }) => refusal)) {
      await assert.rejects(verify(files), refusal === 'false' ? ProofError : FormatError, name)
    }
  })
})
