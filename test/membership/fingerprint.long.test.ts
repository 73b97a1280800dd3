/** The fingerprint of a ledger whose validators change. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { toHex, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { fingerprintToConfirm, type PolicyHistory } from '../../src/light/policy-history.ts'
import { readProofPage } from '../../src/light/proof-page.ts'
import { withWitnesses } from '../../src/light/with-witnesses.ts'
import { cosignatureKey } from '../../src/notes/cosignature.ts'
import { fingerprintDigits, withChangeCount } from '../../src/notes/fingerprint.ts'
import { parsePolicy, printPolicy } from '../../src/notes/policy.ts'
import { qat } from '../cli/run-qat.ts'
import { signerOf } from '../ledger/fixture.ts'
import { startCluster, type TestCluster } from '../support/cluster.ts'

describe('the fingerprint of a ledger', function () {
  this.timeout(240_000)
  let cluster: TestCluster
  let first: string
  let later: string
  let readers = 0
  const hashOf = (policy: string) => toHex(sha256(utf8(policy)))
  /** As a new user, unless `reader` names an earlier one. */
  const run = (line: string, reader = ++readers, isOnline = true) =>
    qat(line.split(' '), {
      cwd: cluster.dir,
      env: {
        QAT_POLICIES: join(cluster.dir, `pins-${reader}`),
        ...(isOnline && { QAT_RPC: cluster.url(cluster.names[0]!), QAT_TOKEN: cluster.token }),
      },
    })

  before(async () => {
    cluster = await startCluster({
      openReads: false,
      token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
    })
    await cluster.settled()
    first = cluster.policy
    await writeFile(join(cluster.dir, 'first'), first)
    const removed = await run(
      `ledger member remove ${cluster.names[3]} --admin-key admin.key --policy first --yes`,
    )
    assert.equal(removed.code, 0, removed.stderr)
    assert.equal((await run('log --require --type hello --subject web')).code, 0)
    later = (await cluster.call<{ policy: string }>(cluster.names[0]!, 'policy.get')).policy
    assert.notEqual(fingerprintDigits(utf8(later)), hashOf(first))
    await writeFile(join(cluster.dir, 'later'), later)
  })
  after(() => cluster?.close())

  it('confirms a later policy, which then confirms it', async () => {
    const pinned = await run(`policy pin a later --fingerprint ${hashOf(first)}`)
    assert.equal(pinned.code, 0, pinned.stderr)
    const { fingerprint, fingerprintIsPinned } = (await run('status --json', readers)).json()[0]!
    assert.deepEqual([fingerprint, fingerprintIsPinned], [hashOf(first), true])
  })

  it('stays in the list of pins, whichever policy was pinned or updated', async () => {
    const listed = async () => (await run('policy list --json', readers, false)).json()[0]!
    assert.equal((await run('policy pin a later --json')).json()[0]!.ledgerFingerprint, hashOf(first))
    const { fingerprint, ledgerFingerprint } = await listed()
    assert.deepEqual([fingerprint, ledgerFingerprint], [hashOf(later), hashOf(first)])

    const { file } = (await run('policy pin a first --json', ++readers, false)).json()[0]!
    assert.equal((await run(`policy update --policy ${file}`, readers)).code, 0)
    assert.equal((await listed()).changes, 1)
    const { stdout, stderr } = await run('policy list', readers, false)
    assert.deepEqual([stdout.includes(hashOf(first)), stderr], [true, ''])

    await run('policy pin a later', ++readers, false)
    assert.equal((await listed()).ledgerFingerprint, undefined)
    assert.match((await run('policy list', readers)).stderr, /only if its validators have never changed/)
  })

  it('confirms a policy with witnesses, but not one that they can satisfy alone', async () => {
    const key = cosignatureKey('witness.example', signerOf('ML-DSA-44', 91).publicKey)
    const strict = printPolicy(withWitnesses(parsePolicy(later), [{ name: 'north', key }], 1))
    await writeFile(join(cluster.dir, 'strict'), strict)
    const pinned = await run(`policy pin a strict --fingerprint ${hashOf(first)} --json`)
    assert.equal(pinned.json()[0]!.ledgerFingerprint, hashOf(first))
    assert.match(pinned.stderr, /does not cover the keys of the witnesses north/)
    await writeFile(join(cluster.dir, 'either'), strict.replace('and/validators 2', 'and/validators 1'))
    assert.equal((await run(`policy pin a either --fingerprint ${hashOf(first)}`)).code, 1)
  })

  it('is derived from the history in a proof page, but only for the policy to which that leads', async () => {
    assert.equal((await run('prove --subject web --out history.html --policy later')).code, 0)
    const page = await readFile(join(cluster.dir, 'history.html'), 'utf8')
    const history = JSON.parse(readProofPage(page)!) as PolicyHistory
    assert.equal(await fingerprintToConfirm(opensslSuite, later, history), hashOf(first))
    const weak = later.replace(/^(group \S+) \d/m, '$1 1')
    assert.notEqual(await fingerprintToConfirm(opensslSuite, weak, history), hashOf(first))
    const unchanged = { ...history, firstUpdates: 'AAA=' }
    assert.notEqual(await fingerprintToConfirm(opensslSuite, later, unchanged), hashOf(first))
  })

  it('recognizes an earlier policy by the hash of a later one', async () => {
    assert.equal((await run(`policy pin a first --fingerprint ${hashOf(later)}`)).code, 0)
    const sameValidators = hashOf(withChangeCount(first, 7))
    assert.equal((await run(`policy pin a first --fingerprint ${sameValidators}`, ++readers, false)).code, 0)
    const offline = await run(`policy pin a first --fingerprint ${hashOf(later)}`, ++readers, false)
    assert.equal(offline.code, 1)
    assert.match(offline.stderr, /or of a time with other validators\. To find out which, add --rpc/)
  })

  it('needs no usable QAT_RPC if the validators are the same', async () => {
    const env = { QAT_POLICIES: join(cluster.dir, 'pins-alone'), QAT_RPC: 'localhost:8480' }
    const args = ['policy', 'pin', 'a', 'first', '--fingerprint', hashOf(first)]
    assert.equal((await qat(args, { cwd: cluster.dir, env })).code, 0)
  })

  it('refuses a policy that the ledger has never had', async () => {
    await writeFile(join(cluster.dir, 'weak'), first.replace('group validators 3', 'group validators 1'))
    const { code, stderr } = await run(`policy pin a weak --fingerprint ${hashOf(first)}`)
    assert.equal(code, 1)
    assert.match(stderr, /has never had this policy/)
  })
})
