/** One changed byte leads to the right answer or to a clear error. `npm run corruption` runs a thousand such trials. */
import assert from 'node:assert/strict'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { appendFile, mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClassicLevel } from 'classic-level'
import { encodeState, verifyState } from '../../node/platform/state-json.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { inspectFiles, noteDamaged } from '../../node/store/records/level-files.ts'
import { LiveLayers } from '../../node/store/records/leveldb/live-layers.ts'
import { readLog } from '../../node/store/records/leveldb/log.ts'
import { readManifest } from '../../node/store/records/leveldb/manifest.ts'
import { Table } from '../../node/store/records/leveldb/table.ts'
import { verifyTables } from '../../node/store/records/leveldb/verify.ts'
import { u64, utf8 } from '../../src/bytes.ts'
import { refused } from '../ledger/fixture.ts'
import { makeSample } from './corruption/sample.ts'
import { runTrial } from './corruption/trial.ts'

const corrupt = refused('store-damaged')
const ALL = { from: u64(0), to: u64(1_000) }

function changed(bytes, at, mask) {
  const copy = Buffer.from(bytes)
  copy[at] ^= mask
  return copy
}

describe('one changed byte', function () {
  this.timeout(120_000)
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-bytes-'))
  })
  afterEach(() => rm(dir, { recursive: true }))

  const fileWith = async (extension) =>
    join(
      dir,
      (await readdir(dir)).findLast((name) => name.endsWith(extension)),
    )
  const change = (path, at) => writeFileSync(path, changed(readFileSync(path), at, 1))
  async function withWrites(count, valueBytes = 5) {
    const kv = await openLevel(dir)
    for (let i = 0; i < count; i++)
      await kv.write([{ key: u64(i), value: new Uint8Array(valueBytes).fill(7) }], false)
    return kv
  }

  it('is harmless in a sample of the trials', async () => {
    const sample = await makeSample(dir)
    const outcomes = []
    for (let seed = 0; seed < 4; seed++) outcomes.push(await runTrial(sample, seed))
    assert.ok(outcomes.some(({ isRefused }) => isRefused))
  })

  it('is found anywhere in a table', async () => {
    const kv = await withWrites(20)
    await kv.reopen()
    await kv.close()
    const [path, [info]] = [await fileWith('.ldb'), readManifest(dir).tables]
    const bytes = await readFile(path)
    for (let at = 0; at < bytes.length; at++) {
      writeFileSync(path, changed(bytes, at, at % 2 === 0 ? 0x80 : 1))
      const table = new Table(dir, info)
      await assert.rejects(verifyTables([table]), corrupt, `byte ${at}`)
      table.close()
    }
  })

  it('is found anywhere in a log, and never passes for a torn write', async () => {
    await (await withWrites(4)).close()
    const bytes = await readFile(await fileWith('.log'))
    for (let at = 0; at < bytes.length; at++) {
      for (let mask = 1; mask < 256; mask++) {
        assert.notEqual(readLog(changed(bytes, at, mask)).corruptAt, undefined, `byte ${at}, mask ${mask}`)
      }
    }
  })

  it('is not what a crash leaves: a log that is truncated, or ends with zeros', async () => {
    await (await withWrites(3, 20_000)).close()
    const path = await fileWith('.log')
    const bytes = await readFile(path)
    for (const length of [1, 6, 7, 9_000, 32_767, 32_768, 32_770, bytes.length - 1]) {
      const { corruptAt, isTorn, records } = readLog(bytes.subarray(0, length))
      assert.deepEqual([corruptAt, isTorn, records.length], [undefined, true, Math.floor(length / 20_040)])
    }
    await rm(join(dir, 'STOPPED'))
    await appendFile(path, new Uint8Array(512))
    const kv = await openLevel(dir)
    assert.equal((await Array.fromAsync(kv.range(ALL))).length, 3)
    await kv.close()
  })

  it('in the log of a running store is replaced from memory', async () => {
    const kv = await withWrites(20)
    const log = await fileWith('.log')
    change(log, 50)
    await Array.fromAsync(kv.verifyFiles())
    assert.ok(!existsSync(log))
    await kv.reopen()
    assert.equal((await Array.fromAsync(kv.range(ALL))).length, 20)
    await kv.close()
  })

  it('in a table stops the writes that would lead LevelDB to compact it', async () => {
    const kv = await withWrites(20)
    await kv.reopen()
    change(await fileWith('.ldb'), 1)
    await assert.rejects(kv.compact(ALL), corrupt)
    await assert.rejects(kv.write([{ key: u64(1) }], false), corrupt)
    await assert.rejects(kv.reopen(), corrupt)
    await kv.close()
  })

  it('is still reported after LevelDB has copied it under a new checksum', async () => {
    const level = new ClassicLevel(dir, { compression: false })
    await level.put('key', 'value')
    await level.compactRange('a', 'z')
    const live = new LiveLayers(dir, { onCopied: (error) => noteDamaged(dir, error) })
    await live.update()
    const table = await fileWith('.ldb')
    change(table, 15)
    await level.batch().put('a', '').put('z', '').write()
    await level.compactRange('a', 'z')
    assert.ok(!existsSync(table))
    await assert.rejects(live.update(), corrupt)
    assert.throws(() => live.layers.get('key'), corrupt)
    await Promise.all([live.close(), level.close()])
    assert.match((await inspectFiles(dir))[0].what, /earlier check: \d+\.ldb has a corrupt block/)
    await assert.rejects(openLevel(dir), corrupt)
  })

  it('is found anywhere in a state file, which an earlier release may have written without a checksum', () => {
    const bytes = encodeState({ next: 12 })
    assert.equal(String(verifyState(bytes)), '{"next":12}')
    assert.equal(JSON.parse(String(bytes)).next, 12)
    assert.equal(String(verifyState(utf8('{"next":13}'))), '{"next":13}')
    for (let at = 0; at < bytes.length; at++)
      assert.throws(() => verifyState(changed(bytes, at, 1)), /checksum/)
  })
})
