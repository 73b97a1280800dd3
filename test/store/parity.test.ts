/** What a store repairs in LevelDB's own files. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openLevel } from '../../node/store/records/level.ts'
import { inspectFiles } from '../../node/store/records/level-files.ts'
import { readManifest } from '../../node/store/records/leveldb/manifest.ts'
import { corruptParity, ParityKeeper } from '../../node/store/records/leveldb/parity.ts'
import { Table } from '../../node/store/records/leveldb/table.ts'
import { u64 } from '../../src/bytes.ts'
import { refused } from '../ledger/fixture.ts'

const ALL = { from: u64(0), to: u64(1_000) }
const RECORDS = Array.from({ length: 200 }, (_, i) => [u64(i), new Uint8Array(100).fill(i)])

describe('a store with parity', () => {
  let dir: string
  let kv: Awaited<ReturnType<typeof openLevel>>
  let repaired: string[]
  const open = async () => {
    kv = await openLevel(dir, { onRepaired: (file) => repaired.push(file) })
  }
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-parity-'))
    repaired = []
    await open()
    await kv.write(
      RECORDS.map(([key, value]) => ({ key, value })),
      false,
    )
    await kv.compact(ALL)
    await kv.close()
  })
  afterEach(() => kv.close().finally(() => rm(dir, { recursive: true })))

  const named = (pattern: RegExp) => readdirSync(dir, { recursive: true }).find((name) => pattern.test(name))
  const overwrite = (file: string, start: number, length: number) => {
    const bytes = readFileSync(join(dir, file))
    const at = start < 0 ? bytes.length + start : start
    writeFileSync(
      join(dir, file),
      bytes.map((byte, i) => (i >= at && i < at + length ? ~byte : byte)),
    )
  }
  const records = () => Array.fromAsync(kv.range(ALL))

  for (const [what, start, length] of [
    ['a whole sector', 8_192, 4_096],
    ['the footer', -1, 1],
  ] as const) {
    it(`repairs ${what} of a table when it opens, and when it reads`, async () => {
      const table = named(/\.ldb$/)
      overwrite(table, start, length)
      await open()
      overwrite(table, start, length)
      assert.deepEqual(await records(), RECORDS)
      assert.deepEqual(repaired, [table, table])
    })
  }

  it('refuses a table with two corrupt sectors, and leaves it as it is', async () => {
    const table = named(/\.ldb$/)
    await open()
    overwrite(table, 4_095, 2)
    const before = readFileSync(join(dir, table))
    await assert.rejects(records(), refused('store-damaged'))
    assert.deepEqual([readFileSync(join(dir, table)), repaired], [before, []])
  })

  it('ends a pause when it closes, and completes the parity of the table', async () => {
    const parity = readFileSync(join(dir, named(/\.parity$/)))
    await rm(join(dir, 'parity'), { recursive: true })
    const paused = Promise.withResolvers<void>()
    let nowMs = 0
    // Each step takes a second, as on a stalled disk, and no pause ends by itself.
    const keeper = new ParityKeeper(dir, {
      elapsed: () => (nowMs += 1_000),
      after() {
        paused.resolve()
        return () => {}
      },
    })
    const table = new Table(dir, readManifest(dir).tables[0])
    void keeper.follow([table])
    await paused.promise
    await keeper.close()
    table.close()
    assert.deepEqual(readFileSync(join(dir, named(/\.parity$/))), parity)
  })

  it('restores its manifest and its parity while it is open', async () => {
    await open()
    const manifest = named(/^MANIFEST/)
    for (const file of [manifest, 'CURRENT', named(/\.parity$/)]) overwrite(file, 9, 1)
    assert.equal((await corruptParity(dir)).length, 1)
    await Array.fromAsync(kv.verifyFiles())
    await kv.close()
    assert.deepEqual(repaired, [manifest, 'CURRENT'])
    assert.deepEqual([await inspectFiles(dir), await corruptParity(dir)], [[], []])
    assert.ok(named(/\.parity$/))
  })
})
