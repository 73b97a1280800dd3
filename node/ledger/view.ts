/** What a node reports about itself, its cluster and its ledger: see `LedgerView`. */

import { toBase64 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { formatInstant } from '../../src/json.ts'
import { memberToJson } from '../../src/ledger/member.ts'
import { isHybrid } from '../../src/ledger/membership.ts'
import { RULES } from '../../src/ledger/rules.ts'
import type { ClusterStatus, GenesisView, MembershipView, NodeStatus } from '../api/results.ts'
import type { Outbox } from '../kernel/outbox.ts'
import type { LedgerView } from '../kernel/service.ts'
import type { Network } from '../net/network.ts'
import type { Clock } from '../platform/clock.ts'
import type { Ending } from '../platform/expiry.ts'
import { VERSION } from '../platform/version.ts'
import type { LedgerStore } from '../store/ledger-store.ts'
import type { FinalLeaves } from './epochs/final-leaves.ts'
import type { EvidenceCollector } from './evidence/evidence.ts'
import { ONLINE_MS } from './gossip/announcements.ts'
import type { Pool } from './intake/pool.ts'
import type { Lifecycle } from './lifecycle.ts'
import { gatewayNote } from './membership/gateway-note.ts'
import { isMember } from './membership/standing.ts'
import type { MembershipWatch } from './membership-watch.ts'
import { readinessOf } from './readiness.ts'
import type { LedgerReader } from './reading/reader.ts'
import type { Replica } from './replica/replica.ts'

export interface ViewPorts {
  readonly name: string
  readonly store: LedgerStore
  readonly network: Pick<Network, 'peers' | 'releaseOf' | 'incompatibleNote'>
  readonly clock: Pick<Clock, 'now'>
  readonly pool: Pick<Pool, 'size'>
  readonly gateway: Signer
  readonly outbox: Pick<Outbox, 'size'>
  readonly lifecycle: Pick<Lifecycle<Replica>, 'replica' | 'suspended' | 'isHeld'>
  readonly members: Pick<MembershipWatch, 'standingIn' | 'recoveryNote'>
  readonly evidence: () => Pick<EvidenceCollector, 'accusations'>
  readonly reader: () => Pick<LedgerReader, 'policy'>
  readonly epochs: Pick<FinalLeaves, 'isActive' | 'known'>
  /** The newest rules for blocks that this release knows. */
  readonly rules?: number
  /** Certificates that end soon. */
  readonly endings?: (() => readonly Ending[]) | undefined
  readonly warnings?: (() => string[]) | undefined
  readonly archiveStart?: (() => ClusterStatus['archiveStart']) | undefined
  /** What the scrubber has found. */
  readonly scrubbed?: (() => NonNullable<ClusterStatus['store']>) | undefined
}

export class View implements LedgerView {
  readonly #ports: ViewPorts

  constructor(ports: ViewPorts) {
    this.#ports = ports
  }

  get status(): NodeStatus {
    return { ...this.#own(), ready: this.cluster.ready }
  }

  get membership(): MembershipView {
    const { parameters, membership } = this.#ports.store.state
    const { sequence, cosigners, adminQuorum, rules, members } = membership
    return {
      ledger: parameters.ledger,
      ...{ sequence, cosigners, adminQuorum, rules },
      members: members.map(memberToJson),
    }
  }

  get policy(): string {
    return this.#ports.reader().policy()
  }

  get genesis(): GenesisView {
    const { block } = this.#ports.store.genesis
    return { id: block.id, genesis: toBase64(block.bytes) }
  }

  get cluster(): ClusterStatus {
    const { lifecycle, evidence, endings = () => [], scrubbed } = this.#ports
    const { replica, suspended } = lifecycle
    const { membership, standing, stall } = replica
    const own = this.#own()
    const { ledger, term, note, leader } = own
    const { cosigners, sequence } = membership
    const nodes = this.#nodes(own)
    const takesEntries = suspended === undefined && standing !== 'outside'
    const reads = !replica.isBehind && !lifecycle.isHeld
    const archiveStart = this.#ports.archiveStart?.()
    const warnings = this.#ports.warnings?.() ?? []
    const follows = takesEntries && reads && replica.source !== undefined
    const common = { ...(leader === undefined ? {} : { leader }), cosigners, nodes }
    return {
      ledger,
      ...common,
      term,
      hybrid: isHybrid(membership),
      rules: membership.rules,
      ready:
        standing === 'observer'
          ? { reads, entries: follows, final: follows && replica.aliveMs !== undefined }
          : { ...readinessOf(common, takesEntries, stall.isStalled), reads: !lifecycle.isHeld },
      sequence,
      ...(note === undefined ? {} : { note }),
      ...this.#epochs,
      ...(scrubbed && { store: scrubbed() }),
      ...(archiveStart && { archiveStart }),
      ...(warnings.length > 0 && { warnings }),
      endings: endings().map(({ use, endsAt, warning, text }) => {
        return { use, ends: formatInstant(endsAt), days: warning, text }
      }),
      evidence: evidence().accusations.map(({ evidence: { kind }, accused, hash }) => {
        return { kind, accused, hash }
      }),
    }
  }

  get #epochs(): Pick<ClusterStatus, 'epochs'> {
    const { isActive, known } = this.#ports.epochs
    if (!known) return isActive ? { epochs: { count: 0 } } : {}
    return { epochs: { count: known.record.number + 1, reach: formatInstant(known.record.after) } }
  }

  /** See Progress. */
  get aliveMs(): number | undefined {
    const { replica } = this.#ports.lifecycle
    if (replica.standing === 'observer') return replica.aliveMs
    return this.cluster.ready.final ? 0 : undefined
  }

  #own(): Omit<NodeStatus, 'ready'> {
    const { name, store, network, pool, lifecycle } = this.#ports
    const { replica } = lifecycle
    const notes = [network.incompatibleNote, this.#note].filter((found) => found !== undefined)
    const note = notes.join(' ') || undefined
    return {
      name,
      ledger: store.genesis.parameters.ledger,
      genesis: store.genesis.block.id,
      version: VERSION,
      role: this.#role,
      ...(replica.leader === undefined ? {} : { leader: replica.leader }),
      term: replica.term,
      height: store.tip.height,
      size: store.tip.size,
      finalSize: replica.finalSize,
      pending: pool.size,
      peers: network.peers(),
      sequence: replica.membership.sequence,
      ...(note === undefined ? {} : { note }),
    }
  }

  /** Every node of the membership: this one as it is, the others by their last announcement. An observer knows only itself. */
  #nodes(own: Omit<NodeStatus, 'ready'>): ClusterStatus['nodes'] {
    const { network, lifecycle, clock, rules = RULES } = this.#ports
    const { replica } = lifecycle
    const self = { ...summaryOf(own), online: true, release: { version: VERSION, rules } }
    if (replica.standing === 'observer') return [{ ...self, kind: 'observer' }]
    const connected = network.peers()
    const announced = new Map(replica.announcements().map((item) => [item.said.name, item]))
    return [...replica.membership.nodeByName.values()].map(({ name, kind }) => {
      if (name === own.name) return { ...self, kind }
      const said = network.releaseOf(name)
      const release = said && { release: said }
      const lateMs = replica.refusedLateMs(name)
      const late = lateMs !== undefined && { lateMs }
      const heard = announced.get(name)
      const isFresh = heard !== undefined && heard.ageMs < ONLINE_MS
      // A node that may have forgotten signatures is connected, but announces nothing.
      const silent = connected.includes(name) && !isFresh && { role: 'silent' }
      if (!heard) {
        const nothing = { height: 0, size: 0, finalSize: 0, pending: 0, online: false }
        return { name, kind, role: 'unknown', ...nothing, ...silent, ...release, ...late }
      }
      const online = connected.includes(name) && isFresh
      const seenMs = heard.ageMs
      const clockMs = heard.said.time + heard.ageMs - clock.now()
      return { ...summaryOf(heard.said), kind, online, seenMs, clockMs, ...silent, ...release, ...late }
    })
  }

  get #role(): string {
    const { lifecycle, members } = this.#ports
    const { standing, recovering, role, membership } = lifecycle.replica
    if (lifecycle.suspended) return 'suspended'
    if (recovering) return 'recovering'
    if (!isMember(standing)) return standing
    return members.standingIn(membership) === 'learner' ? 'learner' : role
  }

  /** Tells the operator why this node takes no part, or why nothing moves. */
  get #note(): string | undefined {
    const { lifecycle, members, network, store } = this.#ports
    const { standing, stall, source, isBehind } = lifecycle.replica
    if (lifecycle.suspended) return lifecycle.suspended.message
    if (members.recoveryNote !== undefined) {
      const isAlone = network.peers().length === 0 && store.members.newest.nodeByName.size > 1
      return isAlone ? `${members.recoveryNote} ${NO_PEERS}` : members.recoveryNote
    }
    if (standing === 'outside') {
      return 'The membership does not have this node under its keys; it follows what is final and waits.'
    }
    if (standing === 'observer') return this.#observerNote(source, isBehind)
    return [stall.note, this.#gatewayNote].filter((found) => found !== undefined).join(' ') || undefined
  }

  #observerNote(source: string | undefined, isBehind: boolean): string {
    if (source === undefined) return 'None of the nodes that this observer may follow responds correctly.'
    if (isBehind) return `This observer fetches the ledger from ${source}. Until it has all, it is not ready.`
    // Only an observer that has events of its own needs a gateway that the ledger knows.
    const gateway = this.#ports.outbox.size > 0 ? this.#gatewayNote : undefined
    const { aliveMs } = this.#ports.lifecycle.replica
    const still =
      aliveMs === undefined ? 'No validator has recently confirmed that entries become final.' : undefined
    return [`This observer follows ${source}.`, still, gateway]
      .filter((found) => found !== undefined)
      .join(' ')
  }

  get #gatewayNote(): string | undefined {
    const { store, outbox } = this.#ports
    return gatewayNote(store.members.newest, this.#ports, outbox.size)
  }
}

const NO_PEERS =
  'It reaches no other node. If all of them have moved or changed keys since, name one under "peers" in qat.yaml.'

type Summary = Omit<ClusterStatus['nodes'][number], 'online' | 'kind' | 'release'>

function summaryOf({ name, role, height, size, finalSize, pending }: Summary): Summary {
  return { name, role, height, size, finalSize, pending }
}
