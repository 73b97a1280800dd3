/** Encodes and decodes the single records of a store (META in keys.ts). */
import type { Ballot, Certified, HardState } from '../../../consensus/types.ts'
import { decodeCertified, encodeCertified } from '../../../consensus/wire.ts'
import { concat, fromU64, fromUtf8, u64 } from '../../../src/bytes.ts'
import { errorMessage, FormatError } from '../../../src/errors.ts'
import {
  canonicalJson,
  count,
  fields,
  type Json,
  parseCanonicalJson,
  text,
  texts,
} from '../../../src/json.ts'
import { HASH_BYTES, VALIDATORS_MAX } from '../../../src/limits.ts'
import { parseCheckpoint } from '../../../src/notes/checkpoint.ts'
import { parseNote } from '../../../src/notes/note.ts'
import { corruption, StoreError } from '../base/store-error.ts'
import {
  META,
  STORE_VERSION,
  STORE_VERSION_OF_PLAIN_RAFT,
  STORE_VERSION_WITHOUT_FILES,
  STORE_VERSION_WITHOUT_INDEX_FILES,
} from './keys.ts'
import type { Kv, KvWrite } from './kv.ts'
import { ifReadable } from './sift.ts'

export interface Checkpointed {
  readonly size: number
  readonly root: Uint8Array
}

/** Why a store may have forgotten signatures. */
export const FORGETFUL = ['lost', 'restored', 'repaired', 'old', 'keys', 'unknown'] as const
export type Forgetful = (typeof FORGETFUL)[number]

/** The mark of a store that may have forgotten what its node has signed. */
export interface Recovering {
  /** Ids of the node and cosigner keys that must not sign any more; empty until the node adds its keys at its start. */
  readonly keys: readonly string[]
  readonly why: Forgetful
  /**
   * Set if the operator lets the node go on with these keys once it has heard from all other validators but the ones
   * named here: ledger/membership/resumption.ts.
   */
  readonly without?: readonly string[]
}

export const RECORD_BYTES_MAX = 65_536
/** A node adds four at once, and two more only if its store is marked again before the mark is lifted. */
const SPENT_KEYS_MAX = 256

// ---- version: JSON {genesis, version}

export function versionWrite(genesis: string, version = STORE_VERSION): KvWrite {
  return { key: META.version, value: canonicalJson({ version, genesis }) }
}

/** Refuses a store of layout 1, whose values had no checksums; `raw` is the Kv below them. */
export async function checkLayout(raw: Kv): Promise<void> {
  const version = layoutOf(await raw.get(META.version))
  if (version !== undefined) refuseUnknown(version)
}

/** The layout that a version record names; undefined if there is none, or it cannot be read. */
export function layoutOf(bytes: Uint8Array | undefined): number | undefined {
  // `checkVersion` or the check of its checksum reports the corruption.
  return ifReadable(bytes, readVersion)?.version
}

/** Refuses the store of another ledger. Throws StoreError `store-damaged` if the record is malformed. */
export function checkVersion(bytes: Uint8Array, genesis: string): void {
  const found = record(bytes, 'The version record', readVersion)
  refuseUnknown(found.version)
  if (found.genesis !== genesis) {
    throw new StoreError(
      'store-mismatch',
      `The store belongs to the ledger of genesis ${found.genesis.slice(0, 16)}…, the genesis file is ${genesis.slice(0, 16)}…. Point to the right data directory or genesis file.`,
    )
  }
}

export function readVersion(bytes: Uint8Array): { version: number; genesis: string } {
  const { version, genesis } = fields(parseCanonicalJson(bytes, RECORD_BYTES_MAX), 'The version', [
    'version',
    'genesis',
  ])
  return { version: count(version, '"version"'), genesis: text(genesis, '"genesis"', 2 * HASH_BYTES) }
}

/** Throws StoreError `store-version` unless a node can run on this layout. */
export function refuseUnknown(version: number): void {
  if ([STORE_VERSION, STORE_VERSION_WITHOUT_INDEX_FILES, STORE_VERSION_WITHOUT_FILES].includes(version))
    return
  throw otherLayout(version)
}

/** The error for a store of a layout that a node cannot run on. */
export function otherLayout(version: number): StoreError {
  const next =
    version === STORE_VERSION_OF_PLAIN_RAFT
      ? 'Stop all nodes of the ledger, and run "qat node upgrade --dir DIR" on the directory of each.'
      : version > STORE_VERSION
        ? 'A later release wrote it: install that one.'
        : 'Start it with the release that wrote it.'
  const message = `The store has layout version ${version}; this program reads ${STORE_VERSION_WITHOUT_FILES} to ${STORE_VERSION}. ${next}`
  return new StoreError('store-version', message, { layout: version })
}

// ---- hard state: JSON {term, vote: null or {candidate, base: {height, term, hash}}, abstains}

export const NO_HARD_STATE: HardState = { term: 0, vote: undefined, abstains: false }

export function hardStateWrite({ term, vote, abstains }: HardState): KvWrite {
  const { candidate, base } = vote ?? {}
  const ballot = candidate !== undefined && base ? { candidate, base: { ...base } } : null
  return { key: META.hardState, value: canonicalJson({ term, vote: ballot, abstains }) }
}

export function readHardState(bytes: Uint8Array | undefined): HardState {
  return record(bytes, "Raft's term and vote", (found) => {
    const names = ['term', 'vote', 'abstains']
    const state = fields(parseCanonicalJson(found, RECORD_BYTES_MAX), 'The hard state', names)
    if (typeof state.abstains !== 'boolean')
      throw new FormatError('bad-field', '"abstains" is true or false.')
    return {
      term: count(state.term, '"term"'),
      vote: state.vote === null ? undefined : readBallot(state.vote),
      abstains: state.abstains,
    }
  })
}

function readBallot(value: Json | undefined): Ballot {
  const { candidate, base } = fields(value, 'The vote', ['candidate', 'base'])
  const { height, term, hash } = fields(base, 'The base of the vote', ['height', 'term', 'hash'])
  return {
    candidate: text(candidate, '"candidate"', 255),
    base: {
      height: count(height, '"height"'),
      term: count(term, '"term"'),
      hash: text(hash, '"hash"', 2 * HASH_BYTES),
    },
  }
}

// ---- certified: the block and its proof, as in a message

export function certifiedWrite(certified: Certified): KvWrite {
  return { key: META.certified, value: encodeCertified(certified) }
}

export function readCertified(bytes: Uint8Array | undefined): Certified {
  return record(bytes, 'The highest certified block', decodeCertified)
}

// ---- cosigned: size u64, root; size 0 if there is none

export function cosignedWrite({ size, root }: Checkpointed): KvWrite {
  return { key: META.cosigned, value: concat(u64(size), root) }
}

export const NOTHING_COSIGNED: Checkpointed = { size: 0, root: new Uint8Array(HASH_BYTES) }

export function readCosigned(bytes: Uint8Array | undefined): Checkpointed | undefined {
  return record(bytes, 'What this node cosigned last', (found) => {
    const size = fromU64(found)
    return size === 0 ? undefined : { size, root: found.slice(8, 8 + HASH_BYTES) }
  })
}

// ---- heights and sizes: u64

export function logEndWrite(height: number): KvWrite {
  return { key: META.logEnd, value: u64(height) }
}

export function readLogEnd(bytes: Uint8Array | undefined): number {
  return record(bytes, 'The end of the log', fromU64)
}

export function appliedWrite(height: number): KvWrite {
  return { key: META.applied, value: u64(height) }
}

export function readApplied(bytes: Uint8Array | undefined): number {
  return record(bytes, 'The height of the applied chain', fromU64)
}

export function prunedWrite(size: number): KvWrite {
  return { key: META.pruned, value: u64(size) }
}

export function readPruned(bytes: Uint8Array | undefined): number {
  return bytes === undefined ? 0 : record(bytes, 'The end of what was pruned', fromU64)
}

// ---- recovering: JSON {keys, why, without?}, absent in a intact store

export function recoveringWrite({ keys, why, without }: Recovering): KvWrite {
  const mark = { keys: [...keys], why, ...(without && { without: [...without] }) }
  return { key: META.recovering, value: canonicalJson(mark) }
}

export function readRecovering(bytes: Uint8Array | undefined): Recovering | undefined {
  if (bytes === undefined) return undefined
  return record(bytes, 'The mark of a recovering node', (found) => {
    const json = parseCanonicalJson(found, RECORD_BYTES_MAX)
    const { keys, why, without } = fields(json, 'The mark', [], ['keys', 'why', 'without'])
    // The record of early stores of layout 4.
    if (keys === undefined && without !== undefined) return { keys: [], why: 'unknown' }
    return {
      keys: texts(keys, '"keys"', 0, SPENT_KEYS_MAX, 255),
      why: FORGETFUL.find((known) => known === why) ?? 'unknown',
      ...(without !== undefined && { without: texts(without, '"without"', 0, VALIDATORS_MAX, 255) }),
    }
  })
}

// ---- owner: JSON {keys, name}

/** The node that made the promises in a store, and the ids of its node and cosigner keys. */
export interface Owner {
  readonly name: string
  readonly keys: readonly string[]
}

export function ownerWrite({ name, keys }: Owner): KvWrite {
  return { key: META.owner, value: canonicalJson({ name, keys: [...keys] }) }
}

export function readOwner(bytes: Uint8Array | undefined): Owner | undefined {
  if (bytes === undefined) return undefined
  return record(bytes, 'The owner of the store', (found) => {
    const { name, keys } = fields(parseCanonicalJson(found, RECORD_BYTES_MAX), 'The owner', ['name', 'keys'])
    return { name: text(name, '"name"', 255), keys: texts(keys, '"keys"', 0, 2, 255) }
  })
}

// ---- certificates: text of a signed note

/** The text in a value; the empty string, which is no note, if it is not UTF-8. */
export function textOf(bytes: Uint8Array | undefined): string | undefined {
  return bytes && (ifReadable(bytes, fromUtf8) ?? '')
}

/** The tree size of a certificate. Throws FormatError if `note` is not one. */
export function certificateSize(note: string): number {
  return parseCheckpoint(parseNote(note).text).size
}

/** Reads a record that every store has. Throws StoreError `store-damaged` if it is missing or unreadable. */
function record<T>(bytes: Uint8Array | undefined, what: string, read: (bytes: Uint8Array) => T): T {
  if (bytes === undefined) throw corruption(`${what} is missing.`)
  try {
    return read(bytes)
  } catch (cause) {
    throw corruption(`${what} cannot be read: ${errorMessage(cause)}`, {}, cause)
  }
}
