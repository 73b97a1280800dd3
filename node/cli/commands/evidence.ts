/** `qat ledger evidence`: lists and verifies evidence against validators. Works offline. */

import { existsSync } from 'node:fs'
import { access } from 'node:fs/promises'
import { join } from 'node:path'
import type { Command } from 'commander'
import { errorCode, errorMessage } from '../../../src/errors.ts'
import type { Json, JsonObject } from '../../../src/json.ts'
import {
  accusedName,
  type Contradiction,
  claimedName,
  type Known,
  verifyEvidence,
} from '../../../src/ledger/contradiction.ts'
import { entryFromJson } from '../../../src/ledger/entry.ts'
import { decodeEvidence, type Evidence } from '../../../src/ledger/evidence.ts'
import { evidenceFromEntry, evidenceHash } from '../../../src/ledger/evidence-event.ts'
import { type Genesis, readGenesis } from '../../../src/ledger/genesis.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { BUNDLE_FILES } from '../../../src/light/bundle.ts'
import { decodePolicyUpdates, followMemberships, type PolicyUpdate } from '../../../src/light/updates.ts'
import { BLOCK_BYTES_MAX, POLICY_BYTES_MAX, POLICY_UPDATES_BYTES_MAX } from '../../../src/limits.ts'
import { parsePolicy } from '../../../src/notes/policy.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { readEvidenceFolder } from '../../folder/evidence-folder.ts'
import { configPath, FILES } from '../../folder/layout.ts'
import { inFile, isAbsent, readInput, reasonOf } from '../../platform/files.ts'
import { editedText, parseJsonText } from '../../platform/json-fault.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { cleanPolicy } from '../../platform/policy-file.ts'
import { factSheet, table } from '../../platform/text.ts'
import type { GlobalOptions } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { sideFacts, sidesInWords, sidesJson } from '../text/contradiction.ts'

interface VerifyOptions extends GlobalOptions {
  readonly policy?: string
  readonly genesis?: string
  readonly updates?: string
}

interface ListOptions extends GlobalOptions {
  readonly dir: string
}

/** The output of `qat get --json` contains the payload twice: encoded and decoded. */
const FILE_BYTES_MAX = 262_144

const HELP = `
Examples:
  qat ledger evidence list --dir ledger/alpha
  qat ledger evidence verify ledger/alpha/evidence/two-seals-bravo-0f….json \\
    --genesis ledger/genesis.block
`

const VERIFY_HELP = `
Examples:
  qat ledger evidence verify evidence/two-seals-bravo-0f3a….json \\
    --genesis genesis.block
  qat get --json 1042 | qat ledger evidence verify - --genesis genesis.block
  qat prove 1042 --out proof --policy founding-policy
  qat ledger evidence verify proof/${BUNDLE_FILES.entry} \\
    --genesis genesis.block --updates proof/${BUNDLE_FILES.updates}

FILE is an equivocation proof that a node wrote, or an entry that contains one:
the output of "qat get --json", or the file ${BUNDLE_FILES.entry} of an exported
proof.

FILE alone proves the equivocation. These options identify the key's owner:
  --genesis   has all keys of the first validators.
  --updates   adds the keys of later validators. A proof that was exported with
              the genesis policy contains this file (${BUNDLE_FILES.updates}).
  --policy    has only the keys that cosign.
If none of them has the key, the exit code is 6.
`

const LIST_HELP = `
Examples:
  qat ledger evidence list --dir ledger/alpha
`

export function addEvidenceCommand(program: Command): void {
  const evidence = program
    .command('evidence')
    .description('list and verify equivocation proofs against validators')
    .helpCommand(false)
    .addHelpText('after', HELP)
  evidence
    .command('verify')
    .argument('<file>', 'equivocation proof, or an entry that contains one; - for standard input')
    .description('verify offline that one key signed two contradicting statements')
    .option('--policy <file>', "the ledger's trust policy, to identify a cosigner key")
    .option('--genesis <file>', "the ledger's genesis.block, to identify any key of its first validators")
    .option('--updates <file>', 'with --genesis: later membership changes, to identify newer keys')
    .addHelpText('after', VERIFY_HELP)
    .action(async (file: string, _options, command: Command) =>
      verify(file, command.optsWithGlobals<VerifyOptions>()),
    )
  evidence
    .command('list')
    .requiredOption('--dir <dir>', 'data directory of the node')
    .description('list the equivocation proofs that a node stores')
    .addHelpText('after', LIST_HELP)
    .action(async (_options, command: Command) => list(command.optsWithGlobals<ListOptions>()))
}

async function verify(file: string, options: VerifyOptions): Promise<void> {
  const bytes = await readInput(file, FILE_BYTES_MAX)
  const reference = await readReference(options)
  const evidence = inFile(file, () => evidenceIn(bytes))
  const contradiction = await verifyEvidence(opensslSuite, evidence).catch((error: unknown) => {
    const why = `The equivocation proof in ${file} is invalid. ${errorMessage(error)}`
    throw new OperationError('verification-failed', why, { step: errorCode(error) })
  })
  const accused = identify(evidence, contradiction, reference)
  const named = accused === undefined ? {} : { accused }
  if (options.json) printJson({ ok: true, ...contradictionJson(evidence, contradiction), ...named })
  else printText(verdictText(evidence, contradiction, accused))
}

/** Reads evidence from its own file, from an envelope, or from a node's answer about an entry. */
function evidenceIn(bytes: Uint8Array): Evidence {
  const value = parseJsonText(editedText(bytes), FILE_BYTES_MAX)
  if (isObject(value) && value.payloadType !== undefined) return evidenceFromEntry(entryFromJson(value))
  if (isObject(value) && isObject(value.entry)) return evidenceFromEntry(entryFromJson(value.entry))
  return decodeEvidence(bytes)
}

function isObject(value: Json | undefined): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

interface Reference {
  readonly known: Known
  /** The given files, and the names of their ledgers. */
  readonly files: readonly { readonly path: string; readonly ledgers: readonly string[] }[]
}

async function readReference({ policy, genesis, updates }: VerifyOptions): Promise<Reference> {
  if (updates !== undefined && genesis === undefined)
    throw new OperationError('usage', '--updates needs --genesis, because the changes begin there.')
  const known: { -readonly [K in keyof Known]: Known[K] } = {}
  const files = []
  if (policy !== undefined) {
    const bytes = await readInput(policy, POLICY_BYTES_MAX)
    known.policy = inFile(policy, () => parsePolicy(cleanPolicy(bytes)), 'policy')
    files.push({ path: policy, ledgers: known.policy.logs.map(({ key }) => key.name) })
  }
  if (genesis !== undefined) {
    const bytes = await readInput(genesis, BLOCK_BYTES_MAX)
    const founding = inFile(genesis, () => readGenesis(bytes), 'genesis')
    const memberships = updates === undefined ? [founding.membership] : await membersSince(founding, updates)
    known.validators = memberships.flatMap(({ validators }) => validators)
    files.push({ path: genesis, ledgers: [founding.parameters.ledger] })
  }
  return { known, files }
}

/** The membership of genesis, and that after each change in the file. */
async function membersSince(genesis: Genesis, path: string): Promise<Membership[]> {
  const updates: PolicyUpdate[] = []
  // A long chain continues in numbered files.
  for (let file = path, next = 2; file === path || existsSync(file); file = `${path}.${next++}`) {
    const bytes = await readInput(file, POLICY_UPDATES_BYTES_MAX)
    updates.push(...inFile(file, () => decodePolicyUpdates(bytes), 'updates'))
  }
  return followMemberships(opensslSuite, genesis, updates).catch((cause: unknown) => {
    const message = `The changes in ${path} are invalid. ${errorMessage(cause)}`
    throw new OperationError('verification-failed', message, { step: errorCode(cause) }, { cause })
  })
}

/** The accused's name from the given files. Returns undefined without files. Throws OperationError if no file has the key. */
function identify(
  evidence: Evidence,
  { ledger }: Contradiction,
  { known, files }: Reference,
): string | undefined {
  const notJudged = (step: string, why: string) => new OperationError('not-judged', why, { step })
  for (const { path, ledgers } of files) {
    if (!ledgers.includes(ledger)) {
      throw notJudged(
        'wrong-origin',
        `The equivocation proof is about the ledger ${ledger}, but ${path} belongs to another ledger.`,
      )
    }
  }
  const accused = accusedName(evidence, known)
  if (accused !== undefined || files.length === 0) return accused
  if (known.validators === undefined && evidence.kind !== 'two-cosignatures') {
    const why = 'A policy has only the keys that cosign, so it cannot tell whose key this is: give --genesis.'
    throw notJudged('unknown-key', why)
  }
  const paths = files.map(({ path }) => path).join(' and ')
  const hint = known.validators && ' If keys were replaced later, give the changes with --updates.'
  throw notJudged('unknown-key', `The accused key is not in ${paths}.${hint ?? ''}`)
}

function contradictionJson(evidence: Evidence, found: Contradiction): JsonObject {
  const { kind, ledger, keyid } = found
  const common = { kind, hash: evidenceHash(evidence), ledger, keyid, claimedName: claimedName(found) }
  return { ...common, ...sidesJson(found) }
}

function verdictText(evidence: Evidence, found: Contradiction, accused: string | undefined): string {
  const name = claimedName(found)
  const isNamed = name !== found.keyid
  const who = accused ?? `the holder of key ${found.keyid}`
  const facts = factSheet([
    ['Ledger', found.ledger],
    [
      'Accused',
      accused ?? `the holder of the key (${isNamed ? `claims the name ${name}` : 'claims no name'})`,
    ],
    ['Key id', found.keyid],
    ['Evidence', evidenceHash(evidence)],
    ...sideFacts(found),
  ])
  const files = found.kind === 'two-cosignatures' ? '--genesis or --policy' : '--genesis'
  const open = [
    'which of the two is right, or who signed them: the key may have been stolen.',
    ...(accused === undefined
      ? [
          isNamed
            ? `that the key belongs to a validator named ${name}: give ${files}.`
            : `whose key it is: give ${files}.`,
        ]
      : []),
  ]
  return [
    `CONTRADICTION PROVEN\n\n${facts}`,
    `It proves:\n  - ${who} signed both: ${sidesInWords(found)}`,
    `It does not prove:\n${open.map((line) => `  - ${line}`).join('\n')}`,
  ].join('\n\n')
}

async function list({ dir, json }: ListOptions): Promise<void> {
  await access(configPath(dir)).catch((cause: unknown) => {
    const why = isAbsent(cause) ? `it has no ${FILES.config}` : reasonOf(cause)
    throw new OperationError('file', `${dir} is not the directory of a node: ${why}.`, { dir }, { cause })
  })
  const rows: string[][] = []
  for (const { path, evidence, accused } of await readEvidenceFolder(join(dir, FILES.evidence))) {
    const found = evidence && (await verifyEvidence(opensslSuite, evidence).catch(() => undefined))
    const facts = {
      kind: found?.kind ?? 'false',
      accused: found ? (accused ?? claimedName(found)) : '-',
    }
    if (json) printJson({ path, ok: found !== undefined, ...facts })
    rows.push([facts.kind, facts.accused, path])
  }
  if (json) return
  printText(rows.length > 0 ? table(['KIND', 'ACCUSED', 'FILE'], rows) : `${dir} has no equivocation proofs.`)
}
