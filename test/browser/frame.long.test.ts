/** The frame of the dashboard in Chromium: titles, focus, keys and the way back, also on small screens. */
import assert from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { startCluster, type TestCluster } from '../support/cluster.ts'
import { assertAccessible, launchChromium } from './chromium.ts'

const ENTRIES = 25

describe('the frame of the dashboard', function () {
  this.timeout(60_000)
  let browser: Browser | undefined
  let cluster: TestCluster
  let page: Page

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    cluster = await startCluster()
    for (let i = 0; i < ENTRIES; i++) {
      const event = {
        specversion: '1.0',
        id: `${i}`,
        source: 'https://ci.example/builds',
        type: 'com.example.build.finished',
        subject: i % 2 === 0 ? `web-${i}` : 'long'.repeat(75),
      }
      await cluster.call('alpha', 'event.submit', { event, wait: 'ordered' })
    }
    await cluster.settled()
  })
  beforeEach(async () => {
    page = await browser!.newPage({ serviceWorkers: 'block' })
    page.setDefaultTimeout(10_000)
    await page.goto(cluster.url('alpha'))
    await page.waitForSelector('main h1')
  })
  afterEach(() => page?.close())
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  const open = (hash: string) => page.evaluate((to) => (location.hash = to), hash)
  const focused = () => page.evaluate(() => document.activeElement!.outerHTML)
  const firstEntry = '.entries tbody tr:first-child a'

  it('names each page, and moves the focus to its heading, but not for another search', async () => {
    assert.match(await page.title(), /^Overview - /)
    await page.click('nav >> text=Explorer')
    const [id] = /[0-9a-f]{64}/.exec((await page.getAttribute(firstEntry, 'href'))!)!
    await open(`#/entry/${id}`)
    await page.waitForFunction(() => document.title.startsWith('Finished build'))
    assert.match(await focused(), /^<h1/)
    await open('#/explorer')
    await page.waitForFunction(() => document.title.startsWith('Explorer'))
    await page.fill('#search', 'subject:web-2')
    await page.press('#search', 'Enter')
    await page.waitForFunction(() => document.querySelectorAll('.entries tbody tr').length === 1)
    assert.doesNotMatch(await focused(), /^<h1/)
  })

  it('says so if there is no such page', async () => {
    for (const hash of ['#/unknown', '#/%E0%A4%A', '#/entry/abc', '#/block/x', '#/block/999999999']) {
      await open('#/network')
      await page.waitForSelector('text=Newest blocks')
      await open(hash)
      await page.waitForSelector('h1:text-matches("There is no such page|cannot be shown")')
      await page.reload()
      await page.waitForSelector('main >> text=Search the ledger')
    }
  })

  it('returns to the entry that was open', async () => {
    await open('#/explorer')
    const link = page.locator('.entries tbody a').nth(ENTRIES - 2)
    const href = await link.getAttribute('href')
    await link.click()
    await page.waitForSelector('#evidence')
    await page.goBack()
    await page.waitForFunction((wanted) => document.activeElement!.getAttribute('href') === wanted, href)
    assert.ok((await page.evaluate(() => scrollY)) > 0)
  })

  it('has keys, which one can turn off', async () => {
    await page.keyboard.press('/')
    await page.waitForSelector('#search:focus')
    await page.keyboard.type('vejk')
    await page.waitForFunction(() => document.querySelector<HTMLInputElement>('#search')?.value === 'vejk')
    await open('#/')
    await page.waitForSelector('#search', { state: 'detached' })
    await page.keyboard.press('?')
    await page.click('text=Use these keys')
    await page.keyboard.press('Escape')
    await page.reload()
    await page.waitForSelector('main h1')
    await page.keyboard.press('?')
    await page.keyboard.press('v')
    assert.equal(await page.locator('dialog').count(), 0)
    await page.click('nav >> text=Keyboard shortcuts')
    await page.click('text=Use these keys')
    await page.keyboard.press('Escape')
    await page.keyboard.press('v')
    await page.waitForSelector('dialog')
  })

  it('never hides the focus behind the header', async () => {
    for (const [width, height] of [
      [1280, 720],
      [800, 600],
      [320, 256],
    ] as const) {
      await page.setViewportSize({ width, height })
      await open('#/explorer')
      await page.waitForSelector(firstEntry)
      await page.locator('.entries tbody a').last().focus()
      for (let i = 0; i < ENTRIES + 5; i++) {
        await page.keyboard.press(i < 10 ? 'k' : 'Shift+Tab')
        const isSeen = await page.evaluate(() => {
          const { left, top, height } = document.activeElement!.getBoundingClientRect()
          const seen = document.elementFromPoint(left + 3, top + height / 2)
          return document.activeElement!.contains(seen) || seen?.contains(document.activeElement)
        })
        assert.ok(isSeen, `${width}x${height}: ${await focused()}`)
      }
      await open('#/')
      await page.waitForSelector('#search', { state: 'detached' })
    }
  })

  it('has the badge at the same place on all pages, at the right', async () => {
    for (const width of [375, 760, 900]) {
      await page.setViewportSize({ width, height: 700 })
      const places = new Set<string>()
      for (const hash of ['#/', '#/explorer', '#/members', '#/unknown']) {
        await open(hash)
        await page.waitForSelector('main h1')
        const { x, y, width: wide } = (await page.locator('.badge').boundingBox())!
        places.add(`${Math.round(x + wide)} ${Math.round(y)}`)
      }
      assert.deepEqual(
        [places.size, [...places][0]!.split(' ')[0]],
        [1, String(width - (width > 832 ? 24 : 16))],
        [...places].join(),
      )
    }
  })

  it('fits a phone', async () => {
    await page.setViewportSize({ width: 320, height: 640 })
    for (const hash of ['#/members', '#/alerts?tab=rules', '#/network', '#/explorer']) {
      await open(hash)
      await page.reload()
      await page.waitForSelector('main table')
      await assertAccessible(page)
      const width = await page.evaluate(() => document.documentElement.scrollWidth)
      assert.equal(width, 320, hash)
    }
    const heights = await page.$$eval('.entries tbody tr', (rows) => rows.map((row) => row.clientHeight))
    assert.ok(Math.max(...heights) < 80, String(heights))
  })

  it('keeps what it shows when the node stops responding', async () => {
    await open('#/network')
    await page.waitForSelector('text=Newest blocks')
    await page.route('**/rpc', (route) => route.abort())
    await page.waitForEvent('requestfailed')
    await page.waitForEvent('requestfailed')
    assert.equal(await page.locator('text=Newest blocks').count(), 1)
    await open('#/')
    await page.waitForSelector('text=The state of the ledger is unknown.')
  })
})
