/**
 * Checks that an answer of a node belongs to the question. The command line and the dashboard pass every answer through
 * here. These checks need no policy: an id is the hash of its entry, and a filter can be applied again. They do not show
 * that an entry is in the ledger, nor that a list is complete.
 */
import { fromBase64, fromHex, toBase64, toHex, utf8 } from '../../src/bytes.ts'
import { isSendersFault, withUpgradeAdvice } from '../../src/errors.ts'
import { array, formatInstant, type Json, type JsonObject, object } from '../../src/json.ts'
import { decodeBlock, entriesRoot } from '../../src/ledger/block.ts'
import { respell } from '../../src/ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { decodeSeal } from '../../src/ledger/seal.ts'
import type { Proven } from '../../src/light/verify.ts'
import { HASH_BYTES, INDEX_MAX } from '../../src/limits.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { checkpointOf } from '../../src/notes/checkpoint.ts'
import type { EntryFilter } from './entry-filter.ts'
import type { EntryQuery } from './queries.ts'
import { eventRangeOf, matchesQuery } from './query-match.ts'
import type { EntryView } from './results.ts'
import { WrongAnswer } from './wrong-answer.ts'

export { WrongAnswer }

/** The parameters of `entry.query`. */
export interface AskedQuery extends EntryFilter, Pick<EntryQuery, 'submitter' | 'text'> {
  readonly from?: string
  readonly to?: string
  readonly eventFrom?: string
  readonly eventTo?: string
  readonly limit?: number
}

const CHECKS: Readonly<Record<string, (answer: JsonObject, asked: JsonObject) => void>> = {
  'entry.get'(view, { id, index }) {
    checkEntry(view)
    if (id !== undefined) same('entry', id, view.id)
    if (index !== undefined) same('index', index, view.index)
  },
  'entry.query': checkEntries,
  'event.list': ({ entries }) => checkEntries({ entries }, {}),
  'entry.prove'({ entry }, { id }) {
    same('the proof of entry', id, toHex(leafHash(utf8(String(entry)))))
  },
  'block.get'(block, { height }) {
    checkBlock(block)
    same('block', height, block.height)
  },
  'sensitive.get'({ id }, asked) {
    // Nodes of earlier releases do not name the entry.
    if (id !== undefined) same('the marks of entry', asked.id, id)
  },
  'checkpoint.get': checkCheckpoint,
  'genesis.get'({ id, genesis }) {
    agree('The genesis block', { id }, decodeBlock(fromBase64(String(genesis))))
  },
}

/** Throws WrongAnswer. Answers about the node's own state pass, because nothing in them can be compared. */
export function checkAnswer(method: string, asked: object, answer: unknown): void {
  const check = CHECKS[method]
  if (check) checking(() => check(object(answer as Json, 'The response'), asked as JsonObject))
}

/** Checks a page of entries against a query, also for other methods than `entry.query`. Throws WrongAnswer. */
export function checkEntries(page: unknown, query: AskedQuery): void {
  checking(() => {
    const entries = array(object(page as Json, 'The page').entries, '"entries"', 0, INDEX_MAX)
    if (entries.length > (query.limit ?? INDEX_MAX))
      throw new WrongAnswer('It has more entries than were requested.')
    const ids = new Set<string>()
    const { eventFrom: _from, eventTo: _to, ...others } = query
    const wanted = { ...others, ...eventRangeOf(query) }
    for (const item of entries) {
      const view = checkEntry(object(item, 'An entry'))
      if (!isInPeriod(view, query) || !matchesQuery(view, wanted))
        throw new WrongAnswer(`It has an entry that does not match the search: ${view.id}.`)
      if (ids.has(view.id)) throw new WrongAnswer(`It has the entry ${view.id} twice.`)
      ids.add(view.id)
    }
  })
}

/**
 * Checks the answer of `entry.submit` to an entry or a group that this program has signed. Only a duplicate has other ids than
 * the leaves that were sent, and it takes a proof to check those. Throws WrongAnswer.
 */
export function checkSubmitted(answer: Json, entry: Json, events: readonly Json[] = []): void {
  checking(() => {
    const whole = object(answer, 'The response')
    const { status, index, height, duplicate } = whole
    const { length } = events
    if (duplicate === true && length === 0) return
    for (const [i, each] of [...array(whole.events ?? [], '"events"', length, length), whole].entries()) {
      const id = toHex(leafHash(respell(events[i] ?? entry).bytes))
      const own = { id, status, height, index: typeof index === 'number' ? index - length + i : index }
      agree(`Entry ${id}`, duplicate === true ? { duplicate } : own, object(each, 'A submission'))
    }
  })
}

/** Returns a check for each notification of a subscription in turn. The check throws WrongAnswer. */
export function notificationCheck(filter: EntryFilter | undefined, from = 0): (event: unknown) => void {
  let next = from
  return (event) =>
    checking(() => {
      const { topic, entry, block, checkpoint } = object(event as Json, 'The notification')
      if (topic === 'blocks') checkBlock(object(block, 'The block'))
      if (topic === 'checkpoints') checkCheckpoint(object(checkpoint, 'The checkpoint'))
      if (topic !== 'entries') return
      const view = checkEntry(object(entry, 'The entry'))
      if (filter && !matchesQuery(view, filter))
        throw new WrongAnswer(`It has an entry that does not match the filter: ${view.id}.`)
      if (typeof view.index !== 'number' || view.index < next)
        throw new WrongAnswer(`Entry ${view.id} is out of order, or was sent before.`)
      next = view.index + 1
    })
}

/** Checks that a verified proof is about the entry that the node has shown, and confirms all that it said. */
export function checkProven(view: EntryView, { leafHash: id, index, recorded, submitter }: Proven): void {
  same('the proof of entry', view.id, id)
  const proven = {
    index,
    height: recorded?.height,
    recorded: recorded && formatInstant(recorded.time),
    // A proof does not name the admins who have signed a decision.
    ...(submitter && { submitter: submitter.name }),
  }
  agree(`Entry ${id}`, proven, view)
}

/** Throws WrongAnswer unless `shown` has every value of `facts`. */
export function agree(what: string, facts: Readonly<Record<string, unknown>>, shown: object): void {
  for (const [name, value] of Object.entries(facts)) {
    if ((shown as Record<string, unknown>)[name] !== value)
      throw new WrongAnswer(`${what} is shown with a false "${name}".`)
  }
}

function same(what: string, asked: Json | undefined, given: Json | undefined): void {
  if (asked !== given) throw new WrongAnswer(`It was asked for ${what} ${asked}, and sent ${given}.`)
}

function checkEntry(view: JsonObject): EntryView {
  if (toHex(leafHash(respell(view.entry as Json).bytes)) !== view.id)
    throw new WrongAnswer(`The content that it shows is not that of entry ${view.id}.`)
  return view as unknown as EntryView
}

function isInPeriod({ recorded }: EntryView, { from, to }: AskedQuery): boolean {
  const ms = (time = '') => Date.parse(String(time).toUpperCase())
  return (from === undefined || ms(recorded) >= ms(from)) && (to === undefined || ms(recorded) <= ms(to))
}

/** All but the root of the tree follows from the seal, whose hash is that of the block. */
function checkBlock(block: JsonObject): void {
  const { envelope, bytes } = respell(block.seal as Json)
  if (envelope.payloadType !== PAYLOAD_TYPES.seal) throw new WrongAnswer('A block has no seal.')
  const { height, term, proposer, previous, firstIndex, count, time, ...seal } = decodeSeal(envelope.payload)
  const root = toHex(seal.entriesRoot)
  const sealed = {
    ...{ height, term, proposer, firstIndex, count, time: formatInstant(time), previous: toHex(previous) },
    ...{ hash: toHex(leafHash(bytes)), entriesRoot: root, size: firstIndex + count + 1 },
  }
  agree(`Block ${height}`, sealed, block)
  const ids = array(block.entries, '"entries"', count, count).map((id) => fromHex(String(id), HASH_BYTES))
  if (toHex(entriesRoot(ids)) !== root)
    throw new WrongAnswer(`Block ${height} is shown with other entries than its seal covers.`)
}

function checkCheckpoint(view: JsonObject): void {
  const { origin, size, root } = checkpointOf(String(view.note))
  agree('The checkpoint', { origin, size, root: toBase64(root) }, view)
}

/** What cannot be decoded cannot be the right answer. */
function checking(check: () => void): void {
  try {
    check()
  } catch (cause) {
    throw isSendersFault(cause) ? new WrongAnswer(withUpgradeAdvice(cause), { cause }) : cause
  }
}
