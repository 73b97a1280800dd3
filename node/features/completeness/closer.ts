/** Ends the open epoch on request, so that a proof can cover a period that ends now. */
import { formatInstant, instant, object } from '../../../src/json.ts'
import { EPOCH_REQUEST_TYPE } from '../../../src/ledger/epoch.ts'
import type { EpochRecord } from '../../../src/ledger/epoch-record.ts'
import { ServiceError } from '../../kernel/service.ts'
import type { Wakeup } from '../../platform/wakeup.ts'
import { extraMs } from './allowance.ts'
import type { Builder } from './builder.ts'
import type { Ports } from './ports.ts'

const LOOK_MS = 1_000
/** A request that has left the outbox and is not seen within this time counts as lost. */
const LOST_MS = 10_000
/** An observer's source waits no longer, so that its response comes before the observer's timeout. */
const SOURCE_MS = 20_000

export interface Closed {
  readonly active: boolean
  readonly closed: boolean
  readonly reach?: string
  readonly waitMs?: number
  readonly until?: string
}

type Covers = (record: EpochRecord) => boolean

export class Closer {
  readonly #ports: Ports
  readonly #builder: Builder
  readonly #wakeup: Wakeup
  /** The last request of this node: how many the builder had seen before it, and when it was made by `Clock.elapsed`. */
  #requested: { readonly seen: number; readonly atMs: number } | undefined

  constructor(ports: Ports, builder: Builder, wakeup: Wakeup) {
    this.#ports = ports
    this.#builder = builder
    this.#wakeup = wakeup
  }

  /** Waits until final epochs cover the time before `until`, or without it all that this node has applied. */
  async close(until: number | undefined, timeoutMs: number): Promise<Closed> {
    const { reader, sources } = this.#ports
    const { height } = reader.view().status
    const found = await this.#close(until, timeoutMs)
    if (until !== undefined || !found.active || found.closed || found.waitMs !== undefined) return found
    // An observer may lack blocks that its source has.
    if (sources.length > 0) return found
    // The next call would otherwise also want this call's request covered, and so end one epoch after another.
    const { time } = await reader.block(height, () => {})
    return { ...found, until: formatInstant(instant(time, 'The time of a block') + 1) }
  }

  async #close(until: number | undefined, timeoutMs: number): Promise<Closed> {
    const { epochs, reader, clock, sources } = this.#ports
    if (!epochs.leaves.isActive) return { active: false, closed: false }
    const { size, finalSize } = reader.view().status
    const covers: Covers = ({ after, end }) => (until === undefined ? end >= size : after >= until)
    const endMs = clock.elapsed() + timeoutMs
    if (sources.length > 0) {
      const known = await this.#wait(covers, 0)
      return known.closed && until !== undefined ? known : this.#closeAtSource(until, endMs)
    }
    const suffices: Covers = (record) =>
      covers(record) || (until === undefined && this.#isEnough(record, size))
    return this.#wait(suffices, endMs, async () => {
      const { open, computed, entries } = this.#builder
      // Among the blocks that the builder has yet to read, there may be the end of the epoch.
      if (!open || open.end < finalSize || [...computed.values()].some(covers)) return undefined
      const allowedFrom = open.endsOnRequestFrom + extraMs(open.start.earlierToday, entries)
      const waitMs = Math.ceil(Math.max(allowedFrom, until ?? 0) - this.#sealTime())
      if (waitMs > 0) return waitMs
      await this.#request()
      return undefined
    })
  }

  /**
   * Whether nothing but the ending of epochs was recorded between `record` and `size`, while the day's allowance is used up.
   * The caller then gets a proof of all entries at once, for a period that ends earlier.
   */
  #isEnough({ end }: EpochRecord, size: number): boolean {
    const { open, entries } = this.#builder
    if (open?.start.first !== end || open.end < size || entries > 0) return false
    const extra = extraMs(open.start.earlierToday, entries)
    return extra > 0 && this.#sealTime() < open.endsOnRequestFrom + extra
  }

  /** @param advance is called until the wait ends, and returns how long it is held up */
  async #wait(covers: Covers, endMs: number, advance?: () => Promise<number | undefined>): Promise<Closed> {
    const { epochs, clock } = this.#ports
    for (;;) {
      const { version } = this.#wakeup
      const newest = (await epochs.leaves.newest())?.record
      const reach = newest && { reach: formatInstant(newest.after) }
      if (newest && covers(newest)) return { active: true, closed: true, ...reach }
      const waitMs = await advance?.()
      const leftMs = endMs - clock.elapsed()
      if (leftMs <= 0 || this.#wakeup.isClosed) {
        return { active: true, closed: false, ...reach, ...(waitMs !== undefined && { waitMs }) }
      }
      await this.#wakeup.wait({ since: version, ms: Math.min(leftMs, waitMs ?? LOOK_MS) })
    }
  }

  /** The next block has at least this time. */
  #sealTime(): number {
    const { nodes, leader } = this.#ports.reader.view().cluster
    const offsetMs = nodes.find(({ name }) => name === leader)?.clockMs ?? 0
    return this.#ports.clock.now() + Math.min(0, offsetMs)
  }

  /** All waiting calls share one request. */
  async #request(): Promise<void> {
    const { name, ledger, clock, outbox } = this.#ports
    const [last, seen] = [this.#requested, this.#builder.requests]
    if (last?.seen === seen && (outbox.size > 0 || clock.elapsed() < last.atMs + LOST_MS)) return
    this.#requested = { seen, atMs: clock.elapsed() }
    const time = formatInstant(clock.now())
    await outbox.record({
      specversion: '1.0',
      id: `epoch/${this.#builder.open?.end}/${time}`,
      source: `/${name}`,
      type: EPOCH_REQUEST_TYPE,
      subject: name,
      time,
      datacontenttype: 'application/json',
      ledger,
      data: {},
    })
  }

  /** An observer need not be a submitter, so it asks a node that it follows, and waits for the leaf to arrive. */
  async #closeAtSource(until: number | undefined, endMs: number): Promise<Closed> {
    const { sources, clock } = this.#ports
    let cause: unknown
    for (const source of sources) {
      const timeoutMs = Math.ceil(Math.min(SOURCE_MS, Math.max(0, endMs - clock.elapsed())))
      try {
        const params = { timeoutMs, ...(until !== undefined && { until: formatInstant(until) }) }
        const { closed, reach, waitMs } = object(await source('epoch.close', params), 'The response')
        if (closed !== true) {
          return {
            ...(await this.#wait(() => false, 0)),
            ...(Number.isSafeInteger(waitMs) && { waitMs: Number(waitMs) }),
          }
        }
        const reachMs = until ?? instant(reach, '"reach"')
        return await this.#wait(({ after }) => after >= reachMs, endMs)
      } catch (error) {
        cause = error
      }
    }
    const message = 'No node that this observer follows has closed the epoch. Try again, or ask a validator.'
    throw new ServiceError('unavailable', message, {}, { cause })
  }
}
