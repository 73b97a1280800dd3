/** Real nodes of a new ledger close epochs on request, and all serve the same proofs. */
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EntryView } from '../../node/api/results.ts'
import { closeEpoch, fetchEpochs } from '../../node/client/complete-epochs.ts'
import { fromBase64 } from '../../src/bytes.ts'
import { EPOCH_REQUEST_TYPE } from '../../src/ledger/epoch.ts'
import { decodeEpochPayload, EPOCH_EVENT_TYPE, EPOCH_SOURCE } from '../../src/ledger/epoch-record.ts'
import { listComplete } from '../../src/light/complete.ts'
import { qat } from '../cli/run-qat.ts'
import {
  envelopeJson,
  event,
  signedEvent,
  startCluster,
  type TestCluster,
  until,
} from '../support/cluster.ts'

describe('the epochs of a new ledger', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  const web: EntryView[] = []
  let reach: string
  const callOf = (name: string) => (method, params) => cluster.call(name, method, params)
  const log = async (fields) =>
    cluster.call<EntryView>('alpha', 'entry.submit', {
      entry: envelopeJson(await signedEvent(cluster.submitter, fields)),
      wait: 'final',
    })
  const close = async (call, params = {}) => {
    const answer = await call('epoch.close', { ...params, timeoutMs: 60_000 })
    equal(answer.closed, true)
    return answer.reach
  }
  /** The verified indexes that answer a question, from genesis to `reach`. */
  async function listed(call, question: object) {
    await close(call, { until: reach })
    const inquiry = { questions: [question], from: 0, to: Date.parse(reach) }
    const { epochs, leaf } = await fetchEpochs(call, inquiry)
    const { entry } = await call('entry.get', { index: leaf })
    const { record } = decodeEpochPayload(fromBase64(entry.payload))
    return listComplete({ ...inquiry, epochs }, record).map(({ index }) => index)
  }
  const indexes = () => web.map(({ index }) => index)

  before(async () => {
    cluster = await startCluster()
    // Its source and id are those of the first epoch leaf.
    const squatter = event({ source: EPOCH_SOURCE, id: '0' })
    await cluster.call('alpha', 'event.submit', { event: squatter, wait: 'final' })
    for (const name of ['bravo', 'charlie', 'alpha']) {
      web.push(await log({ subject: 'web' }))
      await log({ subject: 'payroll', type: EPOCH_EVENT_TYPE })
      await cluster.settled()
      reach = await close(callOf(name))
    }
    await cluster.settled()
  })
  after(() => cluster?.close())

  it('need no change of the members', async () => {
    const { rules, sequence } = await cluster.call('alpha', 'membership.get')
    deepEqual([rules, sequence], [3, 0])
    match((await qat(['status', '--rpc', cluster.url('alpha')])).stdout, /\nEpochs +\d closed, up to \d{4}-/)
  })

  it('give the same list on every node', async () => {
    for (const name of cluster.names) deepEqual(await listed(callOf(name), { subject: 'web' }), indexes())
    deepEqual(await listed(callOf('delta'), { subject: 'web', submitter: 'ci' }), indexes())
    deepEqual(await listed(callOf('delta'), { subject: 'nothing' }), [])
  })

  it('are not closed again for a time that they cover', async () => {
    const requests = async () =>
      (await cluster.call('alpha', 'entry.query', { type: EPOCH_REQUEST_TYPE })).entries.length
    const before = await requests()
    await close(callOf('delta'), { until: reach })
    const future = new Date(Date.now() + 3_600_000).toISOString()
    const { closed, waitMs } = await cluster.call('delta', 'epoch.close', { until: future, timeoutMs: 0 })
    ok(closed === false && waitMs > 3_000_000, `${waitMs}`)
    equal(await requests(), before)
  })

  it('end once for a client whose calls time out before the leaf is final', async () => {
    const requests = async () =>
      (await cluster.call('alpha', 'entry.query', { type: EPOCH_REQUEST_TYPE })).entries.length
    const { id } = await log({ subject: 'late' })
    const before = await requests()
    const hasty = (method, params) => cluster.call('alpha', method, { ...params, timeoutMs: 20 })
    const end = await closeEpoch(hasty, undefined, async () => ok((await requests()) <= before + 1))
    ok(end > Date.parse((await cluster.call('alpha', 'entry.get', { id })).recorded))
    equal(await requests(), before + 1)
  })

  it('take neither a request nor a leaf from a client', async () => {
    await rejects(log({ type: EPOCH_REQUEST_TYPE }), { code: 'not-permitted' })
    const { leaf } = await fetchEpochs(callOf('alpha'), { questions: [{ type: '*' }], from: 0, to: 1 })
    const { entry } = await cluster.call('alpha', 'entry.get', { index: leaf })
    await rejects(cluster.call('alpha', 'entry.submit', { entry }), { code: 'reserved-payload-type' })
  })

  it('refuse questions and periods that mean nothing', async () => {
    const ask = (given) =>
      cluster.call('alpha', 'entry.complete', {
        ...{ questions: [{ type: '*' }], from: '2020-01-01T00:00:00Z', to: reach },
        ...given,
      })
    await rejects(ask({ questions: [{}] }), /A question needs one of/)
    await rejects(ask({ from: reach }), /"from" must be earlier than "to"/)
  })

  it('survive files that are corrupt, cut short, exchanged or deleted', async () => {
    const path = (number: number) => join(cluster.folder('delta'), 'epochs', `${number}.rows`)
    await listed(callOf('delta'), { subject: 'web' })
    const intact = await readFile(path(1))
    const faults = [
      () => writeFile(path(1), intact.with(intact.length - 9, intact.at(-9)! ^ 1)),
      () => writeFile(path(1), intact.subarray(0, 40)),
      async () => writeFile(path(1), await readFile(path(0))),
      () => rm(join(cluster.folder('delta'), 'epochs'), { recursive: true }),
    ]
    for (const fault of faults) {
      await fault()
      deepEqual(await listed(callOf('delta'), { subject: 'web' }), indexes())
      deepEqual(await readFile(path(1)), intact)
    }
  })

  it('go on after a restart, and pass the checks of the store and of an audit', async () => {
    await cluster.stop('delta')
    const [report] = (await qat(['fsck', cluster.folder('delta'), '--json'])).json()
    deepEqual(report!.findings, [])
    web.push(await log({ subject: 'web' }))
    await cluster.start('delta')
    await cluster.settled()
    // The others now need the signature of delta.
    await cluster.stop('charlie')
    await until(async () => (await cluster.call('delta', 'cluster.status')).ready.final)
    reach = await close(callOf('delta'))
    deepEqual(await listed(callOf('delta'), { subject: 'web' }), indexes())
    const audited = await qat([
      'audit',
      '--rpc',
      cluster.url('alpha'),
      '--policy',
      join(cluster.dir, 'policy'),
    ])
    match(audited.stdout, /^VERIFIED/)
  })
})
