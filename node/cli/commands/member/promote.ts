/** `qat ledger member promote`: turns a learner that has caught up into a validator. */
import type { Command } from 'commander'
import { RefusedError } from '../../../../src/errors.ts'
import { isNode } from '../../../../src/ledger/membership.ts'
import {
  type MembersToSign,
  memberNamed,
  membersToSign,
  planPut,
  planRequests,
  type Request,
} from '../../../client/membership/api.ts'
import { type ChangeOptions, carryOut, withChangeOptions } from '../../member/carry-out.ts'
import { aKind } from '../../text/kind.ts'

const EXAMPLES = `
Examples:
  qat ledger member promote n5 --admin-key admin.key
  qat ledger member promote n5 --admin-key admin.key --cosigners 4

The cluster refuses a learner that has not caught up. The command then retries
until --timeout.
`

export function addPromoteCommand(member: Command): void {
  const command = member
    .command('promote')
    .argument('<name...>', 'name of the learner')
    .description('promote a learner to validator')
  withChangeOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, self: Command) =>
      promote(names, self.optsWithGlobals<ChangeOptions>()),
    )
}

async function promote(names: readonly string[], options: ChangeOptions): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const planFor = (present: MembersToSign) => planRequests(present, names.map(promotion), options)
  await carryOut(await membersToSign(options, endMs), planFor, options, endMs)
}

function promotion(name: string): Request {
  return {
    plan: (present, wanted) => {
      const record = memberNamed(present.membership, name)
      if (isNode(record)) return planPut(present, { ...record, kind: 'validator' }, wanted)
      throw new RefusedError(
        'bad-change',
        `${name} is ${aKind(record.kind)}; only a learner can be promoted.`,
      )
    },
  }
}
