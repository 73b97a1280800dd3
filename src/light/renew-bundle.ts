/**
 * Moves an old proof to a later certificate of the same log, by the log's hash tiles. The result is the proof that a node
 * would make for that certificate, so a verifier need not trust the keys that certified the old one.
 */
import { equalBytes, utf8 } from '../bytes.ts'
import { ProofError } from '../errors.ts'
import { leafHash } from '../merkle/hash.ts'
import { verifyInclusion } from '../merkle/verify.ts'
import { parseCheckpoint } from '../notes/checkpoint.ts'
import { parseNote } from '../notes/note.ts'
import { printTlogProof } from '../notes/tlog-proof.ts'
import { type Bundle, readBundle } from './bundle.ts'
import { encodeRecords, type PlacedLeaf } from './records.ts'
import type { TileSource } from './tile-source.ts'

/**
 * Verifies no signature: the caller must verify the result. Throws ProofError or FormatError unless the old proof is
 * consistent in itself, its tree is a prefix of the one in `tiles`, and the new paths lead to the certificate's root. So
 * damaged tiles cannot make a true proof look false.
 * @param certificate of the tree in `tiles`
 */
export async function renewBundle(bundle: Bundle, certificate: string, tiles: TileSource): Promise<Bundle> {
  const { proof, records } = readBundle(bundle)
  const old = parseCheckpoint(parseNote(proof.checkpoint).text)
  const { origin, size, root } = parseCheckpoint(parseNote(certificate).text)
  const renew = async ({ index, leaf, path }: PlacedLeaf): Promise<PlacedLeaf> => {
    const hash = leafHash(leaf)
    verifyInclusion({ index, size: old.size, leafHash: hash, path, root: old.root })
    const later = await tiles.inclusion(index, size)
    verifyInclusion({ index, size, leafHash: hash, path: later, root })
    return { index, leaf, path: later }
  }
  const isPrefix =
    old.origin === origin &&
    old.size <= size &&
    equalBytes((await tiles.growth(old.size, size)).root, old.root)
  if (!isPrefix)
    throw new ProofError('out-of-range', 'The tree of the proof is not a prefix of the later one.')
  const { index, path } = await renew({ index: proof.index, leaf: bundle.entry, path: proof.path })
  return {
    entry: bundle.entry,
    proof: utf8(printTlogProof({ index, path, checkpoint: certificate })),
    policy: bundle.policy,
    ...(records && {
      records: encodeRecords({
        genesis: await renew(records.genesis),
        ...(records.group && { group: { ...records.group, ...(await renew(records.group)) } }),
        seal: await renew(records.seal),
        ...(records.submitter && { submitter: await renew(records.submitter) }),
      }),
    }),
  }
}
