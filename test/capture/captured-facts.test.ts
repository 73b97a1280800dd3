/** What reports and commands say about a release: what was examined, when, in which job, and what speaks against it. */
import assert from 'node:assert/strict'
import { capturedFacts } from '../../node/capture/captured-facts.ts'
import { aboutCommit, pipelineContext } from '../../node/capture/context/pipeline-context.ts'
import { withCustom } from '../../node/capture/event-facts.ts'
import { summaryOf } from '../../node/capture/evidence/summary.ts'
import { finishedEvent } from '../../node/capture/run-events.ts'
import { utf8 } from '../../src/bytes.ts'
import type { Json, JsonObject } from '../../src/json.ts'

const [DIGEST, ID] = ['a', 'b'].map((digit) => `sha256:${digit.repeat(64)}`) as [string, string]
const [COMMIT, OTHER] = ['c'.repeat(40), 'd'.repeat(40)]
const IMAGE = `registry.example/app@${DIGEST}`
const TIME = '2026-01-02T03:04:05Z'

async function dataOf(report: object | string, name = 'report'): Promise<JsonObject> {
  const text = typeof report === 'string' ? report : JSON.stringify(report)
  return { file: { name }, ...(await summaryOf(utf8(text), { name }))?.facts }
}
const factsOf = async (report: object | string) =>
  capturedFacts({ type: 'scan.report' }, await dataOf(report))
const trivy = (more: object) => ({ SchemaVersion: 2, ArtifactName: 'app:1', Results: [], ...more })
const grype = (target: object) => ({ matches: [], descriptor: { name: 'grype' }, source: { target } })
const sarif = (more: object) => ({ version: '2.1.0', runs: [{ results: [], ...more }] })

describe('a report', () => {
  it('names the image that it has examined', async () => {
    const properties = [
      { name: 'aquasecurity:trivy:RepoDigest', value: IMAGE },
      { name: 'aquasecurity:trivy:ImageID', value: ID },
    ]
    for (const report of [
      trivy({ Metadata: { RepoDigests: [IMAGE], ImageID: ID } }),
      trivy({ ArtifactName: IMAGE, Metadata: { ImageID: ID } }),
      grype({ repoDigests: [IMAGE], imageID: ID }),
      sarif({ properties: { repoDigests: [IMAGE], imageID: ID } }),
      { bomFormat: 'CycloneDX', metadata: { component: { properties } } },
    ])
      assert.deepEqual(await factsOf(report), { examined: [DIGEST, ID] })
    assert.deepEqual(await factsOf({ spdxVersion: 'SPDX-2.3', name: IMAGE }), { examined: [DIGEST] })
  })

  it('names no image that has no digest in a registry yet', async () => {
    assert.equal(await factsOf(trivy({ Metadata: { ImageID: ID } })), undefined)
    assert.equal(await factsOf(grype({ repoDigests: [], imageID: ID, manifestDigest: DIGEST })), undefined)
  })

  it('is about the commit that it names, not about that of the job', async () => {
    const job = pipelineContext({ GITLAB_CI: 'true', CI_PROJECT_PATH: 'acme/app', CI_COMMIT_SHA: OTHER })
    for (const report of [
      trivy({ Metadata: { Commit: COMMIT } }),
      sarif({ versionControlProvenance: [{ revisionId: COMMIT }] }),
    ]) {
      const { subject, attributes } = aboutCommit(job, (await dataOf(report)).commit)
      assert.deepEqual([subject, attributes.commit], [`acme/app@${COMMIT}`, COMMIT])
    }
    const several = sarif({ versionControlProvenance: [{ revisionId: COMMIT }, { revisionId: OTHER }] })
    assert.equal(aboutCommit(job, (await dataOf(several)).commit), job)
  })

  it('says when it was made', async () => {
    for (const report of [
      trivy({ CreatedAt: '2026-01-02T05:04:05.123456789+02:00' }),
      sarif({ invocations: [{ endTimeUtc: TIME }] }),
      { matches: [], descriptor: { name: 'grype', timestamp: TIME } },
      { bomFormat: 'CycloneDX', metadata: { timestamp: TIME } },
      `SPDXVersion: SPDX-2.3\nCreated: ${TIME}\n`,
      `<testsuites><testsuite timestamp="2026-05-05T00:00:00Z"/><testsuite timestamp="${TIME}"/></testsuites>`,
      '<testsuite timestamp="2026-01-01T15:04:05"/>',
      '<test-run end-time="2026-01-02 03:04:05Z"/>',
    ])
      assert.equal((await factsOf(report))?.statedMs, Date.parse(TIME), JSON.stringify(report))
    for (const CreatedAt of ['1970-01-01T00:00:00Z', '0001-01-01T00:00:00Z', 'yesterday', 7])
      assert.equal(await factsOf(trivy({ CreatedAt })), undefined)
  })

  it('names its failed tests, and its worst open findings first', async () => {
    const found = (id: string, Severity: string) => ({ VulnerabilityID: id, PkgName: 'zlib', Severity })
    const low = Array.from({ length: 30 }, (_, i) => found(`CVE-${i}`, 'LOW'))
    const accepted = { ...found('CVE-A', 'CRITICAL'), Status: 'EXCEPTION' }
    const Results = [{ Target: 't', Vulnerabilities: [...low, accepted, found('CVE-H', 'HIGH')] }]
    const causes = (await factsOf(trivy({ Results })))?.causes
    assert.deepEqual([causes?.length, causes?.[0]], [31, { name: 'CVE-H in zlib', severity: 'high' }])
    const red = '<testsuite><testcase classname="cart" name="adds"><failure/></testcase></testsuite>'
    assert.deepEqual(await factsOf(red), { causes: [{ name: 'cart adds' }] })
  })

  it('in JSON lines is unreadable, unless it is a log', async () => {
    const cases: [string, object, string[]][] = [
      ['out.jsonl', { DetectorName: 'AWS', SourceMetadata: {} }, ['scan']],
      ['out.jsonl', { type: 'suite', event: 'started', test_count: 2 }, ['test']],
      ['out.jsonl', sarif({}), ['scan']],
      ['unit-tests.jsonl', { ok: false }, ['test']],
      ['results.json', { ok: false }, ['test', 'scan']],
    ]
    const twice = (line: object) => `${JSON.stringify(line)}\n`.repeat(2)
    for (const [name, line, kinds] of cases) await assert.rejects(dataOf(twice(line), name), { kinds }, name)
    await assert.rejects(summaryOf(utf8(twice({ a: 1 })), { isScan: true }), { kinds: ['scan'] })
    assert.equal(await summaryOf(utf8(twice({ level: 'info' })), { name: 'test.log' }), undefined)
  })

  it('of LCOV has coverage without totals', async () => {
    const details = 'SF:a.c\r\nFN:1,f\r\nFNDA:0,f\r\nDA:1,30\r\nDA:2,0\r\nBRDA:1,0,0,2\r\nBRDA:1,0,1,-\r\n'
    const data = await dataOf(`${details}end_of_record\nSF:b.c\nDA:1,1\nLF:2\nLH:2\nend_of_record\n`)
    assert.deepEqual(
      [data.files, data.lines, data.branches, data.functions],
      [
        2,
        { covered: 3, of: 4, percent: 75 },
        { covered: 1, of: 2, percent: 50 },
        { covered: 0, of: 1, percent: 0 },
      ],
    )
  })
})

describe('a command of "qat run"', () => {
  const job = { repository: 'acme/app', job: 'test', run: '7', link: 'https://ci.example/jobs/1' }
  const ended = (command: string[], isNamed: boolean) => {
    const run = { id: '1', name: 'test', isNamed, command, source: '//ci', subject: 'app' }
    const event = finishedEvent(run, TIME, { exitCode: 2, seconds: 1 }, new Map(), new Map())
    return capturedFacts({ ...event, ...job }, withCustom(event.data) as Json)?.run
  }

  it('has the run of the reports of its attempt', () => {
    const runOf = (more: object) => capturedFacts({ ...job, ...more }, { file: { name: 'a' } })?.run?.id
    assert.deepEqual(ended(['pytest'], true), { id: runOf({}), command: { name: 'test', exitCode: 2 } })
    for (const other of [{ job: 'lint' }, { attempt: '2' }, { link: 'https://ci.example/jobs/2' }])
      assert.notEqual(runOf(other), runOf({}))
  })

  it('goes by its command line if it has no name of its own', () => {
    assert.equal(ended(['pytest', '-x'], false)?.command?.name, 'pytest -x')
  })
})
