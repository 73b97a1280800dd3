/**
 * What a `git.pullrequest.updated` of Azure DevOps is about. No field says so, and none names who acted. Only its message does, by
 * a display name at its start: "Ada approved pull request 7 (…)". The message itself is not recorded.
 */
import type { JsonObject } from '../../../../src/json.ts'
import { at, objectsAt, textAt } from '../../../capture/members.ts'
import { pick } from '../../common/fields.ts'

export interface Update {
  /** The id and the present vote of each reviewer. */
  readonly votes: JsonObject[]
  /** Whether it may tell of a new vote. */
  readonly isReview: boolean
  readonly voter: string | undefined
  readonly pusher: string | undefined
}

const REVIEWERS_MAX = 128
const PUSHED = ' updated the source branch of pull request '
const VOTED = [
  ...[' approved pull request ', ' has approved ', ' rejected pull request ', ' voted on pull request '],
  ' is waiting for the author ',
]

export function updateIn(body: JsonObject): Update {
  // A group repeats the vote of its members.
  const reviewers = objectsAt(body, 'resource.reviewers').filter(({ isContainer }) => isContainer !== true)
  const people = [...reviewers, at(body, 'resource.createdBy')]
  const text = at(body, 'message.text')
  const message = typeof text === 'string' ? text : ''
  /** Undefined if two people have the name. */
  const who = (phrases: readonly string[]) => {
    const named = people.filter((each) =>
      phrases.some((phrase) => message.startsWith(`${textAt(each, 'displayName')}${phrase}`)),
    )
    const ids = new Set(named.map((each) => textAt(each, 'id')))
    return ids.size === 1 ? [...ids][0] : undefined
  }
  const voter = who(VOTED)
  const hasVotes = reviewers.some(({ vote }) => vote !== 0)
  return {
    votes: reviewers.slice(0, REVIEWERS_MAX).map((each) => pick(each, { '': ['id', 'vote'] })),
    isReview: voter !== undefined || (hasVotes && !message.includes(PUSHED)),
    voter,
    pusher: who([PUSHED]),
  }
}
