/** Which events share an entry: the queue against a naive twin that looks at every event each time. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { BatchQueue, type WaitingEvent } from '../../node/ledger/intake/batch-queue.ts'
import { audienceOf } from '../../src/ledger/audience.ts'
import { BATCH_EVENTS_MAX, BATCH_PAYLOAD_BYTES_MAX } from '../../src/limits.ts'

interface Event extends WaitingEvent {
  readonly number: number
}

const waitingEvent = (claim, bytes: number, dueMs = 0) => ({
  claim,
  bytes,
  dueMs,
  audience: audienceOf(claim),
})

/** Adds events one by one as long as the entry keeps all rules. */
function naiveNext(waiting: readonly Event[]): Event[] {
  const [first] = waiting
  const taken: Event[] = []
  for (const event of waiting) {
    if (event.claim.source !== first!.claim.source || event.claim.type !== first!.claim.type) continue
    const entry = [...taken, event]
    const bytes = entry.reduce((sum, each) => sum + each.bytes + 2, 0)
    const ids = new Set(entry.map(({ claim }) => claim.id))
    const isValid =
      entry.length <= BATCH_EVENTS_MAX && bytes <= BATCH_PAYLOAD_BYTES_MAX && ids.size === entry.length
    if (!isValid && taken.length > 0) break
    taken.push(event)
  }
  return taken
}

const claim = fc.record({
  source: fc.constantFrom('/a', '/b'),
  type: fc.constantFrom('x', 'y'),
  id: fc.integer({ min: 0, max: 300 }).map(String),
})
const bytes = fc.oneof(
  { weight: 9, arbitrary: fc.integer({ min: 50, max: 400 }) },
  { weight: 1, arbitrary: fc.integer({ min: 20_000, max: 60_000 }) },
)

describe('events that wait for the signature of the gateway', () => {
  it('share entries as a naive twin says, and none is lost, doubled or overtaken', () => {
    const events = fc.array(fc.record({ claim, bytes }), { minLength: 1, maxLength: 400 })
    fc.assert(
      fc.property(events, (list) => {
        const queue = new BatchQueue<Event>()
        let waiting: Event[] = list.map(({ claim, bytes }, number) => ({
          ...waitingEvent(claim, bytes),
          number,
        }))
        for (const event of waiting) queue.add(event)
        while (waiting.length > 0) {
          const events = queue.next(0, () => false)!.events
          const { source, type } = events[0]!.claim
          const isSame = ({ claim }: Event) => claim.source === source && claim.type === type
          assert.deepEqual(events, naiveNext(waiting.filter(isSame)))
          waiting = waiting.filter((event) => !events.includes(event))
        }
        assert.equal(
          queue.next(0, () => false),
          undefined,
        )
      }),
      { numRuns: 60 },
    )
  })

  it('take up to 512 events and 44,000 bytes into an entry', () => {
    const sizes = (count: number, bytes: number) => {
      const queue = new BatchQueue()
      for (let i = 0; i < count; i++) queue.add(waitingEvent({ source: '/a', type: 'x', id: `${i}` }, bytes))
      return Array.from({ length: 3 }, () => queue.next(0, () => false)?.events.length)
    }
    assert.deepEqual(sizes(600, 60), [512, 88, undefined])
    assert.deepEqual(sizes(100, 998), [44, 44, 12])
    // One that is too large is alone, and gets an error of its own when it is signed.
    assert.deepEqual(sizes(2, 50_000), [1, 1, undefined])
  })

  it('wait until the most urgent one is due, unless their entry is full', () => {
    const queue = new BatchQueue()
    const add = (id: string, bytes: number, dueMs: number) =>
      queue.add(waitingEvent({ source: '/a', type: 'x', id }, bytes, dueMs))
    const next = (nowMs: number) => queue.next(nowMs, () => false)?.events.map(({ claim }) => claim.id)
    add('1', 100, 50)
    add('2', 100, 20)
    add('3', 100, 70)
    assert.deepEqual([next(19), queue.dueAfter(19), next(20)], [undefined, 20, ['1', '2', '3']])
    add('4', 30_000, 80)
    add('5', 30_000, 90)
    assert.deepEqual([next(21), next(89), next(90)], [['4'], undefined, ['5']])
    assert.equal(queue.dueAfter(90), Number.POSITIVE_INFINITY)
  })

  it('give each audience its turn, and wait while an entry for theirs is under way', () => {
    const queue = new BatchQueue()
    const add = (source: string, id: string) => queue.add(waitingEvent({ source, type: 'x', id }, 30_000))
    for (const id of ['1', '2', '3']) add('/loud', id)
    add('/quiet', '1')
    const next = (busy = '-') => queue.next(0, (audience) => audience.includes(busy))?.events[0]?.claim
    assert.deepEqual(next(), { source: '/loud', type: 'x', id: '1' })
    assert.deepEqual(next(), { source: '/quiet', type: 'x', id: '1' })
    assert.equal(next('loud'), undefined)
    assert.deepEqual([next()?.id, next()?.id, next()?.id], ['2', '3', undefined])
  })
})
