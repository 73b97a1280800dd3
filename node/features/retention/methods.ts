/** The RPC method that says what is pruned by which rules, and what this node has pruned. */
import { type Static, Type } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { formatInstant } from '../../../src/json.ts'
import { Index, Time } from '../../api/results.ts'
import { type Method, method } from '../../rpc/method.ts'
import * as s from '../../rpc/schemas.ts'
import type { Pruning } from './pruning.ts'

const Patterns = { sources: Type.Array(Type.String()), types: Type.Array(Type.String()) }

export type RetentionView = Static<typeof RetentionView>
export const RetentionView = Type.Object({
  rules: Type.Array(Type.Object({ ...Patterns, days: Type.Integer() })),
  holds: Type.Array(
    Type.Object({
      name: Type.String(),
      reason: Type.String(),
      ...Patterns,
      subjects: Type.Optional(Type.Array(Type.String())),
    }),
  ),
  decision: Type.Optional(Type.Integer({ description: 'Index of the entry that set the retention policy' })),
  keepRows: Type.Optional(Type.Boolean({ description: 'The rows of epochs stay when entries are pruned' })),
  entries: Type.Integer({ description: 'Number of entries that this node has pruned' }),
  bytes: Type.Integer({ description: 'Bytes of their content' }),
  minimumIndex: Type.Unsafe<number>({
    ...Index,
    description: 'From this leaf on, all entry bundles are available (C2SP tlog-tiles, "Pruning")',
  }),
  lastRound: Type.Optional(Time),
  problem: Type.Optional(Type.String({ description: 'Why the node is not pruning' })),
})

export function retentionMethods(pruning: Pruning): readonly Method[] {
  return [
    method({
      name: 'retention.status',
      summary: 'Returns the retention policy, and what this node has pruned.',
      params: s.params({}),
      result: RetentionView,
      needs: 'read',
      errors: [],
      async handle() {
        const problem = await pruning.look().then(() => pruning.problem, errorMessage)
        const { retention, state } = pruning
        const { rules = [], holds = [], decision, keepRows } = retention ?? {}
        return {
          rules: rules.map((rule) => ({ ...rule, sources: [...rule.sources], types: [...rule.types] })),
          holds: holds.map(({ subjects, ...hold }) => ({
            ...hold,
            sources: [...hold.sources],
            types: [...hold.types],
            ...(subjects && { subjects: [...subjects] }),
          })),
          ...(decision !== undefined && { decision }),
          ...(keepRows && { keepRows }),
          entries: state.entries,
          bytes: state.bytes,
          minimumIndex: pruning.minimumIndex,
          ...(state.roundAt > 0 && { lastRound: formatInstant(state.roundAt) }),
          ...(problem !== undefined && { problem }),
        }
      },
    }),
  ]
}
