/** Blocks in files: beside a plain Kv as its twin, through a crash at every step, and with files that are damaged. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import fc from 'fast-check'
import { BlockFiles } from '../../node/store/blocks/block-files.ts'
import { FILED_BYTES_MIN, FiledKv } from '../../node/store/blocks/filed-kv.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { blockKey, META } from '../../node/store/records/keys.ts'
import type { Kv, KvWrite } from '../../node/store/records/kv.ts'
import { toHex, u64, utf8 } from '../../src/bytes.ts'
import { decodeLeaves, encodeLeaves, type Hole } from '../../src/ledger/hole.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { refused } from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { blockFilesOf } from './fixture.ts'

const HOLE: Hole = { hash: new Uint8Array(32), names: [new Uint8Array(32)], prunedAt: 1, decision: 2 }
const EVERYTHING = { from: utf8('A'), to: utf8('[') }
const SHARD_FILES = 2
const damaged = refused('store-damaged')

/** A block with leaves of these lengths. 0 is a hole. */
function blockOf(lengths: readonly number[], fill: number): Uint8Array {
  const leaves = lengths.map((length, place) => new Uint8Array(length).fill(fill + place))
  const holes = new Map(lengths.flatMap((length, place) => (length === 0 ? [[place, HOLE] as const] : [])))
  return encodeLeaves({ leaves, holes })
}

const large = (height: number, fill = height): KvWrite => ({
  key: blockKey(height),
  value: blockOf([40_000, 0, 40_000, 100], fill),
})
const small = (height: number): KvWrite => ({ key: blockKey(height), value: blockOf([0, 100], height) })
const gone = (height: number): KvWrite => ({ key: blockKey(height) })

const short = (value: Uint8Array | undefined) => value && `${value.length} bytes, ${crc32(value)}`

async function contentOf(kv: Kv, reverse = false): Promise<string[]> {
  const found = []
  for await (const [key, value] of kv.range({ ...EVERYTHING, reverse }))
    found.push(`${toHex(key)} ${short(value)}`)
  return found
}

/** Lets `around` run each call of these methods. */
function intercept<T extends object>(
  target: T,
  methods: readonly (keyof T & string)[],
  around: (method: string, call: () => Promise<unknown>, given: unknown[]) => Promise<unknown>,
): T {
  return new Proxy(target, {
    get(_, name: keyof T & string) {
      const found = target[name]
      if (typeof found !== 'function') return found
      if (!methods.includes(name)) return found.bind(target)
      return (...given: unknown[]) => around(name, () => found.apply(target, given), given)
    },
  })
}

describe('a Kv with large blocks in files', function () {
  this.timeout(120_000)
  let root: string
  let dir: string
  before(async () => {
    root = await mkdtemp(join(tmpdir(), 'qat-filed-'))
  })
  const newFolder = async () => {
    dir = await mkdtemp(join(root, 'store-'))
  }
  beforeEach(newFolder)
  after(() => rm(root, { recursive: true }))

  async function start(below: Kv, files = new BlockFiles(dir, SHARD_FILES)): Promise<Kv> {
    const filed = new FiledKv(below, files)
    await filed.removeOrphans()
    return checkedKv(filed)
  }

  /** The same records, and one file for each large block. */
  async function mustEqual(kv: Kv, twin: Kv, message?: string): Promise<void> {
    deepEqual(await contentOf(kv), await contentOf(twin), message)
    let count = 0
    for await (const [, value] of twin.range(EVERYTHING)) if (value.length + 4 >= FILED_BYTES_MIN) count++
    equal((await blockFilesOf(dir)).length, count, message)
  }

  it('answers like a plain Kv, whatever is written', async () => {
    const heights = [1, 2, 3, 4]
    const lengths = fc.array(fc.constantFrom(0, 1, 10_000, 32_659, 32_660, 65_535), { maxLength: 4 })
    const write = fc.oneof(
      fc.constantFrom(...heights).map(gone),
      fc.nat().map((n) => ({ key: META.logEnd, value: u64(n) })),
      {
        weight: 4,
        arbitrary: fc
          .tuple(fc.constantFrom(...heights), lengths, fc.nat(200))
          .map(([height, some, fill]) => ({ key: blockKey(height), value: blockOf([...some, 100], fill) })),
      },
    )
    const steps = fc.array(fc.tuple(fc.array(write, { maxLength: 4 }), fc.boolean()), { maxLength: 6 })
    const property = fc.asyncProperty(steps, async (all) => {
      await newFolder()
      const [below, twin] = [memoryKv(), checkedKv(memoryKv())]
      let kv = await start(below)
      for (const [batch, restart] of all) {
        await Promise.all([kv.write(batch, true), twin.write(batch, true)])
        await mustEqual(kv, twin)
        if (restart) kv = await start(below)
      }
      deepEqual(await contentOf(kv, true), await contentOf(twin, true))
      ok([...below.map.values()].every(({ length }) => length < FILED_BYTES_MIN))
      const keys = heights.map(blockKey)
      deepEqual((await kv.getMany(keys)).map(short), (await twin.getMany(keys)).map(short))
      deepEqual(await kv.findFirst(keys), await twin.findFirst(keys))
      for (const key of keys) {
        const whole = await twin.get(key)
        deepEqual(await kv.get(key), whole)
        const { leaves, holes } = decodeLeaves(whole ?? new Uint8Array(0), 9)
        for (const [place, leaf] of leaves.entries()) {
          const found = (await kv.getPiece!(key, place))!
          const bytes = encodeLeaves({ leaves: [leaf], holes: new Map(holes.has(place) ? [[0, HOLE]] : []) })
          deepEqual(
            found,
            found instanceof Uint8Array ? whole : { bytes, blockHash: leafHash(leaves.at(-1)!) },
          )
        }
      }
    })
    await fc.assert(property, { numRuns: 40 })
  })

  /** Appends, prunes in old shards, truncates, and writes more files at once than a shard takes. */
  const HISTORY = [
    [large(1), large(2)],
    [large(3), large(4), large(5)],
    [large(1, 77)],
    [gone(4), gone(5), large(4, 88), { key: META.logEnd, value: u64(4) }],
    [small(2)],
    [gone(4)],
  ]

  for (const ending of ['a crash', 'a full disk']) {
    it(`has all of a batch or nothing, and no other files, after ${ending} at any step`, async () => {
      const stoppedIn = new Set<string>()
      for (let last = 0, reached = true; reached; last++) {
        await newFolder()
        const [below, twin] = [memoryKv(), checkedKv(memoryKv())]
        let left = Number.POSITIVE_INFINITY
        let landed = false
        const step = (where: string) => {
          if (left === 0) stoppedIn.add(where)
          if (left-- <= 0) throw new Error('ENOSPC: no space left on device')
        }
        const around = async (method: string, call: () => Promise<unknown>, given: unknown[]) => {
          step(`before ${method}`)
          if (method === 'write') equal(given[1], true, 'a batch that changes files is synced')
          const result = await call()
          if (method === 'write') landed = true
          if (method === 'create' && left === 0) await truncate(join(dir, 'blocks', `${given[0]}`), 9)
          step(`after ${method}`)
          return result
        }
        const steps = ['newNames', 'create', 'noteLeaving', 'remove'] as const
        const files = intercept(new BlockFiles(dir, SHARD_FILES), steps, around)
        let kv = await start(intercept<Kv>(below, ['write'], around), files)
        left = last
        reached = false
        for (const batch of HISTORY) {
          landed = false
          const failure = await kv.write(batch, false).catch((error: unknown) => error)
          if (landed || failure === undefined) await twin.write(batch, true)
          if (failure === undefined) continue
          ok(refused('disk-full')(failure), String(failure))
          reached = true
          left = Number.POSITIVE_INFINITY
          await rejects(kv.write([{ key: META.applied, value: u64(1) }], true), refused('disk-full'))
          if (ending === 'a crash') kv = await start(below)
          else await kv.reopen()
          await mustEqual(kv, twin, `step ${last}`)
          await Promise.all([kv.write(batch, true), twin.write(batch, true)])
        }
        await mustEqual(kv, twin, `at the end, step ${last}`)
        ok(!(await readdir(join(dir, 'blocks'))).includes('LEAVING'))
      }
      equal(stoppedIn.size, 10)
    })
  }

  it('gives a reader the new block if the file goes after it has read the pointer', async () => {
    const key = blockKey(1)
    let meanwhile: KvWrite | undefined
    const files = intercept(new BlockFiles(dir), ['read', 'readPart'], async (_, call) => {
      const write = meanwhile
      meanwhile = undefined
      if (write) await kv.write([write], true)
      return call()
    })
    const kv: Kv = await start(memoryKv(), files)
    const reads = [
      () => kv.get(key),
      () => kv.getMany([key]),
      () => kv.findFirst([key]),
      () => kv.getPiece!(key, 0),
      () => contentOf(kv),
    ]
    for (const read of reads) {
      for (const write of [large(1, 99), small(1), gone(1)]) {
        await kv.write([large(1)], true)
        meanwhile = write
        const found = await read()
        equal(meanwhile, undefined)
        deepEqual(found, await read())
      }
    }
  })

  it('keeps the order of writes that do not wait for one another', async () => {
    const [kv, twin] = [await start(memoryKv()), checkedKv(memoryKv())]
    const pruned = (size: number) => ({ key: META.pruned, value: u64(size) })
    const batches = [[large(1)], [large(1, 9), pruned(1)], [small(1)], [pruned(2)]]
    await Promise.all(batches.flatMap((batch) => [kv.write(batch, true), twin.write(batch, true)]))
    await mustEqual(kv, twin)
  })

  it('notices a file that is changed, cut or gone, and reads the sound leaves of it', async () => {
    const below = memoryKv()
    const kv = await start(below)
    const { key } = large(1)
    await kv.write([large(1)], true)
    const [path] = await blockFilesOf(dir)
    const sound = await readFile(path!)
    const flipped = sound.with(50_000, sound[50_000]! ^ 1)
    for (const bytes of [flipped, sound.subarray(0, 50_000)]) {
      await writeFile(path!, bytes)
      await rejects(kv.get(key), damaged)
      await rejects(kv.getPiece!(key, 2), damaged)
      ok(await kv.getPiece!(key, 0))
    }
    await rm(path!)
    for (const read of [() => kv.get(key), () => kv.getPiece!(key, 0), () => contentOf(kv)]) {
      await rejects(read, damaged)
    }
    equal((await contentOf(new FiledKv(below, new BlockFiles(dir)))).length, 1, 'fsck still finds the key')
  })

  it('notices any changed byte of a pointer, and keeps the file', async () => {
    const below = memoryKv()
    const { key } = large(1)
    await (await start(below)).write([large(1)], true)
    const pointer = below.map.get(toHex(key))!
    for (const [at, byte] of pointer.entries()) {
      below.map.set(toHex(key), pointer.with(at, byte ^ 1))
      const kv = await start(below)
      await rejects(kv.get(key), damaged)
      await rejects(kv.getPiece!(key, 0), damaged)
    }
    equal((await blockFilesOf(dir)).length, 1)
  })
})
