import { type Command, Option } from 'commander'

/** Adds the options that say what proves the members. */
export function withMembersOptions(command: Command): Command {
  return command
    .option(
      '--policy <file>',
      "the ledger's trust policy, to verify the current members (default: the pinned one)",
    )
    .addOption(
      new Option(
        '--trust-node',
        'do not verify the current members; only if you trust the node at --rpc',
      ).conflicts('policy'),
    )
}
