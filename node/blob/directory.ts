/** A directory on the disk. The first write creates it. */
import { randomUUID } from 'node:crypto'
import { type FileHandle, mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { dirname, join, relative, resolve, sep } from 'node:path'
import { syncFolder, writeDurably } from '../platform/durable-file.ts'
import { isAbsent, reasonOf } from '../platform/files.ts'
import { openRegularFile } from '../platform/regular-file.ts'
import { systemCode } from '../platform/system-code.ts'
import type { Driver, DriverBlob, Failure, Page } from './driver.ts'

/** Files that are not complete yet. Web servers do not show names that begin with a dot. */
const DRAFTS = '.drafts'
/** A draft exists for less than a second, unless its process was killed. */
const DRAFT_MS_MAX = 600_000
const CHUNK_BYTES = 65_536
/** Paths may come from untrusted files, and name a place where no file can be. */
const NO_FILE: readonly unknown[] = ['ENOENT', 'ENOTDIR', 'ENAMETOOLONG']

export class Directory implements Driver {
  readonly name: string
  readonly prefix: string
  readonly isLocal = true
  /** Directories with entries that may not be on the disk yet. */
  readonly #changed = new Set<string>()
  readonly #mode: number
  #cleaned: Promise<void> | undefined

  constructor(name: string, isPrivate = false) {
    this.name = name
    this.#mode = isPrivate ? 0o700 : 0o777
    this.prefix = `${slashed(resolve(name)).replace(/\/$/, '')}/`
  }

  async list(directory: string, recursive: boolean): Promise<Page> {
    const found = await unlessAbsent(readdir(this.prefix + directory, { recursive, withFileTypes: true }))
    const entries = (found ?? []).flatMap((entry) => {
      const file = join(entry.parentPath, entry.name)
      const path = slashed(relative(this.prefix, file)) + (entry.isDirectory() ? '/' : '')
      return path.startsWith(`${DRAFTS}/`)
        ? []
        : { path, isLink: entry.isSymbolicLink(), version: () => versionOf(file) }
    })
    return { entries }
  }

  async open(path: string): Promise<DriverBlob | undefined> {
    const opened = await openIfThere(this.prefix + path)
    if (!opened) return undefined
    const { file, size } = opened
    return { size, read: async (from) => chunksOf(file, from), close: () => file.close() }
  }

  async range(path: string, start: number, end: number): Promise<Uint8Array[] | undefined> {
    const opened = await openIfThere(this.prefix + path)
    if (!opened) return undefined
    try {
      const bytes = Buffer.allocUnsafeSlow(Math.max(0, Math.min(end, opened.size) - start))
      return [bytes.subarray(0, (await opened.file.read(bytes, 0, bytes.length, start)).bytesRead)]
    } finally {
      await opened.file.close()
    }
  }

  async write(path: string, bytes: Uint8Array): Promise<void> {
    this.#cleaned ??= this.#removeOldDrafts()
    await this.#cleaned
    const draft = join(this.prefix, DRAFTS, randomUUID())
    const final = join(this.prefix, path)
    await mkdir(dirname(draft), { recursive: true, mode: this.#mode })
    try {
      await writeDurably(draft, bytes)
      await mkdir(dirname(final), { recursive: true })
      await rename(draft, final)
    } catch (error) {
      // Each retry would leave another one.
      await rm(draft, { force: true }).catch(() => {})
      throw error
    }
    this.#noteChanged(path)
  }

  async remove(path: string): Promise<void> {
    await rm(join(this.prefix, path), { force: true })
    this.#changed.add(dirname(path))
  }

  /** A process that was killed may have left the content in a draft, which was too new to remove at the first write. */
  async purge(path: string): Promise<void> {
    await this.#removeOldDrafts()
    await this.remove(path)
  }

  removeDirectory(directory: string): Promise<void> {
    return rm(join(this.prefix, directory), { recursive: true, force: true })
  }

  async flush(inherited?: string): Promise<void> {
    if (inherited !== undefined) this.#noteChanged(inherited)
    for (const directory of this.#changed) await unlessAbsent(syncFolder(join(this.prefix, directory)))
    this.#changed.clear()
  }

  explain(error: unknown): Failure {
    return { reason: reasonOf(error), isTemporary: false }
  }

  #noteChanged(path: string): void {
    for (let directory = dirname(path); ; directory = dirname(directory)) {
      this.#changed.add(directory)
      if (directory === '.') break
    }
  }

  /** If this fails, the write fails, too, and says why. */
  async #removeOldDrafts(): Promise<void> {
    const drafts = join(this.prefix, DRAFTS)
    for (const name of await readdir(drafts).catch(() => [])) {
      const path = join(drafts, name)
      const found = await stat(path).catch(() => undefined)
      if (found && Date.now() - found.mtimeMs > DRAFT_MS_MAX) await rm(path).catch(() => {})
    }
  }
}

const slashed = (path: string) => path.replaceAll(sep, '/')

function openIfThere(path: string): Promise<{ file: FileHandle; size: number } | undefined> {
  return openRegularFile(path).catch((error: unknown) => {
    if (NO_FILE.includes(systemCode(error))) return undefined
    throw error
  })
}

/** Whoever can write a file can also set its modification time back, but not its change time. */
async function versionOf(path: string): Promise<string | undefined> {
  const found = await unlessAbsent(stat(path))
  return found?.isFile() ? `${found.ino} ${found.size} ${found.ctimeMs}` : undefined
}

/** Unlike a stream, it leaves the file open for the next reader. */
async function* chunksOf(file: FileHandle, start: number): AsyncGenerator<Buffer> {
  for (let at = start; ; ) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, at)
    if (bytesRead === 0) return
    yield buffer.subarray(0, bytesRead)
    at += bytesRead
  }
}

function unlessAbsent<T>(found: Promise<T>): Promise<T | undefined> {
  return found.catch((error: unknown) => {
    if (isAbsent(error)) return undefined
    throw error
  })
}
