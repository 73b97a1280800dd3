/** What a node adds to the files of its log, for the verified view. Runs in browsers, too. */
import { instant, object } from '../../src/json.ts'
import { encodeEnvelope, envelopeFromJson } from '../../src/ledger/dsse.ts'
import type { EpochRecord } from '../../src/ledger/epoch-record.ts'
import { decodePostings } from '../../src/ledger/epoch-rows.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { decodeLeaf } from '../../src/light/block-leaves.ts'
import { lookupsOf, type Question } from '../../src/light/complete-question.ts'
import { verifyEpoch } from '../../src/light/complete-rows.ts'
import type { ListedEpoch, LogTree, NodeReader, PlacedLeaf } from '../../src/light/log-tree.ts'
import type { LogToRead } from '../../src/light/open-log.ts'
import { QUERY_LIMIT_MAX } from '../api/limits.ts'
import { type Call, epochPages } from './complete-epochs.ts'
import { checkFollows, checkLeadsTo, declinable, lastEpoch, NoIndex } from './epoch-index.ts'
import { NodeLeaves } from './node-leaves.ts'
import { queryPage, readReply } from './replies.ts'

const DECISIONS = 'dev.quantum-audit-trail.decision.*'
/** Submitters may log any number of events of these types. */
const PAGES_MAX = 50
/** Later than any block. */
const END_MS = Date.UTC(9999, 0)

/** @param call reaches the node that serves the log; undefined for static files */
export function withNode(log: LogToRead, call: Call | undefined): LogToRead {
  return call ? { ...log, node: (tree) => nodeReader(call, tree) } : log
}

export function nodeReader(call: Call, tree: LogTree): NodeReader {
  const leaves = new NodeLeaves(call, tree)
  return {
    epochs: (question, fromMs) =>
      listEpochs(call, tree, question, fromMs).catch((error: unknown) => {
        if (error instanceof NoIndex) return []
        throw error
      }),
    leaf: (index) => leaves.leaf(index),
    each: (indexes) => leaves.each(indexes),
    sealAt: (height) => leaves.sealAt(height),
    recordedMs: (index) =>
      call('entry.get', { index })
        .then((view) => instant(object(view, 'The entry').recorded, '"recorded"'))
        .catch(() => 0),
    decisions: () => searchDecisions(call, tree),
  }
}

/** The records form a chain, and the leaf of the last one vouches for all. Throws NoIndex. */
async function listEpochs(
  call: Call,
  tree: LogTree,
  question: Question,
  from: number,
): Promise<ListedEpoch[]> {
  const { last } = await lastEpoch(call, tree, from, END_MS)
  const questions = [question]
  const lookups = questions.flatMap(lookupsOf)
  const inquiry = { questions, from: Math.min(from, last.after - 1), to: last.after }
  const epochs: ListedEpoch[] = []
  let previous: EpochRecord | undefined
  for await (const page of epochPages(declinable(call), inquiry)) {
    const listed = [
      ...page.gone.map((record) => ({ record, indexes: undefined })),
      ...page.epochs.map((epoch) => {
        const rows = verifyEpoch(epoch, lookups).flat()
        const postings = rows.flatMap((row) => decodePostings(row.postings))
        const indexes = new Set(postings.map(({ offset }) => epoch.record.first + offset))
        return { record: epoch.record, indexes: [...indexes].sort((a, b) => a - b) }
      }),
    ]
    for (const { record, indexes } of listed.sort((a, b) => a.record.number - b.record.number)) {
      checkFollows(previous, record, last)
      previous = record
      epochs.push({ first: record.first, end: record.end, opened: record.opened, indexes })
    }
  }
  checkLeadsTo(previous, last)
  return epochs
}

async function searchDecisions(call: Call, tree: LogTree): Promise<PlacedLeaf[]> {
  const found: PlacedLeaf[] = []
  let cursor: string | undefined
  for (let pages = 0; pages < PAGES_MAX; pages++) {
    const query = {
      type: DECISIONS,
      order: 'asc',
      limit: QUERY_LIMIT_MAX,
      ...(cursor && { cursor }),
    } as const
    const { entries, next } = readReply(await call('entry.query', query), queryPage)
    for (const { entry, index } of entries) {
      if (entry.payloadType !== PAYLOAD_TYPES.decision || index === undefined) continue
      const bytes = encodeEnvelope(envelopeFromJson(entry))
      if (await tree.hasLeaf(bytes, index)) found.push({ ...decodeLeaf(bytes), index })
    }
    if (next === undefined) break
    cursor = next
  }
  return found
}
