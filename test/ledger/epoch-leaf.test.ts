/** Which blocks with an epoch leaf are valid, and under which protocol version a ledger starts. */
import assert from 'node:assert/strict'
import { fromUtf8, toHex } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { sealBlock } from '../../src/ledger/block.ts'
import { checkBlock, genesisState, nextPlace } from '../../src/ledger/chain.ts'
import { encodeEnvelope, signEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, entryFromJson, uniqueHashes } from '../../src/ledger/entry.ts'
import { firstEpochStart } from '../../src/ledger/epoch.ts'
import { encodeEpochPayload } from '../../src/ledger/epoch-record.ts'
import { startsAfter } from '../../src/ledger/epoch-start.ts'
import { createGenesis, DEFAULT_LIMITS, FOUNDING_LIMITS } from '../../src/ledger/genesis.ts'
import { membershipOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { RULES } from '../../src/ledger/rules.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blankSigner,
  CI,
  exampleGenesis,
  LEDGER,
  PARAMETERS,
  TIME,
  validatorOf,
} from './fixture.ts'

describe('an epoch leaf', () => {
  const [bob, cyd, former] = [validatorOf('bob', 20), validatorOf('cyd', 22), validatorOf('dan', 24)]
  const learner = { ...validatorOf('eve', 26), kind: 'learner' } as const
  const [A, B, C] = [ADA.nodeKey, bob.nodeKey, cyd.nodeKey]
  const keyed = (publicKey) => ({ keyid: keyId(publicKey), signer: blankSigner({ publicKey }) })
  const RECORD = { ...firstEpochStart(), end: 5, opened: TIME, after: TIME, rows: 0, root: '00'.repeat(32) }
  const leaf = async (keys, record = {}, ledger = LEDGER) => {
    const payload = encodeEpochPayload({ ledger, record: { ...RECORD, ...record } })
    return decodeEntry(encodeEnvelope(await signEnvelope(PAYLOAD_TYPES.epoch, payload, keys.map(keyed))))
  }
  async function check(leaves, { rules = 2, earlier = [] } = {}) {
    const members = membershipOf([ALICE, CI, ADA, bob, cyd, learner], { cosigners: 2, adminQuorum: 1 })
    const membership = { ...members, rules, former: new Map([[former.peerId, former]]) }
    const state = { ...genesisState(await exampleGenesis()), membership }
    const block = await sealBlock(nextPlace(state, 1, ADA.name, TIME), leaves, [keyed(A)])
    const seen = earlier.flatMap(uniqueHashes).map(toHex)
    return checkBlock(state, block, TIME, (hash) => seen.includes(hash))
  }

  it('needs a quorum of validators, all of whose signatures are verified', async () => {
    const { entries, entrySignatures } = await check([
      await leaf([B, A]),
      await leaf([A, B, C], { number: 1 }),
    ])
    assert.deepEqual(
      entrySignatures.map((checks) => checks.map(({ key }) => key)),
      [
        [B, A],
        [A, B, C],
      ],
    )
    assert.deepEqual(entries[0]!.claims, [])
    await assert.rejects(check([await leaf([A])]), { code: 'not-permitted' })
    await assert.rejects(async () => check([await leaf([A, A])]), /name the same key/)
  })

  it('has no signature of anybody else', async () => {
    for (const key of [learner.nodeKey, former.nodeKey, ALICE.key, CI.key, cyd.cosignerKey]) {
      await assert.rejects(check([await leaf([A, B, key])]), { code: 'unknown-key' })
    }
  })

  it('is in the chain once for each number', async () => {
    const earlier = [await leaf([A, B])]
    for (const again of [await leaf([B, C]), await leaf([A, B], { rows: 1 })]) {
      await assert.rejects(check([again], { earlier }), { code: 'duplicate-entry' })
      await assert.rejects(check([...earlier, again]), { code: 'duplicate-entry' })
    }
  })

  it('is refused under version 1, for another ledger, and before its epoch has ended', async () => {
    await assert.rejects(check([await leaf([A, B])], { rules: 1 }), /need protocol version 2/)
    await assert.rejects(check([await leaf([A, B], {}, 'other.example')]), { code: 'wrong-ledger' })
    await assert.rejects(check([await leaf([A, B], { end: 6 })]), { code: 'bad-chain' })
  })

  it('cannot be submitted', async () => {
    const json = JSON.parse(fromUtf8((await leaf([A, B])).bytes))
    assert.throws(() => entryFromJson(json), { code: 'reserved-payload-type' })
  })
})

describe('the start of epochs', () => {
  it('is genesis, unless a decision has allowed pruning', () => {
    assert.equal(startsAfter(TIME, [undefined]), Number.NEGATIVE_INFINITY)
    assert.equal(startsAfter(TIME, [30, undefined, 2, 9]), Date.parse('2026-01-29T13:00:00Z'))
  })

  it('needs no change on a ledger that is founded now', async () => {
    const rulesWith = async (limits) =>
      (await createGenesis({ ...PARAMETERS, limits }, [ALICE, ADA], [blankSigner(adminSigner)])).membership
        .rules
    assert.equal(await rulesWith(FOUNDING_LIMITS), RULES)
    assert.equal(await rulesWith(DEFAULT_LIMITS), 1)
    assert.equal(await rulesWith({ ...DEFAULT_LIMITS, blockBytes: 4_000_000 }), 1)
  })
})
