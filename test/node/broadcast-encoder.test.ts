import assert from 'node:assert/strict'
import { encodeMessage } from '../../consensus/wire.ts'
import { broadcastEncoder } from '../../node/ledger/wire/broadcast-encoder.ts'

const hashOf = (byte: number) => byte.toString(16).padStart(2, '0').repeat(32)
const prev = { height: 1, term: 1, hash: hashOf(1) }
const block = { height: 2, term: 1, hash: hashOf(2), prev: prev.hash, body: Uint8Array.of(7) }
const append = (changes = {}) => ({ kind: 'append', term: 1, prev, blocks: [block], ...changes })

describe('the encoder of broadcasts', () => {
  it('encodes the appends of one block to all followers once', () => {
    const encode = broadcastEncoder()
    assert.equal(encode(append()), encode(append()))
  })

  it('returns the right bytes for each message, whichever came before', () => {
    const messages = [
      append(),
      append({ term: 2 }),
      append({ blocks: [] }),
      append({ blocks: [], prev: { height: 2, term: 1, hash: block.hash } }),
      append({ blocks: [{ ...block, body: Uint8Array.of(8) }] }),
      { kind: 'locked', term: 1, height: 2, hash: hashOf(2) },
      { kind: 'locked', term: 1, height: 3, hash: hashOf(3) },
    ]
    const encode = broadcastEncoder()
    for (const first of messages) {
      for (const second of messages) {
        assert.deepEqual([encode(first), encode(second)], [encodeMessage(first), encodeMessage(second)])
      }
    }
  })
})
