/** Passes events to one listener, and keeps those that come before it. */
export class Notices<T> {
  #listener: ((event: T) => void) | undefined
  readonly #early: T[] = []

  get isWatched(): boolean {
    return this.#listener !== undefined
  }

  readonly add = (event: T): void => {
    if (this.#listener) this.#listener(event)
    else this.#early.push(event)
  }

  watch(listener: (event: T) => void): void {
    this.#listener = listener
    for (const event of this.#early.splice(0)) listener(event)
  }
}
