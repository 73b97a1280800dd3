/** The quick parser for ordinary texts must agree with the thorough one, which defines what is valid. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { FormatError } from '../src/errors.ts'
import { parseOrdinary, parseThoroughly } from '../src/json.ts'
import { JSON_DEPTH_MAX } from '../src/limits.ts'

const STRINGS = ['a', 'b', '', '0', '__proto__', ':', '{[', 'ü', '😀', '\ud800', '\n'].concat(
  String.raw`\u0061 \" \\ \\\" \n \ud800 \uD83D\uDE00 \\ud800 \uDC00 \x`.split(' '),
)
const SCALARS = 'null true 0 -0 1.10 1e3 12345678901234567890 1e999 -7 01'.split(' ')
const space = fc.constantFrom('', '', '', ' ', '\n')
const string = fc
  .oneof({ weight: 3, arbitrary: fc.constantFrom('a', 'b', 'c', 'd') }, fc.constantFrom(...STRINGS))
  .map((text) => `"${text}"`)
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.oneof(string, fc.constantFrom(...SCALARS)),
    fc.array(tie('value'), { maxLength: 3 }).map((items) => `[${items.join(',')}]`),
    fc
      .array(fc.tuple(string, space, fc.constant(':'), tie('value')), { maxLength: 3 })
      .map((members) => `{${members.map((member) => member.join('')).join(',')}}`),
  ),
}))
const edited = fc.tuple(value, fc.nat(), fc.constantFrom('', ...'"\\:,{}[]-1')).map(([text, at, insert]) => {
  return text.slice(0, at % text.length) + insert + text.slice((at % text.length) + 1)
})

function thoroughly(text: string) {
  try {
    return parseThoroughly(text)
  } catch (error) {
    if (error instanceof FormatError) return error.code
    throw error
  }
}

describe('the parser for ordinary JSON', () => {
  it('returns what the thorough parser returns, and nothing for a text that it rejects', () => {
    const seen = new Set<string>()
    const agrees = fc.property(fc.oneof(value, edited), (text) => {
      const [quick, expected] = [parseOrdinary(text), thoroughly(text)]
      seen.add(typeof expected === 'string' ? expected : quick ? 'quick' : 'unusual')
      if (quick) assert.deepEqual(quick, expected)
      else if (typeof expected !== 'string') assert.ok(expected.hasEscapedName || /\\ud/i.test(text))
    })
    fc.assert(agrees, { seed: 1, numRuns: 3_000 })
    const kinds = ['bad-field', 'bad-utf8', 'json-duplicate-key', 'json-syntax', 'quick', 'unusual']
    assert.deepEqual([...seen].sort(), kinds)
  })

  it('has the same limit of depth', () => {
    const nested = (depth: number) => '['.repeat(depth) + ']'.repeat(depth)
    assert.deepEqual(parseOrdinary(nested(JSON_DEPTH_MAX)), parseThoroughly(nested(JSON_DEPTH_MAX)))
    assert.equal(parseOrdinary(nested(JSON_DEPTH_MAX + 1)), undefined)
  })
})
