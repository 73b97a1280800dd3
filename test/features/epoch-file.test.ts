/** The file of an epoch gives the proofs of its rows in memory, or an error. */
import assert from 'node:assert/strict'
import { closeToFile, RowsFile, verifiedCopy } from '../../node/features/completeness/rows-file.ts'
import { firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { rowsInMemory } from '../../src/ledger/epoch-rows.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { epochProofToJson } from '../../src/light/complete-file.ts'
import { proveEpoch } from '../../src/light/complete-rows.ts'
import { atOnce } from '../../src/steps.ts'

function epochOf(events: number, subject = 'job') {
  const open = new OpenEpoch(firstEpochStart())
  const leaves = Array.from({ length: events }, (_, i) => ({
    payloadType: PAYLOAD_TYPES.event,
    claims: [{ source: '/ci', type: 'build', subject: `${subject} ${i}` }],
    submitter: 'ci',
  }))
  open.add({ seal: { firstIndex: 0, count: events, time: 1 }, leaves })
  return { ...atOnce(closeToFile(open, 2)), rows: open.closeAtOnce(2).rows }
}

const rowsIn = (record, file: Uint8Array) =>
  new RowsFile(record, (at, length) => file.subarray(at, at + length))

describe('the file of an epoch', () => {
  it('gives the same proofs as its rows', () => {
    // An epoch has three more rows than events.
    for (const events of [0, 1, 12, 13, 14, 29, 61, 110, 900]) {
      const { record, file, rows } = epochOf(events)
      for (const question of [
        { source: '*' },
        { submitter: 'ci' },
        { subject: 'job 0' },
        { subject: 'none' },
      ]) {
        const [read, expected] = [rowsIn(record, file), rowsInMemory(rows)].map((source) =>
          epochProofToJson(proveEpoch(record, source, [question])),
        )
        assert.deepEqual(read, expected)
      }
      assert.deepEqual(atOnce(verifiedCopy(record, file)), file)
    }
  })

  it('has a checksum for every byte, and takes at most 100 bytes for an event', () => {
    const { record, file } = epochOf(900)
    assert.ok(file.length <= 100 * 900, `${file.length}`)
    const check = (bytes) => () => rowsIn(record, bytes).check(0, record.rows)
    check(file)()
    for (let at = file.length - 1; at >= 0; at -= 997) {
      assert.throws(check(file.with(at, file[at]! ^ 4)), { code: 'bad-field' })
      assert.throws(check(file.subarray(0, at)), { code: 'bad-field' })
    }
  })

  it('is not taken from a peer with other rows under the right root', () => {
    const [{ record }, other] = [epochOf(20), epochOf(20, 'other')]
    const open = {
      close: function* () {
        yield
        return { record, rows: other.rows }
      },
    }
    const { file } = atOnce(closeToFile(open, 2))
    assert.throws(() => atOnce(verifiedCopy(record, file)), /does not match the recorded root/)
  })
})
