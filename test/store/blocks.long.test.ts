/** Blocks in files: beside a twin that has them in records, through a crash at every step, and with files that are damaged. */

import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import fc from 'fast-check'
import { systemDisk } from '../../node/store/base/disk.ts'
import { BlockFiles } from '../../node/store/blocks/block-files.ts'
import { Blocks, type BlockWrite } from '../../node/store/blocks/blocks.ts'
import { Index } from '../../node/store/index/index.ts'
import { StoreParts } from '../../node/store/ledger-store.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { blockKey } from '../../node/store/records/keys.ts'
import type { Kv } from '../../node/store/records/kv.ts'
import { logEndWrite } from '../../node/store/records/meta.ts'
import { highest } from '../../node/store/records/sift.ts'
import { toHex } from '../../src/bytes.ts'
import { decodeLeaves, encodeLeaves, type Hole } from '../../src/ledger/hole.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { refused } from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { blockFilesOf, recordsOf } from './fixture.ts'

const HOLE: Hole = { hash: new Uint8Array(32), names: [new Uint8Array(32)], prunedAt: 1, decision: 2 }
const FILE_BYTES_MIN = 32_768
const damaged = refused('store-damaged')

/** A block with leaves of these lengths. 0 is a hole. */
function blockOf(lengths: readonly number[], fill: number): Uint8Array {
  const leaves = lengths.map((length, place) => new Uint8Array(length).fill(fill + place))
  const holes = new Map(lengths.flatMap((length, place) => (length === 0 ? [[place, HOLE] as const] : [])))
  return encodeLeaves({ leaves, holes })
}

const large = (height: number, fill = height): BlockWrite => ({
  height,
  bytes: blockOf([40_000, 0, 40_000, 100], fill),
})
const small = (height: number): BlockWrite => ({ height, bytes: blockOf([0, 100], height) })
const gone = (height: number): BlockWrite => ({ height })

const short = (value: Uint8Array | string | undefined) => value && `${value.length} long, ${crc32(value)}`

async function contentOf(parts: StoreParts): Promise<string[]> {
  return (await recordsOf(parts)).map(([key, value]) => `${key} ${short(value)}`)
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

describe('large blocks in files', function () {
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

  const blockFiles = () => new BlockFiles(systemDisk, dir, { shardFiles: 2 })

  async function start(below: Kv, files = blockFiles()): Promise<StoreParts> {
    const records = checkedKv(below)
    const blocks = new Blocks(records, files)
    await blocks.removeOrphans()
    return new StoreParts(records, blocks, new Index(records))
  }

  /** The same records, and one file for each large block. */
  async function mustEqual(kv: StoreParts, twin: StoreParts, message?: string): Promise<void> {
    deepEqual(await contentOf(kv), await contentOf(twin), message)
    const count = (await recordsOf(twin)).filter(([, hex]) => hex.length / 2 + 4 >= FILE_BYTES_MIN).length
    equal((await blockFilesOf(dir)).length, count, message)
  }

  it('are read like blocks in records, whatever is written', async () => {
    const heights = [1, 2, 3, 4]
    const lengths = fc.array(fc.constantFrom(0, 1, 10_000, 32_659, 32_660, 65_535), { maxLength: 4 })
    const write = fc.oneof(fc.constantFrom(...heights).map(gone), {
      weight: 4,
      arbitrary: fc
        .tuple(fc.constantFrom(...heights), lengths, fc.nat(200))
        .map(([height, some, fill]) => ({ height, bytes: blockOf([...some, 100], fill) })),
    })
    const batch = fc.record({
      blocks: fc.array(write, { maxLength: 4 }),
      records: fc.array(fc.nat().map(logEndWrite), { maxLength: 1 }),
    })
    const steps = fc.array(fc.tuple(batch, fc.boolean()), { maxLength: 6 })
    const property = fc.asyncProperty(steps, async (all) => {
      await newFolder()
      const [below, twin] = [memoryKv(), StoreParts.within(memoryKv())]
      let kv = await start(below)
      for (const [batch, restart] of all) {
        await Promise.all([kv.write(batch, true), twin.write(batch, true)])
        await mustEqual(kv, twin)
        if (restart) kv = await start(below)
      }
      ok([...below.map.values()].every(({ length }) => length < FILE_BYTES_MIN))
      deepEqual(
        (await kv.blocks.getMany(heights)).map(short),
        (await twin.blocks.getMany(heights)).map(short),
      )
      deepEqual(await kv.blocks.areLocal(heights), await twin.blocks.areLocal(heights))
      for (const height of heights) {
        const whole = await twin.blocks.get(height)
        deepEqual(await kv.blocks.get(height), whole)
        const { leaves, holes } = decodeLeaves(whole ?? new Uint8Array(0), 9)
        for (const [place, leaf] of leaves.entries()) {
          const found = (await kv.blocks.piece(height, place))!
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
    { blocks: [large(1), large(2)] },
    { blocks: [large(3), large(4), large(5)] },
    { blocks: [large(1, 77)] },
    { blocks: [gone(4), gone(5), large(4, 88)], records: [logEndWrite(4)] },
    { blocks: [small(2)] },
    { freed: [4] },
  ]

  for (const ending of ['a crash', 'a full disk']) {
    it(`has all of a batch or nothing, and no other files, after ${ending} at any step`, async () => {
      const stoppedIn = new Set<string>()
      for (let last = 0, reached = true; reached; last++) {
        await newFolder()
        const [below, twin] = [memoryKv(), StoreParts.within(memoryKv())]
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
        const files = intercept(blockFiles(), steps, around)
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
          await rejects(kv.write({ applied: 1 }, true), refused('disk-full'))
          await rejects(kv.records.write([logEndWrite(1)], true), refused('disk-full'))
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
    let meanwhile: BlockWrite | undefined
    const files = intercept(blockFiles(), ['read', 'readPart'], async (_, call) => {
      const write = meanwhile
      meanwhile = undefined
      if (write) await kv.write({ blocks: [write] }, true)
      return call()
    })
    const kv: StoreParts = await start(memoryKv(), files)
    const reads = [
      () => kv.blocks.get(1),
      () => kv.blocks.getMany([1]),
      () => kv.blocks.local(1),
      () => kv.blocks.piece(1, 0),
    ]
    for (const read of reads) {
      for (const write of [large(1, 99), small(1), gone(1)]) {
        await kv.write({ blocks: [large(1)] }, true)
        meanwhile = write
        const found = await read()
        equal(meanwhile, undefined)
        deepEqual(found, await read())
      }
    }
  })

  it('keeps the order of writes that do not wait for one another', async () => {
    const [kv, twin] = [await start(memoryKv()), StoreParts.within(memoryKv())]
    const batches = [
      { blocks: [large(1)] },
      { blocks: [large(1, 9)], pruned: 1 },
      { blocks: [small(1)] },
      { pruned: 2 },
    ]
    await Promise.all(batches.flatMap((batch) => [kv.write(batch, true), twin.write(batch, true)]))
    await mustEqual(kv, twin)
  })

  it('notices a file that is changed, cut or gone, and reads the sound leaves of it', async () => {
    const below = memoryKv()
    const kv = await start(below)
    await kv.write({ blocks: [large(1)] }, true)
    const [path] = await blockFilesOf(dir)
    const sound = await readFile(path!)
    const flipped = sound.with(50_000, sound[50_000]! ^ 1)
    for (const bytes of [flipped, sound.subarray(0, 50_000)]) {
      await writeFile(path!, bytes)
      await rejects(kv.blocks.get(1), damaged)
      await rejects(kv.blocks.piece(1, 2), damaged)
      ok(await kv.blocks.piece(1, 0))
    }
    await rm(path!)
    for (const read of [() => kv.blocks.get(1), () => kv.blocks.piece(1, 0), () => contentOf(kv)]) {
      await rejects(read, damaged)
    }
    equal(await highest(kv.records, blockKey), 1, 'fsck still finds the key')
  })

  it('notices any changed byte of a pointer, and keeps the file', async () => {
    const below = memoryKv()
    const key = blockKey(1)
    await (await start(below)).write({ blocks: [large(1)] }, true)
    const pointer = below.map.get(toHex(key))!
    for (const [at, byte] of pointer.entries()) {
      below.map.set(toHex(key), pointer.with(at, byte ^ 1))
      const kv = await start(below)
      await rejects(kv.blocks.get(1), damaged)
      await rejects(kv.blocks.piece(1, 0), damaged)
    }
    equal((await blockFilesOf(dir)).length, 1)
  })
})
