import assert from 'node:assert/strict'
import { closeEpoch } from '../../node/client/complete-epochs.ts'
import { NOTICE_SILENCE_MS } from '../../node/client/rpc.ts'

describe('waiting for an epoch to close', () => {
  it('asks again before the client would report the node as silent', async () => {
    const timeouts: number[] = []
    const call = async (_, { timeoutMs }) => {
      timeouts.push(timeoutMs)
      return { active: true, closed: timeouts.length === 3, reach: '1970-01-01T00:00:01.000Z' }
    }
    assert.equal(await closeEpoch(call, undefined, async () => {}), 1_000)
    assert.ok(Math.max(...timeouts) < NOTICE_SILENCE_MS)
  })
})
