/** What a simulation with signed groups adds to the others. */
import type { Random } from '../consensus/sim/random.ts'
import { FALSE_GROUPS } from '../support/false-groups.ts'
import type { SimOptions } from './plan.ts'

/** Whether the ledger has protocol version 3: from genesis on, or once the admins have raised it from version 2. */
export type Groups = 'never' | 'always' | 'later'

export const EARLY_GROUP = 'a group before version 3'

const OUTCOMES = [
  'signed by a client',
  'signed by a gateway',
  'repeated',
  'overlapping',
  'refused before version 3',
  'pending at a restart',
] as const

export const GROUP_KINDS: readonly string[] = [
  ...OUTCOMES.map((outcome) => `group: ${outcome}`),
  ...[...Object.keys(FALSE_GROUPS), EARLY_GROUP].map((flaw) => `lie: ${flaw}`),
]

export type CountGroup = (outcome: (typeof OUTCOMES)[number]) => void

const GROUPS_EVERY = 5

/** The options of a seed's second cluster, which has groups, if it runs one. Its first cluster stays under version 1. */
export function secondCluster(seed: number, options: SimOptions): SimOptions | undefined {
  if (seed % GROUPS_EVERY !== 0 || options.only !== undefined || options.groups !== undefined)
    return undefined
  const turn = seed / GROUPS_EVERY
  return {
    groups: turn % 2 === 0 ? 'later' : 'always',
    ...(turn % 3 === 0 && { liars: 1 }),
    ...(turn % 5 === 0 && { epochs: 1 }),
    lateBlocks: 0,
    ...options,
  }
}

/** Salts that follow from the seed. */
export function seededBytes(random: Random): (length: number) => Uint8Array {
  return (length) => Uint8Array.from({ length }, () => random.int(0, 255))
}
