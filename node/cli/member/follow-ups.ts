/** Points out what an operation leaves undone that usually belongs to it. */
import { gatewayName } from '../../api/own-event.ts'
import type { Asked, Plan } from '../../client/membership/api.ts'
import { changeCommand, nodeFlags, withLegend } from './next-steps.ts'
import { printNote } from './print.ts'

/** @param file holds the operation, if it has not been submitted yet */
export async function printFollowUps(plans: readonly Plan[], asked: Asked, file?: string): Promise<void> {
  const { ledger, membership: before } = plans[0]!.present
  const { after } = plans.at(-1)!
  const gateways = plans
    .flatMap((plan) => plan.after.leaving ?? [])
    .map(gatewayName)
    .filter((gateway) => after.members.some(({ name }) => name === gateway))
  const learners = after.learners.map(({ name }) => name).filter((name) => !before.nodeByName.has(name))
  const command = async (verb: string, names: readonly string[]): Promise<string> =>
    changeCommand(
      [verb, ...names],
      after.adminQuorum,
      await nodeFlags(asked, ledger),
      `${verb}-${names[0]}.json`,
    )
  // A second file cannot be prepared before the first one is submitted: both would have the same sequence number.
  if (gateways.length > 0) {
    const how =
      file === undefined
        ? withLegend(`To remove it, too:\n  ${await command('remove', gateways)}`)
        : `To remove it in the same round, delete ${file}, and rerun the command with this name, too: ${gateways.join(' ')}`
    printNote(`\nThe key of a removed node's gateway may still sign entries. ${how}`)
  }
  if (learners.length > 0) {
    const how =
      file === undefined
        ? withLegend(`To make it a validator when it has caught up:\n  ${await command('promote', learners)}`)
        : `For a validator in one round, delete ${file}, and give both its member.json and its gateway.json, without --learner.`
    printNote(`\nAfter this, ${learners.join(', ')} is a learner, which neither votes nor cosigns. ${how}`)
  }
}
