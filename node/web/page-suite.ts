/** ML-DSA in a browser: its own WebCrypto, else WebAssembly, else JavaScript. */
import code from 'ml-dsa.wasm'
import { nobleSuite } from '../../src/crypto/noble.ts'
import { rememberingSuite } from '../../src/crypto/remember.ts'
import { ML_DSA, type SignatureSuite, sizesFit } from '../../src/crypto/suite.ts'
import { WasmVerifier } from '../../src/crypto/wasm-verifier.ts'

type Verify = SignatureSuite['verify']

/** In the order of preference. Each gives undefined in a browser that lacks it. */
export const VERIFIERS = {
  /** By the WICG draft "Modern Algorithms in the Web Cryptography API". A page from plain HTTP has no WebCrypto. */
  async webcrypto(): Promise<Verify | undefined> {
    const { supports } = (globalThis.SubtleCrypto ?? {}) as { supports?(use: string, alg: string): boolean }
    if (!Object.keys(ML_DSA).every((alg) => supports?.('verify', alg))) return undefined
    return async (key, message, signature) => {
      if (!sizesFit(key, signature)) return false
      const { alg, bytes } = key
      const imported = await crypto.subtle.importKey('raw-public' as 'raw', bytes.slice(), alg, false, [
        'verify',
      ])
      return crypto.subtle.verify(alg, imported, signature.slice(), message.slice())
    }
  },
  /** It needs vector instructions. */
  async wasm(): Promise<Verify | undefined> {
    try {
      const verifier = new WasmVerifier(await WebAssembly.compile(code))
      return async (key, message, signature) => verifier.verify(key, message, signature)
    } catch {
      return undefined
    }
  },
  noble: async (): Promise<Verify> => nobleSuite.verify,
}

async function preferred(): Promise<Verify> {
  return (await VERIFIERS.webcrypto()) ?? (await VERIFIERS.wasm()) ?? VERIFIERS.noble()
}

export function pageSuite(): SignatureSuite {
  const verify = preferred()
  return rememberingSuite({ ...nobleSuite, verify: async (...given) => (await verify)(...given) })
}
