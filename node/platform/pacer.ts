/** Spreads a burst of work over turns of the event loop, so that messages of peers and reads get in between. */
import type { Clock } from './clock.ts'

export class Pacer {
  readonly #clock: Pick<Clock, 'soon'>
  readonly #perTurn: number
  readonly #waiting: { readonly go: () => void; readonly weight: number }[] = []
  /** Callers that have gone on in this turn. */
  #passed = 0

  constructor(clock: Pick<Clock, 'soon'>, perTurn: number) {
    this.#clock = clock
    this.#perTurn = perTurn
  }

  /**
   * Resolves at once for the first callers of a turn, and in later turns for the others. Keeps their order.
   * @param weight for how many callers this one counts
   */
  turn(weight = 1): Promise<void> {
    if (this.#passed >= this.#perTurn) return new Promise((go) => this.#waiting.push({ go, weight }))
    if (this.#passed === 0) this.#clock.soon(() => this.#nextTurn())
    this.#passed += weight
    return Promise.resolve()
  }

  #nextTurn(): void {
    let count = 0
    this.#passed = 0
    while (count < this.#waiting.length && this.#passed < this.#perTurn)
      this.#passed += this.#waiting[count++]!.weight
    if (count > 0) this.#clock.soon(() => this.#nextTurn())
    for (const { go } of this.#waiting.splice(0, count)) go()
  }
}
