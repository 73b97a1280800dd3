/** What verified proofs say about the sealed fields of their events: values that were disclosed, and erasures. */

import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import {
  checkDisclosure,
  type Disclosure,
  type SealedField,
  sealedFields,
} from '../../../src/ledger/sealed.ts'
import { ERASURE_DECISION, readErasure } from '../../../src/ledger/vault-decisions.ts'
import { disclosuresByEvent } from '../../../src/light/disclosures.ts'
import type { Proven } from '../../../src/light/verify.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { printable } from '../../platform/text.ts'

interface ProvenPayload {
  readonly proven: Proven
  /** JSON text. */
  readonly payload: string
}

export interface ProvenField {
  readonly event: string
  readonly pointer: string
  /** JSON text. */
  readonly disclosed?: string
  readonly erased?: {
    readonly decision: string
    readonly time?: string
    readonly keyids: readonly string[]
    readonly reason: string
  }
}

/**
 * The sealed fields of each entry. Throws ProofError if a disclosure is false, and OperationError if it is of no event here.
 * @param others further entries that may decide erasures
 */
export function provenFields(
  entries: readonly ProvenPayload[],
  disclosures: readonly Disclosure[],
  others: readonly ProvenPayload[],
): ProvenField[][] {
  const events = entries.map(({ payload }) => decodeExactEvents(payload))
  const valuesIn = disclosuresByEvent(disclosures)
  const unchecked = new Set(disclosures)
  for (const event of events.flat()) {
    for (const disclosure of valuesIn(event)) {
      checkDisclosure(event, disclosure)
      unchecked.delete(disclosure)
    }
  }
  const [stray] = unchecked
  if (stray) {
    const message = `The proof lacks the event ${JSON.stringify(stray.id)}, whose value is disclosed.`
    throw new OperationError('not-found', message)
  }
  const erasures = erasuresIn([...others, ...entries])
  return events.map((ofEntry) =>
    ofEntry.flatMap((event) =>
      sealedFields(event).map((placed) => stateOf(event, placed, valuesIn(event), erasures)),
    ),
  )
}

function stateOf(
  { id }: JsonObject,
  { pointer, field }: { readonly pointer: string; readonly field: SealedField },
  disclosures: readonly Disclosure[],
  erasures: ReadonlyMap<string, ProvenField['erased']>,
): ProvenField {
  const disclosed = disclosures.find((each) => each.pointer === pointer)
  const erased = erasures.get(field.key)
  return {
    event: String(id),
    pointer,
    ...(disclosed && { disclosed: disclosed.value }),
    ...(erased && { erased }),
  }
}

/** By the id of the key. Only decisions count, which the admins have signed. */
function erasuresIn(entries: readonly ProvenPayload[]): Map<string, ProvenField['erased']> {
  const found = new Map<string, ProvenField['erased']>()
  for (const { proven, payload } of entries.filter((entry) => entry.proven.kind === 'decision')) {
    const [event] = decodeExactEvents(payload)
    if (event?.type !== ERASURE_DECISION) continue
    const { keys, reason } = readErasure(event)
    const time = proven.recorded && formatInstant(proven.recorded.time)
    const erased = { decision: proven.leafHash, keyids: proven.keyids, reason, ...(time && { time }) }
    for (const key of keys) found.set(key, erased)
  }
  return found
}

export function provenFieldLine({ pointer, disclosed, erased }: ProvenField): string {
  const place = `data${pointer.replaceAll('/', '.')}`
  const value = disclosed === undefined ? '' : ` is ${disclosed}: this value matches the encrypted field`
  if (!erased) return printable(`${place}${value || ' (its readers decrypt it with "qat privacy open")'}`)
  const { time = 'a time that is not known', keyids, reason } = erased
  const by = `the admin${keyids.length > 1 ? 's' : ''} with key ${keyids.join(', ')}`
  return printable(
    `${place}${value}${value && ';'} erased on ${time.slice(0, 10)} by ${by}, because: ${reason}`,
  )
}
