/** `qat ledger member rules`: puts the next version of the rules for blocks in force, after an upgrade of all nodes. */
import type { Command } from 'commander'
import { type MembersToSign, membersToSign, planChange } from '../../../client/membership/api.ts'
import { presentCluster } from '../../../client/membership/present.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { type ChangeOptions, carryOut, withChangeOptions } from '../../member/carry-out.ts'
import { printNote } from '../../member/print.ts'

const EXAMPLES = `
Examples:
  qat ledger member rules --admin-key admin.key
  qat ledger member rules --admin-key admin.key --dry-run

Run this command after all nodes have been upgraded to a release with a new
protocol version; the release notes say when there is one. Until then, each node
can be rolled back. Afterwards, a node with an older release stops with an
error. "qat status" shows the release of each node.
`

export function addRulesCommand(member: Command): void {
  const command = member.command('rules').description('activate the next protocol version')
  withChangeOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, self: Command) => raise(self.optsWithGlobals<ChangeOptions>()))
}

async function raise(options: ChangeOptions): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const present = await membersToSign(options, endMs)
  const rules = present.membership.rules + 1
  const { nodes } = await presentCluster(options, endMs - performance.now())
  const unready = nodes.filter((node) => !node.online || (node.rules ?? 1) < rules).map(({ name }) => name)
  if (unready.length > 0) {
    const why = `Protocol version ${rules} would stop nodes that do not support it or are offline: ${unready.join(', ')}.`
    const isKnown = nodes.some((node) => (node.rules ?? 1) >= rules)
    const remedy = isKnown
      ? 'Upgrade and start them first.'
      : 'No node supports it. Unless a new release adds it, there is nothing to do.'
    if (!options.force) throw new OperationError('would-stand-still', `${why} ${remedy}`)
    printNote(`Warning: ${why}`)
  }
  // A change always names a member. The record of this one stays as it is.
  const planFor = (now: MembersToSign) => [
    planChange(now, { put: now.membership.admins[0]! }, { ...options, rules }),
  ]
  await carryOut(present, planFor, options, endMs)
}
