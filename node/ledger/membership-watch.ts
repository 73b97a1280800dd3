/**
 * Follows what the membership says about this node. From that follow the peers that may connect, a new replica when the
 * node is admitted or gets other keys, new keys when its store has forgotten signatures, and the end of the process
 * when the node was removed.
 */
import { equalBytes } from '../../src/bytes.ts'
import type { PublicKey, Signer } from '../../src/crypto/suite.ts'
import { errorMessage } from '../../src/errors.ts'
import type { NodeMember } from '../../src/ledger/member.ts'
import type { Membership } from '../../src/ledger/membership.ts'
import { gatewayName } from '../api/own-event.ts'
import type { PeerRecord } from '../net/network.ts'
import { ONLINE_MS } from './gossip/announcements.ts'
import type { Lifecycle } from './lifecycle.ts'
import { lostQuorumNote } from './membership/lost-quorum.ts'
import { NothingBeyond } from './membership/nothing-beyond.ts'
import { type KeyRing, nameSpentKeys, Recovery } from './membership/recovery.ts'
import { isIndispensable, isOnlyValidator, OTHER_KEYS, type Signed } from './membership/resumption.ts'
import { type Standing, standingOf } from './membership/standing.ts'
import type { ReplicaPorts } from './replica/ports.ts'
import type { Replica } from './replica/replica.ts'

export interface MembershipWatchPorts
  extends Pick<
    ReplicaPorts,
    'name' | 'store' | 'network' | 'clock' | 'logger' | 'nodeKey' | 'cosigner' | 'sources'
  > {
  readonly gateway: Signer
  /** Keys of this node that it does not run with. It needs them when its present keys may not sign any more. */
  readonly keyRing: KeyRing
  /** Whether this node opens its links with keys that it has for later. */
  readonly isLinkNew?: boolean
  /** The setting `peers`: where other nodes are, if this node's chain does not say so. */
  readonly hints?: readonly PeerRecord[]
  /** The membership does not have this node any more, or has it with other keys. The process must stop. */
  readonly onOut: (why: 'removed' | 'keys-replaced') => void
}

const NO_QUORUM =
  'The other validators are too few to admit new keys of this node. Stop it, and run ' +
  '"qat node restore --force" with the newest backup, or with one that "qat node backup" makes from ' +
  'another node. It then continues with its keys. If the ledger has no other node, see docs/operations/recovery.md first: ' +
  'its archive may be newer than the backup.'

export class MembershipWatch {
  readonly #ports: MembershipWatchPorts
  readonly #lifecycle: Pick<Lifecycle<Replica>, 'replica' | 'replace'>
  readonly #nothingBeyond: NothingBeyond
  /** Set while the store may have forgotten signatures of this node. */
  #recovery: Recovery | undefined
  #isOut = false
  /** The key that the ledger names for the gateway, if it is another one, and whether this node has it. */
  #nextGateway: { readonly key: PublicKey; readonly isHeld: Promise<boolean> } | undefined

  constructor(ports: MembershipWatchPorts, lifecycle: Pick<Lifecycle<Replica>, 'replica' | 'replace'>) {
    this.#ports = ports
    this.#lifecycle = lifecycle
    this.#nothingBeyond = new NothingBeyond(ports.clock)
  }

  /** What the operator has to do if the store has forgotten signatures of this node. */
  get recoveryNote(): string | undefined {
    if (!this.#recovery) return undefined
    const resumptionNote = this.#resumptionNote(this.#lifecycle.replica)
    const instead = this.#withoutNewKeys
    return resumptionNote ?? (instead ? `${this.#recovery.cause} ${instead}` : this.#recovery.note)
  }

  #resumptionNote({ resumptionNote, standing }: Replica): string | undefined {
    const { store, name } = this.#ports
    const lacksKeys = standing === 'outside' && isOnlyValidator(store.members.newest, name)
    return resumptionNote !== undefined && lacksKeys ? OTHER_KEYS : resumptionNote
  }

  /** What to do if new keys cannot be admitted. A node without peers cannot tell whether the others lack a quorum. */
  get #withoutNewKeys(): string | undefined {
    const { store, name, network } = this.#ports
    const { replica } = this.#lifecycle
    if (isIndispensable(store.members.newest, name)) return NO_QUORUM
    if (!replica.stall.isStalled || replica.leader !== undefined) return undefined
    const active = replica
      .announcements()
      .flatMap(({ said, ageMs }) => (ageMs < ONLINE_MS ? [said.name] : []))
    return network.peers().length > 0 ? lostQuorumNote(store.members.newest, name, active) : undefined
  }

  /** What this node is under `membership`, with the keys that it runs with. */
  standingIn(membership: Membership): Standing {
    const { name, nodeKey, cosigner, sources } = this.#ports
    if (sources) return 'observer'
    return standingOf(membership, name, { node: nodeKey.publicKey, cosigner: cosigner.publicKey })
  }

  /** Call this when a replica was opened, before it starts. */
  async opened(replica: Replica): Promise<void> {
    const { keyRing, logger } = this.#ports
    const { recovering } = replica
    this.#recovery = recovering && new Recovery(recovering, keyRing, logger)
    const note = this.#resumptionNote(replica)
    if (note === undefined) await this.#prepareKeys()
    else logger.warn({ why: recovering?.why }, note)
    this.#setPeers(replica.membership)
  }

  async #prepareKeys(): Promise<void> {
    const { store, name } = this.#ports
    await this.#recovery?.prepare(
      this.#record,
      isIndispensable(store.members.newest, name) ? NO_QUORUM : undefined,
    )
  }

  /** A change of membership was applied or certified. */
  changed(membership: Membership): void {
    this.#setPeers(membership)
    const needsKeys = !this.#isOut && this.#lifecycle.replica.resumptionNote === undefined
    if (needsKeys) void this.#prepareKeys()
    const isOutside = this.standingIn(membership) === 'outside'
    if (isOutside !== (this.#lifecycle.replica.standing === 'outside')) this.#lifecycle.replace()
    else void this.#followGateway(membership)
  }

  /** Restarts the node if the ledger names another key for its gateway, and the node has it. */
  async #followGateway(membership: Membership): Promise<void> {
    const { logger, onOut } = this.#ports
    this.#nextGateway = undefined
    if (!(await this.#takesGatewayOf(membership)) || this.#isOut) return
    this.#isOut = true
    logger.info({}, 'the membership names the next gateway key')
    onOut('keys-replaced')
  }

  /**
   * Whether the node is about to restart with another key of its gateway. From the block with that change on, the ledger
   * refuses what it signs with the present one.
   */
  replacesGateway(): Promise<boolean> {
    return this.#takesGatewayOf(this.#ports.store.members.newest)
  }

  async #takesGatewayOf({ submitters }: Membership): Promise<boolean> {
    const { name, gateway, keyRing, logger } = this.#ports
    const key = submitters.find((known) => known.name === gatewayName(name))?.key
    if (key === undefined || equalBytes(key.bytes, gateway.publicKey.bytes)) return false
    if (this.#nextGateway?.key !== key) {
      const isHeld = keyRing.holdsGateway(key).catch((error: unknown) => {
        logger.error({ error: errorMessage(error) }, 'the next gateway key cannot be read')
        return false
      })
      this.#nextGateway = { key, isHeld }
    }
    return this.#nextGateway.isHeld
  }

  /**
   * Marks the store, because it has forgotten signatures of this node, and opens a new replica, which signs nothing.
   */
  forgotten(): void {
    const { store, keyRing } = this.#ports
    this.#lifecycle.replace(async () => {
      await store.promises.setRecovering({ keys: [], why: 'old' })
      await nameSpentKeys(store, keyRing)
    })
  }

  /** Lifts the mark of a node that goes on with its keys, and opens a new replica, which signs. */
  resumed(signed: Signed): void {
    const { store, logger } = this.#ports
    this.#lifecycle.replace(async () => {
      const term = Math.max(signed.term, (await store.log.hardState()).term) + 1
      if (signed.inherits) await store.log.inherit()
      await store.promises.resume(term, signed.cosigned)
      logger.info({ term }, 'the node takes part again with its keys')
    })
  }

  /**
   * This node is outside, and `peer` has no newer blocks, or there is no other node. Stops the node if it was a member before under its keys, or
   * if the membership names other keys that it has. Otherwise it waits to be admitted.
   */
  async leftOut(peer: string | undefined): Promise<void> {
    const { store, logger, keyRing, onOut } = this.#ports
    const { replica } = this.#lifecycle
    const { newest } = store.members
    if (this.standingIn(newest) !== 'outside') return
    const record = this.#record
    if (replica.recovering && record) {
      // Stopping helps only if the new keys are here, or if the next ones may still open links. Otherwise it waits for an admin
      // to name keys that it has.
      const { isLinkNew = true } = this.#ports
      const mayHelp = (await keyRing.holds(record)) || (!isLinkNew && (await keyRing.ids()).next.length > 0)
      if (!mayHelp || store.members.newest !== newest) return
    } else if (!store.members.some((membership) => this.standingIn(membership) !== 'outside')) return
    // A lying peer may keep back the change that admits this node again. With a record there are new keys to use.
    if (!record && !(peer !== undefined && this.#nothingBeyond.isCertain(peer, newest))) return
    if (this.#isOut) return
    this.#isOut = true
    this.#lifecycle.replica.halt()
    const facts = { sequence: newest.sequence, size: store.tip.size }
    if (record) logger.warn(facts, 'the membership names other keys for this node')
    else logger.warn(facts, 'this node is no longer a member, and is stopping')
    onOut(record ? 'keys-replaced' : 'removed')
  }

  /** The record of this node in the newest membership. */
  get #record(): NodeMember | undefined {
    const { store, name } = this.#ports
    return store.members.newest.nodeByName.get(name)
  }

  /**
   * Peers are the members in force, and those of a change that is ordered but not certified here yet. The only holder
   * of its certificate may be the node that the change adds, or gives another identity.
   */
  #setPeers(membership: Membership): void {
    const { store, network, hints = [] } = this.#ports
    const { newest } = store.members
    const known = [...membership.nodeByName.values(), ...newest.nodeByName.values()].map((record) => {
      const hinted = hints.flatMap(({ name, addresses }) => (name === record.name ? addresses : []))
      return { ...record, addresses: [...new Set([...hinted, ...record.addresses])] }
    })
    // An empty store knows the members of genesis, and they may have other keys by now. Otherwise only members may connect.
    const mayLag = this.standingIn(membership) === 'outside' || this.#recovery !== undefined
    const isKnown = (hint: PeerRecord) =>
      known.some(({ name, peerId }) => name === hint.name && peerId === hint.peerId)
    const nodes = [...hints.filter((hint) => mayLag && !isKnown(hint)), ...known]
    network.setPeers({ nodes: distinct(nodes), former: newest.former })
  }
}

/** Without repeated records. Most members are the same before and after a change. */
function distinct(nodes: readonly PeerRecord[]): PeerRecord[] {
  const byIdentity = new Map(
    nodes.map((node) => [JSON.stringify([node.name, node.peerId, node.addresses]), node]),
  )
  return [...byIdentity.values()]
}
