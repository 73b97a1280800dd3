/**
 * `evidence/` in a node's folder. The node never overwrites or removes a file there.
 *
 *     <kind>-<accused>-<hash>.json     evidence for `qat ledger evidence verify`, such as two-seals-bravo-0f3a….json
 *     stopped-<hash>.json              why the node had to stop
 *
 * `hash` is the first half of a SHA-256: of the evidence, or of the reason.
 */

import { mkdir, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { toHex, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { errorCode, errorMessage, QatError } from '../../src/errors.ts'
import { formatInstant } from '../../src/json.ts'
import { decodeEvidence, EVIDENCE_KINDS, type Evidence, encodeEvidence } from '../../src/ledger/evidence.ts'
import { EVIDENCE_BYTES_MAX } from '../../src/limits.ts'
import type { Accusation } from '../ledger/evidence/evidence.ts'
import { createFile, syncFolder } from '../platform/durable-file.ts'
import { systemCode } from '../platform/system-code.ts'

/** Only the operator may read the files, and decides whom to show them. */
const FILE_MODE = 0o600
const HASH_DIGITS = 32
const HASH_IN_NAME = new RegExp(`-([0-9a-f]{${HASH_DIGITS}})\\.json$`)

export interface EvidenceFile {
  readonly path: string
  /** Undefined if the file holds no valid evidence. */
  readonly evidence: Evidence | undefined
  /** Name of the accused, from the file name. Votes and acknowledgements do not name their signer. */
  readonly accused: string | undefined
}

/** Reads the evidence in `dir`, sorted by file name. Returns none if there is no such folder. */
export async function readEvidenceFolder(dir: string): Promise<EvidenceFile[]> {
  const names = await readdir(dir).catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return []
    throw error
  })
  const files: EvidenceFile[] = []
  for (const name of names.filter(isEvidenceName).sort()) {
    const path = join(dir, name)
    const evidence = await readEvidence(path).catch(() => undefined)
    files.push({ path, evidence, accused: evidence && accusedIn(name, evidence) })
  }
  return files
}

/** The names of the files in `dir` whose content does not have the hash in their name. */
export async function corruptEvidence(dir: string): Promise<string[]> {
  const corrupt: string[] = []
  for (const name of (await readdir(dir).catch(() => [])).sort()) {
    const named = HASH_IN_NAME.exec(name)?.[1]
    if (named === undefined) continue
    if ((await hashOfFile(dir, name).catch(() => undefined)) !== named) corrupt.push(name)
  }
  return corrupt
}

async function hashOfFile(dir: string, name: string): Promise<string> {
  const bytes = await readFile(join(dir, name))
  if (isEvidenceName(name)) return hashOf(bytes)
  const { time: _, ...reason } = JSON.parse(bytes.toString())
  return hashOf(utf8(JSON.stringify(reason)))
}

function hashOf(bytes: Uint8Array): string {
  return toHex(sha256(bytes)).slice(0, HASH_DIGITS)
}

function accusedIn(name: string, { kind }: Evidence): string | undefined {
  const rest = name.startsWith(`${kind}-`) ? name.slice(kind.length + 1) : ''
  return /^(.+)-[0-9a-f]+\.json$/.exec(rest)?.[1]
}

/** Writes one piece of evidence to the disk. Returns its path. */
export async function keepEvidence(dir: string, { evidence, accused, hash }: Accusation): Promise<string> {
  const name = `${evidence.kind}-${accused.replace(/[^\w-]/g, '-')}-${hash.slice(0, HASH_DIGITS)}.json`
  return write(dir, name, encodeEvidence(evidence))
}

/**
 * Writes to the disk why the node had to stop, with the facts of the error. Returns the path of the file, one for each
 * reason.
 */
export async function keepReason(dir: string, error: unknown, now: number): Promise<string> {
  const facts = error instanceof QatError ? error.facts : {}
  const reason = { code: errorCode(error), message: errorMessage(error), facts }
  // The name does not depend on the time, so a node that restarts and fails repeatedly writes one file.
  const name = hashOf(utf8(JSON.stringify(reason)))
  const report = { time: formatInstant(now), ...reason }
  return write(dir, `stopped-${name}.json`, utf8(`${JSON.stringify(report, undefined, 2)}\n`))
}

async function write(dir: string, name: string, bytes: Uint8Array): Promise<string> {
  const made = await mkdir(dir, { recursive: true, mode: 0o700 })
  if (made !== undefined) await syncFolder(join(dir, '..'))
  const path = join(dir, name)
  await createFile(path, bytes, FILE_MODE)
  return path
}

async function readEvidence(path: string): Promise<Evidence | undefined> {
  if ((await stat(path)).size > EVIDENCE_BYTES_MAX) return undefined
  return decodeEvidence(new Uint8Array(await readFile(path)))
}

function isEvidenceName(name: string): boolean {
  return name.endsWith('.json') && EVIDENCE_KINDS.some((kind) => name.startsWith(`${kind}-`))
}
