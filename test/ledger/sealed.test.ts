/** Sealed fields: exact bytes, two implementations, and what must not open. */

import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { PersonKeys, sealEvent } from '../../node/client/seal-keys.ts'
import { readerKeyFromSeed } from '../../node/crypto/reader-key.ts'
import { sealing } from '../../node/crypto/sealing.ts'
import { fromBase64, toHex } from '../../src/bytes.ts'
import {
  publicKeyOfReader,
  readerJwk,
  readerKeyId,
  type SealingSuite,
} from '../../src/crypto/sealing-suite.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import type { JsonObject } from '../../src/json.ts'
import { repeats } from '../../src/ledger/event.ts'
import {
  keyRecordId,
  keyRecordJson,
  newFieldKey,
  readKeyRecord,
  unwrapKey,
  type WrappedKey,
} from '../../src/ledger/key-record.ts'
import { pseudonymOf } from '../../src/ledger/pseudonym.ts'
import { withRawRecord } from '../../src/ledger/raw-record.ts'
import {
  checkDisclosure,
  openField,
  readDisclosure,
  sealedFields,
  sealFields,
} from '../../src/ledger/sealed.ts'
import { vaultRequestMessage } from '../../src/ledger/vault-request.ts'
import { countingBytes, nobleReader, nobleSealing } from '../support/noble-sealing.ts'

const EVENT: JsonObject = {
  specversion: '1.0',
  id: 'order-1',
  source: '/shop',
  type: 'com.example.order',
  subject: 'order 1',
  time: '2026-01-31T12:00:00Z',
  datacontenttype: 'application/json',
  data: { email: 'anna@example.org', amount: 12 },
}
const SEED = new Uint8Array(64).fill(7)
const READER = { name: 'auditors', publicKey: nobleReader(SEED).publicKey }
const newKey = (suite: SealingSuite = sealing) =>
  newFieldKey(suite, 'customer 7', '2026-01-31T12:00:00.000Z', [READER])
const sha256 = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex')

describe('sealed fields', () => {
  it('have the bytes of FORMATS.md', () => {
    const suite = nobleSealing(countingBytes())
    const { key, record } = newFieldKey(suite, 'customer 7', '2026-01-31T12:00:00.000Z', [READER])
    assert.equal(toHex(key.bytes), '01'.repeat(32))
    const [{ reader, wrapped }] = record.readers as [WrappedKey]
    assert.equal(reader, 'gvmgK30x7qYO8Uh5vqEJXURYHBq3NN1LZEFUegmpp60')
    assert.equal(
      sha256(fromBase64(wrapped)),
      '500d468fda70fb4f40f22245206664bab12886b5f5367cda07a87dd2d6e0004d',
    )
    const sealed = sealFields(suite, EVENT, ['/email'], key)
    const [placed] = sealedFields(sealed)
    assert.deepEqual(placed, {
      pointer: '/email',
      field: {
        key: '03995ef9c08ad58b7423cc5a52c0b69290656b720991cd79b97bcee442da44fe',
        commitment: '600b110abd00b38134df00732046302649a33199c53408c9744f6ccc4fdb09e4',
        ciphertext:
          'BAQEBAQEBAQEBAQE7KJYQ5q7uEqkT52/k1avgXYb6qQvL+Y3yID+vsA7uBbnUgmNFE2QnmfEmyRCdLembsqLoLTFLrDth/WBlgOfK6rUAfkmnnOsDuTL5XEHPbJxMq71CVuenzW7NdQ+NXKo7+drszX8CNLGd8WaXpC9yg==',
      },
    })
  })

  it('have the pseudonym, the MAC and the signed request of FORMATS.md', () => {
    const formats = readFileSync(new URL('../../src/FORMATS.md', import.meta.url), 'utf8')
    const example = (name: string) => new RegExp(`^${name}  +(\\S+)$`, 'm').exec(formats)![1]
    const salt = '05'.repeat(32)
    assert.equal(pseudonymOf(salt, 'customer 7'), example('pseudonym'))
    const macKey = new PersonKeys(new Uint8Array(32).fill(6)).macKey(salt)
    assert.equal(sealEvent(EVENT, ['/email'], { key: newKey().key, macKey }).sealmac, example('sealmac'))
    const request = { method: 'vault.salts', people: [{ subject: 'customer 7', source: '/shop' }] } as const
    const message = vaultRequestMessage('ledger.example', '2026-01-31T12:00:00.000Z', request)
    assert.equal(toHex(message.subarray(-32)), example('request payload'))
  })

  it('open by the other implementation', () => {
    const noble = nobleSealing(sealing.random)
    for (const [sender, opening] of [
      [sealing, noble],
      [noble, sealing],
    ] as const) {
      const { key, record } = newKey(sender)
      const sealed = sealFields(sender, EVENT, ['/email', '/amount'], key)
      for (const reader of [readerKeyFromSeed(SEED), nobleReader(SEED)]) {
        const opened = unwrapKey(opening, record.readers, reader)!
        const values = sealedFields(sealed).map((placed) => openField(opening, sealed, placed, opened).value)
        assert.deepEqual(values, ['"anna@example.org"', '12'])
      }
    }
  })

  it('keep every digit and any place, and have one length for short values', () => {
    const data = parseExactJson('{"a/b":[{"~":1.10},12345678901234567890],"c":{"d":null}}', 1_000)
    const event = { ...EVENT, data }
    const { key } = newKey()
    const pointers = ['/a~1b/0/~0', '/a~1b/1', '/c']
    const sealed = sealFields(sealing, event, pointers, key)
    const fields = sealedFields(sealed)
    assert.deepEqual(
      fields.map(({ pointer }) => pointer),
      pointers,
    )
    const values = fields.map((placed) => openField(sealing, sealed, placed, key.bytes).value)
    assert.deepEqual(values, ['1.10', '12345678901234567890', '{"d":null}'])
    assert.equal(new Set(fields.map(({ field }) => field.ciphertext.length)).size, 1)
    const whole = sealFields(sealing, event, [''], key)
    assert.equal(sealedFields(whole)[0]?.pointer, '')
  })

  it('do not open in another event or place, with another key, or to a value that was not sealed', () => {
    const { key } = newKey()
    const sealed = sealFields(sealing, EVENT, ['/email'], key)
    const [placed] = sealedFields(sealed) as [ReturnType<typeof sealedFields>[0]]
    const refused = { code: 'bad-commitment' }
    const open = (event: JsonObject, field = placed, bytes = key.bytes) =>
      openField(sealing, event, field, bytes)
    assert.throws(() => open({ ...sealed, id: 'order-2' }), refused)
    assert.throws(() => open(sealed, { ...placed, pointer: '/amount' }), refused)
    assert.throws(() => open(sealed, placed, sealing.random(32)), refused)
    const shown = readDisclosure({ ...open(sealed) })
    checkDisclosure(sealed, shown)
    for (const change of [
      { value: '"otto@example.org"' },
      { salt: '00'.repeat(32) },
      { pointer: '/amount' },
      { id: 'order-2' },
    ])
      assert.throws(() => checkDisclosure(sealed, { ...shown, ...change }), refused)
  })

  it('are refused where the value is missing or sealed already', () => {
    const { key } = newKey()
    const seal = (event: JsonObject, ...pointers: string[]) => sealFields(sealing, event, pointers, key)
    const refused = { code: 'bad-event' }
    for (const pointer of ['/phone', '/email/x', 'email', '/amount/0', '/__proto__'])
      assert.throws(() => seal(EVENT, pointer), refused, pointer)
    assert.throws(() => seal(EVENT, '/email', '/email'), refused)
    assert.throws(() => seal(EVENT, '/email', ''), refused)
    const { data: _, ...empty } = EVENT
    assert.throws(() => seal(empty, ''), refused)
  })

  it('open only to a JSON value, which everybody reads alike', () => {
    const { key } = newKey()
    const [salt, nonce] = [Buffer.alloc(32, 3), Buffer.alloc(12, 4)]
    /** By the words of FORMATS.md alone: senders may have other software. */
    const sealText = (value: string): JsonObject => {
      const label = 'quantum-audit-trail/sealed-field/v1'
      const place = Buffer.from(JSON.stringify([label, '/shop', 'order-1', '/email']))
      const plain = Buffer.concat([salt, Buffer.from(value), Buffer.alloc(64 - (value.length % 64), ' ')])
      const commitment = sha256(Buffer.concat([Buffer.from(label), salt, Buffer.from(value)]))
      const encrypted = sealing.encrypt(key.bytes, nonce, plain, place)
      const ciphertext = Buffer.concat([nonce, encrypted]).toString('base64')
      return { ...EVENT, data: { email: { $sealed: { key: key.id, commitment, ciphertext } } } }
    }
    const open = (sealed: JsonObject) => openField(sealing, sealed, sealedFields(sealed)[0]!, key.bytes)
    assert.equal(open(sealText('12')).value, '12')
    for (const value of ['anna', ' 12', '{"a":1,"a":2}', '\n12'])
      assert.throws(() => open(sealText(value)), { name: 'FormatError' }, value)
    const shown = open(sealText('12'))
    assert.throws(() => readDisclosure({ ...shown, value: '12 ' }), { code: 'bad-field' })
  })

  it('have records of their keys, which name themselves, and which another reader cannot open', () => {
    const { key, record } = newKey()
    assert.deepEqual(readKeyRecord(keyRecordJson(record)), record)
    assert.equal(keyRecordId(record), key.id)
    assert.notEqual(keyRecordId({ ...record, subject: 'customer 8' }), key.id)
    assert.throws(() => readKeyRecord({ ...keyRecordJson(record), readers: [] }), { code: 'bad-field' })
    const other = readerKeyFromSeed(new Uint8Array(64).fill(8))
    assert.equal(unwrapKey(sealing, record.readers, other), undefined)
    const readers = [{ ...record.readers[0]!, reader: readerKeyId(other.publicKey) }]
    assert.equal(unwrapKey(sealing, readers, other), undefined)
    assert.deepEqual(publicKeyOfReader(readerJwk(READER.publicKey)), READER.publicKey)
    assert.throws(() => publicKeyOfReader({ ...readerJwk(READER.publicKey), priv: 'AA' }))
  })
})

describe('a raw record in its event', () => {
  const raw = '{"user":"anna","action":"read"}'
  const event = { ...EVENT, data: { action: 'read', sha256: sha256(Buffer.from(raw)) } }

  it('has the digest that the event states, and is shown to its readers', () => {
    const { key } = newKey()
    const sealed = withRawRecord(sealing, event, raw, key)
    assert.doesNotMatch(JSON.stringify(sealed), /anna/)
    const [placed] = sealedFields(sealed)
    const opened = JSON.parse(openField(sealing, sealed, placed!, key.bytes).value) as string
    assert.deepEqual(
      [placed!.pointer, opened, sha256(Buffer.from(opened))],
      ['/rawRecord', raw, event.data.sha256],
    )
  })

  it('is not shown if it has another digest', () => {
    const { key } = newKey()
    assert.throws(() => withRawRecord(sealing, event, raw.replace('anna', 'otto'), key), /another digest/)
    const digest = event.data.sha256
    for (const sha256 of [
      digest.replace(/^./, (first) => (first === '0' ? '1' : '0')),
      digest.toUpperCase(),
      '',
    ]) {
      const forged = sealFields(sealing, { ...EVENT, data: { rawRecord: raw, sha256 } }, ['/rawRecord'], key)
      const [placed] = sealedFields(forged)
      assert.throws(() => openField(sealing, forged, placed!, key.bytes), {
        code: 'bad-commitment',
        message: /not the record/,
      })
    }
  })

  it('does not make it another event, since nodes seal with different keys', () => {
    const [one, other] = [newKey(), newKey()].map(({ key }) => withRawRecord(sealing, event, raw, key))
    assert.ok(repeats(one!, other!) && repeats(one!, event) && repeats(event, one!))
    const changed = { ...event, data: { ...event.data, sha256: sha256(Buffer.from('another line')) } }
    assert.ok(!repeats(withRawRecord(sealing, changed, 'another line', newKey().key), one!))
    // Without a digest, it is a field like any other.
    const nameless = { ...EVENT, data: { rawRecord: raw, sha256: 'of something' } }
    const sealed = sealFields(sealing, nameless, ['/rawRecord'], newKey().key)
    assert.ok(!repeats(sealed, { ...EVENT, data: { sha256: 'of something' } }))
  })
})
