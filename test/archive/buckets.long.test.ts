/** What the archive needs of real object stores: range reads, and deletions that leave no version or say that they do. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CreateBucketCommand, ListObjectVersionsCommand, PutObjectLegalHoldCommand } from '@aws-sdk/client-s3'
import { BlobServiceClient } from '@azure/storage-blob'
import { openBlobStore } from '../../node/blob/open.ts'
import { listSegments } from '../../node/store/blocks/archive/segment-name.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { Upkeep } from '../../node/store/transfer/archive-upkeep.ts'
import { Archiver, archiveAll } from '../../node/store/transfer/archiver.ts'
import { toHex, utf8 } from '../../src/bytes.ts'
import { fillStore, makeChain } from '../store/fixture.ts'
import { type Azurite, startAzurite } from '../support/azurite.ts'
import { type Seaweedfs, startSeaweedfs } from '../support/seaweedfs.ts'
import { setEnv } from '../support/set-env.ts'

/** Archives a chain, reads it, prunes an entry and deletes the replaced segment. */
async function archiveIn(address: string): Promise<void> {
  const chain = await makeChain(6, 8)
  const dir = await mkdtemp(join(tmpdir(), 'qat-archive-'))
  const store = await fillStore(await openStoreDirectory(dir, { archive: address }), chain)
  try {
    const { archive } = store
    const archiver = new Archiver(store, { node: 'ada', keepBytes: 0, segmentBytes: 100_000 })
    await archiveAll(archiver)
    const { block } = chain.blocks[0]
    assert.ok(await archive.isRemote(1))
    assert.equal(toHex(await store.chain.leaf(block.seal.firstIndex + 3)), toHex(block.leaves[3]))
    assert.equal(toHex(await store.chain.blockBytes(1)), toHex(block.bytes))
    await store.pruning.prune({
      height: 1,
      why: { prunedAt: 1, decision: 1 },
      pause: async () => {},
      isDue: () => true,
    })
    await archiver.repack([...archive.stale.keys()][0])
    const [path] = await archive.catalog.obsolete()
    await new Upkeep(archive, store.chain, async (work) => work()).remove(path)
    const bucket = await archive.bucket()
    const names = await listSegments(bucket)
    assert.deepEqual([names.length, names[0].tombstones], [archive.state.segments, 8])
    assert.equal(await bucket.readRange(path, 0, 10), undefined)
    await bucket.purge(path)
    assert.equal((await bucket.readRange('archive.json', 5_000, 6_000)).length, 0)
  } finally {
    await store.close()
    await rm(dir, { recursive: true })
  }
}

describe('an archive in SeaweedFS', function () {
  this.timeout(240_000)
  let server: Seaweedfs | undefined
  let restoreEnv = () => {}
  before(async function () {
    server = await startSeaweedfs('plain')
    if (!server) this.skip()
    restoreEnv = setEnv(server.env)
    await server.client.send(new CreateBucketCommand({ Bucket: 'locked', ObjectLockEnabledForBucket: true }))
  })
  after(async () => {
    await server?.stop()
    restoreEnv()
  })
  const versions = async (Prefix: string) => {
    const found = await server.client.send(new ListObjectVersionsCommand({ Bucket: 'locked', Prefix }))
    return [...(found.Versions ?? []), ...(found.DeleteMarkers ?? [])]
  }

  it('works without versioning', () => archiveIn('s3://plain/ada'))

  it('leaves no version of a replaced segment', async () => {
    await archiveIn('s3://locked/ada')
    const names = await listSegments(await openBlobStore('s3://locked/ada'))
    assert.equal((await versions('ada/segments/')).length, names.length)
  })

  it('reports a deletion that Object Lock refuses', async () => {
    const bucket = await openBlobStore('s3://locked')
    await bucket.write('held', utf8('content'))
    const hold = (Status) =>
      server.client.send(
        new PutObjectLegalHoldCommand({ Bucket: 'locked', Key: 'held', LegalHold: { Status } }),
      )
    await hold('ON')
    await assert.rejects(bucket.purge('held'), { code: 'file', message: /held could not be removed/ })
    assert.equal((await versions('held')).length, 1)
    await hold('OFF')
    await bucket.purge('held')
    assert.deepEqual(await versions('held'), [])
  })
})

describe('an archive in Azurite', function () {
  this.timeout(240_000)
  let server: Azurite | undefined
  let restoreEnv = () => {}
  after(async () => {
    await server?.stop()
    restoreEnv()
  })

  it('works', async function () {
    server = await startAzurite()
    if (!server) this.skip()
    restoreEnv = setEnv({ AZURE_STORAGE_CONNECTION_STRING: server.connection })
    await BlobServiceClient.fromConnectionString(server.connection).createContainer('ada')
    await archiveIn(`${server.account}/ada`)
  })
})
