/** Finds out whether a ledger has signed groups, before several events are written to a spool or sent. */
import { QatError } from '../../src/errors.ts'
import type { Spool } from '../spool/spool.ts'
import { type LedgerFacts, ledgerFacts, readReply } from './replies.ts'
import { askUntil, type Target } from './rpc.ts'

/**
 * Undefined if no node responds in time. A spool remembers only that a ledger has groups: one that had none may have been
 * upgraded since.
 */
export async function askGroupSupport(
  { token: _, ...target }: Target,
  spool: Spool | undefined,
  timeoutMs: number,
): Promise<LedgerFacts | undefined> {
  const remembered = await spool?.ledgerWithGroupsAt(target.rpc)
  if (remembered !== undefined) return { ledger: remembered, hasGroups: true }
  try {
    const facts = readReply(await askUntil(target, 'access.get', () => ({}), timeoutMs, true), ledgerFacts)
    // An unusable spool is reported when the events are written.
    await spool?.rememberLedger(target.rpc, facts.ledger, facts.hasGroups).catch(() => undefined)
    return facts
  } catch (error) {
    if (error instanceof QatError) return undefined
    throw error
  }
}
