/**
 * Makes an event of any JSON record, for logs, webhooks, streams and outbox tables. Only the mapped fields are recorded. No
 * message quotes a record, because messages reach the node's log and the ledger.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { type Static, Type } from 'typebox'
import { errorMessage, FormatError } from '../../../src/errors.ts'
import { type Json, type JsonObject, UNPRINTABLE } from '../../../src/json.ts'
import { actionOf, RECORD_ACTIONS } from '../../capture/record-actions.ts'
import { schemaFault } from '../../platform/check-schema.ts'
import { inFile } from '../../platform/files.ts'
import { editedText } from '../../platform/json-fault.ts'
import { parseTime } from '../../platform/times.ts'
import { parseYaml } from '../../platform/yaml-text.ts'
import { type MappedValue, readMappedValue } from './mapped-value.ts'
import { normalized, type RecordPath, readPath, scalarText } from './record-path.ts'

const ATTRIBUTES = ['id', 'type', 'subject', 'time']
const TEXTS = [...ATTRIBUTES, 'actor', 'action', 'object', 'outcome', 'purpose', 'recipient']
export const FIELDS = [...TEXTS, 'before', 'after']
/** Every record should have these, if the mapping names them. */
const EXPECTED = [...ATTRIBUTES, 'actor']
/** An event without an outcome counts as a success. */
const UNKNOWN = 'unknown'
/** The collector writes these members of `data`. */
const RESERVED = ['sha256', 'rawRecord', '__proto__']
/** Leaves room for the suffix that an id gets after a conflict. */
const ATTRIBUTE_BYTES_MAX = 900

const MappingConfig = Type.Object(
  {
    ...Object.fromEntries(FIELDS.map((name) => [name, Type.Optional(Type.Unknown())])),
    data: Type.Optional(Type.Record(Type.String(), Type.Unknown(), { maxProperties: 64 })),
    records: Type.Optional(Type.String()),
  },
  { additionalProperties: false },
)

/** `loadMapping` checks the fields, with better messages than a schema of their alternative forms would give. */
export const MappingSetting = Type.Union([Type.String({ minLength: 1 }), Type.Object({})], {
  description:
    'The paths of id, type, subject, time, actor, outcome and other fields in a JSON record, or a YAML file with them, relative to the data directory',
})

export interface Mapping {
  /** To notice a change. */
  readonly written: Json
  /** By name, those of `data` first. */
  readonly fields: ReadonlyMap<string, MappedValue>
  /** Where a delivery has its list of records. */
  readonly records?: RecordPath
}

export interface MappedRecord {
  readonly event: JsonObject
  /** Why fields are left out. The event's attribute `unmapped` lists them. */
  readonly fault?: FormatError
}

/** Throws FormatError, or OperationError for a file. Both name the field. */
export function loadMapping(dir: string, setting: Static<typeof MappingSetting>): Mapping {
  if (typeof setting !== 'string') return readMapping(setting as Json)
  const path = resolve(dir, setting)
  return inFile(path, () => readMapping(parseYaml(editedText(readFileSync(path))).value))
}

/** Throws FormatError. */
export function readMapping(config: Json): Mapping {
  const fault = schemaFault(MappingConfig, config, ['mapping'])
  if (fault) throw unfit(`${fault.why} Fields of your own belong in "mapping.data", each as "name: path".`)
  const { data = {}, records, ...named } = config as JsonObject
  if (named.type === undefined && named.action === undefined)
    throw new FormatError('missing-field', '"mapping" needs "type" or "action".')
  const fields = new Map<string, MappedValue>()
  for (const [name, setting] of Object.entries(data as JsonObject)) {
    if (FIELDS.includes(name) || RESERVED.includes(name) || name.includes('.')) {
      const advice = FIELDS.includes(name) ? `Use "mapping.${name}", or` : 'Choose'
      throw new FormatError('bad-field', `"mapping.data" cannot have "${name}". ${advice} another name.`)
    }
    fields.set(name, readMappedValue(setting, ['mapping', 'data', name], [...fields.keys()]))
  }
  const own = [...fields.keys()]
  for (const name of FIELDS.filter((each) => each in named))
    fields.set(name, readMappedValue(named[name]!, ['mapping', name], own))
  return { written: config, fields, ...(typeof records === 'string' && { records: readPath(records) }) }
}

/**
 * Pure. A field that does not fit is left out, so that the rest is still on record. But without a type, nobody can tell which
 * rule would encrypt the event, so that throws FormatError.
 * @param fallbackId for a record without an id
 */
export function eventOfRecord(
  record: JsonObject,
  { fields }: Mapping,
  source: string,
  fallbackId: string,
): MappedRecord {
  const found: JsonObject = {}
  const faults = new Map<string, string>()
  for (const [name, { from, read }] of fields) {
    try {
      const value = fieldOf(name, read(record, found))
      if (value !== undefined) found[name] = value
    } catch (error) {
      if (!(error instanceof FormatError)) throw error
      if (name === 'outcome') found[name] = UNKNOWN
      faults.set(name, `"${name}" cannot be taken from ${from}. ${errorMessage(error)}`)
    }
  }
  const { id = fallbackId, type: given, subject = source, time, ...data } = found
  const action = actionOf(String(data.action))
  const type = fields.has('type') ? given : action && `data.${RECORD_ACTIONS[action]}`
  if (type === undefined) {
    const actions = `Without "type", "action" must be one of ${Object.keys(RECORD_ACTIONS).join(', ')}. Check its path, or translate it with "values".`
    throw new FormatError('missing-field', faults.get('type') ?? faults.get('action') ?? actions)
  }
  const event = {
    ...{ specversion: '1.0', id, source, type, subject },
    ...(time !== undefined && { time }),
    datacontenttype: 'application/json',
    ...(faults.size > 0 && { unmapped: [...faults.keys()].join(' ') }),
    data,
  }
  return { event, ...(faults.size > 0 && { fault: unfit([...faults.values()].join(' ')) }) }
}

const unfit = (why: string): FormatError => new FormatError('bad-field', why)

function fieldOf(name: string, values: ReturnType<MappedValue['read']>): Json | undefined {
  if (values === 'unlisted') throw unfit('"values" does not list the value there.')
  if (values === 'omitted' && name !== 'type') return undefined
  if (values === 'omitted' || values.length === 0) {
    if (name === 'outcome') return UNKNOWN
    if (!EXPECTED.includes(name)) return undefined
    const hint = name === 'type' ? ' Write a constant as { text: … }.' : ''
    throw unfit(`The record has no value there.${hint}`)
  }
  if (!TEXTS.includes(name)) {
    const distinct = [...new Set(FIELDS.includes(name) ? values : values.map(normalized))]
    return distinct.length === 1 ? distinct[0] : distinct
  }
  const text = scalarText(values[0]!)
  if (text === undefined)
    throw unfit('The record has an object or a list there. Give the path of a text in it.')
  if (name === 'time') return timeIn(text)
  if (name === 'action') return actionOf(text) ?? text
  if (name === 'outcome') return text.toLowerCase()
  if (ATTRIBUTES.includes(name) && (UNPRINTABLE.test(text) || Buffer.byteLength(text) > ATTRIBUTE_BYTES_MAX))
    throw unfit(`The value has a control character, or more than ${ATTRIBUTE_BYTES_MAX} bytes.`)
  if (name === 'type' && text.startsWith('dev.quantum-audit-trail.'))
    throw unfit("The type is reserved for the ledger's own events.")
  return text
}

/** The number of digits tells seconds since 1970 from milliseconds, microseconds and nanoseconds. */
function timeIn(text: string): string {
  const [, seconds, fraction = '', rest = ''] = /^(\d{10})((?:\d{3}){0,3})(?:\.(\d+))?$/.exec(text) ?? []
  if (seconds !== undefined)
    return new Date(Number(seconds + (fraction + rest).padEnd(3, '0').slice(0, 3))).toISOString()
  let time: ReturnType<typeof parseTime> | undefined
  try {
    time = parseTime(text.replace(/GMT$/, 'UTC'), 0)
  } catch {
    // Its message offers forms that only options take.
  }
  if (time?.kind !== 'instant')
    throw unfit('Expected a Unix time, or a date and time with the year first and UTC or a numeric offset.')
  if (time.lacksZone) throw unfit('The time has no zone. Add one with a template, such as "{time} UTC".')
  return time.start
}
