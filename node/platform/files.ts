/** Reads files that the user names, up to a size limit, and explains failures in one sentence. */

import { fstat } from 'node:fs'
import { open, readdir, readFile, realpath, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { promisify } from 'node:util'
import { concat } from '../../src/bytes.ts'
import { errorMessage } from '../../src/errors.ts'
import type { Json } from '../../src/json.ts'
import { editedText, parseJsonText } from './json-fault.ts'
import { OperationError } from './operation-error.ts'
import { systemCode } from './system-code.ts'
import { userFolder } from './user-folder.ts'

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file',
  EACCES: 'permission denied',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of its path is not a directory',
  ENOSPC: 'the disk is full',
  EROFS: 'the disk is read-only',
}

/** What `qat` keeps for this user (XDG Base Directory). */
export function configFolder(): string {
  return join(userFolder(process.env.XDG_CONFIG_HOME, '.config'), 'qat')
}

/** What a file should be, for error messages. */
export const KINDS = {
  checkpoint: 'a checkpoint',
  policy: 'a policy',
  genesis: 'a genesis.block',
  updates: 'a file of policy updates',
} as const

/** Most entry bundles of tiles fit. An audit of a folder spent a tenth of its time on reads of 64 KiB. */
const READ_BYTES = 2 ** 21

/** Reads a whole file, or standard input for `-`. Throws OperationError `file` if it has more than `bytesMax` bytes. */
export async function readInput(path: string, bytesMax: number): Promise<Uint8Array> {
  const name = path === '-' ? 'standard input' : path
  try {
    const file = path === '-' ? undefined : await open(path)
    const stream = file?.createReadStream({ end: bytesMax, highWaterMark: READ_BYTES }) ?? process.stdin
    const chunks: Buffer[] = []
    let length = 0
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      chunks.push(chunk)
      length += chunk.length
      if (length > bytesMax) throw new OperationError('file', `${name} has more than ${bytesMax} bytes.`)
    }
    return concat(...chunks)
  } catch (cause) {
    if (cause instanceof OperationError) throw cause
    throw new OperationError('file', `${name} could not be read: ${reasonOf(cause)}.`, { path }, { cause })
  }
}

/** Like `readInput`, and parses strict JSON. */
export async function readJsonInput(path: string, bytesMax: number): Promise<Json> {
  const text = await readTextInput(path, bytesMax)
  return inFile(path, () => parseJsonText(text, bytesMax))
}

/** Like `readInput`, for text as `editedText` decodes it. */
export async function readTextInput(path: string, bytesMax: number): Promise<string> {
  const bytes = await readInput(path, bytesMax)
  return inFile(path, () => editedText(bytes))
}

/** Reads a file that a setting names, such as a secret or a certificate. The caller explains errors. */
export async function readTextFile(path: string): Promise<string> {
  return editedText(await readFile(path))
}

/** Runs `read`. Its errors become an OperationError that names the file, and what it should be. */
export function inFile<T>(path: string, read: () => T, kind?: keyof typeof KINDS): T {
  try {
    return read()
  } catch (cause) {
    const name = path === '-' ? 'standard input' : path
    const message = `${name} is not usable: ${asKind(kind, errorMessage(cause))}`
    throw new OperationError('file', message, { path }, { cause })
  }
}

/** The reason, after a sentence that says what the file should be. */
export function asKind(kind: keyof typeof KINDS | undefined, reason: string): string {
  return kind === undefined ? reason : `It is not ${KINDS[kind]}, or is corrupt. ${reason}`
}

/** Like `readInput`, for files in an untrusted folder. Rejects pipes and devices, because reading them could block. */
export async function readFileInput(path: string, bytesMax: number): Promise<Uint8Array> {
  const found = await stat(path).catch(() => undefined)
  if (found && !found.isFile()) throw new OperationError('file', `${path} is not a regular file.`, { path })
  return readInput(path, bytesMax)
}

/** Whether `path` is a file in the folder, also through a link or as standard input (`-`). */
export async function liesIn(dir: string, path: string): Promise<boolean> {
  const [folder, file] = await Promise.all([dir, path].map((each) => realpath(each).catch(() => undefined)))
  if (folder === undefined) return false
  if (path !== '-' && file !== undefined && !relative(folder, file).startsWith('..')) return true
  const given = await (path === '-' ? fstatInput() : stat(path, { bigint: true })).catch(() => undefined)
  const names = await readdir(folder).catch(() => [])
  const held = await Promise.all(
    names.map((name) => stat(join(folder, name), { bigint: true }).catch(() => undefined)),
  )
  return held.some((each) => each !== undefined && each.dev === given?.dev && each.ino === given.ino)
}

const fstatInput = () => promisify(fstat)(0, { bigint: true })

/** Whether the file does not exist. */
export function isAbsent(error: unknown): boolean {
  return systemCode(error) === 'ENOENT'
}

export function reasonOf(error: unknown): string {
  return REASONS[systemCode(error) ?? ''] ?? errorMessage(error)
}
