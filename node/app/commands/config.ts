/** `qat node config` explains the settings of nodes, and checks them. */
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import type { GlobalOptions } from '../../cli/options.ts'
import { printJson, printText } from '../../cli/output.ts'
import { givenPassphrase } from '../../crypto/given-passphrase.ts'
import { FEATURES } from '../../features/list.ts'
import { archiveSetting } from '../../folder/archive-setting.ts'
import { FILES, readNodeFolder } from '../../folder/layout.ts'
import { checkOwnName } from '../../folder/own-name.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { table } from '../../platform/text.ts'
import { readIdentity } from '../../platform/tls-files.ts'
import { type Explained, explain } from '../explain.ts'
import { settingsCheck, settingsOf } from '../settings.ts'

const EXAMPLES = `
Examples:
  qat node config check --dir ledger/alpha
  qat node config explain webhooks
`

const EXPLAIN_HELP = `
Examples:
  qat node config explain
  qat node config explain rpc
  qat node config explain webhooks.hooks.connector
  qat node config explain --json > qat.schema.json  # JSON Schema for editors

The settings are in DIR/qat.yaml. Options of "qat start" and their environment
variables take precedence.
`

const CHECK_HELP = `
Examples:
  qat node config check --dir ledger/alpha && qat node reload

The command validates DIR/qat.yaml and the files that it refers to, without
starting the node. It also compares "name" with the member record or the keys in
the directory.
`

export function addConfigCommand(program: Command): void {
  const config = program
    .command('config')
    .description('explain and validate the settings of a node')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  config
    .command('explain')
    .description('describe the available settings')
    .argument('[setting]', 'show only this setting and its children')
    .addHelpText('after', EXPLAIN_HELP)
    .action((setting: string | undefined, _options, self: Command) =>
      explainSettings(setting, self.optsWithGlobals<GlobalOptions>()),
    )
  config
    .command('check')
    .description('validate the settings of a node')
    .requiredOption('--dir <dir>', 'data directory of the node')
    .addHelpText('after', CHECK_HELP)
    .action(async (_options, self: Command) =>
      check(self.optsWithGlobals<GlobalOptions & { readonly dir: string }>()),
    )
}

async function explainSettings(setting: string | undefined, { json }: GlobalOptions): Promise<void> {
  const schema = await settingsOf(FEATURES)
  if (json) {
    printJson({ $schema: 'http://json-schema.org/draft-07/schema#', ...schema })
    return
  }
  const all = explain(schema)
  const wanted = setting?.replaceAll('[]', '').replace(/\[\d+\]/g, '')
  const isIn = ({ name }: Explained) => {
    const plain = name.replaceAll('[]', '')
    return wanted === undefined || plain === wanted || plain.startsWith(`${wanted}.`)
  }
  const found = all.filter(isIn)
  if (found.length === 0)
    throw new OperationError(
      'usage',
      `There is no setting "${setting}". "qat node config explain" lists all of them.`,
    )
  const rows = found.map(({ name, takes, meaning }) => [
    name,
    found.length > 1 ? shortened(takes) : takes,
    meaning,
  ])
  printText(table(['SETTING', 'TAKES', 'MEANING'], rows))
}

/** Some settings take one of dozens of names. */
function shortened(takes: string): string {
  return takes.length > 32 ? `${takes.slice(0, 31)}…` : takes
}

async function check({ dir, json }: GlobalOptions & { readonly dir: string }): Promise<void> {
  const { file, config, genesis } = await readNodeFolder(dir)
  await settingsCheck(dir, FEATURES)(file)
  const isNameChecked = await checkOwnName(dir, config, genesis, await givenPassphrase())
  archiveSetting(dir, config)
  const { tls } = config.rpc
  if (tls) await readIdentity({ cert: resolve(dir, tls.cert), key: resolve(dir, tls.key) })
  for (const { name, check } of FEATURES) {
    const settings = config.features[name]
    if (settings) await check?.(dir, settings)
  }
  const path = join(dir, FILES.config)
  if (json) return printJson({ path, ok: true, nameChecked: isNameChecked })
  printText(`${path} is valid.`)
  if (!isNameChecked) {
    printText(
      `Cannot confirm that this is the directory of ${config.name}: its keys were replaced or cannot be ` +
        'decrypted. Encrypted keys need QAT_PASSPHRASE or QAT_PASSPHRASE_FILE.',
    )
  }
}
