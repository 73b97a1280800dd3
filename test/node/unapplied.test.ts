/** What a lying leader can make a node remember. */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import { Unapplied } from '../../node/ledger/ordering/unapplied.ts'
import type { PullerPorts } from '../../node/ledger/sync/puller.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { utf8 } from '../../src/bytes.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import type { Block } from '../../src/ledger/block.ts'
import { extend } from '../../src/ledger/chain.ts'
import { encodeChange } from '../../src/ledger/change.ts'
import { encodeEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import {
  adminSigner,
  blankSigner,
  blockOn,
  EVENT,
  entryOf,
  exampleGenesis,
  LEDGER,
  nodeSigner,
  refused,
  TIME,
} from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

describe('blocks that are checked and not applied', () => {
  let examined: (Uint8Array | undefined)[]
  const evidence = {
    sawSeal() {},
    examine: async (leaf: Uint8Array | undefined) => void examined.push(leaf),
  } as unknown as PullerPorts['evidence']
  let store: LedgerStore
  let unapplied: Unapplied
  let tail: string
  let soon: (() => void)[]

  beforeEach(async () => {
    const genesis = await exampleGenesis()
    store = await LedgerStore.open(memoryKv(), genesis.block.bytes, { fresh: true })
    const suites = { urgent: opensslSuite, past: opensslSuite }
    soon = []
    examined = []
    const clock = { soon: (fn: () => void) => void soon.push(fn) }
    unapplied = new Unapplied(store, new Pool(), suites, evidence, clock)
    tail = store.tip.hash
    unapplied.setTail(() => tail)
  })

  const rivalOf = (i: number) => blockOn(store.state, [], { time: TIME + 5_000 + i }, nodeSigner)

  async function check(block: Block, parent = store.tip.hash): Promise<void> {
    await unapplied.check(parent, [toRaftBlock(block)], Number.POSITIVE_INFINITY)
  }

  /** Raft has taken the block that was checked last, or has not, by now. */
  function later(): void {
    for (const fn of soon.splice(0)) fn()
  }

  it('are forgotten if the log continues without them, with any number of rivals', async () => {
    let last: Block | undefined
    for (let i = 0; i < 50; i++) {
      last = await rivalOf(i)
      await check(last)
      assert.ok(unapplied.get(last.id), 'until Raft has had the time to take it')
      tail = last.id
      later()
    }
    assert.equal(unapplied.size, 1)
    assert.ok(unapplied.get(last!.id))
  })

  it('are refused above a change to rules that this release does not know', async () => {
    const suites = { urgent: opensslSuite, past: opensslSuite }
    // As in a release that knows only version 1.
    unapplied = new Unapplied(store, new Pool(), suites, evidence, { soon() {} }, 1)
    const { membership } = store.state
    const { sequence, cosigners, adminQuorum, admins } = membership
    const change = {
      ledger: LEDGER,
      sequence: sequence + 1,
      cosigners,
      adminQuorum,
      what: { put: admins[0]! },
    }
    const entry = await signEntry(PAYLOAD_TYPES.change, encodeChange({ ...change, rules: 2 }), adminSigner)
    const raising = await blockOn(store.state, [entry], {}, nodeSigner)
    await check(raising)
    const next = await blockOn(extend(store.state, raising, [entry]), [], {}, nodeSigner)
    await assert.rejects(check(next, raising.id), refused('unknown-rules'))

    const payload = encodeChange({ ...change, rules: 2 })
    const forged = await signEntry(PAYLOAD_TYPES.change, payload, blankSigner(adminSigner))
    const lie = await blockOn(store.state, [forged], {}, nodeSigner)
    const afterLie = await blockOn(extend(store.state, lie, [forged]), [], {}, nodeSigner)
    const told = unapplied.check(store.tip.hash, [lie, afterLie].map(toRaftBlock), Number.POSITIVE_INFINITY)
    await assert.rejects(told, refused('bad-signature'), 'no admin has signed the change')

    const newer = new Unapplied(store, new Pool(), suites, evidence, { soon() {} }, 2)
    const both = [raising, next].map(toRaftBlock)
    assert.equal((await newer.check(store.tip.hash, both, Number.POSITIVE_INFINITY)).length, 2)
  })

  it('are forgotten when they never came into the log', async () => {
    for (let i = 0; i < 50; i++) {
      await check(await rivalOf(i))
      later()
    }
    assert.equal(unapplied.size, 0)
  })

  it('have their seals checked for evidence, also if they are rejected', async () => {
    const entry = await entryOf({ id: 'forged' })
    const { envelope } = entry
    const [{ keyid, sig }] = envelope.signatures as [{ keyid: string; sig: Uint8Array }]
    const bytes = encodeEnvelope({ ...envelope, signatures: [{ keyid, sig: sig.map((byte) => byte ^ 1) }] })
    const bad = await blockOn(store.state, [decodeEntry(bytes)], { time: TIME + 5_000 }, nodeSigner)
    await assert.rejects(check(bad), refused('bad-signature'))
    assert.deepEqual(examined, [bad.leaves.at(-1)])
  })

  it('are rejected if they repeat a decision of the admins, applied or not, under other signatures', async () => {
    const event = { ...EVENT, source: `//${LEDGER}/decisions`, ledger: LEDGER }
    // Each signing has randomness of its own, as if other admins had signed.
    const admin = nobleSuite.signer('ML-DSA-65', new Uint8Array(32).fill(1))
    const [first, again] = await Promise.all(
      [1, 2].map(() => signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(event)), admin)),
    )
    const one = await blockOn(store.state, [first!], { time: TIME + 5_000 }, nodeSigner)
    const two = await blockOn(
      extend(store.state, one, [first!]),
      [again!],
      { time: TIME + 6_000 },
      nodeSigner,
    )
    await check(one)
    tail = one.id
    await assert.rejects(check(two, one.id), refused('duplicate-entry'))
    await store.chain.apply([{ block: one, entries: [first!] }])
    unapplied.prune()
    await assert.rejects(check(two, one.id), refused('duplicate-entry'))
  })

  it('are kept along the whole branch of the log', async () => {
    const first = await rivalOf(0)
    const second = await blockOn(extend(store.state, first, []), [], { time: TIME + 9_000 }, nodeSigner)
    await check(first)
    tail = first.id
    await check(second, first.id)
    tail = second.id
    await check(await rivalOf(1))
    later()
    assert.equal(unapplied.size, 2)
    assert.ok(unapplied.get(first.id) && unapplied.get(second.id))
  })

  it('are kept when a certificate has proven them, until they are applied', async () => {
    const proven = await rivalOf(0)
    await unapplied.checkProven(store.tip.hash, [await unapplied.read(proven)])
    await check(proven)
    await check(await rivalOf(1))
    later()
    assert.equal(unapplied.size, 1)
    assert.ok(unapplied.get(proven.id))
    await store.chain.apply([{ block: proven, entries: [] }])
    unapplied.prune()
    assert.equal(unapplied.size, 0)
  })
})
