/**
 * A mirror in MongoDB. The `_id` of a document follows from its place in the log. So after a crash documents are written
 * again, and no transaction is needed, which only replica sets have.
 */
import {
  BSON,
  type Db,
  Decimal128,
  MongoBulkWriteError,
  MongoClient,
  type Collection as MongoCollection,
  type WriteError,
} from 'mongodb'
import { equalBytes } from '../../../src/bytes.ts'
import { SpelledNumber } from '../../../src/exact-json.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { withoutCredentials } from '../../platform/text.ts'
import { explained } from './database-errors.ts'
import { COLLECTIONS, type Collection, type Document, type Documents } from './documents.ts'
import {
  busy,
  type Cursor,
  type Difference,
  DOCUMENTS_AT_ONCE,
  isOutdated,
  MIRROR_VERSION,
  type MirrorTarget,
} from './mirror-target.ts'

const { EJSON } = BSON

const DATABASE = 'qat'
const CONNECT_MS = 10_000
/** A database that is cut off does not end its connections. */
const ANSWER_MS = 60_000
const DUPLICATE_KEY = 11_000
const STRAYS_MAX = 100

/** In the collection `mirror`. */
const CURSOR_ID = 'cursor'

type Stored = Record<string, unknown> & { _id: string }

/** What people search for, each with the time. */
const SEARCHED = ['type', 'source', 'subject', 'submitter'] as const

export class MongoTarget implements MirrorTarget {
  readonly name: string
  readonly pauseMs = 1_000
  readonly documentsAtOnce = DOCUMENTS_AT_ONCE
  readonly #client: MongoClient
  readonly #db: Db

  private constructor(name: string, client: MongoClient, db: Db) {
    this.name = name
    this.#client = client
    this.#db = db
  }

  /** Connects. The database is that of the URL, or `qat`. */
  static async open(url: string): Promise<MongoTarget> {
    const name = withoutCredentials(url)
    return explained(name, async () => {
      const client = new MongoClient(url, {
        appName: 'qat mirror',
        // These options would override those of the address.
        ...(!/[?&]serverSelectionTimeoutMS=/i.test(url) && { serverSelectionTimeoutMS: CONNECT_MS }),
        socketTimeoutMS: ANSWER_MS,
        writeConcern: { w: 'majority', journal: true, wtimeoutMS: ANSWER_MS },
      })
      try {
        await client.connect()
        const [, database = DATABASE] = /^[^:]+:\/\/[^/]+\/([^?]+)/.exec(url) ?? []
        return new MongoTarget(name, client, client.db(decodeURIComponent(database)))
      } catch (error) {
        await client.close()
        throw error
      }
    })
  }

  prepare(): Promise<void> {
    return explained(this.name, async () => {
      const found = await this.#cursors.findOne({ _id: CURSOR_ID })
      if (!isOutdated(this.name, found?.version as number | undefined)) return
      await createIndexes(this.#client, this.#db)
      const version = { $set: { version: MIRROR_VERSION } }
      await this.#cursors.updateOne({ _id: CURSOR_ID }, version, { upsert: true })
    })
  }

  cursor(): Promise<Cursor | undefined> {
    return explained(this.name, async () => {
      const found = await this.#cursors.findOne({ _id: CURSOR_ID })
      if (found?.ledger === undefined) return undefined
      const { ledger, first, size, certificate } = found
      return {
        ledger: String(ledger),
        first: Number(first),
        size: Number(size),
        certificate: String(certificate),
      }
    })
  }

  async write(documents: Documents, from: Cursor | undefined, to: Cursor): Promise<void> {
    const isMoved = await explained(this.name, async () => {
      await Promise.all(COLLECTIONS.map((name) => this.#insert(name, documents[name])))
      return this.#moveCursor(from, to)
    })
    if (!isMoved) throw busy(this.name)
  }

  stored(_collection: Collection, document: Document): JsonObject {
    return comparable(encoded(document))
  }

  read(collection: Collection, from: number, to: number): Promise<JsonObject[]> {
    return explained(this.name, async () => {
      const found = await this.#collection(collection)
        .find({ index: { $gte: from, $lt: to } }, { raw: true })
        .toArray()
      return found.map((bytes) => comparableBytes(bytes as unknown as Uint8Array))
    })
  }

  strays(collection: Collection, first: number, size: number): Promise<string[]> {
    return explained(this.name, async () => {
      const found = await this.#collection(collection)
        .find(
          // In this form both conditions use the index, and find what is no number, too.
          { $or: [{ index: { $not: { $gte: first } } }, { index: { $not: { $lt: size } } }] },
          { projection: { _id: 1 }, limit: STRAYS_MAX },
        )
        .toArray()
      return found.map((document) => String(comparable(document)._id))
    })
  }

  alterations(): Promise<Difference[]> {
    return explained(this.name, async () => {
      const listed = this.#db.listCollections(
        { name: { $in: [...COLLECTIONS] } },
        { nameOnly: false as const },
      )
      const found: Difference[] = []
      for (const { name, type = 'collection', options = {} } of await listed.toArray()) {
        const collection = name as Collection
        if (type !== 'collection') {
          found.push({ collection, id: type, what: 'changed' })
          continue
        }
        // Such as a validator, a size at which old documents go, or a collation that finds others than those asked for.
        found.push(...Object.keys(options).map((id) => ({ collection, id, what: 'added' }) as const))
        const indexes = await this.#db.collection(name).indexes()
        for (const { name: id = '', expireAfterSeconds } of indexes) {
          if (expireAfterSeconds !== undefined) found.push({ collection, id, what: 'added' })
        }
      }
      return found
    })
  }

  async close(): Promise<void> {
    await this.#client.close()
  }

  get #cursors(): MongoCollection<Stored> {
    return this.#db.collection('mirror')
  }

  #collection(name: Collection): MongoCollection<Stored> {
    return this.#db.collection(name)
  }

  async #insert(name: Collection, documents: readonly Document[]): Promise<void> {
    if (documents.length === 0) return
    try {
      await this.#collection(name).insertMany(documents.map(encoded), { ordered: false })
    } catch (error) {
      // All that is missing was written before a crash. A lost connection and a failover also end as this kind of error,
      // and then the errors do not account for every document, or the write was not acknowledged by a majority.
      if (!(error instanceof MongoBulkWriteError)) throw error
      const repeated = [error.writeErrors].flat().filter(isRepeated).length
      const isAcknowledged = error.result.getWriteConcernError() === undefined
      if (!isAcknowledged || error.insertedCount + repeated !== documents.length) throw error
    }
  }

  /** False if another process has moved it. */
  async #moveCursor(from: Cursor | undefined, to: Cursor): Promise<boolean> {
    const at = from?.size ?? { $exists: false }
    const { matchedCount } = await this.#cursors.updateOne({ _id: CURSOR_ID, size: at }, { $set: { ...to } })
    return matchedCount === 1
  }
}

/** Somebody may have added a unique index for another field, which would keep new documents out. */
function isRepeated({ code, errmsg = '' }: WriteError): boolean {
  return code === DUPLICATE_KEY && /index: _id_/.test(errmsg)
}

async function createIndexes(client: MongoClient, db: Db): Promise<void> {
  const { msg } = await db.admin().command({ hello: 1 })
  // Ids are unique within a shard only, unless they decide about the shard.
  const isSharded = msg === 'isdbgrid'
  for (const name of COLLECTIONS) {
    if (isSharded) {
      const shardCollection = `${db.databaseName}.${name}`
      await client.db('admin').command({ shardCollection, key: { _id: 'hashed' } })
    }
    await db.collection(name).createIndex({ index: 1 })
  }
  const logs = db.collection('audit_logs')
  await logs.createIndexes([
    ...SEARCHED.map((field) => ({ key: { [field]: 1, recorded: 1 } })),
    { key: { timestamp: 1 } },
    { key: { entryId: 1 } },
  ])
}

/** The document with numbers to the last digit. */
function encoded(document: Document): Stored {
  return toBson(document) as Stored
}

function toBson(value: unknown): unknown {
  if (value instanceof SpelledNumber) return Decimal128.fromString(value.spelled)
  if (Array.isArray(value)) return value.map(toBson)
  return isObject(value) ? mapped(value, toBson) : value
}

/**
 * The driver hides some edits, which queries and other programs notice: a second field of the same name, or a text of another
 * type. Such a document is written with other bytes than it was read.
 */
function comparableBytes(bytes: Uint8Array): JsonObject {
  const document = BSON.deserialize(bytes, { validation: { utf8: false } }) as Stored
  const isWhole = equalBytes(BSON.serialize(document), bytes)
  return { ...comparable(document), ...(!isWhole && { BSON: 'other types, or a field twice' }) }
}

/**
 * A document for comparison. Values of other types than JSON's get an object with the name of their type, and objects one more
 * level, so that no object looks like a date.
 */
function comparable({ _id, ...fields }: Stored): JsonObject {
  return {
    // With its type: the number 7.1 is another id than the text.
    _id: typeof _id === 'string' ? _id : EJSON.stringify(_id, { relaxed: false }),
    ...mapped(fields as JsonObject, toJson),
  }
}

function toJson(value: unknown): Json {
  if (Array.isArray(value)) return value.map(toJson)
  if (isObject(value)) return { object: mapped(value, toJson) }
  if (value instanceof Date) return { date: value.getTime() }
  return typeof value === 'object' && value !== null ? { other: EJSON.stringify(value) } : (value as Json)
}

function mapped<T>(value: JsonObject, change: (member: Json) => T): Record<string, T> {
  return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, change(member)]))
}
