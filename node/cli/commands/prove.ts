/** `qat prove`: writes the proof of one or more entries, after it has verified it. */

import { type Command, InvalidArgumentError } from 'commander'
import { fromUtf8, utf8 } from '../../../src/bytes.ts'
import { rememberingSuite } from '../../../src/crypto/remember.ts'
import { object } from '../../../src/json.ts'
import { isMixed } from '../../../src/ledger/audience.ts'
import { BUNDLE_FILES, type Bundle } from '../../../src/light/bundle.ts'
import { SET_FILE } from '../../../src/light/handed-proof.ts'
import { policySequence } from '../../../src/light/next-policy.ts'
import { proofAsOf, verifyBundle } from '../../../src/light/verify.ts'
import { asOfText } from '../../../src/light/view-age.ts'
import { parsePolicy, printPolicy } from '../../../src/notes/policy.ts'
import { askedAbout, askedOf, completeListOf } from '../../client/complete-asked.ts'
import { fetchProof, type ProofRequest } from '../../client/fetch-proof.ts'
import { NODE_PLATFORM } from '../../client/node-platform.ts'
import { pinnedPolicyOf } from '../../client/pinned-policies.ts'
import { notCertifiedYet, renewedBundle } from '../../client/policy-tree.ts'
import { readFollowingPolicy } from '../../client/policy-walk.ts'
import type { BlockRange } from '../../client/proof-entries.ts'
import { readProof } from '../../client/proof-input.ts'
import { ask } from '../../client/rpc.ts'
import { warningsIn } from '../../client/verify-proof.ts'
import { useNativeCode } from '../../crypto/native.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { factSheet } from '../../platform/text.ts'
import { readCheckpointFile } from '../long-term-files.ts'
import { rpcOption, timeoutOption, tokenOption } from '../options.ts'
import { printJson, printStatus, printText, printWarning } from '../output.ts'
import { addPersonOptions, batchedForPerson, type FoundPerson, findPerson } from '../person-options.ts'
import {
  checkPersonProof,
  discloseProof,
  type PersonProofOptions,
  personArguments,
  personNote,
} from '../person-proof.ts'
import { formOf, refuseExisting, writeProof } from '../proof-writer.ts'
import { completeWarnings, limitsText, questionArguments, questionFacts } from '../text/complete.ts'
import { checkRange, fromTime, toTime } from '../time-options.ts'
import { entryName } from './get.ts'
import { type QueryOptions, queryOf } from './query.ts'

interface Options extends QueryOptions, PersonProofOptions {
  readonly blocks?: BlockRange
  readonly listOnly?: true
  readonly renew?: string
  readonly at?: string
  readonly timeStamp?: true
  readonly oneLog?: true
  readonly timeout: number
}

const EXAMPLES = `
Examples:
  qat prove 42 --out proof --policy policy
  qat prove 42 --out proof.html --policy policy
  qat prove --subject app@1.2 --from 2026-01-01 \\
    --out audit.html --policy policy
  qat prove --complete --kind deployment --subject 'web@*' \\
    --from 2026-11 --to 2026-11 --out november.html
  qat prove --complete --data-subject 4711 --reader-key privacy.key \\
    --from 2026-01 --to 2026-12 --out list.zip --disclosure list.json
  qat prove --blocks 100..110 --out blocks.zip --policy policy
  qat prove 42 --at saved.checkpoint --out proof
  qat prove --renew old.zip --time-stamp --out new.zip
  qat verify proof --policy policy

The name of --out selects the format:
  NAME.html  a page that shows the entries, and verifies them in a browser
  NAME.zip   an archive with the same files as a directory
  NAME       a directory. For one entry, it contains ${BUNDLE_FILES.entry},
             ${BUNDLE_FILES.proof}, ${BUNDLE_FILES.records} and ${BUNDLE_FILES.policy}.
             For several entries, it contains ${SET_FILE} and ${BUNDLE_FILES.policy}.

--complete also proves that no other entry of the period matches the filter, and
the list may be empty. The subject must be exact, or NAME@* for all versions.
--submitter must name a present or former submitter, not an admin or a token.
Without --to, the period ends now. It needs the right to read everything.
Without --complete, a node can leave entries out, except from a block range.

--data-subject proves the list for each pseudonym that the key holders name. The
proof has neither the id nor decrypted values. --disclosure writes those to a
separate file for the person. Without events, there is no proof.

With --policy, the proof also contains the membership changes since that policy,
so that it verifies against it.

A proof is evidence only while the validators' keys are secret: whoever obtains
a quorum of retired keys can forge a proof with an old date. To outlive them:
  --at          ties the proof to a checkpoint that the verifier has saved. A
                filter then selects only entries before that checkpoint.
  --time-stamp  adds the first and the newest time stamp of each authority.
  --renew       proves the entries of an old proof with today's keys, also after
                they were pruned. It keeps the checkpoints and time stamps.
`

const NOT_COMPLETE =
  'The proof does not show that no other entry matches: the node can leave entries out. --complete proves that.'
const MIXED =
  'The proof contains a mixed batch, and discloses all of its events, which have several sources or types. Check them before you pass it on.'
const DISCLOSED = `To show that nothing is missing, the proof discloses parts of the index: nearby
sources, types and submitters, hashes that confirm a guess of a nearby subject,
and the indexes and times of further entries, also outside the period.`
const EARLIER_VALIDATORS = `Nothing was recorded since the last membership change, so the proof is signed by
the previous validators. Verifiers need a policy from before that change, or a
proof exported after the next entry.`

export function addProveCommand(program: Command): void {
  const command = program
    .command('prove')
    .argument('[id...]', 'ids of entries (64 hex digits) or their indexes')
    .description('write the proof of one or more entries')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .requiredOption('--out <path>', 'new file or directory for the proof')
    .option('--policy <file>', 'trust policy of the person who will verify the proof; it may be outdated')
    .option('--source <uri>', 'prove all entries from this source')
    .option('--type <name>', 'prove all entries of this type')
    .option('--subject <name>', 'prove all entries about this subject')
    .option('--submitter <name>', 'prove all entries signed by this member')
    .option(
      '--from <time>',
      'prove all entries recorded at this time or later; see "qat help times"',
      fromTime,
    )
    .option('--to <time>', 'prove all entries recorded at this time or earlier', toTime)
    .option('--complete', 'also prove that no other entry matches the filter')
  addPersonOptions(command, 'with --complete: prove all events about the person with this id')
    .option(
      '--disclosure <file>',
      'with --data-subject: new file for "qat verify --disclosed", with the decrypted values',
    )
    .option(
      '--kind <kind>',
      'with --complete: prove all entries of this kind: deployment, or exception (with emergency releases)',
    )
    .option(
      '--list-only',
      'with --complete: prove the indexes and times of the entries, without their content',
    )
    .option('--blocks <range>', 'prove everything in these blocks: one height, or FIRST..LAST', blockRange)
    .option('--renew <proof>', "prove the entries of an old proof under today's certificate")
    .option('--at <checkpoint>', 'tie the proof to this saved checkpoint, for "qat verify --checkpoint"')
    .option('--time-stamp', 'add RFC 3161 time stamps, for "qat verify --tsa-roots"')
    .option(
      '--one-log',
      'write a policy with one log key, for verifiers that require all of them (torchwood 0.10)',
    )
    .addOption(timeoutOption(60))
    .addHelpText('after', EXAMPLES)
    .action(async (ids: string[], _options, command: Command) =>
      prove(ids, batchedForPerson(command.optsWithGlobals<Options>())),
    )
}

async function prove(spelled: readonly string[], options: Options): Promise<void> {
  const { out, policy: policyPath, timeStamp } = options
  useNativeCode()
  await checkPersonProof(options)
  const person = await findPerson(options)
  const request = await requestOf(spelled, options, person)
  await refuseExisting(out)
  const path = policyPath ?? (await pinnedPolicyOf(await ledgerOf(options)))?.path
  const trusted = path === undefined ? undefined : await readFollowingPolicy(path)
  const at = options.at === undefined ? undefined : await readCheckpointFile(options.at)
  let told = 0
  const { files, ids, confirm } = await fetchProof(options, request, {
    at,
    timeStamp,
    platform: NODE_PLATFORM,
    ...{ trusted, suite: opensslSuite, timeoutMs: 1_000 * options.timeout, oneLog: options.oneLog === true },
    onProgress(share, entries) {
      const tenths = Math.floor(10 * share)
      if (entries >= 200 && tenths > told) printStatus(`${10 * tenths} % of the proofs received.`)
      told = Math.max(told, tenths)
    },
  })
  const suite = rememberingSuite(opensslSuite)
  let isRenewed = false
  // On a quiet ledger, the newest certificate is by the validators before the policy's last change.
  const renew = async (bundle: Bundle): Promise<Bundle | undefined> => {
    const sequence = policySequence(trusted!)!
    if (policySequence(parsePolicy(fromUtf8(files[BUNDLE_FILES.policy]!))) !== sequence - 1) return undefined
    const renewed = await renewedBundle(bundle, path!)
    if (!renewed || !(await verifyBundle(suite, renewed)).ok) throw notCertifiedYet(path!, sequence)
    isRenewed = true
    return renewed
  }
  const { leaves, complete } = await writeProof(
    out,
    files,
    ids,
    trusted && utf8(printPolicy(trusted)),
    confirm,
    renew,
    (method, params) => ask(options, method, params),
  )
  if (person) await discloseProof(person, { leaves, complete }, options)
  const { proven } = leaves.at(-1)!
  const asOf = proofAsOf(proven, Date.now())!
  const warnings = warningsIn(files, { leaves, complete })
  // The fact sheet says this one.
  const unchecked = warnings.find(({ code }) => code === 'time-stamp-not-checked')
  for (const warning of warnings) if (warning !== unchecked) printWarning(warning.message)
  const isSingle = ids.length === 1 && !complete
  if (complete) for (const warning of completeWarnings(complete, request)) printWarning(warning)
  else if (leaves.some(({ proven }) => isMixed(proven.claims))) printWarning(MIXED)
  if (isRenewed) process.stderr.write(`${EARLIER_VALIDATORS}\n`)
  if (options.json) {
    printJson({
      ...(isSingle ? { id: ids[0], index: proven.index } : { ids }),
      out,
      dir: out, // the name of `out` in the first release
      files: Object.keys(files),
      ...(options.disclosure !== undefined && { disclosure: options.disclosure }),
      ...(complete && { complete: completeListOf(complete) }),
      asOf,
      warnings,
    })
    return
  }
  const sheet = factSheet([
    ['Ledger', proven.origin],
    ...(complete
      ? questionFacts(complete)
      : isSingle
        ? ([
            ['Entry', proven.leafHash],
            ['Index', proven.index],
          ] as const)
        : ([['Entries', ids.length]] as const)),
    ['As of', asOfText(asOf)],
    ['Checkpoint', at && `${options.at}, of ${at.size} leaves`],
    ['Time stamp', unchecked && 'included; "qat verify --tsa-roots" verifies it'],
    ['Proof', formOf(out) === 'html' ? out : `${out} (${Object.keys(files).join(', ')})`],
    ['Disclosure', person && personNote(options)],
  ])
  const caveats = complete ? [...limitsText(complete), DISCLOSED] : 'query' in request ? [NOT_COMPLETE] : []
  const question = complete ? (personArguments(complete, options) ?? questionArguments(complete)) : ''
  printText([sheet, ...caveats, nextStep(options, path) + question].join('\n\n'))
}

/** Throws OperationError `usage` unless the options select entries in exactly one way. */
async function requestOf(
  spelled: readonly string[],
  options: Options,
  person: FoundPerson | undefined,
): Promise<ProofRequest> {
  const names = spelled.map(entryName)
  const { source, type, subject, submitter, from, to, blocks, renew: old, complete, listOnly } = options
  if (options.kind !== undefined && !complete) throw new OperationError('usage', '--kind needs --complete.')
  const isQuery = [source, type, subject, submitter, from, to, complete].some((value) => value !== undefined)
  if ([names.length > 0, isQuery, blocks !== undefined, old !== undefined].filter(Boolean).length !== 1) {
    throw new OperationError(
      'usage',
      'Give either ids of entries, or a filter (--source, --type, --subject, --submitter, --from, --to), or --blocks, or --renew.',
    )
  }
  if (listOnly && !complete) throw new OperationError('usage', '--list-only needs --complete.')
  checkRange(from, to)
  if (complete)
    return {
      complete: person ? askedAbout(person.pseudonyms, options) : askedOf(options),
      isListOnly: listOnly === true,
    }
  if (old !== undefined) return { renew: (await readProof(old)).files }
  return blocks ? { blocks } : isQuery ? { query: queryOf(options) } : { names }
}

async function ledgerOf(options: Options): Promise<string> {
  const { ledger } = object(await ask(options, 'node.status'), 'The status')
  return typeof ledger === 'string' ? ledger : ''
}

function blockRange(text: string): BlockRange {
  const [, first, last = first] = /^(\d{1,15})(?:\.\.(\d{1,15}))?$/.exec(text) ?? []
  if (first === undefined || Number(last) < Number(first)) {
    throw new InvalidArgumentError('Expected a height such as 100, or a range such as 100..110.')
  }
  return [Number(first), Number(last)]
}

/** The node's own policy is not trusted. The user needs one from another source. */
function nextStep({ out, policy: given, at }: Options, policy: string | undefined): string {
  if (at !== undefined)
    return `To verify it offline against the checkpoint: qat verify ${out} --checkpoint ${at}`
  if (policy !== undefined) {
    const option = given === undefined ? '' : ` --policy ${given}`
    return `The proof was verified with ${policy}. To verify it again offline: qat verify ${out}${option}`
  }
  return `The proof is consistent, but was not verified with a policy that you trust. The
policy in the proof is not enough. Get the ledger's trust policy from somebody
you trust, and run: qat verify ${out} --policy FILE`
}
