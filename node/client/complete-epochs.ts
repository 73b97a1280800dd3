/** Requests the epochs of a period from one node. Nothing here is verified: `listComplete` does that. Runs in browsers, too. */
import { array, count, formatInstant, instant, type Json, object } from '../../src/json.ts'
import { type EpochRecord, epochRecordFromJson } from '../../src/ledger/epoch-record.ts'
import {
  COMPLETE_BYTES_MAX,
  type EpochProof,
  epochProofFromJson,
  type Inquiry,
} from '../../src/light/complete-file.ts'
import { INDEX_MAX } from '../../src/limits.ts'
import { EPOCH_WAIT_MS_MAX } from '../api/limits.ts'
import { WrongAnswer } from '../api/wrong-answer.ts'
import { OperationError } from '../platform/operation-error.ts'
import { pause } from './pause.ts'
import { readReply } from './replies.ts'
import type { MethodName, Params } from './rpc.ts'

/** Makes a JSON-RPC call. All calls must go to the same node. */
export type Call = <Name extends MethodName>(method: Name, params: Params<Name>) => Promise<Json>

/** Times are in ms since 1970. */
export interface FetchedEpochs {
  /** False under protocol version 1, which has no epochs. */
  readonly isActive: boolean
  /** The least `from` that can be proved; 0 if the epochs start at genesis. */
  readonly earliest: number
  /** The same for the name of a subject. Undefined before protocol version 3. */
  readonly namesFrom: number | undefined
  /** The greatest `to` that can be proved now. The epochs end there if the period ends later. */
  readonly reach: number | undefined
  readonly epochs: readonly EpochProof[]
  /** Epochs of the period whose rows were deleted with pruned entries. They are not in `epochs`. */
  readonly gone: readonly EpochRecord[]
  /** The index of the epoch leaf of the last of `epochs`. */
  readonly leaf: number | undefined
}

/** The pages of the epochs of a period, each with the node's reply. */
export async function* epochPages(
  call: Call,
  { questions, from, to }: Inquiry,
): AsyncGenerator<FetchedEpochs & { readonly reply: Json }> {
  const asked = { questions: [...questions], from: formatInstant(from), to: formatInstant(to) }
  const request = (next?: number) => call('entry.complete', { ...asked, ...(next !== undefined && { next }) })
  for (let [next, pending] = [-1, request()]; ; ) {
    const reply = await pending
    const page = readReply(reply, pageOf)
    if (page.next === undefined) return yield { ...page, reply }
    if (page.next <= next || page.epochs.length + page.gone.length === 0) {
      throw new WrongAnswer('Its pages of epochs do not advance.')
    }
    next = page.next
    // The node makes the next page while the caller verifies this one. A caller that stops never awaits it.
    pending = request(next)
    pending.catch(() => {})
    // Lets the request leave before the caller keeps the thread busy.
    await pause(0)
    yield { ...page, reply }
  }
}

/** Throws OperationError `usage` if the epochs do not fit into one proof. */
export async function fetchEpochs(call: Call, inquiry: Inquiry): Promise<FetchedEpochs> {
  const pages: FetchedEpochs[] = []
  let chars = 0
  for await (const { reply, ...page } of epochPages(call, inquiry)) {
    chars += JSON.stringify(reply).length
    if (chars > COMPLETE_BYTES_MAX) {
      throw new OperationError('usage', 'The list is too long for one proof. Prove shorter periods.')
    }
    pages.push(page)
  }
  const { isActive, earliest, namesFrom, reach } = pages.at(-1)!
  const [epochs, gone] = [pages.flatMap((page) => page.epochs), pages.flatMap((page) => page.gone)]
  return {
    isActive,
    earliest,
    namesFrom,
    reach,
    epochs,
    gone,
    leaf: pages.findLast(({ leaf }) => leaf !== undefined)?.leaf,
  }
}

function pageOf(value: Json): FetchedEpochs & { readonly next: number | undefined } {
  const { active, earliest, namesFrom, reach, epochs, gone, leaf, next } = object(value, 'The response')
  return {
    isActive: active === true,
    earliest: earliest === undefined ? 0 : instant(earliest, '"earliest"'),
    namesFrom: namesFrom === undefined ? undefined : instant(namesFrom, '"namesFrom"'),
    reach: reach === undefined ? undefined : instant(reach, '"reach"'),
    epochs: array(epochs, '"epochs"', 0, INDEX_MAX).map(epochProofFromJson),
    gone: array(gone, '"gone"', 0, INDEX_MAX).map(epochRecordFromJson),
    leaf: leaf === undefined ? undefined : count(object(leaf, '"leaf"').index, '"index"'),
    next: next === undefined ? undefined : count(next, '"next"'),
  }
}

/** Shorter than the silence after which a client says that the node has not responded. */
const CLOSE_WAIT_MS = 2_000

/**
 * Has the ledger end its open epoch, unless final epochs reach `until` already. Without `until`, they will cover all
 * that was ordered before the call. Returns how far they reach, or undefined under protocol version 1.
 * @param onWait is called before each further attempt, with the wait that the node expects. It ends the wait by throwing.
 */
export async function closeEpoch(
  call: Call,
  until: number | undefined,
  onWait: (waitMs: number) => Promise<void>,
): Promise<number | undefined> {
  for (let end = until; ; ) {
    const asked = { ...(end !== undefined && { until: formatInstant(end) }), timeoutMs: CLOSE_WAIT_MS }
    const { isActive, reach, waitMs, present } = readReply(await call('epoch.close', asked), closingOf)
    if (!isActive || reach !== undefined) return reach
    // While epochs are rationed, only a call without an end may settle for an earlier one.
    end = until ?? (waitMs > CLOSE_WAIT_MS ? undefined : (end ?? present))
    await onWait(waitMs)
  }
}

/**
 * For the `onWait` of `closeEpoch`: whether it is time to give up. The wait that the node first announces is added to the
 * deadline.
 * @param endMs by performance.now
 */
export function epochDeadline(endMs: number): (waitMs: number) => boolean {
  let extraMs = 0
  return (waitMs) => {
    extraMs ||= Math.min(waitMs, EPOCH_WAIT_MS_MAX)
    return performance.now() > endMs + extraMs
  }
}

function closingOf(value: Json): {
  isActive: boolean
  reach: number | undefined
  waitMs: number
  present: number | undefined
} {
  const { active, closed, reach, waitMs, until } = object(value, 'The response')
  return {
    isActive: active === true,
    reach: active === true && closed === true ? instant(reach, '"reach"') : undefined,
    waitMs: waitMs === undefined ? 0 : count(waitMs, '"waitMs"'),
    present: until === undefined ? undefined : instant(until, '"until"'),
  }
}
