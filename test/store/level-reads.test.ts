/** The verified reads of a store, against a model and against LevelDB's own reads of the same files. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { openLevel } from '../../node/store/records/level.ts'
import { checksum } from '../../node/store/records/leveldb/checksum.ts'
import { readManifest } from '../../node/store/records/leveldb/manifest.ts'
import { Random } from '../consensus/sim/random.ts'

const bytes = (text) => new Uint8Array(Buffer.from(text, 'latin1'))
const text = (found) => found && Buffer.from(found).toString('latin1')
const pairs = async (records) => (await Array.fromAsync(records)).map((pair) => pair.map(text))

describe('the reads of a store', function () {
  this.timeout(60_000)
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-reads-'))
  })
  afterEach(() => rm(dir, { recursive: true }))

  it('use the CRC-32C of RFC 3720', () => {
    const masked = (crc) => (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0
    assert.equal(checksum(bytes('x123456789'), 1, 10), masked(0xe3069283))
    assert.equal(checksum(new Uint8Array(32).fill(255), 0, 32), masked(0x62a8ab43))
  })

  it('agree with a model and with LevelDB, through flushes, compactions and restarts', async () => {
    const random = new Random(1)
    const below = (bound) => random.int(0, bound - 1)
    const anyKey = () =>
      Array.from({ length: 1 + below(5) }, () => '\0\x01AB\x7f\x80\xfe\xff'[below(8)]).join('')
    const model = new Map()
    const sorted = () => [...model].sort(([a], [b]) => (a < b ? -1 : 1))
    const open = () => openLevel(dir, { bufferBytes: 32_768 })
    let kv = await open()
    for (let round = 1; round <= 120; round++) {
      // Concurrent batches that share keys take effect in the order of the calls.
      const batches = Array.from({ length: 3 }, () =>
        Array.from({ length: 30 }, () => {
          const key = anyKey()
          const length = below(200) === 0 ? 40_000 : below(100)
          const value = below(4) === 0 ? undefined : `${round}\xff`.repeat(length).slice(0, length)
          if (value === undefined) model.delete(key)
          else model.set(key, value)
          return value === undefined ? { key: bytes(key) } : { key: bytes(key), value: bytes(value) }
        }),
      )
      await Promise.all(batches.map((batch) => kv.write(batch, false)))
      const keys = Array.from({ length: 40 }, anyKey)
      assert.deepEqual(
        (await kv.getMany(keys.map(bytes))).map(text),
        keys.map((key) => model.get(key)),
      )
      const [from, to] = [anyKey(), anyKey()].sort()
      const [reverse, limit] = [below(2) === 0, [1, 50, 5_000][below(3)]]
      const inside = sorted().filter(([key]) => key >= from && key < to)
      assert.deepEqual(
        await pairs(kv.range({ from: bytes(from), to: bytes(to), reverse, limit })),
        (reverse ? inside.reverse() : inside).slice(0, limit),
      )
      if (round % 50 === 0) await kv.compact({ from: bytes(from), to: bytes(to) })
      if (round === 30) await kv.reopen()
      if (round === 70) kv = await kv.close().then(open)
    }
    assert.deepEqual(await pairs(kv.range({ from: bytes(''), to: bytes('\xff'.repeat(6)) })), sorted())
    await kv.close()
    await assert.rejects(kv.get(bytes('A')), /is closed/)
    assert.ok(readManifest(dir).tables.some(({ level }) => level > 0))
    const level = new ClassicLevel(dir, { keyEncoding: 'view', valueEncoding: 'view' })
    assert.deepEqual(await pairs(level.iterator()), sorted())
    await level.close()
  })

  it('find every key in levels of several tables that LevelDB wrote alone', async () => {
    const level = new ClassicLevel(dir, {
      compression: false,
      writeBufferSize: 262_144,
      maxFileSize: 1 << 20,
    })
    const names = Array.from({ length: 3_000 }, (_, i) => `key ${(i * 7_919) % 3_000}`)
    for (const key of names) await level.put(key, key.repeat(150))
    await level.compactRange('a', 'z')
    await level.close()
    assert.ok((await readdir(dir)).filter((name) => name.endsWith('.ldb')).length > 2)
    const kv = await openLevel(dir)
    assert.deepEqual(
      (await kv.getMany(names.map(bytes))).map(text),
      names.map((key) => key.repeat(150)),
    )
    const keys = (await pairs(kv.range({ from: bytes('a'), to: bytes('z'), reverse: true }))).map(
      ([key]) => key,
    )
    assert.deepEqual(keys, names.toSorted().reverse())
    await kv.close()
  })
})
