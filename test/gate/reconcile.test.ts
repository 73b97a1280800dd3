/** Which commits of a branch count as reported. Each letter is a commit. */
import assert from 'node:assert/strict'
import { CommitGraph } from '../../node/features/gate/reconcile/commit-graph.ts'
import { baselineOf, compare, missingUpdate } from '../../node/features/gate/reconcile/compare.ts'
import { eventsOfRepository, type Update, updatesOf } from '../../node/features/gate/reconcile/updates.ts'
import { RECONCILIATION, unreportedCommits } from '../../node/history/model/unreported.ts'
import { type RecordedEvent, recordedEvent } from '../../node/history/recorded-event.ts'
import { DECLARATIONS } from '../../node/sources/declarations.ts'
import type { JsonObject } from '../../src/json.ts'

const id = (letter: string): string => letter.repeat(40)

/** @param history each word is a commit and its parents, the oldest first. Its position is its time. */
function graphOf(history: string): CommitGraph {
  const commits = history
    .split(' ')
    .map(([own, ...parents], i) => ({ id: id(own!), parents: parents.map(id), committedMs: i }))
  return new CommitGraph(commits.reverse())
}

/** `a>c` is a push, `a>c:b` one that lists b, `>a` creates the branch, and `c` is a merge, which is abbreviated. */
function updatesFrom(recorded: string): Update[] {
  return recorded.split(' ').map((word, index) => {
    const [before, after, listed = ''] = word.split(/[>:]/)
    if (after === undefined) return { index, kind: 'merge', after: word.repeat(12) }
    return {
      index,
      kind: 'push',
      before: id(before!) || undefined,
      after: id(after),
      commits: [...listed].map(id),
    }
  })
}

function unreported(
  history: string,
  recorded: string,
  { heardMs = 99, since = '', elsewhere = '>x' } = {},
): string {
  const [graph, updates] = [graphOf(history), updatesFrom(recorded)]
  const tip = graph.get(id(history.split(' ').at(-1)![0]!))!
  const start = graph.get(id(since)) ?? baselineOf(graph, updates, heardMs, updatesFrom(elsewhere))!
  return compare(graph, updates, tip, start)
    .unreported.map(([letter]) => letter)
    .join('')
}

describe('the comparison of a branch with the ledger', () => {
  const LINE = 'a ba cb dc ed'
  for (const [name, history, recorded, expected] of [
    ['accepts a push of many commits', LINE, 'a>e', ''],
    ['leaves out history that is older than the ledger', LINE, 'd>e', ''],
    ['finds commits after the last push', LINE, 'a>c', 'de'],
    ['does not take the old tip of a push as reported', LINE, 'a>b d>e:cde', 'cd'],
    ['finds a gap between deliveries that have overtaken each other', LINE, 'd>e a>b', 'cd'],
    ['names a merge, and not the commits that it brings', 'a ba cb dc ebd', 'a>b', 'e'],
    ['accepts merges without pushes', 'a ba cab dc', 'c d', ''],
    ['finds a direct push between merges', LINE, 'c e', 'd'],
    ['accepts a rebase merge whose push comes second', LINE, 'e b>e', ''],
    ['finds a commit that a merge has made a second parent', 'a ba cb db edc', 'a>b c>e', 'c'],
    ['accepts a merged commit that becomes a first parent', 'a ba cab dbc', 'a>c c>d', ''],
    ['accepts a force push whose old tip is in the clone', 'a ba ca dc', 'a>b b>d', ''],
    ['accepts what a force push lists if its old tip is gone', LINE, 'a>x x>e:cde', 'b'],
    ['finds a tip that a force push has removed', 'a ba cb', 'a>b x>c', 'x'],
    ['finds it after a reset to the first commit', 'a', '>a x>a', 'x'],
    ['accepts a force push as the first delivery', 'a ba', 'x>a a>b', ''],
    ['leaves out pushes that the clone has not fetched', 'a ba', 'a>b x>y', ''],
    ['accepts a reset into older history', 'a ba cb da', 'b>c c>a a>d', ''],
    ['does not let a recreated branch report its history', LINE, 'a>b >e:cde', 'cd'],
    ['finds a reset to a reported tip', 'a ba cb', 'a>b b>x b>c', 'b'],
    ['finds a reset into a reported push', 'a ba cb db', 'a>c b>d', 'b'],
    ['finds the return of a removed commit', 'a ba cb', 'a>b b b>a b>c', 'b'],
    ['accepts a reset that is delivered late', 'a ba cb', 'a>b b>x b>c x>b', ''],
    ['accepts a push that two webhooks deliver', LINE, 'a>b b>e b>e', ''],
    ['accepts a push after a merge whose own push is lost', LINE, 'a>b c c>e', ''],
  ] as const) {
    it(name, () => assert.equal(unreported(history, recorded), expected))
  }

  it('begins when the ledger heard of the repository, unless the branch was created later', () => {
    assert.equal(unreported(LINE, 'd>e', { heardMs: 1 }), 'cd')
    assert.equal(unreported(LINE, '>d d>e', { heardMs: 1 }), '')
  })

  it('leaves out what was reported under an earlier name of the branch', () => {
    assert.equal(unreported(LINE, 'd>e', { heardMs: 0, elsewhere: 'a>c' }), 'd')
    assert.equal(unreported(LINE, 'd>e', { heardMs: 0, elsewhere: '>c' }), 'bcd')
  })

  it('begins at a given commit', () => {
    assert.equal(unreported(LINE, 'd>e', { since: 'b' }), 'cd')
    assert.equal(unreported(LINE, 'a>b x>d d>e', { since: 'd' }), '')
  })

  it('notices a clone that lacks the newest push, unless a recorded force push has removed it', () => {
    const graph = graphOf('a ba')
    const missing = (recorded: string) =>
      missingUpdate(graph, updatesFrom(recorded), graph.get(id('b'))!)?.index
    assert.deepEqual(['a>b', 'a>b b>x', 'x>b a>x', 'a>x x>b b>x'].map(missing), [undefined, 1, undefined, 2])
  })
})

describe('the recorded pushes of a repository', () => {
  function push(
    index: number,
    host: string,
    name: string,
    branch: string,
    submitter = 'gateway-alpha',
  ): RecordedEvent {
    const event = {
      ...{ type: 'io.gitea.push', source: `https://${host}/${name}`, subject: 'push' },
      ...{ authid: 'webhook/gitea', authtype: 'api_key', authclaims: '{}' },
      data: { ref: `refs/heads/${branch}`, after: id('a'), repository: { full_name: name } },
    }
    return recordedEvent(event, { index, recordedMs: 0, submitter }, DECLARATIONS)
  }
  const events = [
    push(0, 'git.example', 'acme/app', 'main'),
    push(1, 'git.example', 'acme/app', 'topic'),
    push(2, 'git.example', 'fork/app', 'main'),
    push(3, 'mirror.example', 'acme/app', 'main'),
    push(4, 'git.example', 'acme/app', 'main', 'relay'),
  ]
  const found = (names: string, host?: string, reporters?: string[]) =>
    updatesOf(
      eventsOfRepository(events, { names: names.split(' '), host, reporters }),
      (branch) => branch === 'main',
    ).map(({ index }) => index)

  it('exclude other branches, forks, mirrors and submitters', () => {
    assert.deepEqual(found('Acme/App', 'git.example'), [0])
    assert.deepEqual(found('https://mirror.example/acme/app'), [3])
    assert.deepEqual(found('acme/app', 'git.example', ['relay']), [4])
  })

  it('include those under each name of a renamed repository, once and in order', () => {
    assert.deepEqual(found('fork/app acme/app Acme/App', 'git.example'), [0, 2])
  })

  it('are not guessed', () => {
    assert.throws(() => found('acme/app'), /Several repositories match/)
    assert.throws(() => found('app'), /one of: acme\/app, fork\/app/)
    assert.throws(() => found('fork/app', undefined, ['relay']), /only from webhook\/gitea/)
  })
})

describe('a commit that was recorded as unreported', () => {
  const eventOf = (type: string, reporter: string, data: JsonObject): RecordedEvent => ({
    ...{ type, reporter, index: 0, recordedMs: 0, source: '/ci', subject: 'acme/app:main' },
    data: { repository: 'acme/app', branch: 'main', ...data },
  })
  const found = (by: string, commit = id('b')) => eventOf(RECONCILIATION.unreported, by, { commit })
  const late = (by: string) =>
    eventOf(RECONCILIATION.finished, by, {
      since: id('a'),
      tip: id('b'),
      commits: 1,
      unreported: 0,
      late: [id('b')],
    })
  const resolved = (...events: RecordedEvent[]) =>
    unreportedCommits(events).map(({ resolvedBy }) => resolvedBy !== undefined)

  it('is listed once, and resolved only by those who have recorded it', () => {
    assert.deepEqual(resolved(found('ci'), found('ci'), found('ci', 'malformed'), late('ci')), [true])
    assert.deepEqual(resolved(found('other'), found('ci'), late('other')), [false])
    assert.deepEqual(resolved(found('ci'), late('ci'), found('ci')), [false])
  })
})
