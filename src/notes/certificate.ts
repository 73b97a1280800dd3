/**
 * Certificates: a checkpoint with a signature line of the log itself, and cosignatures that satisfy the policy. The
 * entries in a certified tree are final.
 */
import type { SignatureSuite } from '../crypto/suite.ts'
import { FormatError, ProofError } from '../errors.ts'
import { type Checkpoint, parseCheckpoint, printCheckpoint } from './checkpoint.ts'
import { verifyCosignature } from './cosignature.ts'
import { ed25519Name, verifyEd25519Line } from './ed25519-line.ts'
import { type NoteSignature, parseNote, printNote } from './note.ts'
import { type Policy, type PolicyWitness, quorumWitnesses, satisfied } from './policy.ts'
import { ED25519_COSIGNATURE_TYPE } from './signed-line.ts'
import { spellTime, YEAR_10000 } from './time.ts'
import { COSIGNATURE_TYPE, type VerifierKey } from './vkey.ts'

export interface Cosigner {
  /** The witness's name in the policy. */
  readonly name: string
  /** Seconds since 1970, by the cosigner's own clock. A liar may have signed any number. */
  readonly timestamp: number
  /** The name of the policy's witness for its Ed25519 key, if it has signed with that key, too. */
  readonly ed25519?: string
}

export interface Certificate {
  readonly checkpoint: Checkpoint
  /**
   * The policy's witnesses that cosigned, in the order of the note's lines. Each appears once, with the earliest
   * time that it signed.
   */
  readonly cosigners: readonly Cosigner[]
  /** Seconds since 1970, for each signature line of the log. The validator that made the line chose the time. */
  readonly logTimes: readonly number[]
  /** The first of `logTimes`. */
  readonly logTimestamp: number
}

/**
 * Verifies a certificate. Ignores signatures by keys that the policy does not list, as C2SP signed-note requires.
 * One invalid signature by a listed key makes the whole note invalid. Throws ProofError wrong-origin,
 * bad-signature, no-log-signature or quorum-not-met, and FormatError for a malformed note.
 */
export async function verifyCertificate(
  suite: SignatureSuite,
  policy: Policy,
  noteText: string,
): Promise<Certificate> {
  const certificate = await verifyCheckpointNote(suite, policy, noteText)
  const { cosigners } = certificate
  if (!satisfied(policy, namesOf(cosigners))) throw quorumNotMet(policy, cosigners)
  return certificate
}

/** The witnesses of the policy that the cosigners count as. */
export function namesOf(cosigners: readonly Cosigner[]): ReadonlySet<string> {
  return new Set(cosigners.flatMap(({ name, ed25519 }) => (ed25519 === undefined ? [name] : [name, ed25519])))
}

/**
 * The range in which an honest cosigner's clock can have been, in seconds since 1970. `latest` depends on the
 * verifier's own clock.
 */
export interface PossibleTimes {
  readonly earliest?: number
  readonly latest?: number
}

/**
 * Returns the certificate without signatures whose times are impossible. Throws ProofError if the rest has no line
 * of the log or no quorum: after-now if the certificate would be valid on a later clock, otherwise bad-time.
 */
export function withPossibleTimes(
  policy: Policy,
  certificate: Certificate,
  { earliest = 0, latest = YEAR_10000 }: PossibleTimes,
): Certificate {
  const ever = (time: number) => time >= earliest && time < YEAR_10000
  const now = (time: number) => ever(time) && time <= latest
  const known = certificateAt(policy, certificate, now)
  if (known) return known
  const onLaterClock = certificateAt(policy, certificate, ever) !== undefined
  const { checkpoint, cosigners, logTimes } = certificate
  const signed = [...cosigners, ...logTimes.map((timestamp) => ({ name: checkpoint.origin, timestamp }))]
  const { name, timestamp } = signed.find(({ timestamp }) => !(onLaterClock ? now : ever)(timestamp))!
  const order = timestamp < earliest ? 'before the block was sealed' : 'after now'
  throw new ProofError(
    onLaterClock ? 'after-now' : 'bad-time',
    `The certificate needs the signature of ${name}, which has an impossible time: ${spellTime(timestamp)} is ${order}.`,
    { name, seconds: timestamp, earliest, latest },
  )
}

/**
 * The certificate with only the signatures whose time passes `isPossible`; undefined if these do not satisfy the
 * policy.
 */
function certificateAt(
  policy: Policy,
  certificate: Certificate,
  isPossible: (time: number) => boolean,
): Certificate | undefined {
  const logTimes = certificate.logTimes.filter(isPossible)
  const cosigners = certificate.cosigners.filter(({ timestamp }) => isPossible(timestamp))
  const holds = logTimes.length > 0 && satisfied(policy, namesOf(cosigners))
  return holds ? { ...certificate, cosigners, logTimes, logTimestamp: logTimes[0]! } : undefined
}

/** Like `verifyCertificate`, but does not require the quorum. This is what a witness checks before it cosigns. */
export async function verifyCheckpointNote(
  suite: SignatureSuite,
  policy: Policy,
  noteText: string,
): Promise<Certificate> {
  const { text, signatures } = parseNote(noteText)
  const { extensions, ...checkpoint } = parseCheckpoint(text)
  if (extensions.length > 0) {
    throw new FormatError(
      'bad-checkpoint',
      'The checkpoint has extension lines, which no cosignature covers.',
    )
  }
  const logs = policy.logs.filter(({ key }) => key.name === checkpoint.origin)
  if (logs.length === 0) {
    const { origin } = checkpoint
    throw new ProofError(
      'wrong-origin',
      `The proof is about the ledger ${origin}, which is not in the policy.`,
      {
        origin,
      },
    )
  }
  const [logLines, cosignatures, ed25519Names] = await allInOrder([
    verifyLines(suite, logs, checkpoint, signatures),
    verifyLines(suite, policy.witnesses, checkpoint, signatures),
    verifyEd25519Lines(suite, policy, checkpoint, signatures),
  ])
  if (logLines.length === 0) {
    const { origin } = checkpoint
    const message = `None of the log keys in the policy signed this checkpoint of ${origin}. Either the members' keys have changed, or another ledger uses this name.`
    throw new ProofError('no-log-signature', message, { origin })
  }
  const cosigners = new Map<string, Cosigner>()
  for (const { by, timestamp } of cosignatures) {
    const earlier = cosigners.get(by.name)?.timestamp ?? timestamp
    // An Ed25519 line counts only beside a line by the same cosigner's ML-DSA-44 key, which states the time.
    const ed25519 = ed25519Names.get(by.name)
    const cosigner = { name: by.name, timestamp: Math.min(earlier, timestamp) }
    cosigners.set(by.name, ed25519 === undefined ? cosigner : { ...cosigner, ed25519 })
  }
  return {
    checkpoint,
    cosigners: [...cosigners.values()],
    logTimes: logLines.map(({ timestamp }) => timestamp),
    logTimestamp: logLines[0]!.timestamp,
  }
}

/** Whether a note has enough lines that claim to be by witnesses of the policy. Verifies no signature. */
export function claimsQuorum(policy: Policy, noteText: string): boolean {
  const { signatures } = parseNote(noteText)
  const claimed = policy.witnesses.filter(({ key }) =>
    signatures.some((line) => line.name === key.name && line.keyId === key.id),
  )
  return satisfied(policy, new Set(claimed.map(({ name }) => name)))
}

function quorumNotMet(policy: Policy, cosigners: readonly Cosigner[]): ProofError {
  const names = cosigners.map(({ name }) => name)
  const who = names.length === 0 ? 'No witness of the policy' : `Only ${names.join(', ')}`
  const counted = quorumWitnesses(policy)
  const twins = ed25519Witnesses(policy).filter(({ witness }) => counted.has(witness.name))
  const withEd25519 = new Set(twins.map(({ of }) => of.name))
  const half = cosigners.filter(({ name, ed25519 }) => ed25519 === undefined && withEd25519.has(name))
  const missing =
    half.length === 0
      ? ''
      : ` The Ed25519 signatures of ${half.map(({ name }) => name).join(', ')} are missing.`
  const facts = { quorum: policy.quorum, cosigners: names }
  const message = `${who} cosigned the checkpoint. This does not satisfy the policy's quorum "${policy.quorum}".${missing}`
  return new ProofError('quorum-not-met', message, facts)
}

/**
 * Like Promise.all, but rejects with the first failure in list order, so that all verifiers report the same error.
 */
async function allInOrder<T extends readonly unknown[]>(
  work: readonly [...{ [K in keyof T]: Promise<T[K]> }],
): Promise<T> {
  const results = await Promise.allSettled(work)
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason
    return result.value
  }) as unknown as T
}

/**
 * The policy's Ed25519 witnesses that belong to an ML-DSA-44 witness, by their key names. No other Ed25519 witness
 * counts, so that a forger who can break only Ed25519 gains nothing.
 */
export function ed25519Witnesses({
  witnesses,
}: Policy): { readonly of: PolicyWitness; readonly witness: PolicyWitness }[] {
  const byKeyName = new Map(witnesses.map((witness) => [`${witness.key.type} ${witness.key.name}`, witness]))
  return witnesses.flatMap((of) => {
    const name = `${ED25519_COSIGNATURE_TYPE} ${ed25519Name(of.key.name)}`
    const witness = of.key.type === COSIGNATURE_TYPE ? byKeyName.get(name) : undefined
    return witness ? [{ of, witness }] : []
  })
}

/** Verifies the Ed25519 lines. Returns the names of their witnesses by the names of the ML-DSA-44 witnesses. */
async function verifyEd25519Lines(
  suite: SignatureSuite,
  policy: Policy,
  checkpoint: Checkpoint,
  lines: readonly NoteSignature[],
): Promise<ReadonlyMap<string, string>> {
  const claims = ed25519Witnesses(policy).flatMap(({ of, witness }) =>
    lines
      .filter((line) => line.name === witness.key.name && line.keyId === witness.key.id)
      .map((line) => ({ of, witness, line })),
  )
  await allInOrder(claims.map(({ witness, line }) => verifyEd25519Line(suite, witness.key, checkpoint, line)))
  return new Map(claims.map(({ of, witness }) => [of.name, witness.name]))
}

/** Verifies every line that claims to be by one of `signers`, in the order of the note. */
function verifyLines<S extends { readonly key: VerifierKey }>(
  suite: SignatureSuite,
  signers: readonly S[],
  checkpoint: Checkpoint,
  lines: readonly NoteSignature[],
): Promise<{ by: S; timestamp: number }[]> {
  const claims = lines.flatMap((line) =>
    signers
      .filter(({ key }) => key.type === COSIGNATURE_TYPE && key.name === line.name && key.id === line.keyId)
      .map((by) => ({ by, line })),
  )
  return allInOrder(
    claims.map(async ({ by, line }) => ({
      by,
      timestamp: await verifyCosignature(suite, by.key, checkpoint, line),
    })),
  )
}

/**
 * Prints the note of a checkpoint with these signature lines, in canonical order: lines named like the origin
 * first, then the others by name. Does not verify the lines. Throws FormatError bad-note if two lines are by the
 * same key.
 */
export function assembleCertificate(checkpoint: Checkpoint, lines: readonly NoteSignature[]): string {
  const rank = ({ name, keyId }: NoteSignature) => `${name === checkpoint.origin ? 0 : 1} ${name} ${keyId}`
  const ranked = new Map(lines.map((line) => [rank(line), line]))
  if (ranked.size < lines.length) throw new FormatError('bad-note', 'One key has two lines in the note.')
  const signatures = [...ranked.keys()].sort().map((key) => ranked.get(key)!)
  return printNote({ text: printCheckpoint(checkpoint), signatures })
}
