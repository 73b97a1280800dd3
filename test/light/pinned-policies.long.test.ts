/** `qat policy pin`, `list` and `unpin`, and `qat verify` with what they keep. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { cp, mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { cosignatureKey } from '../../src/notes/cosignature.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { policyOf } from '../notes/fixture.ts'

const EXAMPLE = fileURLToPath(new URL('../light/example', import.meta.url))

describe('pinned policies', () => {
  const { path } = scratch()
  const run = (...args: string[]) => qat(args, { env: { QAT_POLICIES: path('pins') } })
  before(async () => {
    await cp(join(EXAMPLE, 'policy'), path('policy'))
    await mkdir(path('pins'))
  })

  it('replace --policy for the proofs of their ledger', async () => {
    const fingerprint = createHash('sha256')
      .update(await readFile(path('policy')))
      .digest('hex')
    assert.equal((await run('verify', EXAMPLE)).code, 6)
    const wrong = await run('policy', 'pin', 'payments', path('policy'), '--fingerprint', 'ab'.repeat(32))
    assert.deepEqual([wrong.code, await readdir(path('pins'))], [1, []])
    const short = await run(
      'policy',
      'pin',
      'payments',
      path('policy'),
      '--fingerprint',
      fingerprint.slice(0, 16),
    )
    assert.deepEqual([short.code, /has 64 hexadecimal digits/.test(short.stderr)], [2, true])
    const sum = `${fingerprint}  policy`
    assert.equal((await run('policy', 'pin', 'payments', path('policy'), '--fingerprint', sum)).code, 0)
    const grouped = fingerprint.toUpperCase().match(/.{8}/g)!.join(' ')
    const pinned = await run('policy', 'pin', 'payments', path('policy'), '--fingerprint', grouped)
    assert.deepEqual([pinned.code, pinned.stderr], [0, ''])
    const [listed, ...others] = (await run('policy', 'list', '--json')).json()
    assert.deepEqual([listed!.name, listed!.fingerprint, others], ['payments', fingerprint, []])
    const { code, stdout } = await run('verify', EXAMPLE)
    assert.equal(code, 0)
    assert.match(stdout, /^VERIFIED\n[\s\S]+^Policy +[^\n]+payments\.policy$/m)
  })

  it('are one for each ledger, and gone when unpinned', async () => {
    assert.equal((await run('policy', 'pin', 'payments', path('policy'))).code, 0, 'the same again')
    const second = await run('policy', 'pin', 'other-name', path('policy'))
    assert.match(second.stderr, /is pinned as payments for the ledger [\s\S]+qat policy unpin payments\n$/)
    const [log] = policyOf(3).logs
    const key = cosignatureKey('elsewhere.example', { alg: 'ML-DSA-44', bytes: log!.key.bytes })
    await writeFile(path('elsewhere'), printPolicy({ ...policyOf(3), logs: [{ key }] }))
    assert.equal((await run('policy', 'pin', 'payments', path('elsewhere'))).code, 5)
    assert.equal((await run('policy', 'pin', 'elsewhere', path('elsewhere'))).code, 0)
    assert.equal((await run('policy', 'unpin', 'payments')).code, 0)
    assert.equal((await run('policy', 'unpin', 'payments')).code, 1)
    assert.deepEqual(await readdir(path('pins')), ['elsewhere.policy', 'elsewhere.policy.fingerprint'])
    assert.equal((await run('verify', EXAMPLE)).code, 6)
  })

  it('take no part when the user trusts the policy in the proof, which the result says', async () => {
    const { code, stdout } = await run('verify', EXAMPLE, '--trust-bundled-policy')
    assert.equal(code, 0)
    assert.match(stdout, /^Policy +the one in the proof, as you chose: only its sender vouches for it$/m)
    const [line] = (await run('verify', EXAMPLE, '--trust-bundled-policy', '--json')).json()
    assert.equal((line!.policy as { trusted: boolean }).trusted, false)
    const both = await run('verify', EXAMPLE, '--trust-bundled-policy', '--policy', path('policy'))
    assert.equal(both.code, 2)
  })
})
