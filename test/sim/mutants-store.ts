/** Mistakes in the order and the syncing of the store's writes. */
import type { Mutant } from './mutants.ts'

const mutants: readonly Mutant[] = [
  {
    why: 'does not sync the file of a block',
    file: 'node/store/blocks/block-files.ts',
    find: 'disk.create(path, true)',
    replace: 'disk.create(path, false)',
  },
  {
    why: 'does not sync the name of a block file',
    file: 'node/store/blocks/block-files.ts',
    find: ', disk.syncDirectory(dirname(path))])',
    replace: '])',
  },
  {
    why: 'does not sync an index file, or the list of replaced files',
    file: 'node/store/base/disk.ts',
    find: '    await file.sync()\n  } finally',
    replace: '  } finally',
  },
  {
    why: 'writes the pointer to a block before its file',
    file: 'node/store/ledger-store.ts',
    find: 'const creating = created.map(',
    replace: 'await this.records.write(records, true)\nconst creating = created.map(',
  },
  {
    why: 'removes the file of a block before the batch that replaces it',
    file: 'node/store/ledger-store.ts',
    find: 'await files!.noteLeaving(leaving)',
    replace: 'await files!.remove(leaving)',
  },
  {
    why: 'removes the file of a block after a batch that is not synced',
    file: 'node/store/ledger-store.ts',
    find: 'sync || created.length + leaving.length > 0',
    replace: 'sync',
  },
  {
    why: 'does not mark the segment of a pruned block as stale',
    file: 'node/store/ledger-store.ts',
    find: '...others, ...marks]',
    replace: '...others]',
  },
  {
    why: 'frees blocks whose upload it has not verified',
    file: 'node/store/blocks/archive/transfer.ts',
    find: '  await bucket.flush()\n  await verify()',
    replace: '  await bucket.flush()',
  },
  {
    why: 'frees blocks whose upload is not durable',
    file: 'node/store/blocks/archive/transfer.ts',
    find: '  await bucket.flush()\n  await verify()',
    replace: '  await verify()',
  },
  {
    why: 'takes the names in a tombstone from any peer while its index is lost',
    file: 'node/store/scrub/tombstone-check.ts',
    find: 'return areNamesConfirmed',
    replace: 'return true',
  },
]

export const STORE = mutants.map((mutant) => ({ ...mutant, flags: ['--only', 'store'] }))
