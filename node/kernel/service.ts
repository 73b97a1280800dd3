/**
 * The interface of a running node to its servers and features: calls and results, no transport. `LedgerNode` implements
 * it; the tests of the RPC server use a fake.
 */
import { QatError } from '../../src/errors.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import type { ForeignEnvelope } from '../../src/ledger/foreign-envelope.ts'
import type { TileId } from '../../src/merkle/tiles.ts'
import type { EntryFilter } from '../api/entry-filter.ts'
import type { EntryQuery, QueryPage, ValuePage, ValueQuery } from '../api/queries.ts'
import type {
  BlockView,
  BundleFiles,
  CheckpointView,
  ClusterStatus,
  EntryView,
  GenesisView,
  MembershipView,
  NodeStatus,
  Submission,
} from '../api/results.ts'
import type { Stage } from '../api/stages.ts'
import type { Pruned } from '../store/ledger-store.ts'

/** Reports the cost of a read, in bytes. */
export type OnRead = (bytes: number) => void

/**
 * The client or peer that sent an entry. Room and turns are shared out between them, so that none can take those of the
 * others.
 */
export interface Sender {
  /** Name of the token's holder, the client's address, or the name of the peer. */
  readonly name: string
  /** Tells several connections of one sender apart. */
  readonly connection?: string
  /**
   * Whether the sender has a token or is a peer. Part of the room is reserved for known senders, because anyone can
   * have many addresses.
   */
  readonly known: boolean
  /** Its events may come into the ledger in any order. Then many entries go out at once, and share a block. */
  readonly isUnordered?: boolean
}

/** What a node tells its observers. */
export interface Progress {
  /** The number of final leaves. */
  readonly size: number
  /** How long ago a validator knew that entries become final. Undefined if none has lately. */
  readonly aliveMs?: number
}

/** What became of one event of several: where it is, or why the ledger will not record it. */
export type EventAnswer = Submission | { readonly error: QatError }

/** What the ledger says about an event before it is submitted. Undefined: it would be a new one. */
export type EventVerdict = { readonly duplicate: true } | { readonly error: QatError } | undefined

/** The node understood the request but has no result for it. */
export class ServiceError extends QatError<
  'not-found' | 'pruned' | 'not-final' | 'overloaded' | 'unavailable'
> {}

/** A client that the node knows, and the sources and types that it may log. */
export interface Principal {
  readonly name: string
  /** Whether it is a person who has logged in, and not the holder of a token. */
  readonly isPerson?: true
  /** Whether it is a job of a CI system, which has proved that by a token of that system. */
  readonly isJob?: true
  /** What the node knows about this sender and its proof, as the JSON text of the attribute `authclaims`. */
  readonly claims?: string
  readonly sources: readonly string[]
  readonly types: readonly string[]
  /** Its events may share entries with events of other sources and types: see `audienceOf`. */
  readonly mixedBatches?: true
}

/** The kinds of items that the feed yields. */
export const FEED_KINDS = ['entry', 'block', 'checkpoint'] as const
export type FeedKind = (typeof FEED_KINDS)[number]

export type FeedItem = { readonly next: number } & (
  | { readonly kind: 'entry'; readonly entry: EntryView }
  | { readonly kind: 'block'; readonly block: BlockView }
  | { readonly kind: 'checkpoint'; readonly checkpoint: CheckpointView }
)

/**
 * Reports that the filter has left out `count` more entries. So a follower that gets no item for long can still store a
 * recent cursor, and account for the reads. A search that skips any number of old blocks counts as a few entries.
 */
export interface Skipped {
  readonly kind: 'skipped'
  readonly count: number
  readonly next: number
}

export interface FollowOptions {
  /**
   * Index of the first leaf to yield: `next` of the last item that the follower handled. By default the end of the log.
   */
  readonly from?: number
  /**
   * Size of the newest certificate that the follower has. By default it has none, or the present one if it starts at the
   * end of the log.
   */
  readonly certified?: number
  /** With `final`, yields only what a certificate covers. */
  readonly until?: 'ordered' | 'final'
  /** The kinds of items to yield. The others are not read. */
  readonly kinds?: readonly FeedKind[]
  /** Yields only the entries that match. Blocks and certificates are not affected. */
  readonly filter?: EntryFilter
  /** Ends the iteration, without an error. */
  readonly signal: AbortSignal
}

/** Takes entries and events, and follows them through their stages. */
export interface Intake {
  /** Submits a signed entry and waits until it reaches `stage` or `timeoutMs` is over. Returns the stage reached. */
  submit(entry: Entry, stage: Stage, timeoutMs: number, sender?: Sender): Promise<Submission>
  /**
   * Finds the key ids of signatures that do not name their key, by trying the members that may have signed. Throws
   * FormatError, RefusedError unknown-key, or ServiceError overloaded.
   */
  signers(envelope: ForeignEnvelope, sender?: Sender): Promise<string[]>
  /**
   * Signs events with the gateway's key for the holder of a token, and submits them. Events with the same source and type
   * keep their order, and share entries with each other and with those of others that arrive at the same time, as `audienceOf` allows.
   * Answers for each event, with its place in its entry, so that one that is refused does not harm the others. Throws ServiceError if the
   * node cannot take all of them now. Repeating them is safe.
   */
  submitEvents(
    events: readonly JsonObject[],
    principal: Principal,
    stage: Stage,
    timeoutMs: number,
    sender?: Sender,
  ): Promise<readonly EventAnswer[]>
  /** Says for each event what `submitEvents` would answer now, and records nothing. */
  checkEvents(events: readonly JsonObject[], principal: Principal): Promise<readonly EventVerdict[]>
  /** Throws ServiceError not-found for an id this node has never seen. */
  submission(id: string, stage: Stage, timeoutMs: number): Promise<Submission>
}

/** The present state of the node and of the ledger that it has applied. Each part is computed when it is read. */
export interface LedgerView {
  readonly status: NodeStatus
  readonly cluster: ClusterStatus
  readonly membership: MembershipView
  /** The policy that the newest certificate satisfies, as a C2SP tlog-policy. */
  readonly policy: string
  readonly genesis: GenesisView
}

/** Reads and proves what is in the ledger. */
export interface Reader {
  view(): LedgerView
  /**
   * Resolves once this node has applied everything that any node had ordered before the call. A read after it is
   * linearizable. Throws ServiceError unavailable.
   */
  barrier(timeoutMs: number): Promise<void>
  /** Throws ServiceError not-found, or pruned if only its hash is left. */
  entry(by: { readonly id: string } | { readonly index: number }): Promise<EntryView>
  query(query: EntryQuery, onRead: OnRead): Promise<QueryPage>
  values(query: ValueQuery, onRead: OnRead): Promise<ValuePage>
  block(height: number, onRead: OnRead): Promise<BlockView>
  /** Returns the newest certificate. Throws ServiceError not-final if there is none yet. */
  checkpoint(): Promise<CheckpointView>
  /**
   * Returns how much is final, once it is more than `size` leaves, or after `timeoutMs`. Throws ServiceError unavailable
   * if enough observers follow this node already, unless `timeoutMs` is 0.
   * @param observer a name that the caller has chosen, and keeps
   * @param sender the client, which gets a fair share of the places for observers
   */
  finalBeyond(size: number, timeoutMs: number, observer: string, sender?: Sender): Promise<Progress>
  /**
   * Returns final blocks from a height on with their certificate, as one encoded SyncAnswer (src/FORMATS.md section 12)
   * that proves itself. It has no blocks if this node has no certificate for them.
   */
  sync(from: number): Promise<Uint8Array>
  /** Hashes in hex. Sizes are bounded by the applied tree. */
  inclusion(index: number, size: number): Promise<readonly string[]>
  consistency(from: number, to: number): Promise<readonly string[]>
  /**
   * Makes the files of a proof. `since` is the number of membership changes that the verifier's policy has followed, by
   * default all. The proof uses the oldest certificate on this node that such a policy can verify. Throws ServiceError
   * not-final if no certificate covers the entry yet.
   */
  bundle(id: string, since?: number): Promise<BundleFiles>
  /**
   * Returns the membership changes after change `since` (0 for the founding policy), oldest first, as
   * src/light/updates.ts encodes them. One answer holds as many as fit, or `max`; it is empty if there is no newer
   * change.
   */
  policyUpdates(since: number, max?: number): Promise<Uint8Array>
  /**
   * Returns a tile or an entry bundle, as C2SP tlog-tiles lays them out. Throws ServiceError not-found if the tree of
   * the newest certificate has no tile that wide, or pruned if the bundle lacks an entry.
   */
  tile(tile: TileId, onRead: OnRead): Promise<Uint8Array>
  /** The leaf from which on this node has all entry bundles (C2SP tlog-tiles, "Pruning"). */
  minimumIndex(): number
  /** The decision that allows this pruning, by `encodePruningProof`. Undefined if nothing was pruned. */
  pruningProof(): Promise<Uint8Array | undefined>
}

export interface PruneRules {
  /** Blocks that were sealed or first certified after this time, in ms since 1970, stay as they are. */
  readonly until: number
  /** Is told of a block that stays only because of the time of its certificate. */
  readonly onCertifiedLater?: (sealedMs: number, certifiedMs: number) => void
  /** Whether the content of an entry goes. It is not asked about the ledger's own records, which always stay. */
  readonly isDue: (entry: Entry, recordedMs: number) => boolean
  /** Index of the leaf with the decision that allows it. */
  readonly decision: number
}

/** Removes the content of old entries from this node. */
export interface Pruner {
  /**
   * Prunes an applied block: see store/chain/pruning.ts. Returns undefined if the block is too new for that. Throws ServiceError
   * not-final while its epoch has no final leaf.
   */
  prune(height: number, rules: PruneRules): Promise<Pruned | undefined>
  /** Gives the room of these blocks back to the disk. */
  compact(fromHeight: number, toHeight: number): Promise<void>
}

export interface LedgerService extends Intake, Reader, Pruner {
  /** In ms since 1970: the node's own time, or that of the other validators while its clock is known to be wrong. */
  now(): number
  /** Follows the log as it grows: see Feed.follow. */
  follow(options: FollowOptions): AsyncIterable<FeedItem | Skipped>
}
