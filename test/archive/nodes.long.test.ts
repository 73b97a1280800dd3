/** Real nodes with an archive: in SeaweedFS, which is killed under load, and on a disk that is smaller than the ledger. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cp, rm, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { openBlobStore } from '../../node/blob/open.ts'
import { listSegments, segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { envelopeJson, event, signedEvent, type TestCluster, until } from '../support/cluster.ts'
import { Operator } from '../support/operator.ts'
import { type Seaweedfs, startSeaweedfs } from '../support/seaweedfs.ts'
import { setEnv } from '../support/set-env.ts'
import { startSingleNode } from '../support/single-node.ts'
import { smallDisk, unmount } from '../support/small-disk.ts'
import { startUsedLedger, type UsedLedger } from '../support/used-ledger.ts'

const STEP_MS = 240_000
const padding = randomBytes(30_000).toString('base64')

/** Records entries of about 60 kB, eight at a time. Returns their ids. */
async function load(cluster: TestCluster, count: number): Promise<string[]> {
  const submit = async () => {
    const entry = await signedEvent(cluster.submitter, { data: { padding } })
    const call = () => cluster.call('alpha', 'entry.submit', { entry: envelopeJson(entry), wait: 'final' })
    // A loaded machine may elect another leader.
    await until(
      () =>
        call().then(
          ({ status }) => status === 'final',
          () => false,
        ),
      STEP_MS,
    )
    return entry.id
  }
  const ids = []
  while (ids.length < count) ids.push(...(await Promise.all(Array.from({ length: 8 }, submit))))
  return ids
}

const archiveOf = async (cluster: TestCluster) =>
  (await cluster.call('alpha', 'cluster.status')).store.archive

describe('a node with its archive in SeaweedFS', function () {
  this.timeout(2 * STEP_MS)
  const ADDRESS = 's3://ledger/alpha'
  const repeated = event({ id: 'repeated' })
  let server: Seaweedfs | undefined
  let restoreEnv = () => {}
  let cluster: UsedLedger
  let operator: Operator
  let ids: string[]
  const get = (id: string) => cluster.call('alpha', 'entry.get', { id })
  const untilReadable = (id: string) => until(() => get(id).then(Boolean, () => false), STEP_MS)
  const restart = async () => {
    await cluster.stop('alpha')
    await cluster.start('alpha')
  }

  before(async function () {
    server = await startSeaweedfs('ledger')
    if (!server) this.skip()
    restoreEnv = setEnv(server.env)
    cluster = await startUsedLedger()
    // The node moves its archive from a directory to the bucket.
    await cluster.stop('alpha')
    await changeSettings(cluster.folder('alpha'), { archive: { to: ADDRESS, keepMiB: 1 } })
    await cluster.start('alpha')
    const { segments } = await archiveOf(cluster)
    const bucket = await openBlobStore(ADDRESS)
    await until(async () => (await listSegments(bucket)).length >= segments, STEP_MS)
    await rm(join(cluster.folder('alpha'), 'archive'), { recursive: true })
    await cluster.settled()
    operator = await Operator.at(cluster.dir, () => ({
      QAT_RPC: cluster.url('alpha'),
      QAT_TOKEN: cluster.token,
    }))
    await cluster.call('alpha', 'event.submit', { event: repeated, wait: 'final' })
    ids = await load(cluster, 96)
    await until(async () => (await archiveOf(cluster)).segments >= segments + 3, STEP_MS)
  })
  after(async () => {
    await cluster?.close()
    await server?.stop()
    restoreEnv()
  })

  it('orders and restarts while the bucket is down, and says which reads must wait', async () => {
    const loading = load(cluster, 64)
    await server.kill()
    ids.push(...(await loading))
    await until(async () => (await archiveOf(cluster)).failingMs !== undefined, STEP_MS)
    await restart()
    ids.push(...(await load(cluster, 8)))
    await assert.rejects(get(ids[0]), {
      code: 'archive-unavailable',
      message: /archive, which is unavailable/,
    })
    assert.equal((await get(ids.at(-1))).status, 'final')
    const [old, fresh] = await Promise.allSettled(
      [repeated, event()].map((each) =>
        cluster.call('alpha', 'event.submit', { event: each, wait: 'pending' }),
      ),
    )
    assert.deepEqual([old.reason?.code, fresh.reason], ['archive-unavailable', undefined])
    await operator.untilListed(['archive-failing'], true, STEP_MS)
    assert.match(
      await operator.follow('archive-failing', 'qat status'),
      /^Archive +\d+ blocks in .*failing for \d+ s: s3:/m,
    )
  })

  it('catches up when the bucket is back, and serves proofs, queries, audits and backups from it', async () => {
    const before = (await archiveOf(cluster)).segments
    server.restart()
    ids.push(...(await load(cluster, 16)))
    await until(async () => {
      const { segments, problem, lostSegments } = await archiveOf(cluster)
      return segments > before + 1 && problem === undefined && lostSegments === 0
    }, STEP_MS)
    await untilReadable(ids[0])
    await cluster.assertPast('alpha')
    await operator.succeed(
      `qat prove ${ids[1]} --out proof --policy policy && qat verify proof --policy policy`,
    )
    const { entries } = await cluster.call('alpha', 'entry.query', {
      type: 'com.example.build',
      order: 'asc',
      limit: 9,
    })
    assert.deepEqual(
      entries
        .slice(1)
        .map(({ id }) => id)
        .sort(),
      ids.slice(0, 8).sort(),
    )
    assert.match(await operator.succeed('qat audit --policy policy'), /^VERIFIED/)
    assert.match(await operator.succeed('qat node backup --out ledger.backup'), /The backup was verified/)
    const metrics = await (await fetch(`${cluster.url('alpha')}/metrics`)).text()
    assert.match(metrics, /^qat_archive_reads_total\{outcome="ok".*\} [1-9]/m)
  })

  it('restores a deleted segment from its peers', async () => {
    const bucket = await openBlobStore(ADDRESS)
    // The first one has tombstones.
    const [lost] = await listSegments(bucket)
    await bucket.remove(segmentPath(lost))
    await restart()
    await until(async () => (await archiveOf(cluster)).restoredSegments === 1, STEP_MS)
    // A peer's tombstones have another time, and so the segment has another hash.
    assert.deepEqual({ ...(await listSegments(bucket))[0], hash: lost.hash }, lost)
    for (const id of ids) await get(id)
  })

  it('passes fsck, and does not start once the setting is removed', async () => {
    await cluster.stop('alpha')
    await operator.succeed(`qat node fsck ${cluster.folder('alpha')}`)
    await changeSettings(cluster.folder('alpha'), ({ archive: _, ...others }) => others)
    await assert.rejects(cluster.start('alpha'), {
      message: /are archived in s3:\/\/ledger\/alpha, but qat\.yaml/,
    })
  })
})

describe('a ledger that is larger than the disk of its node', function () {
  this.timeout(3 * STEP_MS)
  const DISK_MIB = 110
  let disk: string | undefined
  let cluster: TestCluster | undefined
  after(async () => {
    await cluster?.close()
    if (disk !== undefined) unmount(disk)
  })

  it('is recorded, read, backed up and restored', async function () {
    disk = smallDisk(`${DISK_MIB}m`)
    if (disk === undefined) this.skip()
    cluster = await startSingleNode(async (dir) => {
      await cp(join(dir, 'store'), join(disk, 'store'), { recursive: true })
      await rm(join(dir, 'store'), { recursive: true })
      await symlink(join(disk, 'store'), join(dir, 'store'))
      await changeSettings(dir, { archive: { to: '../archive' } })
    })
    const ids = await load(cluster, 2_400)
    await until(async () => (await archiveOf(cluster)).bytes > DISK_MIB * 2 ** 20, STEP_MS)
    for (const id of [ids[0], ids[1_000]])
      assert.equal((await cluster.call('alpha', 'entry.prove', { id })).id, id)
    await cluster.stop('alpha')
    const operator = await Operator.at(cluster.dir, () => ({}))
    const dir = cluster.folder('alpha')
    await operator.succeed(`qat node backup --out ledger.backup --dir ${dir}`)
    await operator.succeed(`qat node restore ledger.backup --dir ${dir} --force`)
    await operator.succeed(`qat node fsck ${dir}`)
  })
})
