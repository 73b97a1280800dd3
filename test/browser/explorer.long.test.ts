/** The Explorer in Chromium: each count leads to what it counts, and each view has an address. */

import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import type { Browser, Page } from 'playwright-core'
import { connect } from '../../node/client/index.ts'
import { csvRows } from '../../node/platform/csv.ts'
import { event, type TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'
import { assertAccessible, launchChromium, openPage, saveAs } from './chromium.ts'

const HOUR_MS = 3_600_000
const BUILDS = 60

describe('the Explorer', function () {
  this.timeout(60_000)
  let browser: Browser | undefined
  let cluster: TestCluster
  let page: Page
  const problems = []
  const hoursAgo = (hours) => new Date(Date.now() - hours * HOUR_MS).toISOString()
  const submit = (...events) => cluster.call('alpha', 'event.submit', { events, wait: 'final' })
  const deploy = (subject, actor, hours, outcome = 'success') =>
    event({
      type: 'deploy',
      subject,
      time: hoursAgo(hours),
      data: { actor, outcome, environment: 'production' },
    })

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    cluster = await startSingleNode()
    await submit(
      ...Array.from({ length: BUILDS }, (_, i) =>
        event({
          type: 'build.finished',
          subject: 'web@1.4.2',
          time: hoursAgo(100 - i),
          data: { actor: i % 3 === 0 ? 'omar' : 'mei', text: `number ${i % 2 === 0 ? 'even' : 'odd'}` },
        }),
      ),
      deploy('web@1.4.1', 'star*', 30, 'failure'),
      deploy('web@1.4.0', 'starling', 24 * 40),
      deploy('web@1.4.2', 'dana', 1),
    )
  })
  beforeEach(async () => {
    page = await openPage(browser, problems)
  })
  afterEach(async () => {
    await page?.context().close()
    assert.deepEqual(problems, [])
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  const open = (q) =>
    page.goto(`${cluster.url('alpha')}/#/explorer${q === undefined ? '' : `?${new URLSearchParams({ q })}`}`)
  const hasTotal = (total) => page.waitForSelector(`.total h2:text-matches("^${total} events?$")`)
  const column = (name) => page.locator(`.found td.${name}`).allInnerTexts()
  const rows = (count) =>
    page.waitForFunction((wanted) => document.querySelectorAll('.found tbody tr').length === wanted, count)

  it('begins with the last days, and shows in one click who has deployed what', async () => {
    await open()
    await hasTotal(BUILDS + 2)
    await page.click('.chip:text("Deployments")')
    await rows(2)
    const [first] = await page.locator('.found tbody tr').allInnerTexts()
    assert.match(first, /dana\s+deployed\s+web 1\.4\.2 to production\s+success/)
    await page.click('text=1 more at other times')
    await rows(3)
    assert.deepEqual(await column('actor'), ['dana', 'star*', 'starling'])
  })

  it('leads from each count of a facet to as many events, also if the value has a star', async () => {
    await open('')
    await hasTotal(BUILDS + 3)
    const links = await page.$$eval('.facet li a, .chart-legend a', (all) =>
      all.map((link) => [link.getAttribute('href'), link.querySelector('b').textContent]),
    )
    assert.ok(links.length > 10)
    for (const [href, count] of links) {
      await page.goto(`${cluster.url('alpha')}/${href}`)
      await page.reload()
      await hasTotal(count)
      await rows(Math.min(25, Number(count)))
    }
  })

  it('does not suggest a typing error if no critical finding is open', async () => {
    await open('findings:critical')
    await page.waitForSelector('.empty >> text=no open critical findings')
  })

  it('narrows the range to the bars that were brushed', async () => {
    await open('type:build.finished')
    await hasTotal(BUILDS)
    const bars = page.locator('.chart-bars')
    const { x, y, width } = await bars.boundingBox()
    await page.mouse.move(x + 0.2 * width, y + 20)
    await page.mouse.down()
    await page.mouse.move(x + 0.5 * width, y + 20)
    const tip = page.locator('.chart-tip b')
    await page.waitForFunction(() => document.querySelectorAll('.chart-bar[data-active=true]').length > 3)
    const brushed = Number(await tip.textContent())
    await page.mouse.up()
    assert.ok(brushed > 3 && brushed < BUILDS)
    await hasTotal(brushed)
    await page.click('#range')
    await assertAccessible(page)
    await page.fill('[name=since]', '')
    await page.fill('[name=until]', '')
    await page.check('[value=recorded]')
    await page.click('text=Apply')
    await hasTotal(BUILDS)
    await page.waitForSelector('th:text("Recorded")')
  })

  it('keeps the page and the open event in its address', async () => {
    await open('type:build.finished')
    await rows(25)
    const [latest] = await column('when')
    await page.click('.pager >> text=Next')
    await page.waitForSelector(`.found time:text-is("${latest.slice(-19)}")`, { state: 'detached' })
    await page.waitForSelector('.found tbody tr:nth-child(2) a')
    const times = await column('when')
    await page.click('.found tbody tr:nth-child(2) a')
    await page.waitForSelector('.drawer .event')
    const facts = await page.textContent('.drawer .event')
    await page.reload()
    await page.waitForSelector('.drawer .related .events')
    assert.equal(await page.textContent('.drawer .event'), facts)
    assert.match(await page.textContent('.related'), /Same subject 61 Build 60 Deploy 1/)
    await page.click('.related >> text=Next')
    await page.waitForSelector('text=7–12 of 61 events')
    await assertAccessible(page)
    await page.keyboard.press('Escape')
    await page.waitForSelector('dialog', { state: 'detached' })
    await rows(25)
    assert.deepEqual(await column('when'), times)
  })

  it('opens the address of an entry and of one of its events as before', async () => {
    const { entries } = await cluster.call('alpha', 'entry.query', { subject: 'web@1.4.1' })
    const events = [JSON.parse(atob(entries[0].entry.payload))].flat()
    const { id } = events.find(({ subject }) => subject === 'web@1.4.1')
    await page.goto(`${cluster.url('alpha')}/#/entry/${entries[0].id}?event=${id}`)
    await page.waitForSelector('h1:text-is("star* failed to deploy web 1.4.1 to production")')
  })

  it('finds, counts and saves single events of a batch, with and without free text', async () => {
    for (const [q, total] of [
      ['actor:omar', BUILDS / 3],
      ['actor:omar "number EVEN"', BUILDS / 6],
    ]) {
      await open(q)
      await hasTotal(total)
      await rows(total)
      const [download] = await Promise.all([page.waitForEvent('download'), saveAs(page, 'CSV')])
      const text = (await readFile(await download.path(), 'utf8')).slice(1).replaceAll('\r\n', '\n')
      const [names, ...saved] = [...csvRows(text, ',')].map(({ cells }) => cells)
      assert.deepEqual(
        saved.map((cells) => cells[names.indexOf('actor')]),
        Array(total).fill('omar'),
      )
    }
  })

  it('saves the newest events, too, while the index lacks a few records', async () => {
    await open('actor:omar')
    await rows(BUILDS / 3)
    await page.route('**/rpc', async (route) => {
      const response = await route.fetch()
      const json = await response.json()
      for (const { result } of [json].flat())
        if (result?.events)
          Object.assign(result, { events: result.events.slice(1), indexed: 999, size: 1_000 })
      await route.fulfill({ response, json })
    })
    const [download] = await Promise.all([page.waitForEvent('download'), saveAs(page, 'CSV')])
    const lines = (await readFile(await download.path(), 'utf8')).trim().split('\r\n')
    assert.equal(lines.length - 1, BUILDS / 3)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })

  it('saves evidence that no other event matches, or says which filters it takes', async () => {
    await open('actor:dana')
    await page.click('#save')
    await page.waitForSelector('.menu button:disabled:has-text("Only for searches by source")')
    await assertAccessible(page)
    await open('type:deploy subject:web@1.4.2')
    await page.reload()
    await hasTotal(1)
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      saveAs(page, 'proof of completeness'),
    ])
    const ledger = await connect({ rpc: cluster.url('alpha'), policy: cluster.policy })
    const complete = { type: 'deploy', subject: 'web@1.4.2' }
    const verified = await ledger.verify(await readFile(await download.path()), { complete })
    assert.equal(verified.complete.events, 1)
  })

  it('saves all deployments of all versions, in a page that shows the kind and its types', async () => {
    await open('kind:deployment subject:web@*')
    await page.reload()
    await hasTotal(3)
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      saveAs(page, 'proof of completeness'),
    ])
    const ledger = await connect({ rpc: cluster.url('alpha'), policy: cluster.policy })
    const complete = { kind: 'deployment', subject: 'web@*' }
    const verified = await ledger.verify(await readFile(await download.path()), { complete })
    assert.deepEqual([verified.complete.kind, verified.complete.events], ['deployment', 3])
    const saved = `${await download.path()}.html`
    await download.saveAs(saved)
    await page.goto(`file://${saved}`)
    assert.match(await page.textContent('#question'), /kind is "deployment".*"web@\*".*deployment_status/s)
  })

  it('fits a phone, in the dark, with its facets behind a button', async () => {
    await page.setViewportSize({ width: 390, height: 844 })
    await page.emulateMedia({ colorScheme: 'dark' })
    await open('')
    const { y, height } = (await page.locator('.events tbody tr').first().boundingBox())!
    assert.ok(y + height < 600, `The first result ends at ${y + height} px.`)
    await page.click('text=Filter by outcome')
    await assertAccessible(page)
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390)
    await page.click('[data-facet=outcome] >> text=failure')
    await rows(1)
  })

  it('offers new events without moving the list', async () => {
    await open('actor:dana')
    await rows(1)
    await submit(deploy('web@1.4.3', 'dana', 0))
    await page.waitForSelector('text=Show 1 new event')
    assert.equal((await column('subject')).length, 1)
    await page.click('text=Show 1 new event')
    await rows(2)
  })
})
