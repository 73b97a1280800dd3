/** Verifies a proof from the disk, by a policy that the user has given or pinned. Its errors name the files. */

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { PublicKey } from '../../src/crypto/suite.ts'
import { isSendersFault } from '../../src/errors.ts'
import { formatInstant } from '../../src/json.ts'
import { BUNDLE_BYTES_MAX, type Bundle } from '../../src/light/bundle.ts'
import { ANCHORS_FILE, type HandedProof } from '../../src/light/handed-proof.ts'
import type { Means, Refusal } from '../../src/light/verify.ts'
import { NO_POLICY } from '../../src/light/verify-saved.ts'
import { type Knowledge, longTermOf, UNCONFIRMED } from '../client/long-term.ts'
import { pinnedPolicyOf } from '../client/pinned-policies.ts'
import { renewedBundle, treeDirectory } from '../client/policy-tree.ts'
import { codeOf, type VerifiedLeaves, verifyProof } from '../client/verify-proof.ts'
import { verifierSuite } from '../crypto/verifier-suite.ts'
import { asKind, inFile, liesIn, readInput } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { cleanPolicyBytes } from '../platform/policy-file.ts'

export interface Trusting {
  /** The file of a trusted policy. */
  readonly policy?: string
  readonly trustBundledPolicy?: true
  /** Only entries that one of these keys has signed are accepted. */
  readonly keys: readonly PublicKey[] | undefined
  /** The file that they are from. */
  readonly keysPath: string | undefined
  /** The files of a saved checkpoint, which replaces the policy, and of the roots of time-stamping authorities. */
  readonly checkpoint?: string
  readonly tsaRoots?: string
  /** Their content. */
  readonly knowledge?: Knowledge
}

/** Returns only if every entry is verified by a trusted policy. `input` is the path of the proof. */
export async function verifyHanded(
  input: string,
  handed: HandedProof,
  trusting: Trusting,
): Promise<VerifiedLeaves & { readonly policy: ChosenPolicy }> {
  const { checkpoint, tsaRoots, knowledge = {} } = trusting
  for (const path of [checkpoint, tsaRoots]) if (path !== undefined) await refuseInside(input, path)
  const policy =
    checkpoint === undefined
      ? await choosePolicy(input, handed, trusting)
      : { bytes: NO_POLICY, path: checkpoint, isTrusted: true, isBundled: false }
  const nameOf = (part: keyof Bundle) => (part === 'policy' ? policy.path : handed.nameOf(part))
  const { leaves, complete } = await verifyProof(bundlesIn(input, handed, policy.bytes), {
    suite: verifierSuite(),
    keys: trusting.keys,
    complete: handed.complete,
    longTerm: readLongTerm(input, () =>
      longTermOf(knowledge, handed.files, checkpoint === undefined ? policy.bytes : undefined),
    ),
    renew: async (bundle) =>
      policy.isTrusted && !policy.isBundled ? renewedBundle(bundle, policy.path) : undefined,
    refuse: (refusal) =>
      failureOfProof(input, refusal, policy.isTrusted, { nameOf, keys: trusting.keysPath }),
  })
  if (!policy.isTrusted) {
    const why = policy.isBundled
      ? 'its policy is not trusted.'
      : `the policy ${policy.path} is not trusted, because it is in the directory of the proof.`
    throw notTrusted(input, `The proof is consistent, but ${why}`, leaves[0]!.proven.origin)
  }
  return { policy, leaves, complete }
}

/** What the sender of a proof has supplied cannot vouch for it. */
async function refuseInside(input: string, path: string): Promise<void> {
  if (!(await liesIn(input, path))) return
  const message = `Nothing is verified. ${path} is not trusted, because it is in the directory of the proof. Give a file that you have kept yourself.`
  throw new OperationError('no-trusted-policy', message, { dir: input })
}

function readLongTerm<T>(input: string, read: () => T): T {
  try {
    return read()
  } catch (cause) {
    throw isSendersFault(cause) ? unusable(`${ANCHORS_FILE} in ${input}`, cause.message, cause.code) : cause
  }
}

function* bundlesIn(input: string, handed: HandedProof, policy: Uint8Array): Generator<Bundle> {
  const bundles = inFile(input, () => handed.bundles(policy)[Symbol.iterator]())
  for (;;) {
    const { value: bundle } = inFile(input, () => bundles.next())
    if (!bundle) return
    yield bundle
  }
}

export interface ChosenPolicy {
  readonly bytes: Uint8Array
  readonly path: string
  readonly isTrusted: boolean
  /** The user chose to trust the policy in the proof. */
  readonly isBundled: boolean
}

/** The policy that the user gave, or has pinned for the proof's ledger, or else the one in the proof. */
async function choosePolicy(
  input: string,
  { policy: bundled, certificate, nameOf }: HandedProof,
  { policy: given, trustBundledPolicy }: Trusting,
): Promise<ChosenPolicy> {
  if (given !== undefined) {
    const bytes = await givenPolicy(given)
    return { bytes, path: given, isTrusted: !(await liesIn(input, given)), isBundled: false }
  }
  const [origin] = certificate.split('\n', 1)
  const pinned = trustBundledPolicy || !origin ? undefined : await pinnedPolicyOf(origin)
  if (pinned) return { bytes: pinned.bytes, path: pinned.path, isTrusted: true, isBundled: false }
  if (!bundled)
    throw notTrusted(input, 'You gave no policy, and the proof contains none.', origin || undefined)
  return { bytes: bundled, path: nameOf('policy'), isTrusted: trustBundledPolicy === true, isBundled: true }
}

async function givenPolicy(path: string): Promise<Uint8Array> {
  const saved = await readInput(path, BUNDLE_BYTES_MAX.policy)
  try {
    return cleanPolicyBytes(saved)
  } catch (cause) {
    if (!isSendersFault(cause)) throw cause
    throw unusable(path, asKind('policy', cause.message), cause.code)
  }
}

function unusable(path: string, why: string, step: string): OperationError {
  return new OperationError('file', `${path} is not usable: ${why} Nothing was verified.`, { path, step })
}

interface Judged {
  readonly nameOf: (part: keyof Bundle) => string
  /** The file that --keys names. */
  readonly keys: string | undefined
}

async function failureOfProof(
  input: string,
  refusal: Refusal,
  isTrusted: boolean,
  { nameOf, keys }: Judged,
): Promise<Error> {
  const { code: step, reason, part, unfit } = refusal
  const code = codeOf(refusal)
  // An internal error, such as missing ML-DSA in Node, says nothing about the proof.
  if (code === 'internal') return new Error(reason)
  if (code === 'file') {
    const path = nameOf(part!)
    const why = asKind(part === 'policy' || part === 'updates' ? part : undefined, reason)
    return unusable(path, why, step)
  }
  if (UNCONFIRMED[step]) return unconfirmed(input, refusal, nameOf('policy'))
  if (code === 'not-judged' && !isTrusted)
    return notTrusted(input, `You gave no policy except the one in the proof. ${reason}`)
  if (code === 'not-judged') {
    const policy = nameOf('policy')
    return notJudged(input, refusal, unfit!, { policy, keys, earlier: await earlierPolicies(policy) })
  }
  return new OperationError(code, `The proof in ${input} is invalid. ${reason}`, { step })
}

/** @param trusted the file of the policy or of the saved checkpoint */
function unconfirmed(input: string, { code: step, reason }: Refusal, trusted: string): OperationError {
  const renew = `qat prove --renew ${input}`
  const advice: Readonly<Record<string, string>> = {
    'other-ledger': 'Give a checkpoint of that ledger.',
    'no-anchor': `Get a proof for this checkpoint: ${renew} --at ${trusted} --out NEW`,
    'not-covered': 'Give a later checkpoint.',
    'no-time-stamp': `Check the file of --tsa-roots, or get a proof with time stamps: ${renew} --time-stamp --out NEW`,
    'late-time-stamp':
      'Whoever has retired keys can have a forgery stamped today. If the keys were still secret at that time, say since when they no longer are (--compromised), or give a checkpoint that you saved (--checkpoint).',
    'compromised-key': `It may be forged. A time stamp from before the compromise would decide it (--tsa-roots). For a validator's key, so would a checkpoint that you saved (--checkpoint), or a certificate by newer keys (${renew}).`,
  }
  const message = `Nothing is verified. The proof in ${input} is not confirmed. ${reason} ${advice[step]}`
  return new OperationError('not-judged', message, { step, unfit: UNCONFIRMED[step] })
}

/** The proof may be valid, but this policy, key file, clock or release cannot decide it. */
function notJudged(
  dir: string,
  { code: step, reason }: Refusal,
  unfit: Means,
  { policy, keys, earlier }: { policy: string; keys: string | undefined; earlier: readonly string[] },
): OperationError {
  const older = earlier.length > 0 ? ` (try ${earlier.join(' or ')})` : ''
  const tree = existsSync(treeDirectory(policy))
    ? `. The hashes in ${treeDirectory(policy)} did not help. To repair or renew them: qat policy update --policy ${policy}`
    : ''
  const sentences = {
    policy: `The policy ${policy} cannot decide the proof in ${dir}. ${reason} Use the policy from the time of the proof${older}, or get a proof for this policy: qat prove ID --policy ${policy}${tree}`,
    keys: `The proof in ${dir} matches the policy ${policy}, but ${keys} lacks the key that signed the entry. ${reason}`,
    release: `The proof in ${dir} needs a newer release of qat. ${reason}`,
    clock: `The proof in ${dir} does not fit this machine's clock, which says ${formatInstant(Date.now())}. ${reason} If the clock is behind, correct it and verify again.`,
  }
  return new OperationError('not-judged', `Nothing is verified. ${sentences[unfit]}`, { step, unfit })
}

/** The files that `qat policy update` has kept beside this policy. */
async function earlierPolicies(path: string): Promise<string[]> {
  const files = await readdir(dirname(path)).catch(() => [])
  const kept = files.filter((file) => file.startsWith(`${basename(path)}.`) && /\.\d+$/.test(file))
  return kept.sort().map((file) => join(dirname(path), file))
}

/** A proof cannot vouch for its own policy. */
function notTrusted(dir: string, why: string, ledger?: string): OperationError {
  const whose = ledger === undefined ? 'of the ledger' : `of the ledger ${ledger}`
  const message = `Nothing is verified. ${why} Anybody can create such a proof. Get the policy ${whose} from somebody you trust. Give it with --policy, or pin it: qat policy pin NAME FILE`
  return new OperationError('no-trusted-policy', message, { dir, ...(ledger !== undefined && { ledger }) })
}
