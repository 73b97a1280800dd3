/** fsck names a changed byte in the files of a data directory that lie outside of all stores. */
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { cp, mkdir, mkdtemp, readFile, rename, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { checkOtherFiles } from '../../node/folder/check-files.ts'
import { keepReason } from '../../node/folder/evidence-folder.ts'
import { recordFingerprints, refuseCorruptFiles } from '../../node/folder/fingerprints.ts'
import { checkedRecord } from '../../node/platform/checked-slots.ts'
import { Findings } from '../../node/store/check/finding.ts'

const MODIFIED = 1_700_000_000.25

describe('the files beside the stores', () => {
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-files-'))
  })
  afterEach(() => rm(dir, { recursive: true }))
  const put = async (file: string, content: string | Uint8Array, modified = MODIFIED) => {
    await mkdir(dirname(join(dir, file)), { recursive: true })
    await writeFile(join(dir, file), content, { mode: 0o600 })
    await utimes(join(dir, file), modified, modified)
  }
  const flip = async (file: string, at: number, modified = MODIFIED) => {
    const bytes = await readFile(join(dir, file))
    bytes[at] ^= 1
    await put(file, bytes, modified)
  }
  const named = async () => {
    const findings = new Findings()
    await checkOtherFiles({ dir, name: 'ada', members: undefined, findings })
    return [...new Set(findings.kept.map(({ where }) => where))]
  }

  it('tells corruption from an edit by the modification time', async () => {
    const encrypted = '-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAAAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n'
    const files = ['qat.yaml', 'sources.json', 'node.key', 'qkd/kme.key', 'qkd/store/pool.key']
    for (const file of files) await put(file, encrypted)
    await recordFingerprints(dir)
    for (const file of files) {
      await flip(file, 40)
      await recordFingerprints(dir)
      assert.deepEqual(await named(), [file])
      await assert.rejects(refuseCorruptFiles(dir), { code: 'folder-damaged', message: RegExp(file) })
      await utimes(join(dir, file), MODIFIED, MODIFIED + 1)
      await refuseCorruptFiles(dir)
      await put(file, encrypted)
    }
    assert.deepEqual(await named(), [])
  })

  it('names a corrupt file that the settings name, but no log that a source reads', async () => {
    const files = ['h.secret', 'secrets/hec token', 'roots.txt']
    await put(
      'qat.yaml',
      JSON.stringify({
        webhooks: { hooks: [{ secrets: [{ file: 'h.secret' }] }] },
        mirrors: { to: [`https://siem.example/?tokenFile=${encodeURIComponent(join(dir, files[1]))}`] },
        timestamps: { authorities: [{ roots: './roots.txt' }] },
        collector: { logs: [{ from: 'app.log' }] },
      }),
    )
    for (const file of [...files, 'app.log']) await put(file, '0123456789abcdef0123')
    await recordFingerprints(dir)
    await flip('app.log', 5)
    for (const file of files) {
      await flip(file, 5)
      assert.deepEqual(await named(), [file])
      await assert.rejects(refuseCorruptFiles(dir), { code: 'folder-damaged', message: RegExp(file) })
      await flip(file, 5)
    }
  })

  it('takes a file that was replaced as edited, even if its size and time were preserved', async () => {
    await put('qat.yaml', 'port: 8480')
    await recordFingerprints(dir)
    // As sed -i and touch -r do.
    await put('draft', 'port: 8490')
    await rename(join(dir, 'draft'), join(dir, 'qat.yaml'))
    await refuseCorruptFiles(dir)
    await recordFingerprints(dir)
    await flip('qat.yaml', 7)
    assert.deepEqual(await named(), ['qat.yaml'])
  })

  it('accepts a copy of the data directory, and finds corruption in it', async () => {
    await put('original/qat.yaml', 'port: 8480')
    await recordFingerprints(join(dir, 'original'))
    await cp(join(dir, 'original'), join(dir, 'copy'), { recursive: true, preserveTimestamps: true })
    await refuseCorruptFiles(join(dir, 'copy'))
    await flip('copy/qat.yaml', 7)
    await assert.rejects(refuseCorruptFiles(join(dir, 'copy')), { code: 'folder-damaged' })
  })

  it('takes files with the fixed time of a reproducible build as edited', async () => {
    await put('qat.yaml', 'name: ada', 1)
    await recordFingerprints(dir)
    await flip('qat.yaml', 7, 1)
    assert.deepEqual(await named(), [])
  })

  it('names corrupt fingerprints, evidence and QKD keys, none of which keeps the node from starting', async () => {
    const reason = relative(dir, await keepReason(join(dir, 'evidence'), new Error('A sample reason.'), 0))
    const pool = 'qkd/store/keys-kme-bob'
    await put(pool, Buffer.concat([checkedRecord(randomBytes(77)), new Uint8Array(128)]))
    await recordFingerprints(dir)
    assert.deepEqual(await named(), [])
    const inReason = (await readFile(join(dir, reason))).indexOf('sample')
    for (const [file, at] of [
      [reason, inReason],
      [pool, 3],
      [pool, 100],
      [pool, 200],
      ['fingerprints.json', 4],
    ]) {
      await flip(file, at)
      assert.deepEqual(await named(), [file])
      await refuseCorruptFiles(dir)
      await flip(file, at)
    }
  })
})
