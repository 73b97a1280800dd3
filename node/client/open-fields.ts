/** Decrypts fields of events with a reader's private key. */
import type { ReaderKey } from '../../src/crypto/sealing-suite.ts'
import { isSendersFault } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { unwrapKey } from '../../src/ledger/key-record.ts'
import { type Disclosure, openField, type PlacedField } from '../../src/ledger/sealed.ts'
import { sealing } from '../crypto/sealing.ts'
import type { Target } from './rpc.ts'
import { wrappedKeys } from './wrapped-keys.ts'

export interface OpenedField {
  readonly shown?: Disclosure
  /** Why it is not shown. */
  readonly why?: string
}

const OTHER_READER = 'not encrypted for this reader.'
const NO_KEY = 'no reachable node has its key. It is lost, or the person was erased before the event arrived.'

/** One result for each field. Each key is fetched and decrypted once. */
export async function openFields(
  target: Target,
  fields: readonly (PlacedField & { readonly event: JsonObject })[],
  reader: ReaderKey,
): Promise<OpenedField[]> {
  const wrapped = await wrappedKeys(target, [...new Set(fields.map(({ field }) => field.key))])
  const keys = new Map([...wrapped].map(([id, readers]) => [id, unwrapKey(sealing, readers, reader)]))
  return fields.map((placed) => {
    const key = keys.get(placed.field.key)
    if (!key) return { why: keys.has(placed.field.key) ? OTHER_READER : NO_KEY }
    try {
      return { shown: openField(sealing, placed.event, placed, key) }
    } catch (error) {
      // A sender may have sealed nonsense in one field. The others still open.
      if (!isSendersFault(error)) throw error
      return { why: error.message }
    }
  })
}
