/** Which tables are verified before LevelDB may compact them. */
import assert from 'node:assert/strict'
import { compactionInputs } from '../../node/store/records/leveldb/compaction-inputs.ts'

const MIB = 2 ** 20
const keyAt = (share: number) => share.toFixed(6)

/** Tables of 10 MiB that divide the keys evenly. */
const level = (number: number, count: number) =>
  Array.from({ length: count }, (_, i) => ({
    ...{ number: 10_000 * number + i, level: number, bytes: 10 * MIB },
    ...{ smallest: keyAt(i / count), largest: keyAt((i + 0.9) / count) },
  }))

describe('the inputs of the next compactions', () => {
  const flush = { bytes: MIB, tables: 1 }
  const inputs = (tables, pointer: number, level: number) =>
    [...compactionInputs({ tables, pointers: new Map([[3, keyAt(pointer)]]) }, flush)]
      .filter((table) => table.level === level)
      .map(({ smallest }) => Number(smallest))

  it('are none while no level is full', () => {
    const tables = [...level(0, 2), ...level(2, 9), ...level(3, 99), ...level(4, 500)]
    assert.equal(compactionInputs({ tables, pointers: new Map() }, flush).size, 0)
  })

  it('reach the deep tables behind the pointer of a level that the flush may fill, and no others', () => {
    const tables = [...level(0, 3), ...level(2, 9), ...level(3, 99), ...level(4, 500)]
    const deep = inputs(tables, 0.5, 4)
    assert.ok(deep.includes(0.5) && deep.includes(0.54))
    assert.ok(deep.every((key) => key > 0.4 && key < 0.65))
  })

  it('continue at the beginning of a level', () => {
    const deep = inputs([...level(3, 103), ...level(4, 500)], 0.99, 4)
    assert.ok(deep.includes(0.996) && deep.includes(0) && !deep.includes(0.5))
  })
})
