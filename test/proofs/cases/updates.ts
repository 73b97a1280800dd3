/** Policy updates: step 2 of section 9, and how to follow an update. */
import {
  type Case,
  invalid,
  malformed,
  type Proof,
  rejected,
  replaced,
  undecided,
  valid,
  withFiles,
} from '../case.ts'
import {
  ada,
  bob,
  ci,
  cy,
  hybrid,
  oneEntry,
  POLICY,
  policyOf,
  SIGNED,
  submitterRecord,
  UPDATES,
  type Update,
  updatesFile,
  type Validator,
  validator,
  validatorRecord,
  withWitnesses,
} from '../ledger.ts'
import { broken, bytes, uint } from '../signing.ts'

const [ada2, dee] = [validator('ada', 'ada 2'), validator('dee')]
const put = (node: Validator, more = {}) => ({ put: validatorRecord(node), ...more })
const carrying = (proof: Proof, ...updates: Update[]) =>
  withFiles(proof, { [UPDATES]: updatesFile(...updates) })

/** A ledger with an entry, then these changes with the validators that certify each, and then an empty block. */
function history(...steps: [change: object, signers?: Validator[]][]) {
  const { ledger, place } = oneEntry()
  const boundaries = steps.map(([change], i) => ({
    place: ledger.change({ sequence: i + 1, ...change }),
    tree: ledger.tree(),
  }))
  const updates = boundaries.map(({ place, tree }, i) => tree.update(place, tree.lines(steps[i]![1])))
  ledger.block([])
  const tree = ledger.tree()
  const by = (signers: Validator[], policy = POLICY, more: string[] = []) => ({
    ...carrying(tree.bundle(place, [...tree.lines(signers), ...more]), ...updates),
    policy,
  })
  return { place, tree, boundaries, updates, by }
}

/** A valid bundle whose certificate is by a key that an update brings. */
export const afterRotation = () => history([put(ada2)]).by([ada2, bob])

export function rotatedSet(): Proof {
  const { tree, place, updates } = history([put(ada2)])
  return carrying(tree.set([place], tree.lines([ada2, bob])), ...updates)
}

export function* updates(): Generator<Case> {
  const one = history([put(ada2)])
  const good = one.by([ada2, bob])
  const update = one.updates[0]!
  const { tree: boundary, place: change } = one.boundaries[0]!
  const certified = (lines: string[]) => carrying(good, boundary.update(change, lines))

  yield valid('new key', good)
  yield valid('policy that has the change', one.by([ada2, bob], policyOf([ada2, bob, cy], 2, 1)))
  yield valid('certificate of the boundary', carrying(boundary.bundle(one.place), update))
  yield valid('times do not matter', certified(boundary.lines([ada, bob], 253_402_300_800)))
  yield valid('in a proof set', rotatedSet())
  yield valid(
    'policy without a sequence ignores them',
    one.by([bob, cy], replaced(POLICY, /validators/g, 'g')),
  )
  const witnessed = withWitnesses(POLICY, 1, 'one.example')
  yield valid(
    'witnesses do not certify changes',
    one.by([ada2, bob], witnessed, [one.tree.witness('one.example')]),
  )
  yield undecided('witnesses stay in the policy', one.by([ada2, bob], witnessed), 'quorum-not-met')
  yield undecided('retired key', one.by([bob, ada]), 'quorum-not-met')
  yield undecided('new key without its update', withFiles(good, { [UPDATES]: undefined }), 'no-log-signature')
  yield undecided(
    'new key at the boundary',
    carrying(boundary.bundle(one.place, boundary.lines([bob, ada2])), update),
    'quorum-not-met',
  )
  yield undecided('certified by the new key', certified(boundary.lines([bob, ada2])), 'quorum-not-met')
  yield undecided('certified without a log line', certified(boundary.lines().slice(1)), 'no-log-signature')
  yield invalid(
    'false certificate',
    certified([...boundary.lines(), broken(boundary.cosign(bob, SIGNED + 1))]),
    'bad-signature',
  )
  const eve = validator('ada', 'eve')
  const swapped = history([put(eve)]).updates[0]!.leaf
  yield invalid(
    'change that is not in the tree',
    carrying(one.by([eve, bob]), { ...update, leaf: swapped }),
    'bad-inclusion',
  )
  yield rejected('entry in place of a change', carrying(good, boundary.update(one.place)))
  yield rejected('update twice', carrying(good, update, update))
  yield valid('validator under another name', one.by([ada2, bob], POLICY.replace(/ ada /g, ' zoe ')))
  yield malformed(
    'validator without a log line',
    one.by([ada2, bob], replaced(POLICY, /log .*cy.example\n/, '')),
    'bad-policy',
  )

  const file = updatesFile(update)
  for (const [name, content] of Object.entries({
    'empty file': '',
    'cut off': file.subarray(0, -1),
    'trailing byte': bytes(file, '\0'),
    'count too high': bytes(uint(2, 2), file.subarray(2)),
    'length of 4 GB': bytes(uint(2, 1), uint(4, 2 ** 32 - 1), file.subarray(6)),
    'count over its limit': bytes(uint(2, 1_001), file.subarray(2)),
  }))
    yield malformed(name, withFiles(good, { [UPDATES]: content }))

  const many = history(
    [put(dee, { put: { ...validatorRecord(dee), kind: 'learner' } })],
    [put(dee, { cosigners: 3 })],
    [{ remove: 'ada' }, [ada, bob, dee]],
    [{ put: submitterRecord('ci', ci, { team: 'other' }), cosigners: 1 }, [bob, dee]],
  )
  const [u1, u2, u3, u4] = many.updates as [Update, Update, Update, Update]
  yield valid('join, promotion, removal and lower quorum', many.by([dee]))
  yield valid('from the middle of the chain', many.by([dee], policyOf([ada, bob, cy, dee], 3, 2)))
  const split = (number: number) =>
    withFiles(carrying(many.by([dee]), u1, u2), { [`${UPDATES}.${number}`]: updatesFile(u3, u4) })
  yield valid('chain in two files', split(2))
  yield malformed('gap in the numbers of the files', split(3))
  yield undecided('removed validator', many.by([ada]), 'no-log-signature')
  yield undecided('learner', carrying(many.by([bob, dee]), u1), 'quorum-not-met')
  yield undecided('higher quorum', carrying(many.by([bob, dee]), u1, u2), 'quorum-not-met')
  yield undecided('gap in the sequence', carrying(many.by([dee]), u1, u3, u4), 'stale-change')
  yield rejected('wrong order', carrying(many.by([dee]), u2, u1, u3, u4))
  yield undecided(
    'old change on a newer policy',
    one.by([bob, ada2], policyOf([ada, bob, cy], 2, 2)),
    'quorum-not-met',
  )

  const backwards = history([{ ...put(ada2), sequence: 2 }], [{ remove: 'ci', sequence: 1 }])
  yield invalid(
    'tree that does not grow',
    carrying(backwards.by([ada2, bob]), ...backwards.updates.toReversed()),
    'out-of-range',
  )
  yield invalid(
    'change of another ledger',
    history([put(ada2, { ledger: 'audit.example/other' })]).by([ada2, bob]),
    'wrong-ledger',
  )
  yield malformed(
    'more cosigners than validators',
    history([{ remove: 'cy', cosigners: 3 }]).by([ada, bob]),
    'bad-policy',
  )
  yield malformed(
    'key of another validator',
    history([put({ ...bob, name: 'ada' })]).by([bob, cy]),
    'bad-policy',
  )

  const demoted = history([{ put: submitterRecord('bob', ci) }])
  yield undecided('submitter in the place of a validator', demoted.by([ada, bob]), 'quorum-not-met')

  const [a, b, c] = [hybrid(ada), hybrid(bob), hybrid(cy)]
  const becoming = history([put(a)], [put(b)], [put(c)])
  yield valid('ledger becomes hybrid', becoming.by([a, b]))
  yield undecided('ledger that became hybrid needs Ed25519', becoming.by([ada, bob]), 'quorum-not-met')
  yield undecided(
    'hybrid ledger with witnesses needs Ed25519',
    becoming.by([ada, bob], witnessed, [becoming.tree.witness('one.example')]),
    'quorum-not-met',
  )
  const both = policyOf([a, b, c], 2)
  yield valid('new key in a hybrid ledger', history([put(hybrid(ada2)), [a, b]]).by([hybrid(ada2), b], both))
  yield undecided(
    'hybrid change without Ed25519',
    history([put(hybrid(ada2))]).by([hybrid(ada2), b], both),
    'quorum-not-met',
  )
  yield malformed('hybrid ledger loses a key', history([put(ada2), [a, b]]).by([ada2, b], both), 'bad-policy')
}
