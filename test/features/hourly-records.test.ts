/** One record of a read in each hour, and no read without its record. */
import assert from 'node:assert/strict'
import { HourlyRecords } from '../../node/features/sensitive/hourly-records.ts'
import { systemClock } from '../../node/platform/clock.ts'
import type { JsonObject } from '../../src/json.ts'

describe('the hourly records of reads', () => {
  function open() {
    const state = { nowMs: 0, isFull: false, names: [] as unknown[] }
    const record = async ({ name }: JsonObject) => {
      if (state.isFull) throw new Error('The disk is full.')
      state.names.push(name)
    }
    const outbox = { size: 0, record }
    const records = new HourlyRecords({ clock: { ...systemClock, now: () => state.nowMs }, outbox })
    return { state, outbox, note: async (name: string) => records.note(name, () => ({ name })) }
  }

  it('are one for each reader and hour, also for concurrent reads', async () => {
    const { state, note } = open()
    for (state.nowMs of [0, 3_599_999, 3_600_000]) await Promise.all(['ada', 'ada', 'bob'].map(note))
    assert.deepEqual(state.names, ['ada', 'bob', 'ada', 'bob'])
  })

  it('fail a read that cannot be recorded, and try again at the next one', async () => {
    const { state, outbox, note } = open()
    state.isFull = true
    await assert.rejects(note('ada'), /disk is full/)
    state.isFull = false
    await note('ada')
    outbox.size = 512
    await note('ada')
    await assert.rejects(note('bob'), { code: 'unavailable' })
    assert.deepEqual(state.names, ['ada'])
  })
})
