/** Calls the nodes of a ledger with a time limit: checks the answer, fails over, and retries after temporary failures. */

import { errorMessage, QatError } from '../../src/errors.ts'
import type { Json } from '../../src/json.ts'
import { checkAnswer } from '../api/answers.ts'
import { TEMPORARY_CODES } from '../api/errors.ts'
import { WAIT_MS_DEFAULT, WAIT_MS_MAX } from '../api/limits.ts'
import { IDEMPOTENT, type Methods } from '../api/method-table.ts'
import type { Submission } from '../api/results.ts'
import { reached, type Stage } from '../api/stages.ts'
import { Backoff } from '../platform/backoff.ts'
import { sentence } from '../platform/text.ts'
import type { NodeList } from './nodes.ts'
import { notify, type OnNotice } from './notice.ts'
import { pause } from './pause.ts'
import { readReply, submission } from './replies.ts'
import { type Client, ClientError, createClient, type Send } from './transport.ts'

/** Where a call goes, and how. Pass it on whole, so that failover, the signal and notices apply to every call. */
export interface Target {
  /** The address of the node; with `nodes`, that of the first one. */
  readonly rpc: string
  readonly token?: string
  readonly nodes?: NodeList
  /** Ends calls and waits. They then throw its reason. */
  readonly signal?: AbortSignal
  readonly onNotice?: OnNotice
  /** How long `ask` retries an idempotent call after temporary failures. By default it tries each node once. */
  readonly retryMs?: number
  /** Nothing is retried, because the caller has other nodes to try. */
  readonly isOneTry?: true
  readonly send?: Send
}

/**
 * A node answers when the requested wait is over. This long after that, the call times out. Every call gets this long.
 */
const ANSWER_SLACK_MS = 2_000
export const QUESTION_MS = 10_000
/** The part of the remaining time that the node may wait if the budget is exact. The rest is for its answer. */
const HASTY_SHARE = 0.8
/** A linearizable read waits for a leader, up to the node's default wait. */
export const LINEARIZABLE_MS = WAIT_MS_DEFAULT + ANSWER_SLACK_MS
/** After this time, the caller is told why a call waits: because calls fail, or because there is no answer yet. */
const NOTICE_FAILURE_MS = 1_000
export const NOTICE_SILENCE_MS = 3_000
const BACKOFF_MS_MIN = 100
const BACKOFF_MS_MAX = 2_000

/** With several nodes, a call waits at most this long at one of them, so that a silent node leaves time for the others. */
const FAILOVER_WAIT_MS = 8_000

export type MethodName = keyof Methods
export type Params<Name extends MethodName> = Methods[Name]['params']

/**
 * Makes one call. It goes on to the next node if that is safe: the method is idempotent, or the request was not sent.
 * Throws RpcError if the node refuses it, WrongAnswer if the answer does not belong to the question, else ClientError.
 * The result has no type, because the node is not trusted: decode it with `readReply`.
 * @param timeoutMs for each node
 */
export async function ask<Name extends MethodName>(
  target: Target,
  method: Name,
  params?: Params<Name>,
  timeoutMs = QUESTION_MS,
): Promise<Json> {
  const isIdempotent = IDEMPOTENT.has(method)
  const mayRepeat = (error: QatError) => isIdempotent || error.facts.sent === false
  const round = () =>
    atAnyNode(target, (rpc) => askNode(target, rpc, method, params ?? {}, timeoutMs), mayRepeat)
  if (target.retryMs === undefined) return round()
  return retrying(target, performance.now() + target.retryMs, round, mayRepeat)
}

/**
 * Repeats an idempotent call after temporary failures, at one node after the other, until `budgetMs` is over. `params`
 * receives the time that the node itself may wait, which can be less than the budget. Throws the last failure. With
 * `isHasty`, the budget is exact, and a node that cannot be reached is not tried again.
 */
export function askUntil<Name extends MethodName>(
  target: Target,
  method: Name,
  params: (waitMs: number) => Params<Name>,
  budgetMs: number,
  isHasty = false,
): Promise<Json> {
  const endMs = performance.now() + budgetMs
  const attempt = (rpc: string, untried: number) => {
    const restMs = endMs - performance.now()
    const isShared = target.isOneTry || (target.nodes?.all.length ?? 1) > 1
    const leftMs = isShared ? Math.min(restMs / untried, FAILOVER_WAIT_MS + ANSWER_SLACK_MS) : restMs
    // The node answers earlier, so that one that is silent does not exceed the budget.
    const untilAnswerMs = isHasty
      ? HASTY_SHARE * leftMs
      : leftMs > ANSWER_SLACK_MS
        ? leftMs - ANSWER_SLACK_MS
        : leftMs
    const waitMs = Math.min(WAIT_MS_MAX, Math.max(1, Math.round(untilAnswerMs)))
    const answerMs = isHasty ? Math.max(1, Math.round(leftMs)) : waitMs + ANSWER_SLACK_MS
    return askNode(target, rpc, method, params(waitMs), answerMs)
  }
  const mayRetry = (error: QatError) => !(isHasty && error instanceof ClientError)
  return retrying(target, endMs, () => atAnyNode(target, attempt), mayRetry)
}

/** One call to one node, without failover. */
async function askNode(
  target: Target,
  rpc: string,
  method: MethodName,
  params: object,
  timeoutMs: number,
): Promise<Json> {
  const answer = await clientOf(target, rpc, timeoutMs).call<Json>(method, params)
  checkAnswer(method, params, answer)
  return answer
}

export function clientOf({ token, signal, send }: Target, rpc: string, timeoutMs = QUESTION_MS): Client {
  const how = { ...(token !== undefined && { token }), ...(signal && { signal }), ...(send && { send }) }
  return createClient(rpc, { ...how, timeoutMs })
}

/**
 * Tries each node once, until one answers or refuses. A wrong answer is thrown: another node's answer must not hide it.
 * @param attempt also gets the number of nodes that are left, including this one
 */
export async function atAnyNode<T>(
  target: Target,
  attempt: (rpc: string, untried: number) => Promise<T>,
  mayRepeat: (error: QatError) => boolean = () => true,
): Promise<T> {
  const nodes = target.nodes?.inTurn() ?? [target.rpc]
  const failures: QatError[] = []
  for (const rpc of nodes) {
    try {
      const answer = await attempt(rpc, nodes.length - failures.length)
      if (failures.length > 0 && target.nodes?.use(rpc)) {
        const message = `${sentence(failures[0])} Continuing with ${rpc}.`
        notify(target, { code: 'failover', level: 'info', message })
      }
      return answer
    } catch (error) {
      if (!isNodeFailure(error)) throw error
      if (!mayRepeat(error)) {
        target.nodes?.leave(rpc)
        throw error
      }
      failures.push(error)
    }
  }
  // The caller decides by this error whether the call may have had an effect, and whether to retry.
  const sent = failures.filter(({ facts }) => facts.sent !== false)
  const candidates = sent.length > 0 ? sent : failures
  throw candidates.find((error) => retryDelayMs(target, error, 0) !== undefined) ?? candidates[0]
}

/** Whether the node has failed, and not the call: another node may answer it. */
export function isNodeFailure(error: unknown): error is QatError {
  return error instanceof ClientError || (error instanceof QatError && TEMPORARY_CODES.has(error.code))
}

/** Whether a retry at the same node will fail, too. */
export function isPermanent({ code, facts }: QatError): boolean {
  return code === 'bad-answer' || facts.lasting === true
}

/** Repeats `round` with backoff after temporary failures, until `endMs` (performance.now). */
export async function retrying<T>(
  target: Target,
  endMs: number,
  round: () => Promise<T>,
  mayRetry: (error: QatError) => boolean = () => true,
): Promise<T> {
  if (target.isOneTry) return round()
  const notice = new WaitNotice(target, endMs)
  const backoff = new Backoff({ min: BACKOFF_MS_MIN, max: BACKOFF_MS_MAX, random: Math.random })
  for (;;) {
    try {
      return await notice.watch(round())
    } catch (error) {
      const delayMs =
        isNodeFailure(error) && mayRetry(error) ? retryDelayMs(target, error, backoff.next()) : undefined
      if (delayMs === undefined || performance.now() + delayMs >= endMs) throw error
      notice.onFailure(errorMessage(error))
      await pause(delayMs, target.signal)
    }
  }
}

/** Nodes whose silence was reported, and that have not answered since. */
const reported = new Set<string>()

/** Tells the caller once why a call waits. */
class WaitNotice {
  readonly #target: Target
  readonly #rpc: string
  readonly #startMs = performance.now()
  readonly #endMs: number

  constructor(target: Target, endMs: number) {
    this.#target = target
    this.#rpc = target.nodes?.current ?? target.rpc
    this.#endMs = endMs
  }

  async watch<T>(answer: Promise<T>): Promise<T> {
    const timer = setTimeout(() => this.#tell(`${this.#rpc} has not responded yet`), NOTICE_SILENCE_MS)
    try {
      const value = await answer
      reported.delete(this.#rpc)
      return value
    } finally {
      clearTimeout(timer)
    }
  }

  onFailure(why: string): void {
    if (performance.now() - this.#startMs >= NOTICE_FAILURE_MS) this.#tell(why)
  }

  #tell(why: string): void {
    if (reported.has(this.#rpc)) return
    reported.add(this.#rpc)
    const left = Math.max(1, Math.round((this.#endMs - performance.now()) / 1_000))
    notify(this.#target, {
      code: 'retrying',
      level: 'info',
      message: `${sentence(why)} Retrying for ${left} s.`,
    })
  }
}

/** Waits until the submission is at `stage`, or until `endMs` (performance.now). Returns its latest stage. */
export async function awaitStage(
  target: Target,
  first: Submission,
  stage: Stage,
  endMs: number,
): Promise<Submission> {
  let latest = first
  // A node waits at most a minute for each call.
  while (!reached(latest, stage) && performance.now() < endMs) {
    const params = (timeoutMs: number) => ({ id: first.id, wait: stage, timeoutMs })
    const reply = await askUntil(target, 'submission.status', params, endMs - performance.now())
    // A question about the entry does not name the event.
    latest = { ...readReply(reply, submission), ...(first.event && { event: first.event }) }
  }
  return latest
}

/** Delay before a retry, or undefined if a retry cannot succeed. */
function retryDelayMs({ nodes }: Target, error: QatError, backoffMs: number): number | undefined {
  // A single node had the whole time to answer. One of several had only its share.
  const isCutShort = error.code === 'timeout' && nodes !== undefined && nodes.all.length > 1
  if (!TEMPORARY_CODES.has(error.code) && !isCutShort) return undefined
  const { retryAfterMs, lasting } = error.facts
  if (lasting === true) return undefined
  return typeof retryAfterMs === 'number' ? Math.max(retryAfterMs, BACKOFF_MS_MIN) : backoffMs
}
