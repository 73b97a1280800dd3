/** Connects the parts of this feature, and runs their loops. If one fails, the ledger goes on without new epoch leaves. */

import { errorMessage } from '../../../src/errors.ts'
import { Backoff, pause } from '../../platform/backoff.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import { nextTurn } from '../../platform/clock.ts'
import { Wakeup } from '../../platform/wakeup.ts'
import { Builder } from './builder.ts'
import { Closer } from './closer.ts'
import { Gatherer } from './gatherer.ts'
import type { Ports } from './ports.ts'
import { Progress } from './progress.ts'
import { Prover } from './prover.ts'
import { decodeQuestion } from './questions.ts'
import { RowStore } from './row-store.ts'
import { Upkeep } from './upkeep.ts'

const LOOK_MS = 1_000
const UPKEEP_MS = 10_000
const RETRY_MS = { min: 250, max: 10_000 }

export class Completeness {
  readonly rows: RowStore
  readonly prover: Prover
  readonly closer: Closer
  readonly progress: Progress
  readonly #ports: Ports
  readonly #stop = new AbortController()
  /** More leaves are final. */
  readonly #final: Wakeup
  /** The builder has taken a step. */
  readonly #built: Wakeup
  readonly #builder: Builder
  readonly #gatherer: Gatherer
  #loops: readonly Promise<void>[] = []

  constructor(ports: Ports) {
    this.#ports = ports
    this.#final = new Wakeup(ports.clock)
    this.#built = new Wakeup(ports.clock)
    this.rows = new RowStore(ports, this.#stop.signal)
    this.#builder = new Builder(ports, this.rows)
    this.#gatherer = new Gatherer(ports, this.#builder, this.#built)
    this.progress = new Progress(ports, this.#builder)
    this.prover = new Prover(ports, this.rows)
    this.closer = new Closer(ports, this.#builder, this.#built)
  }

  start(): void {
    const { epochs, clock } = this.#ports
    const { signal } = this.#stop
    const upkeep = new Upkeep(this.#ports, this.rows, signal)
    epochs.onFinal(() => this.#final.notify())
    this.#loops = [
      this.#loop('building an epoch failed', this.#final, async () => {
        const hasWorked = await this.#builder.step()
        this.#built.notify()
        return hasWorked
      }),
      this.#loop('an epoch leaf is not recorded yet', this.#built, () => this.#gatherer.step()),
      this.#loop('reading the newest epoch leaf failed', this.#final, async () => {
        await this.progress.update()
        await pause(clock, LOOK_MS, signal)
        return true
      }),
      this.#loop('restoring the files of epochs failed', this.#final, async () => {
        await pause(clock, UPKEEP_MS, signal)
        await upkeep.run(Math.min(this.progress.count, this.#builder.open?.start.number ?? 0))
        return true
      }),
    ]
  }

  /** Ends all waits. Resolves when the loops have ended. */
  async stop(): Promise<void> {
    this.#stop.abort()
    this.#final.close()
    this.#built.close()
    await Promise.all(this.#loops)
  }

  async #loop(failure: string, wakeup: Wakeup, step: () => Promise<boolean>): Promise<void> {
    const { clock, logger, epochs } = this.#ports
    const { signal } = this.#stop
    const backoff = new Backoff(RETRY_MS)
    while (!signal.aborted) {
      const { version } = wakeup
      try {
        if (epochs.leaves.isActive && (await step())) await nextTurn(clock)
        else await wakeup.wait({ since: version, ms: LOOK_MS })
        backoff.reset()
      } catch (error) {
        if (signal.aborted) return
        boundedLog(logger, clock.elapsed).warn({ error: errorMessage(error) }, failure)
        await pause(clock, backoff.next(), signal)
      }
    }
  }

  async answerPeer(bytes: Uint8Array): Promise<Uint8Array> {
    const question = decodeQuestion(bytes)
    if (question.kind === 'rows') return this.rows.part(question.number, question.position)
    return (await this.#gatherer.signatureOf(question.number)) ?? new Uint8Array()
  }
}
