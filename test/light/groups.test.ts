/** The proof of an event leaf. The false proofs that all verifiers share are in test/proofs/cases/groups.ts. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { opensslSuite, sha256 } from '../../node/crypto/openssl.ts'
import { concat, fromUtf8, toHex, utf8 } from '../../src/bytes.ts'
import { rememberingSuite } from '../../src/crypto/remember.ts'
import { decodeEnvelope, encodeEnvelope, pae } from '../../src/ledger/dsse.ts'
import { decodeGroupStatement, encodeGroupStatement } from '../../src/ledger/group-statement.ts'
import { BUNDLE_FILES, type Bundle } from '../../src/light/bundle.ts'
import { bundlesOf, decodeProofSet, proofSetOf } from '../../src/light/proof-set.ts'
import { renewBundle } from '../../src/light/renew-bundle.ts'
import { TileSource } from '../../src/light/tile-source.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { CI, verdictOn } from '../ledger/fixture.ts'
import { mth } from '../support/naive-tree.ts'
import { certify, treeOf } from './fixture.ts'
import { exampleGroup } from './group-fixture.ts'

/** The bytes with up to three characters replaced, within `span` characters from `marker` on. */
function mutationsOf(bytes: Uint8Array, marker: string, span: number) {
  const text = fromUtf8(bytes)
  const start = text.indexOf(marker)
  assert.ok(start >= 0)
  return fc
    .tuple(fc.noBias(fc.nat(span)), fc.nat(3), fc.constantFrom('', '257', 'null', ...'0129aAf-.,:"[]{} \\=é'))
    .map(([at, cut, put]) => text.slice(0, start + at) + put + text.slice(start + at + cut))
    .filter((mutated) => mutated !== text)
    .map((mutated) => utf8(mutated))
}

describe('the proof of an event leaf', () => {
  const suite = rememberingSuite(opensslSuite)
  let leaves: Uint8Array[]
  let bundle: Bundle
  before(async () => {
    ;({ leaves, bundle } = await exampleGroup())
  })

  async function proven(given: Bundle) {
    const verdict = await verifyBundle(suite, given, { keys: [CI.key] })
    assert.ok(verdict.ok, JSON.stringify(verdict))
    return verdict.proves
  }

  it('has the golden bytes of FORMATS.md and of the example files', () => {
    for (const part of ['entry', 'proof', 'records', 'policy'] as const) {
      const file = readFileSync(new URL(`example-group/${BUNDLE_FILES[part]}`, import.meta.url))
      assert.deepEqual(new Uint8Array(file), bundle[part], part)
    }
    const { payload, payloadType } = decodeEnvelope(leaves[8]!)
    const hashes = [
      ...leaves.slice(5).map((leaf) => leafHash(leaf)),
      mth(leaves.slice(5, 8)),
      mth(leaves),
      sha256(pae(payloadType, payload)),
      sha256(bundle.records!),
    ]
    const formats = readFileSync(new URL('../../src/FORMATS.md', import.meta.url), 'utf8')
    for (const value of [fromUtf8(bundle.entry), fromUtf8(payload), ...hashes.map(toHex)])
      assert.ok(formats.includes(value), value)
  })

  it('has a verified signature only with its records', async () => {
    const { entrySignature, submitter, group } = await proven(bundle)
    assert.deepEqual([entrySignature, submitter?.name, group], ['verified', 'ci', { position: 1, size: 3 }])
    const { records: _, ...bare } = bundle
    assert.equal((await proven(bare)).entrySignature, 'not-checked')
  })

  it('comes back unchanged from a proof set', () => {
    assert.deepEqual([...bundlesOf(decodeProofSet(proofSetOf(bundle)), bundle.policy)], [bundle])
  })

  it('is renewed from hash tiles', async () => {
    const longer = [...leaves, utf8('later')]
    const tiles = new TileSource(async () => concat(...longer.map((leaf) => leafHash(leaf))))
    const { size, entrySignature } = await proven(
      await renewBundle(bundle, await certify(treeOf(longer).checkpoint), tiles),
    )
    assert.deepEqual([size, entrySignature], [11, 'verified'])
  })

  it('has decoders that accept one encoding, and throw only their own errors', () => {
    const targets = [
      [
        mutationsOf(bundle.entry, '"group"', 140),
        (bytes: Uint8Array) => encodeEnvelope(decodeEnvelope(bytes)),
      ],
      [
        mutationsOf(decodeEnvelope(leaves[8]!).payload, '{', 120),
        (bytes: Uint8Array) => encodeGroupStatement(decodeGroupStatement(bytes)),
      ],
    ] as const
    for (const [mutations, recode] of targets)
      fc.assert(
        fc.property(mutations, (bytes) => assert.deepEqual(verdictOn(() => recode(bytes)) ?? bytes, bytes)),
        { numRuns: 500 },
      )
  })

  it('is refused after any change to its group record, also in a set', async () => {
    const changed = fc.oneof(
      mutationsOf(bundle.records!, '"group"', 400).map((records) => [{ ...bundle, records }]),
      mutationsOf(proofSetOf(bundle), '"eventPath"', 160).map(
        (set) => verdictOn(() => [...bundlesOf(decodeProofSet(set), bundle.policy)]) ?? [],
      ),
    )
    await fc.assert(
      fc.asyncProperty(changed, async (bundles) => {
        for (const each of bundles) {
          const verdict = await verifyBundle(suite, each)
          assert.ok(!verdict.ok && verdict.code !== 'internal' && !verdict.unfit)
        }
      }),
    )
  })
})
