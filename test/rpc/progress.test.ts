/** The pace of the topic `progress`, on a manual clock, and of the pages that hear it. */
import assert from 'node:assert/strict'
import { mock } from 'node:test'
import { Progress } from '../../node/rpc/progress.ts'
import { createHub } from '../../node/rpc/subscriptions.ts'
import { Pace } from '../../node/web/dashboard/ledger/pace.ts'

function open(count: number, spare: number) {
  const node = { spare, size: 1 }
  let tell = () => {}
  const clock = {
    every(_: number, fn: () => void) {
      tell = fn
      return () => {}
    },
  }
  const view = () => ({ status: { height: 0, size: node.size, finalSize: node.size } }) as never
  const progress = new Progress({ view }, 'pages', clock, () => node.spare)
  const pages = Array.from({ length: count }, () => {
    const heard: { progress: { size: number }; pauseMs?: number }[] = []
    progress.add({ id: '1', deliver: (text) => heard.push(JSON.parse(text).params.event) })
    return heard
  })
  const pass = (seconds: number, growth = 1) => {
    for (let i = 0; i < seconds; i++) {
      node.size += growth
      tell()
    }
  }
  pass(1)
  /** How often each page has heard of growth. */
  const news = () => pages.map((heard) => new Set(heard.map(({ progress }) => progress.size)).size - 1)
  return { node, pages, pass, news }
}

describe('the pace of progress', () => {
  it('keeps one page live, even on a saturated node', () => {
    const { pages, pass, news } = open(1, 0)
    pass(10)
    assert.deepEqual(news(), [10])
    assert.ok(pages[0].every((event) => !('pauseMs' in event)))
  })

  it('follows the spare time of the node, and is fair', () => {
    for (const [spare, times] of [
      [0, 1],
      [1, 19],
    ]) {
      const { pass, news } = open(120, spare)
      pass(60)
      assert.equal(Math.min(...news()), times)
      assert.ok(Math.max(...news()) <= times + 1)
    }
  })

  it('tells everybody within about a minute, however many there are', () => {
    const { pass, news } = open(1_000, 0)
    pass(62)
    assert.ok(Math.min(...news()) >= 1)
  })

  it('announces at once that pages must wait, and that they no longer must', () => {
    const { node, pages, pass } = open(120, 0)
    pass(1)
    assert.ok(pages.every((heard) => heard.at(-1)!.pauseMs === 60_000))
    assert.ok(pages.filter((heard) => heard.at(-1)!.progress.size === node.size).length <= 10)
    node.spare = 1
    pass(10, 0)
    const { size } = node
    const current = { topic: 'progress', progress: { height: 0, size, finalSize: size }, next: size }
    for (const heard of pages) assert.deepEqual(heard.at(-1), current)
  })

  it('neither makes a program wait for pages, nor repeats its progress to programs', () => {
    mock.timers.enable({ apis: ['setInterval'] })
    let size = 0
    const service = { view: () => ({ status: { height: 0, size, finalSize: size } }), follow: assert.fail }
    const hub = createHub(service as never, assert.ifError, async () => {})
    const subscribe = (isPage: boolean) => {
      const heard: number[] = []
      const deliver = (text: string) => heard.push(JSON.parse(text).params.event.next)
      hub.add({ id: '1', topics: ['progress'], visitor: () => ({ isPage }), deliver } as never)
      return heard
    }
    const pass = (seconds: number) => {
      for (let i = 0; i < seconds; i++) {
        size++
        mock.timers.tick(1_000)
      }
    }
    try {
      for (let i = 0; i < 500; i++) subscribe(true)
      const first = subscribe(false)
      pass(5)
      assert.deepEqual(first, [1, 2, 3, 4, 5])
      const others = Array.from({ length: 500 }, () => subscribe(false))
      pass(20)
      for (const heard of others) assert.ok(heard.length > 1 && new Set(heard).size === heard.length)
    } finally {
      mock.timers.reset()
    }
  })

  it('refreshes a page soon if news arrives just after a refresh', () => {
    const pace = new Pace(0)
    pace.announce(60_000)
    assert.deepEqual([pace.isDue(60_000, false), pace.isDue(62_000, true)], [true, false])
    assert.deepEqual([pace.isDue(65_000, false), pace.isDue(70_000, false)], [true, false])
  })

  it('slows a page except for news, and never beyond a minute', () => {
    const pace = new Pace(0)
    assert.deepEqual([pace.isDue(4_000, true), pace.isDue(5_000, false)], [false, true])
    pace.announce(3_600_000)
    assert.deepEqual([pace.isDue(20_000, false), pace.isDue(20_000, true)], [false, true])
    assert.deepEqual([pace.isDue(79_000, false), pace.isDue(80_000, false)], [false, true])
  })
})
