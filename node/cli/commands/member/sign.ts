/** `qat ledger member sign`: adds the signature of an admin to an operation or a decision. */

import type { Command } from 'commander'
import { keyId } from '../../../../src/crypto/keys.ts'
import type { Signer } from '../../../../src/crypto/suite.ts'
import { RefusedError } from '../../../../src/errors.ts'
import { object } from '../../../../src/json.ts'
import type { Change } from '../../../../src/ledger/change.ts'
import {
  type Asked,
  changesOf,
  checkLedger,
  hasSigned,
  isSameOperation,
  MEMBERS_MS,
  membersToSign,
  type Operation,
  remainingPlans,
  signSteps,
} from '../../../client/membership/api.ts'
import { pinnedPolicyOf } from '../../../client/pinned-policies.ts'
import { ledgerOf } from '../../../client/replies.ts'
import { ask, isNodeFailure, type Target } from '../../../client/rpc.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, sentence, shellWord } from '../../../platform/text.ts'
import { confirm } from '../../confirm.ts'
import { decisionText } from '../../decision/decide.ts'
import { adminKeyOption, missingSignatures, openAdmins } from '../../member/admins.ts'
import { submitFlags } from '../../member/carry-out.ts'
import { withMembersOptions } from '../../member/members-options.ts'
import { fileSteps, withLegend } from '../../member/next-steps.ts'
import { checkPeer } from '../../member/peer-check.ts'
import { printBasis, printNote, printPlans } from '../../member/print.ts'
import { readOperation, writeOperation } from '../../member/signed-file.ts'
import { openSigner } from '../../open-signer.ts'
import { type GlobalOptions, optionalRpcOption, tokenOption } from '../../options.ts'
import { printJson, printText } from '../../output.ts'
import { changeText, operationSummary } from '../../text/change.ts'

interface Options extends GlobalOptions {
  readonly rpc?: string
  readonly token?: string
  readonly policy?: string
  readonly trustNode?: true
  readonly adminKey: readonly string[]
  readonly yes?: true
}

const EXAMPLES = `
Examples:
  qat ledger member sign change.json --admin-key bella.key \\
    --rpc http://n1.example:8480
  qat ledger member sign change.json --admin-key bella.key

The command explains every change in the file, asks for confirmation once, and
signs them all. Admins may sign one file in turn, or each sign a copy. With
--rpc (or QAT_RPC), it compares the changes with the current members, which it
verifies against the trust policy. Without --rpc, it works offline, and also if
the node of QAT_RPC does not respond or no policy is pinned.
`

export function addSignCommand(member: Command): void {
  const command = member
    .command('sign')
    .argument('<file>', 'operation or decision that a command wrote with --out')
    .description("add an admin's signature to an operation or decision")
    .addOption(optionalRpcOption())
    .addOption(tokenOption())
    .addOption(adminKeyOption().makeOptionMandatory())
  withMembersOptions(command)
    .option('--yes', 'do not ask for confirmation at the terminal')
    .addHelpText('after', EXAMPLES)
    .action(async (file: string, _options, self: Command) => {
      const { rpc, ...options } = self.optsWithGlobals<Options>()
      const isIncidental = self.getOptionValueSource('rpc') === 'env' && !options.policy && !options.trustNode
      const why = rpc !== undefined && isIncidental ? await obstacleAt({ ...options, rpc }) : undefined
      if (why !== undefined) printNote(`QAT_RPC is not used: ${why}\n`)
      await sign(file, rpc === undefined || why !== undefined ? options : { ...options, rpc })
    })
}

/** Why the members cannot be verified at a node. Signing needs none, so one that only QAT_RPC names must not prevent it. */
async function obstacleAt(node: Target): Promise<string | undefined> {
  try {
    const access = object(await ask(node, 'access.get'), 'The response')
    if (Array.isArray(access.rights) && !access.rights.includes('read')) return 'The node needs a token.'
    return (await pinnedPolicyOf(ledgerOf(access))) ? undefined : 'No trust policy of its ledger is pinned.'
  } catch (error) {
    if (isNodeFailure(error)) return sentence(error)
    throw error
  }
}

/** What an admin has been shown. */
interface Review {
  readonly signers: readonly Signer[]
  /** The first step that was shown. The ledger has had those before it. */
  readonly from: number
  /** The next steps, once these keys have signed. */
  readonly next: (keyids: readonly string[]) => string
}

async function sign(file: string, { adminKey, rpc, json, yes, ...asked }: Options): Promise<void> {
  if (rpc === undefined && asked.policy !== undefined)
    throw new OperationError('usage', '--policy verifies the members that a node shows. Give --rpc, too.')
  const shown = await readOperation(file)
  const changes = changesOf(shown)
  for (const { what } of changes) await checkPeer(what)
  const { signers, from, next } =
    rpc === undefined
      ? await reviewOffline(file, shown, adminKey)
      : await reviewOnline(file, shown, adminKey, { ...asked, rpc })
  const count = shown.length - from
  for (const signer of signers) {
    if (!shown.slice(from).every((step) => hasSigned(step, signer))) continue
    const keyid = keyId(signer.publicKey)
    throw new RefusedError('bad-change', `The key ${keyid} has already signed this file.`, { keyid })
  }
  if (!yes) await confirm(count > 1 ? `\nSign these ${count} changes?` : '\nSign this?')
  // Another admin may have signed the same file while this one was reading it.
  const operation = await readOperation(file)
  if (!isSameOperation(shown, operation)) {
    const message = `${file} was replaced by another operation meanwhile. Nothing was signed.`
    throw new OperationError('file', message, { path: file })
  }
  const signed = await signSteps(operation.slice(from), signers)
  await writeOperation(file, [...operation.slice(0, from), ...signed], true)
  const byStep = signed.map(({ envelope }) => envelope.signatures.map(({ keyid }) => keyid))
  const ofAll = byStep[0]!.filter((keyid) => byStep.every((keyids) => keyids.includes(keyid)))
  const keyids = signers.map(({ publicKey }) => keyId(publicKey))
  const sequences = {
    ...(changes[0] && { sequence: changes[0].sequence }),
    ...(changes.length > 1 && { sequences: changes.map(({ sequence }) => sequence) }),
  }
  if (json) printJson({ file, ...sequences, keyids, signatures: ofAll.length })
  else
    printText(
      `\nSigned by ${keyids.join(', ')}. ${file} now has ${counted(ofAll.length, 'signature')}.\n${next(ofAll)}`,
    )
}

async function reviewOnline(
  file: string,
  operation: Operation,
  keys: readonly string[],
  asked: Asked,
): Promise<Review> {
  const present = await membersToSign(asked, performance.now() + MEMBERS_MS)
  checkLedger(operation, present.ledger)
  const changes = changesOf(operation)
  const plans = remainingPlans(changes, present)
  const isDecision = changes.length === 0
  if (!isDecision && plans.length === 0)
    throw new RefusedError(
      'stale-change',
      `The ledger has already applied every change in ${file}. There is nothing to sign.`,
    )
  const memberships = isDecision ? [present.membership] : plans.map((plan) => plan.present.membership)
  const signers = await openAdmins(keys, memberships)
  if (isDecision) {
    printNote(decisionText(operation[0]!))
    printBasis(present)
  } else printPlans(plans)
  const flags = await submitFlags(asked, present.ledger, plans)
  const next = (keyids: readonly string[]): string =>
    fileSteps(file, missingSignatures(keyids, memberships), flags)
  return { signers, from: changes.length - plans.length, next }
}

async function reviewOffline(file: string, operation: Operation, keys: readonly string[]): Promise<Review> {
  const signers: Signer[] = []
  for (const key of keys) signers.push(await openSigner(key))
  const changes: readonly Change[] = changesOf(operation)
  const texts = operation.map((step) => (step.change ? changeText(step.change) : decisionText(step)))
  printNote([...texts, ...(changes.length > 1 ? [operationSummary(changes)] : [])].join('\n\n'))
  const what = changes.length > 1 ? 'operation' : changes.length === 1 ? 'change' : 'decision'
  printNote(`\nThe ${what} was not compared with the current members. To do that, give --rpc.`)
  const submit = `qat ledger member submit ${shellWord(file)} --rpc URL --policy POLICY`
  const next = withLegend(`Pass it on, or send it back. When enough admins have signed:\n  ${submit}`)
  return { signers, from: 0, next: () => next }
}
