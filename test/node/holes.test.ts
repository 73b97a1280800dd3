/** Which blocks with pruned entries a node takes from its peers while it catches up. */

import { deepEqual, equal, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom, answerSync } from '../../node/ledger/sync/answer.ts'
import { Holes } from '../../node/ledger/sync/holes.ts'
import type { BlockSource } from '../../node/ledger/sync/source.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { utf8 } from '../../src/bytes.ts'
import { type Block, decodeBlock } from '../../src/ledger/block.ts'
import { type Change, encodeChange } from '../../src/ledger/change.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { createGenesis, type Genesis } from '../../src/ledger/genesis.ts'
import { signGroup } from '../../src/ledger/group.ts'
import { encodeLeaves, type Hole } from '../../src/ledger/hole.ts'
import { cosignerName } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { signCosignature } from '../../src/notes/cosignature.ts'
import {
  ALICE,
  blockOn,
  CI,
  EVENT,
  entryOf,
  LEDGER,
  PARAMETERS,
  TIME,
  validatorOf,
} from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const DAY_MS = 86_400_000
const NOW = TIME + 40 * DAY_MS
/** `eve` takes the place of `dan` after the pruned block, and `fay` stays a learner. */
const SEEDS = { ada: 10, bob: 20, cleo: 30, dan: 40, eve: 50, fay: 60 }
type Name = keyof typeof SEEDS
const EMPTY_BLOCKS = 30

describe('blocks whose old entries were pruned', () => {
  const admin = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(1))
  const records = new Map<string, ReturnType<typeof validatorOf>>()
  let genesis: Genesis
  let ledger: LedgerStore
  let old: Block
  let recent: Block
  let decision: number

  async function certify(store: LedgerStore, signers: readonly Name[]) {
    const checkpoint = { origin: LEDGER, size: store.tip.size, root: store.tip.root }
    const sign = (name: Name, as: string) => {
      const signer = opensslSuite.signer('ML-DSA-44', new Uint8Array(32).fill(SEEDS[name] + 1))
      return signCosignature(signer, as, checkpoint, NOW / 1_000)
    }
    const lines = [
      sign(signers[0]!, LEDGER),
      ...signers.map((name) => sign(name, cosignerName(LEDGER, name))),
    ]
    const note = assembleCertificate(checkpoint, await Promise.all(lines))
    await store.certificates.setNewest(note, checkpoint.size)
  }
  async function append(store: LedgerStore, entries: readonly Entry[], time = TIME + 1_000) {
    const block = await blockOn(store.state, entries, { time })
    await store.install([{ block, entries }])
    return block
  }
  async function change(what: Change['what'], cosigners: number, signers: readonly Name[]) {
    const sequence = ledger.members.newest.sequence + 1
    const payload = encodeChange({ ledger: LEDGER, sequence, cosigners, adminQuorum: 1, what })
    await append(ledger, [await signEntry(PAYLOAD_TYPES.change, payload, admin)])
    await certify(ledger, signers)
  }
  const emptyStore = () => LedgerStore.open(memoryKv(), genesis.block.bytes, { fresh: true })
  const retention = (days: number) => {
    const data = { rules: [{ sources: ['*'], types: ['*'], days }] }
    const event = { ...EVENT, ledger: LEDGER, type: 'dev.quantum-audit-trail.decision.retention.v1', data }
    return signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(event)), admin)
  }

  before(async () => {
    for (const [name, seed] of Object.entries(SEEDS)) records.set(name, validatorOf(name, seed))
    const founders = ['ada', 'bob', 'cleo', 'dan'].map((name) => records.get(name)!)
    genesis = await createGenesis({ ...PARAMETERS, cosigners: 3 }, [ALICE, ...founders, CI], [admin])
    ledger = await emptyStore()
    old = await append(ledger, await Promise.all(['a', 'b', 'c'].map((id) => entryOf({ id }))))
    for (const name of ['eve', 'fay'])
      await change({ put: { ...records.get(name)!, kind: 'learner' } }, 3, ['ada', 'bob', 'cleo'])
    for (let i = 0; i < EMPTY_BLOCKS; i++) await append(ledger, [])
    await change({ put: records.get('eve')! }, 4, ['ada', 'bob', 'cleo'])
    await change({ remove: 'dan' }, 3, ['ada', 'bob', 'cleo', 'dan'])
    for (let i = 0; i < EMPTY_BLOCKS; i++) await append(ledger, [])
    decision = (await append(ledger, [await retention(30)], NOW - DAY_MS)).seal.firstIndex
    recent = await append(ledger, [await entryOf({ id: 'd' })], NOW - DAY_MS)
    await certify(ledger, ['ada', 'bob', 'eve'])
  })

  function without(block: Block, places: number[], fields: Partial<Hole> = {}): Block {
    const holes = places.map((place) => {
      return [
        place,
        { hash: block.leafHashes[place]!, names: [], prunedAt: NOW, decision, ...fields },
      ] as const
    })
    const leaves = block.leaves.map((leaf, place) => (places.includes(place) ? new Uint8Array(0) : leaf))
    return decodeBlock(encodeLeaves({ leaves, holes: new Map(holes) }), true)
  }

  let requests = 0
  /** It answers with one block at a time, as if they were large. */
  const peer = (name: string, store = ledger): BlockSource => ({
    name,
    member: { peerId: records.get(name)!.peerId },
    sync: async (from, certified = 0) => {
      requests++
      return encodeSyncAnswer(
        await answerSync(store, await store.certificates.newest(), { from, certified }, 1),
      )
    },
  })
  /** As `ledger.sync` answers an observer. */
  const upstream = (name: string): BlockSource => ({
    name,
    sync: async (from) =>
      encodeSyncAnswer(await answerFrom(ledger, await ledger.certificates.newest(), from, 1)),
  })
  /** A new node. The function shows it a copy of a block, and returns the block if the node takes it. */
  async function newNode(sources = Object.keys(SEEDS).map((name) => peer(name))) {
    const clock = { now: () => NOW, elapsed: () => 0 }
    const store = await emptyStore()
    const holes = new Holes({ name: 'new', store, suite: opensslSuite, clock, sources: () => sources })
    return async (name: string, block: Block) =>
      (await holes.fill(sources.find((source) => source.name === name)!, [block]))?.[0]
  }

  it('are taken at once if a peer has all of their content', async () => {
    const show = await newNode()
    equal(await show('ada', without(old, [1])), undefined)
    deepEqual(await show('fay', old), old)
  })

  it('are taken with tombstones when enough validators have shown them, with what any peer has', async () => {
    const show = await newNode()
    equal(await show('ada', without(old, [0, 1, 2])), undefined)
    equal(await show('ada', without(old, [0, 1, 2])), undefined, 'one peer counts once')
    equal(await show('fay', without(old, [0, 1])), undefined)
    deepEqual((await show('bob', without(old, [0, 1, 2])))?.bytes, without(old, [0, 1]).bytes)
  })

  it('get no event from a peer that withholds the signature of its group', async () => {
    const events = ['x', 'y'].map((id) => utf8(JSON.stringify({ ...EVENT, id })))
    const { leaves } = await signGroup(events, LEDGER, admin, randomBytes)
    const block = await blockOn((await emptyStore()).state, leaves, { time: TIME + 1_000 })
    const pruned = without(block, [0, 1, 2])
    const show = await newNode()
    equal(await show('fay', without(block, [1, 2])), undefined)
    equal(await show('ada', pruned), undefined)
    deepEqual([...(await show('bob', pruned)).holes.keys()], [0, 1, 2])
    equal(await show('ada', without(block, [1])), undefined)
    deepEqual([...(await show('bob', pruned)).holes.keys()], [1])
  })

  it('are confirmed by the present validators, and not by a learner or a former validator', async () => {
    const show = await newNode()
    for (const name of ['ada', 'fay', 'dan']) equal(await show(name, without(old, [0])), undefined, name)
    ok(await show('eve', without(old, [0])))
  })

  it("are not confirmed under a validator's name by another identity", async () => {
    const impostor = { ...peer('bob'), member: peer('fay').member! }
    const show = await newNode([peer('ada'), impostor])
    for (const name of ['ada', 'bob']) equal(await show(name, without(old, [0])), undefined)
  })

  it('are not taken unless the decision that they name allows it, whoever confirms them', async () => {
    const lies = {
      'too recent': without(recent, [0]),
      'too recent, and dated ahead': without(recent, [0], { prunedAt: NOW + 30 * DAY_MS }),
      'before the decision': without(old, [0], { prunedAt: NOW - 2 * DAY_MS }),
      'an event': without(old, [0], { decision: decision + 2 }),
      'a seal': without(old, [0], { decision: decision + 1 }),
      'a leaf of genesis': without(old, [0], { decision: 0 }),
      'no leaf': without(old, [0], { decision: 2 ** 40 }),
    }
    const show = await newNode()
    for (const [what, block] of Object.entries(lies))
      for (const name of ['ada', 'bob', 'cleo']) equal(await show(name, block), undefined, what)
  })

  it('are not justified by a decision that too few validators have certified', async () => {
    const forged = await emptyStore()
    const index = (await append(forged, [await retention(1)])).seal.firstIndex
    await certify(forged, ['ada', 'bob'])
    const show = await newNode([peer('ada', forged), peer('bob', forged)])
    for (const name of ['ada', 'bob'])
      equal(await show(name, without(old, [0], { decision: index })), undefined)
  })

  it('get the identifiers of their events from enough validators', async () => {
    const show = await newNode()
    equal(await show('ada', without(old, [0])), undefined)
    equal(await show('bob', without(old, [0], { names: [new Uint8Array(32)] })), undefined)
    deepEqual((await show('cleo', without(old, [0])))?.holes?.get(0)?.names, [])
  })

  it('are judged by an observer in the same way, which finds the decision without reading all blocks', async () => {
    const show = await newNode([upstream('one'), upstream('two')])
    for (const name of ['one', 'two']) equal(await show(name, without(recent, [0])), undefined)
    equal(await show('one', without(old, [0])), undefined)
    ok(await show('two', without(old, [0])))

    requests = 0
    const showMember = await newNode([peer('ada'), peer('bob')])
    await showMember('ada', without(old, [0]))
    ok(await showMember('bob', without(old, [0])))
    ok(requests < EMPTY_BLOCKS, `${requests} requests`)
  })
})
