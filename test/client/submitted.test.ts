/** What a client accepts as a node's response to a group. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import { checkSubmitted, WrongAnswer } from '../../node/api/answers.ts'
import { RPC_ERRORS, RpcError } from '../../node/api/errors.ts'
import { partsToRetry } from '../../node/client/refused-group.ts'
import { signAll, submittable } from '../../node/client/sign-input.ts'
import { withEventAnswers } from '../../node/ledger/intake/group-answers.ts'
import { submitterSigner } from '../ledger/fixture.ts'

const EVENTS = [...'abcd'].map((id) => ({
  specversion: '1.0',
  source: '//shop',
  type: id,
  subject: 's',
  datacontenttype: 'application/json',
  id,
}))
const refusal = (code: string, facts: object) =>
  new RpcError(RPC_ERRORS.refused.code, 'No.', { code, ...facts })

describe('the response to a submission', () => {
  it('must name the leaves that were sent, in their places', async () => {
    const [group] = await signAll(EVENTS.slice(0, 2), 'test.example/ledger', submitterSigner, true)
    const { entry, events } = submittable(group)
    const honest = withEventAnswers(group, { id: group.id, status: 'ordered', index: 9, height: 3 })
    checkSubmitted(honest, entry, events)
    const [a, b] = honest.events
    const changes = [{ id: a.id }, { id: a.id, duplicate: true }, { index: 1 }, { status: 'final' }]
    for (const lie of [undefined, [a], [b, a], ...changes.map((change) => [a, { ...b, ...change }])])
      assert.throws(() => checkSubmitted({ ...honest, events: lie }, entry, events), WrongAnswer)
    for (const lie of [a, { ...honest, events: [a] }])
      assert.throws(() => checkSubmitted(lie, entry), WrongAnswer)
  })

  it('separates new, repeated and differing events in one step', () => {
    const [a, b, , d] = EVENTS
    assert.deepEqual(partsToRetry(EVENTS, refusal('event-conflict', { earlier: [1, 2], differing: [2] })), [
      [b],
      [a, d],
    ])
  })

  it('cannot make a client sign the same group again', () => {
    const positions = fc.oneof(fc.subarray([0, 1, 2, 3, 4]), fc.jsonValue())
    const codes = fc.constantFrom('event-conflict', 'not-permitted', 'groups-not-active', 'wrong-ledger')
    fc.assert(
      fc.property(codes, positions, positions, (code, earlier, differing) => {
        const parts = partsToRetry(EVENTS, refusal(code, { earlier, differing }))
        assert.ok(parts.every(({ length }) => length > 0 && length < EVENTS.length))
        assert.equal(new Set(parts.flat()).size, parts.flat().length)
      }),
    )
  })
})
