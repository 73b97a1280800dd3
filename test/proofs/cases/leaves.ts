/** Leaves that a quorum has certified, although some break a rule of sections 1 to 5 or 7: step 6 of section 9. */
import { type Case, invalid, malformed, replaced, same, valid } from '../case.ts'
import {
  ada,
  admin,
  ci,
  entry,
  event,
  hybrid,
  Ledger,
  ORIGIN,
  submitterRecord,
  Tree,
  validatorRecord,
} from '../ledger.ts'
import { base64, bytes, canonical, envelope, keyOf, TYPES } from '../signing.ts'

const nested = (depth: number) => `${'['.repeat(depth)}${']'.repeat(depth)}`
const raw = (payload: string | Uint8Array) => envelope(TYPES.event, payload, ci)
const withRaw = (members: string) => raw(`${canonical(event({ data: undefined })).slice(0, -1)},${members}}`)
const batch = (events: unknown) => envelope(TYPES.batch, events, ci)
const own = (kind: string, payload: unknown) => envelope(TYPES.own(kind), payload, admin)
const decided = (more: object) => own('decision', event({ ledger: ORIGIN, ...more }))
const decisions = (name: string, attribute: string, values: string[]) =>
  Object.fromEntries(values.map((value, i) => [`decision ${name} ${i}`, decided({ [attribute]: value })]))

const HOSTS =
  '[::] [1::] [::1.2.3.4] [1:2:3:4:5:6:7:8] [1:2:3:4:5:6:7::] [1:2:3:4:5::1.2.3.4] [V1.a:b] u:p@a:'
const NO_HOSTS =
  '[] [:::] [1:2:3:4:5:6:7] [1::2::3] [1:2:3:4::5:6:7:8] [::1.2.3.04] [1.2.3.4::] [::1%25a] a:b a@b@c'
const urisOf = (hosts: string) => hosts.split(' ').map((host) => `//${host}/a`)
const URIS = ['a', 'a/b:c', 'A+b:', 'a:b:c', 'a:/', '///a', '?a?/', '#', '/%fF//', ...urisOf(HOSTS)]
const NO_URIS = ['no uri', '/ü', '\u212a:a', ':a', '1a:b', '/%f', '#a#', '/[a]', ...urisOf(NO_HOSTS)]
const MEDIA_TYPES = ['A/JSON', 'a/b+json;', 'a/json ; ; ', 'a/json; b=c;d="é\\"; "']
const NO_MEDIA_TYPES = [
  'json',
  'a/json ',
  'a/json;b',
  'a/json;b=c ',
  'a/json;b="\\\u2028"',
  `a/json${'; '.repeat(500)}@`,
]

export const statement = (more = {}) => {
  const subject = [{ name: 'app', digest: { sha256: 'ab' } }, { digest: { sha512: 'cd', sha1: 'ef' } }]
  const fields = {
    _type: 'https://in-toto.io/Statement/v1',
    predicateType: 'https://slsa.dev/provenance/v1',
    subject,
  }
  return envelope(TYPES.statement, { ...fields, predicate: {}, ...more }, ci)
}

export function* leaves(): Generator<Case> {
  const genesis = new Ledger().leaves
  const payloadOf = (leaf: Buffer) =>
    JSON.parse(Buffer.from(JSON.parse(`${leaf}`).payload, 'base64').toString())
  const parameters = (more: object) => own('genesis', { ...payloadOf(genesis[0]!), ...more })
  const seal = (more: object) => own('seal', { ...payloadOf(genesis.at(-1)!), ...more })
  const node = (more: object) => own('member', { ...validatorRecord(ada), ...more })
  const submitter = (more: object) => own('member', submitterRecord('ci', ci, more))
  const change = (more: object) =>
    own('change', { adminQuorum: 1, cosigners: 2, ledger: ORIGIN, remove: 'cy', sequence: 1, ...more })
  const text = (from: string | RegExp, to: string) => bytes(replaced(`${entry()}`, from, to))
  const signers = (count: number) => Array.from({ length: count }, (_, i) => keyOf(`admin ${i}`))
  const decision = (...keys: (typeof ci)[]) =>
    envelope(TYPES.own('decision'), event({ ledger: ORIGIN }), ...keys)
  const subjects = (count: number) => Array.from({ length: count }, (_, i) => ({ digest: { a: `${i}` } }))

  const accepted = {
    'ML-DSA-65 signature': entry({}, keyOf('ci', 65)),
    'ML-DSA-87 signature': entry({}, keyOf('ci', 87)),
    'two signatures, which only the records rule out': envelope(TYPES.event, event(), ci, admin),
    'payload with white space': raw(`${JSON.stringify(event(), null, 2)}\r\n`),
    'number with many digits': withRaw(`"data":0.${'1'.repeat(5_000)}`),
    'integer beyond a double': withRaw('"data":123456789012345678901234567890'),
    'noncharacter and surrogate pair in data': withRaw('"data":"\\uffff\\ud83d\\ude00"'),
    '64 levels': withRaw(`"data":${nested(63)}`),
    'text of 1024 bytes': entry({ subject: 'é'.repeat(512) }),
    'time with an offset and lower case': entry({ time: '2024-02-29t23:59:59.123456789-23:59' }),
    'extensions of each type': entry({ a: true, b: -(2 ** 31), c: 2 ** 31 - 1, d: 'text', e: null }),
    'extension minus zero': withRaw('"n":-0'),
    'extension with a zero fraction': withRaw('"n":1.0'),
    'extension with an exponent': withRaw('"n":1e2'),
    'binary data': entry({ data: undefined, data_base64: 'AAE=' }),
    'null beside data': entry({ data_base64: null, dataschema: null, ledger: null }),
    'attributes of the first release': entry({
      source: 'no uri',
      dataschema: 'no uri',
      datacontenttype: 'no type',
    }),
    batch: batch([event(), event({ id: 'other' }), event({ source: '/ci/other' })]),
    statement: statement(),
    'statement with 512 subjects': statement({ subject: subjects(512) }),
    'genesis record': genesis[0]!,
    'admin record': genesis[1]!,
    'validator record': genesis[2]!,
    'learner record with an Ed25519 key': node({ ...validatorRecord(hybrid(ada)), kind: 'learner' }),
    'submitter record': genesis[5]!,
    'seal of genesis': genesis[6]!,
    change: change({}),
    'change with a protocol version': change({ remove: undefined, put: validatorRecord(ada), rules: 2 }),
    'change whose numbers only the members rule out': change({ sequence: 0, cosigners: 0, adminQuorum: 9 }),
    'decision with 8 signatures': decision(...signers(8)),
    ...decisions('with the URI', 'source', URIS),
    ...decisions('with the media type', 'datacontenttype', MEDIA_TYPES),
    'decision with a schema': decided({ dataschema: 'urn:a' }),
    'decision with a text': decided({ datacontenttype: 'text/plain', data: 'a' }),
  }

  const envelopes = {
    'envelope with a newline': text(/$/, '\n'),
    'envelope with white space': text('":"', '": "'),
    'envelope with an escape': text('application/', 'application\\/'),
    'envelope with an unknown member': text(/}$/, ',"x":1}'),
    'envelope in another order': text(/("payload":".*?"),("payloadType":".*?")/, '$2,$1'),
    'envelope without signatures': envelope(TYPES.event, event()),
    'signature without padding': text('="}]', '"}]'),
    'signature of another size': text(/"sig":".*?"/, `"sig":"${base64(Buffer.alloc(64))}"`),
    'short key id': text(ci.id, ci.id.slice(0, 40)),
    'key id twice': decision(admin, admin),
    '9 signatures': decision(...signers(9)),
    'leaf over its limit': entry({ data: 'x'.repeat(47_000) }),
  }

  const payloads = {
    'vote as a leaf': own('vote', {}),
    'empty payload': raw(''),
    'payload with a byte order mark': raw(`\ufeff${canonical(event())}`),
    'payload that is not UTF-8': raw(Buffer.from(canonical(event({ data: 'é' })), 'latin1')),
    'payload with trailing text': raw(`${canonical(event())}{}`),
    'duplicate name': withRaw('"data":{"a":1,"\\u0061":2}'),
    'lone surrogate': withRaw('"data":"\\ud800"'),
    'lone surrogate in a name': withRaw('"data":{"\\udc00":1}'),
    'raw control character': withRaw('"data":"\t"'),
    'number out of range': withRaw('"data":1e309'),
    'integer out of range': withRaw(`"data":1${'0'.repeat(309)}`),
    NaN: withRaw('"data":NaN'),
    '65 levels': withRaw(`"data":${nested(64)}`),
    '20,000 levels': withRaw(`"data":${nested(20_000)}`),
    'event that is an array': raw(canonical([event()])),
    'another specversion': entry({ specversion: '0.3' }),
    'no subject': entry({ subject: null }),
    'no content type': entry({ datacontenttype: undefined }),
    'empty id': entry({ id: '' }),
    'id that is a number': entry({ id: 42 }),
    'text of 1025 bytes': entry({ subject: `${'é'.repeat(512)}x` }),
    'text with a control character': entry({ type: 'a\u0085b' }),
    'text with a noncharacter': entry({ type: 'a\u{1fffe}' }),
    'day that does not exist': entry({ time: '2100-02-29T00:00:00Z' }),
    'leap second': entry({ time: '2016-12-31T23:59:60Z' }),
    'ten fraction digits': entry({ time: '2026-01-31T00:00:00.0123456789Z' }),
    'offset of 24 hours': entry({ time: '2026-01-31T00:00:00+24:00' }),
    'time without an offset': entry({ time: '2026-01-31T00:00:00' }),
    'extension in upper case': entry({ Team: 'a' }),
    'extension out of range': entry({ n: 2 ** 31 }),
    'extension with a fraction': entry({ n: 1.5 }),
    'extension that is an object': entry({ n: {} }),
    'data and binary data': entry({ data_base64: 'AAE=' }),
    'binary data that is not base64': entry({ data: undefined, data_base64: 'AAF=' }),
    'empty batch': batch([]),
    'batch with an event twice': batch([event(), event({ subject: 'other' })]),
    'batch with an invalid event': batch([event(), event({ id: '' })]),
    'statement of another version': statement({ _type: 'https://in-toto.io/Statement/v0.1' }),
    'statement without subjects': statement({ subject: [] }),
    'statement with 513 subjects': statement({ subject: subjects(513) }),
    'subject without a digest': statement({ subject: [{ name: 'app', digest: {} }] }),
    'digest of 960 bytes': statement({ subject: [{ digest: { a: 'x'.repeat(960) } }] }),
    'seal that is not canonical': own('seal', JSON.stringify(payloadOf(genesis.at(-1)!), null, 1)),
    'seal with an unknown member': seal({ more: 1 }),
    'seal with a negative term': seal({ term: -1 }),
    'seal with true as a number': seal({ term: true }),
    'seal with a hash in upper case': seal({ previous: 'A'.repeat(64) }),
    'seal without milliseconds': seal({ time: '2026-01-31T12:00:00Z' }),
    'seal before 1970': seal({ time: '1969-12-31T23:59:59.999Z' }),
    'genesis with an admin quorum of 9': parameters({ adminQuorum: 9 }),
    'genesis with a plus in its origin': parameters({ ledger: 'a+b' }),
    'genesis without clock skew': parameters({
      limits: { blockBytes: 131_074, blockEntries: 1, clockSkewMs: 0 },
    }),
    'member of an unknown kind': submitter({ kind: 'guest' }),
    'member with a reserved name': submitter({ name: 'quorum' }),
    'member whose name ends with a hyphen': submitter({ name: 'ci-' }),
    'member without patterns': submitter({ sources: [] }),
    'key with an unknown member': submitter({ key: { ...ci.jwk, kid: 'ci' } }),
    'key of another size': submitter({ key: { ...ci.jwk, alg: 'ML-DSA-65' } }),
    'cosigner key of another set': node({ cosignerKey: keyOf('ci', 65).jwk }),
    'address that is no multiaddr': node({ addresses: ['ada.example:4100'] }),
    'URL of another scheme': node({ url: 'ftp://ada.example' }),
    'Ed25519 key of small order': node({ ed25519Key: { crv: 'Ed25519', kty: 'OKP', x: 'A'.repeat(43) } }),
    'Ed25519 key that is no point': node({
      ed25519Key: { crv: 'Ed25519', kty: 'OKP', x: `Ag${'A'.repeat(41)}` },
    }),
    'change that puts and removes': change({ put: validatorRecord(ada) }),
    'change that does nothing': change({ remove: undefined }),
    'change with a negative sequence': change({ sequence: -1 }),
    'change with a space in its origin': change({ ledger: 'a b' }),
    'decision without a ledger': own('decision', event()),
    ...decisions('whose source is no URI', 'source', NO_URIS),
    ...decisions('without a media type', 'datacontenttype', NO_MEDIA_TYPES),
    'decision with a relative schema': decided({ dataschema: '/a' }),
    'decision whose data is not of its type': decided({ datacontenttype: 'text/plain', data: {} }),
  }

  // The format does not spell these out.
  const corners = {
    'number below the range': withRaw('"data":1e-999'),
    'null under an invalid name': entry({ Team: null }),
    'null data beside binary data': entry({ data: null, data_base64: 'AAE=' }),
    'empty binary data': entry({ data: undefined, data_base64: '' }),
    'year zero': entry({ time: '0000-02-29T00:00:00Z' }),
    'year 99': entry({ time: '0099-01-01T00:00:00Z' }),
    'time with a space': entry({ time: '2026-01-31 00:00:00Z' }),
    'ledger that is a number': entry({ ledger: 1 }),
    'subject with null as its name': statement({ subject: [{ name: null, digest: { a: 'b' } }] }),
    'statement with a member __proto__': statement(JSON.parse('{"subject":[{"digest":{"__proto__":"b"}}]}')),
    'key id with spare bits': text(ci.id, `${'A'.repeat(42)}B`),
    'seal with a space in its ledger': seal({ ledger: 'a b' }),
    'seal whose proposer is no name': seal({ proposer: 'A B' }),
    'genesis with 16 cosigners': parameters({ cosigners: 16 }),
    'genesis without cosigners': parameters({ cosigners: 0 }),
    'genesis without members': parameters({ members: [] }),
    'origin with a byte order mark': parameters({ ledger: 'a\ufeffb' }),
    'origin with a scheme': parameters({ ledger: 'https://a.example' }),
    'URL without a host': node({ url: 'https://' }),
    'URL with a space': node({ url: 'https://a b' }),
    'URL beyond ASCII': node({ url: 'https://é.example' }),
    'address that is one slash': node({ addresses: ['/'] }),
    'change with the protocol version zero': change({ rules: 0 }),
  }

  const tree = new Tree([accepted, envelopes, payloads, corners].flatMap(Object.values))
  let index = 0
  for (const name of Object.keys(accepted)) yield valid(name, tree.bundle({ index: index++ }))
  for (const name of Object.keys(envelopes)) yield malformed(name, tree.bundle({ index: index++ }))
  for (const name of Object.keys(payloads)) yield invalid(name, tree.bundle({ index: index++ }))
  for (const name of Object.keys(corners)) yield same(name, tree.bundle({ index: index++ }))
}
