/** `qat ledger member remove`: removes a member. */
import type { Command } from 'commander'
import { type MembersToSign, membersToSign, planRequests, removals } from '../../../client/membership/api.ts'
import { type ChangeOptions, carryOut, withChangeOptions } from '../../member/carry-out.ts'

const EXAMPLES = `
Examples:
  qat ledger member remove n2 gateway-n2 --admin-key admin.key
  qat ledger member remove n2 gateway-n2 --out remove.json \\
    --rpc http://n1.example:8480
  qat ledger member remove ci --admin-key admin.key

Several names form one operation. When you remove a node, also name its gateway
key, which is a separate submitter.

A removed node stops by itself. If the ledger uses the default number of
cosigners, that number is recomputed for the remaining validators. A custom
number is kept if enough validators remain. --cosigners sets a new one.
`

export function addRemoveCommand(member: Command): void {
  const command = member
    .command('remove')
    .argument('<name...>', 'name of the member')
    .description('remove a node, a submitter or an admin')
  withChangeOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (names: string[], _options, self: Command) =>
      remove(names, self.optsWithGlobals<ChangeOptions>()),
    )
}

async function remove(names: readonly string[], options: ChangeOptions): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const present = await membersToSign(options, endMs)
  const requests = removals(present, names, options, names.length === 1)
  await carryOut(present, (now: MembersToSign) => planRequests(now, requests, options), options, endMs)
}
