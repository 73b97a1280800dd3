/** The rules of protocol version 3 for blocks and submissions. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import fc from 'fast-check'
import { fromUtf8, utf8 } from '../../src/bytes.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import { canonicalJson } from '../../src/json.ts'
import { Batch, GROUP_CAPACITY } from '../../src/ledger/batches.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { type ChainState, checkBlock, checkEntry, genesisState } from '../../src/ledger/chain.ts'
import { encodeEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, type Entry, signEntry, verifyAll } from '../../src/ledger/entry.ts'
import { decodePending, groupPath, signGroup, splitAtSignatures, wholeGroup } from '../../src/ledger/group.ts'
import { encodeGroupStatement } from '../../src/ledger/group-statement.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { nodeHash } from '../../src/merkle/hash.ts'
import { verifyInclusion } from '../../src/merkle/verify.ts'
import {
  blankSigner,
  blockOn,
  EVENT,
  entryOf,
  exampleGenesis,
  LEDGER,
  signerOf,
  submitterSigner,
  verdictOn,
} from './fixture.ts'

const BLANK = blankSigner(submitterSigner)
const payloadOf = (changes) => utf8(JSON.stringify({ ...EVENT, ...changes }))
const groupOf = (events, signer = BLANK, ledger = LEDGER) =>
  signGroup(events.map(payloadOf), ledger, signer, randomBytes)
const numbered = (length) => Array.from({ length }, (_, i) => ({ id: `e${i}` }))

describe('a signed group', () => {
  let first: ChainState
  let group: Entry
  let other: Entry
  let lone: Entry
  const under = (rules) => ({ ...first, membership: { ...first.membership, rules } })
  const check = (block, rules = 3) => checkBlock(under(rules), block, Number.POSITIVE_INFINITY, () => false)
  const checkLeaves = async (leaves, rules = 3) => check(await blockOn(first, leaves), rules)
  before(async () => {
    first = genesisState(await exampleGenesis())
    group = await groupOf(numbered(3), submitterSigner)
    other = await groupOf(numbered(3))
    lone = await entryOf()
  })

  it('costs a block one signature, and gives the same events other hashes each time', async () => {
    const { entrySignatures } = await checkLeaves([...group.leaves, lone, ...other.leaves])
    assert.deepEqual(
      entrySignatures.map(({ length }) => length),
      [0, 0, 0, 1, 1, 0, 0, 0, 1],
    )
    assert.ok(await verifyAll(nobleSuite, entrySignatures[3]))
    assert.deepEqual(group.names, other.names)
  })

  it('is valid only whole, in order and without other leaves', async () => {
    // An earlier check of the true group must not vouch for the others.
    const [a, b, c, signature] = wholeGroup(group.leaves).leaves
    for (const leaves of [
      [a],
      [signature],
      [a, b, c],
      [a, b, signature],
      [lone, b, c, signature],
      [b, a, c, signature],
      [a, other.leaves[1], c, signature],
      [a, b, c, lone, signature],
      [signature, a, b, c],
      [other.leaves[0], a, b, c, signature],
    ]) {
      await assert.rejects(checkLeaves(leaves), { code: 'bad-group' })
      assert.throws(() => wholeGroup(leaves), { code: 'bad-group' })
    }
    for (const leaf of group.leaves) assert.throws(() => checkEntry(under(3), leaf), /without the others/)
  })

  it('is refused if its signer has signed leaves that name another key, position or size', async () => {
    const [a, b] = (await groupOf(numbered(2))).leaves
    const strangers = await groupOf(numbered(2), blankSigner(signerOf('ML-DSA-44', 9)))
    const signed = async (x, y) => {
      const statement = encodeGroupStatement({ ledger: LEDGER, root: nodeHash(x.hash, y.hash), size: 2 })
      return wholeGroup([x, y, await signEntry(PAYLOAD_TYPES.group, statement, BLANK)])
    }
    assert.equal((await signed(a, b)).claims.length, 2)
    for (const pair of [
      [a, strangers.leaves[1]],
      [b, a],
      [a, group.leaves[1]],
      [a, lone],
    ])
      await assert.rejects(signed(...pair), { code: 'bad-group' })
  })

  it('needs version 3, this ledger, and the permission for each event', async () => {
    for (const [entry, rules, code] of [
      [group, 2, 'groups-not-active'],
      [await groupOf(numbered(2), BLANK, 'other.example'), 3, 'wrong-ledger'],
      [await groupOf([{}, { source: '/hr' }]), 3, 'not-permitted'],
    ]) {
      await assert.rejects(checkLeaves(entry.leaves, rules), { code })
      assert.throws(() => checkEntry(under(rules), entry), { code })
    }
  })

  it('is not admitted if no block of the ledger could hold it', () => {
    const parameters = { ...first.parameters, limits: { ...first.parameters.limits, blockEntries: 3 } }
    assert.throws(() => checkEntry({ ...under(3), parameters }, group), /does not fit/)
  })

  it('keeps a signature that verifies until its last event is pruned', async () => {
    const block = await blockOn(first, group.leaves)
    const pruned = (...places) => {
      const holes = new Map(
        places.map((at) => [at, { hash: block.leafHashes[at], names: [], prunedAt: 0, decision: 0 }]),
      )
      const leaves = block.leaves.map((leaf, at) => (holes.has(at) ? new Uint8Array() : leaf))
      return check(decodeBlock(encodeLeaves({ leaves, holes }), true)).entrySignatures.flat()
    }
    assert.equal(pruned(0, 2).length, 1)
    assert.ok(await verifyAll(nobleSuite, pruned(0, 2)))
    assert.deepEqual(pruned(0, 1, 2, 3), [])
    assert.throws(() => pruned(0, 2, 3), { code: 'bad-group' })
  })

  it('fits the limits when it is full and has the largest signature, with a path for each event', async () => {
    const room = Math.floor(GROUP_CAPACITY.bytes / 256) - 2 - payloadOf({ id: 'e255', data: '' }).length
    const batch = new Batch(GROUP_CAPACITY)
    for (const { id } of numbered(300)) {
      const event = { id, data: 'x'.repeat(room) }
      batch.add(event, id, payloadOf(event).length)
    }
    assert.equal(batch.events.length, 256)
    const full = await groupOf(batch.events, blankSigner(signerOf('ML-DSA-87', 9)))
    for (const {
      leaves,
      group: { root, size },
    } of [group, full]) {
      const hashes = leaves.slice(0, -1).map(({ hash }) => hash)
      for (const index of [0, 1, size - 1])
        verifyInclusion({ index, size, root, leafHash: hashes[index], path: groupPath(hashes, index) })
    }
    await assert.rejects(groupOf(numbered(257)), /2 to 256/)
    await assert.rejects(groupOf([{}, {}]), /share source and id/)
    await assert.rejects(groupOf(numbered(9).map(({ id }) => ({ id, data: 'x'.repeat(30_000) }))), {
      code: 'too-large',
    })
  })

  it('is found again among forwarded leaves and in its pending bytes', () => {
    const leaves = [lone, ...group.leaves, lone, other.leaves[0]].map(({ bytes }) => bytes)
    assert.deepEqual(
      splitAtSignatures(leaves).map(({ length }) => length),
      [1, 4, 1, 1],
    )
    assert.deepEqual(decodePending(group.bytes).names, group.names)
    assert.equal(decodePending(lone.bytes).id, lone.id)
  })

  it('has event leaves with only one encoding', () => {
    const text = fromUtf8(group.leaves[1].bytes)
    const place = fc.integer({ min: text.indexOf('"signatures"'), max: text.length })
    const inserted = fc.constantFrom('', '0', '1', '9', '-', '.0', ' ', '"', 'A', 'B', '=', ',', '}')
    const isCanonical = (at, cut, more) => {
      const edited = text.slice(0, at) + more + text.slice(at + cut)
      const entry = verdictOn(() => decodeEntry(utf8(edited)))
      if (!entry) return
      assert.equal(fromUtf8(encodeEnvelope(entry.envelope)), edited)
      assert.equal(fromUtf8(canonicalJson(JSON.parse(edited))), edited)
    }
    fc.assert(fc.property(place, fc.nat(2), inserted, isCanonical), { numRuns: 1_000 })
  })

  it('comes with the strict rules for all events', async () => {
    const relaxed = decodeEntry(
      encodeEnvelope({ ...lone.envelope, payload: payloadOf({ source: '/ci/a b' }) }),
    )
    assert.equal((await checkLeaves([relaxed], 2)).entries.length, 1)
    await assert.rejects(checkLeaves([relaxed]), /URIs/)
  })
})
