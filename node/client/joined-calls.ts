/** Joins the calls of one turn of the event loop that have the same options, so that their events share groups. */
import type { JsonObject } from '../../src/json.ts'
import type { Spool } from '../spool/spool.ts'
import type { EventResult } from './content.ts'
import type { Recorder, RecorderCall } from './recorder.ts'
import type { Spooled } from './spooler.ts'

type Recorded = Pick<Spooled, 'leftBehind'> & { readonly results: readonly EventResult[] }

interface Waiting {
  readonly events: readonly JsonObject[]
  readonly call: RecorderCall
  readonly resolve: (recorded: Recorded) => void
  readonly reject: (error: unknown) => void
}

export class JoinedCalls {
  readonly #recorder: Recorder
  readonly #spool: Spool | undefined
  /** By options. */
  readonly #waiting = new Map<string, Waiting[]>()

  constructor(recorder: Recorder, spool: Spool | undefined) {
    this.#recorder = recorder
    this.#spool = spool
  }

  /** Like `Recorder.record`. The targets of all calls may differ only in their signals. */
  record(events: readonly JsonObject[], call: RecorderCall): Promise<Recorded> {
    // A pending group is dropped whole if another entry gets one of its events, and only a spool would send the others again.
    if (call.wait === 'pending' && !this.#spool) return this.#recorder.record(events, undefined, call)
    const { target: _, ...options } = call
    const key = JSON.stringify(options)
    return new Promise((resolve, reject) => {
      const waiting = { events, call: { startMs: performance.now(), ...call }, resolve, reject }
      if (this.#waiting.get(key)?.push(waiting)) return
      const calls = [waiting]
      this.#waiting.set(key, calls)
      setImmediate(() => {
        this.#waiting.delete(key)
        void this.#recordAll(calls)
      })
    })
  }

  async #recordAll(calls: readonly Waiting[]): Promise<void> {
    // An event that cannot be encrypted, for example, must fail only its own call.
    if (calls.length > 1 && (await this.#recordTogether(calls).catch(() => false))) return
    for (const { events, call, resolve, reject } of calls)
      this.#recorder.record(events, this.#spool, call).then(resolve, reject)
  }

  /** False if the ledger has no groups: the events of different calls must not share a batch. */
  async #recordTogether(calls: readonly Waiting[]): Promise<boolean> {
    const open = new Set(calls)
    const ending = new AbortController()
    const signals = new Set(calls.map(({ call }) => call.target.signal))
    const onAbort = (): void => {
      for (const each of open) {
        const { signal } = each.call.target
        if (signal?.aborted && open.delete(each)) each.reject(signal.reason)
      }
      if (open.size === 0) ending.abort()
    }
    for (const signal of signals) signal?.addEventListener('abort', onAbort)
    onAbort()
    try {
      const first = calls[0]!.call
      const call = { ...first, target: { ...first.target, signal: ending.signal } }
      if (!(await this.#recorder.hasGroups(call, this.#spool))) return false
      const joined = [...open]
      const all = joined.flatMap(({ events }) => events)
      const { results, leftBehind } = await this.#recorder.record(all, this.#spool, call)
      for (const { events, resolve } of joined)
        resolve({ results: results.splice(0, events.length), leftBehind })
      return true
    } finally {
      for (const signal of signals) signal?.removeEventListener('abort', onAbort)
    }
  }
}
