/** A patient's audit records on the pages: encrypted, disclosed and erased. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { type AuditRecord, connect } from '../../node/client/index.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'
import { assertAccessible, launchChromium } from './chromium.ts'

const READ: AuditRecord = {
  actor: 'dana',
  action: 'read',
  object: 'chart',
  outcome: 'success',
  purpose: 'treatment',
  patient: 'P-4711',
}
const RECORDS: readonly (readonly [string, Partial<AuditRecord>])[] = [
  [
    'data.updated',
    {
      ...READ,
      action: 'update',
      object: 'medication',
      before: { drug: 'warfarin', mg: 5 },
      after: { drug: 'warfarin', mg: 10 },
    },
  ],
  ['hospital.chart.read', { ...READ, actor: 'omar', outcome: 'denied', purpose: 'research' }],
  ['data.disclosed', { ...READ, action: 'disclose', purpose: 'billing', recipient: 'insurer' }],
  ['data.read', { patient: 'P-4711' }],
]

describe('audit records in Chromium', function () {
  this.timeout(90_000)
  const { path } = scratch()
  let browser: Browser | undefined
  let node: TestCluster
  let page: Page
  let updated: string

  async function run(...args: string[]): Promise<void> {
    const env = { QAT_TOKEN: node.token, QAT_RPC: node.url('alpha') }
    const { code, stderr } = await qat(
      [...args, ...(args.includes('keygen') ? [] : ['--policy', path('policy')])],
      { env },
    )
    assert.equal(code, 0, stderr)
  }
  const admin = () => ['--admin-key', join(node.dir, 'admin.key')]

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    page = await browser.newPage()
    node = await startSingleNode()
    await writeFile(path('policy'), node.policy)
    await run('privacy', 'vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk'))
    await run(
      'privacy',
      'vault',
      'set',
      '--reader',
      `privacy=${path('reader.jwk')}`,
      '--holder',
      'alpha',
      ...admin(),
    )
    const rule = {
      source: '//hospital',
      seal: ['data.before', 'data.after'],
      dataSubject: 'data.patient',
      pseudonym: true,
    }
    await writeFile(path('rules.json'), JSON.stringify([rule]))
    const ledger = await connect({
      rpc: node.url('alpha'),
      token: node.token,
      policy: node.policy,
      sealRules: path('rules.json'),
    })
    const receipts = await ledger.record(
      RECORDS.map(([type, data]) => ({ source: '//hospital', subject: 'patient', type, data })),
    )
    updated = receipts[0]!.id
  })
  after(async () => {
    await browser?.close()
    await node?.close()
  })

  it('are listed in the Explorer with their purpose, and never with the token as their actor', async () => {
    await page.goto(`${node.url('alpha')}/#/explorer?q=source://hospital`)
    await page
      .locator('td.actor')
      .nth(RECORDS.length - 1)
      .waitFor()
    assert.deepEqual((await page.locator('td.actor').allTextContents()).sort(), [
      'dana',
      'dana',
      'not named',
      'omar',
    ])
    await page.waitForSelector('[data-facet=actor]')
    assert.deepEqual(await page.locator('[data-facet=actor] bdi').allTextContents(), ['dana', 'omar'])
    assert.match((await page.textContent('.events'))!, /medication of person:\S+ for treatment/)
  })

  it("show their changes on a proof page only with the true disclosure, which ties them to the person's id", async () => {
    const person = ['--data-subject', 'P-4711', '--reader-key', path('reader.key')]
    await run(
      'prove',
      '--complete',
      ...person,
      '--from',
      '1d',
      '--out',
      path('list.html'),
      '--disclosure',
      path('list.json'),
    )
    await page.goto(pathToFileURL(path('list.html')).href)
    await page.setInputFiles('#policy-file', path('policy'))
    await page.waitForSelector('#verdict[data-by=reader]')
    const text = await readFile(path('list.json'), 'utf8')
    for (const [wrong, why] of [
      [text.replace('warfarin', 'aspirin'), 'encrypted another value'],
      [text.replace('//hospital', '//clinic'), 'not in this proof'],
    ] as const) {
      await page.setInputFiles('#disclosure-file', {
        name: 'a.json',
        mimeType: 'application/json',
        buffer: Buffer.from(wrong),
      })
      await page.waitForSelector(`text=${why}`)
      assert.equal(await page.textContent('.changed-fields'), 'encrypted → encrypted')
    }
    await page.setInputFiles('#proof-file', path('list.json'))
    await page.fill('#person', 'P-4712')
    await page.waitForSelector('text=This is not the list for “P-4712”.')
    await page.fill('#person', 'P-4711')
    await page.waitForSelector('text=This is the list for “P-4711”.')
    assert.equal(await page.textContent('.changed-fields'), 'mg: 5 → 10')
    await assertAccessible(page)
  })

  it("say on the entry's page that their values are encrypted, and later erased", async () => {
    await page.goto(`${node.url('alpha')}/#/entry/${updated}`)
    assert.equal(await page.textContent('.changed-fields'), 'encrypted → encrypted')
    await run('privacy', 'erase', '--data-subject', 'P-4711', '--reason', 'Case 12', ...admin())
    await page.reload()
    await page.waitForSelector('text=Case 12')
    assert.equal(await page.textContent('.changed-fields'), 'erased → erased')
    await assertAccessible(page)
  })
})
