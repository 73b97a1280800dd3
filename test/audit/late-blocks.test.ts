/** An audit warns of blocks that their stored certificates show to be late. */
import assert from 'node:assert/strict'
import { audit } from '../../node/audit/audit.ts'
import { CheckedChain } from '../../node/audit/checked-chain.ts'
import { nodeSource } from '../../node/audit/sync-source.ts'
import { lateBlocksText } from '../../node/cli/text/late-blocks.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { BlockInspector } from '../../node/store/verify/block-inspector.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import { LEDGER, TIME } from '../ledger/fixture.ts'
import { certify, makeChain } from '../store/fixture.ts'

const [HOUR, DAY] = [3_600, 86_400]

/** Each block has the seconds after genesis at which it was sealed, and those of its certificate if the node has one. */
async function audited(times: readonly (readonly [number, number?])[], forge = (note: string) => note) {
  const seals = times.map(([sealed]) => sealed)
  const { genesis, blocks } = await makeChain(times.length, 0, 0, seals)
  const tree = new Frontier()
  for (const hash of genesis.block.leafHashes) tree.append(hash)
  const notes: (string | undefined)[] = []
  for (const [i, { block }] of blocks.entries()) {
    for (const hash of block.leafHashes) tree.append(hash)
    const certified = times[i]![1]
    notes.push(
      certified === undefined ? undefined : await certify(tree.size, tree.root(), TIME / 1_000 + certified),
    )
  }
  let requests = 0
  const source = nodeSource(
    'a node',
    async () => genesis.block.bytes,
    async (from) =>
      encodeSyncAnswer({
        certificate: notes.at(-1)!,
        path: [],
        blocks: blocks.slice(from - 1).map(({ block }) => block.bytes),
      }),
    async (hash) => {
      requests++
      return forge(notes.slice(blocks.findIndex(({ block }) => block.id === hash)).find(Boolean)!)
    },
  )
  const chain = await CheckedChain.begin(opensslSuite, genesis)
  const report = await audit({
    source,
    policy: policyOf(LEDGER, genesis.membership),
    suite: opensslSuite,
    inspector: () => new BlockInspector(opensslSuite, genesis, false),
    begin: async () => chain,
  })
  return { report, chain, requests, late: report.lateBlocks?.map(({ block }) => block) }
}

describe('late blocks in an audit', () => {
  it('are found where the time was frozen, and are remembered with the state', async () => {
    const { report, late, chain } = await audited([[1], [1], [1, 20 * DAY], [20 * DAY, 20 * DAY]])
    assert.deepEqual([report.ok, late], [true, [3]])
    assert.match(lateBlocksText(report.lateBlocks!), /^3 +ada +\S+Z +\S+Z +19 d$/m)
    assert.deepEqual((await chain.copy()).late.found, report.lateBlocks)
  })

  it('are found if the leader has caught up gradually, and if it still leads', async () => {
    const catchingUp = Array.from({ length: 12 }, (_, i) => [300 * (i + 1), HOUR] as const)
    assert.deepEqual((await audited(catchingUp)).late, [2, 4, 6, 8, 10])
    assert.deepEqual((await audited([[1], [1, HOUR]])).late, [2])
  })

  it('are not found in a quiet ledger, nor on a node that has only a later certificate', async () => {
    const quiet = [DAY, 2 * DAY, 9 * DAY].map((time) => [time, time + 5] as const)
    assert.equal((await audited(quiet)).late, undefined)
    assert.equal((await audited([[DAY], [2 * DAY], [9 * DAY, 9 * DAY]])).late, undefined)
  })

  it('cost one request for ten minutes of blocks, and only the twenty latest are kept', async () => {
    const { requests, late } = await audited(
      Array.from({ length: 44 }, (_, i) => [300 * i, 300 * i + HOUR + i] as const),
    )
    assert.equal(requests, 22)
    assert.deepEqual([late!.length, late![0], late!.at(-1)], [20, 6, 44])
  })

  it('cannot be made up by the node', async () => {
    const unsigned = (note: string) => note.replace(/.{8}\n$/, 'AAAAAAA=\n')
    const { report, late } = await audited(
      [
        [1, DAY],
        [DAY, DAY],
      ],
      unsigned,
    )
    assert.deepEqual([report.ok, late], [false, undefined])
  })
})
