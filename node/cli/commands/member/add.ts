/** `qat ledger member add`: admits a member. A node becomes a learner first, and a validator when it has caught up. */
import { type Command, Option } from 'commander'
import { equalBytes } from '../../../../src/bytes.ts'
import { RefusedError } from '../../../../src/errors.ts'
import { encodeMember, type Member } from '../../../../src/ledger/member.ts'
import { isNode } from '../../../../src/ledger/membership.ts'
import {
  type MembersToSign,
  membersToSign,
  planPut,
  planRequests,
  type Request,
  removals,
  withKind,
} from '../../../client/membership/api.ts'
import { CATCH_UP_SECONDS, type ChangeOptions, carryOut, withChangeOptions } from '../../member/carry-out.ts'
import { readRecords } from '../../member/signed-file.ts'
import { aKind } from '../../text/kind.ts'

interface Options extends ChangeOptions {
  readonly learner?: true
  readonly remove?: readonly string[]
}

const EXAMPLES = `
Examples:
  qat ledger member add n5/member.json n5/gateway.json --admin-key admin.key
  qat ledger member add n5/member.json n5/gateway.json --out add-n5.json
  qat ledger member add n6/member.json --admin-key admin.key --learner
  qat ledger member add ci.json --admin-key admin.key
  qat ledger member add bella.json carl.json --admin-key admin.key \\
    --admin-quorum 2
  qat ledger member add dora.json --remove carl --out swap.json

FILE is a member record from "qat node join" (for a node) or
"qat ledger member record". All changes of one command are one operation, which
each admin signs once.

A node joins as a learner: it stores and serves the ledger, but does not vote or
cosign. Once it is running and has caught up, a second change promotes it to
validator. With --learner, or with --out and only the node's record, it stays a
learner until "qat ledger member promote".

You can rerun the command if it was interrupted.
`

export function addAddCommand(member: Command): void {
  const command = member
    .command('add')
    .argument('<file...>', 'the member record')
    .description('admit a node, a submitter or an admin')
  withChangeOptions(command, { timeoutSeconds: CATCH_UP_SECONDS })
    .option('--learner', 'keep the node as a learner: do not make it a validator')
    .option('--remove <name...>', 'then remove these members, which the new ones replace')
    // The name of this option in the first release.
    .addOption(new Option('--learner-only').implies({ learner: true }).hideHelp())
    .addHelpText('after', EXAMPLES)
    .action(async (files: string[], _options, self: Command) => add(files, self.optsWithGlobals<Options>()))
}

async function add(files: readonly string[], options: Options): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const { learner, out, remove = [] } = options
  const records = (await readRecords(files)).map((record) => withKind(record, 'learner'))
  // Scripts for earlier releases start the node after they have submitted such a file, and promote it by another one.
  const isAdmissionOnly = out !== undefined && records.length === 1 && remove.length === 0
  const promotes = !learner && !isAdmissionOnly
  const present = await membersToSign(options, endMs)
  const requests = [
    ...records.map((record) => admission(record, promotes)),
    ...(promotes ? records.filter(isNode).map(promotion) : []),
    ...removals(present, remove, options, false),
  ]
  await carryOut(
    present,
    (now: MembersToSign) => planRequests(now, requests, options),
    options,
    endMs,
    promotes,
  )
}

/** A node that has become a validator meanwhile stays one. */
function admission(record: Member, mayBeValidator: boolean): Request {
  const forms = mayBeValidator ? [record, withKind(record, 'validator')] : [record]
  return {
    plan: (present, wanted) => {
      const found = present.membership.members.find(({ name }) => name === record.name)
      if (found && !forms.some((form) => isSame(found, form))) throw taken(found)
      return planPut(present, found ?? record, wanted)
    },
  }
}

function promotion(record: Member): Request {
  return {
    changesValidators: true,
    plan: (present, wanted) => planPut(present, withKind(record, 'validator'), wanted),
  }
}

function isSame(one: Member, other: Member): boolean {
  return equalBytes(encodeMember(one), encodeMember(other))
}

function taken({ name, kind }: Member): RefusedError {
  return new RefusedError(
    'bad-change',
    `${name} is already ${aKind(kind)}. To change its record: qat ledger member replace FILE`,
  )
}
