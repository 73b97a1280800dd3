/** What nodes ask each other about an epoch: a kind byte, the epoch's number, and for rows a position in its file. */
import { Reader } from '../../../src/codec/reader.ts'
import { Writer } from '../../../src/codec/writer.ts'
import { FormatError } from '../../../src/errors.ts'

/** The response is the signature, or the next part of the file. It is empty if the node has neither. */
export type PeerQuestion =
  | { readonly kind: 'signature'; readonly number: number }
  | { readonly kind: 'rows'; readonly number: number; readonly position: number }

const KIND = { signature: 1, rows: 2 } as const

export function encodeQuestion(question: PeerQuestion): Uint8Array {
  const out = new Writer().u8(KIND[question.kind]).u53(question.number)
  return (question.kind === 'rows' ? out.u32(question.position) : out).finish()
}

/** Throws FormatError. */
export function decodeQuestion(bytes: Uint8Array): PeerQuestion {
  const input = new Reader(bytes)
  const [kind, number] = [input.u8(), input.u53()]
  if (kind !== KIND.signature && kind !== KIND.rows) {
    throw new FormatError('bad-field', `There is no question of kind ${kind} about epochs.`, { kind })
  }
  const question: PeerQuestion =
    kind === KIND.rows ? { kind: 'rows', number, position: input.u32() } : { kind: 'signature', number }
  input.end()
  return question
}
