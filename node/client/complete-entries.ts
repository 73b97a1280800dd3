/** Collects `complete.json` and the entries of a proof of completeness from one node. The caller verifies the result. Runs in browsers, too. */
import { errorCode, isSendersFault } from '../../src/errors.ts'
import { formatInstant } from '../../src/json.ts'
import { type IndexedLeaf, inParallel } from '../../src/light/collect-proof-set.ts'
import { beginningOf, type Listed, listComplete } from '../../src/light/complete.ts'
import type { CompleteFile, Inquiry } from '../../src/light/complete-file.ts'
import { showsNames } from '../../src/light/complete-rows.ts'
import { whyEmpty } from '../../src/light/unanswerable.ts'
import { PROOF_SET_LEAVES_MAX } from '../../src/limits.ts'
import type { EntryView } from '../api/results.ts'
import { WrongAnswer } from '../api/wrong-answer.ts'
import { OperationError } from '../platform/operation-error.ts'
import { type Asked, unanswerable } from './complete-asked.ts'
import { type Call, closeEpoch, type FetchedEpochs, fetchEpochs } from './complete-epochs.ts'
import { withNearMisses } from './complete-near-misses.ts'
import { submitterRecord } from './complete-submitter.ts'
import { entryView, readReply } from './replies.ts'

export interface CompleteSelection {
  readonly complete: Asked
  /** The proof has the list, but none of its entries. */
  readonly isListOnly: boolean
}

export interface CompleteEntries {
  readonly file: CompleteFile
  /** The epoch leaf, and the listed entries that are not pruned. */
  readonly entries: readonly EntryView[]
  /** For a question without entries, the record of the submitter in the question. It shows that the list could have had entries. */
  readonly records: readonly IndexedLeaf[]
}

type OnWait = (waitMs: number) => Promise<void>

/** The proof set also needs genesis, the epoch leaf with its seal, and some submitters' records. */
const ROOM_FOR_RECORDS = 100
/** How far the end of a period that ends now may be behind this machine's clock. */
const BEHIND_MS_MAX = 600_000

/**
 * A period without an end, or with one in the future, ends now. Throws OperationError `usage` if the question cannot
 * have an answer.
 * @param onWait as for `closeEpoch`
 */
export async function selectComplete(
  call: Call,
  { complete: asked, isListOnly }: CompleteSelection,
  onWait: OnWait,
): Promise<CompleteEntries> {
  const { questions } = asked
  const question = questions[0]!
  const nowMs = Date.now()
  const needsNames = question.subjectName !== undefined
  if (needsNames) await checkNames(call, asked.from, nowMs)
  const record =
    question.submitter === undefined ? undefined : await submitterRecord(call, question.submitter)
  const until = asked.to !== undefined && asked.to <= nowMs ? asked.to : undefined
  const reach = await (until === undefined ? closeNow(call, nowMs, onWait) : close(call, until, onWait))
  const [from, to] = [asked.from, until ?? Math.min(reach, asked.to ?? reach)]
  if (from >= to)
    throw new OperationError(
      'usage',
      `The period has not begun yet: it is ${formatInstant(to)} on the ledger.`,
    )
  const inquiry = { questions, from, to }
  const fetched = await (needsNames ? epochsWithNames(call, inquiry, onWait) : fetchEpochs(call, inquiry))
  checkCovered(fetched, from)
  const answer = { ...inquiry, epochs: fetched.epochs }
  const list = listOf(answer)
  const why = list.length === 0 ? whyEmpty(question, to, beginningOf(answer)) : undefined
  if (why !== undefined) throw unanswerable(why)
  if (fetched.leaf === undefined) throw new WrongAnswer('It names no epoch leaf.')
  const shown = isListOnly ? [] : list
  checkRoom(shown)
  const file = await withNearMisses(call, answer, list, fetched.namesFrom !== undefined).catch(blameNode)
  if (file !== answer) listOf(file)
  const get = async (index: number): Promise<EntryView> =>
    readReply(await call('entry.get', { index }), entryView)
  const entries = [await get(fetched.leaf)]
  await inParallel(shown, async ({ index }) => {
    try {
      entries.push(await get(index))
    } catch (error) {
      // The entry stays in the list, and the verifier reports that it is not shown.
      if (errorCode(error) !== 'pruned') throw error
    }
  })
  const records = record && (list.length === 0 || questions.length > 1) ? [record] : []
  return { file, entries: entries.sort((a, b) => a.index! - b.index!), records }
}

/** Refuses before an epoch is ended in vain. Only a refusal rests on the node's word: the proof has its own evidence. */
async function checkNames(call: Call, from: number, nowMs: number): Promise<void> {
  // Nodes of earlier releases answer this question, too.
  const { namesFrom } = await fetchEpochs(call, { questions: [{ subject: '@' }], from: nowMs, to: nowMs + 1 })
  if (namesFrom === undefined) {
    const message =
      'A proof for all versions of a subject needs protocol version 3. Ask for exact subjects, or have the admins turn it on for future events: qat ledger member rules'
    throw new OperationError('refused', message, { step: 'no-subject-names' })
  }
  if (from >= namesFrom) return
  const since = formatInstant(namesFrom)
  const message = `All versions of a subject can be proved from ${since} on, when the ledger changed to protocol version 3. Choose a period that begins then or later, and ask for exact subjects before it.`
  throw new OperationError('not-found', message, { earliest: since })
}

/** For a period that begins just after the change of version, a node also sends the last epoch without names. */
async function epochsWithNames(call: Call, inquiry: Inquiry, onWait: OnWait): Promise<FetchedEpochs> {
  let fetched = await fetchEpochs(call, inquiry)
  const last = fetched.epochs.at(-1)
  if (last && !showsNames(last)) {
    // Only the next record shows that this epoch has no block in the period.
    const to = last.record.after + 1
    await close(call, to, onWait)
    fetched = await fetchEpochs(call, { ...inquiry, to })
  }
  return { ...fetched, epochs: fetched.epochs.filter(showsNames) }
}

async function close(call: Call, until: number | undefined, onWait: OnWait): Promise<number> {
  const reach = await closeEpoch(call, until, onWait).catch((error: unknown) => {
    if (errorCode(error) !== 'method-not-found') throw error
    throw new OperationError(
      'refused',
      'This node is too old for proofs of completeness. Ask its operator to upgrade it.',
    )
  })
  if (reach === undefined) throw notActive()
  return reach
}

/** The node chooses where a period that ends now ends, so it could hide what is newer. */
async function closeNow(call: Call, nowMs: number, onWait: OnWait): Promise<number> {
  const leastMs = nowMs - BEHIND_MS_MAX
  const offered = await close(call, undefined, onWait)
  const reach = offered >= leastMs ? offered : await close(call, leastMs, onWait)
  if (reach >= leastMs) return reach
  const message = `The node's index ends at ${formatInstant(reach)}, and this machine's clock says ${formatInstant(nowMs)}, so the proof would not reach until now. Ask another node, check the clocks, or give an earlier end of the period.`
  throw new OperationError('not-judged', message, { step: 'not-covered', reach: formatInstant(reach) })
}

function notActive(): OperationError {
  const message =
    'This ledger has no index for proofs of completeness. Its admins can turn that on, also for the past: qat ledger member rules'
  return new OperationError('refused', message, { step: 'no-epochs' })
}

function checkCovered({ isActive, earliest, gone }: FetchedEpochs, from: number): void {
  if (!isActive) throw notActive()
  const lastGone = gone.at(-1)
  if (lastGone) {
    const [first, last, since] = [gone[0]!.number, lastGone.number, formatInstant(lastGone.after + 1)]
    const which = first === last ? `epoch ${first}` : `${gone.length} epochs between ${first} and ${last}`
    const message = `Retention has deleted the index of ${which}, so this period can no longer be proved. Choose one that begins at ${since} or later.`
    throw new OperationError('not-found', message, {
      gone: gone.map(({ number }) => number),
      earliest: since,
    })
  }
  if (from < earliest) {
    const since = formatInstant(earliest)
    const message = `The index of this ledger begins at ${since}, because earlier entries were pruned before it was turned on. Choose a period that begins then or later.`
    throw new OperationError('not-found', message, { earliest: since })
  }
}

function listOf(file: CompleteFile): Listed[] {
  const last = file.epochs.at(-1)
  if (!last) throw new WrongAnswer('It has no epoch of the period.')
  try {
    return listComplete(file, last.record)
  } catch (cause) {
    return blameNode(cause)
  }
}

function blameNode(cause: unknown): never {
  throw isSendersFault(cause) ? new WrongAnswer(cause.message, { cause }) : cause
}

/** Refuses before thousands of entries are fetched in vain. Each block with a shown entry adds its seal. */
function checkRoom(shown: readonly Listed[]): void {
  const leaves = shown.length + new Set(shown.map(({ time }) => time)).size
  if (leaves + ROOM_FOR_RECORDS <= PROOF_SET_LEAVES_MAX) return
  const message = `${shown.length} entries match. With their block seals, that is more than the ${PROOF_SET_LEAVES_MAX} records of one proof. Prove shorter periods, or only the list (qat prove --list-only).`
  throw new OperationError('usage', message, { entries: shown.length })
}
