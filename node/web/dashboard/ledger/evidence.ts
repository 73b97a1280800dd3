import type { JsonObject } from '../../../../src/json.ts'
import { bundleFromTexts } from '../../../../src/light/bundle.ts'
import {
  collectProofSet,
  type FinalEntry,
  type IndexedLeaf,
} from '../../../../src/light/collect-proof-set.ts'
import { type CompleteFile, encodeCompleteFile } from '../../../../src/light/complete-file.ts'
import { withPolicyHistory } from '../../../../src/light/policy-history.ts'
import { type ProofPageData, withProofs } from '../../../../src/light/proof-page.ts'
import { proofSetOf } from '../../../../src/light/proof-set.ts'
import type { EntryView } from '../../../api/results.ts'
import type { Call } from '../../../client/complete-epochs.ts'
import { call } from './rpc.ts'

const readSet = (bytes: Uint8Array) => JSON.parse(new TextDecoder().decode(bytes)) as JsonObject
const emptyPage = async () => (await fetch('/verify')).text()

/** For code that decodes and verifies the results itself. */
export const untypedCall = call as Call
const filled = async (page: string, data: ProofPageData) =>
  withProofs(page, await withPolicyHistory(data, untypedCall))

export async function evidenceOfOne(id: string): Promise<string> {
  const [texts, page] = await Promise.all([call('entry.prove', { id }), emptyPage()])
  return filled(page, { proofs: readSet(proofSetOf(bundleFromTexts(texts))), policy: texts.policy })
}

/**
 * @param onProgress receives the finished share, from 0 to 1
 * @param complete makes it a proof of completeness
 */
export async function evidenceOfMany(
  entries: readonly Pick<EntryView, keyof FinalEntry>[],
  onProgress: (share: number) => void,
  complete?: { readonly file: CompleteFile; readonly records: readonly IndexedLeaf[] },
): Promise<string> {
  const [certified, { policy }, page] = await Promise.all([
    call('checkpoint.get'),
    call('policy.get'),
    emptyPage(),
  ])
  const covered = entries.filter((view): view is FinalEntry => (view.index ?? Infinity) < certified.size)
  const set = await collectProofSet(untypedCall, certified, covered, onProgress, complete?.records)
  return filled(page, {
    proofs: readSet(set),
    policy,
    ...(complete && { complete: readSet(encodeCompleteFile(complete.file)) }),
  })
}
