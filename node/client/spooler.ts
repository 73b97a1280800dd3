/** Records through a spool: keeps contents under the caller's credential, and sends everything that this credential may. */
import type { Signer } from '../../src/crypto/suite.ts'
import { QatError } from '../../src/errors.ts'
import type { Stage } from '../api/stages.ts'
import { OperationError } from '../platform/operation-error.ts'
import { sentence } from '../platform/text.ts'
import { holderOf, type Spool, type SpoolQueue } from '../spool/spool.ts'
import type { Content, Result } from './content.ts'
import { githubToken } from './job-token.ts'
import { notify } from './notice.ts'
import { ledgerOf, readReply } from './replies.ts'
import { askUntil, type Target } from './rpc.ts'
import { queuesFor, sendAll } from './send-all.ts'
import { SpoolSender } from './spool-sender.ts'
import { type KeptFile, keepInSpool } from './spool-writer.ts'
import type { SubmitPolicy } from './submitter.ts'

export interface SpoolSettings {
  readonly signer?: Signer | undefined
  readonly policy: SubmitPolicy
  /** Ask GitHub Actions for a token for this audience; with `true`, for the name of the ledger. */
  readonly oidc?: true | string | undefined
  /** The name of the ledger, to sign before any node has answered. */
  readonly ledger?: string | undefined
  /** Whether a new temporary directory may replace a spool that cannot be written. */
  readonly mayUseTemporarySpool?: boolean
}

export interface Spooled {
  /** One for each content. */
  readonly results: readonly Result[]
  /** The directory of the spool that was used. */
  readonly spool: string
  /** Queues that this call could not send, because they belong to another token or key. */
  readonly leftBehind: readonly SpoolQueue[]
}

interface Kept {
  readonly hasGroups: boolean | undefined
  readonly contents: readonly Content[]
  readonly spool: Spool
  /** One for each content. */
  readonly files: readonly KeptFile[]
}

interface Sending {
  readonly target: Target
  readonly wait: Stage
  readonly endMs: number
}

export class Spooler {
  readonly #settings: SpoolSettings
  /** Resolves when all calls so far have had their turn. */
  #turns: Promise<unknown> = Promise.resolve()

  constructor(settings: SpoolSettings) {
    this.#settings = settings
  }

  async keep(
    contents: readonly Content[],
    spool: Spool,
    target: Target,
    hasGroups: boolean | undefined,
  ): Promise<Kept> {
    const keeping = { ...this.#settings, target, hasGroups, holder: this.#holder(target) }
    return { contents, hasGroups, ...(await keepInSpool(contents, spool, keeping)) }
  }

  async send({ contents, spool, files, hasGroups }: Kept, sending: Sending): Promise<Spooled> {
    const { signer, policy } = this.#settings
    const { target, wait, endMs } = sending
    const holder = this.#holder(target)
    const token = await this.#token(spool, sending)
    const authorized = { ...target, ...(typeof token === 'string' && { token }) }
    const isOwn = (queue: SpoolQueue, number: number): boolean =>
      files.some((file) => file.number === number && file.queue.files.dir === queue.files.dir)
    const sender = new SpoolSender(spool, {
      target: authorized,
      signer,
      policy,
      endMs,
      hasGroups,
      mayRegroup: isOwn,
    })
    const own = new Set(files.map(({ queue }) => queue.files.dir))
    const maySend = (queue: SpoolQueue) =>
      queue.key !== undefined || (queue.holder === holder && !queue.isImported)
    const all = await queuesFor(spool, target.rpc)
    const reason =
      token instanceof QatError
        ? token
        : await this.#inTurn(sending, () => sendAll(spool, sender, all.filter(maySend), own, wait))
    const results: Result[] = []
    for (const [i, file] of files.entries()) {
      const content = contents[i]!
      const events = 'events' in content ? content.events : []
      const verdicts = (await sender.verdictsOn(file, wait)) ?? reason ?? notSent()
      results.push(verdicts instanceof QatError ? { events, unconfirmed: verdicts } : { events, verdicts })
    }
    for (const { queue, number, reason } of sender.refused) {
      if (isOwn(queue, number)) continue
      const message = `The ledger refused an earlier event: ${sentence(reason)} See "qat agent spool status".`
      notify(target, { code: 'refused-earlier', level: 'info', message })
    }
    // So that later calls know which other addresses have the same ledger.
    if (reason === undefined && (await spool.ledgerAt(target.rpc)) === undefined)
      await sender.ledger().catch(() => undefined)
    // If the node has not answered, the queues that this call may send are just late.
    const lacksCredential = reason?.code === 'usage' && holder !== NOBODY
    const leftBehind = all.filter(
      (queue) => !own.has(queue.files.dir) && (!maySend(queue) || lacksCredential),
    )
    return { results, spool: spool.dir, leftBehind }
  }

  /**
   * Concurrent calls take turns, or each of them would send the events of all others. A call waits for its turn only until
   * its own deadline or signal.
   */
  async #inTurn<T>({ target: { signal }, endMs }: Sending, work: () => Promise<T>): Promise<T> {
    const before = this.#turns
    const done = new Promise<void>((resolve) => {
      const start = () => {
        clearTimeout(timer)
        signal?.removeEventListener('abort', start)
        resolve()
      }
      const timer = setTimeout(start, Math.max(0, endMs - performance.now()))
      signal?.addEventListener('abort', start)
      void before.then(start)
    }).then(() => {
      signal?.throwIfAborted()
      return work()
    })
    this.#turns = done.then(
      () => before,
      () => before,
    )
    return done
  }

  /**
   * For whom the node will sign. On a machine that several teams use, the call of one must not send events of another under
   * its own name. Events without any token wait for somebody who flushes the spool.
   */
  #holder({ token }: Target): string | undefined {
    const { signer, oidc } = this.#settings
    if (signer) return undefined
    if (token !== undefined) return holderOf(token)
    return oidc === undefined ? NOBODY : `job of ${process.env.GITHUB_REPOSITORY ?? 'GitHub'}`.slice(0, 64)
  }

  /** Returns the error if a token is needed and there is none, because the events are in the spool already. */
  async #token(spool: Spool, { target, endMs }: Sending): Promise<string | QatError | undefined> {
    const { signer, oidc, ledger } = this.#settings
    if (target.token !== undefined || signer) return target.token
    if (oidc === undefined) return noCredential()
    const leftMs = () => Math.max(1, Math.round(endMs - performance.now()))
    const ledgerName = async () =>
      ledger ??
      (await spool.ledgerAt(target.rpc)) ??
      readReply(await askUntil(target, 'access.get', () => ({}), leftMs()), ledgerOf)
    try {
      return await githubToken(oidc === true ? await ledgerName() : oidc, process.env, leftMs())
    } catch (error) {
      if (error instanceof QatError) return error
      throw error
    }
  }
}

const NOBODY = 'nobody'

export function noCredential(): OperationError {
  const message = 'Give --key to sign with your own key, or --token (QAT_TOKEN) to let the node sign.'
  return new OperationError('usage', message)
}

function notSent(): OperationError {
  return new OperationError('timed-out', 'It was not sent.')
}
