/** Answers questions about a period from the files of its epochs, one page at a time. */
import { toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { type EpochRecord, epochRecordToJson } from '../../../src/ledger/epoch-record.ts'
import type { RowSource } from '../../../src/ledger/epoch-rows.ts'
import { type EpochProof, epochProofToJson, type Inquiry } from '../../../src/light/complete-file.ts'
import { type Lookup, lookupsOf, type Question } from '../../../src/light/complete-question.ts'
import { proveEpochInSteps, rowsWithPrefix, verifyRootInSteps } from '../../../src/light/complete-rows.ts'
import { rpcError } from '../../api/errors.ts'
import type { RecordedEpoch } from '../../kernel/epochs.ts'
import type { OnRead } from '../../kernel/service.ts'
import { inTurns, nextTurn } from '../../platform/clock.ts'
import type { Ports } from './ports.ts'
import type { RowStore } from './row-store.ts'

/**
 * A page ends once it has reached one of these. Time matters while files are rebuilt. With few epochs, a client verifies one
 * page while the node makes the next.
 */
const PAGE = { epochs: 64, bytes: 1_048_576, ms: 2_000 }
/** Every gate asks the same about the whole past. So small proofs are kept, if a call is about this many epochs or more. */
const KEPT = { epochs: 16, chars: 8_192 }
/** What an epoch costs beyond its result, in bytes: finding it, and making its proof unless that was kept. */
const EPOCH_COST = { found: 4_096, proved: 12_288 }
/** What each further step of a few milliseconds costs, in bytes. */
const STEP_COST = 131_072
/** Rows of one epoch that all lookups of a call may test: a few seconds. One lookup tests about 65,536 at most. */
const EXAMINED_MAX = 1_048_576
const LOOKUPS_AT_ONCE = 32

export interface Page {
  readonly active: boolean
  readonly earliest?: string
  readonly namesFrom?: string
  readonly reach?: string
  readonly epochs: readonly JsonObject[]
  readonly gone: readonly JsonObject[]
  readonly leaf?: { readonly index: number; readonly id: string }
  readonly next?: number
}

export class Prover {
  readonly #ports: Ports
  readonly #rows: RowStore

  constructor(ports: Ports, rows: RowStore) {
    this.#ports = ports
    this.#rows = rows
  }

  /** @param next the number of the page's first epoch, unless it is the first page */
  async page({ questions, from, to }: Inquiry, next: number | undefined, onRead: OnRead): Promise<Page> {
    const { leaves } = this.#ports.epochs
    const newest = await leaves.newest()
    const before = (await leaves.start())?.before ?? null
    const namesFrom = await leaves.namesFrom()
    const extent = {
      active: leaves.isActive,
      ...(before !== null && { earliest: formatInstant(before + 1) }),
      ...(namesFrom !== undefined && { namesFrom: formatInstant(namesFrom) }),
      ...(newest && { reach: formatInstant(newest.record.after) }),
    }
    const first = await leaves.find(({ after }) => after >= from)
    if (!newest || !first) return { ...extent, epochs: [], gone: [] }
    const last = (await leaves.find(({ after }) => after >= to)) ?? newest
    const range = [Math.max(first.record.number, next ?? 0), last.record.number] as const
    const isKept = last.record.number - first.record.number >= KEPT.epochs
    return { ...extent, ...(await this.#epochs(questions, ...range, isKept, onRead)) }
  }

  async #epochs(
    questions: readonly Question[],
    first: number,
    last: number,
    isKept: boolean,
    onRead: OnRead,
  ): Promise<Pick<Page, 'epochs' | 'gone' | 'leaf' | 'next'>> {
    const { clock, epochs: ledger } = this.#ports
    const [epochs, gone] = [[] as JsonObject[], [] as JsonObject[]]
    const endMs = clock.elapsed() + PAGE.ms
    const asked = toHex(sha256(utf8(JSON.stringify(questions))))
    let leaf: RecordedEpoch | undefined
    let [number, bytes] = [first, 0]
    while (number <= last) {
      const recorded = (await ledger.leaves.recorded(number++))!
      const { record } = recorded
      const proof = await this.#rows.use(record, async (rows) => {
        const key = `${record.number} ${asked}`
        const known = this.#rows.proofs.get(key)
        if (known !== undefined) return known
        onRead(EPOCH_COST.proved)
        const made = await inTurns(clock, paidSteps(verifiedProof(record, rows, questions), onRead))
        const text = JSON.stringify(epochProofToJson(made))
        if (isKept && text.length <= KEPT.chars) this.#rows.proofs.set(key, text)
        return text
      })
      onRead(EPOCH_COST.found)
      if (proof) {
        epochs.push(JSON.parse(proof))
        bytes += proof.length
        leaf = recorded
      } else gone.push(epochRecordToJson(record))
      if (number - first >= PAGE.epochs || bytes >= PAGE.bytes || clock.elapsed() >= endMs) break
      await nextTurn(clock)
    }
    return {
      epochs,
      gone,
      ...(leaf && { leaf: { index: leaf.index, id: leaf.id } }),
      ...(number <= last && { next: number }),
    }
  }
}

/** The proof is verified against the recorded root, so that a file with wrong rows is found and replaced. */
function* verifiedProof(
  record: EpochRecord,
  rows: RowSource,
  questions: readonly Question[],
): Generator<undefined, EpochProof> {
  yield* checkExamined(record, rows, questions.flatMap(lookupsOf))
  const proof = yield* proveEpochInSteps(record, rows, questions)
  yield* verifyRootInSteps(proof)
  return proof
}

/** A read holds one of the few turns that all readers share, so its work needs a limit. */
function* checkExamined(
  { number }: EpochRecord,
  rows: RowSource,
  lookups: readonly Lookup[],
): Generator<undefined, void> {
  if (rows.size * lookups.length <= EXAMINED_MAX) return
  let examined = 0
  for (const [i, lookup] of lookups.entries()) {
    examined += rowsWithPrefix(rows, lookup)
    if (i % LOOKUPS_AT_ONCE === 0) yield
  }
  if (examined <= EXAMINED_MAX) return
  const [count, limit] = [examined, EXAMINED_MAX].map((each) => each.toLocaleString('en-US'))
  throw rpcError(
    'invalid-params',
    `These questions examine ${count} rows of epoch ${number}, and the limit is ${limit}. ` +
      'Ask fewer at once, or use patterns that do not begin with "*".',
  )
}

function* paidSteps<T>(steps: Iterator<undefined, T>, onRead: OnRead): Generator<undefined, T> {
  for (;;) {
    const step = steps.next()
    if (step.done) return step.value
    onRead(STEP_COST)
    yield
  }
}
