/** What a replica needs from the node around it. */
import type { Driver } from '../../../consensus/driver.ts'
import type { PublicKey, Signer } from '../../../src/crypto/suite.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import type { VerifyLanes } from '../../crypto/verify-queue.ts'
import type { OutsideWitnesses } from '../../kernel/witnesses.ts'
import type { Network } from '../../net/network.ts'
import type { Clock } from '../../platform/clock.ts'
import type { Logger } from '../../platform/logger.ts'
import type { AppliedBlock, LedgerStore } from '../../store/ledger-store.ts'
import type { EvidenceCollector } from '../evidence/evidence.ts'
import type { CosignerKey } from '../finality/cosigner.ts'
import type { Pool } from '../intake/pool.ts'
import type { Rejection } from '../intake/verdict.ts'
import type { Signed } from '../membership/resumption.ts'
import type { LedgerMeters } from '../meters/meters.ts'
import type { Source } from '../sync/source.ts'
import type { FeatureRequest } from '../wire/requests.ts'

export interface ReplicaPorts {
  readonly name: string
  readonly store: LedgerStore
  readonly network: Network
  readonly clock: Clock
  /** Uniform in [0, 1), for election timeouts. */
  readonly random: () => number
  readonly suites: VerifyLanes
  readonly nodeKey: Signer
  readonly cosigner: CosignerKey
  /** The signer of another node key of this node, if it has that key. A change of membership may name it. */
  readonly nodeSigner: (key: PublicKey) => Promise<Signer | undefined>
  /** Admitted entries that are not applied yet. It outlives the replica. */
  readonly pool: Pool
  readonly logger: Logger
  readonly metrics: LedgerMeters
  /** It outlives the replica, too. */
  readonly evidence: EvidenceCollector
  /** Set on an observer: where it gets the ledger from. */
  readonly sources?: readonly Source[] | undefined
  /** Witnesses that cosign the certificates; undefined if the operator has configured none. */
  readonly witnesses?: OutsideWitnesses | undefined
  readonly onOrdered: (blocks: readonly AppliedBlock[]) => void
  /** The first `size` leaves are final for clients: see published.ts. */
  readonly onFinal: (size: number) => void
  /** An entry that was admitted here will never be ordered. */
  readonly onRejected: (id: string, rejection: Rejection, eventIds: readonly string[]) => void
  /** An entry that was acknowledged as pending will not be ordered: see PendingEntriesPorts. */
  readonly onBroken: (entry: Entry) => Promise<void>
  /** A change of membership was applied or certified. `membership` is in force above the newest certificate. */
  readonly onMembership: (membership: Membership) => void
  /** This node is outside of the membership, has all blocks that `peer` has, and is still outside. */
  readonly onLeftOut: (peer: string | undefined) => void
  /** The store has forgotten signatures of this node. The node must mark it, and open a new replica. */
  readonly onForgotten: () => void
  /** The node may go on with its keys: see resumption.ts. It must lift the mark, and open a new replica. */
  readonly onResumed: (signed: Signed) => void
  /** Answers a question that a feature of another member asks. */
  readonly onQuestion?: (from: string, request: FeatureRequest) => Promise<Uint8Array>
  /** The newest rules for blocks that this release knows; RULES if not given. A simulator runs releases side by side. */
  readonly rules?: number
  /** Called with the Raft driver of each new replica, so that a simulator can watch and steer it. */
  readonly onDriver?: (driver: Driver) => void
  /** The node must stop: an invariant is broken, or the disk cannot be used. */
  readonly onFatal: (error: unknown) => void
}
