/** Has the newest certificate stamped at intervals, and records the tokens. Each stamp thus covers all earlier ones. */
import { randomUUID } from 'node:crypto'
import { toBase64, toHex } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { formatInstant, isObject, type JsonObject } from '../../../src/json.ts'
import { STAMP_EVENTS, type Stamp } from '../../../src/light/anchors.ts'
import { imprintOf } from '../../../src/light/standing.ts'
import { ownEvent } from '../../api/own-event.ts'
import type { CheckpointView } from '../../api/results.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Backoff, pause } from '../../platform/backoff.ts'

export interface Authority {
  readonly name: string
  /** Returns a verified token for this SHA-256 hash, or throws. */
  readonly stamp: (
    imprint: Uint8Array,
    nowMs: number,
    signal: AbortSignal,
  ) => Promise<Pick<Stamp, 'token' | 'chain'> & { readonly timeMs: number }>
}

interface Schedule {
  readonly authority: Authority
  readonly backoff: Backoff
  /** By the monotonic clock, so that a jump of the time delays no stamp. */
  dueMs: number
  /** When the next stamp was first due. Retries do not move it. */
  owedMs: number
}

/** Public authorities block clients that ask too often. */
const RETRY_MS = { min: 5_000, max: 3_600_000, random: Math.random }
/** While the ledger is not available. */
const LEDGER_RETRY_MS = 2_000
const BARRIER_MS = 5_000
/** Timers cannot wait for 25 days. */
const PAUSE_MS_MAX = 3_600_000
/** Characters of a certificate in one event. One of fifteen validators does not fit into an entry. */
const PART_LENGTH = 36_000

export class Stamping {
  readonly #kernel: Kernel
  readonly #intervalMs: number
  readonly #schedules: readonly Schedule[]
  readonly #stampedAt
  readonly #failures

  constructor(kernel: Kernel, authorities: readonly Authority[], intervalMs: number) {
    const { meters, clock } = kernel
    this.#kernel = kernel
    this.#intervalMs = intervalMs
    this.#schedules = authorities.map((authority) => ({
      authority,
      backoff: new Backoff(RETRY_MS),
      dueMs: 0,
      owedMs: clock.elapsed(),
    }))
    this.#stampedAt = meters.gauge(
      'tsa_last_success_timestamp_seconds',
      'Time of the newest time stamp by an authority',
      ['authority'],
    )
    this.#failures = meters.counter('tsa_failures_total', 'Requests for a time stamp that failed', [
      'authority',
    ])
    const overdue = meters.gauge(
      'tsa_overdue_seconds',
      'How long the next time stamp by an authority has been due',
      ['authority'],
    )
    meters.onCollect(async () => {
      for (const { authority, owedMs } of this.#schedules)
        overdue.set({ authority: authority.name }, Math.max(0, clock.elapsed() - owedMs) / 1_000)
    })
    for (const { name } of authorities) {
      this.#stampedAt.set({ authority: name }, 0)
      this.#failures.inc({ authority: name }, 0)
    }
  }

  /** Resolves when `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { clock, logger } = this.#kernel
    let isResumed = false
    while (!signal.aborted) {
      let waitMs = LEDGER_RETRY_MS
      try {
        // A node that is catching up would stamp an old certificate, and miss its own last stamps.
        if (this.#due().length > 0) await this.#kernel.reader.barrier(BARRIER_MS)
        if (!isResumed) await this.#resume()
        isResumed = true
        await this.#round(signal)
        waitMs = Math.min(...this.#schedules.map(({ dueMs }) => dueMs - clock.elapsed()), PAUSE_MS_MAX)
      } catch (error) {
        logger.debug({ error: errorMessage(error) }, 'time stamps are waiting for the ledger')
      }
      await pause(clock, Math.max(0, Math.ceil(waitMs)), signal)
    }
  }

  #due(): Schedule[] {
    return this.#schedules.filter(({ dueMs }) => dueMs <= this.#kernel.clock.elapsed())
  }

  /** Continues the intervals of the last run, so that restarts cause no further requests. */
  async #resume(): Promise<void> {
    const { reader, clock, name } = this.#kernel
    const query = { type: STAMP_EVENTS.token, source: `/${name}`, order: 'desc', limit: 32 } as const
    const { entries } = await reader.query(query, () => {})
    const own = entries.flatMap((view) => ownEvent(view) ?? []).map(({ event }) => event)
    for (const schedule of this.#schedules) {
      const authority = schedule.authority.name
      const last = own.find(({ data }) => isObject(data) && data.authority === authority)
      if (!last) continue
      const lastMs = Math.min(Date.parse(String(last.time)), clock.now())
      schedule.dueMs = clock.elapsed() + this.#intervalMs - (clock.now() - lastMs)
      schedule.owedMs = schedule.dueMs
      this.#stampedAt.set({ authority }, lastMs / 1_000)
    }
  }

  async #round(signal: AbortSignal): Promise<void> {
    const due = this.#due()
    if (due.length === 0) return
    const { reader, clock, logger } = this.#kernel
    const checkpoint = await reader.checkpoint()
    const imprint = imprintOf(checkpoint.note)
    const subject = toHex(imprint)
    let recorded: Promise<void> | undefined
    const stampBy = async (schedule: Schedule): Promise<void> => {
      const { name: authority, stamp } = schedule.authority
      try {
        const { token, chain, timeMs } = await stamp(imprint, clock.now(), signal)
        recorded ??= this.#recordCertificate(checkpoint, subject)
        await recorded
        const { size } = checkpoint
        const encoded = { token: toBase64(token), chain: chain.map((der) => toBase64(der)) }
        await this.#record(STAMP_EVENTS.token, subject, {
          authority,
          size,
          time: formatInstant(timeMs),
          ...encoded,
        })
        this.#stampedAt.set({ authority }, clock.now() / 1_000)
        schedule.backoff.reset()
        schedule.dueMs = clock.elapsed() + this.#intervalMs
        schedule.owedMs = schedule.dueMs
      } catch (error) {
        if (signal.aborted) return
        this.#failures.inc({ authority })
        schedule.dueMs = clock.elapsed() + Math.min(schedule.backoff.next(), this.#intervalMs)
        logger.warn(
          { authority, error: errorMessage(error) },
          'the request for a time stamp failed, and will be retried',
        )
      }
    }
    await Promise.all(due.map(stampBy))
  }

  async #recordCertificate({ note }: CheckpointView, subject: string): Promise<void> {
    const characters = [...note]
    const parts = Math.ceil(characters.length / PART_LENGTH)
    for (let part = 1; part <= parts; part++) {
      const text = characters.slice((part - 1) * PART_LENGTH, part * PART_LENGTH).join('')
      await this.#record(STAMP_EVENTS.certificate, subject, { part, parts, text })
    }
  }

  #record(type: string, subject: string, data: JsonObject): Promise<void> {
    const { outbox, clock, name, ledger } = this.#kernel
    const time = formatInstant(clock.now())
    const event = { specversion: '1.0', id: randomUUID(), source: `/${name}`, type, subject, time }
    return outbox.record({ ...event, datacontenttype: 'application/json', ledger, data })
  }
}
