/**
 * Reads proofs in the forms in which people hand them around: an archive, a page that verifies itself, or the files
 * themselves. The proof of one entry is a bundle of standard files. The proof of several entries is a proof set and its
 * policy.
 */

import { fromBase64, fromUtf8, toBase64, utf8 } from '../bytes.ts'
import { FormatError } from '../errors.ts'
import { array, canonicalJson, object, parseCanonicalJson, parseJson } from '../json.ts'
import { ANCHORS_BYTES_MAX, PROOF_SET_BYTES_MAX } from '../limits.ts'
import { BUNDLE_BYTES_MAX, BUNDLE_FILES, BUNDLE_PARTS, type Bundle, type ChainedBundle } from './bundle.ts'
import { COMPLETE_BYTES_MAX, COMPLETE_FILE, type CompleteFile, decodeCompleteFile } from './complete-file.ts'
import { type ProofPageData, readProofPage } from './proof-page.ts'
import { bundlesOf, decodeProofSet, type ProofSet, proofSetOf } from './proof-set.ts'
import { MORE_UPDATE_FILES, moreUpdatesIn } from './update-files.ts'
import { type Inflate, readZip } from './zip.ts'

/** The file of a proof set, in folders and archives. */
export const SET_FILE = 'proofs.json'
/** The file that ties a proof to saved checkpoints and time stamps (anchors.ts). */
export const ANCHORS_FILE = 'anchors.json'
/** Only a page has these, and only the page reads them (policy-history.ts). */
export const HISTORY_FILES = { firstPolicy: 'first-policy', firstUpdates: 'first-updates' } as const
/** Of an archive or a page. A page contains a proof set and the code that verifies it. */
export const HANDED_BYTES_MAX = 2 * PROOF_SET_BYTES_MAX

/** The files of a proof, and their size limits. */
export const PROOF_FILES: ReadonlyMap<string, number> = new Map([
  [SET_FILE, PROOF_SET_BYTES_MAX],
  ...BUNDLE_PARTS.map((part) => [BUNDLE_FILES[part], BUNDLE_BYTES_MAX[part]] as const),
  ...MORE_UPDATE_FILES.map((name) => [name, BUNDLE_BYTES_MAX.updates] as const),
  [ANCHORS_FILE, ANCHORS_BYTES_MAX],
  [COMPLETE_FILE, COMPLETE_BYTES_MAX],
])

/** Files by name. */
export type ProofFiles = Readonly<Record<string, Uint8Array>>

/** A proof that was read, but not verified. */
export interface HandedProof {
  readonly files: ProofFiles
  /** The policy in the proof. It is not trusted. */
  readonly policy: Uint8Array | undefined
  /** The note of its certificate, which is not verified. */
  readonly certificate: string
  /** Absent if the proof is the bundle of one entry. */
  readonly set?: ProofSet
  /** Present if the proof claims that no other entry answers some questions. */
  readonly complete?: CompleteFile | undefined
  /** The file of a part, for error messages. */
  readonly nameOf: (part: keyof Bundle) => string
  /** The bundle of each entry, with `policy`. Throws FormatError if a part is missing. */
  readonly bundles: (policy: Uint8Array) => Iterable<ChainedBundle>
}

/** The files in an archive or in a page of `qat prove`. Throws FormatError. */
export function unpackProof(bytes: Uint8Array, inflate: Inflate): ProofFiles {
  return bytes[0] === 0x50 && bytes[1] === 0x4b ? unzip(bytes, inflate) : unpackProofPage(bytes)
}

/** The same proof as the data of a page that verifies itself. Throws FormatError. */
export function pageDataOf(files: ProofFiles): ProofPageData {
  const [policy, updates] = [files[BUNDLE_FILES.policy], files[BUNDLE_FILES.updates]]
  const parts = BUNDLE_PARTS.flatMap((part) => {
    const bytes = files[BUNDLE_FILES[part]]
    return bytes ? [[part, bytes] as const] : []
  })
  const set = files[SET_FILE] ?? proofSetOf(Object.fromEntries(parts) as unknown as Bundle)
  const [more, anchors, complete] = [moreUpdatesIn(files), files[ANCHORS_FILE], files[COMPLETE_FILE]]
  return {
    proofs: object(parseJson(set, PROOF_SET_BYTES_MAX), 'The proof set'),
    ...(policy && { policy: fromUtf8(policy) }),
    ...(updates && { updates: toBase64(updates) }),
    ...(more.length > 0 && { moreUpdates: more.map((bytes) => toBase64(bytes)) }),
    ...(anchors && { anchors: fromUtf8(anchors) }),
    ...(complete && { complete: object(parseCanonicalJson(complete, COMPLETE_BYTES_MAX), COMPLETE_FILE) }),
  }
}

/** Unpacks only files with known names, each up to its size limit. They may be in one folder of the archive. */
function unzip(bytes: Uint8Array, inflate: Inflate): ProofFiles {
  const found: Record<string, Uint8Array> = {}
  const places = new Set<string>()
  for (const file of readZip(bytes, inflate)) {
    const name = file.name.replace(/^[^/]+\//, '')
    const bytesMax = PROOF_FILES.get(name)
    if (bytesMax === undefined) continue
    if (places.add(file.name.slice(0, -name.length)).size > 1) {
      throw new FormatError(
        'bad-proof',
        'The archive contains several proofs. Unpack it, and verify each directory.',
      )
    }
    if (file.size > bytesMax) {
      throw new FormatError('too-large', `Its file ${name} has more than ${bytesMax} bytes.`)
    }
    found[name] = file.unpack()
  }
  return found
}

const NO_PROOF =
  'It is not a proof, or is cut off. "qat prove" makes a directory, a .zip or an .html file: give the ' +
  'whole directory, not a file in it. For a backup, use "qat audit --backup".'

/** The files in a page of `qat prove`. Throws FormatError. */
export function unpackProofPage(bytes: Uint8Array): ProofFiles {
  // Other files of the ledger, such as backups, are not UTF-8. A damaged page is reported as such.
  const isPage = readProofPage(new TextDecoder().decode(bytes)) !== undefined
  const data = isPage ? readProofPage(fromUtf8(bytes)) : undefined
  if (data === undefined) throw new FormatError('bad-proof', NO_PROOF)
  return unpackPageData(data)
}

/** The files in the JSON text of a page's data. Throws FormatError. */
export function unpackPageData(data: string): ProofFiles {
  const {
    proofs,
    policy,
    updates,
    moreUpdates = [],
    anchors,
    complete,
    firstPolicy,
    firstUpdates,
  } = object(parseJson(data, HANDED_BYTES_MAX), 'The data of the page')
  if (typeof policy !== 'string' || proofs === undefined) {
    throw new FormatError('bad-proof', 'The page lacks its proofs or its policy.')
  }
  const more = array(moreUpdates, '"moreUpdates"', 0, MORE_UPDATE_FILES.length).map((each) => {
    if (typeof each === 'string') return fromBase64(each)
    throw new FormatError('bad-field', '"moreUpdates" must hold texts in base64.')
  })
  return {
    [SET_FILE]: canonicalJson(proofs),
    [BUNDLE_FILES.policy]: utf8(policy),
    ...(typeof updates === 'string' && { [BUNDLE_FILES.updates]: fromBase64(updates) }),
    ...Object.fromEntries(more.map((bytes, i) => [MORE_UPDATE_FILES[i]!, bytes])),
    ...(typeof anchors === 'string' && { [ANCHORS_FILE]: utf8(anchors) }),
    ...(complete !== undefined && { [COMPLETE_FILE]: canonicalJson(complete) }),
    ...(typeof firstPolicy === 'string' && { [HISTORY_FILES.firstPolicy]: utf8(firstPolicy) }),
    ...(typeof firstUpdates === 'string' && { [HISTORY_FILES.firstUpdates]: utf8(firstUpdates) }),
  }
}

/**
 * Reads the proof in these files. `container` and `nameOf` name them in error messages. Throws FormatError.
 */
export function readProofFiles(
  files: ProofFiles,
  container: string,
  nameOf: (file: string) => string,
): HandedProof {
  const [policy, updates] = [files[BUNDLE_FILES.policy], files[BUNDLE_FILES.updates]]
  const set = files[SET_FILE] && decodeProofSet(files[SET_FILE])
  const more = moreUpdatesIn(files)
  const moreUpdates = more.length > 0 ? more : undefined
  const shared = ['policy', 'updates']
  if (set) {
    if (files[BUNDLE_FILES.entry] || files[BUNDLE_FILES.proof]) {
      throw new FormatError('bad-proof', `${container} holds both ${SET_FILE} and ${BUNDLE_FILES.entry}.`)
    }
    return {
      files,
      policy,
      certificate: set.certificate,
      set,
      complete: files[COMPLETE_FILE] && decodeCompleteFile(files[COMPLETE_FILE]),
      nameOf: (part) => nameOf(shared.includes(part) ? BUNDLE_FILES[part] : SET_FILE),
      bundles: (trusted) => bundlesOf(set, trusted, updates, moreUpdates),
    }
  }
  if (files[COMPLETE_FILE])
    throw new FormatError('bad-proof', `${container} has ${COMPLETE_FILE}, but lacks ${SET_FILE}.`)
  const [entry, proof, records] = (['entry', 'proof', 'records'] as const).map(
    (part) => files[BUNDLE_FILES[part]],
  )
  if (!entry || !proof) {
    throw new FormatError(
      'bad-proof',
      `${container} lacks the file ${BUNDLE_FILES[entry ? 'proof' : 'entry']}.`,
    )
  }
  const parts = {
    entry,
    proof,
    ...(records && { records }),
    ...(updates && { updates }),
    ...(moreUpdates && { moreUpdates }),
  }
  return {
    files,
    policy,
    certificate: certificateIn(proof),
    nameOf: (part) => nameOf(BUNDLE_FILES[part]),
    bundles: (trusted) => [{ ...parts, policy: trusted }],
  }
}

/** The note after the first empty line of a tlog-proof. `verifyBundle` checks the whole file. */
function certificateIn(proof: Uint8Array): string {
  const text = new TextDecoder().decode(proof)
  return text.slice(text.indexOf('\n\n') + 2)
}
