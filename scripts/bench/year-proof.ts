/** The size of a proof of completeness for a quiet year, and the time to verify it. It needs no node. */
import { firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { rowsInMemory } from '../../src/ledger/epoch-rows.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { listComplete } from '../../src/light/complete.ts'
import { decodeCompleteFile, type EpochProof, encodeCompleteFile } from '../../src/light/complete-file.ts'
import { proveEpoch } from '../../src/light/complete-rows.ts'
import { round, spread } from './figures.ts'
import type { Figures } from './result.ts'

const DAY_MS = 86_400_000
const FROM = Date.UTC(2025, 0, 1)
const DAYS = 365
const EVENTS_PER_DAY = 300
/** 20 pairs, so that the question has 15 entries a day. */
const [SOURCES, TYPES] = [5, 4]
const ROUNDS = 5

const pairOf = (i: number) => ({
  source: `https://ci.bench.example/service-${i % SOURCES}`,
  type: `com.example.step-${i % TYPES}.finished`,
})

/** The time includes decoding `complete.json`, but not the signatures of the one epoch leaf. */
export function measureYearProof(): Figures {
  const questions = [pairOf(0)]
  const epochs: EpochProof[] = []
  let open = new OpenEpoch(firstEpochStart())
  for (let i = 0; i <= DAYS * EVENTS_PER_DAY; i++) {
    const seal = { firstIndex: 2 * i, count: 1, time: FROM + (i * DAY_MS) / EVENTS_PER_DAY }
    const claims = [{ ...pairOf(i), subject: `release-${i}` }]
    const block = { seal, leaves: [{ payloadType: PAYLOAD_TYPES.event, claims, submitter: 'ci' }] }
    if (open.endsBefore(block)) {
      const { record, rows } = open.closeAtOnce(seal.time)
      epochs.push(proveEpoch(record, rowsInMemory(rows), questions))
      open = open.next(record)
    }
    open.add(block)
  }
  const bytes = encodeCompleteFile({ questions, from: FROM, to: FROM + DAYS * DAY_MS, epochs })
  const times = Array.from({ length: ROUNDS }, () => {
    const beganMs = performance.now()
    const { length } = listComplete(decodeCompleteFile(bytes), epochs.at(-1)!.record)
    if (length !== (DAYS * EVENTS_PER_DAY) / (SOURCES * TYPES))
      throw new Error(`The proof lists ${length} entries.`)
    return performance.now() - beganMs
  })
  return {
    yearProofKB: round(bytes.length / 1_000),
    yearFirstVerifyMs: round(times[0]!),
    yearVerifyMs: round(spread(times).p50),
  }
}
