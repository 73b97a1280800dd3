/** Encrypts for this node: the fields that its rules name, and the raw records that it reads. */
import type { JsonObject } from '../../../src/json.ts'
import { withRawRecord } from '../../../src/ledger/raw-record.ts'
import { type SealedEvent, sealEvents } from '../../client/seal-events.ts'
import { type KeyHolders, PersonKeys } from '../../client/seal-keys.ts'
import type { SealRule } from '../../client/seal-rules.ts'
import { sealing } from '../../crypto/sealing.ts'
import type { Kernel, Sealer } from '../../kernel/kernel.ts'
import { ServiceError } from '../../kernel/service.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Decided } from './decided.ts'
import type { Vault } from './vault.ts'

export class NodeSealer implements Sealer {
  rules: readonly SealRule[] = []
  readonly #vault: Pick<Vault, 'keep' | 'salts'>
  readonly #decided: Pick<Decided, 'rules' | 'lastErasureMs'>
  readonly #now: () => number
  readonly #report: (sealed: SealedEvent) => void
  /** Its secret is never on the disk, where a holder also has the salts. */
  readonly #keys = new PersonKeys()

  constructor(
    vault: Pick<Vault, 'keep' | 'salts'>,
    decided: Pick<Decided, 'rules' | 'lastErasureMs'>,
    { clock, logger, meters }: Pick<Kernel, 'clock' | 'logger' | 'meters'>,
  ) {
    this.#vault = vault
    this.#decided = decided
    this.#now = clock.now
    const log = boundedLog(logger, clock.elapsed)
    const unfit = meters.counter(
      'vault_unfit_events_total',
      'Events that a rule for encryption did not fit',
      [],
    )
    this.#report = ({ event: { source, id }, fault }) => {
      if (!fault) return
      unfit.inc()
      log.warn({ source, event: id, error: fault.message }, 'a rule for encryption does not fit an event')
    }
  }

  sealRules(): readonly SealRule[] {
    return this.rules
  }

  async sealEvents(
    events: readonly JsonObject[],
    sources?: readonly string[],
  ): Promise<readonly SealedEvent[]> {
    const sealed = await sealEvents(events, this.rules, this.#keys, () => this.#holders(), {
      nowMs: this.#now(),
      sources,
    })
    for (const each of sealed) this.#report(each)
    return sealed
  }

  async sealRaw(event: JsonObject, raw: string, subject: string): Promise<JsonObject> {
    return this.#keys.with([{ subject }], await this.#holders(), ([found]) =>
      withRawRecord(sealing, event, raw, found!.key),
    )
  }

  /** New keys are made from then on. */
  forget(): void {
    this.#keys.forget()
  }

  async #holders(): Promise<KeyHolders> {
    const rules = await this.#decided.rules()
    if (!rules) {
      const message =
        'Nothing can be encrypted: the admins of this ledger have named no readers yet. See: qat ' +
        'privacy vault set --help'
      throw new ServiceError('unavailable', message)
    }
    return {
      decision: rules.entry.id,
      readers: rules.readers,
      erasedMs: await this.#decided.lastErasureMs(),
      nowMs: this.#now(),
      salts: (people) => this.#vault.salts(people),
      keep: (records) => this.#vault.keep(records),
    }
  }
}
