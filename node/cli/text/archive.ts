/** The line of `qat status` about a node's archive. */
import { count, type Json, object, text } from '../../../src/json.ts'
import { counted } from '../../platform/text.ts'

const PROBLEM_BYTES_MAX = 16_384

/** Undefined if the node has no archive. Throws FormatError. */
export function archiveText(store: Json | undefined): string | undefined {
  const { archive } = store === undefined ? { archive: undefined } : object(store, '"store"')
  if (archive === undefined) return undefined
  const { problem, failingMs, ...counts } = object(archive, '"archive"')
  const number = (name: string) => count(counts[name], `"${name}"`)
  const some = (name: string, what: string) =>
    number(name) > 0 ? [`${counted(number(name), 'segment')} ${what}`] : []
  const size = `${(number('bytes') / 2 ** 20).toFixed(1)} MiB`
  const why = problem === undefined ? [] : [text(problem, '"problem"', PROBLEM_BYTES_MAX)]
  return [
    `${counted(number('blocks'), 'block')} in ${counted(number('segments'), 'segment')}, ${size}`,
    ...some('lostSegments', 'missing or corrupt'),
    ...some('restoredSegments', 'restored'),
    ...some('staleSegments', 'to be uploaded again'),
    ...some('undeletedSegments', 'replaced, but not deleted'),
    ...why.map((each) =>
      typeof failingMs === 'number' ? `failing for ${Math.round(failingMs / 1_000)} s: ${each}` : each,
    ),
  ].join('; ')
}
