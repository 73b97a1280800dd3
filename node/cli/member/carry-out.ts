/** Carries out a planned operation: explains it, signs it, and submits it or writes it to a file for the admins. */
import type { Command } from 'commander'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { errorCode } from '../../../src/errors.ts'
import { type Change, encodeChange } from '../../../src/ledger/change.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { ENVELOPE_SIGNATURES_MAX, VALIDATORS_MAX } from '../../../src/limits.ts'
import {
  type Asked,
  isInForce,
  laterMembers,
  type MembersToSign,
  nameIn,
  type Operation,
  type Plan,
  type Planned,
  promotedBy,
  refuseAskingRemoved,
  refuseStandstill,
  type SignedPlan,
  signSteps,
  submitPlans,
  unsignedStep,
} from '../../client/membership/api.ts'
import { confirm } from '../confirm.ts'
import { type RpcOptions, rpcOption, timeoutOption, tokenOption, wholeNumber } from '../options.ts'
import {
  adminKeyOption,
  checkQuorum,
  entryToSubmit,
  missingSignatures,
  needAdminKey,
  openAdmins,
} from './admins.ts'
import { printFollowUps } from './follow-ups.ts'
import { withMembersOptions } from './members-options.ts'
import { fileSteps, nodeFlags } from './next-steps.ts'
import { checkPeer } from './peer-check.ts'
import {
  type HandedOn,
  printDryRun,
  printHandedOn,
  printNote,
  printPlans,
  printSubmitted,
  printUnchanged,
} from './print.ts'
import { writeOperation } from './signed-file.ts'

/** A learner may need to fetch years of entries. */
export const CATCH_UP_SECONDS = 600

export interface ChangeOptions extends RpcOptions, Pick<Asked, 'policy' | 'trustNode'> {
  readonly adminKey?: readonly string[]
  readonly out?: string
  readonly cosigners?: number
  readonly adminQuorum?: number
  readonly force?: true
  readonly dryRun?: true
  readonly yes?: true
  readonly timeout: number
}

/** Adds the options that all commands for changes share. */
export function withChangeOptions(
  command: Command,
  { timeoutSeconds = 60, keyNeeded = true }: { timeoutSeconds?: number; keyNeeded?: boolean } = {},
): Command {
  command.addOption(rpcOption()).addOption(tokenOption()).addOption(adminKeyOption())
  if (keyNeeded) needAdminKey(command)
  return withMembersOptions(command)
    .option(
      '--out <file>',
      'write the operation to this file for the admins to sign, instead of submitting it',
    )
    .option(
      '--cosigners <count>',
      'new number of cosignatures that make an entry final',
      wholeNumber(1, VALIDATORS_MAX),
    )
    .option(
      '--admin-quorum <count>',
      'new number of admins who must sign a change',
      wholeNumber(1, ENVELOPE_SIGNATURES_MAX),
    )
    .option('--force', 'make the change even if it leaves too few nodes online for a quorum')
    .option('--dry-run', 'explain the change, but neither sign nor send it')
    .option('--yes', 'do not ask for confirmation at the terminal')
    .addOption(timeoutOption(timeoutSeconds))
}

/**
 * Plans an operation, carries it out, and prints the results. If the ledger has had a change that the plan did not know, it
 * plans again: the node may be catching up, or another admin was faster. An operation that cannot be carried out throws
 * before it is signed.
 * @param planFor makes all checks that depend on the members
 * @param firstEndMs by performance.now
 * @param awaitsLearner wait for a learner also if its promotion is the only change
 */
export async function carryOut(
  first: MembersToSign,
  planFor: (present: MembersToSign) => readonly Planned[] | Promise<readonly Planned[]>,
  options: ChangeOptions,
  firstEndMs: number,
  awaitsLearner = false,
): Promise<void> {
  const { json = false } = options
  const deadline = { endMs: firstEndMs }
  for (let present = first; ; ) {
    const planned = await planFor(present)
    const plans = planned.flatMap((each) => ('done' in each ? [] : each))
    if (plans.length === 0) {
      const done = planned.flatMap((each) => ('done' in each ? each.done : []))
      for (const change of new Map(done.map((each) => [nameIn(each), each])).values())
        printUnchanged(change, present, json)
      return
    }
    const isGuarded = awaitsLearner || plans.length > 1
    const signed = await prepare(plans, options, deadline, isGuarded)
    if (!signed) return
    let made = 0
    try {
      const submissions = submitPlans(signed, options, deadline.endMs, isGuarded, printNote)
      for await (const { plan, submitted } of submissions) {
        printSubmitted(plan.change, submitted, json)
        made++
      }
      return await printFollowUps(plans, options)
    } catch (error) {
      if (errorCode(error) !== 'stale-change') throw error
      const { change, present: before } = plans[made]!
      printNote(
        `\nThe ledger already has a change ${change.sequence}. Waiting until ${options.rpc} shows it.`,
      )
      const later = await laterMembers(before, deadline.endMs)
      if (!later) throw error
      // An earlier run of this command, or another admin, may have made the same change. That is a success.
      if (made === plans.length - 1 && isInForce(change, later.membership))
        return printUnchanged(change, later, json)
      printNote('Planning the change again.\n')
      present = later
    }
  }
}

/**
 * Explains and signs the changes. Returns undefined if they are not to be submitted. Moves the deadline by the user's time
 * to decide, which --timeout does not include.
 */
async function prepare(
  plans: readonly Plan[],
  options: ChangeOptions,
  deadline: { endMs: number },
  awaitsLearners: boolean,
): Promise<SignedPlan[] | undefined> {
  const { out, adminKey = [], dryRun, yes, json = false } = options
  const changes: Change[] = plans.map(({ change }) => change)
  const memberships = plans.map(({ present }) => present.membership)
  await refuseAskingRemoved(plans, options, deadline.endMs)
  for (const { what } of changes) await checkPeer(what)
  const signers = dryRun ? [] : await openAdmins(adminKey, memberships)
  if (!dryRun && out === undefined) checkQuorum(signers, memberships)
  printPlans(plans)
  await refuseStandstill(plans, options, deadline.endMs, awaitsLearners, printNote)
  if (dryRun) {
    printDryRun(changes, json)
    return undefined
  }
  const askedMs = performance.now()
  if (!yes && signers.length > 0)
    await confirm(plans.length > 1 ? `\nSign these ${plans.length} changes?` : '\nSign this change?')
  deadline.endMs += performance.now() - askedMs
  const unsigned = changes.map((change) => unsignedStep(PAYLOAD_TYPES.change, encodeChange(change)))
  const operation = await signSteps(unsigned, signers)
  if (out !== undefined) {
    await printFollowUps(plans, options, out)
    const flags = await submitFlags(options, plans[0]!.present.ledger, plans)
    const { asOf } = plans[0]!.present
    const handed = await handOn(out, operation, signers, memberships, flags)
    printHandedOn({ ...handed, ...(asOf && { asOf }) }, json, changes)
    return undefined
  }
  printNote(
    `\nSigned by ${signers.map(({ publicKey }) => keyId(publicKey)).join(', ')}. Waiting until it is final.`,
  )
  return Promise.all(
    plans.map(async (plan, i) => ({ plan, entry: await entryToSubmit(operation[i]!, memberships[i]!) })),
  )
}

/** The options of `qat ledger member submit` for these changes. */
export async function submitFlags(
  options: Asked & { readonly force?: true },
  ledger: string,
  plans: readonly Plan[],
): Promise<string> {
  const timeout = plans.some(promotedBy) ? ` --timeout ${CATCH_UP_SECONDS}` : ''
  return `${await nodeFlags(options, ledger)}${timeout}${options.force ? ' --force' : ''}`
}

/** @param memberships those before each step */
export async function handOn(
  file: string,
  operation: Operation,
  signers: readonly Signer[],
  memberships: readonly Membership[],
  flags: string,
): Promise<HandedOn> {
  await writeOperation(file, operation)
  const missing = missingSignatures(
    signers.map(({ publicKey }) => keyId(publicKey)),
    memberships,
  )
  const needed = Math.max(...memberships.map(({ adminQuorum }) => adminQuorum))
  return { file, signatures: signers.length, needed, next: fileSteps(file, missing, flags) }
}
