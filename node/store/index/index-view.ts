/** Finds the present version of index records. Reads throw CorruptFile if a part that may have the record is unreadable. */
import { type Binary, type Page, pageOf, type RecordReader, type Span } from '../base/coding.ts'
import type { Amendments } from './amendments.ts'
import { hashOf, type KeyHash } from './filter.ts'
import type { Part } from './part.ts'

const scratch = Buffer.alloc(64)

export function hashOfKey(key: Binary): KeyHash {
  // For so few bytes a loop is faster than a native call.
  for (let i = 0; i < key.length; i++) scratch[i] = key.charCodeAt(i)
  return hashOf(scratch, 0, key.length)
}

export class IndexView implements RecordReader {
  /** In the order of their blocks. */
  parts: readonly Part[]
  readonly #amendments: Amendments

  constructor(parts: readonly Part[], amendments: Amendments) {
    this.parts = parts
    this.#amendments = amendments
  }

  get(key: Binary): Binary | undefined {
    const { parts } = this
    const hash = hashOfKey(key)
    let row = this.#amendments.rows.find(key)
    for (let i = parts.length - 1; !row && i >= 0; i--) row = parts[i]!.find(key, hash)
    return row?.value
  }

  page(span: Span, limit: number): Page {
    const sources = [this.#amendments.rows, ...this.parts].map((part) => part.rows(span))
    return pageOf(sources, span, limit)
  }
}
