import assert from 'node:assert/strict'
import { repeats } from '../../src/ledger/event.ts'
import { EVENT } from './fixture.ts'

describe('a report that two releases record under one id', () => {
  const file = { name: 'scan.sarif', bytes: 900, sha256: 'a'.repeat(64), format: 'sarif' }
  const earlier = { file, results: 1 }
  const later = { ...earlier, worst: [{ rule: 'CVE-1' }], createdAt: '2026-01-31T12:00:00.000Z' }
  const isRepeated = (data, recorded) => repeats({ ...EVENT, data }, { ...EVENT, data: recorded })

  it('is a repetition, whichever comes first', () => {
    assert.ok(isRepeated(later, earlier))
    assert.ok(isRepeated(earlier, later))
  })

  it('conflicts if the file, a shared member or the data of the user differs', () => {
    assert.ok(!isRepeated({ ...later, file: { ...file, sha256: 'b'.repeat(64) } }, earlier))
    assert.ok(!isRepeated({ ...later, results: 2 }, earlier))
    assert.ok(!isRepeated({ ...later, worst: [] }, later))
    assert.ok(!isRepeated({ ...later, ticket: 7 }, earlier))
    assert.ok(!isRepeated({ ...later, incomplete: true }, earlier))
  })

  it('does not excuse these members in other events', () => {
    assert.ok(!isRepeated({ file: 'notes', commit: 'abc' }, { file: 'notes' }))
  })
})
