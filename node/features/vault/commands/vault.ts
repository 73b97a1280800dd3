/** `qat privacy vault`: who reads sealed fields, and which nodes keep their keys. */

import { writeFile } from 'node:fs/promises'
import { type Command, InvalidArgumentError } from 'commander'
import { publicKeyOfReader, readerJwk, readerKeyId } from '../../../../src/crypto/sealing-suite.ts'
import { object } from '../../../../src/json.ts'
import { envelopeFromJson } from '../../../../src/ledger/dsse.ts'
import type { ReaderGroup } from '../../../../src/ledger/key-record.ts'
import { isNode, type Membership } from '../../../../src/ledger/membership.ts'
import {
  decisionIn,
  readVaultRules,
  VAULT_DECISION,
  type VaultRules,
  vaultRulesJson,
} from '../../../../src/ledger/vault-decisions.ts'
import type { PlacedLeaf } from '../../../../src/light/log-tree.ts'
import { asOfText } from '../../../../src/light/view-age.ts'
import { WrongAnswer } from '../../../api/answers.ts'
import { canTakeEffect, type FinalDecision, inForce } from '../../../api/decisions.ts'
import {
  type DecisionOptions,
  decide,
  printDecided,
  withDecisionOptions,
} from '../../../cli/decision/decide.ts'
import { type GlobalOptions, type RpcOptions, rpcOption, tokenOption } from '../../../cli/options.ts'
import { printJson, printText } from '../../../cli/output.ts'
import { encryptOption, newPassphrase } from '../../../cli/passphrase.ts'
import { readEntry } from '../../../cli/read-entries.ts'
import { beforeSearch } from '../../../cli/search-check.ts'
import { readReply } from '../../../client/replies.ts'
import { ask } from '../../../client/rpc.ts'
import { writeReaderKey } from '../../../crypto/reader-key.ts'
import { sealing } from '../../../crypto/sealing.ts'
import { inFile, readJsonInput, reasonOf } from '../../../platform/files.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { factSheet } from '../../../platform/text.ts'

const EXAMPLES = `
Examples:
  qat privacy vault keygen --out privacy.key --public privacy.jwk
  qat privacy vault set --reader privacy=privacy.jwk \\
    --holder alpha bravo charlie --admin-key admin.key
  qat privacy vault show --json

"qat log --seal" encrypts fields for the readers named here, who decrypt them
with their private keys ("qat privacy open"). Holders are the nodes that form
the erasure key store: they keep the field keys, encrypted for the readers, and
destroy them after "qat privacy erase".

A new decision replaces the previous one. Removed readers cannot decrypt later
fields, but can still decrypt those that were encrypted for them.
`

interface Keygen extends GlobalOptions {
  readonly out: string
  readonly public: string
  readonly encrypt?: true
}

interface Rules extends DecisionOptions {
  readonly reader: readonly { readonly name: string; readonly path: string }[]
  readonly holder: readonly string[]
}

export function addVaultCommand(program: Command): void {
  const vault = program
    .command('vault')
    .description('manage the readers of encrypted fields and the erasure key store')
    .helpCommand(false)
    .addHelpText('after', EXAMPLES)
  vault
    .command('keygen')
    .description('generate the key pair of a reader (ML-KEM-768)')
    .requiredOption('--out <file>', 'file for the private key')
    .requiredOption('--public <file>', 'file for the public key, a JWK for the admins')
    .addOption(encryptOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => keygen(command.optsWithGlobals<Keygen>()))
  const set = vault
    .command('set')
    .description('set the readers of encrypted fields, and the nodes that hold the keys')
    .requiredOption('--reader <name=file...>', 'a group of readers and its public key', groupOption)
    .requiredOption('--holder <name...>', 'nodes that hold the keys; a majority must be up')
  withDecisionOptions(set)
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => setRules(command.optsWithGlobals<Rules>()))
  vault
    .command('show')
    .description('show the active readers and holders')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => show(command.optsWithGlobals<RpcOptions>()))
}

/** Throws FormatError if nothing can be encrypted for this key (FIPS 203, section 7.2). */
function usable(publicKey: Uint8Array): Uint8Array {
  sealing.encapsulate(publicKey).secret.fill(0)
  return publicKey
}

function groupOption(value: string, earlier: Rules['reader'] = []): Rules['reader'] {
  const [, name, path] = /^([a-z0-9-]+)=(.+)$/.exec(value) ?? []
  if (name === undefined || path === undefined)
    throw new InvalidArgumentError('Expected a name and a file, such as privacy=privacy.jwk.')
  return [...earlier, { name, path }]
}

async function keygen({ out, public: publicPath, encrypt, json }: Keygen): Promise<void> {
  const passphrase = await newPassphrase(encrypt)
  const { publicKey } = await writeReaderKey(out, passphrase)
  const jwk = readerJwk(publicKey)
  await writeFile(publicPath, `${JSON.stringify(jwk)}\n`, { flag: 'wx' }).catch((cause: unknown) => {
    const message = `${publicPath} could not be written: ${reasonOf(cause)}. The private key is in ${out}: remove it, and try again.`
    throw new OperationError('file', message, { path: publicPath }, { cause })
  })
  const keyid = readerKeyId(publicKey)
  if (json) printJson({ file: out, publicFile: publicPath, keyid, jwk })
  else {
    const kind = passphrase === undefined ? 'not encrypted' : 'encrypted'
    printText(
      factSheet([
        ['Private key', `${out} (mode 0600, ${kind})`],
        ['Public key', publicPath],
        ['Key id', keyid],
      ]),
    )
  }
}

async function setRules(options: Rules): Promise<void> {
  const readers: ReaderGroup[] = []
  for (const { name, path } of options.reader) {
    const jwk = await readJsonInput(path, 16_384)
    readers.push({ name, publicKey: inFile(path, () => usable(publicKeyOfReader(jwk))) })
  }
  const rules = { readers, holders: options.holder }
  const data = vaultRulesJson(rules)
  readVaultRules(data)
  const decision = { type: VAULT_DECISION, subject: 'vault', data }
  const explanation = `From now on, these readers can decrypt encrypted fields, and these nodes hold the keys:\n\n${rulesText(rules)}`
  const decided = await decide(decision, explanation, options, {
    members: (members) => checkHolders(rules, members),
  })
  printDecided(decided, options.json)
}

/** With a wrong name among the holders, a majority may be out of reach, and nobody could seal anything. */
function checkHolders({ holders }: VaultRules, membership: Membership): void {
  const nodes = membership.members.filter(isNode).map(({ name }) => name)
  const unknown = holders.find((name) => !nodes.includes(name))
  if (unknown === undefined) return
  const message =
    `${JSON.stringify(unknown)} is not a node of this ledger. The nodes are ${nodes.join(', ')}. ` +
    'Separate several with spaces.'
  throw new OperationError('usage', message)
}

async function show(options: RpcOptions): Promise<void> {
  const check = await beforeSearch(options)
  const { id } = readReply(await ask(options, 'vault.rules'), (reply) => object(reply, 'The rules'))
  if (id === undefined) {
    const message = 'The admins have not configured encrypted fields yet. See: qat privacy vault set --help'
    throw new OperationError('not-found', message)
  }
  const entry = await readEntry(options, { id })
  const decision = decisionIn(envelopeFromJson(entry.entry), VAULT_DECISION)
  if (!decision || !canTakeEffect(decision))
    throw new WrongAnswer(`Entry ${entry.id} is not a decision about encrypted fields.`)
  const { data } = decision
  const checked = await check({
    ...{ from: 0, fromMs: 0, question: { type: VAULT_DECISION } },
    accepts: (leaf) => replaces(leaf, { index: entry.index!, event: decision }),
  })
  if (options.json) printJson({ entry: entry.id, recorded: entry.recorded, ...(data as object), ...checked })
  else
    printText(
      `${factSheet([
        ['Decided', entry.recorded],
        ['By', entry.submitter],
        ['Entry', entry.id],
        ['As of', checked.asOf && asOfText(checked.asOf)],
      ])}\n${rulesText(readVaultRules(data))}`,
    )
}

/** Whether nodes follow this leaf instead of the decision that was shown. */
function replaces({ index, envelope }: PlacedLeaf, shown: FinalDecision): boolean {
  const event = decisionIn(envelope, VAULT_DECISION)
  return event !== undefined && index !== shown.index && inForce([shown, { index, event }]) !== shown
}

function rulesText({ readers, holders }: VaultRules): string {
  return factSheet([
    ...readers.map(({ name, publicKey }) => ['Reader', `${name}, key ${readerKeyId(publicKey)}`] as const),
    ['Holders', holders.join(', ')],
  ])
}
