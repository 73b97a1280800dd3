/** Puts events and entries on the wire, through the write loop. The transport retries calls and fails over to other nodes. */

import { fromBase64 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorCode } from '../../src/errors.ts'
import { type Json, type JsonObject, object, text } from '../../src/json.ts'
import { ENTRY_BYTES_MAX } from '../../src/limits.ts'
import { RpcError } from '../api/errors.ts'
import type { Submission } from '../api/results.ts'
import { reached, type Stage } from '../api/stages.ts'
import { type Answer, classify, type Outcome, type WritePolicy, writeAll } from '../api/write-loop.ts'
import { systemClock } from '../platform/clock.ts'
import { OperationError } from '../platform/operation-error.ts'
import { eventsIn, type Waiting } from '../spool/record.ts'
import { eventAnswers, ledgerOf, readReply, submission } from './replies.ts'
import { askUntil, type MethodName, type Params, type Target } from './rpc.ts'
import { envelopeJson, signEvents, signForOther } from './sign-input.ts'
import { ClientError } from './transport.ts'

/** How the callers of the submitter differ. */
export interface SubmitPolicy {
  /** Whether to retry until the deadline. Otherwise there is one attempt, and the deadline is exact. */
  readonly isPatient: boolean
  /**
   * If the ledger has the id of one event of an entry. `reject-entry`: the entry has one answer, so it is refused as a whole.
   * `reject-event`: each event has its own answer, and the others are recorded.
   */
  readonly onConflict: 'reject-entry' | 'reject-event'
  /** If the ledger has not admitted the caller's key. `defer` keeps the events until an admin admits it. */
  readonly onUnknownKey: 'reject' | 'defer'
}

export interface Submitting {
  readonly target: Target
  readonly policy: SubmitPolicy
  /** The deadline, by `performance.now()`. */
  readonly endMs: number
  /** The name of the ledger, if no node need be asked for it. */
  readonly ledger?: string | undefined
  /** Called when a node has named its ledger. */
  readonly onLedger?: (ledger: string) => Promise<void> | void
}

/** What the ledger says about an event or an entry: how far it is, or why it is refused. */
export type Verdict = Submission | RpcError

/** A node takes 4 MiB, and characters may need several bytes. */
export const CALL_CHARS_MAX = 1_048_576
const RETRY_MS = { min: 100, max: 2_000, random: Math.random }

export class Submitter {
  readonly #submitting: Submitting
  #ledger: string | undefined

  constructor(submitting: Submitting) {
    this.#submitting = submitting
    this.#ledger = submitting.ledger
  }

  /** The name of the ledger. */
  async ledger(): Promise<string> {
    if (this.#ledger !== undefined) return this.#ledger
    this.#ledger = readReply(await this.#ask('access.get', () => ({})), ledgerOf)
    await this.#submitting.onLedger?.(this.#ledger)
    return this.#ledger
  }

  /**
   * Submits parcels, and returns the verdicts for each: one for each of its events, or one for all of them. A submission may
   * be short of `stage` if the time is over. Throws every error that is not about the events.
   * @param parcels one, or several that the node signs and that fit into one call
   * @param signer signs the parcel if it is not signed yet, or if it must be signed again. Without one, the node signs.
   */
  async submit(parcels: readonly Waiting[], stage: Stage, signer?: Signer): Promise<Verdict[][]> {
    const verdicts = new Map<Waiting, Verdict[]>()
    for (const parcel of parcels) {
      const refusal = await this.#depositKeys(parcel)
      if (refusal) verdicts.set(parcel, [refusal])
    }
    const ready = parcels.filter((parcel) => !verdicts.has(parcel))
    const together = signer ? undefined : await this.#submitTogether(ready, stage)
    for (const [i, parcel] of ready.entries())
      verdicts.set(parcel, together?.[i] ?? (await this.#submitAlone(parcel, stage, signer)))
    return parcels.map((parcel) => verdicts.get(parcel)!)
  }

  /** The vault gets the keys of sealed fields first: an event without its keys could never be read. */
  async #depositKeys({ keys, ...content }: Waiting): Promise<RpcError | undefined> {
    if (!keys) return undefined
    const isSigned = 'entry' in content
    const params = { keys: [...keys], ...(isSigned && content) } as Params<'vault.keep'>
    return this.#ask('vault.keep', () => params, !isSigned).then(() => undefined, asRefusal)
  }

  /** Submits unsigned events as one list. Undefined if the parcels have to go one by one. */
  async #submitTogether(parcels: readonly Waiting[], stage: Stage): Promise<Verdict[][] | undefined> {
    if (parcels.some((parcel) => 'entry' in parcel)) return undefined
    const lists = parcels.map(eventsIn)
    const isPerEvent = this.#submitting.policy.onConflict === 'reject-event'
    if ((isPerEvent ? lists.flat() : lists).length < 2) return undefined
    const submit = async (events: readonly JsonObject[]) =>
      readReply(await this.#call('event.submit', { events: [...events] }, stage), eventAnswers)
    const verdicts = await this.#write(lists.flat(), submit, stage)
    // The call as a whole was refused: one event has spoiled it, or the node is too old for lists.
    if (verdicts.every((each) => each instanceof RpcError && each === verdicts[0])) return undefined
    return lists.map(({ length }) => verdicts.splice(0, length))
  }

  async #submitAlone(parcel: Waiting, stage: Stage, signer: Signer | undefined): Promise<Verdict[]> {
    if ('entry' in parcel) return this.#submitSigned(parcel.entry, stage, signer)
    if (signer) return this.#submitSigned(await this.sign(eventsIn(parcel), signer), stage, signer)
    const submit = async () => [
      readReply(await this.#call('event.submit', { event: parcel.events as JsonObject }, stage), submission),
    ]
    return this.#write([parcel], submit, stage)
  }

  async #submitSigned(entry: Json, stage: Stage, signer: Signer | undefined): Promise<Verdict[]> {
    const { onConflict, onUnknownKey } = this.#submitting.policy
    const submit = async ([latest]: readonly Json[]) => [
      readReply(await this.#call('entry.submit', { entry: latest as JsonObject }, stage), submission),
    ]
    if (!signer) return this.#write([entry], submit, stage)
    const verdicts = await this.#write([entry], submit, stage, {
      unknownKey: onUnknownKey,
      // The address belongs to another ledger than when the entry was signed.
      refusal: async (sent, error) =>
        sent === entry && errorCode(error) === 'wrong-ledger'
          ? { replaceWith: await this.#signForPresentLedger(entry, signer) }
          : 'reject',
    })
    const isSplit = onConflict === 'reject-event' && classify(verdicts[0]) === 'conflict'
    const events = isSplit ? eventsIn({ entry }) : []
    if (events.length < 2) return verdicts
    const each: Verdict[] = []
    for (const event of events)
      each.push(...(await this.#submitSigned(await this.sign([event], signer), stage, signer)))
    return each
  }

  /** Signs events as one entry for this ledger. */
  async sign(events: readonly JsonObject[], signer: Signer): Promise<Json> {
    return envelopeJson(await signEvents(events, await this.ledger(), signer))
  }

  async #signForPresentLedger(entry: Json, signer: Signer): Promise<Json> {
    const payload = fromBase64(text(object(entry, 'The entry').payload, '"payload"', ENTRY_BYTES_MAX))
    this.#ledger = undefined
    return envelopeJson(await signForOther(payload, await this.ledger(), signer))
  }

  /**
   * Submits items again until they reach the stage. Asking for their status would not do: another node may not know them, and
   * until an entry is ordered, the node that has signed it may move its events to another one.
   */
  async #write<T>(
    items: readonly T[],
    submit: (items: readonly T[]) => Promise<readonly Verdict[]>,
    stage: Stage,
    rules: Partial<WritePolicy<T>['on']> = {},
  ): Promise<Verdict[]> {
    const { target, endMs, policy } = this.#submitting
    const { nodes, signal } = target
    const attempt = async (open: readonly T[]): Promise<Answer[]> => {
      const node = nodes?.current
      const verdicts = await submit(open)
      // A node that is cut off from the others still answers, but orders nothing.
      if (node !== undefined && verdicts.some((each) => isShortOf(each, stage))) nodes?.leave(node)
      return verdicts.map((each) => (each instanceof RpcError ? { error: each } : each))
    }
    const outcomes = await writeAll(items, attempt, {
      stage,
      // The transport has already retried an unavailable node for as long as the policy allows.
      on: {
        conflict: 'reject',
        refusal: 'reject',
        unknownKey: 'reject',
        unavailable: 'defer',
        failure: 'defer',
        ...rules,
      },
      backoff: RETRY_MS,
      clock: systemClock,
      mayRetry: (delayMs) => policy.isPatient && performance.now() + delayMs < endMs,
      ...(signal && { signal }),
    })
    signal?.throwIfAborted()
    return outcomes.map(verdictOf)
  }

  #call<Name extends 'event.submit' | 'entry.submit'>(
    method: Name,
    params: Params<Name>,
    wait: Stage,
  ): Promise<Json> {
    return this.#ask(method, (timeoutMs) => ({ ...params, wait, timeoutMs }))
  }

  #ask<Name extends MethodName>(
    method: Name,
    params: (waitMs: number) => Params<Name>,
    needsToken = method === 'event.submit',
  ): Promise<Json> {
    const { target, endMs, policy } = this.#submitting
    // Only unsigned events need a token. So it is not sent with the others.
    const { token: _, ...anonymous } = target
    const leftMs = Math.max(1, endMs - performance.now())
    return askUntil(needsToken ? target : anonymous, method, params, leftMs, !policy.isPatient)
  }
}

export function isShortOf(verdict: Verdict, stage: Stage): verdict is Submission {
  return !(verdict instanceof RpcError) && !reached(verdict, stage)
}

function verdictOf(outcome: Outcome): Verdict {
  if (outcome.state === 'recorded') return outcome.submission
  if (outcome.state !== 'unsettled') return asRefusal(outcome.error)
  if (outcome.error === undefined && outcome.submission) return outcome.submission
  throw (
    outcome.error ??
    new ClientError('bad-answer', 'The node returned results for fewer events than it was sent.')
  )
}

/** Returns the error if a node has refused the events with it, and throws it otherwise. */
function asRefusal(error: unknown): RpcError {
  if (error instanceof RpcError && !['unavailable', 'failure'].includes(classify(error))) return error
  throw error
}

/** The one verdict that stands for all events of a parcel. */
export function summaryOf(verdicts: readonly Verdict[], stage: Stage): Verdict {
  const problem =
    verdicts.find((each) => isShortOf(each, stage)) ?? verdicts.find((each) => each instanceof RpcError)
  if (problem) return problem
  const all = verdicts as readonly Submission[]
  return { ...all.at(-1)!, ...(all.some(({ duplicate }) => duplicate) && { duplicate: true }) }
}

export function notReached({ id, status }: Submission, stage: Stage): OperationError {
  return new OperationError('timed-out', `Entry ${id} is ${status}, not yet ${stage}.`)
}
