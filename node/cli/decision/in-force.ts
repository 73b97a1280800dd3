/**
 * Which decision is in force, by the verified view. Nodes follow the one with the latest signed time, so a decision can be
 * final and still have no effect.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { equalBytes } from '../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import { readGenesis } from '../../../src/ledger/genesis.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import { type Beginning, openLog } from '../../../src/light/open-log.ts'
import { GENESIS_PATH } from '../../../src/light/tile-source.ts'
import type { AsOf } from '../../../src/light/view-age.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { printPolicy } from '../../../src/notes/policy.ts'
import { canTakeEffect, type FinalDecision, inForce, replacementKey, signedMs } from '../../api/decisions.ts'
import { logFiles } from '../../client/log-files.ts'
import type { Asked, MembersToSign } from '../../client/membership/api.ts'
import { nodeCall } from '../../client/node-call.ts'
import { isDenied, readingFailure } from '../../client/server-files.ts'
import { nodeLog } from '../../client/trusted-log.ts'
import { closeLargeEpoch } from '../../history/close-epoch.ts'
import { AHEAD_MS_MAX } from '../../ledger/intake/event-time.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { printWarning } from '../output.ts'

/** A decision is at most a day ahead of a node's clock, which may differ from the time of its block. */
const RECORDED_EARLIER_MS = 2 * AHEAD_MS_MAX
const POLL_MS = 250
/** Behind one address may be several nodes. The next one has the decision a moment later. */
const SHOWN_WITHIN_MS = 5_000

interface HashedDecision extends FinalDecision {
  readonly hash: Uint8Array
}

/** The decisions that one decision replaces, or is replaced by. */
export interface Related {
  /** In the order of the ledger. For a hold all of them, and otherwise those that may have a later time. */
  readonly decisions: readonly HashedDecision[]
  /** False if the node could have left out some among pruned entries. */
  readonly isComplete: boolean
  readonly asOf: AsOf
}

const notConfirmed = (rpc: string) =>
  `Nothing confirms that the decision is in force, because ${rpc} does not let you read all entries. One that is dated later would prevail. Check "qat privacy retention status" or "qat privacy vault show" on several nodes.`

/**
 * Undefined if nothing replaces such a decision, or if the node does not serve its log to this user.
 * @param timeMs of the decision
 */
export async function readRelated(
  asked: Asked,
  present: MembersToSign,
  decision: JsonObject,
  timeMs: number,
): Promise<Related | undefined> {
  const key = replacementKey(decision)
  if (key === undefined) return undefined
  try {
    const policy = await foundersPolicy(asked, present)
    if (policy === undefined) return undefined
    await closeLargeEpoch(nodeCall(asked), Date.now() + AHEAD_MS_MAX)
    const log = await openLog(await nodeLog(asked, policy))
    const fromMs = key.startsWith('hold') ? 0 : Math.max(0, timeMs - RECORDED_EARLIER_MS)
    const { start, prunedToMs }: Beginning =
      fromMs === 0 ? { start: 0 } : await log.beginning(({ time }) => time >= fromMs)
    const { leaves, isComplete } = await log.decisions(prunedToMs === undefined ? start : 0, fromMs)
    const decisions = leaves
      .flatMap(({ index, bytes, envelope }) =>
        decodeEvents(envelope.payload).map((event) => ({ index, hash: leafHash(bytes), event })),
      )
      .filter(({ event }) => replacementKey(event) === key)
    return { decisions, isComplete, asOf: await log.age() }
  } catch (cause) {
    // An admin may decide without the right to read all entries.
    if (isDenied(cause)) return undefined
    throw readingFailure(cause, asked.rpc)
  }
}

/** Every later policy follows from it. Only if the user trusts the node, it is the node's word, or undefined. */
async function foundersPolicy(
  { rpc, token }: Asked,
  { ledger, history }: MembersToSign,
): Promise<string | undefined> {
  const genesis = history[0] ? undefined : await logFiles(rpc, token)(GENESIS_PATH)
  const founders = genesis ? readGenesis(genesis).membership : history[0]
  return founders && printPolicy(policyOf(ledger, founders))
}

/** Later than the decision in force, also if the clock of the admin who made one was fast. Throws OperationError `refused`. */
export function timeAfter(related: Related | undefined, nowMs: number): number {
  const last = inForce(related?.decisions ?? [])
  const timeMs = Math.max(nowMs, last ? signedMs(last.event) + 1 : 0)
  if (timeMs < nowMs + AHEAD_MS_MAX) return timeMs
  const message =
    `The decision in entry ${last!.index} is dated ${formatInstant(timeMs - 1)}, more than a day ahead, so ` +
    "a new one could not replace it yet. Check this machine's clock."
  throw new OperationError('refused', message, { index: last!.index })
}

/**
 * Call it when the decision is final. Returns the related decisions, without itself. Throws OperationError `refused` if one of them is
 * in force, and `verification-failed` if the node does not show the decision.
 */
export async function confirmInForce(
  asked: Asked,
  present: MembersToSign,
  { id, hash, envelope }: Entry,
): Promise<Related | undefined> {
  const event = decodeEvents(envelope.payload)[0]!
  const isOwn = (decision: HashedDecision) => equalBytes(decision.hash, hash)
  for (const endMs = performance.now() + SHOWN_WITHIN_MS; ; await sleep(POLL_MS)) {
    const related = await readRelated(asked, present, event, signedMs(event)).catch((cause: unknown) => {
      if (!(cause instanceof OperationError)) throw cause
      const message = `The decision is final, as entry ${id}, but may not be in force. ${cause.message}`
      throw new OperationError(cause.code, message, { id }, { cause })
    })
    if (!related) {
      if (replacementKey(event) !== undefined) printWarning(notConfirmed(asked.rpc))
      return undefined
    }
    if (related.decisions.some(isOwn)) {
      if (!canTakeEffect(event)) {
        const message = `The decision is final, as entry ${id}, but is not in force, because nodes cannot read it. Make it again.`
        throw new OperationError('refused', message, { id })
      }
      const last = inForce(related.decisions)!
      if (isOwn(last)) return { ...related, decisions: related.decisions.filter((each) => !isOwn(each)) }
      const message =
        `The decision is final, as entry ${id}, but is not in force: that in entry ${last.index} is dated ` +
        `later, ${last.event.time}. To replace that one, make the decision again.`
      throw new OperationError('refused', message, { id, inForce: last.index })
    }
    if (performance.now() < endMs) continue
    const message =
      `The decision is final, as entry ${id}, but ${asked.rpc} shows a ledger without it, so it may not be ` +
      'in force. Make it again with the --rpc of another node.'
    throw new OperationError('verification-failed', message, { id })
  }
}
