/** The pages of docs/reference/, made from what the code declares. */

import type { Command } from 'commander'
import { RPC_ERRORS } from '../../node/api/errors.ts'
import { explain } from '../../node/app/explain.ts'
import { createProgram } from '../../node/app/programs/qat.ts'
import { settingsOf } from '../../node/app/settings.ts'
import { TOKEN_REVOKED } from '../../node/app/shared-tokens.ts'
import { OLD_SPELLINGS } from '../../node/cli/spellings.ts'
import { FEATURES } from '../../node/features/list.ts'
import { ALL_RIGHTS, hasRight, type Need, ROLES, type Role } from '../../node/rpc/roles.ts'
import { EVIDENCE_EVENT_TYPE } from '../../src/ledger/evidence-event.ts'
import { clientApi } from './client-api.ts'
import type { Offer } from './full-node.ts'
import { code, table } from './markdown.ts'
import { formatted } from './method-table.ts'

const COLUMNS = 100

/** Each page by its file name. */
export async function referencePages(offer: Offer): Promise<Readonly<Record<string, string>>> {
  return {
    'client.md': clientPage(),
    'commands.md': await commandsPage(),
    'rpc.md': rpcPage(offer),
    'settings.md': await settingsPage(),
    'metrics.md': metricsPage(offer),
    'events.md': eventsPage(),
  }
}

function page(title: string, ...parts: readonly string[]): string {
  return [`# ${title}`, '<!-- Generated from the code by "npm run docs". Change it there. -->', ...parts, '']
    .join('\n\n')
    .replace(/\n+$/, '\n')
}

export function clientPage(): string {
  const intro =
    'This page lists the exports of `quantum-audit-trail/client`. [The client library](../guides/client.md) shows how to use it.'
  // The formatter also breaks the lines of code in Markdown.
  return formatted(page('Client library', intro, ...clientApi()), 'docs/reference/client.md')
}

async function commandsPage(): Promise<string> {
  const program = await createProgram()
  const parts = program.commands.flatMap((command) => {
    const name = command.name()
    return [`## qat ${name}`, ...within(command).map((each) => ['```text', helpOf(each), '```'].join('\n'))]
  })
  const intro =
    'This page shows the output of `qat COMMAND --help`. Each command also takes `--json`, and then prints JSON lines.'
  return page(
    'Commands',
    intro,
    ['```text', [helpOf(program), ...program.topics.values()].join('\n\n').trim(), '```'].join('\n'),
    '## Old names',
    'These names still work, with the same output and exit codes.',
    table(
      ['old', 'current'],
      [...OLD_SPELLINGS].map(([old, current]) => [code(`qat ${old}`), code(`qat ${current.join(' ')}`)]),
    ),
    ...parts,
  )
}

function within(command: Command): Command[] {
  return [command, ...command.commands.flatMap(within)]
}

function helpOf(command: Command): string {
  let help = ''
  command.configureOutput({ writeOut: (text) => (help += text), getOutHelpWidth: () => COLUMNS }).outputHelp()
  return help
    .replace(/\nGlobal Options:\n(?: .*\n)+/, '')
    .replace(/^ +-h, --help .*\n/m, '')
    .trim()
}

function rpcPage({ methods, paths }: Offer): string {
  const rows = methods.map(({ name, summary, params, 'x-needs': needs, 'x-idempotent': isIdempotent }) => {
    const names = params.map((param) => code(param.name + (param.required ? '' : '?')))
    return [code(name), summary, names.join(', '), needs, isIdempotent ? 'yes' : '']
  })
  return page(
    'JSON-RPC',
    'A node serves JSON-RPC 2.0 at `POST /rpc` or on the WebSocket `/ws`. `rpc.discover` returns the JSON Schema of each parameter and ' +
      'result. [How calls behave](../../node/rpc/README.md) explains stages, pages of results and subscriptions.',
    '## Methods',
    'A question mark means that the parameter is optional. Clients retry an idempotent method, also at another node.',
    table(['method', 'what it does', 'parameters', 'needs', 'idempotent'], rows),
    '## Other paths',
    table(
      ['path', 'needs'],
      Object.entries(paths).map(([path, needs]) => [code(path), needs]),
    ),
    '## Permissions by role',
    '`nothing` means that no token is needed. Tokens of readers and submitters may be limited to some sources and types.',
    table(['right', ...ROLES], ALL_RIGHTS.map(rightRow)),
    '## Errors',
    '`data.code` holds this name or a more specific one.',
    table(
      ['code', 'name', 'meaning'],
      Object.entries(RPC_ERRORS).map(([name, { code: number, meaning }]) => [
        `${number}`,
        code(name),
        meaning,
      ]),
    ),
  )
}

function rightRow(right: Exclude<Need, 'nothing'>): string[] {
  const may = (role: Role, pattern: string) =>
    hasRight({ name: 'nobody', role, sources: [pattern], types: [pattern] }, right)
  return [right, ...ROLES.map((role) => (may(role, 'a') ? 'yes' : may(role, '*') ? 'without limits' : ''))]
}

async function settingsPage(): Promise<string> {
  const rows = explain(await settingsOf(FEATURES)).map(({ name, takes, meaning }) => [
    code(name),
    takes,
    meaning,
  ])
  return page(
    'Settings',
    'These are the settings of `qat.yaml`. `qat node config explain NAME` shows them, and `qat node config check --dir ' +
      'DIR` validates them. After a change, run `qat node reload`, which reports what needs a restart.',
    table(['setting', 'takes', 'meaning'], rows),
  )
}

/** Every program with Node.js has these, and prom-client documents them. */
const OF_ANY_PROCESS = /^qat_(?:process|nodejs)_/

function metricsPage({ metrics }: Offer): string {
  const rows = metrics
    .filter(({ name }) => !OF_ANY_PROCESS.test(name))
    .map(({ name, type, labelNames, help }) => [code(name), type, labelNames.map(code).join(', '), help])
  return page(
    'Metrics',
    'A node serves these Prometheus metrics at `/metrics`, with the labels `node` and `ledger`, for enabled features ' +
      'only. `qat_process_…` and `qat_nodejs_…` are the default metrics of ' +
      '[prom-client](https://github.com/siimon/prom-client#default-metrics). [Monitoring](../operations/monitoring.md#prometheus) has ' +
      'rules and a dashboard.',
    table(['metric', 'type', 'labels', 'meaning'], rows.toSorted()),
  )
}

function eventsPage(): string {
  const own = {
    [EVIDENCE_EVENT_TYPE]: 'A validator has signed two statements that contradict each other',
    [TOKEN_REVOKED]: 'A token that several nodes take was revoked on all of them',
  }
  const rows = [{ events: own }, ...FEATURES].flatMap(({ events = {} }) => Object.entries(events))
  return page(
    'Events of the ledger',
    'Nodes record these events themselves. Find them like any other, with `qat query --type TYPE`.',
    table(
      ['type', 'meaning'],
      rows.map(([type, meaning]) => [code(type), meaning]),
    ),
    'Genesis, membership changes and admin decisions are entries, but not events: see ' +
      '[FORMATS.md](../../src/FORMATS.md).',
  )
}
