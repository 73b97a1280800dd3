/**
 * The two facts that keep names of keys from coming twice: the name of the link, and the number of its last block. Each
 * write is durable when it resolves. Writes are not ordered here: the caller awaits one before the next.
 */
import { fromUtf8, utf8 } from '../../../../src/bytes.ts'
import type { Kv, KvWrite } from '../../../store/records/api.ts'

export class LinkRecord {
  readonly #kv: Kv
  readonly #nameKey: Uint8Array
  readonly #blockKey: Uint8Array
  #name: string | undefined
  #block = 0

  private constructor(kv: Kv, peer: string) {
    this.#kv = kv
    this.#nameKey = utf8(`n${peer}`)
    this.#blockKey = utf8(`b${peer}`)
  }

  /** @param peer id of the KME at the other end */
  static async open(kv: Kv, peer: string): Promise<LinkRecord> {
    const record = new LinkRecord(kv, peer)
    const [name, block] = await kv.getMany([record.#nameKey, record.#blockKey])
    record.#name = name && fromUtf8(name)
    record.#block = block ? Number(fromUtf8(block)) : 0
    return record
  }

  /** Undefined if the two KMEs have never met. */
  get name(): string | undefined {
    return this.#name
  }

  /** 0 if the link has made no block. */
  get block(): number {
    return this.#block
  }

  /** Gives the link another name, whose blocks are counted from the start. */
  async setName(name: string): Promise<void> {
    await this.#write([{ key: this.#nameKey, value: utf8(name) }, { key: this.#blockKey }])
    this.#name = name
    this.#block = 0
  }

  async setBlock(block: number): Promise<void> {
    await this.#write([{ key: this.#blockKey, value: utf8(`${block}`) }])
    this.#block = block
  }

  async #write(batch: readonly KvWrite[]): Promise<void> {
    try {
      await this.#kv.write(batch, true)
    } catch (error) {
      // LevelDB refuses every write after one that failed, until it is opened again.
      await this.#kv.reopen().catch(() => undefined)
      throw error
    }
  }
}
