/** What the ledger says about the vault: the rules in force, the erasures, and which nodes have carried them out. */

import { isSendersFault } from '../../../src/errors.ts'
import { envelopeFromJson } from '../../../src/ledger/dsse.ts'
import {
  decisionIn,
  ERASURE_DECISION,
  type Erasure,
  readErasure,
  readVaultRules,
  VAULT_DECISION,
  type VaultRules,
} from '../../../src/ledger/vault-decisions.ts'
import { byPrecedence, type FinalDecision } from '../../api/decisions.ts'
import { ownEvent } from '../../api/own-event.ts'
import type { EntryView } from '../../api/results.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { Projection, queryAll } from '../../kernel/projection.ts'
import { ERASED_TYPE } from './erased-event.ts'

export interface DecidedRules extends VaultRules, FinalDecision {
  /** The entry that holds the decision. */
  readonly entry: EntryView
}

export interface DecidedErasure extends Erasure {
  readonly entry: EntryView
  /** All keys up to this time are to be destroyed, in ms since 1970. */
  readonly untilMs: number
}

export interface Progress {
  readonly done: string[]
  readonly pending: string[]
}

/** Decisions of the vault, and a few others. */
const DECISIONS = VAULT_DECISION.replace(/vault\..*$/, '*')

export class Decided {
  readonly #kernel: Pick<Kernel, 'reader'>
  /** In the order of the ledger. Each entry is read once, since everybody may log events of these types. */
  readonly #rules: DecidedRules[] = []
  readonly #erasures: DecidedErasure[] = []
  readonly #projection: Projection

  constructor(kernel: Pick<Kernel, 'reader'>) {
    this.#kernel = kernel
    this.#projection = new Projection(kernel, {
      filter: { type: DECISIONS },
      until: 'final',
      apply: (entry) => {
        const [rules, erasure] = [rulesIn(entry), erasureIn(entry)]
        if (rules) this.#rules.push(rules)
        if (erasure) this.#erasures.push(erasure)
      },
    })
  }

  /** Undefined until the admins have decided about the vault. */
  async rules(): Promise<DecidedRules | undefined> {
    await this.#projection.update()
    return this.#rulesBefore(Number.POSITIVE_INFINITY)
  }

  /** The newest first. One with many keys comes several times. */
  async erasures(id?: string): Promise<readonly DecidedErasure[]> {
    await this.#projection.update()
    return this.#erasures.filter((erasure) => id === undefined || erasure.id === id).toReversed()
  }

  /** In the order of the ledger, without the first `count`. */
  async erasuresAfter(count: number): Promise<readonly DecidedErasure[]> {
    await this.#projection.update()
    return this.#erasures.slice(count)
  }

  /** When the newest erasure was recorded, in ms since 1970; 0 if there is none. */
  async lastErasureMs(): Promise<number> {
    await this.#projection.update()
    return this.#erasures.at(-1)?.untilMs ?? 0
  }

  /**
   * Which holders have destroyed the keys of an erasure, and which have yet to say so. Nodes that became holders later have
   * none of its keys.
   */
  async progress(id: string): Promise<Progress> {
    const done = new Set<string>()
    for await (const view of queryAll(this.#kernel.reader, {
      type: ERASED_TYPE,
      subject: id,
      order: 'desc',
    })) {
      const node = ownEvent(view)?.node
      if (node !== undefined) done.add(node)
    }
    const first = (await this.erasures(id)).at(-1)
    const then = first && this.#rulesBefore(first.entry.index!)
    const now = (await this.rules())?.holders ?? []
    const pending = (then?.holders ?? []).filter((holder) => now.includes(holder) && !done.has(holder))
    return { done: [...done].sort(), pending }
  }

  #rulesBefore(index: number): DecidedRules | undefined {
    const earlier = this.#rules.filter((rules) => rules.index < index)
    return earlier.toSorted(byPrecedence).at(-1)
  }
}

/** Undefined also if the admins have signed something that is no rule. Then the one before holds. */
function rulesIn(entry: EntryView): DecidedRules | undefined {
  try {
    const decision = decisionIn(envelopeFromJson(entry.entry), VAULT_DECISION)
    return decision && { ...readVaultRules(decision.data), entry, index: entry.index!, event: decision }
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}

/** The erasure that an entry decides; undefined for all others. */
export function erasureIn(entry: EntryView): DecidedErasure | undefined {
  try {
    const decision = decisionIn(envelopeFromJson(entry.entry), ERASURE_DECISION)
    return decision && { ...readErasure(decision), entry, untilMs: Date.parse(entry.recorded!) }
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}
