/**
 * What one end of a fibre keeps on the disk: the name of the link, the number of its last block, and its keys.
 * Everything here is durable when it resolves.
 */
import { errorMessage } from '../../../../src/errors.ts'
import type { Holdings } from '../../../../src/qkd/agreement.ts'
import type { KeySlots } from '../../../platform/key-file.ts'
import type { Logger } from '../../../platform/logger.ts'
import type { Kv } from '../../../store/records/api.ts'
import { LinkRecord } from './link-record.ts'
import { KeyPool, PoolError } from './pool.ts'

export interface LinkStoreOptions {
  /** Id of the KME at the other end. */
  readonly peer: string
  readonly isAlice: boolean
  /** A name for the link that was never used. */
  readonly newName: () => string
  readonly kv: Kv
  readonly sealKey: Uint8Array
  /** Opens the file of keys. */
  readonly openSlots: () => Promise<KeySlots>
  /** Renames that file and returns its new name, so that the next one opened is new. */
  readonly setAside: () => Promise<string>
  readonly keysMax: number
  readonly logger: Pick<Logger, 'error'>
}

export class LinkStore {
  readonly #options: LinkStoreOptions
  readonly #record: LinkRecord
  #pool: KeyPool | undefined

  private constructor(options: LinkStoreOptions, record: LinkRecord) {
    this.#options = options
    this.#record = record
  }

  static async open(options: LinkStoreOptions): Promise<LinkStore> {
    const store = new LinkStore(options, await LinkRecord.open(options.kv, options.peer))
    const { name } = store.#record
    if (name !== undefined) await store.#openPool(name)
    return store
  }

  /** Undefined until the two KMEs have met, and while the link gets another name. */
  get pool(): KeyPool | undefined {
    return this.#pool
  }

  get holdings(): Holdings {
    const pool = this.#pool
    const lastBlock = Math.max(this.#record.block, pool?.lastBlock ?? 0)
    return { link: pool?.link, lastBlock, room: pool?.room ?? [0, 0] }
  }

  /** Forgets all keys and opens an empty pool under another name. */
  async enrol(name = this.#options.newName()): Promise<void> {
    const pool = this.#pool
    this.#pool = undefined
    await pool?.drop(pool.ids()).finally(() => pool.close())
    if (this.#record.name !== name) await this.#record.setName(name)
    await this.#openPool(name)
  }

  count(block: number): Promise<void> {
    return this.#record.setBlock(block)
  }

  /** Keeps the keys that are in `held`, and those in `expected`, which the other end has handed out already. */
  async dropUnshared(held: readonly string[], expected: ReadonlySet<string>): Promise<number> {
    const shared = new Set(held)
    const pool = this.#pool!
    return pool.drop(pool.ids().filter((id) => !shared.has(id) && !expected.has(id)))
  }

  async close(): Promise<void> {
    await this.#pool?.close()
  }

  async #openPool(name: string): Promise<void> {
    this.#pool = await this.#readPool(name).catch(async (error: unknown) => {
      if (!(error instanceof PoolError) || error.code !== 'pool-damaged') throw error
      // A damaged key file must not stop the node.
      const { logger, peer, setAside, isAlice, newName } = this.#options
      const facts = { kme: peer, file: await setAside(), error: errorMessage(error) }
      logger.error(facts, 'a file of QKD keys is corrupt and was moved aside; the link generates new keys')
      // Bob keeps the name that Alice chose. She deletes the keys that he lacks, and block numbers continue to rise.
      if (isAlice) await this.#record.setName(newName())
      return this.#readPool(this.#record.name!)
    })
  }

  async #readPool(link: string): Promise<KeyPool> {
    const { sealKey, openSlots, keysMax, isAlice } = this.#options
    const side = isAlice ? 'alice' : 'bob'
    return KeyPool.open({ slots: await openSlots(), link, side, sealKey: sealKey.slice(), keysMax })
  }
}
