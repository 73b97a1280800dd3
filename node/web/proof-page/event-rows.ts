/** The events that a proof set claims, as rows that people can read and search. No entry is verified here. */

import { fromUtf8, toHex } from '../../../src/bytes.ts'
import { ProofError } from '../../../src/errors.ts'
import { type JsonObject, parseJson } from '../../../src/json.ts'
import { indentJson } from '../../../src/json-text.ts'
import { readClaims } from '../../../src/ledger/event.ts'
import { PAYLOAD_TYPES, WITH_EVENTS } from '../../../src/ledger/payload-types.ts'
import { checkDisclosure, sealedFields } from '../../../src/ledger/sealed.ts'
import { answersIn, type Question } from '../../../src/light/complete-question.ts'
import { type Disclosures, disclosuresByEvent } from '../../../src/light/disclosures.ts'
import type { ClaimedEntry } from '../../../src/light/proof-set.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import type { AuditEvent } from '../../client/reader-types.ts'
import { recordsAmong } from '../../features/quantum/read-record.ts'
import { about } from '../../features/quantum/time-line.ts'
import { type Activity, activitiesIn } from '../../history/activity/activity.ts'
import { actorText } from '../../history/actors.ts'
import { changeText, recordIn, type ShownRecord, withDisclosed } from '../../history/audit-record.ts'
import { DECLARATIONS } from '../../sources/declarations.ts'

export interface EventRow {
  /** Of its entry in the ledger. */
  readonly index: number
  /** Within its entry. */
  readonly position: number
  readonly recordedMs: number | undefined
  readonly sentence: string
  readonly type: string
  readonly subject?: string
  readonly source?: string
  readonly eventId?: string | undefined
  readonly time?: string | undefined
  readonly actor?: string
  readonly record?: ShownRecord
  readonly outcome?: string | undefined
  readonly phase?: string | undefined
  /** Only if it is not the submitter. */
  readonly reporter?: string | undefined
  readonly submitter?: string | undefined
}

/** What is only worked out for the rows that are shown. */
export interface EntryFacts {
  readonly id: string
  /** The disclosed values that the fields of a record do not show, by their path. */
  readonly disclosed: readonly (readonly [string, string])[]
  /** The payload, indented. Numbers keep all their digits. */
  readonly signed?: string
}

/** How many encrypted values the events have, and how many of them a disclosure shows. */
export interface Encrypted {
  readonly values: number
  readonly disclosed: number
  /** Of a person's pseudonyms, as the disclosure claims. */
  readonly salts: readonly string[]
}

type Open = (event: AuditEvent) => AuditEvent

export class EventRows {
  readonly encrypted: Encrypted | undefined
  readonly #valuesOf: ReturnType<typeof disclosuresByEvent>
  readonly #entries: ReadonlyMap<number, ClaimedEntry>
  readonly #rows: readonly EventRow[]
  readonly #ids = new Map<number, string>()
  /** For each row, in lower case. Made at the first search. */
  #texts: readonly string[] | undefined
  #last: { readonly search: string; readonly found: readonly EventRow[] }

  /**
   * Throws FormatError, or ProofError if a disclosed value is not that of one of these events.
   * @param questions of a proof of completeness: only their answers are listed
   */
  constructor(
    entries: readonly ClaimedEntry[],
    questions?: readonly Question[],
    { salts, values }: Disclosures = { salts: [], values: [] },
  ) {
    this.#valuesOf = disclosuresByEvent(values)
    const unused = new Set(values)
    const counts = { values: 0, disclosed: 0 }
    const open: Open = (event) => {
      const own = this.#valuesOf(event as JsonObject)
      for (const each of own) {
        checkDisclosure(event as JsonObject, each)
        unused.delete(each)
      }
      counts.values += sealedFields(event as JsonObject).length
      counts.disclosed += new Set(own.map(({ pointer }) => pointer)).size
      return withDisclosed(event, own)
    }
    this.#entries = new Map(entries.map((entry) => [entry.index, entry]))
    this.#rows = entries.flatMap((entry) =>
      questions ? answerRows(entry, questions, open) : rowsOf(entry, open),
    )
    if (unused.size > 0)
      throw new ProofError('bad-commitment', 'It discloses events that are not in this proof.')
    this.encrypted = counts.values > 0 ? { ...counts, salts } : undefined
    this.#last = { search: '', found: this.#rows }
  }

  /** The rows that contain all words of `search`, in any letter case. `index:7` alone finds the events of that entry. */
  search(search: string): readonly EventRow[] {
    if (search === this.#last.search) return this.#last.found
    const index = /^index:(\d+)$/.exec(search.trim())?.[1]
    const found =
      index === undefined ? this.#withWords(search) : this.#rows.filter((row) => row.index === Number(index))
    this.#last = { search, found }
    return found
  }

  factsOf({ index, source = '', eventId = '', record }: EventRow, withPayload: boolean): EntryFacts {
    const { envelope } = this.#entries.get(index)!
    const disclosed = this.#valuesOf({ source, id: eventId })
      .filter(
        ({ pointer }) => !record || !/^\/(?:before|after|object|purpose|recipient)(?:\/|$)/.test(pointer),
      )
      .map(({ pointer, value }) => [`data${pointer.replaceAll('/', '.')}`, value] as const)
    return {
      id: this.#idOf(index),
      disclosed,
      ...(withPayload && { signed: indentJson(fromUtf8(envelope.payload)) }),
    }
  }

  #withWords(search: string): EventRow[] {
    const words = search.toLowerCase().split(/\s+/).filter(Boolean)
    this.#texts ??= this.#rows.map((row) => this.#textOf(row))
    return this.#rows.filter((_, i) => words.every((word) => this.#texts![i]!.includes(word)))
  }

  #idOf(index: number): string {
    if (!this.#ids.has(index)) this.#ids.set(index, toHex(leafHash(this.#entries.get(index)!.bytes)))
    return this.#ids.get(index)!
  }

  #textOf({ index, position: _, recordedMs, record, ...texts }: EventRow): string {
    const recorded = recordedMs === undefined ? '' : new Date(recordedMs).toISOString()
    const ofRecord = [record?.outcome, ...(record?.changes.map(changeText) ?? [])]
    return [recorded, this.#idOf(index), ...Object.values(texts), ...ofRecord].join('\n').toLowerCase()
  }
}

/** Leaves out the epoch leaf, and the events that only share a batch with an answer. */
function answerRows(entry: ClaimedEntry, questions: readonly Question[], open: Open): EventRow[] {
  const { payloadType, payload } = entry.envelope
  if (payloadType === PAYLOAD_TYPES.epoch) return []
  if (payloadType !== PAYLOAD_TYPES.batch) return rowsOf(entry, open)
  const claims = readClaims(payloadType, payload)
  const answers = new Set(answersIn({ payloadType, claims, submitter: entry.submitter?.name }, questions))
  return rowsOf(entry, open).filter(({ position }) => answers.has(claims[position]!))
}

function rowsOf({ index, envelope, recordedMs, submitter }: ClaimedEntry, open: Open): EventRow[] {
  const { payloadType } = envelope
  if (!WITH_EVENTS.includes(payloadType) && payloadType !== PAYLOAD_TYPES.change) {
    // `factsOf` shows the payload before it is verified, and needs valid JSON.
    parseJson(envelope.payload, ENTRY_BYTES_MAX)
    const sentence =
      payloadType === PAYLOAD_TYPES.group
        ? 'The signature of a group of events'
        : 'A record of the ledger itself'
    return [{ index, position: 0, recordedMs, sentence, type: payloadType }]
  }
  return activitiesIn(envelope, submitter?.name ?? '', DECLARATIONS, open).map((activity, position) => {
    const { event, isRecord, outcome, phase, reporter } = activity
    const { type, subject, source, time } = event
    return {
      ...{ index, position, recordedMs, type, subject, source, outcome, phase },
      eventId: event.id,
      actor: actorText(activity),
      ...(isRecord && { record: recordIn(event) }),
      sentence: sentenceOf(activity),
      time: typeof time === 'string' ? time : undefined,
      reporter: reporter === submitter?.name ? undefined : reporter,
      submitter: submitter && `${submitter.name} of team ${submitter.team}`,
    }
  })
}

function sentenceOf({ event, sentence }: Activity): string {
  const [record] = recordsAmong([event], { id: '' })
  if (!record) return sentence
  const name = record.name === 'circuit.version' ? `${record.name} of ${record.subject}` : record.name
  return `${name}: ${about(record)}`
}
