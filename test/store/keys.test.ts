import assert from 'node:assert/strict'
import { sha256 } from '@noble/hashes/sha2.js'
import fc from 'fast-check'
import { eventKey, indexKey } from '../../node/store/records/keys.ts'
import { concat, u64, utf8 } from '../../src/bytes.ts'

describe('keys of the large indexes', () => {
  it('have the hash of the UTF-8 of any text, as in stores of earlier releases', () => {
    const agrees = fc.property(fc.string({ unit: 'binary' }), fc.maxSafeNat(), (text, index) => {
      const hash = sha256(utf8(text))
      assert.deepEqual(eventKey(text), concat(utf8('E'), hash))
      assert.deepEqual(indexKey('subject', text, index), concat(utf8('J'), hash.subarray(0, 16), u64(index)))
    })
    fc.assert(agrees, { seed: 1 })
  })
})
