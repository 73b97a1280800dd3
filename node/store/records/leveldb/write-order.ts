/**
 * Runs writes concurrently, so that LevelDB can sync several at once, unless they share a key. The thread pool could
 * reorder those, and the recent writes in memory would then differ from LevelDB's.
 */
import type { Binary } from '../../base/coding.ts'

type Rows = ReadonlyMap<Binary, unknown>

export class WriteOrder {
  readonly #running = new Map<Rows, Promise<unknown>>()

  run(rows: Rows, write: () => Promise<void>): Promise<void> {
    const earlier = [...this.#running].flatMap(([other, ended]) => (shareKey(rows, other) ? [ended] : []))
    const done = earlier.length === 0 ? write() : Promise.all(earlier).then(write)
    const forget = () => this.#running.delete(rows)
    this.#running.set(rows, done.then(forget, forget))
    return done
  }

  /** Resolves when all writes so far have ended. */
  async idle(): Promise<void> {
    await Promise.all(this.#running.values())
  }
}

function shareKey(one: Rows, other: Rows): boolean {
  if (one.size > other.size) return shareKey(other, one)
  for (const key of one.keys()) if (other.has(key)) return true
  return false
}
