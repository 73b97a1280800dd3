/** The scrubber over a real store: what it finds, what it repairs, and what it refuses to take from a peer. */

import assert from 'node:assert/strict'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { BlockRepairs } from '../../node/ledger/scrub/block-repairs.ts'
import { Scrubber } from '../../node/ledger/scrub/scrubber.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { Throttle } from '../../node/platform/throttle.ts'
import { toBinary } from '../../node/store/base/coding.ts'
import { BlockFiles } from '../../node/store/blocks/block-files.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { eventKey, factsKey, indexKey, leafKey } from '../../node/store/records/keys.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { u64, utf8 } from '../../src/bytes.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { refused } from '../ledger/fixture.ts'
import { until } from '../support/cluster.ts'
import { memoryKv } from '../support/memory-kv.ts'
import {
  blockFilesOf,
  type Chain,
  fillStore,
  makeChain,
  RETENTION_TIME,
  recordsOf,
  withRetention,
} from './fixture.ts'

const corrupt = refused('store-damaged')
const unpaced = async (work) => work()
/** Makes the pauses of the rate limit and of retries a hundred times shorter. */
const hurried = { ...systemClock, after: (ms, fn) => systemClock.after(ms < 30_000 ? ms / 100 : ms, fn) }

describe('the scrubber', function () {
  this.timeout(60_000)
  let chain: Chain & { decision: number }
  let dir: string
  let raw: Awaited<ReturnType<typeof openStoreDirectory>>
  let store: Awaited<ReturnType<typeof fillStore>>
  let peer: typeof store
  let scrubber: Scrubber | undefined
  let fatal: unknown
  const featureStores = new Map()
  before(async () => {
    chain = await withRetention(await makeChain(3, 10))
  })
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-scrub-'))
    raw = await openStoreDirectory(dir)
    store = await fillStore(raw, chain)
    peer = await fillStore(memoryKv(), chain)
    fatal = undefined
  })
  afterEach(async () => {
    await scrubber?.stop()
    await raw.close()
    await rm(dir, { recursive: true })
  })

  const honest = {
    name: 'honest',
    sync: async (from) => encodeSyncAnswer(await answerFrom(peer, await peer.certificates.newest(), from)),
  }
  function start(sources = [honest]) {
    scrubber = new Scrubber({
      ...{ store, featureStores, sources: () => sources, periodMs: 86_400_000, clock: hurried },
      ...{ logger: createLogger('ada', 'silent'), meters: createMeters({}) },
      onFatal(error) {
        fatal = error
      },
    })
    scrubber.start()
    return scrubber
  }
  async function scrub(sources?) {
    start(sources).scrubNow()
    await until(() => scrubber.status.scrubbed !== undefined || fatal !== undefined)
  }
  const content = () => recordsOf(raw)
  const prune = (of, height: number, subject: string, prunedAt = RETENTION_TIME) =>
    of.pruning.prune({
      ...{ height, why: { prunedAt, decision: chain.decision }, pause: async () => {} },
      isDue: ({ claims }) => claims[0].subject === subject,
    })

  it('finds nothing in an intact store, also with pruned entries', async () => {
    await prune(store, 2, 'app-1')
    await scrub()
    const { scrubbed: _, ...counts } = scrubber.status
    assert.deepEqual(
      [counts, fatal],
      [{ corruptBlocks: 0, repairedBlocks: 0, repairedRecords: 0 }, undefined],
    )
  })

  it('names the corrupt store of a feature, and goes on', async () => {
    const inbox = await openLevel(join(dir, 'inbox'))
    try {
      await inbox.write([{ key: utf8('key'), value: utf8('value') }], true)
      await inbox.compact({ from: utf8('a'), to: utf8('z') })
      featureStores.set('inbox', inbox)
      const table = join(
        dir,
        'inbox',
        (await readdir(join(dir, 'inbox'))).find((name) => name.endsWith('.ldb')),
      )
      await writeFile(table, (await readFile(table)).with(5, 0))
      await scrub()
      assert.deepEqual([scrubber.status.corruptStores, fatal], [['inbox'], undefined])
    } finally {
      featureStores.clear()
      await inbox.close()
    }
  })

  it('rebuilds derived records that are missing, corrupt or wrong', async () => {
    const before = await content()
    const { block, entries } = chain.blocks[1]
    const wrong = leafKey(entries[1].hash)
    const index = [{ key: eventKey(entries[0].names[0]) }, { key: wrong, value: u64(3) }]
    await raw.write({ records: [{ key: factsKey(3) }], index }, true)
    const unsealed = {
      key: toBinary(indexKey('subject', 'app-0', block.seal.firstIndex)),
      value: 'no checksum',
    }
    const { records, adopt } = store.indexes.amendments.stage([unsealed])
    await raw.records.write(records, true).then(adopt)
    await scrub()
    assert.equal(scrubber.status.repairedRecords, 4)
    assert.deepEqual(await content(), before)
  })

  it('restores all blocks after their directory was deleted, past peers that fail or lie', async () => {
    const before = await content()
    await rm(join(dir, 'blocks'), { recursive: true })
    const other = await fillStore(memoryKv(), await makeChain(3, 1))
    const lying = async (from) =>
      encodeSyncAnswer(await answerFrom(other, await other.certificates.newest(), from))
    await scrub([
      { name: 'down', sync: () => Promise.reject(new Error('down')) },
      { name: 'lying', sync: lying },
      honest,
    ])
    await until(() => scrubber.status.corruptBlocks === 0)
    assert.ok(scrubber.status.repairedBlocks >= 3)
    assert.deepEqual(await content(), before)
  })

  it('hears of a read that meets a corrupt block, and reports it until a peer has it', async () => {
    const sources = []
    start(sources)
    const [file] = (await blockFilesOf(dir)).sort()
    await writeFile(file, (await readFile(file)).fill(0, 100, 110))
    await assert.rejects(store.chain.leaf(chain.blocks[0].block.seal.firstIndex), corrupt)
    assert.equal(scrubber.status.corruptBlocks, 1)
    sources.push(honest)
    await until(() => scrubber.status.repairedBlocks === 1)
    assert.deepEqual(await store.chain.blockBytes(1), chain.blocks[0].block.bytes)
  })

  it('lets a node start without applied blocks below its newest one', async () => {
    await rm((await blockFilesOf(dir)).sort()[1])
    assert.deepEqual(
      (await store.log.blocksFrom(0)).map(({ seal }) => seal.height),
      [3, 4],
    )
    await raw.write({ blocks: [{ height: 4 }] }, true)
    await assert.rejects(store.log.blocksFrom(0), corrupt)
  })

  it('replaces the file of a block that has an unreadable sector', async () => {
    const [file] = (await blockFilesOf(dir)).sort()
    const { read } = BlockFiles.prototype
    BlockFiles.prototype.read = async function (name) {
      if (file.endsWith(name)) throw Object.assign(new Error('EIO: i/o error, read'), { code: 'EIO' })
      return read.call(this, name)
    }
    try {
      assert.equal(await store.scrubbing.isLost(1, unpaced), true)
      await scrub()
      await until(() => scrubber.status.repairedBlocks === 1)
      assert.deepEqual(await store.chain.blockBytes(1), chain.blocks[0].block.bytes)
    } finally {
      BlockFiles.prototype.read = read
    }
  })

  it('gives up on a peer that sends other blocks, and asks for the remaining ones in the next round', async () => {
    const asked = []
    const sync = (from) => {
      asked.push(from)
      return honest.sync(4)
    }
    const ports = { store, sources: () => [{ name: 'lying', sync }], clock: hurried, onRepaired() {} }
    const logger = createLogger('ada', 'silent')
    const repairs = new BlockRepairs({ ...ports, logger }, new AbortController().signal)
    const lost = Array.from({ length: 10 }, (_, i) => 5 + i)
    for (const height of lost) repairs.add(height)
    for (const expected of [lost.slice(0, 8), lost.slice(8), lost.slice(0, 8)]) {
      await repairs.round()
      assert.deepEqual(asked.splice(0), expected)
    }
  })

  it('takes only a block with the same entries pruned', async () => {
    const offer = async (height: number) =>
      store.scrubbing.restore(height, decodeBlock(await peer.chain.blockBytes(height), true), Date.now())
    await prune(store, 2, 'app-1')
    await rm(join(dir, 'blocks'), { recursive: true })
    assert.equal(await offer(2), false, 'pruned content must not come back')
    await prune(peer, 2, 'app-1', RETENTION_TIME + 1)
    assert.equal(await offer(2), true)
    for (const height of [1, 3]) {
      await prune(peer, height, 'app-0')
      assert.equal(await offer(height), false, 'content must not be withheld')
    }
    const { leaves, holes } = decodeBlock(await peer.chain.blockBytes(2), true)
    const forgeries = [
      { names: [new Uint8Array(32)] },
      { decision: 1 },
      { decision: chain.decision + 1 },
      { decision: 2 ** 40 },
      { prunedAt: RETENTION_TIME - 7_200_000 },
      { prunedAt: Date.now() + 7_200_000 },
      { prunedAt: Number.MAX_SAFE_INTEGER },
    ]
    for (const forged of forgeries) {
      const changed = new Map([...holes].map(([place, hole]) => [place, { ...hole, ...forged }]))
      const bytes = encodeLeaves({ leaves, holes: changed })
      assert.equal(
        await store.scrubbing.restore(2, decodeBlock(bytes, true), Date.now(), true),
        false,
        JSON.stringify(forged),
      )
    }
  })

  it('takes names that a lost index cannot confirm only from more validators than may lie', async () => {
    await Promise.all([prune(store, 2, 'app-1'), prune(peer, 2, 'app-1')])
    await raw.close()
    for (const part of ['blocks', 'index']) await rm(join(dir, part), { recursive: true })
    raw = await openStoreDirectory(dir)
    store = await LedgerStore.open(raw, chain.genesis)
    const { leaves, holes, bytes } = decodeBlock(await peer.chain.blockBytes(2), true)
    const source = (name: string, change: (place: number) => object = () => ({})) => {
      const changed = new Map([...holes].map(([place, hole]) => [place, { ...hole, ...change(place) }]))
      const blocks = [encodeLeaves({ leaves, holes: changed })]
      return { name, member: {}, sync: async () => encodeSyncAnswer({ certificate: '', path: [], blocks }) }
    }
    const invented = (place: number) => ({ names: [new Uint8Array(32).fill(place)] })
    const validators = ['ada', 'liar', 'first', 'second'].map((name) => ({ name }))
    const validatorByName = new Map(validators.map((each) => [each.name, each]))
    const members = { newest: { validators, validatorByName, cosigners: 3 } }
    const sources = [
      source('liar', invented),
      source('learner', invented),
      source('first', () => ({ prunedAt: RETENTION_TIME + 1 })),
    ]
    const ports = { store: { ...store, members }, sources: () => sources, clock: hurried, onRepaired() {} }
    const logger = createLogger('ada', 'silent')
    const repairs = new BlockRepairs({ ...ports, logger }, new AbortController().signal)
    repairs.add(2)
    for (let round = 0; round < 2; round++) {
      await repairs.round()
      assert.equal(repairs.size, 1)
    }
    sources.push(source('second'))
    await repairs.round()
    assert.deepEqual(await store.chain.blockBytes(2), bytes)
  })

  for (const way of ['a pass', 'a read']) {
    it(`stops the node when ${way} meets a corrupt table`, async () => {
      await store.reopen()
      const table = join(
        dir,
        (await readdir(dir)).find((name) => name.endsWith('.ldb')),
      )
      await writeFile(table, (await readFile(table)).fill(0))
      if (way === 'a pass') await scrub()
      else {
        start()
        await assert.rejects(store.chain.blockBytes(4), corrupt)
      }
      assert.ok(corrupt(fatal))
    })
  }

  it('continues an interrupted pass, and begins the next one at genesis', async () => {
    await raw.write(
      { index: [{ key: leafKey(chain.blocks[0].entries[0].hash) }], blocks: [{ height: 4 }] },
      true,
    )
    await store.scrubbing.setCursor(3)
    await scrub()
    await until(() => scrubber.status.repairedBlocks === 1)
    assert.deepEqual([scrubber.status.repairedRecords, await store.scrubbing.cursor()], [0, 0])
    scrubber.scrubNow()
    await until(() => scrubber.status.repairedRecords === 1)
  })
})

describe('the pace of background work', () => {
  it('keeps the work below its share of the time, and ends with the signal', async () => {
    let [nowMs, workedMs] = [0, 0]
    const after = (ms, fn) => {
      nowMs += ms
      return systemClock.after(0, fn)
    }
    const stop = new AbortController()
    const throttle = new Throttle({ elapsed: () => nowMs, after }, 0.025, stop.signal)
    const work = () => {
      nowMs += 1
      workedMs += 1
    }
    for (let i = 0; i < 100; i++) await throttle.paced(work)
    assert.ok(workedMs / nowMs > 0.01 && workedMs / nowMs <= 0.025, `${workedMs} of ${nowMs} ms`)
    // The process is suspended for an hour.
    const resumedMs = nowMs + 3_600_000
    await throttle.paced(() => (nowMs = resumedMs))
    assert.equal(nowMs - resumedMs, 60_000)
    stop.abort()
    await assert.rejects(throttle.paced(work), { name: 'AbortError' })
  })
})
