/** Decides when a page refreshes. The bench's simulated pages use it, too. */

const REFRESH_MS = 5_000
/** A node cannot keep a page from refreshing for longer. */
const PAUSE_MS_MAX = 60_000

export class Pace {
  /** The interval that a busy node has announced; 0 if there is none. */
  pauseMs = 0
  #refreshedMs: number
  #hasNews = false

  constructor(nowMs: number) {
    this.#refreshedMs = nowMs
  }

  announce(pauseMs = 0): void {
    this.pauseMs = Math.min(pauseMs, PAUSE_MS_MAX) || 0
  }

  /**
   * Whether to refresh now. If so, the next interval begins.
   * @param hasNews the node has just reported progress, so it has time for this page
   */
  isDue(nowMs: number, hasNews: boolean): boolean {
    this.#hasNews ||= hasNews
    if (nowMs - this.#refreshedMs < Math.max(REFRESH_MS, this.#hasNews ? 0 : this.pauseMs)) return false
    this.#hasNews = false
    this.#refreshedMs = nowMs
    return true
  }
}
