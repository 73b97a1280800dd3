/** Exceptions, emergency releases and warning mode through the commands, on a node with closed reads. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { qat } from '../cli/run-qat.ts'
import { digest, sha } from '../gate/github-repository.ts'
import { type TestCluster, until } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'

const workloads = (need: string) =>
  `workloads: [{ name: service, subjects: ['*'], needs: [{ phase: test, ${need} }] }]\n`
const SCANNED = workloads('evidence: security scan, reporters: [ci], findings: { high: 0 }')
const FILES = {
  'gate.yaml': `${SCANNED}exceptions: { grantedBy: [security, anna], maxDays: 30 }
emergencies: { releasedBy: [on-call], approvedBy: [security, anna], withinHours: 24 }`,
  'warn.yaml': `${SCANNED}mode: warn`,
  'gradual.yaml': workloads(
    'evidence: successful test }, { phase: test, evidence: security scan, mode: warn',
  ),
  'hasty.yaml': `${SCANNED}emergencies: { releasedBy: [on-call], approvedBy: [security], withinHours: 0.000001 }`,
  'deploy.yaml': workloads('evidence: passed gate, reporters: [release, on-call]'),
  'trivy.json': JSON.stringify({
    SchemaVersion: 2,
    Results: [
      {
        Target: 'api',
        Vulnerabilities: ['CVE-1', 'CVE-2'].map((id) => ({
          VulnerabilityID: id,
          PkgName: 'zlib',
          Severity: 'HIGH',
        })),
      },
    ],
  }),
  'vex.json': JSON.stringify({
    '@context': 'https://openvex.dev/ns/v0.2.0',
    statements: [
      { vulnerability: { name: 'CVE-2' }, products: [{ '@id': 'pkg:oci/api' }], status: 'not_affected' },
    ],
  }),
}
const GRANTER = 'submitter --types exception.* emergency.approved vex.report'
const ROLES = {
  ci: 'submitter',
  security: GRANTER,
  anna: GRANTER,
  release: 'gate',
  'on-call': 'gate',
  audit: 'auditor',
}

describe('the recorded ways past a gate', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  const tokens: Record<string, string> = { stranger: 'qat_unknown' }
  /** Returns all output, after checking the exit code. */
  async function run(who: string, line: string, expected = 0, job = {}): Promise<string> {
    const words = line.match(/'[^']*'|\S+/g)!.map((word) => word.replaceAll("'", ''))
    const env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: tokens[who]!, ...job }
    const { code, stdout, stderr } = await qat(words, { env, cwd: cluster.dir })
    assert.equal(code, expected, `${line}\n${stdout}${stderr}`)
    return stdout + stderr
  }
  const gate = (line: string, code = 0, who = 'release') =>
    run(who, `gate --ledger-policy policy --subject ${line}`, code)
  const grant = (who: string, subject: string, time = '30d', code = 0) =>
    run(
      who,
      `gate exception grant --subject ${subject} --evidence 'security scan' --reason 'The scanner is down' --for ${time}`,
      code,
    )
  const prove = (file: string) =>
    run('audit', `prove --complete --kind exception --out ${file} --policy policy`)

  before(async () => {
    cluster = await startSingleNode(undefined, false)
    for (const [name, text] of Object.entries({ ...FILES, policy: cluster.policy }))
      await writeFile(join(cluster.dir, name), text)
    tokens.admin = cluster.token
    for (const [name, role] of Object.entries(ROLES))
      tokens[name] = /qat_\S+/.exec(await run('admin', `auth token add ${name} --role ${role}`))![0]
    await run(
      'ci',
      `log --require --type dev.cdevents.change.created.0.3.0 --subject pull/1 --data {"author":"anna"}`,
      0,
      {
        GITHUB_ACTIONS: 'true',
        GITHUB_SERVER_URL: 'https://github.example',
        GITHUB_REPOSITORY: 'acme/app',
        GITHUB_SHA: sha('1'),
      },
    )
    await run('ci', `log --require --type test.passed --subject app@1 --data {"commit":"${sha('1')}"}`)
  })
  after(() => cluster?.close())

  it('refuse a grant that is for another release, expired, by the author or from another token', async () => {
    await grant('security', 'app@0')
    assert.match(await gate('app@1', 1), /is for app@0/)
    await grant('security', 'app@1', '1s')
    const endMs = Date.now() + 1_000
    await grant('anna', 'app@1')
    await grant('ci', 'app@1')
    await grant('stranger', 'app@1', '1d', 1)
    assert.match(await grant('release', 'app@1', '1d', 1), /--role submitter --types 'exception\.\*'/)
    await until(() => Date.now() > endMs)
    assert.match(
      await gate('app@1', 1),
      /by ci, who may not grant one.*by anna, who is an author.*expired at/s,
    )
  })

  it('pass by an exception, until its withdrawal ends the decision and its permit', async () => {
    await grant('security', 'app@*')
    const passed = await gate('app@1 --explain')
    assert.match(passed, /EXCEPTION.*by security, until .*"The scanner is down".*released by exception/s)
    await run('release', 'privacy vault keygen --out own.key --public own.jwk')
    const where = '--ledger-policy policy --target production'
    const issue = `permit issue --decision ${/decision is entry (\d+)/.exec(passed)![1]} --deployer ops ${where} --kem-key own.jwk`
    const [permit] = /[0-9a-f]{32}/.exec(await run('release', issue))!
    assert.match(await gate('app@1 --rules deploy.yaml'), /released by exception/)
    assert.match(
      await run('release', 'gate coverage --ledger-policy policy'),
      /app@1 +test +Covered by the exception/,
    )
    const withdraw = (subject: string) =>
      run('security', `gate exception withdraw --subject ${subject} --evidence 'security scan'`)
    assert.match(await withdraw('app@2'), /matches no active grant.*app@\* \(security scan\), has not ended/s)
    assert.match(await withdraw('app@*'), /It ends the exception in entry \d+, for app@\*/)
    // This closes the epoch, so the gate must find the withdrawal through the index.
    await prove('first.html')
    const withdrawn = /withdrawn by security/
    assert.match(await gate('app@1 --rules deploy.yaml', 1), withdrawn)
    assert.match(await run('release', issue, 1), withdrawn)
    assert.match(
      await run(
        'release',
        `permit use ${permit} --subject app@1 ${where} --kem-key own.key --issuer release`,
        1,
      ),
      withdrawn,
    )
    assert.match(await gate('app@1', 1), /withdrawn by security.*who is an author/s)
  })

  it('cover single findings by a grant and by VEX', async () => {
    await run('ci', 'log --require --file trivy.json --subject api@1')
    await run(
      'security',
      'gate exception grant --subject api@1 --finding CVE-1 --reason https://t.example/?id=1 --for 1w',
    )
    assert.match(await gate('api@1', 1), /It names CVE-2 in zlib\./)
    await run('security', 'log --require --file vex.json --subject api@1')
    const { needs, warnings } = JSON.parse(await gate('api@1 --json'))
    assert.deepEqual(
      needs[0].exceptions.map(({ reason }: { reason: string }) => reason),
      ['https://t.example/?id=1', 'VEX: not_affected'],
    )
    assert.match(warnings.join(), /No author of this release is recorded/)
  })

  it('release in an emergency, and ask for an approval by somebody else', async () => {
    const release = `app@3 --commit ${sha('1')} --artifact ${digest('3')}`
    assert.match(await gate(`${release} --emergency Down`, 1), /by on-call, and not by release/)
    const released = await gate(`${release} --emergency 'Checkout is down'`, 0, 'on-call')
    assert.match(released, /released as an emergency/)
    const approve = /qat (log .*)/.exec(released)![1]!
    await run('anna', approve)
    const image = `r.example/app@${digest('3')} --artifact ${digest('3')} --rules deploy.yaml`
    assert.match(await gate(image), /It needs the approval/)
    await run('security', approve)
    assert.match(await gate(image), /It was approved in entry/)
    assert.match(await gate(release), /It was approved in entry/)
  })

  it('record what warning mode would have refused', async () => {
    assert.match(await gate('web@1 --rules warn.yaml'), /WARN.*would refuse it/s)
    assert.match(await gate('web@1 --rules deploy.yaml', 1), /"warned"/)
  })

  it('give a passed gate and a permit while one new requirement only warns', async () => {
    await run('ci', 'log --require --type test.passed --subject web@2')
    const warned = await gate('web@2 --rules gradual.yaml')
    await gate('web@2 --rules deploy.yaml')
    const [, decision] = /WARN.*may be released.*decision is entry (\d+)/s.exec(warned)!
    await run(
      'release',
      `permit issue --decision ${decision} --deployer ops --ledger-policy policy --target production --kem-key own.jwk`,
    )
    const found = await cluster.call('alpha', 'entry.query', { type: 'gate.warned', subject: 'web@2' })
    assert.equal(found.entries.length, 1)
  })

  it('refuse to declare an overdue emergency release again', async () => {
    const release = 'web@3 --rules hasty.yaml --emergency Down'
    await gate(release, 0, 'on-call')
    assert.match(await gate(release, 1, 'on-call'), /needed an approval.*cannot be declared again/s)
  })

  it('reject a grant whose scope is unclear', async () => {
    for (const scope of [
      '--subject * --finding a',
      '--subject a@1',
      '--subject a@1 --finding a --finding b',
      `--subject a@1 --finding a --commit ${sha('1')}`,
    ])
      await run('security', `gate exception grant ${scope} --reason r --for 1d`, 2)
  })

  it('are all in one proof of completeness, without other decisions', async () => {
    await prove('all.html')
    const verified = await run('stranger', 'verify all.html --kind exception --policy policy')
    assert.match(verified, /\b13 entries/)
    assert.doesNotMatch(verified, /gate\.(?:passed|refused)/)
  })
})
