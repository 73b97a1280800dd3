/** Splits a log that is still being written into its lines. */
import { createHash } from 'node:crypto'
import { concat } from '../../../src/bytes.ts'
import { isObject, type JsonObject } from '../../../src/json.ts'

/** Kubernetes logs whole objects, which have 3 MB at most, in a request and again in its answer. */
export const LINE_BYTES_MAX = 2 ** 24

export interface Line {
  /** Without its end. Undefined if the line is no UTF-8, or longer than LINE_BYTES_MAX. */
  readonly text: string | undefined
  /** Undefined if the line is no JSON object. */
  readonly record: JsonObject | undefined
  /** Of the line without its end, in hex. Of a line that is too long, only the beginning counts. */
  readonly sha256: string
  /** The first byte after the line, in its file. */
  readonly end: number
}

export const isBlank = ({ text }: Pick<Line, 'text'>): boolean => text?.trim() === ''

/**
 * Leaves out a last line that is not complete yet. It is complete if it is a whole object, also without an end of line.
 * @param start the place of the first byte in its file
 * @param onCutOff if given, a last line is left out only if it looks cut off, and is then passed to this function
 */
export async function* linesIn(
  source: AsyncIterable<Uint8Array>,
  start: number,
  onCutOff?: (line: Line) => void,
): AsyncGenerator<Line> {
  let begun: Uint8Array[] = []
  let length = 0
  let end = start
  const keep = (part: Uint8Array) => {
    if (length < LINE_BYTES_MAX) begun.push(part.subarray(0, LINE_BYTES_MAX - length))
    length += part.length
    end += part.length
  }
  const take = (): Line | undefined => {
    const line = lineOf(begun.length === 1 ? begun[0]! : concat(...begun), length > LINE_BYTES_MAX, end)
    begun = []
    length = 0
    return line
  }
  for await (const chunk of source) {
    let from = 0
    for (let at = chunk.indexOf(0x0a); at >= 0; at = chunk.indexOf(0x0a, from)) {
      keep(chunk.subarray(from, at))
      end++
      from = at + 1
      const line = take()
      if (line) yield line
    }
    if (from < chunk.length) keep(chunk.subarray(from))
  }
  const rest = begun
  const last = take()
  if (last?.record) yield last
  else if (last && onCutOff) {
    if (isCutOff(concat(...rest))) onCutOff(last)
    else yield last
  }
}

/** Whether it is what an interrupted write leaves: an object that is never closed, or only blanks and zero bytes. */
function isCutOff(bytes: Uint8Array): boolean {
  const text = Buffer.from(bytes).toString('latin1')
  let [depth, isQuoted] = [0, false]
  for (let at = 0; at < text.length; at++) {
    const char = text[at]!
    if (isQuoted && char === '\\') at++
    else if (depth === 0 && !'{ \t\r\0'.includes(char)) return false
    else if (char === '"') isQuoted = !isQuoted
    else if (!isQuoted && char === '{') depth++
    else if (!isQuoted && char === '}' && --depth === 0) return false
  }
  return true
}

/** Returns undefined for an empty line. */
function lineOf(bytes: Uint8Array, isTooLong: boolean, end: number): Line | undefined {
  const line = bytes.at(-1) === 0x0d ? bytes.subarray(0, -1) : bytes
  if (line.length === 0) return undefined
  const sha256 = createHash('sha256').update(line).digest('hex')
  const text = isTooLong ? undefined : textOf(line)
  return { text, record: text === undefined ? undefined : recordIn(text), sha256, end }
}

function textOf(line: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(line)
  } catch {
    return undefined
  }
}

function recordIn(text: string): JsonObject | undefined {
  try {
    const record: unknown = JSON.parse(text.replace(/^\ufeff/, ''))
    return isObject(record) ? record : undefined
  } catch {
    return undefined
  }
}
