/** The CSV that the dashboard saves. */
import assert from 'node:assert/strict'
import { activitiesOf } from '../../node/features/counts/rows.ts'
import { csvOf } from '../../node/web/dashboard/search/csv.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'

const entry = (payloadType: string, payload: string) => ({
  ...{ id: 'f00d', index: 7, status: 'final', recorded: '2026-01-31T12:00:00.000Z', submitter: 'shop' },
  entry: { payloadType, payload: Buffer.from(payload).toString('base64') },
})
const order = (subject: string, data?: unknown) =>
  JSON.stringify({ id: `id-${subject}`, source: '//shop', type: 'shop.order', subject, data })
const batch = (...events: string[]) => entry(PAYLOAD_TYPES.batch, `[${events.join(',')}]`)

/** The rows as objects, by the names in the header. */
function rowsOf(entries: object[], isFound = () => true) {
  const events = entries.flatMap((view) =>
    activitiesOf(view).map((each, position) => ({ ...each, view, position })),
  )
  const rows: string[][] = [[]]
  for (const [, text, end] of csvOf(events.filter(isFound)).matchAll(/"((?:[^"]|"")*)"(,|\r\n)/g)) {
    rows.at(-1)!.push(text!.replaceAll('""', '"'))
    if (end !== ',') rows.push([])
  }
  const [names, ...others] = rows.slice(0, -1)
  return others.map((row) => Object.fromEntries(row.map((text, i) => [names![i], text])))
}

describe("the dashboard's CSV", () => {
  const exact = '{"id":"a","source":"//shop","type":"shop.refund","subject":"Größe","data":{"price":1.10}}'

  it('has a row for each event of a batch, with its own JSON', () => {
    const rows = rowsOf([batch(order('order-0'), exact), entry(PAYLOAD_TYPES.event, order('order-2'))])
    assert.deepEqual(
      rows.map(({ index, type, subject, event_id, payload }) => [index, type, subject, event_id, payload]),
      [
        ['7', 'shop.order', 'order-0', 'id-order-0', order('order-0')],
        ['7', 'shop.refund', 'Größe', 'a', exact],
        ['7', 'shop.order', 'order-2', 'id-order-2', order('order-2')],
      ],
    )
  })

  it('leaves out the events of a batch that the search excludes', () => {
    const rows = rowsOf([batch(order('order-0'), exact, order('other'))], ({ position }) => position === 2)
    assert.deepEqual(
      rows.map(({ subject, payload }) => [subject, payload]),
      [['other', order('other')]],
    )
  })

  it('has one row for an in-toto statement', () => {
    const subject = ['a', 'b'].map((name) => ({ name, digest: { sha256: name.repeat(64) } }))
    const predicateType = 'https://slsa.dev/provenance/v1'
    const statement = JSON.stringify({ _type: 'https://in-toto.io/Statement/v1', subject, predicateType })
    const [row, ...others] = rowsOf([entry(PAYLOAD_TYPES.inToto, statement)])
    assert.deepEqual([row.type, row.payload, others], [predicateType, statement, []])
  })

  it('says who did what, and how it ended', () => {
    const event = { id: '1', source: '//cd', type: 'deploy.failed', subject: 'web', data: { actor: '=dana' } }
    const [{ actor, action, outcome, phase }] = rowsOf([entry(PAYLOAD_TYPES.event, JSON.stringify(event))])
    assert.deepEqual([actor, action, outcome, phase], ["'=dana", 'failed to deploy', 'failure', 'deploy'])
  })

  it('begins with a byte order mark', () => {
    assert.ok(csvOf([]).startsWith('\ufeff"index",'))
  })

  it('keeps text from being run or converted', () => {
    const marked = [
      '=1+1',
      ' +1',
      '-1',
      '@a',
      '\t=1',
      '＝1',
      '007',
      '1.10',
      '1e5',
      '3-4',
      '12345678901234567',
      ...[
        '12e4567',
        'DEC-12',
        '1-Mar',
        'Sept2',
        '10 PM',
        '$5',
        '5 €',
        '(5)',
        'true',
        '#N/A',
        '2026-01-31T12:00:00',
      ],
    ]
    const unchanged = [
      '42',
      'app@1.10',
      'say "a", b',
      'a;b',
      'may',
      'OPS-12',
      '12e456f',
      '2026-01-31T12:00:00.000Z',
    ]
    const rows = rowsOf([batch(...[...marked, ...unchanged, 'a;=1+1'].map((subject) => order(subject)))])
    assert.deepEqual(
      rows.map(({ subject }) => subject),
      [...marked.map((text) => `'${text}`), ...unchanged, "a;'=1+1"],
    )
    assert.doesNotMatch(rows.at(-1)!.payload, /;=/)
    assert.equal(JSON.parse(rows.at(-1)!.payload).subject, 'a;=1+1')
  })

  it('truncates a payload that no cell of Excel can hold, and says so', () => {
    const [{ payload }] = rowsOf([entry(PAYLOAD_TYPES.event, order('large', 'x'.repeat(40_000)))])
    assert.equal(payload.length, 32_767)
    assert.match(payload, /truncated: save as JSON lines/)
  })
})
