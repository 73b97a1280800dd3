/**
 * What the events of Azure DevOps are evidence of. Its messages about a pull request show the whole request as it is now, with
 * the head commit and every vote, and do not say what has changed.
 */
import type { Json } from '../../../../src/json.ts'
import {
  after,
  cdeventKind,
  type Declaration,
  type Evidence,
  endingOf,
  happened,
  type OutcomeWords,
  SUCCESS,
} from '../../../capture/declaration.ts'
import { at, objectsAt, textAt } from '../../../capture/members.ts'
import type { PushFacts, ReleaseFacts } from '../../../capture/release-facts.ts'
import { commitAt } from '../../common/fields.ts'
import { branchOf, msAt, namesOf } from '../delivery/facts.ts'

/** Of builds, runs and deployments. */
export const RESULTS: OutcomeWords = {
  success: ['succeeded'],
  failure: ['failed', 'partiallysucceeded', 'rejected'],
  cancelled: ['canceled', 'stopped'],
  skipped: ['skipped'],
}

/** 5 is an approval with suggestions. */
const VOTE_WORDS: ReadonlyMap<Json | undefined, string> = new Map([
  [10, 'approved'],
  [5, 'approved'],
  [0, 'no vote'],
  [-5, 'waiting for the author'],
  [-10, 'rejected'],
])
const VOTES: OutcomeWords = {
  success: ['approved'],
  cancelled: ['no vote'],
  failure: ['waiting for the author', 'rejected'],
}

export const azureDevopsEvidence: Declaration = ({ type, subject, data }) => {
  const isOwn = at(data, 'eventType') !== undefined && at(data, 'resource') !== undefined
  const name = after('com.azure.devops.', type) ?? (isOwn ? cdeventKind(type) : undefined)
  if (name === undefined) return undefined
  const isMerged = name === 'change.merged' && textAt(data, 'resource.status') === 'completed'
  const isOfRequest = /^(?:change|git\.pullrequest)\./.test(name)
  return {
    evidence: isMerged
      ? [{ kind: 'merged change', ...SUCCESS, occurrence: subject }]
      : evidenceOf(name, data),
    actor: textAt(data, 'actor'),
    commit: textAt(data, 'commit'),
    // Before that, it is only a trial merge.
    mergeCommits: isMerged ? [textAt(data, 'resource.lastMergeCommit.commitId')] : [],
    isOfRequest,
    facts: factsOf(name, isOfRequest, data),
  }
}

function factsOf(name: string, isOfRequest: boolean, data: Json | undefined): ReleaseFacts {
  const isFork = at(data, 'resource.forkSource') !== undefined
  const request = {
    base: branchOf(textAt(data, 'resource.targetRefName')),
    branch: isFork ? undefined : branchOf(textAt(data, 'resource.sourceRefName')),
    authors: namesOf(textAt(data, 'resource.createdBy.id')),
  }
  const environment = textAt(data, 'resource.environment.name')
  return {
    // Two projects of an organization may use the same name.
    repository: textAt(data, 'resource.repository.id'),
    request: isOfRequest ? request : undefined,
    push: name === 'git.push' ? pushOf(at(data, 'refUpdates.0')) : undefined,
    environment: environment === undefined ? undefined : { name: environment },
    statedMs: msAt(data, 'createdDate'),
  }
}

/** One of the updates of a push. Undefined for a tag or a deleted branch. */
export function pushOf(update: Json | undefined): PushFacts | undefined {
  const branch = branchOf(textAt(update, 'name'))
  if (branch === undefined || commitAt(update, 'newObjectId') === undefined) return undefined
  return { branch, before: commitAt(update, 'oldObjectId') }
}

function evidenceOf(name: string, data: Json | undefined): Evidence[] {
  switch (name) {
    case 'git.push':
      return happened('push')
    case 'change.created':
      return happened('edit')
    case 'change.updated':
    case 'change.reviewed': {
      const votes = votesIn(data, name === 'change.reviewed')
      const all: Evidence[] = [{ kind: 'edit', ...SUCCESS, mayRepeat: true }, ...votes]
      // Pages show an event as its first piece of evidence, which should be what is new.
      return [...all.filter(({ mayRepeat }) => !mayRepeat), ...all.filter(({ mayRepeat }) => mayRepeat)]
    }
    case 'pipelinerun.finished':
      return [
        run(textAt(data, 'resource.result', 'resource.status'), textAt(data, 'resource.definition.name')),
      ]
    case 'ms.vss-pipelines.run-state-changed-event':
      if (textAt(data, 'resource.run.state') !== 'completed') return []
      return [run(textAt(data, 'resource.run.result'), textAt(data, 'resource.pipeline.name'))]
    // The documentation has both names.
    case 'ms.azure-devops-release.deployment-completed-event':
    case 'ms.vss-release.deployment-completed-event': {
      const ending = endingOf(textAt(data, 'resource.environment.status'), RESULTS)
      return [{ kind: 'deployment', ...ending, series: textAt(data, 'resource.environment.name') }]
    }
    default:
      return []
  }
}

function run(result: string | undefined, series: string | undefined): Evidence {
  return { kind: 'successful test', ...endingOf(result, RESULTS), series }
}

/** @param isReview false if the message is about something else, so that its approvals were given earlier */
function votesIn(data: Json | undefined, isReview: boolean): Evidence[] {
  return objectsAt(data, 'votes').map((reviewer) => {
    const { outcome, word } = endingOf(VOTE_WORDS.get(reviewer.vote), VOTES)
    const actor = textAt(reviewer, 'id')
    const isNew = isReview && actor === textAt(data, 'voter')
    const counted = outcome === 'success' && !isReview ? 'skipped' : outcome
    return { kind: 'approval', outcome: counted, word, actor, mayRepeat: isNew ? undefined : true }
  })
}
