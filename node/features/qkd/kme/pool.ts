/**
 * The keys of one link that have not been delivered yet. Both ends hold the same.
 *
 * Keys are numbered within each block. Alice's end hands out the even ones, Bob's the odd ones, and each end gives the
 * other's keys only by name. So no key is handed out twice, and the ends need not ask each other. A key is erased on
 * the disk, with a sync, before an application gets it. So a crash can lose a key but never repeat one, and a later
 * copy of the disk holds no key that was delivered.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto'
import { equalBytes, utf8 } from '../../../../src/bytes.ts'
import { Reader } from '../../../../src/codec/reader.ts'
import { Writer } from '../../../../src/codec/writer.ts'
import { sha256 } from '../../../../src/crypto/hash.ts'
import { QatError } from '../../../../src/errors.ts'
import type { Room } from '../../../../src/qkd/agreement.ts'
import { KEY_BYTES, keyId } from '../../../../src/qkd/key-ids.ts'
import { checkedRecord, recordState } from '../../../platform/checked-slots.ts'
import type { KeySlots } from '../../../platform/key-file.ts'

export class PoolError extends QatError<
  'insufficient-keys' | 'pool-damaged' | 'pool-closed' | 'stale-block'
> {}

export interface PoolKey {
  /** UUID. */
  readonly id: string
  /** KEY_BYTES. The caller that takes the key zeroes them. */
  readonly bytes: Uint8Array
}

export interface PoolOptions {
  /** A file that no other fibre uses. The pool closes it. */
  readonly slots: KeySlots
  /** The same name at both ends. It is not used again after the keys were lost. */
  readonly link: string
  /** Decides which numbers this end hands out. */
  readonly side: 'alice' | 'bob'
  /** 32 bytes that encrypt the keys on the disk. */
  readonly sealKey: Uint8Array
  readonly keysMax: number
}

interface Held extends PoolKey {
  readonly block: number
  readonly index: number
  /** Its place in the file. */
  readonly slot: number
}

const NONCE_BYTES = 12
const TAG_BYTES = 16

export class KeyPool {
  readonly #options: PoolOptions
  /** In the order of their numbers. */
  readonly #keys = new Map<string, Held>()
  readonly #count = { own: 0, other: 0 }
  /** Slots that may hold something. */
  readonly #used = new Set<number>()
  /** Slots whose erasure has failed. The next erasure includes them. */
  readonly #leftOver = new Set<number>()
  #lastBlock = -1
  #closed = false

  private constructor(options: PoolOptions) {
    this.#options = options
  }

  /**
   * Reads the keys on the disk. Rejects with PoolError `pool-damaged` if one was changed, and closes the file then.
   */
  static async open(options: PoolOptions): Promise<KeyPool> {
    const pool = new KeyPool(options)
    try {
      await pool.#read()
    } catch (error) {
      await pool.close()
      throw error
    }
    return pool
  }

  async #read(): Promise<void> {
    const { slots, link, sealKey } = this.#options
    const found: Held[] = []
    const stale: number[] = []
    try {
      for (const [slot, bytes] of await slots.read()) {
        const { tag, block, index, sealed } = readSlot(bytes)
        // The link had another name then.
        if (!equalBytes(tag, linkTag(link))) stale.push(slot)
        else {
          const key = openSealed(sealKey, aad(link, block, index), sealed)
          found.push({ id: keyId(link, block, index), block, index, slot, bytes: key })
        }
      }
      // Older versions could leave two keys of one name. It is unknown which one the other end has.
      const groups = [...Map.groupBy(found, ({ id }) => id).values()]
      const twice = groups.filter((same) => same.length > 1).flat()
      stale.push(...twice.map(({ slot }) => slot))
      if (stale.length > 0) await slots.erase(stale)
      for (const { bytes } of twice) bytes.fill(0)
      const single = groups.filter((same) => same.length === 1).flat()
      for (const key of single.sort((a, b) => a.block - b.block || a.index - b.index)) this.#hold(key)
      this.#lastBlock = found.reduce((last, { block }) => Math.max(last, block), -1)
    } catch (error) {
      for (const { bytes } of found) bytes.fill(0)
      throw error
    }
  }

  /** Number of keys that this end may hand out. */
  get own(): number {
    return this.#count.own
  }

  /** The name under which the pool was opened. */
  get link(): string {
    return this.#options.link
  }

  /** Highest block number of the keys that were added or read; -1 if there was none. */
  get lastBlock(): number {
    return this.#lastBlock
  }

  get size(): number {
    return this.#keys.size
  }

  /** What can be added. Each end has half of the places for its keys. */
  get room(): Room {
    const { keysMax, side } = this.#options
    const { own, other } = this.#count
    const [alice, bob] = side === 'alice' ? [own, other] : [other, own]
    return [Math.max(0, Math.ceil(keysMax / 2) - alice), Math.max(0, Math.floor(keysMax / 2) - bob)]
  }

  /**
   * Writes the keys of a block to the disk, as many as there is room for, and zeroes all that it was given. Returns how
   * many it has kept. Block numbers must rise, since they name the keys. Rejects with PoolError `stale-block` or
   * `pool-closed`.
   * @param room less than that of this pool, if the other end has less
   */
  async add(block: number, keys: readonly Uint8Array[], room = this.room): Promise<number> {
    try {
      if (this.#closed) throw closed()
      if (block <= this.#lastBlock) {
        const facts = { block, last: this.#lastBlock }
        throw new PoolError(
          'stale-block',
          `Block ${block} of the link was already used, and so were its key ids.`,
          facts,
        )
      }
      this.#lastBlock = block
      const held = this.#placed(block, keys, room)
      await this.#write(held)
      for (const key of held) this.#hold(key)
      return held.length
    } finally {
      for (const bytes of keys) bytes.fill(0)
    }
  }

  /** Copies the keys and gives each a free slot. */
  #placed(block: number, keys: readonly Uint8Array[], room: Room): Held[] {
    const { link } = this.#options
    const left = this.room.map((own, i) => Math.min(own, room[i]!))
    const kept = keys.flatMap((bytes, index) => (left[index % 2]!-- > 0 ? [{ bytes, index }] : []))
    const free = this.#freeSlots(kept.length)
    const held = kept.map(({ bytes, index }, i) => {
      return { id: keyId(link, block, index), block, index, slot: free[i]!, bytes: bytes.slice() }
    })
    for (const { slot } of held) this.#used.add(slot)
    return held
  }

  async #write(held: readonly Held[]): Promise<void> {
    const { slots, link, sealKey } = this.#options
    try {
      await slots.write(new Map(held.map((key) => [key.slot, slotOf(sealKey, link, key)])))
      // The keys stay in the file. The next connection compares them with the other end's.
      if (this.#closed) throw closed()
    } catch (error) {
      for (const { slot, bytes } of held) {
        bytes.fill(0)
        this.#leftOver.add(slot)
      }
      throw error
    }
  }

  #freeSlots(count: number): number[] {
    const free: number[] = []
    for (let slot = 0; free.length < count; slot++) if (!this.#used.has(slot)) free.push(slot)
    return free
  }

  /** Takes the oldest `count` keys that this end may hand out. Rejects with PoolError `insufficient-keys`. */
  async take(count: number): Promise<PoolKey[]> {
    if (count > this.#count.own) {
      throw new PoolError(
        'insufficient-keys',
        'The link has too few keys left. Retry when it has generated more.',
        {
          available: this.#count.own,
        },
      )
    }
    const chosen: Held[] = []
    for (const key of this.#keys.values()) {
      if (chosen.length === count) break
      if (this.#isOwn(key)) chosen.push(key)
    }
    return this.#remove(chosen)
  }

  /** Whether all of these keys are here and the other end hands them out. */
  holds(ids: readonly string[]): boolean {
    return ids.every((id) => {
      const key = this.#keys.get(id)
      return key !== undefined && !this.#isOwn(key)
    })
  }

  /** Takes keys that the other end has handed out: all, or undefined if one of them is missing. */
  async takeNamed(ids: readonly string[]): Promise<PoolKey[] | undefined> {
    if (!this.holds(ids) || new Set(ids).size < ids.length) return undefined
    return this.#remove(ids.map((id) => this.#keys.get(id)!))
  }

  /** Names of all keys. */
  ids(): string[] {
    return [...this.#keys.keys()]
  }

  /** Erases those of the named keys that are here, and returns their number. */
  async drop(ids: readonly string[]): Promise<number> {
    const dropped = await this.#remove(ids.flatMap((id) => this.#keys.get(id) ?? []))
    for (const { bytes } of dropped) bytes.fill(0)
    return dropped.length
  }

  /** Zeroes the keys in memory. Those on the disk stay. */
  async close(): Promise<void> {
    this.#closed = true
    for (const { bytes } of this.#keys.values()) bytes.fill(0)
    this.#keys.clear()
    this.#count.own = 0
    this.#count.other = 0
    this.#options.sealKey.fill(0)
    await this.#options.slots.close()
  }

  #isOwn({ index }: Held): boolean {
    return index % 2 === (this.#options.side === 'alice' ? 0 : 1)
  }

  #hold(key: Held): void {
    this.#keys.set(key.id, key)
    this.#used.add(key.slot)
    this.#count[this.#isOwn(key) ? 'own' : 'other']++
  }

  /** Takes keys out of memory at once, so that no other call gets them, and erases them before it returns them. */
  async #remove(keys: readonly Held[]): Promise<PoolKey[]> {
    for (const key of keys) {
      this.#keys.delete(key.id)
      this.#count[this.#isOwn(key) ? 'own' : 'other']--
    }
    if (keys.length === 0) return []
    // A slot is in one erasure at a time. Otherwise a late one could erase a new key.
    const erased = [...this.#leftOver, ...keys.map(({ slot }) => slot)]
    this.#leftOver.clear()
    try {
      await this.#options.slots.erase(erased)
    } catch (error) {
      for (const { bytes } of keys) bytes.fill(0)
      for (const slot of erased) this.#leftOver.add(slot)
      throw error
    }
    for (const slot of erased) this.#used.delete(slot)
    return keys.map(({ id, bytes }) => ({ id, bytes }))
  }
}

// Format of a slot: 01, tag of the link (8 bytes), block u32, index u32, nonce ‖ AES-256-GCM(key) ‖ tag, and a checksum.
// The associated data are link, block and index.
const VERSION = 1
const LINK_TAG_BYTES = 8
const SEALED_BYTES = NONCE_BYTES + KEY_BYTES + TAG_BYTES

function slotOf(sealKey: Uint8Array, link: string, { block, index, bytes }: Held): Uint8Array {
  const sealed = seal(sealKey, aad(link, block, index), bytes)
  return checkedRecord(
    new Writer().u8(VERSION).bytes(linkTag(link)).u32(block).u32(index).bytes(sealed).finish(),
  )
}

function readSlot(slot: Uint8Array) {
  const reader = new Reader(slot)
  if (recordState(slot) === 'corrupt' || reader.u8() !== VERSION) throw damaged()
  return {
    tag: reader.bytes(LINK_TAG_BYTES),
    block: reader.u32(),
    index: reader.u32(),
    sealed: reader.bytes(SEALED_BYTES),
  }
}

function linkTag(link: string): Uint8Array {
  return sha256(utf8(link)).subarray(0, LINK_TAG_BYTES)
}

function aad(link: string, block: number, index: number): Uint8Array {
  return new Writer().bytes(utf8('k')).string(link).u32(block).u32(index).finish()
}

function seal(sealKey: Uint8Array, about: Uint8Array, bytes: Uint8Array): Uint8Array {
  const nonce = randomBytes(NONCE_BYTES)
  const cipher = createCipheriv('aes-256-gcm', sealKey, nonce).setAAD(about)
  return new Uint8Array(Buffer.concat([nonce, cipher.update(bytes), cipher.final(), cipher.getAuthTag()]))
}

function openSealed(sealKey: Uint8Array, about: Uint8Array, sealed: Uint8Array): Uint8Array {
  try {
    const decipher = createDecipheriv('aes-256-gcm', sealKey, sealed.subarray(0, NONCE_BYTES))
    decipher.setAAD(about).setAuthTag(sealed.subarray(NONCE_BYTES + KEY_BYTES))
    const bytes = decipher.update(sealed.subarray(NONCE_BYTES, NONCE_BYTES + KEY_BYTES))
    decipher.final()
    return new Uint8Array(bytes)
  } catch (cause) {
    throw damaged(cause)
  }
}

function closed(): PoolError {
  return new PoolError('pool-closed', 'The key pool of the link is closed.')
}

function damaged(cause?: unknown): PoolError {
  const message = 'A stored QKD key was changed, or encrypted with another key.'
  return new PoolError('pool-damaged', message, {}, { cause })
}
