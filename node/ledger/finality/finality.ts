/**
 * What is final on this node: the tree of its newest certificate. And how far the next certificate may reach.
 *
 * The checkpoint of a block that changes the membership is a boundary. The members before the change certify it, and
 * nothing larger is signed or certified until they have. So a verifier can follow the policies from genesis without a
 * gap.
 */
import { equalBytes, toHex } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { errorMessage, invariant, isSendersFault, ProofError } from '../../../src/errors.ts'
import { assembleCertificate, verifyCertificate } from '../../../src/notes/certificate.ts'
import { type Checkpoint, parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { verifyEd25519Line } from '../../../src/notes/ed25519-line.ts'
import { type NoteSignature, parseNote } from '../../../src/notes/note.ts'
import type { Policy } from '../../../src/notes/policy.ts'
import type { Logger } from '../../platform/logger.ts'
import type { LedgerStore } from '../../store/ledger-store.ts'
import { type EvidenceCollector, forked } from '../evidence/evidence.ts'
import type { CosignatureTimes } from './cosignature-times.ts'
import type { Policies } from './policies.ts'

/** A certificate that has been verified under the policy of its size. */
export interface Certificate {
  readonly checkpoint: Checkpoint
  /** Only lines that were verified. */
  readonly note: string
  /** The note as it was received, if it had further lines. */
  readonly received?: string
}

export interface FinalityPorts {
  readonly suite: SignatureSuite
  readonly store: LedgerStore
  readonly policies: Policies
  readonly times: CosignatureTimes
  readonly evidence: Pick<EvidenceCollector, 'contradicts' | 'idle' | 'accusations'>
  readonly logger: Logger
}

/** The first `size` leaves are final, and the certificate is in the store. Sizes only grow. Must not throw. */
export type FinalityListener = (size: number, note: string) => void

const AHEAD_MAX = 16

export class Finality {
  /** Called in this order when there is a newer certificate. */
  listeners: readonly FinalityListener[] = []
  readonly #ports: FinalityPorts
  #note: string | undefined
  #size = 0
  /**
   * Certificates of trees that this node does not hold yet, or may not certify yet, in ascending order. With all their lines:
   * some may be by members that this node does not know yet. A node with a slow disk never reaches the largest one.
   */
  #ahead: readonly Certificate[] = []

  private constructor(ports: FinalityPorts, note: string | undefined) {
    this.#ports = ports
    this.#note = note
    if (note !== undefined) this.#size = parseCheckpoint(parseNote(note).text).size
  }

  static async open(ports: FinalityPorts): Promise<Finality> {
    return new Finality(ports, await ports.store.certificates.newest())
  }

  /** The number of final leaves; 0 if there is no certificate. */
  get size(): number {
    return this.#size
  }

  /** The newest certificate, a C2SP signed note. */
  get note(): string | undefined {
    return this.#note
  }

  /** How many changes of the members the policy of the newest certificate has followed. */
  get sequence(): number {
    return this.#ports.store.members.at(Math.max(this.#size, 1)).sequence
  }

  /** The policy by which a checkpoint of `size` is certified, as far as this node knows the members. */
  policyAt(size: number): Policy {
    return this.#ports.policies.at(size)
  }

  /** The size of the first boundary without a certificate; infinite if there is none. */
  get boundary(): number {
    return this.#ports.store.members.boundaryAbove(this.#size) ?? Number.POSITIVE_INFINITY
  }

  /** The largest tree that may be signed now. */
  get newestToSign(): number {
    return Math.min(this.#ports.store.tip.size, this.boundary)
  }

  /** Whether this node has applied a change of membership that has no certificate yet. */
  get boundaryDue(): boolean {
    return this.boundary <= this.#ports.store.tip.size
  }

  /**
   * Verifies a certificate under the policy of its size. Removes lines with an impossible time, and lines of keys that
   * the policy does not name: nobody vouches for those, and they could make a proof too large. Throws FormatError, or
   * ProofError if it is of another log or is not sufficient without those lines.
   */
  async verify(note: string): Promise<Certificate> {
    const { suite, policies, times, store } = this.#ports
    const { text, signatures } = parseNote(note)
    const { size } = parseCheckpoint(text)
    const { checkpoint } = await verifyCertificate(suite, policies.at(size), note)
    if (checkpoint.origin !== store.genesis.parameters.ledger) {
      throw new ProofError('wrong-origin', 'A certificate of another log.')
    }
    const verified: NoteSignature[] = []
    for (const line of signatures) {
      const isKept = policies.keyOf(checkpoint, line)
        ? (await times.faultOf(checkpoint, line)) !== 'impossible'
        : await this.#isEd25519Line(checkpoint, line)
      if (isKept) verified.push(line)
    }
    const lines = policies.withoutLoneEd25519({ checkpoint, lines: verified })
    if (lines.length === signatures.length) return { checkpoint, note }
    if (!policies.isSatisfied({ checkpoint, lines })) {
      throw new ProofError('bad-time', 'The certificate needs cosignatures whose time is impossible.')
    }
    return { checkpoint, note: assembleCertificate(checkpoint, lines), received: note }
  }

  async #isEd25519Line(checkpoint: Checkpoint, line: NoteSignature): Promise<boolean> {
    const { suite, policies } = this.#ports
    const known = policies.ed25519KeyOf(checkpoint, line)
    if (!known) return false
    return verifyEd25519Line(suite, known.key, checkpoint, line).then(
      () => true,
      () => false,
    )
  }

  /**
   * Makes a certificate the newest one, if its tree is larger and this node holds it. One of a tree that is still ahead
   * is kept for `takeAhead`. Returns whether a boundary was crossed: then larger trees may be signed. Throws
   * InvariantError if the certificate contradicts this node's tree.
   */
  async adopt({ checkpoint, note, received = note }: Certificate): Promise<boolean> {
    const { store, evidence, logger } = this.#ports
    const { size } = checkpoint
    if (note === this.#note) return false
    // Most often the tree ends with an applied block, whose root is at hand.
    const block = size > this.#size ? await store.chain.factsAtSize(size) : undefined
    const agrees = block !== undefined && equalBytes(block.root, checkpoint.root)
    const contradicts = !agrees && (await evidence.contradicts(checkpoint))
    if (size <= this.#size) {
      // What is final here stays final: validators that have left could make such a certificate with old keys.
      if (contradicts)
        logger.error({ size, note }, 'the ledger has forked: what is final here was certified twice')
      return false
    }
    if (contradicts) return this.#stopAtFork(checkpoint, note)
    if (size > this.newestToSign) {
      if (size > (this.#ahead.at(-1)?.checkpoint.size ?? 0))
        this.#ahead = [...this.#ahead.slice(0, AHEAD_MAX - 1), { checkpoint, note: received }]
      return false
    }
    invariant(block, 'The quorum has certified a size at which no block ends.', { size, note })
    const isBoundary = size === this.boundary
    // Written before it is reported: after a restart this node must not call final entries merely ordered.
    await store.certificates.setNewest(note, size)
    this.#size = size
    this.#note = note
    for (const listener of this.listeners) listener(size, note)
    return isBoundary
  }

  /** The largest certificate that was ahead, and may be adopted now. It is verified again, by the members known now. */
  async takeAhead(): Promise<Certificate | undefined> {
    const at = this.#ahead.findLastIndex(({ checkpoint }) => checkpoint.size <= this.newestToSign)
    const ahead = this.#ahead[at]
    if (!ahead) return undefined
    this.#ahead = this.#ahead.slice(at + 1)
    try {
      return await this.verify(ahead.note)
    } catch (error) {
      if (!isSendersFault(error)) throw error
      const facts = { error: errorMessage(error) }
      this.#ports.logger.warn(facts, 'a certificate does not satisfy the policy of its size')
      return undefined
    }
  }

  /**
   * The quorum has certified another tree than this node's. Either may be the fork, and this node cannot tell which.
   */
  async #stopAtFork({ size, root }: Checkpoint, note: string): Promise<never> {
    const { store, evidence } = this.#ports
    await evidence.idle()
    throw forked(evidence.accusations, {
      size,
      certified: toHex(root),
      ours: toHex(await store.tree.root(size)),
      certificate: note,
      ourCertificate: this.#note,
    })
  }
}
