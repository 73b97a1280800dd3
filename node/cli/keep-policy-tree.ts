/** Fetches and verifies the hashes that policy-tree.ts reads. */
import { existsSync, type Stats } from 'node:fs'
import { mkdir, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { equalBytes, fromUtf8, utf8 } from '../../src/bytes.ts'
import { isSendersFault, QatError } from '../../src/errors.ts'
import { isHybridPolicy, validatorsOf } from '../../src/light/next-policy.ts'
import { CHECKPOINT_PATH, type ReadFile, TileSource } from '../../src/light/tile-source.ts'
import { HASH_BYTES } from '../../src/limits.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import { TILE_HEIGHT, TILE_WIDTH, type TileId, tilePath, tileWidth } from '../../src/merkle/tiles.ts'
import { verifyCertificate } from '../../src/notes/certificate.ts'
import { type Checkpoint, parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { parseNote } from '../../src/notes/note.ts'
import { type Policy, parsePolicy, printPolicy } from '../../src/notes/policy.ts'
import { boundaryPolicyPath, readIfPresent, treeDirectory } from '../client/policy-tree.ts'
import type { Walk } from '../client/policy-walk.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import { giveOwner, replaceFile } from '../platform/durable-file.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { Progress } from '../platform/progress.ts'

/** 512 MiB of hashes. */
const LEAVES_MAX = 2 ** 24
const PARALLEL_REQUESTS = 8

export interface KeptTree {
  readonly dir: string
  /** Its certificate is that of the last change, and counts only for this user: see `boundaryPolicyPath`. */
  readonly isBoundary: boolean
}

/**
 * Brings the directory beside the updated policy up to date, and repairs it if it is damaged. Returns undefined if no update
 * has changed who certifies. After a failure, the next call tries again.
 * @param trusted the policy before `walk`
 */
export async function keepPolicyTree(
  log: TileSource,
  policyPath: string,
  trusted: Policy,
  walk: Walk,
  progress: Progress,
): Promise<KeptTree | undefined> {
  const dir = treeDirectory(policyPath)
  const { policy, steps, updates } = walk
  const hasChanged = steps.some((step) => certifiers(step.policy) !== certifiers(trusted))
  if (!hasChanged && !existsSync(dir)) return undefined
  const owner = await stat(policyPath)
  await makeOwned(dir, owner)
  try {
    const kept = await intactCertificate(dir, progress)
    const keptSize = kept ? checkpointOf(kept).size : 0
    const [certificate, last] = [await log.certificate(), updates.at(-1)]
    const checkpoint = checkpointOf(certificate)
    /** The policy by which a certificate counts, if it covers all changes of the walk. */
    const judgeOf = async (note: string): Promise<Policy | undefined> => {
      if (checkpointOf(note).size < (last?.size ?? 0)) return undefined
      if (await satisfies(note, policy)) return policy
      const isFollowed = last && parseNote(last.proof.checkpoint).text === parseNote(note).text
      const before = isFollowed ? (steps.at(-2)?.policy ?? trusted) : await notedPolicy(policy, note)
      return before && (await satisfies(note, before)) ? before : undefined
    }
    const judge = await judgeOf(certificate)
    // The node may lag behind the one that was asked before.
    const ofKept = kept && checkpoint.size < keptSize ? await judgeOf(kept) : undefined
    if (ofKept === policy) return { dir, isBoundary: false }
    if (!judge) {
      const message =
        'The node has no certificate yet that satisfies the new policy. Wait for the next entry.'
      throw new OperationError('not-judged', message)
    }
    const isBoundary = judge !== policy
    const isPart = kept && checkpointOf(kept).origin === checkpoint.origin && keptSize <= checkpoint.size
    await copyHashes(log, { dir, owner }, checkpoint, isPart ? keptSize : 0, progress)
    if (isBoundary) {
      const path = boundaryPolicyPath(policy, certificate)
      await mkdir(dirname(path), { recursive: true, mode: 0o700 })
      await replaceFile(path, utf8(printPolicy(judge)))
    }
    await replaceFile(join(dir, CHECKPOINT_PATH), utf8(certificate))
    await giveOwner(join(dir, CHECKPOINT_PATH), owner)
    await removePartialTiles(dir, keptSize, checkpoint.size)
    return { dir, isBoundary }
  } finally {
    progress.end()
  }
}

/** Removes the partial tiles of an earlier tree that the present one does not use. */
async function removePartialTiles(dir: string, earlier: number, present: number): Promise<void> {
  for (let level = 0; TILE_WIDTH ** level <= earlier; level++) {
    const index = Math.floor(earlier / TILE_WIDTH ** (level + 1))
    const width = tileWidth(level, index, earlier)
    if (width > 0 && width !== tileWidth(level, index, present))
      await rm(join(dir, tilePath({ level, index, width })), { force: true })
  }
}

async function notedPolicy(policy: Policy, certificate: string): Promise<Policy | undefined> {
  const bytes = await readIfPresent(boundaryPolicyPath(policy, certificate))
  return bytes && parsePolicy(fromUtf8(bytes))
}

/** Creates a directory and those above it. Only what is new gets the owner. */
async function makeOwned(dir: string, owner: Stats): Promise<void> {
  if (existsSync(dir)) return
  await makeOwned(dirname(dir), owner)
  await mkdir(dir, { recursive: true })
  await giveOwner(dir, owner)
}

/** The certificate in the directory, if all of its tiles are there and right. Verifies no signature. */
async function intactCertificate(dir: string, progress: Progress): Promise<string | undefined> {
  const read: ReadFile = (path) => readIfPresent(join(dir, path))
  const local = new TileSource(read)
  try {
    const certificate = await local.certificate()
    const { size, root } = checkpointOf(certificate)
    let isIntact = true
    const compare = async (tile: TileId, bytes: Uint8Array): Promise<void> => {
      isIntact &&= tile.level === 0 || equalBytes(bytes, (await read(tilePath(tile))) ?? new Uint8Array())
    }
    const found = await computeTiles(() => local, size, compare, progress)
    return isIntact && equalBytes(found, root) ? certificate : undefined
  } catch (error) {
    if (error instanceof QatError) return undefined
    throw error
  }
}

/** Equal for policies that accept the same certificates. */
function certifiers(policy: Policy): string {
  const keys = policy.logs.map(({ key }) => Buffer.from(key.bytes).toString('base64')).sort()
  return JSON.stringify([keys, validatorsOf(policy).threshold, isHybridPolicy(policy)])
}

function checkpointOf(note: string): Checkpoint {
  return parseCheckpoint(parseNote(note).text)
}

async function satisfies(certificate: string, policy: Policy): Promise<boolean> {
  try {
    await verifyCertificate(opensslSuite, policy, certificate)
    return true
  } catch (error) {
    if (isSendersFault(error)) return false
    throw error
  }
}

/**
 * Fetches the leaf hashes, and computes the higher tiles from them. Throws unless they give the root of the checkpoint.
 * @param keptSize the leaves of the intact tree in the directory; its tiles are not fetched again
 */
async function copyHashes(
  log: TileSource,
  { dir, owner }: { readonly dir: string; readonly owner: Stats },
  { size, root }: Checkpoint,
  keptSize: number,
  progress: Progress,
): Promise<void> {
  const local = new TileSource((path) => readIfPresent(join(dir, path)))
  const isKept = ({ level, index, width }: TileId): boolean => tileWidth(level, index, keptSize) === width
  const write = async (tile: TileId, bytes: Uint8Array): Promise<void> => {
    if (isKept(tile)) return
    const path = join(dir, tilePath(tile))
    await makeOwned(dirname(path), owner)
    await rm(path, { force: true })
    await writeFile(path, bytes, { flag: 'wx' })
    await giveOwner(path, owner)
  }
  const sourceOf = (index: number): TileSource =>
    isKept({ level: 0, index, width: tileWidth(0, index, size) }) ? local : log
  if (equalBytes(await computeTiles(sourceOf, size, write, progress), root)) return
  const remedy = keptSize > 0 ? `Ask another node, or empty ${dir}.` : 'Ask another node.'
  throw new OperationError('verification-failed', `The hashes do not match the node's certificate. ${remedy}`)
}

/**
 * Computes the tiles of all levels from the leaf hashes, and returns the root.
 * @param sourceOf who has the tile of leaf hashes with this index
 */
async function computeTiles(
  sourceOf: (index: number) => TileSource,
  size: number,
  onTile: (tile: TileId, bytes: Uint8Array) => Promise<void>,
  progress: Progress,
): Promise<Uint8Array> {
  if (size > LEAVES_MAX)
    throw new OperationError(
      'file',
      `The ledger has ${size} leaves. Hashes are kept for at most ${LEAVES_MAX}.`,
    )
  const tree = new Frontier()
  const rows: Uint8Array[][] = []
  const complete: [TileId, Uint8Array][] = []
  const onNode = (height: number, position: number, hash: Uint8Array): void => {
    if (height % TILE_HEIGHT !== 0) return
    const [level, index] = [height / TILE_HEIGHT, Math.floor(position / TILE_WIDTH)]
    rows[level] ??= []
    const width = rows[level].push(hash)
    if (width === tileWidth(level, index, size))
      complete.push([{ level, index, width }, Buffer.concat(rows[level].splice(0))])
  }
  const count = Math.ceil(size / TILE_WIDTH)
  for (let first = 0; first < count; first += PARALLEL_REQUESTS) {
    const indexes = Array.from({ length: Math.min(PARALLEL_REQUESTS, count - first) }, (_, i) => first + i)
    for (const tile of await Promise.all(indexes.map((index) => sourceOf(index).hashes(0, index, size))))
      for (let at = 0; at < tile.length; at += HASH_BYTES)
        tree.append(tile.subarray(at, at + HASH_BYTES), onNode)
    for (const [tile, bytes] of complete.splice(0)) await onTile(tile, bytes)
    progress.update('Hashes for older proofs', tree.size, size, 'leaves')
  }
  return tree.root()
}
