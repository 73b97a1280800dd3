/**
 * Reads rows, records them, and deletes them once their events are final. The table is the only state, so there is no cursor that
 * could pass a row whose transaction commits late. After a crash a row is read again, and the ledger takes it for a duplicate.
 */
import { COLLECTORS } from '../../api/reporter.ts'
import { pause } from '../../platform/backoff.ts'
import { counted, withoutCredentials } from '../../platform/text.ts'
import type { LedgerOutput, LedgerSource } from '../../plugin/ledger-sources.ts'
import type { Pass } from '../../plugin/source.ts'
import type { OutboxConfig } from './config.ts'
import { OutboxError } from './errors.ts'
import { OutboxTable, type Row, type RowName } from './outbox-table.ts'
import { type RowEvent, RowEvents } from './row-events.ts'

const BATCH_ROWS = 1_024
const EVERY_MS = 500
const RETRY_MS = { min: 500, max: 10_000 }
/** Each read names the rows to skip. */
const SKIPPED_MAX = 10_000

/** A row that stays in the table, because the ledger does not have all of it. */
interface Skipped extends RowName {
  readonly fault: string
}

interface Batch {
  readonly rows: readonly Row[]
  readonly recorded: Promise<readonly RowEvent[]>
}

const NO_BATCH: Batch = { rows: [], recorded: Promise.resolve([]) }
const versionsOf = (rows: readonly RowName[]): string[] => rows.map(({ version }) => version)

export class OutboxSource implements LedgerSource {
  readonly name: string
  readonly failure = 'an outbox table cannot be read, wholly or in part'
  readonly retryMs = RETRY_MS
  readonly principal: LedgerSource['principal']
  readonly #config: OutboxConfig
  #skipped: Skipped[] = []

  constructor(config: OutboxConfig) {
    this.name = `${withoutCredentials(config.from)} ${config.table}`
    this.principal = { name: COLLECTORS.outbox, sources: [config.source], types: ['*'] }
    this.#config = config
  }

  /** Lasts as long as the connection, or until the table's columns change. */
  async read(pass: Pass<LedgerOutput>): Promise<number> {
    const table = await OutboxTable.open(this.#config, pass.signal)
    // One batch is read and encrypted while the ledger orders the one before.
    let [previous, next] = [NO_BATCH, NO_BATCH]
    let deleted = new Set<string>()
    try {
      const events = new RowEvents(this.#config, table.facts)
      while (!pass.signal.aborted) {
        const except = versionsOf([...this.#skipped, ...previous.rows])
        const rows = this.#skipped.length < SKIPPED_MAX ? await table.read(BATCH_ROWS, except) : []
        if (rows === 'altered') break
        if (rows.some(({ version }) => deleted.has(version))) throw notDeleted()
        next = { rows, recorded: record(rows, events, pass.out) }
        // It is awaited in the next round.
        next.recorded.catch(() => {})
        deleted = await this.#finish(await previous.recorded, table)
        previous = next
        if (rows.length === 0 && deleted.size > 0) continue
        if (rows.length === 0 || deleted.size > 0) await this.#report(table, pass)
        if (rows.length === 0) await pause(pass.clock, EVERY_MS, pass.signal)
      }
      await this.#finish(await previous.recorded, table)
      return 0
    } finally {
      await Promise.allSettled([previous.recorded, next.recorded, table.close()])
    }
  }

  /** Returns the versions of the rows that it has deleted. */
  async #finish(recorded: readonly RowEvent[], table: OutboxTable): Promise<Set<string>> {
    const whole: Row[] = []
    for (const { row, fault } of recorded) {
      if (fault === undefined) whole.push(row)
      else this.#skipped.push({ ctid: row.ctid, version: row.version, fault })
    }
    await table.delete(whole)
    return new Set(versionsOf(whole))
  }

  async #report(table: OutboxTable, pass: Pass): Promise<void> {
    const remaining = await table.remaining(this.#skipped)
    this.#skipped = this.#skipped.filter(({ version }) => remaining.has(version))
    const { length, 0: first } = this.#skipped
    if (!first) return pass.recover()
    const effect = length < SKIPPED_MAX ? '' : ', and no further rows are read'
    const message =
      `The table keeps ${counted(length, 'row')} that the ledger does not have in full${effect}. The first has ` +
      `ctid = '${first.ctid}': ${first.fault} Correct or delete the row, or correct the mapping and restart the node.`
    pass.fail(this.name, new OutboxError('outbox-rows', message))
  }
}

/** Resolves once each row has a final event. */
async function record(rows: readonly Row[], events: RowEvents, out: LedgerOutput): Promise<RowEvent[]> {
  const lost = new Map<Row, string>()
  const made = rows.map((row): RowEvent => ({ ...events.of(row), onLoss: (code) => lost.set(row, code) }))
  await out.record(made, 'final')
  const substitutes = Array.from(lost, ([row, code]) =>
    events.unreadable(row, `The ledger does not accept its event (${code}).`),
  )
  if (lost.size > 0) await out.record(substitutes, 'final')
  return [...made.filter(({ row }) => !lost.has(row)), ...substitutes]
}

function notDeleted(): OutboxError {
  const message =
    'Rows are still in the table after the node has deleted them. Remove the trigger or rule that keeps them.'
  return new OutboxError('outbox-table', message)
}
