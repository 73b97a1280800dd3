/** Notices tell a caller what is neither a result nor an error, such as a retry. The library never prints them. */

export interface Notice {
  /** Stable, for programs: `retrying`, `failover`, `reconnecting`, `not-verified`, `pruned`, `mixed-batch`, and those of recording. */
  readonly code: string
  /** A `warning` qualifies a result. An `info` explains a delay. */
  readonly level: 'info' | 'warning'
  /** For people. It may change. */
  readonly message: string
}

export type OnNotice = (notice: Notice) => void

let fallback: OnNotice = () => {}

/** Sets the listener for calls that name none. It is for the command line: `connect` always names its own. */
export function listenToNotices(listener: OnNotice): void {
  fallback = listener
}

export function notify({ onNotice = fallback }: { readonly onNotice?: OnNotice }, notice: Notice): void {
  onNotice(notice)
}
