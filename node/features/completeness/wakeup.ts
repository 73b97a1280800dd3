/** Lets loops and calls sleep until something has changed, without missing a change that came while they worked. */
import type { Clock } from '../../platform/clock.ts'

export class Wakeup {
  readonly #clock: Pick<Clock, 'after'>
  readonly #waiting = new Set<() => void>()
  #version = 0
  #isClosed = false

  constructor(clock: Pick<Clock, 'after'>) {
    this.#clock = clock
  }

  /** Read it before looking at the state, and pass it to `wait`. */
  get version(): number {
    return this.#version
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  notify(): void {
    this.#version++
    for (const wake of [...this.#waiting]) wake()
  }

  /** Ends all waits, now and later. */
  close(): void {
    this.#isClosed = true
    this.notify()
  }

  /** Resolves once there has been a change since `version`, or after `ms`. */
  async wait(version: number, ms: number): Promise<void> {
    if (version !== this.#version || this.#isClosed) return
    await new Promise<void>((resolve) => {
      const wake = () => {
        cancel()
        this.#waiting.delete(wake)
        resolve()
      }
      const cancel = this.#clock.after(Math.ceil(ms), wake)
      this.#waiting.add(wake)
    })
  }
}
