/** Lets loops and calls sleep until something has changed. */
import { type Clock, systemClock } from './clock.ts'

export interface Until {
  /** A `version` that was read before looking at the state. A change since then ends the wait at once, so none is missed. */
  readonly since?: number
  readonly ms?: number | undefined
  readonly signal?: AbortSignal
}

export class Wakeup {
  readonly #clock: Pick<Clock, 'after'>
  readonly #waiting = new Set<() => void>()
  #version = 0
  #isClosed = false

  constructor(clock: Pick<Clock, 'after'> = systemClock) {
    this.#clock = clock
  }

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

  /** Resolves at the next change, after `ms`, or once the signal is aborted. */
  wait({ since = this.#version, ms, signal }: Until = {}): Promise<void> {
    if (since !== this.#version || this.#isClosed || signal?.aborted) return Promise.resolve()
    return new Promise((resolve) => {
      const wake = (): void => {
        cancel?.()
        signal?.removeEventListener('abort', wake)
        this.#waiting.delete(wake)
        resolve()
      }
      const cancel = ms === undefined ? undefined : this.#clock.after(Math.ceil(ms), wake)
      signal?.addEventListener('abort', wake)
      this.#waiting.add(wake)
    })
  }
}
