/** `qat source gateway` takes webhooks where no node may stand, and forwards them to nodes. */

import { join } from 'node:path'
import { type Command, Option } from 'commander'
import {
  type GlobalOptions,
  hostName,
  ledgerOrigin,
  rpcOption,
  trustProxyOption,
  wholeNumber,
} from '../../../cli/options.ts'
import { goOnWithoutOutput, printJson, printText } from '../../../cli/output.ts'
import { passphraseFor } from '../../../cli/passphrase.ts'
import { stopRequest } from '../../../cli/stop-request.ts'
import { nodeAddress } from '../../../client/connection.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { proxiesIn } from '../../../platform/proxies.ts'
import { systemCode } from '../../../platform/system-code.ts'

interface GatewayOptions extends GlobalOptions {
  readonly dir: string
  readonly key: string
  readonly rpc: string
  readonly otherRpc?: readonly string[]
  readonly ledger?: string
  readonly policy?: string
  readonly host: string
  readonly port: number
  readonly logLevel: string
  readonly trustProxy?: readonly string[]
}

const EXAMPLES = `
Examples:
  qat source gateway --dir gateway --key gateway.key \\
    --rpc https://alpha.example:8480

DIR/qat.yaml configures "webhooks" as on a node (docs/integrations/webhooks.md).
The webhook gateway verifies each delivery, signs it with its own key, and
responds once it is on disk. It forwards spooled deliveries as soon as a node is
reachable. To list them, run "qat agent spool status --spool DIR/spool".

The ledger must admit the key as a submitter: see
"qat ledger member record --help".
`

export function addGatewayCommand(program: Command): void {
  program
    .command('gateway')
    .description('run a webhook gateway that forwards from a DMZ to nodes')
    .requiredOption('--dir <dir>', 'directory with qat.yaml, the secrets and the spool')
    .requiredOption('--key <file>', 'private key that signs the entries')
    .addOption(rpcOption())
    .option(
      '--other-rpc <url...>',
      'additional nodes for failover',
      (value: string, earlier: readonly string[] = []) => [...earlier, nodeAddress('--other-rpc')(value)],
    )
    .addOption(
      new Option(
        '--ledger <name>',
        'name of the ledger, needed to start before any node has been reached',
      ).argParser(ledgerOrigin),
    )
    .option('--policy <file>', 'trust policy, needed with "vault.rules" (default: the pinned one)')
    .option('--host <address>', 'address to listen on', hostName, '127.0.0.1')
    .option('--port <number>', 'port to listen on', wholeNumber(0, 65_535), 8470)
    .addOption(trustProxyOption())
    .addOption(new Option('--log-level <level>', 'lowest level to log').default('info'))
    .addHelpText('after', EXAMPLES)
    .action(async (_options, self: Command) => start(self.optsWithGlobals<GatewayOptions>()))
}

async function start(options: GatewayOptions): Promise<void> {
  goOnWithoutOutput()
  const stopped = stopRequest()
  const { startGateway } = await import('../gateway/start.ts')
  const { dir, key, rpc, otherRpc = [], ledger, host, port, logLevel, trustProxy = [], json } = options
  const gateway = await startGateway({
    dir,
    key,
    passphraseFor,
    nodes: [rpc, ...otherRpc],
    ledger,
    policy: options.policy,
    listen: { host, port },
    isProxy: proxiesIn(trustProxy),
    logLevel,
  }).catch((error: unknown) => {
    if (systemCode(error) === 'EADDRINUSE')
      throw new OperationError(
        'not-started',
        `Port ${port} on ${host} is in use: choose another with --port.`,
      )
    throw error
  })
  if (json) printJson({ event: 'ready', url: gateway.url, pid: process.pid, spool: join(dir, 'spool') })
  else printText(`The gateway answers at ${gateway.url}/webhooks/NAME. Ctrl-C stops it.`)
  if (process.connected) process.send?.({ event: 'ready' })
  await stopped
  await gateway.stop()
}
