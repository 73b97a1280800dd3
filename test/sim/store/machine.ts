/**
 * A process with the store, the scrubber and the archiver of production. In place of a replica, three loops write blocks,
 * prune them and read them, and compare each result with the model.
 */

import { ArchiveKeeper } from '../../../node/ledger/archive/keeper.ts'
import { Scrubber } from '../../../node/ledger/scrub/scrubber.ts'
import type { BlockSource } from '../../../node/ledger/sync/source.ts'
import { sleep } from '../../../node/platform/clock.ts'
import { toRaftBlock } from '../../../node/store/chain/raft-log.ts'
import { LedgerStore, type StoreParts } from '../../../node/store/ledger-store.ts'
import type { StoreDirectoryOptions } from '../../../node/store/open-store.ts'
import { equalBytes } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { errorCode, errorMessage } from '../../../src/errors.ts'
import { decodeBlock } from '../../../src/ledger/block.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { encodeLeaves } from '../../../src/ledger/hole.ts'
import { encodeSyncAnswer } from '../../../src/light/sync.ts'
import type { Random } from '../../consensus/sim/random.ts'
import type { SimDisk } from '../disk.ts'
import type { Life } from '../life.ts'
import { listeningLogger, noMeters } from '../silent.ts'
import type { SimBucket } from './bucket.ts'
import { logText, type Model } from './model.ts'
import { HEIGHT_MAX, NODE, SUBJECTS } from './script.ts'

export interface Surroundings {
  readonly random: Random
  readonly disk: SimDisk
  readonly bucket: SimBucket
  readonly model: Model
  readonly sizes: StoreDirectoryOptions & { readonly segmentBytes: number; readonly keepBytes: number }
  /** No further pruning begins then. */
  readonly isHealed: boolean
  /** Whether a fault so far explains an error with this code. */
  explains(code: string | undefined): boolean
  /** Is called before each change, and may end the process. */
  onChange(): void
  /** The process must be started again. */
  onFatal(): void
  note(text: string): void
  fail(finding: string): void
}

const PAUSE_MS = { write: 500, prune: 900, read: 200, reopen: 500 }

export class Machine {
  readonly life: Life
  store: LedgerStore | undefined
  scrubber: Scrubber | undefined
  keeper: ArchiveKeeper | undefined
  readonly #world: Surroundings
  #loops: Promise<unknown> = Promise.resolve()
  #isStopping = false
  #hasFailed = false

  constructor(life: Life, world: Surroundings) {
    this.life = life
    this.#world = world
  }

  openParts(options: StoreDirectoryOptions = {}): Promise<StoreParts> {
    const { life } = this
    const { disk, bucket, sizes, onChange } = this.#world
    const watch = { writes: onChange, durable: onChange, changesFile: onChange }
    const openBucket = async () => bucket.open(life, onChange)
    return disk.open(life, watch, { ...sizes, archive: 'bucket', openBucket, ...options })
  }

  async start(): Promise<void> {
    const { model, sizes, note } = this.#world
    try {
      const store = await LedgerStore.open(await this.openParts(), model.script.genesis, { fresh: true })
      const logger = listeningLogger(
        (_, text, { error }) => this.life.alive && note(`${text}: ${error ?? ''}`),
      )
      const ports = { store, sources: () => this.#peers, clock: this.life, logger, meters: noMeters }
      const log = await this.#readLog(store)
      this.store = store
      this.scrubber = new Scrubber({ ...ports, periodMs: 60_000, onFatal: (error) => this.#fatal(error) })
      this.keeper = new ArchiveKeeper({ ...ports, ...sizes, node: NODE, archive: store.archive! })
      this.scrubber.start()
      this.keeper.start()
      this.#loops = Promise.all([
        this.#write(store, log).catch((error) => this.#fatal(error)),
        this.#repeat(PAUSE_MS.prune, () => this.#prune(store)),
        this.#repeat(PAUSE_MS.read, () => this.read(this.#world.random.int(0, store.tip.height))),
      ])
    } catch (error) {
      this.#fatal(error)
    }
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    await this.#loops
    await Promise.all([this.scrubber!.stop(), this.keeper!.stop()])
    await this.store!.close()
  }

  /** Reads an applied block in several ways. Rejects if the store does, and reports a wrong result. */
  async read(height: number): Promise<void> {
    const { model, random, fail } = this.#world
    const store = this.store!
    const { block, entries } = model.script.steps[height]!
    const { firstIndex } = block.seal
    const [versions, gone] = [model.versions(height), model.prunedIn(height)]
    const place = random.int(0, Math.max(0, entries.length - 1))
    const entry = entries[place]
    if (entry) {
      const { subject } = entry.claims[0]!
      const isRight = (hasContent: boolean) =>
        hasContent ? !gone.includes(subject) : model.mayBeGone(height, entry)
      const index = firstIndex + place
      const leaf = (await store.chain.leaf(index))!
      if (!isRight(leaf.length > 0) || (leaf.length > 0 && !equalBytes(leaf, entry.bytes)))
        fail(`leaf ${index} of block ${height} is wrong`)
      const again = await store.leaves.recorded({ ...entry, hash: new Uint8Array(32) })
      if ((await store.leaves.recorded(entry)).leaf !== index || again.event !== index)
        fail(`entry ${index} would be recorded twice`)
      const steps = store.leaves.search({ subject }, { from: index, to: index + 1, reverse: false })
      if (!isRight((await Array.fromAsync(steps)).some(({ leaves }) => leaves.length > 0)))
        fail(`the search for the subject of entry ${index} of block ${height} is wrong`)
    }
    if (!model.isVersion(height, await store.chain.blockBytes(height), versions))
      fail(`block ${height} is wrong`)
  }

  /**
   * Each has every final block. A running node takes only a copy with the same entries pruned, so one peer lags behind the
   * pruning in flight, and one is ahead of it. The liar is no validator.
   */
  readonly #peers = [
    { ...this.#peer('liar', (versions) => withInventedNames(versions[0]!)), member: { peerId: undefined } },
    this.#peer('ahead', (versions) => versions.at(-1)!),
    this.#peer('behind', (versions) => versions[0]!),
  ]

  #peer(name: string, choose: (versions: readonly Uint8Array[]) => Uint8Array): BlockSource {
    const sync = async (from: number) => {
      const { model, random } = this.#world
      await sleep(this.life, random.int(1, 50))
      const heights = [from, from + 1, from + 2].filter((height) => height <= model.applied)
      const blocks = heights.map((height) => choose(model.versions(height)))
      return encodeSyncAnswer({ certificate: '', path: [], blocks })
    }
    return { name, sync }
  }

  /** Raft's state in a store that has just been opened. It must have all that was acknowledged. */
  async #readLog(store: LedgerStore): Promise<{ term: number; hashes: string[] }> {
    const { model, fail } = this.#world
    const { height } = store.tip
    const { term } = await store.log.hardState()
    const unapplied = await store.log.blocksFrom(height + 1)
    const hashes = [...model.script.steps.slice(0, height + 1).map(({ block }) => block), ...unapplied].map(
      ({ id }) => id,
    )
    const found = logText(term, hashes)
    if (height < model.applied) fail(`the store has forgotten that block ${model.applied} is applied`)
    if (!model.logs.includes(found)) fail(`the log is "${found}", and not "${model.logs[0]}"`)
    model.logs = [found]
    model.applied = height
    return { term, hashes }
  }

  /** As a replica does, it stops writing after a failure of the disk, until the store can be reopened. */
  async #write(store: LedgerStore, opened: { term: number; hashes: string[] }): Promise<void> {
    const { random, disk, note } = this.#world
    let log = opened
    while (!this.#isStopping) {
      await sleep(this.life, random.int(1, this.#hasFailed ? PAUSE_MS.reopen : PAUSE_MS.write))
      try {
        if (!this.#hasFailed) log = await this.#advance(store, log)
        else if (!disk.full) {
          note('reopens its store')
          await store.reopen()
          log = await this.#readLog(store)
          this.#hasFailed = false
        }
      } catch (error) {
        if (errorCode(error) === 'store-damaged') throw error
        this.#tolerate(error)
      }
    }
  }

  /** Appends blocks, replaces rivals, or applies blocks. */
  async #advance(store: LedgerStore, log: { term: number; hashes: string[] }) {
    const { model, random, note } = this.#world
    const { steps } = model.script
    const rivalAt = log.hashes.findIndex((hash, height) => hash !== steps[height]!.block.id)
    const next = rivalAt < 0 ? log.hashes.length : rivalAt
    const { height } = store.tip
    if (height + 1 < next && (next > HEIGHT_MAX || random.chance(0.7))) {
      await store.chain.apply(steps.slice(height + 1, random.int(height + 2, next)), {}, true)
      model.applied = store.tip.height
      note(`has applied block ${model.applied}`)
    } else if (next <= HEIGHT_MAX) {
      const blocks = steps.slice(next, next + random.int(1, 3)).map(({ block }) => block)
      if (random.chance(0.25)) blocks.push(steps[blocks.pop()!.seal.height]!.rival)
      const after = {
        term: log.term + 1,
        hashes: [...log.hashes.slice(0, next), ...blocks.map(({ id }) => id)],
      }
      model.logs.push(logText(after.term, after.hashes))
      const hardState = { term: after.term, vote: undefined, abstains: false }
      const write = { hardState, truncateFrom: rivalAt < 0 ? undefined : rivalAt, certified: undefined }
      await store.log.persist({ ...write, blocks: blocks.map(toRaftBlock) }, log.hashes.length - 1)
      model.logs = [logText(after.term, after.hashes)]
      note(`has written blocks ${next} to ${after.hashes.length - 1}`)
      return after
    }
    const { certificate } = steps[store.tip.height]!
    if (store.tip.height > 0 && (await store.certificates.newest()) !== certificate)
      await store.certificates.setNewest(certificate, store.tip.size)
    // A node learns only from a write of its replica that one in the background has failed.
    else await store.pending.remove([new Uint8Array(32)])
    return log
  }

  async #prune(store: LedgerStore): Promise<void> {
    const { model, random, isHealed, note } = this.#world
    if (this.#hasFailed || model.applied < 2 || (isHealed && !model.pruning)) return
    model.pruning ??= { height: random.int(2, model.applied), subject: random.pick(SUBJECTS) }
    const { height, subject } = model.pruning
    note(`prunes ${subject} from block ${height}`)
    const isDue = ({ claims }: Entry) => claims[0]!.subject === subject
    await store.pruning.prune({ height, isDue, why: model.why, pause: async () => {} })
    model.pruned()
  }

  async #repeat(pauseMs: number, work: () => Promise<void>): Promise<void> {
    while (!this.#isStopping) {
      await sleep(this.life, this.#world.random.int(1, pauseMs))
      await work().catch((error: unknown) => this.#tolerate(error))
    }
  }

  #tolerate(error: unknown): void {
    if (!this.life.alive) return
    const code = errorCode(error)
    this.#world.note(`meets ${code}: ${errorMessage(error)}`)
    if (code === 'store-failed' || code === 'disk-full') this.#hasFailed = true
    if (!this.#world.explains(code)) this.#world.fail(`no fault explains this: ${(error as Error).stack}`)
  }

  #fatal(error: unknown): void {
    if (!this.life.alive) return
    this.#tolerate(error)
    this.#world.onFatal()
  }
}

function withInventedNames(bytes: Uint8Array): Uint8Array {
  const { leaves, holes = [] } = decodeBlock(bytes, true)
  const forged = [...holes].map(
    ([place, hole]) => [place, { ...hole, names: hole.names.map((name) => sha256(name)) }] as const,
  )
  return encodeLeaves({ leaves, holes: new Map(forged) })
}
