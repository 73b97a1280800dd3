/** A node that lies to an admin cannot make a decision void, or narrow a hold, without the admin being told. */
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { openSigner } from '../../node/cli/open-signer.ts'
import { envelopeJson } from '../../node/client/sign-input.ts'
import { utf8 } from '../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { qat } from '../cli/run-qat.ts'
import type { TestCluster } from '../support/cluster.ts'
import { type LyingProxy, startLyingProxy } from '../support/lying-proxy.ts'
import { startSingleNode } from '../support/single-node.ts'

const HOUR = 3_600_000
const ALL = { sources: ['*'], types: ['*'] }

describe('decisions through a lying node', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let liar: LyingProxy
  before(async () => {
    cluster = await startSingleNode()
    liar = await startLyingProxy(cluster.url('alpha'))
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

  const place = () => ['--policy', join(cluster.dir, 'policy'), '--rpc', liar.url]
  const decide = (...args: string[]) =>
    qat(['privacy', 'retention', ...args, '--admin-key', join(cluster.dir, 'admin.key'), '--yes', ...place()])
  const status = () => cluster.call('alpha', 'retention.status')
  const hideSearch = () => {
    liar.lies['entry.query'] = (page) => ({ ...page, entries: [] })
  }

  /** As an admin whose clock is ahead signs it. */
  async function signed(kind: string, subject: string, data: JsonObject, aheadMs: number) {
    const { ledger } = await cluster.call('alpha', 'membership.get')
    const event = {
      datacontenttype: 'application/json',
      ...{ specversion: '1.0', id: randomUUID(), source: `//${ledger}/decisions`, subject, ledger, data },
      ...{ type: `dev.quantum-audit-trail.decision.${kind}.v1`, time: formatInstant(Date.now() + aheadMs) },
    }
    const admin = await openSigner(join(cluster.dir, 'admin.key'))
    return envelopeJson(await signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(event)), admin))
  }
  const record = async (...args: Parameters<typeof signed>) =>
    cluster.call('alpha', 'entry.submit', { entry: await signed(...args), wait: 'final' })

  /** Shows the present checkpoint until the next submission. */
  async function freezeUntilSubmission(): Promise<void> {
    const stale = utf8((await cluster.call('alpha', 'checkpoint.get')).note)
    liar.files = (path, bytes) => (path === '/checkpoint' ? stale : bytes)
    liar.lies['entry.submit'] = (result) => {
      delete liar.files
      return result
    }
  }

  it('refuses a decision from a file that a later one has replaced', async () => {
    const file = join(cluster.dir, 'old.json')
    equal((await decide('set', '--days', '10', '--out', file)).code, 0)
    equal((await decide('set', '--days', '20')).code, 0)
    const late = await qat(['ledger', 'member', 'submit', file, ...place()])
    equal(late.code, 1, late.stdout)
    match(late.stderr, /is final, as entry \w+, but is not in force/)
  })

  it('dates a decision after one that the search hides', async () => {
    await record('retention', 'retention', { rules: [{ ...ALL, days: 30 }] }, 2 * HOUR)
    await record('release', 'case-1', {}, 2 * HOUR)
    hideSearch()
    const set = await decide('set', '--days', '3650', '--json')
    equal(set.code, 0, set.stderr)
    const { index, asOf } = JSON.parse(set.stdout)
    ok(asOf.size > index)
    equal((await decide('hold', 'case-1', '--reason', 'A lawsuit.')).code, 0)
    const { rules, holds } = await status()
    deepEqual([rules[0].days, holds.map(({ name }) => name)], [3650, ['case-1']])
  })

  it('says that a decision is void if a stale checkpoint has hidden a later one', async () => {
    await freezeUntilSubmission()
    await record('release', 'case-2', {}, 2 * HOUR)
    const hold = await decide('hold', 'case-2', '--reason', 'A lawsuit.')
    equal(hold.code, 1, hold.stdout)
    match(hold.stderr, /but is not in force.*make the decision again/s)
    equal((await decide('hold', 'case-2', '--reason', 'A lawsuit.')).code, 0)
    ok((await status()).holds.some(({ name }) => name === 'case-2'))
  })

  it('does not narrow a hold that the node denies, and says so if a stale checkpoint has hidden it', async () => {
    const narrow = (name: string) => decide('hold', name, '--type', 'one', '--reason', 'Less.')
    await record('hold', 'case-3', { ...ALL, reason: 'All.' }, 0)
    hideSearch()
    liar.lies['retention.status'] = (view) => ({ ...view, holds: [] })
    match((await narrow('case-3')).stderr, /^qat: The hold "case-3" already covers other events/)
    await freezeUntilSubmission()
    await record('hold', 'case-4', { ...ALL, reason: 'All.' }, 0)
    const narrowed = await narrow('case-4')
    equal(narrowed.code, 1, narrowed.stdout)
    match(narrowed.stderr, /had not shown an earlier one.*already covers other events/s)
  })

  it('does not narrow a hold from a file that was signed with a stale checkpoint', async () => {
    const file = join(cluster.dir, 'narrow.json')
    await freezeUntilSubmission()
    await record('hold', 'case-5', { ...ALL, reason: 'All.' }, 0)
    equal((await decide('hold', 'case-5', '--type', 'one', '--reason', 'Less.', '--out', file)).code, 0)
    const submit = () => qat(['ledger', 'member', 'submit', file, ...place()])
    const stale = liar.files!
    delete liar.files
    match((await submit()).stderr, /^qat: The hold "case-5" already covers other events/m)
    deepEqual((await status()).holds.find(({ name }) => name === 'case-5').types, ['*'])
    liar.files = stale
    const narrowed = await submit()
    equal(narrowed.code, 1, narrowed.stdout)
    match(narrowed.stderr, /had not shown an earlier one.*already covers other events/s)
  })

  it('warns before the signature if the node keeps the holds from being verified', async () => {
    await record('hold', 'case-6', { ...ALL, reason: 'All.' }, 0)
    liar.denied = /tile\/entries/
    liar.lies['retention.status'] = (view) => ({ ...view, holds: [] })
    const out = ['--out', join(cluster.dir, 'denied.json'), '--json']
    const { stdout, stderr } = await decide('hold', 'case-6', '--type', 'one', '--reason', 'Less.', ...out)
    match(stderr, /Warning: .*could conceal a hold of this name/)
    match(JSON.parse(stdout).incomplete, /could conceal a hold/)
    liar.lies = {}
    const refused = await qat(['ledger', 'member', 'submit', out[1]!, ...place()])
    match(refused.stderr, /^qat: The hold "case-6" already covers other events/m)
  })

  it('passes over unreadable rules for encrypted fields, as the nodes do', async () => {
    await record('vault', 'vault', { readers: [] }, 23.99 * HOUR)
    const [key, jwk] = [join(cluster.dir, 'reader.key'), join(cluster.dir, 'reader.jwk')]
    equal((await qat(['privacy', 'vault', 'keygen', '--out', key, '--public', jwk])).code, 0)
    const rules = ['--reader', `privacy=${jwk}`, '--holder', 'alpha', '--json']
    const admin = ['--admin-key', join(cluster.dir, 'admin.key'), ...place()]
    const { id } = (await qat(['privacy', 'vault', 'set', ...rules, ...admin])).json()[0]!
    equal((await cluster.call('alpha', 'vault.rules')).id, id)
    const { entry } = await cluster.call('alpha', 'entry.get', { id: id! })
    ok(Date.parse(JSON.parse(atob(entry.payload)).time) <= Date.now())
  })
})
