/** Compares the prediction of compactions with what LevelDB does, while a store grows into level 3. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { toBinary } from '../../node/store/base/coding.ts'
import { compactionInputs, TABLE_BYTES_MAX } from '../../node/store/records/leveldb/compaction-inputs.ts'
import { readManifest } from '../../node/store/records/leveldb/manifest.ts'
import { concat, u64 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { until } from '../support/cluster.ts'

const MIB = 2 ** 20
const FLUSHES = Number(process.env.QAT_FLUSHES ?? 40)
const VALUE = new Uint8Array(MIB / 16)
const VALUES_EACH = 112

describe('the predicted inputs of compactions', function () {
  this.timeout(600_000)
  let dir: string
  let level: ClassicLevel<Uint8Array, Uint8Array>
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-compactions-'))
    const sizes = { writeBufferSize: 32 * MIB, maxFileSize: TABLE_BYTES_MAX }
    level = new ClassicLevel(dir, {
      keyEncoding: 'view',
      valueEncoding: 'view',
      compression: false,
      ...sizes,
    })
    await level.open()
  })
  after(() => level.close().finally(() => rm(dir, { recursive: true })))

  /** LevelDB compacts until no level is full. */
  const isSettled = () => {
    const { tables } = readManifest(dir)
    const at = (number: number) => tables.filter((table) => table.level === number)
    const isFull = (number: number) =>
      at(number).reduce((sum, { bytes }) => sum + bytes, 0) >= 10 ** number * MIB
    return at(0).length < 4 && ![1, 2, 3].some(isFull)
  }

  it('include every table that LevelDB replaces after a flush', async () => {
    const replacedAt = [0, 0, 0, 0, 0]
    let [predictedTables, allTables] = [0, 0]
    for (let flush = 0; flush < FLUSHES; flush++) {
      // As in a store, some keys are hashes and some ascend.
      const keys = Array.from({ length: VALUES_EACH }, (_, i) => {
        const number = u64(flush * VALUES_EACH + i)
        return i % 4 === 0 ? concat(Uint8Array.of(66), number) : concat(Uint8Array.of(80), sha256(number))
      })
      await level.batch(keys.map((key) => ({ type: 'put', key, value: VALUE })))
      const sorted = keys.map(toBinary).sort()
      const before = readManifest(dir)
      const range = { smallest: sorted[0], largest: sorted.at(-1) }
      const predicted = compactionInputs(before, {
        bytes: VALUES_EACH * (VALUE.length + 80),
        tables: 1,
        keys: range,
      })
      await level.compactRange(new Uint8Array(0), new Uint8Array(0))
      await until(isSettled, 120_000)
      const left = new Set(readManifest(dir).tables.map(({ number }) => number))
      const replaced = before.tables.filter(({ number }) => !left.has(number))
      assert.deepEqual(
        replaced.filter((table) => !predicted.has(table)),
        [],
        `flush ${flush}`,
      )
      for (const table of replaced) replacedAt[table.level]++
      predictedTables += predicted.size
      allTables += before.tables.length
    }
    if (process.env.QAT_FLUSHES) console.log({ replacedAt, predictedTables, allTables })
    assert.ok(
      replacedAt.slice(0, 4).every((count) => count > 0),
      `tables replaced by level: ${replacedAt}`,
    )
    assert.ok(predictedTables < allTables / 2, 'the prediction leaves most tables out')
  })
})
