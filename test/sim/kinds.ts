/** Everything that can happen in a simulation: a run of some hundred seeds in which one never did has a gap. */

import { FAULT_KINDS } from './faults.ts'
import { GROUP_KINDS } from './groups.ts'
import { LONG_OUTAGES } from './late-blocks.ts'
import { BACKDATING, LIES } from './lies.ts'
import { STORE_KINDS } from './store/simulation.ts'
import { CLOCK_FAULTS } from './wrong-clocks.ts'

/** Changes of membership that took effect. */
const CHANGES = [
  'joins',
  'promotions',
  'removals',
  'key replacements',
  'moves',
  'guests',
  'quorums',
  'Ed25519 keys',
  'protocol versions',
]

const KINDS = [
  ...FAULT_KINDS,
  'oldCopies',
  ...STORE_KINDS,
  ...GROUP_KINDS,
  ...CLOCK_FAULTS,
  LONG_OUTAGES,
  ...[...LIES, ...BACKDATING].map((lie) => `lie: ${lie}`),
  ...CHANGES.map((name) => `change: ${name}`),
]

/** Only a liar that leads can tell this lie: about once in 100 seeds with a liar (`npm run sim -- --liars 1`). */
const RARE: readonly string[] = ['lie: strays']

/** The kinds that `faults`, counts by kind, does not have, although some hundred seeds should. */
export function missingKinds(faults: Readonly<Record<string, number>>): string[] {
  return KINDS.filter((kind) => (faults[kind] ?? 0) === 0 && !RARE.includes(kind))
}
