/** `qat ledger member replace`: replaces the record of a member, for new keys, addresses, patterns or another team. */
import type { Command } from 'commander'
import type { Member } from '../../../../src/ledger/member.ts'
import { isNode } from '../../../../src/ledger/membership.ts'
import {
  type MembersToSign,
  memberNamed,
  membersToSign,
  planPut,
  planRequests,
  type Request,
  withKind,
} from '../../../client/membership/api.ts'
import { type ChangeOptions, carryOut, withChangeOptions } from '../../member/carry-out.ts'
import { readRecords } from '../../member/signed-file.ts'

const EXAMPLES = `
Examples:
  qat ledger member replace n4.json --admin-key admin.key
  qat ledger member replace ci.json --admin-key admin.key
  qat ledger member replace n4/next/member.json n4/next/gateway.json \\
    --out keys.json

FILE is the complete new record with the same name. "qat ledger member record"
prints it. A validator stays a validator, and a learner stays a learner. To give
a node new keys, use "qat node rotate". Several records are one operation.
`

export function addReplaceCommand(member: Command): void {
  const command = member
    .command('replace')
    .argument('<file...>', 'the new member record')
    .description("change a member's keys, addresses or patterns")
  withChangeOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (files: string[], _options, self: Command) =>
      replace(files, self.optsWithGlobals<ChangeOptions>()),
    )
}

async function replace(files: readonly string[], options: ChangeOptions): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const requests = (await readRecords(files)).map(replacement)
  const planFor = (present: MembersToSign) => planRequests(present, requests, options)
  await carryOut(await membersToSign(options, endMs), planFor, options, endMs)
}

function replacement(record: Member): Request {
  return {
    plan: (present, wanted) => {
      const before = memberNamed(present.membership, record.name)
      return planPut(present, isNode(before) ? withKind(record, before.kind) : record, wanted)
    },
  }
}
