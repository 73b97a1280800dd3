/**
 * Detects corruption of files that cannot carry a checksum, because people edit them or other programs read them. The node
 * records the SHA-256 of each in fingerprints.json. An edit changes the modification time of a file or replaces the file, and
 * a failing disk does neither.
 */
import { hash } from 'node:crypto'
import { type BigIntStats, globSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { isAbsolute, join, resolve, sep } from 'node:path'
import { createFile, replaceFile } from '../platform/durable-file.ts'
import { encodeState, verifyState } from '../platform/state-json.ts'
import { FILES, FolderError } from './layout.ts'
import { namedFiles } from './named-files.ts'

const WATCHED = [
  FILES.config,
  FILES.tokens,
  FILES.sources,
  '*.{key,pem,crt}',
  '{next,spent,tls}/*.{key,pem,crt}',
  'qkd/{*.key,*.pem,kme.json,store/pool.key}',
  `${FILES.evidence}/*.json`,
]

/** A named file may hold a password. So few digits of its hash still find corruption, but reveal little of a strong one. */
const NAMED_DIGITS = 4

export const CHANGED_UNNOTICED = 'has changed although its modification time has not'

interface Fingerprint {
  readonly modifiedMs: number
  readonly size: number
  readonly sha256: string
  /** Of the file and of its data directory. */
  readonly identity?: { readonly file: string; readonly dir: string }
}

/** By path within the data directory, or by absolute path. */
type Fingerprints = Readonly<Record<string, Fingerprint>>

export interface Comparison {
  /** Whether fingerprints.json itself is corrupt, so that nothing was compared. */
  readonly isLost: boolean
  readonly corrupt: readonly string[]
  /** What to record. A corrupt file keeps its earlier fingerprint. */
  readonly files: Fingerprints
}

export async function compareFingerprints(dir: string): Promise<Comparison> {
  const recorded = await readRecorded(dir)
  const files: Record<string, Fingerprint> = {}
  const corrupt: string[] = []
  const watched = globSync(WATCHED, { cwd: dir })
  for (const path of [...new Set([...watched, ...(await namedFiles(dir))])].sort()) {
    const digits = watched.includes(path) ? undefined : NAMED_DIGITS
    // Whoever needs a file that cannot be read reports that.
    const now = await fingerprintOf(dir, path, digits).catch(() => undefined)
    if (!now) continue
    const before = recorded?.[path]
    const isCorrupt = before !== undefined && before.sha256 !== now.sha256 && !wasEdited(before, now)
    if (isCorrupt) corrupt.push(path)
    files[path] = isCorrupt ? before : now
  }
  return { isLost: recorded === undefined, corrupt, files }
}

/**
 * Throws FolderError if a file that the node depends on is corrupt.
 * @param except the name of a setting whose feature can do without its files
 */
export async function refuseCorruptFiles(dir: string, except?: string): Promise<void> {
  const { corrupt } = await compareFingerprints(dir)
  if (corrupt.length === 0) return
  const [named, needed] = await Promise.all([namedFiles(dir), namedFiles(dir, except)])
  const isSpared = (path: string) => named.includes(path) && !needed.includes(path)
  const file = corrupt.find((path) => !path.startsWith(FILES.evidence + sep) && !isSpared(path))
  if (file === undefined) return
  const path = isAbsolute(file) ? file : join(dir, file)
  throw new FolderError('folder-damaged', corruptFileText(path), { path })
}

export function corruptFileText(path: string): string {
  return `${path} ${CHANGED_UNNOTICED}, so the disk may have corrupted it. Restore it from your copy. If its content is correct, run "touch" on it.`
}

/** Records the files that are new or were edited. */
export async function recordFingerprints(dir: string): Promise<void> {
  const path = join(dir, FILES.fingerprints)
  const bytes = encodeState({ files: (await compareFingerprints(dir)).files })
  const before = await readFile(path).catch(() => undefined)
  if (!before) await createFile(path, bytes, 0o600)
  else if (!before.equals(bytes)) await replaceFile(path, bytes)
}

function wasEdited(before: Fingerprint, now: Fingerprint): boolean {
  // In a copy of the data directory, all files are new ones.
  const wasReplaced =
    before.identity?.dir === now.identity?.dir && before.identity?.file !== now.identity?.file
  return wasReplaced || before.modifiedMs !== now.modifiedMs || before.size !== now.size
}

async function readRecorded(dir: string): Promise<Fingerprints | undefined> {
  const bytes = await readFile(join(dir, FILES.fingerprints)).catch(() => undefined)
  try {
    return bytes ? JSON.parse(verifyState(bytes).toString()).files : {}
  } catch {
    return undefined
  }
}

async function fingerprintOf(dir: string, name: string, digits?: number): Promise<Fingerprint | undefined> {
  const path = resolve(dir, name)
  const first = await stat(path, { bigint: true })
  // A key may be a named pipe, which must not be read here.
  if (!first.isFile()) return undefined
  const bytes = await readFile(path)
  const sha256 = hash('sha256', bytes).slice(0, digits)
  bytes.fill(0)
  // After an edit during the read, the hash and the time may belong to different versions.
  if ((await stat(path, { bigint: true })).ctimeNs !== first.ctimeNs) return undefined
  const modifiedMs = Math.round(Number(first.mtimeNs / 1_000n) / 1_000)
  // Reproducible builds and some file systems give different contents the same whole second.
  if (modifiedMs % 1_000 === 0) return undefined
  const identity = { file: identityOf(first), dir: identityOf(await stat(dir, { bigint: true })) }
  return { modifiedMs, size: bytes.length, sha256, identity }
}

/** File systems reuse the numbers of inodes at once. */
function identityOf({ ino, birthtimeNs }: BigIntStats): string {
  return `${ino}-${birthtimeNs}`
}
