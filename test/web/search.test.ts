/** The search field of the dashboard. */
import assert from 'node:assert/strict'
import { wordAt } from '../../node/web/dashboard/search/completion.ts'
import { parseSearch, replaced, searchFor } from '../../node/web/dashboard/search/search.ts'

describe('the search field', () => {
  const now = Date.parse('2026-02-01T00:00:00Z')
  const cases: [string, object][] = [
    ['', {}],
    ['source:https://ci.example/run/1 type:build', { source: 'https://ci.example/run/1', type: 'build' }],
    ['subject:"web app" CVE-2026', { subject: 'web app', text: ['CVE-2026'] }],
    ['"two words" other', { text: ['two words', 'other'] }],
    ['https://ci.example/run/1', { text: ['https://ci.example/run/1'] }],
    [
      'since:2h until:2026-01-31',
      { from: '2026-01-31T22:00:00.000Z', to: new Date('2026-01-31T23:59:59.999').toISOString() },
    ],
    [searchFor('subject', 'Release "Q4" \\ x'), { subject: 'Release "Q4" \\ x' }],
    [
      'actor:dana outcome:failure outcome:cancelled',
      { namedActor: 'dana', outcome: ['failure', 'cancelled'] },
    ],
    ['phase:"" time:recorded findings:critical', { phase: '', time: 'recorded', openCritical: true }],
    ['subject:"web *"', { subject: 'web *' }],
    [searchFor('subject', 'a*'), { subject: ['a*'] }],
    ['since:today', { from: new Date(new Date(now).setHours(0, 0, 0, 0)).toISOString() }],
    ['submitter:ci type:', { submitter: 'ci', text: ['type:'] }],
  ]
  for (const [text, expected] of cases) {
    it(`reads ${text === '' ? 'nothing' : text}`, () =>
      assert.deepEqual(parseSearch(text, now), { time: 'happened', ...expected }))
  }
  const words: [string, unknown][] = [
    ['|', undefined],
    ['type:build |', undefined],
    ['subject:"web app"|', undefined],
    ['CVE ty|', { from: 4, to: 6, filter: undefined, typed: 'ty' }],
    ['type:| web', { from: 0, to: 5, filter: 'type', typed: '' }],
    ['web type:bu|ild x', { from: 4, to: 14, filter: 'type', typed: 'bu' }],
    ['a "b c" source:"my c|i" x', { from: 8, to: 22, filter: 'source', typed: 'my c' }],
    ['https://ci.ex|', { from: 0, to: 13, filter: 'https', typed: '//ci.ex' }],
  ]
  for (const [text, expected] of words) {
    it(`completes ${text}`, () => {
      const caret = text.indexOf('|')
      assert.deepEqual(wordAt(text.replace('|', ''), caret), expected)
    })
  }
  it('completes a value with quotes of its own', () => {
    const text = searchFor('subject', 'the "new" app').slice(0, -3)
    const expected = { from: 0, to: text.length, filter: 'subject', typed: 'the "new" a' }
    assert.deepEqual(wordAt(text, text.length), expected)
  })
  it('says what it cannot read', () => {
    assert.match(parseSearch('since:soon', now), /"soon" is not a time/)
    assert.match(parseSearch('time:later', now), /happened or recorded/)
    assert.match(parseSearch('type:a* type:b', now), /one pattern/)
    assert.match(parseSearch('findings:critical openssl', now), /not with free text/)
  })
  it('replaces a filter, and keeps the rest as it was typed', () => {
    assert.equal(
      replaced('actor:a "two  words" actor:"b c" since:2h', ['actor'], 'actor:d'),
      '"two  words" since:2h actor:d',
    )
  })
})
