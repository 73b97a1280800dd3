/**
 * What a node itself has to say is recorded once, through crashes, refusals and a ledger that takes nothing for long.
 */
import assert from 'node:assert/strict'
import type { EntryView, Submission } from '../../node/api/results.ts'
import { Outbox, type OutboxPorts } from '../../node/kernel/outbox.ts'
import { ServiceError } from '../../node/kernel/service.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { outboxKey } from '../../node/store/records/keys.ts'
import { fromUtf8, toHex } from '../../src/bytes.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import { FormatError, RefusedError } from '../../src/errors.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { viewOf } from '../features/alerts/views.ts'
import { LEDGER } from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { passTurns } from '../support/turns.ts'

/** Signs in this thread, so that `settle` need not wait for others. */
const GATEWAY = nobleSuite.signer('ML-DSA-65', new Uint8Array(32).fill(4))

/** The ids of events that a log holds, and what it does with the next. */
class Log {
  readonly recorded: string[] = []
  readonly entries = new Set<string>()
  answers: ('takes' | 'keeps' | Error)[] = []
  readonly #pending = new Map<string, string>()

  /** The entry that has the name of an event. */
  other: EntryView | undefined
  /** Entries with events of the same kind. */
  later: EntryView[] = []

  readonly ledger: OutboxPorts['ledger'] = {
    submit: async (entry: Entry) => {
      this.entries.add(entry.id)
      const { id } = JSON.parse(fromUtf8(entry.envelope.payload)) as { id: string }
      const answer = this.answers.shift() ?? 'takes'
      if (answer instanceof Error) throw answer
      this.#pending.set(entry.id, id)
      if (answer === 'takes' && !this.recorded.includes(id)) this.recorded.push(id)
      return { id: entry.id, status: 'pending' }
    },
    submission: async (id: string): Promise<Submission> => {
      return { id, status: this.recorded.includes(this.#pending.get(id)!) ? 'ordered' : 'pending' }
    },
    entry: async () => this.other!,
    query: async () => ({ entries: this.later }),
  }
}

const DATA = { datacontenttype: 'application/json', ledger: LEDGER, data: {} }

function event(id: string, second = 0) {
  const time = `2026-12-01T00:00:${String(second).padStart(2, '0')}.000Z`
  return { specversion: '1.0', id, source: '/ada', type: 'qkd.link.state', subject: 'ada-bob', time, ...DATA }
}

describe('the outbox', () => {
  const rig = (log = new Log(), kv = memoryKv()) => {
    const due: (() => void)[] = []
    const ports: OutboxPorts = {
      kv,
      gateway: GATEWAY,
      clock: {
        after: (_, fn) => {
          due.push(fn)
          return () => {}
        },
      },
      logger: createLogger('ada', 'silent'),
      ledger: log.ledger,
    }
    const settle = () => passTurns()
    return {
      log,
      kv,
      open: () => Outbox.open(ports),
      settle,
      /** The pause before the next attempt is over. */
      async retry() {
        for (const fn of due.splice(0)) fn()
        await settle()
      },
    }
  }

  it('keeps an event on the disk until it is in the log', async () => {
    const { log, kv, open, settle, retry } = rig()
    log.answers = [new ServiceError('unavailable', 'Nobody leads.'), 'keeps']
    const outbox = await open()
    outbox.start()
    await outbox.record(event('one'))
    await settle()
    assert.deepEqual([log.recorded, kv.map.size], [[], 1])
    await retry()
    assert.deepEqual([log.recorded, kv.map.size], [[], 1], 'pending is not recorded')
    await retry()
    assert.deepEqual([log.recorded, kv.map.size, outbox.size], [['one'], 0, 0])
    assert.equal(log.entries.size, 1, 'sent again, it is the same entry')
  })

  it('goes on after a crash with what was left, the oldest first, and records nothing twice', async () => {
    const first = rig()
    const before = await first.open()
    await before.record(event('late', 9))
    await before.record(event('early', 1))
    await before.record(event('early', 1))
    assert.equal(before.size, 2)
    before.stop()
    // One of them was recorded, and the crash came before that was noted.
    first.log.recorded.push('late')
    const second = rig(first.log, first.kv)
    const after = await second.open()
    after.start()
    await second.settle()
    assert.deepEqual(first.log.recorded, ['late', 'early'])
    assert.deepEqual([after.size, first.kv.map.size], [0, 0])
  })

  it('waits where its key is not admitted yet, and gives up what is refused for good', async () => {
    const { log, open, settle, retry } = rig()
    log.answers = [
      new RefusedError('unknown-key', 'No submitter has this key.'),
      'takes',
      new FormatError('bad-event', 'The event is none.'),
    ]
    const outbox = await open()
    outbox.start()
    await outbox.record(event('one'))
    await outbox.record(event('two', 1))
    await outbox.record(event('three', 2))
    await settle()
    assert.equal(outbox.size, 3)
    await retry()
    assert.deepEqual([log.recorded, outbox.size], [['one', 'three'], 0])
  })

  it('does not hold back an event for one that its gateway may not log', async () => {
    const { log, open, settle, retry } = rig()
    log.answers = [new RefusedError('not-permitted', 'The gateway may not log this type.')]
    const outbox = await open()
    outbox.start()
    await outbox.record(event('forbidden'))
    await outbox.record({ ...event('evidence', 1), type: EVIDENCE_EVENT_TYPE })
    await settle()
    assert.deepEqual([log.recorded, outbox.size], [['evidence'], 1])
    await retry()
    assert.deepEqual([log.recorded, outbox.size], [['evidence', 'forbidden'], 0])
  })

  it('takes an event that an earlier run sent with another time for recorded', async () => {
    const { log, open, settle } = rig()
    log.answers = [new RefusedError('event-conflict', 'Another with this id is recorded.')]
    log.other = viewOf(event('one', 9), 0, 'gateway-ada', 0)
    const outbox = await open()
    outbox.start()
    await outbox.record(event('one'))
    await settle()
    assert.equal(outbox.size, 0)
  })

  it('records an event under another id if somebody else has taken its own', async () => {
    const others = {
      'a submitter': viewOf(event('one'), 0, 'ci', 0),
      'the holder of a token': viewOf({ ...event('one'), authid: 'mallory' }, 0, 'gateway-ada', 0),
      'another node': viewOf(event('one'), 0, 'gateway-bob', 0),
      'another event': viewOf({ ...event('one'), subject: 'bob-cleo' }, 0, 'gateway-ada', 0),
    }
    for (const [who, other] of Object.entries(others)) {
      const { log, kv, open, settle, retry } = rig()
      log.answers = [new RefusedError('event-conflict', 'Another with this id is recorded.')]
      log.other = other
      const outbox = await open()
      outbox.start()
      await outbox.record(event('one'))
      await settle()
      assert.deepEqual([log.recorded, kv.map.size], [[], 1], who)
      await retry()
      assert.match(log.recorded.join(), /^one\.[0-9a-f]{16}$/, who)
      assert.deepEqual([outbox.size, kv.map.size], [0, 0])

      // The node may report it again at its next start.
      log.later = [viewOf(event(log.recorded[0]!), 1, 'gateway-ada', 0)]
      log.answers = [new RefusedError('event-conflict', 'Another with this id is recorded.')]
      await outbox.record(event('one', 9))
      await settle()
      assert.deepEqual([log.recorded.length, outbox.size], [1, 0])
    }
  })

  it('does not let an id grow that is taken again and again', async () => {
    const { log, open, settle, retry } = rig()
    log.answers = Array.from({ length: 3 }, () => new RefusedError('event-conflict', 'Another has this id.'))
    log.other = viewOf(event('one'), 0, 'ci', 0)
    const outbox = await open()
    outbox.start()
    await outbox.record(event('one'))
    await settle()
    for (let i = 0; i < 3; i++) await retry()
    assert.match(log.recorded.join(), /^one\.[0-9a-f]{16}$/)
  })

  it('keeps an event of the node beside that of a client with the same name', async () => {
    const { kv, open } = rig()
    const outbox = await open()
    await outbox.record({ ...event('one'), authid: 'mallory' })
    await outbox.record(event('one'))
    assert.deepEqual([outbox.size, kv.map.size], [1, 2])
  })

  it('gives no other id to the event of a client', async () => {
    const { log, open, settle } = rig()
    log.answers = [new RefusedError('event-conflict', 'Another with this id is recorded.')]
    log.other = viewOf(event('one'), 0, 'ci', 0)
    const outbox = await open()
    outbox.start()
    await outbox.record({ ...event('one'), authid: 'web' })
    await settle()
    assert.deepEqual([log.recorded, outbox.size], [[], 0])
  })

  it('drops the oldest event if too many are pending, but never evidence or that of a client', async () => {
    const { kv, open } = rig()
    const outbox = await open()
    await outbox.record({ ...event('evidence'), type: EVIDENCE_EVENT_TYPE })
    for (const id of ['acknowledged', 'another']) await outbox.record({ ...event(id), authid: 'ci' })
    for (let i = 0; i < 1_024; i++) await outbox.record(event(`event ${i}`))
    assert.deepEqual([outbox.size, kv.map.size], [1_024, 1_026])
    const has = (id: string) => kv.map.has(toHex(outboxKey('/ada', id)))
    assert.deepEqual(['evidence', 'event 0', 'event 1'].map(has), [true, false, true])
  })

  it('rejects an event after its stop', async () => {
    const { kv, open } = rig()
    const outbox = await open()
    outbox.stop()
    await assert.rejects(outbox.record(event('one')), { code: 'unavailable' })
    assert.equal(kv.map.size, 0)
  })

  it('says nothing that is not on the disk', async () => {
    const { log, kv, open, settle } = rig()
    const outbox = await open()
    outbox.start()
    kv.failure = new Error('the disk is full')
    // The second call finds the event of the first on its way to the disk.
    const calls = [outbox.record(event('one')), outbox.record(event('one'))]
    for (const call of calls) await assert.rejects(call, /full/)
    await settle()
    assert.deepEqual(log.recorded, [])
  })

  it('says nothing that is still on its way to the disk, while it sends what is there', async () => {
    const { log, kv, open, settle, retry } = rig()
    log.answers = ['keeps']
    const outbox = await open()
    outbox.start()
    await outbox.record(event('one'))
    await settle()
    const { write } = kv
    const disk = Promise.withResolvers<void>()
    kv.write = async (batch, sync) => {
      if (batch.some(({ value }) => value !== undefined)) await disk.promise
      return write(batch, sync)
    }
    const recorded = outbox.record(event('two', 1))
    await retry()
    assert.deepEqual(log.recorded, ['one'])
    disk.resolve()
    await recorded
    await settle()
    assert.deepEqual(log.recorded, ['one', 'two'])
  })
})
