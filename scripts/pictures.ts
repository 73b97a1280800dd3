/** `npm run docs:pictures` takes the pictures in docs/images/ from a devnet with the sample data. It needs Chromium. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import type { Page } from 'playwright-core'
import type { EntryView } from '../node/api/results.ts'
import { SAMPLE_LEDGER } from '../node/app/sample/company.ts'
import { planSample } from '../node/app/sample/plan.ts'
import quantum from '../node/app/sample/quantum-job.json' with { type: 'json' }
import { isSampleRecorded, recordSample } from '../node/app/sample/record.ts'
import { EXCEPTED_SUBJECT, REFUSED_SUBJECT } from '../node/app/sample/story.ts'
import { createClient } from '../node/client/transport.ts'
import { QAT } from '../node/devnet/child.ts'
import { type Devnet, startDevnet } from '../node/devnet/devnet.ts'
import { launchChromium } from '../test/browser/chromium.ts'
import { main, parseCommandLine, wholeNumber } from './support/command-line.ts'

const HELP = `npm run docs:pictures -- [--port P] [--dir DIR]

Records the sample data in a devnet, and saves screenshots of the dashboard and a proof page in docs/images.

  --port P    ports from P upwards, and from P + 1000 (18480)
  --dir DIR   keep the devnet here, so that the next run need not record the data again
`
const IMAGES = fileURLToPath(new URL('../docs/images', import.meta.url))
const VIEW = { width: 1_280, height: 800 }
const QUALITY = 85
const TIMEOUT_MS = 120_000
/** A page that has not changed for this long has loaded and verified what it shows. */
const SETTLED_MS = 2_000
/** Live pages never stop changing for long. */
const SETTLE_TRIES = 8

await main(HELP, readOptions, run)

function readOptions(args: readonly string[]) {
  const { port, dir, help } = parseCommandLine(args, {
    port: { type: 'string', default: '18480' },
    dir: { type: 'string' },
  })
  return { port: wholeNumber('--port', port, 1_024, 60_000), dir, help }
}

async function run({ port, dir: kept }: ReturnType<typeof readOptions>): Promise<void> {
  const browser = await launchChromium()
  if (!browser) process.exit(1)
  const scratch = await mkdtemp(join(tmpdir(), 'qat-pictures-'))
  let devnet: Devnet | undefined
  try {
    const { feature, submitters } = planSample()
    const dir = kept ?? join(scratch, 'net')
    devnet = await startDevnet({
      dir,
      port,
      ledger: SAMPLE_LEDGER,
      features: [feature],
      submitters,
      logLevel: 'warn',
    })
    if (!isSampleRecorded(dir)) {
      await recordSample(devnet, {
        signal: new AbortController().signal,
        onChapter: (title) => console.log(title),
      })
    }
    const page = await browser.newPage({
      viewport: VIEW,
      colorScheme: 'light',
      locale: 'en-GB',
      timezoneId: 'UTC',
    })
    page.setDefaultTimeout(TIMEOUT_MS)
    await takeDashboard(page, devnet)
    await takeProof(page, devnet, join(scratch, 'proof.html'))
  } finally {
    await browser.close()
    await devnet?.stop()
    await rm(scratch, { recursive: true, force: true })
  }
}

async function takeDashboard(page: Page, { nodes }: Devnet): Promise<void> {
  const { rpc } = nodes[0]!
  const found = await createClient(rpc, {}).call('entry.query', { type: 'gate.refused' })
  const [refusal] = (found as unknown as { readonly entries: readonly EntryView[] }).entries
  await page.goto(rpc)
  await page.click('.badge')
  await page.click('text=It is the same')
  await page.waitForSelector('.badge[data-state=verified]')
  const pictures = [
    ['overview', '', '.running'],
    ['explorer', 'explorer', 'text=deployed'],
    ['entry', `entry/${refusal!.id}`, `text=${REFUSED_SUBJECT}`],
    ['releases', 'releases', '.phase-line'],
    ['exception', `releases/${encodeURIComponent(EXCEPTED_SUBJECT)}`, '.states'],
    ['compliance', 'compliance?framework=soc2', '.report-summary'],
    ['job', `job/${quantum.job}`, 'text=bell'],
  ] as const
  for (const [name, path, content] of pictures) {
    await page.goto(`${rpc}/#/${path}`)
    await page.waitForSelector(`main >> ${content} >> visible=true`)
    await take(page, name)
  }
}

async function takeProof(page: Page, { nodes, policyPath }: Devnet, proof: string): Promise<void> {
  const options = ['--rpc', nodes[0]!.rpc, '--policy', policyPath, '--out', proof]
  await promisify(execFile)(process.execPath, [QAT, 'prove', '--subject', REFUSED_SUBJECT, ...options])
  await page.goto(pathToFileURL(proof).href)
  await page.setInputFiles('#policy-file', policyPath)
  await page.waitForSelector('#badge[data-state=verified]')
  await take(page, 'proof')
}

async function take(page: Page, name: string): Promise<void> {
  await page.mouse.move(0, 0)
  for (let tries = 0, before = ''; tries < SETTLE_TRIES; tries++) {
    const text = (await page.textContent('body')) ?? ''
    if (text === before) break
    before = text
    await page.waitForTimeout(SETTLED_MS)
  }
  const devtools = await page.context().newCDPSession(page)
  // Playwright has no WebP.
  const { data } = await devtools.send('Page.captureScreenshot', { format: 'webp', quality: QUALITY })
  const picture = Buffer.from(data, 'base64')
  await writeFile(join(IMAGES, `${name}.webp`), picture)
  console.log(`docs/images/${name}.webp (${Math.round(picture.length / 1_000)} kB)`)
}
