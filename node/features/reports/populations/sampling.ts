/** The auditor's choice of a sample. */
import { visible } from '../../../../src/visible.ts'

export interface Sampling {
  readonly seed: string
  /** Of the sample of each population. */
  readonly size: number
}

export const SAMPLE_SIZE = 25
export const SAMPLE_SIZE_MAX = 1_000
const SEED_LENGTH_MAX = 200

/** The auditor must be able to type the seed again from the printed report. */
export function whyBadSeed(seed: string): string | undefined {
  if (seed.length <= SEED_LENGTH_MAX && /^\S+(?: \S+)*$/.test(seed) && visible(seed) === seed)
    return undefined
  return `A seed has 1 to ${SEED_LENGTH_MAX} visible characters, with single spaces only between words.`
}
