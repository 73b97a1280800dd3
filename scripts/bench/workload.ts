/** The workloads: entries with a number of events and bytes of data each, signed before the clock starts. */
import { randomBytes, randomUUID } from 'node:crypto'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { DEVNET_LEDGER } from '../../node/devnet/names.ts'
import { utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { FormatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { inGroups } from '../../src/ledger/batches.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import { leavesOf, signGroup } from '../../src/ledger/group.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX, GROUP_EVENTS_MAX } from '../../src/limits.ts'
import { preparePost } from './lean-http.ts'

export const NODES = 4

export interface Workload {
  /** Events per signature. */
  readonly events: number
  /** The events form a signed group, and not a batch entry. */
  readonly grouped?: true
  /** Bytes of data per event. Its attributes add about 230. */
  readonly dataBytes: number
  /** Returns the attributes of the next event. By default, events differ only in their id. */
  readonly vary?: () => JsonObject
}

/** The standard workload, for the throughput of one-event entries and for all latencies. */
export const SINGLE: Workload = { events: 1, dataBytes: 256 }
export const BATCH32: Workload = { events: 32, dataBytes: 256 }
export const GROUPED: Workload = { events: clientGroupSize(), dataBytes: 256, grouped: true }

/** How many of the standard events the client library puts into a group. */
function clientGroupSize(): number {
  return inGroups(Array.from({ length: GROUP_EVENTS_MAX }, () => benchEvent(randomUUID())))[0]!.length
}

export function nameOf({ events, dataBytes, grouped }: Workload): string {
  const size = dataBytes >= 1_024 ? `${dataBytes / 1_024} KB` : `${dataBytes} B`
  return `${grouped ? 'groups of ' : ''}${events} × ${size}`
}

export function benchEvent(id: string, dataBytes = SINGLE.dataBytes): JsonObject {
  return {
    specversion: '1.0',
    id,
    source: 'https://bench.example',
    type: 'example.bench.event',
    subject: `subject-${id.length}`,
    time: '2026-01-31T12:00:00Z',
    datacontenttype: 'application/json',
    data: { text: 'x'.repeat(dataBytes) },
  }
}

/** Makes an entry or a group. The ids of its events derive from `name`. */
export function benchEntry(
  name: string,
  signer: Signer,
  { events, dataBytes, grouped, vary } = SINGLE,
): Promise<Entry> {
  const list = Array.from({ length: events }, (_, i) => ({
    ...benchEvent(`${name}-${i}`, dataBytes),
    ...vary?.(),
  }))
  if (grouped) {
    const payloads = list.map((event) => utf8(JSON.stringify(event)))
    return signGroup(payloads, DEVNET_LEDGER, signer, randomBytes)
  }
  const payload = utf8(JSON.stringify(events === 1 ? list[0] : list))
  return signEntry(events === 1 ? PAYLOAD_TYPES.event : PAYLOAD_TYPES.batch, payload, signer)
}

/** Whether an entry of this workload is within the size limit of a leaf. */
export async function fits(workload: Workload): Promise<boolean> {
  const signer = opensslSuite.signer('ML-DSA-65', new Uint8Array(32))
  try {
    const { bytes } = await benchEntry('w'.repeat(32), signer, workload)
    return bytes.length <= ENTRY_BYTES_MAX
  } catch (error) {
    // The events alone exceed the limit.
    if (error instanceof FormatError) return false
    throw error
  }
}

/** Enough concurrent signatures to keep the thread pool busy. */
const SIGNED_AT_ONCE = 32
/** The longest wait that a node accepts. */
const WAIT_MS = 60_000

export interface SignOptions {
  /** Makes these entries different from all others of the run. */
  readonly name: string
  readonly workload: Workload
  readonly count: number
  readonly signer: Signer
  /** The stage that each submission waits for: one for all, or a function of its number. */
  readonly stage: 'ordered' | 'final' | ((number: number) => 'ordered' | 'final')
  readonly onProgress?: (done: number) => void
}

/** Signs entries on all cores and prepares the HTTP request that submits each. */
export async function signRequests(options: SignOptions): Promise<Buffer[]> {
  const { name, workload, count, signer, stage, onProgress } = options
  const requests: Buffer[] = new Array(count)
  let next = 0
  let done = 0
  const worker = async () => {
    while (next < count) {
      const i = next++
      const entry = await benchEntry(`${name}-${i}`, signer, workload)
      const wait = typeof stage === 'string' ? stage : stage(i)
      const params = `{"wait":"${wait}","timeoutMs":${WAIT_MS},${leafParams(entry)}}`
      requests[i] = preparePost(
        '/rpc',
        `{"jsonrpc":"2.0","id":${i},"method":"entry.submit","params":${params}}`,
      )
      onProgress?.(++done)
    }
  }
  await Promise.all(Array.from({ length: SIGNED_AT_ONCE }, worker))
  return requests
}

function leafParams(entry: Entry): string {
  const leaves = leavesOf(entry).map(({ bytes }) => Buffer.from(bytes).toString())
  const signed = `"entry":${leaves.pop()}`
  return leaves.length === 0 ? signed : `${signed},"events":[${leaves.join(',')}]`
}
