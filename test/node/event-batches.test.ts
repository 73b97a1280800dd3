/** Events that share an entry: one that the ledger refuses must not harm the others. */
import assert from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import type { Sender } from '../../node/kernel/service.ts'
import { EventBatches, type SeatedEvent } from '../../node/ledger/intake/event-batches.ts'
import { stampEvent } from '../../node/ledger/intake/gateway.ts'
import { compareEvents, type EntryVerdict, type Rejection } from '../../node/ledger/intake/verdict.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { ArchiveError } from '../../node/store/base/archive-error.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { blankSigner, EVENT, LEDGER, submitterSigner, TIME } from '../ledger/fixture.ts'
import { ManualClock } from '../support/manual-clock.ts'

const SIGNER = blankSigner(submitterSigner)
const ALL = { sources: ['*'], types: ['*'] }
const sender = (name: string): Sender => ({ name, known: true })

/** A ledger that records what it admits at once, and a signer that waits for `sign`. */
function gateway(sent: Record<string, number> = {}, ports = {}) {
  const entries: Entry[] = []
  /** Entries that cannot be read. */
  const archived = new Set<Entry>()
  const senders: string[] = []
  const waiting: (() => void)[] = []
  const signer: Signer = {
    ...SIGNER,
    async sign(message) {
      await new Promise<void>((resolve) => waiting.push(resolve))
      return SIGNER.sign(message)
    },
  }
  const judge = async (entry: Entry): Promise<Rejection | undefined> => {
    const rival = entries.find(({ names }) => names.some((name) => entry.names.includes(name)))
    if (rival && archived.has(rival)) throw new ArchiveError('The archive is down.')
    return rival && compareEvents(entry, rival)
  }
  const batches = new EventBatches({
    gateway: signer,
    hasGroups: () => false,
    clock: {
      elapsed: () => 0,
      after(_ms, end) {
        systemClock.soon(end)
        return () => {}
      },
      soon: systemClock.soon,
    },
    judge,
    async admit(entry, _keep, { name }): Promise<EntryVerdict> {
      await turn()
      const rejection = await judge(entry)
      if (rejection) return rejection
      entries.push(entry)
      senders.push(name)
      return { outcome: 'admitted' }
    },
    sentBy: (name) => sent[name] ?? 0,
    hasPending: () => false,
    ...ports,
  })
  return {
    batches,
    entries,
    archived,
    senders,
    /** Signatures that are under way. */
    waiting,
    add: (
      event: object,
      from = 'ci',
      how: Partial<Sender> = {},
      { keep = false, timeoutMs = 10_000, ...principal } = {},
    ) =>
      batches.add(
        stampEvent({ ...EVENT, ...event }, { name: from, ...ALL, ...principal }, LEDGER, TIME),
        { ...sender(from), ...how },
        keep,
        timeoutMs,
      ),
    /** Lets all signatures happen. */
    async sign() {
      for (let quiet = 0; quiet < 8; quiet++) {
        if (waiting.length > 0) quiet = 0
        for (const go of waiting.splice(0)) go()
        await turn()
      }
    },
  }
}

const idsIn = (entries: readonly Entry[]) => entries.map(({ claims }) => claims.map(({ id }) => id).join(' '))

async function placeOf(event: SeatedEvent): Promise<unknown> {
  const seat = await event.seat
  if (!('admission' in seat)) return seat.outcome
  const { outcome } = await seat.admission
  return outcome === 'admitted' ? `${seat.position}/${seat.of}` : outcome
}

describe('events for the gateway', () => {
  it('are recorded beside a repeated one whose entry is in an archive that is down', async () => {
    const { add, sign, entries, archived } = gateway()
    add({ id: 'old' })
    await sign()
    archived.add(entries[0])
    const [repeated, fresh] = [add({ id: 'old' }), add({ id: 'new' })]
    await sign()
    await assert.rejects(repeated.seat, { code: 'archive-unavailable' })
    assert.deepEqual(await (await fresh.seat).admission, { outcome: 'admitted' })
  })

  it('are signed at once if they come alone, and together if they come during a signature', async () => {
    const { add, sign, entries } = gateway()
    const events = [add({ id: '1' })]
    await turn()
    events.push(...['2', '3', '4'].map((id) => add({ id })))
    const other = add({ id: '5', type: 'other.type' })
    await sign()
    assert.deepEqual(idsIn(entries).sort(), ['1', '2 3 4', '5'])
    assert.deepEqual(await Promise.all([...events, other].map(placeOf)), ['1/1', '1/3', '2/3', '3/3', '1/1'])
  })

  it('are mixed only with those of senders that allow it and have the same scope', async () => {
    const { add, sign, entries } = gateway()
    const mixing = { mixedBatches: true }
    add({ id: '1' }, 'a', {}, mixing)
    add({ id: '2', type: 'other.type' }, 'b', {}, mixing)
    add({ id: '3', source: '/other' }, 'a', {}, mixing)
    add({ id: 'same-type' }, 'c')
    add({ id: 'other-type', type: 'other.type' }, 'c')
    add({ id: 'other-scope' }, 'd', {}, { ...mixing, types: [EVENT.type] })
    add({ id: 'own-type', type: 'dev.quantum-audit-trail.example' }, 'a', {}, mixing)
    await sign()
    assert.deepEqual(idsIn(entries).sort(), ['1 2 3', 'other-scope', 'other-type', 'own-type', 'same-type'])
  })

  it('wait for each other while ordering is slow, but not on an idle ledger or for long', async () => {
    const clock = new ManualClock()
    let isLoaded = false
    const { elapsed, after } = clock
    const ports = { clock: { elapsed, after, soon: systemClock.soon }, hasPending: () => isLoaded }
    const { add, sign, entries, batches } = gateway({}, ports)
    const signedAfter = async (ms: number) => {
      await sign()
      await clock.pass(ms)
      await sign()
      return idsIn(entries).at(-1)
    }
    add({ id: 'slow' })
    await signedAfter(300)
    batches.recorded(entries[0].id)
    add({ id: 'idle' })
    assert.equal(await signedAfter(10), 'idle')
    isLoaded = true
    add({ id: '1' })
    assert.equal(await signedAfter(99), 'idle')
    add({ id: '2' })
    assert.equal(await signedAfter(1), '1 2')
    isLoaded = false
    add({ id: 'just after the load' })
    assert.equal(await signedAfter(99), '1 2')
    await signedAfter(900)
    add({ id: 'idle again' })
    assert.equal(await signedAfter(10), 'idle again')
    isLoaded = true
    add({ id: 'pending' }, 'ci', {}, { keep: true })
    assert.equal(await signedAfter(10), 'pending')
    add({ id: 'hasty' }, 'ci', {}, { timeoutMs: 30 })
    assert.equal(await signedAfter(10), 'hasty')
    await signedAfter(60_000)
    batches.recorded(entries.at(-1).id)
    add({ id: 'after an outage' })
    assert.equal(await signedAfter(1_000), 'after an outage')
  })

  it('get their own verdicts if the ledger has some of them, and the others are recorded in order', async () => {
    const { add, sign, entries } = gateway()
    add({ id: '2' })
    add({ id: '4' })
    await sign()
    const events = [{ id: '1' }, { id: '2' }, { id: '3' }, { id: '4', subject: 'changed' }, { id: '5' }].map(
      (event) => add(event),
    )
    await sign()
    assert.deepEqual(idsIn(entries), ['2 4', '1 3 5'])
    assert.deepEqual(await Promise.all(events.map(placeOf)), ['1/3', 'duplicate', '2/3', 'conflict', '3/3'])
  })

  it('go out in all of their entries at once if their order does not matter', async () => {
    const data = 'x'.repeat(30_000)
    for (const [isUnordered, signatures] of [
      [false, 1],
      [true, 3],
    ] as const) {
      const { add, sign, entries, waiting } = gateway()
      for (const id of ['1', '2', '3']) add({ id, data }, 'ci', { isUnordered })
      await turn()
      assert.equal(waiting.length, signatures)
      await sign()
      assert.deepEqual(idsIn(entries).sort(), ['1', '2', '3'])
    }
  })

  it('share an entry however deep their data is nested, or are refused before they harm the others', async () => {
    const nested = (levels: number) => JSON.parse('['.repeat(levels) + ']'.repeat(levels))
    const { add, sign, entries } = gateway()
    add({ id: 'first' })
    await turn()
    // A list with an event with data.
    const events = [add({ id: 'deep', data: nested(62) }), add({ id: 'other' })]
    for (const levels of [63, 64])
      assert.throws(() => add({ id: 'deeper', data: nested(levels) }), { code: 'json-too-deep' })
    await sign()
    assert.deepEqual(idsIn(entries), ['first', 'deep other'])
    assert.deepEqual(await Promise.all(events.map(placeOf)), ['1/2', '2/2'])
  })

  it('are not held back by a sender who goes on to send events that the ledger refuses', async () => {
    const { add, sign, entries } = gateway()
    add({ id: 'old' })
    await sign()
    const spoil = () => add({ id: 'old', subject: `changed ${Math.random()}` }, 'loud')
    const repeat = async (): Promise<void> => {
      const { seat } = spoil()
      if (entries.length < 2 && spoilt++ < 100) await seat.then(() => repeat())
    }
    let spoilt = 0
    spoil()
    const event = add({ id: 'new' })
    void repeat()
    void repeat()
    await sign()
    assert.equal(await placeOf(event), '1/1')
    assert.ok(spoilt < 10, `${spoilt}`)
  })

  it('go on to another entry if theirs is rejected after it was admitted', async () => {
    const { add, sign, entries, batches } = gateway()
    const events = ['1', '2', '3'].map((id) => add({ id }))
    await sign()
    const [shared] = entries
    // Another node has recorded one of its events.
    const rival = gateway()
    rival.add({ id: '2' })
    await rival.sign()
    entries[0] = rival.entries[0]!
    const before = events[0]!.seat
    batches.rejected(shared!.id)
    assert.notEqual(events[0]!.seat, before)
    await sign()
    assert.deepEqual(idsIn(entries), ['2', '1 3'])
    assert.deepEqual(await Promise.all(events.map(placeOf)), ['1/2', 'duplicate', '2/2'])
  })

  it('that are sent twice at the same time are recorded once', async () => {
    const { add, sign, entries } = gateway()
    const events = ['0', '1', '1', '2'].map((id) => add({ id }))
    await sign()
    assert.deepEqual(idsIn(entries), ['0 1', '2'])
    assert.deepEqual(await Promise.all(events.map(placeOf)), ['1/2', '2/2', 'duplicate', '1/1'])
  })

  it('take room from the sender who uses least of it', async () => {
    const { add, sign, senders } = gateway({ loud: 30, quiet: 1 })
    for (const name of ['loud', 'quiet', 'loud']) add({ id: name + Math.random() }, name)
    await sign()
    assert.deepEqual(senders, ['quiet'])
  })

  it('that are too large get the error alone', async () => {
    const { add, sign, entries } = gateway()
    add({ id: '0' })
    const large = add({ id: '1', data: 'x'.repeat(60_000) })
    const small = add({ id: '2' })
    await sign()
    await assert.rejects(large.seat, { code: 'too-large' })
    assert.equal(await placeOf(small), '1/1')
    assert.deepEqual(idsIn(entries), ['0', '2'])
  })
})
