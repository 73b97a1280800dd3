/** Sends contents without a spool, in their order, and stops at the first one that no node confirms. */
import type { Signer } from '../../src/crypto/suite.ts'
import { QatError } from '../../src/errors.ts'
import { GROUP_EVENTS_MAX } from '../../src/limits.ts'
import { EVENTS_PER_CALL_MAX } from '../api/limits.ts'
import type { Stage } from '../api/stages.ts'
import type { Waiting } from '../spool/record.ts'
import type { EventContent, Result } from './content.ts'
import { CALL_CHARS_MAX, isShortOf, notReached, type Submitter } from './submitter.ts'

export async function sendDirectly(
  contents: readonly EventContent[],
  submitter: Submitter,
  stage: Stage,
  signer: Signer | undefined,
): Promise<Result[]> {
  const parcelOf = ({ events, keys }: EventContent): Waiting => ({
    events: events.length === 1 ? events[0]! : [...events],
    ...(keys && { keys }),
  })
  const results: Result[] = []
  try {
    const mayShare = !signer || (contents.length > 1 && (await submitter.hasGroups()))
    const most = signer ? GROUP_EVENTS_MAX : EVENTS_PER_CALL_MAX
    for (const call of mayShare ? inCalls(contents, most) : contents.map((content) => [content])) {
      const verdicts = await submitter.submit(call.map(parcelOf), stage, signer)
      results.push(...call.map(({ events }, i) => ({ events, verdicts: verdicts[i]! })))
      const late = verdicts.flat().find((each) => isShortOf(each, stage))
      if (late) throw notReached(late, stage)
    }
    return results
  } catch (error) {
    if (!(error instanceof QatError)) throw error
    return [
      ...results,
      ...contents.slice(results.length).map(({ events }) => ({ events, unconfirmed: error })),
    ]
  }
}

/** @param most events in one call */
function inCalls(contents: readonly EventContent[], most: number): EventContent[][] {
  const calls: EventContent[][] = []
  let [count, chars] = [0, 0]
  for (const content of contents) {
    const size = JSON.stringify(content.events).length
    if (calls.length === 0 || count + content.events.length > most || chars + size > CALL_CHARS_MAX) {
      calls.push([])
      count = 0
      chars = 0
    }
    calls.at(-1)!.push(content)
    count += content.events.length
    chars += size
  }
  return calls
}
