/** `qat devnet`: runs a whole ledger on this machine, for tests. */
import { type Command, Option } from 'commander'
import { VALIDATORS_MAX } from '../../../src/limits.ts'
import { fingerprintDigits } from '../../../src/notes/fingerprint.ts'
import {
  type GlobalOptions,
  hybridOption,
  ledgerOrigin,
  timeoutOption,
  wholeNumber,
} from '../../cli/options.ts'
import { goOnWithoutOutput, printJson, printMessage, printText } from '../../cli/output.ts'
import { stopRequest } from '../../cli/stop-request.ts'
import type { Exit } from '../../devnet/child.ts'
import type { Devnet } from '../../devnet/devnet.ts'
import { DEVNET_DIR, DEVNET_NODES, DEVNET_PORT, PEER_PORT_OFFSET } from '../../devnet/names.ts'
import { devnetSheet, emptyLedgerSteps } from './devnet-text.ts'
import { FEATURE_OPTIONS, plannedFeatures } from './feature-options.ts'

interface Options extends GlobalOptions {
  readonly dir: string
  readonly sample?: true
  readonly nodes?: number
  readonly port?: number
  readonly ledger?: string
  readonly hybrid?: true
  readonly restart?: true
  readonly logLevel: string
  readonly timeout: number
}

const EXAMPLES = `
Examples:
  qat devnet --sample
  qat devnet --dir .devnet
  qat devnet --dir .devnet --nodes 7 --port 9000 --restart

The first run creates the ledger, and later runs resume it. Each node logs to
DIR/<name>/log. Ctrl-C stops all nodes. A node that is removed from the ledger
stops, and the others continue. Use "qat start" for nodes in other directories
that have joined the ledger.

--sample records a fictional week of two teams through the webhook connectors
and commands: reviews, builds, scans, gates, an exception, deployments, an image
that bypasses the gate, an incident, alerts and a quantum job. It does so once,
and only in a ledger that it has created.
`

export function addDevnetCommand(program: Command): void {
  const command = program
    .command('devnet')
    .description('run a complete ledger on this machine')
    .option('--dir <dir>', 'new directory, or the directory of an earlier devnet', DEVNET_DIR)
    .option('--sample', 'fill a new ledger with sample data')
    .option(
      '--nodes <count>',
      `number of nodes (${DEVNET_NODES} for a new ledger)`,
      wholeNumber(1, VALIDATORS_MAX),
    )
    .option(
      '--port <port>',
      `JSON-RPC port of the first node (${DEVNET_PORT} for a new ledger); its peer port is ${PEER_PORT_OFFSET} higher`,
      wholeNumber(1, 64_535),
    )
    .option('--ledger <origin>', 'name of the ledger', ledgerOrigin)
    .addOption(hybridOption())
  for (const { ledgerOptions } of FEATURE_OPTIONS) ledgerOptions?.add(command, true)
  command
    .option('--restart', 'restart a node that exits unexpectedly')
    .addOption(new Option('--log-level <level>', 'log level of the nodes').default('info'))
    .addOption(timeoutOption(60))
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => devnet(command.optsWithGlobals<Options>()))
}

async function devnet(options: Options): Promise<void> {
  const { dir, nodes, port, ledger, hybrid, restart, logLevel, timeout, json } = options
  goOnWithoutOutput()
  const stopped = stopRequest()
  const { startDevnet } = await import('../../devnet/devnet.ts') // large, and not needed by other commands
  const sample = options.sample && (await import('./devnet-sample.ts'))
  const planned = await sample?.planFor(dir)
  if (sample && !json) printMessage(`Starting the ledger in ${dir} …\n\n`)
  const starting = startDevnet({
    ...planned?.layout,
    dir,
    logLevel,
    readyMs: 1_000 * timeout,
    ...(nodes !== undefined && { nodes }),
    ...(port !== undefined && { port }),
    ...(ledger !== undefined && { ledger }),
    ...(hybrid && { hybrid }),
    ...(restart && { restart }),
    features: [...plannedFeatures(options), ...(planned ? [planned.feature] : [])],
    onExit: (name, exit, removed) => reportExit(name, exit, removed, json === true),
  })
  const net = await Promise.race([starting, stopped])
  if (typeof net === 'string') {
    await starting.then((net) => net.stop()).catch(() => undefined)
    return
  }
  const stop = new AbortController()
  void stopped.then(() => stop.abort())
  try {
    if (!json) printText(`${devnetSheet(net)}\n`)
    const steps = await sample?.fill(net, stop.signal, json === true)
    if (stop.signal.aborted) return
    if (json) printJson(readyLine(net))
    else printText(steps ?? emptyLedgerSteps(net))
    await stopped
  } finally {
    await net.stop()
  }
}

function readyLine({ dir, nodes, forgetful, token, policyPath, policy, keyPath }: Devnet) {
  return {
    event: 'ready',
    nodes: nodes.map(({ name, rpc, pid, dir: folder }) => ({ name, rpc, pid, dir: folder })),
    rpc: nodes.map(({ rpc }) => rpc),
    token,
    key: keyPath,
    policy: policyPath,
    fingerprint: fingerprintDigits(policy),
    dir,
    ...(forgetful.length > 0 && { forgetful }),
  }
}

function reportExit(name: string, { code, signal }: Exit, removed: boolean, json: boolean): void {
  if (json) printJson(removed ? { event: 'removed', name } : { event: 'exit', name, code, signal })
  else if (removed) printText(`${name} was removed from the ledger, and has stopped. Its directory is kept.`)
  else printText(`${name} exited unexpectedly (${signal ?? `exit code ${code}`}).`)
}
