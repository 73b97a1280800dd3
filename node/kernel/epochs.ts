/** The port through which a feature reads final blocks for epochs, and records epoch leaves (src/FORMATS.md, "Epochs"). */
import type { EpochBlock, EpochStart } from '../../src/ledger/epoch.ts'
import type { EpochRecord } from '../../src/ledger/epoch-record.ts'

/** A final epoch leaf. */
export interface RecordedEpoch {
  readonly record: EpochRecord
  readonly index: number
  readonly id: string
}

export interface EpochLeaves {
  /** Whether the protocol version in force has epochs. */
  readonly isActive: boolean
  /** Undefined until the first block of epoch 0 is final. */
  start(): Promise<EpochStart | undefined>
  /** From this time on, epochs have the names of subjects. Undefined before protocol version 3. */
  namesFrom(): Promise<number | undefined>
  recorded(number: number): Promise<RecordedEpoch | undefined>
  newest(): Promise<RecordedEpoch | undefined>
  /** The first epoch that has `test`, which must hold for all later ones too. */
  find(test: (record: EpochRecord) => boolean): Promise<RecordedEpoch | undefined>
}

export interface EpochBlocks {
  /** The final block whose first leaf is `index`: undefined if there is none yet, and 'pruned' if it has a tombstone. */
  at(index: number): Promise<EpochBlock | 'pruned' | undefined>
  /** The time of the block that holds a leaf. */
  timeOf(index: number): Promise<number>
  /** The first leaf of the block at a height, if the block has a tombstone. */
  prunedAt(height: number): Promise<number | undefined>
}

export interface EpochSignatures {
  /** The names of the validators in force, and how many of them must sign an epoch leaf. */
  signers(): { readonly names: readonly string[]; readonly quorum: number }
  /** Whether this node is a validator that may use its keys. */
  readonly maySign: boolean
  /** Signs the payload of an epoch leaf with the node key. Throws ServiceError unavailable unless `maySign`. */
  sign(record: EpochRecord): Promise<Uint8Array>
  verify(record: EpochRecord, validator: string, signature: Uint8Array): Promise<boolean>
  /** Submits the leaf with the signatures of these validators, and waits until it is final or the timeout expires. */
  submit(record: EpochRecord, signatures: ReadonlyMap<string, Uint8Array>, timeoutMs: number): Promise<void>
}

export interface EpochPort {
  readonly leaves: EpochLeaves
  readonly blocks: EpochBlocks
  readonly signatures: EpochSignatures
  /** Calls `listener` whenever more leaves are final. It must not throw. */
  onFinal(listener: () => void): void
}
