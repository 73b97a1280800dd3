/**
 * A queue of a spool: a folder with the events of one submitter for one node, in their order. Several processes may
 * write and read it at once, without a lock.
 *
 * A writer writes a complete file under the name of a draft, and links it to the next number; only one can have that.
 * A sender removes a file once the ledger has its events, but never the newest file: the next writer needs its number
 * and hash. Nor does it remove a file while an older draft is there. So a writer that was stopped for long cannot take a
 * number again that was free, taken and removed meanwhile.
 *
 * Many writers at once would mostly lose that race, and one of them could lose it for minutes. So they take turns, in the
 * order in which they came. A turn only saves work: a writer whose turn was taken away, because others thought that it was
 * killed, does no harm.
 */

import { randomBytes } from 'node:crypto'
import {
  appendFile,
  link,
  mkdir,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  utimes,
  writeFile,
} from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Link } from '../../src/ledger/spool-chain.ts'
import { BATCH_EVENTS_MAX } from '../../src/limits.ts'
import { createFile, syncFolder, writeDurably } from '../platform/durable-file.ts'
import { systemCode } from '../platform/system-code.ts'
import { decodeRecord, encodeRecord, type Refusal, type SpoolRecord, type Waiting } from './record.ts'
import { SpoolError } from './spool-error.ts'

/** A folder with more files takes too long to list. Entries of the usual size take 50 to 300 MB. */
const FILES_MAX = 50_000
/** A writer takes some milliseconds. An older draft is from one that was killed. */
const DRAFT_MS_MAX = 600_000
const FILE = /^(\d{10})\.json$/
const DRAFT = /^(\d{10})\.[0-9a-f]{12}\.draft$/
/** How long others wait for a writer that may have been killed. */
const TURN_MS_MAX = 1_000
/** How often a writer looks whether it is next, for each writer before it. */
const TURN_POLL_MS = 5
const TURN_POLL_MS_MAX = 250
const TURNS = 'turns'
const REFUSED = 'refused'
const REPEATED = 'repeated'
const DISCARDED = 'discarded'

/** What a writer puts into a file, and the last event in it. */
export interface Written {
  readonly last: Link
  readonly waiting: Waiting
}

interface Listing {
  /** Numbers of the files, in ascending order. */
  readonly files: readonly number[]
  /** The numbers that drafts are for. */
  readonly drafts: readonly number[]
}

export class Queue {
  readonly dir: string

  constructor(dir: string) {
    this.dir = dir
  }

  /**
   * Writes a file behind the newest one, and resolves with its number when it is on the disk. `make` gets the newest
   * event, and is called again if another writer was faster. Throws SpoolError full, or damaged if the newest file is.
   */
  async append(make: (last: Link) => Promise<Written>): Promise<number> {
    const turn = await this.#takeTurn()
    try {
      for (;;) {
        const number = await this.#tryAppend(make)
        if (number !== undefined) return number
      }
    } finally {
      await rm(join(this.dir, TURNS, turn), { force: true })
    }
  }

  /** Waits until all earlier writers are done. Returns the name of this writer's turn. */
  async #takeTurn(): Promise<string> {
    const dir = join(this.dir, TURNS)
    const own = `${String(Date.now()).padStart(15, '0')}.${randomBytes(6).toString('hex')}`
    await mkdir(dir, { mode: 0o700 }).catch(ignore('EEXIST'))
    await writeFile(join(dir, own), '', { flag: 'wx', mode: 0o600 })
    let seen = { first: '', atMs: 0 }
    for (;;) {
      const turns = (await readdir(dir)).sort()
      const before = turns.indexOf(own)
      // Others may have thought that this writer was killed.
      if (before <= 0) return own
      const first = turns[0]!
      if (seen.first !== first) seen = { first, atMs: performance.now() }
      else if (performance.now() - seen.atMs > TURN_MS_MAX) {
        await Promise.all(turns.slice(0, before).map((turn) => removeIfOld(join(dir, turn))))
      }
      await sleep(Math.min(TURN_POLL_MS * before, TURN_POLL_MS_MAX))
      // Shows the others that this writer still waits.
      const now = new Date()
      await utimes(join(dir, own), now, now).catch(ignore('ENOENT'))
    }
  }

  async #tryAppend(make: (last: Link) => Promise<Written>): Promise<number | undefined> {
    const last = await this.#last()
    const next = last.number + 1
    const draft = join(this.dir, `${nameOf(next)}.${randomBytes(6).toString('hex')}.draft`)
    const file = await open(draft, 'wx', 0o600)
    try {
      // From here on nobody removes file `next`. So if it does not exist now, it never did.
      if ((await this.#last()).number !== last.number) return undefined
      const { last: newest, waiting } = await make(last)
      await file.writeFile(encodeRecord({ last: newest, time: Date.now(), waiting }))
      await file.sync()
      await link(draft, this.pathOf(next))
      await syncFolder(this.dir)
      return next
    } catch (error) {
      // Another writer has the number, or the draft was removed because it was too old.
      if (systemCode(error) === 'EEXIST' || systemCode(error) === 'ENOENT') return undefined
      throw error
    } finally {
      await file.close()
      await rm(draft, { force: true })
    }
  }

  /** The newest event. */
  async #last(): Promise<Link> {
    for (;;) {
      const { files } = await this.list()
      if (files.length >= FILES_MAX) {
        const message = `The spool ${this.dir} is full: ${files.length} entries wait in it. Run "qat agent spool flush".`
        throw new SpoolError('spool-full', message, { waiting: files.length })
      }
      const newest = files.at(-1)
      if (newest === undefined) return { number: 0 }
      const record = await this.read(newest)
      if (record === 'damaged') {
        throw new SpoolError('spool-damaged', `${this.pathOf(newest)} is corrupt.`, { number: newest })
      }
      // It may have been removed since a newer one came.
      if (record) return record.last
    }
  }

  async list(): Promise<Listing> {
    // Another process may just have removed or renamed the folder.
    const names = await readdir(this.dir).catch(ignore('ENOENT'))
    const numbers = (pattern: RegExp) =>
      (names ?? []).flatMap((name) => {
        const number = pattern.exec(name)?.[1]
        return number === undefined ? [] : [Number(number)]
      })
    return { files: numbers(FILE).sort((a, b) => a - b), drafts: numbers(DRAFT) }
  }

  /** How many files wait. Only the oldest ones are read, since files are emptied in their order. */
  async countWaiting(): Promise<number> {
    const { files } = await this.list()
    for (const [i, number] of files.entries()) {
      const record = await this.read(number)
      if (record === 'damaged' || record?.waiting) return files.length - i
    }
    return 0
  }

  /** Returns undefined if there is no such file any more. */
  async read(number: number): Promise<SpoolRecord | 'damaged' | undefined> {
    return readRecord(this.pathOf(number))
  }

  /** The ledger has what these files contain. They are removed; of the newest file, only its content. */
  async settle(...numbers: readonly number[]): Promise<void> {
    const { files, drafts } = await this.list()
    const bound = Math.min(files.at(-1) ?? 0, ...drafts)
    // Also those that were emptied while they were the newest.
    for (const number of files.filter((each) => each <= Math.max(...numbers))) {
      const record = await this.read(number)
      if (record === undefined || record === 'damaged') continue
      if (record.waiting && !numbers.includes(number)) continue
      if (number < bound) await rm(this.pathOf(number), { force: true })
      else if (record.waiting) await this.#empty(number, record)
    }
  }

  async #empty(number: number, { last, time }: SpoolRecord): Promise<void> {
    const draft = join(this.dir, `.${randomBytes(6).toString('hex')}`)
    await writeDurably(draft, encodeRecord({ last, time }), 0o600)
    await rename(draft, this.pathOf(number))
  }

  /** Moves what the ledger refuses out of the way of the events behind it. */
  async setAside(number: number, refusal: Refusal, recorded: readonly number[] = []): Promise<void> {
    const record = await this.read(number)
    if (record === undefined) return
    await mkdir(join(this.dir, REFUSED), { recursive: true, mode: 0o700 })
    const path = this.pathOf(number, true)
    if (record === 'damaged') {
      await link(this.pathOf(number), path).catch(ignore('EEXIST'))
      if (number !== (await this.list()).files.at(-1)) await rm(this.pathOf(number), { force: true })
      return
    }
    await rm(path, { force: true })
    await writeDurably(path, encodeRecord({ ...record, refusal, recorded }), 0o600).catch(ignore('EEXIST'))
    await syncFolder(join(this.dir, REFUSED))
    await this.settle(number)
  }

  /** What was set aside, by number. */
  async refused(): Promise<Map<number, SpoolRecord | 'damaged'>> {
    const names = await readdir(join(this.dir, REFUSED)).catch(() => [])
    const found = new Map<number, SpoolRecord | 'damaged'>()
    for (const name of names.sort()) {
      const number = Number(FILE.exec(name)?.[1])
      const record = number > 0 ? await readRecord(join(this.dir, REFUSED, name)) : undefined
      if (record) found.set(number, record)
    }
    return found
  }

  /** Notes that the ledger had these events already, from elsewhere. So their numbers are not missing there. */
  async noteRepeated(first: number, last: number): Promise<void> {
    await this.#note(REPEATED, first, last)
  }

  /** The numbers of events that the ledger had already. */
  repeated(): Promise<Set<number>> {
    return this.#noted(REPEATED)
  }

  /**
   * Removes files that were set aside, and keeps the numbers of their events. So the gap in the ledger has an explanation
   * here.
   */
  async discardRefused(files: readonly number[]): Promise<void> {
    for (const [number, record] of await this.refused()) {
      if (!files.includes(number)) continue
      await this.#note(DISCARDED, number, record === 'damaged' ? number : record.last.number)
      await rm(this.pathOf(number, true), { force: true })
    }
  }

  /** The numbers of events that the ledger refused and the user discarded. */
  discarded(): Promise<Set<number>> {
    return this.#noted(DISCARDED)
  }

  async #note(name: string, first: number, last: number): Promise<void> {
    await appendFile(join(this.dir, name), `${first} ${last}\n`, { mode: 0o600, flush: true })
  }

  async #noted(name: string): Promise<Set<number>> {
    const lines = await readFile(join(this.dir, name), 'utf8').catch(() => '')
    const numbers = new Set<number>()
    for (const [, first, last] of lines.matchAll(/^(\d{1,10}) (\d{1,10})$/gm)) {
      const end = Math.min(Number(last), Number(first) + BATCH_EVENTS_MAX)
      for (let number = Number(first); number <= end; number++) numbers.add(number)
    }
    return numbers
  }

  /** Adds a file of another spool as it was there. */
  async adopt(number: number, record: SpoolRecord): Promise<void> {
    const path = this.pathOf(number, record.refusal !== undefined)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    await createFile(path, encodeRecord(record), 0o600)
  }

  /** Lets what was set aside wait again. It comes before newer events. */
  async restoreRefused(): Promise<void> {
    for (const [number, record] of await this.refused()) {
      if (record === 'damaged') continue
      const { last, time, waiting } = record
      const path = this.pathOf(number)
      // The newest file is not removed, so it may be there without its content.
      const draft = join(this.dir, `.${randomBytes(6).toString('hex')}`)
      await writeDurably(draft, encodeRecord({ last, time, ...(waiting && { waiting }) }), 0o600)
      await rename(draft, path)
      await rm(this.pathOf(number, true), { force: true })
    }
  }

  /** Removes the drafts of writers that were killed. */
  async removeOldDrafts(): Promise<void> {
    for (const name of await readdir(this.dir)) {
      if (!DRAFT.test(name) && !/^\.[0-9a-f]{12}$/.test(name)) continue
      const path = join(this.dir, name)
      const found = await stat(path).catch(() => undefined)
      if (found && Date.now() - found.mtimeMs > DRAFT_MS_MAX) await rm(path, { force: true })
    }
  }

  pathOf(number: number, isRefused = false): string {
    return join(this.dir, ...(isRefused ? [REFUSED] : []), `${nameOf(number)}.json`)
  }
}

function nameOf(number: number): string {
  return String(number).padStart(10, '0')
}

async function readRecord(path: string): Promise<SpoolRecord | 'damaged' | undefined> {
  let bytes: Uint8Array
  try {
    bytes = await readFile(path)
  } catch (error) {
    if (systemCode(error) === 'ENOENT') return undefined
    throw error
  }
  try {
    return decodeRecord(bytes)
  } catch {
    return 'damaged'
  }
}

/** Removes the turn of a writer that was killed, or works for long. */
async function removeIfOld(path: string): Promise<void> {
  const found = await stat(path).catch(ignore('ENOENT'))
  if (found && Date.now() - found.mtimeMs > TURN_MS_MAX) await rm(path, { force: true })
}

function ignore(code: string) {
  return (error: unknown) => {
    if (systemCode(error) !== code) throw error
  }
}
