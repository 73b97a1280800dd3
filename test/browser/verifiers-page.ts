/** The script of a page in which tests and the bench call the verifiers of our pages. Bytes come and go as base64. */
import { pageSuite, VERIFIERS } from '../../node/web/page-suite.ts'
import { fromBase64 } from '../../src/bytes.ts'
import { nobleSuite } from '../../src/crypto/noble.ts'
import type { MlDsaAlg, SignatureSuite } from '../../src/crypto/suite.ts'
import { type BundleTexts, bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'

/** `page` is what a page chooses. */
export type VerifierName = keyof typeof VERIFIERS | 'page'
export type Calls = typeof calls

/** Which of WebCrypto's `verify` and WebAssembly's `compile` were called. */
const used = new Set<string>()

function watch<N extends string>(owner: Record<N, CallableFunction | undefined> | undefined, name: N): void {
  const real = owner?.[name]
  if (!real) return
  owner[name] = function (this: unknown, ...given: unknown[]) {
    used.add(name)
    return Reflect.apply(real, this, given)
  }
}

watch(globalThis.SubtleCrypto?.prototype, 'verify')
watch(WebAssembly, 'compile')

const suites = new Map<VerifierName, SignatureSuite | undefined>()

async function suiteOf(name: VerifierName): Promise<SignatureSuite | undefined> {
  if (!suites.has(name)) {
    const verify = name === 'page' ? pageSuite().verify : await VERIFIERS[name]()
    suites.set(name, verify && { ...nobleSuite, verify })
  }
  return suites.get(name)
}

const calls = {
  used: async () => [...used],

  has: async (name: VerifierName) => (await suiteOf(name)) !== undefined,

  async verify(name: VerifierName, alg: MlDsaAlg, key: string, message: string, signature: string) {
    const suite = (await suiteOf(name))!
    return suite.verify({ alg, bytes: fromBase64(key) }, fromBase64(message), fromBase64(signature))
  },

  /** Milliseconds for each bundle. Throws if one is refused. */
  async time(name: VerifierName, bundles: readonly BundleTexts[]) {
    const suite = (await suiteOf(name))!
    const times: number[] = []
    for (const bundle of bundles.map(bundleFromTexts)) {
      const startMs = performance.now()
      const verdict = await verifyBundle(suite, bundle)
      times.push(performance.now() - startMs)
      if (!verdict.ok) throw new Error(verdict.reason)
    }
    return times
  },
}

Object.assign(globalThis, { calls })
