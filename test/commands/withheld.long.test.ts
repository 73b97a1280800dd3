/** Commands that rest on a node's list, at a node with closed reads that shortens it. */
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { copyFile, mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fittedToEntry } from '../../node/capture/evidence/scan.ts'
import { summaryOf } from '../../node/capture/evidence/summary.ts'
import { toBase64, utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { encodeMember } from '../../src/ledger/member.ts'
import { encodePolicyUpdates } from '../../src/light/updates.ts'
import { sarif, sarifResult } from '../capture/scan-samples.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { CI } from '../ledger/fixture.ts'
import { event, type TestCluster } from '../support/cluster.ts'
import { type LyingProxy, startLyingProxy } from '../support/lying-proxy.ts'
import { startSingleNode } from '../support/single-node.ts'

describe('a node that withholds a part of a list', function () {
  this.timeout(180_000)
  const { path } = scratch()
  let cluster: TestCluster
  let liar: LyingProxy
  /** The checkpoint after the first of three scans, and the indexes of these. */
  let stale: Uint8Array
  const scans: number[] = []
  before(async () => {
    cluster = await startSingleNode(undefined, false)
    liar = await startLyingProxy(cluster.url('alpha'))
    await mkdir(path('pins'))
    await copyFile(join(cluster.dir, 'policy'), path('pins', 'test.policy'))
    await writeFile(path('robot.json'), encodeMember({ ...CI, name: 'robot' }))
    const adminKey = join(cluster.dir, 'admin.key')
    const added = await run('ledger', 'member', 'add', path('robot.json'), '--admin-key', adminKey)
    equal(added.code, 0, added.stderr)
    for (const rule of ['a', 'b', 'c']) {
      const { facts } = (await summaryOf(sarif({ name: 'lint' }, [sarifResult(rule, 'a.js')])))!
      const data = { file: { sha256: rule.repeat(64) }, ...fittedToEntry(facts) }
      const scan = event({ type: 'scan.report', source: '/ci', subject: 'app@1', data })
      scans.push((await cluster.call('alpha', 'event.submit', { event: scan, wait: 'final' })).index)
      stale ??= utf8((await cluster.call('alpha', 'checkpoint.get')).note)
    }
  })
  afterEach(() => {
    liar.lies = {}
    delete liar.files
    delete liar.denied
  })
  after(async () => {
    await liar?.close()
    await cluster?.close()
  })

  const run = (...args: string[]) =>
    qat([...args, '--rpc', liar.url], { env: { QAT_POLICIES: path('pins'), QAT_TOKEN: cluster.token } })

  describe('qat scan diff', () => {
    const diff = () => run('scan', 'diff', String(scans[2]), '--json')
    const hideSecond = () => {
      liar.lies['entry.query'] = (page) => ({
        ...page,
        entries: (page.entries as JsonObject[]).filter(({ index }) => index !== scans[1]),
      })
    }

    it('takes the scan before from an honest node', async () => {
      const { before, incomplete } = (await diff()).json()[0]!
      deepEqual([(before as JsonObject).index, incomplete], [scans[1], undefined])
    })

    it('refuses a view that ends before the scan', async () => {
      hideSecond()
      liar.files = (file, bytes) => (file === '/checkpoint' ? stale : bytes)
      const refused = await diff()
      equal(refused.code, 1, refused.stdout)
      match(refused.stdout, /shows a ledger that ends before entry/)
    })

    it('says in JSON that the search could not be checked', async () => {
      hideSecond()
      liar.denied = /tile\/entries/
      match(String((await diff()).json()[0]!.incomplete), /could have left out entries/)
    })
  })

  describe('qat policy update', () => {
    const update = (from: string, ...args: string[]) =>
      run('policy', 'update', '--policy', from, '--out', path('updated'), ...args)
    const hideChanges = () => {
      liar.lies['policy.updates'] = () => ({ updates: toBase64(encodePolicyUpdates([])) })
    }

    it('says how old its view is', async () => {
      const { to, asOf } = (await update(path('pins', 'test.policy'), '--json')).json()[0]!
      equal(to, 1)
      ok(Number((asOf as JsonObject).size) > scans[2]!)
      match((await update(path('updated'))).stdout, /^Policy +up to date, at change 1\nAs of +.* ago$/m)
    })

    it('fails if the node withholds a change', async () => {
      hideChanges()
      const refused = await update(path('pins', 'test.policy'))
      equal(refused.code, 1, refused.stdout)
      match(refused.stderr, /withholds membership change 1/)
    })

    it('does not call the policy up to date if it cannot tell', async () => {
      hideChanges()
      liar.denied = /tile\/entries/
      const { stdout, stderr } = await update(path('pins', 'test.policy'))
      doesNotMatch(stdout, /up to date/)
      match(stderr, /Warning: The node could withhold the newest changes/)
    })
  })
})
