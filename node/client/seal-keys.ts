/**
 * The keys with which a client or a node encrypts. The events of a person share a key for a day, so that a busy sender needs
 * few. A majority of the holders has each key before it is used.
 */
import { createHmac, createSecretKey, type KeyObject } from 'node:crypto'
import { fromHex } from '../../src/bytes.ts'
import { QatError } from '../../src/errors.ts'
import { exactCanonicalJson } from '../../src/exact-json.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { type KeyRecord, newFieldKey, type ReaderGroup } from '../../src/ledger/key-record.ts'
import { type PersonInSource, pseudonymOf } from '../../src/ledger/pseudonym.ts'
import { type FieldKey, sealFields, valueAt } from '../../src/ledger/sealed.ts'
import { SEAL_MAC, SEAL_MAC_DIGITS } from '../../src/ledger/sealed-repeats.ts'
import { sealing } from '../crypto/sealing.ts'
import { inParts } from '../platform/in-parts.ts'

export const SENDER_SECRET_BYTES = 32
const KEYS_MAX = 50_000
/** New keys that are made without a pause for other work. */
const PART_KEYS = 256
const DAY_MS = 86_400_000
/** An erasure can overtake a new key. */
const ATTEMPTS = 3

/** Whose key is needed. */
export interface KeyOwner {
  readonly subject: string
  /** Absent for raw records, which need no salt. */
  readonly source?: string
  readonly pseudonym?: true | undefined
}

export interface PersonKey {
  readonly key: FieldKey
  readonly salt?: string | undefined
  readonly pseudonym?: string | undefined
  /** Without it, an event with other values under the same id passes for a duplicate. */
  readonly macKey?: KeyObject | undefined
}

/** The erasure key store as a sender sees it now. */
export interface KeyHolders {
  /** The id of the decision that names the readers. */
  readonly decision: string
  readonly readers: readonly ReaderGroup[]
  /** The time of the last erasure, or 0. */
  readonly erasedMs: number
  readonly nowMs: number
  salts(people: readonly PersonInSource[]): Promise<readonly string[]>
  /** Returns the ids of the keys that were refused because their person is erased. */
  keep(records: readonly KeyRecord[]): Promise<readonly string[]>
}

class ErasedMeanwhile extends QatError<'unavailable'> {}

export class PersonKeys {
  readonly #secret: KeyObject
  readonly #keys = new Map<string, PersonKey>()
  /** Keys that are on their way to the holders. */
  readonly #pending = new Map<string, Promise<void>>()
  /** The decisions and the day for which the keys were made. */
  #validFor = ''
  #generation = 0

  /** @param secret known only to this sender */
  constructor(secret: Uint8Array = sealing.random(SENDER_SECRET_BYTES)) {
    this.#secret = createSecretKey(secret)
  }

  /** Calls `use` with the key of each owner. The keys may be zeroed as soon as it returns. */
  async with<T>(
    owners: readonly KeyOwner[],
    holders: KeyHolders,
    use: (keys: readonly PersonKey[]) => T,
  ): Promise<T> {
    const validFor = `${holders.decision} ${holders.erasedMs} ${Math.floor(holders.nowMs / DAY_MS)}`
    if (validFor !== this.#validFor || this.#keys.size >= KEYS_MAX) this.forget()
    this.#validFor = validFor
    // A call that began before a change of the readers must not leave its keys to later calls.
    const names = owners.map(({ subject, source = '', pseudonym = '' }) =>
      [holders.decision, holders.erasedMs, subject, source, pseudonym].join('\n'),
    )
    for (let attempt = 0; ; attempt++) {
      const missing = new Map<string, KeyOwner>()
      for (const [i, name] of names.entries()) if (!this.#keys.has(name)) missing.set(name, owners[i]!)
      if (missing.size === 0) return use(names.map((name) => this.#keys.get(name)!))
      if (attempt === ATTEMPTS)
        throw new ErasedMeanwhile('unavailable', 'A person was erased a moment ago. Try again.')
      await this.#obtain(missing, holders)
    }
  }

  /** The key of the MACs of a person's values. Nobody can derive it once the salt is erased. */
  macKey(salt: string): KeyObject {
    return createSecretKey(createHmac('sha256', this.#secret).update(fromHex(salt)).digest())
  }

  /** New keys are made from then on. */
  forget(): void {
    for (const { key } of this.#keys.values()) key.bytes.fill(0)
    this.#keys.clear()
    this.#generation++
  }

  async #obtain(missing: ReadonlyMap<string, KeyOwner>, holders: KeyHolders): Promise<void> {
    const ofOthers = new Set([...missing.keys()].map((name) => this.#pending.get(name)))
    const own = [...missing].filter(([name]) => !this.#pending.has(name))
    const makeAll = async () => {
      for (const part of inParts(own, PART_KEYS)) await this.#make(new Map(part), holders)
    }
    const making = makeAll().finally(() => {
      for (const [name] of own) this.#pending.delete(name)
    })
    for (const [name] of own) this.#pending.set(name, making)
    await making
    // Another call may fail for its own reasons. This one then makes the keys itself.
    await Promise.allSettled(ofOthers)
  }

  async #make(owners: ReadonlyMap<string, KeyOwner>, holders: KeyHolders): Promise<void> {
    const generation = this.#generation
    const salts = await saltsFor([...owners.values()], holders)
    const time = keyTime(holders)
    const made = [...owners].map(([name, owner]) => {
      const salt = salts.get(owner)
      const salted = owner.pseudonym && { salt: salt!, source: owner.source! }
      const { key, record } = newFieldKey(sealing, owner.subject, time, holders.readers, salted)
      const pseudonym = salted && pseudonymOf(salted.salt, owner.subject)
      return { name, record, found: { key, salt, pseudonym, macKey: salt ? this.macKey(salt) : undefined } }
    })
    try {
      const erased = await holders.keep(made.map(({ record }) => record))
      if (generation !== this.#generation) return
      for (const { name, found } of made) if (!erased.includes(found.key.id)) this.#keys.set(name, found)
    } finally {
      for (const { name, found } of made) if (this.#keys.get(name) !== found) found.key.bytes.fill(0)
    }
  }
}

/** The holders refuse keys from before an erasure, and the sender's clock may be behind. */
export function keyTime({ nowMs, erasedMs }: KeyHolders): string {
  return formatInstant(Math.max(nowMs, erasedMs + 1))
}

/** Only a pseudonym cannot do without its salt. Holders of earlier releases have none. */
export async function saltsFor(
  owners: readonly KeyOwner[],
  holders: Pick<KeyHolders, 'salts'>,
): Promise<ReadonlyMap<KeyOwner, string>> {
  const asking = owners.filter(({ source }) => source !== undefined)
  if (asking.length === 0) return new Map()
  try {
    const salts = await holders.salts(asking.map(({ subject, source }) => ({ subject, source: source! })))
    return new Map(asking.map((owner, i) => [owner, salts[i]!]))
  } catch (error) {
    if (!(error instanceof QatError) || asking.some(({ pseudonym }) => pseudonym)) throw error
    return new Map()
  }
}

/** Encrypts the values at the pointers, and sets the pseudonym. Throws FormatError. */
export function sealEvent(
  event: JsonObject,
  pointers: readonly string[],
  { key, pseudonym, macKey }: PersonKey,
): JsonObject {
  const sealed = sealFields(sealing, event, pointers, key)
  if (pseudonym !== undefined) sealed.subject = pseudonym
  if (macKey) {
    const name = JSON.stringify([event.source, event.id]).slice(1, -1)
    const values = exactCanonicalJson(Object.fromEntries(pointers.map((at) => [at, valueAt(event, at)!])))
    const mac = (text: string) =>
      createHmac('sha256', macKey).update(text).digest('hex').slice(0, SEAL_MAC_DIGITS)
    sealed[SEAL_MAC] = mac(`[${name}]`) + mac(`[${name},${values}]`)
  }
  return sealed
}
