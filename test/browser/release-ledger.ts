/** A ledger of one node with closed reads, and its dashboard, for the pages about releases and compliance. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { startNode } from '../../node/app/start.ts'
import { createClient } from '../../node/client/transport.ts'
import type { JsonObject } from '../../src/json.ts'
import { qat } from '../cli/run-qat.ts'
import { event, startCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { assertAccessible, openPage } from './chromium.ts'

/** The types that each token may record and read. */
const TOKENS = { ci: ['*'], 'release-gate': ['*'], security: ['*'], intern: ['*'], limited: ['deploy'] }
type Name = keyof typeof TOKENS

const tokenOf = (name: Name) => `${name}-`.padEnd(43, 'x')

export type ReleaseLedger = Awaited<ReturnType<typeof startReleaseLedger>>

export async function startReleaseLedger() {
  const [peerPort, rpcPort] = (await freePorts(2)) as [number, number]
  const host = '127.0.0.1'
  const nodes = [{ name: 'alpha', team: 'team-alpha', host, peerPort, rpcHost: host, rpcPort }]
  const cluster = await startCluster({ nodes, start: false })
  const [url, dir] = [cluster.url('alpha'), cluster.folder('alpha')]
  const tokens = Object.entries(TOKENS).map(([name, types]) => {
    const sha256 = createHash('sha256')
      .update(tokenOf(name as Name))
      .digest('hex')
    return { name, role: 'submitter', sha256, sources: ['*'], types }
  })
  await writeFile(join(dir, 'tokens.json'), JSON.stringify(tokens))
  const policy = join(cluster.dir, 'trusted.policy')
  await writeFile(policy, cluster.policy)
  const node = await startNode(dir, { logLevel: 'silent' })
  const call = (name: Name, method: string, params: object) =>
    createClient(url, { token: tokenOf(name) }).call(method, params) as Promise<JsonObject>
  await until(() => node.status().leader !== undefined)
  return {
    url,
    policy,
    call,
    /** Records an event as an entry of its own, and returns the index. */
    async log(name: Name, type: string, subject: string, data: JsonObject = {}, more: JsonObject = {}) {
      const params = { event: event({ type, subject, data, ...more }), wait: 'final', timeoutMs: 60_000 }
      return (await call(name, 'event.submit', params)).index as number
    },
    qat: (name: Name, args: readonly string[]) =>
      qat([...args, '--rpc', url], { env: { QAT_TOKEN: tokenOf(name) } }),
    /** Signs in, and opens an address of the dashboard. */
    async open(browser: Browser, problems: string[], name: Name, hash: string): Promise<Page> {
      const page = await openPage(browser, problems)
      page.setDefaultTimeout(60_000)
      const session = await page.request.post(`${url}/session`, {
        headers: { authorization: `Bearer ${tokenOf(name)}`, origin: url },
      })
      assert.ok(session.ok(), await session.text())
      await page.goto(`${url}/${hash}`)
      await page.waitForSelector('main h1')
      return page
    },
    async close() {
      await node.stop()
      await cluster.close()
    },
  }
}

/** @param opener what opens the dialog */
export async function confirmPolicy(page: Page, opener = '.badge'): Promise<void> {
  await page.click(opener)
  await page.click('text=It is the same')
  await page.waitForSelector('.badge[data-state=verified]')
}

/** Checks the page on a wide screen in light, and on a phone in dark. */
export async function assertUsable(page: Page): Promise<void> {
  for (const [width, colorScheme] of [
    [320, 'dark'],
    [1280, 'light'],
  ] as const) {
    await page.setViewportSize({ width, height: 800 })
    await page.emulateMedia({ colorScheme })
    // Tables that scroll become focusable after they were laid out.
    await page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))))
    await assertAccessible(page)
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width)
  }
}
