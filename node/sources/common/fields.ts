/**
 * Takes the permitted fields out of a sender's JSON. Connectors name what they take, so logs, variables, messages and
 * what a sender adds later stay outside of the ledger, which forgets nothing.
 */
import { FormatError } from '../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { isTimestamp } from '../../../src/ledger/timestamp.ts'
import { at, harmless, objectsAt, textAt } from '../../capture/members.ts'

/** Parsed, `{}` takes twenty times its bytes. Real bodies have far fewer. */
const CONTAINERS_MAX = 1_000_000

/** Throws FormatError `too-large` if parsing the body could take too much memory. */
export function checkContainers(body: Uint8Array): void {
  if (body.length <= CONTAINERS_MAX) return
  let count = 0
  for (const bracket of [0x5b, 0x7b]) {
    for (let i = body.indexOf(bracket); i >= 0; i = body.indexOf(bracket, i + 1)) {
      if (++count > CONTAINERS_MAX)
        throw new FormatError('too-large', `The body has more than ${CONTAINERS_MAX} objects and arrays.`)
    }
  }
}

/** Reads a body that must be a JSON object. Only fields are taken from it, so the rules are those of JavaScript. */
export function readObject(body: Uint8Array, parse: (text: string) => unknown = JSON.parse): JsonObject {
  checkContainers(body)
  let value: unknown
  try {
    value = parse(new TextDecoder().decode(body))
  } catch (cause) {
    throw new FormatError('json-syntax', 'The body is not valid JSON.', {}, { cause })
  }
  if (isObject(value)) return value as JsonObject
  throw new FormatError('bad-field', 'The body must be a JSON object.')
}

/** Like `textAt`, for a field without which the message is not what the connector takes it for. Throws FormatError. */
export function requiredAt(value: Json | undefined, path: string): string {
  const text = textAt(value, path)
  if (text !== undefined) return text
  throw new FormatError('missing-field', `The message lacks "${path}".`, { name: path })
}

/** The first of these fields if it is one word, for the type of an event: `build.finished`, `pr:merged`. */
export function wordAt(value: Json | undefined, ...paths: readonly string[]): string | undefined {
  return /^[\w.:-]{1,128}$/.exec(textAt(value, ...paths) ?? '')?.[0]
}

/** An address as the start of a subject, such as git.example/acme/web. */
export function withoutScheme(address: string): string {
  return address.replace(/^\w+:\/\//, '')
}

/**
 * Copies the named fields if they are numbers, short texts, true or false. `fields` has the names of the members by
 * the path of their object; the path of the body itself is empty.
 */
export function pick(body: JsonObject, fields: Readonly<Record<string, readonly string[]>>): JsonObject {
  const picked: JsonObject = {}
  for (const [path, names] of Object.entries(fields)) {
    const from = path === '' ? body : at(body, path)
    if (!isObject(from)) continue
    const found = names.flatMap((name): [string, Json][] => {
      const value = Object.hasOwn(from, name) ? harmless(from[name]) : undefined
      return value === undefined ? [] : [[name, value]]
    })
    if (found.length > 0)
      Object.assign(path === '' ? picked : placeIn(picked, path), Object.fromEntries(found))
  }
  return picked
}

/** Like `pick`, for paths such as `build.number`. */
export function pickPaths(body: JsonObject, paths: readonly string[]): JsonObject {
  const fields: Record<string, string[]> = {}
  for (const path of paths) {
    const end = path.lastIndexOf('.')
    const place = path.slice(0, Math.max(end, 0))
    fields[place] = [...(fields[place] ?? []), path.slice(end + 1)]
  }
  return pick(body, fields)
}

function placeIn(picked: JsonObject, path: string): JsonObject {
  let place = picked
  for (const name of path.split('.')) {
    place[name] ??= {}
    place = place[name] as JsonObject
  }
  return place
}

/** The first id of a Git commit here. Git writes zeros for one that does not exist, as after a branch was deleted. */
export function commitAt(value: Json | undefined, ...paths: readonly string[]): string | undefined {
  return paths.map((path) => textAt(value, path)).find((text) => /^(?!0+$)[0-9a-f]{7,64}$/.test(text ?? ''))
}

/** The first of these values that is a time, as RFC 3339 has it. Numbers are milliseconds or seconds since 1970. */
export function timeOf(...values: readonly (Json | undefined)[]): string | undefined {
  for (const value of values) {
    if (typeof value === 'number' && value > 0 && value < 1e14) {
      return new Date(value < 1e11 ? value * 1_000 : value).toISOString()
    }
    if (typeof value !== 'string') continue
    if (isTimestamp(value)) return value
    // Such as `2016-08-12 15:23:28 UTC` and `2019-11-20T08:45:26+0000`.
    const [, day, time, zone] = /^(\d{4}-\d\d-\d\d)[ T]([\d:.]+) ?(UTC|Z|[+-]\d\d:?\d\d)$/.exec(value) ?? []
    const spelled = `${day}T${time}${zone === 'UTC' ? 'Z' : zone?.replace(/(\d\d)(\d\d)$/, '$1:$2')}`
    if (isTimestamp(spelled)) return spelled
  }
  return undefined
}

/** A longer list would not fit into an event. The earlier and the new tip still say what the push has brought. */
const PUSHED_MAX = 256

/** The ids in the `commits` of a push, as a member of an event's data. */
export function pushedCommits(body: JsonObject): JsonObject {
  const commits = objectsAt(body, 'commits').flatMap((each) => commitAt(each, 'id') ?? [])
  return commits.length === 0 || commits.length > PUSHED_MAX ? {} : { commits: commits.map((id) => ({ id })) }
}
