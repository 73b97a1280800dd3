/** The payload of a signature leaf: what the submitter of a signed group signs (FORMATS.md, "Signed groups"). */
import { toHex } from '../bytes.ts'
import { FormatError } from '../errors.ts'
import { canonicalJson, count, fields, type Json, parseCanonicalJson, text } from '../json.ts'
import { GROUP_EVENTS_MAX } from '../limits.ts'
import { ORIGIN_BYTES_MAX } from './names.ts'
import { hash } from './seal.ts'

export interface GroupStatement {
  readonly ledger: string
  /** The RFC 6962 root of the event leaves, as a tree of their own. */
  readonly root: Uint8Array
  /** The number of event leaves. */
  readonly size: number
}

/** Twice the longest statement. */
const STATEMENT_BYTES_MAX = 1_024

export function encodeGroupStatement({ ledger, root, size }: GroupStatement): Uint8Array {
  return canonicalJson({ ledger, root: toHex(root), size })
}

/** Throws FormatError. */
export function decodeGroupStatement(payload: Uint8Array): GroupStatement {
  const json = parseCanonicalJson(payload, STATEMENT_BYTES_MAX)
  const found = fields(json, 'The statement of a group', ['ledger', 'root', 'size'])
  return {
    ledger: text(found.ledger, '"ledger"', ORIGIN_BYTES_MAX),
    root: hash(found.root, '"root"'),
    size: groupSize(found.size),
  }
}

/** Throws FormatError. */
export function groupSize(value: Json | undefined): number {
  const size = count(value, '"size"')
  if (size >= 2 && size <= GROUP_EVENTS_MAX) return size
  throw new FormatError('bad-field', `A group has 2 to ${GROUP_EVENTS_MAX} events.`, { size })
}
