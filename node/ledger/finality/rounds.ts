/**
 * Checkpoints that have no certificate yet, each with its verified signature lines. Pure data.
 *
 * Each key counts only in the largest checkpoint that it has signed. So there are never more rounds than keys, and a
 * member that signs absurd sizes displaces only its own lines.
 */
import { equalBytes } from '../../../src/bytes.ts'
import type { Checkpoint } from '../../../src/notes/checkpoint.ts'
import type { NoteSignature } from '../../../src/notes/note.ts'

export interface Round {
  readonly checkpoint: Checkpoint
  /** At most one line of each key. */
  readonly lines: readonly NoteSignature[]
}

interface Signed {
  readonly checkpoint: Checkpoint
  readonly line: NoteSignature
}

export class Rounds {
  /** The newest line of each key. */
  readonly #signed = new Map<string, Signed>()

  /** Adds a verified line, unless its key has signed a larger checkpoint. */
  add(checkpoint: Checkpoint, line: NoteSignature): void {
    const key = keyOfLine(line)
    const newest = this.#signed.get(key)
    if (newest && newest.checkpoint.size > checkpoint.size) return
    this.#signed.set(key, { checkpoint, line })
  }

  /** Undefined if no line counts for this checkpoint. */
  get(checkpoint: Checkpoint): Round | undefined {
    const lines: NoteSignature[] = []
    for (const signed of this.#signed.values())
      if (isSame(signed.checkpoint, checkpoint)) lines.push(signed.line)
    return lines.length === 0 ? undefined : { checkpoint, lines }
  }

  all(): Round[] {
    const rounds: Round[] = []
    for (const { checkpoint } of this.#signed.values()) {
      if (!rounds.some((round) => isSame(round.checkpoint, checkpoint))) rounds.push(this.get(checkpoint)!)
    }
    return rounds
  }

  /** Removes a line, unless its key has signed another one since. */
  remove(line: NoteSignature): void {
    const key = keyOfLine(line)
    if (this.#signed.get(key)?.line === line) this.#signed.delete(key)
  }

  /** Removes the checkpoints of `size` leaves and fewer. */
  removeUpTo(size: number): void {
    for (const [key, { checkpoint }] of this.#signed) if (checkpoint.size <= size) this.#signed.delete(key)
  }
}

function isSame(a: Checkpoint, b: Checkpoint): boolean {
  return a === b || (a.size === b.size && a.origin === b.origin && equalBytes(a.root, b.root))
}

/** Identifies the key that a line claims to be by: its name and key id. */
export function keyOfLine({ name, keyId }: Pick<NoteSignature, 'name' | 'keyId'>): string {
  return `${name} ${keyId}`
}
