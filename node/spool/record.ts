/**
 * The files of a spool. Each has a line about the file, a line with its content, and the SHA-256 of both, so that a torn
 * or changed file is noticed. Its name is the number of its first event.
 */

import { fromBase64, fromUtf8, toHex, utf8 } from '../../src/bytes.ts'
import { FormatError } from '../../src/errors.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import {
  array,
  count,
  fields,
  type Json,
  type JsonObject,
  object,
  oneOf,
  parseJson,
  text,
} from '../../src/json.ts'
import { decodeExactEvents, splitEvents } from '../../src/ledger/entry-events.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import type { Link } from '../../src/ledger/spool-chain.ts'
import { BATCH_EVENTS_MAX, GROUP_EVENTS_MAX } from '../../src/limits.ts'
import { sha256 } from '../crypto/openssl.ts'

/** As `entry.submit` takes it: an entry, or the signature leaf of a group with its event leaves. */
export type Submittable = { readonly entry: JsonObject; readonly events?: readonly JsonObject[] }

/**
 * What waits for the ledger, as the node's methods take it: signed entries or groups, or events to be signed when they are
 * sent. `keys` are the records of its sealed fields' keys, which the vault gets first.
 */
export type Waiting = ({ readonly signed: readonly Submittable[] } | { readonly events: Json }) & {
  readonly keys?: readonly Json[]
}

/** Why the ledger refused what was in the file. */
export interface Refusal {
  readonly code: string
  readonly message: string
}

/** For a file that cannot be read any more. */
export const DAMAGED: Refusal = { code: 'damaged', message: 'The file is corrupt.' }

export interface SpoolRecord {
  /** The last event of the file. The next file continues from here. */
  readonly last: Link
  /** When the file was written, in ms since 1970. */
  readonly time: number
  /** Absent once the ledger has it. */
  readonly waiting?: Waiting
  readonly refusal?: Refusal
  /** With a refusal: the positions of the events that the ledger has all the same, from 0. */
  readonly recorded?: readonly number[]
}

/** As much as a node takes in one request. Encrypted fields, or a signature for each event, multiply the size of events. */
export const RECORD_BYTES_MAX = 4_194_304

export function encodeRecord({ last, time, waiting, refusal, recorded }: SpoolRecord): Uint8Array {
  const [kind, json] = waiting ? storedAs(waiting) : []
  const keys = waiting?.keys
  const about = JSON.stringify({
    ...last,
    time,
    ...(kind && { kind }),
    ...(keys && { keys }),
    ...(refusal && { refusal }),
    ...(recorded?.length && { recorded }),
  })
  // On a line of its own, so that it is not nested deeper than a node accepts.
  const content = waiting ? JSON.stringify(json) : ''
  const lines = `${about}\n${content}\n`
  return utf8(`${lines}${toHex(sha256(utf8(lines)))}\n`)
}

/** Throws FormatError if a part of the file is missing or changed. */
export function decodeRecord(bytes: Uint8Array): SpoolRecord {
  const [about = '', content = '', sum, end, ...more] = fromUtf8(bytes).split('\n')
  if (sum !== toHex(sha256(utf8(`${about}\n${content}\n`))) || end !== '' || more.length > 0)
    throw new FormatError('truncated', 'The file is corrupt: its SHA-256 does not match.')
  const { number, hash, time, kind, keys, refusal, recorded } = object(
    parseJson(about, RECORD_BYTES_MAX),
    'The record',
  )
  return {
    last: {
      number: count(number, '"number"'),
      ...(hash !== undefined && { hash: text(hash, '"hash"', 64) }),
    },
    time: count(time, '"time"'),
    ...(kind !== undefined && {
      waiting: {
        ...waitingOf(oneOf(kind, '"kind"', KINDS), parseExactJson(content, RECORD_BYTES_MAX)),
        ...(keys !== undefined && { keys: array(keys, '"keys"', 1, RECORD_BYTES_MAX) }),
      },
    }),
    ...(refusal !== undefined && { refusal: refusalOf(refusal) }),
    ...(recorded !== undefined && {
      recorded: array(recorded, '"recorded"', 1, BATCH_EVENTS_MAX).map((each) => count(each, 'A position')),
    }),
  }
}

const KINDS = ['entry', 'events', 'signed'] as const
type Kind = (typeof KINDS)[number]

/** One entry has a kind of its own, which earlier releases can read. */
function storedAs(waiting: Waiting): [Kind, unknown] {
  if ('events' in waiting) return ['events', waiting.events]
  const { signed } = waiting
  return signed.length > 1 || signed[0]!.events ? ['signed', signed] : ['entry', signed[0]!.entry]
}

function waitingOf(kind: Kind, content: Json): Waiting {
  if (kind === 'events') return { events: content }
  const signed = kind === 'entry' ? [{ entry: content }] : array(content, 'The content', 1, BATCH_EVENTS_MAX)
  return { signed: signed.map(submittableOf) }
}

function submittableOf(value: Json): Submittable {
  const { entry, events } = fields(value, 'What is signed', ['entry'], ['events'])
  const leaves = events !== undefined && array(events, '"events"', 2, GROUP_EVENTS_MAX)
  return {
    entry: object(entry, 'The entry'),
    ...(leaves && { events: leaves.map((leaf) => object(leaf, 'An event leaf')) }),
  }
}

function refusalOf(value: Json): Refusal {
  const { code, message } = object(value, '"refusal"')
  return { code: text(code, '"code"', 64), message: text(message, '"message"', 8_192) }
}

/** The events in what waits. A statement has none. */
export function eventsIn(waiting: Waiting): JsonObject[] {
  if ('events' in waiting) return splitEvents(waiting.events)
  return waiting.signed
    .flatMap(({ entry, events }) => events ?? [entry])
    .flatMap(({ payloadType, payload }) =>
      payloadType === PAYLOAD_TYPES.inToto ? [] : decodeExactEvents(fromBase64(String(payload))),
    )
}

export function isBatch({ entry }: Submittable): boolean {
  return entry.payloadType === PAYLOAD_TYPES.batch
}
