/** The JSON-RPC methods for proofs of completeness. Their results disclose the keys of other events, so all need `read-all`. */
import { Type } from 'typebox'
import { toBase64 } from '../../../src/bytes.ts'
import type { JsonObject } from '../../../src/json.ts'
import { TIMESTAMP_PATTERN } from '../../../src/ledger/timestamp.ts'
import { QUESTIONS_MAX, queryFromJson } from '../../../src/light/complete-question.ts'
import { rpcError } from '../../api/errors.ts'
import { WAIT_MS_DEFAULT, WAIT_MS_MAX } from '../../api/limits.ts'
import { Hash, Index, Time } from '../../api/results.ts'
import { timestampMs } from '../../platform/timestamp-ms.ts'
import { type Method, method } from '../../rpc/method.ts'
import * as s from '../../rpc/schemas.ts'
import type { Completeness } from './completeness.ts'

const { Optional } = Type

const objects = (description: string, options: object = {}) =>
  Type.Array(Type.Unsafe<JsonObject>({ type: 'object' }), { description, ...options })
const time = (description: string) => Type.String({ pattern: TIMESTAMP_PATTERN, description })

const extent = {
  active: Type.Boolean({ description: 'Whether the protocol version in force has epochs' }),
  reach: Optional(
    Type.String({ ...Time, description: 'Final epoch leaves cover all blocks before this time' }),
  ),
}

/** Block times are whole milliseconds. */
function msOf(name: string, text: string): number {
  const ms = Math.ceil(timestampMs(text))
  if (Number.isNaN(ms)) throw rpcError('invalid-params', `"${name}" is not a valid time.`)
  return ms
}

export function completenessMethods({ prover, closer, rows }: Completeness): readonly Method[] {
  return [
    method({
      name: 'entry.complete',
      summary: 'Proves which entries of a period answer some questions, in pages of epochs.',
      params: s.params({
        questions: objects(
          'Each has one or more of source, type, subject, subjectName, submitter and payloadType, or only file: true or types: true',
          {
            minItems: 1,
            maxItems: QUESTIONS_MAX,
          },
        ),
        from: time('Recorded at this RFC 3339 time or later'),
        to: time('Recorded before this RFC 3339 time'),
        next: Optional(Type.Integer({ ...Index, description: 'The `next` of the previous page' })),
      }),
      result: Type.Object({
        ...extent,
        earliest: Optional(
          Type.String({
            ...Time,
            description: 'The least `from` that can be proved; absent if epochs start at genesis',
          }),
        ),
        namesFrom: Optional(
          Type.String({
            ...Time,
            description: 'The least `from` for a `subjectName`; absent before protocol version 3',
          }),
        ),
        epochs: objects('As in complete.json. They end with the newest epoch if `to` is later than `reach`'),
        gone: objects('The records of epochs of this page whose rows were deleted with pruned entries'),
        leaf: Optional(
          Type.Object({ index: Index, id: Hash }, { description: 'The leaf of the last of `epochs`' }),
        ),
        next: Optional(Type.Integer({ ...Index, description: 'Absent on the last page' })),
      }),
      needs: 'read-all',
      isIdempotent: true,
      errors: ['malformed', 'unavailable'],
      reads: true,
      handle(params, { onRead }) {
        const [from, to] = [msOf('from', params.from), msOf('to', params.to)]
        if (from >= to) throw rpcError('invalid-params', '"from" must be earlier than "to".')
        return prover.page({ questions: params.questions.map(queryFromJson), from, to }, params.next, onRead)
      },
    }),
    method({
      name: 'epoch.close',
      summary: 'Ends the open epoch if necessary, and waits until its leaf is final.',
      params: s.params({
        until: Optional(time('Cover all blocks before this RFC 3339 time; by default all present blocks')),
        timeoutMs: Optional(
          Type.Integer({
            minimum: 0,
            maximum: WAIT_MS_MAX,
            default: WAIT_MS_DEFAULT,
            description: 'Respond after this time even if the leaf is not final',
          }),
        ),
      }),
      result: Type.Object({
        ...extent,
        closed: Type.Boolean({ description: 'If false, repeat the call' }),
        until: Optional(time('Pass it when you repeat the call, so that later blocks need not be covered')),
        waitMs: Optional(Type.Integer({ minimum: 0, description: 'Time until a request can end the epoch' })),
      }),
      needs: 'read-all',
      isIdempotent: true,
      errors: ['unavailable'],
      waits: true,
      handle: ({ until, timeoutMs = WAIT_MS_DEFAULT }) =>
        closer.close(until === undefined ? undefined : msOf('until', until), timeoutMs),
    }),
    method({
      name: 'epoch.rows',
      summary: 'Gets a part of the file of an epoch, for an observer that cannot rebuild it.',
      params: s.params({ number: Index, position: Type.Integer({ minimum: 0, maximum: 2 ** 32 - 1 }) }),
      result: Type.Object({
        part: Type.String({ description: 'base64; empty at the end of the file, and if the node has none' }),
      }),
      needs: 'read-all',
      errors: [],
      reads: true,
      handle: async ({ number, position }) => ({ part: toBase64(await rows.part(number, position)) }),
    }),
  ]
}
