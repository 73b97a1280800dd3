/** An audit recomputes the epochs and lists entries, and a light client follows the chain of epochs. */
import assert from 'node:assert/strict'
import { audit } from '../../node/audit/audit.ts'
import { CheckedChain } from '../../node/audit/checked-chain.ts'
import { EntryList } from '../../node/audit/entry-list.ts'
import { readNew } from '../../node/cli/follow/light-rounds.ts'
import { listingText } from '../../node/cli/text/audit-list.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { BlockInspector } from '../../node/store/verify/block-inspector.ts'
import { EPOCH_REQUEST_TYPE } from '../../src/ledger/epoch.ts'
import { type EpochRecord, epochRecordHash } from '../../src/ledger/epoch-record.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { RETENTION_TYPES } from '../../src/ledger/retention-decision.ts'
import { TileSource } from '../../src/light/tile-source.ts'
import { checkSources, type WatchState } from '../../src/light/watch.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import { LEDGER, TIME } from '../ledger/fixture.ts'
import { certify } from '../store/fixture.ts'
import { EpochLedger } from '../support/epoch-ledger.ts'

const DAY = 86_400_000
/** The blocks of these ledgers have blank signatures. */
const lenient = { ...opensslSuite, verify: async () => true }

/** Day 0 has epoch 0. Each later day has two, and a deployment of `web` in the first one. Day 4 ends in epoch 8, which is open. */
async function fiveDays(forge = (record) => record, afterDay = async (_ledger) => {}) {
  const ledger = await EpochLedger.found()
  ledger.forge = forge
  await ledger.append(TIME, ledger.decision({ type: `${RETENTION_TYPES}v1`, data: { rules: [{ days: 1 }] } }))
  for (let day = 1; day <= 4; day++) {
    const deploy = (subject) => ({ type: 'deploy', subject, data: { file: { name: 'a' } } })
    await ledger.append(TIME + day * DAY, ledger.events([deploy('web'), deploy('api'), { subject: 'web' }]))
    await ledger.append(TIME + day * DAY + 1, ledger.events({ type: EPOCH_REQUEST_TYPE }))
    await ledger.append(TIME + day * DAY + 2)
    await afterDay(ledger)
  }
  return ledger
}

/** @param prunedAt the height of a block whose first entry was pruned */
async function audited(ledger, { prunedAt = 0, end = ledger.blocks.length, ...more } = {}) {
  const blocks = ledger.blocks.slice(0, end).map(({ block }) => block)
  const tree = new Frontier()
  for (const { leafHashes } of [ledger.genesis.block, ...blocks])
    for (const hash of leafHashes) tree.append(hash)
  const certificate = await certify(tree.size, tree.root())
  const bytes = blocks.map(({ seal, bytes, leaves, leafHashes }) => {
    const holes = new Map([
      [
        0,
        {
          hash: leafHashes[0],
          names: [],
          prunedAt: TIME + 4 * DAY,
          decision: ledger.genesis.block.leaves.length,
        },
      ],
    ])
    return seal.height === prunedAt
      ? encodeLeaves({ leaves: leaves.with(0, new Uint8Array()), holes })
      : bytes
  })
  const source = {
    genesis: async () => ledger.genesis.block.bytes,
    async *runs({ height }) {
      yield { blocks: bytes.slice(height), certificate, done: 1, total: 1 }
    },
  }
  return audit({
    ...{ source, suite: opensslSuite, policy: policyOf(LEDGER, ledger.genesis.membership) },
    inspector: (genesis) => new BlockInspector(lenient, genesis, false),
    begin: (genesis) => CheckedChain.begin(opensslSuite, genesis),
    ...more,
  })
}

/** Changes one record, and keeps the chain of the later ones intact. */
function changing(number: number, change) {
  let last: EpochRecord
  return (record) => {
    const linked = { ...record, ...(last && { previous: epochRecordHash(last) }) }
    last = record.number === number ? { ...linked, ...change(record) } : linked
    return last
  }
}

describe('the epochs in an audit', function () {
  this.timeout(60_000)
  let honest: EpochLedger
  before(async () => {
    honest = await fiveDays()
  })

  it('are all recomputed', async () => {
    const { findings, epochs } = await audited(honest)
    assert.deepEqual([findings, epochs], [[], { recomputed: 8, notRecomputed: [] }])
  })

  const FORGERIES = [
    [3, () => ({ root: 'ab'.repeat(32) }), /index of epoch 3 differs/],
    [3, ({ rows }) => ({ rows: rows - 1 }), /index of epoch 3 differs/],
    [7, ({ end }) => ({ end: end - 1 }), /Epoch 7 .* where the protocol cuts/],
    [7, ({ after }) => ({ after: after + DAY }), /Epoch 7 .* where the protocol cuts/],
    [3, ({ before }) => ({ before: before - 1 }), /Epoch 3 .* where the protocol cuts/],
    [3, () => ({ previous: 'ab'.repeat(32) }), /Epoch 3 does not name the record of epoch 2/],
    [7, () => ({ number: 6 }), /signed epoch 6 again/],
    [7, () => ({ number: 9 }), /signed epoch 9 directly after epoch 6/],
    [0, ({ opened }) => ({ before: opened }), /Epoch 0 does not begin with the block/],
  ]
  for (const [number, change, finding] of FORGERIES) {
    it(`are a finding if they are false: ${change}`, async () => {
      const { ok, findings } = await audited(await fiveDays(changing(number, change)))
      assert.equal(ok, false)
      assert.match(findings[0].what, finding)
    })
  }

  it('are named if entries of their day were pruned, and the later ones are recomputed', async () => {
    const { findings, epochs } = await audited(honest, { prunedAt: 5 })
    assert.deepEqual([findings, epochs], [[], { recomputed: 6, notRecomputed: [[3, 4]] }])
    // The pruned entry is the request that ended epoch 3.
    assert.deepEqual((await audited(honest, { prunedAt: 6 })).epochs.notRecomputed, [[3, 4]])
    const forged = await fiveDays(changing(5, () => ({ root: 'ab'.repeat(32) })))
    assert.match((await audited(forged, { prunedAt: 5 })).findings[0].what, /index of epoch 5 differs/)
  })

  it('are recomputed by an audit that resumes in the middle of one', async () => {
    for (const end of [5, 6, 7]) {
      let chain: CheckedChain
      const begin = async (genesis) => {
        chain = chain
          ? await CheckedChain.load(
              opensslSuite,
              genesis,
              JSON.parse(JSON.stringify(chain.save())),
              chain.leaves,
            )
          : await CheckedChain.begin(opensslSuite, genesis)
        return chain
      }
      await audited(honest, { end, begin })
      const { findings, epochs } = await audited(honest, { begin })
      assert.deepEqual([findings, epochs], [[], { recomputed: 8, notRecomputed: [] }])
    }
  })

  it('let a list say that none is missing only if that is so', async () => {
    const listed = async (filter, options = {}, ledger = honest) => {
      const list = new EntryList(filter)
      const begin = (genesis) => {
        list.begin(genesis)
        return CheckedChain.begin(opensslSuite, genesis)
      }
      const listing = list.result(
        await audited(ledger, { ...options, begin, onInspected: (found) => list.take(found) }),
      )
      return { ...listing, text: listingText(listing, filter) }
    }
    const filter = { type: 'dep*', subject: 'web', from: TIME + 2 * DAY, to: TIME + 4 * DAY }
    const { entries, text } = await listed(filter)
    const event = { source: '/ci/payments', type: 'deploy', subject: 'web' }
    assert.deepEqual(
      entries.map(({ id, submitter, events }) => [id, submitter, events]),
      [4, 7].map((i) => [honest.blocks[i].entries[0].id, 'ci', [event]]),
    )
    assert.match(text, /Found 2 events in 2 entries, and none is missing\.$/)
    assert.match(
      (await listed({ submitter: 'ci', subject: 'shop' })).text,
      /^Found 0 events .* missing before 2026-02-04T12:00:00.002Z/,
    )
    for (const [other, message] of [
      [{ submitter: 'cd' }, /No member of the ledger has ever had the name "cd"/],
      [{ submitter: 'alice' }, /is an admin/],
      [{ type: 'dev.quantum-audit-trail.member.admitted' }, /Membership changes are records/],
      [{ to: TIME - DAY }, /ends before the ledger began/],
    ])
      await assert.rejects(listed(other), { code: 'usage', message })
    assert.equal((await listed(filter, { prunedAt: 2 })).complete, true)
    assert.match(
      (await listed(filter, { prunedAt: 5 })).text,
      /may be missing, because 1 entry of the period was pruned/,
    )
    const forged = await fiveDays(changing(1, () => ({ rows: 0 })))
    assert.equal((await listed(filter, {}, forged)).complete, false)
  })
})

describe('a light client that reads entries', function () {
  this.timeout(60_000)

  /** Checks after each day. */
  async function alertsOn(forge) {
    const alerts = []
    let state: WatchState
    await fiveDays(forge, async (ledger) => {
      const { source } = await ledger.serve()
      const sources = [{ name: 'node', source: new TileSource(source.read) }]
      state ??= { trusted: { policy: source.policy }, sizes: {} }
      const checked = await checkSources(opensslSuite, state, sources, source.now())
      const read = await readNew(sources, state, checked, {}, () => {})
      state = JSON.parse(JSON.stringify(read.state))
      alerts.push(...read.alerts.map(({ kind, message }) => `${kind}: ${message}`))
    })
    return alerts.join('\n')
  }

  it('raises an alert if the number of an epoch repeats, or its previous record does not fit', async () => {
    assert.equal(await alertsOn(undefined), '')
    assert.match(await alertsOn(changing(7, () => ({ number: 2 }))), /^epoch-chain: .* epoch 2 again.*$/)
    assert.match(
      await alertsOn(changing(4, () => ({ previous: 'ab'.repeat(32) }))),
      /^epoch-chain: Epoch 4 does not name.*$/,
    )
  })
})
