/** Fetches the changes of the members from a node. */
import { isSendersFault } from '../../src/errors.ts'
import { updatesAfter } from '../../src/light/update-pages.ts'
import type { PolicyUpdate } from '../../src/light/updates.ts'
import { OperationError } from '../platform/operation-error.ts'
import { policyUpdates, readReply } from './replies.ts'
import { ask, askUntil, type Target } from './rpc.ts'

/** Timeout. An answer may contain a thousand changes. */
const UPDATES_MS = 60_000

/** Requests a page of changes only after those before it were verified, so that a node cannot send without end. */
export async function followUpdates<T>(
  target: Target,
  since: number,
  verify: (changes: AsyncIterable<PolicyUpdate>) => Promise<T>,
  endMs?: number,
): Promise<{ readonly updates: readonly PolicyUpdate[]; readonly followed: T }> {
  const updates: PolicyUpdate[] = []
  async function pageAfter(at: number): Promise<PolicyUpdate[]> {
    const params = { since: at }
    const reply = await (endMs === undefined
      ? ask(target, 'policy.updates', params, UPDATES_MS)
      : askUntil(target, 'policy.updates', () => params, endMs - performance.now()))
    const page = readReply(reply, policyUpdates)
    updates.push(...page)
    return page
  }
  try {
    return { followed: await verify(updatesAfter(since, pageAfter)), updates }
  } catch (cause) {
    if (!isSendersFault(cause)) throw cause
    const message = `The node sent invalid membership changes. ${cause.message}`
    throw new OperationError('verification-failed', message, { step: cause.code }, { cause })
  }
}
