/** `prove` and `verify` of the client. */

import { utf8 } from '../../src/bytes.ts'
import { isSendersFault } from '../../src/errors.ts'
import { readSavedCheckpoint } from '../../src/light/anchors.ts'
import { BUNDLE_FILES, type Bundle } from '../../src/light/bundle.ts'
import type { ProvenComplete } from '../../src/light/complete.ts'
import { COMPLETE_FILE, type CompleteFile, decodeCompleteFile } from '../../src/light/complete-file.ts'
import {
  HANDED_BYTES_MAX,
  type ProofFiles,
  readProofFiles,
  unpackProof,
} from '../../src/light/handed-proof.ts'
import { proofAsOf, type Refusal } from '../../src/light/verify.ts'
import { NO_POLICY } from '../../src/light/verify-saved.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { OperationError } from '../platform/operation-error.ts'
import { askedOf, checkAnswerable, checkAnswered, completeListOf } from './complete-asked.ts'
import { eventsInEnvelope } from './envelope-events.ts'
import { fetchProof, type ProofRequest } from './fetch-proof.ts'
import { type Knowledge, longTermOf, UNCONFIRMED } from './long-term.ts'
import { notify } from './notice.ts'
import { atOneNode } from './one-node.ts'
import type { Proof, ProofSubject, ProveOptions, VerifiedProof, VerifyOptions } from './reader-types.ts'
import { nameOf, paramsOf } from './reads.ts'
import { needPolicy, type Session, targetOf } from './session.ts'
import { checkReceived, codeOf, verifyProof, warningsIn } from './verify-proof.ts'

const PROVE_MS = 60_000

export async function prove(
  session: Session,
  subject: ProofSubject,
  options: ProveOptions = {},
): Promise<Proof> {
  const { policy, platform } = session
  const target = targetOf(session, options)
  const selection = await requestOf(subject, session)
  const at = parsed('at', options.at, readSavedCheckpoint)
  const suite = await platform.suite()
  const { timeoutMs = PROVE_MS, timeStamp } = options
  const how = { suite, timeoutMs, at, timeStamp, platform, trusted: policy && parsePolicy(policy.text) }
  const { files, ids, confirm } = await atOneNode(target, (node) => fetchProof(node, selection, how))
  const checking = { suite, signal: target.signal, complete: completeIn(files) }
  const verified = await checkReceived(bundlesIn(files, files[BUNDLE_FILES.policy]!), ids, checking, confirm)
  if (policy) await checkReceived(bundlesIn(files, utf8(policy.text)), ids, checking)
  else {
    const message = 'The proof is consistent, but was not verified with a policy that you trust.'
    notify(target, { code: 'not-verified', level: 'warning', message })
  }
  const { complete } = verified
  const warnings = warningsIn(files, verified)
  const asOf = proofAsOf(verified.leaves.at(-1)!.proven, Date.now())!
  return { ids, files, ...(complete && { complete: completeListOf(complete) }), asOf, warnings }
}

async function requestOf(subject: ProofSubject, session: Session): Promise<ProofRequest> {
  if (typeof subject === 'object' && 'renew' in subject)
    return { renew: await filesOf(subject.renew, session) }
  if (typeof subject === 'object' && 'complete' in subject)
    return { complete: askedOf(subject.complete), isListOnly: subject.listOnly === true }
  if (typeof subject === 'object' && 'blocks' in subject) return subject
  if (typeof subject === 'object' && 'search' in subject) return { query: paramsOf(subject.search) }
  const names = [subject].flat().map(nameOf)
  if (names.length === 0) throw new OperationError('usage', 'prove: Expected at least one entry.')
  return { names }
}

export async function verify(
  session: Session,
  proof: Pick<Proof, 'files'> | Uint8Array,
  options: VerifyOptions = {},
): Promise<VerifiedProof> {
  const { platform } = session
  const asked = options.complete && askedOf(options.complete)
  const knowledge = await knowledgeOf(options, session)
  const policy = knowledge.checkpoint ? undefined : utf8(needPolicy(session).text)
  const { signal } = targetOf(session, options)
  const files = await filesOf(proof, session)
  const longTerm = usable(() => longTermOf(knowledge, files, policy))
  const how = { suite: await platform.suite(), keys: options.keys, signal, longTerm, refuse }
  const { leaves, complete } = await verifyProof(bundlesIn(files, policy ?? NO_POLICY), {
    ...how,
    complete: completeIn(files),
  })
  if (asked) checkAnswered(asked, complete)
  const warnings = warningsIn(files, { leaves, complete }, asked)
  if (asked) checkAnswerable(warnings)
  if (asked && !options.listOnly) checkAllShown(complete!)
  const entries = leaves.map(({ proven, envelope }) => {
    return { id: proven.leafHash, index: proven.index, events: eventsInEnvelope(envelope), proven }
  })
  return {
    entries: [entries[0]!, ...entries.slice(1)],
    ...(complete && { complete: completeListOf(complete) }),
    asOf: proofAsOf(leaves.at(-1)!.proven, Date.now()),
    warnings,
  }
}

function completeIn(files: ProofFiles): CompleteFile | undefined {
  const bytes = files[COMPLETE_FILE]
  return bytes && usable(() => decodeCompleteFile(bytes))
}

function checkAllShown({ list, notShown }: ProvenComplete): void {
  if (notShown.length === 0) return
  const message = `The list is complete, but the proof does not show ${notShown.length} of its ${list.length} entries. To accept that, set listOnly.`
  throw new OperationError('not-judged', message, { step: 'not-shown', notShown })
}

async function knowledgeOf(
  { checkpoint, tsaRoots, compromised = [] }: VerifyOptions,
  { platform }: Session,
): Promise<Knowledge> {
  const checkFor = tsaRoots === undefined ? undefined : await platform.tokenCheck?.()
  if (tsaRoots !== undefined && !checkFor)
    throw new OperationError('usage', 'tsaRoots: Time stamps cannot be verified in a browser.')
  return {
    checkpoint: parsed('checkpoint', checkpoint, readSavedCheckpoint),
    checkToken: checkFor && parsed('tsaRoots', tsaRoots, checkFor),
    compromised: compromised.map(({ key, since }) => ({ key, sinceMs: since.getTime() })),
  }
}

/** Throws OperationError `usage`, which names the option. */
function parsed<T>(option: string, text: string | undefined, parse: (text: string) => T): T | undefined {
  if (text === undefined) return undefined
  try {
    return parse(text)
  } catch (cause) {
    throw isSendersFault(cause)
      ? new OperationError('usage', `${option}: ${cause.message}`, {}, { cause })
      : cause
  }
}

async function filesOf(proof: Pick<Proof, 'files'> | Uint8Array, { platform }: Session): Promise<ProofFiles> {
  if ('files' in proof) return proof.files
  if (proof.length > HANDED_BYTES_MAX) throw unusable(`It has more than ${HANDED_BYTES_MAX} bytes.`)
  const inflate = await platform.inflate()
  return usable(() => unpackProof(proof, inflate))
}

function usable<T>(read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw isSendersFault(cause) ? unusable(cause.message, cause.code) : cause
  }
}

function* bundlesIn(files: ProofFiles, policy: Uint8Array): Generator<Bundle> {
  try {
    yield* readProofFiles(files, 'It', (name) => name).bundles(policy)
  } catch (cause) {
    throw isSendersFault(cause) ? unusable(cause.message, cause.code) : cause
  }
}

function unusable(why: string, step?: string): OperationError {
  return new OperationError(
    'file',
    `The proof is not usable: ${why} Nothing was verified.`,
    step ? { step } : {},
  )
}

const UNDECIDED = {
  policy: 'The policy cannot decide the proof: it is for another ledger or another period.',
  keys: 'None of the given keys has signed the entry.',
  release: 'The proof needs a newer release of this package.',
  clock: "The proof does not fit this machine's clock.",
} as const

function refuse(refusal: Refusal): Error {
  const { code: step, reason, part, unfit } = refusal
  const code = codeOf(refusal)
  if (code === 'internal') return new Error(reason)
  if (code === 'file') return unusable(`${BUNDLE_FILES[part!]} is corrupt. ${reason}`, step)
  if (code === 'verification-failed')
    return new OperationError(code, `The proof is invalid. ${reason}`, { step })
  if (UNCONFIRMED[step])
    return new OperationError(code, `Nothing is verified. ${reason}`, { step, unfit: UNCONFIRMED[step] })
  return new OperationError(code, `Nothing is verified. ${UNDECIDED[unfit!]} ${reason}`, { step, unfit })
}
