/** Cursors only save work, so nothing that happens to them may stop a node. */
import assert from 'node:assert/strict'
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Cursors } from '../../node/kernel/cursors.ts'
import { checkedKv } from '../../node/store/records/checked-kv.ts'
import { openLevel } from '../../node/store/records/level.ts'
import { scratch } from '../cli/run-qat.ts'
import { memoryKv } from '../support/memory-kv.ts'

describe('the cursors of a feature', () => {
  const { path } = scratch()

  it('are kept over restarts, and begin anew if their store is damaged', async () => {
    const dir = path()
    const open = () =>
      Cursors.open({ dir, openStore: async (folder) => checkedKv(await openLevel(join(dir, folder))) }, 'toy')
    const first = await open()
    assert.equal(await first.get('audit.log'), undefined)
    await first.set('audit.log', '17')
    await first.close()
    const second = await open()
    assert.equal(await second.get('audit.log'), '17')
    await second.close()
    const folder = path('cursors', 'toy')
    for (const name of await readdir(folder))
      if (name.startsWith('MANIFEST')) await writeFile(join(folder, name), 'x')
    const third = await open()
    assert.equal(await third.get('audit.log'), undefined)
    await third.set('audit.log', '18')
    assert.equal(await third.get('audit.log'), '18')
    await third.close()
  })

  it('are absent if the disk returns other bytes', async () => {
    const kv = memoryKv()
    const cursors = new Cursors(checkedKv(kv))
    await cursors.set('audit.log', '17')
    for (const value of kv.map.values()) value[0]! ^= 1
    assert.equal(await cursors.get('audit.log'), undefined)
  })

  it('are kept again once a full disk has room', async () => {
    const kv = memoryKv()
    const full = new Error('The disk is full.')
    let hasRoom = false
    kv.failure = full
    // As LevelDB does: after a failure, writes fail until the store is reopened.
    kv.reopen = async () => {
      if (hasRoom) kv.failure = undefined
    }
    const cursors = new Cursors(kv)
    await assert.rejects(cursors.set('audit.log', '17'), full)
    hasRoom = true
    await cursors.set('audit.log', '17')
    assert.equal(await cursors.get('audit.log'), '17')
  })
})
