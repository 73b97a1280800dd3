/** Made-up commits, artifacts and pull requests for tests of the release model. */
import { hash } from 'node:crypto'
import type { JsonObject } from '../../src/json.ts'
import { TestLedger } from './test-ledger.ts'

export const FOUR_EYES = { evidence: 'approval', notBy: 'edit' }
export const APPROVED = {
  ask: 'each',
  events: 'deployment',
  needs: 'approval',
  link: 'change',
  when: 'before',
  notBy: 'edit',
}

export const sha = (name: string) => hash('sha1', name)
export const digest = (name: string) => `sha256:${hash('sha256', name)}`
export const attestation = (predicateType: string, artifact: string, ...sources: string[]) => ({
  claims: {
    predicateType,
    subjects: [{ digest: { sha256: digest(artifact).slice(7) } }],
    builtFrom: sources.map((source) => ({ digest: { gitCommit: sha(source) } })),
  },
})
export const built = (artifact: string, ...sources: string[]) =>
  attestation('https://slsa.dev/provenance/v1', artifact, ...sources)

/** A repository on GitHub. Request N has the head `hN`, and its merge makes `mN`. */
export class Repository extends TestLedger {
  #count = 0

  send(kind: string, login: string, bodyAt: (time: string, id: number) => object): this {
    const id = ++this.#count
    const repository = { id: 1, full_name: 'acme/app', html_url: 'https://github.com/acme/app' }
    const body = {
      ...bodyAt(new Date(Date.UTC(2026, 0, 31, 10, id)).toISOString(), id),
      sender: { login },
      repository,
    }
    return this.deliver('github', {
      headers: { 'x-github-event': kind, 'x-github-delivery': `d-${id}` },
      body,
    })
  }

  request(
    action: string,
    by: string,
    number: number,
    { head = `h${number}`, base = 'main', branch = `topic${number}`, more = {} } = {},
  ) {
    const merged = action === 'closed' && { merged: true, merge_commit_sha: sha(`m${number}`) }
    return this.send('pull_request', by, (updated_at) => ({
      ...{ action, ...more },
      pull_request: {
        number,
        updated_at,
        ...merged,
        head: { sha: sha(head), ref: branch },
        base: { ref: base },
      },
    }))
  }

  review(
    login: string,
    number: number,
    { head = `h${number}`, base = 'main', state = 'approved', standing = 'MEMBER' } = {},
  ) {
    return this.send('pull_request_review', login, (time, id) => ({
      action: 'submitted',
      review: {
        id,
        state,
        submitted_at: time,
        commit_id: sha(head),
        user: { login },
        author_association: standing,
      },
      pull_request: { number, updated_at: time, head: { sha: sha(head) }, base: { ref: base } },
    }))
  }

  push(by: string, branch: string, before: string, after: string, head = {}) {
    return this.send('push', by, () => ({
      ...{ ref: `refs/heads/${branch}`, before: sha(before), after: sha(after) },
      head_commit: { id: sha(after), ...head },
    }))
  }

  deploy(commit: string, environment = 'production') {
    return this.send('deployment_status', 'anna', (updated_at, id) => ({
      action: 'created',
      deployment_status: { id, state: 'success', updated_at },
      deployment: { id, sha: sha(commit), environment },
    }))
  }

  merge(number: number, reviewer?: string) {
    this.request('opened', 'anna', number)
    if (reviewer) this.review(reviewer, number)
    return this.request('closed', 'anna', number)
  }

  ask(commit: string, need: object = FOUR_EYES) {
    return this.answer(need, { commit: sha(commit) })
  }

  exceptions(question: JsonObject = APPROVED) {
    return this.report(question).tables.flatMap(({ rows }) => rows.map((row) => String(row.at(-2))))
  }
}
