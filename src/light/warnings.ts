/** What a valid proof leaves in doubt, the same in the terminal, the library and the page (FORMATS.md, "Warnings"). */
import { ProofError } from '../errors.ts'
import { formatInstant } from '../json.ts'
import type { Member } from '../ledger/member.ts'
import { PAYLOAD_TYPES } from '../ledger/payload-types.ts'
import { VERIFIER_SKEW_MS } from '../limits.ts'
import { claimsTimeStamp } from './anchors.ts'
import { memberIn } from './block-leaves.ts'
import type { ProvenComplete } from './complete.ts'
import { ANCHORS_FILE, type ProofFiles, SET_FILE } from './handed-proof.ts'
import { decodeProofSet } from './proof-set.ts'
import { whyEmpty, whyNeverListed, whyNoSubmitter } from './unanswerable.ts'
import type { Proven } from './verify.ts'

export interface ProofWarning {
  /** Stable, for programs. */
  readonly code:
    | 'unanswerable'
    | 'unconfirmed-submitter'
    | 'near-miss'
    | 'late-index'
    | 'time-stamp-not-checked'
    | 'late-time-stamp'
    | 'time-stamp-without-quorum'
    | 'end-chosen-by-sender'
  /** For people. It may change. */
  readonly message: string
}

/** A proof that is verified. */
export interface ValidProof {
  readonly files: ProofFiles
  readonly proven: readonly Proven[]
  readonly complete: ProvenComplete | undefined
  /** Whether the verifier has named the end of the period, and the proof has that end. */
  readonly isEndAsked?: boolean
}

const DAY_MS = 86_400_000
/** By default, an epoch ends and a node gets a time stamp once a day. */
const LATE_MS = 2 * DAY_MS
/** A node gets a stamp at least every 31 days. On an idle ledger, one ends the epoch, and only the next covers its leaf. */
const TOO_LATE_MS = 2 * 31 * DAY_MS + LATE_MS

export function warningsOf(proof: ValidProof): ProofWarning[] {
  const { files, complete } = proof
  return [...(complete ? listWarnings(complete, files) : []), ...stampWarnings(proof)]
}

function listWarnings(
  { questions, list, to, began, fixed, nearMisses }: ProvenComplete,
  files: ProofFiles,
): ProofWarning[] {
  const answered = new Set(list.flatMap((listed) => listed.questions))
  const listsChanges = questions.some(({ payloadType }) => payloadType === PAYLOAD_TYPES.change)
  const byMessage = new Map<string, ProofWarning['code']>()
  let kinds: ReadonlyMap<string, Member['kind']> | undefined
  for (const [i, question] of questions.entries()) {
    const { submitter } = question
    const why =
      whyNeverListed(question, listsChanges) ?? (answered.has(i) ? undefined : whyEmpty(question, to, began))
    if (why !== undefined) byMessage.set(why, 'unanswerable')
    if (why !== undefined || answered.has(i) || submitter === undefined) continue
    kinds ??= memberKinds(files)
    const kind = kinds.get(submitter)
    if (kind === undefined) {
      const message = `The proof does not show that ${JSON.stringify(submitter)} was ever a submitter. The list is also empty for a misspelled name, for the name of a token, and for an admin, whose decisions it leaves out.`
      byMessage.set(message, 'unconfirmed-submitter')
    } else if (kind !== 'submitter') byMessage.set(whyNoSubmitter(submitter, kind), 'unanswerable')
  }
  for (const message of nearMisses) byMessage.set(message, 'near-miss')
  if (fixed - to > LATE_MS) {
    const message = `The validators signed the index of this period only at ${formatInstant(fixed)}, ${days(fixed - to)} after its end. Its completeness rests on the quorum of that time.`
    byMessage.set(message, 'late-index')
  }
  return [...byMessage].map(([message, code]) => ({ code, message }))
}

/** By the records among the leaves of the set. The path of each verified entry depends on all of these leaves. */
function memberKinds(files: ProofFiles): Map<string, Member['kind']> {
  const kinds = new Map<string, Member['kind']>()
  for (const { envelope } of decodeProofSet(files[SET_FILE]!).leaves.values()) {
    const member = memberIn(envelope)
    if (member && kinds.get(member.name) !== 'submitter') kinds.set(member.name, member.kind)
  }
  return kinds
}

function stampWarnings({ files, proven, complete, isEndAsked }: ValidProof): ProofWarning[] {
  if (!proven.every(({ timeStamp }) => timeStamp)) {
    const anchors = files[ANCHORS_FILE]
    const message = 'The proof has a time stamp, which was not checked. "qat verify --tsa-roots" checks it.'
    return anchors && claimsTimeStamp(anchors) ? [{ code: 'time-stamp-not-checked', message }] : []
  }
  const warnings: ProofWarning[] = []
  const lateMs = delaysOf(proven, complete).reduce((most, each) => Math.max(most, each))
  if (lateMs > LATE_MS) warnings.push({ code: 'late-time-stamp', message: lateText(lateMs, complete) })
  if (!proven.every(({ timeStamp, bySavedCheckpoint }) => bySavedCheckpoint || timeStamp!.coversQuorum)) {
    const message =
      'The stamped certificate does not satisfy this policy, so the time stamp does not show that the validators had signed by then.'
    warnings.push({ code: 'time-stamp-without-quorum', message })
  }
  if (complete && !isEndAsked) {
    const message =
      'The sender chose the end of the period, so a recent forgery can have a timely time stamp. Give the end that you asked for.'
    warnings.push({ code: 'end-chosen-by-sender', message })
  }
  return warnings
}

/**
 * Throws ProofError if the verified time stamps are no evidence for the claimed time. A proof has only stamps that cover all
 * its entries, so in an honest proof only the newest entry has a timely one.
 */
export function checkStampTimes(proven: readonly Proven[], complete: ProvenComplete | undefined): void {
  if (!proven.every(({ timeStamp }) => timeStamp)) return
  const lateMs = delaysOf(proven, complete).reduce((least, each) => Math.min(least, each))
  if (complete && lateMs < -VERIFIER_SKEW_MS)
    throw new ProofError('bad-time-stamp', 'Its list was stamped before the end of its period.')
  // These verdicts say for how long the keys were secret, or need no keys.
  const hasOtherGround = proven.every(({ stands, bySavedCheckpoint }) => stands ?? bySavedCheckpoint)
  if (lateMs > TOO_LATE_MS && !hasOtherGround)
    throw new ProofError('late-time-stamp', lateText(lateMs, complete))
}

/** A list is measured from the end of its period, because a forger chooses the times of its epochs and seals. */
function delaysOf(proven: readonly Proven[], complete: ProvenComplete | undefined): number[] {
  if (complete) return [proven.find(({ kind }) => kind === 'epoch')!.timeStamp!.beforeMs - complete.to]
  return proven.map(({ timeStamp, recorded, recordedBy }) => {
    return timeStamp!.beforeMs - Math.min(recorded?.time ?? Number.POSITIVE_INFINITY, 1_000 * recordedBy)
  })
}

function lateText(lateMs: number, complete: ProvenComplete | undefined): string {
  return complete
    ? `The time stamp is ${days(lateMs)} later than the end of the period, and does not confirm that the list existed then.`
    : `The time stamp is ${days(lateMs)} later than the claimed time of recording, and does not confirm that time.`
}

const days = (ms: number): string => `${Math.floor(ms / DAY_MS)} days`
