/** A proof bundle: the files that prove one entry offline to a verifier that trusts the policy. */
import { utf8 } from '../bytes.ts'
import { FormatError, withUpgradeAdvice } from '../errors.ts'
import { decodeEnvelope, type Envelope } from '../ledger/dsse.ts'
import {
  ENTRY_BYTES_MAX,
  NOTE_BYTES_MAX,
  POLICY_BYTES_MAX,
  POLICY_UPDATES_BYTES_MAX,
  RECORDS_BYTES_MAX,
} from '../limits.ts'
import { parseCheckpoint } from '../notes/checkpoint.ts'
import { parseNote } from '../notes/note.ts'
import { type Policy, parsePolicy, printPolicy } from '../notes/policy.ts'
import { textOfFile } from '../notes/text-file.ts'
import { parseTlogProof, printTlogProof, type TlogProof } from '../notes/tlog-proof.ts'
import { decodeRecords, encodeRecords, type RecordLeaves, type Records } from './records.ts'
import { decodePolicyUpdates, encodePolicyUpdates, type PolicyUpdate } from './updates.ts'

export interface Bundle {
  /** The leaf, byte for byte. */
  readonly entry: Uint8Array
  /** C2SP tlog-proof: index, inclusion path and certificate. */
  readonly proof: Uint8Array
  /**
   * C2SP tlog-policy. A verifier must take it from a source that it trusts, not from the sender of the proof: with
   * a policy of their own, an attacker can prove anything.
   */
  readonly policy: Uint8Array
  /** The ledger's records about the entry: when it was recorded, and who submitted it. */
  readonly records?: Uint8Array
  /** Membership changes that lead a verifier with an older policy to the policy of this proof. */
  readonly updates?: Uint8Array
}

/** A bundle whose updates may continue in further files (update-files.ts). */
export interface ChainedBundle extends Bundle {
  readonly moreUpdates?: readonly Uint8Array[]
}

/** The parts in the order in which they are listed and written. */
export const BUNDLE_PARTS = [
  'entry',
  'proof',
  'records',
  'policy',
  'updates',
] as const satisfies (keyof Bundle)[]

/** The file names in folders, archives and downloads. */
export const BUNDLE_FILES = {
  entry: 'entry.dsse.json',
  proof: 'entry.tlog-proof',
  records: 'entry.records.json',
  policy: 'policy',
  updates: 'policy-updates',
} as const satisfies Record<keyof Bundle, string>

export const BUNDLE_BYTES_MAX = {
  entry: ENTRY_BYTES_MAX,
  proof: NOTE_BYTES_MAX,
  records: RECORDS_BYTES_MAX,
  policy: POLICY_BYTES_MAX,
  updates: POLICY_UPDATES_BYTES_MAX,
} as const satisfies Record<keyof Bundle, number>

/** Creates the files that prove `entry`. Verifies nothing. Throws FormatError for a malformed part. */
export function makeBundle(
  entry: Uint8Array,
  proof: TlogProof,
  policy: Policy,
  updates: readonly PolicyUpdate[] = [],
  records?: RecordLeaves,
): Bundle {
  const bundle = {
    entry,
    proof: utf8(printTlogProof(proof)),
    ...(records && { records: encodeRecords(records) }),
    policy: utf8(printPolicy(policy)),
    ...(updates.length > 0 && { updates: encodePolicyUpdates(updates) }),
  }
  checkBundleSizes(bundle)
  return bundle
}

/** The files as text, as nodes serve them. */
export interface BundleTexts {
  readonly entry: string
  readonly proof: string
  readonly records?: string
  readonly policy: string
}

export function bundleFromTexts({ entry, proof, records, policy }: BundleTexts): Bundle {
  const recorded = records === undefined ? {} : { records: utf8(records) }
  return { entry: utf8(entry), proof: utf8(proof), ...recorded, policy: utf8(policy) }
}

/** A parsed bundle. Every file is in its format, but nothing is verified. */
export interface ReadBundle {
  readonly envelope: Envelope
  readonly proof: TlogProof
  /** The number of leaves in the proof's checkpoint. */
  readonly size: number
  readonly records: Records | undefined
  readonly policy: Policy
  readonly updates: readonly PolicyUpdate[]
}

/** The bundles of one proof set share their updates, which may have 32 MB, so these are decoded once. */
const decodedUpdates = new WeakMap<Uint8Array, readonly PolicyUpdate[]>()

function readUpdates(bytes: Uint8Array): readonly PolicyUpdate[] {
  const updates = decodedUpdates.get(bytes) ?? decodePolicyUpdates(bytes)
  decodedUpdates.set(bytes, updates)
  return updates
}

/** Parses the files. Throws FormatError, with the malformed file in `facts.part`. */
export function readBundle(bundle: ChainedBundle): ReadBundle {
  checkBundleSizes(bundle)
  const policy = inPart('policy', () => parsePolicy(textOfFile(bundle.policy)))
  const { proof, size } = inPart('proof', () => {
    const proof = parseTlogProof(textOfFile(bundle.proof))
    return { proof, size: parseCheckpoint(parseNote(proof.checkpoint).text).size }
  })
  const { records: ofLedger, updates: given, moreUpdates = [] } = bundle
  const records = ofLedger && inPart('records', () => decodeRecords(ofLedger))
  const updates = given ? inPart('updates', () => [given, ...moreUpdates].flatMap(readUpdates)) : []
  const envelope = inPart('entry', () => {
    if (bundle.entry.length === 0) throw new FormatError('truncated', 'The file is empty.')
    return decodeEnvelope(bundle.entry)
  })
  return { envelope, proof, size, records, policy, updates }
}

/** Runs `read`, and adds the file's name to a FormatError. */
export function inPart<T>(part: keyof Bundle, read: () => T): T {
  try {
    return read()
  } catch (error) {
    throw ofPart(part, error)
  }
}

/** Adds `part` to the facts of a FormatError. Returns other errors unchanged. */
export function ofPart(part: keyof Bundle, error: unknown): unknown {
  if (!(error instanceof FormatError)) return error
  return new FormatError(error.code, withUpgradeAdvice(error), { ...error.facts, part }, { cause: error })
}

/** Throws FormatError too-large if a file is larger than any valid one. Call it before parsing. */
export function checkBundleSizes(bundle: Bundle): void {
  for (const part of BUNDLE_PARTS) {
    const bytes = bundle[part]?.length ?? 0
    const max = BUNDLE_BYTES_MAX[part]
    if (bytes > max) {
      throw new FormatError('too-large', `${BUNDLE_FILES[part]} has more than ${max} bytes.`, {
        bytes,
        part,
      })
    }
  }
}
