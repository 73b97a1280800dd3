/** The Releases page in Chromium, on a real node, with the decisions of `qat gate` and imitations of them. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import type { Browser, Page } from 'playwright-core'
import { qat, scratch } from '../cli/run-qat.ts'
import { launchChromium } from './chromium.ts'
import { assertUsable, confirmPolicy, type ReleaseLedger, startReleaseLedger } from './release-ledger.ts'

const RULES = `
workloads:
  - name: service
    subjects: ['web@*']
    needs:
      - { phase: test, evidence: successful test, reporters: [ci] }
      - { phase: test, evidence: security scan, reporters: [ci], findings: { critical: 0 } }
`
const HOSTILE = '<img src=x onerror=alert(1)>/?#%*@1'
const REASON = 'Trivy has 1 open critical finding. 0 are allowed.'

describe('the Releases page', function () {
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
    await open('#/releases')
    await page.waitForSelector('.empty >> text=qat gate --subject')
    await page.context().close()
    await writeFile(path('gate.yaml'), RULES)
    for (const [version, critical] of [
      ['1', 1],
      ['2', 0],
    ] as const) {
      const [subject, commit] = [`web@${version}`, version.repeat(40)]
      await ledger.log('ci', 'build.finished', `pipeline ${version}`, {}, { commit })
      await ledger.log('ci', 'test.passed', subject, {}, { commit })
      await ledger.log(
        'ci',
        'scan',
        subject,
        { tools: [{ name: 'Trivy' }], findings: { critical } },
        { commit },
      )
      const about = ['--subject', subject, '--commit', commit]
      const rules = ['--rules', path('gate.yaml'), '--ledger-policy', ledger.policy]
      const { code, stderr } = await ledger.qat('release-gate', ['gate', ...about, ...rules])
      assert.equal(code, critical, stderr)
    }
    await ledger.log(
      'ci',
      'deploy',
      'web@2',
      { actor: 'dana', environment: 'production' },
      { time: '2020-06-15T12:00:00Z' },
    )
  })
  afterEach(() => page?.context().close())
  after(async () => {
    await browser?.close()
    await ledger?.close()
  })

  const open = async (hash: string, name: 'ci' | 'limited' = 'ci') => {
    page = await ledger.open(browser!, problems, name, hash)
  }
  const row = (subject: string) =>
    page.locator('.releases li', { has: page.getByText(subject, { exact: true }) })
  const textOf = async (subject: string) => {
    await row(subject).locator('.phase-line').waitFor()
    return (await row(subject).textContent())!
  }

  it('says in the list why a release was refused, and who deployed another one', async () => {
    await open('#/releases')
    assert.ok((await textOf('web@1')).includes(`Refused recorded by release-gate${REASON}`))
    assert.match(
      await textOf('web@2'),
      /Passed recorded by release-gateDeployed to production by danaHappened 2020-06-1[456] [\d:]+$/,
    )
    const line = await row('web@1').locator('.phase-line').getAttribute('aria-label')
    assert.match(line!, /Code: 0 events; Build: 1 event; Test: 2 events, with a problem; /)
    await assertUsable(page)
    await page.click('text=Refusals')
    await row('web@2').waitFor({ state: 'detached' })
    await textOf('web@1')
    await page.fill('#search', 'nothing')
    await page.press('#search', 'Enter')
    await page.waitForSelector('text=No release was found')
    assert.deepEqual(problems, [])
  })

  it('shows green only for the verified signer, and gives a proof that verifies', async () => {
    await open('#/releases/web%402')
    await page.waitForSelector('.decision >> text=Passed: 2 of 2 requirements met')
    const green = page.locator('main [data-tone=verified]')
    assert.equal(await green.count(), 0)
    await confirmPolicy(page)
    await green.waitFor()
    assert.deepEqual(await green.allTextContents(), ['Signer verified'])
    const chain = await page.locator('.chain').first().textContent()
    assert.match(chain!, /Commit 222222222222.*No pull request was found/)
    await assertUsable(page)
    await page.press('.phases a:has-text("Test")', 'Enter')
    await page.waitForSelector('h2:text("Test events")')
    assert.equal(await page.locator('main tbody tr').count(), 2)
    const [download] = await Promise.all([page.waitForEvent('download'), page.click('#evidence')])
    await download.saveAs(path('proof.html'))
    const { code, stdout } = await qat(['verify', path('proof.html'), '--policy', ledger.policy])
    assert.equal(code, 0, stdout)
    assert.match(stdout, /\b5 entries/)
    assert.deepEqual(problems, [])
  })

  it('says so while the index lags, and reads a release again when it has caught up', async () => {
    await open('#/releases/web%402')
    await page.waitForSelector('.decision')
    let isLagging = true
    await page.route('**/rpc', async (route) => {
      const response = await route.fetch()
      const body = await response.text()
      await route.fulfill({
        response,
        body: isLagging ? body.replace(/"indexed":\d+/g, '"indexed":1') : body,
      })
    })
    const behind = page.locator('text=has not indexed the newest events')
    await behind.waitFor()
    await page.evaluate(() => (location.hash = '#/releases'))
    await textOf('web@2')
    await behind.waitFor()
    await row('web@2').locator('a').click()
    const partial = page.locator('text=This is a partial view')
    await partial.waitFor()
    isLagging = false
    await behind.waitFor({ state: 'detached' })
    await partial.waitFor({ state: 'detached' })
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })

  it('refutes a node that names a false signer', async () => {
    await open('#/')
    await confirmPolicy(page)
    await page.route('**/rpc', async (route) => {
      const response = await route.fetch()
      await route.fulfill({
        response,
        body: (await response.text()).replaceAll('"submitter":"gateway-alpha"', '"submitter":"security"'),
      })
    })
    await page.evaluate(() => (location.hash = '#/releases/web%402'))
    await page.waitForSelector('.badge[data-state=false]')
    assert.equal(await page.locator('text=Signer verified').count(), 0)
    await page.unrouteAll({ behavior: 'ignoreErrors' })
  })

  it('keeps a refusal on top of an imitated pass and a flood of events', async () => {
    await open('#/releases/web%401')
    await page.waitForSelector(`.decision-head >> text=${REASON}`)
    const needs = [{ phase: 'test', evidence: HOSTILE, met: true, entries: [0] }]
    await ledger.log('intern', 'gate.passed', 'web@1', {
      policy: { name: 'gate.yaml', sha256: 'f'.repeat(64) },
      needs,
    })
    await ledger.log('intern', 'deploy', 'web@1')
    await page.waitForSelector('text=Deployed despite a refusal')
    assert.deepEqual(await page.locator('.decision-head b').allTextContents(), ['release-gate', 'intern'])
    await page.waitForSelector('text=No event of entry 0 could be read')
    await assertUsable(page)
    for (let i = 0; i < 4; i++)
      await Promise.all(Array.from({ length: 26 }, () => ledger.log('intern', 'noise', 'web@1')))
    await page.reload()
    await page.waitForSelector('text=This is a partial view')
    assert.match((await page.locator('.decision h2').first().textContent())!, /^Refused: 1 of 2/)
    assert.deepEqual(problems, [])
  })

  it('tells a limited reader that decisions may be missing', async () => {
    await open('#/releases', 'limited')
    assert.match(await textOf('web@2'), /No decision visible/)
    await row('web@2').locator('a').click()
    await page.waitForSelector('text=This is a partial view')
  })

  it('has pages with addresses, and shows any subject as text', async () => {
    await ledger.log('intern', 'gate.passed', HOSTILE)
    await Promise.all(Array.from({ length: 10 }, (_, i) => ledger.log('ci', 'deploy', `api@${i}`)))
    await open('#/releases')
    assert.match(await textOf('api@0'), /No decision.*No gate pass found/)
    await page.click('text=Next')
    await page.waitForURL('**/#/releases?page=2')
    await page.reload()
    assert.match(await textOf(HOSTILE), /Unsupported claim recorded by intern/)
    await row(HOSTILE).locator('a').click()
    await page.waitForSelector('.decision')
    assert.equal(await page.textContent('h1'), HOSTILE)
    await assertUsable(page)
    assert.deepEqual(problems, [])
  })
})
