/** A release is a chain, and only evidence on that chain counts. All inputs are made up. */
import assert from 'node:assert/strict'
import { claimsOf } from '../../node/capture/attestation/claims.ts'
import { readCsvEvents } from '../../node/cli/csv-events.ts'
import { readGateRules } from '../../node/features/gate/gate-rules.ts'
import { Judge } from '../../node/features/gate/judge.ts'
import { warningsOf } from '../../node/features/gate/vouching.ts'
import type { Reason } from '../../node/history/model/explain.ts'
import { type RecordedEvent, recordedEvent } from '../../node/history/recorded-event.ts'
import type { JsonObject } from '../../src/json.ts'
import { APPROVED, attestation, built, digest, FOUR_EYES, Repository, sha } from './github-repository.ts'
import { TestLedger } from './test-ledger.ts'

const [TEST, SCAN, PROVENANCE] = ['successful test', 'security scan', 'provenance statement']
const DAY = 86_400_000

const green = { file: { name: 'junit.xml' }, tests: 1 }
const red = { ...green, failed: 1 }
const inJob = (name: string) => ({
  subject: `acme/app@${sha(name)}`,
  repository: 'acme/app',
  commit: sha(name),
})
describe('the chain of an artifact', () => {
  const needs = [{ evidence: PROVENANCE, reporters: ['ci'] }, { evidence: TEST }]
  const answers = (ledger: TestLedger, about: JsonObject) =>
    ledger.judge(needs, about).map(({ against }) => against ?? 'met')
  const tested = () => new TestLedger().log('test.report', green, inJob('new'))

  it('breaks if provenance names another commit than the question', () => {
    const ledger = tested().log('artifact.attested', built('app', 'old'))
    const [why] = answers(ledger, { commit: sha('new'), artifact: digest('app') })
    assert.match(
      why!,
      new RegExp(`built from commit ${sha('old').slice(0, 12)}, not from ${sha('new').slice(0, 12)}`),
    )
    // Only those who may vouch for provenance can mend it.
    ledger.log('artifact.attested', built('app', 'new'), { authid: 'mallory' })
    assert.equal(answers(ledger, { commit: sha('new'), artifact: digest('app') })[0], why)
  })

  it('leads from a digest to the tests of its source, and not to those of a dependency', () => {
    const about = { artifact: digest('app') }
    const ledger = tested().log('artifact.attested', built('app', 'old', 'new'))
    assert.deepEqual(answers(ledger, about), ['met', 'No successful test is recorded.'])
    ledger.log('artifact.attested', built('app', 'new')).log('artifact.attested', built('app', 'newer'))
    assert.deepEqual(answers(ledger, about), ['met', 'met'])
  })

  const [old, url] = [sha('old'), 'https://git.example/acme/app']
  const listing = (...resolvedDependencies: JsonObject[]) => ({ buildDefinition: { resolvedDependencies } })
  const PREDICATES: Record<string, JsonObject> = {
    'BuildKit with SLSA 1': { runDetails: { metadata: { buildkit_metadata: { vcs: { revision: old } } } } },
    'BuildKit with SLSA 0.2': {
      metadata: { 'https://mobyproject.org/buildkit@v1#metadata': { vcs: { revision: `${old}-dirty` } } },
    },
    'GitLab Runner with SLSA 1': listing({ uri: url, digest: { sha256: old } }),
    'GitLab Runner with SLSA 0.2': { invocation: { configSource: { uri: url, digest: { sha256: old } } } },
    'a builder without materials': { invocation: { configSource: { uri: url, digest: { sha1: old } } } },
    'Tekton Chains': listing(
      { name: 'pipeline', uri: `git+${url}.git`, digest: { sha1: sha('new') } },
      { name: 'inputs/result', uri: `git+${url}.git`, digest: { sha1: old } },
    ),
  }
  for (const [builder, predicate] of Object.entries(PREDICATES)) {
    it(`finds the source in the provenance of ${builder}`, () => {
      const artifact = digest('app')
      const predicateType = 'https://slsa.dev/provenance/v1'
      const statement = { predicateType, subject: [{ digest: { sha256: artifact.slice(7) } }], predicate }
      for (const ledger of [
        tested().log('artifact.attested', { claims: claimsOf(statement) }),
        tested().log(predicateType, statement),
      ]) {
        assert.match(answers(ledger, { commit: sha('new'), artifact })[0]!, /built from commit/)
        assert.deepEqual(answers(ledger, { artifact }), ['met', 'No successful test is recorded.'])
        assert.equal(answers(ledger, { commit: old, artifact })[0], 'met')
      }
    })
  }

  it('comes with a warning if provenance names no commit', () => {
    const warnings = (...sources: string[]) => {
      const ledger = new TestLedger().log('artifact.attested', built('app', ...sources))
      return warningsOf(ledger.judge([needs[0]!], { commit: sha('new'), artifact: digest('app') }), true)
    }
    assert.match(warnings().join(), /^The provenance names no commit/)
    assert.deepEqual(warnings('new'), [])
  })

  it('gives an image index what all of its manifests have', () => {
    const sbom = (name: string) => attestation('https://cyclonedx.org/bom', name)
    const ledger = new TestLedger()
      .log('artifact.attested', built('index'))
      .log('artifact.attested', sbom('amd64'))
    const about = { artifact: digest('index'), manifests: [digest('amd64'), digest('arm64')] }
    assert.equal(ledger.answer(PROVENANCE, about), 'met')
    assert.match(
      ledger.answer('list of components', about),
      new RegExp(`^For the manifest ${digest('arm64').slice(0, 19)}: No `),
    )
    assert.equal(ledger.log('artifact.attested', sbom('arm64')).answer('list of components', about), 'met')
  })

  it('keeps the services of a repository apart', () => {
    const of = (subject: string) => ({ ...inJob('c'), subject })
    const ledger = new TestLedger().log('test.report', red, of('web@1'))
    const answer = (subject: string) => ledger.answer(TEST, { subject, commit: sha('c') })
    assert.match(answer('api@1'), /^No /)
    ledger.log('test.report', green, inJob('c'))
    assert.equal(answer('api@1'), 'met')
    for (const subject of ['web@1', inJob('c').subject]) assert.match(answer(subject), /"failure"/)
  })

  it('lets a report for the merge replace one for the head, and not the reverse', () => {
    const trial = { ...inJob('trial'), headcommit: sha('h1') }
    const answerAfter = (ofMerge: JsonObject, ofHead: JsonObject) =>
      new Repository()
        .merge(1)
        .log('test.report', ofMerge, inJob('m1'))
        .log('test.report', ofHead, trial)
        .ask('m1', { evidence: TEST })
    assert.equal(answerAfter(green, red), 'met')
    assert.match(answerAfter(red, green), /"failure"/)
  })
})

describe('an approval', () => {
  it('is by a person who may approve', () => {
    const by = (login: string, standing: string, more = {}) =>
      new Repository()
        .request('opened', 'anna', 1)
        .review(login, 1, { standing })
        .request('closed', 'anna', 1)
        .ask('m1', { ...FOUR_EYES, ...more })
    assert.equal(by('bob', 'MEMBER'), 'met')
    assert.match(by('bob', 'NONE'), /bob is no known member/)
    assert.equal(by('bob', 'NONE', { approvers: ['Bob'] }), 'met')
    assert.match(by('eve', 'MEMBER', { approvers: ['bob'] }), /eve is not among the approvers/)
    assert.match(by('helper[bot]', 'MEMBER', { approvers: ['*'] }), /is a bot/)
    assert.match(by('Anna', 'MEMBER'), /also made the edit/)
  })

  it('counts once for all spellings of a name', () => {
    const ledger = new TestLedger()
    for (const by of ['zoë@acme.example', ' ZOE\u0308@acme.example', 'Zoë <zoë@acme.example>'])
      ledger.log('approval', { by })
    assert.match(ledger.answer({ evidence: 'approval', people: 2, reporters: ['ci'] }), /^1 of 2 people/)
  })

  it('does not count from somebody who pushed to the branch before the request was opened', () => {
    const pushed = new Repository()
      .push('bob', 'topic1', 'start', 'first')
      .push('anna', 'topic1', 'first', 'h1')
    assert.match(pushed.merge(1, 'bob').ask('m1'), /by bob, who also made the edit/)
    // What he pushed to the base is not part of the request.
    const before = new Repository()
      .push('bob', 'main', 'older', 'start')
      .push('anna', 'topic1', 'start', 'h1')
    assert.equal(before.merge(1, 'bob').ask('m1'), 'met')
  })

  it('does not count from the author of an earlier request for the same commit', () => {
    assert.match(
      new Repository().request('opened', 'bob', 9, { head: 'h1' }).merge(1, 'bob').ask('m1'),
      /by bob/,
    )
  })

  it('counts from somebody who only had the forge update the branch', () => {
    const head = {
      message: "Merge branch 'main' into topic1",
      committer: { name: 'GitHub', username: 'web-flow' },
    }
    const at = { head: 'updated' }
    const repository = new Repository()
      .request('opened', 'anna', 1)
      .push('bob', 'topic1', 'h1', 'updated', head)
    repository.request('synchronize', 'bob', 1, at).review('bob', 1, at).request('closed', 'bob', 1, at)
    assert.equal(repository.ask('m1'), 'met')
  })

  it('counts for a head that was pushed while the request was closed, except from who pushed it', () => {
    const answer = (pusher?: string) => {
      const [repository, at] = [new Repository().request('opened', 'anna', 1), { head: 'later' }]
      if (pusher) repository.push(pusher, 'topic1', 'h1', 'later')
      repository.request('reopened', 'anna', 1, at).review('bob', 1, at).request('closed', 'anna', 1, at)
      return repository.push('anna', 'main', 'start', 'later').ask('m1')
    }
    assert.equal(answer('anna'), 'met')
    assert.match(answer('bob'), /by bob, who also made the edit/)
    assert.match(answer(), /no edit of the merged version is recorded/)
  })

  const SECOND = '2026-01-31T11:00:00Z'

  it('yields to a withdrawal of the same second, unless it was given again', () => {
    const answer = (...actions: string[]) => {
      const ledger = new TestLedger()
      for (const [i, action] of actions.entries()) {
        const body = {
          ...{ object_kind: 'merge_request', user: { username: 'bob' } },
          project: { path_with_namespace: 'acme/app', web_url: 'https://gitlab.com/acme/app' },
          object_attributes: { iid: 1, action, last_commit: { id: sha('h') }, updated_at: SECOND },
        }
        ledger.deliver('gitlab', { headers: { 'idempotency-key': `key-${i}` }, body })
      }
      return ledger.answer({ evidence: 'approval', people: 1 }, { commit: sha('h') })
    }
    assert.match(answer('approved', 'unapproved'), /bob answered "unapproved"/)
    assert.match(answer('unapproved', 'approved'), /bob answered "unapproved"/)
    assert.equal(answer('approved', 'unapproved', 'approved'), 'met')
  })

  it('follows the numbers of reviews of the same second', () => {
    const answer = (...reviews: [id: number, state: string][]) => {
      const repository = new Repository().request('opened', 'anna', 1)
      for (const [id, state] of reviews)
        repository.send('pull_request_review', 'bob', () => ({
          action: 'submitted',
          review: { id, state, submitted_at: SECOND, commit_id: sha('h1'), user: { login: 'bob' } },
          pull_request: { number: 1, head: { sha: sha('h1') } },
        }))
      return repository.ask('h1')
    }
    assert.match(answer([10, 'changes_requested'], [9, 'approved']), /"changes_requested"/)
    assert.equal(answer([9, 'changes_requested'], [10, 'approved']), 'met')
  })

  it('comes with a warning if anybody can review, and the forge does not mark non-members', () => {
    const warnings = (isPrivate: boolean, more = {}) => {
      const body = {
        ...{ action: 'reviewed', sender: { login: 'eve' }, review: { type: 'pull_request_review_approved' } },
        repository: { full_name: 'acme/app', html_url: 'https://git.example/acme/app', private: isPrivate },
        pull_request: { number: 1, head: { sha: sha('h') } },
      }
      const headers = { 'x-gitea-event': 'pull_request_approved', 'x-gitea-delivery': 'd' }
      const need = { evidence: 'approval', reporters: ['webhook/gitea'], ...more }
      const judged = new TestLedger().deliver('gitea', { headers, body }).judge([need], { commit: sha('h') })
      assert.equal(judged[0]!.against, undefined)
      return warningsOf(judged, false)
    }
    assert.match(warnings(false).join(), /^Anybody with an account can review in acme\/app.*"approvers"/)
    assert.deepEqual([warnings(true), warnings(false, { approvers: ['eve'] })], [[], []])
  })

  it('is not assumed if any field rejects, or if its outcome is nested or a number', () => {
    const answer = (data: JsonObject) =>
      new TestLedger().log('approval', { by: 'zoe', ...data }).answer('approval')
    const refusing: JsonObject[] = [
      ...[{ approval: 'rejected' }, { Response: 'Reject' }, { review: { state: 'DECLINED' } }],
      ...[{ status: { name: 'Waiting' } }, { status: {} }, { approved: 0 }, { Approved: 'N' }],
    ]
    for (const data of refusing) assert.notEqual(answer(data), 'met', JSON.stringify(data))
    const approving: JsonObject[] = [
      ...[{}, { comment: 'No error found' }, { status: { name: 'Approved' } }, { approved: 1 }],
      { status: 'approved', previous: 'rejected' },
    ]
    for (const data of approving) assert.equal(answer(data), 'met', JSON.stringify(data))
  })

  it('is for one base', () => {
    const more = { changes: { base: { ref: { from: 'other' } } } }
    const repository = new Repository()
      .request('opened', 'anna', 1, { base: 'other' })
      .review('bob', 1, { base: 'other' })
    repository.request('edited', 'anna', 1, { more }).request('closed', 'anna', 1)
    assert.match(repository.ask('m1'), /for a merge into other, not into main/)
  })

  it('is judged at the merge', () => {
    const back = { head: 'm1', base: 'develop', branch: 'main' }
    const approved = new Repository().merge(1, 'bob').review('bob', 1, { state: 'changes_requested' })
    approved.deploy('m1').request('opened', 'bob', 2, back)
    assert.deepEqual([approved.ask('m1'), approved.exceptions()], ['met', []])
    const late = new Repository()
      .merge(1)
      .review('bob', 1)
      .request('opened', 'anna', 2, back)
      .review('carol', 2, back)
    assert.match(late.ask('m1'), /by bob came after the merge/)
  })

  it('is not given by a row with a rejection or without a decision', () => {
    const { rows } = readCsvEvents('ID;By;Approval Status\n1;zoe;Approved\n2;zoe;Rejected\n3;zoe;\n4;zoe\n')
    const answers = rows.map(({ event }) =>
      new TestLedger()
        .log('approval', event.data as JsonObject)
        .answer({ evidence: 'approval', reporters: ['ci'] }),
    )
    assert.equal(answers[0], 'met')
    assert.match(answers[1]!, /zoe answered "rejected"/)
    for (const answer of answers.slice(2)) assert.match(answer, /has no known outcome/)
  })
})

describe('a deployment', () => {
  const live = () => new Repository().merge(1, 'bob').push('anna', 'main', 'start', 'm1').deploy('m1')

  it('answers for a direct push since the one before it, and a rollback does not', () => {
    const repository = live()
      .push('eve', 'main', 'm1', 'direct')
      .merge(2, 'bob')
      .push('anna', 'main', 'direct', 'm2')
    assert.deepEqual(repository.deploy('m2').deploy('m2').deploy('m1').exceptions(), [
      `it includes commit ${sha('direct').slice(0, 12)}, which eve pushed to main without a pull request`,
    ])
  })

  it('answers for an unapproved merge, also where pushes are not recorded', () => {
    assert.match(
      live().merge(2).merge(3, 'bob').deploy('m3').exceptions().join(),
      /^it includes \S+2, for which no approval is recorded$/,
    )
  })

  it('is to production if its name says so, whichever tier GitLab has guessed', () => {
    const isExamined = ([environment, environment_tier]: string[], question = APPROVED) => {
      const body = {
        ...{ object_kind: 'deployment', deployment_id: 1, status: 'success', environment, environment_tier },
        project: { path_with_namespace: 'acme/app', web_url: 'https://gitlab.com/acme/app' },
        commit_url: `https://gitlab.com/acme/app/-/commit/${sha('c')}`,
      }
      return new TestLedger().deliver('gitlab', { body }).report(question).found === 'exceptions'
    }
    const ofProduction = { ...APPROVED, environment: 'production' }
    for (const each of [
      ['prod-on-prem', 'staging'],
      ['devices-production', 'development'],
      ['print/prod', 'testing'],
    ])
      assert.ok(isExamined(each) && isExamined(each, ofProduction), each[0])
    for (const each of [
      ['pre-prod', 'staging'],
      ['non_prod', 'staging'],
      ['review/fix-prod', 'development'],
    ])
      assert.ok(!isExamined(each), each[0])
  })

  it('is not what a gate judges, so its explanation shows the direct pushes beneath a merge', () => {
    const repository = live()
      .push('eve', 'main', 'm1', 'direct')
      .merge(2, 'bob')
      .push('anna', 'main', 'direct', 'm2')
    const chainOf = (commit: string) =>
      JSON.stringify(repository.explain([FOUR_EYES], { commit: sha(commit) }))
    assert.equal(repository.ask('m2'), 'met')
    assert.match(chainOf('m2'), /Includes commit \w+, which eve pushed to main without a pull request/)
    assert.doesNotMatch(chainOf('m1'), /Includes/)
  })

  it('to a preview does not go live, and rules can name an environment', () => {
    const repository = live().deploy('h7', 'Preview')
    assert.match(
      repository.report(APPROVED).text,
      /^1 of 1 deployment has .* Not counted: 1 deployment in previews or staging/,
    )
    assert.deepEqual(repository.exceptions({ ...APPROVED, environment: 'preview' }), [
      'no approval is recorded',
    ])
    const staged = { evidence: 'deployment', environment: 'staging' }
    assert.equal(repository.ask('m1', staged), 'No deployment in staging is recorded.')
    assert.equal(repository.deploy('m1', 'QA').ask('m1', staged), 'met')
  })
})

describe('the judge', () => {
  /** Each event has its type, its data, its age in days, and what is declared about it. */
  function judge(
    need: object,
    happened: readonly (readonly [string, JsonObject, number?, RecordedEvent['facts']?])[],
    more = {},
  ) {
    const rules = readGateRules(
      JSON.stringify({
        workloads: [{ name: 'w', subjects: ['*'], needs: [{ phase: 'test', ...need }] }],
        ...more,
      }),
    )
    const asking = ['gate.asked', { commit: sha('c'), artifact: digest('app') }] as const
    const events = [...happened, asking].map(([type, data, days = 0, facts], index) => ({
      ...recordedEvent(
        { type, data, source: '/ci', subject: 'app@1', commit: sha('c') },
        { index, recordedMs: (400 - days) * DAY, submitter: 'ci' },
      ),
      ...(facts && { facts }),
    }))
    const question = [events.at(-1)!, rules.workloads[0]!] as const
    const judging = new Judge(events, rules)
    return { answer: judging.judge(...question)[0]!.against ?? 'met', tree: judging.explain(...question) }
  }
  const scan = (critical: number) => ({ file: { name: 'a.json' }, findings: { critical } })
  const ended = (name: string, exitCode: number) =>
    ['dev.cdevents.taskrun.finished.0.2.0', {}, 0, { run: { id: 'r', command: { name, exitCode } } }] as const
  const scanned = (name: string, low: number, image = 'app') =>
    [
      'scan.report',
      { file: { name: `${name}-${image}.json` }, tools: [{ name }], findings: { low } },
      0,
      { run: { id: 'r' }, examined: [digest(image)] },
    ] as [string, JsonObject, number, RecordedEvent['facts']]

  it('lets evidence of a commit age only if the rules say so, except scans', () => {
    assert.equal(judge({ evidence: TEST }, [['test.report', green, 365]]).answer, 'met')
    assert.match(
      judge({ evidence: TEST }, [['test.report', green, 365]], { days: 90 }).answer,
      /older than 90 days/,
    )
    assert.match(judge({ evidence: SCAN }, [['scan.report', scan(0), 31]]).answer, /older than 30 days/)
    const cached = judge({ evidence: SCAN, withinDays: 7 }, [
      ['scan.report', scan(0), 0, { statedMs: 200 * DAY }],
    ])
    assert.match(cached.answer, /older than 7 days/)
  })

  it('takes a scan only for what it has examined', () => {
    const of = (name: string) =>
      judge({ evidence: SCAN }, [['scan.report', scan(0), 0, { examined: [digest(name)] }]]).answer
    assert.deepEqual([of('app'), of('other')], ['met', 'No security scan is recorded.'])
  })

  it('does not let an older report replace a newer one by being recorded later', () => {
    const { answer } = judge({ evidence: TEST }, [
      ['test.report', red, 0, { statedMs: 399 * DAY }],
      ['test.report', green, 0, { statedMs: 398 * DAY }],
    ])
    assert.match(answer, /"failure"/)
  })

  it('lets the exit code of the tests overrule their report, and not that of another command', () => {
    const answerAfter = (...commands: ReturnType<typeof ended>[]) =>
      judge({ evidence: TEST }, [...commands, ['test.report', green, 0, { run: { id: 'r' } }]]).answer
    assert.match(
      answerAfter(ended('pytest', 2), ended('coverage', 0)),
      /"pytest" of its job ended with exit code 2/,
    )
    assert.match(answerAfter(ended('make', 2)), /exit code 2/)
    assert.equal(answerAfter(ended('pytest', 0), ended('lint', 1)), 'met')
    assert.equal(answerAfter(ended('pytest', 1), ended('pytest', 0)), 'met')
    assert.match(answerAfter(ended('docker pull app:latest', 0), ended('make check', 2)), /exit code 2/)
    for (const other of [
      'cosign attest app',
      'docker pull x:latest',
      'curl https://test.example/up',
      'ping test.example',
    ])
      assert.equal(answerAfter(ended('pytest', 0), ended(other, 1)), 'met', other)
    for (const tests of [
      './gradlew integrationTest',
      './run_tests.sh',
      'npm run test:unit',
      'npx vitest run',
    ])
      assert.match(answerAfter(ended(tests, 1), ended('coverage', 0)), /exit code 1/, tests)
    const withSnyk = [ended('pytest', 0), ended('snyk test', 1), scanned('Snyk Open Source', 1)]
    assert.equal(
      judge({ evidence: TEST }, [...withSnyk, ['test.report', green, 0, { run: { id: 'r' } }]]).answer,
      'met',
    )
  })

  it('takes the exit code of a scanner for findings only if it has reported some', () => {
    const answer = (...happened: Parameters<typeof judge>[1]) => judge({ evidence: SCAN }, happened).answer
    assert.match(answer(ended('trivy image app', 1), scanned('Trivy', 0)), /exit code 1/)
    assert.match(
      answer(ended('trivy image app', 1), scanned('Trivy', 0), scanned('Bandit', 1)),
      /exit code 1/,
    )
    assert.match(answer(ended('semgrep', 2), scanned('Semgrep', 1)), /exit code 2/)
    assert.match(answer(ended('zap-baseline.py', 3), scanned('ZAP', 1)), /exit code 3/)
    assert.equal(answer(ended('trivy image app', 1), scanned('Trivy', 1)), 'met')
    assert.equal(answer(ended('zap-baseline.py', 2), scanned('ZAP', 1)), 'met')
    assert.equal(answer(ended('make scan', 1), scanned('Trivy', 0), scanned('Bandit', 1)), 'met')
    assert.equal(answer(ended('trivy image web', 1), scanned('Trivy', 1, 'web'), scanned('Trivy', 0)), 'met')
  })

  it('names the tests and findings behind a refusal', () => {
    assert.match(
      judge({ evidence: TEST }, [['test.report', red, 0, { causes: [{ name: 'login' }] }]]).answer,
      /"failure"\. It names login\.$/,
    )
    const causes = [
      { name: 'CVE-1', severity: 'critical' },
      { name: 'CVE-2', severity: 'low' },
    ]
    const { answer } = judge({ evidence: SCAN, findings: { critical: 0 } }, [
      ['scan.report', scan(1), 0, { causes }],
    ])
    assert.match(answer, /1 open critical finding\. 0 are allowed\. It names CVE-1\.$/)
  })

  it('shows where the chain breaks', () => {
    const broken = ({ text, isBroken, reasons }: Reason): string[] => [
      ...(isBroken ? [text] : []),
      ...reasons.flatMap(broken),
    ]
    const { tree } = judge({ evidence: PROVENANCE }, [['artifact.attested', built('app', 'old')]])
    assert.deepEqual(broken(tree.reasons[0]!), [
      `Built from another commit, ${sha('old').slice(0, 12)}, says ci`,
      'No pull request was found for it',
    ])
    assert.ok(tree.isBroken)
  })
})
