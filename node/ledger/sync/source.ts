import type { Progress } from '../../kernel/service.ts'

/** A node that provides final blocks. It is not trusted. */
export interface BlockSource {
  /** For people, and to tell sources apart. */
  readonly name: string
  /** Set if it is a linked member, with the identity that it has proved on that link. */
  readonly member?: { readonly peerId: string | undefined }
  /**
   * Returns final blocks from a height on, as an encoded SyncAnswer.
   * @param certified a size from which the membership has not changed up to these blocks: see `answerSync`
   */
  sync(from: number, certified?: number): Promise<Uint8Array>
}

/** A node from which an observer gets the ledger: a validator, or another observer. */
export interface Source extends BlockSource {
  /**
   * Returns how much is final there, once it is more than `size` leaves, or after `timeoutMs`. A source may refuse to be
   * waited for, because enough observers follow it already.
   */
  wait(size: number, timeoutMs: number): Promise<Progress>
  /** Hands on the leaf of an entry, or those of a group, for a client of the observer. */
  submit(leaves: readonly Uint8Array[]): Promise<void>
}
