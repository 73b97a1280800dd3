/**
 * Lets the pages that make the same call at about the same time share one result. The key names everything that the result
 * may depend on, including the size of the ledger, so a page never gets a result from before a write that it knows of.
 */
import type { JsonObject } from '../../src/json.ts'
import type { LedgerService } from '../kernel/service.ts'
import { BoundedMap } from '../platform/bounded-map.ts'
import type { Clock } from '../platform/clock.ts'
import type { Scope } from './roles.ts'

export interface SharedResult {
  /** As JSON. */
  readonly text: string
  /** The entries that it shows. Each caller must be reported as a reader of them. */
  readonly shown: readonly string[]
}

/** How long a finished result is kept. An index may catch up, or entries may be pruned, while the ledger keeps its size. */
const KEEP_MS = 1_000
const RESULTS_MAX = 32
/** A longer result is shared only while it is being computed. */
const KEPT_CHARS_MAX = 262_144

export class SharedResults {
  readonly #service: Pick<LedgerService, 'view'>
  readonly #clock: Pick<Clock, 'after'>
  readonly #results = new BoundedMap<string, Promise<SharedResult>>(RESULTS_MAX)

  constructor(service: Pick<LedgerService, 'view'>, clock: Pick<Clock, 'after'>) {
    this.#service = service
    this.#clock = clock
  }

  keyOf(method: string, params: JsonObject, scope: Scope | undefined): string {
    const { size, finalSize } = this.#service.view().status
    return JSON.stringify([method, params, scope, size, finalSize])
  }

  find(key: string): Promise<SharedResult> | undefined {
    return this.#results.get(key)
  }

  share(key: string, result: Promise<SharedResult>): Promise<SharedResult> {
    const forget = () => {
      if (this.#results.get(key) === result) this.#results.delete(key)
    }
    this.#results.set(key, result)
    result.then(({ text }) => (text.length > KEPT_CHARS_MAX ? forget() : this.#forgetLater(key)), forget)
    return result
  }

  /** The timer does not refer to the result, so that only those in the map take memory. */
  #forgetLater(key: string): void {
    this.#clock.after(KEEP_MS, () => this.#results.delete(key))
  }
}
