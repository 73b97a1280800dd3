/** Finds the final epoch leaves by their number, and where epoch 0 starts. */
import { fromBase64 } from '../../../src/bytes.ts'
import { type Entry, epochNumberHash } from '../../../src/ledger/entry.ts'
import { type EpochStart, firstEpochStart } from '../../../src/ledger/epoch.ts'
import type { EpochRecord } from '../../../src/ledger/epoch-record.ts'
import { startsAfter } from '../../../src/ledger/epoch-start.ts'
import { leastRetentionDays, RETENTION_TYPES } from '../../../src/ledger/retention-decision.ts'
import { EPOCH_RULES, GROUP_RULES } from '../../../src/ledger/rules.ts'
import type { EpochLeaves, RecordedEpoch } from '../../kernel/epochs.ts'
import { queryAll } from '../../kernel/projection.ts'
import type { Reader } from '../../kernel/service.ts'
import { BoundedMap } from '../../platform/bounded-map.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import { type BlockFacts, corruption, type LedgerStore } from '../../store/ledger-store.ts'
import { firstLeafSince } from '../reading/query.ts'

/** Those of a billion events, in about 8 MB. Their leaves may be in the archive. */
const RECORDS_KEPT = 16_384

export interface FinalLeavesPorts {
  readonly store: LedgerStore
  readonly reader: () => Pick<Reader, 'query'>
  readonly finalSize: () => number
}

export class FinalLeaves implements EpochLeaves {
  readonly #ports: FinalLeavesPorts
  readonly #recorded = new BoundedMap<number, RecordedEpoch>(RECORDS_KEPT)
  readonly #searches = new SerialQueue()
  #newest: RecordedEpoch | undefined
  /** `#newest` is the newest epoch leaf below this index. */
  #searchedTo = 0
  /** Leaves that are known to be no epoch leaves, so that most blocks need no search. */
  #without = { from: 0, to: 0 }
  #startsAfterMs: number | undefined
  #start: EpochStart | undefined

  constructor(ports: FinalLeavesPorts) {
    this.#ports = ports
  }

  get isActive(): boolean {
    return this.#ports.store.members.newest.rules >= EPOCH_RULES
  }

  /** The last result of `newest`. */
  get known(): RecordedEpoch | undefined {
    return this.#newest
  }

  applied(firstIndex: number, entries: readonly Entry[]): void {
    const place = entries.findLastIndex(({ epoch }) => epoch)
    const from = place < 0 && firstIndex === this.#without.to ? this.#without.from : firstIndex + place + 1
    this.#without = { from, to: firstIndex + entries.length + 1 }
  }

  async recorded(number: number): Promise<RecordedEpoch | undefined> {
    const known = this.#recorded.get(number)
    if (known) return known
    const index = await this.#indexOf(number)
    if (index === undefined) return undefined
    const { epoch, id } = await this.#ports.store.chain.entry(index)
    if (epoch?.record.number !== number)
      throw corruption('An epoch leaf is not where the store says.', { index })
    const found = { record: epoch.record, index, id }
    this.#recorded.set(number, found)
    return found
  }

  async #indexOf(number: number): Promise<number | undefined> {
    const [index] = await this.#ports.store.leaves.find([epochNumberHash(number)])
    return index !== undefined && index < this.#ports.finalSize() ? index : undefined
  }

  async newest(): Promise<RecordedEpoch | undefined> {
    const isStale = () => {
      const [size, { from, to }] = [this.#ports.finalSize(), this.#without]
      return this.#searchedTo < (size > to ? size : Math.min(size, from))
    }
    if (this.isActive && isStale()) await this.#searches.run(() => (isStale() ? this.#search() : undefined))
    return this.#newest
  }

  /** Numbers have no gaps, so an exponential search finds the last one. */
  async #search(): Promise<void> {
    const size = this.#ports.finalSize()
    const isAbsent = async (number: number) => (await this.#indexOf(number)) === undefined
    const known = this.#newest?.record.number ?? -1
    let step = 1
    while (!(await isAbsent(known + step))) step *= 2
    const count = await firstWith(known + 1, known + step, isAbsent)
    if (count > 0) this.#newest = await this.recorded(count - 1)
    this.#searchedTo = size
  }

  async find(test: (record: EpochRecord) => boolean): Promise<RecordedEpoch | undefined> {
    const newest = await this.newest()
    if (!newest || !test(newest.record)) return undefined
    const passes = async (number: number) => {
      const found = await this.recorded(number)
      if (!found) throw corruption('The index record of an epoch leaf is missing.', { number })
      return test(found.record)
    }
    return this.recorded(await firstWith(0, newest.record.number, passes))
  }

  async start(): Promise<EpochStart | undefined> {
    if (this.#start || !this.isActive) return this.#start
    const { store, finalSize } = this.#ports
    const first = await firstLeafSince(store.chain, (await this.#startsAfter()) + 1)
    if (first >= finalSize()) return undefined
    const before = first === 0 ? null : (await store.chain.factsOfLeaf(first - 1))!.time
    this.#start = firstEpochStart(first, before)
    return this.#start
  }

  /** Whether a block belongs to an epoch without a final leaf. Nodes still need all its entries to compute that. */
  async isAwaited({ time, size }: BlockFacts): Promise<boolean> {
    if (!this.isActive || time <= (await this.#startsAfter())) return false
    return size > ((await this.newest())?.record.end ?? 0)
  }

  async namesFrom(): Promise<number | undefined> {
    const { genesis, members } = this.#ports.store
    if (genesis.membership.rules >= GROUP_RULES) return 0
    return members.newest.rules < GROUP_RULES ? undefined : (await this.#activation(GROUP_RULES)).time + 1
  }

  /** The block whose membership change has put this protocol version in force. */
  async #activation(rules: number): Promise<BlockFacts> {
    const { members, chain } = this.#ports.store
    let size = 0
    while (members.at(size + 1).rules < rules) size = members.boundaryAbove(size)!
    return (await chain.factsOfLeaf(size - 1))!
  }

  async #startsAfter(): Promise<number> {
    this.#startsAfterMs ??= await this.#readStart()
    return this.#startsAfterMs
  }

  async #readStart(): Promise<number> {
    const { store, reader } = this.#ports
    if (store.genesis.membership.rules >= EPOCH_RULES) return Number.NEGATIVE_INFINITY
    const { size, time } = await this.#activation(EPOCH_RULES)
    const days: (number | undefined)[] = []
    for await (const { entry, index } of queryAll(reader(), { type: `${RETENTION_TYPES}*`, order: 'asc' })) {
      if (index! >= size) break
      const payload = fromBase64(String(entry.payload))
      days.push(leastRetentionDays({ payloadType: String(entry.payloadType), payload }))
    }
    return startsAfter(time, days)
  }
}

/** The first number from `low` to `high` that passes the test. `high` passes it, and so does each after one that does. */
async function firstWith(low: number, high: number, test: (n: number) => Promise<boolean>): Promise<number> {
  if (low === high) return low
  const middle = Math.floor((low + high) / 2)
  return (await test(middle)) ? firstWith(low, middle, test) : firstWith(middle + 1, high, test)
}
