/** The fields of an application's audit record, as texts for people. Pure. */
import { parseExactJson, SpelledNumber } from '../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../src/json.ts'
import { type Disclosure, isSealed } from '../../src/ledger/sealed.ts'
import { ENTRY_BYTES_MAX } from '../../src/limits.ts'
import { at } from '../capture/members.ts'

export const ENCRYPTED = 'encrypted'

/** All texts come from the submitter, and have any length. */
export interface ShownRecord {
  readonly action: string | undefined
  readonly object: string | undefined
  readonly outcome: string | undefined
  readonly purpose: string | undefined
  readonly recipient: string | undefined
  readonly changes: readonly Change[]
}

/** The values are JSON, so that an empty text, a missing value and an encrypted one differ. */
export interface Change {
  /** Empty if `before` and `after` are compared as a whole. */
  readonly field: string
  readonly before: string | undefined
  readonly after: string | undefined
}

/** @param hidden stands for an encrypted value */
export function recordIn(event: { readonly data?: unknown }, hidden = ENCRYPTED): ShownRecord {
  const data = event.data as Json | undefined
  const textOf = (name: string): string | undefined => {
    const value = at(data, name) ?? undefined
    return typeof value === 'string' ? value || undefined : jsonOf(value, hidden)
  }
  return {
    action: textOf('action'),
    object: textOf('object'),
    outcome: textOf('outcome'),
    purpose: textOf('purpose'),
    recipient: textOf('recipient'),
    changes: changesOf(at(data, 'before') ?? undefined, at(data, 'after') ?? undefined, hidden),
  }
}

function changesOf(
  before: Json | undefined,
  after: Json | undefined,
  hidden: string,
  path: readonly string[] = [],
): Change[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return []
  const [old, fresh] = [before, after].map((side = {}) =>
    hasFields(side) ? new Map(Object.entries(side)) : undefined,
  )
  if (!old || !fresh || old.size + fresh.size === 0)
    return [{ field: path.join('.'), before: jsonOf(before, hidden), after: jsonOf(after, hidden) }]
  const names = [...new Set([...old.keys(), ...fresh.keys()])]
  return names.flatMap((name) => changesOf(old.get(name), fresh.get(name), hidden, [...path, name]))
}

function hasFields(value: Json): value is JsonObject {
  return isObject(value) && !(value instanceof SpelledNumber) && !isSealed(value)
}

export function jsonOf(value: Json | undefined, hidden = ENCRYPTED): string | undefined {
  if (isSealed(value)) return hidden
  return JSON.stringify(value, (_, inner: Json) => (isSealed(inner) ? hidden : inner))
}

/** Such as `dose: 5 → 10`. */
export function changeText({ field, before = 'none', after = 'none' }: Change): string {
  return `${field && `${field}: `}${before} → ${after}`
}

/** The event with values in place of its encrypted fields. The caller has checked that they are this event's. */
export function withDisclosed<Event extends { readonly data?: unknown }>(
  event: Event,
  disclosures: readonly Pick<Disclosure, 'pointer' | 'value'>[],
): Event {
  const open = (value: Json, pointer: string): Json => {
    if (isSealed(value)) {
      const found = disclosures.find((each) => each.pointer === pointer)
      return found ? parseExactJson(found.value, ENTRY_BYTES_MAX) : value
    }
    if (Array.isArray(value)) return value.map((item, i) => open(item, `${pointer}/${i}`))
    if (!hasFields(value)) return value
    const step = (name: string) => name.replaceAll('~', '~0').replaceAll('/', '~1')
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [name, open(item!, `${pointer}/${step(name)}`)]),
    )
  }
  return disclosures.length === 0 ? event : { ...event, data: open(event.data as Json, '') }
}
