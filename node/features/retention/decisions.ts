/** Reads the decisions about retention from the ledger, each once. */

import { fromBase64 } from '../../../src/bytes.ts'
import { decodeEvents } from '../../../src/ledger/entry-events.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import type { FinalDecision } from '../../api/decisions.ts'
import { Projection } from '../../kernel/projection.ts'
import type { Reader } from '../../kernel/service.ts'
import { DECISIONS, type Retention, retentionOf } from './rules.ts'

export class Decisions {
  readonly #projection: Projection
  readonly #decided: FinalDecision[] = []
  #retention: Retention = retentionOf([])
  /** The number of decisions that `#retention` follows from. */
  #applied = 0

  constructor(ports: { readonly reader: Pick<Reader, 'query' | 'view'> }) {
    this.#projection = new Projection(ports, {
      filter: { type: `${DECISIONS}*` },
      until: 'final',
      apply: ({ entry, index }) => {
        // Submitters may use the type as well. Only admins can sign a decision.
        if (entry.payloadType !== PAYLOAD_TYPES.decision) return
        for (const event of decodeEvents(fromBase64(String(entry.payload))))
          this.#decided.push({ index: index!, event })
      },
    })
  }

  /**
   * The rules and holds in force: the same object as before if there is no new decision. Throws FormatError if one cannot
   * be read, and each time from then on: it may be a hold.
   */
  async read(): Promise<Retention> {
    await this.#projection.update()
    if (this.#decided.length > this.#applied) {
      this.#retention = retentionOf(this.#decided)
      this.#applied = this.#decided.length
    }
    return this.#retention
  }
}
