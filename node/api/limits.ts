/** The limits of JSON-RPC calls that clients must know. */

/** Maximum and default time that a call waits for a stage. */
export const WAIT_MS_MAX = 60_000
export const WAIT_MS_DEFAULT = 30_000
/** Maximum time that an observer waits for more to be final. It then asks again, and so keeps its seat. */
export const OBSERVER_WAIT_MS_MAX = 10_000
/** Events that one call submits: those of several full entries. */
export const EVENTS_PER_CALL_MAX = 1_024
export const QUERY_LIMIT_MAX = 200
export const QUERY_LIMIT_DEFAULT = 50
/** Texts of one query. */
export const TEXTS_MAX = 8
export const TEXT_CHARS_MAX = 256
/** The longest time that a node lets an epoch last although its end is requested. Clients wait as long. */
export const EPOCH_WAIT_MS_MAX = 3_600_000
