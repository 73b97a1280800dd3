/**
 * A file system with no more guarantees than POSIX gives. A power cut keeps any subset of the changes to a directory since
 * its last sync. Of the bytes that a file got since its last sync, it keeps a beginning, which zeros may follow.
 */
import { basename, dirname } from 'node:path'
import type { Disk, FileWriter } from '../../node/store/base/disk.ts'
import type { Random } from '../consensus/sim/random.ts'
import type { Life } from './life.ts'

/** What a simulated disk answers when it fails. Nothing else may stop an honest node. */
export class DiskError extends Error {
  readonly code: string

  constructor(code: 'EIO' | 'ENOSPC') {
    super(code === 'EIO' ? 'simulated EIO' : 'simulated ENOSPC: no space left on device')
    this.name = 'DiskError'
    this.code = code
  }
}

/** Its arrays are replaced, and never changed. */
class File {
  bytes: Uint8Array = new Uint8Array(0)
  synced: Uint8Array = this.bytes
  isUnreadable = false
}

/** Sets or removes names atomically. */
type Change = readonly (readonly [name: string, entry: Entry | undefined])[]
type Entry = File | Directory

class Directory {
  names = new Map<string, Entry>()
  synced = new Map<string, Entry>()
  unsynced: Change[] = []

  change(...change: Change): void {
    applyTo(this.names, change)
    this.unsynced.push(change)
  }
}

export interface FileFaults {
  /** The time of an operation that waits for the disk, and of any other, at most. */
  readonly pace: { readonly syncMaxMs: number; readonly readMaxMs: number }
  /** The error of the next change, if it is to fail. */
  failure(needsSpace: boolean): DiskError | undefined
}

export const STORE = '/store'

export class SimFiles {
  readonly counts = { lostNames: 0, tornFiles: 0 }
  /** Grows with every change. */
  version = 0
  readonly #random: Random
  readonly #faults: FileFaults
  #root = new Directory()

  constructor(random: Random, faults: FileFaults) {
    this.#random = random
    this.#faults = faults
  }

  /** The paths of all files below a directory, in the order of their creation. */
  paths(directory = STORE): string[] {
    const found = this.#find(directory)
    if (!(found instanceof Directory)) return found ? [directory] : []
    return [...found.names.keys()].flatMap((name) => this.paths(`${directory}/${name}`))
  }

  /** What a reader finds now. */
  peek(path: string): Uint8Array | undefined {
    const file = this.#find(path)
    return file instanceof File ? file.bytes : undefined
  }

  /** The content of a file, if no power cut can change or remove it. */
  durable(path: string): Uint8Array | undefined {
    const file = this.#find(path)
    const isSafe = file instanceof File && file === this.#find(path, 'synced') && file.bytes === file.synced
    return isSafe ? file.bytes : undefined
  }

  /** Whether a power cut could leave a part of the file. */
  mayTear(path: string): boolean {
    const file = this.#find(path) as File
    return file.bytes !== file.synced
  }

  /** Flips a bit of a file, makes it unreadable, or deletes it, for good. */
  corrupt(path: string): void {
    const file = this.#find(path) as File
    const how = this.#random.pick(['flip', 'flip', 'sector', 'delete'])
    if (how === 'sector') file.isUnreadable = true
    else if (how === 'flip') file.bytes = file.synced = flipped(file.bytes, this.#random)
    else {
      const { names, synced } = this.#directory(dirname(path))
      for (const each of [names, synced]) each.delete(basename(path))
    }
  }

  /** The files as they are now, for `putBack`. Without an argument, that leaves none. */
  copy(from = this.#root): Directory {
    const copy = new Directory()
    for (const [name, entry] of from.names) {
      const file =
        entry instanceof File && Object.assign(new File(), { bytes: entry.bytes, synced: entry.bytes })
      copy.names.set(name, file || this.copy(entry as Directory))
    }
    copy.synced = new Map(copy.names)
    return copy
  }

  putBack(copy = new Directory()): void {
    this.#root = this.copy(copy)
  }

  cutPower(directory = this.#root): void {
    const random = this.#random
    this.version++
    for (const change of directory.unsynced.splice(0)) {
      if (random.chance(0.5)) applyTo(directory.synced, change)
      else this.counts.lostNames++
    }
    directory.names = new Map(directory.synced)
    for (const entry of directory.names.values()) {
      if (entry instanceof Directory) this.cutPower(entry)
      else if (entry.bytes !== entry.synced) {
        this.counts.tornFiles++
        const kept = random.int(entry.synced.length, entry.bytes.length)
        const torn = new Uint8Array(random.chance(0.5) ? kept : entry.bytes.length)
        torn.set(entry.bytes.subarray(0, kept))
        entry.bytes = entry.synced = torn
      }
    }
  }

  /** The port for one life of a process. `onChange` is called before each change, and may end that life. */
  open(life: Life, onChange: () => void): Disk {
    const { pace } = this.#faults
    const after = <T>(maxMs: number, effect: () => T) =>
      new Promise<T>((resolve, reject) => {
        const end = () => {
          try {
            resolve(effect())
          } catch (error) {
            reject(error)
          }
        }
        if (maxMs > 0) life.later(this.#random.int(0, maxMs), end)
        else if (life.alive) end()
      })
    const change = <T>(maxMs: number, needsSpace: boolean, effect: () => T) => {
      if (life.alive) onChange()
      return after(maxMs, () => {
        const failure = this.#faults.failure(needsSpace)
        if (failure) throw failure
        this.version++
        return effect()
      })
    }
    const read = (path: string, start: number, end?: number) =>
      after(pace.readMaxMs, () => {
        const file = this.#find(path) as File | undefined
        return file && readable(file).slice(start, end)
      })
    const writer = (file: File, syncsWrites: boolean): FileWriter => ({
      write: async (bytes) => {
        const whole = new Uint8Array(Buffer.concat([file.bytes, bytes]))
        // This much stays if the write fails, or the process dies during it.
        if (life.alive) file.bytes = whole.subarray(0, this.#random.int(file.bytes.length, whole.length))
        await change(syncsWrites ? pace.syncMaxMs : pace.readMaxMs, true, () => {
          file.bytes = whole
          if (syncsWrites) file.synced = whole
        })
      },
      sync: () => change(pace.syncMaxMs, false, () => void Object.assign(file, { synced: file.bytes })),
      close: async () => {},
    })
    return {
      quickReads: { read: (now) => now() },
      list: (path) =>
        after(pace.readMaxMs, () => {
          const found = this.#find(path) as Directory | undefined
          return found && [...found.names.keys()]
        }),
      read: (path) => read(path, 0),
      readPart: read,
      open: (path) => {
        const file = (this.#find(path) as File | undefined) ?? fail('ENOENT', path)
        return {
          stat: () => ({ size: file.bytes.length, nlink: this.#find(path) === file ? 1 : 0 }),
          read: (bytes, start) => {
            const found = readable(file).subarray(start, start + bytes.length)
            bytes.set(found)
            return found.length
          },
          close: () => {},
        }
      },
      create: (path, syncsWrites = false) =>
        change(pace.readMaxMs, true, () => {
          if (this.#find(path)) fail('EEXIST', path)
          const file = new File()
          this.#directory(dirname(path)).change([basename(path), file])
          return writer(file, syncsWrites)
        }),
      rename: (from, to) =>
        change(pace.readMaxMs, false, () => {
          if (dirname(from) !== dirname(to)) fail('EXDEV', to)
          const file = this.#find(from) ?? fail('ENOENT', from)
          this.#directory(dirname(from)).change([basename(from), undefined], [basename(to), file])
        }),
      remove: (path) =>
        change(pace.readMaxMs, false, () => {
          if (this.#find(path)) this.#directory(dirname(path)).change([basename(path), undefined])
        }),
      makeDirectory: async (path) => {
        if (!this.#find(path)) await change(pace.readMaxMs, true, () => this.#make(path))
      },
      syncDirectory: async (path) => {
        const directory = this.#directory(path)
        // Later changes are not covered, although the sync ends after them.
        const last = directory.unsynced.at(-1)
        await change(pace.syncMaxMs, false, () => {
          const covered = directory.unsynced.splice(0, directory.unsynced.indexOf(last!) + 1)
          for (const each of covered) applyTo(directory.synced, each)
        })
      },
      removeDirectory: (path) =>
        change(pace.readMaxMs, false, () => {
          if (this.#directory(path).names.size > 0) fail('ENOTEMPTY', path)
          this.#directory(dirname(path)).change([basename(path), undefined])
        }),
    }
  }

  #make(path: string): void {
    if (this.#find(path)) return
    this.#make(dirname(path))
    this.#directory(dirname(path)).change([basename(path), new Directory()])
  }

  #directory(path: string): Directory {
    return (this.#find(path) as Directory | undefined) ?? fail('ENOENT', path)
  }

  #find(path: string, view: 'names' | 'synced' = 'names'): Entry | undefined {
    let entry: Entry | undefined = this.#root
    for (const name of path.split('/').slice(2)) entry = (entry as Directory | undefined)?.[view].get(name)
    return entry
  }
}

export function flipped(bytes: Uint8Array, random: Random): Uint8Array {
  const at = random.int(0, bytes.length - 1)
  return bytes.with(at, bytes[at]! ^ (1 << random.int(0, 7)))
}

function readable(file: File): Uint8Array {
  if (file.isUnreadable) throw new DiskError('EIO')
  return file.bytes
}

function applyTo(names: Map<string, Entry>, change: Change): void {
  for (const [name, entry] of change) {
    if (entry) names.set(name, entry)
    else names.delete(name)
  }
}

function fail(code: string, path: string): never {
  throw Object.assign(new Error(`${code}: ${path}`), { code })
}
