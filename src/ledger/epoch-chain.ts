/** Checks that the epoch leaves of a ledger form one chain. Only a quorum of colluding validators can break it. */
import { type EpochRecord, epochRecordHash } from './epoch-record.ts'

/** Why `record` cannot be that of the next epoch leaf after `last`; undefined if it can. */
export function breakInChain(last: EpochRecord, record: EpochRecord): string | undefined {
  const { number, previous, first, opened } = record
  if (number <= last.number) return `The validators signed epoch ${number} again, after epoch ${last.number}.`
  if (number > last.number + 1)
    return `The validators signed epoch ${number} directly after epoch ${last.number}.`
  if (previous !== epochRecordHash(last))
    return `Epoch ${number} does not name the record of epoch ${last.number} as its previous one.`
  if (first !== last.end || opened !== last.after)
    return `Epoch ${number} does not begin where epoch ${last.number} ends.`
  return undefined
}
