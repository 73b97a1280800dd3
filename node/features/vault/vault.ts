/**
 * The vault of a ledger: the keys of sealed fields, on the nodes that the admins have named (the holders). Each node takes
 * records and questions, and passes them on to the holders. A record is kept once a majority of them has it.
 */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { utf8 } from '../../../src/bytes.ts'
import { FormatError, RefusedError } from '../../../src/errors.ts'
import { array, type Json, type JsonObject, object, parseJson, text, texts } from '../../../src/json.ts'
import {
  type KeyRecord,
  keyRecordId,
  keyRecordJson,
  readKeyRecord,
  readWrappedKeys,
} from '../../../src/ledger/key-record.ts'
import {
  PERSON_SALTS_MAX,
  type PersonInSource,
  readPersonInSource,
  readSalt,
} from '../../../src/ledger/pseudonym.ts'
import { isHash } from '../../../src/ledger/sealed.ts'
import { type ErasedPerson, erasureId, readErasedPerson } from '../../../src/ledger/vault-decisions.ts'
import { ownEvent } from '../../api/own-event.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { type FeedItem, ServiceError } from '../../kernel/service.ts'
import { inParts } from '../../platform/in-parts.ts'
import { openKeyFile } from '../../platform/key-file.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { type Decided, type DecidedErasure, erasureIn } from './decided.ts'
import { ERASED_TYPE, erasedEvent } from './erased-event.ts'
import { ANSWER_BYTES_MAX, FEATURE, Holders } from './holders.ts'
import { KeyStore, type OfferedSalt } from './key-store.ts'
import { ignoreCorrupt } from './slot-keys.ts'

/** The keys of persons, in the folder of a node. */
export const KEYS_PATH = join(FEATURE, 'keys')
/** The holder that asks for the salts of erasures has to answer in time itself. */
const SALTS_MS = 2_000
/** Erasures of one person. */
const SALTS_MAX = 1_000
/** Ids in one answer. */
const IDS_MAX = 500
/** More than fit into a question. */
const ITEMS_MAX = 4_096
/** Records that a holder fetches at a time. */
const FETCHES_MAX = 16

export class Vault {
  readonly #kernel: Kernel
  readonly #decided: Decided
  readonly #holders: Holders
  #store: Promise<KeyStore> | undefined
  readonly #erasing = new SerialQueue()
  /** Decisions that were applied to the store since it was opened. */
  #erasures = 0
  /** Erasures whose person this node has found by the record of a key, which proves whose it is. */
  readonly #erasedByKey = new Set<string>()

  constructor(kernel: Kernel, decided: Decided) {
    this.#kernel = kernel
    this.#decided = decided
    this.#holders = new Holders(kernel, decided, (question) => this.answer(question))
  }

  /**
   * Keeps records on a majority of the holders. Returns the ids of those that came after their person was erased: nobody
   * will read these fields. Throws ServiceError `unavailable` if too few holders answer.
   */
  async keep(records: readonly KeyRecord[]): Promise<string[]> {
    const kept = await this.#holders.inQuestions(records.map(keyRecordJson), async (part) => {
      const votes = (answers: readonly JsonObject[][], i: number) =>
        answers.filter((each) => each[i]!.kept === true).length
      // One liar must not decide that a person is erased.
      const agree = (answers: readonly JsonObject[][], needed: number) =>
        part.every((_, i) => Math.max(votes(answers, i), answers.length - votes(answers, i)) >= needed)
      const ask = (holder: string) => this.#holders.askEach(holder, 'keep', part)
      const answers = (await this.#holders.majority(ask, { agree })).map(({ found }) => found)
      return part.map((_, i) => 2 * votes(answers, i) > answers.length)
    })
    return records.filter((_, i) => !kept[i]).map(keyRecordId)
  }

  /**
   * The salt of each person. A salt in use is on a majority. Otherwise the first holder that answers decides, so that concurrent
   * senders agree.
   */
  async salts(all: readonly PersonInSource[]): Promise<string[]> {
    const erasedMs = await this.#decided.lastErasureMs()
    return this.#holders.inQuestions(all, async (people) => {
      const ask = async (holder: string) => {
        const { salts } = await this.#holders.ask(holder, { people, erasedMs })
        return array(salts, '"salts"', people.length, people.length).map(readOffer)
      }
      const used = (answers: readonly OfferedSalt[][], i: number) =>
        answers.flatMap((each) => (each[i]!.isUsed ? [each[i]!.salt] : [])).sort()[0]
      const wantsAll = (answers: readonly OfferedSalt[][]) => people.some((_, i) => !used(answers, i))
      const answers = (await this.#holders.majority(ask, { wantsAll })).map(({ found }) => found)
      return people.map((_, i) => used(answers, i) ?? answers[0]![i]!.salt)
    })
  }

  /** The salts of all pseudonyms of a person. Each was on a majority before its first event, so any majority has them all. */
  async saltsInUse(subject: string): Promise<string[]> {
    const erasedMs = await this.#decided.lastErasureMs()
    const ask = async (holder: string) => {
      const { salts } = await this.#holders.ask(holder, { pseudonyms: subject, erasedMs })
      return array(salts, '"salts"', 0, PERSON_SALTS_MAX).map(readSalt)
    }
    // A new holder may have yet to catch up.
    const answers = await this.#holders.majority(ask, { wantsAll: () => true })
    return [...new Set(answers.flatMap(({ found }) => found))].sort()
  }

  /** Keys for their readers, by their ids. It lacks those that no holder that answers has. */
  async get(ids: readonly string[]): Promise<Map<string, KeyRecord['readers']>> {
    const found = new Map<string, KeyRecord['readers']>()
    // This node's own copy first: the hash of its record was checked, and another holder could answer with anything.
    const own = (await this.#holders.all()).filter((holder) => holder === this.#kernel.name)
    for (const holder of [...own, ...(await this.#holders.others())]) {
      const wanted = ids.filter((id) => !found.has(id))
      if (wanted.length === 0) break
      const keys = await this.#holders
        .askEach(holder, 'readers', wanted)
        .then((answers) => answers.map(({ readers }) => readers !== undefined && readWrappedKeys(readers)))
        .catch(() => [])
      for (const [i, readers] of keys.entries()) if (readers) found.set(wanted[i]!, readers)
    }
    return found
  }

  /** Ids of all keys of a person. The holders remember that the coming erasure is about this person. */
  async find({ subject, salt }: ErasedPerson): Promise<string[]> {
    const holders = await this.#holders.all()
    if (!holders.includes(this.#kernel.name)) {
      const message = `This node keeps no keys, and must not learn whose keys there are. Ask one of: ${holders.join(', ')}.`
      throw new RefusedError('not-permitted', message)
    }
    const answers = await this.#holders.majority(async (holder) =>
      idsFrom((await this.#holders.ask(holder, { find: { subject, salt } })).ids),
    )
    const store = await this.#ownStore()
    // The majority need not include this node.
    await store.announce({ subject, salt })
    // A lying holder could name keys of other persons. The record of a key proves whose it is.
    for (const { holder, found: ids } of answers)
      for (const id of await store.lacking(ids)) if (!(await this.#fetch(store, id, holder))) break
    return (await store.idsOf(subject)).sort()
  }

  /** This node's records, by their ids, except for corrupt ones. */
  async recordsOf(ids: readonly string[]): Promise<Map<string, KeyRecord>> {
    const store = await this.#ownStore()
    const records = new Map<string, KeyRecord>()
    for (const id of ids) {
      const record = await store.readable(id)
      if (record) records.set(id, record)
    }
    return records
  }

  /** Keeps the record of a key that this node lacks. False if the holder does not give it. */
  async #fetch(store: KeyStore, id: string, holder: string): Promise<boolean> {
    const found = await this.#holders
      .ask(holder, { get: id })
      .then(({ record }) => (record === undefined ? undefined : readKeyRecord(record)))
      .catch(() => undefined)
    if (!found || keyRecordId(found) !== id) return false
    await store.keep(found)
    return true
  }

  /** Answers another node, or this one. Only holders get records, since those name persons. */
  async answer(question: JsonObject, from = this.#kernel.name): Promise<JsonObject> {
    const seenMs = await this.#decided.lastErasureMs()
    const store = await this.#ownStore()
    const { keep, readers, more, people, pseudonyms, erasedMs, get, find, announced, saltsOf, ids } = question
    if (keep !== undefined)
      return answerEach(keep, more, async (item) => {
        const record = readKeyRecord(item)
        if (record.salt === undefined) await this.#learnErasures(store, record)
        return { kept: await store.keep(record, true) }
      })
    if (readers !== undefined)
      return answerEach(readers, more, async (id) => {
        const record = await store.readable(hashOf(id))
        return record ? { readers: keyRecordJson(record).readers! } : {}
      })
    if (Number(erasedMs) > seenMs)
      throw new ServiceError('unavailable', `${this.#kernel.name} has not seen the last erasure yet.`)
    if (people !== undefined)
      return { salts: await store.offer(array(people, '"people"', 1, ITEMS_MAX).map(readPersonInSource)) }
    if (pseudonyms !== undefined) return { salts: store.saltsInUse(text(pseudonyms, '"pseudonyms"', 1_024)) }
    if (!(await this.#holders.all()).includes(from))
      throw new RefusedError(
        'not-permitted',
        `${from} keeps no keys, and must not learn whose keys there are.`,
      )
    if (get !== undefined) {
      const record = await store.get(hashOf(get))
      return record ? { record: keyRecordJson(record) } : {}
    }
    if (find !== undefined) {
      const person = readErasedPerson(find)
      await store.announce(person)
      return { ids: await store.idsOf(person.subject) }
    }
    if (announced !== undefined) {
      const person = await store.announced(text(announced, '"announced"', 64))
      return person ? { person: { ...person } } : {}
    }
    if (saltsOf !== undefined) return { salts: await store.saltsOf(text(saltsOf, '"saltsOf"', 1_024)) }
    return { ids: await store.ids(ids === '' ? undefined : hashOf(ids), IDS_MAX) }
  }

  readonly answerPeer = async (from: string, question: Uint8Array): Promise<Uint8Array> =>
    utf8(
      JSON.stringify(await this.answer(object(parseJson(question, ANSWER_BYTES_MAX), 'The question'), from)),
    )

  /** Carries out an erasure on this node, if it keeps keys. */
  readonly onErasure = async (item: FeedItem): Promise<void> => {
    const erasure = item.kind === 'entry' ? erasureIn(item.entry) : undefined
    if (!erasure || !(await this.#isHolder())) return
    const { id, keys, untilMs, entry } = erasure
    const store = await this.#ownStore()
    const person = await this.#personOf(erasure)
    await this.#forgetAbandoned(store, erasure, person)
    await store.erase(person?.subject, keys, untilMs, person?.salt)
    const { outbox, ledger, name, clock, logger } = this.#kernel
    await outbox.record(erasedEvent(id, entry.id, { ledger, node: name, nowMs: clock.now() }))
    logger.info({ erasure: id }, 'the keys of an erased person are destroyed on this node')
  }

  /** Forgets whose data an erasure was about, once all holders have carried it out. */
  readonly onErased = async (item: FeedItem): Promise<void> => {
    const own = item.kind === 'entry' ? ownEvent(item.entry) : undefined
    if (own?.event.type !== ERASED_TYPE || !(await this.#isHolder())) return
    await this.#forgetIfDone(String(own.event.subject))
  }

  /**
   * Forgets the person's earlier erasures that were never decided. It precedes the destruction of the keys, because a holder that
   * was away knows the person only by them.
   */
  async #forgetAbandoned(
    store: KeyStore,
    { keys, untilMs }: DecidedErasure,
    person: ErasedPerson | undefined,
  ): Promise<void> {
    for (const other of await store.announcedBefore(untilMs)) {
      const isSame = person
        ? person.subject === other.subject
        : (await store.idsOf(other.subject)).some((key) => keys.includes(key))
      const id = erasureId(other)
      if (isSame && (await this.#decided.erasures(id)).length === 0) await store.forget(id)
    }
  }

  async #forgetIfDone(erasure: string): Promise<void> {
    const store = await this.#ownStore()
    if (!(await store.announced(erasure))) return
    const { pending } = await this.#decided.progress(erasure)
    if (pending.length === 0) await store.forget(erasure)
  }

  /**
   * Fetches the records that other holders have and this node lacks, because it was away or is new. A majority has each
   * record, so one holder after another can be replaced.
   */
  async fill(signal: AbortSignal): Promise<void> {
    if (!(await this.#decided.rules())?.holders.includes(this.#kernel.name)) return
    const store = await this.#ownStore()
    // A holder that never erased may have been replaced.
    for (const { id } of await this.#decided.erasures()) await this.#forgetIfDone(id)
    for (const holder of await this.#holders.others()) {
      for (let after = ''; !signal.aborted; ) {
        // A holder that is behind still has erased keys, which this node may not recognize.
        const erasedMs = await this.#decided.lastErasureMs()
        const ids = await this.#holders
          .ask(holder, { ids: after, erasedMs })
          .then((answer) => idsFrom(answer.ids))
          .catch(() => [])
        for (const part of inParts(await store.lacking(ids), FETCHES_MAX))
          if (!signal.aborted) await Promise.all(part.map((id) => this.#fetch(store, id, holder)))
        const last = ids.at(-1)
        // The ids ascend. Otherwise a lying holder could keep this node busy for ever.
        if (last === undefined || last <= after) break
        after = last
      }
    }
  }

  async close(): Promise<void> {
    await (await this.#store?.catch(() => undefined))?.close()
  }

  /** Also true for a former holder that still has its file of keys: it has to erase, too. */
  async #isHolder(): Promise<boolean> {
    return (
      (await this.#decided.rules())?.holders.includes(this.#kernel.name) === true ||
      existsSync(this.#keysPath)
    )
  }

  get #keysPath(): string {
    return join(this.#kernel.dir, KEYS_PATH)
  }

  /**
   * Whose data an erasure is about. A node that was away asks the other holders. Throws if none of them knows it and some do
   * not answer: the follower then tries again.
   */
  async #personOf({ id }: DecidedErasure): Promise<ErasedPerson | undefined> {
    const store = await this.#ownStore()
    const own = await store.announced(id)
    if (own || this.#erasedByKey.has(id)) return own
    let silent = 0
    for (const holder of await this.#holders.others()) {
      const person = await this.#holders
        .ask(holder, { announced: id })
        .then((answer) => (answer.person === undefined ? undefined : readErasedPerson(answer.person)))
        .catch(() => void silent++)
      // Otherwise a lying holder could have this node destroy the keys of somebody else.
      if (!person || erasureId(person) !== id) continue
      await store.announce(person)
      return person
    }
    if (silent === 0) return undefined
    throw new ServiceError(
      'unavailable',
      `${silent} of the nodes that know whose data to erase do not respond.`,
    )
  }

  /**
   * A key that comes late, say from a spool, may be of a person who was erased before this node became a holder. Other holders
   * know the salts of such erasures, and the salt proves that the erasure was about this person.
   */
  async #learnErasures(store: KeyStore, { subject, time }: KeyRecord): Promise<void> {
    if (Date.parse(time) > (await this.#decided.lastErasureMs())) return
    const others = await this.#holders.others()
    const asked = await Promise.allSettled(
      others.map(async (holder) => {
        const { salts } = await this.#holders.ask(holder, { saltsOf: subject }, SALTS_MS)
        return texts(salts, '"salts"', 0, SALTS_MAX, 64)
      }),
    )
    const answers = asked.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []))
    // Without them no majority keeps the key either. The sender tries again.
    if (others.length > 0 && answers.length === 0)
      throw new ServiceError('unavailable', 'No other holder says whether the person was erased.')
    const salts = new Set(answers.flat())
    for (const salt of salts) {
      for (const { untilMs } of await this.#decided.erasures(erasureId({ subject, salt })))
        await store.erase(subject, [], untilMs, salt)
    }
  }

  /** Throws FormatError if this node keeps no keys. */
  async #ownStore(): Promise<KeyStore> {
    if (!this.#store && !(await this.#isHolder()))
      throw new FormatError('bad-field', `${this.#kernel.name} keeps no keys.`)
    this.#store ??= this.#openStore().catch((error: unknown) => {
      this.#store = undefined
      throw error
    })
    const store = await this.#store
    await this.#erasing.run(() => this.#applyErasures(store))
    return store
  }

  /** No answer may have what a final decision has erased. The folder may also be an old copy, from before an erasure. */
  async #applyErasures(store: KeyStore): Promise<void> {
    for (const erasure of await this.#decided.erasuresAfter(this.#erasures)) {
      const { id, keys, untilMs } = erasure
      const person = await store.announced(id).catch(ignoreCorrupt)
      const valid = keys.filter(isHash)
      if ((await store.lacking(valid)).length < valid.length) this.#erasedByKey.add(id)
      if (person || this.#erasedByKey.has(id)) await this.#forgetAbandoned(store, erasure, person)
      await store.erase(person?.subject, valid, untilMs, person?.salt)
      this.#erasures++
    }
  }

  async #openStore(): Promise<KeyStore> {
    const kv = await this.#kernel.openStore(join(FEATURE, 'records'))
    const slots = await openKeyFile(this.#keysPath)
    const onCorrupt = (slot: number, isRepaired: boolean) =>
      this.#kernel.logger.error(
        { slot },
        isRepaired
          ? 'a corrupt key of the erasure key store was repaired; check the disk'
          : 'a key of the erasure key store is corrupt; the node cannot serve the records under it',
      )
    return KeyStore.open(kv, slots, onCorrupt).catch(async (error: unknown) => {
      await Promise.all([kv.close(), slots.close()])
      throw error
    })
  }
}

async function answerEach(
  first: Json,
  more: Json | undefined,
  answer: (item: Json) => Promise<JsonObject>,
): Promise<JsonObject> {
  const [own, ...others] = await Promise.all(
    [first, ...array(more ?? [], '"more"', 0, ITEMS_MAX)].map(answer),
  )
  return { ...own, ...(more !== undefined && { more: others }) }
}

function readOffer(json: Json): OfferedSalt {
  const { salt, isUsed } = object(json, 'A salt')
  return { salt: readSalt(salt), isUsed: isUsed === true }
}

function idsFrom(ids: Json | undefined): string[] {
  return array(ids, '"ids"', 0, Number.MAX_SAFE_INTEGER).map(hashOf)
}

function hashOf(value: Json | undefined): string {
  const hash = text(value, 'The id of a key', 64)
  if (/^[0-9a-f]{64}$/.test(hash)) return hash
  throw new FormatError('bad-hex', 'The id of a key has 64 hex digits.')
}
