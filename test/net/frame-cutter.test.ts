/** Frames in a stream, against what libp2p writes and reads: nodes of the release before use that. */
import assert from 'node:assert/strict'
import { lpStream, streamPair } from '@libp2p/utils'
import fc from 'fast-check'
import { FrameCutter, frameHead } from '../../node/net/frame-cutter.ts'
import { FRAME_BYTES_MAX } from '../../node/net/frames.ts'
import { concat } from '../../src/bytes.ts'

const frameOf = (bytes: number) => Uint8Array.from({ length: bytes + 1 }, (_, i) => (i * 7 + bytes) % 256)
const written = (frame: Uint8Array) => concat(frameHead(frame[0]!, frame.length - 1), frame.subarray(1))

describe('frames in a stream', () => {
  it('are written as libp2p reads them', async () => {
    const [out, into] = await streamPair()
    const reader = lpStream(into)
    for (const frame of [0, 126, 127, 128, 16_382, 16_383, 70_000].map(frameOf)) {
      out.send(written(frame))
      assert.deepEqual(new Uint8Array((await reader.read()).subarray()), frame)
    }
  })

  it('are the same wherever the bytes are divided', () => {
    const sizes = fc.array(fc.oneof(fc.nat(300), fc.integer({ min: 16_380, max: 16_386 })), { maxLength: 6 })
    const steps = fc.array(fc.oneof(fc.integer({ min: 1, max: 3 }), fc.integer({ min: 100, max: 20_000 })), {
      minLength: 1,
    })
    fc.assert(
      fc.property(sizes, steps, (sizes, steps) => {
        const frames = sizes.map(frameOf)
        const bytes = concat(...frames.map(written))
        const cutter = new FrameCutter()
        const found: Uint8Array[] = []
        for (let at = 0, i = 0; at < bytes.length; at += steps[i++ % steps.length]!)
          found.push(...cutter.cut([bytes.subarray(at, at + steps[i % steps.length]!)])!)
        bytes.fill(0)
        assert.deepEqual(found, frames)
      }),
    )
  })

  it('may have the largest size, and no more', () => {
    const cut = (head: Uint8Array) => new FrameCutter().cut([head])
    assert.deepEqual(cut(frameHead(1, FRAME_BYTES_MAX - 1)), [])
    assert.equal(cut(frameHead(1, FRAME_BYTES_MAX)), undefined)
    assert.equal(cut(new Uint8Array(8).fill(0x80)), undefined)
    assert.deepEqual(cut(Uint8Array.of(0)), [new Uint8Array(0)])
  })

  it('have one spelling of their length', () => {
    assert.equal(new FrameCutter().cut([Uint8Array.of(0x81, 0, 7)]), undefined)
  })
})
