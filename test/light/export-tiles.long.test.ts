/** `qat export tiles`: copies of a log that are complete, grow, and survive crashes, in folders and in buckets. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { openBlobStore } from '../../node/blob/open.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import type { Target } from '../../node/sinks/tiles/export-log.ts'
import { type ExportReport, exportLog } from '../../node/sinks/tiles/export-log.ts'
import { storeFiles } from '../../node/sinks/tiles/store-files.ts'
import { isSendersFault } from '../../src/errors.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import type { ReadFile } from '../../src/light/tile-source.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { exampleGenesis, LEDGER, TIME } from '../ledger/fixture.ts'
import { policyOf as otherPolicy } from '../notes/fixture.ts'
import { type Chain, fillStore, makeChain } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const BLOCKS = 8
const sha256Hex = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

describe('an export of tiles', function () {
  this.timeout(60_000)
  let chain: Chain
  /** The log after each number of blocks. */
  const logs: ReadFile[] = []
  let scratch = ''
  before(async () => {
    chain = await makeChain(BLOCKS, 75, 2)
    for (let height = 0; height <= BLOCKS; height++) {
      logs.push(await storeFiles(await fillStore(memoryKv(), chain, height)))
    }
  })
  beforeEach(async () => {
    scratch = await mkdtemp(join(tmpdir(), 'qat-export-'))
  })
  afterEach(() => rm(scratch, { recursive: true, force: true }))

  const run = (read: ReadFile, target: Target, policy?: string): Promise<ExportReport> =>
    exportLog({ read, target, policy, suite: opensslSuite, now: TIME + 120_000, onProgress: () => {} })

  const folder = (name: string) => openBlobStore(join(scratch, name))

  /** The SHA-256 of the files of a copy, by path. None if nothing was written. */
  async function filesOf({ name }: Target): Promise<Map<string, string>> {
    const found = await readdir(name, { recursive: true, withFileTypes: true }).catch(() => [])
    const files = found.filter((each) => each.isFile()).map((each) => join(each.parentPath, each.name))
    const pairs = files.sort().map(async (file) => {
      return [relative(name, file), sha256Hex(await readFile(file))] as const
    })
    return new Map(await Promise.all(pairs))
  }

  /** The logs have different signatures in the certificates of one change. */
  function assertSame(files: ReadonlyMap<string, string>, path: string, content: string): void {
    if (path === 'policy-updates/1') assert.ok(files.has(path))
    else assert.equal(files.get(path), content, path)
  }

  it('holds every file that its checkpoint covers, byte for byte as the node serves them', async () => {
    const target = await folder('copy')
    const read = logs[BLOCKS]!
    const report = await run(read, target)
    const files = await filesOf(target)
    assert.deepEqual([report.outcome, report.files], ['exported', files.size])
    const { size } = report
    const rest = size % 256
    assert.ok(size > 512 && rest > 0)
    const paths = ['000', '001', `002.p/${rest}`].flatMap((n) => [`tile/0/${n}`, `tile/entries/${n}`])
    assert.deepEqual(
      [...files.keys()],
      ['checkpoint', 'genesis', 'policy-updates/1', 'tile/1/000.p/2', ...paths].sort(),
    )
    for (const [path, content] of files) {
      assert.equal(content, sha256Hex((await read(path))!), path)
    }
    assert.deepEqual(await run(read, target), { ...report, outcome: 'same', files: 0 })
  })

  it('writes only what is new, and removes partial tiles once the full one is there', async () => {
    const target = await folder('growing')
    for (const log of logs) await run(log, target)
    const whole = await folder('whole')
    await run(logs[BLOCKS]!, whole)
    const [grown, fresh] = [await filesOf(target), await filesOf(whole)]
    for (const [path, content] of fresh) assertSame(grown, path, content)
    // Partial tiles of earlier checkpoints stay as long as there is no full tile.
    const more = [...grown.keys()].filter((path) => !fresh.has(path))
    assert.ok(more.length > 0)
    for (const path of more) assert.match(path, /^tile\/(?:0|entries)\/002\.p\/|^tile\/1\/000\.p\//)
    assert.equal((await run(logs[3]!, target)).outcome, 'behind')
    assert.deepEqual(await filesOf(target), grown)
  })

  it('continues after it was killed at any file, and a reader never misses one', async () => {
    const whole = await folder('whole')
    await run(logs[BLOCKS]!, whole)
    const expected = await filesOf(whole)
    for (let stopAt = 1; stopAt <= expected.size; stopAt++) {
      const target = await folder(`killed-${stopAt}`)
      await run(logs[2]!, target)
      let writes = 0
      const killed: Target = {
        name: target.name,
        read: (path) => target.read(path),
        removeDirectory: (path) => target.removeDirectory(path),
        flush: () => target.flush(),
        async write(path, bytes) {
          if (++writes >= stopAt) throw new Error('killed')
          await target.write(path, bytes)
        },
      }
      const read = logs[BLOCKS]!
      await run(read, killed).catch((error: Error) => assert.equal(error.message, 'killed'))
      // The copy as it is passes as the source of another one.
      const copy = await folder(`copy-${stopAt}`)
      assert.equal((await run((path) => target.read(path), copy)).outcome, 'exported')
      await run(read, target)
      const files = await filesOf(target)
      for (const [path, content] of expected) assertSame(files, path, content)
    }
  })

  it('has every file on the disk before the checkpoint, which covers them', async () => {
    const target = await folder('durable')
    const steps: string[] = []
    const watched: Target = {
      name: target.name,
      read: (path) => target.read(path),
      removeDirectory: (path) => target.removeDirectory(path),
      async flush() {
        await target.flush()
        steps.push('flushed')
      },
      async write(path, bytes) {
        steps.push(path)
        await target.write(path, bytes)
      },
    }
    await run(logs[BLOCKS]!, watched)
    assert.deepEqual(steps.slice(-3), ['flushed', 'checkpoint', 'flushed'])
  })

  it('replaces files that were damaged, if its checkpoint is removed', async () => {
    const target = await folder('damaged')
    await run(logs[BLOCKS]!, target)
    const good = await filesOf(target)
    for (const path of ['tile/0/001', 'tile/entries/000']) {
      const bytes = (await target.read(path))!
      bytes[100]! ^= 1
      await writeFile(join(target.name, path), bytes)
    }
    await writeFile(join(target.name, 'checkpoint'), 'none')
    await assert.rejects(run(logs[BLOCKS]!, target), /The file "checkpoint" in .* is corrupt\. Delete it/)
    await rm(join(target.name, 'checkpoint'))
    const { files } = await run(logs[BLOCKS]!, target)
    assert.equal(files, 4, 'two damaged files, the change of the members, and the checkpoint')
    assert.deepEqual(await filesOf(target), good)
  })

  it('writes nothing that does not belong to the checkpoint, and no checkpoint then', async () => {
    const honest = logs[BLOCKS]!
    for (const [path] of await filesOf(await exported('honest'))) {
      if (path === 'checkpoint') continue
      const target = await folder(path.replaceAll('/', '-'))
      const read: ReadFile = async (asked) => {
        const bytes = (await honest(asked))?.slice()
        // In an entry, a hash, or the leaf of a change.
        if (asked === path && bytes) bytes[30]! ^= 1
        return bytes
      }
      await assert.rejects(run(read, target), isSendersFault, path)
      const files = await filesOf(target)
      assert.ok(!files.has('checkpoint') && !files.has(path), path)
    }
  })

  it('writes no change of the members that the log does not have', async () => {
    const other = await storeFiles(await fillStore(memoryKv(), await makeChain(2, 75, 2)))
    const read: ReadFile = async (path) => (path === 'policy-updates/1' ? other : logs[BLOCKS]!)(path)
    const target = await folder('other-change')
    await assert.rejects(run(read, target), /The change in policy-updates\/1 is not in the log/)
    assert.ok(!(await filesOf(target)).has('policy-updates/1'))
  })

  it('ends if the source repeats a change of the members under every number', async () => {
    const founding = printPolicy(policyOf(LEDGER, (await exampleGenesis()).membership))
    const change = (await logs[BLOCKS]!('policy-updates/1'))!
    // The change is in block 2. The policy follows only changes before the last block.
    for (const [name, height, policy] of [
      ['certified', 2, founding],
      ['uncertified', BLOCKS],
    ] as const) {
      const target = await folder(name)
      const read: ReadFile = async (path) => {
        const number = Number(/^policy-updates\/(\d+)$/.exec(path)?.[1] ?? 0)
        assert.ok(number < 10, 'The export does not end.')
        return number > 0 ? change : logs[height]!(path)
      }
      await assert.rejects(run(read, target, policy), /policy-updates\/2 must have membership change 2/)
      assert.ok(!(await filesOf(target)).has('policy-updates/2'))
    }
  })

  async function exported(name: string): Promise<Target> {
    const target = await folder(name)
    await run(logs[BLOCKS]!, target)
    return target
  }

  it('refuses a log that does not extend the copy, or that the policy does not certify', async () => {
    const target = await exported('first')
    const before = await filesOf(target)
    for (const blocks of [BLOCKS, BLOCKS + 1]) {
      const fork = await storeFiles(await fillStore(memoryKv(), await makeChain(blocks, 75, 2)))
      await assert.rejects(run(fork, target), /does not extend the copy/)
    }
    assert.deepEqual(await filesOf(target), before)

    const founding = printPolicy(policyOf(LEDGER, (await exampleGenesis()).membership))
    assert.equal((await run(logs[BLOCKS]!, await folder('certified'), founding)).outcome, 'exported')
    const empty = await folder('refused')
    await assert.rejects(run(logs[BLOCKS]!, empty, printPolicy(otherPolicy(3))))
    assert.equal((await filesOf(empty)).size, 0)
  })
})
