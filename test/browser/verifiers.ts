/** Opens a page with the verifiers of ML-DSA that our pages have (verifiers-page.ts). */
import { fileURLToPath } from 'node:url'
import { build } from 'esbuild'
import type { Browser } from 'playwright-core'
import type { Calls } from './verifiers-page.ts'

export const VERIFIER_NAMES = ['webcrypto', 'wasm', 'noble'] as const

export type Call = <N extends keyof Calls>(name: N, ...given: Parameters<Calls[N]>) => ReturnType<Calls[N]>

const path = (name: string) => fileURLToPath(new URL(name, import.meta.url))

/**
 * @param url what the browser takes for the page's address. Nothing is fetched from there.
 * @param before a script that runs first
 */
export async function openVerifiers(
  browser: Browser,
  url = 'https://ledger.example/',
  before = '',
): Promise<Call> {
  const { outputFiles } = await build({
    entryPoints: [path('verifiers-page.ts')],
    bundle: true,
    write: false,
    alias: { 'ml-dsa.wasm': path('../../dist/ml-dsa.wasm') },
    loader: { '.wasm': 'binary' },
  })
  const page = await browser.newPage()
  await page.route('**/*', (route) => route.fulfill({ contentType: 'text/html', body: '<!doctype html>' }))
  await page.goto(url)
  await page.addScriptTag({ content: `${before};${outputFiles[0]!.text}` })
  const call = (name: string, ...given: unknown[]) =>
    page.evaluate(`calls.${name}(...${JSON.stringify(given)})`)
  return call as Call
}
