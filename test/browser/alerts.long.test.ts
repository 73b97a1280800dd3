/** Alerts in the dashboard: the Overview names the worst, and forms keep what was typed while the page refreshes. */
import assert from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import type { AlertList } from '../../node/features/alerts/methods.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { assertAccessible, launchChromium } from './chromium.ts'
import { assertUsable } from './release-ledger.ts'

describe('alerts in the dashboard', function () {
  this.timeout(90_000)
  let browser: Browser | undefined
  let cluster: TestCluster
  let page: Page

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    cluster = await startCluster({ token: { name: 'tester', sources: ['*'], types: ['*'], role: 'admin' } })
    page = await browser.newPage({ serviceWorkers: 'block' })
    await page.goto(`${cluster.url('alpha')}/#/sign-in`)
    await page.fill('#token', cluster.token)
    await page.click('form >> text=Sign in')
    await page.waitForSelector('text=Sign out')
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  const open = (hash: string) => page.evaluate((to) => (location.hash = to), hash)
  const setRules = (rules: object) => cluster.call('alpha', 'alerts.setRules', { rules })
  const threshold = (rule: string) => page.locator(`[aria-label^="Threshold of ${rule}"]`)
  const recorded = async (rule: string) =>
    (await cluster.call<AlertList>('alpha', 'alerts.list')).rules.find(({ name }) => name === rule)?.threshold

  it('keep what is being typed when the page refreshes, and the changes of another administrator', async () => {
    await open('#/alerts?tab=rules')
    await threshold('node-down').fill('90')
    await setRules({ 'clock-off': { threshold: 7 } })
    await until(async () => (await threshold('clock-off').inputValue()) === '7', 60_000)
    assert.equal(await threshold('node-down').inputValue(), '90')
    await assertAccessible(page)
    await page.click('text=Record these rules')
    await page.waitForSelector('text=The rules are recorded.')
    assert.deepEqual([await recorded('node-down'), await recorded('clock-off')], [90, 7])
    assert.ok(await page.isDisabled('text=Record these rules'))
  })

  it('keep a threshold that the node rejects, and say why', async () => {
    await open('#/alerts?tab=rules')
    await threshold('final-lag').fill('0')
    await page.click('text=Record these rules')
    await page.waitForSelector('[role=alert]:has-text("above 0")')
    assert.equal(await threshold('final-lag').inputValue(), '0')
    await page.click('text=Discard')
    assert.equal(await threshold('final-lag').inputValue(), '30')
  })

  it('let an administrator require a source, and keep the rules and the other sources', async () => {
    const declare = async (maxSilence: string) => {
      await page.fill('[name=source]', 'https://ci.example/*')
      await page.fill('[name=maxSilence]', maxSilence)
      await page.click('text=Require this source')
    }
    const row = page.locator('.states li', { hasText: 'https://ci.example/*' })
    await open('#/alerts?tab=sources')
    await page.waitForSelector('text=No source is required')
    await declare('soon')
    await page.waitForSelector('[role=alert]:has-text("12h")')
    assert.equal(await page.inputValue('[name=maxSilence]'), 'soon')
    await setRules({
      'source-overdue': { severity: 'info' },
      'exception-ends': { threshold: 5 },
      sources: [{ source: '//scanner', type: 'scan.*', maxSilence: '3d' }],
    })
    await declare('1s')
    await row.getByText('Overdue').waitFor()
    await assertUsable(page)
    await declare('12h')
    await row.getByText('Longest silence: 12h').waitFor()
    await row.getByText('Remove').click()
    await row.waitFor({ state: 'detached' })
    assert.deepEqual(await page.locator('.states a').allTextContents(), ['//scanner (scan.*)'])
    await open('#/alerts?tab=rules')
    assert.equal(await threshold('exception-ends').inputValue(), '5')
  })

  it('are named on the Overview, although all entries are final', async () => {
    await open('#/')
    // Every disk is fuller than that.
    await setRules({ 'disk-full': { threshold: 0.001, severity: 'critical' } })
    await page.waitForSelector('.status-line[data-tone=bad]:has-text("The disk of")', { timeout: 60_000 })
    await page.click('text=View alerts')
    await page.waitForSelector('.alerts li:has-text("The disk of") >> text=critical')
    await assertAccessible(page)
  })
})
