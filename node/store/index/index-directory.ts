import { CorruptFile } from '../base/corrupt-file.ts'
import { heightsIn, IndexFile, type Place } from './index-file.ts'
import { Gap, type Part } from './part.ts'
import type { BlockSource } from './ports.ts'

export interface DirectoryContent {
  /** They cover the applied blocks, in ascending order. */
  readonly parts: Part[]
  /** Files that are corrupt, that a crash has left over, or that belong to blocks which this store does not have. */
  readonly unused: readonly string[]
}

export async function readIndexDirectory(
  place: Place,
  applied: number,
  blocks: Pick<BlockSource, 'hash'>,
): Promise<DirectoryContent> {
  const { disk, directory } = place
  const names = (await disk.list(directory)) ?? []
  // A merged file is preferred to its inputs.
  const candidates = names
    .flatMap((name) => {
      const heights = heightsIn(name)
      return heights && heights.from <= heights.to && heights.to <= applied ? [{ name, ...heights }] : []
    })
    .sort((a, b) => a.from - b.from || b.to - a.to)
  const parts: Part[] = []
  let next = 0
  let cause: CorruptFile | undefined
  const skipTo = (from: number) => {
    if (from > next) parts.push(new Gap(directory, { from: next, to: from - 1 }, from > applied, cause))
    cause = undefined
  }
  try {
    for (const { name, from, to } of candidates) {
      if (from < next) continue
      const hash = await blocks.hash(to).catch(() => undefined)
      try {
        const file = new IndexFile(place, name)
        if (hash !== undefined && hash !== file.blockHash) {
          file.close()
          throw new CorruptFile(directory, name, 'belongs to another chain')
        }
        skipTo(from)
        parts.push(file)
        next = to + 1
      } catch (error) {
        if (!(error instanceof CorruptFile)) throw error
        cause ??= error
      }
    }
  } catch (error) {
    closeAll(parts)
    throw error
  }
  skipTo(applied + 1)
  const used = new Set(filesAmong(parts).map(({ name }) => name))
  return { parts, unused: names.filter((name) => name.includes('.idx') && !used.has(name)) }
}

export function filesAmong(parts: readonly Part[]): IndexFile[] {
  return parts.filter((part) => part instanceof IndexFile)
}

export function closeAll(parts: readonly Part[]): void {
  for (const file of filesAmong(parts)) file.close()
}
