/**
 * Deliveries that are on this node's disk, and whose events the ledger does not have yet. Deliveries that arrive at the same
 * time share one wait for the disk. The inbox has a store of its own, because the ledger writes whole blocks to the node's
 * store, and senders would wait for them.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { fromU64, fromUtf8, u64, utf8 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { parseExactJson } from '../../../src/exact-json.ts'
import { type JsonObject, object } from '../../../src/json.ts'
import { eventName } from '../../../src/ledger/entry.ts'
import { BLOCK_BYTES_MAX } from '../../../src/limits.ts'
import { FolderError } from '../../folder/layout.ts'
import type { Kernel, Kv } from '../../kernel/kernel.ts'
import { ServiceError } from '../../kernel/service.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import type { Received } from './receive.ts'

/** They are also in memory. An event takes 1 to 2 kB. */
const BYTES_MAX = 64 * 1_024 * 1_024
/** Of one webhook, so that a sender who floods the node leaves room for the others. */
const BYTES_EACH_MAX = BYTES_MAX / 2
const FOLDER = join('webhooks', 'inbox')
const RETRY_AFTER_MS = 5_000
const ALL = { from: u64(0), to: Uint8Array.of(255) }

export interface Kept extends Received {
  /** Later deliveries have higher numbers. */
  readonly number: number
  /** When it came, in ms since 1970. */
  readonly time: number
  /** Length on the disk. */
  readonly bytes: number
}

/** Opens the inbox in a node's folder. Throws FolderError. */
export async function openInbox(kernel: Pick<Kernel, 'dir' | 'openStore'>): Promise<Inbox> {
  try {
    return await Inbox.open(await kernel.openStore(FOLDER))
  } catch (cause) {
    const path = join(kernel.dir, FOLDER)
    const message =
      `${path} has the deliveries of webhooks that the ledger does not have yet, and cannot be read: ` +
      `${errorMessage(cause)} To start without them, move the directory away, and have the senders ` +
      'redeliver them.'
    throw new FolderError('folder-damaged', message, {}, { cause })
  }
}

/** For a node that no longer has webhooks. What still waits in its inbox stays there. */
export async function purgeUnusedInbox(kernel: Pick<Kernel, 'dir' | 'openStore' | 'logger'>): Promise<void> {
  if (!existsSync(join(kernel.dir, FOLDER))) return
  try {
    await (await openInbox(kernel)).close()
  } catch (error) {
    kernel.logger.warn({ error: errorMessage(error) }, 'the unused inbox of webhooks cannot be cleaned up')
  }
}

export class Inbox {
  readonly #kv: Kv
  /** By number, the oldest first. */
  readonly #kept = new Map<number, Kept>()
  /** By source and id of an event: the first delivery that has it. */
  readonly #byEvent = new Map<string, Kept>()
  readonly #writes = new SerialQueue()
  /** Deliveries for the next write, and its end. */
  #arrived: Kept[] = []
  #writing: Promise<void> | undefined
  #last = 0
  #bytes = 0
  /** By name of the sender. */
  readonly #bytesOf = new Map<string, number>()
  #hasFailed = false
  /** Whether the files may still hold removed deliveries. An earlier run may have left some. */
  #hasRemains = true
  #purging: Promise<void> | undefined

  private constructor(kv: Kv) {
    this.#kv = kv
  }

  static async open(kv: Kv): Promise<Inbox> {
    const inbox = new Inbox(kv)
    for await (const [key, value] of kv.range(ALL)) inbox.#hold(decode(fromU64(key), value), value)
    return inbox
  }

  get size(): number {
    return this.#kept.size
  }

  /** The oldest first. Each use of their `events` reads them again. */
  values(): IterableIterator<Kept> {
    return this.#kept.values()
  }

  /** The delivery with an event of this name (`nameOf`). */
  with(name: string): Kept | undefined {
    return this.#byEvent.get(name)
  }

  /** Resolves once the delivery is on the disk. Throws ServiceError if there is no room, or the disk fails. */
  add(received: Received, time: number): Promise<void> {
    const own = this.#bytesOf.get(received.sender.name) ?? 0
    if (this.#bytes >= BYTES_MAX || own >= BYTES_EACH_MAX) {
      const message = 'Too many deliveries are waiting for the ledger. Send this one again later.'
      throw new ServiceError('overloaded', message, { retryAfterMs: RETRY_AFTER_MS })
    }
    this.#arrived.push({ ...received, number: ++this.#last, time, bytes: 0 })
    this.#writing ??= this.#writes.run(() => {
      this.#writing = undefined
      return this.#write(this.#arrived.splice(0))
    })
    return this.#writing
  }

  async #write(arrived: readonly Kept[]): Promise<void> {
    const records = arrived.map((delivery) => ({ key: u64(delivery.number), value: encode(delivery) }))
    try {
      if (this.#hasFailed) await this.#kv.reopen()
      this.#hasFailed = false
      await this.#kv.write(records, true)
    } catch (cause) {
      this.#hasFailed = true
      const message = `The node cannot store the delivery: ${errorMessage(cause)}`
      throw new ServiceError('unavailable', message, { retryAfterMs: RETRY_AFTER_MS }, { cause })
    }
    for (const [i, delivery] of arrived.entries()) {
      const { value } = records[i]!
      this.#hold({ ...delivery, bytes: value.length }, value)
    }
  }

  #hold({ events, ...about }: Kept, value: Uint8Array): void {
    const { number, sender, bytes } = about
    // As objects, events can take twenty times the memory.
    const kept: Kept = {
      ...about,
      get events() {
        return eventsIn(value)
      },
    }
    this.#kept.set(number, kept)
    this.#last = Math.max(this.#last, number)
    this.#count(sender.name, bytes)
    for (const name of events.map(nameOf)) if (!this.#byEvent.has(name)) this.#byEvent.set(name, kept)
  }

  #count(name: string, bytes: number): void {
    this.#bytes += bytes
    this.#bytesOf.set(name, (this.#bytesOf.get(name) ?? 0) + bytes)
  }

  /** Not synced: what comes back after a crash is recorded once all the same. */
  async remove(deliveries: readonly Kept[]): Promise<void> {
    for (const { number, bytes, events, sender } of deliveries) {
      if (this.#kept.delete(number)) this.#count(sender.name, -bytes)
      for (const name of events.map(nameOf))
        if (this.#byEvent.get(name)?.number === number) this.#byEvent.delete(name)
    }
    const keys = deliveries.map(({ number }) => ({ key: u64(number) }))
    // Only the next start would notice a failure, and submit them again.
    await this.#writes
      .run(() => this.#kv.write(keys, false))
      .catch(() => {
        this.#hasFailed = true
      })
    this.#hasRemains ||= keys.length > 0
  }

  /** Rewrites the files without the removed deliveries, which would otherwise outlast their retention. Never rejects. */
  purge(): Promise<void> {
    if (this.#hasRemains && !this.#purging) {
      this.#hasRemains = false
      this.#purging = this.#kv
        .compact?.(ALL)
        .catch(() => {
          this.#hasFailed = true
          this.#hasRemains = true
        })
        .finally(() => {
          this.#purging = undefined
        })
    }
    return this.#purging ?? Promise.resolve()
  }

  async close(): Promise<void> {
    await this.#writes.idle()
    await this.#purging
    await this.purge()
    await this.#kv.close()
  }
}

/** An event is known by its source and id. */
export function nameOf({ source, id }: JsonObject): string {
  return eventName(String(source), String(id))
}

/** Each event is on a line of its own, so that it is not nested deeper than the ledger accepts. */
function encode({ events, sender, isVerbatim, isMapped, time }: Kept): Uint8Array {
  return utf8(
    [{ time, sender, isVerbatim, isMapped }, ...events].map((line) => JSON.stringify(line)).join('\n'),
  )
}

function decode(number: number, value: Uint8Array): Kept {
  const [about = ''] = fromUtf8(value).split('\n')
  return {
    ...(JSON.parse(about) as Pick<Kept, 'time' | 'sender' | 'isVerbatim' | 'isMapped'>),
    events: eventsIn(value),
    number,
    bytes: value.length,
  }
}

function eventsIn(value: Uint8Array): JsonObject[] {
  const [, ...events] = fromUtf8(value).split('\n')
  return events.map((event) => object(parseExactJson(event, BLOCK_BYTES_MAX), 'The event'))
}
