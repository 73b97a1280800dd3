/** The events that neither a declaration nor a group of the control map accounts for. A gap may be due to them. */
import { itemsOf } from '../../../history/groups.ts'
import type { Period } from '../../../history/read-period.ts'
import { potentialOf } from '../../../sources/declared-types.ts'
import type { ControlMap } from '../controls/control-map.ts'

export interface Unclassified {
  readonly type: string
  readonly events: number
}

export const HOW_TO_DECLARE =
  'To count such events, write the controls to a file ("qat report controls FRAMEWORK > controls.json"), add their type to a ' +
  'group under "events", as in "deployment": {"kinds": ["deployment"], "types": ["acme.rollout"]}, and pass the file with --controls.'

/** The most frequent type first. */
export function unclassifiedIn(
  { events, unread = new Map(), fromMs, toMs }: Period,
  { groups }: ControlMap,
): Unclassified[] {
  const own = [...groups.values()].filter(({ types }) => types !== undefined)
  const left = events.filter(
    (event) =>
      (event.evidence === undefined || (event.report && event.evidence[0]?.isOnlyAgainst)) &&
      event.recordedMs >= fromMs &&
      event.recordedMs < toMs &&
      own.every((group) => itemsOf(event, group).length === 0),
  )
  // No group lists the type of an unread event, and it describes no file.
  const counts = new Map([...unread].filter(([type]) => !potentialOf({ source: '', type }).isDeclared))
  for (const { type } of left) counts.set(type, (counts.get(type) ?? 0) + 1)
  return [...counts]
    .sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))
    .map(([type, count]) => ({ type, events: count }))
}
