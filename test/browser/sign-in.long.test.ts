/** The pages of a node with closed reads, in Chromium. */
import assert from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { pages } from '../../node/features/dashboard/pages.ts'
import { EVENT, type Harness, READER_TOKEN, sha256Hex, startServer, VIEW } from '../rpc/fake-service.ts'
import { launchChromium } from './chromium.ts'

describe('the pages of a node that answers only people whom it knows', function () {
  this.timeout(60_000)
  let browser: Browser | undefined
  let server: Harness
  let page: Page
  const urls: string[] = []

  before(async function () {
    browser = await launchChromium()
    if (!browser) this.skip()
    server = await startServer({}, { openReads: false, files: [pages] })
    page = await (await browser.newContext({ serviceWorkers: 'block' })).newPage()
    page.on('request', (request) => urls.push(request.url()))
    await page.goto(server.url)
  })
  after(async () => {
    await browser?.close()
    await server?.close()
  })

  const form = () => page.waitForSelector('input[type=password]')
  const signIn = async (token: string) => {
    await (await form()).fill(token)
    await page.click('form >> text=Sign in')
  }

  it('show nothing of the ledger, and say so if a token is wrong', async () => {
    await signIn('wrong')
    await page.waitForSelector('text=The node does not know this token.')
    assert.deepEqual(new Set(server.service.asked.map(([name]) => name)), new Set(['view']))
  })

  it('show the ledger after signing in, also after a reload, and keep the token to themselves', async () => {
    await signIn(READER_TOKEN)
    await page.waitForSelector('nav >> text=Explorer')
    await page.reload()
    await page.evaluate((id) => (location.hash = `#/entry/${id}`), VIEW.id)
    await page.waitForSelector(`main >> text=${EVENT.source}`)
    const stored = 'JSON.stringify([document.cookie, localStorage, sessionStorage, location.href])'
    assert.ok(!String(await page.evaluate(stored)).includes(READER_TOKEN))
    assert.ok(!(await page.content()).includes(READER_TOKEN))
    assert.ok(!urls.some((url) => url.includes(READER_TOKEN)))
  })

  it('ask again after signing out, and at once when the token is revoked', async () => {
    await page.click('text=Sign out')
    const subscribed = page.waitForEvent('websocket').then((socket) => socket.waitForEvent('framereceived'))
    await signIn(READER_TOKEN)
    await subscribed
    server.tokens.replace([])
    await form()
  })

  it('say so if the token shows only a part of the ledger', async () => {
    const limited = { sources: ['//web/*'], types: ['*'] }
    server.tokens.replace([{ name: 'web', role: 'reader', sha256: sha256Hex(READER_TOKEN), ...limited }])
    await signIn(READER_TOKEN)
    await page.waitForSelector('text=Your token shows you only entries from //web/*.')
    await page.click('nav >> text=Alerts')
    await page.waitForSelector('text=Your token cannot read alerts')
  })

  it('take a token also if everybody may read', async () => {
    const open = await startServer({}, { files: [pages] })
    await page.goto(open.url)
    await page.click('header >> text=Sign in')
    await (await form()).fill(READER_TOKEN)
    await page.click('form >> text=Sign in')
    await page.waitForSelector('text=Sign out')
    assert.equal(page.url(), `${open.url}/`)
    await open.close()
  })
})
