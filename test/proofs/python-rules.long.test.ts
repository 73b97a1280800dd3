/** Python and `qat log` encrypt the same fields, and refuse the same events and rules. */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { planFor, readSealRules } from '../../node/client/seal-rules.ts'
import { QatError } from '../../src/errors.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'
import { PYTHON_PACKAGE, python, runPython } from './python.ts'

type Case = { readonly rules: Json; readonly event: JsonObject }

const EVENT = { id: 'e', source: '//ward', type: 'data.read', subject: 'chart', time: '2026-12-12T12:12:12Z' }
const RULE = { seal: ['data.before', 'data.email'], dataSubject: 'data.patient' }
const RULES: JsonObject[] = [
  RULE,
  { ...RULE, pseudonym: true },
  { ...RULE, seal: [...RULE.seal, '/patient'] },
]
const SEALED = { $sealed: { key: '0'.repeat(64), commitment: '0'.repeat(64), ciphertext: '' } }
const VALUES: Json[] = [
  ...[
    7,
    12,
    471,
    4711,
    47110,
    123456789,
    1.5,
    true,
    null,
    '',
    '4711',
    ' 4711 ',
    '٤٧١١',
    'P-4711',
    'a/b c',
    's',
    'id',
    '--',
  ],
  ...[
    'no',
    'yes',
    'HIV',
    'Müll',
    'success',
    'Zoë Öst',
    'a@b.org',
    '2026-01-31',
    '10.0.0.1',
    '😀😀😀',
    'a\nb',
  ],
  '0f8fad5b-d9cb-469f-a165-70867728950e',
]

/** Each value as each kind of secret, with each form of a copy in each place. */
function* copies(): Generator<Case> {
  for (const value of VALUES) {
    const text = String(value)
    const forms = ['patient/%', 'emails?id=%', 'row % of', 'x%x', '1%1', '12:%'].map((form) =>
      form.replace('%', text),
    )
    const secrets: JsonObject[] = [{ patient: value }, { email: [value] }, { before: { ward: value } }]
    for (const copy of new Set([value, text.toUpperCase(), encodeURIComponent(text), ...forms])) {
      const events = secrets.flatMap((secret) => placed(copy, { patient: 'Q-99', ...secret }))
      for (const rule of RULES) for (const event of events) yield { rules: [rule], event }
    }
  }
}

function placed(copy: Json, data: JsonObject): JsonObject[] {
  const text = String(copy)
  const fields: JsonObject[] = [
    ...['note', 'actor', 'object', 'patientId'].map((name) => ({ [name]: copy })),
    { [text]: 0 },
    { list: [{ [text]: 0 }] },
  ]
  return [
    ...['id', 'source', 'type', 'subject', 'ward'].map((name) => ({ ...EVENT, data, [name]: text })),
    { ...EVENT, data, commit: text, filledin: 'time commit' },
    ...fields.map((field) => ({ ...EVENT, data: { ...field, ...data } })),
  ]
}

/** Valid and invalid rules, with the spellings and shapes of data. */
function* spellings(): Generator<Case> {
  const names = [
    'email',
    'E_Mails',
    'workEmail',
    'ｅｍａｉｌ',
    'female',
    'Addresses',
    'a/b~',
    'Patient',
    'beforeTax',
  ]
  const shapes: Json[] = [
    ...names.flatMap((name): Json[] => [
      { [name]: 'secret' },
      { patient: 7, [name]: null },
      { patient: 7, [name]: SEALED },
      { patient: 7, user: [{ [name]: 'secret' }] },
      [{ patient: 7, [name]: 'secret' }],
    ]),
    ...[
      null,
      'text',
      { patient: SEALED },
      { patient: [7] },
      { patient: 7, patients: [8] },
      { patient: 'é'.repeat(513) },
    ],
  ]
  const paths = [
    'data',
    'data.user.email',
    '/user/0/email',
    '/user/0',
    'data.address',
    '/a~1b~0',
    '/~',
    'subject',
    '',
    7,
  ]
  const changes: JsonObject[] = [
    ...paths.map((path) => ({ seal: [path] })),
    ...['//WARD', '//w*d', '//other', null].map((source) => ({ source })),
    ...[{}, { seal: [] }, { seal: null }, { type: '*.read' }, { pseudonym: 1 }, { pseudonyms: true }],
  ]
  const lists = RULES.flatMap((rule) =>
    changes.flatMap((change) => [[{ ...rule, ...change }], [{ ...rule, ...change }, RULE]]),
  )
  for (const rules of [...lists, [], RULE, [{ dataSubject: '/patient', pseudonym: true }]])
    for (const subject of ['chart', `person:${'0'.repeat(32)}`])
      for (const data of shapes) yield { rules, event: { ...EVENT, subject, data } }
}

/** Lists about one person or several, and ids in attributes. */
function* people(): Generator<Case> {
  for (const pseudonym of [true, false]) {
    const rules = [{ seal: ['data.rows.result'], dataSubject: 'data.rows.patient', pseudonym }]
    for (const first of [7, null])
      for (const patient of [8, 7, '7', null, '', SEALED]) {
        const rows: Json = [{ patient: first, result: 'a' }, { patient }]
        yield { rules, event: { ...EVENT, data: { rows } } }
      }
  }
  const forms = ['%', 'read-%', '/ward/%', '//%/a', '/%', 'outbox/%/2026-12-12T12:00:00Z', 'outbox/7/%']
  const lists = RULES.flatMap((rule) => ['*', '/ward/annaquux*'].map((source) => [{ ...rule, source }]))
  for (const patient of ['MRN-4711', 4711004, 20261212, 'AnnaQuux', 'admin', 'Anna@example.org'])
    for (const text of forms.map((form) => form.replace('%', String(patient).toLowerCase())))
      for (const event of placed(text, { patient })) yield* lists.map((rules) => ({ rules, event }))
}

function answer({ rules, event }: Case): Json {
  try {
    const plan = planFor(event, readSealRules(rules))
    return plan ? [plan.dataSubject, plan.pseudonym === true, ...plan.pointers.toSorted()] : 'clear'
  } catch (error) {
    if (error instanceof QatError) return 'refused'
    throw error
  }
}

describe('the rules for encryption in Python', function () {
  this.timeout(240_000)
  const { path } = scratch()
  before(function () {
    if (!python) this.skip()
  })

  for (const generate of [copies, spellings, people]) {
    it(`agree with those of the command on ${generate.name}`, async () => {
      const cases = [...generate()]
      const expected = cases.map(answer)
      assert.ok(expected.includes('clear') && expected.includes('refused') && expected.some(Array.isArray))
      writeFileSync(path('cases.json'), JSON.stringify(cases))
      const found = JSON.parse(
        await runPython([`${PYTHON_PACKAGE}tests/proofs/plan_cases.py`, 'cases.json'], path()),
      )
      for (const [i, each] of cases.entries()) assert.deepEqual(found[i], expected[i], JSON.stringify(each))
    })
  }
})
