/** Parses answers of nodes. It ignores members that it does not know, because the node may be newer. */
import { fromBase64 } from '../../src/bytes.ts'
import { errorMessage, FormatError } from '../../src/errors.ts'
import { array, count, type Json, type JsonObject, object, oneOf, text } from '../../src/json.ts'
import { GROUP_RULES } from '../../src/ledger/rules.ts'
import type { BundleTexts } from '../../src/light/bundle.ts'
import { decodePolicyUpdates, type PolicyUpdate } from '../../src/light/updates.ts'
import { BLOCK_BYTES_MAX, INDEX_MAX } from '../../src/limits.ts'
import type { RpcError } from '../api/errors.ts'
import { EVENTS_PER_CALL_MAX } from '../api/limits.ts'
import type { EntryView, EventPlace, Submission } from '../api/results.ts'
import { STAGES } from '../api/stages.ts'
import { ClientError, errorOf } from './transport.ts'

const TEXT_BYTES_MAX = 4_096

/** Parses a reply with `reader`. Throws ClientError `bad-answer` if it fails. */
export function readReply<T>(reply: Json, reader: (value: Json) => T): T {
  try {
    return reader(reply)
  } catch (cause) {
    const message = `This is not a response from a Quantum Audit Trail node. ${errorMessage(cause)}`
    throw new ClientError('bad-answer', message, {}, { cause })
  }
}

export function submission(value: Json): Submission {
  const found = object(value, 'The submission')
  return {
    id: entryId(found.id),
    status: oneOf(found.status, '"status"', STAGES),
    ...optional(found, 'index', count),
    ...optional(found, 'height', count),
    ...(found.duplicate === true ? { duplicate: true } : {}),
    ...optional(found, 'event', eventPlace),
  }
}

/** From entry.submit: the submission of each of `size` events. Those of a batch share one. */
export function eventSubmissions(value: Json, size: number): Submission[] {
  const { events } = object(value, 'The submission')
  return events === undefined
    ? Array(size).fill(submission(value))
    : array(events, '"events"', size, size).map(submission)
}

/** The answers for a list of events. */
export function eventAnswers(value: Json): (Submission | RpcError)[] {
  const { events } = object(value, 'The response')
  return array(events, '"events"', 1, EVENTS_PER_CALL_MAX).map((answer) => {
    const { error } = object(answer, 'The response for an event')
    return error === undefined ? submission(answer) : errorOf(object(error, '"error"'))
  })
}

function eventPlace(value: Json | undefined, what: string): EventPlace {
  const { position, of } = object(value, what)
  return { position: count(position, '"position"'), of: count(of, '"of"') }
}

export function entryView(value: Json): EntryView {
  const found = object(value, 'The entry')
  return {
    ...submission(value),
    entry: object(found.entry, '"entry"'),
    ...optional(found, 'recorded', shortText),
    ...optional(found, 'submitter', shortText),
  }
}

export interface Page {
  readonly entries: readonly EntryView[]
  /** Cursor of the next page. */
  readonly next?: string
  /** Indexes of entries that are withheld because they are only partly in the token's scope. */
  readonly mixed?: readonly number[]
}

export function queryPage(value: Json): Page {
  const page = object(value, 'The page')
  const entries = array(page.entries, '"entries"', 0, INDEX_MAX).map(entryView)
  return {
    entries,
    ...(page.next === undefined || page.next === null ? {} : { next: shortText(page.next, '"next"') }),
    ...(page.mixed !== undefined && {
      mixed: array(page.mixed, '"mixed"', 0, INDEX_MAX).map((index) => count(index, 'An index')),
    }),
  }
}

export function bundleTexts(value: Json): BundleTexts & { readonly id: string } {
  const found = object(value, 'The proof')
  const part = (name: string) => {
    const content = found[name]
    return typeof content === 'string' ? content : text(content, `"${name}"`, TEXT_BYTES_MAX)
  }
  const records = found.records === undefined ? {} : { records: part('records') }
  return {
    id: entryId(found.id),
    entry: part('entry'),
    proof: part('proof'),
    ...records,
    policy: part('policy'),
  }
}

/** The block in the answer to `genesis.get`. It is not verified yet. */
export function genesisBytes(value: Json): Uint8Array {
  return fromBase64(text(object(value, 'The response').genesis, '"genesis"', 2 * BLOCK_BYTES_MAX))
}

/** The answer to `policy.updates`. The changes are not verified yet. */
export function policyUpdates(value: Json): PolicyUpdate[] {
  const { updates } = object(value, 'The response')
  return decodePolicyUpdates(
    fromBase64(typeof updates === 'string' ? updates : text(updates, '"updates"', 1)),
  )
}

/** The ledger's origin, from node.status. */
export function ledgerOf(value: Json): string {
  return shortText(object(value, 'The status').ledger, '"ledger"')
}

/** What a client must know to sign events. */
export interface LedgerFacts {
  readonly ledger: string
  readonly hasGroups: boolean
}

/** From access.get. Older nodes name no protocol version. */
export function ledgerFacts(value: Json): LedgerFacts {
  const { rules = 0 } = optional(object(value, 'The response'), 'rules', count)
  return { ledger: ledgerOf(value), hasGroups: rules >= GROUP_RULES }
}

/** The number of leaves, from node.status. */
export function sizeOf(value: Json): number {
  return count(object(value, 'The status').size, '"size"')
}

export function shortText(value: Json | undefined, what: string): string {
  return text(value, what, TEXT_BYTES_MAX)
}

function entryId(value: Json | undefined): string {
  const id = shortText(value, '"id"')
  if (!isEntryId(id)) throw new FormatError('bad-field', '"id" must be 64 hex digits.')
  return id
}

/** Leaf hash in lower-case hex. */
export function isEntryId(value: string): boolean {
  return /^[0-9a-f]{64}$/.test(value)
}

function optional<Name extends string, T>(
  holder: JsonObject,
  name: Name,
  reader: (value: Json | undefined, what: string) => T,
): { [key in Name]?: T } {
  const value = holder[name]
  if (value === undefined || value === null) return {}
  return { [name]: reader(value, `"${name}"`) } as { [key in Name]?: T }
}
