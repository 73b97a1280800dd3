/** Exceptions, emergency releases, warnings and snapshots in the dashboard, as the commands record them. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import type { Browser, Page } from 'playwright-core'
import { scratch } from '../cli/run-qat.ts'
import { until } from '../support/cluster.ts'
import { launchChromium } from './chromium.ts'
import { assertUsable, type ReleaseLedger, startReleaseLedger } from './release-ledger.ts'

const RULES = `
exceptions: { grantedBy: [security], maxDays: 30 }
emergencies: { releasedBy: [release-gate], approvedBy: [security], withinHours: 24 }
workloads:
  - name: new service
    subjects: ['new@*']
    mode: warn
    needs: [{ phase: test, evidence: security scan, reporters: [ci] }]
  - name: service
    subjects: ['*']
    needs: [{ phase: test, evidence: security scan, reporters: [ci] }]
`
const REASON = 'The scanner is <b>down</b>'
const DAY_MS = 86_400_000

describe('the ways around the gate in the dashboard', function () {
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
    await writeFile(path('gate.yaml'), RULES)
  })
  afterEach(async () => {
    await page?.context().close()
    assert.deepEqual(problems, [])
  })
  after(async () => {
    await browser?.close()
    await ledger?.close()
  })

  const run = async (name: 'security' | 'release-gate', args: string[], exit = 0) => {
    const { code, stdout, stderr } = await ledger.qat(name, ['gate', ...args])
    assert.equal(code, exit, stdout + stderr)
  }
  const rules = () => ['--rules', path('gate.yaml'), '--ledger-policy', ledger.policy]
  const gate = (subject: string, ...more: string[]) =>
    run('release-gate', ['--subject', subject, '--commit', 'a'.repeat(40), ...rules(), ...more])
  const open = async (hash: string) => {
    page = await ledger.open(browser!, problems, 'ci', hash)
  }
  const shows = (selector: string, hasText: string | RegExp) =>
    page.locator(selector, { hasText }).first().waitFor()

  it('shows who granted an exception, why and until when, and then its withdrawal', async () => {
    const scope = ['--subject', 'web@*', '--evidence', 'security scan']
    await run('security', ['exception', 'grant', ...scope, '--reason', REASON, '--for', '14d'])
    await gate('web@1')
    await open('#/releases')
    await shows('.releases li', /Passed by exception.*security scan by security, until 2/)
    // The reader's clock decides nothing.
    await page.clock.setSystemTime(Date.now() + 20 * DAY_MS)
    await page.click('text=web@1')
    await shows('.states li', new RegExp(`^Active.*${REASON}Granted by security .*in entry \\d+, until 2`))
    await shows('.decision', /^Passed by exception: 0 of 1 requirements met/)
    await assertUsable(page)
    await run('security', ['exception', 'withdraw', ...scope])
    await shows('.states li', /^Withdrawn.*Withdrawn by security/)
    await shows('.decision', /^Pass has ended/)
    await ledger.log('ci', 'deploy', 'web@1', { environment: 'production' })
    await shows('.notice', 'Deployed after its pass had ended.')
    await page.evaluate(() => (location.hash = '#/?since=all'))
    await shows('.status-line', 'web@1 was deployed to production after its pass had ended.')
  })

  it("follows the ledger's time, and doubts an exception that the cited entry does not grant", async () => {
    await open('#/releases/api%401')
    const entry = await ledger.log('intern', 'note', 'other')
    const cited = {
      entry,
      subject: 'api@1',
      grantedBy: 'security',
      until: new Date(Date.now() + 4_000).toISOString(),
    }
    await ledger.log('intern', 'gate.passed', 'api@1', {
      policy: { name: 'gate.yaml', sha256: 'f'.repeat(64) },
      needs: [{ met: true, entries: [entry], exceptions: [cited] }],
    })
    await shows('.states li', 'is unreadable or does not say so')
    assert.doesNotMatch((await page.textContent('.states li'))!, /Active/)
    await until(() => Date.now() > Date.parse(cited.until), 60_000)
    await ledger.log('ci', 'note', 'other')
    await shows('.states li', /^Expired/)
  })

  it('shows an emergency release as pending until somebody who may do so approves it', async () => {
    await gate('pay@1', '--emergency', 'Payments fail')
    await ledger.log('intern', 'emergency.approved', 'pay@1')
    await open('#/releases?view=emergency')
    await shows('.releases li', /Passed in an emergency.*Approval pending.*Payments fail/)
    await page.click('text=pay@1')
    await shows('.states li', /^Approval pending.*by release-gate.*An approval by security is due at 2/)
    await assertUsable(page)
    await ledger.log('security', 'emergency.approved', 'pay@1')
    await shows('.states li', /^Approved.*Approved by security/)
  })

  it('does not take a warning for a pass', async () => {
    await gate('new@1')
    await ledger.log('ci', 'deploy', 'new@1')
    await open('#/releases')
    await shows('.releases li', /^new@1.*Warned.*Despite a warning/)
    await shows('.releases li', /^web@1.*Pass has ended.*withdrawn/)
    await assertUsable(page)
    await page.click('text=new@1')
    await shows('.decision', /^Warned: 1 of 1 requirements not met/)
    await assertUsable(page)
  })

  it('names what runs without a pass, until the same reporter finds it gone', async () => {
    const snapshot = async (images: string, exit: number) => {
      await writeFile(path('images.txt'), images)
      await run(
        'release-gate',
        ['snapshot', path('images.txt'), '--environment', 'production', ...rules()],
        exit,
      )
    }
    await snapshot(`registry.example/tool@sha256:${'b'.repeat(64)}\n`, 1)
    for (let i = 0; i < 4; i++) {
      const asked = await ledger.log('intern', 'snapshot.asked', 'production')
      const empty = { asked, part: 1, parts: 1, running: 0, results: [] }
      await ledger.log('intern', 'snapshot.taken', 'production', empty, { actor: 'release-gate' })
    }
    await open('#/')
    await shows('.status-line', 'registry.example/tool runs in production without a pass.')
    await shows('.running li', /security scan.*Last seen by release-gate/)
    await assertUsable(page)
    await page.click('text=Last seen')
    await shows('dl.event', /Without a passregistry.example\/tool@sha256:b{64}/)
    await page.goBack()
    await page.waitForSelector('.running')
    await snapshot('none\n', 0)
    await page.waitForSelector('.running', { state: 'detached' })
  })
})
