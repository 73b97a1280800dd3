/** Ties a proof to a saved checkpoint and to time stamps, with consistency proofs from a node. */
import { toHex } from '../../src/bytes.ts'
import { ProofError } from '../../src/errors.ts'
import {
  ANCHORS_MAX,
  type Anchor,
  certifiedTree,
  decodeAnchors,
  encodeAnchors,
  type Stamp,
  verifyAnchor,
} from '../../src/light/anchors.ts'
import type { Bundle } from '../../src/light/bundle.ts'
import { readHashes } from '../../src/light/collect-proof-set.ts'
import { ANCHORS_FILE, type ProofFiles, readProofFiles } from '../../src/light/handed-proof.ts'
import { lastIndex, NO_POLICY, readWithoutPolicy } from '../../src/light/verify-saved.ts'
import type { Checkpoint } from '../../src/notes/checkpoint.ts'
import { OperationError } from '../platform/operation-error.ts'
import { findStamps } from './find-stamps.ts'
import { readReply, sizeOf } from './replies.ts'
import { ask, type Target } from './rpc.ts'
import type { Platform } from './session.ts'

export interface Anchoring {
  /** A checkpoint that the verifier has saved. */
  readonly at?: Checkpoint | undefined
  /** Adds time stamps that cover the entries. */
  readonly timeStamp?: boolean | undefined
  /** Its verifier of tokens, if it has one, keeps corrupt tokens out of the proof. */
  readonly platform: Pick<Platform, 'tokenCheck'>
}

export interface Anchored {
  readonly files: ProofFiles
  /** Of the largest tree whose certificate is in the proof. */
  readonly size: number
}

/**
 * Adds the anchors to a proof. Those that `files` has already, from an older proof, get new paths. Every path is verified
 * here, but no token's authority. Throws OperationError.
 */
export async function withAnchors(
  node: Target,
  files: ProofFiles,
  { at, timeStamp, platform }: Anchoring,
): Promise<Anchored> {
  const older = files[ANCHORS_FILE] ? decodeAnchors(files[ANCHORS_FILE]) : []
  const handed = readProofFiles(files, 'The proof', (name) => name)
  const tree = certifiedTree(handed.certificate)
  if (!at && !timeStamp && older.length === 0) return { files, size: tree.size }
  let bundle: Bundle | undefined
  for (bundle of handed.bundles(NO_POLICY));
  const last = readWithoutPolicy(bundle!)
  const { index } = last.proof
  const [what, instead] = handed.complete
    ? ['the end of the epoch in which the period ends', 'give an earlier --to']
    : [`entry ${index}`, 'prove only earlier entries']
  if (at) await checkLedger(node, at, tree)
  if (at && lastIndex(last) >= at.size) {
    const message = `The ledger recorded ${what} after the checkpoint, which has ${at.size} leaves. Give a later checkpoint, or ${instead}.`
    throw new OperationError('not-found', message, { index })
  }
  const checkToken = timeStamp ? (await platform.tokenCheck?.())?.() : undefined
  const stamps = timeStamp
    ? await findStamps(node, lastIndex(last), last.records?.seal.seal.time, checkToken)
    : []
  if (timeStamp && stamps.length === 0) {
    const message = `No time stamp covers ${what} yet. A node records one a day if its qat.yaml has "timestamps". Retry after the next one, or ${instead}.`
    throw new OperationError('not-found', message, { index })
  }
  const ofStamp = (stamp: Stamp) => ({ ...certifiedTree(stamp.certificate), stamp })
  const wanted = new Map<string, Omit<Anchor, 'path'>>()
  // If there are too many, the oldest are worth the most.
  older.sort((a, b) => a.size - b.size)
  for (const anchor of [...(at ? [at] : []), ...stamps.map(ofStamp), ...older] as Omit<Anchor, 'path'>[]) {
    const name = `${anchor.size} ${anchor.stamp ? toHex(anchor.stamp.token) : ''}`
    if (!wanted.has(name) && wanted.size < ANCHORS_MAX) wanted.set(name, anchor)
  }
  const anchors: Anchor[] = []
  for (const anchor of wanted.values()) anchors.push(await linked(node, anchor, tree))
  const size = Math.max(tree.size, ...anchors.flatMap((anchor) => (anchor.stamp ? [anchor.size] : [])))
  return { files: { ...files, [ANCHORS_FILE]: encodeAnchors(anchors) }, size }
}

async function checkLedger(node: Target, at: Checkpoint, tree: Checkpoint): Promise<void> {
  if (at.origin !== tree.origin)
    throw new OperationError(
      'usage',
      `The checkpoint is of the ledger ${at.origin}, and the node serves ${tree.origin}.`,
    )
  const size = readReply(await ask(node, 'node.status'), sizeOf)
  if (size >= at.size) return
  const message = `The checkpoint has ${at.size} leaves, and the node only ${size}. It is behind, or has lost entries. Ask another node.`
  throw new OperationError('not-found', message, { size })
}

async function linked(
  node: Target,
  { size, root, stamp }: Omit<Anchor, 'path'>,
  tree: Checkpoint,
): Promise<Anchor> {
  const [from, to] = [Math.min(size, tree.size), Math.max(size, tree.size)]
  const path = from === to ? [] : readReply(await ask(node, 'proof.consistency', { from, to }), readHashes)
  const anchor = { size, root, path, ...(stamp && { stamp }) }
  try {
    verifyAnchor(anchor, tree, `the ${stamp ? 'stamped tree' : 'checkpoint'} of ${size} leaves`)
  } catch (cause) {
    if (!(cause instanceof ProofError)) throw cause
    throw new OperationError(
      'verification-failed',
      `The node sent an invalid proof: ${cause.message}`,
      { step: cause.code },
      { cause },
    )
  }
  return anchor
}
