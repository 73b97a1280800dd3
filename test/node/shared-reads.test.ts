/** Followers of the feed that are at the same place share its reads. */
import assert from 'node:assert/strict'
import { Feed, type FeedSource } from '../../node/kernel/feed.ts'
import type { FeedItem } from '../../node/kernel/service.ts'
import { LedgerReader } from '../../node/ledger/reading/reader.ts'
import { sharedReads } from '../../node/ledger/reading/shared-reads.ts'
import { systemClock } from '../../node/platform/clock.ts'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { fillStore, makeChain } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

describe('shared reads', () => {
  let store: LedgerStore
  let finalSize = 0
  let reads: string[] = []
  let failure: Error | undefined
  before(async () => {
    store = await fillStore(memoryKv(), await makeChain(3, 2))
  })
  beforeEach(() => {
    finalSize = 0
    reads = []
    failure = undefined
  })

  function openSource(): FeedSource {
    const reader = new LedgerReader(store, {
      size: 0,
      sequence: 0,
      note: undefined,
      policyAt: () => assert.fail(),
    })
    const counting = {
      place: (index: number) => reader.place(index),
      entryAt(index: number) {
        reads.push(`entry ${index}`)
        return failure ? Promise.reject(failure) : reader.entryAt(index)
      },
      block(height: number) {
        reads.push(`block ${height}`)
        return reader.block(height, () => {})
      },
      checkpoint: () => reader.checkpoint(),
    }
    const { size } = store.tip
    const ports = { reader: () => counting, finalSize: () => finalSize, clock: systemClock }
    return { size, finalSize: 0, firstOfType: () => assert.fail(), ...sharedReads(ports) }
  }

  async function follow(feed: Feed, from: number): Promise<FeedItem[]> {
    const items: FeedItem[] = []
    for await (const item of feed.follow({ from, signal: new AbortController().signal })) {
      if (item.kind !== 'skipped') items.push(item)
      if (item.next === store.tip.size) break
    }
    return items
  }

  it('read each item once for many followers, which all get every item in order', async () => {
    const feed = new Feed(openSource())
    const { firstIndex, height } = store.tip
    const followers = await Promise.all(Array.from({ length: 200 }, () => follow(feed, firstIndex)))
    assert.deepEqual(reads, [`entry ${firstIndex}`, `entry ${firstIndex + 1}`, `block ${height}`])
    for (const items of followers) {
      assert.deepEqual(
        items.map(({ next }) => next),
        [firstIndex + 1, firstIndex + 2, firstIndex + 3],
      )
    }
  })

  it('let other work run between the items of a follower', async () => {
    const feed = new Feed(openSource())
    await follow(feed, 0)
    let turns = 0
    const count = () => {
      turns++
      timer = setImmediate(count)
    }
    let timer = setImmediate(count)
    const items = await follow(feed, 0)
    clearImmediate(timer)
    assert.ok(turns >= items.length, `${turns} turns for ${items.length} items`)
  })

  it('show that an entry has become final since it was read', async () => {
    const source = openSource()
    const { firstIndex } = store.tip
    assert.equal((await source.entry(firstIndex)).status, 'ordered')
    finalSize = store.tip.size
    assert.equal((await source.entry(firstIndex)).status, 'final')
  })

  it('try again after an error', async () => {
    const source = openSource()
    failure = new Error('The disk fails.')
    await assert.rejects(source.entry(1), failure)
    failure = undefined
    assert.equal((await source.entry(1)).index, 1)
  })
})
