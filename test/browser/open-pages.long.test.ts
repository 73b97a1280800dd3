/** The pages that the bench simulates make the requests of the real Overview; and the real one says when it is slowed. */
import assert from 'node:assert/strict'
import type { Browser } from 'playwright-core'
import { openPages } from '../../scripts/bench/open-pages.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { assertAccessible, launchChromium, openPage } from './chromium.ts'

/** A path without its numbers, or the calls of a body without their times. */
function kindsOf(request: string): string[] {
  if (request.startsWith('/')) return [request.replace(/\d+/g, 'N')]
  return [JSON.parse(request)]
    .flat()
    .map(({ method, params }) => `${method} ${JSON.stringify(params).replace(/"\d{4}-[^"]+"/g, 'TIME')}`)
}

describe('an open Overview', function () {
  this.timeout(120_000)
  let browser: Browser | undefined
  let cluster: TestCluster

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    cluster = await startCluster({
      token: { name: 'tester', sources: ['*'], types: ['*'], role: 'submitter' },
    })
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  const submit = (id: string) =>
    cluster.call('alpha', 'event.submit', {
      event: { specversion: '1.0', id, source: '//ci', type: 'build', subject: id },
      wait: 'final',
    })

  it('makes the same kinds of requests as a page of the bench when the ledger grows', async () => {
    await submit('first')
    const page = await openPage(browser!, [])
    await page.goto(cluster.url('alpha'))
    await page.click('.badge')
    await page.click('text=It is the same')
    await page.waitForSelector('.activity .mark[data-state=verified]')
    const [real, simulated] = [new Set<string>(), new Set<string>()]
    const record = (kinds: Set<string>) => (request: string) => {
      for (const kind of kindsOf(request)) kinds.add(kind)
    }
    const close = await openPages([cluster.url('alpha')], 1, record(simulated))
    try {
      simulated.clear()
      page.on('request', (request) => record(real)(request.postData() ?? new URL(request.url()).pathname))
      await submit('second')
      await page.waitForSelector('.activity li:has-text("second") .mark[data-state=verified]')
      const isComplete = (kinds: Set<string>) =>
        ['event.list', '/tile'].every((start) => [...kinds].some((kind) => kind.startsWith(start)))
      await until(() => isComplete(simulated) && isComplete(real), 60_000)
      // The assertion shows what differs.
      await until(() => real.symmetricDifference(simulated).size === 0, 10_000).catch(() => {})
      assert.deepEqual([...simulated].sort(), [...real].sort())
    } finally {
      assert.equal(close().refused, 0)
    }
    await page.close()
  })

  it('says how often it refreshes while the node is busy', async () => {
    const page = await openPage(browser!, [])
    const tell = Promise.withResolvers<(pause: object) => void>()
    await page.routeWebSocket('**/ws', (socket) => {
      const event = { topic: 'progress', progress: { height: 0, size: 1, finalSize: 1 }, next: 1 }
      tell.resolve((pause) => socket.send(JSON.stringify({ params: { event: { ...event, ...pause } } })))
    })
    await page.goto(cluster.url('alpha'))
    const send = await tell.promise
    const notice = page.locator('.banners >> text=/refreshes only about every 30 seconds. The last refresh/')
    send({ pauseMs: 30_000 })
    await notice.waitFor()
    await assertAccessible(page)
    send({})
    await notice.waitFor({ state: 'detached' })
  })
})
