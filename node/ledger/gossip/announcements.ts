/** Keeps the newest announcement of each other node, and refuses replays. */
import type { Clock } from '../../platform/clock.ts'
import type { Announcement } from '../wire/announcement.ts'

/** A node counts as online if its last announcement is not older than this. */
export const ONLINE_MS = 6_000

interface Heard {
  readonly said: Announcement
  /** When it came, by `Clock.elapsed`. */
  readonly atMs: number
}

export class Announcements {
  readonly #clock: Pick<Clock, 'elapsed'>
  readonly #heard = new Map<string, Heard>()
  readonly #direct = new Map<string, Heard>()

  constructor(clock: Pick<Clock, 'elapsed'>) {
    this.#clock = clock
  }

  /** The newest announcement of each other node. Ages are whole ms, because they are added to times that get encoded. */
  all(): { readonly said: Announcement; readonly ageMs: number }[] {
    return this.#withAges(this.#heard)
  }

  /** The newest announcement that each other node has sent itself, which therefore is no replay by another. */
  direct(): { readonly said: Announcement; readonly ageMs: number }[] {
    return this.#withAges(this.#direct)
  }

  #withAges(heard: ReadonlyMap<string, Heard>): { readonly said: Announcement; readonly ageMs: number }[] {
    const now = this.#clock.elapsed()
    return [...heard.values()].map(({ said, atMs }) => ({ said, ageMs: Math.floor(now - atMs) }))
  }

  /**
   * Keeps an announcement whose signature is verified. Returns false if it is out of order, or a replay.
   * @param from the peer that has sent it
   */
  add(said: Announcement, from: string): boolean {
    const now = this.#clock.elapsed()
    if (from === said.name) this.#direct.set(from, { said, atMs: now })
    const before = this.#heard.get(said.name)
    if (before && isStale(said, before, now)) return false
    this.#heard.set(said.name, { said, atMs: now })
    return true
  }
}

/**
 * Announcements must have rising times, so that old ones cannot be replayed. From a node that was offline, any new time is
 * accepted: its clock may have been set back.
 */
function isStale(said: Announcement, before: Heard, now: number): boolean {
  if (now - before.atMs < ONLINE_MS) return said.time <= before.said.time
  return said.time === before.said.time
}
