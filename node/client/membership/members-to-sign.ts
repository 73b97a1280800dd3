/**
 * The present members, for an admin who signs or submits a change or a decision. A change names both quorums, so a node that
 * lies about them could have an admin lower one.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { fromUtf8, toHex, utf8 } from '../../../src/bytes.ts'
import { errorCode, FormatError } from '../../../src/errors.ts'
import { type Genesis, readGenesis } from '../../../src/ledger/genesis.ts'
import { type Membership, policyOf } from '../../../src/ledger/membership.ts'
import { EPOCH_RULES } from '../../../src/ledger/rules.ts'
import { policySequence } from '../../../src/light/next-policy.ts'
import { type LogToRead, type OpenLog, openLog } from '../../../src/light/open-log.ts'
import { CHECKPOINT_PATH, TileSource } from '../../../src/light/tile-source.ts'
import { unfitFor } from '../../../src/light/verify.ts'
import type { AsOf } from '../../../src/light/view-age.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { type Policy, parsePolicy } from '../../../src/notes/policy.ts'
import { COSIGNATURE_TYPE } from '../../../src/notes/vkey.ts'
import { readInput } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { pinnedPolicyOf, readPolicy } from '../pinned-policies.ts'
import { boundaryPolicyPath, notCertifiedYet, readIfPresent } from '../policy-tree.ts'
import { walkMembers } from '../policy-walk.ts'
import { readReply } from '../replies.ts'
import { ask, type Target } from '../rpc.ts'
import { isDenied, readingFailure } from '../server-files.ts'
import { trustedLog } from '../trusted-log.ts'
import { type Present, presentFromJson, presentMembers } from './present.ts'

/** For commands without --timeout. A node may have to prove a thousand changes. */
export const MEMBERS_MS = 60_000
const POLL_MS = 1_000
/** The requests behind one address may reach a node that is still catching up. */
const LAGGING_TRIES_MAX = 5
/** Without epochs, every leaf since the last change must be read. So many take some seconds. */
const UNINDEXED_LEAVES_MAX = 50_000

export const MAY_BE_OLD =
  'The node could withhold the newest changes. To rule that out, you need the right to read all entries, and a large ledger needs protocol version 2.'

export interface Asked extends Target {
  /** File of a policy that the user trusts. Otherwise the pinned one counts. */
  readonly policy?: string
  readonly trustNode?: true
}

export interface MembersToSign extends Present {
  /** Why the admin must check the members and quorums; undefined if they were verified. */
  readonly warning?: string
  /** Of the view that has no further change. Absent if the node could withhold the newest ones. */
  readonly asOf?: AsOf
  /** All memberships since genesis; empty if they were not verified. */
  readonly history: readonly Membership[]
  /** Asks for the members again, until `endMs`. Whatever proved these ones proves the later ones, too. */
  readonly again: (endMs: number) => Promise<MembersToSign>
}

/**
 * Follows the changes of the members from genesis on. The policy that the user trusts proves genesis. With `trustNode`, the
 * result is the word of the node, with a warning. Throws OperationError `no-trusted-policy` or `verification-failed`.
 * @param endMs by performance.now; a node that is silent, or sends too slowly, is given up then
 * @param genesis from the folder of a node, if the caller has one
 */
export async function membersToSign(asked: Asked, endMs: number, genesis?: Genesis): Promise<MembersToSign> {
  const again = (laterMs: number) => membersToSign(asked, laterMs, genesis)
  if (genesis) {
    const { memberships } = await walkMembers(asked, genesis, endMs)
    return { ledger: genesis.parameters.ledger, membership: memberships.at(-1)!, history: memberships, again }
  }
  const said = await presentMembers(asked, endMs - performance.now())
  if (asked.trustNode) return { ...said, warning: unverified(asked.rpc, said.ledger), history: [], again }
  const policy = asked.policy ?? (await pinnedPolicyOf(said.ledger))?.path
  if (policy === undefined) throw noPolicy(asked.rpc, said.ledger)
  const { log, proven } = await inTime(provenGenesis({ ...asked, policy }), asked.rpc, endMs)
  for (let tries = 1; ; tries++, await sleep(POLL_MS)) {
    const present = await membersToSign(asked, endMs, proven)
    await checkReaches(present, policy, asked.rpc)
    const newest = await inTime(newestChange(present, log, asked.rpc), asked.rpc, endMs)
    if (!newest) return present
    const { sequence, asOf } = newest
    if (sequence <= present.membership.sequence) return { ...present, asOf }
    if (tries < LAGGING_TRIES_MAX && performance.now() + POLL_MS < endMs) continue
    throw withheldChange(asked.rpc, sequence)
  }
}

export function withheldChange(rpc: string, sequence: number): OperationError {
  const message = `${rpc} withholds membership change ${sequence}. It is lagging or faulty: use another node.`
  return new OperationError('verification-failed', message, { sequence })
}

/** The number of changes in the verified view. */
export interface NewestChange {
  readonly sequence: number
  readonly asOf: AsOf
}

/** By the policy in a file. Undefined if the view cannot show the newest changes. Throws a QatError if it cannot be read. */
export function newestChangeBy(
  asked: Asked & { readonly policy: string },
  endMs: number,
): Promise<NewestChange | undefined> {
  async function read() {
    const log = await openQuietLog(onceCertified(await trustedLog(asked), asked), asked.policy)
    return newestChange(readReply(await ask(asked, 'membership.get'), presentFromJson), log, asked.rpc)
  }
  return inTime(read(), asked.rpc, endMs)
}

/**
 * A node must not hide the newest changes either. Returns undefined if the view cannot show them. An admin can sign
 * nevertheless: the ledger refuses a change that does not follow its newest one.
 */
async function newestChange(
  { membership }: Present,
  log: OpenLog,
  rpc: string,
): Promise<NewestChange | undefined> {
  if (membership.rules < EPOCH_RULES && log.size > UNINDEXED_LEAVES_MAX) return undefined
  try {
    return { sequence: (await log.changes(log.size)).length, asOf: await log.age() }
  } catch (error) {
    if (isDenied(error)) return undefined
    throw readingFailure(error, rpc)
  }
}

/** A node must not hide the changes that the user's policy has followed, nor show others in their place. */
async function checkReaches({ ledger, history }: MembersToSign, path: string, rpc: string): Promise<void> {
  const trusted = readPolicy(path, await readInput(path, POLICY_BYTES_MAX))
  const sequence = policySequence(trusted)
  if (sequence === undefined) return
  const membership = history[sequence]
  const keysOf = ({ logs }: Policy) =>
    logs
      .flatMap(({ key }) => (key.type === COSIGNATURE_TYPE ? [toHex(key.bytes)] : []))
      .sort()
      .join()
  if (membership && keysOf(policyOf(ledger, membership)) === keysOf(trusted)) return
  const message =
    `${rpc} does not show membership change ${sequence} as the policy ${path} has it. It is lagging or ` +
    'faulty: use another node.'
  throw new OperationError('verification-failed', message, { sequence })
}

/**
 * Waits until the node shows a change after those of `present`, and then no further one: it may be catching up with many. Returns
 * undefined if it has shown none by `endMs`.
 */
export async function laterMembers(
  present: MembersToSign,
  endMs: number,
): Promise<MembersToSign | undefined> {
  for (let newest: MembersToSign | undefined; ; await sleep(POLL_MS)) {
    const now = await present.again(endMs)
    if (now.membership.sequence > (newest ?? present).membership.sequence) newest = now
    else if (newest) return newest
    if (performance.now() + POLL_MS >= endMs) return newest
  }
}

/** For a reader who signs nothing, and so needs no policy. A node that does not answer is not asked again. */
export async function membersToList(
  asked: Asked,
  endMs: number,
): Promise<Omit<MembersToSign, 'again' | 'history'>> {
  const said = readReply(await ask(asked, 'membership.get'), presentFromJson)
  const isVerified = !asked.trustNode && (asked.policy ?? (await pinnedPolicyOf(said.ledger))) !== undefined
  return isVerified ? membersToSign(asked, endMs) : { ...said, warning: unverified(asked.rpc, said.ledger) }
}

/** Throws OperationError `timed-out` at `endMs`. The work goes on until the command ends. */
async function inTime<T>(work: Promise<T>, rpc: string, endMs: number): Promise<T> {
  const timer = new AbortController()
  const late = sleep(Math.max(0, endMs - performance.now()), undefined, timer).then(() => {
    throw new OperationError(
      'timed-out',
      `${rpc} has not proved in time who the members are. Try again later.`,
    )
  })
  return Promise.race([work, late]).finally(() => timer.abort())
}

async function provenGenesis(
  asked: Asked & { readonly policy: string },
): Promise<{ readonly log: OpenLog; readonly proven: Genesis }> {
  try {
    const log = await openQuietLog(onceCertified(await trustedLog(asked), asked), asked.policy)
    const block = await log.genesis()
    if (!block) throw new FormatError('truncated', 'It does not show its genesis block.')
    return { log, proven: readGenesis(block.bytes) }
  } catch (cause) {
    if (!['wrong-origin', 'no-log-signature'].includes(errorCode(cause)))
      throw readingFailure(cause, asked.rpc)
    const message =
      `The policy ${asked.policy} does not match the ledger at ${asked.rpc}: it belongs to another ` +
      'ledger, or the node is faulty. Give the right one with --policy. "qat policy list" shows those ' +
      'that are pinned, and "qat policy unpin" removes one.'
    throw new OperationError('verification-failed', message, { step: errorCode(cause) }, { cause })
  }
}

const FIRST_CERTIFICATE = { tries: 40, everyMs: 250 }

/** A new ledger responds before it has elected a leader and certified its genesis. */
function onceCertified(log: LogToRead, asked: Asked): LogToRead {
  const read: LogToRead['read'] = async (file) => {
    const bytes = await log.read(file)
    if (bytes || file !== CHECKPOINT_PATH) return bytes
    for (let tries = 0; tries < FIRST_CERTIFICATE.tries; tries++) {
      if ((await ask(asked, 'checkpoint.get').catch(errorCode)) !== 'not-final') break
      await sleep(FIRST_CERTIFICATE.everyMs)
    }
    return log.read(file)
  }
  return { ...log, read }
}

/** Like `openLog`, but also if the newest certificate is that of the policy's last change. */
async function openQuietLog(log: LogToRead, path: string): Promise<OpenLog> {
  try {
    return await openLog(log)
  } catch (error) {
    const policy = parsePolicy(log.policy)
    const sequence = policySequence(policy)
    const code = errorCode(error)
    if (!sequence || unfitFor(code) !== 'policy' || code === 'wrong-origin') throw error
    const source = new TileSource(log.read)
    const certificate = await source.certificate()
    const before = await readIfPresent(boundaryPolicyPath(policy, certificate))
    // The earlier policy may judge only this certificate, so the node is not asked for it again.
    const read: LogToRead['read'] = async (file) =>
      file === CHECKPOINT_PATH ? utf8(certificate) : log.read(file)
    if (before) return openLog({ ...log, read, policy: fromUtf8(before) })
    const [last] = await source.policyUpdates(sequence - 1)
    const isQuiet = last && parseNote(last.proof.checkpoint).text === parseNote(certificate).text
    throw isQuiet ? notCertifiedYet(path, sequence) : error
  }
}

function noPolicy(rpc: string, ledger: string): OperationError {
  const message =
    `Nothing was signed or sent, because ${rpc} could misreport the members and quorums. Get the policy ` +
    `of the ledger ${ledger} from somebody you trust. Give it with --policy, or pin it: qat policy pin ` +
    'NAME FILE. If you trust this node, add --trust-node.'
  return new OperationError('no-trusted-policy', message, { ledger })
}

function unverified(rpc: string, ledger: string): string {
  return (
    `The current members and quorums are not verified: they come from ${rpc}, which could misreport ` +
    `them. Compare them with what you know. To have them verified, get the policy of ${ledger} from ` +
    'somebody you trust. Give it with --policy, or pin it: qat policy pin NAME FILE'
  )
}
