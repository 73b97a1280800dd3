/** Releases summarize the same report differently. A job that is rerun after an upgrade must not conflict with itself. */
import { isObject, type JsonObject } from '../json.ts'

/** Members of `data` that release 99b9ae3e did not read from a file. */
const LATER_MEMBERS = ['assessments', 'commit', 'createdAt', 'examined', 'further', 'omitted', 'worst']

/** An event about a summarized file, without those of the later members that `other` lacks. Any other event stays as it is. */
export function withSharedSummary(event: JsonObject, other: JsonObject): JsonObject {
  const [own, theirs] = [event.data, other.data]
  if (!isObject(own) || !isObject(theirs) || !isObject(own.file)) return event
  if (typeof own.file.sha256 !== 'string' || typeof own.file.format !== 'string') return event
  const shared = Object.entries(own).filter(([name]) => !LATER_MEMBERS.includes(name) || name in theirs)
  return { ...event, data: Object.fromEntries(shared) }
}
