/**
 * The page of `qat prove --out FILE.html`, opened from disk without a network: it verifies itself, and notices
 * tampering.
 */

import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Browser, Page } from 'playwright-core'
import { fillProofPage } from '../../node/client/proof-page.ts'
import { fromUtf8, toHex, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import type { JsonObject } from '../../src/json.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { pageDataOf } from '../../src/light/handed-proof.ts'
import type { ProofPageData } from '../../src/light/proof-page.ts'
import { encodeProofSet } from '../../src/light/proof-set.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { completenessCases } from '../complete/fixture.ts'
import { exampleGenesis, LEDGER, signerOf } from '../ledger/fixture.ts'
import { certify, exampleLeaves, LEAF, recordsIn, treeOf } from '../light/fixture.ts'
import { manyProofs } from '../light/many-proofs.ts'
import { assertAccessible, launchChromium } from './chromium.ts'

describe('the page of proofs in Chromium', function () {
  this.timeout(90_000)
  let browser: Browser | undefined
  let folder: string
  let page: Page
  let data: ProofPageData
  const asked: string[] = []

  before(async function () {
    this.timeout(60_000)
    browser = await launchChromium()
    if (!browser) this.skip()
    folder = await mkdtemp(join(tmpdir(), 'qat-page-'))
    const policy = printPolicy(policyOf(LEDGER, (await exampleGenesis()).membership))
    data = { policy, proofs: await proofs() }
    await writeFile(join(folder, 'policy'), policy)
    const context = await browser.newContext({ offline: true })
    page = await context.newPage()
    page.on('request', (request) => asked.push(request.url()))
  })

  after(async () => {
    await browser?.close()
    if (folder) await rm(folder, { recursive: true, force: true })
  })

  async function proofs(signer?: ReturnType<typeof signerOf>): Promise<JsonObject> {
    const leaves = await exampleLeaves()
    const { checkpoint, placed } = treeOf(leaves)
    const records = Object.values(recordsIn(leaves, LEAF.entry))
    const set = encodeProofSet(
      await certify(checkpoint, signer),
      [LEAF.entry],
      [placed(LEAF.entry), ...records],
    )
    return JSON.parse(fromUtf8(set)) as JsonObject
  }

  /**
   * Opens a page with this data, and gives it the true policy. Returns the badge, the sentence, and the failed step.
   */
  async function judge(changed: Partial<ProofPageData>) {
    const file = join(folder, 'proof.html')
    await writeFile(file, await fillProofPage({ ...data, ...changed }))
    await page.goto(pathToFileURL(file).href)
    await page.waitForSelector('#verdict')
    // A proof that cannot be read has no step for the reader.
    if (await page.isVisible('#policy-paste')) {
      await page.setInputFiles('#policy-file', join(folder, 'policy'))
      await page.waitForSelector('#verdict[data-by=reader]')
    }
    return {
      badge: await page.textContent('#badge'),
      verdict: await page.textContent('#verdict'),
      steps: await page.$$eval('#steps li', (items) =>
        items.map((item) => (item as HTMLElement).dataset.state),
      ),
    }
  }

  it('shows the question of a proof of completeness first, and the answer only if it holds', async () => {
    const cases = await completenessCases()
    const judged = (name) => judge(pageDataOf(cases.find((each) => each.name === name).files))
    assert.deepEqual((await judged('type and subject')).steps, Array(6).fill('verified'))
    assert.match(
      await page.textContent('main > .card'),
      /^The question.*type is "deploy" and whose subject is "web".*2026-02-01T12:00:00.000Z through 2026-02-04T12:59:59.999Z/s,
    )
    assert.equal(
      await page.textContent('#answer'),
      'The ledger recorded 5 such events, and no other. The file also holds 1 other event of the same batches.',
    )
    assert.equal(await page.locator('#entries > details').count(), 5)
    await assertAccessible(page)

    assert.equal((await judged('no match')).badge, 'Verified, with a warning')
    assert.match(await page.textContent('#answer'), /^The ledger recorded no such event\./)
    assert.match(await page.textContent('.notice[data-tone=warn]'), /"\*" is an ordinary character/)
    assert.match(await page.textContent('#verdict'), /As of 2026-\d\d-\d\d \S+ UTC, \d+ d ago\.$/)
    await assertAccessible(page)
    assert.equal((await judged('one entry not shown')).badge, 'Verified; 1 entry not shown')
    const { badge, steps } = await judged('middle entry left out')
    assert.deepEqual([badge, steps[4], await page.isVisible('#answer')], ['Invalid proof', 'false', false])
  })

  it('says that it has not checked the time stamps of a verified proof', async () => {
    await judge({})
    assert.equal(await page.isVisible('#anchors'), false)
    assert.equal((await judge({ anchors: '{"anchors":[]}' })).badge, 'Verified in this browser')
    assert.match(await page.textContent('#anchors'), /^Not checked: the time stamps/)
  })

  it('verifies by the policy that the reader gives, and asks nobody', async () => {
    const { badge, verdict, steps } = await judge({})
    assert.equal(badge, 'Verified in this browser')
    assert.match(verdict!, /1 entry of .+: valid under your trust policy\. ada cosigned/)
    assert.deepEqual(steps, Array(5).fill('verified'))
    assert.match(
      (await page.textContent('#entries'))!,
      /Recordedat 2026-01-31T12:00:01\.000Z.+Signed byci of team payments/,
    )
    assert.deepEqual(
      asked.filter((url) => !/^(file|blob|data):/.test(url)),
      [],
    )
  })

  it('runs all other checks at once, and is green only after the reader has confirmed the fingerprint', async () => {
    await page.reload()
    await page.waitForSelector('#verdict[data-by=enclosed][data-state=passed]')
    assert.equal(await page.textContent('#badge'), 'One step left')
    assert.deepEqual(
      [
        await page.locator('#steps [data-state=checked]').count(),
        await page.locator('[data-tone=verified]').count(),
      ],
      [4, 0],
    )
    assert.match((await page.textContent('#entries .sentence'))!, /payments/)
    const fingerprint = (await page.textContent('#fingerprint'))!.replaceAll(' ', '')
    assert.equal(fingerprint, toHex(sha256(utf8(data.policy!))))
    await assertAccessible(page)
    await page.click('#policy-embedded')
    await page.waitForSelector('#badge[data-state=verified]')
    assert.match((await page.textContent('#verdict'))!, /whose fingerprint you compared/)
    await page.emulateMedia({ colorScheme: 'dark' })
    await assertAccessible(page)
  })

  it('takes a policy as Windows saves it', async () => {
    await page.reload()
    await writeFile(join(folder, 'policy.txt'), `\ufeff${data.policy!.replaceAll('\n', '\r\n')}`)
    await page.setInputFiles('#policy-file', join(folder, 'policy.txt'))
    await page.waitForSelector('#verdict[data-by=reader][data-state=passed]')
  })

  it('pages, searches and prints the events of a long proof', async () => {
    assert.equal((await judge({ proofs: await manyProofs(45) })).badge, 'Verified in this browser')
    const rows = page.locator('#entries .sentence')
    assert.equal(await rows.count(), 20)
    await page.click('text=Next')
    await page.getByText('21–40 of 45').waitFor()
    assert.match((await rows.first().textContent())!, /sample-user deployed service-20 1\.0 to production/)
    await page.evaluate(() => {
      window.print = () =>
        (document.title = `${document.querySelectorAll('#entries .sentence').length} printed`)
    })
    await page.click('#print')
    await page.waitForFunction(() => document.title === '45 printed')
    await page.fill('#search', 'PRODUCTION service-44')
    await page.waitForFunction(() => document.querySelectorAll('#entries .sentence').length === 1)
    await page.fill('#search', 'staging')
    await page.getByText('No event in this proof').waitFor()
    await page.evaluate(() => (location.hash = '#entry-40'))
    await page.locator('#entry-40[open]', { hasText: 'service-35' }).waitFor()
  })

  it('says in words what quantum jobs did, also several in one entry', async () => {
    const run = (counts: JsonObject) => ({
      type: 'dev.quantum-audit-trail.quantum.execution.v1',
      subject: 'job-1',
      data: { circuits: [{ name: 'bell' }], backend: { name: 'lab' }, outcome: 'success', counts },
    })
    const changed = structuredClone(data.proofs) as unknown as { leaves: { leaf: { payload: string } }[] }
    for (const { leaf } of changed.leaves) {
      const isEvent = Buffer.from(leaf.payload, 'base64').includes('"specversion"')
      const events = JSON.stringify([run({ '00': 5 }), run({ '11': 7 }), { type: 'other', subject: '<b>' }])
      if (isEvent) leaf.payload = Buffer.from(events).toString('base64')
    }
    await judge({ proofs: changed as unknown as JsonObject })
    const [first, second, third] = await page.locator('#entries .sentence').allInnerTexts()
    assert.equal(first!.trim(), 'execution: bell on lab, success, 00: 5')
    assert.equal(second!.trim(), 'execution: bell on lab, success, 11: 7')
    assert.match(third!, /Other, <b>/)
  })

  it('names the step at which tampered data fails', async () => {
    type Set = { certificate: string; leaves: { leaf: { payload: string } }[]; subtrees: { hash: string }[] }
    const tampered = (change: (set: Set) => void): JsonObject => {
      const copy = structuredClone(data.proofs) as unknown as Set
      change(copy)
      return copy as unknown as JsonObject
    }
    const cases: [JsonObject, string, number][] = [
      [tampered((set) => set.leaves.pop()), 'Invalid proof', 0],
      [await proofs(signerOf('ML-DSA-44', 99)), 'Not verified', -1],
      [{}, 'Invalid proof', 0],
      [
        tampered((set) => {
          set.certificate = set.certificate.replace(
            /(.)(.{9}\n)$/,
            (_, letter, end) => (letter === 'A' ? 'B' : 'A') + end,
          )
        }),
        'Invalid proof',
        1,
      ],
      [
        tampered((set) => {
          set.subtrees[0]!.hash = '00'.repeat(32)
        }),
        'Invalid proof',
        2,
      ],
    ]
    for (const [proofs, expected, step] of cases) {
      const { badge, steps } = await judge({ proofs })
      assert.deepEqual([badge, steps.indexOf('false')], [expected, step])
    }
  })

  it('takes its result back when a second policy does not accept the proof', async () => {
    assert.equal((await judge({})).badge, 'Verified in this browser')
    const stranger = { ...(await exampleGenesis()).membership }
    const [ada] = stranger.validators
    const cosignerKey = signerOf('ML-DSA-44', 99).publicKey
    const other = printPolicy(policyOf(LEDGER, { ...stranger, validators: [{ ...ada!, cosignerKey }] }))
    await page.click('#policy-paste')
    await page.fill('#policy-text', other)
    await page.click('#paste-form button')
    await page.waitForFunction(() => document.getElementById('badge')!.textContent === 'Not verified')
    assert.equal(await page.locator('[data-tone=verified]').count(), 0)
    assert.match((await page.textContent('main'))!, /as the file claims/)
    assert.equal(await page.isVisible('#meaning'), false)
  })

  it('shows text from the ledger as text', async () => {
    const title = await page.$eval('#entries', (entries) => entries.querySelectorAll('script, img, a').length)
    assert.equal(title, 0)
    const rules = await page.getAttribute('meta[http-equiv]', 'content')
    assert.match(rules!, /default-src 'none'/)
    assert.doesNotMatch(rules!, /(?<!wasm-)unsafe/)
    // The page's own rules let the fast verifier run.
    const empty = [0x00, 0x61, 0x73, 0x6d, 0x01, 0x00, 0x00, 0x00]
    assert.ok(await page.evaluate(async (code) => !!(await WebAssembly.compile(new Uint8Array(code))), empty))
  })

  it('asks for a proof if the reader gives an empty page only a policy', async () => {
    const file = join(folder, 'empty.html')
    await writeFile(file, await readFile(new URL('../../dist/proof-page.html', import.meta.url)))
    await page.goto(pathToFileURL(file).href)
    await page.setInputFiles('#proof-file', join(folder, 'policy'))
    await page.getByText('This file is a trust policy. First choose a proof.').waitFor({ timeout: 5_000 })
  })
})
