/** What a submitter is told, at once and when it asks later. */
import assert from 'node:assert/strict'
import { publicError } from '../../node/api/errors.ts'
import { stampEvent } from '../../node/ledger/intake/gateway.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import type { EntryVerdict, Rejection } from '../../node/ledger/intake/verdict.ts'
import { Waiters } from '../../node/ledger/intake/waiters.ts'
import { ledgerMeters } from '../../node/ledger/meters/meters.ts'
import { Submissions, type SubmissionsPorts } from '../../node/ledger/submissions.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { RefusedError } from '../../src/errors.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { blankSigner, EVENT, entryOf, LEDGER, submitterSigner, TIME } from '../ledger/fixture.ts'
import { noMeters } from '../sim/silent.ts'
import { until } from '../support/cluster.ts'
import { passTurns } from '../support/turns.ts'

describe('submissions', () => {
  let entry: Entry
  let recorded: Entry
  before(async () => {
    entry = await entryOf({ id: 'build-1' })
    recorded = await entryOf({ id: 'build-1', subject: 'other' })
  })

  function node(standing: 'validator' | 'outside' = 'validator', isReplacing = false) {
    const pool = new Pool()
    const replica = {
      standing,
      finalSize: 10,
      keep: async () => {},
      judge: async ({ claims }: Entry) =>
        claims[0]?.id === 'recorded' ? { outcome: 'duplicate', id: recorded.id } : undefined,
      async submit(submitted: Entry): Promise<EntryVerdict> {
        pool.add(submitted)
        return { outcome: 'admitted' }
      },
    }
    const reader = {
      indexOf: async (id: string) => (id === recorded.id ? 7 : undefined),
      place: async () => ({ height: 3 }),
    }
    const ports = {
      gateway: blankSigner(submitterSigner),
      hasGroups: () => false,
      replacesGateway: async () => isReplacing,
      gatewayNote: () => 'Let an admin admit it.',
      pool,
      waiters: new Waiters(systemClock),
      lifecycle: { replica, suspended: undefined, failed() {} },
      reader: () => reader,
      clock: systemClock,
      metrics: ledgerMeters(noMeters),
      logger: createLogger('ada', 'silent'),
    }
    const submissions = new Submissions(ports as unknown as SubmissionsPorts)
    /** The entry was acknowledged as pending, and will not be ordered. */
    const reject = (rejection: Rejection) => {
      pool.remove(entry.id)
      submissions.rejected(entry.id, rejection)
    }
    return { pool, submissions, reject, reader, replica }
  }

  const refusal = (code: RefusedError['code'], facts = {}) =>
    ({ outcome: 'refused', error: new RefusedError(code, 'No.', facts) }) as const

  const answer = () => ({ id: recorded.id, status: 'final', index: 7, height: 3, duplicate: true })

  it('know an entry that is ordered while they look for it', async () => {
    const { pool, submissions, reader } = node()
    pool.add(entry)
    let isOrdered = false
    reader.indexOf = async () => {
      if (isOrdered) return 7
      isOrdered = true
      pool.remove(entry.id)
      return undefined
    }
    const found = await submissions.reach(entry.id, 'pending', 0)
    assert.deepEqual(found, { id: entry.id, status: 'final', index: 7, height: 3 })
  })

  it('do not call an entry pending that was rejected on its way to the disk', async () => {
    const { pool, submissions, replica } = node('validator', true)
    replica.submit = async (submitted) => {
      pool.add(submitted)
      await null
      pool.remove(submitted.id)
      submissions.rejected(submitted.id, refusal('unknown-key'))
      return { outcome: 'admitted' }
    }
    await assert.rejects(submissions.submit(entry, 'pending', 1_000), { code: 'unknown-key' })
    const event = stampEvent(EVENT, { name: 'ci', sources: ['*'], types: ['*'] }, LEDGER, TIME)
    await assert.rejects(submissions.submitEvent(event, 'pending', 1_000, { name: 'ci', known: true }), {
      code: 'unavailable',
    })
  })

  it('answer with the recorded entry if a pending one is a duplicate of it', async () => {
    const { submissions, reject } = node()
    assert.equal((await submissions.submit(entry, 'pending', 1_000)).status, 'pending')
    reject({ outcome: 'duplicate', id: recorded.id })
    assert.deepEqual(await submissions.reach(entry.id, 'pending', 1_000), answer())
  })

  it('give waiting callers the same answer', async () => {
    const { submissions, reject } = node()
    await submissions.submit(entry, 'pending', 1_000)
    const waiting = submissions.reach(entry.id, 'final', 5_000)
    await passTurns()
    reject({ outcome: 'duplicate', id: recorded.id })
    assert.deepEqual(await waiting, answer())
  })

  it('explain why a pending entry is not recorded, and which entry conflicts with it', async () => {
    const { submissions, reject } = node()
    await submissions.submit(entry, 'pending', 1_000)
    const { error } = refusal('event-conflict', { id: recorded.id })
    reject({ outcome: 'conflict', id: recorded.id, error })
    await assert.rejects(submissions.reach(entry.id, 'pending', 1_000), {
      code: 'event-conflict',
      facts: { id: recorded.id },
    })
    const { message, facts } = submissions.notFound(entry.id)
    assert.match(message, /was not recorded\. No\. Its event is recorded in entry [0-9a-f]{64}\.$/)
    assert.deepEqual(facts, { id: entry.id, refusal: 'event-conflict', recordedAs: recorded.id })
  })

  it('report a refusal as such, and not as a fault of the node', async () => {
    const { submissions, reject } = node()
    reject(refusal('not-permitted'))
    const error = await submissions.reach(entry.id, 'pending', 1_000).catch(publicError)
    assert.ok(error instanceof Error)
    assert.equal(error.data.code, 'not-permitted')
  })

  it('forget a refusal when the entry is admitted after all, and the oldest of very many', async () => {
    const { submissions, reject } = node()
    reject(refusal('not-permitted'))
    assert.equal((await submissions.submit(entry, 'pending', 1_000)).status, 'pending')
    assert.equal(submissions.notFound(entry.id).facts.refusal, undefined)
    reject(refusal('not-permitted'))
    for (let i = 0; i < 5_000; i++) submissions.rejected(String(i), refusal('not-permitted'))
    assert.equal(submissions.notFound(entry.id).facts.refusal, undefined)
  })

  it('tell a caller that begins to wait while another one stops', async () => {
    const waiters = new Waiters(systemClock)
    const place = { index: 3, height: 1 }
    const first = waiters.wait('x', 'ordered', 1_000)
    waiters.ordered('x', place)
    const second = waiters.wait('x', 'final', 1_000)
    first.giveUp()
    waiters.ordered('x', place)
    waiters.final(4)
    assert.deepEqual(await second.answer, { stage: 'final', place })
  })

  it('of events are answered with their place, also after their first entry was given up', async () => {
    const { pool, submissions } = node()
    const submit = (id: string) => {
      const principal = { name: 'ci', sources: ['*'], types: ['*'] }
      const event = stampEvent({ ...EVENT, id }, principal, LEDGER, TIME)
      return submissions.submitEvent(event, 'ordered', 5_000, { name: 'ci', known: true })
    }
    const next = async () => {
      await until(() => pool.size === 1)
      const { id } = [...pool.values()][0]!
      pool.remove(id)
      return id
    }
    const answers = Promise.all(['1', 'recorded', '2'].map(submit))
    const shared = { id: await next() }
    submissions.rejected(shared.id, { outcome: 'duplicate', id: recorded.id })
    submissions.ordered(await next(), { index: 1, height: 1 })
    const places = (await answers).map(({ id, event }) => event ?? id === recorded.id)
    assert.deepEqual(places, [{ position: 1, of: 2 }, true, { position: 2, of: 2 }])
    await assert.rejects(submissions.reach(shared.id, 'pending', 0), /Submit the event again/)
  })

  it('of events are to be repeated while the key of the gateway is replaced, and refused if the node has no other', async () => {
    for (const [isReplacing, code, message] of [
      [true, 'unavailable', /Try again shortly/],
      [false, 'unknown-key', /Let an admin admit it/],
    ] as const) {
      const { pool, submissions } = node('validator', isReplacing)
      const principal = { name: 'ci', sources: ['*'], types: ['*'] }
      const event = stampEvent({ ...EVENT, id: '1' }, principal, LEDGER, TIME)
      const answer = submissions.submitEvent(event, 'ordered', 5_000, { name: 'ci', known: true })
      until(() => pool.size === 1).then(() =>
        submissions.rejected([...pool.values()][0]!.id, refusal('unknown-key')),
      )
      await assert.rejects(answer, { code, message })
    }
  })

  it('are refused by a node outside of the membership', async () => {
    const { pool, submissions } = node('outside')
    for (const stage of ['pending', 'final'] as const) {
      await assert.rejects(submissions.submit(entry, stage, 1_000), {
        code: 'unavailable',
        message: /keys are not in the membership/,
      })
    }
    assert.equal(pool.size, 0)
  })
})
