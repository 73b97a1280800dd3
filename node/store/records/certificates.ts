/**
 * The newest certificate, and the older ones that are kept for ever: those of boundaries, because a client follows the
 * policy from change to change over them; and the last one of each minute, because a proof made years later then still
 * shows who had cosigned by that time.
 */
import { fromU64, fromUtf8, utf8 } from '../../../src/bytes.ts'
import { type Membership, policyOf } from '../../../src/ledger/membership.ts'
import { certifiedTime } from '../../../src/notes/certified-time.ts'
import { checkpointOf } from '../../../src/notes/checkpoint.ts'
import { encodeText } from '../../platform/encode-text.ts'
import type { BlockFacts } from './block-facts.ts'
import { CERTIFICATES, certificateKey, META, WITNESSED, witnessedKey } from './keys.ts'
import type { Kv, KvWrite } from './kv.ts'
import type { MemberHistory } from './member-history.ts'
import * as meta from './meta.ts'

export interface Certified {
  readonly size: number
  readonly note: string
}

interface Chain {
  readonly members: MemberHistory
  factsAtSize(size: number): Promise<BlockFacts | undefined>
}

export class Certificates {
  readonly #kv: Kv
  readonly #chain: Chain
  /** The last result of `certifiedAt`, and the sizes that it holds for: pruning asks about one block after the other. */
  #lastCertified: { readonly from: number; readonly to: number; readonly timeMs: number } | undefined

  constructor(kv: Kv, chain: Chain) {
    this.#kv = kv
    this.#chain = chain
  }

  /** The newest certificate: a signed note. */
  async newest(): Promise<string | undefined> {
    const bytes = await this.#kv.get(META.certificate)
    return bytes && fromUtf8(bytes)
  }

  /** The membership in force: a change counts once its block has a certificate. */
  async membersInForce(): Promise<Membership> {
    const note = await this.newest()
    return this.#chain.members.at((note === undefined ? 0 : meta.certificateSize(note)) + 1)
  }

  /**
   * Sets the newest certificate, of a tree of `size` leaves. Only one of a boundary is synced: any other that is lost
   * can be assembled or fetched again.
   */
  async setNewest(note: string, size: number): Promise<void> {
    const value = encodeText(note)
    const boundary = this.#chain.members.boundaryAbove(size - 1) === size
    const batch: KvWrite[] = [{ key: META.certificate, value }]
    if (boundary) batch.push({ key: certificateKey(size), value })
    const before = await this.#kv.get(META.certificate)
    const sizeBefore = before === undefined ? size : sizeOf(before)
    const minuteBefore = await this.#minuteOf(sizeBefore)
    if (sizeBefore < size && minuteBefore !== (await this.#minuteOf(size))) {
      const witnessed = await this.witnessed()
      const witnessedSize = witnessed === undefined ? 0 : meta.certificateSize(witnessed)
      // Readers whose policy demands witnesses can use only a certificate with their lines.
      if (witnessedSize > 0 && (await this.#minuteOf(witnessedSize)) === minuteBefore)
        batch.push(...keepWitnessed(witnessed!, witnessedSize))
      else batch.push({ key: certificateKey(sizeBefore), value: before! })
    }
    await this.#kv.write(batch, boundary)
  }

  /** The newest certificate with lines by outside witnesses. */
  async witnessed(): Promise<string | undefined> {
    const bytes = await this.#kv.get(META.witnessed)
    return bytes && fromUtf8(bytes)
  }

  /** Sets the newest certificate with lines by outside witnesses. It also replaces one of that size that is kept. */
  async setWitnessed(note: string, size: number): Promise<void> {
    const batch: KvWrite[] = [{ key: META.witnessed, value: utf8(note) }]
    if ((await this.at(size)) !== undefined) batch.push(...keepWitnessed(note, size))
    await this.#kv.write(batch, false)
  }

  /** Minutes since 1970 when the block that ends at `size` was sealed. Seal times never run backwards. */
  async #minuteOf(size: number): Promise<number | undefined> {
    const facts = await this.#chain.factsAtSize(size)
    return facts && Math.floor(facts.time / 60_000)
  }

  /** Keeps a certificate without making it the newest. */
  async keep(note: string, size: number): Promise<void> {
    await this.#kv.write([{ key: certificateKey(size), value: utf8(note) }], false)
  }

  /**
   * The kept certificate of the smallest tree with at least `size` leaves.
   * @param isWitnessed only one with lines by outside witnesses
   */
  async firstFrom(
    size: number,
    isWitnessed = false,
  ): Promise<{ readonly size: number; readonly note: string } | undefined> {
    const range = isWitnessed
      ? { ...WITNESSED, from: witnessedKey(size), limit: 1 }
      : { ...CERTIFICATES, from: certificateKey(size), limit: 1 }
    for await (const [key] of this.#kv.range(range)) {
      const found = fromU64(key, 1)
      const note = await this.at(found)
      return note === undefined ? undefined : { size: found, note }
    }
    return undefined
  }

  /**
   * When the first stored certificate of at least `size` leaves was made, in ms since 1970. They existed by then, whatever their
   * seals say. For leaves that this node has fetched from others, it may be much later. Undefined if they are not final.
   */
  async certifiedAt(size: number): Promise<number | undefined> {
    const last = this.#lastCertified
    if (last && last.from <= size && size <= last.to) return last.timeMs
    const note = (await this.firstFrom(size))?.note ?? (await this.newest())
    if (note === undefined) return undefined
    const { origin, size: to } = checkpointOf(note)
    if (to < size) return undefined
    const timeMs = certifiedTime(policyOf(origin, this.#chain.members.at(to)), note)
    this.#lastCertified = { from: size, to, timeMs }
    return timeMs
  }

  /** The kept certificate of the tree of exactly `size` leaves. */
  async at(size: number): Promise<string | undefined> {
    const bytes = await this.#kv.get(certificateKey(size))
    return bytes && fromUtf8(bytes)
  }
}

/** Decodes only the checkpoint of a note. Its signatures are a hundred times as long. */
function sizeOf(note: Uint8Array): number {
  const end = Buffer.from(note.buffer, note.byteOffset, note.length).indexOf('\n\n')
  return checkpointOf(fromUtf8(note.subarray(0, end + 2))).size
}

function keepWitnessed(note: string, size: number): KvWrite[] {
  return [
    { key: certificateKey(size), value: utf8(note) },
    { key: witnessedKey(size), value: new Uint8Array(0) },
  ]
}
