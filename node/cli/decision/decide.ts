/**
 * Decisions of the admins, such as the erasure of a person's data: explains the decision, signs it, and submits it or writes
 * it to a file for other admins.
 */

import { randomUUID } from 'node:crypto'
import type { Command } from 'commander'
import { utf8 } from '../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { type AsOf, asOfText } from '../../../src/light/view-age.ts'
import { inForce, kindOf, signedMs } from '../../api/decisions.ts'
import type { Submission } from '../../api/results.ts'
import {
  type Asked,
  type MembersToSign,
  membersToSign,
  type Step,
  signStep,
  submitSigned,
  unsignedStep,
} from '../../client/membership/api.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { factSheet } from '../../platform/text.ts'
import { confirm } from '../confirm.ts'
import { adminKeyOption, checkQuorum, entryToSubmit, needAdminKey, openAdmins } from '../member/admins.ts'
import { handOn } from '../member/carry-out.ts'
import { withMembersOptions } from '../member/members-options.ts'
import { nodeFlags } from '../member/next-steps.ts'
import { type HandedOn, printBasis, printHandedOn, printNote } from '../member/print.ts'
import { type RpcOptions, rpcOption, timeoutOption, tokenOption } from '../options.ts'
import { printJson, printText, printWarning } from '../output.ts'
import { payloadText } from '../text/entry.ts'
import { checkHold } from './holds.ts'
import { confirmInForce, type Related, readRelated, timeAfter } from './in-force.ts'

export interface DecisionOptions extends RpcOptions, Pick<Asked, 'policy' | 'trustNode'> {
  readonly adminKey?: readonly string[]
  readonly out?: string
  readonly yes?: true
  readonly timeout: number
}

/** What the admins decide: the rest of the CloudEvent is the same for all decisions. */
export interface Decision {
  readonly type: string
  readonly subject: string
  readonly data: JsonObject
}

/** The decision is final in the ledger, or waits in a file for the signatures of other admins. */
export type Decided = Submitted | HandedOn

interface Submitted {
  readonly submitted: Submission
  /** Of the view in which it is the decision in force. Absent if that is not confirmed, and for an erasure, which nothing replaces. */
  readonly asOf?: AsOf
  /** Why the node could have concealed a hold that this one replaces. */
  readonly incomplete?: string
}

type SubmitOptions = Asked & { readonly timeout: number }

/** Each throws if the decision does not fit. */
export interface Checks {
  readonly members?: (membership: Membership) => void
  /** Gets undefined if the user may not read all entries. */
  readonly related?: (related: Related | undefined) => Promise<void>
}

/** Adds the options that all commands for decisions share. */
export function withDecisionOptions(command: Command): Command {
  command.addOption(rpcOption()).addOption(tokenOption()).addOption(adminKeyOption())
  return withMembersOptions(needAdminKey(command))
    .option(
      '--out <file>',
      'write the decision to this file for the admins to sign, instead of submitting it',
    )
    .option('--yes', 'do not ask for confirmation at the terminal')
    .addOption(timeoutOption(60))
}

/**
 * Makes a decision. Throws RefusedError if a key is not that of an admin, or if more admins must sign.
 * @param explanation what it does, for the admin who signs
 */
export async function decide(
  { type, subject, data }: Decision,
  explanation: string,
  options: DecisionOptions,
  checks: Checks = {},
): Promise<Decided> {
  const { adminKey = [], out, yes, timeout } = options
  const present = await membersToSign(options, performance.now() + 1_000 * timeout)
  const { ledger, membership } = present
  checks.members?.(membership)
  const related = await readRelated(options, present, { type, subject }, Date.now())
  const incomplete = await checkHold(options, { type, subject, data }, related)
  await checks.related?.(related)
  const signers = await openAdmins(adminKey, [membership])
  if (out === undefined) checkQuorum(signers, [membership])
  printNote(explanation)
  printBasis(present)
  if (incomplete !== undefined) printWarning(incomplete)
  if (!yes && signers.length > 0) await confirm(`\nSign this decision for the ledger ${ledger}?`)
  const event = {
    specversion: '1.0',
    id: randomUUID(),
    source: `//${ledger}/decisions`,
    type,
    subject,
    time: formatInstant(timeAfter(related, Date.now())),
    datacontenttype: 'application/json',
    ledger,
    data,
  }
  const step = await signStep(unsignedStep(PAYLOAD_TYPES.decision, utf8(JSON.stringify(event))), signers)
  if (out !== undefined) {
    const { asOf } = related ?? present
    const flags = await nodeFlags(options, ledger)
    const handedOn = await handOn(out, [step], signers, [membership], flags)
    return { ...handedOn, ...(asOf && { asOf }), ...(incomplete && { incomplete }) }
  }
  const entry = await entryToSubmit(step, membership)
  const endMs = performance.now() + 1_000 * timeout
  const submitted = await submitDecision(options, entry, present, endMs, checks.related)
  return { ...submitted, ...(incomplete && { incomplete }) }
}

/** Submits a decision that admins have signed in a file. The view in which they signed it may have been stale. */
export async function submitFromFile(
  options: SubmitOptions,
  entry: Entry,
  present: MembersToSign,
  endMs: number,
): Promise<Submitted> {
  const event = eventOf(entry)
  if (kindOf(event) !== 'hold') return submitDecision(options, entry, present, endMs)
  const related = await readRelated(options, present, event, signedMs(event))
  const last = related && inForce(related.decisions)
  const isSuperseded = last !== undefined && signedMs(last.event) > signedMs(event)
  const incomplete = isSuperseded ? undefined : await checkHold(options, event, related)
  if (incomplete !== undefined) printWarning(incomplete)
  return { ...(await submitDecision(options, entry, present, endMs)), ...(incomplete && { incomplete }) }
}

const eventOf = ({ envelope }: Entry) => decodeEvents(envelope.payload)[0]!

/** Returns once the decision is proven final and in force. */
async function submitDecision(
  options: SubmitOptions,
  entry: Entry,
  present: MembersToSign,
  endMs: number,
  checkRelated?: Checks['related'],
): Promise<Submitted> {
  const submitted = await submitSigned(options, entry, present, endMs)
  const related = await confirmInForce(options, present, entry)
  if (!related) return { submitted }
  try {
    // The view before the submission may have been stale. This one has the decision itself.
    await checkHold(options, eventOf(entry), related)
    await checkRelated?.(related)
  } catch (cause) {
    if (!(cause instanceof OperationError)) throw cause
    const message = `The decision is final, as entry ${entry.id}, but the node had not shown an earlier one. Correct it at once. ${cause.message}`
    throw new OperationError(cause.code, message, { id: entry.id }, { cause })
  }
  return { submitted, asOf: related.asOf }
}

/** What an admin signs, for one who gets it in a file. All of it: the end could name a reader whom nobody expects. */
export function decisionText({ claims, envelope }: Step): string {
  const [claim] = claims
  const facts = factSheet([
    ['Ledger', claim!.ledger],
    ['Decision', claim!.type],
    ['Subject', claim!.subject],
  ])
  return `${facts}\n\n${payloadText(new TextDecoder().decode(envelope.payload), Number.POSITIVE_INFINITY)}`
}

export function printDecided(decided: Decided, json = false): void {
  if (!('submitted' in decided)) printHandedOn(decided, json)
  else if (json) {
    const { submitted, ...view } = decided
    printJson({ ...submitted, ...view })
  } else {
    const { id, status, index } = decided.submitted
    const confirmed = decided.asOf ? `\nIt is in force as of ${asOfText(decided.asOf)}.` : ''
    printText(`\nThe decision is ${status}, as entry ${id} at index ${index}.${confirmed}`)
  }
}
