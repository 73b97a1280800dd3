/** Backup files: what is written is read back, and nothing else is. */
import assert from 'node:assert/strict'
import { mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import fc from 'fast-check'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { META } from '../../node/store/records/keys.ts'
import { readBackup, writeBackup } from '../../node/store/transfer/backup.ts'
import { BackupReader, BackupWriter } from '../../node/store/transfer/backup-file.ts'
import { toHex } from '../../src/bytes.ts'
import { QatError } from '../../src/errors.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { createGenesis } from '../../src/ledger/genesis.ts'
import { decodeSyncAnswer, encodeSyncAnswer } from '../../src/light/sync.ts'
import { ADA, ALICE, adminSigner, blockOn, entryOf, PARAMETERS, refused } from '../ledger/fixture.ts'
import { type MemoryKv, memoryKv } from '../support/memory-kv.ts'
import { type Chain, fillStore, makeChain } from './fixture.ts'

describe('backup files', function () {
  this.timeout(60_000)
  let dir: string
  let chain: Chain
  let source: LedgerStore
  let kv: MemoryKv
  let good: Uint8Array

  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-backup-'))
    chain = await makeChain(5)
    kv = memoryKv()
    source = await fillStore(kv, chain)
    await write(join(dir, 'good'))
    good = new Uint8Array(await readFile(join(dir, 'good')))
  })
  after(() => rm(dir, { recursive: true, force: true }))

  /** `blocksEach` makes several answers of what would fit into one. */
  const answers = (blocksEach: number) => async (from: number) => {
    const answer = await answerFrom(source, await source.certificates.newest(), from)
    const blocks = answer.blocks.slice(0, blocksEach)
    const last = chain.blocks[from + blocks.length - 2]!.block
    const index = last.seal.firstIndex + last.seal.count
    const path = await source.tree.inclusionPath(index, source.tip.size)
    return encodeSyncAnswer({ ...answer, blocks, path })
  }

  const write = (path: string, blocksEach = 2) =>
    writeBackup(path, chain.genesis.block.bytes, answers(blocksEach), opensslSuite, 5, () => {})

  async function read(bytes: Uint8Array): Promise<MemoryKv> {
    const path = join(dir, 'read')
    await writeFile(path, bytes)
    const into = memoryKv()
    const store = await LedgerStore.open(into, chain.genesis.block.bytes, { fresh: true })
    const reader = await BackupReader.open(path)
    try {
      await readBackup(reader, store, opensslSuite, () => {})
    } finally {
      await reader.close()
    }
    return into
  }

  it('leave nothing behind where the disk is full from the beginning', async () => {
    const handle = await open(join(dir, 'good'))
    const files = Object.getPrototypeOf(handle)
    await handle.close()
    const { writeFile: kept } = files
    files.writeFile = () => Promise.reject(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }))
    try {
      await assert.rejects(write(join(dir, 'full')), { code: 'ENOSPC' })
    } finally {
      files.writeFile = kept
    }
    assert.ok((await readdir(dir)).every((name) => !name.startsWith('full')))
  })

  it("restore everything except the node's promises", async () => {
    for (const blocksEach of [1, 2, 256]) {
      const path = join(dir, `by-${blocksEach}`)
      const { height, size } = await write(path, blocksEach)
      assert.deepEqual([height, size], [5, source.tip.size])
      const into = await read(new Uint8Array(await readFile(path)))
      const own = [META.hardState, META.cosigned].map(toHex)
      for (const name of own) assert.notDeepEqual(into.map.get(name), kv.map.get(name))
      for (const [key, value] of kv.map) {
        if (!own.includes(key)) assert.deepEqual(into.map.get(key), value, key)
      }
      assert.equal(into.map.size, kv.map.size)
    }
  })

  it('end at the newest certificate, although there are later blocks', async () => {
    const path = join(dir, 'waiting')
    const ahead = 7
    const { height } = await writeBackup(
      path,
      chain.genesis.block.bytes,
      answers(2),
      opensslSuite,
      ahead,
      () => {},
    )
    assert.equal(height, 5)
  })

  it('are rejected if a bit was changed, or if they are too short or too long', async () => {
    await fc.assert(
      fc.asyncProperty(fc.nat(), fc.constantFrom('flip', 'cut', 'add'), async (at, how) => {
        const bit = at % (8 * good.length)
        const bytes =
          how === 'cut'
            ? good.slice(0, bit >> 3)
            : how === 'add'
              ? new Uint8Array([...good, at & 255])
              : good.with(bit >> 3, good[bit >> 3]! ^ (1 << (bit & 7)))
        await assert.rejects(read(bytes), QatError)
      }),
      { numRuns: 60 },
    )
  })

  it('are rejected if answers at the end are missing, also with a correct checksum', async () => {
    const path = join(dir, 'short')
    const writer = await BackupWriter.create(path, chain.genesis.block.bytes)
    await writer.add(await answers(2)(1))
    await writer.finish()
    await assert.rejects(read(new Uint8Array(await readFile(path))), refused('truncated'))
  })

  it('are rejected if a signature is invalid, although the entry was certified', async () => {
    const { blocks } = await makeChain(2)
    let state = genesisState(chain.genesis)
    for (const { block, entries } of blocks) state = extend(state, block, entries)
    const entries = [await entryOf({ id: 'unsigned' })]
    const unsigned = { block: await blockOn(state, entries), entries }
    const store = await fillStore(memoryKv(), { ...chain, blocks: [...blocks, unsigned] })
    const answer = async (from: number) =>
      encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
    const path = join(dir, 'unsigned')
    const credulous = { ...opensslSuite, verify: async () => true }
    await writeBackup(path, chain.genesis.block.bytes, answer, credulous, 3, () => {})
    await assert.rejects(read(new Uint8Array(await readFile(path))), refused('bad-signature'))
  })

  it('are refused by a node of another ledger', async () => {
    const other = await createGenesis({ ...PARAMETERS, ledger: 'other.example' }, [ALICE, ADA], [adminSigner])
    const store = await LedgerStore.open(memoryKv(), other.block.bytes, { fresh: true })
    const reader = await BackupReader.open(join(dir, 'good'))
    try {
      await assert.rejects(
        readBackup(reader, store, opensslSuite, () => {}),
        refused('store-mismatch'),
      )
    } finally {
      await reader.close()
    }
  })

  it('follow changes of membership, and no certificate across one', async () => {
    const changed = await makeChain(5, 2, 3)
    const store = await fillStore(memoryKv(), changed)
    const genesis = changed.genesis.block.bytes
    const newest = (await store.certificates.newest())!
    const honest = async (from: number) => encodeSyncAnswer(await answerFrom(store, newest, from))
    const path = join(dir, 'changed')
    const { height } = await writeBackup(path, genesis, honest, opensslSuite, 5, () => {})
    assert.equal(height, 5, 'the boundary at 3 has a certificate of its own, and is not the end')
    const reader = await BackupReader.open(path)
    const restored = await LedgerStore.open(memoryKv(), genesis, { fresh: true })
    await readBackup(reader, restored, opensslSuite, () => {})
    await reader.close()
    assert.equal(restored.tip.hash, store.tip.hash)
    const boundary = restored.members.boundaryOf(1)!
    assert.equal(restored.members.newest.sequence, 1)
    assert.equal(await restored.certificates.at(boundary), await store.certificates.at(boundary))

    // Former validators that have kept their keys could certify any blocks after the change.
    const across = async (from: number) => {
      const blocks = changed.blocks.slice(from - 1).map(({ block }) => block.bytes)
      const path = await store.tree.inclusionPath(store.tip.size - 1, store.tip.size)
      return encodeSyncAnswer({ certificate: newest, path, blocks })
    }
    await assert.rejects(
      writeBackup(join(dir, 'across'), genesis, across, opensslSuite, 5, () => {}),
      refused('quorum-not-met'),
    )
  })

  it('store nothing from a source that lies, and leave no file behind', async () => {
    const honest = answers(2)
    const forged = async (from: number) => {
      const answer = decodeSyncAnswer(await honest(from))
      return encodeSyncAnswer({ ...answer, blocks: answer.blocks.toReversed() })
    }
    const path = join(dir, 'forged')
    const genesis = chain.genesis.block.bytes
    await assert.rejects(
      writeBackup(path, genesis, forged, opensslSuite, 5, () => {}),
      QatError,
    )
    assert.deepEqual(
      (await readdir(dir)).filter((name) => name.startsWith('forged')),
      [],
    )
  })
})
