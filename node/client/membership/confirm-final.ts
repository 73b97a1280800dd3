/** Verifies that a change or decision is final. A node that only said so could keep a stolen key in force. */
import { setTimeout as sleep } from 'node:timers/promises'
import { errorCode, isSendersFault } from '../../../src/errors.ts'
import type { Change } from '../../../src/ledger/change.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { policyOf } from '../../../src/ledger/membership.ts'
import { verifyInclusion } from '../../../src/merkle/verify.ts'
import { verifyCertificate } from '../../../src/notes/certificate.ts'
import { parseTlogProof } from '../../../src/notes/tlog-proof.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { bundleTexts, readReply } from '../replies.ts'
import { askUntil, type Target } from '../rpc.ts'
import type { Asked, MembersToSign } from './members-to-sign.ts'
import { isInForce } from './plan.ts'

const POLL_MS = 500
/** The time for the proof, if --timeout leaves less. A node restarts after a change of its own keys. */
const PROOF_MS = 15_000

/**
 * Call it when the node has said that the entry is final. Does nothing if the user trusts the node. Throws OperationError
 * `verification-failed`.
 * @param endMs by performance.now
 */
export async function confirmFinal(
  target: Asked,
  entry: Entry,
  before: MembersToSign,
  endMs: number,
): Promise<void> {
  if (target.trustNode) return
  const lastMs = Math.max(endMs, performance.now() + PROOF_MS)
  const { change } = entry
  if (await (change ? isShown(change, before, lastMs) : isProven(target, entry, before, lastMs))) return
  const message =
    `${target.rpc} says that it is final, but does not prove it. Do not rely on it: rerun the command ` +
    'with the --rpc of another node.'
  throw new OperationError('verification-failed', message, { id: entry.id })
}

/** Behind one address there may be several nodes, and some may not have the change yet. */
async function isShown(change: Change, before: MembersToSign, endMs: number): Promise<boolean> {
  for (; ; await sleep(POLL_MS)) {
    const after = (await before.again(endMs)).history[change.sequence]
    if (after) return isInForce(change, after)
    if (performance.now() + 2 * POLL_MS >= endMs) return false
  }
}

async function isProven(
  target: Target,
  { id, hash }: Entry,
  before: MembersToSign,
  endMs: number,
): Promise<boolean> {
  const reply = await askUntil(target, 'entry.prove', () => ({ id }), endMs - performance.now()).catch(
    (error: unknown) => (errorCode(error) === 'not-found' ? undefined : Promise.reject(error)),
  )
  if (reply === undefined) return false
  const { ledger, history } = await before.again(endMs)
  // The members before the last change have certified its block, which may be the newest one.
  for (const membership of history.slice(Math.max(0, before.membership.sequence - 1)).toReversed()) {
    try {
      const { index, path, checkpoint: note } = parseTlogProof(readReply(reply, bundleTexts).proof)
      const { size, root } = (await verifyCertificate(opensslSuite, policyOf(ledger, membership), note))
        .checkpoint
      verifyInclusion({ index, size, leafHash: hash, path, root })
      return true
    } catch (error) {
      if (!isSendersFault(error)) throw error
    }
  }
  return false
}
