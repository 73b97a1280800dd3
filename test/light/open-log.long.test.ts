/** The verified view: what a source withholds is found elsewhere, or the view fails. */

import assert from 'node:assert/strict'
import { rpcError } from '../../node/api/errors.ts'
import { withNode } from '../../node/client/node-reader.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { uncoveredPart, whyIncomplete } from '../../node/features/reports/questions/coverage.ts'
import { readPeriod } from '../../node/history/read-period.ts'
import { exportLog } from '../../node/sinks/tiles/export-log.ts'
import { utf8 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { envelopeToJson } from '../../src/ledger/dsse.ts'
import { type LogToRead, openLog } from '../../src/light/open-log.ts'
import { decodePruningProof, encodePruningProof } from '../../src/light/pruning-proof.ts'
import { asOfText } from '../../src/light/view-age.ts'
import { TIME } from '../ledger/fixture.ts'
import { makeChain, RETENTION_TIME } from '../store/fixture.ts'
import { ANYTHING, EpochLedger } from '../support/epoch-ledger.ts'
import { logToRead, prunedLog } from '../support/log-to-read.ts'

const DAY = 86_400_000
const RUNNER = opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(77)).publicKey
const UNJUSTIFIED = /no retention decision that allows it/
const RETENTION = 'dev.quantum-audit-trail.decision.retention.v1'

/** The log with other files at these paths. Undefined withholds one. */
const edited = (log: LogToRead, files: Record<string, Uint8Array | undefined>): LogToRead => ({
  ...log,
  read: async (path) => (path in files ? files[path] : log.read(path)),
})

const NO_RENAMING = { 'policy-updates/2': undefined, 'policy-updates/3': undefined }
const PRUNED = { 'minimum-index': utf8('256'), 'tile/entries/000': undefined }

/**
 * A key is admitted as "runner" on day 1, and as "forks" on day 6. Both are in the first entry bundle.
 * @param days of the retention policy, if there is one
 */
async function renaming(days?: number) {
  const ledger = await EpochLedger.found()
  const rules = [{ sources: ['*'], types: ['*'], days }]
  const decision =
    days === undefined ? undefined : await ledger.decision({ type: RETENTION, data: { rules } })
  await ledger.append(TIME + 1, decision ?? ledger.events({}))
  await ledger.append(TIME + DAY, ledger.admission({ ...ANYTHING, name: 'runner', key: RUNNER }))
  await ledger.append(TIME + 2 * DAY, ledger.events({}))
  await ledger.append(TIME + 6 * DAY, ledger.removal('runner'))
  await ledger.append(TIME + 6 * DAY, ledger.admission({ ...ANYTHING, name: 'forks', key: RUNNER }))
  for (let day = 7; day <= 12; day++)
    await ledger.append(TIME + day * DAY, ...Array.from({ length: 70 }, () => ledger.events({})))
  const node = await ledger.serve()
  const found = decision && {
    id: decision.id,
    status: 'final',
    index: ledger.blocks[0].block.seal.firstIndex,
  }
  const entries = decision ? [{ ...found, entry: envelopeToJson(decision.envelope) }] : []
  const call = (method, params) =>
    method === 'entry.query' ? Promise.resolve({ entries }) : node.call(method, params)
  return { ...node, call }
}

async function nameIn(source: LogToRead): Promise<string | undefined> {
  const log = await openLog(source)
  return (await log.submitters(log.size)).nameOf(keyId(RUNNER))
}

const withoutIndex = (call) => (method, params) =>
  method === 'entry.complete' ? Promise.reject(rpcError('unavailable', 'No.')) : call(method, params)

const withoutRows = (call) => async (method, params) => {
  const page = await call(method, params)
  if (method !== 'entry.complete' || params.questions[0].payloadType?.includes('member')) return page
  return { ...page, epochs: [], gone: page.epochs.map(({ record }) => record) }
}

describe('the verified view', function () {
  this.timeout(60_000)

  it('finds withheld membership changes in the index of the epochs, without reading their blocks', async () => {
    const { source, call, paths } = await renaming()
    assert.equal(await nameIn(withNode(edited(source, NO_RENAMING), call)), 'forks')
    assert.ok(!paths.includes('tile/entries/000'))
  })

  it('finds them in the blocks if the source has no index, declines it, or calls it pruned', async () => {
    const { source, call } = await renaming()
    const withheld = edited(source, NO_RENAMING)
    for (const each of [undefined, withoutIndex(call), withoutRows(call)])
      assert.equal(await nameIn(withNode(withheld, each)), 'forks')
    await assert.rejects(nameIn(edited(withheld, { 'tile/entries/000': undefined })), UNJUSTIFIED)
  })

  it('fails if the index leaves out the epoch of a change', async () => {
    const { source, call } = await renaming()
    const lying = async (method, params) => {
      const page = await call(method, params)
      if (method !== 'entry.complete') return page
      return { ...page, epochs: page.epochs.filter(({ record }) => record.number !== 3) }
    }
    await assert.rejects(nameIn(withNode(edited(source, NO_RENAMING), lying)), /left out or changed an epoch/)
  })

  it('finds a change that is too young to be pruned, also in the bundle of a pruned entry', async () => {
    const { source, call } = await renaming(7)
    const withheld = edited(source, { ...NO_RENAMING, ...PRUNED })
    for (const each of [call, withoutIndex(call), withoutRows(call)])
      assert.equal(await nameIn(withNode(withheld, each)), 'forks')
  })

  it('fails if pruning hides a change that the policy includes', async () => {
    const { source, call } = await renaming(3)
    const pruned = withNode(edited(source, PRUNED), withoutIndex(call))
    const policy = (await openLog(pruned)).step.trusted.policy
    assert.equal(await nameIn({ ...pruned, policy }), 'forks')
    await assert.rejects(nameIn({ ...edited(pruned, NO_RENAMING), policy }), /withholds membership change 2/)
  })

  it('accepts pruning as far as a decision allows it', async () => {
    const log = await prunedLog(await makeChain(6, 100), 1)
    const prunedTo = async (files = {}) => (await openLog(edited(log, files))).prunedTo()
    assert.equal(await prunedTo(), 256)
    await assert.rejects(prunedTo({ 'minimum-index': utf8('512') }), UNJUSTIFIED)
    await assert.rejects(
      (await openLog(edited(log, { 'tile/entries/001': undefined }))).bundle(1),
      UNJUSTIFIED,
    )

    const proof = decodePruningProof((await log.read('pruning-proof'))!)
    const [first, newest] = [log.chain.blocks[0]!.block, log.chain.blocks.at(-1)!.block]
    const falseProofs = [
      encodePruningProof({ ...proof, index: proof.index - 1 }),
      encodePruningProof({ ...proof, index: first.seal.firstIndex, decision: first.leaves[0]! }),
      encodePruningProof({ ...proof, seal: newest.leaves.at(-1)! }),
    ]
    for (const each of falseProofs) await assert.rejects(prunedTo({ 'pruning-proof': each }), UNJUSTIFIED)
  })

  it('justifies the pruning of a node that has no such file by its decisions', async () => {
    const prunedTo = async (days: number | undefined, claim: string) => {
      const { source, call } = await renaming(days)
      return (await openLog(withNode(edited(source, { 'minimum-index': utf8(claim) }), call))).prunedTo()
    }
    assert.equal(await prunedTo(7, '256'), 256)
    await assert.rejects(prunedTo(7, '512'), UNJUSTIFIED)
    await assert.rejects(prunedTo(30, '256'), UNJUSTIFIED)
    await assert.rejects(prunedTo(undefined, '256'), UNJUSTIFIED)
  })

  it('reads an export of a pruned log, which is refused without the decision', async () => {
    const log = await prunedLog(await makeChain(3, 100), 1)
    async function exported({ read }: LogToRead): Promise<LogToRead> {
      const files = new Map<string, Uint8Array>()
      const target = {
        name: 'memory',
        read: async (path) => files.get(path),
        write: async (path, bytes) => void files.set(path, bytes),
        removeDirectory: async () => {},
        flush: async () => {},
      }
      await exportLog({ read, target, suite: opensslSuite, now: log.now(), onProgress: () => {} })
      return { ...log, read: target.read }
    }
    assert.equal(await (await openLog(await exported(log))).prunedTo(), 256)
    const whole = await logToRead(await makeChain(3, 100))
    await assert.rejects(exported(edited(whole, PRUNED)), UNJUSTIFIED)
  })

  it('reads tiles of an earlier release by a decision in them, and otherwise makes a report incomplete', async () => {
    const old = edited(await prunedLog(await makeChain(6, 100), 1), { 'pruning-proof': undefined })
    assert.equal(await (await openLog(old)).prunedTo(), 256)
    const range = { fromMs: TIME + 40 * DAY, toMs: TIME + 41 * DAY }
    assert.equal(whyIncomplete(await readPeriod(old, range)), undefined)
    const undecided = edited(await logToRead(await makeChain(6, 100)), PRUNED)
    await assert.rejects((await openLog(undecided)).prunedTo(), UNJUSTIFIED)
    assert.match(whyIncomplete(await readPeriod(undecided, range))!, UNJUSTIFIED)
  })

  it('takes an old view for that of an idle ledger only from a node, and under protocol version 1', async () => {
    const range = { fromMs: TIME, toMs: TIME + 20 * DAY }
    const now = () => TIME + 21 * DAY
    const first = { ...(await logToRead(await makeChain(2, 2, 0, [1, 2]))), now }
    const idle = await readPeriod(
      withNode(first, () => Promise.reject(rpcError('method-not-found', 'No.'))),
      range,
    )
    assert.equal(whyIncomplete(idle), undefined)
    assert.match(uncoveredPart(idle)!, /latest block was recorded on .* record any event/)
    assert.match(whyIncomplete(await readPeriod(first, range))!, /ends on/)
    const { source, call } = await renaming()
    assert.match(whyIncomplete(await readPeriod(withNode({ ...source, now }, call), range))!, /ends on/)
  })

  it('is as old as its last block, however late that was cosigned', async () => {
    const log = await logToRead(await makeChain(1, 1, 0, [1]))
    const age = await (await openLog({ ...log, now: () => RETENTION_TIME + 1_000 })).age()
    assert.deepEqual(age, {
      size: age.size,
      time: '2026-01-31T12:00:01.000Z',
      ageSeconds: 2 * 86_400,
      signed: '2026-01-31T12:01:00.000Z',
      lastBlock: '2026-01-31T12:00:01.000Z',
    })
    assert.equal(asOfText(age), '2026-01-31 12:00:01 UTC, 2 d ago')
  })
})
