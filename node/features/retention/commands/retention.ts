/** `qat privacy retention`: how long the content of entries is kept, and what must be kept longer. */

import type { Command } from 'commander'
import { type Json, object } from '../../../../src/json.ts'
import type { Membership } from '../../../../src/ledger/membership.ts'
import { EPOCH_RULES, GROUP_RULES } from '../../../../src/ledger/rules.ts'
import {
  type Checks,
  type DecisionOptions,
  decide,
  printDecided,
  withDecisionOptions,
} from '../../../cli/decision/decide.ts'
import { patternsText } from '../../../cli/decision/holds.ts'
import type { Related } from '../../../cli/decision/in-force.ts'
import { type RpcOptions, rpcOption, tokenOption, wholeNumber } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { readReply } from '../../../client/replies.ts'
import { ask, type Target } from '../../../client/rpc.ts'
import { inFile, readJsonInput } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { counted, factSheet, printable, table } from '../../../platform/text.ts'
import type { RetentionView } from '../methods.ts'
import { DECISION_TYPES, type Rule, retentionOf, rulesFromJson } from '../rules.ts'

const EXAMPLES = `
Examples:
  qat privacy retention status --rpc http://10.0.0.7:8480
  qat privacy retention set --days 365 --admin-key alice.key
  qat privacy retention set rules.json --admin-key alice.key
  qat privacy retention hold case-17 --source 'https://ci.example/*' \\
    --reason "Lawsuit 17." --admin-key alice.key
  qat privacy retention release case-17 --admin-key alice.key

The nodes prune the content of older entries. Hashes, block seals and
certificates remain, so existing proofs stay valid. Pruning is irreversible, so
export the proofs that you need beforehand with "qat prove".

rules.json contains a list such as
  [{"sources": ["https://ci.example/*"], "types": ["*"], "days": 90}]
An entry is kept until all its events are old enough, and forever if one of them
matches no rule. New rules replace all earlier ones; [] keeps everything.
`

const RULES_BYTES_MAX = 65_536

interface Patterns {
  readonly source: readonly string[]
  readonly type: readonly string[]
}

export function addRetentionCommand(program: Command): void {
  const retention = program
    .command('retention')
    .description('manage how long the content of entries is retained')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  retention
    .command('status')
    .description('show the retention policy, the holds, and what a node has pruned')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action((_options, command: Command) => status(command.optsWithGlobals<RpcOptions>()))
  const set = retention
    .command('set')
    .argument('[file]', 'JSON file with the rules')
    .description('set the retention policy')
    .option('--days <count>', 'without a file: keep events for this many days', wholeNumber(1, 36_500))
    .option(
      '--keep-rows',
      'keep the sources, types and hashed subjects of pruned events, for proofs of completeness',
    )
  addDecision(withPatterns(set), async (file, { days, source, type, keepRows }) => {
    if ((file === undefined) === (days === undefined))
      throw new OperationError('usage', 'Give either a file with rules or --days.')
    const given = file === undefined ? undefined : await readJsonInput(file, RULES_BYTES_MAX)
    const rules =
      file === undefined
        ? rulesFromJson([{ sources: [...source], types: [...type], days: days! }])
        : inFile(file, () => rulesFromJson(given))
    return {
      ...(keepRows && { checkMembers: needsRules('--keep-rows', EPOCH_RULES) }),
      decision: {
        type: DECISION_TYPES.rules,
        subject: 'retention',
        data: { rules: rules as unknown as Json, ...(keepRows && { keepRows }) },
      },
      explanation:
        rules.length === 0
          ? 'Everything is kept forever from now on. Pruned content is not restored.'
          : `The nodes permanently prune the content of older entries:\n\n${rulesTable(rules)}\n\n${rowsText(keepRows)}`,
    }
  })
  const hold = retention
    .command('hold')
    .argument('<name>', 'name of the hold, such as a case number')
    .description('place a hold that exempts events from pruning')
    .requiredOption('--reason <text>', 'reason, visible to every reader of the ledger')
    .option('--subject <pattern...>', 'only events about these subjects; * matches any text')
  addDecision(withPatterns(hold), async (name, { source, type, subject, reason }) => {
    const patterns = { sources: [...source], types: [...type], ...(subject && { subjects: [...subject] }) }
    return {
      decision: {
        type: DECISION_TYPES.hold,
        subject: name!,
        data: { ...patterns, reason: reason! },
      },
      explanation: `The nodes keep these events until the hold "${name}" is released:\n\n${patternsText(patterns)}`,
      ...(subject && { checkMembers: needsRules('--subject', GROUP_RULES) }),
    }
  })
  const release = retention
    .command('release')
    .argument('<name>', 'name of the hold')
    .description('end a hold')
  addDecision(release, async (name, target) => {
    const checkRelated = async (related: Related | undefined) => {
      const { holds } = related ? retentionOf(related.decisions) : await present(target)
      if (holds.some((each) => each.name === name)) return
      // Only advice, so the node's word will do.
      const names = (await present(target)).holds.map((each) => each.name)
      const known = names.length === 0 ? 'No hold is active.' : `The active holds are: ${names.join(', ')}.`
      throw new OperationError('not-found', `There is no hold "${name}". ${known}`)
    }
    return {
      checkRelated,
      decision: { type: DECISION_TYPES.release, subject: name!, data: {} },
      explanation: `The hold "${name}" is released. The nodes prune what is older than the rules allow.`,
    }
  })
}

/** Nodes of earlier releases could not read the decision, and would stop pruning. */
function needsRules(option: string, version: number): (members: Membership) => void {
  return ({ rules }) => {
    if (rules >= version) return
    const message = `${option} needs protocol version ${version}. Activate it with "qat ledger member rules".`
    throw new OperationError('refused', message)
  }
}

function rowsText(keepRows: boolean | undefined): string {
  return keepRows
    ? 'Sources, types and hashed subjects stay on the nodes, for proofs of completeness.'
    : 'No new proof of completeness can cover an epoch with a pruned entry; see --keep-rows.'
}

function withPatterns(command: Command): Command {
  return command
    .option('--source <pattern...>', 'events from these sources; * matches any text', ['*'])
    .option('--type <pattern...>', 'events of these types; * matches any text', ['*'])
}

type Given = DecisionOptions &
  Patterns & {
    readonly days?: number
    readonly reason?: string
    readonly subject?: readonly string[]
    readonly keepRows?: true
  }

interface Planned {
  readonly decision: { readonly type: string; readonly subject: string; readonly data: Record<string, Json> }
  readonly explanation: string
  readonly checkMembers?: Checks['members']
  readonly checkRelated?: Checks['related']
}

/** Adds what all decisions have, and signs and submits what `plan` returns. */
function addDecision(
  command: Command,
  plan: (argument: string | undefined, options: Given) => Promise<Planned>,
): void {
  withDecisionOptions(command)
    .addHelpText('after', EXAMPLES)
    .action(async (argument: string | undefined, _options, self: Command) => {
      const options = self.optsWithGlobals<Given>()
      const { decision, explanation, checkMembers, checkRelated } = await plan(argument, options)
      const checks: Checks = {
        ...(checkMembers && { members: checkMembers }),
        ...(checkRelated && { related: checkRelated }),
      }
      printDecided(await decide(decision, explanation, options, checks), options.json)
    })
}

async function present(target: Target): Promise<RetentionView> {
  const reply = await ask(target, 'retention.status', {})
  return readReply(reply, (value) => object(value, 'The response') as unknown as RetentionView)
}

async function status(options: RpcOptions): Promise<void> {
  const view = await present(options)
  if (options.json) return printJson(view)
  const { rules, holds, entries, bytes, minimumIndex, lastRound, problem, keepRows } = view
  const parts = [
    rules.length === 0 ? 'Everything is kept forever.' : rulesTable(rules),
    ...(keepRows ? [rowsText(keepRows)] : []),
    ...holds.map((hold) => `${printable(`Hold ${hold.name}: ${hold.reason}`)}\n${patternsText(hold)}`),
    factSheet([
      ['Pruned here', `${counted(entries, 'entry', 'entries')}, ${(bytes / 2 ** 20).toFixed(1)} MiB`],
      ['Complete from', `leaf ${minimumIndex}`],
      ['Last round', lastRound],
      ['Problem', problem],
    ]),
  ]
  printText(parts.join('\n\n'))
}

function rulesTable(rules: readonly Rule[]): string {
  return table(
    ['DAYS', 'SOURCES', 'TYPES'],
    rules.map(({ days, sources, types }) => [`${days}`, sources.join(', '), types.join(', ')]),
  )
}
