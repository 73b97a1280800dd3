/** `qat get`: shows one entry by its id or index. */
import type { Command } from 'commander'
import type { Json } from '../../../src/json.ts'
import { fieldLine } from '../../client/erasures.ts'
import { isEntryId } from '../../client/replies.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { linearizableOption, type RpcOptions, rpcOption, tokenOption } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { fieldStates, policyOption, type ReadTarget, readEntry, sayVerified } from '../read-entries.ts'
import { entryJson, entrySheet } from '../text/entry.ts'

interface Options extends RpcOptions, ReadTarget {
  readonly event?: string
  readonly linearizable?: true
}

const EXAMPLES = `
Examples:
  qat get 42
  qat get 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08 \\
    --json
  qat get 42 --event build-17

Before protocol version 3, several events may share an entry.

With a given or pinned trust policy, the command verifies the entry's content,
index, block, time and submitter. Without one, it checks only that the content
matches the id, and says so on standard error.
`

export function addGetCommand(program: Command): void {
  program
    .command('get')
    .argument('<id>', 'id of the entry (64 hex digits) or its index')
    .description('show one entry')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--event <id>', 'show only this event of an entry with several')
    .addOption(policyOption())
    .addOption(linearizableOption())
    .addHelpText('after', EXAMPLES)
    .action(async (id: string, _options, command: Command) => get(id, command.optsWithGlobals<Options>()))
}

async function get(id: string, options: Options): Promise<void> {
  const how = { linearizable: options.linearizable === true, showsStatus: true }
  const view = await readEntry(options, entryName(id), how)
  const { payload } = entryJson(view, options.event)
  const fields = await fieldStates(options, payload)
  if (options.json) {
    const erased = fields.flatMap(({ pointer, event, erasure }) =>
      erasure ? [{ event: event.id!, pointer, decision: erasure.entry.id, reason: erasure.reason }] : [],
    )
    printJson({ ...entryJson(view, options.event), ...(erased.length > 0 && { erased }) })
  } else printText(entrySheet(view, options.event, fields.map(fieldLine)))
  await sayVerified(options)
}

/** The RPC parameters for an id or index. Throws OperationError `usage` for other text. */
export function entryName(spelled: string): Record<string, Json> {
  if (isEntryId(spelled)) return { id: spelled }
  if (/^(?:0|[1-9]\d{0,14})$/.test(spelled)) return { index: Number(spelled) }
  throw new OperationError(
    'usage',
    `"${spelled}" does not identify an entry: give an id (64 lower-case hex digits) or an index.`,
  )
}
