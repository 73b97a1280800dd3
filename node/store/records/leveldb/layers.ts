/** Finds the present version of records in the layers of a store: recent writes, and the levels of tables. */
import { type Binary, firstWhere, newer, type Page, pageOf, type Row, type Span } from '../../base/coding.ts'
import type { RecentWrites } from '../../base/recent-writes.ts'
import type { OnCorrupt, Table } from './table.ts'
import { filterHash } from './table-block.ts'

export class Layers {
  readonly #recent: readonly RecentWrites[]
  /** Each run has sorted tables that do not overlap. The newest run is first. */
  readonly #runs: readonly (readonly Table[])[]
  readonly #knowsLevels: boolean

  /**
   * @param recent the newest first
   * @param knowsLevels false if the manifest is lost, so that any table may have the newest version of a record
   */
  constructor(recent: readonly RecentWrites[], tables: readonly Table[], knowsLevels = true) {
    this.#recent = recent
    this.#knowsLevels = knowsLevels
    const levels: Table[][] = []
    for (const table of tables) {
      levels[table.info.level] ??= []
      levels[table.info.level]!.push(table)
    }
    const [overlapping = [], ...deeper] = levels
    this.#runs = [
      ...overlapping.sort((a, b) => b.info.number - a.info.number).map((table) => [table]),
      ...deeper.filter(Boolean).map((level) => level.sort(byKeys)),
    ]
  }

  /** Throws CorruptFile if a part that may have the newest version is corrupt. */
  get(key: Binary): Binary | undefined {
    let newest: Row | undefined
    for (const writes of this.#recent) newest ??= writes.find(key)
    const hash = filterHash(key)
    for (const run of this.#runs) {
      if (newest && this.#knowsLevels) break
      const table = run[firstWhere(run.length, (i) => run[i]!.info.largest >= key)]
      newest = newer(newest, table && table.info.smallest <= key ? table.find(key, hash) : undefined)
    }
    return newest?.value
  }

  /** The first records of a span, `limit` at most. */
  page(span: Span, limit: number, onCorrupt: OnCorrupt): Page {
    const sources = [
      ...this.#recent.map((writes) => writes.rows(span)),
      ...this.#runs.map((run) => rowsOfRun(run, span, onCorrupt)),
    ]
    return pageOf(sources, span, limit)
  }
}

function* rowsOfRun(run: readonly Table[], span: Span, onCorrupt: OnCorrupt): Generator<Row> {
  const start = firstWhere(run.length, (i) => run[i]!.info.largest >= span.from)
  const end = firstWhere(run.length, (i) => run[i]!.info.smallest >= span.to)
  for (let done = 0; done < end - start; done++) {
    yield* run[span.reverse ? end - 1 - done : start + done]!.rows(span, onCorrupt)
  }
}

/** Two tables of a level can have versions of the same key at their boundary. The earlier file has the newer ones. */
function byKeys({ info: a }: Table, { info: b }: Table): number {
  if (a.smallest !== b.smallest) return a.smallest < b.smallest ? -1 : 1
  if (a.largest !== b.largest) return a.largest < b.largest ? -1 : 1
  return a.number - b.number
}
