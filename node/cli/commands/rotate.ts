/** `qat node rotate`: gives a node new keys. It uses the old ones until the change of its record is certified. */
import type { Command } from 'commander'
import { keyId } from '../../../src/crypto/keys.ts'
import { RefusedError } from '../../../src/errors.ts'
import type { NodeMember, Submitter } from '../../../src/ledger/member.ts'
import { isNode } from '../../../src/ledger/membership.ts'
import { gatewayName } from '../../api/own-event.ts'
import { type MembersToSign, memberNamed, membersToSign, planChange } from '../../client/membership/api.ts'
import { factSheet } from '../../platform/text.ts'
import { folderPassphrase } from '../folder-passphrase.ts'
import { type ChangeOptions, carryOut, withChangeOptions } from '../member/carry-out.ts'
import { changeCommand, nodeFlags, withLegend } from '../member/next-steps.ts'
import { printJson, printText } from '../output.ts'

interface Options extends ChangeOptions {
  readonly dir: string
  readonly gateway?: true
}

const EXAMPLES = `
Examples:
  qat node rotate --dir ledger/charlie --admin-key admin.key
  qat node rotate --dir ledger/charlie
  qat node rotate --dir ledger/charlie --out new-keys.json
  qat node rotate --dir ledger/charlie --gateway --admin-key admin.key

The command writes new keys to DIR/next, and a record with them to
DIR/next/member.json. Without --admin-key, give this record to an admin, or
write the change with --out for the admins to sign.

When the change is certified, the running node replaces its old keys, and
restarts with the new ones. The old keys are deleted, or moved to DIR/spent if
the store may lack some of their signatures. So copy the directory after the
change, not before.

With --gateway, the command rotates the gateway key, which signs events for
token clients. Its record is DIR/next/gateway.json. To rotate both in one round
of signatures, run the command with and without --gateway, omitting --admin-key.

You can rerun the command if it was interrupted. It reuses keys that are already
in DIR/next, including those from "qat node restore" and
"qat node fsck --repair".
`

export function addRotateCommand(program: Command): void {
  const command = program
    .command('rotate')
    .description('rotate the keys of a node')
    .requiredOption('--dir <dir>', 'data directory of the node')
    .option('--gateway', "rotate the gateway key instead of the node's keys")
  withChangeOptions(command, { keyNeeded: false })
    .addHelpText('after', EXAMPLES)
    .action(async (_options, self: Command) => rotate(self.optsWithGlobals<Options>()))
}

async function rotate(options: Options): Promise<void> {
  const { dir, adminKey, gateway, json } = options
  const endMs = performance.now() + 1_000 * options.timeout
  const passphrase = await folderPassphrase(dir)
  const { readNodeFolder } = await import('../../folder/layout.ts')
  const { pendingRecords, prepareGatewayKey, prepareNewKeys } = await import('../../folder/new-keys.ts') // large, and not needed by other commands
  const { config, genesis } = await readNodeFolder(dir)
  const present = await membersToSign(options, endMs, genesis)
  const prepare = ({ membership }: MembersToSign) => {
    const before = memberNamed(membership, gateway ? gatewayName(config.name) : config.name)
    if (isNode(before)) return prepareNewKeys(dir, before, passphrase)
    if (gateway && before.kind === 'submitter') return prepareGatewayKey(dir, before, passphrase)
    throw new RefusedError('bad-change', `${before.name} is a ${before.kind}, not a node.`)
  }
  if (adminKey === undefined && options.out === undefined) {
    const { path, record } = await prepare(present)
    const flags = await nodeFlags(options, present.ledger)
    const out = `rotate-${config.name}.json`
    const next = changeCommand(
      ['replace', ...pendingRecords(dir)],
      present.membership.adminQuorum,
      flags,
      out,
    )
    return printRecord(path, record, next, json)
  }
  const planFor = async (now: MembersToSign) => [
    planChange(now, { put: (await prepare(now)).record }, options),
  ]
  await carryOut(present, planFor, options, endMs)
}

function printRecord(path: string, record: NodeMember | Submitter, next: string, json = false): void {
  const keys: Record<string, string> =
    record.kind === 'submitter'
      ? { key: keyId(record.key) }
      : { nodeKey: keyId(record.nodeKey), cosignerKey: keyId(record.cosignerKey) }
  if (json) {
    printJson({ name: record.name, record: path, ...keys })
    return
  }
  const titles: Record<string, string> = { key: 'Key', nodeKey: 'Node key', cosignerKey: 'Cosigner key' }
  const facts = factSheet([
    ...Object.entries(keys).map(([field, id]) => [titles[field]!, id] as const),
    ['Record', path],
  ])
  printText(withLegend(`${facts}\n\nNext, an admin compares the keys, and runs:\n  ${next}`))
}
