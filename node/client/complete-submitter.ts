/** Finds the ledger's record of the submitter that a question names. The proof then shows that record. Runs in browsers, too. */
import { decodeBlock } from '../../src/ledger/block.ts'
import { decodeEnvelope } from '../../src/ledger/dsse.ts'
import type { Member } from '../../src/ledger/member.ts'
import { memberIn } from '../../src/light/block-leaves.ts'
import type { IndexedLeaf } from '../../src/light/collect-proof-set.ts'
import { whyNoSubmitter } from '../../src/light/unanswerable.ts'
import { MORE_UPDATE_FILES } from '../../src/light/update-files.ts'
import { updatesAfter } from '../../src/light/update-pages.ts'
import { POLICY_UPDATES_MAX } from '../../src/limits.ts'
import { WrongAnswer } from '../api/wrong-answer.ts'
import { unanswerable } from './complete-asked.ts'
import type { Call } from './complete-epochs.ts'
import { genesisBytes, policyUpdates, readReply } from './replies.ts'

/** As many as a proof can follow. The changes are not verified here, so a node could otherwise send them without end. */
const CHANGES_MAX = POLICY_UPDATES_MAX * (1 + MORE_UPDATE_FILES.length)

/**
 * The first record of a submitter with this name. A node that withholds it only causes a refusal, and one that makes it up
 * an invalid proof. Throws OperationError `usage` if there is none.
 */
export async function submitterRecord(call: Call, name: string): Promise<IndexedLeaf> {
  let kind: Member['kind'] | undefined
  for await (const { member, ...record } of memberRecords(call)) {
    if (member?.name !== name) continue
    if (member.kind === 'submitter') return record
    kind = member.kind
  }
  throw unanswerable(whyNoSubmitter(name, kind))
}

async function* memberRecords(
  call: Call,
): AsyncGenerator<IndexedLeaf & { readonly member: Member | undefined }> {
  const read = (leaf: Uint8Array, index: number) => ({ index, leaf, member: memberIn(decodeEnvelope(leaf)) })
  yield* readReply(await call('genesis.get', {}), (value) =>
    decodeBlock(genesisBytes(value)).leaves.map(read),
  )
  const pageAfter = async (since: number) => readReply(await call('policy.updates', { since }), policyUpdates)
  let sequence = 0
  for await (const { leaf, proof, change } of updatesAfter(0, pageAfter)) {
    if (change.sequence !== ++sequence) throw new WrongAnswer('Its membership changes are out of order.')
    if (sequence > CHANGES_MAX) throw new WrongAnswer(`It sends more than ${CHANGES_MAX} membership changes.`)
    yield read(leaf, proof.index)
  }
}
