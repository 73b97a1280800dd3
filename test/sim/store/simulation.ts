/**
 * One store with its archive under seeded faults. Afterwards everything is healed, and the store must repair itself, have
 * exactly what the model has, and pass fsck.
 */
import { useNativeCode } from '../../../node/crypto/native.ts'
import { sleep } from '../../../node/platform/clock.ts'
import { Findings } from '../../../node/store/check/finding.ts'
import { checkStore } from '../../../node/store/check/fsck.ts'
import { blockKey } from '../../../node/store/records/keys.ts'
import { errorMessage } from '../../../src/errors.ts'
import { Random } from '../../consensus/sim/random.ts'
import { SimDisk } from '../disk.ts'
import { STORE } from '../files.ts'
import { Life, MachineClock } from '../life.ts'
import { standInSuite } from '../suite.ts'
import { Timeline } from '../timeline.ts'
import { SimBucket } from './bucket.ts'
import { blockAtRisk, indexAtRisk, leftOver } from './judge.ts'
import { Machine, type Surroundings } from './machine.ts'
import { Model } from './model.ts'
import { HEIGHT_MAX, NODE, type Script, theScript } from './script.ts'

const FAULTS_MS = 15_000
/** A repair from a peer may wait a minute for its next round. */
const RECOVERY_MS_MAX = 180_000
/** A segment that was used more recently may be between its verification and the freeing of its blocks. */
const UNUSED_MS = 3_000
const TRANSCRIPT_LINES = 200

const FAULTS = [
  'kills',
  'power cuts',
  'write errors',
  'full disks',
  'flipped records',
  'corrupt block files',
  'corrupt index files',
  'bucket outages',
  'flaky buckets',
  'false uploads',
  'lost segments',
  'scrubs',
] as const

/** As they are counted. */
export const STORE_KINDS = [...FAULTS, 'lostNames', 'tornFiles', 'segments', 'freed blocks'].map(
  (kind) => `store: ${kind}`,
)

export interface StoreOutcome {
  readonly steps: number
  readonly faults: Readonly<Record<string, number>>
  readonly violation?: { readonly message: string; readonly diagram: string }
}

export async function simulateStore(seed: number): Promise<StoreOutcome> {
  useNativeCode()
  const simulation = new StoreSimulation(new Random(seed), await theScript())
  const unheard = (reason: unknown) =>
    simulation.fail(`nobody catches: ${(reason as Error)?.stack ?? reason}`)
  process.on('unhandledRejection', unheard)
  await simulation.run().catch(unheard)
  process.off('unhandledRejection', unheard)
  return simulation.outcome()
}

class StoreSimulation implements Surroundings {
  readonly random: Random
  readonly disk: SimDisk
  readonly bucket: SimBucket
  readonly model: Model
  readonly sizes: Surroundings['sizes']
  isHealed = false
  readonly #timeline = new Timeline()
  readonly #clock = new MachineClock(this.#timeline)
  readonly #counts: Record<string, number> = {}
  readonly #lines: string[] = []
  /** The paths of the files that a fault has corrupted. */
  readonly #corrupted = new Set<string>()
  #machine: Machine | undefined
  #doom: { changes: number; power: boolean } | undefined
  #judgedVersion = -1
  #steps = 0
  #violation: string | undefined

  constructor(random: Random, script: Script) {
    this.random = random
    this.disk = new SimDisk(random, {
      syncMaxMs: random.pick([2, 10, 40]),
      readMaxMs: random.pick([0, 0, 3]),
    })
    this.bucket = new SimBucket(random, () => this.#timeline.now)
    this.model = new Model(script)
    this.sizes = {
      fileBytesMin: random.pick([1, 12_000, 20_000]),
      shardFiles: random.int(2, 10),
      indexBufferBytes: random.pick([1, 2_000, 8_000]),
      segmentBytes: random.int(20_000, 120_000),
      keepBytes: random.pick([0, 0, 150_000]),
    }
  }

  readonly note = (text: string): void => {
    // The names of files are random, and a seed must replay to the letter.
    this.#lines.push(`${String(this.#timeline.now).padStart(7)} ${text.replace(/-[0-9a-f]{8,16}\b/g, '')}`)
  }

  readonly fail = (finding: string): void => {
    this.#violation ??= finding
  }

  readonly onChange = (): void => {
    if (this.#doom && --this.#doom.changes <= 0) this.#crash(this.#doom.power)
  }

  readonly onFatal = (): void => this.#crash(false)

  explains(code: string | undefined): boolean {
    const { writeErrors, diskFull, bitFlips } = this.disk.counts
    const isCorrupt = bitFlips + this.#corrupted.size > 0
    const isUnreachable =
      this.bucket.counts.bucketErrors + this.bucket.counts.falseUploads > 0 || 'lost segments' in this.#counts
    if (code === 'disk-full') return diskFull > 0
    if (code === 'store-damaged') return isCorrupt
    // Both also stand for a failure of the archiver or of a rebuild, which any fault may cause.
    const isAny = isCorrupt || isUnreachable || writeErrors + diskFull > 0
    return (code === 'store-failed' || code === 'archive-unavailable') && isAny
  }

  async run(): Promise<void> {
    const { random } = this
    const kinds = FAULTS.filter(() => random.chance(0.6))
    const everyMs = random.int(300, 2_000)
    this.#start()
    while (kinds.length > 0 && this.#timeline.now < FAULTS_MS && this.#violation === undefined) {
      await this.#pass(random.int(1, everyMs))
      const kind = random.pick(kinds)
      if (this.#inject(kind)) this.#count(kind)
    }
    this.isHealed = true
    this.#doom = undefined
    this.disk.heal()
    this.bucket.heal()
    this.note('everything is healed')
    // Only a new process reads all files and segments again.
    for (const step of [() => this.#recover(), () => this.#recover(), () => this.#check()])
      if (this.#violation === undefined) await step()
  }

  /** Returns false if there is nothing for this fault to hit. */
  #inject(kind: (typeof FAULTS)[number]): boolean {
    const { random, disk, bucket } = this
    const during = <T extends object>(target: T, field: keyof T, value: number | boolean) => {
      Object.assign(target, { [field]: value })
      this.#timeline.after(random.int(100, 2_500), () =>
        Object.assign(target, { [field]: value === true ? false : 0 }),
      )
    }
    this.note(`fault: ${kind}`)
    if (kind === 'kills' || kind === 'power cuts')
      this.#doom = { changes: random.int(1, 20), power: kind !== 'kills' }
    else if (kind === 'write errors') during(disk, 'writeErrors', 0.05)
    else if (kind === 'flipped records') during(disk, 'bitFlips', 0.01)
    else if (kind === 'bucket outages') during(bucket, 'isDown', true)
    else if (kind === 'flaky buckets') during(bucket, 'errors', 0.1)
    else if (kind === 'false uploads') during(bucket, 'falseUploads', 0.7)
    else if (kind === 'scrubs') this.#machine?.scrubber?.scrubNow()
    else if (kind === 'lost segments') return this.#loseSegment()
    else if (kind === 'full disks') {
      during(disk, 'full', true)
      // A node whose disk is filling frees blocks even if it cannot check their segment again.
      for (const object of bucket.objects.values()) object.excused &&= () => true
    } else return this.#corruptFile(kind === 'corrupt index files')
    return true
  }

  /** A node must start without the block. */
  #mayLose(height: number): boolean {
    return height < this.model.applied
  }

  #corruptFile(isIndex: boolean): boolean {
    const { disk } = this
    const paths = isIndex
      ? disk.files.paths(`${STORE}/index`).filter((path) => path.endsWith('.idx'))
      : this.model.script.steps.flatMap((_, height) => {
          const record = this.#mayLose(height) ? disk.record(blockKey(height), 'peek') : undefined
          return (record && disk.fileOf(record)) ?? []
        })
    const path = this.random.pick(paths.filter((each) => disk.files.peek(each)))
    if (path === undefined) return false
    this.note(`${path} is corrupt`)
    this.#corrupted.add(path)
    disk.files.corrupt(path)
    return true
  }

  #loseSegment(): boolean {
    const { disk, bucket } = this
    const object = this.random.pick([...bucket.objects.values()].filter(({ name }) => name))
    const name = object?.name
    if (!name || !object?.bytes || object.excused) return false
    const heights = Array.from({ length: name.last - name.first + 1 }, (_, i) => name.first + i)
    const freed = heights.filter((height) => disk.full || !disk.record(blockKey(height), 'peek'))
    const isInUse = freed.length < heights.length && this.#timeline.now - object.usedMs < UNUSED_MS
    if (isInUse || !heights.every((height) => this.#mayLose(height))) return false
    this.note(`the segment of blocks ${name.first} to ${name.last} is lost`)
    object.bytes = bucket.spoiled(object.bytes)
    object.excused = (height) => freed.includes(height)
    return true
  }

  #start(): void {
    this.note('starts')
    this.#machine = this.#newMachine()
    void this.#machine.start()
  }

  #newMachine(): Machine {
    return new Machine(new Life(NODE, 0, this.#timeline, this.#clock, () => {}), this)
  }

  #crash(power: boolean): void {
    if (!this.#machine) return
    this.note(power ? 'loses power' : 'dies')
    this.#machine.life.alive = false
    this.#machine = this.#doom = undefined
    this.disk.crash(power)
    if (power) this.bucket.cutPower()
    this.#timeline.after(this.random.int(1, 300), () => this.#start())
  }

  /** Waits until a scrub has passed, all blocks can be read, and no work is left. Then stops the process. */
  async #recover(): Promise<void> {
    const endMs = this.#timeline.now + RECOVERY_MS_MAX
    if (!this.#machine && this.#lines.at(-1)!.endsWith('stops')) this.#start()
    let waitsFor: string | undefined = 'a start'
    while (waitsFor !== undefined && this.#violation === undefined) {
      await this.#pass(1_000)
      const machine = this.#machine
      waitsFor = machine?.store
        ? await this.#finish(machine, () => this.#unfinished(machine), 'a start')
        : 'a start'
      if (waitsFor && this.#timeline.now > endMs)
        this.fail(`the store does not recover: it waits for ${waitsFor}`)
    }
    const machine = this.#machine
    if (!machine || this.#violation !== undefined) return
    const { segments, freed } = machine.store!.archive!.state
    Object.assign(this.#counts, { segments, 'freed blocks': freed })
    await this.#finish(machine, () => machine.stop(), undefined)
    machine.life.alive = false
    this.#machine = undefined
    this.note('stops')
  }

  async #unfinished(machine: Machine): Promise<string | undefined> {
    const { model, disk, bucket } = this
    const [store, scrubber, keeper] = [machine.store!, machine.scrubber!, machine.keeper!]
    if (model.applied < HEIGHT_MAX || model.pruning) return 'writes'
    if (scrubber.status.progress !== undefined) return 'a scrub'
    if (scrubber.status.scrubbed === undefined || scrubber.status.corruptBlocks > 0) {
      scrubber.scrubNow()
      return 'a scrub without findings'
    }
    try {
      for (let height = 0; height <= HEIGHT_MAX; height++) await machine.read(height)
      await store.indexes!.settle()
      keeper.checkNow()
      await sleep(machine.life, 1_000)
    } catch (error) {
      return `a read: ${errorMessage(error)}`
    }
    const { lostSegments, staleSegments, problem } = keeper.status
    if (lostSegments + staleSegments > 0 || problem) return `the archive: ${JSON.stringify(keeper.status)}`
    // A file stays if the record that points to it could not be read when it was replaced.
    const left = disk.counts.bitFlips === 0 ? leftOver(disk, bucket, model) : undefined
    return left && `a removal: ${left}`
  }

  async #check(): Promise<void> {
    const [machine, findings] = [this.#newMachine(), new Findings()]
    const check = async () => {
      const parts = await machine.openParts({
        onProblems: (problems) => {
          for (const { kind, file, what } of problems) findings.add(kind, file, what)
        },
      })
      const { genesis } = this.model.script
      return (
        await checkStore({ parts, genesis, name: NODE, suite: standInSuite, findings, onProgress() {} })
      ).height
    }
    const height = await this.#finish(machine, check, undefined)
    const [finding] = findings.kept
    if (finding) this.fail(`fsck finds: ${finding.where} ${finding.what}`)
    if (height !== HEIGHT_MAX) this.fail(`fsck reaches block ${height}`)
  }

  /** Lets time pass until `work` has ended. Returns `otherwise` if the process dies first. */
  async #finish<T>({ life }: Machine, work: () => Promise<T>, otherwise: T): Promise<T> {
    let ended: { result: T } | undefined
    void work().then((result) => {
      ended = { result }
    })
    const endMs = this.#timeline.now + RECOVERY_MS_MAX
    while (!ended && life.alive && this.#violation === undefined) {
      await this.#pass(50)
      if (this.#timeline.now > endMs) this.fail(`this never ends: ${work}`)
    }
    return ended ? ended.result : otherwise
  }

  async #pass(ms: number): Promise<void> {
    const { disk, bucket } = this
    const end = this.#timeline.now + ms
    // Work that has just begun may have no event yet, and the time would run away from it.
    await new Promise(setImmediate)
    for (let event = this.#timeline.next(end); event; event = this.#timeline.next(end)) {
      event.run()
      this.#steps++
      // Nothing waits for anything but promises and events, so afterwards all of them have run.
      await new Promise(setImmediate)
      const version = disk.version + disk.files.version + bucket.version
      const finding =
        version === this.#judgedVersion
          ? undefined
          : (blockAtRisk(disk, bucket, this.#corrupted) ?? indexAtRisk(disk))
      this.#judgedVersion = version
      if (finding) this.fail(finding)
      if (this.#violation !== undefined) return
    }
  }

  #count(kind: string): void {
    this.#counts[kind] = (this.#counts[kind] ?? 0) + 1
  }

  outcome(): StoreOutcome {
    const counts = Object.entries({ ...this.#counts, ...this.disk.files.counts })
    const faults = Object.fromEntries(counts.map(([kind, count]) => [`store: ${kind}`, count]))
    const [message, diagram] = [this.#violation, this.#lines.slice(-TRANSCRIPT_LINES).join('\n')]
    return { steps: this.#steps, faults, ...(message !== undefined && { violation: { message, diagram } }) }
  }
}
