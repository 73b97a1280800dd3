/** Verifies a proof against a checkpoint that the verifier has saved: by SHA-256, without the keys of any validator. */
import { toHex, utf8 } from '../bytes.ts'
import type { SignatureSuite } from '../crypto/suite.ts'
import { ProofError } from '../errors.ts'
import type { Checkpoint } from '../notes/checkpoint.ts'
import { type Anchor, certifiedTree, verifyAnchor } from './anchors.ts'
import { type Bundle, inPart, type ReadBundle, readBundle } from './bundle.ts'
import { judge, provenLeaf, told, type Verdict, type VerifyOptions, verifyLeaf } from './verify.ts'

/** A policy in the right format, for readers that use none. It has no log key, so no certificate satisfies it. */
export const NO_POLICY = utf8('quorum none\n')

/** Parses a bundle without its policy and its updates. Throws as `readBundle` does. */
export function readWithoutPolicy({ entry, proof, records }: Bundle): ReadBundle {
  return readBundle({ entry, proof, ...(records && { records }), policy: NO_POLICY })
}

/**
 * Like `verifyBundle`, but ignores the bundle's policy, its updates and the signatures of its certificate. Nothing then
 * bounds the time, so `recordedBy` and `recorded.withinMs` are infinite.
 */
export function verifyWithCheckpoint(
  suite: SignatureSuite,
  bundle: Bundle,
  saved: Checkpoint,
  anchors: readonly Anchor[],
  options: VerifyOptions = {},
): Promise<Verdict> {
  return judge(async (enter) => {
    const read = readWithoutPolicy(bundle)
    const tree = inPart('proof', () => certifiedTree(read.proof.checkpoint))
    enter('certificate')
    verifyLink(tree, saved, anchors)
    const leaf = await verifyLeaf(suite, bundle.entry, read, tree, enter)
    if (lastIndex(read) >= saved.size) {
      const message = `Entry ${read.proof.index} was recorded after the checkpoint, which has ${saved.size} leaves.`
      throw new ProofError('not-covered', message)
    }
    enter('keys')
    const recordedBy = Number.POSITIVE_INFINITY
    return {
      ...(await provenLeaf(suite, leaf, read, tree, options)),
      ...(read.records && told(read.records, [], recordedBy)),
      size: saved.size,
      root: toHex(saved.root),
      cosigners: [],
      misdated: [],
      recordedBy,
      changes: [],
      bySavedCheckpoint: true,
    }
  })
}

/** The greatest index among the entry and its records, once these are verified. */
export function lastIndex({ proof, records }: Pick<ReadBundle, 'proof' | 'records'>): number {
  return records?.seal.index ?? proof.index
}

function verifyLink(tree: Checkpoint, saved: Checkpoint, anchors: readonly Anchor[]): void {
  if (tree.origin !== saved.origin) {
    const message = `The proof is about the ledger ${tree.origin}, and the checkpoint about ${saved.origin}.`
    throw new ProofError('other-ledger', message)
  }
  const anchor =
    tree.size === saved.size ? { ...tree, path: [] } : anchors.find(({ size }) => size === saved.size)
  if (!anchor) {
    const message = `Nothing in the proof ties its tree of ${tree.size} leaves to the checkpoint of ${saved.size} leaves.`
    throw new ProofError('no-anchor', message)
  }
  verifyAnchor({ ...saved, path: [] }, { ...anchor, origin: tree.origin }, 'the saved checkpoint')
  verifyAnchor({ ...saved, path: anchor.path }, tree, 'the saved checkpoint')
}
