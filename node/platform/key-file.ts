/**
 * A file of small records, each in its own slot. Erasing a record overwrites it in place; a database that only appends
 * would keep it. Journals, copying file systems and disks may still keep old blocks, which no program can prevent.
 */
import { constants } from 'node:fs'
import { open } from 'node:fs/promises'
import { QatError } from '../../src/errors.ts'

/** Divides the sector size of disks, so that a crash leaves each slot as it was or as it was to become. */
export const SLOT_BYTES = 128
const READ_SLOTS = 512

/** The disk has written nothing, and given no reason. */
export class SlotError extends QatError<'short-write'> {}

/** The part of a FileHandle that is used. */
export interface SlotFile {
  read(into: Uint8Array, offset: number, length: number, position: number): Promise<{ bytesRead: number }>
  write(
    bytes: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ bytesWritten: number }>
  datasync(): Promise<void>
  close(): Promise<void>
}

export interface KeySlots {
  /** All slots that are not empty. */
  read(): Promise<Map<number, Uint8Array>>
  /** Writes records of at most SLOT_BYTES. Durable when it resolves. If it rejects, some may have been written. */
  write(slots: ReadonlyMap<number, Uint8Array>): Promise<void>
  /** Overwrites slots with zeros. Durable when it resolves. */
  erase(slots: readonly number[]): Promise<void>
  close(): Promise<void>
}

/** Opens the file, or creates it with access for its owner only. */
export async function openKeyFile(path: string): Promise<KeySlots> {
  return slotsOf(await open(path, constants.O_RDWR | constants.O_CREAT, 0o600))
}

export function slotsOf(file: SlotFile): KeySlots {
  const write = async (slots: Iterable<readonly [number, Uint8Array]>) => {
    // Adjacent slots share a call, since each call waits for a turn of the event loop.
    const runs: { readonly first: number; readonly records: Uint8Array[] }[] = []
    for (const [number, bytes] of slots) {
      const last = runs.at(-1)
      if (last && last.first + last.records.length === number) last.records.push(bytes)
      else runs.push({ first: number, records: [bytes] })
    }
    for (const { first, records } of runs) {
      const run = new Uint8Array(records.length * SLOT_BYTES)
      try {
        for (const [i, bytes] of records.entries())
          run.subarray(i * SLOT_BYTES, (i + 1) * SLOT_BYTES).set(bytes)
        await writeAll(file, run, first * SLOT_BYTES)
      } finally {
        run.fill(0)
      }
    }
    await file.datasync()
  }
  return {
    read: () => readSlots(file),
    write,
    erase: (slots) => write(slots.map((number) => [number, new Uint8Array(0)] as const)),
    close: () => file.close(),
  }
}

/** One call may write only a part, for example on a disk that is nearly full. */
async function writeAll(file: SlotFile, bytes: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < bytes.length; ) {
    const { bytesWritten } = await file.write(bytes, at, bytes.length - at, position + at)
    if (bytesWritten === 0) throw new SlotError('short-write', 'The disk took only a part of a QKD key.')
    at += bytesWritten
  }
}

async function readSlots(file: SlotFile): Promise<Map<number, Uint8Array>> {
  const found = new Map<number, Uint8Array>()
  const chunk = new Uint8Array(READ_SLOTS * SLOT_BYTES)
  for (let first = 0; ; first += READ_SLOTS) {
    const length = await readUpTo(file, chunk, first * SLOT_BYTES)
    for (let at = 0; at + SLOT_BYTES <= length; at += SLOT_BYTES) {
      const slot = chunk.slice(at, at + SLOT_BYTES)
      if (slot.some((byte) => byte !== 0)) found.set(first + at / SLOT_BYTES, slot)
    }
    if (length < chunk.length) return found
  }
}

/** Fills `into` up to the end of the file, and returns the number of bytes. */
async function readUpTo(file: SlotFile, into: Uint8Array, position: number): Promise<number> {
  for (let at = 0; at < into.length; ) {
    const { bytesRead } = await file.read(into, at, into.length - at, position + at)
    if (bytesRead === 0) return at
    at += bytesRead
  }
  return into.length
}
