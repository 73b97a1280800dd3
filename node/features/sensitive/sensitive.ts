/**
 * Marks entries as sensitive, and records who gets a marked entry from this node, or reads there at all. The answer waits
 * until the record is on the disk.
 */

import type { JsonObject } from '../../../src/json.ts'
import { ownEvent } from '../../api/own-event.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Projection, queryAll } from '../../kernel/projection.ts'
import { type OnRead, ServiceError } from '../../kernel/service.ts'
import type { OnShow } from '../../rpc/content.ts'
import type { OnReader } from '../../rpc/readers.ts'
import type { Visitor } from '../../rpc/roles.ts'
import { HourlyRecords } from './hourly-records.ts'
import { type Look, lookOf, type Mark, Marks } from './marks.ts'
import {
  markedEvent,
  markSource,
  readEvent,
  readerEvent,
  readSource,
  unmarkedEvent,
} from './sensitive-event.ts'

/** A mark of another node counts here within this time after this node has applied it. */
const FRESH_MS = 1_000
/** A mark is in the ledger within this time, unless the ledger stands still. */
const RECORDED_MS = 10_000
const LOOKS_MAX = 100

export class Sensitive {
  readonly #kernel: Kernel
  readonly #marks = new Marks()
  readonly #projection: Projection
  /** When the marks were last read. */
  #readMs = Number.NEGATIVE_INFINITY
  readonly #hourly: HourlyRecords
  /** The leaves of marked entries, by id. */
  readonly #indexes = new Map<string, number>()

  constructor(kernel: Kernel) {
    this.#kernel = kernel
    this.#hourly = new HourlyRecords(kernel)
    const filter = { source: markSource(kernel.ledger) }
    this.#projection = new Projection(kernel, {
      filter,
      until: 'ordered',
      apply: (view) => this.#marks.add(view),
    })
  }

  async markOf(id: string): Promise<Mark | undefined> {
    await this.#refresh()
    return this.#marks.byEntry.get(id)
  }

  /** The leaves of the marked entries that this node has. */
  async indexes(): Promise<ReadonlySet<number>> {
    await this.#refresh()
    const indexes = new Set<number>()
    for (const id of [...this.#marks.byEntry.keys()]) {
      const index = this.#indexes.get(id) ?? (await this.#indexOf(id))
      if (index !== undefined) indexes.add(index)
    }
    return indexes
  }

  async #indexOf(id: string): Promise<number | undefined> {
    const view = await this.#kernel.reader.entry({ id }).catch((error: unknown) => {
      if (error instanceof ServiceError && ['not-found', 'pruned'].includes(error.code)) return undefined
      throw error
    })
    if (view?.index !== undefined) this.#indexes.set(id, view.index)
    return view?.index
  }

  /** An entry that is marked keeps its mark. */
  async mark(id: string, by: string, reason: string): Promise<void> {
    if (!(await this.markOf(id))) await this.#record(markedEvent(id, by, reason, this.#place))
  }

  async unmark(id: string, by: string): Promise<void> {
    if (await this.markOf(id)) await this.#record(unmarkedEvent(id, by, this.#place))
  }

  /** Who got the entry while it was marked, the newest first. */
  async looks(id: string, onRead: OnRead): Promise<Look[]> {
    const { reader, ledger } = this.#kernel
    const found = { source: readSource(ledger), subject: id, order: 'desc' } as const
    const looks: Look[] = []
    for await (const view of queryAll(reader, found, { onRead })) {
      const look = lookOf(view)
      if (look && looks.push(look) === LOOKS_MAX) break
    }
    return looks
  }

  readonly onShow: OnShow = async (visitor, ids) => {
    await this.#refresh()
    const { byEntry } = this.#marks
    if (byEntry.size === 0) return
    const marked = [...new Set(ids())].filter((id) => byEntry.has(id))
    await Promise.all(marked.map((id) => this.#note(id, byEntry.get(id)!, visitor)))
  }

  #note(id: string, mark: Mark, { account, isPage }: Visitor): Promise<void> | undefined {
    const key = JSON.stringify([mark.entry, account?.name])
    return this.#hourly.note(key, () => readEvent(id, account?.name, isPage ? 'page' : 'api', this.#place))
  }

  /** A token, a person and a CI job of the same name are three readers. */
  readonly onReader: OnReader = (visitor) => {
    const { name, isPerson, isJob } = visitor.account ?? {}
    const key = JSON.stringify([name, isPerson, isJob])
    return this.#hourly.note(key, () => readerEvent(visitor, this.#kernel.name, this.#place))
  }

  get #place() {
    return { ledger: this.#kernel.ledger, nowMs: this.#kernel.clock.now() }
  }

  async #refresh(): Promise<void> {
    const nowMs = this.#kernel.clock.elapsed()
    if (nowMs - this.#readMs <= FRESH_MS) return
    await this.#projection.update()
    this.#readMs = nowMs
  }

  /** Rejects with ServiceError unavailable if the ledger does not record the event in time. */
  async #record(event: JsonObject): Promise<void> {
    const { follow, outbox } = this.#kernel
    const filter = { source: String(event.source), subject: String(event.subject) }
    const log = follow({ kinds: ['entry'], filter, signal: AbortSignal.timeout(RECORDED_MS) })
    await outbox.record(event)
    for await (const item of log) {
      if (item.kind !== 'entry' || ownEvent(item.entry)?.event.id !== event.id) continue
      return this.#projection.update()
    }
    const message =
      'The ledger has not recorded it yet. This node keeps it, and records it as soon as it can.'
    throw new ServiceError('unavailable', message)
  }
}
