/** Keeps the events of a gateway in a spool on its disk, and sends them to the nodes as soon as one answers. */

import { randomBytes } from 'node:crypto'
import { keyId } from '../../../../src/crypto/keys.ts'
import type { Signer } from '../../../../src/crypto/suite.ts'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { inBatches, inGroups } from '../../../../src/ledger/batches.ts'
import { fillIn } from '../../../../src/ledger/filled-in.ts'
import { leavesOf } from '../../../../src/ledger/group.ts'
import { chainEvents } from '../../../../src/ledger/spool-chain.ts'
import type { Submission } from '../../../api/results.ts'
import { askGroupSupport } from '../../../client/group-support.ts'
import { NodeList } from '../../../client/nodes.ts'
import type { Target } from '../../../client/rpc.ts'
import { queuesFor, sendAll } from '../../../client/send-all.ts'
import { signAll, signEvents, submittable } from '../../../client/sign-input.ts'
import { SpoolSender } from '../../../client/spool-sender.ts'
import type { SubmitPolicy } from '../../../client/submitter.ts'
import type { EventAnswer, Principal } from '../../../kernel/service.ts'
import { untimely } from '../../../ledger/intake/event-time.ts'
import { answerFor, draftEvent, stampEvent } from '../../../ledger/intake/gateway.ts'
import { Backoff } from '../../../platform/backoff.ts'
import type { Clock } from '../../../platform/clock.ts'
import type { Logger } from '../../../platform/logger.ts'
import { SerialQueue } from '../../../platform/serial-queue.ts'
import { Wakeup } from '../../../platform/wakeup.ts'
import type { Appended, Spool } from '../../../spool/spool.ts'
import type { Received } from '../receive.ts'
import { replayKey } from '../repeated.ts'
import { type Senders, substituteOf } from './conflicts.ts'

export interface ForwarderOptions {
  readonly spool: Spool
  /** Name of the ledger. */
  readonly ledger: string
  /** The gateway's own key, which the ledger admits as a submitter. */
  readonly signer: Signer
  /** JSON-RPC addresses of nodes. If one does not answer, the next one gets the events. */
  readonly nodes: readonly string[]
  readonly senders: Senders
  readonly clock: Clock
  readonly logger: Logger
}

/** An event that waits for the disk. */
interface Waiting {
  readonly sender: Principal
  readonly event: JsonObject
  /** What the entry says about the sender. */
  readonly auth: JsonObject
  readonly resolve: (written: Written) => void
  readonly reject: (error: unknown) => void
}

/** An event on the disk, and the file of its entry. */
interface Written extends Appended {
  readonly submission: Submission
}

/** Limits one round: a node that hangs must hold back neither the other nodes nor the end of this process. */
const ROUND_MS = 10_000
/** Senders wait while a node is asked for its protocol version. */
const VERSION_MS = 250
const RETRY_MS = { min: 500, max: 2_000, random: Math.random }
/**
 * Entries have events of several senders, who were told that their events are safe. So a conflict of one must not harm the
 * others, and all wait until an admin admits the key.
 */
const POLICY: SubmitPolicy = { isPatient: false, onConflict: 'reject-event', onUnknownKey: 'defer' }
/** Somebody who has seen a delivery can repeat it. With this many others, it is written once more. */
const RECENT_MAX = 20_000

export class Forwarder {
  readonly #options: ForwarderOptions
  readonly #waiting: Waiting[] = []
  /** The newest events, by `replayKey`. */
  readonly #recent = new Map<string, Promise<Written>>()
  /** One at a time, because each event names the one before it. */
  readonly #writes = new SerialQueue()
  readonly #written: Wakeup
  readonly #nodes: NodeList

  constructor(options: ForwarderOptions) {
    this.#options = options
    this.#written = new Wakeup(options.clock)
    this.#nodes = new NodeList(options.nodes)
  }

  /**
   * Signs the events. Answers when they are on the disk, for each of them. Throws SpoolError.
   * @param clear the delivery before its encryption, by which a replay is recognized
   */
  submitEvents(received: Received, clear = received): Promise<readonly EventAnswer[]> {
    const answers = received.events.map((event, i) =>
      answerFor(() => this.#submitOnce(event, received.sender, replayKey(clear.events[i]!, clear))),
    )
    void this.#writes.run(() => this.#writeAll())
    return Promise.all(answers)
  }

  async #submitOnce(event: JsonObject, sender: Principal, key: string): Promise<Submission> {
    const earlier = this.#recent.get(key)
    if (earlier === undefined) {
      const written = this.#submit(event, sender)
      this.#recent.set(key, written)
      if (this.#recent.size > RECENT_MAX) this.#recent.delete(this.#recent.keys().next().value!)
      written.catch(() => this.#recent.delete(key))
      return (await written).submission
    }
    const { submission, queue, number } = await earlier
    if (!(await queue.files.discarded()).has(number)) return { ...submission, duplicate: true }
    // The ledger has refused it, and the operator has discarded it. Now it may be welcome.
    if (this.#recent.get(key) === earlier) this.#recent.delete(key)
    const again = this.#submitOnce(event, sender, key)
    void this.#writes.run(() => this.#writeAll())
    return again
  }

  async #submit(sent: JsonObject, principal: Principal): Promise<Written> {
    const { ledger, clock } = this.#options
    // For its checks alone: what is filled in here depends on the place in the spool.
    const { claim } = stampEvent(sent, principal, ledger, clock.now())
    const error = untimely([claim], clock.now())
    if (error) throw error
    const { name, claims } = principal
    const auth = { authtype: 'api_key', authid: name, ...(claims !== undefined && { authclaims: claims }) }
    const { promise, resolve, reject } = Promise.withResolvers<Written>()
    this.#waiting.push({ event: draftEvent(sent), auth, sender: principal, resolve, reject })
    return promise
  }

  /** Events that came during the last write share signatures. */
  async #writeAll(): Promise<void> {
    const waiting = new Map(this.#waiting.splice(0).map((each) => [fillIn(each.event, each.auth), each]))
    const all = [...waiting.keys()]
    const { spool, nodes } = this.#options
    const target = { rpc: nodes[0]!, nodes: new NodeList([this.#nodes.current]) }
    const hasGroups =
      all.length > 1 ? (await askGroupSupport(target, spool, VERSION_MS))?.hasGroups : undefined
    for (const events of hasGroups ? inGroups(all) : inBatches(all, (event) => waiting.get(event)!.sender)) {
      await this.#write(
        events.map((event) => waiting.get(event)!),
        hasGroups,
      )
    }
  }

  async #write(waiting: readonly Waiting[], hasGroups: boolean | undefined): Promise<void> {
    const { spool, ledger, signer, nodes, clock } = this.#options
    const events = waiting.map(({ event }) => event)
    let ids: readonly string[] = []
    let file: Appended
    try {
      file = await spool.append({ rpc: nodes[0]!, key: keyId(signer.publicKey) }, async (last, queue) => {
        const random = (hasGroups ?? (await spool.ledgerWithGroupsAt(nodes[0]!))) ? randomBytes : undefined
        const chained = chainEvents(events, queue, last, formatInstant(clock.now()), random)
        const stamped = chained.events.map((event, i) => fillIn(event, waiting[i]!.auth))
        // Only here may a batch be mixed.
        const entries =
          hasGroups === false
            ? [await signEvents(stamped, ledger, signer)]
            : await signAll(stamped, ledger, signer, hasGroups)
        ids = entries.flatMap(leavesOf).flatMap(({ id, claims }) => claims.map(() => id))
        return { last: chained.last, waiting: { signed: entries.map(submittable) } }
      })
    } catch (error) {
      for (const { reject } of waiting) reject(error)
      return
    }
    for (const [i, { resolve }] of waiting.entries())
      resolve({ ...file, submission: { id: ids[i]!, status: 'pending' } })
    this.#written.notify()
  }

  /** Sends what waits until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    const { logger } = this.#options
    const nodes = this.#nodes
    const target: Target = {
      rpc: nodes.current,
      nodes,
      onNotice: ({ code, message }) => logger.warn({ code, error: message }, 'a node does not respond'),
    }
    const backoff = new Backoff(RETRY_MS)
    while (!signal.aborted) {
      const since = this.#written.version
      const node = nodes.current
      const problem = await this.#send(target)
      if (problem === undefined) backoff.reset()
      else {
        logger.warn({ from: node, error: problem }, 'events are waiting in the spool')
        nodes.leave(node)
      }
      if (since !== this.#written.version) continue
      await this.#written.wait({ ms: problem === undefined ? undefined : backoff.next(), signal })
    }
  }

  /** Resolves to true once the substitute is on the disk, or if none is needed. */
  async #replace(event: JsonObject): Promise<boolean> {
    const substitute = substituteOf(event, this.#options.senders)
    if (typeof substitute !== 'object') return substitute === 'repeated'
    const facts = { from: substitute.sender.name, event: event.id }
    this.#options.logger.warn(facts, 'the ledger has another event with this id, and gets a substitute')
    return (await this.submitEvents(substitute)).every((answer) => !('error' in answer))
  }

  /** Returns what went wrong, if anything. */
  async #send(target: Target): Promise<string | undefined> {
    const { spool, signer, logger } = this.#options
    const sender = new SpoolSender(spool, {
      target,
      signer,
      policy: POLICY,
      replace: (event) => this.#replace(event),
      endMs: performance.now() + ROUND_MS,
    })
    const queues = await queuesFor(spool, target.rpc)
    // First all go to the node's disk, one after the other. Then they are ordered together.
    for (const queue of queues) await sender.send(queue, 'pending')
    const problem = await sendAll(spool, sender, queues, new Set())
    for (const { number, reason } of sender.refused) {
      const facts = { from: target.nodes!.current, number, code: reason.code, error: reason.message }
      logger.error(facts, 'the ledger refused an event: see "qat agent spool status"')
    }
    return problem?.message
  }
}
