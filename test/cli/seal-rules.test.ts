/** Which values the rules of a machine seal. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { withSealedFields } from '../../node/client/seal-contents.ts'
import { planFor, planOfFields, readSealRules, sealsSource } from '../../node/client/seal-rules.ts'
import { FormatError } from '../../src/errors.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from './run-qat.ts'

const RULES = readSealRules([
  { source: '//shop/returns', seal: ['data.reason'], dataSubject: 'data.customer.id' },
  { source: '//shop*', type: 'shop.order.*', seal: ['data.email', '/items/0'], dataSubject: '/customer/id' },
])
const event = (source: string, type: string, data: string): JsonObject => ({
  source,
  type,
  data: parseExactJson(data, 1_000),
})

describe('rules about what is sealed', () => {
  const plan = (...given: Parameters<typeof event>) => planFor(event(...given), RULES)

  it('choose by source and type, and seal what the event has', () => {
    const data = '{"customer":{"id":"c7"},"email":"a@b","reason":"-"}'
    assert.deepEqual(plan('//shop', 'shop.order.placed', data), { pointers: ['/email'], dataSubject: 'c7' })
    // The first rule that fits counts.
    assert.deepEqual(plan('//shop/returns', 'shop.order.back', data)?.pointers, ['/reason'])
    assert.equal(plan('//shop', 'shop.stock', data), undefined)
    assert.equal(plan('//web', 'shop.order.placed', data), undefined)
    assert.equal(plan('//shop', 'shop.order.placed', '{"other":1}'), undefined)
  })

  it('seal a field that is spelled differently, or that stands elsewhere in an event about a person', () => {
    const cases = [
      ['"Email":"a"', ['/Email']],
      ['"email":"a","E-Mail":"b","EMAILS":["c"]', ['/email', '/E-Mail', '/EMAILS']],
      [
        '"contacts":[{"emailAddress":"a"},{"work_email":"b"}]',
        ['/contacts/0/emailAddress', '/contacts/1/work_email'],
      ],
      ['"Items":["a","b"]', ['/Items/0']],
      ['"mailer":"a","emailed":true', undefined],
    ] as const
    for (const [fields, pointers] of cases)
      assert.deepEqual(
        plan('//shop', 'shop.order.placed', `{"customer":{"id":7},${fields}}`)?.pointers,
        pointers,
      )
    const flat = plan('//Shop', 'Shop.Order.Placed', '{"customer_id":"c7","Email":"a"}')
    assert.deepEqual(flat, { pointers: ['/Email'], dataSubject: 'c7' })
    assert.throws(() => plan('//shop', 'shop.order.placed', '[{"Email":"a"}]'), /name the person/)
    assert.equal(plan('//shop', 'shop.order.placed', '{"template":{"email":"welcome"}}'), undefined)
  })

  it('keep the digits of long customer numbers', () => {
    const data = '{"customer":{"id":12345678901234567890},"items":["a"]}'
    assert.equal(plan('//shop', 'shop.order.placed', data)?.dataSubject, '12345678901234567890')
  })

  it('refuse an event that does not name the person', () => {
    for (const customer of ['', ',"customer":{"id":""}', ',"customer":{"id":null}', ',"customer":{"id":{}}'])
      assert.throws(
        () => plan('//shop', 'shop.order.placed', `{"email":"a@b"${customer}}`),
        /name the person/,
      )
  })

  it('give no pseudonym to an event that lists several people', () => {
    const rule = { seal: ['data.rows.result'], dataSubject: 'data.rows.patient' }
    const planOf = (second: string, pseudonym = true) =>
      planFor(
        event(
          '//lab',
          'data.read',
          `{"rows":[{"patient":7,"result":"a"},{"patient":${second},"result":"b"}]}`,
        ),
        readSealRules([{ ...rule, pseudonym }]),
      )
    assert.throws(() => planOf('8'), /names several people/)
    for (const same of ['7', '"7"', 'null']) assert.equal(planOf(same)?.dataSubject, '7')
    // Earlier releases have accepted it.
    assert.equal(planOf('8', false)?.dataSubject, '7')
  })

  it('say which sources they can match', () => {
    for (const pattern of ['*', '//Shop/eu', '//sh*', '*/eu']) assert.ok(sealsSource(RULES, pattern), pattern)
    for (const pattern of ['//sh', '//web*']) assert.ok(!sealsSource(RULES, pattern), pattern)
  })

  it('are refused if they could miss a value', () => {
    const rule = { seal: ['data.email'], dataSubject: 'data.id' }
    const wrong = [[], {}, [{ ...rule, sources: '*' }], [{ ...rule, seal: [] }], [{ seal: ['data.email'] }]]
    for (const each of wrong) assert.throws(() => readSealRules(each), FormatError)
    assert.throws(() => readSealRules([{ ...rule, seal: ['subject'] }]), /Only values in the data/)
    assert.throws(() => readSealRules([{ ...rule, seal: ['/a~2'] }]), /not a JSON Pointer/)
  })
})

describe('fields that a call names', () => {
  const { path } = scratch()
  const rule = { seal: ['data.after'], dataSubject: 'data.patient', pseudonym: true }
  const given = event('//ward', 'data.updated', '{"patient":"MRN-7","after":"measles","note":"urgent"}')

  it('add to a rule with a pseudonym, and replace any other', () => {
    const planBy = (each: JsonObject) => planOfFields(given, ['/note'], 'MRN-7', readSealRules([each]))
    const pointers = ['/after', '/patient', '/note']
    assert.deepEqual(planBy(rule), { pointers, dataSubject: 'MRN-7', pseudonym: true })
    assert.deepEqual(planBy({ ...rule, pseudonym: false }), { pointers: ['/note'], dataSubject: 'MRN-7' })
  })

  it('cannot belong to another person than the pseudonym', async () => {
    const options = { seal: ['data.note'], dataSubject: 'MRN-8', sealRules: path('rules.json') }
    await writeFile(options.sealRules, JSON.stringify([rule]))
    await assert.rejects(withSealedFields([{ events: [given] }], options, {} as never), /another person/)
  })
})

describe('the check for clear text', () => {
  const BASE = {
    id: '4711',
    source: '//hospital',
    type: 'data.updated',
    subject: 'chart',
    time: '2026-12-12T12:00:00Z',
  }
  const rules = readSealRules([
    { seal: ['data.before', 'data.after'], dataSubject: 'data.patient', pseudonym: true },
  ])
  /** Encrypts the first field. */
  const check = (data: JsonObject, more: JsonObject = {}) =>
    planOfFields({ ...BASE, ...more, data }, [`/${Object.keys(data)[0]}`], 'customer 1')

  it('finds long and short values', () => {
    const cases: [JsonObject, JsonObject, string][] = [
      [{ email: 'anna@example.org' }, { subject: 'mail to anna@example.org' }, 'subject'],
      [{ patient: '4711' }, { subject: 'patient/4711' }, 'subject'],
      [{ patient: 7 }, { subject: 'patients/7' }, 'subject'],
      [{ patient: 7 }, { subject: '7' }, 'subject'],
      [{ patient: 7 }, { id: 'patient-7-read' }, 'id'],
      [{ patient: 7, query: { patientId: 7 } }, {}, 'data'],
      [{ diagnosis: 'HIV', note: 'tested for HIV.' }, {}, 'data'],
      [{ after: { name: 'Anna Quux' }, object: 'chart of Anna Quux' }, {}, 'data'],
    ]
    for (const [data, more, place] of cases)
      assert.throws(() => check(data, more), { code: 'bad-event', facts: { place } }, JSON.stringify(data))
  })

  it('lets equal texts pass that occur by chance', () => {
    const cases: [JsonObject, JsonObject?][] = [
      [{ patient: 4711 }],
      [{ patient: 12, items: 12, from: '10.0.0.12' }, { subject: 'order-12' }],
      [{ patient: 2026, due: '2026-03-01' }],
      [{ patient: 4711 }, { subject: '0b0e1c52-77aa-4711-9c1d-0123456789ab' }],
      [{ patient: 123456 }, { id: 'audit_outbox/123456/2026-12-12T12:00:00.123456Z' }],
      [{ smoker: 'yes', insured: 'yes' }],
    ]
    for (const [data, more] of cases) assert.equal(check(data, more).pointers.length, 1, JSON.stringify(data))
    const after = {
      id: 81234,
      doctor: 'Dr. Ada Quux',
      status: 'success',
      state: 'updated',
      role: 'patient',
      at: BASE.time,
    }
    const data = {
      patient: 4711,
      actor: after.doctor,
      outcome: 'success',
      object: 'prescription/81234',
      after,
    }
    assert.deepEqual(planFor({ ...BASE, data }, rules)?.pointers, ['/after', '/patient'])
  })

  it('finds the id of a person with a pseudonym in the attributes', () => {
    const cases = [
      ['MRN-4711', 'id', 'read-mrn-4711'],
      ['MRN-4711', 'type', 'read.mrn-4711'],
      ['MRN-4711', 'partitionkey', 'mrn-4711'],
      [4711004, 'id', 'read-4711004'],
      [4711004, 'id', `read-4711004-${BASE.time}`],
      [4711004, 'source', '/ward/4711004'],
      ['annaquux', 'source', '/ward/annaquux'],
      ['anna@example.org', 'source', '/ward/Anna%40example.org'],
    ] as const
    for (const [patient, place, text] of cases)
      assert.throws(
        () => planFor({ ...BASE, [place]: text, data: { patient } }, rules),
        { facts: { place } },
        text,
      )
  })

  it('takes no row number, UUID, time or fixed name for that id', () => {
    const cases = [
      [4711004, 'id', '4711004'],
      [4711004, 'id', `public.audit_outbox/4711004/${BASE.time}`],
      [4711004, 'id', 'audit_outbox/4711004/812/partial'],
      [4711004, 'id', 'audit_outbox/(1,7)/4711004'],
      [4711004, 'id', 'read-47110045'],
      [47110045, 'id', '47110045-77aa-4711-9c1d-0123456789ab'],
      ['AA-4711', 'id', '47110045-77aa-4711-9c1d-0123456789ab'],
      [123456, 'id', 'read-2026-12-12T12:00:00.123456Z'],
      [20261212, 'id', 'read-20261212-1'],
      ['admin', 'source', '//shop/admin'],
      ['hospital', 'source', '//hospital/ward'],
      ['exported', 'type', 'data.exported'],
    ] as const
    for (const [patient, place, text] of cases)
      assert.ok(planFor({ ...BASE, [place]: text, data: { patient } }, rules), text)
    const named = [{ ...rules[0]!, source: '//shop/checkout*' }]
    const planAt = (source: string) => planFor({ ...BASE, source, data: { patient: 'checkout' } }, named)
    assert.ok(planAt('//shop/checkout/eu'))
    assert.throws(() => planAt('//shop/checkout/checkout'), /appears in "source"/)
  })

  it('encrypts the copies in the data of a pseudonymous event, too', () => {
    const data = {
      patient: 12,
      actor: '12',
      object: 'chart/12',
      ward: 'B112',
      day: '2026-12-12',
      after: ['measles'],
      note: 'has measles',
    }
    assert.deepEqual(planFor({ ...BASE, subject: 'patient/12', data }, rules), {
      pointers: ['/after', '/patient', '/actor', '/object', '/note'],
      dataSubject: '12',
      pseudonym: true,
    })
    const byMail = { patient: 'anna@example.org', url: '/find?q=Anna%40example.org' }
    assert.deepEqual(planFor({ ...BASE, data: byMail }, rules)?.pointers, ['/patient', '/url'])
    assert.throws(
      () => planFor({ ...BASE, data: { actor: 'ada' } }, rules),
      /data.patient does not name the person/,
    )
  })
})
