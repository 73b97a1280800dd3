/** Limits the frames of yamux that a node reads from one peer, over all its links, present and past. */
import { QkdError } from './key-provider.ts'

/** A silence of a second earns as many; a longer one earns no more. */
export const FRAMES_PER_SECOND = 50_000
/** One record can ask for more work than a pause afterwards makes up for. No honest peer is so far ahead of its rate. */
const AHEAD_MS_MAX = 1_000

export class PeerRate {
  /** When the peer has earned all frames that it has sent. */
  #earnedAtMs = Number.NEGATIVE_INFINITY

  /**
   * Counts frames before they are handled. Throws QkdError `record` if they are far too many; the link must end then.
   * @returns for how many ms nothing more should be read from the peer; 0 if it is within its rate
   */
  spend(frames: number, nowMs: number): number {
    const earnedAtMs = Math.max(this.#earnedAtMs, nowMs - 1_000) + (1_000 * frames) / FRAMES_PER_SECOND
    if (earnedAtMs - nowMs > AHEAD_MS_MAX)
      throw new QkdError('record', 'The peer opens too many streams at once. The link is closed.')
    this.#earnedAtMs = earnedAtMs
    return Math.max(0, earnedAtMs - nowMs)
  }
}
