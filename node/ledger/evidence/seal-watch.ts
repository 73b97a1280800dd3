/**
 * Detects proposers that seal two blocks for one term and height. It compares a seal with the applied block of that
 * height, and with the seals that it has seen last.
 */
import { equalBytes, toHex } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { PublicKey } from '../../../src/crypto/suite.ts'
import { decodeEnvelope, type Envelope, encodeEnvelope, envelopeBy } from '../../../src/ledger/dsse.ts'
import { type TwoStatements, twoSeals } from '../../../src/ledger/evidence.ts'
import { decodeLeaves } from '../../../src/ledger/hole.ts'
import type { Seal } from '../../../src/ledger/seal.ts'
import { BLOCK_ENTRIES_MAX } from '../../../src/limits.ts'
import { leafHash } from '../../../src/merkle/hash.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import type { AppliedChain } from '../../store/ledger-store.ts'

/** About 5 kB each. Each key has its own limit, so that a flood of seals pushes out only those of the same key. */
const SEALS_PER_KEY_MAX = 128

export class SealWatch {
  readonly #chain: Pick<AppliedChain, 'facts' | 'blockBytes'>
  /** By key id, then by term and height. */
  readonly #seen = new Map<string, Map<string, Envelope>>()

  constructor(chain: Pick<AppliedChain, 'facts' | 'blockBytes'>) {
    this.#chain = chain
  }

  /** Takes a seal whose first signature was verified with `key`. Returns evidence if it contradicts another. */
  async see(key: PublicKey, envelope: Envelope, seal: Seal): Promise<TwoStatements | undefined> {
    const keyid = keyId(key)
    // The signature covers only the payload type and the payload. Other parts of the envelope prove nothing.
    const { payloadType, payload, signatures } = envelope
    const said = envelopeBy(key, payloadType, payload, signatures[0]!.sig)
    const applied = await this.#applied(said, seal)
    if (applied === 'same') return undefined
    const seen = this.#seen.get(keyid) ?? new BoundedMap<string, Envelope>(SEALS_PER_KEY_MAX)
    this.#seen.set(keyid, seen)
    const place = `${seal.term} ${seal.height}`
    for (const other of [applied, seen.get(place)]) {
      if (other === undefined || other.signatures[0]!.keyid !== keyid) continue
      if (!equalBytes(encodeEnvelope(other), encodeEnvelope(said))) return twoSeals(key, other, said)
    }
    if (!seen.has(place)) seen.set(place, said)
    return undefined
  }

  /** The seal of the applied block at that height, if its term is the same. `same` if it is this very seal. */
  async #applied(said: Envelope, { height, term }: Seal): Promise<Envelope | 'same' | undefined> {
    const facts = await this.#chain.facts(height)
    if (facts?.term !== term) return undefined
    if (facts.hash === toHex(leafHash(encodeEnvelope(said)))) return 'same'
    const bytes = await this.#chain.blockBytes(height)
    return bytes && decodeEnvelope(decodeLeaves(bytes, BLOCK_ENTRIES_MAX + 1).leaves.at(-1)!)
  }
}
