/**
 * Which events may share a batch entry, on a ledger before protocol version 3. Readers can be limited to some sources and types,
 * and see an entry only if they may see all of its events. So by default only events with the same source and type share one,
 * and everybody who may read an event can also read and prove its entry.
 */

/** The scope of a sender, as patterns. */
export interface BatchingSender {
  readonly sources: readonly string[]
  readonly types: readonly string[]
  /** An operator allows its events to share entries with events of other sources and types. */
  readonly mixedBatches?: true
}

/** The ledger's own types. Their entries are exempt from pruning or archiving, which must not extend to other events. */
const OWN = 'dev.quantum-audit-trail.'

/**
 * Equal for events that may share an entry. Mixed batches hold only events of senders that allow them and have the same
 * scope, so each of these senders can read and prove its own entries.
 */
export function audienceOf(
  { source, type }: { readonly source?: unknown; readonly type?: unknown },
  sender?: BatchingSender,
): string {
  if (!sender?.mixedBatches || String(type).startsWith(OWN)) return JSON.stringify([source, type])
  return JSON.stringify({ sources: sender.sources, types: sender.types })
}

/** Whether the events of an entry differ in their source or type. */
export function isMixed(events: readonly { readonly source: string; readonly type: string }[]): boolean {
  return new Set(events.map((event) => audienceOf(event))).size > 1
}
