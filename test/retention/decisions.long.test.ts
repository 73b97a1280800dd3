/** `qat privacy retention` on real nodes: admins decide, and every node knows. */
import { deepEqual, equal, match } from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { retentionMethods } from '../../node/features/retention/methods.ts'
import type { Pruning } from '../../node/features/retention/pruning.ts'
import { qat } from '../cli/run-qat.ts'
import { startCluster, type TestCluster } from '../support/cluster.ts'
import { assertNames } from '../support/documented-methods.ts'

describe('qat privacy retention', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  before(async () => {
    cluster = await startCluster()
  })
  after(() => cluster?.close())

  const retention = (...args: string[]) => qat(['retention', ...args, '--rpc', cluster.url('bravo')])
  const decide = (...args: string[]) =>
    retention(
      ...args,
      '--admin-key',
      join(cluster.dir, 'admin.key'),
      '--policy',
      join(cluster.dir, 'policy'),
      '--yes',
    )

  it('has its method documented', () => {
    const readme = new URL('../../node/features/retention/README.md', import.meta.url)
    assertNames(readme, retentionMethods({} as Pruning))
  })

  it('sets rules, and holds that are released again', async () => {
    match((await retention('status')).stdout, /^Everything is kept forever\./)
    const set = await decide('set', '--days', '30', '--source', 'https://ci.example/*')
    equal(set.code, 0, set.stderr)
    match(set.stderr, /permanently prune the content of older entries:\n\nDAYS +SOURCES +TYPES\n30 +https:/)
    match(set.stdout, /The decision is final/)
    const hold = await decide('hold', 'case-17', '--type', 'com.example.*', '--reason', 'A lawsuit.')
    equal(hold.code, 0, hold.stderr)
    await cluster.settled()
    const { rules, holds, problem } = await cluster.call('delta', 'retention.status')
    deepEqual(rules, [{ sources: ['https://ci.example/*'], types: ['*'], days: 30 }])
    deepEqual(holds, [{ name: 'case-17', reason: 'A lawsuit.', sources: ['*'], types: ['com.example.*'] }])
    equal(problem, undefined)
    match((await retention('status')).stdout, /\n\nHold case-17: A lawsuit\.\n/)
    // A command that is to keep events must not let others go.
    const other = await decide('hold', 'case-17', '--type', 'org.example.*', '--reason', 'Another lawsuit.')
    equal(other.code, 1, other.stdout)
    match(other.stderr, /hold "case-17" already covers other events.*com\.example\.\*/s)
    const mistyped = await decide('release', 'case-71')
    equal(mistyped.code, 1, mistyped.stdout)
    match(mistyped.stderr, /no hold "case-71".*case-17/)
    const wider = ['--type', 'com.example.*', 'org.example.*', '--reason', 'Two lawsuits.']
    equal((await decide('hold', 'case-17', ...wider)).code, 0)
    equal((await decide('release', 'case-17')).code, 0)
    await writeFile(join(cluster.dir, 'rules.json'), '[]')
    equal((await decide('set', join(cluster.dir, 'rules.json'))).code, 0)
    match((await retention('status')).stdout, /^Everything is kept forever\.\n\nPruned here +0 entries/)
  })

  it('keeps the rows of epochs on request', async () => {
    const set = await decide('set', '--days', '30', '--keep-rows')
    match(set.stderr, /hashed subjects stay on the nodes/)
    await cluster.settled()
    equal((await cluster.call('delta', 'retention.status')).keepRows, true)
    match((await retention('status')).stdout, /hashed subjects stay on the nodes/)
  })

  it('refuses rules that nobody can mean', async () => {
    await writeFile(join(cluster.dir, 'rules.json'), '[{"sources":["*"],"types":["*"],"days":0}]')
    match((await decide('set', join(cluster.dir, 'rules.json'))).stderr, /"days" is a number from 1 to 36500/)
    match((await decide('set')).stderr, /either a file with rules or --days/)
  })
})
