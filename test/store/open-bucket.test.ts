/** What an archive must not give away: credentials in its address, and the content of entries in its directory. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { archiveSetting } from '../../node/folder/archive-setting.ts'
import { openBucket } from '../../node/store/blocks/archive/open-bucket.ts'

describe('the bucket of an archive', () => {
  const BYTES = Uint8Array.of(1)
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-bucket-'))
  })
  afterEach(() => rm(dir, { recursive: true }))

  it('has no credentials in its address, which is logged', async () => {
    const isRefused = ({ code, message }) => code === 'usage' && !message.includes('s3cret')
    for (const to of [
      's3://key:s3cret@ledger/alpha',
      's3://key:s3cret/with+slash@ledger/alpha',
      'https://127.0.0.1/ledger?sig=s3cret',
      'HTTPS://ada:s3cret@127.0.0.1/ledger',
    ]) {
      assert.throws(() => archiveSetting(dir, { name: 'ada', archive: { to } }), isRefused, to)
      await assert.rejects(openBucket(to), isRefused, to)
    }
    const to = 's3://ledger/ada@risk'
    assert.equal(archiveSetting(dir, { name: 'ada', archive: { to } }).address, to)
  })

  it('is a private directory if the node creates it', async function () {
    if (process.platform === 'win32') this.skip()
    await (await openBucket(join(dir, 'new'))).write('a/b', BYTES)
    assert.equal((await stat(join(dir, 'new'))).mode & 0o777, 0o700)
  })

  it('keeps no draft of a write that has failed', async () => {
    await writeFile(join(dir, 'a'), BYTES)
    await assert.rejects((await openBucket(dir)).write('a/b', BYTES), { code: 'file' })
    assert.deepEqual(await readdir(join(dir, '.drafts')), [])
  })

  it('removes the draft of a killed process before it confirms a purge, however soon it was restarted', async () => {
    const draft = join(dir, '.drafts', 'killed')
    await mkdir(join(dir, '.drafts'))
    await writeFile(draft, BYTES)
    const bucket = await openBucket(dir)
    await bucket.write('a', BYTES)
    await utimes(draft, 1, 1)
    await bucket.purge('a')
    assert.deepEqual(await readdir(join(dir, '.drafts')), [])
  })
})
