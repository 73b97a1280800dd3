/**
 * From applied blocks to certificates: what validators send each other, and when.
 *
 * The leader signs its newest checkpoint as the log, and validators that hold the same tree cosign it. Each validator
 * sends its cosignature to every member, and each member assembles the certificate itself. All of this travels as C2SP
 * signed notes. `cosigner.ts` says what may be signed, `finality.ts` what is final.
 */
import { equalBytes, fromUtf8 } from '../../../src/bytes.ts'
import type { SignatureSuite } from '../../../src/crypto/suite.ts'
import { InvariantError, isSendersFault } from '../../../src/errors.ts'
import { cosignerName } from '../../../src/ledger/membership.ts'
import { assembleCertificate } from '../../../src/notes/certificate.ts'
import { type Checkpoint, parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { type NoteSignature, parseNote } from '../../../src/notes/note.ts'
import { SignerError } from '../../crypto/signer-program.ts'
import type { GossipAction } from '../../net/network.ts'
import { boundedLog } from '../../platform/bounded-log.ts'
import type { Logger } from '../../platform/logger.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { type AppliedBlock, type LedgerStore, StoreError } from '../../store/ledger-store.ts'
import type { EvidenceCollector } from '../evidence/evidence.ts'
import { CosignatureTimes } from './cosignature-times.ts'
import { Cosigner, type CosignerKey } from './cosigner.ts'
import { type Certificate, Finality } from './finality.ts'
import { MissingCosignatures, type Uncertified } from './missing-cosignatures.ts'
import { Policies } from './policies.ts'
import { ReceivedLines } from './received-lines.ts'
import { keyOfLine, type Round, Rounds } from './rounds.ts'
import type { ValidatorClocks } from './validator-clocks.ts'

/** A round that takes longer has lost a message. The leader may start the next one then. */
const ROUND_TIMEOUT_MS = 500

export interface CertifierPorts {
  readonly origin: string
  readonly name: string
  /** The cosigner key. Without one this node signs nothing. */
  readonly signer: CosignerKey | undefined
  readonly suite: SignatureSuite
  readonly store: LedgerStore
  readonly evidence: EvidenceCollector
  readonly logger: Logger
  /** This node's own clock, in milliseconds since 1970. */
  readonly now: () => number
  readonly clocks: Pick<ValidatorClocks, 'sealTime' | 'latest'>
  /** Monotonic, in milliseconds. */
  readonly elapsed: () => number
  /** Sends a note with this node's cosignature to every connected member. */
  readonly send: (note: string) => void
  /** A peer sent what no correct node sends. */
  readonly misbehaved: (peer: string, code: string) => void
  readonly onCosigned: () => void
  /** A peer has shown a cosignature of this node that the store does not know: the store is an old copy. */
  readonly onForgotten: (size: number) => void
  /** The node must stop: a broken invariant or an unusable disk. */
  readonly onFatal: (error: Error) => void
}

interface Parts {
  readonly ports: CertifierPorts
  readonly policies: Policies
  readonly times: CosignatureTimes
  readonly finality: Finality
  readonly cosigner: Cosigner
}

export class Certifier {
  readonly finality: Finality
  readonly #ports: CertifierPorts
  readonly #policies: Policies
  readonly #times: CosignatureTimes
  readonly #cosigner: Cosigner
  readonly #received: ReceivedLines
  readonly #rounds = new Rounds()
  readonly #missing: MissingCosignatures
  /** The newest round that this node has started, and when by `elapsed`. */
  #started = { size: 0, atMs: 0 }
  /** Runs one piece of work at a time, because what may be signed depends on what was signed before. */
  readonly #work = new SerialQueue()
  #stopped = false

  private constructor({ ports, policies, times, finality, cosigner }: Parts) {
    this.#ports = ports
    this.#policies = policies
    this.#times = times
    this.finality = finality
    this.#cosigner = cosigner
    this.#received = new ReceivedLines({ ...ports, policies, times, cosigner })
    this.#missing = new MissingCosignatures({ ...ports, finality, policies, rounds: this.#rounds })
  }

  static async open(given: CertifierPorts): Promise<Certifier> {
    const ports = { ...given, logger: boundedLog(given.logger, given.elapsed) }
    const policies = new Policies(ports.origin, ports.store.members)
    const times = new CosignatureTimes(ports)
    const finality = await Finality.open({ ...ports, policies, times })
    const cosigner = await Cosigner.open({ ...ports, finality })
    const certifier = new Certifier({ ports, policies, times, finality, cosigner })
    if (finality.note !== undefined) certifier.#compare(finality.note)
    return certifier
  }

  /** The number of final leaves; 0 if there is no certificate. */
  get size(): number {
    return this.finality.size
  }

  /** The newest certificate, a C2SP signed note. */
  get note(): string | undefined {
    return this.finality.note
  }

  /** Whether this node has applied a change of membership that has no certificate yet. */
  get boundaryDue(): boolean {
    return this.finality.boundaryDue
  }

  /** Undefined if everything that is applied is final. */
  get uncertified(): Uncertified | undefined {
    return this.#missing.uncertified
  }

  // ---- when a round starts, and when it is repeated

  /** Allows this node to cosign: it has made sure that its store knows everything that it signed. */
  allowSigning(): void {
    this.#cosigner.allowSigning()
    this.cosignNewest()
  }

  /**
   * Starts a round: signs the newest checkpoint as the log and as a validator. The leader calls this; if a change of
   * membership waits for its certificate, every validator does, since the leader may be new. While a round is in flight
   * it does nothing, so that under load one certificate covers many blocks.
   */
  startRound(): void {
    this.#enqueue(async () => {
      const { size: finalSize, newestToSign: size } = this.finality
      const atMs = this.#ports.elapsed()
      const isInFlight = this.#started.size > finalSize && atMs - this.#started.atMs < ROUND_TIMEOUT_MS
      if (size <= finalSize || isInFlight) return
      if (await this.#cosign(size, true)) this.#started = { size, atMs }
    })
  }

  /**
   * Cosigns the newest checkpoint without waiting for the log's line. Validators that do not lead call this. If older
   * blocks have no certificate either, it does nothing: the leader may be about to choose another checkpoint.
   */
  cosignNewest(): void {
    this.#enqueue(async () => {
      const { tip } = this.#ports.store
      if (tip.firstIndex === this.finality.size) await this.#cosign(tip.size, false)
    })
  }

  /** Applies blocks to the chain, if possible in one write with the promise to cosign them. */
  apply(blocks: readonly AppliedBlock[]): Promise<void> {
    return this.#cosigner.apply(blocks)
  }

  /** The tree has grown: checkpoints and certificates that were ahead of it may fit now. */
  applied(): void {
    this.#ports.evidence.treeGrew()
    this.#enqueue(() => this.#advanceAll())
  }

  /** Sends the newest cosignature again if it is in no certificate yet: it may have been lost. */
  repeat(): void {
    this.#enqueue(async () => {
      // This node may know the validators' clocks only now, and what it could not sign or certify before can go on.
      await this.#advanceAll()
      // A line with an impossible time must not hide that its signer is missing.
      for (const round of this.#rounds.all()) await this.#timelyLines(round)
      for (const { checkpoint } of this.#rounds.all())
        if (checkpoint.size === this.#cosigner.promisedSize) this.#send(checkpoint)
    })
  }

  /** Signs, writes and reports nothing from now on: another certifier may use the store. */
  stop(): void {
    this.#stopped = true
    this.#cosigner.stop()
  }

  /** Waits for the work in progress. */
  async idle(): Promise<void> {
    await this.#work.idle()
  }

  #enqueue(work: () => Promise<void>): void {
    void this.#work.run(async () => {
      if (this.#stopped) return
      try {
        await work()
      } catch (error) {
        const { onFatal, logger } = this.#ports
        if (error instanceof InvariantError || error instanceof StoreError) onFatal(error)
        else logger.error({ err: error }, 'certifying failed; will try again with the next checkpoint')
      }
    })
  }

  // ---- what comes from other nodes

  /** Takes a cosignature that a peer has sent over its direct stream. Never rejects. */
  async receiveFrame(from: string, bytes: Uint8Array): Promise<void> {
    let action: GossipAction
    try {
      action = await this.receive(fromUtf8(bytes), from)
    } catch (error) {
      action = isSendersFault(error) ? 'reject' : 'ignore'
    }
    if (action === 'reject') this.#ports.misbehaved(from, 'bad-cosignature')
  }

  /**
   * Takes a note with lines of one or more validators: a cosignature, or a certificate. Each line counts by itself,
   * also if the note has too few for a certificate. Throws FormatError.
   * @param from the peer that sent it, which may have signed none of the lines
   */
  async receive(text: string, from?: string): Promise<GossipAction> {
    const note = parseNote(text)
    const { extensions, ...checkpoint } = parseCheckpoint(note.text)
    if (checkpoint.origin !== this.#ports.origin || extensions.length > 0) return 'reject'
    if (checkpoint.size <= this.finality.size) return this.#received.checkLate(checkpoint, note.signatures)
    const known = new Map(this.#rounds.get(checkpoint)?.lines.map((line) => [keyOfLine(line), line]))
    // One line of each key: more would only cost verifications.
    const byKey = new Map(note.signatures.map((line) => [keyOfLine(line), line]))
    const fresh = [...byKey.values()].filter((line) => !known.has(keyOfLine(line)))
    const checked = await this.#received.check(checkpoint, fresh, from)
    // Ed25519 lines alone count for nothing. They must not displace others either, in case Ed25519 is broken.
    const all = { checkpoint, lines: [...known.values(), ...checked.lines] }
    const counting = new Set(this.#policies.withoutLoneEd25519(all))
    const lines = checked.lines.filter((line) => counting.has(line))
    // A second signature by a known key is not verified, so it must not be forwarded either.
    const isVerified = note.signatures.every((line) => {
      const other = known.get(keyOfLine(line))
      return !other || equalBytes(other.signature, line.signature)
    })
    const isWhole = isVerified && lines.length === checked.lines.length
    const action = checked.action === 'accept' && !isWhole ? 'ignore' : checked.action
    if (lines.length === 0) return action
    for (const line of lines) this.#rounds.add(checkpoint, line)
    // Their signers have signed larger checkpoints since.
    if (!this.#rounds.get(checkpoint)) return 'ignore'
    this.#enqueue(() => this.#advance(checkpoint))
    return action
  }

  /** Takes a whole certificate. Throws ProofError or FormatError if it does not satisfy the policy of its size. */
  async receiveCertificate(note: string): Promise<Checkpoint> {
    const certificate = await this.finality.verify(note)
    this.#compare(note)
    this.#enqueue(() => this.#adopt(certificate))
    return certificate.checkpoint
  }

  /** Whether a note has a cosignature of this node for a larger tree than its store knows of. Throws FormatError. */
  async cosignedBeyond(text: string): Promise<boolean> {
    const note = parseNote(text)
    return this.#received.showForgotten(parseCheckpoint(note.text), note.signatures)
  }

  /** Compares the lines of a verified note with what their signers have signed before. */
  #compare(note: string): void {
    const { text, signatures } = parseNote(note)
    this.#received.compare(parseCheckpoint(text), signatures)
  }

  // ---- from a checkpoint to its certificate

  /** Reconsiders everything that had to wait for a block, a certificate or the time. */
  async #advanceAll(): Promise<void> {
    const ahead = await this.finality.takeAhead()
    if (ahead) await this.#adopt(ahead)
    for (const { checkpoint } of this.#rounds.all()) await this.#advance(checkpoint)
  }

  /** Cosigns a checkpoint if that is due, and makes its certificate if there are enough lines. */
  async #advance(checkpoint: Checkpoint): Promise<void> {
    await this.#answer(checkpoint)
    await this.#certify(checkpoint)
  }

  /** Cosigns a checkpoint that the log has signed, if this node's tree has the same root at that size. */
  async #answer(checkpoint: Checkpoint): Promise<void> {
    const { size, root } = checkpoint
    const round = this.#rounds.get(checkpoint)
    if (!round || this.#policies.cosigners(round).has(this.#ports.name)) return
    if (size > this.finality.newestToSign || size <= this.finality.size) return
    const block = await this.#ports.store.chain.factsAtSize(size)
    if (!block || !equalBytes(block.root, root)) this.#missing.sawOtherTree(round)
    else if (this.#policies.hasLogLine(round)) await this.#cosign(size, false)
  }

  /** Signs this node's tree of `size` leaves, and sends that to every member. Returns whether it has signed. */
  async #cosign(size: number, asLog: boolean): Promise<boolean> {
    const signed = await this.#cosigner.cosign(size, asLog).catch((error: unknown) => {
      if (!(error instanceof SignerError)) throw error
      // The certificate may not need this node. `repeat` and the next checkpoint ask the signer again.
      this.#ports.logger.error({ code: error.code }, `the node cannot cosign: ${error.message}`)
      return undefined
    })
    if (!signed || this.#stopped) return false
    const { checkpoint, lines } = signed
    for (const line of lines) this.#rounds.add(checkpoint, line)
    this.#ports.onCosigned()
    this.#send(checkpoint)
    await this.#certify(checkpoint)
    return true
  }

  /** Sends this node's cosignature of a checkpoint, if there is one, with its line as the log. */
  #send(checkpoint: Checkpoint): void {
    const { origin, name, send } = this.#ports
    const lines = this.#rounds.get(checkpoint)?.lines.filter((line) => {
      const key = this.#policies.keyOf(checkpoint, line)
      if (key) return this.#cosigner.owns(key)
      return this.#policies.ed25519KeyOf(checkpoint, line)?.validator === name
    })
    if (lines?.some((line) => line.name === cosignerName(origin, name)))
      send(assembleCertificate(checkpoint, lines))
  }

  async #certify(checkpoint: Checkpoint): Promise<void> {
    const { size } = checkpoint
    const round = this.#rounds.get(checkpoint)
    if (!round || size <= this.finality.size || size > this.finality.boundary) return
    if (!this.#policies.isSatisfied(round)) return
    const lines = this.#policies.withoutLoneEd25519({ checkpoint, lines: await this.#timelyLines(round) })
    if (!this.#policies.isSatisfied({ checkpoint, lines })) return
    await this.#adopt({ checkpoint, note: assembleCertificate(checkpoint, lines) })
  }

  /** The lines whose time is possible. Removes those from the round whose time is impossible. */
  async #timelyLines({ checkpoint, lines }: Round): Promise<NoteSignature[]> {
    const timely: NoteSignature[] = []
    for (const line of lines) {
      const isEd25519 = this.#policies.ed25519KeyOf(checkpoint, line) !== undefined
      // Checked again: when the line came, this node may have known neither the block nor the time.
      const fault = isEd25519 ? undefined : await this.#times.faultOf(checkpoint, line)
      if (!fault) timely.push(line)
      else if (fault === 'impossible') this.#rounds.remove(line)
    }
    return timely
  }

  async #adopt(certificate: Certificate): Promise<void> {
    const crossedBoundary = await this.finality.adopt(certificate)
    this.#rounds.removeUpTo(this.finality.size)
    if (crossedBoundary) await this.#advanceAll()
  }
}
