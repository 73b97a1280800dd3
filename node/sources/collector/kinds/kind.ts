/** What the collector must know of a kind of log. */
import type { JsonObject } from '../../../../src/json.ts'
import type { Happening } from '../../common/event.ts'
import type { Mapping } from '../../common/mapping.ts'

export interface LogKind {
  /** How the types of its events begin. */
  readonly types: string
  /** Who speaks in a line that cannot be read. Undefined if qat.yaml must say it. */
  readonly source: string | undefined
  /** The members that together tell a record from all others, by which an edited one is recognized. */
  readonly identity?: readonly string[]
  /** The source of its events begins with the one in qat.yaml, or with `source`. */
  readonly happeningOf: (record: JsonObject, source: string) => Happening
}

/** A log whose records a mapping describes. */
export interface MappedKind extends Omit<LogKind, 'happeningOf'> {
  readonly mapping: Mapping
}
