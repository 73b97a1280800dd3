/** What a node learns of a certified block that it does not hold, and what a peer can make it do for that. */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { Pool } from '../../node/ledger/intake/pool.ts'
import { Unapplied } from '../../node/ledger/ordering/unapplied.ts'
import type { PullerPorts } from '../../node/ledger/sync/puller.ts'
import { answerBranch, decodeBranch, encodeBranch, UnknownBase } from '../../node/ledger/sync/unknown-base.ts'
import { type BranchRequest, decodeRequest, encodeRequest } from '../../node/ledger/wire/requests.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { utf8 } from '../../src/bytes.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { blockOn, nodeSigner, refused } from '../ledger/fixture.ts'
import { type Chain, fillStore, makeChain, withUnknownRules } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const soon = { soon: (fn: () => void) => void setImmediate(fn) }
const evidence = { sawSeal() {}, examine: async () => {} } as unknown as PullerPorts['evidence']
const suites = { urgent: opensslSuite, past: opensslSuite }

function branchOf(bytes: Uint8Array): BranchRequest {
  const request = decodeRequest(bytes)
  assert.ok(request.kind === 'branch')
  return request
}

describe('a certified block that this node lacks', () => {
  let chain: Chain
  let other: Chain
  before(async () => {
    chain = await makeChain(5, 1, 3)
    other = await makeChain(5, 2)
  })

  const refOf = (of: Chain, height: number) => {
    const { hash, term } = toRaftBlock(of.blocks[height - 1]!.block)
    return { height, term, hash }
  }

  /** Holds `applied` blocks of the chain, and all that follow as blocks that may come to be replaced. */
  const nodeWith = async (of: Chain, applied: number) => {
    const store = await fillStore(memoryKv(), { ...of, blocks: of.blocks.slice(0, applied) })
    const unapplied = new Unapplied(store, new Pool(), suites, evidence, soon)
    return { store, unapplied }
  }

  const peerWith = async (of: Chain, applied: number) => {
    const node = await nodeWith(of, applied)
    const rest = of.blocks.slice(applied).map(({ block }) => toRaftBlock(block))
    await node.unapplied.check(node.store.tip.hash, rest, Number.POSITIVE_INFINITY)
    return node
  }

  const asker = async (applied: number, answer: (bytes: Uint8Array) => Promise<Uint8Array>) => {
    let verified = 0
    const { store } = await nodeWith(chain, applied)
    const suite: SignatureSuite = {
      ...opensslSuite,
      verify: (...given) => {
        verified++
        return opensslSuite.verify(...given)
      },
    }
    const unapplied = new Unapplied(store, new Pool(), { urgent: suite, past: suite }, evidence, soon)
    const log: string[] = []
    let now = 0
    unapplied.setTail(() => store.tip.hash)
    const base = new UnknownBase({
      store,
      unapplied,
      clock: { elapsed: () => now },
      network: {
        request: (peer, bytes) => {
          log.push(`asks ${peer} from ${branchOf(bytes).from}`)
          return answer(bytes)
        },
        misbehaved: (peer, code) => log.push(`blames ${peer} ${code}`),
      },
      onFatal: (error) => log.push(`fatal ${error}`),
    })
    return { base, unapplied, store, log, pass: (ms: number) => (now += ms), verified: () => verified }
  }

  it('is fetched with its ancestors, and their membership changes are applied', async () => {
    const peer = await peerWith(chain, 2)
    const node = await asker(1, (bytes) => answerBranch(peer.store, peer.unapplied, branchOf(bytes)))
    await node.base.learn('bea', refOf(chain, 4))
    await new Promise(setImmediate)
    assert.deepEqual(node.log, ['asks bea from 2'])
    assert.equal(node.store.tip.height, 1)
    const after = node.unapplied.stateAfter(refOf(chain, 4).hash)
    assert.ok(after?.membership.members.some(({ name }) => name === 'cd'))
    assert.equal(node.unapplied.stateAfter(refOf(chain, 5).hash), undefined)
    await node.base.learn('bea', refOf(chain, 4))
    assert.deepEqual(node.log, ['asks bea from 2'], 'once it is known, nobody is asked')
  })

  it('is no fault of the peer if this release does not know its rules', async () => {
    const newer = await withUnknownRules({ ...chain, blocks: chain.blocks.slice(0, 1) })
    const blocks = newer.blocks.slice(1).map(({ block }) => block.bytes)
    const node = await asker(1, async () => encodeBranch(blocks))
    await node.base.learn('bea', refOf(newer, newer.blocks.length))
    assert.deepEqual(node.log, ['asks bea from 2'])
  })

  it('is forgotten when its peer shows another, and when it is applied', async () => {
    const peer = await peerWith(chain, 2)
    const { store } = await nodeWith(chain, 1)
    const rival = await blockOn(store.state, [], {}, nodeSigner)
    let answer = encodeBranch([rival.bytes])
    const node = await asker(1, async () => answer)
    const shown = async (peerName: string, height: number, hash: string) => {
      await node.base.learn(peerName, { height, term: 1, hash })
      await new Promise(setImmediate)
      node.pass(1_000)
    }
    await shown('bea', 2, rival.id)
    assert.ok(node.unapplied.get(rival.id))
    const { hash } = refOf(chain, 4)
    answer = await answerBranch(peer.store, peer.unapplied, { from: 2, height: 4, hash })
    await shown('cho', 4, hash)
    assert.deepEqual([node.unapplied.size, node.unapplied.get(rival.id) !== undefined], [4, true])
    await shown('bea', 3, refOf(chain, 3).hash)
    answer = await answerBranch(peer.store, peer.unapplied, {
      from: 2,
      height: 5,
      hash: refOf(chain, 5).hash,
    })
    await shown('bea', 5, refOf(chain, 5).hash)
    assert.deepEqual([node.unapplied.size, node.unapplied.get(rival.id)], [4, undefined])
    for (const block of chain.blocks.slice(1)) await node.store.chain.apply([block])
    node.unapplied.prune()
    assert.equal(node.unapplied.size, 0)
  })

  it('is asked for once at a time, and no peer more often than once a second', async () => {
    const node = await asker(1, async () => encodeBranch([]))
    await Promise.all([node.base.learn('bea', refOf(chain, 4)), node.base.learn('bea', refOf(chain, 5))])
    await node.base.learn('bea', refOf(chain, 4))
    node.pass(999)
    await node.base.learn('bea', refOf(chain, 4))
    assert.deepEqual(node.log, ['asks bea from 2'])
    await node.base.learn('cho', refOf(chain, 4))
    node.pass(1)
    await node.base.learn('bea', refOf(chain, 4))
    assert.deepEqual(node.log, ['asks bea from 2', 'asks cho from 2', 'asks bea from 2'])
  })

  it('is rejected on top of another chain, but nobody is blamed, since a candidate may be late', async () => {
    const peer = await peerWith(other, 2)
    const node = await asker(1, (bytes) => answerBranch(peer.store, peer.unapplied, branchOf(bytes)))
    await node.base.learn('bea', refOf(other, 4))
    assert.deepEqual([node.log, node.unapplied.size], [['asks bea from 2'], 0])
  })

  it('disconnects its sender if it is malformed, and is not verified under another hash', async () => {
    const malformed = await asker(1, async () => utf8('nonsense'))
    await malformed.base.learn('bea', refOf(chain, 2))
    assert.ok(malformed.log[1]?.startsWith('blames bea '), String(malformed.log))
    const { store } = await nodeWith(chain, 1)
    const other = await blockOn(store.state, [], {}, nodeSigner)
    const node = await asker(1, async () => encodeBranch([other.bytes]))
    await node.base.learn('bea', refOf(chain, 2))
    assert.deepEqual([node.log, node.unapplied.size], [['asks bea from 2'], 0])
    assert.equal(node.verified(), 0)
  })

  it('has no consequences if there is no answer', async () => {
    const node = await asker(1, () => Promise.reject(new Error('the stream was reset')))
    await node.base.learn('bea', refOf(chain, 4))
    assert.deepEqual(node.log, ['asks bea from 2'])
  })

  it('is given up after a few answers, also if a liar claims that it is far away', async () => {
    const long = await makeChain(8, 0)
    const blocks = long.blocks.map(({ block }) => block.bytes)
    const { store, unapplied } = await nodeWith(long, 0)
    const asked: number[] = []
    const base = new UnknownBase({
      store,
      unapplied,
      clock: { elapsed: () => 0 },
      network: {
        request: async (_, bytes) => {
          const { from } = branchOf(bytes)
          asked.push(from)
          return encodeBranch(blocks.slice(from - 1, from))
        },
        misbehaved: (_, code) => assert.fail(code),
      },
      onFatal: (error) => assert.fail(String(error)),
    })
    await base.learn('bea', { height: 1_000, term: 1, hash: 'ff'.repeat(32) })
    assert.deepEqual(asked, [1, 2, 3, 4])
  })

  it('is answered only if the branch is here, and asked for in one spelling', async () => {
    const peer = await peerWith(chain, 2)
    const { height, hash } = refOf(chain, 5)
    const answer = async (from: number, of: string, at = height) =>
      decodeBranch(await answerBranch(peer.store, peer.unapplied, { from, height: at, hash: of })).map(
        ({ seal }) => seal.height,
      )
    assert.deepEqual(await answer(1, hash), [1, 2, 3, 4, 5])
    assert.deepEqual(await answer(4, hash), [4, 5])
    assert.deepEqual(await answer(0, hash), [1, 2, 3, 4, 5])
    assert.deepEqual(await answer(6, hash), [])
    assert.deepEqual(await answer(1, refOf(chain, 2).hash, 2), [1, 2])
    assert.deepEqual(await answer(1, 'ff'.repeat(32)), [])
    assert.deepEqual(await answer(1, hash, 4), [])
    const request = encodeRequest({ kind: 'branch', from: 1, height, hash })
    assert.deepEqual(decodeRequest(request), { kind: 'branch', from: 1, height, hash })
    assert.throws(() => decodeRequest(request.subarray(1)), refused('bad-field'))
    assert.throws(() => decodeRequest(request.subarray(0, -1)), refused('truncated'))
    assert.throws(() => decodeRequest(Uint8Array.of(3, 0)), refused('trailing-bytes'))
  })
})
