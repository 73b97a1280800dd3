/** Measures proofs of entries all over the tree, as a client requests them, and their offline verification. */

import { type Client, createClient } from '../../node/client/transport.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import type { GroupPlace } from '../../src/ledger/dsse.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { type BundleTexts, bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { P99_CALLS_MIN, type Spread, spread } from './figures.ts'
import { LeanConnection, preparePost } from './lean-http.ts'
import { GROUPED, SINGLE } from './workload.ts'

/** Distance between the indexes, modulo the tree's size. It is prime, so that they do not repeat. */
const STRIDE = 7_919
/** Proofs before the measurement, to warm up connections, caches and compilers. */
const WARM_UP = 20

export interface ProofResult {
  readonly proveMs: Spread
  readonly verifyMs: Spread
  readonly bundles: readonly BundleTexts[]
  /** Size of entry and proof for an entry of the workload SINGLE, without the policy, which is the same for all. */
  readonly bundleBytes: Spread
  /** The same with the records, which hold the signature of a group, for the workloads SINGLE and GROUPED. */
  readonly entryProofBytes: Spread
  readonly groupedProofBytes: Spread
  readonly treeSize: number
}

export async function measureProofs(rpc: string, count = P99_CALLS_MIN): Promise<ProofResult> {
  const client = createClient(rpc)
  // Uses the lean client, so that fetch does not add to the node's time.
  const connection = new LeanConnection(rpc)
  const { size } = (await client.call('checkpoint.get')) as { size: number }
  const proveMs: number[] = []
  const verifyMs: number[] = []
  const bundles: BundleTexts[] = []
  const bytes: number[] = []
  const entryBytes: number[] = []
  const groupedBytes: number[] = []
  for (let i = -WARM_UP; proveMs.length < count && i < 2 * count; i++) {
    const found = await entryNear(client, ((i + WARM_UP) * STRIDE) % size)
    if (!found) continue
    const { id } = found
    const startMs = performance.now()
    const answer = await connection.call(proofRequest(id))
    const provedMs = performance.now()
    const files = (JSON.parse(answer) as { result: BundleTexts }).result
    const bundle = bundleFromTexts(files)
    const beganMs = performance.now()
    const verdict = await verifyBundle(opensslSuite, bundle)
    const verifiedMs = performance.now()
    if (!verdict.ok) throw new Error(`a proof was refused: ${verdict.reason}`)
    if (i < 0) continue
    proveMs.push(provedMs - startMs)
    verifyMs.push(verifiedMs - beganMs)
    bundles.push(files)
    if (!isStandardEvent(found)) continue
    const { group } = found.entry.signatures[0]!
    const length = bundle.entry.length + bundle.proof.length
    const withRecords = length + (bundle.records?.length ?? 0)
    if (!group) {
      bytes.push(length)
      entryBytes.push(withRecords)
    } else if (group.size === GROUPED.events) groupedBytes.push(withRecords)
  }
  connection.close()
  return {
    proveMs: spread(proveMs),
    verifyMs: spread(verifyMs),
    bundles,
    bundleBytes: spread(bytes),
    entryProofBytes: spread(entryBytes),
    groupedProofBytes: spread(groupedBytes),
    treeSize: size,
  }
}

export function proofRequest(id: string): Buffer {
  return preparePost('/rpc', JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'entry.prove', params: { id } }))
}

interface Found {
  readonly id: string
  readonly entry: {
    readonly payloadType: string
    readonly payload: string
    readonly signatures: readonly { readonly group?: GroupPlace }[]
  }
}

const SUBMITTED: readonly string[] = [PAYLOAD_TYPES.event, PAYLOAD_TYPES.batch]

/** Returns the entry at this index, or the next one if the leaf there has no event. */
export async function entryNear(client: Client, index: number): Promise<Found | undefined> {
  for (let at = index; at < index + 16; at++) {
    const found = await client.call<Found>('entry.get', { index: at }).catch(() => undefined)
    if (found && SUBMITTED.includes(found.entry.payloadType)) return found
  }
  return undefined
}

function isStandardEvent({ entry: { payloadType, payload } }: Found): boolean {
  if (payloadType !== PAYLOAD_TYPES.event) return false
  const { data } = JSON.parse(Buffer.from(payload, 'base64').toString()) as { data?: { text?: string } }
  return data?.text?.length === SINGLE.dataBytes
}
