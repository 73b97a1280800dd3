/** Submissions of clients: admits an entry, and answers when it has reached the stage that the client asked for. */

import { errorCode, errorMessage, type QatError, RefusedError } from '../../src/errors.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import type { ForeignEnvelope } from '../../src/ledger/foreign-envelope.ts'
import { leavesOf } from '../../src/ledger/group.ts'
import type { EntrySubmission, Submission } from '../api/results.ts'
import type { Stage } from '../api/stages.ts'
import { type Sender, ServiceError } from '../kernel/service.ts'
import { boundedLog } from '../platform/bounded-log.ts'
import { BoundedMap } from '../platform/bounded-map.ts'
import type { Clock } from '../platform/clock.ts'
import type { Logger } from '../platform/logger.ts'
import { StoreError } from '../store/ledger-store.ts'
import { EventBatches, type EventBatchesPorts } from './intake/event-batches.ts'
import type { StampedEvent } from './intake/gateway.ts'
import { answerForLeaf, answerForLeaves, withEventAnswers } from './intake/group-answers.ts'
import type { Pool } from './intake/pool.ts'
import type { EntryVerdict, Rejection } from './intake/verdict.ts'
import { type Answer, isAtLeast, type Place, type Waiters } from './intake/waiters.ts'
import { DISK_CHECK_MS, type Lifecycle } from './lifecycle.ts'
import type { LedgerMeters } from './meters/meters.ts'
import { type LedgerReader, notFound } from './reading/reader.ts'
import type { Replica } from './replica/replica.ts'

/** Rejections that are remembered for later questions. */
const REJECTIONS_MAX = 4_096
/** Retry time while this node is no member, or its keys are replaced. Both may be so only for a moment. */
const OUTSIDE_RETRY_MS = 5_000

export interface SubmissionsPorts extends Pick<EventBatchesPorts, 'gateway' | 'hasGroups' | 'randomBytes'> {
  /** Whether the node is about to restart with another key of its gateway. */
  readonly replacesGateway: () => Promise<boolean>
  /** What to do if the ledger does not know the gateway's key. */
  readonly gatewayNote: () => string | undefined
  readonly pool: Pool
  readonly waiters: Waiters
  readonly lifecycle: {
    readonly replica: Pick<Replica, 'standing' | 'finalSize' | 'submit' | 'judge' | 'keep' | 'signers'>
  } & Pick<Lifecycle<Replica>, 'suspended' | 'failed'>
  readonly reader: () => Pick<LedgerReader, 'indexOf' | 'place'>
  readonly clock: Clock
  readonly metrics: LedgerMeters
  readonly logger: Logger
}

export class Submissions {
  readonly #ports: SubmissionsPorts
  /** By entry id: entries that were admitted here and will not be ordered. */
  readonly #rejections = new BoundedMap<string, Rejection>(REJECTIONS_MAX)

  readonly #batches: EventBatches
  readonly #logger: Logger

  constructor(ports: SubmissionsPorts) {
    this.#ports = ports
    this.#logger = boundedLog(ports.logger, ports.clock.elapsed)
    const { gateway, hasGroups, randomBytes, pool, lifecycle, clock } = ports
    this.#batches = new EventBatches({
      gateway,
      hasGroups,
      randomBytes,
      clock,
      admit: (entry, keep, sender) => this.#admit(entry, keep, sender),
      judge: (event) => lifecycle.replica.judge(event),
      sentBy: (sender) => pool.sentBy(sender),
      hasPending: () => pool.size > 0,
    })
  }

  /**
   * Admits an entry. Answers when it has reached `stage`, or after `timeoutMs` with the stage that it has then. Throws
   * RefusedError, ServiceError overloaded, or ServiceError unavailable while the disk fails or this node is no member.
   */
  async submit(entry: Entry, stage: Stage, timeoutMs: number, sender?: Sender): Promise<EntrySubmission> {
    const leftMs = this.#countdown(timeoutMs)
    const admit = () => this.#admit(entry, stage === 'pending', sender)
    return withEventAnswers(
      entry,
      await this.#take(() => this.#follow(entry.id, stage, leftMs(), admit), sender),
    )
  }

  /**
   * Like `submit`, for an event that the gateway signs. Events that arrive at the same time share a signature. The answer is
   * about the event's own leaf in a group, or has its place in a batch entry.
   */
  submitEvent(event: StampedEvent, stage: Stage, timeoutMs: number, sender: Sender): Promise<Submission> {
    const leftMs = this.#countdown(timeoutMs)
    return this.#take(async () => {
      const seated = this.#batches.add(event, sender, stage === 'pending', leftMs())
      for (;;) {
        const { seat } = seated
        try {
          const found = await seat
          if ('outcome' in found) return await this.#answerVerdict('', found, stage, leftMs())
          const { id, leafId, position, of, admission } = found
          // An event that has moved on need not wait for the answers about the others.
          const admit = () => admission.then((verdict) => (seated.seat === seat ? verdict : split(id)))
          const answer = await this.#follow(id, stage, leftMs(), admit)
          if (seated.seat === seat) {
            if (answer.id !== id || of === 1) return answer
            return leafId
              ? answerForLeaf(answer, leafId, of - position + 1)
              : { ...answer, event: { position, of } }
          }
        } catch (error) {
          if (seated.seat === seat) throw await this.#gatewayFault(error)
        }
        // The event has gone on to another entry.
      }
    })
  }

  /**
   * The ledger may not know the gateway's key. That is no fault of the sender. Either the next key is in force, or an admin
   * has to admit this one.
   */
  async #gatewayFault(error: unknown): Promise<unknown> {
    if (!(error instanceof RefusedError) || error.code !== 'unknown-key') return error
    if (!(await this.#ports.replacesGateway())) {
      const note = this.#ports.gatewayNote()
      return note === undefined ? error : new RefusedError('unknown-key', note, error.facts, { cause: error })
    }
    return new ServiceError('unavailable', 'This node is rotating its gateway key. Try again shortly.', {
      retryAfterMs: OUTSIDE_RETRY_MS,
      reason: 'new-keys',
      ...UNTAKEN,
    })
  }

  #countdown(timeoutMs: number): () => number {
    const { clock } = this.#ports
    const endMs = clock.elapsed() + timeoutMs
    return () => Math.max(0, endMs - clock.elapsed())
  }

  /** Counts a submission, and refuses it while this node cannot take any. */
  async #take(submit: () => Promise<Submission>, sender?: Sender): Promise<Submission> {
    const { lifecycle, metrics } = this.#ports
    try {
      const { suspended } = lifecycle
      if (suspended) throw unavailable(suspended, UNTAKEN)
      if (lifecycle.replica.standing === 'outside') throw outside()
      const submission = await this.#retry(submit)
      metrics.submissions.inc({ outcome: 'ok' })
      return submission
    } catch (error) {
      this.#refused(error, sender)
      // A repeated event is compared with the recorded one. If that is corrupt, the scrubber repairs it or stops the node.
      if (!(error instanceof StoreError) || error.code === 'store-damaged') throw error
      lifecycle.failed(error)
      throw unavailable(error)
    }
  }

  /** Submits again if the entry with the same events, which was there first, has been rejected meanwhile. */
  async #retry(submit: () => Promise<Submission>): Promise<Submission> {
    for (;;) {
      try {
        return await submit()
      } catch (error) {
        if (!(error instanceof EarlierRejected)) throw error
      }
    }
  }

  /** Finds who signed an envelope: see Intake.signers. A failure counts as a submission, because none follows. */
  async signers(envelope: ForeignEnvelope, sender?: Sender): Promise<string[]> {
    const { lifecycle } = this.#ports
    try {
      return await lifecycle.replica.signers(envelope, sender)
    } catch (error) {
      this.#refused(error, sender)
      throw error
    }
  }

  #refused(error: unknown, sender?: Sender): void {
    const code = errorCode(error)
    this.#ports.metrics.submissions.inc({ outcome: code })
    if (code !== 'bad-signature' && code !== 'unknown-key') return
    const facts = { from: sender?.name, code, error: errorMessage(error) }
    this.#logger.warn(facts, 'an entry is refused because of its signature or key')
  }

  /** An entry is in an applied block now. */
  ordered(id: string, place: Place): void {
    this.#batches.recorded(id)
    this.#ports.waiters.ordered(id, place)
  }

  /** An entry that was admitted here will never be ordered. Answers those who wait for it, and remembers why. */
  rejected(id: string, rejection: Rejection, eventIds: readonly string[] = []): void {
    const found = this.#batches.rejected(id) ? split(id) : rejection
    const duplicates = rejection.outcome === 'duplicate' ? rejection.events : undefined
    // A conflict names the entry of one event, which says nothing about the others.
    const ofEvent =
      found.outcome === 'conflict' ? ({ outcome: 'refused', error: found.error } as const) : found
    const reject = (leaf: string, why: Rejection): void => {
      this.#rejections.set(leaf, why)
      this.#ports.waiters.rejected(leaf, why)
    }
    for (const [i, leaf] of eventIds.entries()) reject(leaf, duplicates?.[i] ?? ofEvent)
    reject(id, found)
  }

  /** The error about an entry that this node does not have. It says why, if the entry was rejected lately. */
  notFound(id: string): ServiceError {
    const rejection = this.#rejections.get(id)
    return rejection ? notRecorded(id, rejection) : notFound(id)
  }

  /**
   * Answers when an entry has reached `stage`, or after `timeoutMs` with the stage that it has then. If the entry is a
   * duplicate, the answer is about the entry that holds its events. Throws ServiceError not-found, or RefusedError.
   */
  reach(id: string, stage: Stage, timeoutMs: number): Promise<Submission> {
    return this.#reach(id, stage, timeoutMs)
  }

  /** Waits for an entry that `admit` hands in. */
  async #follow(
    id: string,
    stage: Stage,
    timeoutMs: number,
    admit: () => Promise<EntryVerdict>,
  ): Promise<Submission> {
    const { waiters, metrics, clock } = this.#ports
    const start = clock.elapsed()
    if (stage === 'pending') {
      const admission = await admit()
      // It may have been rejected on its way to the disk.
      const verdict = (admission.outcome === 'admitted' && this.#rejections.get(id)) || admission
      if (verdict.outcome === 'admitted') return { id, status: 'pending' }
      return this.#answerVerdict(id, verdict, stage, timeoutMs)
    }
    // Registered before the entry leaves this node, so that it misses nothing.
    const wait = waiters.wait(id, stage, timeoutMs)
    try {
      const verdict = await admit()
      if (verdict.outcome !== 'admitted') return await this.#answerVerdict(id, verdict, stage, timeoutMs)
      const answer = await wait.answer
      if (answer && 'stage' in answer) {
        const seconds = (clock.elapsed() - start) / 1000
        const histogram = answer.stage === 'final' ? metrics.finalSeconds : metrics.orderSeconds
        histogram.observe(seconds, metrics.steps?.traceOf(id))
      }
      return await this.#conclude(id, answer, stage, timeoutMs)
    } finally {
      wait.giveUp()
    }
  }

  #admit(entry: Entry, keep: boolean, sender?: Sender): Promise<EntryVerdict> {
    // It may be admitted this time.
    for (const { id } of leavesOf(entry)) this.#rejections.delete(id)
    return this.#ports.lifecycle.replica.submit(entry, keep, sender)
  }

  /** The answer about an entry that was not admitted as a new one. */
  async #answerVerdict(
    id: string,
    verdict: Exclude<EntryVerdict, { outcome: 'admitted' }>,
    stage: Stage,
    timeoutMs: number,
  ): Promise<Submission> {
    if (verdict.outcome === 'known') return this.#reach(id, stage, timeoutMs)
    if ('error' in verdict) throw verdict.error
    if (verdict.events) {
      const answers = verdict.events.map((each) => this.#answerVerdict(id, each, stage, timeoutMs))
      return answerForLeaves(await Promise.all(answers))
    }
    // The other entry may be known to the leader alone so far. Then this node waits for it as for any other.
    const other = { id: verdict.id, status: 'pending' } as const
    const answer = await this.#reach(verdict.id, stage, timeoutMs, other).catch((error: unknown) => {
      const isRejected = this.#rejections.get(verdict.id) !== undefined && error instanceof RefusedError
      throw isRejected ? new EarlierRejected(error.code, error.message, error.facts) : error
    })
    // The other entry may be a duplicate itself.
    const isThere = answer.id === verdict.id && verdict.event !== undefined
    return { ...answer, duplicate: true, ...(isThere && { event: verdict.event }) }
  }

  /** @param unknown the answer if this node does not know the entry; without it that is an error */
  async #reach(id: string, stage: Stage, timeoutMs: number, unknown?: Submission): Promise<Submission> {
    const { waiters } = this.#ports
    const wait = waiters.wait(id, stage, timeoutMs)
    try {
      const now = await this.#look(id, unknown)
      if ('outcome' in now) return await this.#answerVerdict(id, now, stage, timeoutMs)
      if (isAtLeast(now.status, stage)) return now
      if (now.index !== undefined) waiters.ordered(id, { index: now.index, height: now.height! })
      return await this.#conclude(id, await wait.answer, stage, timeoutMs, unknown)
    } finally {
      wait.giveUp()
    }
  }

  /** The answer after a wait. */
  async #conclude(
    id: string,
    answer: Answer,
    stage: Stage,
    timeoutMs: number,
    unknown?: Submission,
  ): Promise<Submission> {
    const found = answer ?? (await this.#look(id, unknown))
    if ('outcome' in found) return this.#answerVerdict(id, found, stage, timeoutMs)
    return 'stage' in found ? { id, status: found.stage, ...found.place } : found
  }

  /** The present stage of an entry, or why it will not be ordered. */
  async #look(id: string, unknown?: Submission): Promise<Submission | Rejection> {
    const { pool, lifecycle } = this.#ports
    const reader = this.#ports.reader()
    const index = await reader.indexOf(id)
    if (index === undefined) {
      const pooled = pool.withLeaf(id)
      if (pooled) {
        await lifecycle.replica.keep(pooled.id)
        // It may have been ordered during the write.
        return pool.get(pooled.id) ? { id, status: 'pending' } : this.#look(id, unknown)
      }
      const found = this.#rejections.get(id) ?? unknown
      if (found) return found
      // It may have been ordered since the search for its index.
      if ((await reader.indexOf(id)) !== undefined) return this.#look(id, unknown)
      throw notFound(id)
    }
    const { height } = await reader.place(index)
    return { id, status: index < lifecycle.replica.finalSize ? 'final' : 'ordered', index, height }
  }
}

/** What a client learns that asks for an entry whose events have gone on to others. */
function split(id: string): Rejection {
  const message =
    `Entry ${id} was dropped, because another entry has some of its events. Each event gets into a new ` +
    'entry. Submit the event again to learn which: it is recorded only once.'
  return { outcome: 'refused', error: new RefusedError('event-conflict', message, { id }) }
}

/** An event is the same as one of an earlier entry, but that entry was rejected. */
class EarlierRejected extends RefusedError {}

function notRecorded(id: string, rejection: Rejection): ServiceError {
  const { code, message } =
    rejection.outcome === 'duplicate'
      ? { code: 'duplicate', message: 'The event is already recorded.' }
      : rejection.error
  const recordedAs = rejection.outcome === 'refused' ? undefined : rejection.id
  const instead = recordedAs === undefined ? '' : ` Its event is recorded in entry ${recordedAs}.`
  return new ServiceError('not-found', `Entry ${id} was not recorded. ${message}${instead}`, {
    id,
    refusal: code,
    ...(recordedAs === undefined ? {} : { recordedAs }),
  })
}

/** Tells the client that this request cannot have recorded the entry. */
const UNTAKEN = { taken: false } as const

function unavailable(cause: QatError, facts: { readonly taken?: false } = {}): ServiceError {
  const message = `This node accepts no entries at the moment. ${cause.message}`
  return new ServiceError('unavailable', message, {
    retryAfterMs: 2 * DISK_CHECK_MS,
    reason: cause.code,
    ...facts,
  })
}

function outside(): ServiceError {
  const message =
    "This node's keys are not in the membership, so it cannot submit entries. It may be replacing them, or catching up: use another node."
  return new ServiceError('unavailable', message, {
    retryAfterMs: OUTSIDE_RETRY_MS,
    reason: 'not-a-member',
    ...UNTAKEN,
  })
}
