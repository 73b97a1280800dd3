import { deepEqual, doesNotMatch, equal, match, throws } from 'node:assert/strict'
import { parseYaml } from '../../node/platform/yaml-text.ts'
import { parseRecord } from '../../node/sources/common/json-record.ts'
import { eventOfRecord, readMapping } from '../../node/sources/common/mapping.ts'
import type { Json, JsonObject } from '../../src/json.ts'

const map = (fields: JsonObject, record: JsonObject) =>
  eventOfRecord(record, readMapping({ type: { text: 'app.test' }, ...fields }), '//app', 'fallback')
const take = (x: Json, record: JsonObject) => (map({ data: { x } }, record).event.data as JsonObject).x

describe('a mapping', () => {
  it('reads a path in the spellings of jq, JSONPath and JSON Pointer', () => {
    for (const path of [
      'a.0.b',
      'a[0].b',
      '.a[0].b',
      '$.a[0].b',
      "$['a'][0].b",
      '/a/0/b',
      'a[*].b',
      'a.b',
      'a[b=7].b',
    ])
      equal(take(path, { a: [{ b: 7 }] }), 7, path)
    equal(take('user.name', { user: { id: 1 }, 'user.name': 'ada' }), 'ada')
    equal(take('constructor', {}), undefined)
  })

  it('takes the first alternative with a value, and keeps different matches apart', () => {
    equal(take(['a', 'b', '{c}-{e}', '{c}/{d}'], { a: null, b: ' ', c: 0, d: false }), '0/false')
    const patients = { path: 'list.to', pattern: 'Patient/(\\d+)' }
    const list = [{ to: 'Device/1' }, { to: 'Patient/2' }, { to: 'Patient/2/_history/1' }]
    equal(take(patients, { list }), '2')
    deepEqual(take(patients, { list: [...list, { to: 'Patient/3' }] }), ['2', '3'])
    equal(take({ path: 'row', column: 2 }, { row: 'a,"b,\n""c""",d' }), 'b,\n"c"')
    equal(take({ path: 'a', values: { '*': 'other', ok: 'fine' } }, { a: 'OK' }), 'fine')
  })

  it('keeps every digit of a number', () => {
    equal(
      map({ id: 'n' }, parseRecord('{"n":12345678901234567891}') as JsonObject).event.id,
      '12345678901234567891',
    )
  })

  it('takes a padded text and a whole number with a point for the plain value', () => {
    const record = parseRecord('{"a":" 4711 ","b":4711.0}') as JsonObject
    deepEqual([take('a', record), take('b', record), take('{b}', record)], ['4711', 4711, '4711'])
  })

  it('lets no missing or untranslated outcome pass for a success', () => {
    const outcome = { path: 'a', values: { none: null } }
    const found = [{}, { a: 'other' }, { a: 'none' }].map((record) => map({ outcome }, record).event.data)
    deepEqual(found, [{ outcome: 'unknown' }, { outcome: 'unknown' }, {}])
  })

  it('reads times as programs write them', () => {
    const unix = [1767225600.5, 1767225600500, 1767225600500000, '1767225600500000000']
    for (const at of [
      ...unix,
      '2026-01-01 00:00:00.500 UTC',
      '2026-01-01 01:00:00,5+01',
      '2026-01-01T01:00:00.5+0100',
    ])
      equal(Date.parse(String(map({ time: 'at' }, { at }).event.time)), 1767225600500, String(at))
    equal(map({ time: '{at} UTC' }, { at: '2026-01-01 00:00' }).event.time, '2026-01-01T00:00:00Z')
  })

  it('leaves out a field that does not fit, and says why without its value', () => {
    const cases: [string, Json, Json, RegExp][] = [
      ['time', 'a', '1987-01-01 10:00', /no zone/],
      ['time', 'a', '01/02/1987 10:00Z', /year first/],
      ['time', 'a', 19870101, /year first/],
      ['actor', 'a', { born: 1987 }, /an object or a list/],
      ['actor', 'A', 1987, /no value there/],
      ['id', 'a', '1987\u0000', /control character/],
      ['outcome', { path: 'a', values: { ok: 'success' } }, 1987, /does not list/],
    ]
    for (const [name, setting, a, why] of cases) {
      const { event, fault } = map({ [name]: setting }, { a })
      equal(event.unmapped, name)
      match(fault!.message, why)
      doesNotMatch(JSON.stringify(event) + fault!.message, /1987/)
    }
    for (const text of ['{"1987":1,"1987":2}', '{"a":1987e999}', '{"a":"1987"'])
      throws(() => parseRecord(text), /: The record (?!.*1987)/)
  })

  it('makes no event without a type, by which rules choose', () => {
    throws(() => map({ type: 'data.read' }, {}), /Write a constant as/)
    throws(() => map({ type: 'a' }, { a: 'dev.quantum-audit-trail.log.rewritten.v1' }), /reserved/)
    throws(
      () => eventOfRecord({ a: 'print' }, readMapping({ action: 'a' }), '//app', '1'),
      /must be one of read/,
    )
  })

  it('names the mistake in a setting', () => {
    const mistakes = {
      'acter: a': /Did you mean "actor"/,
      'actor: {user}': /"mapping.actor" must be a path, a template in quotes/,
      'actor:': /"mapping.actor" must be a path/,
      'actor: “user”': /is not a path/,
      'actor: $..user': /is not a path/,
      'actor: a[?(@.b==1)].c': /is not a path/,
      'actor: "{{user}}"': /single braces/,
      'actor: [a, {path: b, pattern: "("}]': /"mapping.actor\[1\]": Invalid regular expression/,
      'actor: {path: a, needs: b}': /earlier field/,
      'patient: a': /"mapping.data"/,
      'data: {sha256: a}': /another name/,
    }
    for (const [line, why] of Object.entries(mistakes))
      throws(() => readMapping(parseYaml(`type: t\n${line}`).value), why)
  })
})
