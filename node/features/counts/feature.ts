/** Counts and lists events by actor, outcome, phase and other attributes, from an index that is derived from the ledger. */
import { rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { derivedFolder } from '../../kernel/cursors.ts'
import { nextTurn } from '../../platform/clock.ts'
import { systemCode } from '../../platform/system-code.ts'
import { spareTime } from '../../platform/utilization.ts'
import { feature } from '../../plugin/feature.ts'
import { EventIndex } from './event-index.ts'
import { Indexer } from './indexer.ts'
import { countMethods } from './methods.ts'
import { SegmentStore } from './segment-store.ts'

const NAME = 'counts'

export const counts = feature({
  name: NAME,
  async open(kernel) {
    const { clock, logger } = kernel
    const folder = derivedFolder(NAME)
    const path = join(kernel.dir, folder)
    const store = new SegmentStore({
      exists: () => stat(path).then(Boolean, (error) => systemCode(error) !== 'ENOENT'),
      open: () => kernel.openStore(folder),
      remove: () => rm(path, { recursive: true, force: true }),
    })
    const ports = {
      // The reader exists once the node is open.
      get reader() {
        return kernel.reader
      },
      pause: () => nextTurn(clock),
    }
    const index = new EventIndex(ports, store)
    const isSaturated = () => spareTime() === 0 && kernel.reader.view().status.pending > 0
    const indexer = new Indexer(index, { clock, logger, isSaturated, dropCache: () => store.trimCache(0) })
    kernel.onPruned((height, entries) => indexer.pruned(height, entries))
    return {
      methods: countMethods(kernel, index, indexer),
      start: (signal) => indexer.start(signal),
      async close() {
        await indexer.stopped()
        await index.close()
      },
    }
  },
})
