/** `qat start` runs one node until it is told to stop. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { errorMessage, QatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { folderPassphrase } from '../../cli/folder-passphrase.ts'
import { type LedgerToJoin, ledgerToJoin } from '../../cli/member/ledger-to-join.ts'
import { type GlobalOptions, tokensOption, trustProxyOption, wholeNumber } from '../../cli/options.ts'
import { goOnWithoutOutput, printJson, printText } from '../../cli/output.ts'
import { newPassphrase } from '../../cli/passphrase.ts'
import { stopRequest } from '../../cli/stop-request.ts'
import { ClientError } from '../../client/client-error.ts'
import { nodeAddress } from '../../client/connection.ts'
import { tokensOf } from '../../client/log-files.ts'
import type { Target } from '../../client/rpc.ts'
import { LOG_LEVELS, type NodeSettings, VERIFIERS } from '../../folder/config-file.ts'
import { FILES } from '../../folder/layout.ts'
import { isObserverFolder, keepSources, keptSources, makeObserverFolder } from '../../folder/observer.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { releaseMemory } from '../../platform/release-memory.ts'
import { hostOf } from '../../rpc/host.ts'
import { FEATURE_OPTIONS } from './feature-options.ts'
import { tlsOf } from './tls-options.ts'

interface Options extends GlobalOptions {
  readonly dir?: string
  readonly qkdServer?: string
  readonly qkdCa?: string
  readonly logLevel?: NonNullable<NodeSettings['logLevel']>
  readonly rpcName?: string[]
  readonly tlsCert?: string
  readonly tlsKey?: string
  readonly trustProxy?: string[]
  readonly openReads?: true
  readonly observer?: string[]
  readonly token?: readonly string[]
  readonly genesisId?: string
  readonly fromArchive?: string
  readonly rpcHost?: string
  readonly rpcPort?: number
  readonly rpcTokens?: string
  readonly verifier?: NonNullable<NodeSettings['verifier']>
}

/** In which one of the nodes that an observer follows must say how the ledger began, and who its members are. */
const FIRST_MS = 30_000

const EXAMPLES = `
Examples:
  qat start
  qat start --dir ledger/alpha
  qat start --dir ledger/alpha --log-level warn 2>>alpha.log
  qat start --dir ledger/alpha --tls-cert alpha.pem --tls-key alpha.key
  qat start --dir obs --observer https://n1.example:8480 --genesis-id 3f0c...

Without --dir, the first run creates a trial ledger in ./.qat, and later runs
resume it. Everyone on this machine can read it. A new trial ledger admits your
signing keys in the current directory and in ~/.config/qat/keys as submitters.
With --qkd-server localhost:PORT, it runs a simulated KME if that port is free.

With --observer, the node is not a member of the ledger and needs no admission.
It replicates and verifies all final blocks, serves reads, and forwards entries
to its upstream node. Name several validators or observers, so that it can fail
over. It needs a token with unrestricted read access for each of them, and on
the first run the genesis id, which an admin can give you. Later runs need only
--dir; --observer then replaces the stored nodes and tokens.

With --from-archive, a new node or observer copies the old blocks from an
archive, and checks them against the ledger's certificates. It verifies their
signatures later, in the background; "qat status" shows the progress. The node
needs the archive only for that copy, and ignores the option afterwards.

The settings are in DIR/qat.yaml: see "qat node config explain". Options and
their environment variables take precedence. On SIGHUP or "qat node reload", the
node reloads qat.yaml, tokens.json and its TLS certificate. If a file is
invalid, the node keeps the previous values and logs the reason.

Logs are JSON lines on standard error. SIGINT (Ctrl-C) and SIGTERM shut the node
down gracefully. A second signal stops it immediately, which loses no data but
slows the next start. If the node's keys are encrypted, set QAT_PASSPHRASE or
QAT_PASSPHRASE_FILE, or type the passphrase at the terminal.
`

export function addStartCommand(program: Command): void {
  const start = program.command('start')
  // Commander looks at the variable of an option only when the option is added.
  const addOption = start.addOption.bind(start)
  start.addOption = (option) => addOption(withVariable(option))
  start
    .description('run one node')
    .option(
      '--dir <dir>',
      'data directory of the node, created by "qat ledger init", "qat ledger ceremony" or ' +
        '"qat node join"; without it, a single-node trial ledger runs',
    )
    .addOption(
      new Option(
        '--log-level <level>',
        'lowest level to log (default: info; warn for a trial ledger)',
      ).choices(LOG_LEVELS),
    )
    .addOption(
      new Option(
        '--observer <urls>',
        'replicate the ledger from these nodes without being a member; repeatable or comma-separated',
      ).argParser(readUrls),
    )
    .addOption(
      tokensOption('token for each --observer node, in the same order; repeatable or comma-separated'),
    )
    .option('--genesis-id <hash>', 'genesis id of the ledger, for the first run of an observer')
    .option(
      '--from-archive <address>',
      "import old blocks into a new node from any node's archive: a directory, s3://bucket/prefix or an Azure container",
    )
    .option('--rpc-host <address>', 'address to listen on for JSON-RPC')
    .option('--rpc-port <port>', 'JSON-RPC port', wholeNumber(0, 65_535))
    .option(
      '--rpc-name <host>',
      'additional host name or address of the JSON-RPC server, such as that of a proxy; repeatable',
      readRpcName,
    )
    .option('--rpc-tokens <file>', 'file of client tokens, instead of tokens.json in the data directory')
    .option(
      '--tls-cert <file>',
      'TLS certificate of the JSON-RPC server, which enables HTTPS; needs --tls-key',
    )
    .option('--tls-key <file>', 'private key of the TLS certificate')
    .addOption(trustProxyOption())
    .addOption(
      new Option(
        '--verifier <code>',
        'implementation that verifies ML-DSA signatures; openssl is several times slower',
      ).choices(VERIFIERS),
    )
    .option('--open-reads', 'allow anyone who can connect to read the ledger without a token')
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => run(command.optsWithGlobals<Options>()))
  for (const { startOptions } of FEATURE_OPTIONS) startOptions?.add(start)
}

/** Containers are set up by their environment. A flag has no value, and so no variable: "false" would set it. */
function withVariable(option: Option): Option {
  if (!option.required || option.envVar !== undefined) return option
  return option.env(`QAT_${option.name().replaceAll('-', '_').toUpperCase()}`)
}

async function run(options: Options): Promise<void> {
  const { json } = options
  const isTrial = options.dir === undefined
  // Somebody who tries the ledger should find the next command on the terminal.
  const { logLevel = isTrial ? 'warn' : undefined, verifier, rpcTokens, trustProxy } = options
  const { rpcHost, rpcPort, rpcName } = options
  if (isTrial && options.observer)
    throw new OperationError('usage', 'Give an observer a directory with --dir.')
  const given = Object.fromEntries(
    FEATURE_OPTIONS.flatMap(({ name, startOptions }) => {
      const read = startOptions?.read(options as unknown as JsonObject)
      return read ? [[name, read]] : []
    }),
  )
  const trial = isTrial ? await (await import('./trial.ts')).openTrial(options) : undefined
  const dir = options.dir ?? trial!.dir
  const toFollow = options.observer && sourcesOf(options.observer, options.token)
  if (toFollow && !existsSync(join(dir, FILES.genesis))) await makeObserver(dir, toFollow, options)
  const sources = toFollow ?? (await sourcesIn(dir))
  goOnWithoutOutput()
  const passphrase = await folderPassphrase(dir)
  // A ledger for trials ends with its terminal. Others read their files again at SIGHUP.
  const stopped = stopRequest(isTrial ? undefined : ['SIGINT', 'SIGTERM'])
  let reload = async () => {}
  // Set before the node is up, because SIGHUP ends a process that has no listener for it.
  if (!isTrial) process.on('SIGHUP', () => void reload())
  const failed = Promise.withResolvers<never>()
  const removed = Promise.withResolvers<'removed'>()
  const { startNode } = await import('../start.ts') // loaded late: it is large, and other commands do not need it
  const node = await startNode(dir, {
    ...(logLevel && { logLevel }),
    ...(passphrase !== undefined && { passphrase }),
    given: { ...given, ...(trial?.qkd && { qkd: { ...given.qkd, ...trial.qkd } }) },
    ...(verifier && { verifier }),
    ...(sources && { sources }),
    ...(options.fromArchive && { fromArchive: options.fromArchive }),
    ...(rpcTokens !== undefined && { tokens: rpcTokens }),
    rpc: {
      ...tlsOf(options),
      ...(rpcHost !== undefined && { host: rpcHost }),
      ...(rpcPort !== undefined && { port: rpcPort }),
      ...(rpcName && { names: rpcName }),
      ...(trustProxy && { trustProxy }),
      ...((options.openReads || isTrial) && { openReads: true }),
    },
    onFatal: failed.reject,
    onRemoved: () => removed.resolve('removed'),
  }).catch((cause: unknown) => {
    if (cause instanceof QatError) throw cause
    throw new OperationError(
      'not-started',
      `The node could not start: ${errorMessage(cause)}`,
      { dir },
      { cause },
    )
  })
  // Not before: the folder may be that of a member, which must go on as one.
  if (toFollow) await keepSources(dir, toFollow)
  reload = () => node.reload()
  const { name, role, note } = node.status()
  const apart = role === 'recovering' && note !== undefined ? { note } : undefined
  if (json) printJson({ event: 'ready', name, rpc: node.rpcUrl, pid: process.pid, dir, ...apart })
  else printText(`${name} answers at ${node.rpcUrl}. Ctrl-C stops it.`)
  if (trial && !json) printText(trial.text(node.rpcUrl))
  if (apart && !json) printText(`\n${apart.note}`)
  // Tells a parent process that this process answers at the port, and below, why it ends.
  if (process.connected) process.send?.({ event: 'ready' })
  void releaseMemory()
  const end = await Promise.race([stopped, failed.promise, removed.promise])
  if (end === 'removed') {
    if (process.connected) process.send?.({ event: 'removed' })
    if (json) printJson({ event: 'removed', name })
    else printText(`${name} was removed from the ledger and has stopped. Its store is kept.`)
  }
  await node.stop()
}

/** The nodes that an observer may follow, each with its own token, so that none can use that of another. */
function sourcesOf(urls: readonly string[], tokens: readonly string[] = []): Target[] {
  // An environment variable holds all of them.
  const tokenOf = tokensOf(
    urls,
    tokens.flatMap((each) => each.split(',')),
  )
  return urls.map((rpc) => {
    const token = tokenOf(rpc)
    return { rpc, ...(token !== undefined && { token }) }
  })
}

/** The nodes that an earlier start was told to follow, or undefined for a node that is no observer. */
async function sourcesIn(dir: string): Promise<readonly Target[] | undefined> {
  const sources = await keptSources(dir)
  if (sources || !(await isObserverFolder(dir))) return sources
  const message = `${dir} is the directory of an observer, and does not say which nodes it follows. Add --observer URL and --token.`
  throw new OperationError('usage', message, { dir })
}

async function makeObserver(
  dir: string,
  sources: readonly Target[],
  { genesisId, rpcHost: host, rpcPort: port }: Options,
): Promise<void> {
  const ask = async ([node, ...others]: readonly Target[]): Promise<LedgerToJoin> => {
    try {
      return await ledgerToJoin(node!, genesisId, FIRST_MS / sources.length)
    } catch (error) {
      if (others.length === 0 || !(error instanceof ClientError)) throw error
      return ask(others)
    }
  }
  const found = await ask(sources)
  const passphrase = await newPassphrase(undefined)
  const rpc = { ...(host !== undefined && { host }), ...(port !== undefined && { port }) }
  await makeObserverFolder({ dir, ...found, rpc, ...(passphrase !== undefined && { passphrase }) })
}

function readUrls(value: string, earlier: string[] = []): string[] {
  return [...earlier, ...value.split(',').map(nodeAddress('--observer'))]
}

function readRpcName(value: string, earlier: string[] = []): string[] {
  const host = hostOf(value.includes(':') && !value.startsWith('[') ? `[${value}]` : value)
  if (host === undefined)
    throw new InvalidArgumentError('Expected a host name or an address, without scheme and port.')
  return [...earlier, host]
}
