/** Trust policies, outside witnesses and hybrid certificates: section 8. */
import {
  type Case,
  invalid,
  malformed,
  rejected,
  replaced,
  same,
  undecided,
  valid,
  withFiles,
} from '../case.ts'
import {
  ada,
  bob,
  cy,
  hybrid,
  ORIGIN,
  oneEntry,
  POLICY,
  policyOf,
  SIGNED,
  validator,
  withWitnesses,
} from '../ledger.ts'
import { base64, broken, bytes, ed25519KeyOf, keyOf, line, uint, verifierKey } from '../signing.ts'

export function* policies(): Generator<Case> {
  const { tree, place } = oneEntry()
  const good = tree.bundle(place)
  const under = (from: string | RegExp, to: string, proof = good) => ({
    ...proof,
    policy: replaced(POLICY, from, to),
  })
  const groups = (text: string, proof = good) => under(/group .*/s, `${text}\n`, proof)
  const before = (text: string) => under('group ', `${text}\ngroup `)

  yield valid('comments and empty lines', under(/^/, '# a comment\n\n \t# another\n'))
  yield valid('tabs and runs of spaces', under(/ /g, ' \t '))
  yield valid('no URLs', under(/ https:.*/g, ''))
  yield valid('any', groups('group g any ada bob cy\nquorum g'))
  yield valid('all', groups('group g all ada bob\nquorum g'))
  yield valid('nested groups', groups('group a 1 ada\ngroup b any bob cy\ngroup g all a b\nquorum g'))
  const late = tree.bundle(place, [tree.log(ada, SIGNED + 5), tree.cosign(ada), tree.cosign(bob, SIGNED + 9)])
  yield valid('one witness as the quorum', groups('quorum ada', late))
  const logOnly = tree.bundle(place, [tree.log(ada, SIGNED + 5)], SIGNED + 5)
  yield valid('quorum none', groups('quorum none', logOnly))
  yield valid(
    'key of another type',
    before(`witness old ${verifierKey('old.example', ed25519KeyOf('old'), 1)}`),
  )
  yield valid(
    'log of another ledger besides',
    under(/^/, `log ${verifierKey('other.example', keyOf('other'))}\n`),
  )
  yield undecided('all with one missing', groups('group g all ada bob cy\nquorum g'), 'quorum-not-met')
  yield undecided(
    'nested group not met',
    groups('group a all ada bob\ngroup g all a cy\nquorum g'),
    'quorum-not-met',
  )
  const forgers = [validator('ada', 'eve'), validator('bob', 'mallory')]
  const forged = withFiles(tree.bundle(place, tree.lines(forgers)), { policy: policyOf(forgers, 2) })
  yield undecided('forged ledger with its own policy', forged, 'no-log-signature')
  const otherLog = tree.bundle(place, [
    line('other.example', keyOf('other'), tree.checkpoint, SIGNED),
    ...tree.lines().slice(1),
  ])
  yield undecided(
    'line by the log of another ledger',
    under(/^/, `log ${verifierKey('other.example', keyOf('other'))}\n`, otherLog),
    'no-log-signature',
  )

  for (const [name, proof] of Object.entries({
    'empty file': under(/.*/s, ''),
    'no quorum': groups('group g 2 ada bob cy'),
    'two quorums': groups('quorum ada\nquorum bob'),
    'unknown quorum': groups('quorum nobody'),
    'unknown keyword': before('trust everybody'),
    'unknown member': groups('group g 2 ada bob nobody\nquorum g'),
    'member defined later': groups('group g 1 h\ngroup h 1 ada\nquorum g'),
    'group in itself': groups('group g 1 g\nquorum g'),
    'member twice in a group': groups('group g 2 ada ada\nquorum g'),
    'member of two groups': groups('group a 1 ada\ngroup b 1 ada\ngroup g 2 a b\nquorum g'),
    'name defined twice': groups('group ada 1 bob\nquorum ada'),
    'group named none': groups('group none 1 bob\nquorum none'),
    'none as a member': groups('group g 1 none cy\nquorum g'),
    'threshold zero': groups('group g 0 ada bob\nquorum g'),
    'threshold above the members': groups('group g 3 ada bob\nquorum g'),
    'threshold with a sign': groups('group g +2 ada bob\nquorum g'),
    'group without members': groups('group g all\nquorum g'),
    'key in two witness lines': before(`witness twin ${verifierKey('twin.example', ada.key)}`),
    'key in two log lines': under(/^/, `log ${verifierKey('twin.example', ada.key)}\n`),
    'wrong note key id': under(/\+[0-9a-f]{8}\+/, '+00000000+'),
    'short key': before(`witness short ${verifierKey('short.example', ed25519KeyOf('short'), 6)}`),
    'field after the URL': under('ada.example', 'ada.example more'),
    'control character': under(/^/, '# \u0001\n'),
    'over its limit': under(/^/, '# padding\n'.repeat(52_429)),
  }))
    yield malformed(name, proof)
  yield valid('saved with CR LF and a byte order mark', {
    ...good,
    policy: `\ufeff${POLICY.replaceAll('\n', '\r\n')}`,
  })
  yield valid('saved in UTF-16', { ...good, policy: Buffer.from(`\ufeff${POLICY}`, 'utf16le') })
  yield valid('saved in UTF-16 without a byte order mark', {
    ...good,
    policy: Buffer.from(POLICY, 'utf16le'),
  })
  const falseOtherLog = broken(line('other.example', keyOf('other'), tree.checkpoint, SIGNED))
  yield valid(
    'false line by the log of another ledger',
    under(
      /^/,
      `log ${verifierKey('other.example', keyOf('other'))}\n`,
      tree.bundle(place, [...tree.lines(), falseOtherLog]),
    ),
  )
  yield valid('saved without the last newline', under(/\n$/, ''))
  yield malformed(
    'cut off within the name of its quorum',
    under(/group .*/s, 'group g 1 ada\ngroup gg 2 bob cy\nquorum g'),
  )
  yield valid('wrong id of a key of another type', before('witness old old.example+00000000+BAAA'))
  yield same('threshold with a leading zero', groups('group g 02 ada bob\nquorum g'))
  yield same('key name of 256 bytes', before(`witness long ${verifierKey('a'.repeat(256), keyOf('other'))}`))
  yield same('keyword as a name', groups('group any any ada\nquorum any'))
  yield same(
    'witness after the quorum',
    under(/$/, `witness late ${verifierKey('late.example', keyOf('other'))}\n`),
  )
  const unsorted = [tree.log(ada, SIGNED + 5), tree.log(bob), tree.log(cy, SIGNED + 9)]
  yield same('quorum none with several log lines', groups('quorum none', tree.bundle(place, unsorted)))
  yield same(
    'quorum none with lines in another order',
    groups('quorum none', tree.bundle(place, unsorted.toReversed())),
  )
  yield rejected('no log', under(/^log .*\n/gm, ''))
}

export function* witnesses(): Generator<Case> {
  const { tree, place } = oneEntry()
  const [one, two] = ['one.example/witness', 'two.example/witness']
  const by = (needed: number, lines: string[], recordedBy?: number) => ({
    ...tree.bundle(place, lines, recordedBy),
    policy: withWitnesses(POLICY, needed, one, two),
  })
  yield valid('one of two', by(1, [...tree.lines(), tree.witness(two)]))
  yield valid(
    'their times count',
    by(2, [...tree.lines(), tree.witness(one, SIGNED + 5), tree.witness(two, SIGNED + 9)], SIGNED + 5),
  )
  yield valid('not in the policy', tree.bundle(place, [...tree.lines(), broken(tree.witness(one))]))
  yield undecided('none', by(1, tree.lines()), 'quorum-not-met')
  yield undecided('one too few', by(2, [...tree.lines(), tree.witness(one)]), 'quorum-not-met')
  yield undecided(
    'in place of a validator',
    by(1, [...tree.lines([ada]), tree.witness(one), tree.witness(two)]),
    'quorum-not-met',
  )
  yield invalid(
    'false line',
    by(1, [...tree.lines(), tree.witness(two), broken(tree.witness(one))]),
    'bad-signature',
  )
  const classical = ed25519KeyOf(one)
  const signed = by(1, [...tree.lines(), line(one, classical, tree.checkpoint, SIGNED, 4)])
  const policy = replaced(signed.policy, verifierKey(one, keyOf(one)), verifierKey(one, classical, 4))
  yield rejected('with Ed25519 only', { ...signed, policy })
}

export function* hybrids(): Generator<Case> {
  const validators = [ada, bob, cy].map(hybrid)
  const [a, b, c] = [validators[0]!, validators[1]!, validators[2]!]
  const { tree, place } = oneEntry({ validators })
  const policy = policyOf(validators, 2)
  const by = (lines: string[], trusted = policy) => ({ ...tree.bundle(place, lines), policy: trusted })
  const [plain, both] = [tree.lines(), tree.lines([a, b])]
  const classicalLog = line(ORIGIN, a.ed25519!, tree.checkpoint, 0, 1)
  const withBob = (second: string) => by([...plain, tree.cosignEd25519(a), second])

  yield valid('both kinds', by([...both, classicalLog]))
  yield valid('under a policy without Ed25519', by(both, POLICY))
  yield valid('not all validators have a key', by(plain, policyOf([a, bob, cy], 2)))
  yield valid('time of an Ed25519 line does not matter', withBob(tree.cosignEd25519(b, 253_402_300_800)))
  yield valid(
    'with an outside witness',
    by([...both, tree.witness('one.example')], withWitnesses(policy, 1, 'one.example')),
  )
  yield undecided('ML-DSA only', by(plain), 'quorum-not-met')
  yield undecided(
    'Ed25519 only',
    by([tree.log(a), ...validators.map((v) => tree.cosignEd25519(v))]),
    'quorum-not-met',
  )
  yield undecided('Ed25519 line without its ML-DSA line', withBob(tree.cosignEd25519(c)), 'quorum-not-met')
  yield undecided('Ed25519 log line only', by([classicalLog, ...both.slice(1)]), 'no-log-signature')
  yield invalid('false Ed25519 line', withBob(broken(tree.cosignEd25519(b))), 'bad-signature')

  const [dash, name, encoded] = tree.cosignEd25519(b).split(' ')
  const signature = Buffer.from(encoded!, 'base64')
  const order = 2n ** 252n + 27742317777372353535851937790883648493n
  const scalar = BigInt(`0x${bytes(signature.subarray(-32)).reverse().toString('hex')}`)
  const unreduced = base64(signature.subarray(0, -32), uint(32, scalar + order).reverse())
  yield invalid('scalar that is not reduced', withBob(`${dash} ${name} ${unreduced}\n`), 'bad-signature')

  yield same('Ed25519 line with the time zero', withBob(tree.cosignEd25519(b, 0)))
  const cutAt = (end: number) => withBob(`${dash} ${name} ${base64(signature.subarray(0, end))}\n`)
  yield invalid('short Ed25519 line', cutAt(-1), 'bad-signature')
  yield rejected('Ed25519 line that ends within its time', cutAt(7))
  // Under the neutral element as a key, this signature is valid for every message.
  const neutral = bytes('\x01', Buffer.alloc(31))
  const weak = {
    ...b,
    ed25519: { ...b.ed25519!, publicKey: neutral, sign: () => bytes(neutral, Buffer.alloc(32)) },
  }
  yield rejected('Ed25519 key of small order', by(tree.lines([a, weak]), policyOf([a, weak, c], 2)))

  const weakened = (from: string | RegExp, to: string) => replaced(policy, from, to)
  const onlyAda = [tree.log(a), tree.cosign(a), tree.cosignEd25519(a)]
  yield rejected(
    'Ed25519 group as the quorum',
    by(both, weakened('quorum validators/both', 'quorum validators/ed25519')),
  )
  const either = weakened('validators/both 2', 'validators/both 1')
  yield valid('threshold of one with both kinds', by(both, either))
  yield undecided('threshold of one with ML-DSA only', by(plain, either), 'quorum-not-met')
  yield undecided(
    'threshold of one with the Ed25519 group only',
    by(both, replaced(either, 'validators 2', 'validators 3')),
    'quorum-not-met',
  )
  yield rejected(
    'Ed25519 witness in another group',
    by(onlyAda, weakened(/group .*/s, 'group g 2 ada ada/ed25519\nquorum g\n')),
  )
  yield rejected('Ed25519 group alone in a group', by(both, weakened('both 2 validators ', 'both 1 ')))
}
