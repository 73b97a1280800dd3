/** What a reader discloses beside a proof: one value, or a person's salts and values (FORMATS.md section 14). */
import { toHex } from '../bytes.ts'
import { array, fields, isObject, type Json, type JsonObject } from '../json.ts'
import { hash } from '../ledger/seal.ts'
import { type Disclosure, readDisclosure } from '../ledger/sealed.ts'
import { INDEX_MAX, PROOF_SET_BYTES_MAX } from '../limits.ts'
import { QUESTIONS_MAX } from './complete-question.ts'

/** A value is escaped once more than in its event. */
export const DISCLOSURES_BYTES_MAX = 2 * PROOF_SET_BYTES_MAX

export interface Disclosures {
  /** Of a person's pseudonyms, in hex. */
  readonly salts: readonly string[]
  readonly values: readonly Disclosure[]
}

/** Verifies nothing. Throws FormatError. */
export function disclosuresIn(json: Json): Disclosures {
  if (!isObject(json) || !('salts' in json)) return { salts: [], values: [readDisclosure(json)] }
  const { salts, values } = fields(json, 'The disclosure', ['salts', 'values'])
  return {
    salts: array(salts, '"salts"', 1, QUESTIONS_MAX).map((salt) => toHex(hash(salt, 'A salt'))),
    values: array(values, '"values"', 0, INDEX_MAX).map(readDisclosure),
  }
}

/** Returns a function that finds the disclosures of an event. */
export function disclosuresByEvent(
  disclosures: readonly Disclosure[],
): (event: JsonObject) => readonly Disclosure[] {
  const nameOf = ({ source, id }: Disclosure | JsonObject): string => JSON.stringify([source, id])
  const found = new Map<string, Disclosure[]>()
  for (const each of disclosures) if (!found.get(nameOf(each))?.push(each)) found.set(nameOf(each), [each])
  return (event) => found.get(nameOf(event)) ?? []
}
