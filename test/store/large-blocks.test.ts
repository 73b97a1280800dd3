/** A store on disk whose blocks are large enough for files of their own. */

import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { cp, mkdtemp, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { checkDirectory } from '../../node/store/check/check-directory.ts'
import { LedgerStore, type StoreParts } from '../../node/store/ledger-store.ts'
import { openParts, openStoreDirectory } from '../../node/store/open-store.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { blockKey, META, STORE_VERSION } from '../../node/store/records/keys.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { equalBytes, toHex, utf8 } from '../../src/bytes.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { refused } from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { smallDisk, unmount } from '../support/small-disk.ts'
import { blockFilesOf, type Chain, fillStore, makeChain } from './fixture.ts'

const BLOCKS = 3
const damaged = refused('store-damaged')
const NO_VOTE = { hardState: undefined, certified: undefined }

async function leafAt({ chain }: LedgerStore, index: number) {
  const [leaf, hole] = [await chain.leaf(index), await chain.tombstone(index)]
  return [leaf && toHex(leaf), hole && [hole.hash, ...hole.names].map(toHex), hole?.decision]
}

describe('a store with large blocks', function () {
  this.timeout(120_000)
  let dir: string
  let folder: string
  let chain: Chain
  let peer: LedgerStore
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-large-'))
    chain = await makeChain(BLOCKS, 16)
    peer = await fillStore(memoryKv(), chain)
    await (await fillStore(await openStoreDirectory(join(dir, 'sound')), chain)).close()
  })
  beforeEach(async () => {
    folder = join(await mkdtemp(join(dir, 'copy-')), 'store')
    await cp(join(dir, 'sound'), folder, { recursive: true })
  })
  after(() => rm(dir, { recursive: true }))

  async function inStore(work: (store: LedgerStore, raw: StoreParts) => Promise<unknown>): Promise<void> {
    const raw = await openStoreDirectory(folder, { create: false })
    try {
      await work(await LedgerStore.open(raw, chain.genesis), raw)
    } finally {
      await raw.close()
    }
  }
  function check(repair = false) {
    const task = {
      directory: folder,
      genesis: chain.genesis,
      name: 'ada',
      suite: opensslSuite,
      onProgress: () => {},
    }
    const fetch = async (from: number) => answerFrom(peer, await peer.certificates.newest(), from)
    return checkDirectory(task, repair ? { fetch, keys: ['ada'] } : undefined)
  }
  const fileOf = async (height: number) =>
    (await blockFilesOf(folder)).find((path) => basename(path).startsWith(`${height}-`))!
  const firstOf = (height: number) => chain.blocks[height - 1]!.block.seal.firstIndex
  const hasLeavesOf = (twin: LedgerStore) => async (store: LedgerStore) => {
    for (let index = 0; index <= twin.tip.size; index++) {
      deepEqual(await leafAt(store, index), await leafAt(twin, index))
    }
  }

  it('reads a leaf of a block that it has found before, and its path, without waiting for the event loop, and lets it turn during a long walk', async () => {
    await inStore(async ({ chain, tree, tip }) => {
      const isInOneTurn = async (work: () => Promise<unknown>) => {
        await setImmediate()
        const done = work().then(() => true)
        return Promise.race([done, setImmediate(false)]).finally(() => done)
      }
      const index = firstOf(2) + 3
      const read = () => Promise.all([chain.leaf(index), tree.inclusionPath(index, tip.size)])
      // The first attempt searches for the block. On a busy machine, others use up their time.
      const attempts = []
      for (let i = 0; i < 20; i++) attempts.push(await isInOneTurn(read))
      ok(attempts.includes(true))
      const walk = async () => {
        for (let i = 0; i < 200; i++) await read()
      }
      equal(await isInOneTurn(walk), false)
    })
  })

  it('has a file for each, gives the same leaves, and is sound for fsck', async () => {
    equal((await blockFilesOf(folder)).length, BLOCKS)
    await inStore(hasLeavesOf(peer))
    deepEqual((await check()).findings.kept, [])
  })

  it('reads one entry without the rest of its block', async () => {
    const [entry] = chain.blocks[1]!.entries
    await truncate(await fileOf(2), 2 + entry!.bytes.length)
    await inStore(async (store) => equal((await store.chain.entry(firstOf(2))).id, entry!.id))
  })

  it('reads a block once for a caller that goes through it', () =>
    inStore(async (_, raw) => {
      let reads = 0
      for (const method of ['get', 'piece']) {
        const read = raw.blocks[method].bind(raw.blocks)
        raw.blocks[method] = (...given) => {
          reads++
          return read(...given)
        }
      }
      const store = await LedgerStore.open(raw, chain.genesis)
      reads = 0
      for (let index = firstOf(1); index < firstOf(3); index++) await store.chain.leaf(index)
      equal(reads, 4)
    }))

  it('keeps the files of a later layout, whose pointers it cannot read', async () => {
    const level = await openLevel(folder)
    const version = utf8(JSON.stringify({ genesis: chain.genesis.block.id, version: STORE_VERSION + 1 }))
    await checkedKv(level).write(
      [
        { key: META.version, value: version },
        { key: blockKey(1), value: utf8('later') },
      ],
      true,
    )
    await level.close()
    await rejects(
      inStore(async () => {}),
      refused('store-version'),
    )
    equal((await blockFilesOf(folder)).length, BLOCKS)
  })

  it('does not open without its files when one read of its version fails', async () => {
    const level = await openLevel(folder)
    let reads = 0
    const get = async (key) =>
      equalBytes(key, META.version) && reads++ === 0 ? utf8('corrupt') : level.get(key)
    await rejects(openParts({ ...level, get }, folder, {}), damaged)
    await inStore(hasLeavesOf(peer))
  })

  it('serves no leaf of another block than the applied one', () =>
    inStore(async (store, raw) => {
      await raw.write({ blocks: [{ height: 2, bytes: chain.blocks[0]!.block.bytes }] }, true)
      await rejects(store.chain.leaf(firstOf(2)), damaged)
    }))

  const DAMAGE: Record<string, (path: string) => Promise<void>> = {
    missing: (path) => rm(path),
    cut: (path) => truncate(path, 100),
    flipped: async (path) => {
      const bytes = await readFile(path)
      await writeFile(path, bytes.with(100, bytes[100]! ^ 1))
    },
  }
  for (const [what, damage] of Object.entries(DAMAGE)) {
    it(`reports a ${what} file, and a repair fetches the block and asks for no new keys`, async () => {
      await damage(await fileOf(2))
      await inStore((store) => rejects(store.chain.leaf(firstOf(2)), damaged))
      const { findings, repair } = await check(true)
      match(findings.kept.map(({ where, what }) => `${where} ${what}`).join('\n'), /^block 2 .*corrupt.*$/)
      equal(repair?.recovering, false)
      deepEqual((await check()).findings.kept, [])
      await inStore(hasLeavesOf(peer))
    })
  }

  it('is not taken for a new store when only the files of blocks are left', async () => {
    for (const name of await readdir(folder))
      if (name !== 'blocks') await rm(join(folder, name), { recursive: true })
    await rejects(openStoreDirectory(folder), damaged)
    equal((await blockFilesOf(folder)).length, BLOCKS)
  })

  it('removes a file that nothing points to when a node opens it, but not for fsck', async () => {
    await writeFile(join(folder, 'blocks', '0', '4-0123456789abcdef'), 'half a block')
    deepEqual((await check()).findings.kept, [])
    equal((await blockFilesOf(folder)).length, BLOCKS + 1)
    await inStore(async () => equal((await blockFilesOf(folder)).length, BLOCKS))
  })

  it('has no pruned entry in any file', async () => {
    const twin = await fillStore(memoryKv(), chain)
    const due = [...chain.blocks[0]!.entries, chain.blocks[1]!.entries[5]!]
    const isDue = (entry: Entry) => due.some(({ id }) => id === entry.id)
    const onDisk = async () => {
      const paths = (await readdir(folder, { recursive: true })).map((name) => join(folder, name))
      const files = paths.map(async (path) => ((await stat(path)).isFile() ? [await readFile(path)] : []))
      const all = Buffer.concat((await Promise.all(files)).flat())
      return due.filter(({ bytes }) => all.includes(Buffer.from(bytes))).length
    }
    equal(await onDisk(), due.length)
    await inStore(async (store) => {
      for (const height of [1, 2]) {
        const task = { height, isDue, why: { prunedAt: 1, decision: 9 }, pause: async () => {} }
        await Promise.all([store.pruning.prune(task), twin.pruning.prune(task)])
      }
      await hasLeavesOf(twin)(store)
    })
    equal(await onDisk(), 0)
    equal((await blockFilesOf(folder)).length, BLOCKS - 1, 'the first block is small now')
  })

  it('reads no more of the log than Raft keeps in memory, but always the last applied block', () =>
    inStore(async ({ log }) => {
      const heights = async (bytes: number) => (await log.blocksFrom(0, bytes)).map(({ seal }) => seal.height)
      deepEqual(await heights(1), [BLOCKS])
      deepEqual(await heights(chain.blocks.at(-1)!.block.bytes.length), [BLOCKS - 1, BLOCKS])
      equal((await heights(2 ** 30)).length, BLOCKS + 1)
    }))

  it('says that the disk is full when a file does not fit, and goes on when there is room', async function () {
    const disk = smallDisk('2m')
    if (disk === undefined) return this.skip()
    const store = await fillStore(await openStoreDirectory(join(disk, 'store')), chain, 0)
    try {
      const blocks = [toRaftBlock(chain.blocks[0]!.block)]
      await writeFile(join(disk, 'ballast'), new Uint8Array(3_000_000)).catch(() => {})
      await truncate(join(disk, 'ballast'), (await stat(join(disk, 'ballast'))).size - 30_000)
      const replace = () => store.log.persist({ ...NO_VOTE, truncateFrom: 1, blocks }, BLOCKS)
      await rejects(replace(), refused('disk-full'))
      ok((await blockFilesOf(join(disk, 'store'))).length > BLOCKS, 'a part of the file was written')
      await rm(join(disk, 'ballast'))
      await store.reopen()
      equal((await store.log.blocksFrom(1)).length, BLOCKS)
      await replace()
      equal((await store.log.blocksFrom(1)).length, 1)
      equal((await blockFilesOf(join(disk, 'store'))).length, 1)
    } finally {
      await store.close()
      unmount(disk)
    }
  })
})
