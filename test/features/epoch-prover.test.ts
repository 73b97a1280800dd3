/** Questions that examine many rows neither block the node nor go unpaid. */
import assert from 'node:assert/strict'
import { Prover } from '../../node/features/completeness/prover.ts'
import { RowStore } from '../../node/features/completeness/row-store.ts'
import { closeToFile } from '../../node/features/completeness/rows-file.ts'
import { inTurns } from '../../node/platform/clock.ts'
import { firstEpochStart, OpenEpoch } from '../../src/ledger/epoch.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { atOnce } from '../../src/steps.ts'

const SOURCES = 4_200

describe('questions about an epoch with many sources', () => {
  let prover: Prover
  let turns = 0
  let cost = 0
  const removed: number[] = []
  const ask = (count: number, source: (i: number) => string) => {
    ;[turns, cost] = [0, 0]
    const questions = Array.from({ length: count }, (_, i) => ({ source: source(i) }))
    return prover.page({ questions, from: 0, to: 2 }, undefined, (bytes) => (cost += bytes))
  }

  before(async () => {
    const clock = {
      elapsed: () => 0,
      soon(work) {
        turns++
        setImmediate(work)
      },
    }
    const open = new OpenEpoch(firstEpochStart())
    const leaves = Array.from({ length: SOURCES }, (_, i) => ({
      payloadType: PAYLOAD_TYPES.event,
      claims: [{ source: `/run/${i}`, type: 'build', subject: 'web' }],
    }))
    open.add({ seal: { firstIndex: 0, count: SOURCES, time: 1 }, leaves })
    const { record, file } = await inTurns(clock, closeToFile(open, 2))
    const recorded = async () => ({ record, index: record.end, id: '' })
    const ports = {
      clock,
      epochs: {
        leaves: {
          isActive: true,
          start: async () => open.start,
          namesFrom: async () => undefined,
          newest: recorded,
          find: recorded,
          recorded,
        },
      },
      directory: {
        numbers: (kind) => new Set(kind === 'rows' ? [0] : []),
        read: async (_, use) => use((at, length) => file.subarray(at, at + length)),
        remove: async (number) => removed.push(number),
      },
    }
    prover = new Prover(ports, new RowStore(ports, new AbortController().signal))
  })

  it('leave turns for other work, and cost more than their response', async () => {
    const { epochs } = await ask(4, (i) => `*/${i}`)
    assert.equal(epochs[0].rows.filter(({ postings }) => postings).length, 4)
    assert.ok(turns >= (4 * SOURCES) / 1_000, `${turns} turns`)
    assert.ok(cost > 100 * 4 * SOURCES, `${cost} bytes`)
  })

  it('are refused if they examine more than a million rows, and the file stays', async () => {
    await assert.rejects(
      ask(256, (i) => `*/${i}`),
      /examine 1,075,200 rows of epoch 0/,
    )
    assert.deepEqual(removed, [])
    const { epochs } = await ask(256, (i) => `/run/${1_000 + i}*`)
    assert.equal(epochs[0].rows.filter(({ postings }) => postings).length, 256)
  })
})

describe('a question about many epochs', () => {
  const EPOCHS = 70
  let prover: Prover
  let rows: RowStore
  let reads = 0

  async function ask(type = 'build') {
    const pages = []
    reads = 0
    do
      pages.push(
        await prover.page({ questions: [{ type }], from: 0, to: EPOCHS }, pages.at(-1)?.next, () => {}),
      )
    while (pages.at(-1).next !== undefined)
    return { epochs: pages.flatMap(({ epochs }) => epochs), gone: pages.flatMap(({ gone }) => gone), reads }
  }

  beforeEach(() => {
    const made = Array.from({ length: EPOCHS }, (_, number) => {
      const open = new OpenEpoch(firstEpochStart())
      const leaves = Array.from({ length: 200 }, (_, i) => ({
        payloadType: PAYLOAD_TYPES.event,
        claims: [{ source: '/ci', type: 'build', subject: `${number} ${i}` }],
      }))
      open.add({ seal: { firstIndex: 0, count: leaves.length, time: 1 }, leaves })
      const { record, file } = atOnce(closeToFile(open, 2))
      return { record: { ...record, number, after: number + 1 }, file }
    })
    const kinds = { rows: new Set(made.keys()), pruned: new Set() }
    const leaves = {
      isActive: true,
      start: async () => undefined,
      namesFrom: async () => undefined,
      newest: async () => made.at(-1),
      find: async (test) => made.find(({ record }) => test(record)),
      recorded: async (number) => made[number],
    }
    const ports = {
      clock: { elapsed: () => 0, soon: setImmediate },
      epochs: { leaves, blocks: { prunedAt: async () => 0 } },
      reader: { view: () => ({ status: { finalSize: 0 } }), query: async () => ({ entries: [] }) },
      directory: {
        numbers: (kind) => kinds[kind],
        read: async (number, use) =>
          use((at, length) => {
            reads++
            return made[number].file.subarray(at, at + length)
          }),
        write: async (number, kind) => kinds[kind].add(number),
        remove: async (number, kind) => kinds[kind].delete(number),
      },
    }
    rows = new RowStore(ports, new AbortController().signal)
    prover = new Prover(ports, rows)
  })

  it('is answered again without a search, and another one is not confused with it', async () => {
    const [first, again, other] = [await ask(), await ask(), await ask('deploy')]
    assert.equal(first.epochs.length, EPOCHS)
    assert.deepEqual(again.epochs, first.epochs)
    assert.ok(again.reads === EPOCHS && first.reads > EPOCHS, `${first.reads}, then ${again.reads} reads`)
    assert.notDeepEqual(other.epochs, first.epochs)
  })

  it('leaves nothing of a pruned epoch in memory or in later answers', async () => {
    await ask()
    await rows.pruned(1)
    assert.equal(rows.proofs.size, 0)
    const { epochs, gone } = await ask()
    assert.deepEqual([epochs.length, gone.map(({ number }) => number)], [EPOCHS - 1, [0]])
  })
})
