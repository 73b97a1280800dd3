/** The key records of one node: erased for good, also after a crash, and refused when they come late. */
import assert from 'node:assert/strict'
import { readerKeyFromSeed } from '../../node/crypto/reader-key.ts'
import { sealing } from '../../node/crypto/sealing.ts'
import { KeyStore } from '../../node/features/vault/key-store.ts'
import { utf8 } from '../../src/bytes.ts'
import { keyRecordId, newFieldKey } from '../../src/ledger/key-record.ts'
import { erasureId } from '../../src/ledger/vault-decisions.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { memorySlots } from '../support/memory-slots.ts'

const GROUP = { name: 'auditors', publicKey: readerKeyFromSeed(new Uint8Array(64).fill(7)).publicKey }
const at = (minute: number) => `2026-01-31T12:${String(minute).padStart(2, '0')}:00.000Z`
const record = (subject: string, minute: number) => newFieldKey(sealing, subject, at(minute), [GROUP]).record

describe('the key store of a node', () => {
  const setUp = async () => {
    const [kv, slots] = [memoryKv(), memorySlots()]
    return { kv, slots, store: await KeyStore.open(kv, slots) }
  }

  it('adds checksums to the keys of an earlier release', async () => {
    const { kv, slots, store } = await setUp()
    const kept = record('anna', 1)
    await store.keep(kept)
    const written = await slots.read()
    await slots.write(new Map([...written].map(([slot, bytes]) => [slot, bytes.slice(0, 32)])))
    assert.deepEqual(await (await KeyStore.open(kv, slots)).get(keyRecordId(kept)), kept)
    assert.deepEqual(await slots.read(), written)
  })

  it('repairs one changed byte in a key, a checksum, the padding or an erased slot', async () => {
    const { kv, slots, store } = await setUp()
    const kept = record('anna', 1)
    await store.keep(kept)
    const written = structuredClone(await slots.read())
    for (const [slot, at] of [
      [0, 1],
      [1, 2],
      [1, 40],
      [1, 127],
      [7, 3],
    ]) {
      const bytes = written.get(slot)?.slice() ?? new Uint8Array(128)
      bytes[at] ^= 0x5a
      await slots.write(new Map([[slot, bytes]]))
      const reported = []
      const again = await KeyStore.open(kv, slots, (...found) => reported.push(found))
      assert.deepEqual(await again.get(keyRecordId(kept)), kept)
      assert.deepEqual(await slots.read(), written)
      assert.deepEqual(reported, [[slot, true]])
    }
  })

  it('refuses only the person whose key is beyond repair, and still erases that person', async () => {
    const { kv, slots, store } = await setUp()
    const [lost, other] = [record('anna', 1), record('otto', 1)]
    for (const each of [lost, other]) await store.keep(each)
    await slots.write(new Map([[1, (await slots.read()).get(1).fill(1, 0, 8)]]))
    const again = await KeyStore.open(kv, slots)
    assert.deepEqual(await again.get(keyRecordId(other)), other)
    await assert.rejects(again.get(keyRecordId(lost)), { code: 'store-damaged', message: /slot 1/ })
    await assert.rejects(again.keep(record('anna', 2)), { code: 'store-damaged' })
    await again.erase('anna', [], Date.parse(at(5)))
    assert.ok(!slots.map.has(1))
    assert.ok(await again.keep(record('anna', 6)))
  })

  it('erases all records of a person, and leaves those of others', async () => {
    const { kv, slots, store } = await setUp()
    const [first, second, other] = [record('anna', 1), record('anna', 2), record('otto', 1)]
    for (const each of [first, second, other]) assert.ok(await store.keep(each))
    assert.deepEqual(await store.get(keyRecordId(first)), first)
    assert.deepEqual((await store.idsOf('anna')).sort(), [first, second].map(keyRecordId).sort())
    const before = new Map(kv.map)
    const keysBefore = slots.map.size
    await store.erase('anna', [], Date.parse(at(5)))
    assert.equal(await store.get(keyRecordId(first)), undefined)
    assert.deepEqual(await store.idsOf('anna'), [])
    assert.deepEqual(await store.get(keyRecordId(other)), other)
    assert.equal(slots.map.size, keysBefore - 1)
    // An old copy of the database, with the keys of now.
    kv.map.clear()
    for (const [name, value] of before) kv.map.set(name, value)
    const old = await KeyStore.open(kv, slots)
    assert.equal(await old.get(keyRecordId(second)), undefined)
    assert.deepEqual(await old.get(keyRecordId(other)), other)
  })

  it('refuses late records of an erased person, and keeps newer ones', async () => {
    const { store } = await setUp()
    const [older, newer] = [record('anna', 1), record('anna', 6)]
    await store.keep(older)
    await store.keep(newer)
    // The node knows the person only by the id of a key.
    await store.erase(undefined, [keyRecordId(older), 'ff'.repeat(32)], Date.parse(at(5)))
    assert.equal(await store.keep(record('anna', 4)), false)
    assert.ok(await store.keep(record('anna', 7)))
    assert.deepEqual(await store.get(keyRecordId(newer)), newer)
    assert.equal((await store.idsOf('anna')).length, 2)
    // An earlier erasure does not bring anything back.
    await store.erase('anna', [], Date.parse(at(2)))
    assert.equal(await store.keep(record('anna', 4)), false)
  })

  it('destroys the keys that a decision names, also if the clock of their sender was fast', async () => {
    const { store } = await setUp()
    const [fast, late, newer] = [record('anna', 6), record('anna', 7), record('anna', 8)]
    for (const each of [fast, newer]) await store.keep(each)
    await store.erase('anna', [fast, late].map(keyRecordId), Date.parse(at(5)))
    assert.equal(await store.get(keyRecordId(fast)), undefined)
    // Another holder may still have them.
    for (const each of [fast, late]) assert.equal(await store.keep(each), false)
    assert.deepEqual(await store.idsOf('anna'), [keyRecordId(newer)])
  })

  it('ends an erasure that a crash has interrupted', async () => {
    const { kv, slots, store } = await setUp()
    const kept = record('anna', 1)
    await store.keep(kept)
    slots.erase = async () => {
      throw new Error('crash')
    }
    await assert.rejects(store.erase('anna', [], Date.parse(at(5))), /crash/)
    const { map } = slots
    slots.erase = async (numbers) => {
      for (const slot of numbers) map.delete(slot)
    }
    const again = await KeyStore.open(kv, slots)
    assert.equal(map.size, 1)
    assert.equal(await again.keep(kept), false)
  })

  it('never takes the salt of an erased person back, and leaves a newer one alone', async () => {
    const { kv, slots, store } = await setUp()
    const person = { subject: 'anna', source: '/ward' }
    const salted = (salt: string, minute: number) =>
      newFieldKey(sealing, 'anna', at(minute), [GROUP], { source: '/ward', salt }).record
    const [{ salt }] = await store.offer([person])
    const [named, overtaken] = [salted(salt, 1), salted(salt, 6)]
    await Promise.all([store.keep(named), store.keep(overtaken)])
    const again = await KeyStore.open(kv, slots)
    assert.deepEqual(await again.offer([person]), [{ salt, isUsed: true }])
    await again.erase(undefined, [keyRecordId(named)], Date.parse(at(5)))
    assert.deepEqual([await again.idsOf('anna'), again.saltsInUse('anna'), slots.map.size], [[], [], 1])
    assert.equal(await again.keep(salted(salt, 7)), false)
    const [{ salt: next }] = await again.offer([person])
    // Its sender began before the erasure.
    assert.ok(await again.keep(salted(next, 4)))
    const restarted = await KeyStore.open(kv, slots)
    await restarted.erase('anna', [keyRecordId(named)], Date.parse(at(5)))
    assert.deepEqual(restarted.saltsInUse('anna'), [next])
  })

  it('has no name of a person in its files', async () => {
    const { kv, store } = await setUp()
    await store.keep(record('anna.example', 1))
    const person = { subject: 'anna.example', salt: 'ab'.repeat(32) }
    await store.announce(person)
    assert.deepEqual(await store.announced(erasureId(person)), person)
    const name = Buffer.from(utf8('anna.example'))
    for (const value of kv.map.values()) assert.ok(!Buffer.from(value).includes(name))
    // The announcement may come after the decision.
    const ids = await store.idsOf(person.subject)
    await store.erase(undefined, ids, Date.parse(at(5)))
    await store.erase(person.subject, ids, Date.parse(at(5)), person.salt)
    await store.forget(erasureId(person))
    assert.equal(await store.announced(erasureId(person)), undefined)
    assert.deepEqual(await store.saltsOf('anna.example'), [person.salt])
  })
})
