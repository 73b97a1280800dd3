/** What fsck can find in a store. The kind of a finding says what it means and what repairs it. */

export type FindingKind = keyof typeof MEANINGS

export interface Finding {
  readonly kind: FindingKind
  /** The record, block or file. */
  readonly where: string
  readonly what: string
  /**
   * A record is missing or too old, not just unreadable. Then others may be missing without a trace, such as the newest
   * vote.
   */
  readonly lost: boolean
}

export const MEANINGS = {
  files: {
    means: 'The last writes may be lost: entries, votes, cosignatures.',
    mend: '--repair rebuilds the store from its intact records. The node then needs new keys.',
  },
  table: {
    means:
      'A node repairs one corrupt sector of a table from its parity. With more, it stops. The other findings, if any, show which records cannot be read.',
    mend: '--repair rebuilds the store from its intact records. Add --rpc URL if blocks are affected.',
  },
  index: {
    means: 'Searches and the detection of duplicates wait for this file. The ledger itself is intact.',
    mend: 'Start the node, which rebuilds the file from the blocks. --repair does that, too.',
  },
  parity: {
    means: 'The node could not repair this table from its parity. All records are intact.',
    mend: 'Start the node, whose next scrub computes it again. --repair does that, too.',
  },
  list: {
    means:
      'This list of the files is wrong, and the files themselves agree with their manifest. No record is lost.',
    mend: 'Nothing. This check has written the list again, as a node does when it stops.',
  },
  genesis: {
    means: 'Nothing in the ledger can be verified without its first block.',
    mend: 'Copy genesis.block from another node of this ledger, then run fsck again.',
  },
  block: {
    means: 'This node cannot serve or prove the entries of this block.',
    mend: '--repair --rpc URL fetches the block from another node and verifies it before it is written.',
  },
  derived: {
    means: 'Some entries may not be found or proved. The ledger itself is intact.',
    mend: '--repair rebuilds it from the blocks.',
  },
  certificate: {
    means: 'This node cannot prove finality up to that size.',
    mend: '--repair --rpc URL fetches the certificate from another node.',
  },
  promise: {
    means: 'The node may have forgotten what it voted for, acknowledged or cosigned.',
    mend: '--repair marks the store. The node then signs nothing more under its keys, and needs new ones.',
  },
  pending: {
    means:
      'An entry that was acknowledged as pending, or an event of this node, cannot be sent to the leader.',
    mend: '--repair drops it. Its sender must submit it again.',
  },
  fork: {
    means: 'A quorum has signed another tree than the one in this store. One of the two is forged.',
    mend: 'Stop, preserve the data directory, and compare with the other operators. --repair does not change it.',
  },
  feature: {
    means: 'The feature that owns this file cannot use it. The ledger itself is not affected.',
    mend: 'Move the JSON file, or the directory of the store (for vault/, all of it), out of the data directory. --repair does not. docs/operations/recovery.md says what each feature then loses.',
  },
  setup: {
    means: 'The node does not start, or cannot sign with this key.',
    mend: 'Restore the file from your copy. --repair does not change it.',
  },
  earlier: {
    means: 'An earlier release did not write these records. The store is intact.',
    mend: 'Run "qat node upgrade --dir DIR", or start the node.',
  },
  note: {
    means: 'This is normal after a crash or a power failure: the last write was not acknowledged.',
    mend: 'Nothing, unless there was no crash. Then writes were lost: --repair marks the store, and the node needs new keys.',
  },
} as const satisfies Record<string, { means: string; mend: string }>

/** Findings of each kind that are kept. Further ones are only counted. */
const KEPT_EACH = 100

/** Collects findings in bounded memory, however large the corruption is. */
export class Findings {
  readonly #kept: Finding[] = []
  readonly #counts = new Map<FindingKind, number>()
  #lost = false

  add(kind: FindingKind, where: string, what: string, lost = false): void {
    const count = (this.#counts.get(kind) ?? 0) + 1
    this.#counts.set(kind, count)
    if (lost) this.#lost = true
    if (count <= KEPT_EACH) this.#kept.push({ kind, where, what, lost })
  }

  get kept(): readonly Finding[] {
    return this.#kept
  }

  count(kind: FindingKind): number {
    return this.#counts.get(kind) ?? 0
  }

  /** Number of findings by kind. */
  get counts(): Readonly<Partial<Record<FindingKind, number>>> {
    return Object.fromEntries(this.#counts)
  }

  /** Whether there are findings other than notes and what an earlier release left out. */
  get damage(): boolean {
    return [...this.#counts.keys()].some((kind) => kind !== 'note' && kind !== 'earlier')
  }

  /** Whether the node may have forgotten signatures that it made. */
  get forgetful(): boolean {
    return this.#lost || this.count('promise') + this.count('files') + this.count('note') > 0
  }
}
