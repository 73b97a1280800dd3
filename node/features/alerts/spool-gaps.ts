/**
 * Finds events that are missing in the ledger although a submitter's spool has numbered them (src/ledger/spool-chain.ts):
 * a pure function of the entries, with bounded memory.
 */

import { isSendersFault } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import { spoolOf } from '../../../src/ledger/spool-chain.ts'
import { actorsIn } from '../../api/own-event.ts'
import type { DecodedEntry } from '../../kernel/decoded-entries.ts'
import type { Reading } from './judge.ts'

/** Past this number, the spool that was silent for longest is forgotten. A new runner often has a new spool. */
const SPOOLS_MAX = 1_000
/** Past this number, one is forgotten. */
const GAPS_MAX = 100

/** Consecutive numbers that the ledger lacks. */
interface Gap {
  readonly spool: string
  readonly from: number
  readonly to: number
  readonly sinceMs: number
  readonly source: string
  /** The entry with the event after the gap. */
  readonly entry: string
}

export interface SavedSpools {
  /** The last number of each spool. */
  readonly last: readonly (readonly [string, number])[]
  readonly gaps: readonly Gap[]
}

export class SpoolGaps {
  /** By submitter and spool, the one that was silent for longest first. */
  readonly #last: Map<string, number>
  #gaps: readonly Gap[]

  constructor({ last, gaps }: SavedSpools = { last: [], gaps: [] }) {
    this.#last = new Map(last)
    this.#gaps = gaps
  }

  save(): SavedSpools {
    return { last: [...this.#last], gaps: this.#gaps }
  }

  add({ id, recordedMs: atMs, submitter, payload }: DecodedEntry): void {
    const events = numberedEvents(payload)
    if (events.length === 0) return
    const actorAt = actorsIn(submitter, payload)
    for (const [i, event] of events.entries()) {
      const place = spoolOf(event)
      const actor = actorAt(i)
      if (place === undefined || actor === undefined) continue
      // Nobody can make gaps in the spool of somebody else.
      const spool = JSON.stringify([actor, place.spool])
      const { number } = place
      // What came before the first event that is known may be older than the habits.
      const last = this.#last.get(spool) ?? number - 1
      this.#last.delete(spool)
      this.#last.set(spool, Math.max(last, number))
      if (number <= last) this.#fill(spool, number)
      else if (number > last + 1) {
        const gap = { spool, from: last + 1, to: number - 1, sinceMs: atMs, source: String(event.source) }
        this.#gaps = [...this.#gaps, { ...gap, entry: id }]
        if (this.#gaps.length > GAPS_MAX) {
          const surplus = surplusIn(this.#gaps, (each) => each.spool)
          this.#gaps = this.#gaps.filter((each) => each !== surplus)
        }
      }
    }
    if (this.#last.size > SPOOLS_MAX) this.#last.delete(surplusIn([...this.#last.keys()], (spool) => spool))
  }

  readings(nowMs: number): Reading[] {
    return this.#gaps.map(({ spool, from, to, sinceMs, source, entry }) => {
      const [actor, id] = JSON.parse(spool) as [string, string]
      const events = from === to ? `event ${from}` : `events ${from} to ${to}`
      const text = `The ledger lacks ${events} of ${actor} from the spool ${id}, but has later ones.`
      const value = (nowMs - sinceMs) / 1_000
      return { rule: 'spool-gap', subject: source, value, text, entry, fact: entry }
    })
  }

  /** An event came late. */
  #fill(spool: string, number: number): void {
    this.#gaps = this.#gaps.flatMap((gap) => {
      if (gap.spool !== spool || number < gap.from || number > gap.to) return gap
      return [
        { ...gap, to: number - 1 },
        { ...gap, from: number + 1 },
      ].filter(({ from, to }) => from <= to)
    })
  }
}

/** The first item of the submitter that has most, so that nobody can make the node forget those of others. */
function surplusIn<T>(items: readonly T[], spoolOf: (item: T) => string): T {
  const byActor = Map.groupBy(items, (item) => (JSON.parse(spoolOf(item)) as [string])[0])
  return [...byActor.values()].reduce((most, own) => (own.length > most.length ? own : most))[0]!
}

const NUMBERED = Buffer.from('"spoolnumber"')

/** The events of an entry if one has a number. Most entries need not be parsed for that. */
function numberedEvents(read: DecodedEntry['payload']): readonly JsonObject[] {
  try {
    const payload = read()
    if (!Buffer.from(payload.buffer, payload.byteOffset, payload.length).includes(NUMBERED)) return []
    return decodeEvents(payload)
  } catch (error) {
    if (isSendersFault(error)) return []
    throw error
  }
}
