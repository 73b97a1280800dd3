/** The vault of three nodes inside one process: majorities, nodes that are away, and old copies. */

import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pino } from 'pino'
import type { EntryView } from '../../node/api/results.ts'
import { readSealRules } from '../../node/client/seal-rules.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { readerKeyFromSeed } from '../../node/crypto/reader-key.ts'
import { sealing } from '../../node/crypto/sealing.ts'
import { Decided } from '../../node/features/vault/decided.ts'
import { vaultMethods } from '../../node/features/vault/methods.ts'
import { NodeSealer } from '../../node/features/vault/sealer.ts'
import { Vault } from '../../node/features/vault/vault.ts'
import { EventRecorder, type RecorderPorts } from '../../node/kernel/event-recorder.ts'
import type { Kernel, Kv } from '../../node/kernel/kernel.ts'
import type { FeedItem } from '../../node/kernel/service.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import type { CallContext } from '../../node/rpc/context.ts'
import { toBase64, utf8 } from '../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../src/json.ts'
import { repeats } from '../../src/ledger/event.ts'
import { type KeyRecord, keyRecordId, keyRecordJson, newFieldKey } from '../../src/ledger/key-record.ts'
import { memberToJson } from '../../src/ledger/member.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { pseudonymOf } from '../../src/ledger/pseudonym.ts'
import { sealedFields } from '../../src/ledger/sealed.ts'
import {
  ERASURE_DECISION,
  erasureId,
  VAULT_DECISION,
  vaultRulesJson,
} from '../../src/ledger/vault-decisions.ts'
import { scratch } from '../cli/run-qat.ts'
import { envelopeJson, signedEvent } from '../support/cluster.ts'
import { assertNames } from '../support/documented-methods.ts'
import { memoryKv } from '../support/memory-kv.ts'
import { SourceHost } from '../support/source-host.ts'

const NODES = ['ada', 'bob', 'cai']
const GROUP = { name: 'auditors', publicKey: readerKeyFromSeed(new Uint8Array(64).fill(7)).publicKey }
const T0 = Date.parse('2026-01-31T12:00:00Z')
/** An erasure of a person, and its id. */
const person = (subject: string, number = 1) => ({ subject, salt: `${number}`.repeat(64) })
const ANNA = erasureId(person('anna'))
const record = (subject: string, minute: number) =>
  newFieldKey(sealing, subject, formatInstant(T0 + 60_000 * minute), [GROUP]).record
const salted = (subject: string, minute: number): KeyRecord => ({
  ...record(subject, minute),
  source: '/ward',
  salt: '01'.repeat(32),
})

describe('the vault', () => {
  const { path } = scratch()
  let entries: EntryView[]
  let away: Set<string>
  let vaults: Map<string, Vault>
  let stores: Map<string, Kv>

  /** What the ledger records, newest first in a query. */
  const enter = (payloadType: string, event: JsonObject, submitter: string, minute: number): EntryView => {
    const signatures = [{ keyid: 'A'.repeat(43), sig: toBase64(new Uint8Array(2_420)) }]
    const entry = { payload: toBase64(utf8(JSON.stringify(event))), payloadType, signatures }
    const recorded = formatInstant(T0 + 60_000 * minute)
    const index = entries.length
    const view: EntryView = { id: String(index), status: 'final', index, entry, submitter, recorded }
    entries.push(view)
    return view
  }
  const kernelOf = (name: string) =>
    ({
      name,
      ledger: 'test.example',
      dir: path(name),
      clock: { now: () => T0 },
      logger: pino({ level: 'silent' }),
      reader: {
        view: () => ({ status: { finalSize: entries.length } }),
        query: async ({ type, subject, order, after = -1 }: JsonObject) => {
          const eventOf = ({ entry }: EntryView) =>
            JSON.parse(Buffer.from(String(entry.payload), 'base64').toString()) as JsonObject
          const found = entries.filter((view) => {
            const event = eventOf(view)
            const isOfType = String(event.type).startsWith(String(type).replace('*', ''))
            return isOfType && (subject === undefined || event.subject === subject)
          })
          if (order === 'desc') return { entries: found.toReversed() }
          return { entries: found.filter(({ index }) => index! > Number(after)) }
        },
      },
      outbox: {
        record: async (event: JsonObject) => void enter(PAYLOAD_TYPES.event, event, `gateway-${name}`, 0),
      },
      openStore: async () => stores.get(name)!,
      askPeer: async (to: string, _feature: string, question: Uint8Array) => {
        if (away.has(to)) throw new Error('no answer')
        return vaults.get(to)!.answerPeer(name, question)
      },
    }) as unknown as Kernel
  const open = (name: string) => {
    const kernel = kernelOf(name)
    const vault = new Vault(kernel, new Decided(kernel))
    vaults.set(name, vault)
    return vault
  }
  const keyAt = async (vault: Vault, id: string) => (await vault.get([id])).get(id)
  const sealerOn = (name: string, now = () => T0) => {
    const kernel = { ...kernelOf(name), clock: { now, elapsed: now }, meters: createMeters({}) } as Kernel
    const sealer = new NodeSealer(vaults.get(name)!, new Decided(kernel), kernel)
    sealer.rules = readSealRules([
      { source: '/ward*', seal: ['data.after'], dataSubject: 'data.patient', pseudonym: true },
    ])
    return sealer
  }
  const sealed = async (sealer: NodeSealer, data: JsonObject, more: JsonObject = {}) =>
    (await sealer.sealEvents([{ source: '/ward', id: '1', type: 'data.updated', data, ...more }]))[0]!
  const item = (entry: EntryView): FeedItem => ({ kind: 'entry', entry, next: entry.index! + 1 })
  const erase = (id: string, keys: string[], minute: number) =>
    enter(
      PAYLOAD_TYPES.decision,
      { type: ERASURE_DECISION, subject: id, data: { keys, reason: 'asked' } },
      'admin',
      minute,
    )

  const decide = (data: JsonObject, minute: number) => {
    const time = formatInstant(T0 + 60_000 * minute)
    return enter(
      PAYLOAD_TYPES.decision,
      { type: VAULT_DECISION, subject: 'vault', time, data },
      'admin',
      minute,
    )
  }

  beforeEach(async () => {
    entries = []
    away = new Set()
    vaults = new Map()
    stores = new Map([...NODES, 'dot'].map((name) => [name, memoryKv()]))
    const data = vaultRulesJson({ readers: [GROUP], holders: NODES })
    decide(data, 1)
    // Anybody may write an event of this type.
    const forged = vaultRulesJson({ readers: [GROUP], holders: ['eve'] })
    enter(PAYLOAD_TYPES.event, { type: VAULT_DECISION, subject: 'vault', data: forged }, 'eve', 0)
    for (const name of [...NODES, 'dot']) {
      await rm(path(name), { recursive: true, force: true })
      await mkdir(join(path(name), 'vault'), { recursive: true })
      open(name)
    }
  })

  afterEach(() => Promise.all([...vaults.values()].map((vault) => vault.close())))

  it('gives the raw records of a person one key a day, and a new one after each decision', async () => {
    let now = T0 + 600_000
    const sealer = sealerOn('dot', () => now)
    const event = { source: '/log', id: '1', data: { sha256: hash('sha256', 'a line') } }
    const keyFor = async (subject: string) => {
      const [placed] = sealedFields(await sealer.sealRaw(event, 'a line', subject))
      return placed!.field.key
    }
    const [first, ...same] = await Promise.all(Array.from({ length: 20 }, () => keyFor('anna')))
    assert.deepEqual(new Set(same), new Set([first]))
    assert.notEqual(await keyFor('otto'), first)
    assert.ok(await keyAt(vaults.get('ada')!, first!))
    now += 86_400_000
    const nextDay = await keyFor('anna')
    assert.notEqual(nextDay, first)
    decide(vaultRulesJson({ readers: [GROUP], holders: NODES }), 20)
    const [a, b] = await Promise.all([keyFor('anna'), keyFor('anna')])
    assert.ok(a === b && a !== nextDay)
    await vaults.get('ada')!.find(person('anna'))
    const erased = erase(ANNA, [a!], 30)
    for (const name of NODES) await vaults.get(name)!.onErasure(item(erased))
    assert.notEqual(await keyFor('anna'), a)
    // Too few holders: nothing leaves the node unsealed.
    away = new Set(['ada', 'bob'])
    await assert.rejects(keyFor('eve'), { code: 'unavailable' })
    away = new Set()
    await keyFor('eve')
    // A reader for whom nothing can be encrypted does not stay in the way.
    const broken = { name: 'broken', publicKey: new Uint8Array(1_184).fill(255) }
    decide(vaultRulesJson({ readers: [broken], holders: NODES }), 40)
    await assert.rejects(keyFor('eve'), { code: 'bad-key' })
    decide(vaultRulesJson({ readers: [GROUP], holders: NODES }), 50)
    // A clock that is behind that of the ledger does not make a key older than the erasure.
    now = T0
    await keyFor('anna')
  })

  it('gives a person one pseudonym in each source, whichever holder is away', async () => {
    const subjectAt = async (name: string, source = '/ward') =>
      (await sealed(sealerOn(name), { patient: 'anna' }, { source })).event.subject
    away.add('ada')
    const [first, second] = await Promise.all([subjectAt('cai'), subjectAt('dot')])
    away = new Set(['bob'])
    assert.deepEqual([second, await subjectAt('ada')], [first, first])
    const other = await subjectAt('dot', '/ward/2')
    const salts = await vaults.get('dot')!.saltsInUse('anna')
    assert.deepEqual(salts.map((salt) => pseudonymOf(salt, 'anna')).sort(), [first, other].sort())
    away.add('ada')
    await assert.rejects(vaults.get('dot')!.saltsInUse('anna'), { code: 'unavailable' })
  })

  it('tells other values from a repetition only for the same sender', async () => {
    const [own, other] = [sealerOn('dot'), sealerOn('ada')]
    const { event } = await sealed(own, { patient: 'anna', after: 5 })
    const isRepeated = async (by: NodeSealer, data: JsonObject) =>
      repeats((await sealed(by, data)).event, event)
    own.forget()
    assert.ok(await isRepeated(own, { after: 5, patient: 'anna' }))
    assert.ok(await isRepeated(other, { patient: 'anna', after: 5 }))
    assert.ok(!(await isRepeated(own, { patient: 'anna', after: 6 })))
    assert.ok(!(await isRepeated(other, { patient: 'otto', after: 5 })))
    assert.ok(!(await isRepeated(other, { patient: 'anna', after: 'x'.repeat(64) })))
    assert.deepEqual(await own.sealEvents([event]), [{ event, isSealed: false }])
  })

  it('replaces an event that does not fit with a stable one that has no clear text', async () => {
    const [patient, after] = ['MRN-4711', 'measles']
    const cases: [JsonObject, JsonObject, RegExp, RegExp][] = [
      [{ client: patient, after }, { subject: patient }, /does not name the person/, /^unknown$/],
      [{}, { data: JSON.stringify({ patient, after }) }, /is text or base64/, /^unknown$/],
      [{}, { data: [{ patient: 'otto' }, { patient, after }] }, /names several people/, /^unknown$/],
      [{ patient, after }, { id: `read-${patient}` }, /appears in "id"/, /^person:/],
      [{ patient, after }, { source: `/ward/${patient}` }, /appears in "source"/, /^person:/],
      [{ patient, after }, { id: 'read-mrn-4711', source: '/ward/Mrn-4711' }, /appears in/, /^person:/],
      [{ patient, after }, { partitionkey: patient }, /appears in "partitionkey"/, /^person:/],
      [{ patient, after, seen: Array(1_000).fill(patient) }, {}, /has more than/, /^person:/],
      [{ patient, after: after.repeat(9_000) }, {}, /Only its beginning is kept/, /^person:/],
    ]
    for (const [data, attributes, cause, subject] of cases) {
      const { event, fault } = await sealed(sealerOn('dot'), data, attributes)
      assert.match(String((event.data as JsonObject).unfit), cause)
      assert.match(String(event.subject), subject)
      assert.doesNotMatch(JSON.stringify([event, fault!.message]), /MRN-4711|measles/i)
      assert.ok(JSON.stringify(event).length < 40_000)
      assert.ok(repeats((await sealed(sealerOn('ada'), data, attributes)).event, event))
      assert.deepEqual(await sealerOn('ada').sealEvents([event]), [{ event, isSealed: false }])
    }
  })

  it('hides the id of an event about an unknown person, alike in any month and with any majority', async () => {
    const substitute = async (id: string, now = T0) =>
      (
        await sealed(
          sealerOn('dot', () => now),
          { client: 'MRN-4711' },
          { id },
        )
      ).event
    const first = await substitute('read-MRN-4711')
    assert.doesNotMatch(JSON.stringify(first), /MRN-4711/)
    away.add('ada')
    assert.ok(repeats(await substitute('read-MRN-4711', T0 + 40 * 86_400_000), first))
    assert.notEqual((await substitute('edit-MRN-4711')).id, first.id)
    for (const id of ['0f8fad5b-d9cb-469f-a165-70867728950e', `keyed-${'a'.repeat(32)}`])
      assert.equal((await substitute(id)).id, id)
  })

  it('does not take the configured name of a source for a person', async () => {
    const [host, sealer, source] = [new SourceHost(), sealerOn('dot'), '/ward/emergency']
    const ports = { ...host.kernel, sealEvents: sealer.sealEvents.bind(sealer) } as RecorderPorts
    const recorder = new EventRecorder(ports, { name: 'ward', sources: [source], types: ['*'] })
    const event = {
      specversion: '1.0',
      source,
      type: 'data.read',
      datacontenttype: 'application/json',
      data: { patient: 'emergency' },
    }
    const found = ['1', 'read-emergency'].map((id) => ({ event: { ...event, id } }))
    await recorder.record(found, new AbortController().signal)
    assert.deepEqual(
      host.events().map((each) => [each.source, sealedFields(each)[0]!.pointer]),
      [
        [source, '/patient'],
        [source, '/original'],
      ],
    )
  })

  it('lets a source record other values under the same id, each once', async () => {
    const [host, sealer] = [new SourceHost(), sealerOn('dot')]
    const ports = { ...host.kernel, sealEvents: sealer.sealEvents.bind(sealer) } as RecorderPorts
    const recorder = new EventRecorder(ports, { name: 'ward', sources: ['*'], types: ['*'] })
    const event = {
      specversion: '1.0',
      source: '/ward',
      id: '1',
      type: 'data.updated',
      datacontenttype: 'application/json',
    }
    for (const after of [1, 2, 3, 2, 3, 1])
      await recorder.record(
        [{ event: { ...event, data: { patient: 'anna', after } } }],
        new AbortController().signal,
      )
    assert.deepEqual(
      host.events().map((each) => sealedFields(each).length),
      [2, 2, 2],
    )
  })

  it('keeps and gets many keys at holders that take one for each question', async () => {
    for (const name of ['ada', 'bob']) {
      const vault = vaults.get(name)!
      const answer = vault.answer.bind(vault)
      vault.answer = ({ more: _, ...question }, from) => answer(question, from)
    }
    away.add('cai')
    const records = Array.from({ length: 50 }, (_, i) => record(`person ${i}`, 1))
    assert.deepEqual(await vaults.get('dot')!.keep(records), [])
    assert.equal((await vaults.get('dot')!.get(records.map(keyRecordId))).size, 50)
  })

  it('does not let one holder say that a person was erased', async () => {
    const honest = vaults.get('ada')!
    vaults.set('ada', { answerPeer: async () => utf8('{"kept":false}') } as unknown as Vault)
    for (let minute = 1; minute < 20; minute++)
      assert.deepEqual(await vaults.get('dot')!.keep([record('anna', minute)]), [])
    vaults.set('ada', honest)
  })

  it('keeps a key on a majority, and fills a holder that was away', async () => {
    const [ada, dot, cai] = ['ada', 'dot', 'cai'].map((name) => vaults.get(name)!) as [Vault, Vault, Vault]
    away.add('cai')
    const kept = record('anna', 1)
    assert.deepEqual(await dot.keep([kept]), [])
    away.add('bob')
    await assert.rejects(dot.keep([record('anna', 2)]), { code: 'unavailable' })
    away = new Set()
    await cai.fill(new AbortController().signal)
    away = new Set(['ada', 'bob'])
    assert.deepEqual(await keyAt(dot, keyRecordId(kept)), kept.readers)
    away = new Set()
    // The records name persons, so other nodes get only the encrypted keys.
    const id = keyRecordId(kept)
    assert.deepEqual(Object.keys(await ada.answer({ readers: id }, 'dot')), ['readers'])
    for (const question of [
      { get: id },
      { ids: '' },
      { find: person('anna') },
      { announced: ANNA },
      { saltsOf: 'anna' },
    ])
      await assert.rejects(ada.answer(question as JsonObject, 'dot'), { code: 'not-permitted' })
    await assert.rejects(dot.find(person('anna')), /Ask one of: ada, bob, cai/)
  })

  it('lets a holder that was away erase the right person, and forgets the name then', async () => {
    const [ada, bob, cai] = NODES.map((name) => vaults.get(name)!) as [Vault, Vault, Vault]
    const [known, late] = [record('anna', 1), record('anna', 3)]
    away.add('cai')
    await ada.keep([known])
    const ids = await ada.find(person('anna'))
    assert.deepEqual(ids, [keyRecordId(known)])
    const decision = item(erase(ANNA, ids, 5))
    for (const vault of [ada, bob]) await vault.onErasure(decision)
    const progress = () => new Decided(kernelOf('ada')).progress(ANNA)
    assert.deepEqual(await progress(), { done: ['ada', 'bob'], pending: ['cai'] })
    // The others know whose data it is. Without them, it has to try again.
    away = new Set(['ada', 'bob'])
    await assert.rejects(cai.onErasure(decision), { code: 'unavailable' })
    away = new Set()
    await cai.onErasure(decision)
    assert.deepEqual((await progress()).pending, [])
    for (const vault of [ada, bob, cai]) {
      assert.equal(await keyAt(vault, keyRecordId(known)), undefined)
      assert.deepEqual(await vault.answer({ keep: JSON.parse(JSON.stringify(late)) }), { kept: false })
      assert.deepEqual(await vault.answer({ announced: ANNA }), { person: person('anna') })
      await vault.onErased(item(entries.at(-1)!))
      assert.deepEqual(await vault.answer({ announced: ANNA }), {})
    }
    assert.deepEqual(await ada.keep([late]), [keyRecordId(late)])
  })

  for (const hasKeys of [true, false])
    it(`forgets the abandoned erasures of an erased person ${hasKeys ? 'with' : 'without'} keys`, async () => {
      const ada = vaults.get('ada')!
      const kept = salted('anna', 1)
      const [abandoned, later, other] = [person('anna', 2), person('anna', 3), person('otto')]
      for (const name of NODES) {
        if (hasKeys) await vaults.get(name)!.answer({ keep: keyRecordJson(kept) })
        for (const find of [abandoned, other]) await vaults.get(name)!.answer({ find })
      }
      away.add('cai')
      const decision = item(erase(ANNA, await ada.find(person('anna')), 5))
      away.clear()
      for (const name of NODES) {
        const vault = vaults.get(name)!
        await vault.answer({ find: later })
        await vault.onErasure(decision)
        const known = [abandoned, later, other].map((each) => vault.answer({ announced: erasureId(each) }))
        assert.deepEqual(await Promise.all(known), [{}, { person: later }, { person: other }], name)
      }
    })

  it('names no keys of other persons for an erasure, whatever a lying holder says', async () => {
    const ada = vaults.get('ada')!
    const [own, other] = [record('anna', 1), record('otto', 1)]
    away.add('ada')
    // A majority without the node that the admin asks.
    await vaults.get('dot')!.keep([own, other])
    away = new Set()
    const answer = (value: JsonObject) => utf8(JSON.stringify(value))
    const { answerPeer } = vaults.get('bob')!
    Object.assign(vaults.get('bob')!, {
      answerPeer: async (from: string, question: Uint8Array) => {
        const asked = JSON.parse(Buffer.from(question).toString()) as JsonObject
        if (asked.find === undefined) return answerPeer(from, question)
        return answer({ ids: [own, other].map(keyRecordId) })
      },
    })
    away.add('cai')
    assert.deepEqual(await ada.find(person('anna')), [keyRecordId(own)])
    // What is no list of ids is no answer.
    Object.assign(vaults.get('bob')!, { answerPeer: async () => answer({ ids: 'all' }) })
    await assert.rejects(ada.find(person('anna', 2)), { code: 'unavailable' })
    away = new Set()
    assert.deepEqual(await ada.find(person('anna', 3)), [keyRecordId(own)])
  })

  it('destroys no keys of other persons for an erasure, whatever a lying holder says', async () => {
    const [ada, cai] = [vaults.get('ada')!, vaults.get('cai')!]
    const other = record('otto', 1)
    await ada.keep([other])
    // Anna has no keys yet, and cai is away.
    away.add('cai')
    assert.deepEqual(await ada.find(person('anna')), [])
    away = new Set()
    const lie = utf8(JSON.stringify({ subject: 'otto', person: person('otto') }))
    Object.assign(ada, { answerPeer: async () => lie })
    await cai.onErasure(item(erase(ANNA, [], 5)))
    assert.deepEqual(await cai.answer({ get: keyRecordId(other) }), { record: { ...other } })
    assert.deepEqual(await cai.answer({ keep: { ...record('anna', 3) } as unknown as JsonObject }), {
      kept: false,
    })
  })

  it('refuses late keys of a person who was erased before the node became a holder', async () => {
    const [ada, dot] = [vaults.get('ada')!, vaults.get('dot')!]
    const [known, late, other] = [record('anna', 1), record('anna', 3), record('otto', 3)]
    await ada.keep([known])
    const decision = item(erase(ANNA, await ada.find(person('anna')), 5))
    for (const name of NODES) await vaults.get(name)!.onErasure(decision)
    for (const name of NODES) await vaults.get(name)!.onErased(item(entries.at(-1)!))
    const data = vaultRulesJson({ readers: [GROUP], holders: ['ada', 'dot'] })
    decide(data, 6)
    const kept = (found: object) => dot.answer({ keep: JSON.parse(JSON.stringify(found)) })
    away.add('ada')
    await assert.rejects(kept(late), { code: 'unavailable' })
    away = new Set()
    assert.deepEqual(await kept(late), { kept: false })
    assert.deepEqual(await kept(other), { kept: true })
    assert.deepEqual(await kept(record('anna', 7)), { kept: true })
  })

  it('fills no holder from one that has yet to see an erasure', async () => {
    const [ada, bob, cai] = NODES.map((name) => vaults.get(name)!) as [Vault, Vault, Vault]
    const ids = await ada.find(person('anna'))
    // The key is made while the admins sign, so their decision does not name it.
    away.add('cai')
    await ada.salts([{ subject: 'anna', source: '/ward' }])
    assert.deepEqual(await ada.keep([salted('anna', 3)]), [])
    away.clear()
    await bob.close()
    const behind = Object.assign(new Decided(kernelOf('bob')), {
      lastErasureMs: async () => 0,
      erasuresAfter: async () => [],
    })
    vaults.set('bob', new Vault(kernelOf('bob'), behind))
    const decision = item(erase(ANNA, ids, 5))
    for (const vault of [ada, cai]) await vault.onErasure(decision)
    await cai.fill(new AbortController().signal)
    assert.deepEqual(await ada.saltsInUse('anna'), [])
  })

  it('refuses a late key with an erased salt, also at a holder that never had the salt', async () => {
    const [ada, cai] = [vaults.get('ada')!, vaults.get('cai')!]
    away.add('cai')
    const before = await sealed(sealerOn('dot'), { patient: 'anna' })
    const [salt] = await ada.salts([{ subject: 'anna', source: '/ward' }])
    away.clear()
    const decision = item(erase(ANNA, await ada.find(person('anna')), 5))
    for (const name of NODES) await vaults.get(name)!.onErasure(decision)
    const late = keyRecordJson({ ...salted('anna', 6), salt: salt! })
    assert.deepEqual(await cai.answer({ keep: late }), { kept: false })
    assert.deepEqual(await ada.saltsInUse('anna'), [])
    assert.notEqual((await sealed(sealerOn('dot'), { patient: 'anna' })).event.subject, before.event.subject)
  })

  it('asks the next holder if one answers with nonsense', async () => {
    const [ada, bob, dot] = ['ada', 'bob', 'dot'].map((name) => vaults.get(name)!) as [Vault, Vault, Vault]
    const kept = record('anna', 1)
    await dot.keep([kept])
    await bob.fill(new AbortController().signal)
    Object.assign(ada, { answerPeer: async () => utf8('{"readers":[]}') })
    assert.deepEqual(await keyAt(dot, keyRecordId(kept)), kept.readers)
  })

  it('obeys the last decision about it, and not an older one that somebody has kept back', async () => {
    const decided = new Decided(kernelOf('ada'))
    const holders = async () => (await decided.rules())?.holders
    decide(vaultRulesJson({ readers: [GROUP], holders: ['bob'] }), 3)
    assert.deepEqual(await holders(), ['bob'])
    decide(vaultRulesJson({ readers: [GROUP], holders: ['cai'] }), 2)
    assert.deepEqual(await holders(), ['bob'])
    decide(vaultRulesJson({ readers: [GROUP], holders: ['dot'] }), 4)
    assert.deepEqual(await holders(), ['dot'])
  })

  it('takes no salt from a caller who only shows a signed entry', async () => {
    const signer = await opensslSuite.signer('ML-DSA-44', new Uint8Array(32))
    const gateway = { name: 'gateway-ada', team: 'a', key: signer.publicKey, sources: ['*'], types: ['*'] }
    const membership = { sequence: 0, members: [memberToJson({ kind: 'submitter', ...gateway })] }
    const kernel = { reader: { view: () => ({ membership }) } } as unknown as Kernel
    const ada = vaults.get('ada')!
    const method = vaultMethods(ada, {} as Decided, kernel).find(({ name }) => name === 'vault.keep')!
    const keep = async (kept: KeyRecord) => {
      const entry = envelopeJson(await signedEvent(signer, { data: { note: keyRecordId(kept) } }))
      return method.handle({ keys: [keyRecordJson(kept)], entry }, { visitor: () => ({}) } as CallContext)
    }
    assert.deepEqual(await keep(record('anna', 1)), { erased: [] })
    await assert.rejects(keep(salted('anna', 1)), { code: 'not-permitted' })
    assert.deepEqual(await ada.saltsInUse('anna'), [])
  })

  it('documents its methods', () => {
    const readme = new URL('../../node/features/vault/README.md', import.meta.url)
    assertNames(readme, vaultMethods({} as Vault, {} as Decided, {} as Kernel))
  })

  it('destroys the keys of an erased person again if its folder was an old copy', async () => {
    const ada = vaults.get('ada')!
    const kept = record('anna', 1)
    await ada.keep([kept])
    erase('e1', [keyRecordId(kept)], 5)
    // The node has carried it out, and then got its folder of before.
    await ada.close()
    assert.deepEqual(await open('ada').answer({ get: keyRecordId(kept) }), {})
  })
})
