/** What a sender was told is safe reaches the ledger: once, in order, in few entries, and also through failures. */
import assert from 'node:assert/strict'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { pino } from 'pino'
import { type EventAnswer, type EventVerdict, ServiceError } from '../../../node/kernel/service.ts'
import { take } from '../../../node/sources/webhooks/desk.ts'
import { Inbox } from '../../../node/sources/webhooks/inbox.ts'
import type { Received } from '../../../node/sources/webhooks/receive.ts'
import { Recorder } from '../../../node/sources/webhooks/recorder.ts'
import { StoreError } from '../../../node/store/base/store-error.ts'
import { FormatError, RefusedError } from '../../../src/errors.ts'
import { parseExactJson } from '../../../src/exact-json.ts'
import type { JsonObject } from '../../../src/json.ts'
import { ENVELOPE, HASH } from '../../rpc/fake-service.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { memoryKv } from '../../support/memory-kv.ts'

const delivery = (id: string, source = '/a', type = 't'): Received => ({
  events: [{ specversion: '1.0', id, source, type, subject: 's' }],
  sender: { name: 'webhook/ci', claims: `{"bodysha256":"${HASH}"}`, sources: ['*'], types: ['*'] },
})

describe('a node that takes webhooks', () => {
  let kv: ReturnType<typeof memoryKv>
  let clock: ManualClock
  let ending: AbortController
  let inbox: Inbox
  /** The ids that the ledger has, in their order. */
  let recorded: string[]
  let refuse: (event: JsonObject) => Error | undefined
  let reached: 'pending' | 'ordered'
  let verdict: (event: JsonObject) => EventVerdict
  let entryWith: JsonObject
  let isReadable: boolean
  let running: Promise<void>
  let recorder: Recorder
  let rules: number

  const kernel = () => ({
    clock,
    logger: pino({ level: 'silent' }),
    intake: {
      checkEvents: async (events: readonly JsonObject[]) => events.map((event) => verdict(event)),
      submitEvents: async (events: readonly JsonObject[]): Promise<EventAnswer[]> =>
        events.map((event) => {
          const error = refuse(event)
          if (error) return { error } as EventAnswer
          if (!recorded.includes(String(event.id))) recorded.push(String(event.id))
          return { id: `entry ${event.source}`, status: reached }
        }),
    },
    reader: {
      view: () => ({ cluster: { rules } }),
      entry: async () => {
        if (!isReadable) throw new ServiceError('not-found', 'This node does not have the entry yet.')
        return { id: HASH, status: 'final' as const, entry: entryWith }
      },
    },
  })
  const start = async () => {
    inbox = await Inbox.open(kv)
    recorder = new Recorder(inbox, kernel())
    ending = new AbortController()
    running = recorder.run(ending.signal)
  }
  const stop = async () => {
    ending.abort()
    await running
  }
  const post = async (received: Received) => {
    const taken = await take(received, inbox, kernel(), {
      sealRules: () => [],
      sealEvents: assert.fail,
      digestKey: assert.fail,
    })
    recorder.arrived()
    return taken
  }
  const passes = async (ms: number) => {
    for (let left = ms; left > 0; left -= 250) await clock.pass(Math.min(left, 250))
  }

  beforeEach(async () => {
    rules = 3
    kv = memoryKv()
    clock = new ManualClock()
    recorded = []
    refuse = () => undefined
    reached = 'ordered'
    verdict = () => undefined
    entryWith = ENVELOPE
    isReadable = true
    await start()
  })
  afterEach(stop)

  it('answers when a delivery is on the disk, and removes it when the ledger has it', async () => {
    await stop()
    assert.deepEqual(await post(delivery('1')), [{ source: '/a', id: '1' }])
    assert.equal(kv.map.size, 1)
    await start()
    await passes(250)
    assert.deepEqual([recorded, kv.map.size, inbox.size], [['1'], 0, 0])
  })

  for (const [version, expected] of [
    [2, ['1']],
    [3, ['1', '2']],
  ] as const) {
    it(`hands over ${expected.length} of two types of a source at once under protocol version ${version}`, async () => {
      await stop()
      rules = version
      reached = 'pending'
      for (const id of ['1', '2']) await post(delivery(id, '/a', `type ${id}`))
      await start()
      await passes(250)
      assert.deepEqual(recorded, expected)
    })
  }

  it('keeps events over a restart as they were, with the spelling of numbers and the time at which they came', async () => {
    await stop()
    const { events, sender } = delivery('1')
    const data = parseExactJson('{"n":12345678901234567890.10}', 99)
    await post({
      events: [
        { ...events[0]!, data },
        { ...events[0]!, id: '2' },
      ],
      sender,
    })
    const shown = (each: Inbox) => JSON.stringify([...each.values()].map((kept) => kept.events))
    const before = shown(inbox)
    const [{ time, filledin }] = [...inbox.values()][0]!.events as [JsonObject]
    assert.deepEqual([time, filledin], [new Date(clock.now()).toISOString(), 'time'])
    assert.match(before, /12345678901234567890\.10/)
    assert.equal(shown(await Inbox.open(kv)), before)
  })

  it('lets deliveries that come at the same time share a wait for the disk', async () => {
    let writes = 0
    const write = kv.write
    kv.write = async (...args) => {
      writes++
      await new Promise((resolve) => setImmediate(resolve))
      return write(...args)
    }
    await stop()
    await Promise.all(Array.from({ length: 50 }, (_, i) => post(delivery(`${i}`))))
    assert.ok(writes <= 2, `${writes} writes`)
    assert.equal(kv.map.size, 50)
  })

  it('refuses at once what the ledger would never record, and records the rest of the delivery', async () => {
    const { events, sender } = delivery('1')
    const error = new RefusedError('bad-time', 'The time is ahead.')
    verdict = ({ id }) => (id === '1' ? { error } : id === '2' ? { duplicate: true } : undefined)
    await assert.rejects(post({ ...delivery('1'), mayRefuse: true }), error)
    const all = ['1', '2', '3'].map((id) => ({ ...events[0]!, id }))
    assert.deepEqual(await post({ events: all, sender }), [
      { source: '/a', id: '1', error: { code: 'bad-time', message: 'The time is ahead.' } },
      { source: '/a', id: '2', duplicate: true },
      { source: '/a', id: '3' },
    ])
    await passes(250)
    assert.match(recorded.join(), /^3,unreadable-\w+$/)
  })

  it('tells a delivery that another version of the connector has recorded from another one with its id', async () => {
    const error = new RefusedError('event-conflict', 'Another event has this id.', { id: HASH })
    verdict = ({ id }) => (id === '1' ? { error } : undefined)
    assert.deepEqual(await post(delivery('1')), [{ source: '/a', id: `1/${HASH.slice(0, 32)}` }])
    const payload = Buffer.from(JSON.stringify({ authclaims: delivery('1').sender.claims! }))
    entryWith = { ...ENVELOPE, payload: payload.toString('base64') }
    assert.deepEqual(await post(delivery('1')), [{ source: '/a', id: '1', duplicate: true }])
    // The entry may move from the pool to the chain just now. The recorder asks again.
    isReadable = false
    assert.deepEqual(await post(delivery('1')), [{ source: '/a', id: '1' }])
  })

  it('never takes two events that a sender wrote itself for one because their bodies are the same', async () => {
    const error = new RefusedError('event-conflict', 'Another event has this id.', { id: HASH })
    verdict = () => ({ error })
    const payload = Buffer.from(JSON.stringify({ authclaims: delivery('1').sender.claims! }))
    entryWith = { ...ENVELOPE, payload: payload.toString('base64') }
    await assert.rejects(post({ ...delivery('1'), isVerbatim: true, mayRefuse: true }), error)
  })

  it('tells the sender of another event with the id of one that still waits, or is in the same delivery', async () => {
    await stop()
    const { events, sender } = delivery('1')
    const other = { ...events[0]!, subject: 'other' }
    const from = (body: string) => ({ ...sender, claims: `{"bodysha256":"${body.repeat(64)}"}` })
    await post({ events, sender })
    // The same again, and the same body as another kind.
    const [again] = await post({ events, sender: from('a') })
    const [asOther] = await post({ events: [other], sender })
    assert.ok(again!.duplicate && asOther!.duplicate)
    // Somebody who has seen a delivery could fill the inbox with it.
    assert.equal(inbox.size, 1)
    assert.equal((await post({ events: [other], sender: from('b') }))[0]!.id, `1/${'b'.repeat(32)}`)
    await assert.rejects(post({ events: [other], sender, isVerbatim: true, mayRefuse: true }), {
      code: 'event-conflict',
    })
    const twice = [events[0]!, other].map((event) => ({ ...event, id: '2' }))
    const [first, second] = await post({ events: twice, sender, isVerbatim: true })
    assert.deepEqual([first!.error, second!.error?.code], [undefined, 'event-conflict'])
  })

  it('waits while the ledger takes nothing, and keeps the order of each source', async () => {
    for (const error of [
      new ServiceError('overloaded', 'Later.'),
      new RefusedError('unknown-key', 'Not yet.'),
    ]) {
      recorded = []
      refuse = () => error
      for (const id of ['1', '2', '3']) await post(delivery(id, '/a', `t${id}`))
      await passes(30_000)
      assert.equal(inbox.size, 3)
      refuse = () => undefined
      await passes(11_000)
      assert.deepEqual([recorded, inbox.size], [['1', '2', '3'], 0])
    }
  })

  it('keeps what is only pending, because a change of members may still forbid it', async () => {
    reached = 'pending'
    await post(delivery('1'))
    await passes(1_000)
    assert.equal(inbox.size, 1)
    reached = 'ordered'
    await passes(11_000)
    assert.equal(inbox.size, 0)
  })

  it('keeps what the ledger refuses, lets the others pass, and tries again', async () => {
    refuse = ({ id }) => (id === '1' ? new RefusedError('not-permitted', 'Not this type.') : undefined)
    for (const id of ['1', '2']) await post(delivery(id))
    await passes(1_000)
    assert.deepEqual([recorded, inbox.size], [['2'], 1])
    await stop()
    await start()
    await passes(1_000)
    refuse = () => undefined
    await passes(75_000)
    assert.deepEqual([recorded, inbox.size], [['2', '1'], 0])
  })

  it('says what the ledger refuses and why, and gives it up only if an operator asks for it', async () => {
    refuse = ({ id }) => (id === '1' ? new RefusedError('not-permitted', 'Not this type.') : undefined)
    const { events, sender } = delivery('1')
    await post({ events: [...events, { ...events[0]!, id: '2' }], sender })
    reached = 'pending'
    await post(delivery('3', '/b'))
    await passes(1_000)
    const refusal = { code: 'not-permitted', message: 'Not this type.' }
    const [first, ...others] = recorder.refused()
    assert.deepEqual([first, others], [{ number: 1, events: [{ source: '/a', id: '1' }], refusal }, []])
    // The ledger may still take the other one.
    assert.equal(await recorder.discard([1, 2]), 1)
    assert.deepEqual([recorder.refused(), inbox.size, kv.map.size], [[], 1, 1])
  })

  it('records a substitute if another event has taken the id after the sender got its answer', async () => {
    const error = new RefusedError('event-conflict', 'Another event has this id.', { id: HASH })
    refuse = ({ id }) => (String(id).length === 1 ? error : undefined)
    isReadable = false
    await post(delivery('1'))
    await passes(250)
    assert.equal(inbox.size, 1)
    isReadable = true
    await passes(75_000)
    await post({ ...delivery('2'), isVerbatim: true })
    await passes(1_000)
    assert.equal(inbox.size, 0)
    assert.match(recorded.join(), new RegExp(`^1/${HASH.slice(0, 32)},unreadable-\\w+$`))
  })

  it("records a stream's other message under a used id, and takes a derived id for a repeat", async () => {
    await stop()
    for (const id of ['1', HASH]) {
      for (const type of ['first', 'second']) {
        const { events, sender } = delivery(id, '/a', type)
        await post({ events, sender: { ...sender, claims: '{}' } })
      }
    }
    await start()
    await passes(250)
    assert.match(recorded.join(), new RegExp(`^1,1/\\w{32},${HASH}$`))
  })

  for (const id of [HASH, `${HASH.slice(0, 32)}-1`]) {
    const mapped = (type: string): Received => {
      const { events, sender } = delivery(id, '/a', type)
      return { events, sender: { ...sender, claims: '{}' }, isMapped: true }
    }

    it(`records two mapped records whose own id of ${id.length} characters looks derived`, async () => {
      await stop()
      for (const type of ['first', 'second', 'second']) await post(mapped(type))
      await start()
      await passes(250)
      assert.match(recorded.join(), new RegExp(`^${id},${id}/\\w{32}$`))
    })

    it(`renames a mapped record if its id of ${id.length} characters proves taken after a restart`, async () => {
      await stop()
      await post(mapped('second'))
      refuse = (event) =>
        event.id === id ? new RefusedError('event-conflict', 'The id is taken.', { id: HASH }) : undefined
      await start()
      await passes(1_000)
      assert.match(recorded.join(), new RegExp(`^${id}/\\w{32}$`))
    })
  }

  it('moves no ciphertext to another id, under which nobody could decrypt it', async () => {
    const submitted: JsonObject[] = []
    refuse = (event) =>
      submitted.push(event) > 1
        ? undefined
        : new RefusedError('event-conflict', 'The id is taken.', { id: HASH })
    const { events, sender } = delivery('1')
    const data = { actor: 'ada', after: { $sealed: { key: HASH, commitment: HASH, ciphertext: 'AAAA' } } }
    await post({ events: [{ ...events[0]!, data }], sender: { ...sender, claims: '{}' } })
    await passes(1_000)
    assert.deepEqual(submitted[1]!.data, { actor: 'ada', after: '[not recorded: id conflict]' })
  })

  it('gives up an event only if the ledger has other ones with its id and with that of its substitute', async () => {
    refuse = () => new RefusedError('event-conflict', 'Another event has this id.', { id: HASH })
    await post(delivery('1'))
    await passes(250)
    assert.equal(inbox.size, 0)
  })

  it('needs little more memory for what waits than it has bytes', async () => {
    setFlagsFromString('--expose-gc')
    const used = () => {
      runInNewContext('gc')()
      return process.memoryUsage().heapUsed
    }
    await stop()
    const before = used()
    const { events, sender } = delivery('1')
    for (let i = 0; i < 100; i++) {
      // Each of these numbers is an object with a text.
      const data = parseExactJson(`[${'-0.0,'.repeat(8_000)}1]`, 50_000)
      await post({ events: [{ ...events[0]!, id: `${i}`, data }], sender })
    }
    const grown = used() - before
    assert.equal(inbox.size, 100)
    assert.ok(grown < 8_000_000, `${grown} bytes`)
  })

  it('asks senders to come again while its disk is full, or the inbox', async () => {
    kv.failure = new StoreError('disk-full', 'The disk is full.')
    await assert.rejects(post(delivery('1')), { code: 'unavailable', facts: { retryAfterMs: 5_000 } })
    kv.failure = undefined
    await post(delivery('2'))
    await stop()
    const { events, sender } = delivery('large')
    const data = 'x'.repeat(4_000_000)
    const fill = async (name: string, count: number) => {
      for (let i = 0; i < count; i++)
        await post({
          events: [{ ...events[0]!, id: `${name} ${inbox.size} ${i}`, data }],
          sender: { ...sender, name },
        })
    }
    await fill('webhook/loud', 9)
    await assert.rejects(fill('webhook/loud', 1), { code: 'overloaded' })
    // The others still have room.
    await post(delivery('3'))
    await fill('webhook/other', 8)
    await assert.rejects(post(delivery('4')), { code: 'overloaded' })
  })

  it('takes deliveries also if the ledger cannot say anything about them, but no malformed ones', async () => {
    verdict = () => {
      throw new StoreError('store-failed', 'The disk failed.')
    }
    await post(delivery('1'))
    verdict = () => ({ error: new FormatError('bad-event', 'No event.') })
    await assert.rejects(post({ ...delivery('2'), mayRefuse: true }), { code: 'bad-event' })
  })
})
