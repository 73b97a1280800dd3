/**
 * Reads members of JSON that other tools wrote: what is missing or of another kind counts as absent. Texts are short, and
 * addresses have no secrets, because the ledger forgets nothing.
 */
import { isObject, type Json, type JsonObject } from '../../src/json.ts'

const TEXT_CHARS_MAX = 256
/** With its query, which is left out. */
const URL_CHARS_MAX = 8_192
/** A source may have 1,024 bytes. */
const ADDRESS_CHARS_MAX = 900
const SPLIT_PATHS_MAX = 1_024

const splitPaths = new Map<string, readonly string[]>()

/** The value at a path such as `build.scm.commit`, or `links.self.0.href` in a list. */
export function at(value: Json | undefined, path: string): Json | undefined {
  let found = value
  for (const name of namesIn(path)) {
    if (typeof found !== 'object' || found === null || !Object.hasOwn(found, name)) return undefined
    found = (found as JsonObject)[name]
  }
  return found
}

/** Dozens of paths are tried on each event, and a new string is slow to look up in an object. Users can add paths. */
function namesIn(path: string): readonly string[] {
  const known = splitPaths.get(path)
  if (known) return known
  const names = path.split('.')
  if (splitPaths.size < SPLIT_PATHS_MAX) splitPaths.set(path, names)
  return names
}

/** The objects in the list at a path. */
export function objectsAt(value: Json | undefined, path: string): readonly JsonObject[] {
  const list = at(value, path)
  return Array.isArray(list) ? list.filter(isObject) : []
}

/** The short texts in the list at a path. */
export function textsAt(value: Json | undefined, path: string): string[] {
  const list = at(value, path)
  return (Array.isArray(list) ? list : []).flatMap((text) => textAt({ text }, 'text') ?? [])
}

/** The first of these fields that has a short text or a number, as a text. */
export function textAt(value: Json | undefined, ...paths: readonly string[]): string | undefined {
  for (const path of paths) {
    const found = harmless(at(value, path))
    if (found !== undefined && typeof found !== 'boolean' && found !== '') return String(found)
  }
  return undefined
}

/** The value if it is a number, a short text, true or false. */
export function harmless(value: Json | undefined): string | number | boolean | undefined {
  if (typeof value === 'number' || typeof value === 'boolean') return value
  if (typeof value !== 'string' || value.length > TEXT_CHARS_MAX || !value.isWellFormed()) return undefined
  return /^[a-z][a-z0-9+.-]*:\/\//i.test(value) ? addressIn(value) : value
}

/** The address without a password, query and fragment, which may be secrets. Undefined if it is none. */
export function addressIn(value: Json | undefined): string | undefined {
  const url = typeof value === 'string' && value.length <= URL_CHARS_MAX ? URL.parse(value) : null
  if (!url?.host) return undefined
  const address = `${url.protocol}//${url.host}${url.pathname}`.replace(/(?<=^\w+:\/\/[^/]+)\/$/, '')
  return address.length > ADDRESS_CHARS_MAX ? undefined : address
}

/** The object without members that are undefined. */
export function known(members: Readonly<Record<string, Json | undefined>>): JsonObject {
  return Object.fromEntries(
    Object.entries(members).filter((member): member is [string, Json] => member[1] !== undefined),
  )
}

/** How often each text occurs: the `max` most frequent ones. */
export function tally(texts: Iterable<string>, max = 50): JsonObject {
  const counts = new Map<string, number>()
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1)
  const sorted = [...counts].sort(([a, m], [b, n]) => n - m || (a < b ? -1 : 1))
  return Object.fromEntries(sorted.slice(0, max))
}
