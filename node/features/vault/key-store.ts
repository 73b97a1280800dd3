/**
 * The key records on the disk of one node. All records of a person are encrypted with a key of their own, in a file that is
 * overwritten in place. So erasing a person overwrites 32 bytes, and what the database still has of its old files is
 * worthless. Of erased persons, only a keyed hash stays.
 *
 * | first byte | key | value |
 * |---|---|---|
 * | G | hash of a group | number of its key u32 |
 * | K | id of a field key (32) | hash of the person ‖ the record, encrypted |
 * | P | hash of a person ‖ id of a field key | empty |
 * | A | hash of an erasure's id | whose data it is, encrypted, until all nodes have erased it |
 * | T | hash of a person | time u64 until which all records are erased |
 * | S | hash of a person ‖ salt of an erasure (32) | empty: by it, a new holder learns of the erasure |
 * | X | id of a field key (32) | empty: a decision names the key, so it never comes back |
 * | D | number of a key u32 | empty: the key has yet to be overwritten |
 *
 * A group is a person or an announced erasure. It has a key while something of it is stored.
 */
import { createHmac } from 'node:crypto'
import { concat, fromHex, fromU64, fromUtf8, toHex, u64, utf8 } from '../../../src/bytes.ts'
import { invariant, QatError } from '../../../src/errors.ts'
import { parseJson } from '../../../src/json.ts'
import { type KeyRecord, keyRecordId, keyRecordJson, readKeyRecord } from '../../../src/ledger/key-record.ts'
import { type ErasedPerson, erasureId, readErasedPerson } from '../../../src/ledger/vault-decisions.ts'
import { ENTRY_BYTES_MAX, HASH_BYTES } from '../../../src/limits.ts'
import { sealing } from '../../crypto/sealing.ts'
import type { Kv } from '../../kernel/kernel.ts'
import { checkedSlot, KEY_BYTES, recoverKey, slotState } from '../../platform/checked-slots.ts'
import type { KeySlots } from '../../platform/key-file.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'

type KvWrite = Parameters<Kv['write']>[0][number]

const NONCE_BYTES = 12
/** The first key of the file makes the hashes. */
const HASH_SLOT = 0
const NOTHING = new Uint8Array(0)

export class KeyStore {
  readonly #kv: Kv
  readonly #slots: KeySlots
  readonly #keys = new Map<number, Uint8Array>()
  /** Slots whose keys cannot be recovered. Only their groups are affected. */
  readonly #corrupt = new Set<number>()
  /** Erasing and keeping the records of one person must not overlap. */
  readonly #writes = new SerialQueue()
  #nextSlot = 0

  private constructor(kv: Kv, slots: KeySlots) {
    this.#kv = kv
    this.#slots = slots
  }

  /**
   * Closes neither of both if it rejects.
   * @param onCorrupt is told of each corrupt slot, and whether it was repaired
   */
  static async open(
    kv: Kv,
    slots: KeySlots,
    onCorrupt: (slot: number, isRepaired: boolean) => void = () => {},
  ): Promise<KeyStore> {
    const store = new KeyStore(kv, slots)
    await store.#readKeys(onCorrupt)
    if (store.#corrupt.has(HASH_SLOT)) throw corruptKey(HASH_SLOT)
    if (!store.#keys.has(HASH_SLOT)) {
      for await (const _ of kv.range({ ...under('G'), limit: 1 }))
        invariant(
          false,
          'The keys of the erasure key store are missing. Restore the file, or remove the key store.',
        )
      await store.#newKey()
    }
    await store.#destroyDoomed()
    return store
  }

  async #readKeys(onCorrupt: (slot: number, isRepaired: boolean) => void): Promise<void> {
    const rewritten: (readonly [number, Uint8Array])[] = []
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
      if (found && state !== 'intact') rewritten.push([slot, found])
    }
    if (rewritten.length > 0) await this.#writeKeys(rewritten)
  }

  /** Keeps a record. False if it is erased, or older than the erasure of its person: then nothing is kept. */
  keep(record: KeyRecord): Promise<boolean> {
    return this.#writes.run(async () => {
      const id = fromHex(keyRecordId(record), HASH_BYTES)
      if (await this.#kv.get(key('X', id))) return false
      const person = this.#hash('person', record.subject)
      const erased = await this.#kv.get(key('T', person))
      if (erased && Date.parse(record.time) <= fromU64(erased)) return false
      if (await this.#kv.get(key('K', id))) return true
      await this.#kv.write(await this.#recordWrites(record, id, person, await this.#slotOf(person)), true)
      return true
    })
  }

  /** The record of a field key; undefined if it is erased or was never here. */
  async get(id: string): Promise<KeyRecord | undefined> {
    const value = await this.#kv.get(key('K', fromHex(id, HASH_BYTES)))
    const record = value && (await this.#open(value.subarray(0, HASH_BYTES), value.subarray(HASH_BYTES)))
    return record && readKeyRecord(parseJson(record, ENTRY_BYTES_MAX))
  }

  /** As `get`, but undefined if the record is corrupt, which must not prevent an erasure. */
  readable(id: string): Promise<KeyRecord | undefined> {
    return this.get(id).catch((error: unknown) =>
      error instanceof CorruptKey ? undefined : Promise.reject(error),
    )
  }

  async has(id: string): Promise<boolean> {
    return (await this.#kv.get(key('K', fromHex(id, HASH_BYTES)))) !== undefined
  }

  /** Ids of the keys of a person. */
  async idsOf(subject: string): Promise<string[]> {
    return this.#idsOf(this.#hash('person', subject))
  }

  /** Ids after `after`, in their order. */
  async ids(after: string | undefined, limit: number): Promise<string[]> {
    const from = after === undefined ? [] : [fromHex(after, HASH_BYTES), Uint8Array.of(0)]
    const ids: string[] = []
    for await (const [found] of this.#kv.range({ from: key('K', ...from), to: under('K').to, limit }))
      ids.push(toHex(found.subarray(1)))
    return ids
  }

  /** Remembers whose data an erasure is about, for this node and for those that were away. */
  announce(person: ErasedPerson): Promise<void> {
    return this.#writes.run(async () => {
      const group = this.#hash('erasure', erasureId(person))
      if (await this.#kv.get(key('A', group))) return
      const { slot, writes } = await this.#slotOf(group)
      const value = this.#seal(slot, utf8(JSON.stringify(person)))
      const salt = key('S', this.#hash('person', person.subject), fromHex(person.salt))
      await this.#kv.write([...writes, { key: key('A', group), value }, { key: salt, value: NOTHING }], true)
    })
  }

  async announced(erasure: string): Promise<ErasedPerson | undefined> {
    const group = this.#hash('erasure', erasure)
    const value = await this.#kv.get(key('A', group))
    const found = value && (await this.#open(group, value))
    return found && readErasedPerson(JSON.parse(fromUtf8(found)))
  }

  /** Forgets whose data an erasure was about. Only somebody who names the person gets the salt. */
  forget(erasure: string): Promise<void> {
    const group = this.#hash('erasure', erasure)
    return this.#writes.run(() => this.#destroy([group], [{ key: key('A', group) }]))
  }

  /** The salts of earlier erasures of a person. */
  async saltsOf(subject: string): Promise<string[]> {
    const salts: string[] = []
    for await (const [found] of this.#kv.range(under('S', this.#hash('person', subject))))
      salts.push(toHex(found.subarray(1 + HASH_BYTES)))
    return salts
  }

  /**
   * Destroys all records of a person up to a time, and refuses such records from then on. Repeating it is safe.
   * @param ids keys to destroy also if their records are newer: the sender's clock may have been fast. If their persons are known
   *   here, those are erased as well.
   */
  erase(subject: string | undefined, ids: readonly string[], untilMs: number): Promise<void> {
    return this.#writes.run(async () => {
      const named = ids.map((id) => key('X', fromHex(id, HASH_BYTES)))
      // Each start of the node repeats all erasures.
      if ((await this.#kv.hasMany(named)).includes(false))
        await this.#kv.write(
          named.map((name) => ({ key: name, value: NOTHING })),
          true,
        )
      const persons = new Map<string, Uint8Array>()
      const add = (person: Uint8Array) => persons.set(toHex(person), person)
      if (subject !== undefined) add(this.#hash('person', subject))
      for (const id of ids) {
        const value = await this.#kv.get(key('K', fromHex(id, HASH_BYTES)))
        if (value) add(value.subarray(0, HASH_BYTES))
      }
      for (const person of persons.values()) await this.#erase(person, untilMs)
    })
  }

  async close(): Promise<void> {
    await this.#writes.idle()
    await this.#slots.close()
    await this.#kv.close()
    for (const bytes of this.#keys.values()) bytes.fill(0)
  }

  async #erase(person: Uint8Array, untilMs: number): Promise<void> {
    const earlier = await this.#kv.get(key('T', person))
    const value = u64(Math.max(untilMs, earlier ? fromU64(earlier) : 0))
    const writes: KvWrite[] = [{ key: key('T', person), value }]
    const later: KeyRecord[] = []
    for (const id of await this.#idsOf(person)) {
      const record = (await this.#kv.get(key('X', fromHex(id)))) ? undefined : await this.readable(id)
      if (record && Date.parse(record.time) > untilMs) later.push(record)
      writes.push({ key: key('K', fromHex(id)) }, { key: key('P', person, fromHex(id)) })
    }
    if (later.length > 0) {
      // The person is a customer again. These records move to a new key.
      const slot = await this.#newKey()
      const moved = { slot, writes: [{ key: key('G', person), value: u32(slot) }] }
      for (const record of later)
        writes.push(...(await this.#recordWrites(record, fromHex(keyRecordId(record)), person, moved)))
    }
    await this.#destroy([person], writes)
  }

  /** Writes the batch, and overwrites the keys that the groups had before it. A crash in between changes nothing. */
  async #destroy(groups: readonly Uint8Array[], batch: readonly KvWrite[]): Promise<void> {
    const found = await this.#kv.getMany(groups.map((group) => key('G', group)))
    const doomed = found.flatMap((slot) => (slot ? [{ key: key('D', slot), value: NOTHING }] : []))
    // A group that moves to a new key sets it in the batch, after this.
    await this.#kv.write([...groups.map((group) => ({ key: key('G', group) })), ...doomed, ...batch], true)
    await this.#destroyDoomed()
  }

  async #destroyDoomed(): Promise<void> {
    const doomed: Uint8Array[] = []
    for await (const [found] of this.#kv.range(under('D'))) doomed.push(found)
    if (doomed.length === 0) return
    const slots = doomed.map((found) => fromU32(found.subarray(1)))
    await this.#slots.erase(slots)
    for (const slot of slots) {
      this.#keys.get(slot)?.fill(0)
      this.#keys.delete(slot)
      this.#corrupt.delete(slot)
    }
    await this.#kv.write(
      doomed.map((found) => ({ key: found })),
      true,
    )
  }

  async #recordWrites(
    record: KeyRecord,
    id: Uint8Array,
    person: Uint8Array,
    { slot, writes }: { readonly slot: number; readonly writes: readonly KvWrite[] },
  ): Promise<KvWrite[]> {
    const value = concat(person, this.#seal(slot, utf8(JSON.stringify(keyRecordJson(record)))))
    return [...writes, { key: key('K', id), value }, { key: key('P', person, id), value: NOTHING }]
  }

  async #idsOf(person: Uint8Array): Promise<string[]> {
    const ids: string[] = []
    for await (const [found] of this.#kv.range(under('P', person)))
      ids.push(toHex(found.subarray(1 + HASH_BYTES)))
    return ids
  }

  /** The key of a group, and what to write if it is new. */
  async #slotOf(group: Uint8Array): Promise<{ readonly slot: number; readonly writes: readonly KvWrite[] }> {
    const found = await this.#kv.get(key('G', group))
    if (found) return { slot: fromU32(found), writes: [] }
    const slot = await this.#newKey()
    return { slot, writes: [{ key: key('G', group), value: u32(slot) }] }
  }

  /** Durable when it resolves. After a crash, the key may be in the file without a group. */
  async #newKey(): Promise<number> {
    const slot = this.#nextSlot++
    const bytes = sealing.random(KEY_BYTES)
    await this.#writeKeys([[slot, bytes]])
    this.#keys.set(slot, bytes)
    return slot
  }

  async #writeKeys(keys: readonly (readonly [number, Uint8Array])[]): Promise<void> {
    const slots = new Map(keys.map(([slot, bytes]) => [slot, checkedSlot(bytes)]))
    try {
      await this.#slots.write(slots)
    } finally {
      for (const bytes of slots.values()) bytes.fill(0)
    }
  }

  #keyIn(slot: number): Uint8Array | undefined {
    if (this.#corrupt.has(slot)) throw corruptKey(slot)
    return this.#keys.get(slot)
  }

  #seal(slot: number, value: Uint8Array): Uint8Array {
    const nonce = sealing.random(NONCE_BYTES)
    return concat(nonce, sealing.encrypt(this.#keyIn(slot)!, nonce, value, NOTHING))
  }

  /** Undefined if the key of the group is destroyed. */
  async #open(group: Uint8Array, value: Uint8Array): Promise<Uint8Array | undefined> {
    const slot = await this.#kv.get(key('G', group))
    const bytes = slot && this.#keyIn(fromU32(slot))
    const [nonce, encrypted] = [value.subarray(0, NONCE_BYTES), value.subarray(NONCE_BYTES)]
    return bytes && sealing.decrypt(bytes, nonce, encrypted, NOTHING)
  }

  #hash(kind: 'person' | 'erasure', name: string): Uint8Array {
    return new Uint8Array(createHmac('sha256', this.#keys.get(HASH_SLOT)!).update(`${kind} ${name}`).digest())
  }
}

class CorruptKey extends QatError<'store-damaged'> {}

function corruptKey(slot: number): CorruptKey {
  const message = `The erasure key store has a corrupt key in slot ${slot}. Stop the node and run "qat node fsck" on its data directory.`
  return new CorruptKey('store-damaged', message)
}

const key = (kind: string, ...parts: readonly Uint8Array[]) => concat(utf8(kind), ...parts)

/** All keys that begin so. None is longer than a letter and two hashes. */
function under(kind: string, hash: Uint8Array = NOTHING) {
  const from = key(kind, hash)
  return { from, to: concat(from, new Uint8Array(2 * HASH_BYTES).fill(0xff)) }
}

function u32(value: number): Uint8Array {
  return u64(value).subarray(4)
}

function fromU32(bytes: Uint8Array): number {
  return fromU64(concat(new Uint8Array(4), bytes))
}
