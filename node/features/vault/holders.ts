/** Asks the holders of the erasure key store, one of which may be this node. */
import { utf8 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import { type Json, type JsonObject, object, parseJson } from '../../../src/json.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { ServiceError } from '../../kernel/service.ts'
import { inParts } from '../../platform/in-parts.ts'
import { SerialQueue } from '../../platform/serial-queue.ts'
import type { Decided } from './decided.ts'

export const FEATURE = 'vault'
export const ANSWER_BYTES_MAX = 4_194_304
/** See `Kernel.askPeer`. */
const QUESTION_BYTES_MAX = 59_000
/** A holder that is slower counts as absent. */
const ANSWER_MS = 5_000
/** For questions that make it write. A sender that gives up makes new keys, which only adds to the load. */
const WRITE_MS = 20_000
/** How long a majority waits for the other holders, if their answers are wanted. */
const OTHERS_MS = 1_000
/** Questions about lists at a time. Nodes have other questions for each other, too. */
const LANES = 16

/**
 * What nodes ask each other. The answers are JSON, too. `more` has further items of the same question. A holder that has yet to
 * see the erasure of `erasedMs` does not answer.
 */
type Question =
  | { readonly keep: Json; readonly more?: Json }
  | { readonly readers: Json; readonly more?: Json }
  | { readonly people: Json; readonly erasedMs: number }
  | { readonly pseudonyms: string; readonly erasedMs: number }
  | { readonly get: string }
  | { readonly find: Json }
  | { readonly announced: string }
  | { readonly saltsOf: string }
  | { readonly ids: string; readonly erasedMs: number }

export interface Answered<T> {
  readonly holder: string
  readonly found: T
}

interface Counting<T> {
  /** Whether enough of the answers are equal. */
  readonly agree?: (answers: readonly T[], needed: number) => boolean
  /** Whether the answers of the other holders are wanted, too. */
  readonly wantsAll?: (answers: readonly T[]) => boolean
}

export class Holders {
  readonly #kernel: Pick<Kernel, 'name' | 'askPeer'>
  readonly #decided: Pick<Decided, 'rules'>
  readonly #answer: (question: JsonObject) => Promise<JsonObject>
  readonly #lanes = Array.from({ length: LANES }, () => new SerialQueue())
  #next = 0

  /** @param answer gives this node's own answer */
  constructor(
    kernel: Pick<Kernel, 'name' | 'askPeer'>,
    decided: Pick<Decided, 'rules'>,
    answer: (question: JsonObject) => Promise<JsonObject>,
  ) {
    this.#kernel = kernel
    this.#decided = decided
    this.#answer = answer
  }

  async all(): Promise<readonly string[]> {
    const rules = await this.#decided.rules()
    if (rules) return rules.holders
    const message =
      'This ledger has no erasure key store: its admins have not named readers and holders yet. See: ' +
      'qat privacy vault set --help'
    throw new ServiceError('not-found', message)
  }

  async others(): Promise<readonly string[]> {
    return (await this.all()).filter((holder) => holder !== this.#kernel.name)
  }

  async ask(
    holder: string,
    question: Question,
    timeoutMs = 'keep' in question || 'people' in question ? WRITE_MS : ANSWER_MS,
  ): Promise<JsonObject> {
    if (holder === this.#kernel.name) return this.#answer({ ...question })
    const answer = await this.#kernel.askPeer(holder, FEATURE, utf8(JSON.stringify(question)), timeoutMs)
    return object(parseJson(answer, ANSWER_BYTES_MAX), 'The response')
  }

  /** Returns an answer for each item. A holder of an earlier release ignores `more`, and is asked item by item. */
  async askEach(
    holder: string,
    name: 'keep' | 'readers',
    [item, ...more]: readonly Json[],
  ): Promise<JsonObject[]> {
    const about = (each: Json) => (name === 'keep' ? { keep: each } : { readers: each })
    const first = await this.ask(holder, { ...about(item!), more })
    const given = Array.isArray(first.more) ? first.more : []
    const answers = [first]
    for (const [i, each] of more.entries())
      answers.push(object(given[i] ?? (await this.ask(holder, about(each))), 'The response'))
    return answers
  }

  /** Splits a list into parts that fit into a question, and joins their results. */
  async inQuestions<T extends Json, R>(items: readonly T[], ask: (part: T[]) => Promise<R[]>): Promise<R[]> {
    const parts = inParts(items, QUESTION_BYTES_MAX, (item) => Buffer.byteLength(JSON.stringify(item)) + 1)
    const results = parts.map((part) => this.#lanes[this.#next++ % LANES]!.run(() => ask(part)))
    return (await Promise.all(results)).flat()
  }

  /** The answers of a majority, in the order of the holders. Throws ServiceError `unavailable` if there is none. */
  async majority<T>(ask: (holder: string) => Promise<T>, counting: Counting<T> = {}): Promise<Answered<T>[]> {
    const holders = await this.all()
    const needed = Math.floor(holders.length / 2) + 1
    const answers = new Map<string, T>()
    const failures = new Map<string, string>()
    const isEnough = () => answers.size >= needed && (counting.agree?.([...answers.values()], needed) ?? true)
    let timer: NodeJS.Timeout | undefined
    await new Promise<void>((resolve) => {
      const count = () => {
        if (answers.size + failures.size === holders.length || failures.size > holders.length - needed)
          resolve()
        else if (!isEnough()) return
        else if (!counting.wantsAll?.([...answers.values()])) resolve()
        else timer ??= setTimeout(resolve, OTHERS_MS)
      }
      for (const holder of holders)
        void ask(holder)
          .then(
            (found) => answers.set(holder, found),
            (error: unknown) => failures.set(holder, `${holder}: ${errorMessage(error)}`),
          )
          .then(count)
    })
    clearTimeout(timer)
    if (isEnough())
      return holders.flatMap((holder) =>
        answers.has(holder) ? [{ holder, found: answers.get(holder)! }] : [],
      )
    const problem =
      answers.size >= needed
        ? `Fewer than ${needed} of ${holders.length} nodes that keep keys have given the same response.`
        : `Only ${answers.size} of ${holders.length} nodes that keep keys have responded, and ${needed} are needed.`
    throw new ServiceError('unavailable', [problem, ...failures.values()].join(' '))
  }
}
