/** Queries find what a search of all entries finds, and each page costs a bounded number of reads. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import type { EntryQuery, QueryPage } from '../../node/api/queries.ts'
import { LedgerReader } from '../../node/ledger/reading/reader.ts'
import type { AppliedBlock } from '../../node/store/index/derived.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import type { Kv } from '../../node/store/records/kv.ts'
import { utf8 } from '../../src/bytes.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import {
  blankSigner,
  blockOn,
  CI,
  EVENT,
  exampleGenesis,
  nodeSigner,
  submitterSigner,
  TIME,
} from '../ledger/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

interface Attributes {
  readonly source: string
  readonly type: string
  readonly subject: string
  readonly time?: string
}

/** A chain with a block a second: for each block its entries, for each entry its events. Signed by nobody. */
async function chainOf(
  blocks: readonly (readonly (readonly Attributes[])[])[],
): Promise<readonly AppliedBlock[]> {
  let state = genesisState(await exampleGenesis())
  const chain: AppliedBlock[] = []
  for (const [i, contents] of blocks.entries()) {
    const entries = await Promise.all(
      contents.map((events, j) => {
        const batch = events.map((event, k) => ({ ...EVENT, ...event, id: `${i}-${j}-${k}` }))
        return signEntry(PAYLOAD_TYPES.batch, utf8(JSON.stringify(batch)), blankSigner(submitterSigner))
      }),
    )
    const block = await blockOn(state, entries, { time: TIME + 1_000 * (i + 1) }, blankSigner(nodeSigner))
    chain.push({ block, entries })
    state = extend(state, block, entries)
  }
  return chain
}

/** A pattern as a regular expression. */
function fits(pattern: string, value: string): boolean {
  const parts = pattern.split('*').map((part) => part.replace(/[^a-z0-9]/g, '\\$&'))
  return new RegExp(`^${parts.join('.*')}$`, 's').test(value)
}

/** The naive twin: looks at every entry. */
function search(chain: readonly AppliedBlock[], query: Omit<EntryQuery, 'limit' | 'after'>): string[] {
  const { from = 0, to = Number.POSITIVE_INFINITY, order } = query
  const found = chain
    .filter(({ block }) => block.seal.time >= from && block.seal.time <= to)
    .flatMap(({ entries }) => entries)
    .filter(({ envelope }) =>
      (query.text ?? []).every((text) =>
        String(Buffer.from(envelope.payload)).toLowerCase().includes(text.toLowerCase()),
      ),
    )
    .filter(
      ({ claims }) => query.submitter === undefined || (query.submitter === CI.name && claims.length > 0),
    )
    .filter(({ claims }) =>
      claims.some(
        (claim) =>
          Date.parse(claim.time!) >= (query.eventFrom ?? 0) &&
          Date.parse(claim.time!) <= (query.eventTo ?? Number.POSITIVE_INFINITY) &&
          (['source', 'type', 'subject'] as const).every(
            (name) => query[name] === undefined || fits(query[name], claim[name]),
          ),
      ),
    )
    .map(({ id }) => id)
  return order === 'asc' ? found : found.reverse()
}

/** Counts what is read of `kv`: values, ranges, and the records of ranges. */
function counted(kv: Kv): { kv: Kv; reads: () => number } {
  let reads = 0
  return {
    reads: () => reads,
    kv: {
      ...kv,
      get(key) {
        reads++
        return kv.get(key)
      },
      async *range(range) {
        reads++
        for await (const record of kv.range(range)) {
          reads++
          yield record
        }
      },
    },
  }
}

const NOTHING_FINAL = { size: 0, sequence: 0, note: undefined, policyAt: () => assert.fail() }

async function storeOf(kv: Kv, chain: readonly AppliedBlock[]): Promise<LedgerStore> {
  const store = await LedgerStore.open(kv, await exampleGenesis(), { fresh: true })
  await store.install(chain)
  return store
}

/** The pages of a query, each asked for after the `next` of the one before. */
async function* pagesOf(reader: LedgerReader, query: Omit<EntryQuery, 'after'>): AsyncGenerator<QueryPage> {
  let after: number | undefined
  do {
    const page = await reader.query({ ...query, ...(after !== undefined && { after }) }, () => {})
    yield page
    const { next } = page
    if (next !== undefined && after !== undefined) {
      assert.ok(query.order === 'asc' ? next > after : next < after, 'every page gets on')
    }
    after = next
  } while (after !== undefined)
}

describe('a query', function () {
  this.timeout(60_000)

  it('finds, page by page, what a search of all entries finds', async () => {
    const value = fc.constantFrom('/a', '/b', '/c', '/ab', '/a*')
    // In the order of time, which is not that of their texts.
    const happened = ['2026-01-02T00:30:00+01:00', '2026-01-01T23:45:00Z', '2026-01-01T23:45:00.001Z']
    const eventTime = fc.constantFrom(...happened.map(Date.parse))
    const event = fc.record({
      source: value,
      type: value,
      subject: value,
      time: fc.constantFrom(...happened),
    })
    const entry = fc.array(event, { minLength: 1, maxLength: 2 })
    const blocks = fc.array(fc.array(entry, { maxLength: 4 }), { minLength: 1, maxLength: 8 })
    const wanted = fc.constantFrom('/a', '/b', '/nobody', '/a*', '*b', '/nobody*', '*')
    const time = fc.integer({ min: TIME, max: TIME + 9_000 })
    const match = {
      ...{ source: wanted, type: wanted, subject: wanted, from: time, to: time },
      ...{ eventFrom: eventTime, eventTo: eventTime },
      text: fc.array(fc.constantFrom('"SUBJECT":"/a"', '"type":"/b"', '"2-', 'absent'), {
        minLength: 1,
        maxLength: 2,
      }),
      submitter: fc.constantFrom('ci', 'nobody'),
    }
    const question = fc.record({
      match: fc.record(match, { requiredKeys: [] }),
      order: fc.constantFrom('asc', 'desc'),
      limit: fc.integer({ min: 1, max: 5 }),
      bytesMax: fc.constantFrom(1, 12_000, 1_000_000),
      readBytesMax: fc.constantFrom(1, 6_000, 20_000, 1_000_000),
    })
    const questions = fc.array(question, { minLength: 10, maxLength: 10 })
    await fc.assert(
      fc.asyncProperty(blocks, questions, async (shape, asked) => {
        const chain = await chainOf(shape)
        const store = await storeOf(memoryKv(), chain)
        for (const { match, order, limit, ...limits } of asked) {
          const reader = new LedgerReader(store, NOTHING_FINAL, limits)
          const found: string[] = []
          for await (const { entries } of pagesOf(reader, { ...match, order, limit })) {
            assert.ok(entries.length <= limit)
            found.push(...entries.map(({ id }) => id))
          }
          assert.deepEqual(found, search(chain, { ...match, order }))
        }
      }),
      { numRuns: 60 },
    )
  })

  it('costs the bytes of the blocks that it reads by an index', async () => {
    const event = { source: '/a', type: '/a', subject: '/a' }
    const chain = await chainOf(Array.from({ length: 20 }, () => Array.from({ length: 4 }, () => [event])))
    const reader = new LedgerReader(await storeOf(memoryKv(), chain), NOTHING_FINAL)
    let cost = 0
    await reader.query({ source: '/a', order: 'asc', limit: 100 }, (bytes) => {
      cost += bytes
    })
    const bytes = chain.flatMap(({ block }) => block.leaves).reduce((sum, leaf) => sum + leaf.length, 0)
    // Decoding has a price of its own.
    assert.ok(cost > bytes + 80 * 4_096, `${cost} for ${bytes} bytes`)
  })

  it('finds the entries of a pattern also if it has too many values to merge', async () => {
    const shape = Array.from({ length: 60 }, (_, i) =>
      Array.from({ length: 5 }, (_, j) => [{ source: '/a', type: `/t${5 * i + j}`, subject: '/a' }]),
    )
    const chain = await chainOf(shape)
    const store = await storeOf(memoryKv(), chain)
    const limits = { bytesMax: 1_000_000, readBytesMax: 400_000 }
    for (const [type, byIndex] of [
      ['/t1*', true],
      ['/t*', false],
    ] as const) {
      const range = { from: 0, to: store.tip.size, reverse: false }
      for await (const step of store.leaves.search({ type }, range)) assert.equal(step.byIndex, byIndex)
      const reader = new LedgerReader(store, NOTHING_FINAL, limits)
      const found: string[] = []
      for await (const { entries } of pagesOf(reader, { type, order: 'desc', limit: 100 })) {
        found.push(...entries.map(({ id }) => id))
      }
      assert.deepEqual(found, search(chain, { type, order: 'desc' }))
    }
  })

  describe('in a ledger where all entries have one source', () => {
    const BLOCKS = 300
    const source = '/common'
    let chain: readonly AppliedBlock[]
    before(async () => {
      chain = await chainOf(
        Array.from({ length: BLOCKS }, (_, i) => [
          [{ source, type: i % 2 ? '/odd' : '/even', subject: i % 2 ? '/odd' : '/even' }],
        ]),
      )
    })

    for (const order of ['asc', 'desc'] as const) {
      it(`reads next to nothing for a type that no entry has (${order})`, async () => {
        const { kv, reads } = counted(memoryKv())
        const reader = new LedgerReader(await storeOf(kv, chain), NOTHING_FINAL)
        const before = reads()
        const page = await reader.query({ source, type: '/absent', order, limit: 100 }, () => {})
        assert.deepEqual(page, { entries: [] })
        assert.ok(reads() - before <= 5, `${reads() - before} reads`)
      })

      it(`ends an empty page after bounded work, and says where it stopped (${order})`, async () => {
        const { kv, reads } = counted(memoryKv())
        const limits = { bytesMax: 1_000_000, readBytesMax: 10_000 }
        const reader = new LedgerReader(await storeOf(kv, chain), NOTHING_FINAL, limits)
        const each: number[] = []
        let before = reads()
        // Each type and subject is common, and no entry has both.
        for await (const page of pagesOf(reader, { type: '/odd', subject: '/even', order, limit: 100 })) {
          assert.deepEqual(page.entries, [])
          each.push(reads() - before)
          before = reads()
        }
        assert.ok(each.length > 1 && each.length < 20, `${each.length} pages`)
        assert.ok(Math.max(...each) < 200, `${Math.max(...each)} reads for a page`)
      })
    }
  })
})
