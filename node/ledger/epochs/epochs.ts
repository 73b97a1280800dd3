/** The ledger's side of epochs: see kernel/epochs.ts. Ordering only hands over its blocks, and waits for none of this. */
import type { EpochPort } from '../../kernel/epochs.ts'
import type { AppliedBlock } from '../../store/ledger-store.ts'
import { FinalBlocks, type FinalBlocksPorts } from './final-blocks.ts'
import { FinalLeaves, type FinalLeavesPorts } from './final-leaves.ts'
import { LeafSignatures, type LeafSignaturesPorts } from './leaf-signatures.ts'

export class Epochs implements EpochPort {
  readonly leaves: FinalLeaves
  readonly blocks: FinalBlocks
  readonly signatures: LeafSignatures
  readonly #listeners: (() => void)[] = []

  constructor(ports: FinalLeavesPorts & FinalBlocksPorts & LeafSignaturesPorts) {
    this.leaves = new FinalLeaves(ports)
    this.blocks = new FinalBlocks(ports)
    this.signatures = new LeafSignatures(ports)
  }

  onFinal(listener: () => void): void {
    this.#listeners.push(listener)
  }

  applied(applied: AppliedBlock): void {
    this.leaves.applied(applied.block.seal.firstIndex, applied.entries)
    if (this.leaves.isActive && this.#listeners.length > 0) this.blocks.applied(applied)
  }

  /** Call this when a certificate has arrived, and when blocks are applied that one may cover already. */
  moved(): void {
    for (const listener of this.#listeners) listener()
  }
}
