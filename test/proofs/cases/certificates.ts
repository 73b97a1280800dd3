/** The tlog-proof and its certificate: sections 6 and 8, and steps 3 to 5, 8 and 9 of section 9. */
import { type Case, edited, fileOf, invalid, malformed, same, undecided, valid, withFiles } from '../case.ts'
import {
  ada,
  bob,
  ci,
  cy,
  DAY,
  ENTRY,
  entry,
  NOW,
  ORIGIN,
  oneEntry,
  PATH,
  SIGNED,
  Tree,
  validator,
} from '../ledger.ts'
import { base64, broken, bytes, keyOf, line } from '../signing.ts'

export function* certificates(): Generator<Case> {
  const { ledger, tree, place } = oneEntry()
  const bare = { index: place.index }
  const good = tree.bundle(bare)
  const by = (lines: string[], recordedBy?: number) => tree.bundle(bare, lines, recordedBy)
  const [log, first, second] = tree.lines() as [string, string, string]
  const stranger = (i: number, size = 68) => `— other.example/${i} ${base64(Buffer.alloc(size, i))}\n`
  const strangers = (count: number, size?: number) =>
    Array.from({ length: count }, (_, i) => stranger(i, size))

  yield valid('two of three cosigners', good)
  yield valid('lines in another order', by([second, first, log]))
  yield valid('log line by a validator that did not cosign', by([tree.log(cy), first, second]))
  yield valid(
    'lines by unknown keys',
    by([stranger(1), log, first, second, broken(tree.cosign(validator('cy', 'other')))]),
  )
  yield valid(
    'key name with a delete and a byte order mark',
    by([log, first, second, stranger(1).replace('/', '\u007f\ufeff')]),
  )
  yield valid('same line twice', by([log, first, second, second]))
  yield valid('80 signature lines', by([log, first, second, ...strangers(77)]))
  yield malformed('81 signature lines', by([log, first, second, ...strangers(78)]))
  yield malformed('note over its limit', by([log, first, second, ...strangers(60, 3_400)]))
  yield malformed('no signature lines', by([]))
  yield undecided('no log line', by([first, second]), 'no-log-signature')
  yield undecided(
    'log line by an unknown key',
    by([tree.log(validator('eve')), first, second]),
    'no-log-signature',
  )
  yield undecided('one cosigner', by([log, first]), 'quorum-not-met')
  yield undecided(
    'one cosigner at two times',
    by([log, first, tree.cosign(ada, SIGNED + 1)]),
    'quorum-not-met',
  )
  yield undecided(
    'log lines in place of cosignatures',
    by([log, tree.log(bob), tree.log(cy)]),
    'quorum-not-met',
  )
  yield undecided(
    'one key under two names',
    by([log, first, tree.cosign({ ...ada, name: 'bob' })]),
    'quorum-not-met',
  )
  yield undecided(
    'another origin',
    ledger.tree(undefined, 'audit.example/other').bundle(bare),
    'wrong-origin',
  )
  yield invalid('false log line', by([broken(log), first, second]), 'bad-signature')
  yield invalid(
    'false line beside a quorum',
    by([log, first, second, broken(tree.cosign(cy))]),
    'bad-signature',
  )
  yield invalid(
    'false second line of a cosigner',
    by([log, first, second, broken(tree.cosign(ada, SIGNED + 1))]),
    'bad-signature',
  )
  yield invalid('cosignature of another tree', by([log, first, ledger.tree(7).cosign(bob)]), 'bad-signature')
  const otherOrigin = line(
    `${ORIGIN}/bob`,
    bob.key,
    { ...tree.checkpoint, origin: 'audit.example/other' },
    SIGNED,
  )
  yield invalid('cosignature for another origin', by([log, first, otherOrigin]), 'bad-signature')
  const short = `— ${ORIGIN}/cy ${base64(Buffer.from(tree.cosign(cy).split(' ')[2]!, 'base64').subarray(0, -1))}\n`
  yield malformed('short signature by a known key', by([log, first, second, short]))
  yield malformed('timestamp zero', by([log, first, second, tree.cosign(cy, 0)]))

  const limit = NOW / 1_000 + DAY
  const year10000 = 253_402_300_800
  yield valid('later time of two', by([log, first, tree.cosign(bob, SIGNED + 9)], SIGNED + 9))
  yield valid(
    'middle time of three',
    by([log, first, tree.cosign(bob, SIGNED + 9), tree.cosign(cy, limit)], SIGNED + 9),
  )
  yield valid('earliest time of a cosigner', by([log, tree.cosign(bob, SIGNED + 9), first, second]))
  yield valid('time of the log line does not count', by([tree.log(ada, SIGNED + 9), first, second]))
  yield valid('surplus line with the largest time', by([log, first, second, tree.cosign(cy, 2n ** 64n - 1n)]))
  yield valid('cosignature a day ahead', by([log, first, tree.cosign(cy, limit)], limit))
  yield undecided(
    'cosignature more than a day ahead',
    by([log, first, tree.cosign(cy, limit + 1)]),
    'after-now',
  )
  yield undecided(
    'log line more than a day ahead',
    by([tree.log(ada, limit + 1), first, second]),
    'after-now',
  )
  yield undecided(
    'cosignature in the year 9999',
    by([log, first, tree.cosign(cy, year10000 - 1)]),
    'after-now',
  )
  yield invalid('cosignature in the year 10000', by([log, first, tree.cosign(cy, year10000)]), 'bad-time')
  yield invalid('log line in the year 10000', by([tree.log(ada, year10000), first, second]), 'bad-time')

  const text = (from: string | RegExp, to: string) => edited(good, PATH, from, to)
  const hash = `${base64(Buffer.alloc(32))}\n`
  yield valid('extra line', text('index', 'extra aGVsbG8=\nindex'))
  yield same('empty extra line', text('index', 'extra \nindex'))
  yield same('origin with a space', text(ORIGIN, 'a b'))
  yield same('origin of 256 bytes', text(ORIGIN, 'a'.repeat(256)))
  yield valid('tree of one leaf', new Tree([entry()]).bundle({ index: 0 }))
  yield valid('last leaf of the tree', tree.bundle({ index: place.seal! }))
  yield invalid('another entry', withFiles(good, { [ENTRY]: entry({ id: 'other' }) }), 'bad-inclusion')
  yield invalid('another index', text('index 7', 'index 6'), 'bad-inclusion')
  yield invalid('index at the size of the tree', text('index 7', 'index 9'), 'out-of-range')
  yield invalid('path with one hash more', text('\n\n', `\n${hash}\n`))
  yield invalid('path with one hash less', text(/\n.*\n\n/, '\n\n'))
  yield invalid('path with another hash', text(/\n.*\n\n/, `\n${hash}\n`), 'bad-inclusion')
  yield invalid('another size', text('\n9\n', '\n10\n'), 'bad-signature')
  for (const [name, from, to] of [
    ['path of 64 hashes', '\n\n', `\n${hash.repeat(60)}\n`],
    ['short hash', /\n.*\n\n/, `\n${base64(Buffer.alloc(31))}\n\n`],
    ['hash with spare bits', /\n.*\n\n/, `\n${'A'.repeat(42)}B=\n\n`],
    ['hash without padding', '=\n', '\n'],
    ['another version', '@v1', '@v2'],
    ['byte order mark', /^/, '\ufeff'],
    ['CR LF', /\n/g, '\r\n'],
    ['extra line that is not base64', 'index', 'extra ?\nindex'],
    ['index with a leading zero', 'index 7', 'index 07'],
    ['index with a sign', 'index 7', 'index +7'],
    ['index in other digits', 'index 7', 'index \u0667'],
    ['index above the largest number', 'index 7', `index ${2 ** 53}`],
    ['size with a leading zero', '\n9\n', '\n09\n'],
    ['size above the largest number', '\n9\n', `\n${2 ** 53}\n`],
    ['extension line', '\n\n—', '\nextension\n\n—'],
    ['no newline at the end', /\n$/, ''],
    ['empty line at the end', /$/, '\n'],
    ['hyphen for the dash', '—', '-'],
    ['unknown line that is not base64', /$/, '— other.example ????\n'],
    ['unknown line without a signature', /$/, '— other.example AAAAAA==\n'],
    ['key name with a plus', /$/, stranger(1).replace('/', '+')],
    ['key name with a no-break space', /$/, stranger(1).replace('/', '\u00a0')],
    ['key name with a next line', /$/, stranger(1).replace('/', '\u0085')],
    ['file over its limit', 'index', `extra ${'AAAA'.repeat(64_000)}\nindex`],
    ['key name with a control character', /$/, stranger(1).replace('/', '\u0001')],
    ['empty file', /.*/s, ''],
  ] as const)
    yield malformed(name, text(from, to))
  yield malformed(
    'not UTF-8',
    withFiles(good, { [PATH]: bytes(fileOf(good, PATH), '— a', Buffer.of(0xff), ' AAAAAAAA\n') }),
  )

  yield valid('known submitter', { ...good, keys: [keyOf('other').jwk, ci.jwk] })
  yield undecided('unknown submitter', { ...good, keys: [keyOf('other').jwk] }, 'unknown-key')
  const forged = new Tree([entry({}, { ...keyOf('other'), id: ci.id })]).bundle({ index: 0 })
  yield valid('false entry signature that nobody can check', forged)
  yield invalid('false entry signature by a known key', { ...forged, keys: [ci.jwk] }, 'bad-signature')
}
