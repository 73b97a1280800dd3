/** The archive of a real store, in a directory that can be down, hang, lie or refuse deletions. */
import assert from 'node:assert/strict'
import { cp, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BlobStore } from '../../node/blob/blob-store.ts'
import { Directory } from '../../node/blob/directory.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { ArchiveKeeper } from '../../node/ledger/archive/keeper.ts'
import { BlockRepairs } from '../../node/ledger/scrub/block-repairs.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { claimArchive } from '../../node/store/blocks/archive/owner.ts'
import { SegmentCache } from '../../node/store/blocks/archive/segment-cache.ts'
import { chainOf, listSegments, segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import { SegmentReader } from '../../node/store/blocks/archive/segment-reader.ts'
import { checkDirectory } from '../../node/store/check/check-directory.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { Archiver, archiveAll } from '../../node/store/transfer/archiver.ts'
import { toHex } from '../../src/bytes.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import {
  blockFilesOf,
  type Chain,
  fillStore,
  makeChain,
  RETENTION_TIME,
  withRetention,
} from '../store/fixture.ts'
import { until } from '../support/cluster.ts'
import { memoryKv } from '../support/memory-kv.ts'

const OPTIONS = { node: 'ada', keepBytes: 0, segmentBytes: 100_000 }
const CHANGE_AT = 6
const UNAVAILABLE = { code: 'archive-unavailable' }
const logger = createLogger('ada', 'silent')
/** Makes rests and retries twenty times shorter. */
const clock = { ...systemClock, after: (ms, fn) => systemClock.after(ms / 20, fn) }

describe('a store with an archive', function () {
  this.timeout(120_000)
  let chain: Chain & { decision: number }
  let dir: string
  let store: LedgerStore
  let peer: LedgerStore
  let keeper: ArchiveKeeper | undefined
  /** By method of the driver: what the bucket does instead. */
  let faults: Record<string, (honest, ...given) => unknown>
  let requests: number

  const openBucket = async (address: string) => {
    const driver = new Directory(address)
    for (const method of ['range', 'write', 'remove', 'list']) {
      const honest = driver[method].bind(driver)
      driver[method] = async (...given) => {
        requests++
        const fault = faults[method] ?? faults.all
        return fault ? fault(() => honest(...given), ...given) : honest(...given)
      }
    }
    return new BlobStore(driver)
  }
  const openKv = (bucket = 'bucket', folder = 'store') =>
    openStoreDirectory(join(dir, folder), { archive: join(dir, bucket), openBucket })
  const close = async () => {
    await keeper?.stop()
    keeper = undefined
    await store.close()
  }
  const reopen = async (bucket?: string) => {
    await close()
    store = await LedgerStore.open(await openKv(bucket), chain.genesis)
  }
  const sources = () => [
    {
      name: 'peer',
      sync: async (from) => encodeSyncAnswer(await answerFrom(peer, await peer.certificates.newest(), from)),
    },
  ]
  const keep = (ports = {}) => {
    const meters = createMeters({})
    keeper = new ArchiveKeeper({
      ...OPTIONS,
      store,
      archive: store.archive,
      sources,
      clock,
      logger,
      meters,
      ...ports,
    })
    keeper.start()
    return keeper
  }
  const archive = (options = {}) => archiveAll(new Archiver(store, { ...OPTIONS, ...options }))
  const prune = (of: LedgerStore, height: number, subject = 'app-0') =>
    of.pruning.prune({
      ...{ height, why: { prunedAt: RETENTION_TIME, decision: chain.decision }, pause: async () => {} },
      isDue: ({ claims }) => claims[0].subject === subject,
    })
  const heights = () => Array.from({ length: store.tip.height + 1 }, (_, height) => height)
  const local = async () => {
    const remote = await Promise.all(heights().map((height) => store.archive.isRemote(height)))
    return heights().filter((height) => !remote[height])
  }
  const segments = async (bucket = 'bucket') => listSegments(new BlobStore(new Directory(join(dir, bucket))))
  const pathOf = (name) => join(dir, 'bucket', segmentPath(name))
  const settled = () =>
    until(async () => {
      const { stale, lost, state, catalog } = store.archive
      if (stale.size + lost.size + (await catalog.obsolete()).length > 0) return false
      // The segment with the retention decision has the newest block, which stays local.
      return state.freed === state.next || (await catalog.find(state.freed)).name.last === store.tip.height
    })
  /** The peer has no archive, and has pruned the same entries. */
  const assertLikePeer = async () => {
    for (let index = store.tip.size - 1; index >= 0; index--)
      assert.equal(toHex(await store.chain.leaf(index)), toHex(await peer.chain.leaf(index)), `leaf ${index}`)
    for (const height of heights())
      assert.equal(toHex(await store.chain.blockBytes(height)), toHex(await peer.chain.blockBytes(height)))
  }
  /** Whether any file of the store or of the bucket has the first entry of a block. */
  const hasEntryOf = async (height: number) => {
    const { sig } = JSON.parse(Buffer.from(chain.blocks[height - 1].entries[0].bytes).toString())
      .signatures[0]
    const files = (await readdir(dir, { recursive: true, withFileTypes: true })).filter((file) =>
      file.isFile(),
    )
    const contents = files.map(({ parentPath, name }) => readFile(join(parentPath, name)).catch(() => ''))
    return (await Promise.all(contents)).some((bytes) => bytes.includes(sig.slice(0, 64)))
  }
  const fsck = (repair?) =>
    checkDirectory(
      {
        ...{
          directory: join(dir, 'store'),
          genesis: chain.genesis,
          name: 'ada',
          suite: opensslSuite,
          onProgress() {},
        },
        archive: { ...OPTIONS, address: join(dir, 'bucket') },
      },
      repair,
    )

  before(async () => {
    // Blocks of 8 entries are files, and the others are in LevelDB.
    chain = await withRetention(await makeChain(24, (height) => (height % 2 ? 8 : 2), CHANGE_AT))
  })
  beforeEach(async () => {
    ;[faults, requests] = [{}, 0]
    dir = await mkdtemp(join(tmpdir(), 'qat-archive-'))
    store = await fillStore(await openKv(), chain)
    peer = await fillStore(memoryKv(), chain)
  })
  afterEach(async () => {
    await close()
    await rm(dir, { recursive: true })
  })

  it('frees old blocks, and returns the same answers from the bucket', async () => {
    await archive()
    await reopen()
    const { next, segments: count } = store.archive.state
    assert.ok(count >= 5 && next > 20)
    assert.deepEqual(await local(), [0, CHANGE_AT, ...heights().slice(next)])
    assert.ok((await blockFilesOf(join(dir, 'store'))).length <= 2)
    await assertLikePeer()
    const before = requests
    await assertLikePeer()
    assert.equal(requests, before, 'the cache has all of it')
    await close()
    assert.deepEqual((await fsck()).findings.kept, [])
    await rm(join(dir, 'bucket'), { recursive: true })
    assert.deepEqual(
      [await hasEntryOf(1), await hasEntryOf(2), await hasEntryOf(CHANGE_AT)],
      [false, false, true],
    )
  })

  it('gives a stranger the chain and the certificate of each change', async () => {
    await archive()
    const bucket = await openBucket(join(dir, 'bucket'))
    const readers = await Promise.all(
      chainOf(await segments()).map((name) => SegmentReader.open(bucket, name)),
    )
    const blocks = (await Promise.all(readers.map((reader) => reader.blocks()))).flat()
    const expected = [chain.genesis, ...chain.blocks].slice(0, store.archive.state.next)
    assert.deepEqual(
      blocks.map(toHex),
      expected.map(({ block }) => toHex(block.bytes)),
    )
    const { size } = await store.chain.facts(CHANGE_AT)
    const certificates = (await Promise.all(readers.map((reader) => reader.certificates()))).flat()
    assert.deepEqual(certificates, [{ size, note: await store.certificates.at(size) }])
  })

  it('keeps the newest blocks local, and repairs one of them from the bucket', async () => {
    await archive({ keepBytes: 300_000 })
    const { freed, next, localBytes } = store.archive.state
    assert.ok(freed > 0 && freed < next && localBytes <= 300_000)
    await rm(join(dir, 'store', 'blocks'), { recursive: true })
    const height = freed | 1
    await assert.rejects(store.chain.blockBytes(height), { code: 'store-damaged' })
    const ports = { store, sources: () => [], clock, logger, onRepaired() {} }
    const repairs = new BlockRepairs(ports, new AbortController().signal)
    repairs.add(height)
    await repairs.round()
    assert.deepEqual(await store.chain.blockBytes(height), chain.blocks[height - 1].block.bytes)
  })

  it('holds no more in its cache than its limit', async () => {
    await archive()
    const cache = new SegmentCache(await store.archive.bucket(), 300_000)
    for (const height of heights().slice(0, store.archive.state.next)) {
      await cache.block(await store.archive.segmentAt(height), height)
      assert.ok(cache.bytes > 0 && cache.bytes <= 300_000)
    }
  })

  const flipped = async (honest) =>
    (await honest())?.map((bytes) => Buffer.from(bytes).map((byte, at) => byte ^ Number(at === 99)))
  const LIES = {
    'changes a byte': flipped,
    'cuts responses off': async (honest) => (await honest())?.map((bytes) => bytes.subarray(0, -1)),
    'ignores the range': async (_, path) => [await readFile(join(dir, 'bucket', path))],
    'returns another segment': async (_, __, start, end) => [
      (await readFile(pathOf((await segments())[0]))).subarray(start, end),
    ],
    'sends without end': async function* () {
      for (;;) yield new Uint8Array(4_096)
    },
    'has nothing': async () => undefined,
    'is down': () => Promise.reject(new Error('connection refused')),
  }
  for (const [lie, range] of Object.entries(LIES)) {
    it(`returns no wrong answer from a bucket that ${lie}`, async () => {
      await archive()
      await reopen()
      const { firstIndex } = await store.chain.facts(9)
      faults = { range }
      await assert.rejects(store.chain.blockBytes(9), UNAVAILABLE)
      faults = {}
      // From here on, the head is in the cache.
      await store.chain.leaf(firstIndex + 5)
      faults = { range }
      await assert.rejects(store.chain.leaf(firstIndex + 2), UNAVAILABLE)
      await assert.rejects(store.chain.blockBytes(9), UNAVAILABLE)
      faults = {}
      await assertLikePeer()
    })
  }

  it('frees nothing that the bucket has not returned intact', async () => {
    const segmentsOnly = (fault) => (honest, path) => (path.endsWith('.seg') ? fault(honest) : honest())
    for (faults of [{ write: segmentsOnly(() => {}) }, { range: segmentsOnly(flipped) }]) {
      await assert.rejects(archive(), { code: /^segment-(missing|corrupt)$/ })
      assert.deepEqual(await local(), heights())
    }
  })

  it('keeps the local copies of a segment that the bucket has lost since the upload', async () => {
    await archive({ keepBytes: 2 ** 30 })
    const [deleted, corrupt] = await segments()
    await rm(pathOf(deleted))
    const bytes = await readFile(pathOf(corrupt))
    bytes[bytes.length >> 1] ^= 1
    await writeFile(pathOf(corrupt), bytes)

    faults = { all: () => Promise.reject(new Error('down')) }
    await assert.rejects(archive(), /down/)
    faults = {}
    await archive()
    assert.deepEqual(await local(), heights())

    keep({ sources: () => [] })
    await settled()
    assert.equal(keeper.status.restoredSegments, 2)
    await assertLikePeer()
  })

  it('uploads a segment again that is unreadable, and frees nothing if that fails', async () => {
    await archive({ keepBytes: 2 ** 30 })
    store.parts.records.free = async () => 1_000
    const path = segmentPath((await segments())[0])
    const refuse = (honest, asked) => (asked === path ? Promise.reject(new Error('cold')) : honest())
    const freeNext = () => new Archiver(store, OPTIONS).freeNext()
    faults = { range: refuse }
    await assert.rejects(freeNext(), /cold/)
    assert.deepEqual(await local(), heights())

    faults.write = (honest) => {
      faults = {}
      return honest()
    }
    assert.equal(await freeNext(), true)
    assert.deepEqual(faults, {})
    await assertLikePeer()
  })

  it('frees nothing unverified because the node stops', async () => {
    await archive({ keepBytes: 2 ** 30 })
    store.parts.records.free = async () => 1_000
    faults = {
      all() {
        store.archive.close()
        return new Promise(() => {})
      },
    }
    await assert.rejects(new Archiver(store, OPTIONS).freeNext(), /stopping/)
    assert.deepEqual(await local(), heights())
  })

  it('frees local copies without the bucket if the disk is filling', async () => {
    await archive({ keepBytes: 2 ** 30 })
    faults = { all: () => Promise.reject(new Error('down')) }
    store.parts.records.free = async () => 1_000
    assert.equal(await new Archiver(store, OPTIONS).freeNext(), true)
    assert.equal(await store.archive.isRemote(1), true)
  })

  it('opens, and closes at once, while the bucket hangs', async () => {
    await archive()
    faults = { all: () => new Promise(() => {}) }
    await reopen()
    await store.completeIndexes()
    assert.equal((await store.log.blocksFrom(0)).at(-1).seal.height, store.tip.height)
    const before = requests
    const read = assert.rejects(store.chain.blockBytes(3), UNAVAILABLE)
    keep()
    await until(() => requests >= before + 2)
    await close()
    await read
  })

  it('goes on archiving if an immutable bucket refuses the retry of a write whose response was lost', async () => {
    faults.write = async (honest) => {
      await honest()
      throw new Error('This operation is not permitted as the blob is immutable due to a policy')
    }
    await archive()
    assert.ok(store.archive.state.segments > 1)
    assert.equal((await segments()).length, store.archive.state.segments)
    await assertLikePeer()
  })

  it('removes pruned content from the bucket and from the disk', async () => {
    await archive()
    keep()
    for (const height of heights().slice(1, 21))
      await Promise.all([prune(store, height), prune(peer, height)])
    await assertLikePeer()
    await settled()
    await reopen()
    await assertLikePeer()
    assert.deepEqual((await local()).slice(0, 3), [0, CHANGE_AT, store.archive.state.freed])
    assert.equal((await segments()).length, store.archive.state.segments)
    await store.pruning.compact(1, 20)
    for (const height of [1, 2, CHANGE_AT, 20]) assert.equal(await hasEntryOf(height), false)
  })

  it('does not bring back an entry that is pruned while its segment is being uploaded', async () => {
    faults.write = async (honest, path) => {
      if (path.endsWith('.seg')) await Promise.all([prune(store, 1), prune(peer, 1)])
      return honest()
    }
    keep()
    await until(() => store.archive.state.next > 20)
    await settled()
    await reopen()
    await assertLikePeer()
    assert.equal(await hasEntryOf(1), false)
  })

  it('pauses pruning, instead of filling the disk, while the bucket takes no uploads', async () => {
    await archive()
    faults.write = () => Promise.reject(new Error('quota exceeded'))
    keep()
    const pruneAll = async () => {
      for (const height of heights().slice(1, 21)) await prune(store, height)
    }
    await assert.rejects(pruneAll(), UNAVAILABLE)
    assert.match(keeper.status.problem, /quota exceeded/)
    assert.equal(keeper.status.staleSegments, 4)
    faults = {}
    await pruneAll()
    await settled()
    await until(() => keeper.status.problem === undefined)
  })

  for (const [how, remove, why] of [
    ['refuses', () => Promise.reject(new Error('Access Denied')), /Access Denied/],
    ['only pretends', async () => {}, /still serves it/],
  ] as const) {
    it(`says so if the bucket ${how} to delete a segment, also after a restart`, async () => {
      await archive()
      await prune(store, 1)
      faults = { remove }
      for (let start = 0; start < 2; start++) {
        await reopen()
        keep()
        await until(() => keeper.status.undeletedSegments === 1)
        assert.match(keeper.status.problem, why)
      }
      faults = {}
      keeper.checkNow()
      await until(() => keeper.status.undeletedSegments === 0)
      assert.equal(await hasEntryOf(1), false)
    })
  }

  it('restores deleted and corrupt segments from a peer, with the same entries pruned', async () => {
    await Promise.all([prune(store, 1), prune(store, 9), prune(peer, 1)])
    await archive()
    await reopen()
    const [first, ...others] = await segments()
    const bytes = await readFile(pathOf(first))
    bytes[bytes.length - 20_000] ^= 1
    await writeFile(pathOf(first), bytes)
    for (const name of others) await rm(pathOf(name))
    keep()
    await until(() => keeper.status.restoredSegments === others.length)
    assert.equal(keeper.status.lostSegments, 1, 'the peer still has an entry that was pruned here')
    await prune(peer, 9)
    await until(() => keeper.status.restoredSegments === others.length + 1)
    await settled()
    await reopen()
    await assertLikePeer()
    // One more has the retention decision.
    assert.deepEqual((await segments()).slice(0, -1), [first, ...others])
  })

  it('restores all segments if the index, which is rebuilt from them, is lost, too', async () => {
    await archive()
    await close()
    const lost = await segments()
    assert.ok(lost.length > 4, 'more than are restored at once')
    for (const name of lost) await rm(pathOf(name))
    await rm(join(dir, 'store', 'index'), { recursive: true })
    await reopen()
    keep()
    await until(() => keeper.status.restoredSegments === lost.length)
    await store.indexes.settle()
    await settled()
    await assertLikePeer()
  })

  it('needs fsck for a lost block that its peers have pruned further, and then prunes again', async () => {
    await archive()
    await reopen()
    await rm(pathOf((await store.archive.segmentAt(9)).name))
    await prune(peer, 9)
    await assert.rejects(prune(store, 9), UNAVAILABLE)
    const offered = decodeBlock(await peer.chain.blockBytes(9), true)
    assert.equal(await store.scrubbing.restore(9, offered, Date.now(), true), false)
    await close()
    await fsck({ fetch: async (from) => answerFrom(peer, await peer.certificates.newest(), from), keys: [] })
    await reopen()
    await Promise.all([prune(store, 9, 'app-1'), prune(peer, 9, 'app-1')])
    await assertLikePeer()
  })

  it('loses nothing, and leaves nothing over, after a crash at any write', async () => {
    await close()
    await cp(join(dir, 'store'), join(dir, 'before'), { recursive: true })
    await prune(peer, 1)
    const crash = new Error('crash')
    for (let [at, isDone] = [0, false]; !isDone; at++) {
      for (const name of ['store', 'bucket']) await rm(join(dir, name), { recursive: true, force: true })
      await cp(join(dir, 'before'), join(dir, 'store'), { recursive: true })
      await reopen()
      // The write takes effect, and its caller never goes on.
      let left = at
      const thenCrash = async (write) => {
        await write()
        if (left-- === 0) throw crash
      }
      const { records: kv } = store.parts
      const { write } = kv
      kv.write = (...given) => thenCrash(() => write(...given))
      faults = { write: thenCrash }
      const archiver = new Archiver(store, OPTIONS)
      const work = async () => {
        await archiveAll(archiver, 6)
        await prune(store, 1)
        await archiver.repack((await store.archive.segmentAt(1)).name.last)
      }
      isDone = await work().then(
        () => true,
        (error) => (error === crash || error.cause === crash ? false : Promise.reject(error)),
      )
      faults = {}
      await reopen()
      await prune(store, 1)
      keep()
      await until(() => store.archive.state.next > 20)
      await settled()
      keeper.checkNow()
      await until(async () => (await segments()).length === store.archive.state.segments)
      await reopen()
      await assertLikePeer()
      await close()
    }
  })

  it('copies its segments to a new address, and reads from the former one meanwhile', async () => {
    await archive()
    await reopen('second')
    await assertLikePeer()
    await reopen('second')
    keep({ sources: () => [] })
    await until(() => store.archive.state.former.length === 0)
    assert.deepEqual(await segments('second'), await segments())
    await rm(join(dir, 'bucket'), { recursive: true })
    await reopen('second')
    await assertLikePeer()
  })

  it('does not touch the archive of another node', async () => {
    await archive()
    const before = await segments()
    await close()
    store = await fillStore(await openKv('bucket', 'other'), chain)
    keep({ node: 'bea' })
    await until(() => keeper.status.problem !== undefined)
    assert.match(keeper.status.problem, /is the archive of ada\. Give each node its own prefix/)
    assert.deepEqual([await segments(), await local()], [before, heights()])
  })

  it('copies nothing into the archive of another node', async () => {
    await archive()
    const other = await openBucket(join(dir, 'second'))
    await claimArchive(other, { genesis: chain.genesis.block.id, node: 'bea' })
    await reopen('second')
    let rounds = 0
    const { archive: moved } = store
    const progressed = moved.progressed.bind(moved)
    moved.progressed = (failure) => {
      rounds++
      progressed(failure)
    }
    keep({ sources: () => [] })
    await until(() => rounds >= 3)
    assert.match(keeper.status.problem, /is the archive of bea/)
    assert.deepEqual(await segments('second'), [])
    await assertLikePeer()
  })

  it('keeps segments with blocks that its chain lacks, as after the restore of an old backup', async () => {
    await archive()
    const before = await segments()
    await close()
    const fork = await makeChain(30, (height) => (height % 2 ? 8 : 3))
    store = await fillStore(await openKv('bucket', 'new'), fork)
    keep({ segmentBytes: 10_000 })
    await until(() => store.archive.state.next > before.at(-1).last)
    keeper.checkNow()
    const left = async () => (await segments()).filter(({ hash }) => before.some((old) => old.hash === hash))
    await until(async () => keeper.status.undeletedSegments === (await left()).length)
    assert.deepEqual(await left(), before)
    assert.match(keeper.status.problem, /has blocks that this node's ledger lacks/)
    for (const name of before) await rm(pathOf(name))
    keeper.checkNow()
    await until(() => keeper.status.undeletedSegments === 0)
  })

  it('adopts the segments of its lost store, and replaces those that differ', async () => {
    await archive()
    await close()
    store = await fillStore(await openKv('bucket', 'new'), chain)
    await Promise.all([prune(store, 1), prune(peer, 1)])
    const written = []
    faults.write = (honest, path) => written.push(path) && honest()
    keep({ segmentBytes: 200_000 })
    await until(() => store.archive.state.next > 20)
    await settled()
    // The last one is new, and has the retention decision.
    const names = await segments()
    assert.deepEqual(written, [names[0], names.at(-1)].map(segmentPath))
    assert.equal((await segments()).length, store.archive.state.segments)
    await assertLikePeer()
  })

  it('is checked and repaired by fsck, which gives no verdict on a bucket that it cannot read', async () => {
    await archive()
    await close()
    const lost = (await segments())[3]
    await rm(pathOf(lost))
    const fetch = async (from) => answerFrom(peer, await peer.certificates.newest(), from)
    const { store: report, repair } = await fsck({ fetch, keys: [] })
    assert.deepEqual([...report.badBlocks], heights().slice(lost.first, lost.last + 1))
    assert.deepEqual(repair.missing, [])
    await reopen()
    assert.ok((await local()).length < 8, 'the new store has not brought the archive back')
    await assertLikePeer()
    await close()
    assert.deepEqual((await fsck()).findings.kept, [])
    const [name] = await segments()
    await rm(pathOf(name))
    await symlink(pathOf(name), pathOf(name))
    await assert.rejects(fsck(), { ...UNAVAILABLE, message: /bucket.* could not be read/ })
  })
})
