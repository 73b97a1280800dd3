import { type Command, Option } from 'commander'
import { fromUtf8 } from '../../../src/bytes.ts'
import type { PublicKey } from '../../../src/crypto/suite.ts'
import { count, instant } from '../../../src/json.ts'
import type { Envelope } from '../../../src/ledger/dsse.ts'
import { outsideWitnesses } from '../../../src/light/next-policy.ts'
import { proofAsOf } from '../../../src/light/verify.ts'
import { asOf } from '../../../src/light/view-age.ts'
import { parsePolicy } from '../../../src/notes/policy.ts'
import { auditorOf, summaryOf } from '../../client/audit-summary.ts'
import { type Asked, checkAnswerable, checkAnswered, completeListOf } from '../../client/complete-asked.ts'
import type { Knowledge } from '../../client/long-term.ts'
import { treeDirectory } from '../../client/policy-tree.ts'
import { readHanded } from '../../client/proof-input.ts'
import { warningsIn } from '../../client/verify-proof.ts'
import { verifierSuite } from '../../crypto/verifier-suite.ts'
import { inFile } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import {
  addQuestionOptions,
  checkPerson,
  personIn,
  QUESTION_HELP,
  type QuestionOptions,
  questionIn,
} from '../complete-options.ts'
import { readDisclosures } from '../disclosure-file.ts'
import { EXIT } from '../exit.ts'
import { failureOf, report } from '../failure.ts'
import {
  addLongTermOptions,
  LONG_TERM_HELP,
  type LongTermOptions,
  readKnowledge,
} from '../long-term-options.ts'
import { readKeys } from '../member/submitter-keys.ts'
import type { GlobalOptions } from '../options.ts'
import { printJson, printText } from '../output.ts'
import { completeText, personList } from '../text/complete.ts'
import { longTermJson } from '../text/long-term.ts'
import { recordText } from '../text/record.ts'
import { provenFields } from '../text/sealed-fields.ts'
import { type ProvenEntry, setText, summaryText, verdictJson, verdictText } from '../text/verdict.ts'
import { verifyHanded } from '../verify-file.ts'

interface Options extends GlobalOptions, LongTermOptions, QuestionOptions {
  readonly policy?: string
  readonly trustBundledPolicy?: true
  readonly keys?: string
  readonly event?: string
  readonly disclosed?: readonly string[]
}

const EXAMPLES = `
Examples:
  qat verify proof --policy policy
  qat verify proof --policy policy --keys team.jwk --json
  qat policy pin payments policy; qat verify proof.zip proof.html
  qat verify november.html --subject web --from 2026-11 --to 2026-11
  qat verify list.zip --data-subject 4711 --disclosed list.json --from 2026-01
  qat verify proof --checkpoint saved.checkpoint
  qat verify proof --tsa-roots roots.pem --compromised alpha@2031-05-01

The command shows the event, the time of its recording, the submitter and the
sender. --json prints one line for each entry, with the whole payload. Read the
warnings, which --json has as "warnings".

--policy: get the ledger's trust policy from somebody you trust. The policy in
the proof is not enough, because anybody can create a ledger with the same name,
and a consistent proof from it. Without --policy, the command uses the policy
that you have pinned for the ledger (qat policy pin).

--keys: the proof contains the ledger's record of the submitter's key. To accept
only submitters that you know, give their public keys: a JWK, a list or set of
JWKs, PEM, or the output of "qat ledger member list --json".

Erased fields: a proof exported after an erasure reports it. For an older proof,
also pass the proof of the admins' decision: qat verify erasure old-proof

--disclosed: the value of an encrypted field, as disclosed by a reader with
"qat privacy open --disclose". The command checks it against the event.

${QUESTION_HELP}
With --json, the list is on a last line, as "complete".

${LONG_TERM_HELP}

Exit codes of this command:
  0   verified
  1   the proof is invalid, lacks the event of --event, or does not answer
      your question
  5   a file is missing or invalid; nothing was verified
  6   undecided: neither valid nor invalid. No trust policy was given, the
      policy is for another ledger or period than the proof, --keys
      lacks the submitter's key, or this machine's clock is behind. Or the
      proof is not tied to --checkpoint, has no timely time stamp under
      --tsa-roots, rests on a compromised key, or shows that your question
      cannot have an answer.
  8   the list that you asked for is complete, but the proof does not show
      all its entries, or a person's values are not all disclosed
`

/** @param isDefault whether the program verifies also without the word "verify" */
export function addVerifyCommand(program: Command, isDefault = false): void {
  const verifyCommand = program
    .command('verify', { isDefault })
    .argument('<path...>', 'proof from "qat prove": a directory, a .zip or a page; - for standard input')
    .description('verify proofs offline')
    .option('--policy <file>', "the ledger's trust policy from somebody you trust, not from the proof")
    .addOption(
      new Option(
        '--trust-bundled-policy',
        'trust the policy in the proof; only if you trust the sender of the proof',
      ).conflicts('policy'),
    )
    .option('--keys <file>', 'accept only entries that one of these public keys has signed')
    .option('--event <id>', 'show only this event, and fail if the proof lacks it')
    .option('--disclosed <file...>', 'check values of encrypted fields that a reader has disclosed')
  addLongTermOptions(addQuestionOptions(verifyCommand))
    .addHelpText('after', EXAMPLES)
    .action(async (paths: string[], _options, command: Command) =>
      verifyAll(paths, command.optsWithGlobals<Options>()),
    )
}

/** Verifies all proofs, also after a failure. The first failure decides the exit code. */
async function verifyAll(paths: readonly string[], options: Options): Promise<void> {
  // A person's question follows from the disclosure, whose faults are reported with each proof.
  const asked = options.dataSubject === undefined ? questionIn(options) : undefined
  const keys = options.keys === undefined ? undefined : await readKeys(options.keys)
  const given = { asked, keys, knowledge: await readKnowledge(options) }
  const earlier: ProvenEntry[] = []
  for (const path of paths) {
    if (paths.length > 1 && !options.json) printText(`\n== ${path}`)
    try {
      earlier.push(...(await verify(path, options, given, earlier)))
    } catch (error) {
      if (paths.length === 1 && !options.json) throw error
      const failure = failureOf(error)
      const { code, message, facts } = failure
      const refusal = { code, message, facts }
      // The first release printed it as `error`, like the other commands.
      if (options.json) printJson({ input: path, ok: false, refusal, error: refusal })
      else report(failure, error, false)
      if (!process.exitCode || process.exitCode === EXIT.notShown) process.exitCode = failure.exit
    }
  }
}

/** What the options name, read once for all proofs. */
interface Given {
  readonly asked: Asked | undefined
  readonly keys: readonly PublicKey[] | undefined
  readonly knowledge: Knowledge
}

/** @param earlier what the proofs before this one have proved: an erasure may be among them */
async function verify(
  input: string,
  options: Options,
  { asked: question, keys, knowledge }: Given,
  earlier: readonly ProvenEntry[],
): Promise<readonly ProvenEntry[]> {
  const { event } = options
  const { salts, values } = await readDisclosures(options.disclosed)
  const person = personIn(options, salts)
  const asked = person ? questionIn(options, person) : question
  const handed = await readHanded(input)
  if ('summary' in handed) {
    if (asked) checkAnswered(asked, undefined)
    await verifySummary(input, handed.summary, options, keys)
    return []
  }
  const { policy, leaves, complete } = await verifyHanded(input, handed, {
    ...options,
    keysPath: options.keys,
    keys,
    knowledge,
  })
  if (person && complete) checkPerson(person, complete)
  if (asked) checkAnswered(asked, complete)
  const warnings = warningsIn(handed.files, { leaves, complete }, asked)
  if (asked) checkAnswerable(warnings)
  const isRenewed = leaves.some((leaf) => leaf.isRenewed)
  const verified = leaves.map(({ proven, envelope }) => {
    return { proven, payload: fromUtf8(envelope.payload), record: recordText(envelope)?.line }
  })
  const fields = provenFields(verified, values, earlier)
  const entries = verified.map((entry, i): ProvenEntry => ({ ...entry, sealed: fields[i]! }))
  const shown = event === undefined ? entries : entriesWith(event, entries)
  const listed = person && personList(person, complete!, entries, values)
  const { path, isBundled } = policy
  if (!options.json && isRenewed)
    printText(
      `The proof is older than the policy. Its own certificate was not checked: the tree size, the cosigners and their times\nbelow are those of the certificate in ${treeDirectory(path)}.\n`,
    )
  const used = {
    path,
    isBundled,
    outside: outsideWitnesses(parsePolicy(fromUtf8(policy.bytes))),
    asOf: proofAsOf(leaves.at(-1)!.proven, Date.now()),
    warnings,
  }
  if (options.json) {
    for (const entry of shown.filter(({ proven }) => !complete || proven.kind !== 'epoch')) {
      const { value, members } = verdictJson(entry, used)
      printJson({ input, ...value, ...(isRenewed && { certificateFrom: treeDirectory(path) }) }, members)
    }
    if (complete) {
      const { origin } = complete
      const trust = leaves[0]!.proven.bySavedCheckpoint
        ? { checkpoint: { file: path } }
        : { policy: { file: path, trusted: !isBundled } }
      // The epoch leaf comes last, and the list rests on it.
      const longTerm = longTermJson(leaves.at(-1)!.proven)
      printJson({
        input,
        ok: true,
        origin,
        ...trust,
        ...longTerm,
        complete: completeListOf(complete),
        ...(listed && { dataSubject: listed.id, notDisclosed: listed.notDisclosed }),
        asOf: used.asOf,
        warnings,
      })
    }
  } else if (complete && event === undefined) printText(completeText(complete, entries, used, asked, listed))
  else printText(shown.length === 1 ? verdictText(shown[0]!, used, event) : setText(shown, used))
  if (asked && (complete?.notShown.length || listed?.notDisclosed)) process.exitCode ||= EXIT.notShown
  return entries
}

/** The entries that contain this event. A valid proof of other events must not pass for a proof of this one. */
function entriesWith(event: string, entries: readonly ProvenEntry[]): readonly ProvenEntry[] {
  const found = entries.filter(({ proven }) => proven.claims.some(({ id }) => id === event))
  if (found.length > 0) return found
  throw new OperationError('not-found', `The proof has no event with the id ${JSON.stringify(event)}.`)
}

/** The auditor's signature is all that a summary proves. */
async function verifySummary(
  input: string,
  envelope: Envelope,
  { json, keys: keysPath, checkpoint, tsaRoots, compromised }: Options,
  keys: readonly PublicKey[] | undefined,
): Promise<void> {
  if (checkpoint ?? tsaRoots ?? compromised) {
    const message = `${input} is the summary of an audit. --checkpoint, --tsa-roots and --compromised apply only to proofs.`
    throw new OperationError('usage', message)
  }
  if (!keys) {
    const message = `Nothing is verified. ${input} is the summary of an audit. Give the public key of the auditor with --keys.`
    throw new OperationError('not-judged', message, { unfit: 'keys' })
  }
  const keyid = await auditorOf(verifierSuite(), envelope, keys)
  if (keyid === undefined) {
    const message = `Nothing is verified. None of the keys in ${keysPath} has signed the summary in ${input}.`
    throw new OperationError('not-judged', message, { unfit: 'keys' })
  }
  const summary = summaryOf(envelope)
  if (summary.ok !== true) process.exitCode = EXIT.refused
  const [size, lastBlockMs] = inFile(
    input,
    () => [count(summary.leaves, '"leaves"'), instant(summary.until, '"until"')] as const,
  )
  const age = asOf({ size, lastBlockMs }, Date.now())
  if (json) printJson({ input, ok: summary.ok === true, auditor: keyid, asOf: age, summary })
  else printText(summaryText(summary, keyid, age))
}
