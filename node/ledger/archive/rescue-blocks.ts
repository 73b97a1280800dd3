/**
 * Archives at once what the only validator of a ledger needs to be recovered from its archive: the retention decision, without
 * which tombstones do not count, and the newest membership change, which may name its present keys.
 */
import { RETENTION_TYPES } from '../../../src/ledger/retention-decision.ts'
import { checkpointOf } from '../../../src/notes/checkpoint.ts'
import type { Archive } from '../../store/blocks/archive/api.ts'
import { appliedRetention, type LedgerStore } from '../../store/ledger-store.ts'
import type { Archiver } from '../../store/transfer/api.ts'

export class RescueBlocks {
  readonly #store: LedgerStore
  readonly #archive: Archive
  readonly #archiver: Archiver
  /** Below this tree size, the archive has each retention decision with a certificate. */
  #size = 0

  constructor(store: LedgerStore, archive: Archive, archiver: Archiver) {
    this.#store = store
    this.#archive = archive
    this.#archiver = archiver
  }

  /** Archives a segment, which may be short, if one of those blocks is missing. Returns whether it has. */
  async step(): Promise<boolean> {
    const { certificates, chain, members } = this.#store
    if (members.newest.validators.length > 1) return false
    const note = await certificates.newest()
    if (note === undefined) return false
    const { size } = checkpointOf(note)
    const isPruned = chain.prunedTo > 0
    let needed = ((isPruned ? await this.#newestDecision(size) : undefined) ?? -1) + 1
    for (let change = members.boundaryAbove(needed); change !== undefined && change <= size; ) {
      needed = change
      change = members.boundaryAbove(change)
    }
    if (needed > 0) {
      const kept = await certificates.firstFrom(needed)
      if (!kept) await certificates.keep(note, size)
      const { height } = (await chain.factsAtSize(kept?.size ?? size))!
      if (height >= this.#archive.state.next) return this.#archiver.packNext(height + 1, true)
    }
    if (isPruned) this.#size = size
    return false
  }

  async #newestDecision(to: number): Promise<number | undefined> {
    const { chain, leaves } = this.#store
    if (to <= this.#size) return undefined
    const range = { from: this.#size, to, reverse: true }
    for await (const step of leaves.search({ type: `${RETENTION_TYPES}v1` }, range))
      for (const index of step.leaves) if (await appliedRetention(chain, index)) return index
    return undefined
  }
}
