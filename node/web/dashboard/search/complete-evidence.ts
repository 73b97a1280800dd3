/** Saves all events of a search with the proof that there are no others. */

import { describePeriod } from '../../../../src/light/complete-text.ts'
import { nearMissesIn } from '../../../../src/light/near-misses.ts'
import { askedOf } from '../../../client/complete-asked.ts'
import { selectComplete } from '../../../client/complete-entries.ts'
import { epochDeadline } from '../../../client/complete-epochs.ts'
import { pause } from '../../../client/pause.ts'
import { may } from '../ledger/access.ts'
import { evidenceOfMany, untypedCall } from '../ledger/evidence.ts'
import { save } from '../ledger/save.ts'
import { count } from '../parts/format.ts'
import type { EventSearch } from './search.ts'

const PROVABLE: readonly string[] = ['source', 'type', 'kind', 'subject', 'submitter', 'from', 'to']
/** In addition to the wait that the node announces. */
const CLOSING_MS_MAX = 120_000

/** Undefined if the validators' index can prove that the result is complete. */
export function whyNoCompleteEvidence({ time: _, ...search }: EventSearch): string | undefined {
  if (!may('read-all')) return 'Only with a token that may read all entries'
  if (search.kind !== undefined && search.kind !== 'deployment') return 'Only for the kind deployment'
  const isProvable = Object.entries(search).every(
    ([filter, value]) => PROVABLE.includes(filter) && typeof value === 'string',
  )
  return isProvable
    ? undefined
    : 'Only for searches by source, type or kind, subject and submitter, with one value each, such as type:deploy'
}

/** Returns a sentence that says what was saved. Throws an error that says why nothing was. */
export async function saveCompleteEvidence(
  name: string,
  { time: _, ...search }: EventSearch,
  onProgress: (text: string) => void,
): Promise<string> {
  const isOver = epochDeadline(performance.now() + CLOSING_MS_MAX)
  onProgress('Requesting the list …')
  const { file, entries, records } = await selectComplete(
    untypedCall,
    { complete: askedOf(search as Record<string, string>), isListOnly: false },
    async (waitMs) => {
      if (isOver(waitMs))
        throw new Error('The validators have not signed the index of the newest events yet.')
      const about = waitMs > 60_000 ? `, for about ${Math.ceil(waitMs / 60_000)} minutes` : ''
      onProgress(`Waiting for the validators to sign the index of the newest events${about} …`)
      await pause(200)
    },
  )
  const page = await evidenceOfMany(
    entries,
    (share) => onProgress(`${Math.floor(100 * share)} % of the proofs received …`),
    { file, records },
  )
  save(`${name}.html`, 'text/html', page)
  const saved = `Saved ${count(entries.length - 1, 'entry', 'entries')}, with the list of all that were recorded ${describePeriod(file)}.`
  return [saved, ...nearMissesIn(file)].join(' ')
}
