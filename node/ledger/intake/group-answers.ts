/** What the senders of grouped events learn. The leaves of a group are in one block, so they reach each stage together. */
import type { Entry } from '../../../src/ledger/entry.ts'
import { eventLeavesOf } from '../../../src/ledger/group.ts'
import type { EntrySubmission, Submission } from '../../api/results.ts'

/** @param distance from the event leaf to the signature leaf, which `group` is about */
export function answerForLeaf(group: Submission, id: string, distance: number): Submission {
  return group.index === undefined ? { ...group, id } : { ...group, id, index: group.index - distance }
}

/** Adds the answer for each event of a group, unless it has them as a duplicate. */
export function withEventAnswers(entry: Entry, answer: EntrySubmission): EntrySubmission {
  if (!entry.leaves || answer.events) return answer
  const events = eventLeavesOf(entry).map(({ id }, i, { length }) => answerForLeaf(answer, id, length - i))
  return { ...answer, events }
}

/** Events in several leaves are as far as the latest of these. */
export function answerForLeaves(events: readonly Submission[]): EntrySubmission {
  const placeOf = ({ index }: Submission): number => index ?? Number.POSITIVE_INFINITY
  const { event: _, ...latest } = events.reduce((a, b) => (placeOf(b) >= placeOf(a) ? b : a))
  return { ...latest, events }
}
