/** What may stand in for evidence, and what may not. All inputs are made up. */
import assert from 'node:assert/strict'
import { fittedToEntry } from '../../node/capture/evidence/scan.ts'
import { summaryOf } from '../../node/capture/evidence/summary.ts'
import { coverageOf } from '../../node/features/gate/commands/coverage.ts'
import { readGateRules } from '../../node/features/gate/gate-rules.ts'
import { outcomeOf } from '../../node/features/gate/judge.ts'
import { relianceJson, relianceOf } from '../../node/history/declarations/exceptions.ts'
import {
  emergencyIn,
  emergencyState,
  exceptionState,
  exceptionsIn,
} from '../../node/history/model/exceptions.ts'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { built, digest, Repository, sha } from './github-repository.ts'

const [SCAN, APP] = ['security scan', 'app@1.2']
const [HOUR, DAY] = [3_600_000, 86_400_000]
const TERMS = { approvedBy: ['*'], withinHours: 24, maxDays: 30 }
const CLEAN = { evidence: SCAN, findings: { high: 0 } }
const GATED = { evidence: 'passed gate', reporters: ['release'] }

class Governed extends Repository {
  constructor(exceptions: JsonObject = {}, emergencies: JsonObject = {}) {
    super()
    this.settings = {
      exceptions: { grantedBy: ['security*', 'anna*', 'bob'], ...exceptions },
      emergencies: { releasedBy: ['release'], ...TERMS, ...emergencies },
    }
  }

  by(authid: string, type: string, data: JsonObject = {}, more: JsonObject = {}) {
    return this.log(type, data, { subject: APP, authid, ...more })
  }

  grant(data: JsonObject = {}, more: JsonObject = {}) {
    const scope = data.finding === undefined && { evidence: SCAN }
    return this.by(
      'security',
      'exception.granted',
      { ...scope, reason: 'OPS-17', seconds: 86_400, ...data },
      more,
    )
  }

  emergency(data: JsonObject = {}, more: JsonObject = {}) {
    return this.by('release', 'gate.emergency', { emergency: { reason: 'Down', ...TERMS }, ...data }, more)
  }

  /** Records the decision of a gate that needs this. */
  decide(need: object = { evidence: SCAN }, reporter = 'release') {
    const judged = this.judge([need], { subject: APP })
    return this.by(reporter, `gate.${outcomeOf(judged)}`, {
      policy: { name: 'gate.yaml' },
      needs: judged.map(relianceJson),
    })
  }

  async file(reporter: string, document: object | string, more: JsonObject = {}) {
    const { type, facts } = (await summaryOf(
      utf8(typeof document === 'string' ? document : JSON.stringify(document)),
    ))!
    return this.by(reporter, type, { file: { name: type }, ...fittedToEntry(facts) }, more)
  }

  why(need: string | object = SCAN, about: JsonObject = {}) {
    return this.answer(need, { subject: APP, ...about })
  }
}

describe('an exception', () => {
  it('covers one requirement, and the verdict cites it', () => {
    const [scan, test] = new Governed()
      .grant()
      .judge([{ evidence: SCAN }, { evidence: 'successful test' }], { subject: APP })
    assert.deepEqual(
      [scan!.against, scan!.despite, scan!.exceptions?.[0]?.grantedBy],
      [undefined, 'No security scan is recorded.', 'security'],
    )
    assert.equal(test!.against, 'No successful test is recorded.')
  })

  it('is not cited if the evidence is there', () => {
    const judged = new Governed()
      .grant()
      .by('ci', 'scan')
      .judge([{ evidence: SCAN }], { subject: APP })
    assert.deepEqual([outcomeOf(judged), relianceOf(judged)], ['passed', {}])
  })

  it('does not count unless the rules allow it from that credential', () => {
    assert.match(
      new Governed().grant({ by: 'security' }, { authid: 'ci' }).why(),
      /by ci, who may not grant one/,
    )
    const ledger = new Governed().grant()
    ledger.settings = {}
    assert.match(ledger.why(), /the rules have no "exceptions"/)
  })

  it("ends by the ledger's time, whatever the sender's clock says", () => {
    const ledger = new Governed().grant({}, { time: '2099-01-01T00:00:00Z' })
    assert.equal(ledger.wait(DAY - 1_001).why(), 'met')
    assert.match(ledger.wait(1).why(), /entry 0 expired at 2026-02-01 12:00:00 UTC/)
  })

  it('may last for maxDays, and no second longer', () => {
    assert.equal(new Governed({ maxDays: 1 }).grant().why(), 'met')
    assert.match(new Governed({ maxDays: 1 }).grant({ seconds: 86_401 }).why(), /more than the allowed 1 day/)
  })

  it('is for its release, artifact or service alone', () => {
    const why = (subject: string) =>
      new Governed().grant({}, { subject }).why(SCAN, { artifact: digest('a') })
    for (const subject of ['app@*', digest('a'), `r.example/app@${digest('a')}`])
      assert.equal(why(subject), 'met')
    for (const subject of ['*', '*@*', 'a*', 'app', 'app@1*', 'app@1.20', 'web@*', 'x/app@*', digest('b')])
      assert.match(why(subject), /^No security scan/, subject)
    assert.match(why('app@1.1'), /entry 0 is for app@1.1/)
  })

  it('grants nothing if it is malformed', () => {
    const faults: JsonObject[] = [
      { reason: ' ' },
      { seconds: '9' },
      { seconds: -1 },
      { seconds: 1e300 },
      { phase: 1 },
      { evidence: [SCAN] },
      { evidence: SCAN, finding: 'CVE-1' },
    ]
    for (const data of faults) assert.match(new Governed().grant(data).why(), /lacks a reason/)
  })

  it('needs a phase if two phases need its evidence', () => {
    const needs = ['test', 'release'].map((phase) => ({ phase, evidence: SCAN }))
    const met = (data: JsonObject) =>
      new Governed()
        .grant(data)
        .judge(needs, { subject: APP })
        .map(({ against }) => !against)
    assert.deepEqual(met({}), [false, false])
    assert.deepEqual(met({ phase: 'release' }), [false, true])
  })

  it('counts each credential and each stated name once', () => {
    const two = () => new Governed({ people: 2 })
    for (const ledger of [
      two().grant({ by: 'x' }).grant({ by: 'y' }),
      two().grant({ by: 'Bob' }).grant({}, { authid: 'bob' }),
      two()
        .grant({}, { authid: 'security1 (id.example 7)' })
        .grant({}, { authid: 'security2 (id.example 7)' }),
    ])
      assert.match(ledger.why(), /1 of 2 people/)
    const ledger = two().grant().grant({ seconds: 60 }, { authid: 'bob' })
    assert.equal(ledger.why(), 'met')
    assert.match(ledger.wait(HOUR).why(), /1 of 2 people.*expired/)
  })

  it('is withdrawn from then on, and can be granted again', () => {
    const ledger = new Governed().grant().by('bob', 'exception.withdrawn', { evidence: 'approval' })
    assert.equal(ledger.by('bob', 'exception.withdrawn', {}, { subject: 'app@1.1' }).why(), 'met')
    assert.match(
      ledger.by('bob', 'exception.withdrawn', { evidence: SCAN }).why(),
      /withdrawn by bob in entry 3/,
    )
    const { events } = ledger
    const states = events.map(
      ({ recordedMs }) => exceptionState(exceptionsIn(events[0]!)[0]!, events, recordedMs).state,
    )
    assert.deepEqual(states, ['active', 'active', 'active', 'withdrawn'])
    assert.equal(ledger.grant().why(), 'met')
  })

  it('does not cover an artifact that was built from another commit', () => {
    const ledger = new Governed().by('ci', 'artifact.attested', built('a', 'old')).grant()
    assert.match(ledger.why(SCAN, { artifact: digest('a'), commit: sha('new') }), /^Provenance says/)
  })

  it('takes a passed gate with it when it ends, also through another gate', () => {
    const passed = () => new Governed().grant().decide()
    assert.equal(passed().judge([GATED], { subject: APP })[0]!.exceptions?.[0]?.entry, 0)
    assert.match(passed().wait(DAY).why(GATED), /passed in entry 1, but the exception in entry 0 expired/)
    assert.match(passed().by('bob', 'exception.withdrawn').why(GATED), /withdrawn/)
    assert.match(
      passed()
        .decide(GATED, 'next')
        .wait(DAY)
        .why({ ...GATED, reporters: ['next'] }),
      /expired/,
    )
    assert.match(
      passed()
        .wait(DAY)
        .answer('own', { subject: APP }, { own: { types: ['gate.passed'] } }),
      /expired/,
    )
    assert.equal(passed().wait(DAY).by('ci', 'scan').decide().why(GATED), 'met')
  })

  it('is not outlived because other rules of the same name have passed elsewhere', () => {
    const ledger = new Governed().grant().decide().wait(DAY)
    ledger.by('release', 'gate.passed', { policy: { name: 'gate.yaml', sha256: 'other' } }, { source: '/qa' })
    assert.match(ledger.why(GATED), /expired/)
  })

  it('for an artifact is withdrawn under any of its names', () => {
    const names = [digest('a'), `r.example/app@${digest('a')}`]
    for (const [given, taken] of [names, names.toReversed()]) {
      const ledger = new Governed().grant({}, { subject: given! })
      ledger.by('bob', 'exception.withdrawn', {}, { subject: taken! })
      assert.match(ledger.why(SCAN, { artifact: digest('a') }), /withdrawn/)
    }
  })
})

describe('an author', () => {
  const [AUTHOR, merged] = [/who is an author of the change/, { commit: sha('m1') }]
  const selfGranted = () => new Governed().merge(1).grant({}, { authid: 'anna' })

  it('grants no exception, under any of their names', () => {
    for (const authid of ['anna', 'anna@acme.example (id.example 7)'])
      assert.match(new Governed().merge(1).grant({ by: 'bob' }, { authid }).why(SCAN, merged), AUTHOR)
    assert.match(new Governed().merge(1).grant({ by: 'ANNA' }).why(SCAN, merged), AUTHOR)
  })

  it('is found if the question leaves out the commit, or names another', () => {
    const tested = selfGranted().by('ci', 'test.passed', {}, merged)
    for (const about of [{}, { commit: sha('other') }]) assert.match(tested.why(SCAN, about), AUTHOR)
    assert.match(
      selfGranted()
        .log('artifact.attested', built('a', 'm1'))
        .why(SCAN, { artifact: digest('a') }),
      AUTHOR,
    )
  })

  it('is found at admission, through the decision that has refused the image', () => {
    const image = { subject: `r.example/app@${digest('a')}`, artifact: digest('a') }
    const refused = (ledger: Governed, about = {}) =>
      ledger
        .by('release', 'gate.refused', { artifact: digest('a'), ...about })
        .grant({ evidence: 'passed gate' }, { authid: 'anna', subject: digest('a') })
        .why(GATED, image)
    assert.match(refused(new Governed().merge(1), merged), AUTHOR)
    assert.match(refused(new Governed().merge(1).by('ci', 'test.passed', {}, merged)), AUTHOR)
    assert.match(refused(new Governed().by('anna', 'dev.cdevents.change.created.0.3.0')), AUTHOR)
  })

  it('is also who pushed directly, or logged the change', () => {
    const granted = () => new Governed().grant({}, { authid: 'anna', subject: 'app@*' })
    assert.match(granted().push('anna', 'main', 'm0', 'm1').why(SCAN, merged), AUTHOR)
    assert.match(granted().by('anna', 'dev.cdevents.change.created.0.3.0').why(), AUTHOR)
    for (const data of [{ by: 'anna' }, { subject: { content: { author: 'anna' } } }])
      assert.match(granted().by('ci', 'dev.cdevents.change.created.0.3.0', data).why(), AUTHOR)
    assert.match(
      granted()
        .by('ci', 'wrote', { by: 'anna' })
        .answer(SCAN, { subject: APP }, { edit: { types: ['wrote'] } }),
      AUTHOR,
    )
  })

  it('is not who reviewed and merged it, or wrote another change', () => {
    const ledger = new Governed().request('opened', 'bob', 2).request('opened', 'anna', 1).review('bob', 1)
    ledger.request('closed', 'bob', 1).push('bob', 'main', 'm0', 'm1').grant({}, { authid: 'bob' })
    assert.equal(ledger.why(SCAN, merged), 'met')
  })
})

const finding = (VulnerabilityID: string, PkgName = 'openssl', Severity = 'HIGH') => ({
  VulnerabilityID,
  PkgName,
  InstalledVersion: '3.1',
  Severity,
})
const scanned = (Vulnerabilities: object[], suppressed: object[] = []) =>
  new Governed({ maxDays: 7 }).file('ci', {
    SchemaVersion: 2,
    Results: [
      {
        Target: 'app',
        Vulnerabilities,
        ExperimentalModifiedFindings: suppressed.map((Finding) => ({ Finding })),
      },
    ],
  })

describe('an exception for a finding', () => {
  it('covers that finding alone', async () => {
    const ledger = await scanned([
      finding('CVE-1'),
      finding('CVE-1'),
      finding('CVE-1', 'curl'),
      finding('CVE-10'),
    ])
    ledger.grant({ finding: 'CVE-1 in openssl' }).grant({ finding: 'CVE-1 in openssl' })
    assert.match(
      ledger.why(CLEAN),
      /2 open high findings without an exception.* names CVE-1 in curl, CVE-10 in openssl\.$/,
    )
    assert.match(ledger.grant({ finding: 'cve-1' }).why(CLEAN), /1 open high finding/)
    assert.equal(ledger.grant({ finding: 'CVE-10' }).why(CLEAN), 'met')
    assert.match(
      ledger.by('bob', 'exception.withdrawn', { finding: 'CVE-1' }).why(CLEAN),
      /3 open.*withdrawn/,
    )
  })

  it('frees no room for others if it is suppressed or less severe', async () => {
    const ledger = await scanned([finding('CVE-1'), finding('CVE-2', 'zlib', 'LOW')], [finding('CVE-2')])
    assert.match(ledger.grant({ finding: 'CVE-2' }).why(CLEAN), /1 open high finding\./)
  })

  it('does not replace a missing or old scan', async () => {
    assert.match(new Governed().grant({ finding: 'CVE-1' }).why(CLEAN), /^No security scan/)
    const ledger = (await scanned([finding('CVE-1')])).wait(31 * DAY).grant({ finding: 'CVE-1' })
    assert.match(ledger.why(CLEAN), /older than 30 days/)
  })
})

describe('suppressed findings', () => {
  it('are limited if the rules say so', async () => {
    const ledger = await scanned([], [finding('CVE-1'), finding('CVE-2')])
    assert.equal(ledger.why(CLEAN), 'met')
    assert.equal(ledger.why({ evidence: SCAN, findings: { suppressed: 2 } }), 'met')
    assert.equal(
      ledger.why({ evidence: SCAN, findings: { suppressed: 1 } }),
      'Trivy has 2 suppressed findings. 1 is allowed.',
    )
  })
})

describe('a VEX statement', () => {
  const vex = (...statements: object[]) => ({
    '@context': 'https://openvex.dev/ns/v0.2.0',
    statements: statements.map((each) => ({
      vulnerability: { name: 'CVE-1' },
      status: 'not_affected',
      ...each,
    })),
  })
  const about = (id: string, ...parts: string[]) => ({
    products: [{ '@id': id, subcomponents: parts.map((part) => ({ '@id': part })) }],
  })
  const stated = async (document: object | string, reporter = 'security') =>
    (await scanned([finding('CVE-1')])).file(reporter, document)
  const why = async (document: object | string) =>
    (await stated(document)).why(CLEAN, { artifact: digest('a') })

  it('covers its finding in its product', async () => {
    for (const statement of [
      about('pkg:npm/app@1.2'),
      about('pkg:oci/app', 'pkg:apk/alpine/openssl@3.1?arch=x86'),
      about(`pkg:oci/image@${digest('a').replace(':', '%3A')}?arch=amd64`),
      about('pkg:apk/alpine/openssl@3.1'),
      { vulnerability: { name: 'GHSA-1', aliases: ['CVE-1'] }, status: 'fixed' },
    ])
      assert.equal(await why(vex(statement)), 'met', JSON.stringify(statement))
  })

  it('covers nothing else', async () => {
    for (const statement of [
      about('pkg:npm/app@1.1'),
      about('pkg:oci/app?tag=1.1'),
      about('pkg:npm/web@1.2'),
      about('pkg:oci/web', 'pkg:apk/alpine/openssl'),
      about('pkg:oci/app', 'pkg:apk/alpine/curl'),
      about(`pkg:oci/app@${digest('b')}`),
      { products: [{}] },
      { status: 'affected' },
      { status: 'under_investigation' },
      { vulnerability: 'CVE-2' },
    ])
      assert.match(await why(vex(statement)), /1 open high/, JSON.stringify(statement))
  })

  it('is about one package, in the version that it names', async () => {
    for (const [purl, name, InstalledVersion, isCovered] of [
      ['apk/alpine/openssl@3.2', 'openssl', '3.1', false],
      ['apk/alpine/openssl@3.2', 'openssl', undefined, false],
      ['apk/alpine/openssl', 'openssl', '3.1', true],
      ['deb/debian/libstdc%2B%2B6@12%2Bdeb1?epoch=1', 'libstdc++6', '1:12+deb1', true],
      ['npm/%40one/core@1', '@one/core', '1', true],
      ['npm/%40one/core@1', '@other/core', '1', false],
      ['npm/%40one/core@1', 'core', '1', false],
      ['npm/core@1', '@one/core', '1', false],
      ['golang/go.example/one/v2@2.1', 'go.example/one/v2', 'v2.1', true],
      ['golang/go.example/one/v2', 'go.example/other/v2', 'v2.1', false],
      ['maven/org.one/core@1', 'org.one:core', '1', true],
      ['maven/org.one/core@1', 'org.other:core', '1', false],
    ] as const)
      for (const statement of [about(`pkg:${purl}`), about('pkg:oci/app', `pkg:${purl}`)]) {
        const ledger = await scanned([{ ...finding('CVE-1', name), InstalledVersion }])
        await ledger.file('security', vex(statement))
        assert.equal(ledger.why(CLEAN) === 'met', isCovered, `${purl} for ${name}`)
      }
    const both = await scanned([finding('CVE-1'), { ...finding('CVE-1'), InstalledVersion: '3.0' }])
    assert.match((await both.file('security', vex(about('pkg:apk/openssl@3.1')))).why(CLEAN), /1 open high/)
  })

  it('finds the version in the reports of Grype and CycloneDX', async () => {
    const [id, severity] = ['CVE-1', 'high']
    for (const report of [
      {
        descriptor: { name: 'grype' },
        matches: [{ vulnerability: { id, severity }, artifact: { name: 'openssl', version: '3.1' } }],
      },
      {
        bomFormat: 'CycloneDX',
        vulnerabilities: [
          { id, ratings: [{ severity }], affects: [{ ref: 'pkg:apk/openssl@3.1?arch=x86' }] },
        ],
      },
    ]) {
      const ledger = await new Governed().file('ci', report)
      assert.match((await ledger.file('security', vex(about('pkg:apk/openssl@3.2')))).why(CLEAN), /1 open/)
      assert.equal((await ledger.file('security', vex(about('pkg:apk/openssl@3.1')))).why(CLEAN), 'met')
    }
  })

  it('is limited by the namespace, hash or versions of its product', async () => {
    const hashed = (name: string) =>
      vex({ products: [{ '@id': 'pkg:oci/app', hashes: { 'sha-256': digest(name).slice(7) } }] })
    const bom = (version: object) => ({
      bomFormat: 'CycloneDX',
      metadata: { component: { name: 'app', 'bom-ref': 'self' } },
      vulnerabilities: [
        { id: 'CVE-1', analysis: { state: 'resolved' }, affects: [{ ref: 'self', versions: [version] }] },
      ],
    })
    const xml = (version: string) =>
      `<bom xmlns="http://cyclonedx.org/schema/bom/1.5"><vulnerabilities><vulnerability><id>CVE-1</id>
      <analysis><state>resolved</state></analysis><affects><target><ref>pkg:apk/openssl</ref><versions><version>
      <version>${version}</version><status>unaffected</status></version></versions></target></affects>
      </vulnerability></vulnerabilities></bom>`
    for (const each of [hashed('a'), bom({ version: '1.2', status: 'unaffected' }), xml('3.1')])
      assert.equal(await why(each), 'met')
    for (const each of [
      hashed('b'),
      bom({ version: '1.3', status: 'unaffected' }),
      bom({ version: '1.2', status: 'affected' }),
      bom({ version: '1.2' }),
      bom({ range: 'vers:generic/>=2', status: 'unaffected' }),
      xml('3.2'),
    ])
      assert.match(await why(each), /1 open high/, JSON.stringify(each))
    const grantOf = async (id: string) =>
      (await new Governed().file('security', vex(about(id, 'zlib')), { subject: 'acme/app@1' })).events[0]!
        .facts?.grants
    assert.ok(await grantOf('pkg:github/acme/app'))
    assert.equal(await grantOf('pkg:github/other/app'), undefined)
  })

  it('is withdrawn by the subject that it was logged for, and by the name that a refusal prints', async () => {
    for (const statement of [about('pkg:apk/alpine/openssl@3.1'), about(`pkg:oci/app@${digest('a')}`)])
      for (const end of [
        (ledger: Governed) => ledger.by('bob', 'exception.withdrawn', { finding: 'CVE-1 in openssl' }),
        (ledger: Governed) => ledger.file('security', vex({ ...about('pkg:oci/app'), status: 'affected' })),
      ])
        assert.match(
          (await end(await stated(vex(statement)))).why(CLEAN, { artifact: digest('a') }),
          /withdrawn/,
        )
  })

  it('needs an allowed reporter, and ends after maxDays', async () => {
    assert.match((await stated(vex({}), 'ci')).why(CLEAN), /VEX statement in entry 1 is by ci, who may not/)
    assert.match((await stated(vex({}))).wait(7 * DAY).why(CLEAN), /expired/)
  })

  it('is replaced by a later one, which leaves an accepted risk alone', async () => {
    const affected = { status: 'affected', timestamp: '2026-01-02T00:00:00Z' }
    assert.match(await why(vex(affected, { timestamp: '2026-01-01T00:00:00Z' })), /1 open high/)
    assert.equal(await why(vex({ timestamp: '2026-01-03T00:00:00Z' }, affected)), 'met')
    const ledger = await (await stated(vex({})))
      .decide(CLEAN)
      .file('security', vex(affected), { subject: 'app@*' })
    for (const need of [CLEAN, GATED]) assert.match(ledger.why(need), /withdrawn/)
    await ledger.grant({ finding: 'CVE-1' }).file('security', vex(affected))
    assert.equal(ledger.why(CLEAN), 'met')
  })

  it('is read from CycloneDX', async () => {
    const bom = (version: string, ref: string) => ({
      bomFormat: 'CycloneDX',
      metadata: { component: { name: 'app', version, 'bom-ref': 'self' } },
      vulnerabilities: [{ id: 'CVE-1', analysis: { state: 'false_positive' }, affects: [{ ref }] }],
    })
    const xml = `<bom xmlns="http://cyclonedx.org/schema/bom/1.5"><metadata><component bom-ref="self"><name>app</name></component></metadata>
      <vulnerabilities><vulnerability><id>CVE-1</id><analysis><state>not_affected</state></analysis>
      <affects><target><ref>self</ref></target></affects></vulnerability></vulnerabilities></bom>`
    for (const each of [bom('1.2', 'self'), bom('1.2', 'urn:cdx:1/1#pkg:apk/openssl@3.1'), xml])
      assert.equal(await why(each), 'met')
    for (const each of [bom('1.1', 'self'), bom('1.2', 'pkg:apk/curl')])
      assert.match(await why(each), /1 open high/)
  })

  it('covers a hundred findings, and large documents fit their entries', async () => {
    const many = async (length: number) => {
      const names = Array.from({ length }, (_, i) => `CVE-2026-${10_000 + i}`)
      const ledger = await scanned(names.map((name) => finding(name)))
      await ledger.file('security', vex(...names.map((vulnerability) => ({ vulnerability }))))
      for (const event of ledger.decide(CLEAN).raw) assert.ok(JSON.stringify(event).length < 36_000)
      return ledger.why(CLEAN)
    }
    assert.equal(await many(100), 'met')
    assert.match(await many(2_100), /open high findings without an exception/)
  })
})

describe('an emergency release', () => {
  const stateOf = ({ events }: Governed, afterMs = 0) =>
    emergencyState(
      events.flatMap((each) => emergencyIn(each) ?? [])[0]!,
      events,
      events.at(-1)!.recordedMs + afterMs,
    ).state

  it('passes until its approval is overdue, also as a passed gate', () => {
    const ledger = new Governed().emergency().decide()
    assert.deepEqual(
      [ledger.why(), ledger.why(GATED), stateOf(ledger), stateOf(ledger, DAY)],
      ['met', 'met', 'pending', 'overdue'],
    )
    assert.match(ledger.wait(DAY).why(), /needed an approval by 2026-02-01 12:00:00 UTC/)
    ledger.settings = {}
    assert.match(ledger.why(GATED), /needed an approval/)
    ledger.by('bob', 'emergency.approved', {}, { time: '2026-01-31T13:00:00Z' })
    assert.deepEqual([ledger.why(GATED), stateOf(ledger)], ['met', 'overdue'])
  })

  it('passes after its approval, until maxDays or a withdrawal', () => {
    const approved = () =>
      new Governed()
        .emergency()
        .by('bob', 'emergency.approved')
        .wait(2 * DAY)
    assert.deepEqual([approved().why(), stateOf(approved(), DAY)], ['met', 'approved'])
    assert.match(
      approved()
        .wait(28 * DAY)
        .why(),
      /expired/,
    )
    assert.match(approved().by('bob', 'exception.withdrawn').why(), /withdrawn/)
    assert.equal(approved().by('bob', 'exception.withdrawn', { evidence: SCAN }).why(), 'met')
  })

  it('gets no new deadline by being declared again', () => {
    const overdue = new Governed().emergency().wait(DAY).emergency()
    assert.match(overdue.why(), /needed an approval by 2026-02-01 12:00:00 UTC/)
    assert.equal(overdue.by('bob', 'emergency.approved').why(), 'met')
    assert.equal(
      overdue
        .wait(30 * DAY)
        .emergency()
        .why(),
      'met',
    )
    const renewed = new Governed()
      .emergency()
      .wait(23 * HOUR)
      .by('release', 'exception.withdrawn')
    assert.match(renewed.emergency().decide().wait(HOUR).why(GATED), /needed an approval/)
    assert.equal(new Governed().emergency({}, { authid: 'ci' }).wait(DAY).emergency().why(), 'met')
  })

  it('takes no approval in advance, for another release, or from who released or wrote it', () => {
    const about = { commit: sha('m1') }
    const ledger = new Governed().merge(1).by('bob', 'emergency.approved').emergency(about, { actor: 'carl' })
    for (const name of ['release', 'carl', 'anna'])
      ledger.by(name, 'emergency.approved').by('bob', 'emergency.approved', { by: name })
    ledger
      .by('bob', 'emergency.approved', { approved: false })
      .by('bob', 'emergency.approved', {}, { subject: 'app@*' })
    assert.match(ledger.wait(DAY).why(SCAN, about), /needed an approval.*anna has released or written it/)
  })

  it("follows the gate's rules, and not the terms that it states", () => {
    assert.match(new Governed().emergency({}, { authid: 'ci' }).why(), /by ci, who may not make one/)
    const strict = new Governed({}, { withinHours: 1, approvedBy: ['security'] }).emergency()
    assert.match(strict.by('bob', 'emergency.approved').wait(HOUR).why(), /bob may not approve it/)
    assert.match(new Governed().emergency({ emergency: {} }).why(), /^No security scan/)
  })

  it('replaces the refusal in a pipeline, and is replaced by a later pass there', () => {
    const gated = { ...GATED, reporters: ['release', 'pipeline'] }
    const inPipeline = (ledger: Governed, type: string, name = 'gate.yaml') =>
      ledger.by('pipeline', type, { policy: { name } }, { source: '/pipeline' })
    const ledger = inPipeline(new Governed(), 'gate.refused').emergency().decide()
    const other = inPipeline(new Governed(), 'gate.refused', 'legal.yaml').emergency().decide()
    for (const each of [ledger, other]) each.settings = {}
    assert.equal(ledger.why(gated), 'met')
    assert.match(inPipeline(ledger, 'gate.refused').why(gated), /"refused"/)
    assert.equal(inPipeline(ledger.wait(DAY), 'gate.passed').why(gated), 'met')
    assert.match(other.why(gated), /"refused"/)
    const unfounded = inPipeline(new Governed(), 'gate.refused').by(
      'release',
      'gate.passed',
      ledger.raw[2]!.data as JsonObject,
    )
    assert.match(unfounded.why(gated), /"refused"/)
  })

  it('is for its artifact or commit alone', () => {
    const ledger = new Governed().emergency({ artifact: digest('a'), commit: sha('m1') })
    assert.equal(ledger.why(SCAN, { subject: `r.example/app@${digest('a')}`, artifact: digest('a') }), 'met')
    for (const about of [{ artifact: digest('b') }, { commit: sha('m2') }, { subject: 'app@1.3' }])
      assert.match(ledger.why(SCAN, about), /^No security scan/)
    assert.match(new Governed().emergency({}, { subject: 'app@*' }).why(), /^No security scan/)
  })
})

describe('warning mode', () => {
  it('stops nothing unless an enforced requirement fails', () => {
    const ledger = new Governed()
    ledger.settings = { mode: 'warn' }
    assert.equal(outcomeOf(ledger.judge([{ evidence: SCAN }])), 'warned')
    assert.equal(
      outcomeOf(ledger.judge([{ evidence: SCAN }, { evidence: 'approval', mode: 'enforce' }])),
      'refused',
    )
  })

  it('changes no verdict of an enforced requirement', () => {
    const ledger = new Governed().by('ci', 'artifact.attested', built('a', 'old'))
    for (const commit of ['old', 'new']) ledger.by('ci', 'test.passed', {}, { commit: sha(commit) })
    const why = (reporters: string[], about = {}) =>
      ledger.judge(
        [
          { evidence: 'provenance statement', reporters, mode: 'warn' },
          { evidence: 'successful test', reporters: ['ci'] },
        ],
        { artifact: digest('a'), ...about },
      )[1]!.against ?? 'met'
    assert.match(why(['ci'], { commit: sha('new') }), /^Provenance says/)
    assert.equal(why(['builder']), 'met')
  })

  it('for all requirements gives no passed gate, and replaces an earlier one', () => {
    const ledger = new Governed().grant().decide().decide({ evidence: 'approval', mode: 'warn' })
    assert.match(ledger.why(GATED), /ended with "warned"/)
    assert.match(
      ledger.answer('own', { subject: APP }, { own: { types: ['gate.*'] } }),
      /ended with "warned"/,
    )
  })
})

describe('the coverage of subjects', () => {
  it('takes no exception, environment or branch for a release', () => {
    const ledger = new Governed().by('ci', 'build').grant({}, { subject: 'app@*' })
    for (const type of ['snapshot.taken', 'reconciliation.finished']) ledger.log(type, {}, { subject: type })
    const workloads = [{ name: 'all', subjects: ['*'], needs: [{ phase: 'test', evidence: SCAN }] }]
    const rules = readGateRules(JSON.stringify({ workloads, ...ledger.settings }))
    const covered = coverageOf(ledger.events, rules, ledger.events.at(-1)!.recordedMs)
    assert.deepEqual(
      covered.map(({ subject, judged }) => [subject, outcomeOf(judged)]),
      [[APP, 'passed']],
    )
  })
})

describe('rules for exceptions', () => {
  it('name the field that is wrong', () => {
    const workloads = 'workloads: [{ name: a, subjects: [a], needs: [{ phase: test, evidence: approval }] }]'
    for (const [line, field] of [
      ['exceptions: { maxDays: 3 }', /grantedBy/],
      ['exceptions: { grantedBy: [a], people: 0 }', /people/],
      ['emergencies: { releasedBy: [a], approvedBy: [b] }', /withinHours/],
      ['mode: off', /mode/],
    ] as const)
      assert.throws(() => readGateRules(`${workloads}\n${line}`), field)
  })
})
