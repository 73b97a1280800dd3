/**
 * What becomes of an entry. Admission decides it, submissions and their waiting callers act on it, and the pool drops
 * entries for it. The RPC service turns a refusal into an error.
 */

import { toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { RefusedError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { checkEntry } from '../../../src/ledger/chain.ts'
import { applyChange } from '../../../src/ledger/change.ts'
import type { Entry, SignatureCheck } from '../../../src/ledger/entry.ts'
import { decodeExactEvents } from '../../../src/ledger/entry-events.ts'
import { repeats } from '../../../src/ledger/event.ts'
import { checkMajority, type Membership } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { EventPlace } from '../../api/results.ts'

/** Entry `id` has the same CloudEvents with the same content. The submitter gets that entry as the answer. */
export interface Duplicate {
  readonly outcome: 'duplicate'
  readonly id: string
  /** The place of a single event among several. */
  readonly event?: EventPlace
  /** If a group is submitted or repeated: the verdict on each event. `id` is then that of the last. */
  readonly events?: readonly Duplicate[]
}

/** The entry will never be ordered. */
export type Rejection =
  | Duplicate
  /** Entry `id` has some of the same CloudEvents, with other content or without the rest of them. */
  | { readonly outcome: 'conflict'; readonly id: string; readonly error: RefusedError }
  | { readonly outcome: 'refused'; readonly error: RefusedError }

export type EntryVerdict =
  /** The entry is new, and in the pool. */
  | { readonly outcome: 'admitted' }
  /** The same leaf is in the pool or in the chain. */
  | { readonly outcome: 'known' }
  | Rejection

export function isRejection(verdict: EntryVerdict): verdict is Rejection {
  return verdict.outcome !== 'admitted' && verdict.outcome !== 'known'
}

/** The signatures of an entry that the caller has to verify, or why this ledger does not accept the entry. */
export function judgeEntry(
  state: Parameters<typeof checkEntry>[0],
  entry: Entry,
):
  | { readonly signatures: readonly SignatureCheck[]; readonly rejection?: never }
  | { readonly signatures?: never; readonly rejection: Rejection } {
  try {
    return { signatures: checkEntry(state, entry) }
  } catch (error) {
    if (error instanceof RefusedError) return { rejection: { outcome: 'refused', error } }
    throw error
  }
}

/** Refuses a valid change that would let too few validators make a certificate. */
export function judgeCosigners(membership: Membership, { change }: Entry): Rejection | undefined {
  try {
    if (change) checkMajority(applyChange(membership, change), membership)
    return undefined
  } catch (error) {
    if (error instanceof RefusedError) return { outcome: 'refused', error }
    throw error
  }
}

/** The events of entries that others were compared with. Reading them takes most of the time of a comparison. */
const compared = new WeakMap<Entry, ReadonlyMap<string, JsonObject>>()

/**
 * The verdict on an entry that shares an event (`Entry.names`) with `recorded`. It is a duplicate if `recorded` has
 * each of its events as the producer gave it; values that a gateway filled in may differ. Otherwise it is a conflict.
 * The facts of that error name `recorded`, its leaf index if `index` is given, and the event.
 */
export function compareEvents(entry: Entry, recorded: Entry, index?: number): Rejection {
  // The name of a statement contains the hash of its payload. An epoch has one leaf, whoever has signed it.
  if (entry.envelope.payloadType === PAYLOAD_TYPES.inToto || entry.epoch)
    return { outcome: 'duplicate', id: recorded.id }
  const facts = { id: recorded.id, ...(index === undefined ? {} : { index }) }
  const conflict = (message: string, more = {}): Rejection => ({
    outcome: 'conflict',
    id: recorded.id,
    error: new RefusedError('event-conflict', message, { ...facts, ...more }),
  })
  // Its content was pruned. The names are all that can be compared.
  if (recorded.hole) {
    const names = new Set(recorded.hole.names.map(toHex))
    if (entry.names.every((name) => names.has(toHex(sha256(utf8(name))))))
      return { outcome: 'duplicate', id: recorded.id }
    return conflict(
      `Entry ${recorded.id}, whose content was pruned, has some of these events. Send only the others.`,
    )
  }
  const there = compared.get(recorded) ?? eventsOf(recorded)
  compared.set(recorded, there)
  const here = eventsOf(entry)
  let missing = 0
  for (const [name, event] of here) {
    const other = there.get(name)
    if (other === undefined) missing++
    else if (!repeats(event, other)) {
      const { source, id } = event
      return conflict(
        `Entry ${recorded.id} has event ${JSON.stringify(id)} of ${JSON.stringify(source)} with other content. ` +
          'Give each event an id of its own.',
        { event: { source, id } },
      )
    }
  }
  if (missing === 0) {
    const isOneOfMany = here.size === 1 && there.size > 1
    const position = isOneOfMany ? [...there.keys()].indexOf([...here.keys()][0]!) + 1 : 0
    return {
      outcome: 'duplicate',
      id: recorded.id,
      ...(isOneOfMany && { event: { position, of: there.size } }),
    }
  }
  const [are, those] = missing === 1 ? ['is', 'that one'] : ['are', 'those']
  return conflict(
    `${missing} of these events ${are} new. Send only ${those}: entry ${recorded.id} has the others.`,
  )
}

/** The events of an entry, by source and id. */
function eventsOf({ envelope }: Entry): Map<string, JsonObject> {
  const events = decodeExactEvents(envelope.payload)
  return new Map(events.map((event) => [JSON.stringify([event.source, event.id]), event]))
}
