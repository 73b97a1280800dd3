/**
 * The key records on the disk of one node. All records of a person are encrypted with a key of their own, in a file that is
 * overwritten in place. So erasing a person overwrites 32 bytes, and what the database still has of its old files is
 * worthless.
 *
 * Records without a salt may arrive late from a spool, so they are filed under a keyed hash of the person, which stays after the
 * erasure. That hash would lead from an id to the events. So records with a salt are filed under a random handle, which only
 * the encrypted record N ties to the person.
 *
 * | first byte | key | value |
 * |---|---|---|
 * | G | group | number of its key u32 |
 * | K | id of a field key (32) | group ‖ the record, encrypted |
 * | N | handle of a person | number of its key u32 ‖ the person and the salts in use, encrypted |
 * | R | pseudonym | empty: its person is erased, so its salt never comes back |
 * | P | group ‖ id of a field key | empty |
 * | A | hash of an erasure's id | whose data it is and the time of the last erasure before, encrypted, until all nodes have erased it |
 * | T | hash of a person | time u64 until which all records are erased |
 * | S | hash of a person ‖ salt of an erasure (32) | empty: by it, a new holder learns of the erasure |
 * | X | id of a field key (32) | empty: a decision names the key, so it never comes back |
 * | D | number of a key u32 | empty: the key has yet to be overwritten |
 *
 * A group is the hash or the handle of a person, or the hash of an announced erasure. It has a key while something of it is stored.
 */

import { concat, fromHex, fromU64, toHex, u64, utf8 } from '../../../src/bytes.ts'
import { invariant } from '../../../src/errors.ts'
import { type Json, object } from '../../../src/json.ts'
import {
  type KeyRecord,
  keyRecordId,
  keyRecordJson,
  readKeyRecord,
  type SourceSalt,
} from '../../../src/ledger/key-record.ts'
import { type PersonInSource, pseudonymOf } from '../../../src/ledger/pseudonym.ts'
import { type ErasedPerson, erasureId, readErasedPerson } from '../../../src/ledger/vault-decisions.ts'
import { HASH_BYTES } from '../../../src/limits.ts'
import { sealing } from '../../crypto/sealing.ts'
import type { Kv } from '../../kernel/kernel.ts'
import type { KeySlots } from '../../platform/key-file.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { CorruptKey, ignoreCorrupt, type OnCorrupt, SlotKeys } from './slot-keys.ts'

type KvWrite = Parameters<Kv['write']>[0][number]

/** The first key of the file makes the hashes. */
const HASH_SLOT = 0
const NOTHING = new Uint8Array(0)

/** A person who is filed under a handle. */
interface Person {
  readonly handle: Uint8Array
  readonly slot: number
  /** Those of the stored records. */
  readonly salts: readonly SourceSalt[]
  /** The last erasure of anybody before the handle was made. */
  readonly erasedMs: number
}

/** A holder's salt for a person in a source, and whether a record has it. */
export type OfferedSalt = { readonly salt: string; readonly isUsed: boolean }

interface Arrival {
  readonly record: KeyRecord
  readonly isFromSender: boolean
}

/** What one sync makes durable. */
class Change {
  readonly writes: KvWrite[] = []
  /** By data subject. Undefined for an erased person. */
  readonly people = new Map<string, Person | undefined>()
  /** The slots of hashed groups, by their hash in hex. Undefined for a group without a key. */
  readonly slots = new Map<string, number | undefined>()
}

export class KeyStore {
  readonly #kv: Kv
  readonly #keys: SlotKeys
  /** By data subject. No index on the disk may have it. */
  readonly #people = new Map<string, Person>()
  /** Erasing and keeping the records of one person must not overlap. */
  readonly #writes = new SerialQueue()
  /** The last erasure since the store was opened. */
  #erasedMs = 0
  /** Records that wait for the next write. */
  #waiting: { readonly arrivals: Arrival[]; readonly kept: Promise<boolean[]> } | undefined

  private constructor(kv: Kv, keys: SlotKeys) {
    this.#kv = kv
    this.#keys = keys
  }

  /** Closes neither of both if it rejects. */
  static async open(kv: Kv, slots: KeySlots, onCorrupt: OnCorrupt = () => {}): Promise<KeyStore> {
    const keys = new SlotKeys(slots)
    await keys.read(onCorrupt)
    if (!keys.has(HASH_SLOT)) {
      for await (const _ of kv.range({ ...under('G'), limit: 1 }))
        invariant(
          false,
          'The keys of the erasure key store are missing. Restore the file, or remove the key store.',
        )
      keys.add()
      await keys.flush()
    }
    const store = new KeyStore(kv, keys)
    await store.#destroyDoomed()
    await store.#readPeople()
    return store
  }

  async #readPeople(): Promise<void> {
    for await (const [name, value] of this.#kv.range(under('N'))) {
      const slot = fromU32(value.subarray(0, 4))
      const found: unknown = this.#keys.isCorrupt(slot) ? undefined : this.#keys.open(slot, value.subarray(4))
      if (!found) continue
      const { subject, salts, erasedMs } = found as Pick<Person, 'salts' | 'erasedMs'> & { subject: string }
      this.#people.set(subject, { handle: Uint8Array.from(name.subarray(1)), slot, salts, erasedMs })
    }
  }

  /**
   * Keeps a record. False if it is erased, or from before the erasure of its person: then nothing is kept. Concurrent calls
   * share one write.
   * @param isFromSender A sender has just asked for its salt. If the person is unknown nevertheless, an erasure may have come
   *   in between, of a salt that this holder never had.
   */
  async keep(record: KeyRecord, isFromSender = false): Promise<boolean> {
    const arrival = { record, isFromSender }
    if (!this.#waiting) {
      const arrivals: Arrival[] = []
      const kept = this.#writes.run(() => {
        this.#waiting = undefined
        return this.#keep(arrivals)
      })
      this.#waiting = { arrivals, kept }
    }
    const { arrivals, kept } = this.#waiting
    const position = arrivals.push(arrival) - 1
    try {
      return (await kept)[position]!
    } catch (error) {
      // The key may be that of another person.
      if (!(error instanceof CorruptKey)) throw error
      return (await this.#writes.run(() => this.#keep([arrival])))[0]!
    }
  }

  async #keep(arrivals: readonly Arrival[]): Promise<boolean[]> {
    const records = arrivals.map(({ record }) => record)
    const ids = records.map((record) => fromHex(keyRecordId(record)))
    const erasureOf = ({ subject, salt }: KeyRecord) =>
      salt === undefined ? key('T', this.#hash('person', subject)) : retired(salt, subject)
    const [areNamed, areKept, erasures] = await Promise.all([
      this.#kv.hasMany(ids.map((id) => key('X', id))),
      this.#kv.hasMany(ids.map((id) => key('K', id))),
      this.#kv.getMany(records.map(erasureOf)),
    ])
    const accepted = arrivals.map(({ record: { subject, salt, time }, isFromSender }, i) => {
      if (isFromSender && salt !== undefined && this.#erasedMs > 0 && !this.#people.has(subject)) return false
      const erased = erasures[i]
      return !areNamed[i] && (!erased || (salt === undefined && Date.parse(time) > fromU64(erased)))
    })
    const change = new Change()
    for (const [i, record] of records.entries())
      if (accepted[i] && !areKept[i]) await this.#add(change, record, ids[i]!)
    await this.#commit(change)
    return accepted
  }

  /** A salt that no record has is derived from the person's key, so it stays the same until the erasure. */
  offer(people: readonly PersonInSource[]): Promise<OfferedSalt[]> {
    return this.#writes.run(async () => {
      const change = new Change()
      const offered = people.map(({ subject, source }) => {
        const { slot, salts } = this.#personOf(change, subject)
        const [used] = salts.flatMap((each) => (each.source === source ? [each.salt] : [])).sort()
        return { salt: used ?? toHex(this.#keys.hash(slot, `salt ${source}`)), isUsed: used !== undefined }
      })
      await this.#commit(change)
      return offered
    })
  }

  /** The salts of a person's pseudonyms. */
  saltsInUse(subject: string): string[] {
    return this.#people.get(subject)?.salts.map(({ salt }) => salt) ?? []
  }

  /** The record of a field key; undefined if it is erased or was never here. */
  async get(id: string): Promise<KeyRecord | undefined> {
    const value = await this.#kv.get(key('K', fromHex(id, HASH_BYTES)))
    const record = value && (await this.#open(value.subarray(0, HASH_BYTES), value.subarray(HASH_BYTES)))
    return record === undefined ? undefined : readKeyRecord(record)
  }

  /** As `get`, but undefined if the record is corrupt, which must not prevent an erasure. */
  readable(id: string): Promise<KeyRecord | undefined> {
    return this.get(id).catch(ignoreCorrupt)
  }

  /** Those of the ids that have no record here. */
  async lacking(ids: readonly string[]): Promise<string[]> {
    const areKept = await this.#kv.hasMany(ids.map((id) => key('K', fromHex(id, HASH_BYTES))))
    return ids.filter((_, i) => !areKept[i])
  }

  /** Ids of the keys of a person. */
  async idsOf(subject: string): Promise<string[]> {
    const handle = this.#people.get(subject)?.handle
    return [
      ...(await this.#idsOf(this.#hash('person', subject))),
      ...(handle ? await this.#idsOf(handle) : []),
    ]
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
      const change = new Change()
      const value = this.#keys.seal(await this.#slotOf(change, group), {
        ...person,
        erasedMs: this.#erasedMs,
      })
      change.writes.push({ key: key('A', group), value })
      await this.#commit(change)
    })
  }

  async announced(erasure: string): Promise<ErasedPerson | undefined> {
    const group = this.#hash('erasure', erasure)
    const value = await this.#kv.get(key('A', group))
    return value && (await this.#announcement(group, value))?.person
  }

  /** The erasures that were announced before the one of this time was applied, except for corrupt ones. */
  async announcedBefore(untilMs: number): Promise<ErasedPerson[]> {
    const people: ErasedPerson[] = []
    for await (const [name, value] of this.#kv.range(under('A'))) {
      const found = await this.#announcement(name.subarray(1), value).catch(ignoreCorrupt)
      if (found && found.erasedMs < untilMs) people.push(found.person)
    }
    return people
  }

  async #announcement(
    group: Uint8Array,
    value: Uint8Array,
  ): Promise<{ person: ErasedPerson; erasedMs: number } | undefined> {
    const found = await this.#open(group, value)
    if (found === undefined) return undefined
    // Earlier releases have stored no time.
    const { erasedMs = 0, ...person } = object(found, 'An announced erasure')
    return { person: readErasedPerson(person), erasedMs: Number(erasedMs) }
  }

  /** Forgets whose data an erasure was about. Only somebody who names the person gets the salt. */
  forget(erasure: string): Promise<void> {
    const group = this.#hash('erasure', erasure)
    return this.#writes.run(async () => {
      const change = new Change()
      await this.#drop(change, group)
      change.writes.push({ key: key('A', group) })
      await this.#commit(change)
      await this.#destroyDoomed()
    })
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
   * @param salt of the erasure, if it is known
   */
  erase(subject: string | undefined, ids: readonly string[], untilMs: number, salt?: string): Promise<void> {
    return this.#writes.run(async () => {
      this.#erasedMs = Math.max(this.#erasedMs, untilMs)
      const named = ids.map((id) => key('X', fromHex(id, HASH_BYTES)))
      // Each start of the node repeats all erasures.
      if ((await this.#kv.hasMany(named)).includes(false))
        await this.#kv.write(
          named.map((name) => ({ key: name, value: NOTHING })),
          true,
        )
      if (subject !== undefined) await this.#erase(subject, ids, untilMs, salt)
      const lacking = new Set(await this.lacking(ids))
      for (const id of ids.filter((each) => !lacking.has(each))) {
        const record = await this.readable(id)
        if (record) await this.#erase(record.subject, ids, untilMs)
        await this.#eraseUnreadable(id, untilMs)
      }
      await this.#destroyDoomed()
    })
  }

  async close(): Promise<void> {
    await this.#writes.idle()
    await this.#keys.close()
    await this.#kv.close()
  }

  async #erase(subject: string, named: readonly string[], untilMs: number, salt?: string): Promise<void> {
    const change = new Change()
    const hash = this.#hash('person', subject)
    const records: KeyRecord[] = []
    // The salt may become known only after the records are gone.
    const earlier = await this.#kv.get(key('T', hash))
    const isRepeated = earlier !== undefined && fromU64(earlier) === untilMs
    // A decision without keys is meant for late ones, and leads to no event. With only salted records, not even a deletion may
    // name the hash: it would stay in the database's log, beside the ids of the keys.
    if (named.length === 0 || isRepeated || (await this.#idsOf(hash)).length > 0) {
      records.push(...(await this.#drop(change, hash)))
      await this.#refuseUntil(change, hash, untilMs)
      if (salt !== undefined) change.writes.push({ key: key('S', hash, fromHex(salt)), value: NOTHING })
    }
    const person = this.#people.get(subject)
    // A repeated erasure must not reach the pseudonym that the person has got since.
    if (
      person &&
      (person.erasedMs < untilMs || (await this.#idsOf(person.handle)).some((id) => named.includes(id)))
    ) {
      records.push(...(await this.#drop(change, person.handle)))
      change.people.set(subject, undefined)
    }

    const ids = records.map((record) => fromHex(keyRecordId(record)))
    const areNamed = await this.#kv.hasMany(ids.map((id) => key('X', id)))
    const areErased = records.map(({ time }, i) => areNamed[i] || Date.parse(time) <= untilMs)
    const salts = new Set(records.flatMap((record, i) => (areErased[i] && record.salt) || []))
    for (const each of salts) change.writes.push({ key: retired(each, subject), value: NOTHING })
    // The person is a customer again. These records move to a new key, unless their salt leads to the erased events.
    for (const [i, record] of records.entries())
      if (!areErased[i] && !salts.has(record.salt ?? '')) await this.#add(change, record, ids[i]!)
    await this.#commit(change)
  }

  /** Erases the group of a record that is still there, because its corrupt key hides whose it is. */
  async #eraseUnreadable(id: string, untilMs: number): Promise<void> {
    const group = (await this.#kv.get(key('K', fromHex(id))))?.subarray(0, HASH_BYTES)
    if (!group) return
    const change = new Change()
    await this.#drop(change, group)
    await this.#refuseUntil(change, group, untilMs)
    await this.#commit(change)
  }

  async #refuseUntil({ writes }: Change, group: Uint8Array, untilMs: number): Promise<void> {
    const earlier = await this.#kv.get(key('T', group))
    writes.push({ key: key('T', group), value: u64(Math.max(untilMs, earlier ? fromU64(earlier) : 0)) })
  }

  /** Deletes a group, and dooms its key, so that a crash cannot save it. Returns the records that were readable. */
  async #drop({ writes, slots }: Change, group: Uint8Array): Promise<KeyRecord[]> {
    const slot = await this.#kv.get(key('G', group))
    if (slot) writes.push({ key: key('D', slot), value: NOTHING })
    writes.push({ key: key('G', group) }, { key: key('N', group) })
    slots.set(toHex(group), undefined)
    const ids = await this.#idsOf(group)
    for (const id of ids) writes.push({ key: key('K', fromHex(id)) }, { key: key('P', group, fromHex(id)) })
    return (await Promise.all(ids.map((id) => this.readable(id)))).filter((record) => record !== undefined)
  }

  async #destroyDoomed(): Promise<void> {
    const doomed: Uint8Array[] = []
    for await (const [found] of this.#kv.range(under('D'))) doomed.push(found)
    if (doomed.length === 0) return
    await this.#keys.destroy(doomed.map((found) => fromU32(found.subarray(1))))
    await this.#kv.write(
      doomed.map((found) => ({ key: found })),
      true,
    )
  }

  async #add(change: Change, record: KeyRecord, id: Uint8Array): Promise<void> {
    const { subject, salt, source } = record
    const person = salt === undefined ? undefined : this.#personOf(change, subject)
    if (person && !person.salts.some((each) => each.salt === salt && each.source === source))
      change.people.set(subject, { ...person, salts: [...person.salts, { source: source!, salt: salt! }] })
    const group = person?.handle ?? this.#hash('person', subject)
    const slot = person?.slot ?? (await this.#slotOf(change, group))
    const value = concat(group, this.#keys.seal(slot, keyRecordJson(record)))
    change.writes.push({ key: key('K', id), value }, { key: key('P', group, id), value: NOTHING })
  }

  /** Adds a person who is new. */
  #personOf({ people, writes }: Change, subject: string): Person {
    const known = (people.has(subject) ? people : this.#people).get(subject)
    if (known) return known
    const person = {
      handle: sealing.random(HASH_BYTES),
      slot: this.#keys.add(),
      salts: [],
      erasedMs: this.#erasedMs,
    }
    people.set(subject, person)
    writes.push({ key: key('G', person.handle), value: u32(person.slot) })
    return person
  }

  /** Adds a key for a hashed group that is new. */
  async #slotOf({ slots, writes }: Change, group: Uint8Array): Promise<number> {
    const name = toHex(group)
    const stored = slots.has(name) ? undefined : await this.#kv.get(key('G', group))
    const known = stored ? fromU32(stored) : slots.get(name)
    const slot = known ?? this.#keys.add()
    slots.set(name, slot)
    if (known === undefined) writes.push({ key: key('G', group), value: u32(slot) })
    return slot
  }

  /** After a crash, new keys may be in the file without a group. */
  async #commit({ writes, people }: Change): Promise<void> {
    for (const [subject, person] of people) {
      if (!person) continue
      const { handle, slot, salts, erasedMs } = person
      writes.push({
        key: key('N', handle),
        value: concat(u32(slot), this.#keys.seal(slot, { subject, salts, erasedMs })),
      })
    }
    if (writes.length === 0) return
    await this.#keys.flush()
    await this.#kv.write(writes, true)
    for (const [subject, person] of people) {
      if (person) this.#people.set(subject, person)
      else this.#people.delete(subject)
    }
  }

  async #idsOf(group: Uint8Array): Promise<string[]> {
    const ids: string[] = []
    for await (const [found] of this.#kv.range(under('P', group)))
      ids.push(toHex(found.subarray(1 + HASH_BYTES)))
    return ids
  }

  /** Undefined if the key of the group is destroyed. */
  async #open(group: Uint8Array, value: Uint8Array): Promise<Json | undefined> {
    const slot = await this.#kv.get(key('G', group))
    return slot && this.#keys.open(fromU32(slot), value)
  }

  #hash(kind: 'person' | 'erasure', name: string): Uint8Array {
    return this.#keys.hash(HASH_SLOT, `${kind} ${name}`)
  }
}

const retired = (salt: string, subject: string) => key('R', utf8(pseudonymOf(salt, subject)))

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
