/** Reads the rules from a node's answer, in the form of a file of rules. */
import { array, type Json, type JsonObject, object } from '../../../src/json.ts'
import { INDEX_MAX } from '../../../src/limits.ts'
import { shortText } from '../../client/replies.ts'

export const RULES_BYTES_MAX = 65_536

export function rulesOf(reply: Json): JsonObject {
  const { rules, sources = [] } = object(reply, 'The response')
  const required = array(sources, '"sources"', 0, INDEX_MAX).map((item) => {
    const { source, type, maxSilence } = object(item, 'A source')
    return { source, ...(type !== undefined && { type }), maxSilence } as JsonObject
  })
  const byName = Object.fromEntries(
    array(rules, '"rules"', 0, INDEX_MAX).map((item) => {
      const { name, threshold, severity, on } = object(item, 'A rule')
      return [shortText(name, '"name"'), { threshold, severity, on } as JsonObject]
    }),
  )
  return { ...byName, ...(required.length > 0 && { sources: required }) }
}
