/** Admission while blocks are applied: what stands in the chain must not enter the pool for good. */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { Admission } from '../../node/ledger/intake/admission.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import type { EntryVerdict } from '../../node/ledger/intake/verdict.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { utf8 } from '../../src/bytes.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { genesisState } from '../../src/ledger/chain.ts'
import { applyChange, encodeChange } from '../../src/ledger/change.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { createGenesis } from '../../src/ledger/genesis.ts'
import { membershipOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { RULES } from '../../src/ledger/rules.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blockOn,
  CI,
  EVENT,
  entryOf,
  exampleGenesis,
  PARAMETERS,
  submitterSigner,
  TIME,
  validatorOf,
} from '../ledger/fixture.ts'
import { VOTED } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { passTurns } from '../support/turns.ts'

function admissionOver(store: object, pool: Pool, suite: object): Admission {
  return new Admission(
    store as LedgerStore,
    pool,
    suite as SignatureSuite,
    () => true,
    () => TIME,
  )
}

function refused(verdict: EntryVerdict, code: string, facts?: object): void {
  assert.ok(verdict.outcome === 'refused')
  assert.equal(verdict.error.code, code)
  if (facts) assert.deepEqual(verdict.error.facts, facts)
}

describe('two entries with the same event that are verified at the same time', () => {
  it('do not both get into the pool', async () => {
    const entries = await Promise.all([entryOf({ data: 1 }), entryOf({ data: 2 })])
    const pool = new Pool()
    const store = {
      state: genesisState(await exampleGenesis()),
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const admission = admissionOver(store, pool, { verify: async () => true })
    const verdicts = await Promise.all(
      entries.map((entry, i) =>
        admission.admit(entry, false, { name: 'ci', connection: `${i}`, known: true }),
      ),
    )
    assert.deepEqual([verdicts.map(({ outcome }) => outcome), pool.size], [['admitted', 'conflict'], 1])
  })
})

describe('an entry whose block is applied while its signature is verified', () => {
  it('is reported as known, and does not stay pending', async () => {
    const entry = await entryOf()
    const pool = new Pool()
    const store = {
      state: genesisState(await exampleGenesis()),
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: store.tip.height === 0 ? undefined : 1, event: undefined }) },
    }
    const suite = {
      verify: async () => {
        store.tip.height = 1
        return true
      },
    }
    const admission = admissionOver(store, pool, suite)
    assert.deepEqual(await admission.admit(entry), { outcome: 'known' })
    assert.equal(pool.size, 0)
  })
})

describe('a change to rules that this release does not know', () => {
  it('is refused, in a sentence that says what to install', async () => {
    const founded = genesisState(await exampleGenesis())
    const state = { ...founded, membership: { ...founded.membership, rules: RULES } }
    const store = { state, tip: { height: 0, time: 0 }, leaves: { recorded: async () => ({}) } }
    const { cosigners, adminQuorum, admins } = state.membership
    const change = {
      ledger: PARAMETERS.ledger,
      sequence: 1,
      cosigners,
      adminQuorum,
      what: { put: admins[0]! },
    }
    const payload = encodeChange({ ...change, rules: RULES + 1 })
    const entry = await signEntry(PAYLOAD_TYPES.change, payload, adminSigner)
    const verdict = await admissionOver(store, new Pool(), opensslSuite).admit(entry)
    refused(verdict, 'unknown-rules', { rules: RULES + 1, known: RULES })
  })
})

describe('a change to fewer cosigners than a majority', () => {
  it('is refused from a client, and also from a peer that forwards it', async () => {
    const founded = genesisState(await exampleGenesis())
    const members = [...founded.membership.members, validatorOf('bob', 20)]
    const state = { ...founded, membership: membershipOf(members, { cosigners: 2, adminQuorum: 1 }) }
    const store = { state, tip: { height: 0, time: 0 }, leaves: { recorded: async () => ({}) } }
    const change = { ledger: PARAMETERS.ledger, sequence: 1, cosigners: 1, adminQuorum: 1 }
    const payload = encodeChange({ ...change, what: { put: ALICE } })
    const entry = await signEntry(PAYLOAD_TYPES.change, payload, adminSigner)
    for (const isForwarded of [false, true])
      refused(await admissionOver(store, new Pool(), opensslSuite).admit(entry, isForwarded), 'bad-change')
  })
})

describe('an entry of the future', () => {
  it('is rejected by the node that receives it first, with a tolerance of one day', async () => {
    const store = {
      state: genesisState(await exampleGenesis()),
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const admission = admissionOver(store, new Pool(), { verify: async () => true })
    for (const time of ['2999-01-01T00:00:00Z', '2026-02-01T12:00:00.001Z', '2026-02-01t12:00:01z'])
      refused(await admission.admit(await entryOf({ time, id: time })), 'bad-time', { time })
    for (const time of ['2026-02-01T12:00:00.0009Z', '2026-02-02T01:59:59+14:00', '1815-12-10T00:00:00Z'])
      assert.deepEqual(await admission.admit(await entryOf({ time, id: time })), { outcome: 'admitted' })
    // Another node has told its submitter that it will be recorded.
    const late = await entryOf({ time: '2999-01-01T00:00:00Z', id: 'late' })
    assert.deepEqual(await admission.admit(late, true), { outcome: 'admitted' })
  })
})

describe('entries of one connection', () => {
  it('enter the pool in the order in which they came, though the first takes longer to verify', async () => {
    const store = {
      state: genesisState(await exampleGenesis()),
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const turns = [20, 5, 0]
    const suite = { verify: () => passTurns(turns.shift()).then(() => true) }
    const pool = new Pool()
    const admission = admissionOver(store, pool, suite)
    const entries = await Promise.all(['1', '2', '3'].map((id) => entryOf({ id })))
    const peer = { name: 'peer bob', connection: 'gateway', known: true }
    const verdicts = await Promise.all(entries.map((entry) => admission.admit(entry, true, peer)))
    assert.deepEqual(verdicts, Array(3).fill({ outcome: 'admitted' }))
    assert.deepEqual(
      [...pool.values()].map(({ id }) => id),
      entries.map(({ id }) => id),
    )
  })
})

describe('a statement that is submitted again', () => {
  const statement = {
    _type: 'https://in-toto.io/Statement/v1',
    predicateType: 'https://slsa.dev/provenance/v1',
    subject: [{ name: 'app', digest: { sha256: '00' } }],
  }
  const signers = [4, 5].map((seed) => opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(seed)))
  const sign = (signer = signers[0]!, predicate = {}) =>
    signEntry(PAYLOAD_TYPES.inToto, utf8(JSON.stringify({ ...statement, predicate })), signer)

  it('is a duplicate of the first, though each signature differs, while that is pending and once it is recorded', async () => {
    const submitters = signers.map(({ publicKey }, i) => ({
      ...CI,
      name: `ci-${i}`,
      key: publicKey,
      sources: ['in-toto'],
    }))
    const genesis = await createGenesis(PARAMETERS, [ALICE, ADA, ...submitters], [adminSigner])
    const store = await LedgerStore.open(memoryKv(), genesis.block.bytes, { fresh: true })
    const pool = new Pool()
    const first = await sign()
    const again = await sign()
    assert.notEqual(again.id, first.id)
    const admission = admissionOver(store, pool, opensslSuite)
    assert.deepEqual(await admission.admit(first), { outcome: 'admitted' })
    assert.deepEqual(await admission.admit(again), { outcome: 'duplicate', id: first.id })
    // Who only names the key learns nothing about what is recorded.
    const forged = await sign({ ...signers[1]!, publicKey: signers[0]!.publicKey })
    refused(await admission.admit(forged), 'bad-signature', { id: forged.id })

    const block = await blockOn(store.state, [first])
    await store.log.put({ hardState: VOTED, blocks: [toRaftBlock(block)] })
    await store.chain.apply([{ block, entries: [first] }])
    pool.remove(first.id)
    assert.deepEqual(await admission.admit(again), { outcome: 'duplicate', id: first.id })

    // Another signer vouches for it as well, and another predicate is another statement.
    assert.deepEqual(await admission.admit(await sign(signers[1])), { outcome: 'admitted' })
    assert.deepEqual(await admission.admit(await sign(signers[0], { a: 1 })), { outcome: 'admitted' })
  })
})

describe('events that a sender repeats because it got no answer', () => {
  it('are compared with the entry that has them, which is read and parsed once', async () => {
    const genesis = await exampleGenesis()
    const store = await LedgerStore.open(memoryKv(), genesis.block.bytes, { fresh: true })
    const events = Array.from({ length: 20 }, (_, i) => ({ ...EVENT, id: `${i}` }))
    const batch = await signEntry(PAYLOAD_TYPES.batch, utf8(JSON.stringify(events)), submitterSigner)
    const block = await blockOn(store.state, [batch])
    await store.log.put({ hardState: VOTED, blocks: [toRaftBlock(block)] })
    await store.chain.apply([{ block, entries: [batch] }])
    let reads = 0
    const read = store.chain.entry.bind(store.chain)
    store.chain.entry = async (index) => {
      reads++
      return read(index)
    }
    const admission = admissionOver(store, new Pool(), { verify: async () => true })
    const repeats = await Promise.all(events.map(({ id }) => entryOf({ id })))
    const verdicts = await Promise.all(repeats.map((entry) => admission.admit(entry)))
    const places = events.map((_, i) => ({ position: i + 1, of: 20 }))
    assert.deepEqual(
      verdicts,
      places.map((event) => ({ outcome: 'duplicate', id: batch.id, event })),
    )
    assert.equal(reads, 1)
  })
})

describe('an entry whose submitter is removed while its signature is verified', () => {
  it('is refused, since no block may hold it any more', async () => {
    const entry = await entryOf()
    const pool = new Pool()
    const store = {
      state: genesisState(await exampleGenesis()),
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const suite = {
      verify: async () => {
        const { state } = store
        const { ledger } = state.parameters
        const { cosigners, adminQuorum, submitters } = state.membership
        const what = { remove: submitters[0]!.name }
        const change = { ledger, sequence: 1, cosigners, adminQuorum, what }
        store.state = { ...state, membership: applyChange(state.membership, change) }
        return true
      },
    }
    const admission = admissionOver(store, pool, suite)
    refused(await admission.admit(entry), 'unknown-key')
    assert.equal(pool.size, 0)
  })
})

describe('a pool that is full of entries from clients', () => {
  it('makes clients wait, but accepts entries that another node has admitted', async () => {
    const entry = await entryOf()
    const pool = new Pool()
    for (let i = 0; i < 4_096; i++) pool.add({ ...entry, id: `entry ${i}`, claims: [], names: [] })
    const state = genesisState(await exampleGenesis())
    const store = {
      state,
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const admission = admissionOver(store, pool, { verify: async () => true })
    await assert.rejects(admission.admit(entry), { code: 'overloaded', facts: { retryAfterMs: 500 } })
    assert.deepEqual(await admission.admit(entry, true), { outcome: 'admitted' })
    for (let i = 4_096; i < 16_384; i++) pool.add({ ...entry, id: `entry ${i}`, claims: [], names: [] })
    await assert.rejects(admission.admit(await entryOf({ id: 'another' }), true), { code: 'overloaded' })
  })

  it('is not filled by entries with invalid signatures', async () => {
    const pool = new Pool()
    const some = await entryOf()
    const state = genesisState(await exampleGenesis())
    const store = {
      state,
      tip: { height: 0, time: 0 },
      leaves: { recorded: async () => ({ leaf: undefined, event: undefined }) },
    }
    const waiting: (() => void)[] = []
    // They never come to their end here, as they would not for long under a flood.
    const verify = (_key: unknown, message: Uint8Array) =>
      new TextDecoder().decode(message).includes('honest')
        ? Promise.resolve(true)
        : new Promise<boolean>((resolve) => waiting.push(() => resolve(false)))
    const admission = admissionOver(store, pool, { verify })
    const flood = Array.from({ length: 6_000 }, (_, i) =>
      admission
        .admit({ ...some, id: `forged ${i}`, claims: [] }, false, {
          name: '10.0.0.1',
          connection: `${i % 50}`,
          known: false,
        })
        .then(
          ({ outcome }) => outcome,
          (error) => error.code,
        ),
    )
    const honest = await entryOf({ id: 'honest' })
    const admitted = admission.admit(honest, false, { name: 'token ci', known: true })
    const drain = setInterval(() => {
      for (const end of waiting.splice(0)) end()
    }, 1)
    try {
      assert.deepEqual(await admitted, { outcome: 'admitted' })
      assert.equal(pool.size, 1)
      const outcomes = await Promise.all(flood)
      assert.ok(outcomes.filter((code) => code === 'overloaded').length > 4_000)
      assert.ok(!outcomes.includes('admitted'))
    } finally {
      clearInterval(drain)
    }
  })

  it('reserves space for each submitter, and for each token and peer', async () => {
    const pool = new Pool()
    const some = await entryOf()
    const by = (keyid: string, id: string) => ({
      ...some,
      id,
      claims: [],
      envelope: { ...some.envelope, signatures: [{ ...some.envelope.signatures[0]!, keyid }] },
    })
    for (let i = 0; i < 4_096; i++) pool.add(by('greedy', `greedy ${i}`), 'token greedy')
    assert.equal(pool.hasRoom(by('greedy', 'more'), 4, false, 'token greedy'), false)
    assert.equal(pool.hasRoom(by('greedy', 'more'), 4, false, 'token other'), true)
    let shared = 0
    while (pool.hasRoom(by('modest', `modest ${shared}`), 4, false))
      pool.add(by('modest', `modest ${shared++}`))
    assert.equal(shared, 256)
    let brought = 0
    while (pool.hasRoom(by('greedy', `brought ${brought}`), 4, false, 'peer bravo'))
      pool.add(by('greedy', `brought ${brought++}`), 'peer bravo')
    assert.equal(brought, 32)
    for (let i = 0; i < 4_096; i++) pool.remove(`greedy ${i}`)
    assert.equal(pool.hasRoom(by('greedy', 'more'), 4, false), true)
  })

  it('gives blocks the oldest of each submitter in turn', async () => {
    const pool = new Pool()
    const some = await entryOf()
    const by = (keyid: string, id: string) => ({
      ...some,
      id,
      claims: [],
      envelope: { ...some.envelope, signatures: [{ ...some.envelope.signatures[0]!, keyid }] },
    })
    for (let i = 0; i < 1_000; i++) pool.add(by('greedy', `greedy ${i}`))
    pool.add(by('modest', 'modest 0'))
    pool.add(by('modest', 'modest 1'))
    const ids = pool.oldest(6, 1_000_000, ({ id }) => id === 'greedy 0').map(({ id }) => id)
    assert.deepEqual(ids, ['greedy 1', 'modest 0', 'greedy 2', 'modest 1', 'greedy 3', 'greedy 4'])
    assert.equal(pool.oldest(1, 1_000_000, () => false)[0]!.id, 'modest 0', 'another begins')
  })
})
