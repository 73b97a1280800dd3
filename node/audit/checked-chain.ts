/**
 * The part of a ledger that an audit has verified so far: counts, the tree, the members, and the certificates. It can
 * be saved and loaded, so that an audit continues after a crash, or with what is new since the last one.
 */
import { equalBytes, fromBase64, fromHex, toBase64, toHex } from '../../src/bytes.ts'
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { errorMessage, isSendersFault, ProofError } from '../../src/errors.ts'
import { decodeChange } from '../../src/ledger/change.ts'
import { startsAfter } from '../../src/ledger/epoch-start.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { EPOCH_RULES } from '../../src/ledger/rules.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import { verifyCertificate } from '../../src/notes/certificate.ts'
import { certifiedTime } from '../../src/notes/certified-time.ts'
import { checkpointOf, parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { parseNote } from '../../src/notes/note.ts'
import { ChainWalk, type Inspected, inspectedGenesis, leafHashesIn, type Place } from '../store/verify/api.ts'
import { CheckedEpochs, type SavedEpochs } from './checked-epochs.ts'
import { type LateBlock, LateBlocks } from './late-blocks.ts'
import { LeafSet } from './leaf-set.ts'
import { PrunedEntries, type SavedPruning } from './pruned-entries.ts'

/** What is wrong with the ledger, or with what the source shows of it. */
export interface Finding {
  /** The height of the block, if it is about one. */
  readonly block?: number
  readonly what: string
}

export function findingOf(what: string, block?: number): Finding {
  return { ...(block !== undefined && { block }), what }
}

export interface Counts {
  readonly blocks: number
  readonly leaves: number
  readonly signatures: number
  readonly certificates: number
  /** Entries whose content was pruned: their signatures could not be verified. Absent if there are none. */
  readonly pruned?: number
}

/** A change of the members, with the tree size at the end of its block. */
interface SavedChange {
  readonly size: number
  /** base64 */
  readonly payload: string
}

/** As JSON. The leaves of the chain are in a file of their own (saved-audit.ts). */
export interface SavedChain {
  readonly genesis: string
  readonly place: Place
  /** The frontier of the tree, in hex. */
  readonly frontier: readonly string[]
  readonly changes: readonly SavedChange[]
  readonly notes: readonly { readonly size: number; readonly note: string }[]
  readonly counts: Counts
  /** Absent from audits of earlier releases. */
  readonly pruning?: SavedPruning
  readonly epochs?: SavedEpochs
  readonly late?: readonly LateBlock[]
}

/** Findings beyond this number say nothing new. */
const FINDINGS_MAX = 100
/** Certificates to keep for trees that the chain has not reached yet. */
const NOTES_AHEAD_MAX = 512
const STORED_AHEAD_MAX = 2_048

export class CheckedChain {
  readonly walk: ChainWalk
  readonly leaves: LeafSet
  readonly pruned: PrunedEntries
  readonly epochs: CheckedEpochs
  readonly late: LateBlocks
  readonly findings: Finding[] = []
  readonly changes: SavedChange[] = []
  readonly #suite: SignatureSuite
  #frontier: Frontier
  #counts: Counts
  /** Certificates by tree size: not reached yet, at the end of a change's block, or the newest. */
  readonly #notes: Map<number, string>
  /** By tree size: further certificates that are not reached yet. They only date their blocks. */
  readonly #stored = new Map<number, string>()

  private constructor(
    suite: SignatureSuite,
    walk: ChainWalk,
    leaves: LeafSet,
    saved: SavedChain | undefined,
  ) {
    this.#suite = suite
    this.walk = walk
    this.leaves = leaves
    this.pruned = new PrunedEntries(saved?.pruning)
    this.epochs = saved ? CheckedEpochs.load(saved.epochs, saved.place) : CheckedEpochs.begin()
    this.late = new LateBlocks(walk.genesis.parameters.limits.clockSkewMs, saved?.late)
    this.#counts = saved?.counts ?? { blocks: 0, leaves: 0, signatures: 0, certificates: 0 }
    this.#notes = new Map(saved?.notes.map(({ size, note }) => [size, note]))
    this.#frontier = new Frontier(
      saved?.place.size,
      saved?.frontier.map((hash) => fromHex(hash)),
    )
  }

  /** Begins after genesis. Throws RefusedError if no admin signed it. */
  static async begin(suite: SignatureSuite, genesis: Genesis): Promise<CheckedChain> {
    const chain = new CheckedChain(suite, await ChainWalk.begin(suite, genesis), new LeafSet(), undefined)
    await chain.#append(inspectedGenesis(genesis))
    return chain
  }

  /** @param leaves those of the saved chain */
  static async load(
    suite: SignatureSuite,
    genesis: Genesis,
    saved: SavedChain,
    leaves: LeafSet,
  ): Promise<CheckedChain> {
    const chain = new CheckedChain(suite, await ChainWalk.begin(suite, genesis), leaves, saved)
    for (const { size, payload } of saved.changes) {
      chain.walk.resumeAfter({ ...saved.place, size }, decodeChange(fromBase64(payload)))
      chain.changes.push({ size, payload })
    }
    chain.walk.resumeAfter(saved.place)
    return chain
  }

  /** To try what may follow. The copy has no findings, and shares the leaves: this chain must not grow any more. */
  copy(): Promise<CheckedChain> {
    return CheckedChain.load(this.#suite, this.walk.genesis, this.save(), this.leaves)
  }

  save(): SavedChain {
    const { height, term, hash, size, time } = this.walk.state
    return {
      genesis: this.walk.genesis.block.id,
      place: { height, term, hash, size, time },
      frontier: this.#frontier.nodes.map(toHex),
      changes: this.changes,
      notes: [...this.#notes].map(([at, note]) => ({ size: at, note })),
      counts: this.#counts,
      pruning: this.pruned.save(),
      epochs: this.epochs.save(),
      late: this.late.found,
    }
  }

  get counts(): Counts {
    return this.#counts
  }

  get root(): Uint8Array {
    return this.#frontier.root()
  }

  /** The certificate of the tree of `size`, if there is one that was verified or is not reached yet. */
  noteAt(size: number): string | undefined {
    return this.#notes.get(size)
  }

  report(what: string, block?: number): void {
    if (this.findings.length < FINDINGS_MAX) this.findings.push(findingOf(what, block))
  }

  /** Takes a certificate. It is verified when the chain has reached its size. */
  addNote(note: string): void {
    try {
      const { size } = parseCheckpoint(parseNote(note).text)
      const reached = this.walk.state.size
      // A certificate of an earlier tree was verified, or would have been in time.
      if (size <= reached) return
      this.#notes.delete(size)
      this.#notes.set(size, note)
      // A lying source may send a new one with each block. The oldest is at the beginning.
      const ahead = [...this.#notes.keys()].filter((at) => at > reached)
      if (ahead.length > NOTES_AHEAD_MAX) this.#notes.delete(ahead[0]!)
    } catch (error) {
      if (!isSendersFault(error)) throw error
      this.report(`A certificate cannot be read. ${errorMessage(error)}`)
    }
  }

  /** Takes a certificate that dates the last block of its tree. Throws FormatError. */
  addStoredNote(note: string): void {
    const { size } = checkpointOf(note)
    if (size > this.walk.state.size) this.#stored.set(size, note)
    if (this.#stored.size > STORED_AHEAD_MAX) this.#stored.delete(Math.max(...this.#stored.keys()))
  }

  /** Verifies a certificate of the tree that the chain has reached. Throws ProofError or FormatError. */
  async verify(note: string): Promise<void> {
    const { genesis, members, state } = this.walk
    const policy = policyOf(genesis.parameters.ledger, members.at(state.size))
    const { checkpoint } = await verifyCertificate(this.#suite, policy, note)
    if (checkpoint.size !== state.size || !equalBytes(checkpoint.root, this.root)) {
      throw new ProofError('bad-inclusion', 'It is about another tree.', { size: checkpoint.size })
    }
  }

  /** Takes the next block after its inspection. Returns the hashes of its leaves. */
  async take(found: Inspected): Promise<Uint8Array[]> {
    const change = found.change && decodeChange(found.change)
    this.walk.resumeAfter(found.place, change)
    if (found.change) this.changes.push({ size: found.place.size, payload: toBase64(found.change) })
    if (found.unsigned !== undefined) this.report(found.unsigned, found.place.height)
    const hashes = await this.#append(found)
    if (change?.rules === EPOCH_RULES)
      this.epochs.activate(startsAfter(found.place.time, [this.pruned.save().days]))
    return hashes
  }

  async #append(found: Inspected): Promise<Uint8Array[]> {
    const { height, size } = found.place
    const hashes = leafHashesIn(found)
    for (const [i, hash] of hashes.entries()) {
      this.#frontier.append(hash)
      if (!this.leaves.add(hash)) this.report(`Leaf ${found.firstIndex + i} is in the ledger twice.`, height)
    }
    this.pruned.take(found)
    for (const problem of this.epochs.take(found)) this.report(problem, height)
    const pruned = (this.#counts.pruned ?? 0) + found.pruned
    this.#counts = {
      blocks: this.#counts.blocks + 1,
      leaves: size,
      signatures: this.#counts.signatures + found.signatures,
      certificates: this.#counts.certificates,
      ...(pruned > 0 && { pruned }),
    }
    await this.#judge(height, found.firstIndex, size)
    await this.#date(found)
    return hashes
  }

  async #date({ place, proposer }: Inspected): Promise<void> {
    const { height, size } = place
    const [verified, stored] = [this.#notes.get(size), this.#stored.get(size)]
    this.#stored.delete(size)
    const note = verified ?? stored
    if (note === undefined || (verified === undefined && !(await this.#holds(note, height)))) return
    const { genesis, members } = this.walk
    this.late.take(
      place,
      proposer,
      certifiedTime(policyOf(genesis.parameters.ledger, members.at(size)), note),
    )
  }

  /** Verifies a certificate of the tree that the chain has reached, and reports an invalid one. */
  async #holds(note: string, height: number): Promise<boolean> {
    try {
      await this.verify(note)
      return true
    } catch (error) {
      if (!isSendersFault(error)) throw error
      const { size } = this.walk.state
      this.report(`The certificate of ${size} leaves is invalid. ${errorMessage(error)}`, height)
      return false
    }
  }

  /** Verifies the certificate of the tree at the end of a block, and drops older ones that nothing needs. */
  async #judge(height: number, before: number, size: number): Promise<void> {
    for (const at of this.#notes.keys()) {
      if (at > before && at < size)
        this.report(`A certificate covers ${at} leaves, where no block ends.`, height)
    }
    const note = this.#notes.get(size)
    if (note === undefined) return
    if (await this.#holds(note, height))
      this.#counts = { ...this.#counts, certificates: this.#counts.certificates + 1 }
    else this.#notes.delete(size)
    for (const at of this.#notes.keys()) {
      if (at < size && !this.changes.some((change) => change.size === at)) this.#notes.delete(at)
    }
  }
}
