/** A round of background work that the node's stop interrupts is not reported as a failure. */
import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { AlertWatch } from '../../node/features/alerts/watch.ts'
import { Pruning } from '../../node/features/retention/pruning.ts'
import { systemClock } from '../../node/platform/clock.ts'

const WORKERS = {
  'alert rules': (ports: never) => new AlertWatch(ports),
  pruning: (ports: never) => new Pruning(ports),
}

describe('a round whose read fails', () => {
  for (const [name, open] of Object.entries(WORKERS)) {
    it(`of ${name} is logged unless the node is stopping`, async () => {
      for (const isStopping of [false, true]) {
        const rounds: (() => void)[] = []
        const warnings: unknown[] = []
        const stop = new AbortController()
        const query = async () => {
          if (isStopping) stop.abort()
          throw new Error('The index is closed.')
        }
        const every = (_: number, round: () => void) => {
          rounds.push(round)
          return () => {}
        }
        await open({
          ledger: 'ledger.example',
          clock: { ...systemClock, every },
          logger: { warn: (facts: unknown) => warnings.push(facts) },
          reader: { query, view: () => ({ status: { size: 1, finalSize: 1 } }) },
          onPruned: () => {},
          readState: async () => ({}),
        } as never).start(stop.signal)
        rounds[0]!()
        await turn()
        assert.deepEqual(warnings, isStopping ? [] : [{ error: 'The index is closed.' }])
      }
    })
  }
})
