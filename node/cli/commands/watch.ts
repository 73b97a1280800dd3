/** `qat watch`: prints new entries when they are recorded. */
import { type Command, Option } from 'commander'
import { INDEX_MAX } from '../../../src/limits.ts'
import type { EntryFilter } from '../../api/entry-filter.ts'
import { matchingEvents } from '../../api/query-match.ts'
import type { LedgerEvent } from '../../api/results.ts'
import { TOPICS, type Topic } from '../../api/topics.ts'
import { subscription } from '../../client/subscription.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted, printable } from '../../platform/text.ts'
import {
  addFilterOptions,
  filterOf,
  type RpcOptions,
  rpcOption,
  tokenOption,
  wholeNumber,
} from '../options.ts'
import { endWithReader, printJson, printText, printWarning } from '../output.ts'
import { stopRequest } from '../stop-request.ts'
import { claimLines, summarizeJson } from '../text/entry.ts'

interface Options extends RpcOptions, EntryFilter {
  readonly topics: readonly Topic[]
  readonly since?: number
}

const EXAMPLES = `
Examples:
  qat watch
  qat watch --source //ci/build --json
  qat watch --topics blocks checkpoints
  qat watch --since 1042

The command prints one line for each new entry. With --since, it first prints
the earlier entries from that index on, without a gap.

If the node closes the connection or does not respond for 10 seconds, the exit
code is 3, and the message says how to continue. Ctrl-C stops the command.

Entries are printed before they are final, so they are not verified, even with a
pinned policy. The command checks only that each entry matches its id and the
filter. "qat ledger follow" follows a ledger without trusting a node.
`

export function addWatchCommand(program: Command): void {
  const command = program
    .command('watch')
    .description('print new entries as they are recorded')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addOption(
      new Option('--topics <topic...>', 'topics to subscribe to').choices(TOPICS).default(['entries']),
    )
    .option('--since <index>', 'start with the entry at this index', wholeNumber(0, INDEX_MAX))
  addFilterOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => watch(command.optsWithGlobals<Options>()))
}

async function watch(options: Options): Promise<void> {
  const { rpc, topics, since: from, json } = options
  endWithReader()
  const stop = new AbortController()
  void stopRequest().then(() => stop.abort())
  const onOpen = () => {
    printWarning(
      'Not verified: this output trusts the node. "qat ledger follow" follows a ledger and verifies it.',
    )
    if (!json) process.stderr.write(`Watching ${rpc}. Ctrl-C stops it.\n`)
  }
  const wanted = { topics, from, filter: filterOf(options), onOpen }
  try {
    for await (const { events } of subscription({ ...options, signal: stop.signal }, wanted)) {
      for (const event of events) {
        if (json) printJson(event)
        else printText(eventLine(event, wanted.filter))
      }
    }
  } catch (error) {
    if (stop.signal.aborted) return
    if (!(error instanceof OperationError) || error.code !== 'connection-lost') throw error
    throw new OperationError(error.code, `${error.message} ${again(error.facts.next)}`, error.facts)
  }
}

function again(next: unknown): string {
  return next === undefined ? 'Run the command again.' : `To continue without a gap, add --since ${next}.`
}

function eventLine(event: LedgerEvent, filter: EntryFilter): string {
  switch (event.topic) {
    case 'entries': {
      const { entry, recorded, status, index, id } = event.entry
      const summary = summarizeJson(entry)
      // The line shows the first event, which should be one that was asked for.
      const claims = [...new Set([...matchingEvents(summary.claims, filter), ...summary.claims])]
      const what = summary.record?.line ?? claimLines({ claims }, 1).join(', ')
      return printable(`${recorded ?? status}  ${index ?? '-'}  ${what}  ${id}`)
    }
    case 'blocks': {
      const { time, height, count, proposer, hash } = event.block
      return printable(
        `${time}  block ${height}  ${counted(count, 'entry', 'entries')}  by ${proposer}  ${hash}`,
      )
    }
    case 'checkpoints': {
      const { size, height, root } = event.checkpoint
      return printable(`final  ${counted(size, 'leaf', 'leaves')}, to block ${height}  root ${root}`)
    }
    case 'progress': {
      const { size, finalSize, height } = event.progress
      return `${counted(size, 'leaf', 'leaves')} to block ${height}, ${finalSize} of them final`
    }
  }
}
