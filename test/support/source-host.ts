/** What a source needs of a node: the real output and cursors, over a ledger in memory that validates events. */
import { pino } from 'pino'
import { Cursors } from '../../node/kernel/cursors.ts'
import type { EventVerdict, Principal } from '../../node/kernel/service.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { type LedgerOutput, type LedgerSource, ledgerOutput } from '../../node/plugin/ledger-sources.ts'
import type { Pass } from '../../node/plugin/source.ts'
import { toBase64, utf8 } from '../../src/bytes.ts'
import { errorMessage, RefusedError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { readEvent, repeats } from '../../src/ledger/event.ts'
import { checkedRaw } from './checked-raw.ts'
import { ManualClock } from './manual-clock.ts'
import { memoryKv } from './memory-kv.ts'

const ANYBODY: Principal = { name: 'test', sources: ['*'], types: ['*'] }
const nameOf = ({ source, id }: JsonObject) => `${source} ${id}`

export class SourceHost {
  readonly clock = new ManualClock()
  readonly cursors = new Cursors(memoryKv())
  readonly alerts: JsonObject[] = []
  readonly #ledger = new Map<string, JsonObject>()

  readonly kernel = {
    name: 'alpha',
    ledger: 'test',
    clock: this.clock,
    logger: pino({ level: process.env.QAT_TEST_LOG ?? 'silent' }),
    meters: createMeters({}),
    sealRaw: checkedRaw,
    sealRules: () => [],
    sealEvents: async (events: readonly JsonObject[]) => events.map((event) => ({ event, isSealed: false })),
    outbox: { record: async (event: JsonObject) => void this.alerts.push(event), size: 0 },
    intake: {
      checkEvents: async (events: readonly JsonObject[]) => events.map((event) => this.#verdictOn(event)),
      submitEvents: async (events: readonly JsonObject[]) => events.map((event) => this.submit(event)),
    },
    reader: {
      entry: async ({ id }: { id: string }) => {
        const payload = toBase64(utf8(JSON.stringify(this.#ledger.get(id))))
        return { id, status: 'final', entry: { payload } }
      },
    },
  }

  events(): JsonObject[] {
    return [...this.#ledger.values()]
  }

  submit(event: JsonObject) {
    const verdict = this.#verdictOn(event)
    if (verdict && 'error' in verdict) return verdict
    this.#ledger.set(nameOf(event), event)
    return { id: nameOf(event), status: 'final' }
  }

  /** Runs `work` as one pass. Returns the messages of the parts that have failed. */
  async inPass(work: (pass: Pass<LedgerOutput>) => Promise<unknown>): Promise<string[]> {
    const failures: string[] = []
    const { clock, logger } = this.kernel
    const watch = { signal: new AbortController().signal, progress: () => {} }
    const out = ledgerOutput(this.kernel, ANYBODY, this.cursors)(watch)
    const fail = (_part: string, error: unknown) => void failures.push(errorMessage(error))
    await work({ ...watch, out, clock, logger, fail, recover: () => {} })
    return failures
  }

  /** Returns the pause after the pass. */
  async readOnce(source: LedgerSource): Promise<number> {
    let pauseMs = 0
    await this.inPass(async (pass) => {
      pauseMs = await source.read(pass)
    })
    return pauseMs
  }

  #verdictOn(event: JsonObject): EventVerdict {
    try {
      readEvent({ time: '2026-03-01T00:00:00Z', ...event })
    } catch (error) {
      return { error }
    }
    const recorded = this.#ledger.get(nameOf(event))
    if (!recorded) return undefined
    if (repeats(event, recorded)) return { duplicate: true }
    return { error: new RefusedError('event-conflict', 'Another content.', { id: nameOf(event) }) }
  }
}
