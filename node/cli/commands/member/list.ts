/** `qat ledger member list`: shows the present members and quorums. */

import type { Command } from 'commander'
import { keyId } from '../../../../src/crypto/keys.ts'
import { type Member, memberToJson } from '../../../../src/ledger/member.ts'
import { isNode } from '../../../../src/ledger/membership.ts'
import { asOfText } from '../../../../src/light/view-age.ts'
import { type Asked, MAY_BE_OLD, MEMBERS_MS, membersToList } from '../../../client/membership/api.ts'
import { factSheet, table } from '../../../platform/text.ts'
import { withMembersOptions } from '../../member/members-options.ts'
import { printNote } from '../../member/print.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../options.ts'
import { printJson, printText, printWarning } from '../../output.ts'
import { cosignersText } from '../../text/change.ts'

type Options = RpcOptions & Asked

const EXAMPLES = `
Examples:
  qat ledger member list
  qat ledger member list --rpc http://10.0.0.7:8480 --json

--json prints the complete member records. The members are verified against the
ledger's trust policy. Without one, the command prints the node's unverified
response, with a warning.
`

export function addListCommand(member: Command): void {
  const command = member
    .command('list')
    .description('show the current members and quorums')
    .addOption(rpcOption())
    .addOption(tokenOption())
  withMembersOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, self: Command) => list(self.optsWithGlobals<Options>()))
}

const COLUMNS = ['NAME', 'KIND', 'TEAM', 'KEY', 'ADDRESS, OR PERMITTED EVENTS'] as const

async function list(options: Options): Promise<void> {
  const { ledger, membership, warning, asOf } = await membersToList(options, performance.now() + MEMBERS_MS)
  if (warning !== undefined) printNote(`Warning: ${warning}\n`)
  else if (!asOf) printWarning(MAY_BE_OLD)
  const { sequence, cosigners, adminQuorum, rules, members, validators, learners, admins, submitters } =
    membership
  if (options.json) {
    printJson({
      ledger,
      sequence,
      cosigners,
      adminQuorum,
      rules,
      members: members.map(memberToJson),
      ...(asOf ? { asOf } : warning === undefined && { incomplete: MAY_BE_OLD }),
    })
    return
  }
  const facts = factSheet([
    ['Ledger', ledger],
    ['As of', asOf && asOfText(asOf)],
    ['Changes', sequence],
    ['Cosigners', cosignersText(membership)],
    ['Admins', `${adminQuorum} of ${admins.length} must sign a change`],
  ])
  const rows = [...validators, ...learners, ...admins, ...submitters].map(cells)
  printText(`${facts}\n\n${table(COLUMNS, rows)}`)
  const plain = [...validators, ...learners].filter(({ url }) => url.startsWith('http:'))
  if (options.rpc.startsWith('https:') && plain.length > 0)
    printNote(`\n${withoutTls(plain.map(({ name }) => name))}`)
}

const withoutTls = (names: readonly string[]): string =>
  `The records of ${names.join(', ')} have http://. If such a node now has "rpc.tls" in its qat.yaml, print its record with "qat ledger member record --kind node --dir DIR", and give that to "qat ledger member replace".`

function cells(member: Member): string[] {
  const { name, kind, team } = member
  const key = keyId(isNode(member) ? member.nodeKey : member.key)
  return [name, kind, team, key, about(member)]
}

function about(member: Member): string {
  if (isNode(member)) return [...member.addresses, member.url].join(' ')
  if (member.kind === 'admin') return '-'
  return `${member.types.join(' ')} from ${member.sources.join(' ')}`
}
