/** Project Wycheproof's cases for ML-DSA verification: signatures that careless verifiers accept, or refuse. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { strFromU8, unzipSync } from 'fflate'
import { fromHex } from '../../src/bytes.ts'
import type { MlDsaAlg } from '../../src/crypto/suite.ts'
import { goModuleZip } from './go-module.ts'

const MODULE = 'github.com/c2sp/wycheproof@v0.0.0-20260902155932-3fa63dd0344a'
const SUM = 'h1:pNbL2nztRsWfW/ispAwsvcDFxs9Id38uIsR2/Up5G2c='
const CASES = { 'ML-DSA-44': 180, 'ML-DSA-65': 210, 'ML-DSA-87': 241 } as const

interface File {
  readonly testGroups: readonly {
    readonly publicKey: string
    readonly tests: readonly {
      readonly tcId: number
      readonly msg: string
      readonly ctx?: string
      readonly sig: string
      readonly result: 'valid' | 'invalid'
    }[]
  }[]
}

const zip = goModuleZip(MODULE, SUM)

/** Declares one test for each parameter set, or one that is skipped. */
export function testWycheproof(check: (cases: ReturnType<typeof casesOf>) => Promise<void>): void {
  if (zip === undefined) return void it('Wycheproof (skipped: it cannot be downloaded)')
  for (const [alg, count] of Object.entries(CASES) as [MlDsaAlg, number][]) {
    it(`Wycheproof, ${alg}`, async () => {
      const cases = casesOf(zip, alg)
      assert.equal(cases.length, count)
      await check(cases)
    }).timeout(60_000)
  }
}

function casesOf(zip: string, alg: MlDsaAlg) {
  const name = `${MODULE}/testvectors_v1/mldsa_${alg.slice(-2)}_verify_test.json`
  const files = unzipSync(readFileSync(zip), { filter: (file) => file.name === name })
  const { testGroups } = JSON.parse(strFromU8(files[name]!)) as File
  return testGroups.flatMap(({ publicKey, tests }) =>
    tests.map(({ tcId, msg, ctx = '', sig, result }) => ({
      name: `case ${tcId}`,
      given: [{ alg, bytes: fromHex(publicKey) }, fromHex(msg), fromHex(sig)] as const,
      context: fromHex(ctx),
      isValid: result === 'valid',
    })),
  )
}
