/**
 * Signs the next epoch, gathers the signatures of a quorum, and submits the leaf. A validator needs no memory of what it has
 * signed, since final blocks give one record.
 */
import { errorMessage } from '../../../src/errors.ts'
import { type EpochRecord, epochRecordHash } from '../../../src/ledger/epoch-record.ts'
import { ServiceError } from '../../kernel/service.ts'
import type { Wakeup } from '../../platform/wakeup.ts'
import type { Builder } from './builder.ts'
import { NAME, type Ports } from './ports.ts'
import { encodeQuestion } from './questions.ts'

/** Other validators leave the work to the leader for this long. */
const LEADER_MS = 3_000
/** A validator that is asked waits this long for its own builder. */
const COMPUTE_MS = 3_000
const ASK_MS = 5_000
const SUBMIT_MS = 10_000

export class Gatherer {
  readonly #ports: Ports
  readonly #builder: Builder
  readonly #wakeup: Wakeup
  /** The epoch that waits for its leaf, and since when by `Clock.elapsed`. */
  #due: { readonly number: number; readonly sinceMs: number } | undefined
  /** So that a peer cannot make this node sign again and again. */
  #signed: { readonly record: EpochRecord; readonly signature: Promise<Uint8Array> } | undefined

  constructor(ports: Ports, builder: Builder, wakeup: Wakeup) {
    this.#ports = ports
    this.#builder = builder
    this.#wakeup = wakeup
  }

  /** Records the next epoch if it is this node's turn. Returns false if there is nothing to do. */
  async step(): Promise<boolean> {
    const { epochs, clock, reader, name } = this.#ports
    const record = await this.#signable()
    if (!record) return false
    if (this.#due?.number !== record.number) this.#due = { number: record.number, sinceMs: clock.elapsed() }
    if (clock.elapsed() < this.#due.sinceMs + LEADER_MS && reader.view().status.leader !== name) return false
    await epochs.signatures.submit(record, await this.#gather(record), SUBMIT_MS)
    // The ledger may know the leaf before this node has it.
    return (await epochs.leaves.recorded(record.number)) !== undefined
  }

  /** This node's signature of an epoch. Undefined if it does not sign that one now. */
  async signatureOf(number: number): Promise<Uint8Array | undefined> {
    const { clock, epochs } = this.#ports
    const endMs = clock.elapsed() + COMPUTE_MS
    while (epochs.signatures.maySign && !this.#wakeup.isClosed && clock.elapsed() < endMs) {
      const { version } = this.#wakeup
      const record = await this.#signable()
      if (record?.number === number) return this.#sign(record)
      if (await epochs.leaves.recorded(number)) break
      await this.#wakeup.wait({ since: version, ms: endMs - clock.elapsed() })
    }
    return undefined
  }

  /** The node's own record of the epoch after the newest final one, if it may sign that. */
  async #signable(): Promise<EpochRecord | undefined> {
    const { epochs, directory } = this.#ports
    const newest = (await epochs.leaves.newest())?.record
    const record = this.#builder.computed.get(newest ? newest.number + 1 : 0)
    if (!record || !epochs.signatures.maySign || directory.numbers('differs').size > 0) return undefined
    return !newest || record.previous === epochRecordHash(newest) ? record : undefined
  }

  #sign(record: EpochRecord): Promise<Uint8Array> {
    if (this.#signed?.record !== record) {
      const signature = this.#ports.epochs.signatures.sign(record)
      this.#signed = { record, signature }
      signature.catch(() => {
        this.#signed = undefined
      })
    }
    return this.#signed.signature
  }

  /** Resolves with the first quorum of valid signatures, so that a silent validator delays nothing. */
  #gather(record: EpochRecord): Promise<ReadonlyMap<string, Uint8Array>> {
    const { names, quorum } = this.#ports.epochs.signatures.signers()
    const signatures = new Map<string, Uint8Array>()
    return new Promise((resolve, reject) => {
      const asked = names.map(async (name) => {
        const signature = await this.#ask(name, record)
        if (signature && signatures.set(name, signature).size === quorum) resolve(new Map(signatures))
      })
      void Promise.all(asked).then(() => {
        const missing = names.filter((name) => !signatures.has(name)).join(', ')
        const message = `Epoch ${record.number} needs ${quorum} signatures, and has none from ${missing}.`
        reject(new ServiceError('unavailable', message))
      })
    })
  }

  async #ask(validator: string, record: EpochRecord): Promise<Uint8Array | undefined> {
    const { name, epochs, askPeer, logger } = this.#ports
    const question = encodeQuestion({ kind: 'signature', number: record.number })
    try {
      const signature = await (validator === name
        ? this.#sign(record)
        : askPeer(validator, NAME, question, ASK_MS))
      const isValid = signature.length > 0 && (await epochs.signatures.verify(record, validator, signature))
      return isValid ? signature : undefined
    } catch (error) {
      logger.debug({ validator, error: errorMessage(error) }, 'a validator did not sign an epoch')
      return undefined
    }
  }
}
