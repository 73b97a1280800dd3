/**
 * The results of a node's service, as JSON Schemas and as the types that follow from them. JSON-RPC answers with the
 * same values, and `rpc.discover` describes them by these schemas.
 */
import { type Static, Type } from 'typebox'
import type { JsonObject } from '../../src/json.ts'
import { EVIDENCE_KINDS } from '../../src/ledger/evidence.ts'
import { BATCH_EVENTS_MAX, INDEX_MAX } from '../../src/limits.ts'
import { STAGES } from './stages.ts'

/** A result, deeply read-only: the server only serialises it. */
export type Result<S extends Parameters<typeof Type.Array>[0]> = DeepReadonly<Static<S>>

type DeepReadonly<T> = T extends readonly (infer Item)[]
  ? readonly DeepReadonly<Item>[]
  : T extends object
    ? string extends keyof T
      ? T
      : { readonly [K in keyof T]: DeepReadonly<T[K]> }
    : T

const { Optional } = Type

export const Hash = Type.String({ pattern: '^[0-9a-f]{64}$', description: '32 bytes in lower-case hex' })
export const Index = Type.Integer({ minimum: 0, maximum: INDEX_MAX })
export const Time = Type.String({ description: 'RFC 3339, UTC' })
const Stage = Type.Enum([...STAGES], {
  description:
    'pending: received; ordered: committed by the cluster and applied here; final: covered by a checkpoint certificate',
})

/** The schema checks only the outer type. src/ledger reads the content and refuses it with narrower errors. */
export const Envelope = Type.Unsafe<JsonObject>({
  type: 'object',
  description:
    'DSSE v1 envelope {payload, payloadType, signatures: [{keyid, sig}]} with ML-DSA signatures. Both base64 ' +
    'alphabets work; keyid is the RFC 7638 thumbprint, and is optional if few members could have signed',
})

export type EventPlace = Result<typeof EventPlace>
export const EventPlace = Type.Object(
  {
    position: Type.Integer({ minimum: 1, maximum: BATCH_EVENTS_MAX }),
    of: Type.Integer({ minimum: 2, maximum: BATCH_EVENTS_MAX }),
  },
  { description: 'The position of the event in an entry with several events, counted from 1' },
)

const submission = {
  id: Hash,
  status: Stage,
  index: Optional(Index),
  height: Optional(Index),
  duplicate: Optional(
    Type.Boolean({ description: 'The event was already recorded: the id is that of the earlier entry' }),
  ),
}

export type Submission = Result<typeof Submission>
export const Submission = Type.Object({ ...submission, event: Optional(EventPlace) })

export type EntrySubmission = Result<typeof EntrySubmission>
export const EntrySubmission = Type.Object({
  ...Submission.properties,
  events: Optional(
    Type.Array(Submission, {
      description:
        'For a list of events, a signed group, or a batch that repeats grouped events: the entry of each event',
    }),
  ),
})

export type EntryView = Result<typeof EntryView>
export const EntryView = Type.Object({
  ...submission,
  entry: Envelope,
  recorded: Optional(Type.String({ description: 'When the block of the entry was sealed, RFC 3339, UTC' })),
  submitter: Optional(Type.String({ description: 'Name of the submitter whose key signed the entry' })),
})

export type BlockView = Result<typeof BlockView>
export const BlockView = Type.Object({
  height: Index,
  term: Index,
  hash: Hash,
  previous: Hash,
  proposer: Type.String(),
  time: Time,
  firstIndex: Index,
  count: Index,
  entriesRoot: Hash,
  // Of the tree after the block.
  size: Index,
  root: Hash,
  entries: Type.Array(Hash, { description: 'Leaf hashes of the entries, in order' }),
  seal: Envelope,
})

export type CheckpointView = Result<typeof CheckpointView>
export const CheckpointView = Type.Object({
  origin: Type.String(),
  size: Index,
  root: Type.String({ description: 'base64, as in the checkpoint' }),
  height: Index,
  time: Type.String({
    description: 'When the newest block that the checkpoint covers was sealed, RFC 3339, UTC',
  }),
  note: Type.String({ description: 'C2SP signed note that satisfies the policy' }),
})

export type BundleFiles = Result<typeof BundleFiles>
export const BundleFiles = Type.Object({
  id: Hash,
  entry: Type.String({ description: 'Canonical envelope: the leaf' }),
  proof: Type.String({ description: 'C2SP tlog-proof' }),
  records: Type.String({ description: "The ledger's records about the entry: FORMATS.md section 9" }),
  policy: Type.String({ description: 'C2SP tlog-policy' }),
})

const progress = {
  name: Type.String(),
  role: Type.String(),
  height: Index,
  size: Index,
  /** Size of the newest certificate; 0 if there is none. */
  finalSize: Index,
  pending: Index,
}

const Note = Type.String({
  description: 'Why the node is not participating, or why nothing is ordered or becomes final',
})

export type Readiness = Result<typeof Readiness>
export const Readiness = Type.Object(
  {
    reads: Type.Boolean({ description: 'The node serves reads' }),
    entries: Type.Boolean({ description: 'The node accepts entries' }),
    final: Type.Boolean({ description: 'Accepted entries become final' }),
  },
  { description: 'What the node can do now' },
)

export type NodeStatus = Result<typeof NodeStatus>
export const NodeStatus = Type.Object({
  ...progress,
  ledger: Type.String(),
  genesis: Type.String(),
  version: Type.String(),
  leader: Optional(Type.String()),
  term: Index,
  peers: Type.Array(Type.String()),
  /** The number of membership changes that this node has applied. */
  sequence: Index,
  ready: Readiness,
  note: Optional(Note),
})

export type ArchiveStatus = Static<typeof ArchiveStatus>
export const ArchiveStatus = Type.Object(
  {
    blocks: Type.Integer({ minimum: 0, description: 'Blocks in the archive, from genesis on' }),
    segments: Index,
    bytes: Index,
    lostSegments: Type.Integer({ minimum: 0, description: 'Missing or corrupt, and not restored yet' }),
    restoredSegments: Index,
    staleSegments: Type.Integer({
      minimum: 0,
      description: 'To be uploaded again, after pruning or a repair',
    }),
    undeletedSegments: Type.Integer({
      minimum: 0,
      description: 'Replaced segments that the bucket refuses to delete. They may have pruned content',
    }),
    problem: Optional(Type.String({ description: 'Why the archive is failing, or refuses a deletion' })),
    failingMs: Optional(Type.Number({ minimum: 0 })),
  },
  { description: 'Absent if the node has no archive' },
)

export type ClusterStatus = Result<typeof ClusterStatus>
export const ClusterStatus = Type.Object({
  ledger: Type.String(),
  leader: Optional(Type.String()),
  term: Index,
  cosigners: Index,
  rules: Type.Integer({
    minimum: 1,
    description: 'Active protocol version',
  }),
  hybrid: Type.Boolean({
    description: 'Checkpoint certificates need Ed25519 signatures in addition to ML-DSA-44',
  }),
  /** The number of membership changes that this node has applied. */
  sequence: Index,
  ready: Readiness,
  /**
   * This node's status, and the last announcement of each other node. `seenMs` is the age of the announcement. An observer
   * hears no announcements, and only names itself.
   */
  nodes: Type.Array(
    Type.Object({
      ...progress,
      kind: Type.Enum(['validator', 'learner', 'observer']),
      online: Type.Boolean(),
      release: Optional(
        Type.Object(
          {
            version: Type.String(),
            rules: Type.Integer({
              minimum: 1,
              description: 'The newest protocol version that the node supports',
            }),
          },
          { description: "The node's release; absent if it is not connected or does not report one" },
        ),
      ),
      seenMs: Optional(Type.Number({ minimum: 0 })),
      clockMs: Optional(
        Type.Integer({ description: "How far the node's clock is ahead of this node's; negative if behind" }),
      ),
      lateMs: Optional(
        Type.Integer({
          description:
            'How late a block of this node was that the validators have refused within the last minute',
        }),
      ),
    }),
  ),
  note: Optional(Note),
  store: Optional(
    Type.Object(
      {
        corruptStores: Type.Optional(
          Type.Array(Type.String(), {
            description: 'The directories of features whose files the last scrub found corrupt.',
          }),
        ),
        corruptBlocks: Type.Integer({
          minimum: 0,
          description: 'Corrupt or missing blocks that no peer has provided yet',
        }),
        repairedBlocks: Index,
        repairedRecords: Index,
        progress: Optional(
          Type.Number({ minimum: 0, maximum: 1, description: 'Of the scrub that is running' }),
        ),
        scrubbed: Optional(Time),
        archive: Optional(ArchiveStatus),
      },
      { description: 'What the scrubber of this node has found and repaired since the node started' },
    ),
  ),
  epochs: Optional(
    Type.Object(
      { count: Index, reach: Optional(Time) },
      {
        description:
          'Final epoch leaves, and the time before which they cover all blocks; absent under protocol version 1',
      },
    ),
  ),
  archiveStart: Optional(
    Type.Object(
      {
        phase: Type.Enum(['importing', 'verifying', 'verified', 'invalid']),
        height: Type.Integer({
          minimum: 0,
          description: 'The last block that was imported or verified, or the invalid one',
        }),
        target: Type.Integer({ minimum: 0, description: 'The last block to import or to verify' }),
        problem: Optional(Type.String({ description: 'Why the import has ended early' })),
      },
      { description: 'The progress of a start from an archive. Absent once all went well' },
    ),
  ),
  warnings: Optional(
    Type.Array(Type.String(), { description: 'Problems of features, such as a disabled webhook' }),
  ),
  endings: Type.Array(
    Type.Object({
      use: Type.String({ description: 'Purpose of the certificate' }),
      ends: Time,
      days: Type.Integer({ description: 'The most recent warning: 60, 30, 7 or 0 days before expiry' }),
      text: Type.String(),
    }),
    { description: 'Certificates of this node that expire soon' },
  ),
  evidence: Type.Array(
    Type.Object({ kind: Type.Enum([...EVIDENCE_KINDS]), accused: Type.String(), hash: Hash }),
    {
      description: 'Equivocation proofs on this node: two contradicting statements signed by one key',
    },
  ),
})

/** The members and quorums in force after the newest block that this node has applied. */
export type MembershipView = Result<typeof MembershipView>
export const MembershipView = Type.Object({
  ledger: Type.String(),
  sequence: Type.Integer({
    minimum: 0,
    maximum: INDEX_MAX,
    description: 'Number of membership changes so far',
  }),
  cosigners: Type.Integer({ minimum: 1, description: 'Cosignatures that a certificate needs' }),
  adminQuorum: Type.Integer({ minimum: 1, description: 'Admin signatures that a change needs' }),
  rules: Type.Integer({ minimum: 1, description: 'Protocol version' }),
  members: Type.Array(Type.Unsafe<JsonObject>({ type: 'object', description: 'A member record' })),
})

export type GenesisView = Result<typeof GenesisView>
export const GenesisView = Type.Object({
  /** Hash of block 0. It identifies the ledger, so compare it with the id from a source that you trust. */
  id: Hash,
  genesis: Type.String({ description: 'Block 0, base64' }),
})

const next = { next: Index }

/** The `event` of a `subscription` notification. `next` is the cursor that continues after it. */
export const SubscriptionEvent = Type.Union([
  Type.Object({ topic: Type.Literal('blocks'), block: BlockView, ...next }),
  Type.Object({ topic: Type.Literal('checkpoints'), checkpoint: CheckpointView, ...next }),
  Type.Object({ topic: Type.Literal('entries'), entry: EntryView, ...next }),
  Type.Object({
    topic: Type.Literal('progress'),
    progress: Type.Object(
      { height: Index, size: Index, finalSize: Index },
      { description: 'The size of the ledger on this node; sent at most once a second' },
    ),
    pauseMs: Optional(
      Type.Integer({
        minimum: 0,
        description:
          'Only for web pages, while the node is too busy to keep all of them current: about how often it sends new progress. ' +
          'When this changes, the node repeats the last progress with it',
      }),
    ),
    ...next,
  }),
])
/** An event as subscribers receive it. */
export type LedgerEvent = Static<typeof SubscriptionEvent>
