/** A hold replaces the one of the same name, and must not expose to pruning what that one keeps. */
import { array, isObject, type Json, type JsonObject, object } from '../../../src/json.ts'
import { inForce, kindOf } from '../../api/decisions.ts'
import { readReply } from '../../client/replies.ts'
import { ask, type Target } from '../../client/rpc.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { factSheet } from '../../platform/text.ts'
import type { Related } from './in-force.ts'

const COMPARE = 'Compare "qat privacy retention status" of several nodes.'
const AMONG_PRUNED = `The ledger has pruned entries, so this node could conceal an old hold of this name. ${COMPARE}`
const NOT_READABLE = `This node does not let you read all entries, so it could conceal a hold of this name, which the new one would replace. ${COMPARE}`

/**
 * Throws OperationError `refused` if the event is a hold that narrows the one in force. Returns a warning if the node could
 * conceal that one.
 * @param related undefined if the user may not read all entries
 */
export async function checkHold(
  target: Target,
  event: JsonObject,
  related: Related | undefined,
): Promise<string | undefined> {
  if (kindOf(event) !== 'hold') return undefined
  const name = String(event.subject)
  const before = related ? verifiedHold(related) : await claimedHold(target, name)
  if (before !== undefined) refuseNarrower(name, patternsIn(before), patternsIn(event.data))
  if (!related) return NOT_READABLE
  return related.isComplete ? undefined : AMONG_PRUNED
}

function verifiedHold({ decisions }: Related): Json | undefined {
  const event = inForce(decisions)?.event
  return event && kindOf(event) === 'hold' ? (event.data ?? null) : undefined
}

async function claimedHold(target: Target, name: string): Promise<Json | undefined> {
  return readReply(await ask(target, 'retention.status', {}), (reply) =>
    array(object(reply, 'The response').holds, '"holds"', 0, Number.MAX_SAFE_INTEGER).find(
      (hold) => object(hold, 'A hold').name === name,
    ),
  )
}

interface Patterns {
  readonly sources: readonly string[]
  readonly types: readonly string[]
  readonly subjects?: readonly string[] | undefined
}

/** A hold that cannot be read stops all pruning, so it covers everything. */
function patternsIn(hold: Json | undefined): Patterns {
  const { sources, types, subjects } = isObject(hold) ? hold : ({} as JsonObject)
  const listOf = (value: Json | undefined) => (Array.isArray(value) ? value.map(String) : ['*'])
  return {
    sources: listOf(sources),
    types: listOf(types),
    subjects: subjects === undefined ? undefined : listOf(subjects),
  }
}

function refuseNarrower(name: string, before: Patterns, after: Patterns): void {
  // Patterns of all kinds are a product, so more of each never keep less.
  const isKept = (kind: keyof Patterns) =>
    (before[kind] ?? ['*']).every((each) => after[kind]?.includes(each) ?? true)
  if (isKept('sources') && isKept('types') && isKept('subjects')) return
  const message =
    `The hold "${name}" already covers other events, which would be pruned. Choose another name, or ` +
    `repeat these patterns, too:\n\n${patternsText({ ...before, subjects: before.subjects ?? (after.subjects && ['*']) })}`
  throw new OperationError('refused', message)
}

export function patternsText({ sources, types, subjects }: Patterns): string {
  return factSheet([
    ['Sources', sources.join(', ')],
    ['Types', types.join(', ')],
    ['Subjects', subjects?.join(', ')],
  ])
}
