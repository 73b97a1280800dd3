/** `qat privacy sensitive`: entries whose readers the ledger records. */

import type { Command } from 'commander'
import { array, type Json, object } from '../../../../src/json.ts'
import { INDEX_MAX } from '../../../../src/limits.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { readReply, shortText } from '../../../client/replies.ts'
import { ask, type Params } from '../../../client/rpc.ts'
import { printable, table } from '../../../platform/text.ts'

const EXAMPLES = `
Examples:
  qat privacy sensitive mark ID --reason "Names a customer." --token ...
  qat privacy sensitive show ID
  qat privacy sensitive unmark ID --token ...

ID has 64 hex digits, as printed by "qat query". Marking needs a token with the
role auditor or admin. From then on, the ledger records who reads the entry on a
node.
`

/** The node answers when the ledger has recorded it, or after 10 s. */
const RECORD_MS = 15_000

export function addSensitiveCommand(program: Command): void {
  const sensitive = program
    .command('sensitive')
    .description('mark sensitive entries; show who has read them')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  const subcommand = (name: string, description: string) =>
    sensitive
      .command(name)
      .description(description)
      .argument('<id>', 'id of the entry')
      .addOption(rpcOption())
      .addOption(tokenOption())
      .addHelpText('after', EXAMPLES)
  subcommand('show', 'show the mark of an entry, and who has read it since').action(
    async (id: string, _options, command: Command) => run('sensitive.get', { id }, command),
  )
  subcommand('mark', 'mark an entry, so that reads of it are recorded')
    .requiredOption('--reason <text>', 'why it is sensitive; every reader of the entry sees it')
    .action(async (id: string, { reason }: { reason: string }, command: Command) =>
      run('sensitive.mark', { id, reason }, command),
    )
  subcommand('unmark', 'remove the mark').action(async (id: string, _options, command: Command) =>
    run('sensitive.unmark', { id }, command),
  )
}

async function run<Name extends 'sensitive.get' | 'sensitive.mark' | 'sensitive.unmark'>(
  method: Name,
  params: Params<Name>,
  command: Command,
): Promise<void> {
  const options = command.optsWithGlobals<RpcOptions>()
  const reply = await ask(options, method, params, method === 'sensitive.get' ? undefined : RECORD_MS)
  if (options.json) printJson(reply)
  else printText(readReply(reply, sensitiveText))
}

function sensitiveText(reply: Json): string {
  const { mark, looks } = object(reply, 'The response')
  const said = mark === undefined ? 'The entry is not marked as sensitive.' : markText(mark)
  if (looks === undefined) return said
  const rows = array(looks, '"looks"', 0, INDEX_MAX).map((item) => {
    const { by, through, time, node } = object(item, 'A read')
    const reader = by === undefined ? '(unknown)' : shortText(by, '"by"')
    return [timeText(time), reader, shortText(through, '"through"'), shortText(node, '"node"')]
  })
  if (rows.length === 0) return `${said}\nNobody has read it while it was marked.`
  return `${said}\n\n${table(['READ (UTC)', 'BY', 'THROUGH', 'NODE'], rows)}`
}

function markText(mark: Json): string {
  const { by, reason, time } = object(mark, '"mark"')
  const facts = `Marked as sensitive by ${shortText(by, '"by"')} at ${timeText(time)} UTC:`
  return printable(`${facts} ${shortText(reason, '"reason"')}`)
}

const timeText = (time: Json | undefined) => shortText(time, '"time"').slice(0, 19).replace('T', ' ')
