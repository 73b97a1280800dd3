/**
 * The port through which block files and index files reach the disk. The simulator has its own. LevelDB's files do not pass
 * through it, because LevelDB writes them itself.
 */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs'
import { open, readdir, readFile, rename, rm, rmdir, statfs } from 'node:fs/promises'
import { makeFolder, syncFolder } from '../../platform/durable-file.ts'
import { systemCode } from '../../platform/system-code.ts'
import { type QuickReads, quickReads } from './quick-reads.ts'

/**
 * With less free space a node steps down, before the disk is full. LevelDB needs space even to free some: it writes a
 * memory table of up to 32 MiB and merges tables of 16 MiB before it can delete the old ones. A batch may hold several
 * blocks of 4 MiB.
 */
export const DISK_RESERVE_BYTES = 64 * 1024 * 1024

/** Errors are those of the system. A new, changed or removed name survives a power failure only after `syncDirectory`. */
export interface Disk {
  readonly quickReads: Pick<QuickReads, 'read'>
  /** Undefined if there is no such directory. */
  list(directory: string): Promise<string[] | undefined>
  /** Undefined if there is no such file. */
  read(path: string): Promise<Uint8Array | undefined>
  /** Undefined if there is no such file. The result is shorter if the file ends before `end`. */
  readPart(path: string, start: number, end: number): Promise<Uint8Array | undefined>
  open(path: string): OpenFile
  /** @param syncsWrites whether each write is on the disk when it resolves */
  create(path: string, syncsWrites?: boolean): Promise<FileWriter>
  rename(from: string, to: string): Promise<void>
  /** The file may be missing. */
  remove(path: string): Promise<void>
  /** The directory may exist. */
  makeDirectory(path: string): Promise<void>
  syncDirectory(path: string): Promise<void>
  /** Fails unless the directory is empty. */
  removeDirectory(path: string): Promise<void>
}

export interface FileWriter {
  write(bytes: Uint8Array): Promise<void>
  sync(): Promise<void>
  close(): Promise<void>
}

/** Is read on the calling thread, and stays readable if somebody deletes it. */
export interface OpenFile {
  stat(): { readonly size: number; readonly nlink: number }
  /** Fills `bytes` from `start` on, and returns how many there were. */
  read(bytes: Uint8Array, start: number): number
  close(): void
}

export const systemDisk: Disk = {
  quickReads,
  list: (directory) => ifThere(readdir(directory)),
  async read(path) {
    const bytes = await ifThere(readFile(path))
    return bytes && new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
  },
  async readPart(path, start, end) {
    const bytes = new Uint8Array(end - start)
    const now = () => {
      const file = systemDisk.open(path)
      try {
        return file.read(bytes, start)
      } finally {
        file.close()
      }
    }
    const later = async () => {
      const file = await open(path, 'r')
      return (await file.read(bytes, 0, bytes.length, start).finally(() => file.close())).bytesRead
    }
    const length = await ifThere((async () => quickReads.read(now, later))())
    return length === undefined ? undefined : bytes.subarray(0, length)
  },
  open(path) {
    const descriptor = openSync(path, 'r')
    return {
      stat: () => fstatSync(descriptor),
      read: (bytes, start) => readSync(descriptor, bytes, 0, bytes.length, start),
      close: () => closeSync(descriptor),
    }
  },
  async create(path, syncsWrites = false) {
    const file = await open(path, syncsWrites ? 'as' : 'wx')
    const write = async (bytes: Uint8Array) => {
      for (let at = 0; at < bytes.length; ) at += (await file.write(bytes, at)).bytesWritten
      // There, such a write does not empty the cache of the drive.
      if (syncsWrites && process.platform === 'darwin') await file.sync()
    }
    return { write, sync: () => file.sync(), close: () => file.close() }
  },
  rename,
  remove: (path) => rm(path, { force: true }),
  makeDirectory: (path) => makeFolder(path, 0o755),
  syncDirectory: syncFolder,
  removeDirectory: (path) => rmdir(path),
}

/** Writes and syncs a new file. Its name is durable only after `syncDirectory`. */
export async function writeSynced(disk: Disk, path: string, parts: Iterable<Uint8Array>): Promise<void> {
  const file = await disk.create(path)
  try {
    for (const bytes of parts) await file.write(bytes)
    await file.sync()
  } finally {
    await file.close()
  }
}

export async function freeBytes(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory)
  return bavail * bsize
}

export function ifThere<T>(work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => (systemCode(error) === 'ENOENT' ? undefined : Promise.reject(error)))
}
