/** Puts events and entries on the wire, through the write loop. The transport retries calls and fails over to other nodes. */

import type { Signer } from '../../src/crypto/suite.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import { checkSubmitted } from '../api/answers.ts'
import { RpcError } from '../api/errors.ts'
import type { Submission } from '../api/results.ts'
import { reached, type Stage } from '../api/stages.ts'
import { type Answer, classify, type Outcome, writeAll } from '../api/write-loop.ts'
import { systemClock } from '../platform/clock.ts'
import { OperationError } from '../platform/operation-error.ts'
import { eventsIn, isBatch, type Submittable, type Waiting } from '../spool/record.ts'
import { notify } from './notice.ts'
import { partsToRetry } from './refused-group.ts'
import {
  eventAnswers,
  eventSubmissions,
  type LedgerFacts,
  ledgerFacts,
  readReply,
  submission,
} from './replies.ts'
import { askUntil, type MethodName, type Params, type Target } from './rpc.ts'
import { signAll, submittable } from './sign-input.ts'
import { ClientError } from './transport.ts'

/** How the callers of the submitter differ. */
export interface SubmitPolicy {
  /** Whether to retry until the deadline. Otherwise there is one attempt, and the deadline is exact. */
  readonly isPatient: boolean
  /**
   * If the ledger has the id of one event of a batch. `reject-entry`: the entry has one answer, so it is refused as a whole.
   * `reject-event`: each event has its own answer, and the others are recorded, as those of a group always are.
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
  /** Whether it has signed groups, if no node need be asked for that. */
  readonly hasGroups?: boolean | undefined
  /** Called when a node has named its ledger. */
  readonly onLedger?: (facts: LedgerFacts) => Promise<void> | void
}

/** How refused events are signed again. */
interface Signing {
  readonly signer: Signer
  /** Whether a batch with a conflict is split, whatever the policy says. */
  readonly splitsBatch?: boolean
  /** They have already been signed again for the ledger that the node has named. */
  readonly isLedgerChecked?: true
}

/** What the ledger says about an event or an entry: how far it is, or why it is refused. */
export type Verdict = Submission | RpcError

/** A node takes 4 MiB, and characters may need several bytes. */
export const CALL_CHARS_MAX = 1_048_576
const RETRY_MS = { min: 100, max: 2_000, random: Math.random }

export class Submitter {
  readonly #submitting: Submitting
  #ledger: string | undefined
  #hasGroups: boolean | undefined
  #hasNoticedBatch = false

  constructor(submitting: Submitting) {
    this.#submitting = submitting
    this.#ledger = submitting.ledger
    this.#hasGroups = submitting.hasGroups
  }

  /** The name of the ledger. */
  async ledger(): Promise<string> {
    return this.#ledger ?? (await this.#askFacts()).ledger
  }

  async hasGroups(): Promise<boolean> {
    return this.#hasGroups ?? (await this.#askFacts()).hasGroups
  }

  async #askFacts(): Promise<LedgerFacts> {
    const facts = readReply(await this.#ask('access.get', () => ({})), ledgerFacts)
    this.#ledger = facts.ledger
    this.#hasGroups = facts.hasGroups
    await this.#submitting.onLedger?.(facts)
    return facts
  }

  /**
   * Submits parcels, and returns the verdicts for each: one for each of its events, or one for all of them. A submission may
   * be short of `stage` if the time is over. Throws every error that is not about the events.
   * @param parcels one, or several that fit into one call. With a signer, several need a ledger with groups.
   * @param signer signs what is not signed yet, or must be signed again. Without one, the node signs.
   */
  async submit(parcels: readonly Waiting[], stage: Stage, signer?: Signer): Promise<Verdict[][]> {
    const verdicts = new Map<Waiting, Verdict[]>()
    for (const parcel of parcels) {
      const refusal = await this.#depositKeys(parcel, signer)
      if (refusal) verdicts.set(parcel, [refusal])
    }
    const ready = parcels.filter((parcel) => !verdicts.has(parcel))
    const together = signer
      ? await this.#signTogether(ready, stage, signer)
      : await this.#submitTogether(ready, stage)
    for (const [i, parcel] of ready.entries())
      verdicts.set(parcel, together?.[i] ?? (await this.#submitAlone(parcel, stage, signer)))
    return parcels.map((parcel) => verdicts.get(parcel)!)
  }

  /** The vault gets the keys of sealed fields first: an event without its keys could never be read. */
  async #depositKeys(parcel: Waiting, signer: Signer | undefined): Promise<RpcError | undefined> {
    const { keys } = parcel
    if (!keys) return undefined
    const signed = 'signed' in parcel ? parcel.signed : signer && (await this.#sign(eventsIn(parcel), signer))
    let refusal: RpcError | undefined
    // Instead of a token, the vault takes any one entry or group that uses the keys.
    for (const each of signed ?? [{}]) {
      const params = { keys: [...keys], ...each } as Params<'vault.keep'>
      refusal = await this.#ask('vault.keep', () => params, !signed).then(() => undefined, asRefusal)
      if (refusal?.code !== 'not-permitted') break
    }
    return refusal
  }

  /** Signs the events of all parcels. Undefined if there is only one, and it is best sent as it was signed. */
  async #signTogether(
    parcels: readonly Waiting[],
    stage: Stage,
    signer: Signer,
  ): Promise<Verdict[][] | undefined> {
    const stored = parcels.flatMap((parcel) => ('signed' in parcel ? parcel.signed : []))
    const isOne = parcels.length === 1 && stored.length === 1
    if (isOne && !(isBatch(stored[0]!) && (await this.hasGroups()))) return undefined
    const lists = parcels.map(eventsIn)
    // A sender without the key may have recorded some of the stored entries.
    const signing = { signer, splitsBatch: stored.length > 1 }
    const verdicts = await this.#submitSigned(await this.#sign(lists.flat(), signer), stage, signing)
    return lists.map(({ length }) => verdicts.splice(0, length))
  }

  /** Submits unsigned events as one list. Undefined if the parcels have to go one by one. */
  async #submitTogether(parcels: readonly Waiting[], stage: Stage): Promise<Verdict[][] | undefined> {
    if (parcels.some((parcel) => 'signed' in parcel)) return undefined
    const lists = parcels.map(eventsIn)
    if (lists.flat().length < 2) return undefined
    const isOneEntry = lists.length === 1 && this.#submitting.policy.onConflict === 'reject-entry'
    if (isOneEntry && !(await this.hasGroups())) return undefined
    const submit = async (events: readonly JsonObject[]) =>
      readReply(await this.#call('event.submit', { events: [...events] }, stage), eventAnswers)
    const verdicts = await this.#write(lists.flat(), submit, stage)
    // The call as a whole was refused: one event has spoiled it, or the node is too old for lists.
    if (verdicts.every((each) => each instanceof RpcError && each === verdicts[0])) return undefined
    return lists.map(({ length }) => verdicts.splice(0, length))
  }

  async #submitAlone(parcel: Waiting, stage: Stage, signer: Signer | undefined): Promise<Verdict[]> {
    if ('signed' in parcel) {
      if (parcel.signed.some(isBatch)) await this.#noticeBatch()
      return this.#submitSigned(parcel.signed, stage, signer && { signer })
    }
    const submit = async () => [
      readReply(await this.#call('event.submit', { event: parcel.events as JsonObject }, stage), submission),
    ]
    return this.#write([parcel], submit, stage)
  }

  async #noticeBatch(): Promise<void> {
    if (this.#hasNoticedBatch || !(await this.hasGroups())) return
    this.#hasNoticedBatch = true
    const message =
      'Spooled events were signed as a batch, and only their key could separate them. They are sent as one entry, whose proof shows them all.'
    notify(this.#submitting.target, { code: 'stored-batch', level: 'warning', message })
  }

  /** Returns a verdict for each event, or one for a statement. */
  async #submitSigned(
    all: readonly Submittable[],
    stage: Stage,
    signing: Signing | undefined,
  ): Promise<Verdict[]> {
    const onUnknownKey = signing && this.#submitting.policy.onUnknownKey
    const verdicts: Verdict[] = []
    for (const signed of all) {
      const size = signed.events?.length ?? (isBatch(signed) ? eventsIn({ signed: [signed] }).length : 1)
      const positions = Array.from({ length: size }, (_, i) => i)
      const submit = async (open: readonly number[]) => {
        const reply = await this.#call('entry.submit', signed, stage)
        checkSubmitted(reply, signed.entry, signed.events)
        const answers = readReply(reply, (value) => eventSubmissions(value, size))
        return open.map((i) => answers[i]!)
      }
      const found = await this.#write(positions, submit, stage, onUnknownKey)
      const refusal = found.find((each) => each instanceof RpcError)
      verdicts.push(...(refusal && signing ? await this.#signAgain(signed, refusal, stage, signing) : found))
    }
    return verdicts
  }

  /** Records those events of a refused entry or group that are not at fault. */
  async #signAgain(
    signed: Submittable,
    refusal: RpcError,
    stage: Stage,
    signing: Signing,
  ): Promise<Verdict[]> {
    const events = eventsIn({ signed: [signed] })
    if (events.length === 0) return [refusal]
    const { signer, isLedgerChecked } = signing
    // The address belongs to another ledger than when the events were signed.
    if (refusal.code === 'wrong-ledger' && !isLedgerChecked) {
      await this.#askFacts()
      return this.#submitSigned(await this.#sign(events, signer), stage, {
        ...signing,
        isLedgerChecked: true,
      })
    }
    const splitsBatch = signing.splitsBatch || this.#submitting.policy.onConflict === 'reject-event'
    const alone = splitsBatch && events.length > 1 && classify(refusal) === 'conflict' ? events : []
    const verdicts = new Map<JsonObject, Verdict>()
    for (const part of signed.events ? partsToRetry(events, refusal) : alone.map((event) => [event])) {
      const found = await this.#submitSigned(await this.#sign(part, signer), stage, signing)
      for (const [i, event] of part.entries()) verdicts.set(event, found[i]!)
    }
    return events.map((event) => verdicts.get(event) ?? refusal)
  }

  async #sign(events: readonly JsonObject[], signer: Signer): Promise<Submittable[]> {
    const hasGroups = events.length > 1 ? await this.hasGroups() : undefined
    return (await signAll(events, await this.ledger(), signer, hasGroups)).map(submittable)
  }

  /**
   * Submits items again until they reach the stage. Asking for their status would not do: another node may not know them, and
   * until an entry is ordered, the node that has signed it may move its events to another one.
   */
  async #write<T>(
    items: readonly T[],
    submit: (items: readonly T[]) => Promise<readonly Verdict[]>,
    stage: Stage,
    unknownKey: SubmitPolicy['onUnknownKey'] = 'reject',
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
        unknownKey,
        unavailable: 'defer',
        failure: 'defer',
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
