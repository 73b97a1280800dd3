/** The Compliance page in Chromium, on a real node: it makes the report of `qat report`, or says why it cannot. */
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { unzipSync } from 'fflate'
import type { Browser, Page } from 'playwright-core'
import { dayOf } from '../../node/features/reports/questions/times.ts'
import { scratch } from '../cli/run-qat.ts'
import { launchChromium } from './chromium.ts'
import { assertUsable, confirmPolicy, type ReleaseLedger, startReleaseLedger } from './release-ledger.ts'

const DAY = 86_400_000
const [FROM, TO] = [dayOf(Date.now() - DAY), dayOf(Date.now() + DAY)]
const REPORT = `#/compliance?framework=soc2&from=${FROM}&to=${TO}&seed=Q3&sample=5`
const HOSTILE = '<img src=x onerror=alert(1)>@2'
const DOWNLOAD = 'text=Download report and evidence'

describe('the Compliance page', function () {
  this.timeout(180_000)
  const { path } = scratch()
  const problems: string[] = []
  let browser: Browser | undefined
  let ledger: ReleaseLedger
  let page: Page

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    ledger = await startReleaseLedger()
    // More than one entry bundle, so that the first one can be pruned.
    for (let i = 0; i < 9; i++)
      await Promise.all(Array.from({ length: 30 }, () => ledger.log('ci', 'com.example.noise', 'noise')))
    while ((await ledger.log('ci', 'com.example.noise', 'noise')) < 260);
    await ledger.log('ci', 'incident.opened', 'outage')
    await ledger.log('ci', 'incident.resolved', 'outage')
    await ledger.log('ci', 'deploy', HOSTILE, { actor: 'dana' }, { commit: 'a'.repeat(40) })
  })
  afterEach(() => page?.context().close())
  after(async () => {
    await browser?.close()
    await ledger?.close()
  })

  const open = async (hash: string, name: 'ci' | 'limited' = 'ci') => {
    page = await ledger.open(browser!, problems, name, hash)
  }
  const make = async () => {
    await open('#/compliance')
    await confirmPolicy(page)
    return () => page.evaluate((hash) => (location.hash = hash), REPORT)
  }
  const downloaded = async () => {
    const [download] = await Promise.all([page.waitForEvent('download'), page.click(DOWNLOAD)])
    const files = Object.entries(unzipSync(await readFile(await download.path())))
    return Object.fromEntries(files.map(([name, bytes]) => [name, Buffer.from(bytes).toString()]))
  }
  const assertNoReport = async () => {
    assert.equal(await page.locator(DOWNLOAD).count(), 0)
    assert.deepEqual(new Set(await page.locator('main .pill').allInnerTexts()), new Set(['Not evaluated']))
  }

  it('waits for the trust policy, and then gives the files of qat report', async () => {
    await open('#/compliance')
    await page.fill('[name=from]', FROM)
    await page.fill('[name=to]', TO)
    await page.fill('[name=seed]', 'Q3')
    await page.fill('[name=sample]', '5')
    await page.click('text=Make report')
    await page.waitForURL(`**/${REPORT}`)
    await assertNoReport()
    await assertUsable(page)
    await confirmPolicy(page, 'main >> text=Confirm the trust policy')
    const files = await downloaded()

    const period = ['--framework', 'soc2', '--from', FROM, '--to', TO, '--seed', 'Q3', '--sample', '5']
    const made = await ledger.qat('ci', [
      'report',
      ...period,
      '--policy',
      ledger.policy,
      '--out',
      path('cli'),
      '--json',
    ])
    assert.equal(made.code, 0, made.stderr)
    const timeless = (text: string) => text.replace(/(?:Created|As of)<\/th><td>[^<]+/g, '')
    const populations = (await readdir(path('cli', 'populations'))).map((name) => `populations/${name}`)
    assert.deepEqual(Object.keys(files).sort(), ['evidence.html', ...populations.sort(), 'report.html'])
    for (const [name, text] of Object.entries(files))
      assert.ok(timeless(text) === timeless(await readFile(path('cli', name), 'utf8')), name)
    const words = { evidence: 'Evidence', exceptions: 'Exceptions', gap: 'No evidence' }
    const results = (made.json()[0]!.answers as { control: string; found: keyof typeof words }[])
      .sort((a, b) => a.control.localeCompare(b.control))
      .map(({ found }) => words[found])
    assert.deepEqual(await page.locator('.control .pill').allInnerTexts(), results)
    assert.deepEqual(new Set(results), new Set(Object.values(words)))
    await assertUsable(page)

    await page.click('.tile:has-text("Exceptions")')
    await page.waitForSelector('text=Show all')
    assert.deepEqual(new Set(await page.locator('.control .pill').allInnerTexts()), new Set(['Exceptions']))
    await page.press('.control a', 'Enter')
    const exception = page.locator('dialog table[aria-label=Exceptions] tbody tr')
    await exception.waitFor()
    const [, subject, who, why] = await exception.locator('td').allTextContents()
    assert.deepEqual([subject, who, why], [HOSTILE, 'dana', 'no approval is recorded'])
    await assertUsable(page)
    const [saved] = await Promise.all([
      page.waitForEvent('download'),
      page.click('text=Sample as CSV (1 item)'),
    ])
    assert.equal(await readFile(await saved.path(), 'utf8'), files['populations/cc8-1-q1.sample.csv'])
    await exception.locator('a').click()
    await page.waitForURL('**/#/entry/*')
    await page.goBack()
    await exception.waitFor()
    assert.deepEqual(problems, [])
  })

  it('shows progress, and has no result after it was cancelled', async () => {
    const start = await make()
    await page.context().route('**/tile/entries/**', () => {})
    await start()
    await page.waitForSelector('progress')
    await page.click('text=Cancel')
    await page.waitForSelector('text=The report was cancelled')
    await assertNoReport()
    await page.context().unrouteAll({ behavior: 'ignoreErrors' })
    await page.click('text=Make report')
    await page.waitForSelector(DOWNLOAD)
  })

  it('has no result if the node claims pruning that no decision allows', async () => {
    const start = await make()
    await page.context().route('**/tile/entries/000', (route) => route.fulfill({ status: 404 }))
    await page.context().route('**/minimum-index', (route) => route.fulfill({ body: '256' }))
    await start()
    await page.waitForSelector('text=shows no retention decision that allows it')
    await assertNoReport()
  })

  it('has no result if a read is refused, or an entry was changed', async () => {
    const start = await make()
    await page.context().route('**/tile/entries/001*/*', (route) => route.fulfill({ status: 403 }))
    await start()
    await page.waitForSelector('text=The report could not be made')
    await assertNoReport()
    await page.context().route('**/tile/entries/001*/*', async (route) => {
      const body = await (await route.fetch()).body()
      body[body.length - 200]! ^= 1
      await route.fulfill({ body })
    })
    await page.click('text=Make report')
    await page.waitForSelector('.badge[data-state=false]')
    await assertNoReport()
  })

  it('has no result from an older state of the ledger than it has verified', async () => {
    await open('#/compliance')
    const older = await (await page.request.get(`${ledger.url}/checkpoint`)).body()
    const index = await ledger.log('ci', 'deploy', 'web@3')
    await confirmPolicy(page)
    await page.waitForSelector(`.badge:has-text("${index + 2}")`)
    await page.context().route('**/checkpoint', (route) => route.fulfill({ body: older }))
    await page.click('text=Make report')
    await page.waitForSelector('main [role=alert]')
    await assertNoReport()
  })

  it('makes no report for a limited reader, or of a period that does not exist', async () => {
    await open(REPORT, 'limited')
    await confirmPolicy(page)
    await page.waitForSelector('text=You cannot make a report')
    assert.ok(await page.isDisabled('text=Make report'))
    await assertNoReport()
    for (const query of [
      'framework=toString',
      'framework=soc2&seed=a&sample=0',
      'framework=soc2&to=2026-02-30',
      'from=2026-02-02&to=2026-02-01',
    ]) {
      await page.goto(`${ledger.url}/#/compliance?${query}`)
      await page.reload()
      await page.waitForSelector('main [role=alert]')
    }
  })
})
