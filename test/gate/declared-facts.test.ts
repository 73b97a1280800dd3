/** The facts of a release that connectors declare. The deliveries are made up, in the form that each sender documents. */
import assert from 'node:assert/strict'
import { recordedEvent } from '../../node/history/recorded-event.ts'
import { DECLARATIONS } from '../../node/sources/declarations.ts'
import type { JsonObject } from '../../src/json.ts'
import { TestLedger } from './test-ledger.ts'

const [A, B, C, NONE] = ['a', 'b', 'c', '0'].map((digit) => digit.repeat(40)) as [
  string,
  string,
  string,
  string,
]

const read = (event: JsonObject) =>
  recordedEvent(event, { index: 0, recordedMs: 0, submitter: '' }, DECLARATIONS)

function delivered(connector: string, body: object, headers: Record<string, string> = {}) {
  return new TestLedger().deliver(connector, { headers, body }).raw.map(read)
}

function github(kind: string, body: object, more = {}) {
  const repository = { id: 1, full_name: 'acme/web', html_url: 'https://github.com/acme/web', ...more }
  return delivered(
    'github',
    { repository, sender: { login: 'ada' }, ...body },
    { 'x-github-event': kind },
  )[0]!
}

describe('the facts that GitHub declares', () => {
  it('call a reviewer a stranger only in a repository that others can read', () => {
    const strangers = (author_association: string, isPrivate: boolean) => {
      const review = { state: 'approved', user: { login: 'bob' }, author_association }
      return github('pull_request_review', { action: 'submitted', review }, { private: isPrivate }).facts!
        .nonMembers
    }
    for (const association of ['NONE', 'CONTRIBUTOR', 'FIRST_TIME_CONTRIBUTOR']) {
      assert.deepEqual(strangers(association, false), ['bob'])
      assert.equal(strangers(association, true), undefined)
    }
    for (const association of ['OWNER', 'MEMBER', 'COLLABORATOR'])
      assert.equal(strangers(association, false), undefined)
  })

  it('name the assignees of an agent as authors, and not those of a person or of Dependabot', () => {
    const authors = (login: string, type: string) => {
      const pull_request = { number: 1, user: { login, type }, assignees: [{ login: 'bob' }] }
      return github('pull_request', { action: 'assigned', pull_request }).facts!.request!.authors
    }
    assert.deepEqual(authors('Copilot', 'Bot'), ['Copilot', 'bob'])
    assert.deepEqual(authors('ada', 'User'), ['ada'])
    assert.deepEqual(authors('dependabot[bot]', 'Bot'), ['dependabot[bot]'])
  })

  it('tell "Update branch" from an edit in the browser and from a local merge', () => {
    const merged = (username: string, commits: object[]) => {
      const head_commit = { id: B, message: "Merge branch 'main' into topic", committer: { username } }
      return github('push', { ref: 'refs/heads/topic', before: A, after: B, head_commit, commits }).facts!
        .push!.mergedBranch
    }
    const [own, known] = [
      { id: B, distinct: true },
      { id: C, distinct: false },
    ]
    assert.equal(merged('web-flow', [known, own]), 'main')
    assert.equal(merged('web-flow', [own]), undefined)
    assert.equal(merged('web-flow', [{ id: C, distinct: true }, own]), undefined)
    assert.equal(merged('ada', [known, own]), undefined)
  })

  it('have no push for a tag or a deleted branch', () => {
    for (const body of [
      { ref: 'refs/tags/v1', after: A },
      { ref: 'refs/heads/topic', before: A, after: NONE },
    ]) {
      const { facts, evidence } = github('push', body)
      assert.deepEqual([facts!.push, evidence], [undefined, []])
    }
  })

  it('do not take the branch of a fork for one of the repository', () => {
    const branch = (id: number) =>
      github('pull_request', { action: 'opened', pull_request: { head: { ref: 'main', repo: { id } } } })
        .facts!.request!.branch
    assert.deepEqual([branch(1), branch(2)], ['main', undefined])
  })

  it('give an environment a class only if the deployment claims one', () => {
    const classOf = (marks: object) =>
      github('deployment', { action: 'created', deployment: { environment: 'eu', ...marks } }).facts!
        .environment!.class
    assert.equal(classOf({ production_environment: true }), 'production')
    assert.equal(classOf({ production_environment: false, transient_environment: true }), 'preview')
    assert.equal(classOf({ production_environment: false }), undefined)
  })

  it('are also read from what earlier releases recorded', () => {
    const data = {
      review: {
        state: 'approved',
        commit_id: A,
        submitted_at: '2026-01-31T10:00:00Z',
        user: { login: 'bob' },
      },
      pull_request: { head: { sha: A, ref: 'topic' }, base: { ref: 'main' } },
      repository: { id: 1, full_name: 'acme/web' },
    }
    const { facts } = read({ type: 'dev.cdevents.change.reviewed.0.3.0', data: { customData: data } })
    assert.deepEqual(JSON.parse(JSON.stringify(facts)), {
      repository: 'acme/web',
      request: { base: 'main', branch: 'topic' },
      statedMs: Date.parse('2026-01-31T10:00:00Z'),
    })
  })
})

describe('a push to several branches', () => {
  const updates = [
    ['tags/v1', A],
    ['heads/topic', B],
    ['heads/gone', NONE],
    ['heads/main', C],
  ]
  const pushed = (events: ReturnType<typeof delivered>) =>
    events.flatMap(({ facts, commit }) =>
      facts!.push ? [[facts!.push.branch, facts!.push.before, commit]] : [],
    )
  const expected = [
    ['topic', A, B],
    ['main', A, C],
  ]

  it('is an event for each of them in Bitbucket', () => {
    const repository = { links: { self: [{ href: 'https://git.example/projects/A/repos/web/browse' }] } }
    const changes = updates.map(([ref, toHash]) => ({ ref: { id: `refs/${ref}` }, fromHash: A, toHash }))
    const headers = { 'x-event-key': 'repo:refs_changed', 'x-request-id': '1' }
    assert.deepEqual(pushed(delivered('bitbucket', { repository, changes }, headers)), expected)
  })

  it('is an event for each of them in Azure DevOps', () => {
    const refUpdates = updates.map(([ref, newObjectId]) => ({
      name: `refs/${ref}`,
      oldObjectId: A,
      newObjectId,
    }))
    const resource = { url: 'https://dev.azure.com/acme/web', refUpdates }
    assert.deepEqual(
      pushed(delivered('azure-devops', { id: '1', eventType: 'git.push', resource })),
      expected,
    )
  })
})

describe('an application of Argo CD with several sources', () => {
  it('deploys all its commits, and no version of a chart as one', () => {
    const body = { app: 'web', phase: 'Succeeded', revision: '<no value>', revisions: ['2.6.2', A, B, A] }
    const { commit, facts } = delivered('argocd', body)[0]!
    assert.deepEqual([commit, facts!.commits], [A, [B]])
  })
})
