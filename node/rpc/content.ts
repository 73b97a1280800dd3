/**
 * All content of entries that callers get passes here: it applies their scope, and first tells the features who is about
 * to get which entries. Hashes reveal no entry, so they do not pass here.
 */
import { toHex } from '../../src/bytes.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { decodeSyncAnswer } from '../../src/light/sync.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { decodeEntryBundle } from '../../src/merkle/tiles.ts'
import type { Reader } from '../kernel/service.ts'
import { readingScope, type Visitor } from './roles.ts'
import { readerIn } from './scoped-reader.ts'

export type Content = Pick<Reader, 'entry' | 'query' | 'values' | 'bundle' | 'sync' | 'tile'>

/**
 * Is told which entries a caller is about to get. The answer waits for it, and fails with it. Call `ids` only if they
 * matter: for a part of a copy of the ledger, it hashes all entries in it.
 */
export type OnShow = (visitor: Visitor, ids: () => readonly string[]) => Promise<void>

export function contentFor(visitor: Visitor, reader: Content, onShow: OnShow): Content {
  const scoped = readerIn(readingScope(visitor), reader)
  const show = async <T>(reading: Promise<T>, idsOf: (read: T) => readonly string[]): Promise<T> => {
    const read = await reading
    await onShow(visitor, () => idsOf(read))
    return read
  }
  return {
    entry: (by) => show(scoped.entry(by), ({ id }) => [id]),
    query: (query, onRead) =>
      show(scoped.query(query, onRead), ({ entries, mixedIds = [] }) => [
        ...entries.map(({ id }) => id),
        // That a withheld entry matches a subject is content, too.
        ...(query.subject === undefined ? [] : mixedIds),
      ]),
    bundle: (id, since) => show(scoped.bundle(id, since), () => [id]),
    // Sources and types alone are no content.
    values: (query, onRead) => scoped.values(query, onRead),
    // Only callers who may read everything get these.
    sync: (from) => show(reader.sync(from), idsInBlocks),
    tile: (tile, onRead) => {
      const reading = reader.tile(tile, onRead)
      return tile.level === 'entries' ? show(reading, idsInBundle) : reading
    },
  }
}

const idsInBlocks = (answer: Uint8Array) =>
  decodeSyncAnswer(answer).blocks.flatMap((block) => decodeBlock(block, true).leafHashes.map(toHex))

const idsInBundle = (bundle: Uint8Array) => decodeEntryBundle(bundle).map((leaf) => toHex(leafHash(leaf)))
