/** The client's means in Node: OpenSSL, zlib and Node's own HTTP client. */
import type { Platform } from './session.ts'

export const NODE_PLATFORM: Platform = {
  async suite() {
    const [{ verifierSuite }, { useNativeCode }] = await Promise.all([
      import('../crypto/verifier-suite.ts'),
      import('../crypto/native.ts'),
    ])
    useNativeCode()
    return verifierSuite()
  },
  inflate: async () => (await import('./proof-input.ts')).inflate,
  async tokenCheck() {
    const { readRoots, verifyToken } = await import('../crypto/time-stamp-token.ts')
    return (pem) => {
      const roots = pem === undefined ? [] : readRoots(pem)
      return (stamp, imprint) => {
        const result = verifyToken(stamp, imprint, roots, Date.now())
        if ('reason' in result) return result
        const { beforeMs, authority, trustedBy } = result
        return { beforeMs, authority, trustedBy }
      }
    }
  },
}
