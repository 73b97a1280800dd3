/**
 * Summarizes the part of a log file that a node has read, so that the node can tell later whether the file has only grown,
 * was replaced by a new one, or was rewritten.
 */
import { hash, randomInt } from 'node:crypto'
import { at } from '../../capture/members.ts'
import type { LogKind } from './kinds/kind.ts'
import type { Line } from './lines.ts'

export interface ReadPart {
  /** The first byte that was not read. */
  readonly end: number
  readonly lines: number
  /** Hash chain over the digests of all lines. */
  readonly chain: string
  /** How many of the lines are JSON objects. Other lines, such as banners, may also occur in unrelated files. */
  readonly records: number
  /**
   * The newest record and a random sample of the others, by which a rewritten file is recognized. Somebody who can write
   * the log cannot know which lines to remove to avoid that. The first record stays in it if it has an identity.
   */
  readonly sample: readonly Sampled[]
}

/** The fingerprints of a line, of the chain up to that line, and of the record's identity if it has one. */
type Sampled = readonly [line: string, chain: string, identity?: string]

const SAMPLE_MAX = 32

export const NOTHING_READ: ReadPart = { end: 0, lines: 0, chain: '', records: 0, sample: [] }

export const fingerprint = (sha256: string): string => sha256.slice(0, 24)

export const chained = (chain: string, { sha256 }: Pick<Line, 'sha256'>): string =>
  hash('sha256', chain + sha256)

function identityOf({ record }: Line, { identity = [] }: Pick<LogKind, 'identity'>): string | undefined {
  const values = identity.map((path) => at(record, path))
  const isComplete = values.length > 0 && values.every((value) => ['string', 'number'].includes(typeof value))
  return isComplete ? fingerprint(hash('sha256', JSON.stringify(values))) : undefined
}

export function withLine(part: ReadPart, line: Line, kind: Pick<LogKind, 'identity'>): ReadPart {
  const chain = chained(part.chain, line)
  const read = { ...part, end: line.end, lines: part.lines + 1, chain }
  if (!line.record) return read
  const sample = [...part.sample]
  if (sample.length > SAMPLE_MAX) {
    // Reservoir sampling: the record that was the newest one gets its chance now.
    const [place, previous] = [randomInt(part.records), sample.pop()!]
    const isPinned = place === 0 && sample[0]![2] !== undefined
    if (place < SAMPLE_MAX && !isPinned) sample[place] = previous
  }
  const prints = [fingerprint(line.sha256), fingerprint(chain)] as const
  const identity = identityOf(line, kind)
  sample.push(identity === undefined ? prints : [...prints, identity])
  return { ...read, records: part.records + 1, sample }
}

export type Comparison =
  /** The file begins with the part, which now ends at `end`. */
  | { readonly outcome: 'grown'; readonly end: number }
  /** The file has none of the sampled records, not even edited, as after a rotation. */
  | { readonly outcome: 'replaced' }
  /** `shorter` may be a copy that is not complete. `kept` are the fingerprints of sampled records as the file has them. */
  | {
      readonly outcome: 'shorter' | 'rewritten'
      readonly kept: readonly string[]
      readonly hasOnlyFirstLine?: boolean
    }

/** @param lines of the file, from its beginning */
export async function compare(
  part: ReadPart,
  lines: AsyncIterable<Line>,
  kind: Pick<LogKind, 'identity'>,
): Promise<Comparison> {
  const sampled = new Set(part.sample.map(([line]) => line))
  const chains = new Set(part.sample.map(([, chain]) => chain))
  const identities = new Set(part.sample.flatMap(([, , identity]) => identity ?? []))
  const edited: string[] = []
  const kept = new Set<string>()
  const unmoved = new Set<string>()
  let [count, chain, first] = [0, '', '']
  for await (const line of lines) {
    chain = chained(chain, line)
    if (++count === part.lines && chain === part.chain) return { outcome: 'grown', end: line.end }
    const print = fingerprint(line.sha256)
    if (count === 1) first = print
    // A first line without an identity is a header, which unrelated files have, too.
    const isHeader = count === 1 && kind.identity !== undefined && identityOf(line, kind) === undefined
    if (isHeader) continue
    if (sampled.has(print)) kept.add(print)
    if (chains.has(fingerprint(chain))) unmoved.add(print)
    if (kept.size <= 1 && identities.delete(identityOf(line, kind) ?? '') && !kept.has(print))
      edited.push(print)
  }
  if (kept.size === 0)
    return edited.length > 0 ? { outcome: 'rewritten', kept: edited } : { outcome: 'replaced' }
  const hasOnlyFirstLine = kept.size === 1 && unmoved.has(first) && edited.length === 0
  const isShorter = count < part.lines && unmoved.size === kept.size
  return { outcome: isShorter ? 'shorter' : 'rewritten', kept: [...kept], hasOnlyFirstLine }
}
