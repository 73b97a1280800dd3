/**
 * All size limits of the ledger, with their reasons. Units are in the names. Decoders enforce these limits before
 * they allocate memory.
 */

/** C2SP tlog-tiles gives an entry a u16 length, so a leaf cannot be longer. */
export const ENTRY_BYTES_MAX = 65_535
/**
 * A certificate with 16 cosigners, which a C2SP verifier must be able to read, has about 53 kB. The rest is room
 * for base64.
 */
export const NOTE_BYTES_MAX = 262_144
/**
 * C2SP signed-note: verifiers must accept at least 16 signature lines. In a hybrid ledger, each of 15 validators may
 * make four, and a node may have 16 outside witnesses.
 */
export const NOTE_SIGNATURES_MAX = 80
/** An inclusion path in a tree of 2^53 leaves has at most 53 hashes. C2SP tlog-witness allows 63. */
export const PROOF_HASHES_MAX = 63
/** A policy of 64 ML-DSA-44 keys is about 240 kB. */
export const POLICY_BYTES_MAX = 524_288
/**
 * The records in a proof: genesis, a seal of 5 kB, and a member record or a change, with three paths of up to 4 kB.
 */
export const RECORDS_BYTES_MAX = 196_608
/** Entries and records in one proof set, and its bytes: some 1,000 entries of 6 kB, or 5,000 small ones. */
export const PROOF_SET_LEAVES_MAX = 10_000
export const PROOF_SET_BYTES_MAX = 67_108_864
/** Membership changes that a light client follows at once. A client that is further behind asks several times. */
export const POLICY_UPDATES_MAX = 1_000
/**
 * All policy updates together. One with four cosigners has about 30 kB. In base64 they still fit into one answer.
 */
export const POLICY_UPDATES_BYTES_MAX = 33_554_432

/** The anchors of a proof: 32 time stamps, each with a checkpoint certificate, a token and its chain. */
export const ANCHORS_BYTES_MAX = 8_388_608
/**
 * Two seals and a key have about 13 kB, two cosignatures with a full proof 14 kB. In base64, evidence still fits
 * into a leaf.
 */
export const EVIDENCE_BYTES_MAX = 32_768
/** Maximum nesting of JSON. Real webhook payloads stay below 12. */
export const JSON_DEPTH_MAX = 64
/** Events in one batch entry. An entry of 64 kB has room for fewer in practice. */
export const BATCH_EVENTS_MAX = 512
/** Bytes of events in one batch entry. The rest of the entry is for base64 and for a signature by the largest keys. */
export const BATCH_PAYLOAD_BYTES_MAX = 44_000
/** Events of one signed group. Each then bears 18 bytes of the signature, and has a path of eight hashes. */
export const GROUP_EVENTS_MAX = 256
/** Bytes of all leaves of a submitted group, which a node decodes in one turn of its event loop. */
export const GROUP_BYTES_MAX = 262_144
/** Bytes of events in one group. The rest is for base64, the envelopes, and a signature by the largest keys. */
export const GROUP_PAYLOAD_BYTES_MAX = 144_000
/** The salt of an event leaf. Proofs show the hashes of other leaves, which must not be guessable. */
export const GROUP_SALT_BYTES = 16
/** Text attributes of an event that are indexed: source, type, subject, id. */
export const ATTRIBUTE_BYTES_MAX = 1_024
/** Signatures of one envelope. Submitters sign alone; a membership change needs an admin quorum. */
export const ENVELOPE_SIGNATURES_MAX = 8
/** Leaves of a block before its seal. Bounds what a follower must verify before it can acknowledge the block. */
export const BLOCK_ENTRIES_MAX = 4_096
/** Bytes of a block. A block is one message between validators and one value of the store. */
export const BLOCK_BYTES_MAX = 4_194_304
/** Validators. Raft's quorums and C2SP's 16 signature lines both call for few. */
export const VALIDATORS_MAX = 15
/** Arithmetic on indexes is exact up to this number. Functions reject higher ones. */
export const INDEX_MAX = Number.MAX_SAFE_INTEGER
/** How far ahead of a follower's clock a seal's time may be. */
export const CLOCK_SKEW_MS_MAX = 10_000
/**
 * Two honest clocks may each differ from a third by the ledger's clock skew, and a seal may be ahead by it as well.
 * So signed times of honest validators differ by at most this many skews.
 */
export const CLOCK_SKEWS_MAX = 3
/**
 * How far behind a validator's clock a seal's time may be when the validator acknowledges the block. The two clocks may each
 * be off by the ledger's skew. The rest is twice as long as an honest leader waits for a round before it steps down.
 */
export function lateMsMax(clockSkewMs: number): number {
  return 2 * clockSkewMs + 10_000
}
/**
 * How far ahead of a verifier's clock a signed time may be. The verifier's clock or time zone may be wrong by as
 * much.
 */
export const VERIFIER_SKEW_MS = 86_400_000
/** The length of a SHA-256 hash. */
export const HASH_BYTES = 32
