/** What LevelDB's files still hold after a compaction. Retention depends on it. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { openLevel } from '../../node/store/records/level.ts'
import { utf8 } from '../../src/bytes.ts'

describe('a compaction', () => {
  it('removes replaced and deleted values from all files, also those of the first memory table', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-compact-'))
    const kv = await openLevel(dir)
    try {
      const [replaced, deleted] = [utf8('b1'), utf8('b2')]
      await kv.write(
        [replaced, deleted].map((key) => ({ key, value: utf8('old content') })),
        true,
      )
      await kv.write([{ key: replaced, value: utf8('hole') }, { key: deleted }], true)
      await kv.compact!({ from: utf8('b1'), to: utf8('b3') })
      for (const name of await readdir(dir))
        assert.ok(!(await readFile(join(dir, name))).includes('old content'), name)
      const left = await Array.fromAsync(kv.range({ from: utf8('a'), to: utf8('z') }))
      assert.deepEqual(
        left.map((pair) => pair.map((bytes) => Buffer.from(bytes).toString())),
        [['b1', 'hole']],
      )
    } finally {
      await kv.close()
      await rm(dir, { recursive: true })
    }
  })

  it('does not hold up writes, however long it takes', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-compact-'))
    const kv = await openLevel(dir, { bufferBytes: 65_536 })
    const { compactRange } = ClassicLevel.prototype
    let [begin, end] = [() => {}, () => {}]
    const begun = new Promise<void>((resolve) => {
      begin = resolve
    })
    const mayEnd = new Promise<void>((resolve) => {
      end = resolve
    })
    // An empty range is a flush.
    ClassicLevel.prototype.compactRange = async function (from, to) {
      await compactRange.call(this, from, to)
      if (from.length === 0) return
      begin()
      await mayEnd
    }
    try {
      const compacted = kv.compact!({ from: utf8('a'), to: utf8('b') })
      await begun
      const value = new Uint8Array(65_536)
      for (let i = 0; i < 10; i++) await kv.write([{ key: utf8(`c${i}`), value }], false)
      end()
      await compacted
      assert.equal((await Array.fromAsync(kv.range({ from: utf8('a'), to: utf8('z') }))).length, 10)
    } finally {
      ClassicLevel.prototype.compactRange = compactRange
      await kv.close()
      await rm(dir, { recursive: true })
    }
  }).timeout(30_000)
})
