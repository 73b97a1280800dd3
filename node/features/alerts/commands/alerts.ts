/** `qat alerts`: what needs somebody's attention, and the rules for it. */

import type { Command } from 'commander'
import { array, type Json, type JsonObject, object } from '../../../../src/json.ts'
import { INDEX_MAX } from '../../../../src/limits.ts'
import { EXIT } from '../../../cli/exit.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { fromMs, toMs } from '../../../cli/time-options.ts'
import { readReply, shortText } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { readJsonInput } from '../../../platform/files.ts'
import { printable, table } from '../../../platform/text.ts'
import { RULES_BYTES_MAX, rulesOf } from '../rules-reply.ts'
import type { ReplayOptions } from './replay.ts'

interface Options extends RpcOptions {
  readonly token?: string
}

const EXAMPLES = `
Examples:
  qat alerts
  qat alerts ack node-down-4f21c09ab3de --comment "New disk ordered." \\
    --token ...
  qat alerts rules > rules.json

Each alert, its acknowledgement and its resolution are ledger entries. While the
ledger is stalled, a node also lists alerts that are not yet recorded.
`

const ACK_EXAMPLES = `
Examples:
  qat alerts ack node-down-4f21c09ab3de --comment "New disk ordered." \\
    --token ...
`

const RULES_EXAMPLES = `
Examples:
  qat alerts rules > rules.json
  qat alerts rules --set rules.json --token ...

A rule has a threshold and a severity (info, warning or critical), and can be
disabled. A rule that the file omits gets its defaults.

The file can also list the sources that must report, by patterns:

  "sources": [
    { "source": "https://github.com/acme/*", "type": "com.github.push",
      "maxSilence": "3d" }
  ]

Without "sources", they stay as they are. An empty list removes them.
`

const TEST_EXAMPLES = `
Examples:
  qat alerts test
  qat alerts test --from 2026-11 --to 2026-11 \\
    --rules rules.json

The command builds its baseline from the 8 weeks of entries before --from. It
records nothing.
`

const WEBHOOKS_HELP = `
Examples:
  qat alerts send-test --token ...

A node sends the alert events that it records to the webhooks in its qat.yaml:

  "alerts": {
    "webhooks": [
      { "url": "https://alerts.example/qat", "secretFile": "webhook.secret" },
      { "url": "https://hooks.slack.com/services/...", "shape": "slack" }
    ]
  }

Any node may record an alert, so give all nodes the same webhooks. The payload
shapes are cloudevents (the default), slack, teams and pagerduty. The secret is
"whsec_" and 24 to 64 random bytes in base64 (Standard Webhooks); for PagerDuty
it is the routing key.
`

/** The node answers when the ledger has recorded it, or after 10 s. */
const RECORD_MS = 15_000
/** A webhook may take 10 s for each of two messages. */
const SEND_MS = 25_000

export function addAlertsCommand(program: Command): void {
  const alerts = program
    .command('alerts')
    .description('list and acknowledge open alerts; change their rules')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => list(command.optsWithGlobals<Options>()))
  alerts
    .command('ack')
    .description('acknowledge an alert')
    .argument('<id>', 'id of the alert, as listed by "qat alerts"')
    .option('--comment <text>', 'what you found or did')
    .addHelpText('after', ACK_EXAMPLES)
    .action(async (id: string, { comment }: { comment?: string }, command: Command) => {
      const options = command.optsWithGlobals<Options>()
      const params = { id, ...(comment !== undefined && { comment }) }
      const reply = await ask(options, 'alerts.acknowledge', params, RECORD_MS)
      if (options.json) printJson(reply)
      else printText(`${id}: acknowledged.`)
    })
  alerts
    .command('rules')
    .description('print the rules as JSON, or record new ones')
    .option('--set <file>', 'record the rules in this file; they take effect on all nodes')
    .addHelpText('after', RULES_EXAMPLES)
    .action(async ({ set }: { set?: string }, command: Command) => {
      const options = command.optsWithGlobals<Options>()
      const reply =
        set === undefined
          ? await ask(options, 'alerts.list')
          : await ask(
              options,
              'alerts.setRules',
              // The node says what is wrong with the rules.
              { rules: (await readJsonInput(set, RULES_BYTES_MAX)) as JsonObject },
              RECORD_MS,
            )
      const rules = readReply(reply, rulesOf)
      if (options.json) printJson(rules)
      else printText(JSON.stringify(rules, undefined, 2))
    })
  alerts
    .command('test')
    .description('show which rules would have fired in the past')
    .option(
      '--from <time>',
      'start of the period (default: a week before --to); see "qat help times"',
      fromMs,
    )
    .option('--to <time>', 'end of the period (default: now)', toMs)
    .option('--rules <file>', 'test the rules in this file instead of the active ones')
    .addHelpText('after', TEST_EXAMPLES)
    .action(async (_options, command: Command) => {
      const { test } = await import('./replay.ts')
      await test(command.optsWithGlobals<ReplayOptions>())
    })
  alerts
    .command('send-test')
    .description("send a test alert to the node's webhooks")
    .addHelpText('after', WEBHOOKS_HELP)
    .action(async (_options, command: Command) => sendTest(command.optsWithGlobals<Options>()))
}

async function sendTest(options: Options): Promise<void> {
  const reply = await ask(options, 'alerts.sendTest', {}, SEND_MS)
  const webhooks = readReply(reply, (value) =>
    array(object(value, 'The response').webhooks, '"webhooks"', 0, INDEX_MAX).map((item) => {
      const { host, shape, problem } = object(item, 'A webhook')
      const said = problem === undefined ? 'accepted the test' : `failed: ${shortText(problem, '"problem"')}`
      return {
        isDone: problem === undefined,
        text: `${shortText(host, '"host"')} (${shortText(shape, '"shape"')}) ${said}`,
      }
    }),
  )
  if (options.json) printJson(reply)
  else if (webhooks.length === 0)
    printText('This node has no webhooks. "qat alerts send-test --help" shows how to add one.')
  else printText(webhooks.map(({ text }) => printable(text)).join('\n'))
  if (webhooks.length === 0 || webhooks.some(({ isDone }) => !isDone)) process.exitCode = EXIT.unreachable
}

async function list(options: Options): Promise<void> {
  const reply = await ask(options, 'alerts.list')
  const open = readReply(reply, (value) => array(object(value, 'The response').open, '"open"', 0, INDEX_MAX))
  if (options.json) for (const alert of open) printJson(alert)
  else if (open.length === 0) printText('No alert is open.')
  else printText(readReply(open, alertsText))
}

function alertsText(open: Json): string {
  const rows = (open as Json[]).map((item) => {
    const alert = object(item, 'An alert')
    const cell = (name: string) => shortText(alert[name], `"${name}"`)
    const seen = alert.acknowledged === undefined ? 'no' : 'yes'
    const said = alert.entry === undefined ? `(not recorded yet) ${cell('text')}` : cell('text')
    return [cell('id'), cell('severity'), cell('since').slice(0, 19).replace('T', ' '), seen, said]
  })
  return table(['ID', 'SEVERITY', 'SINCE (UTC)', 'SEEN', 'WHAT'], rows)
}
