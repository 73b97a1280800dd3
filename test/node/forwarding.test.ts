/** Entries on their way to the leader, and what a node has promised to keep meanwhile. */

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { Forwarding } from '../../node/ledger/intake/forwarding.ts'
import {
  decodeLagging,
  encodeLagging,
  PeerEntries,
  type PeerEntriesPorts,
} from '../../node/ledger/intake/peer-entries.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import type { Rejection } from '../../node/ledger/intake/verdict.ts'
import { utf8 } from '../../src/bytes.ts'
import { type Change, encodeChange } from '../../src/ledger/change.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { signGroup } from '../../src/ledger/group.ts'
import { membershipOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { BLOCK_ENTRIES_MAX } from '../../src/limits.ts'
import { decodeEntryBundle } from '../../src/merkle/tiles.ts'
import {
  ADA,
  adminSigner,
  blankSigner,
  CI,
  EVENT,
  entryOf,
  exampleGenesis,
  LEDGER,
  validatorOf,
} from '../ledger/fixture.ts'

describe('forwarding', () => {
  function forwarding() {
    const pool = new Pool()
    const time = { elapsed: 1_000 }
    const sent: { to: string; count: number }[] = []
    const network = {
      send: (to: string, _: number, bytes: Uint8Array) =>
        sent.push({ to, count: decodeEntryBundle(bytes, BLOCK_ENTRIES_MAX).length }) > 0,
    }
    const now = (fn: () => void) => {
      fn()
      return () => {}
    }
    const clock = {
      now: () => 0,
      elapsed: () => time.elapsed,
      soon: now,
      after: (_: number, fn: () => void) => now(fn),
      every: () => () => {},
    }
    return { pool, time, sent, forwarding: new Forwarding(pool, network, clock) }
  }
  let entry: Entry
  before(async () => {
    entry = await entryOf({ id: 'build-1' })
  })

  it('sends whole groups, counts them by their events, and the leader decodes each once', async () => {
    const { pool, sent, forwarding: node } = forwarding()
    const events = Array.from({ length: 255 }, (_, i) => utf8(JSON.stringify({ ...EVENT, id: `${i}` })))
    const group = await signGroup(events, LEDGER, blankSigner(adminSigner), randomBytes)
    pool.add(group)
    for (let i = 0; i < 30; i++) pool.add({ ...group, id: `copy ${i}` })
    node.setLeader('bob')
    assert.ok(sent.length > 1 && sent.every(({ count }) => count % 256 === 0))
    assert.equal(
      sent.reduce((sum, { count }) => sum + count, 0),
      4_096,
    )

    const decoded = []
    const admission = { hasRival: ({ id }) => decoded.push(id) > 0 }
    const leader = new PeerEntries({ pool, admission, clock: { soon: setImmediate }, isLeader: () => true })
    const leaves = group.leaves.map(({ bytes }) => bytes)
    await leader.onForwarded('ada', leaves)
    pool.remove(group.id)
    await leader.onForwarded('ada', leaves)
    assert.deepEqual(decoded, [group.id])
  })

  it('sends old entries again, but none that have left the pool', () => {
    const { pool, time, sent, forwarding: node } = forwarding()
    node.setLeader('bob')
    pool.add(entry)
    node.add(entry)
    node.resend()
    assert.deepEqual(sent, [{ to: 'bob', count: 1 }])
    time.elapsed += 5_000
    node.resend()
    assert.equal(sent.length, 2)
    pool.remove(entry.id)
    time.elapsed += 5_000
    node.resend()
    assert.equal(sent.length, 2)
  })

  it('limits the entries in flight, and sends more when some leave the pool', async () => {
    const { pool, time, sent, forwarding: node } = forwarding()
    const entries = Array.from({ length: 1_500 }, (_, i) => ({ ...entry, id: `entry ${i}`, claims: [] }))
    for (const each of entries) pool.add(each)
    node.setLeader('bob')
    const total = () => sent.reduce((sum, { count }) => sum + count, 0)
    assert.equal(total(), 1_024)
    node.add({ ...entry, id: 'entry 1' })
    node.resend()
    assert.equal(total(), 1_024)
    for (const { id } of entries.slice(0, 100)) pool.remove(id)
    node.applied()
    assert.equal(total(), 1_124)
    // The leader may have lost them: then the others must not wait for ever.
    time.elapsed += 5_000
    node.resend()
    assert.equal(total(), 1_124 + 1_024)
    for (const { id } of entries) pool.remove(id)
    node.applied()
    pool.add(entry)
    node.add(entry)
    assert.equal(total(), 1_124 + 1_024 + 1)
  })

  it('finds an entry that came into the pool while another replica was running', () => {
    const { pool, sent, forwarding: node } = forwarding()
    node.setLeader('bob')
    pool.add(entry)
    node.resend()
    assert.deepEqual(sent, [{ to: 'bob', count: 1 }])
  })

  it('is silent without a leader', () => {
    const { pool, sent, forwarding: node } = forwarding()
    pool.add(entry)
    node.add(entry)
    node.resend()
    assert.deepEqual(sent, [])
  })
})

describe('a leader that says that a learner lags', () => {
  const change = (what: Change['what']) => {
    const payload = encodeChange({ ledger: LEDGER, sequence: 1, cosigners: 1, adminQuorum: 1, what })
    return signEntry(PAYLOAD_TYPES.change, payload, adminSigner)
  }

  /** Whether a node drops the entry for it. `lea` is a learner, `ada` a validator, and `bob` leads. */
  const isBelieved = async (entry: Entry, from = 'bob') => {
    const { membership } = await exampleGenesis()
    const members = [...membership.members, { ...validatorOf('lea', 60), kind: 'learner' as const }]
    const dropped: string[] = []
    const pool = new Pool()
    pool.add(entry)
    const entries = new PeerEntries({
      clock: { soon: setImmediate },
      pool,
      store: { members: { newest: membershipOf(members, membership) } },
      leader: () => 'bob',
      pending: {
        drop: ({ id }: Entry, rejection: Rejection) => {
          assert.equal(rejection.outcome === 'refused' && rejection.error.code, 'not-caught-up')
          dropped.push(id)
        },
      },
    } as unknown as PeerEntriesPorts)
    entries.onLagging(from, decodeLagging(encodeLagging([entry.hash, new Uint8Array(32)])))
    return dropped.length === 1
  }

  it('is believed about a promotion, which other nodes must not reject', async () => {
    const promotion = await change({ put: validatorOf('lea', 60) })
    assert.equal(await isBelieved(promotion), true)
    assert.equal(await isBelieved(promotion, 'cleo'), false)
  })

  it('is not believed about new keys of a validator, because it could protect stolen ones', async () => {
    const { nodeKey, cosignerKey } = validatorOf('ada', 62)
    assert.equal(await isBelieved(await change({ put: { ...ADA, nodeKey, cosignerKey } })), false)
  })

  it('is not believed about the entries of clients, nor about other changes', async () => {
    assert.equal(await isBelieved(await entryOf()), false)
    assert.equal(await isBelieved(await change({ put: CI })), false)
  })
})

describe('the pool', () => {
  it('also knows entries that another replica wrote to disk', async () => {
    const pool = new Pool()
    const entry = await entryOf({ id: 'build-2' })
    assert.equal(pool.markKept(entry.id), false)
    pool.add(entry)
    assert.equal(pool.isKept(entry.id), false)
    assert.ok(pool.markKept(entry.id) && pool.isKept(entry.id))
    assert.deepEqual([pool.remove(entry.id), pool.remove(entry.id)], [true, false])
    assert.equal(pool.isKept(entry.id), false)
  })
})
