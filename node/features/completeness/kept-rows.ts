/** Whether the retention policy in force keeps the rows of epochs whose entries are pruned. */
import { isObject } from '../../../src/json.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { RETENTION_TYPES } from '../../../src/ledger/retention-decision.ts'
import { eventsIn } from '../../api/own-event.ts'
import { Projection } from '../../kernel/projection.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'
import type { Ports } from './ports.ts'

export class KeptRows {
  readonly #projection: Projection
  /** Of the decisions, that with the latest time counts. */
  #latest = { timeMs: Number.NEGATIVE_INFINITY, keepsRows: false }

  constructor(ports: Pick<Ports, 'reader'>) {
    this.#projection = new Projection(ports, {
      filter: { type: `${RETENTION_TYPES}*` },
      until: 'final',
      apply: (view) => {
        if (view.entry.payloadType !== PAYLOAD_TYPES.decision) return
        const { time, data } = eventsIn(view)[0]!
        const timeMs = timestampMs(String(time))
        if (timeMs >= this.#latest.timeMs)
          this.#latest = { timeMs, keepsRows: isObject(data) && data.keepRows === true }
      },
    })
  }

  async isWanted(): Promise<boolean> {
    await this.#projection.update()
    return this.#latest.keepsRows
  }
}
