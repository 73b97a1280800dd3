/** `qat node upgrade`: brings the directories of stopped nodes from an earlier release to this one. */
import { existsSync } from 'node:fs'
import type { Command } from 'commander'
import { configPath, nodeFoldersIn } from '../../folder/layout.ts'
import { upgradeFolder, upgradeIndexes } from '../../folder/upgrade.ts'
import type { GlobalOptions } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { createProgress } from '../progress.ts'
import { upgradeText } from '../text/upgrade.ts'

interface Options extends GlobalOptions {
  readonly dir: string
}

const EXAMPLES = `
Examples:
  qat node upgrade --dir ledger/alpha
  qat node upgrade --dir .devnet

Stop the node first. The command upgrades its settings, tokens and store, and
needs no key. You can interrupt and rerun it. It also moves the indexes to files
of their own, after which earlier releases cannot open the store. "qat start"
does the same except for that step, so that you can still roll back.

A node of the first release (its store has layout 3) cannot connect to upgraded
nodes, and cannot be rolled back after the upgrade. So stop all nodes of such a
ledger, and upgrade them together.
`

export function addUpgradeCommand(program: Command): void {
  program
    .command('upgrade')
    .description('upgrade the directory of a node that an earlier release wrote')
    .requiredOption('--dir <dir>', 'directory of a stopped node, or one that contains those of several')
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => upgrade(command.optsWithGlobals<Options>()))
}

async function upgrade({ dir, json }: Options): Promise<void> {
  const inside = existsSync(configPath(dir)) ? [] : nodeFoldersIn(dir)
  for (const folder of inside.length > 0 ? inside : [dir]) {
    let upgraded = await upgradeFolder(folder)
    const progress = createProgress(json === true)
    const indexing = upgradeIndexes(folder, (done, total) =>
      progress.update('Indexing', done, total, 'blocks'),
    )
    if (await indexing.finally(() => progress.end()))
      upgraded = { ...upgraded, steps: [...upgraded.steps, 'indexes'] }
    if (json) printJson({ dir: folder, ...upgraded })
    else printText(upgradeText(folder, upgraded))
  }
}
