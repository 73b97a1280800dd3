/** `qat ledger member submit`: carries out an operation or a decision that enough admins have signed. */
import type { Command } from 'commander'
import { errorCode, QatError } from '../../../../src/errors.ts'
import type { Submission } from '../../../api/results.ts'
import { reached } from '../../../api/stages.ts'
import {
  changesOf,
  checkLedger,
  laterMembers,
  type MembersToSign,
  membersToSign,
  type Operation,
  refuseAskingRemoved,
  refuseStandstill,
  remainingPlans,
  type SignedPlan,
  type Step,
  type SubmitOptions,
  submitPlans,
} from '../../../client/membership/api.ts'
import { readReply, submission } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { decisionText, printDecided, submitFromFile } from '../../decision/decide.ts'
import { entryToSubmit } from '../../member/admins.ts'
import { printFollowUps } from '../../member/follow-ups.ts'
import { withMembersOptions } from '../../member/members-options.ts'
import { printBasis, printMadeBefore, printNote, printPlans, printSubmitted } from '../../member/print.ts'
import { readCopies } from '../../member/signed-file.ts'
import { type GlobalOptions, rpcOption, timeoutOption, tokenOption } from '../../options.ts'

type Options = SubmitOptions & GlobalOptions

const EXAMPLES = `
Examples:
  qat ledger member submit add-n5.json --timeout 600
  qat ledger member submit alice.json bella.json carl.json
  qat ledger member submit change.json --rpc http://10.0.0.7:8480 --json

Several files must be copies of one operation that admins have signed in
parallel. The command merges their signatures, and verifies those of all changes
before it sends the first one.

It submits the changes in order, and waits until each is final. Before a
promotion, it waits until the learner has caught up. After an interruption,
rerun the command to resume.
`

export function addSubmitCommand(member: Command): void {
  const command = member
    .command('submit')
    .argument('<file...>', 'signed operation or decision, or several copies of it')
    .description('merge the signatures of an operation or decision, and submit it')
    .addOption(rpcOption())
    .addOption(tokenOption())
  withMembersOptions(command)
    .option('--force', 'continue even if a change leaves too few nodes online for a quorum')
    .addOption(timeoutOption(60))
    .addHelpText('after', EXAMPLES)
    .action(async (files: string[], _options, self: Command) =>
      submit(files, self.optsWithGlobals<Options>()),
    )
}

async function submit(files: readonly string[], options: Options): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const operation = await readCopies(files)
  const present = await membersToSign(options, endMs)
  checkLedger(operation, present.ledger)
  const first = operation[0]!
  if (first.change) return submitChanges(operation, present, options, endMs)
  const entry = await entryToSubmit(first, present.membership)
  printNote(decisionText(entry))
  printBasis(present)
  printDecided(await submitFromFile(options, entry, present, endMs), options.json)
}

async function submitChanges(
  operation: Operation,
  first: MembersToSign,
  options: Options,
  endMs: number,
): Promise<void> {
  const { json = false } = options
  const isGuarded = operation.length > 1
  let reported = 0
  for (let present = first; ; ) {
    const plans = remainingPlans(changesOf(operation), present)
    const made = operation.length - plans.length
    const signed: SignedPlan[] = []
    for (const [i, plan] of plans.entries())
      signed.push({ plan, entry: await entryToSubmit(operation[made + i]!, plan.present.membership) })
    for (; reported < made; reported++) {
      const step = operation[reported]!
      const found = await earlierSubmission(step, present, options)
      if (found) printSubmitted(step.change!, found, json)
      else printMadeBefore(step.change!, json)
    }
    if (plans.length === 0) return
    printPlans(plans)
    if (isGuarded) {
      await refuseAskingRemoved(plans, options, endMs)
      await refuseStandstill(plans, options, endMs, true, printNote)
    }
    try {
      for await (const { plan, submitted } of submitPlans(signed, options, endMs, isGuarded, printNote)) {
        printSubmitted(plan.change, submitted, json)
        reported++
      }
      return await printFollowUps(plans, options)
    } catch (error) {
      if (errorCode(error) !== 'stale-change') throw error
      // Somebody else may be submitting the same operation, or the node lags.
      const later = await laterMembers(plans[reported - made]!.present, endMs)
      if (!later) throw error
      present = later
    }
  }
}

/** Where the ledger has a change that was made before. Undefined if it was submitted with other signatures. */
async function earlierSubmission(
  step: Step,
  { history, membership }: MembersToSign,
  options: Options,
): Promise<Submission | undefined> {
  try {
    const { id } = await entryToSubmit(step, history[step.change!.sequence - 1] ?? membership)
    const found = readReply(await ask(options, 'submission.status', { id }), submission)
    return found.id === id && reached(found, 'final') ? found : undefined
  } catch (error) {
    if (error instanceof QatError) return undefined
    throw error
  }
}
