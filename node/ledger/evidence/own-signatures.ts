/**
 * Finds out whether a node's store has forgotten signatures of the node. A store cannot tell that it is an old copy of
 * itself. So before a validator signs anything after a start, it asks the others which of its signatures they hold. It
 * waits for as many answers as make a quorum with itself: without a quorum it could get nothing decided anyway. A
 * single signature that its store does not explain shows that the store has forgotten.
 */
import type { Raft } from '../../../consensus/raft.ts'
import type { BlockRef, HardState } from '../../../consensus/types.ts'
import { fromUtf8, utf8 } from '../../../src/bytes.ts'
import { Reader } from '../../../src/codec/reader.ts'
import { Writer } from '../../../src/codec/writer.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { PublicKey, SignatureSuite } from '../../../src/crypto/suite.ts'
import { FormatError } from '../../../src/errors.ts'
import { acknowledgementEnvelope, decodeAcknowledgement } from '../../../src/ledger/acknowledgement.ts'
import { decodeEnvelope, type Envelope, encodeEnvelope } from '../../../src/ledger/dsse.ts'
import { signatureCheck } from '../../../src/ledger/entry.ts'
import type { NodeMember } from '../../../src/ledger/member.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { decodeVote, voteEnvelope } from '../../../src/ledger/vote.ts'
import { ENTRY_BYTES_MAX, NOTE_BYTES_MAX } from '../../../src/limits.ts'
import type { AppliedChain } from '../../store/ledger-store.ts'
import { encodeRequest } from '../wire/requests.ts'

const REQUEST_TIMEOUT_MS = 2_000
const STATEMENTS_MAX = 8
const NOTES_MAX = 4

/** Signatures that one node holds of another: votes and acknowledgements, and notes with its cosignatures. */
export interface Held {
  readonly statements: readonly Envelope[]
  readonly notes: readonly string[]
  /** The answering node's lock is inherited from plain Raft. */
  readonly inherits?: true
}

/**
 * Statements (a count as u16, then canonical envelopes as blobs), then notes (a count as u16, then texts as blobs). A
 * flag follows only for `inherits`, so that releases without inherited locks can read every other answer.
 */
export function encodeHeld({ statements, notes, inherits }: Held): Uint8Array {
  const out = new Writer().u16(statements.length)
  for (const statement of statements) out.blob(encodeEnvelope(statement))
  out.u16(notes.length)
  for (const note of notes) out.blob(utf8(note))
  if (inherits) out.u8(1)
  return out.finish()
}

export function decodeHeld(bytes: Uint8Array): Held {
  const from = new Reader(bytes)
  const statements = Array.from({ length: from.count(STATEMENTS_MAX) }, () =>
    decodeEnvelope(from.blob(ENTRY_BYTES_MAX)),
  )
  const notes = Array.from({ length: from.count(NOTES_MAX) }, () => fromUtf8(from.blob(NOTE_BYTES_MAX)))
  const inherits = !from.isAtEnd && from.flag()
  from.end()
  return { statements, notes, ...(inherits && { inherits }) }
}

/**
 * The signatures of a member that this node holds.
 * @param seen those that it has seen since it started
 * @param raft has votes in the certificate of its term, and acknowledgements in that of its lock
 * @param certificate the newest certificate of the ledger
 */
export function heldOf(
  { name, nodeKey }: Pick<NodeMember, 'name' | 'nodeKey'>,
  ledger: string,
  seen: Held,
  { certified, lead }: Pick<Raft, 'certified' | 'lead'>,
  certificate: string | undefined,
): Held {
  // One of each kind: a liar may repeat a name in a certificate, and the answer is bounded.
  const { height, term, hash } = certified.block
  const given = certified.proof.kind === 'acknowledgements' ? certified.proof.acknowledgements : []
  const acknowledged = given.find(({ from }) => from === name)
  const voted = lead?.votes.find(({ from }) => from === name)
  const statements: Envelope[] = []
  if (acknowledged) {
    const acknowledgement = { ledger, height, term, hash }
    statements.push(acknowledgementEnvelope(nodeKey, acknowledgement, acknowledged.signature))
  }
  if (lead && voted) {
    const vote = { ledger, term: lead.term, candidate: lead.leader, base: lead.base.block }
    statements.push(voteEnvelope(nodeKey, vote, voted.signature))
  }
  return {
    statements: [...seen.statements, ...statements],
    notes: certificate === undefined ? seen.notes : [...seen.notes, certificate],
    ...(certified.proof.kind === 'inherited' && { inherits: true }),
  }
}

/**
 * Tells whether the store held a block when it was opened. A later leader may have replaced the block since.
 * @param log the blocks at the end of the log
 */
export function heldAtStart(
  chain: Pick<AppliedChain, 'facts'>,
  log: readonly BlockRef[],
): (block: BlockRef) => Promise<boolean> {
  const hashes = new Set(log.map(({ hash }) => hash))
  return async ({ height, hash }) => hashes.has(hash) || (await chain.facts(height))?.hash === hash
}

export interface OwnSignaturesPorts {
  readonly ledger: string
  readonly key: PublicKey
  readonly suite: SignatureSuite
  /** As it was in the store when the node started. The node has signed nothing since. */
  readonly hardState: HardState
  /** Whether the block is on this node's disk. */
  readonly holds: (block: BlockRef) => Promise<boolean>
  /** Whether a note has a cosignature of this node for a larger tree than its store says it has cosigned. */
  readonly cosignedBeyond: (note: string) => Promise<boolean>
  /** The other validators, and the quorum, which counts this node. */
  readonly quorum: () => { readonly others: readonly string[]; readonly count: number }
  readonly request: (to: string, bytes: Uint8Array, timeoutMs: number) => Promise<Uint8Array>
}

export class OwnSignatures {
  readonly #ports: OwnSignaturesPorts
  readonly #answered = new Set<string>()
  #asking = false

  constructor(ports: OwnSignaturesPorts) {
    this.#ports = ports
  }

  /**
   * Asks those that have not answered yet. `open`: too few have answered. `sound`: enough, and nothing is forgotten.
   */
  async ask(): Promise<'open' | 'sound' | 'forgotten'> {
    if (this.#asking) return 'open'
    this.#asking = true
    try {
      const { others, count } = this.#ports.quorum()
      const missing = others.filter((name) => !this.#answered.has(name))
      const answers = await Promise.all(missing.map((name) => this.#askOne(name)))
      if (answers.includes(true)) return 'forgotten'
      return others.filter((name) => this.#answered.has(name)).length >= count - 1 ? 'sound' : 'open'
    } finally {
      this.#asking = false
    }
  }

  /** Whether the answer shows a signature that the store has forgotten. False if there is no answer. */
  async #askOne(name: string): Promise<boolean> {
    let held: Held
    try {
      held = decodeHeld(
        await this.#ports.request(name, encodeRequest({ kind: 'signatures' }), REQUEST_TIMEOUT_MS),
      )
    } catch {
      // The next call asks it again.
      return false
    }
    let forgotten = false
    for (const statement of held.statements) forgotten ||= await this.#isForgotten(statement)
    for (const note of held.notes) forgotten ||= await this.#ports.cosignedBeyond(note).catch(() => false)
    this.#answered.add(name)
    return forgotten
  }

  async #isForgotten(statement: Envelope): Promise<boolean> {
    const { key, suite } = this.#ports
    if (statement.signatures[0]?.keyid !== keyId(key)) return false
    const { message, signature } = signatureCheck(statement, 0, key)
    if (!(await suite.verify(key, message, signature))) return false
    try {
      if (statement.payloadType === PAYLOAD_TYPES.vote) return this.#isForgottenVote(statement.payload)
      if (statement.payloadType !== PAYLOAD_TYPES.acknowledgement) return false
      return await this.#isForgottenAcknowledgement(statement.payload)
    } catch (error) {
      if (error instanceof FormatError) return false
      throw error
    }
  }

  #isForgottenVote(payload: Uint8Array): boolean {
    const { ledger, hardState } = this.#ports
    const { ledger: said, term, candidate, base } = decodeVote(payload)
    if (said !== ledger || term < hardState.term) return false
    const { vote } = hardState
    return term > hardState.term || vote?.candidate !== candidate || vote.base.hash !== base.hash
  }

  /**
   * Blocks that it acknowledged in its present term are still in the store, unless proven blocks have replaced them.
   */
  async #isForgottenAcknowledgement(payload: Uint8Array): Promise<boolean> {
    const { ledger, hardState, holds } = this.#ports
    const { ledger: said, ...block } = decodeAcknowledgement(payload)
    if (said !== ledger || block.term < hardState.term) return false
    return block.term > hardState.term || (!hardState.abstains && !(await holds(block)))
  }
}
