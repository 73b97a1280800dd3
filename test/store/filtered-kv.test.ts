/** The filter over a real LevelDB. If it took a recorded key for absent, the node would record an event twice. */
import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkedKv } from '../../node/store/checked-kv.ts'
import { type FilteredKv, filteredKv } from '../../node/store/filtered-kv.ts'
import { blockKey, eventHashKey, leafKey, pendingKey } from '../../node/store/keys.ts'
import type { Kv } from '../../node/store/kv.ts'
import { openLevel } from '../../node/store/level.ts'
import { fromU64, u64, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'

/** Keys of leaves and of events in turn. */
const keyOf = (number: number) => (number % 2 === 0 ? leafKey : eventHashKey)(sha256(u64(number)))
const keysOf = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => keyOf(from + i))

describe('a store with a filter', function () {
  this.timeout(60_000)
  const PAGE = 1_000
  /** Several pages of each kind. */
  const OLD = 5_000
  let dir: string
  let level: Kv
  let kv: FilteredKv
  const put = (into: Kv, from: number, to: number) =>
    checkedKv(into).write(
      keysOf(from, to).map((key, i) => ({ key, value: u64(from + i) })),
      false,
    )

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-filter-'))
    level = await openLevel(dir)
    await put(level, 0, OLD)
    kv = filteredKv(level, PAGE)
  })
  afterEach(async () => {
    await kv.close()
    await rm(dir, { recursive: true, force: true })
  })

  /** Each way to read finds the keys below `end`, and no others. */
  async function assertHas(end: number): Promise<void> {
    const checked = checkedKv(kv)
    const numbers = Array.from({ length: end }, (_, i) => [i, 2 * OLD + i]).flat()
    const keys = numbers.map(keyOf)
    const assertFinds = (values: readonly (Uint8Array | undefined)[]) => {
      assert.equal(values.length, keys.length)
      for (const [i, value] of values.entries())
        assert.equal(value && fromU64(value), i % 2 === 0 ? numbers[i] : undefined)
    }
    assertFinds(await checked.getMany(keys))
    assertFinds(await Promise.all(keys.map(checked.get)))
    assert.ok((await checked.hasMany(keys)).every((has, i) => has === (i % 2 === 0)))
    assert.equal((await checked.findFirst(keys.slice(-3)))?.[0], 1)
  }

  it('finds the keys from before, while and after the filter was filled', async () => {
    await assertHas(OLD)
    const filling = kv.fill()
    for (let end = OLD; end < OLD + 100; end += 5) await put(kv, end, end + 5)
    await filling
    await put(kv, OLD + 100, OLD + 200)
    await assertHas(OLD + 200)
  })

  it('asks the disk only for keys that it may have, and for keys of other kinds', async () => {
    await kv.fill()
    const wanted = [...keysOf(OLD - 10, OLD), pendingKey(sha256(u64(0)))]
    for (const name of ['getMany', 'hasMany', 'findFirst'] as const) {
      let asked: unknown
      level[name] = async (keys): Promise<never> => {
        asked = keys
        return [] as never
      }
      await kv[name]([...keysOf(OLD, OLD + 1_000), ...wanted])
      assert.deepEqual(asked, wanted)
    }
    level.get = () => assert.fail('the disk was asked')
    assert.equal(await kv.get(keyOf(OLD)), undefined)
  })

  it('does not take a reopened store for one that has no more keys', async () => {
    const range = level.range
    level.range = async function* (wanted) {
      for await (const record of range(wanted)) {
        yield record
        level.range = range
        await level.reopen()
      }
    }
    await assert.rejects(kv.fill(), { code: 'store-failed' })
    await assertHas(OLD)
    await kv.fill()
    await assertHas(OLD)
  })

  it('keeps no old bytes on the disk that are compacted while it is filled', async () => {
    const [key, secret] = [blockKey(1), utf8('the content of an entry')]
    await kv.write([{ key, value: secret }], true)
    // Writes it to a table.
    await kv.reopen()
    const range = level.range
    let pruning: Promise<void> | undefined
    level.range = async function* (wanted) {
      for await (const record of range(wanted)) {
        if (!pruning) {
          await kv.write([{ key, value: utf8('a hole') }], true)
          pruning = kv.compact!({ from: key, to: blockKey(2) })
          // Time for a compaction that does not wait.
          await Promise.race([pruning, sleep(200)])
        }
        yield record
      }
    }
    await kv.fill()
    await pruning
    for (const name of await readdir(dir)) {
      assert.ok(!(await readFile(join(dir, name))).includes(Buffer.from(secret)), name)
    }
  })

  const FLIPS = [
    { what: 'moves a key out of its range', byte: 0, bit: 2 },
    { what: 'moves a key past half of the others', byte: 1, bit: 128 },
  ]
  for (const { what, byte, bit } of FLIPS) {
    it(`reports a flipped bit that ${what}, and still finds the other keys`, async () => {
      await level.compact!({ from: utf8('A'), to: utf8('Z') })
      await level.close()
      const table = join(dir, (await readdir(dir)).find((name) => name.endsWith('.ldb'))!)
      const bytes = await readFile(table)
      const keys = keysOf(0, OLD).sort(Buffer.compare)
      // LevelDB stores only some keys whole.
      const at = keys
        .slice(100, 200)
        .map((key) => bytes.indexOf(key))
        .find((found) => found >= 0)!
      bytes[at + byte]! ^= bit
      await writeFile(table, bytes)
      kv = filteredKv(await openLevel(dir), PAGE)
      await assert.rejects(kv.fill(), { code: 'store-damaged' })
      const lost = (await kv.getMany(keys)).filter((value) => !value).length
      assert.ok(lost < 100, `${lost} keys are lost, more than one block of the table has`)
    })
  }
})
