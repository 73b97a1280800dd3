/** Entries on their way into a block: the pool must not go on holding what the chain has already. */
import assert from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import { eventsOfGateway } from '../../node/ledger/intake/gateway.ts'
import { PendingEntries } from '../../node/ledger/intake/pending-entries.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import { createLogger } from '../../node/platform/logger.ts'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { RefusedError } from '../../src/errors.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import type { Membership } from '../../src/ledger/membership.ts'
import { blankSigner, EVENT, entryOf, LEDGER, submitterSigner, TIME } from '../ledger/fixture.ts'
import { signForPrincipal } from '../support/sign-for-principal.ts'

describe('the pool after a write that seemed to have failed', () => {
  it('removes the entries that the write has applied, and rejects others with the same event', async () => {
    const [applied, waiting, recorded, rival] = [
      await entryOf({ id: 'applied' }),
      await entryOf({ id: 'waiting' }),
      await entryOf({ id: 'event', subject: 'recorded' }),
      await entryOf({ id: 'event', subject: 'rival' }),
    ]
    const leaves = [applied, recorded]
    const store = {
      leaves: {
        withEvents: async (names) => names.map((name) => (name === recorded.names[0] ? 1 : undefined)),
        async recorded(entry: Entry) {
          if (entry.id === applied.id) return { leaf: 0, event: undefined }
          return { leaf: undefined, event: entry.id === rival.id ? 1 : undefined }
        },
      },
      chain: { entry: async (index: number) => leaves[index]! },
      pending: { remove: async () => {} },
    }
    const pool = new Pool()
    for (const entry of [applied, waiting, rival]) pool.add(entry)
    const refusals: [string, unknown][] = []
    const pending = new PendingEntries({
      pool,
      store: store as unknown as LedgerStore,
      logger: createLogger('test', 'silent'),
      onRejected: (id, rejection) =>
        refusals.push([id, 'error' in rejection ? rejection.error.code : rejection.outcome]),
      onBroken: () => assert.fail('nothing was acknowledged'),
    })
    await pending.removeRecorded()
    assert.deepEqual(
      [...pool.values()].map(({ id }) => id),
      [waiting.id],
    )
    assert.deepEqual(refusals, [[rival.id, 'event-conflict']])
  })
})

describe('an entry that cannot be recorded, because another one has some of its events', () => {
  it('is reported if it was acknowledged, so that its other events are not lost', async () => {
    const batch = (...ids: string[]) => {
      const principal = { name: 'ci', sources: ['*'], types: ['*'] }
      const events = ids.map((id) => ({ ...EVENT, id }))
      return signForPrincipal(events, principal, LEDGER, TIME, blankSigner(submitterSigner))
    }
    const [recorded, kept, other] = await Promise.all([batch('1', '3'), batch('1', '2'), batch('3', '4')])
    const pool = new Pool()
    const broken: string[] = []
    const pending = new PendingEntries({
      pool,
      store: { pending: { add: async () => {}, remove: async () => {} } } as unknown as LedgerStore,
      logger: createLogger('test', 'silent'),
      onRejected: () => {},
      onBroken: async ({ id }) => void broken.push(id),
    })
    for (const entry of [kept, other]) pool.add(entry)
    await Promise.all([pending.keep(kept.id), pending.keep(kept.id)])
    await pending.recorded([recorded])
    assert.equal(pool.size, 0)
    assert.deepEqual(broken, [kept.id])
    // The key that signed it was replaced.
    const late = await batch('5')
    pool.add(late)
    await pending.keep(late.id)
    pending.drop(late, { outcome: 'refused', error: new RefusedError('unknown-key', 'No.') })
    assert.deepEqual(broken, [kept.id, late.id])
    // The node has started again with its next key.
    const eras = [keyId(submitterSigner.publicKey), 'next'].map(
      (id) => ({ submitterByKeyId: new Map([[id, { name: 'gateway-ada' }]]) }) as unknown as Membership,
    )
    const events = eventsOfGateway('ada', eras, kept)
    assert.deepEqual(
      events.map(({ id, authid }) => [id, authid]),
      [
        ['1', 'ci'],
        ['2', 'ci'],
      ],
    )
    assert.deepEqual(eventsOfGateway('bob', eras, kept), [])
  })

  it('stays on the disk until its events are there in another place', async () => {
    const [saved, unsaved] = await Promise.all([entryOf({ id: 'saved' }), entryOf({ id: 'unsaved' })])
    const pool = new Pool()
    const removed: Uint8Array[] = []
    const saving = Promise.withResolvers<void>()
    const remove = async (hashes: Uint8Array[]) => void removed.push(...hashes)
    const pending = new PendingEntries({
      pool,
      store: { pending: { add: async () => {}, remove } } as unknown as LedgerStore,
      logger: createLogger('test', 'silent'),
      onRejected: () => {},
      onBroken: (entry) => (entry === saved ? saving.promise : Promise.reject(new Error('The node stops.'))),
    })
    for (const entry of [saved, unsaved]) {
      pool.add(entry)
      await pending.keep(entry.id)
      pending.drop(entry, { outcome: 'refused', error: new RefusedError('unknown-key', 'No.') })
    }
    await setImmediate()
    assert.deepEqual(removed, [])
    saving.resolve()
    await setImmediate()
    assert.deepEqual(removed, [saved.hash])
  })
})

describe('an acknowledged entry that cannot be admitted at a start', () => {
  it('is tried again until it is in the pool, and then no more', async () => {
    const entry = await entryOf({ id: 'kept' })
    const pool = new Pool()
    const pending = new PendingEntries({
      pool,
      store: { pending: { all: async () => [entry.bytes] } },
      logger: createLogger('test', 'silent'),
    })
    let attempts = 0
    const admit = async (each) => {
      if (++attempts < 3) throw new Error('The disk cannot be read.')
      pool.add(each)
      return { outcome: 'admitted' }
    }
    await pending.reload({ admit })
    assert.equal(pool.size, 0)
    for (let i = 0; i < 4; i++) await pending.readmit({ admit })
    assert.ok(pool.isKept(entry.id))
    assert.equal(attempts, 3)
  })
})
