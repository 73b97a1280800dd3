/** `qat policy`: pins trusted policies, and updates one to the ledger's newest membership. */
import { stat } from 'node:fs/promises'
import type { Command } from 'commander'
import { equalBytes, utf8 } from '../../../src/bytes.ts'
import { errorMessage, QatError } from '../../../src/errors.ts'
import { validatorsOf } from '../../../src/light/next-policy.ts'
import { onlyEd25519 } from '../../../src/light/only-ed25519.ts'
import { TileSource } from '../../../src/light/tile-source.ts'
import { provenChange } from '../../../src/light/verify.ts'
import { type AsOf, asOfText } from '../../../src/light/view-age.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { printPolicy } from '../../../src/notes/policy.ts'
import { logFiles } from '../../client/log-files.ts'
import {
  MAY_BE_OLD,
  MEMBERS_MS,
  type NewestChange,
  newestChangeBy,
  withheldChange,
} from '../../client/membership/api.ts'
import { copyTree } from '../../client/policy-tree.ts'
import { readFollowingPolicy, type Walk, walkPolicy } from '../../client/policy-walk.ts'
import { createFile, giveOwner, replaceFile } from '../../platform/durable-file.ts'
import { inFile, readInput, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { systemCode } from '../../platform/system-code.ts'
import { factSheet } from '../../platform/text.ts'
import { keepPolicyTree } from '../keep-policy-tree.ts'
import { type GlobalOptions, type RpcOptions, rpcOption, tokenOption } from '../options.ts'
import { printJson, printText, printWarning } from '../output.ts'
import { createProgress } from '../progress.ts'
import { changeDeedBetween, quorumText } from '../text/change.ts'
import { addPinCommands } from './policy-pins.ts'

interface Options extends RpcOptions {
  readonly policy: string
  readonly out?: string
}

const OVERVIEW = `
Examples:
  qat policy pin payments ./policy     trust it for proofs of its ledger
  qat policy list
  qat policy update --policy ./policy  follow the membership changes
`

const EXAMPLES = `
Examples:
  qat policy update --policy policy
  qat policy update --policy policy --out policy.new --json

A trust policy contains the keys of the validators. Update it after membership
changes, because an old policy still trusts removed keys.

The command fetches the changes from the node and verifies each with the keys of
the preceding validators, so the node need not be trusted. The update keeps
witnesses and groups that you have added, but not comments. It exits with 1 if
the node withholds a change, and warns if it cannot rule that out.

Older proofs still verify with the new policy. If the validators have changed,
the command stores the ledger's hashes in FILE.tree, 32 bytes per entry.
"qat verify" uses them and never trusts a retired key.

Unless you give --out, the old policy is kept as FILE.<number of its last
change>. It is used only if you name it.
`

const ED25519_HELP = `
Examples:
  qat policy ed25519 policy > policy.ed25519

This command is for hybrid ledgers (qat ledger init --hybrid), whose validators
also sign with Ed25519. It prints a C2SP policy with only those keys. Ed25519
witnesses and monitors can follow the ledger with any of its log keys. That
policy is not quantum-safe, so "qat verify" rejects it.
`

export function addPolicyCommand(program: Command): void {
  const policy = program
    .command('policy')
    .description('pin and update trust policies')
    .helpCommand(false)
    .addHelpText('after', OVERVIEW)
  addPinCommands(policy)
  policy
    .command('update')
    .description('update a trust policy, verifying every membership change')
    .requiredOption('--policy <file>', 'trust policy to update')
    .option('--out <file>', 'write the new policy to this file (default: replace the old one)')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .addHelpText('after', EXAMPLES)
    .action(async (_options, command: Command) => update(command.optsWithGlobals<Options>()))
  policy
    .command('ed25519')
    .argument('<file>', 'policy of a hybrid ledger')
    .description('print the policy for tools that support only Ed25519')
    .addHelpText('after', ED25519_HELP)
    .action(async (file: string, _options, command: Command) => {
      const trusted = await readFollowingPolicy(file)
      const text = printPolicy(inFile(file, () => onlyEd25519(trusted)))
      if (command.optsWithGlobals<GlobalOptions>().json) printJson({ policy: text })
      else printText(text.trimEnd())
    })
}

async function update(options: Options): Promise<void> {
  const { policy: file, out = file } = options
  const trusted = await readFollowingPolicy(file)
  // The view comes first, so that a change in between does not look withheld.
  const view = await viewOf(options)
  const walk = await walkPolicy(options, trusted)
  const { policy, steps, from } = walk
  const kept = steps.length > 0 ? (out === file ? `${file}.${from}` : file) : undefined
  if (kept !== undefined && kept !== file) await keep(file, kept)
  if (steps.length > 0 || out !== file) await save(out, utf8(printPolicy(policy)))
  const older = await keepHashes(options, out, trusted, walk)
  const to = from + steps.length
  // The verified changes are saved all the same, because one may retire stolen keys.
  if ('sequence' in view && view.sequence > to) throw withheldChange(options.rpc, to + 1)
  const age = 'asOf' in view ? { asOf: view.asOf } : view
  if ('incomplete' in age) printWarning(age.incomplete)
  if (options.json) {
    const { threshold: cosigners, members: validators } = validatorsOf(policy)
    printJson({
      from,
      to,
      changes: steps.map(provenChange),
      cosigners,
      validators,
      file: out,
      ...(kept !== undefined && { kept }),
      ...older,
      ...age,
    })
  } else printText(walkText(trusted, walk, out, kept, older, 'asOf' in age ? age.asOf : undefined))
}

/** A view that cannot be read does not prevent the update. */
async function viewOf(options: Options): Promise<NewestChange | { readonly incomplete: string }> {
  try {
    return (await newestChangeBy(options, performance.now() + MEMBERS_MS)) ?? { incomplete: MAY_BE_OLD }
  } catch (error) {
    if (!(error instanceof QatError)) throw error
    return { incomplete: `The node could withhold the newest changes. ${error.message}` }
  }
}

/** The directory with the hashes for older proofs, or why they are missing. Neither if they are not needed. */
interface OlderProofs {
  readonly tree?: string
  /** Nothing was recorded since the last change, so the hashes serve only this user. */
  readonly treeIsPersonal?: true
  readonly treeFailure?: string
}

/** A failure does not undo the update, which may be urgent after a theft of keys. */
async function keepHashes(
  { rpc, token, json, policy: original }: Options,
  path: string,
  trusted: Walk['policy'],
  walk: Walk,
): Promise<OlderProofs> {
  try {
    await copyTree(original, path)
    const log = new TileSource(logFiles(rpc, token))
    const tree = await keepPolicyTree(log, path, trusted, walk, createProgress(json === true))
    return tree === undefined ? {} : { tree: tree.dir, ...(tree.isBoundary && { treeIsPersonal: true }) }
  } catch (error) {
    if (error instanceof QatError || systemCode(error) !== undefined)
      return { treeFailure: errorMessage(error) }
    throw error
  }
}

/** `kept` is the file with the old policy, if there was a change. */
function walkText(
  trusted: Walk['policy'],
  { policy, steps, from }: Walk,
  out: string,
  kept: string | undefined,
  { tree, treeIsPersonal, treeFailure }: OlderProofs,
  asOf: AsOf | undefined,
): string {
  const [before, after] = [quorumText(trusted), quorumText(policy)]
  const changes = steps.map((step, i) => {
    const said = changeDeedBetween(steps[i - 1]?.policy ?? trusted, step)
    return [`Change ${step.change.sequence}`, `${said} (certified in a tree of ${step.size})`] as const
  })
  return factSheet([
    [
      'Policy',
      steps.length === 0
        ? `${asOf ? 'up to date' : 'unchanged'}, at change ${from}`
        : `from change ${from} to change ${from + steps.length}`,
    ],
    ['As of', asOf && asOfText(asOf)],
    ...changes,
    ['Quorum', before === after ? after : `${after}, before ${before}`],
    ['File', out],
    ['Before', kept],
    ['Older proofs', tree && `still verify, using the hashes in ${tree}`],
    [
      'Other users',
      treeIsPersonal && 'need the earlier policy until you rerun the command after the next entry',
    ],
    [
      'Older proofs',
      treeFailure && `may not verify with this policy until you rerun the command. ${treeFailure}`,
    ],
  ])
}

/** Copies the old policy. Never replaces a file with other content. */
async function keep(file: string, copy: string): Promise<void> {
  const bytes = await readInput(file, POLICY_BYTES_MAX)
  const refuse = (why: string, cause?: unknown) =>
    new OperationError(
      'file',
      `The old policy could not be kept: ${copy} ${why}. Nothing was changed. Write the new one elsewhere with --out.`,
      { path: copy },
      { cause },
    )
  const original = await stat(file)
  const isNew = await createFile(copy, bytes, original.mode & 0o777).catch((cause: unknown) => {
    throw refuse(`could not be written: ${reasonOf(cause)}`, cause)
  })
  if (isNew) await giveOwner(copy, original)
  else if (!equalBytes(bytes, await readInput(copy, POLICY_BYTES_MAX))) throw refuse('has other content')
}

async function save(path: string, bytes: Uint8Array): Promise<void> {
  try {
    await replaceFile(path, bytes)
  } catch (cause) {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
}
