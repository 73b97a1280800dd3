/** `quantum-audit-trail/light/verify`. */
import * as verify from '../light/verify.ts'
import { BOOLEAN, checked, having, listOf, mismatchIn, NUMBER, OBJECT, optional, STRING } from '../shape.ts'
import { BUNDLE, KEY, maybe, SUITE } from './shapes.ts'

export type {
  Means,
  Phase,
  Proven,
  ProvenChange,
  ProvenSubmitter,
  ProvenTimeStamp,
  Recorded,
  Refusal,
  Verdict,
  VerifyOptions,
} from '../light/verify.ts'
export { PHASES } from '../light/verify.ts'

/** Verifies a bundle. It never throws: arguments of a wrong shape are a refusal with the code `bad-field`. */
export const verifyBundle: typeof verify.verifyBundle = async (...given) => {
  const options = having({ keys: maybe(listOf(KEY)), requireKnownKey: maybe(BOOLEAN), now: maybe(NUMBER) })
  const mismatch = mismatchIn(given, { suite: SUITE, bundle: BUNDLE, options: optional(options) })
  if (mismatch === undefined) return verify.verifyBundle(...given)
  return { ok: false, code: 'bad-field', reason: `verifyBundle: ${mismatch}`, failedAt: 'files' }
}

export const unfitFor: typeof verify.unfitFor = (...given) =>
  verify.unfitFor(...checked('unfitFor', given, { code: STRING }))

export const provenChange: typeof verify.provenChange = (...given) =>
  verify.provenChange(
    ...checked('provenChange', given, {
      change: having({ id: STRING, change: having({ sequence: NUMBER, what: OBJECT }) }),
    }),
  )
