/** The directory `epochs/` of a node. All its files are derived from the ledger, and are in no backup. */

import { closeSync, openSync, readSync } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { makeFolder, replaceFile, syncFolder } from '../../platform/durable-file.ts'
import { systemCode } from '../../platform/system-code.ts'
import type { ReadAt } from './rows-file.ts'

/**
 * What a node keeps for an epoch, as NUMBER.KIND. Only `rows` has content. `pruned` marks that this node has pruned one of
 * its entries, and `differs` that it has computed another record than the final one.
 */
export const KINDS = ['rows', 'pruned', 'differs'] as const
export type Kind = (typeof KINDS)[number]

export interface Directory {
  /** The epochs that have a file of this kind. */
  numbers(kind: Kind): ReadonlySet<number>
  write(number: number, kind: Kind, bytes?: Uint8Array): Promise<void>
  remove(number: number, kind: Kind): Promise<void>
  /** Calls `use` with the open file of an epoch's rows. */
  read<T>(number: number, use: (read: ReadAt) => T | Promise<T>): Promise<T>
}

export async function openDirectory(path: string): Promise<Directory> {
  const names = await readdir(path).catch((error: unknown) => {
    if (systemCode(error) === 'ENOENT') return []
    throw error
  })
  const numbers = new Map<string, Set<number>>(KINDS.map((kind) => [kind, new Set()]))
  for (const name of names) {
    const [, number, kind = ''] = /^(\d+)\.(\w+)$/.exec(name) ?? []
    numbers.get(kind)?.add(Number(number))
    // A crash has left this draft. It may name entries that are pruned later.
    if (/^\.\d+\.\w+\.\w+$/.test(name)) await rm(join(path, name), { force: true })
  }
  const pathOf = (number: number, kind: Kind) => join(path, `${number}.${kind}`)
  return {
    numbers: (kind) => numbers.get(kind)!,
    async write(number, kind, bytes = new Uint8Array()) {
      await makeFolder(path, 0o700)
      await replaceFile(pathOf(number, kind), bytes)
      numbers.get(kind)!.add(number)
    },
    async remove(number, kind) {
      await makeFolder(path, 0o700)
      await rm(pathOf(number, kind), { force: true })
      await syncFolder(path)
      numbers.get(kind)!.delete(number)
    },
    async read(number, use) {
      const file = openSync(pathOf(number, 'rows'), 'r')
      try {
        return await use((position, length) => {
          const bytes = Buffer.allocUnsafe(length)
          return bytes.subarray(0, readSync(file, bytes, 0, length, position))
        })
      } finally {
        closeSync(file)
      }
    },
  }
}
