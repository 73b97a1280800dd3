/** `qat audit` of a backup, and its signed summary. `test/audit/` covers the audit itself. */
import assert from 'node:assert/strict'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { writeBackup } from '../../node/store/transfer/backup.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { qat, refusal, scratch } from '../cli/run-qat.ts'
import { LEDGER } from '../ledger/fixture.ts'
import { fillStore, makeChain } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

describe('qat audit', function () {
  this.timeout(60_000)
  const { path } = scratch()
  before(async () => {
    const chain = await makeChain(6, 2, 3)
    const store = await fillStore(memoryKv(), chain)
    const answer = async (from: number) =>
      encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
    await writeBackup(path('backup'), chain.genesis.block.bytes, answer, opensslSuite, 6, () => {})
    await writeFile(path('policy'), printPolicy(policyOf(LEDGER, chain.genesis.membership)))
  })
  const audit = (...args: string[]) => qat(['audit', '--backup', path('backup'), ...args])

  it('verifies a whole ledger, and signs a summary that qat verify understands', async () => {
    const made = await qat(['keygen', '--out', path('auditor.key')])
    await writeFile(path('auditor.jwk'), made.stdout.slice(made.stdout.indexOf('{')))
    const signed = ['--key', path('auditor.key'), '--out', path('summary.json')]
    const { code, stdout, stderr } = await audit('--policy', path('policy'), ...signed)
    assert.equal(code, 0, stderr)
    assert.match(stdout, /^VERIFIED: the whole ledger is valid\.\n/)
    assert.match(stdout, /^Verified +7 blocks with \d+ leaves$/m)

    const keys = ['--keys', path('auditor.jwk')]
    const seen = await qat(['verify', path('summary.json'), ...keys])
    assert.equal(seen.code, 0, seen.stderr)
    assert.match(seen.stdout, /^SIGNED BY THE AUDITOR\n[\s\S]+^Result +everything is valid$/m)
    assert.equal((await qat(['verify', path('summary.json')])).code, 6)
    const changed = (await readFile(path('summary.json'), 'utf8')).replace('"payload":"eyJ', '"payload":"eyK')
    await writeFile(path('changed.json'), changed)
    assert.equal((await qat(['verify', path('changed.json'), ...keys])).code, 1)
  })

  it('continues with --state, and gives programs one line of JSON', async () => {
    const args = ['--policy', path('policy'), '--state', path('state'), '--against', path('backup'), '--json']
    const [first, second] = [await audit(...args), await audit(...args)]
    const ageless = ({ stdout }) => stdout.replace(/"ageSeconds":\d+/, '')
    assert.deepEqual([first.code, first.stderr, ageless(second)], [0, '', ageless(first)])
    const [report] = first.json()
    assert.deepEqual([report!.ok, report!.blocks, report!.findings], [true, 7, []])
    assert.equal(report!.compared, report!.leaves)
    assert.partialDeepStrictEqual(report!.asOf, { size: report!.leaves, lastBlock: report!.until })
  })

  it('blames a file that is no state, not the ledger, and advises nobody to delete it', async () => {
    const args = ['--backup', path('backup'), '--policy', path('policy'), '--state', path('policy')]
    const { exit, message } = await refusal(['audit', ...args])
    assert.equal(exit, 5)
    assert.ok(message.startsWith(`${path('policy')} is not what "qat audit" has saved`), message)
    assert.doesNotMatch(message, /[Dd]elete|not a ledger/)
  })

  it('says how much it has compared, and fails if the second source cannot be read', async () => {
    const same = await audit('--policy', path('policy'), '--against', path('backup'))
    assert.equal(same.code, 0, same.stderr)
    assert.match(same.stdout, /^Compared +The first \d+ leaves are the same in both\.$/m)
    await mkdir(path('empty'))
    const empty = await audit('--policy', path('policy'), '--against', path('empty'))
    assert.equal(empty.code, 1)
    assert.match(empty.stdout, /^Compared +nothing$/m)
    assert.match(
      empty.stdout,
      /^ {2}- The second source does not confirm the ledger\. The log has no file checkpoint/m,
    )
  })

  it('trusts no policy but a given or a pinned one, and says what is false', async () => {
    assert.equal((await audit()).code, 6)
    const bytes = new Uint8Array(await readFile(path('backup')))
    bytes[bytes.length - 40_000]! ^= 1
    await writeFile(path('damaged'), bytes)
    const damaged = await qat(['audit', '--backup', path('damaged'), '--policy', path('policy')])
    assert.equal(damaged.code, 1)
    assert.match(damaged.stdout, /^NOT VALID: \d+ findings?\.\n[\s\S]+\n {2}- /)
    const none = await qat(['audit', '--backup', path('policy'), '--policy', path('policy')])
    assert.deepEqual([none.code, /policy is not usable/.test(none.stderr)], [5, true])
  })
})
