/** Proofs of completeness: every node indexes each epoch, and the validators sign its root into the ledger. */
import { join } from 'node:path'
import { EPOCH_REQUEST_TYPE } from '../../../src/ledger/epoch.ts'
import { feature } from '../../plugin/feature.ts'
import { Completeness } from './completeness.ts'
import { openDirectory } from './directory.ts'
import { epochMeters } from './meters.ts'
import { completenessMethods } from './methods.ts'
import { NAME } from './ports.ts'

export const completeness = feature({
  name: NAME,
  events: { [EPOCH_REQUEST_TYPE]: 'Ends the open epoch, because a proof of completeness needs it' },
  async open(kernel) {
    const { name, ledger, clock, logger, outbox, askPeer } = kernel
    const directory = await openDirectory(join(kernel.dir, 'epochs'))
    const parts = new Completeness({
      ...{ name, ledger, clock, logger, outbox, askPeer, directory },
      // These ports are there when the node is open.
      get epochs() {
        return kernel.epochs
      },
      get reader() {
        return kernel.reader
      },
      get sources() {
        return kernel.sources
      },
    })
    epochMeters(kernel.meters, parts, directory)
    kernel.onPruned((height) => parts.rows.pruned(height))
    return {
      methods: completenessMethods(parts),
      answerPeer: (_from, question) => parts.answerPeer(question),
      start(signal) {
        parts.start()
        signal.addEventListener('abort', () => void parts.stop(), { once: true })
      },
      close: () => parts.stop(),
    }
  },
})
