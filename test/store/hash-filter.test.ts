/** The filter for keys by hash. If it took a recorded key for absent, the node would record an event twice. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { mock } from 'node:test'
import { ClassicLevel } from 'classic-level'
import { HashFilter } from '../../node/store/hash-filter.ts'
import { eventHashKey, leafKey, pendingKey } from '../../node/store/keys.ts'
import type { Kv, KvRange } from '../../node/store/kv.ts'
import { openLevel } from '../../node/store/level.ts'
import { u64 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { until } from '../support/cluster.ts'

/** Keys of leaves and of events in turn. */
const keyOf = (number: number) => (number % 2 === 0 ? leafKey : eventHashKey)(sha256(u64(number)))
const keysOf = (from: number, to: number) => Array.from({ length: to - from }, (_, i) => keyOf(from + i))

/** Reads these keys as a store does: in order. */
const pagesOf = (keys: readonly Uint8Array[]) =>
  async function* ({ from }: KvRange) {
    yield keys.filter((key) => key[0] === from[0]).sort(Buffer.compare)
  }

describe('the filter for keys by hash', () => {
  /** For 512, 1,024, 2,048 and 4,096 keys. */
  const small = () => new HashFilter({ firstBytes: 1_024, lastBytes: 8_192 })

  it('knows all keys of the store and all that were added, and rules out nearly all others', async () => {
    const filter = small()
    await filter.fill(pagesOf(keysOf(0, 5_000)))
    for (const key of keysOf(5_000, 7_680)) filter.add(key)
    assert.ok(keysOf(0, 7_680).every((key) => !filter.isAbsent(key)))
    const unsure = keysOf(10_000, 20_000).filter((key) => !filter.isAbsent(key)).length
    assert.ok(unsure < 100, `${unsure} of 10,000`)
  })

  it('forgets no key when it is overfull', async () => {
    const filter = small()
    await filter.fill(pagesOf([]))
    const keys = keysOf(0, 30_000)
    for (const key of keys) filter.add(key)
    assert.ok(keys.every((key) => !filter.isAbsent(key)))
  })

  it('rules out nothing until it has read the whole store', async () => {
    const filter = small()
    assert.equal(filter.isAbsent(keyOf(1)), false)
    const broken = async function* () {
      yield [keyOf(0)]
      throw new Error('damaged')
    }
    await assert.rejects(filter.fill(broken), /damaged/)
    assert.equal(filter.isAbsent(keyOf(1)), false)
    await filter.fill(pagesOf([keyOf(0)]))
    assert.equal(filter.isAbsent(keyOf(1)), true)
  })

  it('says nothing about other keys', async () => {
    const filter = small()
    await filter.fill(pagesOf([]))
    for (const key of [pendingKey(sha256(u64(0))), leafKey(u64(0))]) assert.equal(filter.isAbsent(key), false)
  })
})

describe('LevelDB with the filter', function () {
  this.timeout(60_000)
  /** Several pages of each kind. */
  const OLD = 10_000
  let dir: string
  let kv: Kv
  const put = (from: number, to: number) =>
    kv.write(
      keysOf(from, to).map((key, i) => ({ key, value: u64(from + i) })),
      false,
    )

  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-filter-'))
    kv = await openLevel(dir)
    await put(0, OLD)
    await kv.close()
    kv = await openLevel(dir, { withFilter: true })
  })
  afterEach(async () => {
    mock.restoreAll()
    await kv.close()
    await rm(dir, { recursive: true, force: true })
  })

  /** Resolves when the search for an absent key no longer reaches LevelDB. */
  async function filled(): Promise<void> {
    const { mock: reads } = mock.method(ClassicLevel.prototype, 'getSync')
    await until(async () => {
      reads.resetCalls()
      await kv.findFirst([keyOf(3 * OLD)])
      return reads.callCount() === 0
    })
    reads.restore()
  }

  /** Each way to read finds the keys below `end`, and no others. */
  async function assertHas(end: number): Promise<void> {
    // Present and absent keys in turn.
    const numbers = Array.from({ length: end }, (_, i) => [i, end + i]).flat()
    const keys = numbers.map(keyOf)
    const values = numbers.map((number) => (number < end ? Buffer.from(u64(number)) : undefined))
    const asBuffer = (value: Uint8Array | undefined) => value && Buffer.from(value)
    assert.deepEqual((await kv.getMany(keys)).map(asBuffer), values)
    assert.deepEqual(await kv.hasMany(keys), values.map(Boolean))
    assert.deepEqual((await Promise.all(keys.slice(-4).map(kv.get))).map(asBuffer), values.slice(-4))
    assert.equal((await kv.findFirst(keys.slice(-3)))?.[0], 1)
  }

  it('finds old keys and new ones, while it reads the store and after that', async () => {
    await Promise.all([assertHas(OLD), filled()])
    await put(OLD, OLD + 100)
    await assertHas(OLD + 100)
  })

  it('finds keys that were written while it read the store', async () => {
    await put(OLD, OLD + 100)
    await filled()
    await assertHas(OLD + 100)
  })

  it('reads the store again if that was reopened meanwhile', async () => {
    await kv.reopen()
    await filled()
    await assertHas(OLD)
  })

  it('asks LevelDB only for keys that it may have', async () => {
    await filled()
    const keys = keysOf(OLD - 10, OLD + 1_000)
    for (const name of ['getMany', 'hasMany'] as const) {
      const { mock: reads } = mock.method(ClassicLevel.prototype, name)
      await kv[name](keys)
      assert.deepEqual(reads.calls[0]?.arguments[0], keys.slice(0, 10))
    }
  })
})
