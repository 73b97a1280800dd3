import assert from 'node:assert/strict'
import { HashFilter } from '../../node/store/hash-filter.ts'
import { u64 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'

const keysOf = (from: number, to: number) =>
  Array.from({ length: to - from }, (_, i) => sha256(u64(from + i)))

describe('a filter of keys by hash', () => {
  /** With layers for 512, 1,024, 2,048 and 4,096 keys. */
  const filterOf = (keys: readonly Uint8Array[]) => {
    const filter = new HashFilter({ firstBytes: 1_024, lastBytes: 8_192 })
    for (const key of keys) filter.add(key)
    return filter
  }

  it('knows its keys and rules out nearly all others, also if they came in order', () => {
    const keys = keysOf(0, 7_680).sort(Buffer.compare)
    const filter = filterOf(keys)
    assert.ok(keys.every((key) => filter.mayHave(key)))
    const unsure = keysOf(10_000, 20_000).filter((key) => filter.mayHave(key)).length
    assert.ok(unsure < 100, `${unsure} of 10,000`)
  })

  it('forgets no key when it is overfull', () => {
    const keys = keysOf(0, 30_000)
    const filter = filterOf(keys)
    assert.ok(keys.every((key) => filter.mayHave(key)))
  })
})
