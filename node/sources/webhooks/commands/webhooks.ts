/** `qat source webhooks`: the deliveries on a node that the ledger refuses. */

import type { Command } from 'commander'
import { array, count, type Json, object } from '../../../../src/json.ts'
import { INDEX_MAX } from '../../../../src/limits.ts'
import { RpcError } from '../../../api/errors.ts'
import { refusedTable } from '../../../cli/commands/spool/status.ts'
import { confirm } from '../../../cli/confirm.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { readReply, shortText } from '../../../client/replies.ts'
import { ask, type Params } from '../../../client/rpc.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted } from '../../../platform/text.ts'
import type { SetAside } from '../../../spool/summary.ts'

const EXAMPLES = `
Examples:
  qat source webhooks status --token ...
  qat source webhooks discard --token ...

A node keeps refused deliveries in a dead-letter queue and retries them at least
hourly, because a membership change may permit them. "discard" deletes them
permanently. The token needs the operator or admin role. For
"qat source gateway", see "qat agent spool status".
`

export function addWebhooksCommand(program: Command): void {
  const webhooks = program
    .command('webhooks')
    .description('show and remove deliveries that the ledger refuses')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  const subcommand = (name: string, description: string, run: (options: RpcOptions) => Promise<void>) =>
    webhooks
      .command(name)
      .description(description)
      .addOption(rpcOption())
      .addOption(tokenOption())
      .addHelpText('after', EXAMPLES)
      .action(async (_options, command: Command) => run(command.optsWithGlobals<RpcOptions>()))
  subcommand('status', 'show the waiting and the refused deliveries', status)
  subcommand('discard', 'delete the refused deliveries', discard)
}

async function status(options: RpcOptions): Promise<void> {
  const reply = await askHooks(options, 'webhooks.status')
  if (options.json) return printJson(reply)
  const { waiting, refused } = readReply(reply, statusOf)
  printText(
    waiting === 0 ? 'No events are waiting.' : `${counted(waiting, 'delivery', 'deliveries')} waiting`,
  )
  if (refused.length === 0) return
  printText(`\n${refusedTable(refused)}`)
  printText('\nTo remove them: qat source webhooks discard')
}

async function discard(options: RpcOptions): Promise<void> {
  const { refused } = readReply(await askHooks(options, 'webhooks.status'), statusOf)
  if (refused.length > 0 && !options.json) printText(refusedTable(refused))
  if (refused.length > 0) await confirm('Remove these deliveries?', 'Nothing was removed.')
  const numbers = refused.map(({ number }) => number)
  const discarded = readReply(await askHooks(options, 'webhooks.discard', { numbers }), (reply) =>
    count(object(reply, 'The response').discarded, '"discarded"'),
  )
  if (options.json) printJson({ discarded, refused: refused.map((each) => ({ ...each })) })
  else printText(`${counted(discarded, 'delivery', 'deliveries')} removed`)
}

async function askHooks<Name extends 'webhooks.status' | 'webhooks.discard'>(
  options: RpcOptions,
  method: Name,
  params?: Params<Name>,
): Promise<Json> {
  try {
    return await ask(options, method, params)
  } catch (error) {
    if (!(error instanceof RpcError && error.code === 'method-not-found')) throw error
    throw new OperationError('not-found', 'This node accepts no webhooks: "webhooks" is not in its qat.yaml.')
  }
}

function statusOf(reply: Json): { readonly waiting: number; readonly refused: readonly SetAside[] } {
  const { waiting, refused } = object(reply, 'The response')
  return {
    waiting: count(waiting, '"waiting"'),
    refused: array(refused, '"refused"', 0, INDEX_MAX).map((item) => {
      const { number, events, refusal } = object(item, 'A delivery')
      const { code, message } = object(refusal, '"refusal"')
      return {
        number: count(number, '"number"'),
        events: array(events, '"events"', 0, INDEX_MAX).map((event) => {
          const { source, id } = object(event, 'An event')
          return { source: shortText(source, '"source"'), id: shortText(id, '"id"') }
        }),
        refusal: { code: shortText(code, '"code"'), message: shortText(message, '"message"') },
      }
    }),
  }
}
