/** A version of a circuit, as its record has it. */
import type { Json, JsonObject } from '../../../src/json.ts'
import type { Recorded } from './read-record.ts'
import type { RecordData } from './schemas.ts'

export interface Version extends Omit<Recorded, 'data'> {
  readonly data: RecordData<'circuit.version'>
}

/** Undefined if the record is about something else: the events of one entry may have several subjects. */
export function versionIn(found: Recorded, circuit: string): Version | undefined {
  const { name, subject, data } = found
  return name === 'circuit.version' && subject === circuit && isVersion(data) ? { ...found, data } : undefined
}

/** Who made a version, as far as its record tells. */
export function authorOf({ data: { author }, source, submitter }: Version): string {
  return author === undefined ? `not named, signed by ${submitter}` : `${author}, says ${source}`
}

/** Anyone who may log can write other data under this type. */
function isVersion(data: JsonObject): data is RecordData<'circuit.version'> & JsonObject {
  const { sourceHash, canonicalHash, author = '', message = '', source = '', beyond = '' } = data
  if (!isHash(sourceHash) || (canonicalHash !== undefined && !isHash(canonicalHash))) return false
  return [author, message, source, beyond].every((value) => typeof value === 'string')
}

const isHash = (value: Json | undefined) => typeof value === 'string' && /^[0-9a-f]{64}$/.test(value)
