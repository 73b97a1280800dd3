/**
 * A signed group: event leaves without a signature, followed by one signature leaf that covers their Merkle root (FORMATS.md,
 * "Signed groups"). In the ledger each leaf stands alone. Until then the group travels as one `Entry`, with `leaves`.
 */
import { equalBytes, toBase64 } from '../bytes.ts'
import { keyId } from '../crypto/keys.ts'
import type { Signer } from '../crypto/suite.ts'
import { FormatError } from '../errors.ts'
import { GROUP_BYTES_MAX, GROUP_SALT_BYTES } from '../limits.ts'
import { inclusionPath } from '../merkle/proof.ts'
import { entriesRoot } from './block.ts'
import { type Envelope, type GroupPlace, groupPlaceOf, isEventLeaf, NO_SIGNATURE } from './dsse.ts'
import { decodeEntry, type Entry, entryFromEnvelope, signEntry } from './entry.ts'
import { encodeGroupStatement, type GroupStatement, groupSize } from './group-statement.ts'
import { PAYLOAD_TYPES } from './payload-types.ts'

/** No leaf has this byte, so it separates the leaves in the bytes of a whole group. */
const NEWLINE = 0x0a

/** The leaf hashes that gave a statement's root. A node checks a group at admission, and again in its block. */
const checked = new WeakMap<GroupStatement, readonly Uint8Array[]>()

/**
 * Signs CloudEvents as a group. Throws FormatError.
 * @param events the JSON of each event
 * @param random must be unpredictable: only its salt keeps others from guessing an event by its hash
 */
export async function signGroup(
  events: readonly Uint8Array[],
  ledger: string,
  signer: Signer,
  random: (length: number) => Uint8Array,
): Promise<Entry> {
  const size = groupSize(events.length)
  const keyid = keyId(signer.publicKey)
  const salts = random(size * GROUP_SALT_BYTES)
  const leaves = events.map((payload, position) => {
    const salt = toBase64(salts.subarray(position * GROUP_SALT_BYTES, (position + 1) * GROUP_SALT_BYTES))
    const signatures = [{ group: { position, salt, size }, keyid, sig: NO_SIGNATURE }]
    return entryFromEnvelope({ payload, payloadType: PAYLOAD_TYPES.event, signatures })
  })
  const statement = encodeGroupStatement({ ledger, root: rootOf(leaves), size })
  return join([...leaves, await signEntry(PAYLOAD_TYPES.group, statement, signer)])
}

/** The group of exactly these leaves, the signature leaf last. It does not verify the signature. Throws FormatError. */
export function wholeGroup(leaves: readonly Entry[]): Entry {
  if (leaves.at(-1)?.group?.size !== leaves.length - 1) throw partial()
  checkGroups(leaves)
  checked.set(
    leaves.at(-1)!.group!,
    leaves.slice(0, -1).map(({ hash }) => hash),
  )
  return join(leaves)
}

function join(leaves: readonly Entry[]): Entry {
  const length = leaves.reduce((sum, { bytes }) => sum + bytes.length + 1, -1)
  if (length > GROUP_BYTES_MAX) {
    const message = `The group has ${length} bytes, and may have ${GROUP_BYTES_MAX}. Send fewer events at once.`
    throw new FormatError('too-large', message, { bytes: length })
  }
  const events = leaves.slice(0, -1)
  const names = events.map((event) => event.names[0]!)
  if (new Set(names).size < names.length)
    throw new FormatError('bad-event', 'Two events of the group share source and id.')
  const bytes = new Uint8Array(length).fill(NEWLINE)
  let at = 0
  for (const leaf of leaves) {
    bytes.set(leaf.bytes, at)
    at += leaf.bytes.length + 1
  }
  return { ...leaves.at(-1)!, bytes, claims: events.map(({ claims }) => claims[0]!), names, leaves }
}

/** The leaves that an entry or a whole group adds to a block. */
export function leavesOf(entry: Entry): readonly Entry[] {
  return entry.leaves ?? [entry]
}

/** The event leaves of a whole group. Any other entry has none. */
export function eventLeavesOf({ leaves }: Entry): readonly Entry[] {
  return leaves?.slice(0, -1) ?? []
}

/** Splits consecutive leaves into those of each entry or group, without decoding them. */
export function splitAtSignatures(leaves: readonly Uint8Array[]): Uint8Array[][] {
  const runs: Uint8Array[][] = []
  let start = 0
  for (const [at, leaf] of leaves.entries()) {
    if (isEventLeaf(leaf) && at < leaves.length - 1) continue
    runs.push(leaves.slice(start, at + 1))
    start = at + 1
  }
  return runs
}

/** Decodes the leaf of one entry, or the leaves of one group. Throws FormatError or RefusedError. */
export function decodeEntryOrGroup(leaves: readonly Uint8Array[]): Entry {
  if (leaves.length === 1) return decodeEntry(leaves[0]!)
  groupSize(leaves.length - 1)
  return wholeGroup(leaves.map((leaf) => decodeEntry(leaf)))
}

/** Decodes `Entry.bytes` of an entry or a whole group, as a node keeps them while they are pending. */
export function decodePending(bytes: Uint8Array): Entry {
  const leaves: Uint8Array[] = []
  let start = 0
  for (let end = bytes.indexOf(NEWLINE); end >= 0; end = bytes.indexOf(NEWLINE, start)) {
    leaves.push(bytes.subarray(start, end))
    start = end + 1
  }
  return decodeEntryOrGroup([...leaves, bytes.subarray(start)])
}

/**
 * Checks that each event leaf and each signature leaf among consecutive leaves belongs to a whole group. Tombstones keep their
 * hashes, so this also works on a partly pruned group. Throws FormatError.
 */
export function checkGroups(entries: readonly Entry[]): void {
  for (let end = entries.length - 1; end >= 0; end--) {
    const { group, envelope } = entries[end]!
    if (groupPlaceOf(envelope)) throw partial()
    if (!group) continue
    if (group.size > end) throw partial()
    const events = entries.slice(end - group.size, end)
    const belongs = (event: Entry, position: number): boolean =>
      event.hole !== undefined || isAt(event.envelope, position, group.size, envelope)
    if (!events.every(belongs)) throw partial()
    const isChecked = checked.get(group)?.every((hash, position) => equalBytes(hash, events[position]!.hash))
    if (!isChecked && !equalBytes(rootOf(events), group.root))
      throw new FormatError('bad-group', 'The events of a group do not hash to the root that was signed.')
    end -= group.size
  }
}

function isAt(event: Envelope, position: number, size: number, signed: Envelope): boolean {
  const { group, keyid } = event.signatures[0]!
  return group?.position === position && group.size === size && keyid === signed.signatures[0]!.keyid
}

/** The indexes of the first event leaf and of the signature leaf, for the event leaf at `index`. */
export function groupRange(
  index: number,
  { position, size }: GroupPlace,
): { first: number; signature: number } {
  return { first: index - position, signature: index - position + size }
}

/** The inclusion path of an event within its group. `hashes` are those of all its event leaves. */
export function groupPath(hashes: readonly Uint8Array[], position: number): Uint8Array[] {
  return inclusionPath(position, hashes.length, (level, index) =>
    entriesRoot(hashes.slice(index << level, (index + 1) << level)),
  )
}

function rootOf(events: readonly Entry[]): Uint8Array {
  return entriesRoot(events.map(({ hash }) => hash))
}

function partial(): FormatError {
  const rule =
    'It needs all of its event leaves in order, under the key of its signature leaf, which comes last.'
  return new FormatError('bad-group', `A group is not whole. ${rule}`)
}
