/** The free space that a store needs. */
import { statfs } from 'node:fs/promises'

/**
 * With less free space a node steps down, before the disk is full. LevelDB needs space even to free some: it writes a
 * memory table of up to 32 MiB and merges tables of 16 MiB before it can delete the old ones. A batch may hold several
 * blocks of 4 MiB.
 */
export const DISK_RESERVE_BYTES = 64 * 1024 * 1024

export async function freeBytes(directory: string): Promise<number> {
  const { bavail, bsize } = await statfs(directory)
  return bavail * bsize
}
