/** Reads the files of a proof as `qat verify` does, and lists what they claim. No entry is verified here. */
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { certifiedTree } from '../../../src/light/anchors.ts'
import {
  ANCHORS_FILE,
  type HandedProof,
  HISTORY_FILES,
  type ProofFiles,
  readProofFiles,
} from '../../../src/light/handed-proof.ts'
import { fingerprintToConfirm } from '../../../src/light/policy-history.ts'
import { type ClaimedEntry, claimedEntries } from '../../../src/light/proof-set.ts'
import { NO_POLICY, readWithoutPolicy } from '../../../src/light/verify-saved.ts'
import { fileHashOf, inGroups } from '../../../src/notes/fingerprint.ts'
import { EventRows } from './event-rows.ts'
import type { ProofSummary } from './messages.ts'

export interface OpenProof {
  readonly handed: HandedProof
  readonly summary: ProofSummary
  /** The leaves of its tree. */
  readonly size: number
  readonly entries: readonly ClaimedEntry[]
  readonly rows: EventRows
  /** Why there are no rows. The verification decides whether such a proof is false or malformed. */
  readonly unreadable?: unknown
}

/** Throws FormatError. */
export async function openProof(
  files: ProofFiles,
  number: number,
  suite: SignatureSuite,
): Promise<OpenProof> {
  const handed = readProofFiles(files, 'The proof', (name) => name)
  const { policy, complete } = handed
  const { entries, certificate } = claimedIn(handed)
  const { origin, size } = certifiedTree(certificate)
  const listed = rowsOf(entries, handed)
  const [first, last] = [entries[0]!.index, entries.at(-1)!.index]
  const summary: ProofSummary = {
    number,
    origin,
    entries: entries.length,
    events: listed.rows.search('').length,
    ...(last > first && last - first === entries.length - 1 && { range: [first, last] }),
    ...(policy && (await fingerprintsOf(policy, files, suite))),
    ...(files[ANCHORS_FILE] && { hasAnchors: true }),
    ...(complete && { inquiry: { questions: complete.questions, from: complete.from, to: complete.to } }),
    ...(entries[0]!.recordedMs === undefined && { lacksRecords: true }),
  }
  return { handed, summary, size, entries, ...listed }
}

async function fingerprintsOf(
  policy: Uint8Array,
  files: ProofFiles,
  suite: SignatureSuite,
): Promise<Pick<ProofSummary, 'fingerprint' | 'fileHash'>> {
  const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes)
  const [first, updates] = [files[HISTORY_FILES.firstPolicy], files[HISTORY_FILES.firstUpdates]]
  const history = first && updates && { firstPolicy: text(first), firstUpdates: text(updates) }
  const fingerprint = inGroups(await fingerprintToConfirm(suite, text(policy), history))
  const fileHash = fileHashOf(policy)
  return { fingerprint, ...(fileHash !== fingerprint && { fileHash }) }
}

function claimedIn({ set, bundles }: HandedProof): { entries: ClaimedEntry[]; certificate: string } {
  if (set) return { entries: claimedEntries(set), certificate: set.certificate }
  const [bundle] = bundles(NO_POLICY)
  const { envelope, proof, records } = readWithoutPolicy(bundle!)
  const submitter = records?.submitter?.record
  const entry = { index: proof.index, bytes: bundle!.entry, envelope, recordedMs: records?.seal.seal.time }
  return { entries: [{ ...entry, ...(submitter && { submitter }) }], certificate: proof.checkpoint }
}

function rowsOf(
  entries: readonly ClaimedEntry[],
  { complete }: HandedProof,
): Pick<OpenProof, 'rows' | 'unreadable'> {
  try {
    return { rows: new EventRows(entries, complete?.questions) }
  } catch (unreadable) {
    return { rows: new EventRows([]), unreadable }
  }
}
