/** The records of a bundle: step 7 of section 9. */
import { type Case, type Edit, edited, editedJson, invalid, malformed, undecided, valid } from '../case.ts'
import {
  ada,
  admin,
  bob,
  CLOCK_SKEW,
  ci,
  cy,
  DAY,
  entry,
  event,
  instant,
  Ledger,
  NOW,
  ORIGIN,
  oneEntry,
  RECORDS,
  SEALED,
  SIGNED,
  submitterRecord,
} from '../ledger.ts'
import { envelope, keyOf, TYPES } from '../signing.ts'
import { statement } from './leaves.ts'

export function* records(): Generator<Case> {
  const [narrow, strong, late] = [keyOf('narrow'), keyOf('strong', 87), keyOf('late', 65)]
  const patterns = { sources: ['/a.c/[x]?', `/${'*a'.repeat(30)}*b`], types: ['one', 'com.*.finished*'] }
  const ledger = new Ledger({
    members: [submitterRecord('narrow', narrow, patterns), submitterRecord('strong', strong)],
  })
  const from = (submitter: number, leaf: Buffer) => ({ ...ledger.add(leaf), submitter })
  const permitted = { source: '/a.c/[x]?' }
  const batch = envelope(
    TYPES.batch,
    [event(permitted), event({ ...permitted, id: '2', type: 'two' })],
    narrow,
  )

  const [first, second] = ledger.block([entry(), entry({ id: 'second', ledger: ORIGIN })])
  const early = ledger.add(entry({ id: 'early' }, late))
  const added = ledger.change({ sequence: 1, put: submitterRecord('late', late) })
  const foreign = ledger.change({
    sequence: 2,
    put: submitterRecord('late', late),
    ledger: 'audit.example/other',
  })
  const removal = ledger.change({ sequence: 2, remove: 'late' })
  const byLate = ledger.add(entry({}, late))
  const change = {
    adminQuorum: 1,
    cosigners: 2,
    ledger: ORIGIN,
    sequence: 3,
    put: submitterRecord('late', late),
  }
  const [sameBlock, afterIt] = ledger.block([
    envelope(TYPES.own('change'), change, admin),
    entry({ id: 'same' }, late),
  ])
  const secondGenesis = ledger.add(ledger.leaves[0]!)
  const sealedAt = (time: number) => ledger.add(entry({ id: `${time}` }), { time: instant(time) })
  const limit = NOW / 1_000 + DAY
  const [skewed, tooSkewed, ahead] = [
    SIGNED + 3 * CLOCK_SKEW + 0.999,
    SIGNED + 3 * CLOCK_SKEW + 1,
    limit + 1,
  ].map(sealedAt)

  const accepted = {
    'first entry of a block': first!,
    'entry that names its ledger': second!,
    statement: ledger.add(statement()),
    'ML-DSA-87 submitter': from(7, entry({}, strong)),
    'submitter added by a change': { ...byLate, submitter: added.index },
    'literal pattern and empty run': from(6, entry(permitted, narrow)),
    change: added,
    'change that names another ledger': foreign,
    seal: { index: first!.seal!, genesis: 0, seal: first!.seal },
    'genesis record': { index: 0, genesis: 0, seal: 8 },
    'seal three times the skew after the cosignatures': skewed!,
  }
  const refused = [
    ['seal of an earlier block', { ...byLate, submitter: added.index, seal: first!.seal }, 'out-of-range'],
    ['seal of a later block', { ...first!, seal: byLate.seal }, 'out-of-range'],
    ['seal with another count', ledger.add(entry({ id: 'count' }), { count: 2 }), 'out-of-range'],
    ['genesis at another index', { ...first!, genesis: secondGenesis.index }, 'out-of-range'],
    [
      'seal of another ledger',
      ledger.add(entry({ id: 'seal' }), { ledger: 'audit.example/other' }),
      'wrong-ledger',
    ],
    ['change of another ledger', { ...byLate, submitter: foreign.index }, 'wrong-ledger'],
    ['event for another ledger', ledger.add(entry({ ledger: 'audit.example/other' })), 'wrong-ledger'],
    ['no submitter', { ...first!, submitter: undefined }, 'wrong-submitter'],
    ['submitter of a change', { ...added, submitter: 5 }, 'wrong-submitter'],
    ['another submitter', { ...first!, submitter: 7 }, 'wrong-submitter'],
    ['entry with two signatures', ledger.add(envelope(TYPES.event, event(), ci, admin)), 'wrong-submitter'],
    ['submitter added later', { ...early, submitter: added.index }, 'wrong-submitter'],
    ['submitter added in the same block', { ...afterIt!, submitter: sameBlock!.index }, 'wrong-submitter'],
    ['source not permitted', ledger.add(entry({ source: '/CI/payments' })), 'not-permitted'],
    ['pattern is no regular expression', from(6, entry({ source: '/abc/x' }, narrow)), 'not-permitted'],
    ['pattern with many stars', from(6, entry({ source: `/${'a'.repeat(1_000)}` }, narrow)), 'not-permitted'],
    ['one event of a batch not permitted', from(6, batch), 'not-permitted'],
    ['false entry signature', ledger.add(entry({}, { ...narrow, id: ci.id })), 'bad-signature'],
    ['seal too long after the cosignatures', tooSkewed!, 'bad-time'],
  ] as const

  const byAdmin = from(1, entry({}, admin))
  const tree = ledger.tree()
  for (const [name, place] of Object.entries(accepted)) yield valid(name, tree.bundle(place))
  for (const [name, place, code] of refused) yield invalid(name, tree.bundle(place), code)
  yield undecided(
    'seal more than a day ahead',
    tree.bundle(ahead!, tree.lines([ada, bob], limit)),
    'after-now',
  )
  yield valid(
    'surplus cosignature long before the seal',
    tree.bundle(first!, [...tree.lines(), tree.cosign(cy, SEALED - DAY)]),
  )
  yield invalid(
    'earliest line of a cosigner long before the seal',
    tree.bundle(first!, [...tree.lines(), tree.cosign(bob, SEALED - DAY)]),
    'bad-time',
  )
  yield invalid(
    'log line long before the seal',
    tree.bundle(first!, [tree.log(ada, SEALED - DAY), ...tree.lines().slice(1)]),
    'bad-time',
  )
  yield malformed('admin as the submitter', tree.bundle(byAdmin))
  yield malformed('removal as the submitter', tree.bundle({ ...byLate, submitter: removal.index }))
  yield malformed('entry as the seal', tree.bundle({ ...first!, seal: second!.index }))
  yield malformed('member as the genesis record', tree.bundle({ ...first!, genesis: 1 }))
  const other = oneEntry({ parameters: { ledger: 'audit.example/other' } })
  yield invalid('genesis of another ledger', other.tree.bundle(other.place), 'wrong-ledger')

  const good = tree.bundle(first!)
  const json = (edit: Edit) => editedJson(good, RECORDS, edit)
  for (const name of ['genesis', 'seal', 'submitter'])
    yield invalid(
      `false path of ${name}`,
      json((value) => value[name].path.reverse()),
      'bad-inclusion',
    )
  yield malformed(
    'no seal',
    json((value) => delete value.seal),
  )
  yield malformed(
    'unknown member',
    json((value) => Object.assign(value, { x: 1 })),
  )
  yield malformed(
    'unknown member of a record',
    json((value) => Object.assign(value.seal, { x: 1 })),
  )
  yield malformed(
    'null as the submitter',
    json((value) => Object.assign(value, { submitter: null })),
  )
  yield malformed('newline at the end', edited(good, RECORDS, /$/, '\n'))
  yield malformed('index with a fraction', edited(good, RECORDS, '"index":0', '"index":0.0'))
  yield malformed('index minus zero', edited(good, RECORDS, '"index":0', '"index":-0'))
  yield malformed('empty file', edited(good, RECORDS, /.*/, ''))
  yield malformed(
    'over their limit',
    edited(good, RECORDS, '"path":[', `"path":[${`"${'0'.repeat(64)}",`.repeat(3_000)}`),
  )
}
