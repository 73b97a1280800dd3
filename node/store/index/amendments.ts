/**
 * Changes to the index records of blocks that were applied earlier, which pruning and the scrubber make. Index files never
 * change, so such a batch stays in LevelDB and in memory, and overrides the files until they have been rewritten.
 */
import { fromU64 } from '../../../src/bytes.ts'
import { RecentWrites } from '../base/recent-writes.ts'
import { AMENDMENTS, amendmentKey } from '../records/keys.ts'
import type { Kv, KvWrite } from '../records/kv.ts'
import { pack, unpack } from './pages.ts'
import { ALL_KEYS } from './part.ts'
import type { Change, Staged } from './ports.ts'

interface Batch {
  readonly number: number
  readonly page: Buffer
}

export class Amendments {
  readonly #kv: Kv
  #batches: Batch[] = []
  #next = 0
  #rows = new RecentWrites(Number.MAX_SAFE_INTEGER)
  #bytesKept = 0

  constructor(kv: Kv) {
    this.#kv = kv
  }

  get rows(): Pick<RecentWrites, 'find' | 'rows'> {
    return this.#rows
  }

  /** The size of those that have been added since the last `absorb`. */
  get newBytes(): number {
    return this.#rows.bytes - this.#bytesKept
  }

  async load(): Promise<void> {
    const batches: Batch[] = []
    for await (const [key, page] of this.#kv.range(AMENDMENTS)) {
      batches.push({ number: fromU64(key, 1), page: Buffer.from(page) })
    }
    this.#next = Math.max(this.#next, (batches.at(-1)?.number ?? -1) + 1)
    this.#adopt(batches)
  }

  stage(changes: readonly Change[]): Staged {
    const batch = { number: this.#next++, page: pack(changes) }
    const adopt = () => {
      this.#batches.push(batch)
      for (const { key, value } of changes) this.#rows.set(key, value)
    }
    return { records: [writeOf(batch)], adopt }
  }

  /** Gives `apply` all changes so far, sorted by key, and then forgets them, except those that it returns. */
  async absorb(apply: (changes: readonly Change[]) => Promise<readonly Change[]>): Promise<void> {
    const old = [...this.#batches]
    if (old.length === 0) return
    const left = await apply([...this.#rows.rows(ALL_KEYS)])
    const kept = left.length > 0 ? [{ number: old.at(-1)!.number, page: pack(left) }] : []
    const gone = old.slice(0, old.length - kept.length).map(({ number }) => ({ key: amendmentKey(number) }))
    await this.#kv.write([...gone, ...kept.map(writeOf)], true)
    this.#adopt([...kept, ...this.#batches.filter(({ number }) => number > old.at(-1)!.number)])
    this.#bytesKept = this.#rows.bytes
  }

  #adopt(batches: Batch[]): void {
    this.#batches = batches
    this.#bytesKept = 0
    this.#rows = new RecentWrites(Number.MAX_SAFE_INTEGER)
    for (const { page } of batches) for (const { key, value } of unpack(page)) this.#rows.set(key, value)
  }
}

function writeOf({ number, page }: Batch): KvWrite {
  return { key: amendmentKey(number), value: page }
}
