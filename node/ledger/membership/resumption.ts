/**
 * Lets a node whose store has forgotten signatures go on with its old keys, where recovery.ts would demand new ones. It asks
 * every other validator what it has signed and how far the ledger is, catches up, and then enters a later term than any
 * of theirs.
 *
 * This believes the other validators: one that lies, or that is left out although it lives, can make the node contradict
 * itself. So it is done only on the operator's word, or where new keys could never be admitted.
 */
import { TERM_LEAP_MAX } from '../../../consensus/config.ts'
import { decodeAcknowledgement } from '../../../src/ledger/acknowledgement.ts'
import type { Envelope } from '../../../src/ledger/dsse.ts'
import { type Membership, orderingQuorum } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { decodeVote } from '../../../src/ledger/vote.ts'
import { checkpointOf } from '../../../src/notes/checkpoint.ts'
import type { Network } from '../../net/network.ts'
import type { Checkpointed, LedgerStore, Recovering } from '../../store/ledger-store.ts'
import { decodeHeld } from '../evidence/own-signatures.ts'
import type { Announcements } from '../gossip/announcements.ts'
import { encodeRequest } from '../wire/requests.ts'

const REQUEST_TIMEOUT_MS = 2_000

/** Whether the other validators are too few to admit new keys of this one. */
export function isIndispensable(membership: Membership, name: string): boolean {
  return membership.validatorByName.has(name) && orderingQuorum(membership) === membership.validators.length
}

/** Such a node has no peer from which it could fetch a later rotation, or who could admit other keys. */
export function isOnlyValidator({ validators }: Membership, name: string): boolean {
  return validators.length === 1 && validators[0]!.name === name
}

/** For the only validator, if it lacks the keys that its store names. */
export const OTHER_KEYS =
  'The store names other keys for the only validator than its data directory has. So the node serves reads, proofs and ' +
  'audits, but records nothing. To record again, stop it, and put back node.key and cosigner.key from the time of the ' +
  'backup, or run "qat node restore --force" with a backup from the time of its present keys.'

/** The validators that a marked node must hear before it goes on with its keys. Undefined if it needs new keys. */
export function validatorsToAsk(
  mark: Recovering,
  membership: Membership,
  name: string,
): string[] | undefined {
  const isRebuilt = mark.why === 'restored' || mark.why === 'repaired'
  const without = mark.without ?? (isRebuilt && isIndispensable(membership, name) ? [] : undefined)
  if (without === undefined) return undefined
  return [...membership.validatorByName.keys()].filter((other) => other !== name && !without.includes(other))
}

/** Upper bounds of what the node has signed. */
export interface Signed {
  readonly term: number
  readonly cosigned: Checkpointed
  /** All validators that were asked still have the inherited locks of their upgrade, so this node needs one, too. */
  readonly inherits: boolean
}

/** What one validator has said. */
interface Answer {
  readonly term: number
  /** The tree size that this node must reach. */
  readonly size: number
  readonly checkpoints: readonly Checkpointed[]
  readonly inherits: boolean
}

export interface ResumptionPorts {
  readonly name: string
  readonly mark: Recovering
  readonly store: Pick<LedgerStore, 'members' | 'tip'>
  readonly network: Pick<Network, 'request'>
  readonly announcements: Pick<Announcements, 'all'>
  readonly term: () => number
  readonly hasLeader: () => boolean
}

export class Resumption {
  readonly #ports: ResumptionPorts
  readonly #answers = new Map<string, Answer>()

  constructor(ports: ResumptionPorts) {
    this.#ports = ports
  }

  /** For the operator: what the node waits for. Undefined if it needs new keys instead. */
  get note(): string | undefined {
    const asked = this.#asked
    if (asked === undefined) return undefined
    const missing = asked.filter((name) => !this.#answers.has(name))
    const waits =
      missing.length === 0
        ? 'it must catch up.'
        : `it must hear from ${missing.join(', ')}. If one is gone permanently, or was restored as ` +
          'well, stop this node, and run "qat node restore" again with "--force --without NAME".'
    return `This store may have forgotten what the node has signed. Before the node signs again, ${waits}`
  }

  /** Asks those that have not answered. Returns undefined until all have, and the node has caught up with them. */
  async attempt(): Promise<Signed | undefined> {
    const { store, term } = this.#ports
    const missing = this.#asked?.filter((name) => !this.#answers.has(name)) ?? []
    await Promise.all(missing.map((name) => this.#ask(name)))
    // The blocks that came meanwhile may have changed the validators.
    if (!this.#asked?.every((name) => this.#answers.has(name))) return undefined
    const answers = [...this.#answers.values()]
    if (answers.some(({ size }) => size > store.tip.size)) return undefined
    const cosigned = answers
      .flatMap(({ checkpoints }) => checkpoints)
      .reduce<Checkpointed>((largest, each) => (each.size > largest.size ? each : largest), store.tip)
    const inherits = answers.length > 0 && answers.every((answer) => answer.inherits)
    return { term: Math.max(term(), ...answers.map((answer) => answer.term)), cosigned, inherits }
  }

  get #asked(): string[] | undefined {
    const { mark, store, name } = this.#ports
    return validatorsToAsk(mark, store.members.newest, name)
  }

  async #ask(name: string): Promise<void> {
    const { announcements, network, term, hasLeader } = this.#ports
    // A validator that has forgotten signatures itself announces nothing.
    const said = announcements.all().find((heard) => heard.said.name === name)?.said
    if (!said) return
    try {
      const request = encodeRequest({ kind: 'signatures' })
      const answer = await network.request(name, request, REQUEST_TIMEOUT_MS)
      const { statements, notes, inherits = false } = decodeHeld(answer)
      const highest = Math.max(said.term, ...statements.map(termOf))
      if (highest > term() + TERM_LEAP_MAX) return
      // Without a leader, only final blocks can be fetched.
      const size = hasLeader() ? said.size : said.finalSize
      this.#answers.set(name, { term: highest, size, checkpoints: notes.map(checkpointOf), inherits })
    } catch {
      // The next attempt asks again.
    }
  }
}

function termOf({ payloadType, payload }: Envelope): number {
  return (payloadType === PAYLOAD_TYPES.vote ? decodeVote(payload) : decodeAcknowledgement(payload)).term
}
