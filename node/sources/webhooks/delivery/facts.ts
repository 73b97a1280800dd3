/** What the declarations of forges share when they state the facts of a release. */
import type { Json } from '../../../../src/json.ts'
import { after } from '../../../capture/declaration.ts'
import { at, objectsAt, textAt } from '../../../capture/members.ts'
import type { PushFacts } from '../../../capture/release-facts.ts'
import { commitAt, timeOf } from '../../common/fields.ts'

/** The first of these fields that is a time, in ms since 1970. Go writes the year 1 for a time that is not set. */
export function msAt(data: Json | undefined, ...paths: readonly string[]): number | undefined {
  return paths.map((path) => Date.parse(timeOf(at(data, path)) ?? '')).find((ms) => ms > 0)
}

/** Undefined for a tag or another ref. */
export const branchOf = (ref: string | undefined): string | undefined => after('refs/heads/', ref ?? '')

/** The text at `member` of each object in the list at `path`. */
export function eachAt(data: Json | undefined, path: string, member: string): string[] {
  return objectsAt(data, path).flatMap((each) => textAt(each, member) ?? [])
}

/** A push with `ref`, `before` and `after`, as GitHub, GitLab and Gitea send it. Undefined for a tag or a deleted branch. */
export function pushIn(data: Json | undefined): PushFacts | undefined {
  const branch = branchOf(textAt(data, 'ref'))
  if (branch === undefined || commitAt(data, 'after') === undefined) return undefined
  const commits = eachAt(data, 'commits', 'id')
  return { branch, before: commitAt(data, 'before'), commits: commits.length > 0 ? commits : undefined }
}

/** Whether both fields are recorded and differ, as the repositories of a request from a fork do. */
export function differ(data: Json | undefined, onePath: string, otherPath: string): boolean {
  const [one, other] = [textAt(data, onePath), textAt(data, otherPath)]
  return one !== undefined && other !== undefined && one !== other
}

/** Those that are known, each once. Undefined if there is none. */
export function namesOf(...names: readonly (string | undefined)[]): string[] | undefined {
  const known = [...new Set(names)].filter((name) => name !== undefined)
  return known.length > 0 ? known : undefined
}

/** An event is about one commit. So after the first update of a push, that of each other branch needs an event of its own. */
export function furtherUpdates<T extends Json>(
  [first, ...others]: readonly T[],
  pushOf: (update: Json | undefined) => PushFacts | undefined,
): T[] {
  return others.filter((each) => ![undefined, pushOf(first)?.branch].includes(pushOf(each)?.branch))
}
