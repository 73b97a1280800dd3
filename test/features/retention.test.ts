/** What a node makes of the admins' decisions about retention. What it prunes by mistake is lost. */
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { EntryQuery, QueryPage } from '../../node/api/queries.ts'
import type { EntryView } from '../../node/api/results.ts'
import { Decisions } from '../../node/features/retention/decisions.ts'
import { Pruning, type PruningPorts } from '../../node/features/retention/pruning.ts'
import { DECISION_TYPES } from '../../node/features/retention/rules.ts'
import { NOTHING_PRUNED } from '../../node/features/retention/state-file.ts'
import { toBase64, utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { listeningLogger } from '../sim/silent.ts'
import { ManualClock } from '../support/manual-clock.ts'

const ALL = { sources: ['*'], types: ['*'] }
const RULES = { type: DECISION_TYPES.rules, subject: 'retention', data: { rules: [{ ...ALL, days: 1 }] } }
const HOLD = { type: DECISION_TYPES.hold, subject: 'case-1', data: { ...ALL, reason: 'A lawsuit.' } }

/** A ledger with these decisions, of which a query returns one at a time. */
function ledgerOf(decided: readonly JsonObject[]) {
  const state = { isDown: (_after: number) => false }
  const query = async ({ after = -1 }: EntryQuery): Promise<QueryPage> => {
    if (state.isDown(after)) throw new Error('The disk does not answer.')
    const event = decided[after + 1]
    if (!event) return { entries: [] }
    const entry = { payloadType: PAYLOAD_TYPES.decision, payload: toBase64(utf8(JSON.stringify(event))) }
    const found = { id: `${after + 1}`, status: 'final', index: after + 1, entry } as unknown as EntryView
    return { entries: [found], ...(after + 2 < decided.length && { next: after + 1 }) }
  }
  const reader = { query, view: () => ({ status: { finalSize: decided.length } }) }
  return { state, reader, decisions: new Decisions({ reader }) }
}

describe('the pruning of a node', () => {
  it('says once why it prunes nothing, and for as long as that is so', async () => {
    const { state, reader } = ledgerOf([RULES])
    const clock = new ManualClock()
    const said: string[] = []
    const pruning = new Pruning({
      clock,
      logger: listeningLogger((_level, text) => said.push(text)),
      reader,
      readState: async () => NOTHING_PRUNED,
    } as unknown as PruningPorts)
    const stop = new AbortController()
    await pruning.start(stop.signal)
    state.isDown = () => true
    for (let look = 0; look < 3; look++) {
      await clock.pass(10_000)
      equal(pruning.problem, 'The disk does not answer.')
    }
    stop.abort()
    deepEqual(said, ['pruning failed'])
  })

  it('counts and compacts what it has pruned before a block could not be read, and continues there', async () => {
    const clock = new ManualClock()
    const reader = {
      ...ledgerOf([RULES]).reader,
      block: async () => ({ time: new Date(clock.now()).toISOString() }),
    }
    const [asked, compacted, recorded] = [[], [], []]
    const prune = async (height) => {
      if (asked.push(height) === 3) throw new Error('The archive is down.')
      return height < 4 ? { entries: 1, bytes: 10 } : undefined
    }
    const pruning = new Pruning({
      ...{ clock, reader, writeState: async () => {} },
      pruner: { prune, compact: async (...range) => compacted.push(range) },
      outbox: { record: async ({ data }) => recorded.push(data.entries) },
    } as unknown as PruningPorts)
    await pruning.look()
    const { signal } = new AbortController()
    const round = () => Promise.all([pruning.prune(signal), clock.pass(1_000)])
    await rejects(round(), /is down/)
    await round()
    deepEqual(
      [asked, compacted, recorded],
      [
        [1, 2, 3, 3, 4],
        [
          [1, 2],
          [3, 3],
        ],
        [2, 1],
      ],
    )
  })
})

describe('decisions about retention', () => {
  it('are all refused for as long as one of them cannot be read, since that may be a hold', async () => {
    const later = { ...HOLD, type: HOLD.type.replace('v1', 'v2') }
    const strange = { ...HOLD, data: { ...HOLD.data, until: '2030-01-01' } }
    for (const unknown of [later, strange]) {
      const { decisions } = ledgerOf([RULES, unknown])
      for (let look = 0; look < 3; look++) await rejects(decisions.read(), { name: 'FormatError' })
    }
  })

  it('are read again once the one that could not be read is replaced', async () => {
    const strange = { ...HOLD, data: {} }
    const release = { type: DECISION_TYPES.release, subject: HOLD.subject, data: {} }
    deepEqual((await ledgerOf([RULES, strange, release]).decisions.read()).holds, [])
    deepEqual((await ledgerOf([{ ...RULES, data: {} }, RULES, HOLD]).decisions.read()).decision, 1)
  })

  it('count also if the ledger could not be read to its end at the first try', async () => {
    const { state, decisions } = ledgerOf([RULES, HOLD])
    state.isDown = (after) => after === 0
    await rejects(decisions.read(), /does not answer/)
    state.isDown = () => false
    const { rules, holds } = await decisions.read()
    deepEqual([rules.length, holds.map(({ name }) => name)], [1, ['case-1']])
    equal((await decisions.read()).holds, holds)
  })

  it('count in the order in which the admins made them: somebody may have kept one back', async () => {
    const at = (event: JsonObject, minute: number) => ({ ...event, time: `2026-01-31T12:0${minute}:00Z` })
    const release = { type: DECISION_TYPES.release, subject: HOLD.subject, data: {} }
    const { holds } = await ledgerOf([RULES, at(HOLD, 2), at(release, 1)]).decisions.read()
    equal(holds.length, 1)
    deepEqual((await ledgerOf([at(HOLD, 1), at(release, 2)]).decisions.read()).holds, [])
    const none = { ...RULES, data: { rules: [] } }
    deepEqual((await ledgerOf([at(none, 2), at(RULES, 1)]).decisions.read()).rules, [])
  })

  it('that are about something else do not matter', async () => {
    const other = { type: 'dev.quantum-audit-trail.decision.erasure.v1', subject: 'x', data: {} }
    equal((await ledgerOf([RULES, other]).decisions.read()).rules.length, 1)
  })
})
