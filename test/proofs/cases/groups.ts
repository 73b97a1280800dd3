/** Signed groups (FORMATS.md, section 19). */
import { mth, path } from '../../support/naive-tree.ts'
import {
  type Case,
  type Edit,
  editedJson,
  invalid,
  malformed,
  type Proof,
  replaced,
  undecided,
  valid,
} from '../case.ts'
import { admin, ci, ENTRY, entry, event, Ledger, ORIGIN, type Place, RECORDS, SET, Tree } from '../ledger.ts'
import { base64, bytes, canonical, envelope, hex, keyOf, sha256, TYPES } from '../signing.ts'

const other = keyOf('other')

function eventLeaf(position: number, size: number, more = {}, key = ci): Buffer {
  const payload = canonical(event({ id: `event-${position}`, ...more }))
  const group = { position, salt: base64(sha256(payload).subarray(0, 16)), size }
  return bytes(
    canonical({
      payload: base64(payload),
      payloadType: TYPES.event,
      signatures: [{ group, keyid: key.id, sig: '' }],
    }),
  )
}

const eventLeaves = (size: number, more = {}, key = ci) =>
  Array.from({ length: size }, (_, position) => eventLeaf(position, size, more, key))

const signatureLeaf = (events: Buffer[], more = {}, keys = [ci]) =>
  envelope(
    TYPES.own('group'),
    { ledger: ORIGIN, root: hex(mth(events)), size: events.length, ...more },
    ...keys,
  )

const signed = (events: Buffer[], more = {}, keys = [ci]) => [...events, signatureLeaf(events, more, keys)]

/** A ledger with these blocks. Each event leaf gets the next signature leaf as its record. */
function recorded(...blocks: Buffer[][]) {
  const ledger = new Ledger()
  const places = blocks.flatMap((block) => ledger.block(block))
  const withGroup = (place: Place): Place =>
    ledger.leaves[place.index]!.includes('"sig":""')
      ? {
          ...place,
          group: ledger.leaves.findIndex((leaf, at) => at > place.index && leaf.includes(TYPES.own('group'))),
        }
      : place
  return { tree: ledger.tree(), places: places.map(withGroup) }
}

/** Valid proofs of the second of three events. */
export function groupProofs(): { bundle: Proof; set: Proof; leaves: Buffer[] } {
  const leaves = signed(eventLeaves(3))
  const { tree, places } = recorded(leaves)
  return { bundle: tree.bundle(places[1]!), set: tree.set([places[1]!]), leaves }
}

export function* groups(): Generator<Case> {
  yield* ofTrueGroups()
  yield* ofFalseGroups()
  yield* ofMalformedLeaves()
}

function* ofTrueGroups(): Generator<Case> {
  for (const [size, position] of [
    [2, 0],
    [3, 2],
    [7, 4],
    [256, 0],
    [256, 255],
  ] as const) {
    const { tree, places } = recorded(signed(eventLeaves(size)))
    yield valid(`position ${position} of ${size}`, tree.bundle(places[position]!))
  }
  const mixed = recorded(signed([eventLeaf(0, 2), eventLeaf(1, 2, { source: '/hr' })]))
  yield valid('permission for the shown event alone', mixed.tree.bundle(mixed.places[0]!))

  const { tree, places } = recorded([
    ...signed(eventLeaves(3)),
    entry(),
    ...signed(eventLeaves(3, { subject: 'b' })),
  ])
  const [place, signature, lone, later] = [places[1]!, places[3]!, places[4]!, places[6]!]
  const [bundle, bare, set] = [
    tree.bundle(place),
    tree.bundle({ index: place.index }),
    tree.set([place, lone, later]),
  ]
  yield valid('signature leaf', tree.bundle(signature))
  yield valid('set of two groups and an entry', set)
  yield valid('set of a whole block', tree.set(places))
  yield valid('set with the known key', { ...tree.set(places), keys: [ci.jwk] })
  yield valid('known key', { ...bundle, keys: [ci.jwk] })
  yield valid('no records', bare)
  yield undecided('unknown key', { ...bundle, keys: [other.jwk] }, 'unknown-key')
  yield undecided('known key without records', { ...bare, keys: [ci.jwk] }, 'unknown-key')

  const records = {
    'missing record': { ...place, group: undefined },
    'superfluous record': { ...lone, group: place.group },
    'superfluous record of a signature leaf': { ...signature, group: place.group },
    'record of another group': { ...place, group: later.group },
  }
  for (const [name, wrong] of Object.entries(records)) yield invalid(name, tree.bundle(wrong), 'wrong-group')
  yield invalid('no submitter', tree.bundle({ ...place, submitter: undefined }), 'wrong-submitter')
  yield malformed('record of another kind', tree.bundle({ ...place, group: lone.index }))
  yield malformed('set without the signature leaf', tree.set([records['missing record']]))
  yield malformed(
    'set with an event path for genesis',
    editedJson(set, SET, ({ leaves }) =>
      leaves.splice(0, 1, { eventPath: leaves[2].eventPath, ...leaves[0] }),
    ),
  )
  yield invalid(
    'altered path of the signature leaf',
    editedJson(bundle, RECORDS, ({ group }) => group.path.reverse()),
    'bad-inclusion',
  )
  for (const [name, value] of Object.entries({ position: 0, salt: base64(Buffer.alloc(16)), size: 4 }))
    yield invalid(
      `altered ${name}`,
      editedJson(bundle, ENTRY, ({ signatures }) => Object.assign(signatures[0].group, { [name]: value })),
      'bad-inclusion',
    )

  const paths: [string, typeof invalid, Edit, string?][] = [
    ['reversed', invalid, ({ eventPath }) => eventPath.reverse(), 'wrong-group'],
    ['short', invalid, ({ eventPath }) => eventPath.pop(), 'wrong-group'],
    ['long', invalid, ({ eventPath }) => eventPath.push(eventPath[0]), 'wrong-group'],
    ['empty', malformed, ({ eventPath }) => eventPath.splice(0)],
    ['overlong', malformed, ({ eventPath }) => eventPath.push(...Array(7).fill(eventPath[0]))],
    ['missing', malformed, (holder) => delete holder.eventPath],
  ]
  for (const [name, verdict, edit, code] of paths) {
    yield verdict(
      `${name} event path`,
      editedJson(bundle, RECORDS, ({ group }) => edit(group)),
      code,
    )
    yield verdict(
      `${name} event path in a set`,
      editedJson(set, SET, ({ leaves }) => edit(leaves[2])),
      code,
    )
  }
}

/** The validators have certified these, so only the rules for groups can reject them. */
function* ofFalseGroups(): Generator<Case> {
  const events = eventLeaves(3)
  const [first, second, third, signature] = signed(events) as [Buffer, Buffer, Buffer, Buffer]
  const blocks: Record<string, [Buffer[], string]> = {
    'event from another group': [[first, eventLeaf(1, 3, { subject: 'b' }), third, signature], 'wrong-group'],
    'another size': [signed(events, { size: 4 }), 'wrong-group'],
    'signed by another key': [signed(events, {}, [other]), 'wrong-group'],
    'two signatures': [signed(events, {}, [ci, admin]), 'wrong-submitter'],
    'false signature': [signed(events, {}, [{ ...other, id: ci.id }]), 'bad-signature'],
    'signed for another ledger': [signed(events, { ledger: 'other.example' }), 'wrong-ledger'],
    'event for another ledger': [signed(eventLeaves(3, { ledger: 'other.example' })), 'wrong-ledger'],
    'signer without the permission': [signed(eventLeaves(3, { source: '/hr' })), 'not-permitted'],
  }
  for (const [name, [block, code]] of Object.entries(blocks)) {
    const { tree, places } = recorded(block)
    yield invalid(name, tree.bundle(places[1]!), code)
    yield invalid(`${name} in a set`, tree.set([places[1]!]), code)
  }
  for (const [name, key, code] of [
    ['event', ci, 'wrong-group'],
    ['group', other, 'wrong-submitter'],
  ] as const) {
    const { tree, places } = recorded(signed(eventLeaves(3, {}, other), {}, [key]))
    yield invalid(`${name} under the id of another key`, tree.bundle(places[1]!), code)
  }

  // The event's path leads to the signed root in each of these.
  const eventPath = path(1, events).map(hex)
  const misplaced = {
    'partial group without its last event': [[first, second, signature]],
    'partial group without its first event': [[second, third, signature]],
    'shifted position': [[entry(), second, first, third, signature]],
    'signature leaf in the next block': [[first, second], [signature]],
  }
  for (const [name, leaves] of Object.entries(misplaced)) {
    const { tree, places } = recorded(...leaves)
    const proof = tree.bundle(places[leaves.flat().indexOf(second)]!)
    yield invalid(
      name,
      editedJson(proof, RECORDS, ({ group }) => Object.assign(group, { eventPath })),
      'wrong-group',
    )
  }

  const statements = {
    'of one event': { size: 1 },
    'of 257 events': { size: 257 },
    'without a ledger': { ledger: undefined },
    'with an unknown member': { more: 1 },
  }
  for (const [name, more] of Object.entries(statements)) {
    const { tree, places } = recorded(signed(events, more))
    yield invalid(`statement ${name}`, tree.bundle(places[3]!))
    yield malformed(`record with a statement ${name}`, tree.bundle(places[1]!))
  }
}

function* ofMalformedLeaves(): Generator<Case> {
  const sig = base64(Buffer.alloc(2_420))
  const edits: Record<string, [string | RegExp, string]> = {
    'missing salt': [/"salt":".*?",/, ''],
    'short salt': [/"salt":"..../, '"salt":"'],
    'salt with spare bits': [/.==","size"/, 'B==","size"'],
    'position at the size': ['"position":0', '"position":3'],
    'negative position': ['"position":0', '"position":-1'],
    'group of one': ['"size":3', '"size":1'],
    'group of 257': ['"size":3', '"size":257'],
    'place with an unknown member': ['"size":3', '"size":3,"x":1'],
    'null as the place': [/\{"position.*?\}/, 'null'],
    'neither a place nor a signature': [/"group":.*?\},/, ''],
    'both a place and a signature': ['"sig":""', `"sig":"${sig}"`],
    'event leaf with a second key': ['}]', `},{"keyid":"${admin.id}","sig":"${sig}"}]`],
    'batch as an event leaf': [TYPES.event, TYPES.batch],
  }
  const tree = new Tree(Object.values(edits).map((edit) => bytes(replaced(`${eventLeaf(0, 3)}`, ...edit))))
  for (const [index, name] of Object.keys(edits).entries()) yield malformed(name, tree.bundle({ index }))
}
