/** The fingerprint that the pages show after a change of validators. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser } from 'playwright-core'
import { utf8 } from '../../src/bytes.ts'
import { fingerprintOf } from '../../src/notes/fingerprint.ts'
import { qat } from '../cli/run-qat.ts'
import { startCluster, type TestCluster } from '../support/cluster.ts'
import { launchChromium } from './chromium.ts'

describe('the pages after a change of validators', function () {
  this.timeout(240_000)
  let browser: Browser | undefined
  let cluster: TestCluster

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    cluster = await startCluster({ token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] } })
    await cluster.settled()
    await writeFile(join(cluster.dir, 'first'), cluster.policy)
    const env = { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: cluster.token }
    for (const line of [
      'ledger member remove delta --admin-key admin.key --policy first --yes',
      'log --require --type hello --subject web',
      'prove --subject web --out proof.html',
    ]) {
      const { code, stderr } = await qat(line.split(' '), { cwd: cluster.dir, env })
      assert.equal(code, 0, stderr)
    }
  })
  after(async () => {
    await browser?.close()
    await cluster?.close()
  })

  it("ask for the ledger's first fingerprint, and verify after it is confirmed", async () => {
    const shown = `.fingerprint:has-text("${fingerprintOf(utf8(cluster.policy))}")`
    const page = await browser!.newPage()
    page.setDefaultTimeout(90_000)
    await page.goto(pathToFileURL(join(cluster.dir, 'proof.html')).href)
    await page.waitForSelector(shown)
    await page.click('#policy-embedded')
    await page.waitForSelector('#badge[data-state=verified]')

    await page.goto(cluster.url('alpha'))
    await page.click('.badge')
    await page.waitForSelector(shown)
    await page.click('text=It is the same')
    await page.click('.badge[data-state=verified]')
    await page.waitForSelector(shown)
  })
})
