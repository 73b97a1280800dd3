/** What a store has after entries were pruned: everything but their content. */

import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { compareEvents } from '../../node/ledger/intake/verdict.ts'
import { LedgerReader } from '../../node/ledger/reading/reader.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { Findings } from '../../node/store/check/finding.ts'
import { checkStore } from '../../node/store/check/fsck.ts'
import { LedgerStore, StoreParts } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { readBackup, writeBackup } from '../../node/store/transfer/backup.ts'
import { BackupReader, BackupWriter } from '../../node/store/transfer/backup-file.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { type MemoryKv, memoryKv } from '../support/memory-kv.ts'
import { type Chain, fillStore, makeChain, withRetention } from './fixture.ts'

const ENTRIES = 4
const BLOCKS = 5
const WITH_CHANGE = 3
const WHY = { prunedAt: Date.UTC(2027, 0, 1), decision: 9 }

describe('a store whose old entries were pruned', function () {
  this.timeout(60_000)
  let chain: Chain
  let kv: MemoryKv
  let store: LedgerStore
  let whole: LedgerStore
  before(async () => {
    chain = await makeChain(BLOCKS, ENTRIES, WITH_CHANGE)
    whole = await fillStore(memoryKv(), chain)
    kv = memoryKv()
    store = await fillStore(kv, chain)
    for (const height of [2, 3]) await prune(height, ({ claims }) => claims[0]?.subject !== 'app-1')
    await prune(4, () => true)
  })

  const prune = (height: number, isDue: (entry: Entry) => boolean) =>
    store.pruning.prune({ height, isDue, why: WHY, pause: async () => {} })
  const readerOf = async (of: LedgerStore) =>
    new LedgerReader(of, {
      size: of.tip.size,
      note: await of.certificates.newest(),
      sequence: of.members.newest.sequence,
      policyAt: (size) => policyOf(of.genesis.parameters.ledger, of.members.at(size)),
    })
  const findings = async (raw: MemoryKv) => {
    const found = new Findings()
    await checkStore({
      parts: StoreParts.within(raw),
      genesis: chain.genesis,
      findings: found,
      name: 'ada',
      suite: opensslSuite,
      onProgress: () => {},
    })
    return found.kept.map(({ where, what }) => `${where} ${what}`)
  }

  it('has the same tree, and blocks that prove themselves', async () => {
    deepEqual(await prune(4, () => true), { entries: 0, bytes: 0 }, 'nothing is pruned twice')
    for (const { block } of chain.blocks) {
      const found = decodeBlock((await store.chain.blockBytes(block.seal.height))!, true)
      deepEqual(found.leafHashes, block.leafHashes)
    }
    deepEqual(await store.tree.root(store.tip.size), await whole.tree.root(whole.tip.size))
  })

  it('keeps the changes of the members', async () => {
    const index = await store.leaves.change(1)
    ok((await store.chain.entry(index!)).change)
    await store.chain.reload()
    equal(store.members.newest.sequence, 1)
  })

  it('is sound for fsck, also when everything with a source is gone', async () => {
    deepEqual(await findings(kv), [])
    for (let height = 1; height <= BLOCKS; height++) await prune(height, () => true)
    deepEqual(await findings(kv), [])
    const { source } = chain.blocks[0]!.entries[0]!.claims[0]!
    deepEqual((await store.values.find('source', source, 10, () => {})).values, [])
  })

  it('says when and why the content of an entry is gone, and finds the others', async () => {
    const reader = await readerOf(store)
    const { id } = chain.blocks[1]!.entries[0]!
    const index = (await reader.indexOf(id))!
    await rejects(reader.entryAt(index), {
      code: 'pruned',
      facts: { index, id, pruned: '2027-01-01T00:00:00.000Z', decision: 9 },
    })
    await rejects(reader.bundle(id), { code: 'pruned' })
    await rejects(
      reader.tile({ level: 'entries', index: 0, width: 8 }, () => {}),
      { code: 'pruned' },
    )
    deepEqual(
      await reader.inclusion(index, store.tip.size),
      await (await readerOf(whole)).inclusion(index, whole.tip.size),
    )
    const { entries } = await reader.query({ order: 'asc', limit: 100 }, () => {})
    ok(entries.every(({ entry }) => entry.payload !== undefined))
  })

  it('still knows its events', async () => {
    const [entry] = chain.blocks[1]!.entries
    const { leaf } = await store.leaves.recorded(entry!)
    const recorded = await store.chain.entry(leaf!)
    deepEqual(compareEvents(entry!, recorded), { outcome: 'duplicate', id: entry!.id })
    const [other] = chain.blocks[4]!.entries
    equal(compareEvents(other!, recorded).outcome, 'conflict')
  })

  it('gives the room back to the disk', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-pruned-'))
    const sizeNow = async () => {
      const files = (await readdir(dir)).filter((name) => name.endsWith('.ldb'))
      const sizes = await Promise.all(files.map(async (name) => (await stat(join(dir, name))).size))
      return sizes.reduce((sum, size) => sum + size, 0)
    }
    const level = await openStoreDirectory(dir)
    try {
      const onDisk = await fillStore(level, chain)
      await onDisk.pruning.compact(1, BLOCKS)
      const before = await sizeNow()
      let bytes = 0
      for (let height = 1; height <= BLOCKS; height++) {
        const task = { height, isDue: () => true, why: WHY, pause: async () => {} }
        bytes += (await onDisk.pruning.prune(task)).bytes
      }
      await onDisk.pruning.compact(1, BLOCKS)
      ok((await sizeNow()) < before - 0.9 * bytes)
    } finally {
      await level.close()
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('is neither backed up nor restored without a decision that allows the tombstones', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-pruned-'))
    try {
      const path = join(dir, 'backup')
      const { bytes } = chain.genesis.block
      const answer = async (from: number) =>
        encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
      const refusal = /Block \d lacks entries, and no retention decision allows/
      await rejects(
        writeBackup(path, bytes, answer, opensslSuite, BLOCKS, () => {}),
        refusal,
      )
      const writer = await BackupWriter.create(path, bytes)
      for (const from of [1, WITH_CHANGE + 1]) await writer.add(await answer(from))
      await writer.finish()
      const reader = await BackupReader.open(path)
      const restored = await LedgerStore.open(memoryKv(), bytes, { fresh: true })
      await rejects(
        readBackup(reader, restored, opensslSuite, () => {}),
        refusal,
      )
      await reader.close()
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('can be backed up and restored', async () => {
    const store = await fillStore(memoryKv(), await withRetention(chain))
    await store.pruning.prune({ height: 2, isDue: () => true, why: WHY, pause: async () => {} })
    const dir = await mkdtemp(join(tmpdir(), 'qat-pruned-'))
    try {
      const path = join(dir, 'backup')
      const { bytes } = chain.genesis.block
      const answer = async (from: number) =>
        encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
      await writeBackup(path, bytes, answer, opensslSuite, BLOCKS, () => {})
      const into = memoryKv()
      const restored = await LedgerStore.open(into, bytes, { fresh: true })
      const reader = await BackupReader.open(path)
      await readBackup(reader, restored, opensslSuite, () => {})
      await reader.close()
      // The validator of this ledger has signed more than a restored store knows.
      deepEqual(
        (await findings(into)).filter((line) => !line.startsWith('the checkpoint cosigned last')),
        [],
      )
      equal(restored.tip.hash, store.tip.hash)
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })
})
