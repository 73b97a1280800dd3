/**
 * Notices that nothing is ordered or becomes final, and tells the operator why in a sentence: nobody leads, or
 * cosignatures are missing. A change of membership is the hard case, because the validators before it have to certify
 * its checkpoint.
 */
import type { Configuration } from '../../../consensus/types.ts'
import type { Network } from '../../net/network.ts'
import type { Clock } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import type { Certifier } from '../finality/certifier.ts'
import type { Uncertified } from '../finality/missing-cosignatures.ts'
import type { ValidatorClocks } from '../finality/validator-clocks.ts'
import type { Signing } from './signing.ts'

/** Longer than an election or a round of cosignatures takes while a quorum is online. */
const STALL_MS = 10_000

export interface StallDetectorPorts {
  readonly name: string
  readonly certifier: Pick<Certifier, 'size' | 'uncertified'>
  readonly network: Pick<Network, 'peers'>
  readonly clock: Pick<Clock, 'elapsed'>
  readonly logger: Logger
  readonly leader: () => string | undefined
  /** The validators, and how many of them it takes to elect a leader. */
  readonly configuration: () => Pick<Configuration, 'voters' | 'quorum'>
  /** Says whose clock is wrong, which may be the reason. */
  readonly clocks: Pick<ValidatorClocks, 'note'>
  /** Says what this node cannot sign, which may be the reason, too. */
  readonly signing: Pick<Signing, 'note'>
}

export class StallDetector {
  readonly #ports: StallDetectorPorts
  #leaderlessSince: number | undefined
  /** The final size while something ordered is not final, and since when it has not grown. */
  #waiting: { readonly size: number; readonly since: number } | undefined
  #note: string | undefined
  #isStalled = false

  constructor(ports: StallDetectorPorts) {
    this.#ports = ports
  }

  /** For the operator; undefined if all is well. */
  get note(): string | undefined {
    return this.#note
  }

  /** Whether nothing has been ordered, or has become final, for STALL_MS. */
  get isStalled(): boolean {
    return this.#isStalled
  }

  /** Call this every few seconds. */
  check(): void {
    const { certifier, clock, clocks, signing, logger, leader } = this.#ports
    const now = clock.elapsed()
    this.#leaderlessSince = leader() === undefined ? (this.#leaderlessSince ?? now) : undefined
    const uncertified = certifier.uncertified
    if (!uncertified) this.#waiting = undefined
    else if (this.#waiting?.size !== certifier.size) this.#waiting = { size: certifier.size, since: now }
    const isOld = (since: number | undefined) => since !== undefined && now - since >= STALL_MS
    let why: string | undefined
    if (isOld(this.#leaderlessSince)) why = this.#leaderless()
    else if (uncertified && isOld(this.#waiting?.since)) why = notFinal(uncertified)
    this.#isStalled = why !== undefined
    const note =
      [clocks.note, signing.note, why].filter((found) => found !== undefined).join(' ') || undefined
    if (note !== undefined && note !== this.#note) logger.warn({ kind: 'stall' }, note)
    this.#note = note
  }

  #leaderless(): string {
    const { name, network } = this.#ports
    const { voters, quorum: needed } = this.#ports.configuration()
    const reached = network.peers().filter((peer) => voters.includes(peer))
    const count = reached.length + (voters.includes(name) ? 1 : 0)
    const who = `this node reaches ${reached.length > 0 ? reached.join(', ') : 'none of the others'}`
    const away = voters.filter((voter) => voter !== name && !reached.includes(voter))
    const offline = away.length > 0 ? `, and not ${away.join(', ')}` : ''
    const advice =
      count < needed
        ? 'Start those that are down, or repair the network. If they have moved, name their addresses under "peers" in qat.yaml.'
        : 'Run "qat status" against each of them, and see their logs.'
    return (
      `Nobody leads, so nothing is ordered. That requires ${needed} of ${voters.length} ` +
      `validators; ${who}${offline}. ${advice}`
    )
  }
}

function notFinal(uncertified: Uncertified): string {
  const { size, quorum, signed, missing, boundary, elsewhere } = uncertified
  if (elsewhere.length > 0 && signed.length + missing.length < quorum) {
    return (
      `The newest blocks here differ from those that ${elsewhere.join(', ')} signed, and neither are ` +
      'final: more validators are Byzantine, or have lost what they had signed, than this ledger ' +
      'tolerates. Nothing final is lost. Keep the directories of all nodes, and see ' +
      '"qat ledger evidence list".'
    )
  }
  const who = signed.length > 0 ? `${signed.join(', ')} signed` : 'nobody signed'
  const absent = missing.join(', ')
  return boundary
    ? `The membership change up to size ${size} is not certified, and until then nothing newer is ` +
        `final. That requires ${quorum} of the validators from before the change; ${who}. Start others of ` +
        `them: ${absent}.`
    : `Ordered entries do not become final. That requires ${quorum} cosignatures; ${who}. Missing: ${absent}.`
}
