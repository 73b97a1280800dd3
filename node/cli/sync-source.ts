/** Fetches final blocks from running nodes with `ledger.sync`. The caller verifies them. */
import { fromBase64 } from '../../src/bytes.ts'
import { errorMessage } from '../../src/errors.ts'
import { fields, object } from '../../src/json.ts'
import { type Block, decodeBlock } from '../../src/ledger/block.ts'
import { lacksGroupSignature, mergeBlocks } from '../../src/ledger/merge-blocks.ts'
import { decodeSyncAnswer, SYNC_ANSWER_BYTES_MAX, type SyncAnswer } from '../../src/light/sync.ts'
import { parseTlogProof } from '../../src/notes/tlog-proof.ts'
import { readReply } from '../client/replies.ts'
import { askUntil, type Target } from '../client/rpc.ts'
import { OperationError } from '../platform/operation-error.ts'

/** Enough for a few megabytes over a slow connection. */
const ANSWER_MS = 60_000

/** Returns the encoded answer of a node. */
export async function syncFrom(node: Target, from: number): Promise<Uint8Array> {
  const reply = await askUntil(node, 'ledger.sync', () => ({ from }), ANSWER_MS)
  return readReply(reply, (value) => {
    const { answer } = fields(value, 'The response', ['answer'])
    if (typeof answer !== 'string' || answer.length > 2 * SYNC_ANSWER_BYTES_MAX) {
      throw new OperationError('file', "The node's response contains no blocks.")
    }
    return fromBase64(answer)
  })
}

/** The oldest certificate that the node has of the leaf with this id. */
export async function storedCertificate(node: Target, id: string): Promise<string> {
  const reply = await askUntil(node, 'entry.prove', () => ({ id, since: 0 }), ANSWER_MS)
  return readReply(reply, (value) => parseTlogProof(String(object(value, 'The response').proof)).checkpoint)
}

/**
 * Asks the nodes in turn for blocks from a height on. Returns undefined if none has any. Tombstones are filled with
 * the entries that any of the nodes has.
 */
export async function syncFromAny(
  nodes: readonly Target[],
  from: number,
  onFailure: (message: string) => void,
): Promise<SyncAnswer | undefined> {
  let first: SyncAnswer | undefined
  let blocks: Block[] = []
  for (const node of nodes) {
    try {
      const answer = decodeSyncAnswer(await syncFrom(node, from))
      const shown = answer.blocks.map((bytes) => decodeBlock(bytes, true))
      if (shown.length === 0) continue
      if (shown.some(lacksGroupSignature)) {
        onFailure(`${node.rpc} has sent an event without the signature of its group.`)
        continue
      }
      blocks = first
        ? blocks.map((block, i) => (shown[i]?.id === block.id ? mergeBlocks(block, shown[i]) : block))
        : shown
      first ??= answer
      if (blocks.every(({ holes }) => !holes)) break
    } catch (error) {
      onFailure(errorMessage(error))
    }
  }
  return first && { ...first, blocks: blocks.map(({ bytes }) => bytes) }
}
