/** The archiver and pruning go on while a node reopens its store, and must not bring pruned content back. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { outboxKey } from '../../node/store/records/keys.ts'
import { Archiver } from '../../node/store/transfer/archiver.ts'
import { passTurns } from '../support/turns.ts'
import { fillStore, makeChain } from './fixture.ts'

describe('a store with an archive that is being reopened', () => {
  let dir: string
  let store: LedgerStore
  let archiver: Archiver
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-reopening-'))
    const parts = await openStoreDirectory(join(dir, 'store'), { archive: join(dir, 'bucket') })
    store = await fillStore(parts, await makeChain(3, 1))
    archiver = new Archiver(store, { node: 'ada', keepBytes: 0, segmentBytes: 1 })
    await archiver.packNext(3)
    await archiver.freeNext()
  })
  afterEach(() => store.close().finally(() => rm(dir, { recursive: true })))

  const prune = () =>
    store.pruning.prune({
      height: 1,
      why: { prunedAt: 1, decision: 1 },
      isDue: () => true,
      pause: async () => {},
    })
  const isPruned = async () => (await store.chain.leaves(first(), first(), () => {}))[0].leaf.length === 0
  const first = () => store.genesis.block.leaves.length

  /** Begins `work` when the reopening is about to read this part of the catalog. */
  async function whileReading(part: 'state' | 'stale', work: () => Promise<unknown>): Promise<void> {
    const { catalog } = store.archive
    const read = catalog[part].bind(catalog)
    let working: Promise<unknown> | undefined
    catalog[part] = async () => {
      working = work()
      await Promise.race([working, passTurns(200)])
      return read()
    }
    await store.reopen()
    await working
  }

  it('does not free a block whose segment is stale', async () => {
    await archiver.packNext(3)
    await prune()
    await whileReading('stale', () => archiver.freeNext())
    assert.ok(await isPruned())
  })

  it('marks a segment as stale that a failed write has added to the catalog', async () => {
    const { records } = store.parts
    const { write } = records
    records.write = (...given) => write(...given).then(() => Promise.reject(new Error('failed')))
    await assert.rejects(archiver.packNext(3), /failed/)
    records.write = write
    await whileReading('state', prune)
    await archiver.freeNext()
    assert.ok(await isPruned())
  })

  it('lets an event for the outbox wait, because not every caller repeats one', async () => {
    const [key, value] = [outboxKey('/ada', 'event'), Uint8Array.of(1)]
    await whileReading('state', () => store.records.write([{ key, value }], true))
    assert.deepEqual([...(await store.records.get(key))], [1])
  })
})
