/** `qat ledger member record`: prints a member record for an admin. */
import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import { type Command, Option } from 'commander'
import type { PublicKey } from '../../../../src/crypto/suite.ts'
import { type Member, memberToJson } from '../../../../src/ledger/member.ts'
import { ENTRY_BYTES_MAX } from '../../../../src/limits.ts'
import { readTextInput } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { folderPassphrase } from '../../folder-passphrase.ts'
import { readKeys } from '../../member/submitter-keys.ts'
import { openSigner } from '../../open-signer.ts'
import { type GlobalOptions, hostName, memberName, wholeNumber } from '../../options.ts'
import { printJson } from '../../output.ts'

interface Options extends GlobalOptions {
  readonly kind: 'submitter' | 'admin' | 'node' | 'gateway'
  readonly name?: string
  readonly team?: string
  readonly key?: string
  readonly source?: readonly string[]
  readonly type?: readonly string[]
  readonly dir?: string
  readonly host?: string
  readonly peerPort?: number
  readonly rpcPort?: number
  readonly hybrid?: true
}

const EXAMPLES = `
Examples:
  qat ledger member record --kind submitter --name ci --team web --key ci.jwk \\
    --source 'https://ci.example/*' --type 'com.example.*' > ci.json
  qat ledger member record --kind admin --name bella --team audit \\
    --key bella.jwk > bella.json
  qat ledger member record --kind node --dir ledger/delta > delta.json
  qat ledger member record --kind node --dir ledger/delta \\
    --host 10.0.0.9 --peer-port 9480 --rpc-port 8480 > delta.json
  qat ledger member record --kind gateway --dir ledger/delta > gateway.json

The output is one line of JSON for "qat ledger member add" and
"qat ledger member replace". --key takes a public key that "qat keys generate"
has printed. In patterns, * matches any characters. If a node moves, also change
"listen" and "rpc" in its qat.yaml. A node's gateway key is the submitter that
signs for token clients and records the node's own events.
`

export function addRecordCommand(member: Command): void {
  member
    .command('record')
    .description('print a member record for an admin')
    .addOption(
      new Option('--kind <kind>', 'kind of member')
        .choices(['submitter', 'admin', 'node', 'gateway'])
        .makeOptionMandatory(),
    )
    .option('--name <name>', 'name of the member', memberName)
    .option('--team <team>', 'team of the member')
    .option('--key <file>', 'public key (JWK or PEM), or your own private key')
    .option('--source <pattern...>', 'event sources that the submitter may use')
    .option('--type <pattern...>', 'event types that the submitter may log')
    .option('--dir <dir>', 'data directory of the node')
    .option('--host <host>', 'new public host name or address, if the node moves', hostName)
    .option('--peer-port <port>', 'new port for peers', wholeNumber(1, 65_535))
    .option('--rpc-port <port>', 'new port for JSON-RPC', wholeNumber(1, 65_535))
    .option('--hybrid', 'add the Ed25519 key of the node, for hybrid certificates')
    .addHelpText('after', EXAMPLES)
    .action(async (_options, self: Command) => {
      printJson(memberToJson(await record(self.optsWithGlobals<Options>())))
    })
}

async function record(options: Options): Promise<Member> {
  if (options.kind === 'node') return nodeRecord(options)
  if (options.kind === 'gateway') return ownGatewayRecord(options)
  refuseBeside(options, ['dir', 'host', 'peerPort', 'rpcPort', 'hybrid'])
  const { name, team, key: path } = options
  if (name === undefined || team === undefined || path === undefined) {
    throw new OperationError('usage', `The record of a ${options.kind} needs --name, --team and --key.`)
  }
  const [key, another] = await publicKeysOf(path)
  if (!key || another) throw new OperationError('file', `${path} must hold one public key.`, { path })
  if (options.kind === 'admin') {
    refuseBeside(options, ['source', 'type'])
    return { kind: 'admin', name, team, key }
  }
  const { source, type } = options
  if (!source || !type) {
    throw new OperationError(
      'usage',
      "The record of a submitter needs --source and --type. Use '*' to permit everything.",
    )
  }
  return { kind: 'submitter', name, team, key, sources: source, types: type }
}

/** Of a private key, which may be given by its name as in `qat log --key`, only the public key is taken. */
async function publicKeysOf(path: string): Promise<readonly PublicKey[]> {
  const stats = await stat(path).catch(() => undefined)
  // A pipe can be read only once.
  const isPrivate = stats
    ? stats.isFile() && (await readTextInput(path, ENTRY_BYTES_MAX)).includes('PRIVATE KEY-----')
    : path !== '-' && path === basename(path) && !/\.(?:jwk|json|pem|pub)$/.test(path)
  return isPrivate ? [(await openSigner(path)).publicKey] : readKeys(path)
}

async function ownGatewayRecord(options: Options): Promise<Member> {
  const { team } = options
  refuseBeside(options, ['host', 'peerPort', 'rpcPort', 'hybrid', 'name', 'key', 'source', 'type'])
  const dir = folderOf(options)
  const { gatewayRecordOfFolder } = await import('../../../folder/node-record.ts')
  const found = await gatewayRecordOfFolder(dir, await folderPassphrase(dir))
  return { ...found, ...(team !== undefined && { team }) }
}

function folderOf({ dir }: Options): string {
  if (dir !== undefined) return dir
  throw new OperationError(
    'usage',
    '--dir is needed, because the record contains the public keys of the node.',
  )
}

async function nodeRecord(options: Options): Promise<Member> {
  const { host, peerPort, rpcPort, team } = options
  refuseBeside(options, ['name', 'key', 'source', 'type'])
  const dir = folderOf(options)
  const given = [host, peerPort, rpcPort].filter((part) => part !== undefined).length
  if (given !== 0 && given !== 3) {
    throw new OperationError('usage', 'A node that moves needs --host, --peer-port and --rpc-port together.')
  }
  const { addressesOf, recordOfFolder } = await import('../../../folder/node-record.ts') // large, and not needed by other commands
  const passphrase = await folderPassphrase(dir)
  const found = await recordOfFolder(dir, passphrase, options.hybrid)
  const moved =
    host !== undefined && peerPort !== undefined && rpcPort !== undefined
      ? addressesOf({ host, peerPort, rpcPort })
      : {}
  const placed = { ...found, ...moved, ...(team !== undefined && { team }) }
  const { readNodeFolder } = await import('../../../folder/layout.ts')
  const hasTls = found.url.startsWith('https:') || (await readNodeFolder(dir)).config.rpc.tls !== undefined
  return hasTls ? { ...placed, url: placed.url.replace(/^http:/, 'https:') } : placed
}

const SPELLING = { peerPort: 'peer-port', rpcPort: 'rpc-port' } as const

function refuseBeside(options: Options, names: readonly (keyof Options)[]): void {
  for (const name of names) {
    if (options[name] === undefined) continue
    const spelled = name in SPELLING ? SPELLING[name as keyof typeof SPELLING] : name
    throw new OperationError('usage', `Do not use --${spelled} for a member of the kind ${options.kind}.`)
  }
}
