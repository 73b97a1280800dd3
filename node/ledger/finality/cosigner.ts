/**
 * Signs checkpoints with this validator's cosigner key. Nothing else signs with that key.
 *
 * A cosignature says: "this is the largest tree, consistent with all before it, that I knew at this time" (C2SP
 * tlog-cosignature). Two that contradict each other convict this validator, and enough such validators can fork the
 * ledger. So:
 *
 * 1. It signs only its own tree. A caller names a size; the root comes from the applied block that ends there.
 * 2. Size and root are on disk before a signature is made. A crash in between costs a signature, never a promise.
 * 3. It signs no size below the last one, with one exception that stays in the same tree: see `#isInOrder`.
 * 4. It signs nothing above a change of membership until the checkpoint of that change has its certificate.
 * 5. After a start it signs nothing before `allowSigning`: the store may be an old copy that lacks promises.
 * 6. After `stop` it signs and writes nothing: another instance may use the store.
 */
import { equalBytes } from '../../../src/bytes.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { invariant } from '../../../src/errors.ts'
import type { Validator } from '../../../src/ledger/member.ts'
import { cosignerName } from '../../../src/ledger/membership.ts'
import type { Checkpoint } from '../../../src/notes/checkpoint.ts'
import { signCosignature } from '../../../src/notes/cosignature.ts'
import { type Ed25519Signer, signEd25519Lines } from '../../../src/notes/ed25519-line.ts'
import type { VerifierKey } from '../../../src/notes/vkey.ts'
import type { AppliedBlock, Checkpointed, LedgerStore } from '../../store/ledger-store.ts'
import type { Finality } from './finality.ts'
import type { Round } from './rounds.ts'
import type { ValidatorClocks } from './validator-clocks.ts'

/** A node's ML-DSA-44 key for cosignatures, with its Ed25519 key for the ledgers that demand both. */
export interface CosignerKey extends Signer {
  readonly ed25519?: Ed25519Signer
}

export interface CosignerPorts {
  readonly origin: string
  /** The name of this node. */
  readonly name: string
  /** Undefined if this node may have forgotten what it signed: then it signs nothing. */
  readonly signer: CosignerKey | undefined
  readonly store: Pick<LedgerStore, 'chain' | 'members' | 'promises'>
  readonly finality: Pick<Finality, 'boundary' | 'newestToSign' | 'size'>
  readonly clocks: Pick<ValidatorClocks, 'sealTime'>
}

export class Cosigner {
  readonly #ports: CosignerPorts
  /** The largest checkpoint that this node has promised, as it is on disk. */
  #promised: Checkpointed | undefined
  #maySign = false
  #stopped = false

  private constructor(ports: CosignerPorts, promised: Checkpointed | undefined) {
    this.#ports = ports
    this.#promised = promised
  }

  static async open(ports: CosignerPorts): Promise<Cosigner> {
    return new Cosigner(ports, await ports.store.promises.cosigned())
  }

  /** The size of the largest tree that this node has promised; 0 if there is none. */
  get promisedSize(): number {
    return this.#promised?.size ?? 0
  }

  /** Whether a key of the policy is this node's, under either of its names. */
  owns({ bytes }: VerifierKey): boolean {
    const { signer } = this.#ports
    return signer !== undefined && equalBytes(bytes, signer.publicKey.bytes)
  }

  allowSigning(): void {
    this.#maySign = true
  }

  stop(): void {
    this.#stopped = true
  }

  /**
   * Applies blocks to the chain. A single block on top of the final tree ends the only tree that can be signed next, so its
   * promise is part of the same write. No other promise can be written meanwhile, because no final tree is signed.
   */
  async apply(blocks: readonly AppliedBlock[]): Promise<void> {
    const { signer, store, finality } = this.#ports
    const { size } = store.chain.tip
    const isNext = blocks.length === 1 && size === finality.size && size >= this.promisedSize
    const signs = this.#maySign && !this.#stopped && signer && this.#recordAt(size + 1, signer)
    const promises = isNext && Boolean(signs)
    await store.chain.apply(blocks, {}, promises)
    if (promises) this.#promised = store.chain.tip
  }

  /**
   * Signs this node's tree of `size` leaves as a validator, and with `asLog` also under the name of the log. Returns
   * undefined if the rules above forbid it, or if this node does not know the time yet.
   */
  async cosign(size: number, asLog: boolean): Promise<Round | undefined> {
    const { origin, name, signer, store, clocks } = this.#ports
    const own = signer && this.#recordAt(size, signer)
    if (!this.#maySign || !own || !this.#isInOrder(size)) return undefined
    const block = await store.chain.factsAtSize(size)
    invariant(block, 'No block ends at the size that is to be cosigned.', { size })
    const timeMs = clocks.sealTime()
    if (timeMs === undefined || this.#stopped) return undefined

    const checkpoint = { origin, size, root: block.root }
    await this.#promise(checkpoint)
    if (this.#stopped) return undefined
    // Not before the block was sealed, even if this node's clock is behind.
    const seconds = Math.floor(Math.max(timeMs, block.time) / 1_000)
    const cosigner = cosignerName(origin, name)
    const names = asLog ? [origin, cosigner] : [cosigner]
    const lines = await Promise.all(names.map((each) => signCosignature(signer, each, checkpoint, seconds)))
    const { ed25519 } = signer
    if (ed25519 && own.ed25519Key && equalBytes(own.ed25519Key, ed25519.publicKey)) {
      lines.push(...signEd25519Lines(ed25519, cosigner, checkpoint, seconds))
    }
    return { checkpoint, lines }
  }

  /**
   * This node's record, if the members of that size have it as a validator with this key: else its signature does not
   * count.
   */
  #recordAt(size: number, { publicKey }: Signer): Validator | undefined {
    const own = this.#ports.store.members.at(size).validatorByName.get(this.#ports.name)
    return own && equalBytes(own.cosignerKey.bytes, publicKey.bytes) ? own : undefined
  }

  #isInOrder(size: number): boolean {
    const { newestToSign, boundary } = this.#ports.finality
    if (size > newestToSign) return false
    // A node that has recovered has promised all that it holds. The others may still need its signature for a change of
    // membership below that. It belongs to the same tree, so it contradicts nothing.
    return size >= this.promisedSize || size === boundary
  }

  /** Returns when the checkpoint, or a larger one of the same tree, is on disk. */
  async #promise({ size, root }: Checkpoint): Promise<void> {
    const promised = this.#promised
    if (promised?.size === size) {
      invariant(equalBytes(root, promised.root), 'This node has cosigned another root of the same size.', {
        size,
      })
    }
    if (size <= this.promisedSize) return
    await this.#ports.store.promises.setCosigned({ size, root })
    this.#promised = { size, root }
  }
}
