/** `qat node upgrade` on a directory that the first release wrote until it was killed: interrupted, repeated, refused. */
import assert from 'node:assert/strict'
import { cp, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { upgradeFolder, upgradeIndexes } from '../../node/folder/upgrade.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { LOOKUPS, META } from '../../node/store/records/keys.ts'
import type { KvWrite } from '../../node/store/records/kv.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { toHex, utf8 } from '../../src/bytes.ts'
import { QAT, qat, scratch } from '../cli/run-qat.ts'
import { earlierRelease } from '../support/releases.ts'
import { FIRST_RELEASE, OldLedger, succeed } from './first-release.ts'

const nodeArgs = ['--import', new URL('./kill-at-step.ts', import.meta.url).href]

/** All records of the store, and the files beside it without the drafts that a crash leaves. */
async function contentOf(dir: string) {
  const records = new Map<string, string>()
  const read = async (kv, ranges) => {
    for (const range of ranges)
      for await (const [key, value] of kv.range(range)) records.set(toHex(key), toHex(value))
    await kv.close()
  }
  await read(await openLevel(join(dir, 'store'), { create: false }), [{ from: utf8('A'), to: utf8('[') }])
  const parts = await openStoreDirectory(join(dir, 'store'))
  await read({ range: parts.index.stored.range, close: () => parts.close() }, LOOKUPS)
  const files = new Map<string, string>()
  for (const found of await readdir(dir, { withFileTypes: true })) {
    if (found.isFile() && !found.name.startsWith('.'))
      files.set(found.name, await readFile(join(dir, found.name), 'utf8'))
  }
  return { records, files }
}

async function change(dir: string, write: KvWrite): Promise<void> {
  const kv = checkedKv(await openLevel(join(dir, 'store')))
  await kv.write([write], true).finally(() => kv.close())
}

describe('qat node upgrade', function () {
  this.timeout(300_000)
  const { path } = scratch()
  let ledger: OldLedger
  let old: Awaited<ReturnType<typeof contentOf>>
  let upgraded: typeof old
  const copy = async (name: string) => {
    await cp(ledger.path('alpha'), path(name), { recursive: true })
    return path(name)
  }
  before(async function () {
    const first = await earlierRelease(FIRST_RELEASE, path('first'))
    if (first === undefined) return this.skip() // the history of this copy does not reach back so far
    ledger = await OldLedger.found(first, path('ledger'), 1, '--qkd', 'off')
    await ledger.start(['alpha'], first)
    await ledger.log('alpha', 'final', { data: 'large '.repeat(6_000) })
    const rotation = ['--dir', ledger.path('alpha'), '--admin-key', ledger.path('admin.key')]
    await succeed(first, 'rotate', ...rotation, '--rpc', ledger.rpc('alpha'))
    await ledger.stop(['alpha'], 'SIGKILL')
    old = await contentOf(await copy('old'))
  })
  after(() => ledger?.stop())

  it('is not needed to check the directory, back it up, or list its tokens', async () => {
    const dir = await copy('read')
    await succeed(QAT, 'fsck', dir)
    await succeed(QAT, 'backup', '--dir', dir, '--out', path('backup'))
    assert.match(JSON.stringify(await succeed(QAT, 'token', 'list', '--dir', dir)), /"role":"submitter"/)
    assert.deepEqual(await contentOf(dir), old)
  })

  it('keeps every record but the version and the vote, and changes nothing the second time', async () => {
    const dir = await copy('whole')
    const [report] = await succeed(QAT, 'upgrade', '--dir', dir)
    assert.deepEqual(report!.steps, ['settings', 'open-reads', 'store', 'tokens', 'set-aside', 'indexes'])
    upgraded = await contentOf(dir)
    const changed = [...old.records].filter(([key, value]) => upgraded.records.get(key) !== value)
    assert.deepEqual(
      changed.map(([key]) => key),
      [META.hardState, META.version].map(toHex),
    )
    assert.equal(upgraded.files.get('node.json.old'), old.files.get('node.json'))
    assert.match(upgraded.files.get('qat.yaml')!, /openReads: true/)
    await succeed(QAT, 'fsck', dir)
    assert.equal((await qat(['upgrade', '--dir', dir])).stdout, `${dir} is up to date.\n`)
    assert.deepEqual(await contentOf(dir), upgraded)
  })

  it('comes to the same result after it was killed at any step', async () => {
    let step = 1
    for (; ; step++) {
      const dir = await copy(`killed at ${step}`)
      const { signal, code } = await qat(['upgrade', '--dir', dir], {
        nodeArgs,
        env: { KILL_AT_STEP: String(step) },
      })
      if (code === 0) break
      assert.equal(signal, 'SIGKILL')
      await upgradeFolder(dir)
      await upgradeIndexes(dir)
      assert.deepEqual(await contentOf(dir), upgraded, `killed at step ${step}`)
    }
    assert.ok(step > 10, `It has only ${step} steps.`)
  })

  it('changes nothing on a full disk', async () => {
    const dir = await copy('full')
    const { code, stderr } = await qat(['upgrade', '--dir', dir], { nodeArgs, env: { FULL_DISK: '1' } })
    assert.equal(code, 1)
    assert.match(stderr, /nearly full\. Free 64 MiB, and run the command again/)
    assert.deepEqual(await contentOf(dir), old)
  })

  const refusals = {
    'of a later layout': [
      { key: META.version, value: utf8('{"genesis":"00","version":99}') },
      1,
      /layout version 99.*A later release wrote it/,
    ],
    'of another ledger': [
      { key: META.version, value: utf8('{"genesis":"00","version":3}') },
      1,
      /belongs to the ledger of genesis 00/,
    ],
    'that has lost its vote': [{ key: META.hardState }, 4, /term and vote cannot be read.*qat node fsck/],
  } as const
  for (const [what, [write, exit, message]] of Object.entries(refusals)) {
    it(`changes nothing for a store ${what}`, async () => {
      const dir = await copy(what)
      await change(dir, write)
      const before = await contentOf(dir)
      const { code, stderr } = await qat(['upgrade', '--dir', dir])
      assert.match(stderr, message)
      assert.equal(code, exit)
      assert.deepEqual(await contentOf(dir), before)
    })
  }

  it('leaves a damaged store to fsck, which repairs and upgrades it', async () => {
    const dir = path('that has lost its vote')
    assert.equal((await qat(['fsck', dir])).code, 4)
    await succeed(QAT, 'fsck', dir, '--repair')
    assert.deepEqual((await succeed(QAT, 'upgrade', '--dir', dir))[0]!.steps, [])
    assert.match(await readFile(join(dir, 'qat.yaml'), 'utf8'), /openReads: true/)
  })

  it('keeps a qat.yaml that somebody has written, and says that node.json is not read', async () => {
    const dir = await copy('both')
    const own = JSON.stringify({ ...JSON.parse(old.files.get('node.json')!), logLevel: 'debug' })
    await writeFile(join(dir, 'qat.yaml'), own)
    const [report] = await succeed(QAT, 'upgrade', '--dir', dir)
    assert.match(String(report!.note), /node\.json is not read/)
    assert.equal(await readFile(join(dir, 'qat.yaml'), 'utf8'), own)
  })

  it('is done by qat start, after which the node goes on with its new keys', async () => {
    await ledger.start(['alpha'])
    await ledger.log('alpha', 'final')
    const [log] = await ledger.stop()
    assert.match(log!, /upgraded: Everybody who can connect may still read/)
  })
})
