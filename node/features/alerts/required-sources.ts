/** When each required source last reported. It is looked up in the index, so a node keeps no file and does no work for each event. */
import { formatInstant } from '../../../src/json.ts'
import { durationText, spellTime } from '../../../src/notes/time.ts'
import { claimsOf } from '../../api/entry-filter.ts'
import type { EntryQuery } from '../../api/queries.ts'
import {
  isFrom,
  type Obligation,
  obligationsOf,
  type RequiredSource,
  type SourceList,
  silencesOf,
} from '../../history/model/silences.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { queryAll } from '../../kernel/projection.ts'
import { nextTurn } from '../../platform/clock.ts'
import type { Alerts } from './alerts.ts'
import type { Reading } from './judge.ts'

/** Between the lookups of a source that is within its limit. */
const REFRESH_MS = 60_000

interface Lookup {
  readonly atMs: number
  /** Of the log at that time. */
  readonly size: number
  /** Undefined if the source has not reported since it was declared. */
  readonly lastMs: number | undefined
}

interface Watched {
  readonly declared: RequiredSource
  readonly obligation: Obligation
  lookup?: Lookup
}

type SourceState = RequiredSource & {
  readonly since: string
  readonly lastEvent?: string
  readonly silent?: boolean
}

export class RequiredSources {
  readonly #kernel: Pick<Kernel, 'clock' | 'reader'>
  readonly #alerts: Pick<Alerts, 'sourceLists'>
  #lists: readonly SourceList[] = []
  #watched: readonly Watched[] = []

  constructor(kernel: Pick<Kernel, 'clock' | 'reader'>, alerts: Pick<Alerts, 'sourceLists'>) {
    this.#kernel = kernel
    this.#alerts = alerts
  }

  list(): SourceState[] {
    return this.#current().map(({ declared, obligation, lookup }) => ({
      ...declared,
      since: formatInstant(obligation.fromMs),
      ...(lookup?.lastMs !== undefined && { lastEvent: formatInstant(lookup.lastMs) }),
      ...(lookup && { silent: isOverdue(obligation, lookup.lastMs, lookup.atMs) }),
    }))
  }

  readings(): Reading[] {
    return this.#current().flatMap(({ obligation, lookup }) =>
      lookup ? [overdueReading(obligation, lookup.lastMs, lookup.atMs)] : [],
    )
  }

  /** Whether it lacks a reading only because it was not looked up yet. */
  isUnknown(name: string): boolean {
    return this.#current().some(({ obligation, lookup }) => obligation.name === name && !lookup)
  }

  /** Rejects with the first failure, after it has tried all sources: one search may need an archive that is down. */
  async update(signal: AbortSignal): Promise<void> {
    const failures: unknown[] = []
    for (const watched of this.#current())
      await this.#lookUp(watched, signal).catch((error: unknown) => failures.push(error))
    if (failures.length > 0) throw failures[0]
  }

  #current(): readonly Watched[] {
    const lists = this.#alerts.sourceLists
    if (lists !== this.#lists) {
      this.#lists = lists
      this.#watched = obligationsOf(lists)
        .filter(({ toMs }) => toMs === Infinity)
        .map((obligation, i) => ({ obligation, declared: lists.at(-1)!.sources[i]! }))
    }
    return this.#watched
  }

  async #lookUp(watched: Watched, signal: AbortSignal): Promise<void> {
    const { obligation, lookup } = watched
    const atMs = this.#kernel.clock.now()
    let lastMs = lookup?.lastMs
    const isFresh = lookup !== undefined && Math.abs(atMs - lookup.atMs) < REFRESH_MS
    if (isFresh && lastMs !== undefined && !isOverdue(obligation, lastMs, atMs)) return
    const { size } = this.#kernel.reader.view().status
    const find = (range: Omit<EntryQuery, 'limit'>) => this.#firstMs(obligation, range, signal)
    let from: number | undefined = obligation.fromMs
    // Only new leaves are searched, so a long silence is not searched again in each round.
    if (lookup) from = size > lookup.size ? await find({ order: 'asc', after: lookup.size - 1 }) : undefined
    if (from !== undefined) lastMs = await find({ order: 'desc', from })
    watched.lookup = { atMs, size, lastMs }
  }

  async #firstMs(
    obligation: Obligation,
    range: Omit<EntryQuery, 'limit'>,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const { source, type } = obligation
    const afterPage = async (): Promise<void> => {
      await nextTurn(this.#kernel.clock)
      signal.throwIfAborted()
    }
    await afterPage()
    const query = { ...range, source, ...(type !== undefined && { type }) }
    for await (const { entry, recorded } of queryAll(this.#kernel.reader, query, { limit: 1, afterPage })) {
      if (claimsOf(entry).some((claim) => isFrom(obligation, claim))) return Date.parse(recorded!)
    }
    return undefined
  }
}

function isOverdue(obligation: Obligation, lastMs: number | undefined, nowMs: number): boolean {
  const times = lastMs === undefined ? [] : [Math.min(lastMs, nowMs)]
  return silencesOf(obligation, times, { fromMs: nowMs, toMs: nowMs + 1 }).length > 0
}

export function overdueReading(
  { name, fromMs, limits }: Obligation,
  lastMs: number | undefined,
  nowMs: number,
): Reading {
  const { maxMs } = limits.at(-1)!
  const sinceMs = lastMs ?? fromMs
  const since = `${lastMs === undefined ? 'it was declared at ' : ''}${spellTime(Math.floor(sinceMs / 1_000))}`
  const text = `${name} must report every ${durationText(maxMs / 1_000)}, and has been silent since ${since}.`
  return { rule: 'source-overdue', subject: name, value: (nowMs - sinceMs) / maxMs, sinceMs, text }
}
