/** `qat auth token`: makes, lists and revokes the tokens of a node, in its folder or while it runs. */

import { randomBytes } from 'node:crypto'
import { rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Command, Option } from 'commander'
import { toHex, utf8 } from '../../../src/bytes.ts'
import type { JsonObject } from '../../../src/json.ts'
import { array, formatInstant, object } from '../../../src/json.ts'
import { readReply, shortText } from '../../client/replies.ts'
import { ask, type Params } from '../../client/rpc.ts'
import { sha256 } from '../../crypto/openssl.ts'
import { FILES, readTokens, writeTokens } from '../../folder/layout.ts'
import { inFile, readJsonInput, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { shellWord, table } from '../../platform/text.ts'
import { TOKENS_MAX } from '../../rpc/limits.ts'
import { ROLES, type Role } from '../../rpc/roles.ts'
import { addToken, reachOf, revokeToken, unrevoked } from '../../rpc/token-list.ts'
import { viewOf } from '../../rpc/token-methods.ts'
import { type TokenRecord, tokensFromJson } from '../../rpc/tokens.ts'
import { type RpcOptions, rpcOption, tokenOption } from '../options.ts'
import { printJson, printStatus, printText } from '../output.ts'
import { expiryMs } from '../time-options.ts'

interface Options extends RpcOptions {
  readonly dir?: string
}

interface AddOptions extends Options {
  readonly role: Role
  readonly sources?: readonly string[]
  readonly types?: readonly string[]
  readonly expires?: number
  readonly mixedBatches?: true
  readonly share?: string
}

interface RevokeOptions extends Options {
  readonly force?: true
  readonly everywhere?: true
}

const SHARE_BYTES_MAX = 65_536

const EXAMPLES = `
Examples:
  qat auth token add alice --role admin --dir ledger/alpha
  qat auth token list
  qat auth token revoke alice

With --dir, the commands edit the data directory of a local node, and a running
node picks up the change within two seconds. Without --dir, they call the node
at --rpc with an admin token, and the change takes effect immediately.
`

const ADD_HELP = `
Examples:
  qat auth token add alice --role admin --dir ledger/alpha
  qat auth token add ci --role submitter --sources 'https://ci.example/*' \\
    --expires 90d
  qat auth token add release --role gate
  qat auth token add prometheus --role reader --sources none

Roles:
  reader      reads the ledger, and the state of the node
  submitter   also submits events, which the node signs
  gate        reads everything, and submits only the requests and decisions of
              "qat gate" and "qat permit"
  auditor     reads and copies the whole ledger, and marks sensitive entries
  operator    reads everything, acknowledges alerts, disturbs simulated links
  admin       does all of this, and manages tokens and alert rules

--sources and --types limit what a reader or submitter can read and submit; *
matches any text. The holder can still verify everything that it can read. For a
gate, --sources limits only what it submits.

--mixed-batches has no effect from protocol version 3 on. On an older ledger it
saves signatures, but an entry is read, proved and pruned with all its events.

--share is for failover. It writes the token's name, rights and SHA-256 to a
file, with which other nodes take it, too: see "qat auth token accept".
`

const ACCEPT_HELP = `
Examples:
  qat auth token accept ci.share release.share --dir ledger/bravo

Each file comes from "qat auth token add --share" on another node. Its holder
gets the same name and rights here, so accept only files from a team that you
trust. The command prints these rights. When the issuing node revokes the
token, this node does so, too.
`

const REVOKE_HELP = `
Examples:
  qat auth token revoke ci
  qat auth token revoke ci --everywhere --dir ledger/bravo

If this node has issued a shared token, the ledger tells all other nodes to
revoke it. A token that this node has only accepted stays valid elsewhere,
unless you give --everywhere, for example because the issuing node is lost.
`

export function addTokenCommand(program: Command): void {
  const token = program
    .command('token')
    .description('create, share, list and revoke the API tokens of a node')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  const subcommand = (name: string, description: string, help: string) =>
    token
      .command(name)
      .addHelpText('after', help)
      .description(description)
      .option('--dir <dir>', 'data directory of a local node')
      .addOption(rpcOption())
      .addOption(tokenOption())
  subcommand('add', 'create a token, and print it once', ADD_HELP)
    .argument('<name>', 'name of the holder, which the ledger records with each event')
    .addOption(new Option('--role <role>', 'role of the holder').choices(ROLES).makeOptionMandatory())
    .option('--sources <pattern...>', 'only these sources')
    .option('--types <pattern...>', 'only these types')
    .option('--expires <time>', 'expiry time, or a duration such as 12h or 90d (default: never)', expiryMs)
    .option('--mixed-batches', 'before protocol version 3: batch different sources and types')
    .option('--share <file>', 'write a file with which other nodes can accept the token')
    .action(async (name: string, _options, self: Command) => add(name, self.optsWithGlobals<AddOptions>()))
  subcommand('accept', 'accept tokens that another node has shared', ACCEPT_HELP)
    .argument('<file...>', 'files from "qat auth token add --share"')
    .action(async (files: string[], _options, self: Command) =>
      accept(files, self.optsWithGlobals<Options>()),
    )
  subcommand('list', 'list the tokens', '\nExamples:\n  qat auth token list --dir ledger/alpha\n').action(
    async (_options, self: Command) => list(self.optsWithGlobals<Options>()),
  )
  subcommand('revoke', 'revoke a token', REVOKE_HELP)
    .argument('<name>', 'name of the holder')
    .option('--force', 'revoke it even if it is the last admin token')
    .option('--everywhere', 'revoke a shared token on all nodes, although another one issued it')
    .action(async (name: string, _options, self: Command) =>
      revoke(name, self.optsWithGlobals<RevokeOptions>()),
    )
}

async function add(name: string, options: AddOptions): Promise<void> {
  const { role, sources, types, expires, mixedBatches, share, json } = options
  const token = `qat_${randomBytes(32).toString('base64url')}`
  const given = {
    name,
    role,
    // The node never gets the token itself.
    sha256: toHex(sha256(utf8(token))),
    ...(sources && { sources }),
    ...(types && { types }),
    ...(expires !== undefined && { expires: formatInstant(expires) }),
    ...(mixedBatches && { mixedBatches }),
    ...(share !== undefined && { shared: 'issued' }),
  } as NewToken
  const [record] = tokensFromJson([given])
  if (share === undefined) await store(given, options)
  else await storeAndShare(given, share, options)
  if (json) printJson({ ...viewOf(record!), token })
  else {
    printStatus(
      `This is the token of ${name}. It is shown only now, and ${placeOf(options)} has only its SHA-256.`,
    )
    if (share !== undefined) {
      printStatus(
        `Send ${share}, which has no secret, to the other teams. Each that agrees runs on its node: qat auth token accept ${shellWord(share)}`,
      )
    }
    printText(token)
  }
}

type NewToken = Params<'token.add'> & JsonObject

async function store(given: NewToken, options: Options): Promise<void> {
  if (options.dir === undefined) await ask(options, 'token.add', given)
  else await changeTokens(options.dir, (records) => addToken(records, tokensFromJson([given])[0]!))
}

/** Leaves neither a token without its file, nor a file without its token. */
async function storeAndShare(given: NewToken, path: string, options: Options): Promise<void> {
  const draft = `${path}.${process.pid}`
  const refuse = (cause: unknown) => {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
  try {
    await writeFile(draft, `${JSON.stringify(given, undefined, 2)}\n`).catch(refuse)
    await store(given, options)
    await rename(draft, path).catch(refuse)
  } finally {
    await rm(draft, { force: true })
  }
}

async function accept(paths: readonly string[], options: Options): Promise<void> {
  const records: TokenRecord[] = []
  for (const path of paths) {
    const given = await readJsonInput(path, SHARE_BYTES_MAX)
    const [record] = inFile(path, () => tokensFromJson([given]))
    if (record!.shared !== 'issued' || record!.alsoCalls) {
      throw new OperationError('file', `${path} is not from "qat auth token add --share".`, { path })
    }
    records.push({ ...record!, shared: 'accepted' })
  }
  for (const record of records) await store(record as NewToken, options)
  const tokens = records.map(viewOf)
  if (options.json) printJson({ tokens })
  else if (options.dir === undefined) printText(`${placeOf(options)} now takes:\n\n${tokenTable(tokens)}`)
  else {
    printText(`Added to ${placeOf(options)}:\n\n${tokenTable(tokens)}\n`)
    printText(
      `The node drops a token within seconds if the ledger holds its revocation. To check: qat auth token list --dir ${shellWord(options.dir)}`,
    )
  }
}

async function list(options: Options): Promise<void> {
  const tokens =
    options.dir === undefined
      ? readReply(await ask(options, 'token.list'), (value) =>
          array(object(value, 'The response').tokens, 'The tokens', 0, TOKENS_MAX).map((each) =>
            object(each, 'A token'),
          ),
        )
      : unrevoked(await readTokens(join(options.dir, FILES.tokens))).map(viewOf)
  if (options.json) printJson({ tokens })
  else printText(tokens.length === 0 ? 'There are no tokens.' : tokenTable(tokens))
}

function tokenTable(tokens: readonly Readonly<Record<string, unknown>>[]): string {
  const patterns = (value: unknown) => (Array.isArray(value) ? value.join(' ') : '*')
  const hasMixed = tokens.some(({ mixedBatches }) => mixedBatches)
  const hasShared = tokens.some(({ shared }) => shared !== undefined)
  const rows = tokens.map(({ name, role, sources, types, expires, mixedBatches, shared }) => [
    String(name),
    String(role),
    patterns(sources),
    role === 'gate' ? 'gate.* permit.*' : patterns(types),
    String(expires ?? 'never'),
    ...(hasMixed ? [mixedBatches ? 'mixed' : 'separate'] : []),
    ...(hasShared ? [String(shared ?? 'no')] : []),
  ])
  const columns = ['NAME', 'ROLE', 'SOURCES', 'TYPES', 'END', ...(hasMixed ? ['BATCHES'] : [])]
  return table([...columns, ...(hasShared ? ['SHARED'] : [])], rows)
}

async function revoke(name: string, options: RevokeOptions): Promise<void> {
  const { dir, json } = options
  const revocation = { name, force: options.force === true, ...(options.everywhere && { everywhere: true }) }
  let everywhere: boolean | undefined
  if (dir === undefined) {
    readReply(await ask(options, 'token.revoke', revocation), (value) => {
      const reply = object(value, 'The response')
      shortText(reply.name, '"name"')
      if (typeof reply.everywhere === 'boolean') everywhere = reply.everywhere
    })
  } else {
    await changeTokens(dir, (records) => {
      everywhere = reachOf(records, name, options.everywhere === true).everywhere
      return revokeToken(records, revocation, Date.now())
    })
  }
  if (json) return printJson({ name, revoked: true, ...(everywhere !== undefined && { everywhere }) })
  printText(`The token of ${name} is no longer valid at ${placeOf(options)}.`)
  if (everywhere === false) printText('It stays valid on the node that issued it, until it is revoked there.')
  if (everywhere) {
    printText(
      'The other nodes revoke it as soon as this node has recorded that in the ledger. If this node is down, run on ' +
        `another one:\n  qat auth token revoke ${shellWord(name)} --everywhere`,
    )
  }
}

async function changeTokens(dir: string, change: (records: TokenRecord[]) => TokenRecord[]): Promise<void> {
  const path = join(dir, FILES.tokens)
  await writeTokens(path, change(await readTokens(path)))
}

const placeOf = ({ dir, rpc }: Options) => (dir === undefined ? rpc : join(dir, FILES.tokens))
