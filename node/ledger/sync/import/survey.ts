/** Reads an archive to its last certificate without storing anything, for what only its later blocks can tell. */

import type { SignatureSuite } from '../../../../src/crypto/suite.ts'
import { isSendersFault } from '../../../../src/errors.ts'
import { decodeBlock } from '../../../../src/ledger/block.ts'
import { applyChange } from '../../../../src/ledger/change.ts'
import { entryAt } from '../../../../src/ledger/entry.ts'
import type { Membership } from '../../../../src/ledger/membership.ts'
import { type RecordedRetention, recordedRetention } from '../../../../src/ledger/retention-decision.ts'
import { HASH_BYTES } from '../../../../src/limits.ts'
import { SegmentError } from '../../../store/blocks/archive/api.ts'
import type { LedgerStore } from '../../../store/ledger-store.ts'
import { certifiedHeads } from './certified-heads.ts'
import type { OpenArchive } from './open-archive.ts'
import type { SkimmedBlock } from './skim.ts'
import { skimSegments } from './skimmer.ts'

export interface Survey {
  /** The membership after the last certified block. */
  newest: Membership
  /** The retention decisions above the tip of the store, by leaf index. */
  readonly decisions: Map<number, RecordedRetention>
}

/** The survey ends before a segment that is corrupt or forged, as the import will. */
export async function surveyArchive(
  { genesis, members, tip, tree }: Pick<LedgerStore, 'genesis' | 'members' | 'tip' | 'tree'>,
  suite: SignatureSuite,
  { address, bucket, names: all }: OpenArchive,
  signal: AbortSignal,
): Promise<Survey> {
  const survey: Survey = { newest: members.newest, decisions: new Map() }
  const names = all.filter(({ last }) => last > tip.height)
  const heads = certifiedHeads(bucket.with({ signal }), names, { genesis, members: survey, tip, tree }, suite)
  let [size, certified] = [tip.size, tip.size]
  try {
    for await (const [, skimmed] of skimSegments(address, names, signal)) {
      if (skimmed.problem !== undefined) break
      for (const block of skimmed.blocks.filter(({ height }) => height > tip.height)) {
        if (size === certified) {
          const { done, value } = await heads.next()
          if (done) return survey
          certified = value.size
        }
        if (!block.records) note(survey, block)
        size += block.leafHashes.length / HASH_BYTES
      }
    }
  } catch (error) {
    if (!isSendersFault(error) && !(error instanceof SegmentError)) throw error
  }
  return survey
}

function note(survey: Survey, { bytes }: SkimmedBlock): void {
  const block = decodeBlock(bytes, true)
  const { count, firstIndex, time } = block.seal
  for (let place = 0; place < count; place++) {
    const { change } = entryAt(block, place)
    if (change) survey.newest = applyChange(survey.newest, change)
    const decision = recordedRetention(block.leaves[place]!, time)
    if (decision) survey.decisions.set(firstIndex + place, decision)
  }
}
