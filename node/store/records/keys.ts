/**
 * All keys of a node's store. A first byte never gets another meaning. A change of the layout raises STORE_VERSION, and
 * a node refuses stores with a version that it does not know. On the disk a checksum follows every value: checked-kv.ts.
 *
 * | first byte | key | value |
 * |---|---|---|
 * | M | name | one of META |
 * | B | height u64 | block bytes; also blocks that are not committed yet; with holes for pruned entries (src/ledger/hole.ts). For a block of 32 KiB or more, LevelDB has only a pointer to its file: block-pointer.ts |
 * | H | height u64 | facts of an applied block: block-facts.ts |
 * | I | index of the block's first leaf u64 | height u64 |
 * | L | leaf hash (32), and SHA-256 of the payload of a decision | leaf index u64 |
 * | T | tile level u8, tile index u64 | hashes of a full or partial tile (C2SP tlog-tiles, height 8) |
 * | E | SHA-256 of the name of an event (32): `Entry.names` | leaf index u64 of the entry that carries this CloudEvent or statement; earlier releases wrote none for statements |
 * | S, Y, J | first 16 bytes of SHA-256 of a source, type, subject; index of a block's first leaf u64 | which leaves of the block have it: index-record.ts |
 * | V | S or Y, and a source or type, UTF-8 | index u64 of the first leaf of the newest block that has it; earlier releases wrote none |
 * | A | sequence u64 | leaf index u64 of the change of membership |
 * | C | tree size u64 | a kept certificate, text of the signed note: of each block that carries a change, and the last of each minute (certificates.ts) |
 * | W | tree size u64 | empty: the certificate kept at this size has lines by outside witnesses |
 * | P | leaf hash (32) | bytes of an entry that was acknowledged as pending and is in no applied block yet |
 * | F | feature, a slash, and the name of its follower, UTF-8 | the follower's cursor u64, the index of the next leaf: kernel/followers.ts. `store/scrub` is the height that a long scrub has reached |
 * | O | SHA-256 of JSON [source, id] (32) | a CloudEvent of the node itself that is not in the log yet, JSON: kernel/outbox.ts |
 * | X | sequence u64 | changes to index records that the index files do not have yet: amendments.ts |
 * | Z | a kind, and a height u64 or a path | the state and the segments of the archive: catalog.ts. A block that is only there has no record under B |
 *
 * From layout 6 on, the large indexes (L, E, S, Y and J) are not in LevelDB, but in files of their own: index/index.ts.
 */
import { hash } from 'node:crypto'
import { concat, u64, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'

/** The layout of new stores. */
export const STORE_VERSION = 6
/** The layout before. It has the large indexes in LevelDB. A node reads it, and keeps to it until migrate.ts has run. */
export const STORE_VERSION_WITHOUT_INDEX_FILES = 5
/** Like layout 5, but with all blocks in LevelDB. */
export const STORE_VERSION_WITHOUT_FILES = 4
/** The layout of the first release, which ordered by plain Raft. It has other promises: upgrade.ts. */
export const STORE_VERSION_OF_PLAIN_RAFT = 3

/**
 * The first write of a store has all of these but `certificate`, `witnessed`, `owner`, `pruned` and `recovering`. So a
 * missing one is corruption: a node that took a lost vote for "no vote yet" would vote twice.
 */
export const META = {
  /** STORE_VERSION and the genesis block hash, JSON. */
  version: key('M', utf8('version')),
  /** Raft's term, vote and abstention, JSON. */
  hardState: key('M', utf8('hard-state')),
  /** The highest certified block of the log, on which this node is locked, with its proof: bytes as in a message. */
  certified: key('M', utf8('certified')),
  /** Height and hash of the last block there is, applied or not: u64, 32 bytes. */
  logEnd: key('M', utf8('log-end')),
  /** Height of the last applied block, u64. */
  applied: key('M', utf8('applied')),
  /** The number of leaves up to the end of the newest block with a tombstone, u64; absent if there is none. */
  pruned: key('M', utf8('pruned')),
  /** Size and root of the newest checkpoint this node has cosigned: u64, 32 bytes; size 0 if there is none. */
  cosigned: key('M', utf8('cosigned')),
  /**
   * Set if this store may have forgotten what the node has signed: it was restored from a backup, is empty on a new
   * disk, was corrupt, or is an old copy. JSON: `keys`, the ids of the node and cosigner keys that must not sign any
   * more, `why`, and optionally `without` (meta.ts). A record with `without` alone counts as one without keys.
   */
  recovering: key('M', utf8('recovering')),
  /**
   * The node that made the promises in this store. JSON: its `name`, and `keys`, the ids of its node and cosigner keys
   * at the last start. Absent after a restore or a repair, until the node starts.
   */
  owner: key('M', utf8('owner')),
  /** The newest certificate: text of the signed note. */
  certificate: key('M', utf8('certificate')),
  /** The newest certificate with lines by outside witnesses: text of the signed note. */
  witnessed: key('M', utf8('witnessed')),
} as const

export const blockKey = (height: number) => key('B', u64(height))
export const factsKey = (height: number) => key('H', u64(height))
export const firstIndexKey = (index: number) => key('I', u64(index))
export const leafKey = (hash: Uint8Array) => key('L', hash)
export const tileKey = (level: number, index: number) => key('T', Uint8Array.of(level), u64(index))
/** By the name of an event, see `Entry.names`. */
export const eventKey = (name: string) => hashedKey('E', name, 32, 33)
export const eventHashKey = (hash: Uint8Array) => key('E', hash)
export const changeKey = (sequence: number) => key('A', u64(sequence))
export const certificateKey = (size: number) => key('C', u64(size))
export const witnessedKey = (size: number) => key('W', u64(size))
export const pendingKey = (hash: Uint8Array) => key('P', hash)

export const outboxKey = (source: string, id: string) => key('O', sha256(utf8(JSON.stringify([source, id]))))
/** All events of the outbox. */
export const OUTBOX = { from: utf8('O'), to: utf8('P') }

export const cursorKey = (feature: string, follower: string) => key('F', utf8(`${feature}/${follower}`))
/** The cursors of all followers. */
export const CURSORS = { from: utf8('F'), to: utf8('G') }
export const CURSOR_BYTES = 8

/** The attributes by which entries can be found. Each has its own index. */
export const INDEXED = { source: 'S', type: 'Y', subject: 'J' } as const
export type IndexedAttribute = keyof typeof INDEXED

/** @param firstIndex first leaf of the block that the record is about */
export function indexKey(attribute: IndexedAttribute, value: string, firstIndex: number): Uint8Array {
  const bytes = hashedKey(INDEXED[attribute], value, 16, 25)
  bytes.set(u64(firstIndex), 17)
  return bytes
}

/** The attributes whose values are listed. Subjects can be too many. */
export const LISTED = ['source', 'type'] as const
export type ListedAttribute = (typeof LISTED)[number]

export const valueKey = (attribute: ListedAttribute, value: string) =>
  key('V', utf8(INDEXED[attribute]), utf8(value))

/** All values that begin with `start`. No byte of UTF-8 is 255. */
export const valuesFrom = (attribute: ListedAttribute, start: string) => {
  const from = valueKey(attribute, start)
  return { from, to: concat(from, Uint8Array.of(255)) }
}

/** The directories of the block files and of the index files, inside a store. */
export const BLOCKS_DIRECTORY = 'blocks'
export const INDEX_DIRECTORY = 'index'

/** The first bytes of the large indexes, and the range of each. */
export const LOOKUP_BYTES = [...'EJLSY']
export const LOOKUPS = LOOKUP_BYTES.map((byte) => ({
  from: utf8(byte),
  to: Uint8Array.of(byte.charCodeAt(0) + 1),
}))

export const amendmentKey = (sequence: number) => key('X', u64(sequence))
export const AMENDMENTS = { from: utf8('X'), to: utf8('Y') }

/** All changes of membership. */
export const CHANGES = { from: changeKey(0), to: utf8('B') }
/** All kept certificates. */
export const CERTIFICATES = { from: certificateKey(0), to: utf8('D') }
/** The sizes of the kept certificates with lines by outside witnesses. */
export const WITNESSED = { from: witnessedKey(0), to: utf8('X') }
/** All pending entries. */
export const PENDING = { from: utf8('P'), to: utf8('Q') }

/**
 * A key of `length` bytes that begins with the prefix and `hashBytes` of the text's SHA-256. Each event needs such keys, and
 * hashing from text to text takes a third of the time: a short array would first be moved out of V8's heap.
 */
function hashedKey(prefix: string, text: string, hashBytes: number, length: number): Uint8Array {
  const digest = hash('sha256', text, 'binary')
  const bytes = new Uint8Array(length)
  bytes[0] = prefix.charCodeAt(0)
  for (let i = 0; i < hashBytes; i++) bytes[1 + i] = digest.charCodeAt(i)
  return bytes
}

function key(prefix: string, ...parts: readonly Uint8Array[]): Uint8Array {
  let length = 1
  for (const part of parts) length += part.length
  const bytes = new Uint8Array(length)
  bytes[0] = prefix.charCodeAt(0)
  let at = 1
  for (const part of parts) {
    bytes.set(part, at)
    at += part.length
  }
  return bytes
}
