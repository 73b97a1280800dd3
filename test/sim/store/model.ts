/** What a store must contain, from what it has acknowledged. A write that has not been acknowledged may count or not. */
import { equalBytes, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { encodeLeaves, type Hole } from '../../../src/ledger/hole.ts'
import { EPOCH } from '../life.ts'
import type { Script } from './script.ts'

export interface Prune {
  readonly height: number
  readonly subject: string
}

export class Model {
  readonly script: Script
  readonly why: Pick<Hole, 'prunedAt' | 'decision'>
  applied = 0
  /** The term and the hashes of the log after the last acknowledged write, and after the one in flight. */
  logs: string[]
  /** It was begun, and is repeated until it is acknowledged. */
  pruning: Prune | undefined
  /** By height: the subjects whose entries are pruned. */
  readonly #pruned = new Map<number, readonly string[]>()

  constructor(script: Script) {
    this.script = script
    this.why = { prunedAt: EPOCH, decision: script.decision }
    this.logs = [logText(0, [script.genesis.block.id])]
  }

  prunedIn(height: number): readonly string[] {
    return this.#pruned.get(height) ?? []
  }

  pruned(): void {
    const { height, subject } = this.pruning!
    this.#pruned.set(height, [...this.prunedIn(height), subject])
    this.pruning = undefined
  }

  /** Whether the content of an entry is gone, or may be. */
  mayBeGone(height: number, { claims }: Entry): boolean {
    const { subject } = claims[0]!
    return (
      this.prunedIn(height).includes(subject) ||
      (this.pruning?.height === height && this.pruning.subject === subject)
    )
  }

  /** The block as it is now, and as it is after the pruning in flight. */
  versions(height: number): Uint8Array[] {
    const subjects = this.prunedIn(height)
    const after = this.pruning?.height === height ? [[...subjects, this.pruning.subject]] : []
    return [subjects, ...after].map((each) => this.#without(height, each))
  }

  isVersion(height: number, bytes: Uint8Array | undefined, earlier: readonly Uint8Array[] = []): boolean {
    return !!bytes && [...earlier, ...this.versions(height)].some((each) => equalBytes(each, bytes))
  }

  #without(height: number, subjects: readonly string[]): Uint8Array {
    const { block, entries } = this.script.steps[height]!
    const holes = new Map<number, Hole>()
    for (const [place, { claims, hash, names }] of entries.entries()) {
      if (subjects.includes(claims[0]!.subject))
        holes.set(place, { ...this.why, hash, names: names.map((name) => sha256(utf8(name))) })
    }
    if (holes.size === 0) return block.bytes
    const leaves = block.leaves.map((leaf, place) => (holes.has(place) ? new Uint8Array(0) : leaf))
    return encodeLeaves({ leaves, holes })
  }
}

export function logText(term: number, hashes: readonly string[]): string {
  return `term ${term}: ${hashes.map((hash) => hash.slice(0, 6)).join(' ')}`
}
