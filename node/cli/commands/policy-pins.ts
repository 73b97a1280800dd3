/** `qat policy pin`, `list` and `unpin`: the policies that this user trusts. */

import type { Command } from 'commander'
import { fromUtf8, toHex } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { QatError } from '../../../src/errors.ts'
import { outsideWitnesses, policySequence } from '../../../src/light/next-policy.ts'
import { validatorsFingerprint } from '../../../src/light/policy-history.ts'
import { POLICY_BYTES_MAX } from '../../../src/limits.ts'
import { fileHashOf, inGroups } from '../../../src/notes/fingerprint.ts'
import {
  keepFingerprint,
  keptFingerprint,
  originsOf,
  type PinnedPolicy,
  pinnedPolicies,
  pinPolicy,
  policiesFolder,
  readPolicy,
  unpinPolicy,
} from '../../client/pinned-policies.ts'
import { copyTree, treeDirectory } from '../../client/policy-tree.ts'
import type { Target } from '../../client/rpc.ts'
import { readInput, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { cleanPolicyBytes } from '../../platform/policy-file.ts'
import { factSheet, shellWord, table } from '../../platform/text.ts'
import { RpcOnUseOption, readyNode } from '../choose-node.ts'
import { confirm } from '../confirm.ts'
import { type GlobalOptions, memberName, tokenOption } from '../options.ts'
import { printJson, printText, printWarning } from '../output.ts'
import { fingerprintMismatch, verifiedFirstPolicy } from '../same-ledger.ts'
import { quorumText } from '../text/change.ts'

interface PinOptions extends GlobalOptions {
  readonly rpc?: string
  readonly token?: string
  readonly fingerprint?: string
}

const PIN_HELP = `
Examples:
  qat policy pin payments ./policy
  qat policy pin payments ./policy --fingerprint "$DIGITS"

Pin a trust policy only if you trust its source. Get the ledger's fingerprint
from an admin over a separate channel, and pass it with --fingerprint. It fits
every policy of the ledger, and so does the SHA-256 of any of them. If the
validators have changed in between, give --rpc: the command verifies the changes
that the node sends, and need not trust it.

From then on, "qat verify" uses this policy for proofs of that ledger. Pinned
policies are files in QAT_POLICIES, by default ~/.config/qat/policies.
`

const LIST_HELP = `
Examples:
  qat policy list
  qat policy list --json

In --json, "ledgerFingerprint" is the ledger's fingerprint, and "fingerprint"
the SHA-256 of the file.
`

const UNPIN_HELP = `
Examples:
  qat policy unpin payments
`

export function addPinCommands(policy: Command): void {
  policy
    .command('pin')
    .argument('<name>', 'local name for the policy', memberName)
    .argument('<file>', "the ledger's trust policy from somebody you trust")
    .description('pin a trust policy')
    .option('--fingerprint <sha256>', 'refuse the file unless it belongs to the ledger with this fingerprint')
    .addOption(new RpcOnUseOption())
    .addOption(tokenOption())
    .addHelpText('after', PIN_HELP)
    .action(async (name: string, file: string, _options, command: Command) =>
      pin(name, file, command.optsWithGlobals<PinOptions>()),
    )
  policy
    .command('list')
    .description('show the pinned policies')
    .addHelpText('after', LIST_HELP)
    .action(async (_options, command: Command) => list(command.optsWithGlobals<GlobalOptions>()))
  policy
    .command('unpin')
    .argument('<name>', 'the name of a pinned policy', memberName)
    .description('remove a pinned policy')
    .addHelpText('after', UNPIN_HELP)
    .action(async (name: string, _options, command: Command) => {
      const { path } = await unpinPolicy(name)
      if (command.optsWithGlobals<GlobalOptions>().json) printJson({ name, file: path, pinned: false })
      else printText(`${name} is no longer trusted. ${path} was deleted.`)
    })
}

async function pin(name: string, file: string, options: PinOptions): Promise<void> {
  const saved = await readInput(file, POLICY_BYTES_MAX)
  const policy = readPolicy(file, saved)
  const bytes = cleanPolicyBytes(saved)
  const text = fromUtf8(bytes)
  const expected = options.fingerprint === undefined ? undefined : fingerprintIn(options.fingerprint)
  const mismatch = expected && (await fingerprintMismatch(text, expected, () => nodeOf(options)))
  if (mismatch) {
    const fingerprint = toHex(sha256(bytes))
    const message = `${file} has the SHA-256 ${fingerprint}, not the fingerprint that you gave. Nothing was pinned. ${mismatch}`
    throw new OperationError('verification-failed', message, { fingerprint })
  }
  const ofLedger = policySequence(policy)
    ? await fingerprintAtNode(text, options)
    : validatorsFingerprint(text)
  const shown = inGroups(ofLedger ?? expected ?? validatorsFingerprint(text))
  const fileHash = fileHashOf(bytes)
  const facts = factSheet([
    ['Ledger', originsOf(policy).join(', ')],
    ['Quorum', quorumText(policy)],
    ['Fingerprint', shown],
    ['SHA-256', fileHash === shown ? undefined : fileHash],
  ])
  if (expected === undefined && file !== '-' && process.stdin.isTTY === true) {
    process.stderr.write(`${facts}\n\n`)
    await confirm('Did somebody you trust tell you this fingerprint?', 'Nothing was pinned.')
  }
  const path = await pinPolicy(name, bytes, policy)
  if (ofLedger !== undefined) await keepFingerprint(path, ofLedger)
  await copyTree(file, path).catch((cause: unknown) => {
    const message = `The policy is pinned, but ${treeDirectory(file)} could not be copied: ${reasonOf(cause)}. For older proofs, run: qat policy update --policy ${path}`
    throw new OperationError('file', message, { path: treeDirectory(path) }, { cause })
  })
  const witnesses = [...outsideWitnesses(policy)]
  if (witnesses.length > 0 && expected !== undefined && inGroups(expected) !== fileHash) {
    printWarning(
      `The ledger's fingerprint does not cover the keys of the witnesses ${witnesses.join(', ')}. To confirm them, compare the file's SHA-256.`,
    )
  }
  if (options.json) printJson(await pinnedJson({ name, path, bytes, policy }))
  else printText(`${facts}\nPinned       ${name}, in ${path}`)
}

async function nodeOf({ rpc, token }: PinOptions): Promise<Target | undefined> {
  if (rpc === undefined) return undefined
  return { rpc: await readyNode(rpc), ...(token !== undefined && { token }) }
}

/** The fingerprint of the policy's ledger, if a node proves it. Pinning does not depend on that. */
async function fingerprintAtNode(policy: string, options: PinOptions): Promise<string | undefined> {
  try {
    const node = await nodeOf(options)
    const first = node && (await verifiedFirstPolicy(node, policy))
    return first && validatorsFingerprint(first)
  } catch (error) {
    if (error instanceof QatError) return undefined
    throw error
  }
}

async function ledgerFingerprintOf({ path, bytes, policy }: PinnedPolicy): Promise<string | undefined> {
  return policySequence(policy) ? keptFingerprint(path) : validatorsFingerprint(fromUtf8(bytes))
}

async function list({ json }: GlobalOptions): Promise<void> {
  const pinned = await pinnedPolicies()
  if (json) for (const each of pinned) printJson(await pinnedJson(each))
  else if (pinned.length === 0) {
    printText(`No policy is pinned in ${policiesFolder()}. To pin one: qat policy pin NAME FILE`)
  } else {
    const known = await Promise.all(pinned.map(ledgerFingerprintOf))
    const rows = pinned.map(({ name, path, bytes, policy }, i) => [
      name,
      originsOf(policy).join(', '),
      known[i] ?? validatorsFingerprint(fromUtf8(bytes)),
      path,
    ])
    printText(table(['NAME', 'LEDGER', 'FINGERPRINT', 'FILE'], rows))
    for (const { name, path } of pinned.filter((_, i) => known[i] === undefined)) {
      printWarning(
        `The fingerprint of ${name} is the ledger's only if its validators have never changed. To find out, run: qat policy pin ${name} ${shellWord(path)} --rpc URL`,
      )
    }
  }
}

async function pinnedJson(pinned: PinnedPolicy) {
  const { name, path, bytes, policy } = pinned
  const changes = policySequence(policy)
  const ledgerFingerprint = await ledgerFingerprintOf(pinned)
  return {
    name,
    ledgers: originsOf(policy),
    fingerprint: toHex(sha256(bytes)), // of the file, as in earlier releases
    ...(ledgerFingerprint !== undefined && { ledgerFingerprint }),
    ...(changes !== undefined && { changes }),
    file: path,
  }
}

/** Takes the digits with or without spaces, and the output of `sha256sum`. */
function fingerprintIn(text: string): string {
  const [digits] = /^[0-9a-f]{64}/.exec(text.replaceAll(/[\s:]/g, '').toLowerCase()) ?? []
  if (digits !== undefined) return digits
  throw new OperationError('usage', 'A fingerprint has 64 hexadecimal digits. Give all of them.')
}
