/** Measures the verification of proofs in Chromium, with each verifier of ML-DSA that a page may use. */
import type { BundleTexts } from '../../src/light/bundle.ts'
import { launchChromium } from '../../test/browser/chromium.ts'
import { openVerifiers } from '../../test/browser/verifiers.ts'
import { round, spread } from './figures.ts'
import type { Figures } from './result.ts'

const FIGURES = { webcrypto: 'browserWebCryptoMs', wasm: 'browserWasmMs', noble: 'browserNobleMs' } as const
const BUNDLES = 50

/** The median for a bundle, with all of its signatures. Null if Chromium does not start, or if it lacks a verifier. */
export async function measureBrowserProofs(bundles: readonly BundleTexts[]): Promise<Figures> {
  const figures: Record<string, number | null> = {}
  const browser = await launchChromium().catch(() => undefined)
  try {
    for (const name of Object.keys(FIGURES) as (keyof typeof FIGURES)[]) {
      const call = browser && (await openVerifiers(browser))
      const times = call && (await call('has', name)) && (await call('time', name, bundles.slice(0, BUNDLES)))
      figures[FIGURES[name]] = times ? round(spread(times).p50, 1) : null
    }
  } finally {
    await browser?.close()
  }
  return figures
}
