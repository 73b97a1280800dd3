/** One person's events as a list: who did what, when and why, and what changed. */
import { isObject, type JsonObject } from '../../../src/json.ts'
import { type Disclosure, isSealed } from '../../../src/ledger/sealed.ts'
import { disclosuresByEvent } from '../../../src/light/disclosures.ts'
import { actorsOf, actorText } from '../../history/actors.ts'
import { changeText, ENCRYPTED, jsonOf, recordIn, withDisclosed } from '../../history/audit-record.ts'
import { printable, table } from '../../platform/text.ts'

export interface Person {
  readonly id: string
  readonly pseudonyms: readonly string[]
}

export interface ListedEvent {
  readonly index: number
  /** Absent if a proof does not show the entry. */
  readonly event?: JsonObject
}

export const isAbout = ({ pseudonyms }: Person, { subject }: JsonObject): boolean =>
  pseudonyms.includes(String(subject))

const COLUMNS = ['INDEX', 'WHEN', 'WHO', 'ACTION', 'OBJECT', 'OUTCOME', 'PURPOSE']
const SHOWN_FIELDS = ['actor', 'action', 'object', 'outcome', 'purpose', 'before', 'after']

/** @param values verified against the events */
export function personText(
  person: Person,
  events: readonly ListedEvent[],
  values: readonly Disclosure[],
): string {
  const valuesIn = disclosuresByEvent(values)
  const rows = events.map(({ index, event }) => {
    if (!event) return { cells: [String(index), '(not shown)'], details: [] }
    const opened = withDisclosed(event, valuesIn(event))
    const { action = event.type, object, outcome, purpose, changes } = recordIn(opened)
    const actor = actorText(actorsOf(opened, opened.data, undefined))
    return {
      cells: [index, event.time, actor, action, object, outcome, purpose].map((cell) => String(cell ?? '-')),
      details: [...changes.map(changeText), ...otherFields(opened, person)],
    }
  })
  const [header, ...lines] = table(
    COLUMNS,
    rows.map(({ cells }) => cells),
  ).split('\n')
  const indent = ' '.repeat(header!.indexOf('WHEN') + 2)
  const below = rows.map(({ details }) => details.map((detail) => indent + printable(detail)))
  return [header, ...lines.flatMap((line, i) => [line, ...below[i]!])].join('\n')
}

/** The application's own fields, except the person's id. */
function otherFields({ data = {} }: JsonObject, { id }: Person): string[] {
  return Object.entries(isObject(data) && !isSealed(data) ? data : { data }).flatMap(([name, value]) => {
    const json = jsonOf(value, ENCRYPTED)
    return SHOWN_FIELDS.includes(name) || value === id || json === id ? [] : `${name}: ${json}`
  })
}
