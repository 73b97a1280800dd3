/**
 * The rules by which nodes judge blocks have a version, which is part of the membership. A release that changes what is
 * valid keeps the old rules, adds the new ones under the next number, and raises RULES. The new ones count from the block
 * after a change of membership that names their number. So all nodes change at the same block, and until then each may
 * still go back to the release before.
 *
 * | version | what it adds |
 * |---|---|
 * | 1 | the rules of FORMATS.md |
 * | 2 | epoch leaves |
 * | 3 | signed groups, the names of subjects in epochs, and the strict rules for events and cosigners |
 */
import { RefusedError } from '../errors.ts'

/** The newest version of the rules that this release knows. */
export const RULES = 3

/** The first version with epoch leaves. */
export const EPOCH_RULES = 2

/** The first version with signed groups. */
export const GROUP_RULES = 3

/** Throws RefusedError `unknown-rules` if `rules` are newer than those that this release knows. */
export function checkRules(rules: number, known: number): void {
  if (rules > known) throw unknownRules(rules, known)
}

export function unknownRules(rules: number, known: number): RefusedError {
  return new RefusedError(
    'unknown-rules',
    `Protocol version ${rules} needs a newer release: this one supports versions up to ${known}. ` +
      'Install the newer release on this node.',
    { rules, known },
  )
}
