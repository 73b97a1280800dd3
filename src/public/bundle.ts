/** `quantum-audit-trail/light/bundle`. */
import * as bundles from '../light/bundle.ts'
import { BYTES, checked, choice, having, NUMBER, STRING } from '../shape.ts'
import { BUNDLE, HASHES, maybe, POLICY, PROOF, UPDATE_LIST } from './shapes.ts'

export type { Bundle, BundleTexts, ChainedBundle, ReadBundle } from '../light/bundle.ts'
export { BUNDLE_BYTES_MAX, BUNDLE_FILES, BUNDLE_PARTS } from '../light/bundle.ts'

const PLACED = having({ index: NUMBER, leaf: BYTES, path: HASHES })
const GROUP = having({ index: NUMBER, leaf: BYTES, path: HASHES, eventPath: HASHES })

export const makeBundle: typeof bundles.makeBundle = (...given) =>
  bundles.makeBundle(
    ...checked('makeBundle', given, {
      entry: BYTES,
      proof: PROOF,
      policy: POLICY,
      updates: maybe(UPDATE_LIST),
      records: maybe(
        having({ genesis: PLACED, group: maybe(GROUP), seal: PLACED, submitter: maybe(PLACED) }),
      ),
    }),
  )

export const bundleFromTexts: typeof bundles.bundleFromTexts = (...given) =>
  bundles.bundleFromTexts(
    ...checked('bundleFromTexts', given, {
      texts: having({ entry: STRING, proof: STRING, records: maybe(STRING), policy: maybe(STRING) }),
    }),
  )

export const readBundle: typeof bundles.readBundle = (...given) =>
  bundles.readBundle(...checked('readBundle', given, { bundle: BUNDLE }))

export const checkBundleSizes: typeof bundles.checkBundleSizes = (...given) =>
  bundles.checkBundleSizes(
    ...checked('checkBundleSizes', given, {
      bundle: having({ entry: BYTES }),
    }),
  )

export const ofPart: typeof bundles.ofPart = (...given) =>
  bundles.ofPart(...checked('ofPart', given, { part: choice(...bundles.BUNDLE_PARTS) }))
