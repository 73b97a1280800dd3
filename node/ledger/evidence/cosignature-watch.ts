/**
 * Detects validators that cosign two different trees. For each key it keeps the largest checkpoint that agrees with
 * this node's tree, and a few that contradict it or are still ahead of it. When a key has cosigned a contradicting
 * checkpoint and an agreeing one of the same size or larger, this node's tree proves that they exclude each other.
 */
import { equalBytes, toHex } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import type { PublicKey } from '../../../src/crypto/suite.ts'
import { type Cosigned, type TwoCosignatures, twoCosignatures } from '../../../src/ledger/evidence.ts'
import type { Checkpoint } from '../../../src/notes/checkpoint.ts'
import type { TreeStore } from '../../store/ledger-store.ts'

/** Limit for each key and kind, about 3 kB each. The smallest sizes are kept, because they can be decided first. */
const OPEN_MAX = 8
/** All cosignatures of one round need the same root. */
const ROOTS_MAX = 16

/** A checkpoint that contradicts this node's tree. `root` is the root of this node at that size. */
interface Against extends Cosigned {
  readonly root: Uint8Array
}

interface Kept {
  readonly key: PublicKey
  fitting?: Cosigned
  /** Larger than this node's tree. */
  ahead: Cosigned[]
  /** They wait for an agreeing checkpoint of their size or larger. */
  against: Against[]
}

type Tree = Pick<TreeStore, 'size' | 'root' | 'consistencyPath'>

export class CosignatureWatch {
  readonly #tree: Tree
  /** By SHA-256 of the public key, one for each validator. */
  readonly #kept = new Map<string, Kept>()
  readonly #roots = new Map<number, Uint8Array>()

  constructor(tree: Tree) {
    this.#tree = tree
  }

  /** Whether this node's tree has another root at that size. */
  async contradicts({ size, root }: Checkpoint): Promise<boolean> {
    return size > 0 && size <= this.#tree.size && !equalBytes(await this.#rootAt(size), root)
  }

  /** Takes a verified cosignature of `key`. Returns evidence if it contradicts earlier ones. */
  async see(key: PublicKey, said: Cosigned): Promise<TwoCosignatures[]> {
    const name = nameOf(key)
    const kept = this.#kept.get(name) ?? { key, ahead: [], against: [] }
    this.#kept.set(name, kept)
    // Two roots of one size contradict each other without regard to this node's tree.
    const { size, root } = said.checkpoint
    const rival = [kept.fitting, ...kept.ahead, ...kept.against].find(
      (other) => other?.checkpoint.size === size && !equalBytes(other.checkpoint.root, root),
    )
    await this.#judge(kept, said)
    return [...(rival ? [twoCosignatures(key, rival, said)] : []), ...(await this.#prove(kept))]
  }

  /** The largest checkpoint of this node's tree that the key was seen to cosign. */
  newestBy(key: PublicKey): Cosigned | undefined {
    return this.#kept.get(nameOf(key))?.fitting
  }

  /** Call this when this node's tree has grown: checks the checkpoints that were ahead of it. */
  async grew(): Promise<TwoCosignatures[]> {
    const found: TwoCosignatures[] = []
    for (const kept of this.#kept.values()) {
      const reached = kept.ahead.filter(({ checkpoint }) => checkpoint.size <= this.#tree.size)
      if (reached.length === 0) continue
      kept.ahead = kept.ahead.filter((said) => !reached.includes(said))
      for (const said of reached) await this.#judge(kept, said)
      found.push(...(await this.#prove(kept)))
    }
    return found
  }

  async #judge(kept: Kept, said: Cosigned): Promise<void> {
    const { size, root } = said.checkpoint
    if (size === 0) return
    if (size > this.#tree.size) {
      kept.ahead = smallest([...kept.ahead, said])
      return
    }
    const ours = await this.#rootAt(size)
    if (!equalBytes(ours, root)) kept.against = smallest([...kept.against, { ...said, root: ours }])
    else if (size >= (kept.fitting?.checkpoint.size ?? 0)) kept.fitting = said
  }

  /** Evidence for each contradicting checkpoint that has an agreeing one of its size or larger. */
  async #prove(kept: Kept): Promise<TwoCosignatures[]> {
    const { key, fitting, against } = kept
    if (!fitting) return []
    const { size: reach } = fitting.checkpoint
    const found: TwoCosignatures[] = []
    for (const said of against.filter(({ checkpoint }) => checkpoint.size <= reach)) {
      const { size } = said.checkpoint
      const path = size < reach ? await this.#tree.consistencyPath(size, reach) : undefined
      found.push(twoCosignatures(key, said, fitting, path && { root: said.root, path }))
    }
    kept.against = against.filter(({ checkpoint }) => checkpoint.size > reach)
    return found
  }

  async #rootAt(size: number): Promise<Uint8Array> {
    const known = this.#roots.get(size)
    if (known) return known
    const root = await this.#tree.root(size)
    if (this.#roots.size >= ROOTS_MAX) this.#roots.clear()
    this.#roots.set(size, root)
    return root
  }
}

/** The smallest ones, each size once: two roots of one size are evidence already. */
function smallest<S extends Cosigned>(all: readonly S[]): S[] {
  const bySize = new Map(all.toReversed().map((said) => [said.checkpoint.size, said]))
  return [...bySize.values()].sort((a, b) => a.checkpoint.size - b.checkpoint.size).slice(0, OPEN_MAX)
}

/** By the bytes of a key, which are the same object for all its cosignatures. */
const names = new WeakMap<Uint8Array, string>()

function nameOf({ bytes }: PublicKey): string {
  if (!names.has(bytes)) names.set(bytes, toHex(sha256(bytes)))
  return names.get(bytes)!
}
