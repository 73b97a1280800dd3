/** A few events of large blocks are proved and verified without reading those blocks. */
import assert from 'node:assert/strict'
import type { EntryView } from '../../node/api/results.ts'
import { WrongAnswer } from '../../node/api/wrong-answer.ts'
import { verifyBy } from '../../node/client/entry-reader.ts'
import { collectProofs } from '../../node/client/proof-collector.ts'
import type { Target } from '../../node/client/rpc.ts'
import { checkReceived } from '../../node/client/verify-proof.ts'
import { opensslSuite as suite } from '../../node/crypto/openssl.ts'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { bundlesOf, decodeProofSet } from '../../src/light/proof-set.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('a few events of large blocks', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let views: EntryView[]
  let methods: string[]

  before(async () => {
    cluster = await startSingleNode()
    for (const length of [33, 47, 64, 35, 2]) {
      const events = Array.from({ length }, (_, i) => ({
        ...{ specversion: '1.0', id: `${length}-${i}`, source: '//ward', type: 'read' },
        subject: i === 0 || i === length - 1 ? 'wanted' : 'other',
      }))
      await cluster.call('alpha', 'event.submit', { events, wait: 'final' })
    }
    const { entries } = await cluster.call('alpha', 'entry.query', { subject: 'wanted', order: 'asc' })
    views = entries as unknown as EntryView[]
    assert.equal(views.length, 10)
  })
  beforeEach(() => {
    methods = []
  })
  after(() => cluster?.close())

  /** @param lie replaces members of each proof */
  const node = (lie: JsonObject = {}): Target => ({
    rpc: cluster.url('alpha'),
    async send({ method, params }) {
      methods.push(method)
      const result = await cluster.call('alpha', method, params as JsonObject)
      return method === 'entry.prove' ? { ...result, ...lie } : result
    },
  })
  const verify = (target: Target, shown: readonly EntryView[]) =>
    verifyBy({ name: 'the policy', text: cluster.policy }, async () => suite)(target, shown)
  async function prove(target: Target, shown: readonly EntryView[]) {
    const { bytes } = await collectProofs(target, shown, performance.now() + 60_000, () => {})
    const ids = shown.map(({ id }) => id)
    return checkReceived(bundlesOf(decodeProofSet(bytes), utf8(cluster.policy)), ids, { suite })
  }

  for (const read of [prove, verify]) {
    it(`${read.name} with only the small block, together and alone`, async () => {
      await read(node(), views)
      for (const view of views.slice(0, -2)) await read(node(), [view])
      assert.equal(methods.filter((method) => method === 'block.get').length, 1)
    })

    it(`do not ${read.name} with the records of another block`, async () => {
      for (const { id, height, recorded } of [views[0]!, views[4]!]) {
        const { records } = await cluster.call('alpha', 'entry.prove', { id })
        const moved = { ...views[2]!, height: height!, recorded: recorded! }
        await assert.rejects(
          read(node({ records: records! }), [moved]),
          /another block|out of order|lacks the leaf/,
        )
      }
    })
  }

  it('do not verify with a false index, height or time', async () => {
    const view = views[0]!
    for (const lie of [{ index: view.index! + 1 }, { height: 99 }, { recorded: views[2]!.recorded! }])
      await assert.rejects(verify(node(), [{ ...view, ...lie }]), WrongAnswer)
  })
})
