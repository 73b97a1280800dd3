/** `qat report` from a copy of a ledger and from a backup, and the pages that it writes, in Chromium. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { pathToFileURL } from 'node:url'
import { openBlobStore } from '../../node/blob/open.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { exportLog } from '../../node/sinks/tiles/export-log.ts'
import { writeBackup } from '../../node/store/transfer/backup.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { assertAccessible, launchChromium, openPage } from '../browser/chromium.ts'
import { qat, refusal, scratch } from '../cli/run-qat.ts'
import { quarter } from '../features/reports/quarter.ts'

describe('qat report', function () {
  this.timeout(120_000)
  const { path } = scratch()
  before(async () => {
    const { store, genesis, ...log } = await quarter(12)
    const target = await openBlobStore(path('copy'))
    await exportLog({ ...log, target, policy: log.policy, now: log.now(), onProgress: () => {} })
    const answer = async (from: number) =>
      encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
    const height = store.tip.height
    await writeBackup(path('backup'), genesis.block.bytes, answer, opensslSuite, height, () => {})
    await writeFile(path('policy'), log.policy)
  })
  const period = ['--from', '2025-10-01', '--to', '2025-10-09']
  const report = (...args: string[]) => qat(['report', '--policy', path('policy'), ...period, ...args])

  it('gives the same answers from a copy and from a backup, and proves them', async () => {
    const made = [
      await report('--framework', 'soc2', '--tiles', path('copy'), '--out', path('first'), '--json'),
      await report('--framework', 'soc2', '--backup', path('backup'), '--out', path('second'), '--json'),
    ]
    const [first, second] = made.map(({ code, stderr, json }) => {
      assert.equal(code, 0, stderr)
      return json()[0]!
    })
    assert.deepEqual(first!.answers, second!.answers)
    assert.ok((first!.answers as { found: string }[]).some(({ found }) => found === 'evidence'))
    const { code, stdout } = await qat(['verify', path('first/evidence.html'), '--policy', path('policy')])
    assert.equal(code, 0, stdout)
  })

  it('keeps the answers of release 99b9ae3e at their positions in JSON, also with exported controls', async () => {
    await writeFile(path('pci.json'), (await qat(['report', 'controls', 'pci-dss'])).stdout)
    const made = await report(
      '--controls',
      path('pci.json'),
      '--tiles',
      path('copy'),
      '--out',
      path('pci'),
      '--json',
    )
    const released = [
      '6.2.3 and 6.2.3.1',
      '6.5.1',
      '6.5.1',
      '10.2.1.1',
      '10.2.1.2',
      '10.2.1.4',
      '10.2.1.5',
      '10.2.1.5',
      '10.3',
      '10.4.1',
      '10.4.1',
    ]
    assert.deepEqual(
      made
        .json()[0]!
        .answers.slice(0, released.length)
        .map(({ control }) => control),
      released,
    )
  })

  it('has no evidence for a period that an old copy does not cover, in text and in JSON', async () => {
    const args = [
      '--framework',
      'soc2',
      '--tiles',
      path('copy'),
      '--from',
      '2025-10-01',
      '--to',
      '2025-10-31',
    ]
    const late = (...more: string[]) => qat(['report', '--policy', path('policy'), ...args, ...more])
    const { stdout, stderr } = await late('--out', path('late'))
    assert.match(stdout, /^As of +2025-10-10 [\d:]+ UTC, .+ ago$/m)
    assert.match(stdout, /^\S.* {2}incomplete {2}/m)
    assert.doesNotMatch(stdout, /^\S.* {2}evidence {2}/m)
    assert.match(stderr, /This report is incomplete\. The ledger that was read ends on 2025-10-10/)
    const { answers, coveredUntil } = (await late('--out', path('late-json'), '--json')).json()[0]!
    const results = new Set((answers as { found: string }[]).map(({ found }) => found))
    assert.deepEqual([results.has('incomplete'), results.has('evidence')], [true, false])
    assert.match(String(coveredUntil), /^2025-10-10T/)
  })

  it('takes controls of your own, which begin as a copy of its own ones', async () => {
    const { stdout } = await qat(['report', 'controls', 'slsa'])
    await writeFile(path('own.json'), stdout.replace('"framework": "SLSA"', '"framework": "Our rules"'))
    const args = ['--controls', path('own.json'), '--tiles', path('copy'), '--out', path('own')]
    const { code, stderr } = await report(...args)
    assert.equal(code, 0, stderr)
    assert.match(await readFile(path('own/report.html'), 'utf8'), /<h1>Our rules: evidence/)
  })

  it('does not take a day that no calendar has for the next one', async () => {
    const { message } = await refusal([
      'report',
      '--framework',
      'soc2',
      '--to',
      '2025-09-31',
      '--out',
      path('none'),
    ])
    assert.match(message, /There is no such day/)
  })

  it('leaves nothing behind if the ledger is not valid', async () => {
    const bytes = await readFile(path('backup'))
    bytes[bytes.length - 5_000]! ^= 1
    await writeFile(path('false'), bytes)
    const from = ['--framework', 'soc2', '--policy', path('policy'), '--out', path('none')]
    const { message } = await refusal(['report', '--backup', path('false'), ...from])
    assert.match(message, /^The ledger at .* is not valid\. /)
    assert.ok(!(await readdir(path('.'))).some((name) => name.includes('none')))
  })

  it('writes a page for everybody, whose links lead to the proven entries', async function () {
    const browser = await launchChromium()
    if (!browser) return this.skip()
    try {
      const problems: string[] = []
      const page = await openPage(browser, problems)
      await page.goto(pathToFileURL(path('first/report.html')).href)
      await assertAccessible(page)
      // On a phone and in the dark, too.
      await page.setViewportSize({ width: 375, height: 740 })
      await page.emulateMedia({ colorScheme: 'dark' })
      await assertAccessible(page)
      const narrowest = await page.evaluate(() => {
        const cells = [...document.querySelectorAll('tbody td')].map((cell) => cell.clientWidth)
        return document.documentElement.scrollWidth > innerWidth ? 0 : Math.min(...cells)
      })
      assert.ok(narrowest >= 50, `a cell is ${narrowest} px wide`)
      await page.locator('a[href^="evidence.html#entry-"]').first().click()
      const { hash } = new URL(page.url())
      await page.locator(hash).waitFor()
      assert.deepEqual(problems, [])
    } finally {
      await browser.close()
    }
  })
})
