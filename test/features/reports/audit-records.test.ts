/** Applications' audit records: what they are evidence of, whom they name, and what they say has changed. */
import assert from 'node:assert/strict'
import { actionOf, RECORD_ACTIONS } from '../../../node/capture/record-actions.ts'
import { activitiesIn } from '../../../node/history/activity/activity.ts'
import { actorText } from '../../../node/history/actors.ts'
import { changeText, recordIn, withDisclosed } from '../../../node/history/audit-record.ts'
import { RECORD_KINDS } from '../../../node/history/declarations/record-types.ts'
import { DECLARATIONS } from '../../../node/sources/declarations.ts'
import { mayBeIn, typePatternsOf } from '../../../node/sources/declared-types.ts'
import type { JsonObject } from '../../../src/json.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { TestLedger } from '../../gate/test-ledger.ts'

const sealed = (ciphertext: string) => ({
  $sealed: { key: 'a'.repeat(64), commitment: 'b'.repeat(64), ciphertext },
})
const whoDid = (events: string) => ({ ask: 'list', events, by: 'actor' })

function read(type: string, data: JsonObject, more: object = {}) {
  const event = { source: '//hospital', subject: 'patient/4711', authid: 'app', type, data, ...more }
  const payload = Buffer.from(JSON.stringify(event))
  return activitiesIn({ payloadType: PAYLOAD_TYPES.event, payload }, 'gateway-alpha', DECLARATIONS)[0]!
}

describe('an audit record', () => {
  it('is evidence of its action, under every type that a report reads and a proved gap excludes', () => {
    for (const [action, past] of Object.entries(RECORD_ACTIONS)) {
      for (const type of [`data.${past}`, `chart.${action}`, `org.example.chart.${past}.v2`]) {
        for (const kind of RECORD_KINDS[actionOf(action)!]) {
          const { short } = new TestLedger().log(type, { actor: 'ada', action }).report(whoDid(kind))
          assert.equal(short, `1 ${kind}, by ada`, type)
          assert.ok(mayBeIn({ kinds: [kind] }, { source: '//hospital', type }), type)
          assert.ok(
            typePatternsOf(kind).some((pattern) => matches(pattern, type)),
            type,
          )
        }
      }
    }
  })

  it('may have the action of SQL or FHIR', () => {
    for (const words of ['INSERT SELECT UPDATE DELETE COPY', 'C R U D E'])
      assert.deepEqual(words.split(' ').map(actionOf), ['create', 'read', 'update', 'delete', undefined])
    assert.equal(read('table.read', { action: 'SELECT' }).kind, 'read of protected data')
  })

  it('is listed as unclassified unless its type and its action agree', () => {
    const ledger = new TestLedger()
      .log('ticket.created')
      .log('chart.read', { action: 'create' })
      .log('audit', { action: 'create' })
    const { found, unclassified } = ledger.report(whoDid('creation of protected data'))
    assert.deepEqual([found, unclassified.length], ['gap', 3])
    assert.equal(read('com.github.star.created', { action: 'created' }).kind, undefined)
  })

  it('counts whatever the status of its object is', () => {
    const ledger = new TestLedger()
      .log('data.updated', { actor: 'ada', status: 'pending' })
      .log('data.updated', { actor: 'ada', status: 'cancelled', outcome: 'success' })
      .log('data.updated.denied', { actor: 'ada' })
    assert.match(ledger.report(whoDid('change of protected data')).text, /has 3 changes .* 1 of them failed/)
  })

  it('claims no success if its outcome is encrypted', () => {
    for (const data of [{ outcome: sealed('a') }, { original: sealed('a') }, sealed('a')] as JsonObject[])
      assert.equal(read('data.read', data).outcome, 'unknown')
  })

  it('has its purpose beside the actor in a report', () => {
    const ledger = new TestLedger()
    for (const purpose of ['care', 'billing', 'care']) ledger.log('data.read', { actor: 'ada', purpose })
    const [row] = ledger.report(whoDid('read of protected data')).tables[0]!.rows
    assert.deepEqual(row!.slice(0, 3), ['ada', '3', 'care (2), billing (1)'])
  })

  it('reads as a sentence with its object, recipient and purpose, under any type', () => {
    const data = {
      actor: 'ada',
      action: 'disclose',
      object: 'chart',
      recipient: 'insurer',
      purpose: 'billing',
    }
    for (const type of ['data.disclosed', 'hospital.audit'])
      assert.equal(read(type, data).sentence, 'ada disclosed chart of patient/4711 to insurer for billing')
    assert.equal(
      read('data.read', { object: sealed('a'), outcome: 'denied' }).sentence,
      'Failed to read patient/4711',
    )
  })

  it('lists the fields that differ, and marks encrypted values', () => {
    const changes = (event: JsonObject) => recordIn(event).changes.map(changeText)
    const data = { before: { drug: 'a', dose: { mg: 5 }, note: '' }, after: { drug: 'a', dose: { mg: 10 } } }
    assert.deepEqual(changes({ data }), ['dose.mg: 5 → 10', 'note: "" → none'])
    const event = { data: { before: sealed('a'), after: sealed('b') } }
    assert.deepEqual(changes(event), ['encrypted → encrypted'])
    const opened = withDisclosed(event, [{ pointer: '/after', value: '12345678901234567890' }])
    assert.deepEqual(changes(opened), ['encrypted → 12345678901234567890'])
  })
})

describe('the actor of an event', () => {
  const SPELLINGS = ['user', 'userId', 'user_id', 'username', 'User Name', 'principal', 'actorId']

  it('has the usual spellings, which go before the user of the pipeline', () => {
    for (const name of [...SPELLINGS, 'actor', 'by']) {
      for (const value of ['ada', { id: 'ada' }, { name: 'ada' }])
        assert.equal(read('data.read', { [name]: value }, { actor: 'runner' }).namedActor, 'ada', name)
    }
    assert.equal(read('data.read', { userId: 7 }).namedActor, '7')
    assert.equal(read('data.updated', { user: { username: 'bob' }, actor: 'ada' }).namedActor, 'ada')
  })

  it('is never the reporter, a placeholder, or the user beside an empty or encrypted actor', () => {
    for (const data of [
      {},
      { actor: ' ' },
      { user: 'undefined' },
      { actor: null, user: 'bob' },
    ] as JsonObject[])
      assert.equal(actorText(read('data.read', data)), 'not named')
    assert.equal(
      actorText(read('data.read', { actor: sealed('a'), user: 'bob' }, { actor: 'runner' })),
      'encrypted',
    )
    assert.equal(read('com.gitlab.user_create', { username: 'bob' }).namedActor, undefined)
    for (const name of ['sensitive.read', 'ledger.queried'])
      assert.equal(
        read(`dev.quantum-audit-trail.${name}.v1`, {}, { authid: undefined }).namedActor,
        undefined,
      )
  })

  it('must be named to answer a question about who', () => {
    const question = whoDid('read of protected data')
    const ledger = new TestLedger().log('data.read').log('data.read', { actor: sealed('a') })
    const { found, lacks } = ledger.report(question)
    assert.deepEqual([found, lacks], ['gap', undefined])
    assert.equal(ledger.report({ ...question, by: 'source' }).found, 'evidence')
    const mixed = ledger.log('data.read', { user: 'ada' }).report(question)
    assert.deepEqual(
      [mixed.found, mixed.short],
      ['exceptions', '3 reads of protected data, by ada; 2 with nobody named'],
    )
  })

  it('counts for a gate only under a name that cannot mean the requester', () => {
    for (const evidence of ['approval', 'signoff']) {
      const answer = (name: string) =>
        new TestLedger()
          .log(evidence, { [name]: 'ada' })
          .log(evidence, { [name]: 'bob' })
          .answer({ evidence, people: 2, reporters: ['ci'] }, {}, { signoff: { types: ['signoff'] } })
      assert.equal(answer('actor'), 'met')
      for (const name of SPELLINGS) assert.match(answer(name), /^1 of 2 people/, name)
    }
  })
})
