/** Shrunk histories for which the product once gave a wrong answer. `npm run sim:releases` prints new ones in this form. */
import type { Act, History, Person, Style } from './history.ts'

const opened = (by: Person, branch: string, base = 'main'): Act[] => [
  { do: 'push', by, branch, from: base },
  { do: 'open', by, branch, base },
]
const approved = (by: Person, branch: string): Act => ({ do: 'review', by, branch, state: 'approved' })
const merged = (by: Person, branch: string, style: Style = 'merge'): Act => ({
  do: 'merge',
  by,
  branch,
  style,
})

export const REGRESSIONS: Readonly<Record<string, History>> = {
  'a withdrawal is recorded after the deployment': {
    forge: 'gitlab',
    acts: [
      ...opened('bob', 'topic'),
      approved('carol', 'topic'),
      { do: 'review', by: 'carol', branch: 'topic', state: 'withdrawn' },
      merged('ada', 'topic', 'squash'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
    ],
  },
  'only a bot has approved the code that its writer approves for main': {
    forge: 'github',
    acts: [
      ...opened('ada', 'topic', 'develop'),
      approved('bot', 'topic'),
      merged('dana', 'topic'),
      { do: 'open', by: 'dana', branch: 'develop', base: 'main' },
      approved('ada', 'develop'),
      merged('bob', 'develop'),
    ],
  },
  'a queue brings an unapproved change, whose writer approves the back-merge': {
    forge: 'github',
    acts: [
      ...opened('carol', 'topic-1'),
      ...opened('ada', 'topic-2'),
      approved('bob', 'topic-2'),
      { do: 'queue', by: 'ada', branches: ['topic-1', 'topic-2'] },
      { do: 'open', by: 'ada', branch: 'main', base: 'develop' },
      approved('carol', 'main'),
      merged('ada', 'main'),
    ],
  },
  'the reports of two runs overtake each other': {
    ...{ forge: 'github', hasReports: true },
    acts: [
      { do: 'push', by: 'ada', branch: 'main' },
      { do: 'test', branch: 'main', result: 'green', service: 'web' },
      { do: 'test', branch: 'main', result: 'crashed', service: 'web' },
    ],
  },
  'a service is red on the head, and green on the merge commit': {
    ...{ forge: 'gitea', hasReports: true },
    acts: [
      ...opened('dana', 'topic'),
      { do: 'test', branch: 'topic', result: 'red', service: 'api' },
      merged('carol', 'topic'),
      { do: 'test', branch: 'main', result: 'green', service: 'api' },
    ],
  },
  "the approver's fast-forward of main is recorded before the writer's push": {
    forge: 'gitlab',
    acts: [...opened('bob', 'topic'), approved('dana', 'topic'), merged('dana', 'topic', 'rebase')],
  },
  "the approver's fast-forward of main is taken for the update of the request": {
    forge: 'bitbucket-cloud',
    acts: [
      ...opened('carol', 'topic'),
      { do: 'push', by: 'ada', branch: 'topic' },
      approved('dana', 'topic'),
      merged('dana', 'topic', 'rebase'),
    ],
  },
  'a request with a vote is abandoned, and another one is opened for its commit': {
    forge: 'azure',
    acts: [
      ...opened('dana', 'topic'),
      approved('carol', 'topic'),
      { do: 'close', by: 'dana', branch: 'topic' },
      { do: 'open', by: 'dana', branch: 'topic', base: 'main' },
      approved('ada', 'topic'),
      merged('carol', 'topic'),
    ],
  },
  'two deployments overtake each other, of which the first brings a direct push': {
    forge: 'github',
    acts: [
      { do: 'push', by: 'dana', branch: 'main' },
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
      { do: 'push', by: 'dana', branch: 'main' },
      ...opened('carol', 'topic'),
      approved('dana', 'topic'),
      merged('carol', 'topic'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
    ],
  },
  'the page shows a vote of Azure DevOps': {
    forge: 'azure',
    acts: [...opened('bob', 'topic'), approved('dana', 'topic'), merged('bob', 'topic')],
  },
  'the page shows a request that only has a comment': {
    forge: 'github',
    acts: [
      ...opened('dana', 'topic'),
      { do: 'review', by: 'bob', branch: 'topic', state: 'commented' },
      merged('dana', 'topic'),
    ],
  },
  'an approved request brings along what was merged into another branch': {
    forge: 'github',
    acts: [
      ...opened('bob', 'first'),
      merged('dana', 'first'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
      ...opened('carol', 'inner', 'develop'),
      merged('dana', 'inner', 'rebase'),
      { do: 'push', by: 'ada', branch: 'topic', from: 'develop' },
      { do: 'open', by: 'ada', branch: 'topic', base: 'main' },
      approved('bob', 'topic'),
      merged('carol', 'topic'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
    ],
  },
  'the merges of one push of a queue are deployed one by one': {
    forge: 'github',
    acts: [
      ...opened('carol', 'first'),
      ...opened('bob', 'second'),
      approved('dana', 'second'),
      { do: 'queue', by: 'carol', branches: ['first', 'second'] },
      { do: 'deploy', branch: 'main', back: 1, environment: 'production' },
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
    ],
  },
  'a branch is updated with several commits that its reviewer has merged into the base': {
    forge: 'gitlab',
    acts: [
      ...opened('bob', 'first'),
      ...opened('carol', 'topic'),
      { do: 'push', by: 'bob', branch: 'first' },
      merged('ada', 'first'),
      { do: 'update', by: 'carol', branch: 'topic' },
      approved('bob', 'topic'),
      merged('ada', 'topic'),
    ],
  },
  'fast-forward merges pass the unreviewed commit of a reviewer on': {
    forge: 'gitlab',
    acts: [
      ...opened('ada', 'outer', 'develop'),
      ...opened('carol', 'inner', 'outer'),
      merged('bob', 'inner', 'rebase'),
      merged('ada', 'outer', 'rebase'),
      { do: 'open', by: 'bob', branch: 'develop', base: 'main' },
      approved('carol', 'develop'),
      merged('bob', 'develop', 'squash'),
    ],
  },
  'a fast-forward merge brings the merge commit of a stacked request to production': {
    forge: 'bitbucket-dc',
    acts: [
      ...opened('ada', 'first'),
      merged('ada', 'first', 'rebase'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
      ...opened('carol', 'outer'),
      ...opened('carol', 'inner', 'outer'),
      approved('ada', 'inner'),
      merged('bob', 'inner', 'squash'),
      merged('bob', 'outer', 'rebase'),
      { do: 'deploy', branch: 'main', back: 0, environment: 'production' },
    ],
  },
  'the reviewer has had the forge update an earlier request for the same branch': {
    forge: 'github',
    acts: [
      ...opened('dana', 'first'),
      ...opened('ada', 'topic'),
      merged('dana', 'first', 'squash'),
      { do: 'update', by: 'carol', branch: 'topic' },
      { do: 'close', by: 'bob', branch: 'topic' },
      { do: 'open', by: 'bob', branch: 'topic', base: 'main' },
      approved('carol', 'topic'),
      merged('ada', 'topic', 'squash'),
    ],
  },
  'the reviewer has had the forge update the request from its former base': {
    forge: 'github',
    acts: [
      ...opened('carol', 'topic'),
      ...opened('carol', 'other'),
      merged('bob', 'other', 'squash'),
      { do: 'update', by: 'ada', branch: 'topic' },
      { do: 'retarget', by: 'bob', branch: 'topic', base: 'develop' },
      approved('ada', 'topic'),
      merged('carol', 'topic', 'rebase'),
    ],
  },
  'the reviewer has had the forge update an earlier request that had another base': {
    forge: 'github',
    acts: [
      ...opened('dana', 'first'),
      ...opened('carol', 'topic', 'first'),
      { do: 'push', by: 'dana', branch: 'first' },
      { do: 'update', by: 'bob', branch: 'topic' },
      merged('ada', 'first'),
      { do: 'close', by: 'carol', branch: 'topic' },
      { do: 'open', by: 'carol', branch: 'topic', base: 'main' },
      approved('bob', 'topic'),
      merged('bob', 'topic', 'rebase'),
    ],
  },
  "the reviewer's approved commit came to the branch by a fast-forward merge": {
    forge: 'bitbucket-cloud',
    acts: [
      ...opened('carol', 'outer'),
      ...opened('bob', 'inner', 'outer'),
      approved('dana', 'inner'),
      merged('ada', 'inner', 'rebase'),
      approved('bob', 'outer'),
      merged('carol', 'outer', 'squash'),
    ],
  },
  "an update brings the reviewer's code, which the new base has already": {
    forge: 'github',
    acts: [
      ...opened('dana', 'topic', 'develop'),
      ...opened('bob', 'other', 'develop'),
      merged('ada', 'other'),
      { do: 'open', by: 'dana', branch: 'develop', base: 'main' },
      merged('dana', 'develop'),
      { do: 'update', by: 'dana', branch: 'topic' },
      { do: 'retarget', by: 'ada', branch: 'topic', base: 'main' },
      approved('bob', 'topic'),
      merged('dana', 'topic', 'squash'),
    ],
  },
}
