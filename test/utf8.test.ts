import assert from 'node:assert/strict'
import fc from 'fast-check'
import { utf8 } from '../src/bytes.ts'

describe('UTF-8', () => {
  it('is what TextEncoder writes, for short and long texts', () => {
    const unit = fc.oneof(
      { arbitrary: fc.constantFrom('\0', 'a', '\x7f'), weight: 40 },
      fc.constantFrom('\x80', '\xff', '\u0100', '\ud800', '😀'),
    )
    fc.assert(
      fc.property(fc.string({ unit, maxLength: 80, size: 'max' }), (text) => {
        assert.deepEqual(utf8(text), new TextEncoder().encode(text))
      }),
      { numRuns: 1_000 },
    )
  })
})
