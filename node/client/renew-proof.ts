/**
 * Moves the leaves of an old proof under a node's newest certificate. It needs only hashes from the node, so it also works
 * for pruned entries. The old certificate is not used.
 */
import { toHex, utf8 } from '../../src/bytes.ts'
import { isSendersFault, ProofError } from '../../src/errors.ts'
import { certifiedTree, decodeAnchors } from '../../src/light/anchors.ts'
import { BUNDLE_FILES, BUNDLE_PARTS } from '../../src/light/bundle.ts'
import { inParallel, readHashes } from '../../src/light/collect-proof-set.ts'
import {
  ANCHORS_FILE,
  PROOF_FILES,
  type ProofFiles,
  readProofFiles,
  SET_FILE,
} from '../../src/light/handed-proof.ts'
import { decodeProofSet, type EventPaths, encodeProofSet } from '../../src/light/proof-set.ts'
import {
  encodeRecords,
  leavesOfRecords,
  type PlacedLeaf,
  type RecordLeaves,
} from '../../src/light/records.ts'
import { MORE_UPDATE_FILES } from '../../src/light/update-files.ts'
import { NO_POLICY, readWithoutPolicy } from '../../src/light/verify-saved.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { verifyInclusion } from '../../src/merkle/verify.ts'
import type { Checkpoint } from '../../src/notes/checkpoint.ts'
import { printTlogProof } from '../../src/notes/tlog-proof.ts'
import { OperationError } from '../platform/operation-error.ts'
import { certifiedBy } from './proof-collector.ts'
import { readReply } from './replies.ts'
import { ask, type Target } from './rpc.ts'

/** The files that depend on the certificate. */
const REPLACED = [SET_FILE, ...BUNDLE_PARTS.map((part) => BUNDLE_FILES[part]), ...MORE_UPDATE_FILES]

export interface Renewed {
  /** Without a policy and its updates. */
  readonly files: ProofFiles
  readonly ids: readonly string[]
  readonly certificate: string
}

interface OldProof {
  readonly origin: string
  readonly entries: readonly number[]
  readonly leaves: ReadonlyMap<number, Uint8Array>
  /** Those of a proof set. They do not depend on the certificate. */
  readonly eventPaths?: EventPaths
  /** Present if the proof is written as a bundle. */
  readonly single?: { readonly records: RecordLeaves | undefined }
  readonly kept: ProofFiles
}

/** Throws OperationError `verification-failed` if the ledger does not have a leaf of the old proof. */
export async function renewProof(
  node: Target,
  files: ProofFiles,
  onProgress: (share: number, entries: number) => void,
): Promise<Renewed> {
  const { origin, entries, leaves, eventPaths, single, kept } = readOld(files)
  const { note } = readReply(await ask(node, 'checkpoint.get'), certifiedBy)
  const tree = certifiedTree(note)
  if (tree.origin !== origin)
    throw new OperationError(
      'usage',
      `The old proof is of the ledger ${origin}, and the node serves ${tree.origin}.`,
    )
  const placed = new Map<number, PlacedLeaf>()
  await inParallel([...leaves], async ([index, leaf]) => {
    placed.set(index, await place(node, index, leaf, tree))
    onProgress(placed.size / leaves.size, entries.length)
  })
  const ids = entries.map((index) => toHex(leafHash(leaves.get(index)!)))
  const renewed = single
    ? bundleFiles(note, entries[0]!, single.records, placed)
    : { [SET_FILE]: encodeProofSet(note, entries, [...placed.values()], eventPaths) }
  return { files: { ...renewed, ...kept }, ids, certificate: note }
}

function readOld(files: ProofFiles): OldProof {
  try {
    const handed = readProofFiles(files, 'It', (name) => name)
    const { origin } = certifiedTree(handed.certificate)
    const kept = Object.fromEntries(
      Object.entries(files).filter(([name]) => PROOF_FILES.has(name) && !REPLACED.includes(name)),
    )
    if (kept[ANCHORS_FILE]) decodeAnchors(kept[ANCHORS_FILE])
    const set = files[SET_FILE] && decodeProofSet(files[SET_FILE])
    const [bundle] = handed.bundles(NO_POLICY)
    // A further file may refer to the set.
    if (set && (set.entries.length > 1 || Object.keys(kept).some((name) => name !== ANCHORS_FILE))) {
      const leaves = new Map([...set.leaves].map(([index, { bytes }]) => [index, bytes]))
      return { origin, entries: set.entries, leaves, eventPaths: set.eventPaths, kept }
    }
    const { proof, records } = readWithoutPolicy(bundle!)
    const all = [{ index: proof.index, leaf: bundle!.entry }, ...(records ? leavesOfRecords(records) : [])]
    const leaves = new Map(all.toReversed().map(({ index, leaf }) => [index, leaf]))
    return { origin, entries: [proof.index], leaves, single: { records }, kept }
  } catch (cause) {
    if (!isSendersFault(cause)) throw cause
    throw new OperationError(
      'file',
      `The old proof is not usable: ${cause.message}`,
      { step: cause.code },
      { cause },
    )
  }
}

async function place(
  node: Target,
  index: number,
  leaf: Uint8Array,
  { size, root }: Checkpoint,
): Promise<PlacedLeaf> {
  if (index >= size) {
    const message = `The old proof has leaf ${index}, and the node only ${size} final leaves. The node is behind, or the old proof is false. Ask another node.`
    throw new OperationError('not-found', message, { index })
  }
  const path = readReply(await ask(node, 'proof.inclusion', { index, size }), readHashes)
  try {
    verifyInclusion({ index, size, leafHash: leafHash(leaf), path, root })
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause
    const message = `The node's ledger does not have leaf ${index} of the old proof. The old proof is false, or the node shows another history. Keep the old proof, and ask another node.`
    throw new OperationError('verification-failed', message, { index, step: cause.code }, { cause })
  }
  return { index, leaf, path }
}

function bundleFiles(
  checkpoint: string,
  index: number,
  records: RecordLeaves | undefined,
  placed: ReadonlyMap<number, PlacedLeaf>,
): ProofFiles {
  const moved = (old: Pick<PlacedLeaf, 'index'>) => placed.get(old.index)!
  const { leaf, path } = moved({ index })
  const submitter = records?.submitter && { submitter: moved(records.submitter) }
  return {
    [BUNDLE_FILES.entry]: leaf,
    [BUNDLE_FILES.proof]: utf8(printTlogProof({ index, path, checkpoint })),
    ...(records && {
      [BUNDLE_FILES.records]: encodeRecords({
        genesis: moved(records.genesis),
        ...(records.group && { group: { ...records.group, ...moved(records.group) } }),
        seal: moved(records.seal),
        ...submitter,
      }),
    }),
  }
}
