/** Compares what a node proves with a plain scan of the chain, which uses JSON.parse and knows nothing of epochs. */

import { type Call, fetchEpochs } from '../../node/client/complete-epochs.ts'
import type { Completeness } from '../../node/features/completeness/completeness.ts'
import type { LedgerNode } from '../../node/ledger/node.ts'
import { fromUtf8 } from '../../src/bytes.ts'
import type { Json } from '../../src/json.ts'
import type { Block } from '../../src/ledger/block.ts'
import { listComplete } from '../../src/light/complete.ts'
import type { Inquiry } from '../../src/light/complete-file.ts'

export interface Proving {
  readonly ledger: LedgerNode
  readonly completeness: Completeness
}

/** The node's pages for an inquiry, as a client gets them. */
export function epochsOf({ completeness }: Proving, inquiry: Inquiry) {
  const call: Call = async (_method, params) =>
    (await completeness.prover.page(inquiry, (params as { next?: number }).next, () => {})) as unknown as Json
  return fetchEpochs(call, inquiry)
}

/** The indexes in the node's proof, after its verification against the final epoch leaf. */
export async function provenIndexes(node: Proving, inquiry: Inquiry): Promise<number[]> {
  const { epochs } = await epochsOf(node, inquiry)
  const { record } = (await node.ledger.epochs.leaves.recorded(epochs.at(-1)!.record.number))!
  return listComplete({ ...inquiry, epochs }, record).map(({ index }) => index)
}

/** Returns a finding if the node's list of the sources that begin with `prefix` is not that of the chain. */
export async function checkComplete(
  node: Proving,
  chain: readonly Block[],
  prefix: string,
  from: number,
  to: number,
): Promise<string | undefined> {
  const scanned = chain
    .filter(({ seal }) => seal.time >= from && seal.time < to)
    .flatMap(({ leaves, seal }) =>
      leaves.flatMap((leaf, i) => (has(leaf, prefix) ? seal.firstIndex + i : [])),
    )
  const proven = await provenIndexes(node, { questions: [{ source: `${prefix}*` }], from, to })
  return String(proven) === String(scanned) ? undefined : `proves [${proven}], and the chain has [${scanned}]`
}

function has(leaf: Uint8Array, prefix: string): boolean {
  const { payloadType, payload } = JSON.parse(fromUtf8(leaf))
  if (!/cloudevents|decision/.test(payloadType)) return false
  const events = [JSON.parse(Buffer.from(payload, 'base64').toString())].flat()
  return events.some(({ source }) => source.startsWith(prefix))
}
