/** Finds the time stamps that nodes have recorded as events. */
import { toHex } from '../../src/bytes.ts'
import { isSendersFault } from '../../src/errors.ts'
import { formatInstant, isObject, type JsonObject } from '../../src/json.ts'
import { certifiedTree, readStamp, STAMP_EVENTS, type Stamp } from '../../src/light/anchors.ts'
import { imprintOf, type TokenCheck } from '../../src/light/standing.ts'
import { ownEvent } from '../api/own-event.ts'
import { entryPages } from './entry-pages.ts'
import type { Target } from './rpc.ts'

/** From each end of the ledger: the tokens that are examined, and the authorities that are taken. */
const EXAMINED_MAX = 32
const AUTHORITIES_MAX = 8

interface Recorded {
  readonly node: string
  readonly subject: string
  readonly data: JsonObject
}

/**
 * The first and the newest stamp of each authority that cover leaf `index`. The first gives the closest time. The newest
 * still counts when the key or the algorithm of the first is no longer trusted.
 * @param sealedMs when that leaf was recorded, if that is known
 * @param checkToken only its errors matter: one false token would make the whole proof invalid
 */
export async function findStamps(
  node: Target,
  index: number,
  sealedMs: number | undefined,
  checkToken: TokenCheck | undefined,
): Promise<Stamp[]> {
  const stamps: Stamp[] = []
  const since = sealedMs === undefined ? {} : { from: formatInstant(sealedMs) }
  for (const order of ['asc', 'desc']) {
    const authorities = new Set<unknown>()
    let examined = 0
    for await (const token of ownEvents(node, { type: STAMP_EVENTS.token, order, ...since })) {
      const { authority, size } = token.data
      if (typeof size !== 'number' || size <= index) continue
      const stamp = authorities.has(authority) ? undefined : await stampOf(node, token, checkToken)
      if (stamp && certifiedTree(stamp.certificate).size === size) {
        authorities.add(authority)
        stamps.push(stamp)
      }
      if (++examined === EXAMINED_MAX || authorities.size === AUTHORITIES_MAX) break
    }
  }
  return stamps
}

/** Undefined if the record is incomplete or malformed, so that one faulty node does not hide the stamps of the others. */
async function stampOf(
  node: Target,
  { node: recorder, subject, data }: Recorded,
  checkToken: TokenCheck | undefined,
): Promise<Stamp | undefined> {
  const parts = new Map<unknown, unknown>()
  for await (const part of ownEvents(node, { type: STAMP_EVENTS.certificate, subject, order: 'asc' }))
    if (part.node === recorder) parts.set(part.data.part, part.data.text)
  const certificate = Array.from({ length: parts.size }, (_, i) => parts.get(i + 1)).join('')
  try {
    if (toHex(imprintOf(certificate)) !== subject) return undefined
    const stamp = readStamp({ certificate, token: data.token ?? null, chain: data.chain ?? null })
    checkToken?.(stamp, imprintOf(certificate))
    return stamp
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}

/** Clients can write events of the same types. */
async function* ownEvents(target: Target, query: JsonObject): AsyncGenerator<Recorded> {
  for await (const page of entryPages(target, query)) {
    for (const view of page) {
      const { node, event } = ownEvent(view) ?? {}
      if (node && event && event.type === query.type && isObject(event.data))
        yield { node, subject: String(event.subject), data: event.data }
    }
  }
}
