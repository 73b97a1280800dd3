/** The keys under which a holder encrypts its records, each in a slot of a file that is overwritten in place. */
import { createHmac, createSecretKey } from 'node:crypto'
import { concat, fromUtf8, utf8 } from '../../../src/bytes.ts'
import { QatError } from '../../../src/errors.ts'
import type { Json } from '../../../src/json.ts'
import { sealing } from '../../crypto/sealing.ts'
import { checkedSlot, KEY_BYTES, recoverKey, slotState } from '../../platform/checked-slots.ts'
import type { KeySlots } from '../../platform/key-file.ts'

const NONCE_BYTES = 12
const NOTHING = new Uint8Array(0)

export class CorruptKey extends QatError<'store-damaged'> {}

export function ignoreCorrupt(error: unknown): undefined {
  if (!(error instanceof CorruptKey)) throw error
}

/** Is told of each corrupt slot, and whether it was repaired. */
export type OnCorrupt = (slot: number, isRepaired: boolean) => void

export class SlotKeys {
  readonly #slots: KeySlots
  readonly #keys = new Map<number, Uint8Array>()
  /** Slots whose keys cannot be recovered. Only their records are affected. */
  readonly #corrupt = new Set<number>()
  readonly #unwritten = new Set<number>()
  #nextSlot = 0

  constructor(slots: KeySlots) {
    this.#slots = slots
  }

  async read(onCorrupt: OnCorrupt): Promise<void> {
    for (const [slot, bytes] of await this.#slots.read()) {
      const state = slotState(bytes)
      const found = state === 'corrupt' ? recoverKey(bytes) : bytes.slice(0, KEY_BYTES)
      if (state === 'corrupt') onCorrupt(slot, found !== undefined)
      if (found === 'erased') {
        await this.#slots.erase([slot])
        continue
      }
      this.#nextSlot = Math.max(this.#nextSlot, slot + 1)
      if (!found) this.#corrupt.add(slot)
      else this.#keys.set(slot, found)
      if (found && state !== 'intact') this.#unwritten.add(slot)
    }
    await this.flush()
  }

  /** Throws CorruptKey. */
  has(slot: number): boolean {
    return this.#keyIn(slot) !== undefined
  }

  isCorrupt(slot: number): boolean {
    return this.#corrupt.has(slot)
  }

  /** Returns the slot of a new key, which is durable after `flush`. */
  add(): number {
    const slot = this.#nextSlot++
    this.#keys.set(slot, sealing.random(KEY_BYTES))
    this.#unwritten.add(slot)
    return slot
  }

  async flush(): Promise<void> {
    if (this.#unwritten.size === 0) return
    const slots = new Map([...this.#unwritten].map((slot) => [slot, checkedSlot(this.#keys.get(slot)!)]))
    this.#unwritten.clear()
    try {
      await this.#slots.write(slots)
    } finally {
      for (const bytes of slots.values()) bytes.fill(0)
    }
  }

  async destroy(slots: readonly number[]): Promise<void> {
    await this.#slots.erase(slots)
    for (const slot of slots) {
      this.#keys.get(slot)?.fill(0)
      this.#keys.delete(slot)
      this.#corrupt.delete(slot)
    }
  }

  seal(slot: number, value: object): Uint8Array {
    const nonce = sealing.random(NONCE_BYTES)
    return concat(nonce, sealing.encrypt(this.#keyIn(slot)!, nonce, utf8(JSON.stringify(value)), NOTHING))
  }

  /** Undefined if the key is destroyed. */
  open(slot: number, value: Uint8Array): Json | undefined {
    const key = this.#keyIn(slot)
    const bytes =
      key && sealing.decrypt(key, value.subarray(0, NONCE_BYTES), value.subarray(NONCE_BYTES), NOTHING)
    return bytes && JSON.parse(fromUtf8(bytes))
  }

  hash(slot: number, text: string): Uint8Array {
    return new Uint8Array(
      createHmac('sha256', createSecretKey(this.#keyIn(slot)!))
        .update(text)
        .digest(),
    )
  }

  async close(): Promise<void> {
    await this.#slots.close()
    for (const bytes of this.#keys.values()) bytes.fill(0)
  }

  #keyIn(slot: number): Uint8Array | undefined {
    if (!this.#corrupt.has(slot)) return this.#keys.get(slot)
    const message = `The erasure key store has a corrupt key in slot ${slot}. Stop the node and run "qat node fsck" on its data directory.`
    throw new CorruptKey('store-damaged', message)
  }
}
