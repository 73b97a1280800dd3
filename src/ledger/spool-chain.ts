/**
 * The chain of a spool: each event that leaves it has the spool's id, its own number, and the hash of the event before
 * it. So the ledger shows which events of a spool are missing, even if the spool is gone (src/FORMATS.md section 4).
 */
import { toHex, utf8 } from '../bytes.ts'
import { sha256 } from '../crypto/hash.ts'
import { exactCanonicalJson } from '../exact-json.ts'
import type { JsonObject } from '../json.ts'
import { checkFilledByClient, filledIn, fillIn, withoutFilled } from './filled-in.ts'

/** The last event of a chain. The number of the first event is 1. */
export interface Link {
  readonly number: number
  /** Hash of the event; absent before the first one. */
  readonly hash?: string
}

/** Anybody who may log events can log one of this spool with a number as high as they like. */
const MISSING_MAX = 100_000

/** Filled in after an event has left its spool, or only known then. */
const LATER = ['ledger', 'authtype', 'authid', 'authclaims']

const SALT_BYTES = 16

/**
 * Gives the events their places behind `last`, and a time if they have none. Throws FormatError bad-event.
 * @param random salts each event, so that the next one confirms no guess of it. Nodes may not know salts before protocol version 3.
 */
export function chainEvents(
  events: readonly JsonObject[],
  spool: string,
  last: Link,
  time: string,
  random?: (length: number) => Uint8Array,
): { readonly events: JsonObject[]; readonly last: Link } {
  let link = last
  const chained = events.map((event) => {
    checkFilledByClient(event)
    const place = { spool, spoolnumber: link.number + 1, ...(link.hash && { spoolprevious: link.hash }) }
    const salt = random && { spoolsalt: toHex(random(SALT_BYTES)) }
    const complete = fillIn(event, { time, ...place, ...salt })
    link = { number: link.number + 1, hash: chainHash(complete) }
    return complete
  })
  return { events: chained, last: link }
}

/** Hash of an event in a chain, in hex. `event` keeps the spelling of numbers (`parseExactJson`). */
export function chainHash(event: JsonObject): string {
  return toHex(sha256(utf8(exactCanonicalJson(withoutFilled(event, LATER)))))
}

/** The spool of a recorded event, and its number there; undefined if it comes from no spool. */
export function spoolOf(event: JsonObject): { readonly spool: string; readonly number: number } | undefined {
  const { spool, spoolnumber: number } = event
  const isThere = filledIn(event).includes('spool') && typeof spool === 'string' && typeof number === 'number'
  return isThere ? { spool, number } : undefined
}

/** The place of a recorded event in the chain of its spool; undefined if it comes from no spool. */
export function placeOf(
  event: JsonObject,
): (Link & { readonly spool: string; readonly previous?: string }) | undefined {
  const found = spoolOf(event)
  const { spoolprevious: previous } = event
  return found && { ...found, hash: chainHash(event), ...(typeof previous === 'string' && { previous }) }
}

export type Place = NonNullable<ReturnType<typeof placeOf>>

/**
 * The places that belong to the spool. Everybody who reads the ledger can name the spool of somebody else. So an event
 * counts only if it has a submitter of the spool, or if an event that counts names its hash: `qat agent spool flush` may send
 * a part of a spool with another key or token.
 * @param places of all events that name the spool, in the order of the ledger. Nobody else knew its id before the first.
 * @param known hashes of events that the spool itself still remembers
 */
export function ownPlaces<T extends Place & { readonly submitter: string }>(
  places: readonly T[],
  known: Iterable<string> = [],
): T[] {
  const submitters = new Set(places.slice(0, 1).map(({ submitter }) => submitter))
  const hashes = new Set(known)
  // The newest first, since each event names the one before it.
  const newestFirst = places.toSorted((a, b) => b.number - a.number)
  for (let own: T[] = []; ; ) {
    const found = newestFirst.filter(({ submitter, hash, previous }) => {
      if (!submitters.has(submitter) && !hashes.has(hash!)) return false
      submitters.add(submitter)
      if (previous !== undefined) hashes.add(previous)
      return true
    })
    if (found.length === own.length) return found
    own = found
  }
}

export interface ChainReport {
  /** Numbers up to the last one that the ledger does not have, in ascending order. Of very many, only the first ones. */
  readonly missing: readonly number[]
  /** Numbers of events that do not name the event before them, although the ledger has it. */
  readonly broken: readonly number[]
}

/**
 * Compares the recorded events of one spool with its numbers.
 * @param last number of the last event that the spool has made; by default the last recorded one
 */
export function checkChain(places: readonly Place[], last = 0): ChainReport {
  const hashes = new Map<number, string | undefined>()
  const broken = new Set<number>()
  for (const { number, hash } of places) {
    // Two events with one number.
    if (hashes.has(number) && hashes.get(number) !== hash) broken.add(number)
    hashes.set(number, hash)
  }
  for (const { number, previous } of places) {
    // A node that encrypts fields removes the hash, which may be that of clear text.
    if (previous === undefined) continue
    if (hashes.has(number - 1) && hashes.get(number - 1) !== previous) broken.add(number)
  }
  const missing: number[] = []
  const end = places.reduce((most, { number }) => Math.max(most, number), last)
  for (let number = 1; number <= end && missing.length < MISSING_MAX; number++)
    if (!hashes.has(number)) missing.push(number)
  return { missing, broken: [...broken].sort((a, b) => a - b) }
}
