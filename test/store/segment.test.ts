/** The segment format: what is written can be read by ranges, and no changed byte goes unnoticed. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openBlobStore } from '../../node/blob/open.ts'
import { leafHashesAt, type Segment, SegmentWriter } from '../../node/store/blocks/archive/segment.ts'
import { chainOf, listSegments, segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import { SegmentReader } from '../../node/store/blocks/archive/segment-reader.ts'
import { toHex } from '../../src/bytes.ts'
import { type Block, decodeBlock } from '../../src/ledger/block.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { makeChain } from './fixture.ts'

describe('a segment', () => {
  let blocks: Block[]
  let segment: Segment
  before(async () => {
    const chain = await makeChain(2)
    const [whole, { leaves, leafHashes }] = chain.blocks.map(({ block }) => block)
    const holes = new Map([[0, { hash: leafHashes[0], names: [], prunedAt: 5, decision: 6 }]])
    const pruned = encodeLeaves({ leaves: leaves.with(0, new Uint8Array(0)), holes })
    blocks = [chain.genesis.block, whole, decodeBlock(pruned, true)]
    const writer = new SegmentWriter(chain.genesis.block.id)
    for (const block of blocks) writer.addBlock(block)
    writer.addCertificate(whole.seal.firstIndex + 3, 'a note')
    segment = writer.finish()
  })

  it('is listed in a directory, and read by block, by leaf and by certificate', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-segment-'))
    try {
      const archive = await openBlobStore(dir)
      await archive.write(segmentPath(segment.head.name), segment.bytes)
      await archive.write('segments/notes.txt', segment.bytes)
      const [name, ...others] = await listSegments(archive)
      assert.deepEqual([name.first, name.last, name.tombstones, others], [0, 2, 1, []])
      const reader = await SegmentReader.open(archive, name, 30)
      assert.deepEqual(
        (await reader.blocks()).map(toHex),
        blocks.map(({ bytes }) => toHex(bytes)),
      )
      for (const [height, { bytes, leaves, leafHashes }] of blocks.entries()) {
        const pieces = await Promise.all(leaves.map((_, place) => reader.piece(height, place)))
        assert.equal(pieces.map(toHex).join(''), toHex(bytes))
        assert.deepEqual(leafHashesAt(reader.blockAt(height)).map(toHex), leafHashes.map(toHex))
      }
      assert.deepEqual(await reader.certificates(), [{ size: blocks[2].seal.firstIndex, note: 'a note' }])
      await assert.rejects(SegmentReader.open(archive, { ...name, last: 3 }), { code: 'segment-missing' })
    } finally {
      await rm(dir, { recursive: true })
    }
  })

  it('is refused with a changed byte, or if it is cut off', async () => {
    const { head, bytes } = segment
    const readAll = async (stored) => {
      const archive = { name: 'memory', readRange: async (_, start, end) => stored.subarray(start, end) }
      const reader = await SegmentReader.open(archive, head.name)
      await reader.certificates()
      for (const { height, leaves } of head.blocks)
        for (let place = 0; place < leaves; place++) await reader.piece(height, place)
    }
    await readAll(bytes)
    const places = Array.from({ length: head.headBytes }, (_, at) => at)
    for (const { start, end } of [...head.blocks, ...head.certificates]) places.push(start + 1, end - 1)
    for (const at of places) {
      const changed = Uint8Array.from(bytes)
      changed[at] ^= 1
      await assert.rejects(readAll(changed), { code: 'segment-corrupt' }, `byte ${at}`)
    }
    for (const length of [0, 10, head.headBytes, bytes.length - 1])
      await assert.rejects(readAll(bytes.subarray(0, length)), { code: 'segment-corrupt' })
  })

  it('forms a chain with others, up to the first gap', () => {
    const name = (first, last, tombstones = 0) => ({ first, last, tombstones, hash: '' })
    const names = [name(5, 9), name(0, 4), name(0, 4, 2), name(3, 6), name(8, 12), name(14, 20)]
    assert.deepEqual(chainOf(names), [name(0, 4, 2), name(5, 9), name(8, 12)])
    assert.deepEqual(chainOf(names, 15), [name(14, 20)])
    assert.deepEqual(chainOf(names, 13), [])
  })
})
