/** Sends what waits in a spool, in its order. A queue stops at the first event that cannot be sent now. */
import { keyId } from '../../src/crypto/keys.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorMessage, QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import { audienceOf } from '../../src/ledger/audience.ts'
import { GROUP_EVENTS_MAX } from '../../src/limits.ts'
import { RpcError } from '../api/errors.ts'
import { EVENTS_PER_CALL_MAX } from '../api/limits.ts'
import { reached, type Stage } from '../api/stages.ts'
import { OperationError } from '../platform/operation-error.ts'
import { isSystemError } from '../platform/system-code.ts'
import { DAMAGED, eventsIn, type Waiting } from '../spool/record.ts'
import type { Spool, SpoolQueue } from '../spool/spool.ts'
import { SpoolError } from '../spool/spool-error.ts'
import type { LedgerFacts } from './replies.ts'
import type { KeptFile } from './spool-writer.ts'
import {
  CALL_CHARS_MAX,
  isShortOf,
  notReached,
  Submitter,
  type Submitting,
  summaryOf,
  type Verdict,
} from './submitter.ts'

export interface Sending extends Pick<Submitting, 'target' | 'policy' | 'endMs' | 'hasGroups'> {
  readonly signer?: Signer | undefined
  /** Whether the key may sign events that another machine has exported. */
  readonly signsImported?: boolean
  /**
   * Whether a signed file may be signed again, in a group with its neighbours. By default none may: the process that wrote it
   * may be sending it, too, and would be told that its event is a duplicate.
   */
  readonly mayRegroup?: (queue: SpoolQueue, number: number) => boolean
  /** Takes an event whose id the ledger has for another one. If it resolves to true, the event is not dead-lettered. */
  readonly replace?: (event: JsonObject) => Promise<boolean>
}

/** With less time than this, no node can answer. */
const ANSWER_MS_MIN = 20
/** Events of the first call. If no node answers, more files would be read in vain, by every call while it is down. */
const FIRST_CALL_EVENTS = 8
/** The next calls have so many times more, so that a call of `qat log` after an outage keeps to its time limit. */
const GROWTH = 4
/** Files that are removed together, since each removal lists the folder. After a crash they are sent again. */
const SETTLED_TOGETHER = 64

/** A file whose events are on their way. */
interface Item {
  readonly number: number
  /** Number of its last event. */
  readonly last: number
  readonly waiting: Waiting
}

export class SpoolSender {
  readonly #sending: Sending
  readonly #submitter: Submitter
  /** By `fileKey`. */
  readonly #verdicts = new Map<string, readonly Verdict[]>()
  /** What the ledger refused for good. */
  readonly refused: { readonly queue: SpoolQueue; readonly number: number; readonly reason: QatError }[] = []

  constructor(spool: Spool, sending: Sending) {
    this.#sending = sending
    const onLedger = ({ ledger, hasGroups }: LedgerFacts) =>
      spool.rememberLedger(sending.target.rpc, ledger, hasGroups)
    this.#submitter = new Submitter({ ...sending, onLedger })
  }

  /** How many files the ledger has taken. */
  get sent(): number {
    return [...this.#verdicts.values()].filter((each) => !(summaryOf(each, 'ordered') instanceof RpcError))
      .length
  }

  /** The name of the node's ledger. */
  ledger(): Promise<string> {
    return this.#submitter.ledger()
  }

  /** What the ledger has said about a file; undefined unless it has refused it, ordered it, or brought it to `stage`. */
  async verdictsOn(file: KeptFile, stage: Stage): Promise<readonly Verdict[] | undefined> {
    const verdicts =
      this.#verdicts.get(fileKey(file.queue, file.number)) ?? (await this.#askAgain(file, stage))
    const enough = stage === 'pending' ? stage : 'ordered'
    return verdicts?.some((each) => isShortOf(each, enough)) ? undefined : verdicts
  }

  /** Another sender may have emptied the file. Submitting its content again records nothing, and tells where it is. */
  async #askAgain({ queue, number, parcel }: KeptFile, stage: Stage): Promise<Verdict[] | undefined> {
    try {
      const record = await queue.files.read(number)
      if (record === 'damaged' || record?.waiting) return undefined
      const [verdicts] = await this.#submitter.submit([parcel], stage, this.#signerFor(queue, parcel))
      return verdicts!.map((each) => {
        if (each instanceof RpcError) return each
        const { duplicate: _, ...submission } = each
        return submission
      })
    } catch (error) {
      if (error instanceof QatError || isSystemError(error)) return undefined
      throw error
    }
  }

  /**
   * Sends the files of a queue, and removes what the ledger has. Returns why it stopped early, if it did.
   * @param stage to wait for; the ledger has an event for good once it is ordered
   */
  async send(queue: SpoolQueue, stage: Stage = 'ordered'): Promise<QatError | undefined> {
    const { files } = queue
    const settled: number[] = []
    const settle = async () => {
      if (settled.length > 0) await files.settle(...settled.splice(0))
    }
    try {
      for await (const call of this.#calls(queue)) {
        if (performance.now() + ANSWER_MS_MIN > this.#sending.endMs) return outOfTime()
        const parcels = call.map(({ waiting }) => waiting)
        const verdicts = await this.#submitter.submit(parcels, stage, this.#signerFor(queue, parcels[0]!))
        for (const [i, { number }] of call.entries()) this.#verdicts.set(fileKey(queue, number), verdicts[i]!)
        for (const [i, { number, last }] of call.entries()) {
          const verdict = summaryOf(verdicts[i]!, stage)
          if (verdict instanceof RpcError) {
            // The other events of the file are not safe before they are ordered.
            if (verdicts[i]!.some((each) => isShortOf(each, 'ordered'))) continue
            const refusals = await this.#replaceConflicting(parcels[i]!, verdicts[i]!)
            const reason = refusals.find((each) => each !== undefined)
            if (reason) {
              const recorded = refusals.flatMap((each, position) => (each ? [] : [position]))
              await files.setAside(number, { code: reason.code, message: reason.message }, recorded)
              this.refused.push({ queue, number, reason })
            } else {
              await files.noteRepeated(number, last)
              settled.push(number)
            }
          } else if (reached(verdict, 'ordered')) {
            if (verdict.duplicate) await files.noteRepeated(number, last)
            settled.push(number)
          } else if (stage !== 'pending') return notReached(verdict, 'ordered')
        }
        if (settled.length >= SETTLED_TOGETHER) await settle()
      }
      return undefined
    } catch (error) {
      if (error instanceof QatError) return error
      if (!isSystemError(error)) throw error
      return new SpoolError('spool-unusable', `${files.dir} is not usable: ${errorMessage(error)}`)
    } finally {
      // What stays is sent again, which does no harm.
      await settle().catch(() => undefined)
    }
  }

  /** Hands conflicting events to `replace`. Returns for each verdict the refusal that remains, if any. */
  #replaceConflicting(waiting: Waiting, verdicts: readonly Verdict[]): Promise<(RpcError | undefined)[]> {
    const events = this.#sending.replace ? eventsIn(waiting) : []
    const remaining = verdicts.map(async (verdict, i) => {
      if (!(verdict instanceof RpcError)) return undefined
      const isReplaced = verdict.code === 'event-conflict' && (await this.#sending.replace?.(events[i]!))
      return isReplaced ? undefined : verdict
    })
    return Promise.all(remaining)
  }

  /**
   * Files that one call can submit: several if their events can share groups, or if the node signs them as one batch. A node may
   * order the batches of one call as it likes, and the events of a spool are to stand in the ledger in their order.
   */
  async *#calls(queue: SpoolQueue): AsyncGenerator<Item[]> {
    const { files, key } = queue
    let call: Item[] = []
    let [count, bytes] = [0, 0]
    // With a key, the second file already needs a response from the node.
    let most = key === undefined ? FIRST_CALL_EVENTS : GROUP_EVENTS_MAX
    let audience: string | undefined
    for (const number of (await files.list()).files) {
      const record = await files.read(number)
      if (record === 'damaged') {
        await files.setAside(number, DAMAGED)
        continue
      }
      if (!record?.waiting) continue
      const { waiting } = record
      const events = this.#mayShare(queue, number, waiting) ? eventsIn(waiting) : []
      const audiences = new Set(events.map((event) => audienceOf(event)))
      const [only] = key === undefined && audiences.size === 1 ? audiences : []
      const size = JSON.stringify(events).length
      const fits =
        count > 0 && events.length > 0 && count + events.length <= most && bytes + size <= CALL_CHARS_MAX
      const joins = fits && ((only !== undefined && only === audience) || (await this.#submitter.hasGroups()))
      if (call.length > 0 && !joins) {
        yield call
        if (key === undefined) most = Math.min(GROWTH * most, EVENTS_PER_CALL_MAX)
        call = []
        count = 0
        bytes = 0
      }
      audience = only
      call.push({ number, last: record.last.number, waiting })
      count += events.length
      bytes += size
    }
    if (call.length > 0) yield call
  }

  /** Whether the events of a file may share a signature with those of others. */
  #mayShare(queue: SpoolQueue, number: number, waiting: Waiting): boolean {
    if ('events' in waiting) return true
    return this.#hasKeyOf(queue) && this.#sending.mayRegroup?.(queue, number) === true
  }

  #hasKeyOf({ key, isImported }: SpoolQueue): boolean {
    const { signer, signsImported = false } = this.#sending
    // Anybody can write the name of a key into an exported spool, so the name alone is no order to sign.
    return signer !== undefined && keyId(signer.publicKey) === key && (!isImported || signsImported)
  }

  /**
   * The signer for what waits in a queue; undefined if it is signed already or the node signs it. Throws OperationError `usage`
   * if the credential that it needs is missing.
   */
  #signerFor(queue: SpoolQueue, waiting: Waiting): Signer | undefined {
    const { key, isImported } = queue
    const { signer, target } = this.#sending
    if (this.#hasKeyOf(queue)) return signer
    if ('signed' in waiting) return undefined
    if (key !== undefined) {
      const how = isImported ? '--key and, if you trust who exported it, --imported' : '--key'
      throw needs(`the key ${key}: give ${how}`, { key })
    }
    if (target.token === undefined) throw needs('a token: give --token or set QAT_TOKEN')
    return undefined
  }
}

function fileKey({ files }: SpoolQueue, number: number): string {
  return `${files.dir} ${number}`
}

function needs(what: string, facts: Record<string, unknown> = {}): OperationError {
  return new OperationError('usage', `The waiting events need ${what}.`, facts)
}

function outOfTime(): OperationError {
  return new OperationError('timed-out', 'The timeout expired before everything was sent.')
}
