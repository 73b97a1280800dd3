/** Proof sets: section 9. */
import {
  type Case,
  type Edit,
  edited,
  editedJson,
  fileOf,
  invalid,
  malformed,
  rejected,
  undecided,
  valid,
  withFiles,
} from '../case.ts'
import { ada, ci, ENTRY, entry, Ledger, SET, submitterRecord } from '../ledger.ts'
import { base64, canonical } from '../signing.ts'

export function* sets(): Generator<Case> {
  const ledger = new Ledger()
  const [a, , b] = ledger.block(['a', 'hidden', 'b'].map((id) => entry({ id })))
  const renamed = ledger.change({ sequence: 1, put: submitterRecord('builds', ci) })
  const c = { ...ledger.add(entry({ id: 'c' })), submitter: renamed.index }
  const forbidden = { ...ledger.add(entry({ source: '/other' })), submitter: renamed.index }
  const tree = ledger.tree()
  const good = tree.set([a!, b!, c])
  const json = (edit: Edit) => editedJson(good, SET, edit)

  yield valid('one entry', tree.set([a!]))
  yield valid('each entry with the last record of its key', good)
  yield valid('change and entry', tree.set([renamed, c]))
  yield valid('seal', tree.set([{ index: a!.seal!, genesis: 0, seal: a!.seal }]))
  yield valid(
    'certificate with characters beyond ASCII',
    tree.set([a!], [...tree.lines(), `— é😀"\\ ${base64('12345')}\n`]),
  )
  yield invalid('one entry not permitted', tree.set([a!, forbidden]), 'not-permitted')
  yield undecided('no quorum', tree.set([a!], tree.lines([ada])), 'quorum-not-met')
  yield invalid(
    'false subtree',
    json((set) => Object.assign(set.subtrees[0], { hash: '0'.repeat(64) })),
    'bad-inclusion',
  )
  yield invalid(
    'false leaf',
    json((set) => Object.assign(set.leaves[2], { leaf: JSON.parse(`${entry()}`) })),
    'bad-inclusion',
  )
  yield malformed('no seal', tree.set([{ ...a!, seal: undefined }]))
  yield malformed('no genesis record', tree.set([{ ...a!, genesis: undefined }]))
  yield malformed('no submitter', tree.set([{ ...a!, submitter: undefined }]))
  yield rejected('seal of a later block', tree.set([{ ...a!, seal: c.seal }]))
  yield malformed(
    'missing subtree',
    json((set) => set.subtrees.pop()),
  )

  // A verifier that believed this subtree would never compare the false leaf with the root.
  const covered = JSON.parse(`${fileOf(tree.set([a!]), SET)}`)
  covered.leaves.push({ index: c.index, leaf: JSON.parse(`${entry({ id: 'forged' })}`) })
  covered.leaves.push({ index: c.seal, leaf: JSON.parse(`${tree.leaves[c.seal!]}`) })
  covered.entries.push(c.index)
  yield malformed('leaf inside a listed subtree', withFiles(good, { [SET]: canonical(covered) }))
  yield malformed(
    'subtree that no path needs',
    json((set) => set.subtrees.push({ end: 99, hash: '0'.repeat(64), start: 98 })),
  )
  yield malformed(
    'leaf beyond the tree',
    json((set) => set.leaves.push({ ...set.leaves.at(-1), index: 99 })),
  )

  for (const [name, proof] of Object.entries({
    'no entries': json((set) => set.entries.splice(0)),
    'entries in another order': json((set) => set.entries.reverse()),
    'entry twice': json((set) => set.entries.unshift(set.entries[0])),
    'entry without its leaf': json((set) => set.entries.splice(1, 0, a!.index + 1)),
    'leaves in another order': json((set) => set.leaves.reverse()),
    'leaf twice': json((set) => set.leaves.unshift(set.leaves[0])),
    'subtrees in another order': json((set) => set.subtrees.reverse()),
    'subtree twice': json((set) => set.subtrees.unshift(set.subtrees[0])),
    'unknown member': json((set) => Object.assign(set, { x: 1 })),
    'unknown member of a leaf': json((set) => Object.assign(set.leaves[0], { x: 1 })),
    'unknown member of a subtree': json((set) => Object.assign(set.subtrees[0], { x: 1 })),
    'certificate that is no note': json((set) => Object.assign(set, { certificate: 'text' })),
    'newline at the end': edited(good, SET, /$/, '\n'),
    'escape that is not canonical': edited(good, SET, '—', '\\u2014'),
    'deep nesting': withFiles(good, { [SET]: '['.repeat(1_000_000) }),
    'beside a bundle': withFiles(good, { [ENTRY]: entry() }),
  }))
    yield malformed(name, proof)
}
