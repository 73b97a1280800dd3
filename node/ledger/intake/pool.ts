/**
 * Admitted entries that are in no applied block yet. Their signatures have been verified, so each entry counts against
 * the submitter that really signed it. A signed group counts as one entry.
 *
 * The room is shared. In addition each submitter has a reserved share, and so has each token and peer that sends
 * entries: one of them cannot lock out the others.
 */
import { bytesInBlock } from '../../../src/ledger/chain.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { eventLeavesOf, leavesOf } from '../../../src/ledger/group.ts'

/** Enough for seconds of full load. Clients that submit more are told to retry later. */
const SUBMITTED_ENTRIES_MAX = 4_096
const SUBMITTED_BYTES_MAX = 24 * 1024 * 1024
/** Reserved for all submitters together, in equal shares. */
const RESERVED_ENTRIES = 1_024
const RESERVED_BYTES = 6 * 1024 * 1024
/** Reserved for each token and peer. There are at most a few hundred of them. */
const SENDER_ENTRIES = 32
const SENDER_BYTES = 256 * 1024
/** Limits with forwarded entries. Each peer sends a bounded window, and would only resend what is turned away. */
export const POOL_ENTRIES_MAX = 16_384
const POOL_BYTES_MAX = 64 * 1024 * 1024

interface Held {
  readonly entries: Map<string, Entry>
  bytes: number
}

export class Pool {
  readonly #entries = new Map<string, Entry>()
  /** By the submitter's key id, in the order of admission. */
  readonly #bySubmitter = new Map<string, Held>()
  readonly #bySender = new Map<string, { entries: number; bytes: number }>()
  readonly #senders = new Map<string, string>()
  #turn = 0
  /** The leaf with each event, by the event's name. */
  readonly #events = new Map<string, Entry>()
  /** The group of each event leaf, by the leaf's id. */
  readonly #groups = new Map<string, { readonly group: Entry; readonly leaf: Entry }>()
  /** Ids of entries that are also on disk, because they were acknowledged as pending. */
  readonly #kept = new Set<string>()
  #bytes = 0

  get size(): number {
    return this.#entries.size
  }

  /** Whether the shared room is full. Forwarded entries have a larger limit than those of this node's clients. */
  #isFull(forwarded: boolean): boolean {
    const [entries, bytes] = forwarded
      ? [POOL_ENTRIES_MAX, POOL_BYTES_MAX]
      : [SUBMITTED_ENTRIES_MAX, SUBMITTED_BYTES_MAX]
    return this.#entries.size >= entries || this.#bytes >= bytes
  }

  /**
   * Whether there is room for an entry: shared room, or the reserved share of its submitter or of `sender`.
   * @param submitters number of submitters that the ledger has
   * @param forwarded another node has accepted the entry already, or this node did before it restarted
   */
  hasRoom(entry: Entry, submitters: number, forwarded: boolean, sender?: string): boolean {
    if (!this.#isFull(forwarded)) return true
    const own = this.#bySubmitter.get(submitterOf(entry))
    const among = Math.max(1, submitters)
    if (!own || (own.entries.size < RESERVED_ENTRIES / among && own.bytes < RESERVED_BYTES / among))
      return true
    if (sender === undefined) return false
    const sent = this.#bySender.get(sender)
    return !sent || (sent.entries < SENDER_ENTRIES && sent.bytes < SENDER_BYTES)
  }

  get(id: string): Entry | undefined {
    return this.#entries.get(id)
  }

  /** The leaf with this id, which may be one of a group. */
  leaf(id: string): Entry | undefined {
    const entry = this.#entries.get(id)
    return entry ? leavesOf(entry).at(-1) : this.#groups.get(id)?.leaf
  }

  /** The entry or whole group that has the leaf with this id. */
  withLeaf(id: string): Entry | undefined {
    return this.#entries.get(id) ?? this.#groups.get(id)?.group
  }

  /** The leaf that has the event with this name (`Entry.names`). */
  leafWithEvent(name: string): Entry | undefined {
    return this.#events.get(name)
  }

  /** The entry or whole group that has the event with this name. */
  withEvent(name: string): Entry | undefined {
    const leaf = this.#events.get(name)
    return leaf && this.withLeaf(leaf.id)
  }

  /** Adds an entry whose signature and permissions have been checked. False if it is here already. */
  add(entry: Entry, sender?: string): boolean {
    if (this.#entries.has(entry.id)) return false
    this.#entries.set(entry.id, entry)
    this.#bytes += entry.bytes.length
    const submitter = submitterOf(entry)
    const held = this.#bySubmitter.get(submitter) ?? { entries: new Map<string, Entry>(), bytes: 0 }
    held.entries.set(entry.id, entry)
    held.bytes += entry.bytes.length
    this.#bySubmitter.set(submitter, held)
    if (sender !== undefined) {
      this.#senders.set(entry.id, sender)
      this.#countSent(sender, 1, entry.bytes.length)
    }
    for (const leaf of leavesOf(entry)) for (const name of leaf.names) this.#events.set(name, leaf)
    for (const leaf of eventLeavesOf(entry)) this.#groups.set(leaf.id, { group: entry, leaf })
    return true
  }

  /** Removes an entry. True if it is also on disk: then the caller has to remove it there. */
  remove(id: string): boolean {
    const entry = this.#entries.get(id)
    if (!entry) return false
    this.#entries.delete(id)
    this.#bytes -= entry.bytes.length
    const submitter = submitterOf(entry)
    const held = this.#bySubmitter.get(submitter)!
    held.entries.delete(id)
    held.bytes -= entry.bytes.length
    if (held.entries.size === 0) this.#bySubmitter.delete(submitter)
    const sender = this.#senders.get(id)
    if (sender !== undefined) {
      this.#senders.delete(id)
      this.#countSent(sender, -1, -entry.bytes.length)
    }
    for (const name of entry.names) this.#events.delete(name)
    for (const leaf of eventLeavesOf(entry)) this.#groups.delete(leaf.id)
    return this.#kept.delete(id)
  }

  /** The number of entries here that a sender has sent. */
  sentBy(sender: string): number {
    return this.#bySender.get(sender)?.entries ?? 0
  }

  isKept(id: string): boolean {
    return this.#kept.has(id)
  }

  /** Notes that an entry is on disk. False if it has left the pool meanwhile. */
  markKept(id: string): boolean {
    const here = this.#entries.has(id)
    if (here) this.#kept.add(id)
    return here
  }

  #countSent(sender: string, entries: number, bytes: number): void {
    const sent = this.#bySender.get(sender) ?? { entries: 0, bytes: 0 }
    sent.entries += entries
    sent.bytes += bytes
    if (sent.entries === 0) this.#bySender.delete(sender)
    else this.#bySender.set(sender, sent)
  }

  /**
   * The oldest entries, up to a number of leaves and a sum of bytes, without those for which `skip` is true. Submitters take
   * turns, so that one with many entries does not delay the others.
   */
  oldest(leavesMax: number, bytesMax: number, skip: (entry: Entry) => boolean): Entry[] {
    const chosen: Entry[] = []
    let [leaves, bytes] = [0, 0]
    const all = [...this.#bySubmitter.values()]
    const first = all.length === 0 ? 0 : this.#turn++ % all.length
    let waiting = [...all.slice(first), ...all.slice(0, first)].map(({ entries }) => entries.values())
    while (waiting.length > 0) {
      const more: typeof waiting = []
      for (const entries of waiting) {
        const entry = nextOf(entries, skip)
        if (!entry) continue
        leaves += leavesOf(entry).length
        bytes += bytesInBlock(entry)
        if (leaves > leavesMax || bytes > bytesMax) return chosen
        chosen.push(entry)
        more.push(entries)
      }
      waiting = more
    }
    return chosen
  }

  values(): IterableIterator<Entry> {
    return this.#entries.values()
  }
}

function nextOf(entries: Iterator<Entry, undefined>, skip: (entry: Entry) => boolean): Entry | undefined {
  for (let next = entries.next(); !next.done; next = entries.next()) if (!skip(next.value)) return next.value
  return undefined
}

/** The submitter's key id. */
export function submitterOf({ envelope }: Entry): string {
  return envelope.signatures[0]?.keyid ?? ''
}
