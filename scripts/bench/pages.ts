/** Measures the dashboard: how soon a page is useful, and what hundreds of open pages cost the ledger. */
import { launchChromium } from '../../test/browser/chromium.ts'
import { type Bench, tell } from './bench.ts'
import { closedLoopOf } from './closed-loops.ts'
import { round } from './figures.ts'
import { type Asked, openPages } from './open-pages.ts'
import type { Findings } from './result.ts'
import { SINGLE } from './workload.ts'

const PAGES = 500
/** Runs without and with the open pages, in turn. */
const ROUNDS = 2

export async function measurePages(bench: Bench, seconds: number): Promise<Findings> {
  const [url] = bench.cluster.urls
  bench.line.update('a page in Chromium …')
  const load = await loadOf(url!)
  const perS = { without: 0, with: 0 }
  let asked: Asked = { answered: 0, refused: 0 }
  for (let i = 0; i < ROUNDS; i++) {
    for (const which of ['without', 'with'] as const) {
      const close = which === 'with' ? await openPages(bench.cluster.urls, PAGES) : undefined
      const { result } = await closedLoopOf(bench, SINGLE, seconds)
      const more = close?.()
      if (more) asked = { answered: asked.answered + more.answered, refused: asked.refused + more.refused }
      tell(bench, `${which} ${PAGES} open pages`, result)
      perS[which] += result.perS / ROUNDS
    }
  }
  return {
    figures: {
      ...load,
      entriesPerSWithPages: round(perS.with),
      shareWithPages: round(perS.with / perS.without, 2),
      pageRequestsAnswered: asked.answered,
      pageRequestsRefused: asked.refused,
    },
  }
}

/** Null if Chromium does not start. */
async function loadOf(url: string) {
  const browser = await launchChromium().catch(() => undefined)
  if (!browser) return { pageKB: null, pagePaintMs: null, pageVerifiedMs: null }
  const page = await browser.newPage()
  let bytes = 0
  page.on('requestfinished', async (request) => {
    const { responseBodySize } = await request.sizes()
    if (/\/assets\/|\/$/.test(request.url())) bytes += responseBodySize
  })
  const beganMs = performance.now()
  await page.goto(url)
  await page.waitForSelector('.status-line:not([data-tone=pending])')
  const paintMs = performance.now() - beganMs
  await page.click('.badge')
  await page.click('text=It is the same')
  await page.waitForSelector('.badge[data-state=verified]')
  const pageKB = round(bytes / 1_000)
  // The second visit: the policy is trusted already.
  const againMs = performance.now()
  await page.reload()
  await page.waitForSelector('.badge[data-state=verified]')
  const verifiedMs = performance.now() - againMs
  await browser.close()
  return { pageKB, pagePaintMs: round(paintMs), pageVerifiedMs: round(verifiedMs) }
}
