/** Seeded ledgers in memory, with batches, statements and decisions, and an index over them with tiny segments. */
import { EventIndex } from '../../../node/features/counts/event-index.ts'
import { countMethods } from '../../../node/features/counts/methods.ts'
import { SegmentStore } from '../../../node/features/counts/segment-store.ts'
import { ServiceError } from '../../../node/kernel/service.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { readerIn } from '../../../node/rpc/scoped-reader.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { memoryKv } from '../../support/memory-kv.ts'
import { seededRandom } from '../../support/seeded-random.ts'

export const START_MS = Date.UTC(2026, 0, 5)
export const HOUR_MS = 3_600_000
export const SOURCES = ['//shop/ci', '//shop/cd', '//bank/ci']
export const DIGESTS = ['a', 'b', 'c'].map((digit) => digit.repeat(64))
const TYPES = ['deploy', 'deploy.failed', 'build.finished', 'scan.report', 'gate.refused', 'note']

export function picker(seed: string) {
  const random = seededRandom(seed)
  const below = (limit: number) => Buffer.from(random(4)).readUInt32LE() % limit
  return { below, pick: <T>(list: readonly T[]) => list[below(list.length)]! }
}

export const cloudEvent = (fields: object) => ({
  ...{ specversion: '1.0', source: SOURCES[0], type: 'note', subject: 'web', data: {} },
  ...{ time: new Date(START_MS).toISOString(), datacontenttype: 'application/json', ...fields },
})

export class Ledger {
  views = []
  size = 1
  height = 0
  timeMs = START_MS
  prunedTo = 0
  readonly #seed: string

  constructor(seed: string) {
    this.#seed = seed
  }

  /** @param payloads each with its type */
  addBlock(payloads: readonly (readonly [string, unknown])[]) {
    const [height, recorded] = [++this.height, new Date(this.timeMs).toISOString()]
    for (const [payloadType, content] of payloads) {
      const entry = { payloadType, payload: Buffer.from(JSON.stringify(content)).toString('base64') }
      this.views.push({ id: `${this.size}`, index: this.size++, height, recorded, submitter: 'ci', entry })
    }
    // The seal.
    this.size++
    return this
  }

  grow(blocks: number) {
    const { below, pick } = picker(`${this.#seed} ${this.height}`)
    const event = (fields = {}) => {
      const type = pick(TYPES)
      const severities = { critical: below(3), high: 0, medium: 0, low: 0, info: 0 }
      return cloudEvent({
        id: String(below(2 ** 31)),
        type,
        source: pick([SOURCES[0], SOURCES[0], ...SOURCES]),
        subject: pick(['web@1', 'web@2', 'pay@1', 'w*', 'Größe']),
        time: new Date(this.timeMs + (2 - below(50)) * HOUR_MS).toISOString(),
        data: {
          actor: pick(['dana', 'omar', 'mei', undefined]),
          ...(type === 'scan.report' && { severities }),
        },
        ...fields,
      })
    }
    const batch = () => [PAYLOAD_TYPES.batch, Array.from({ length: 1 + below(6) }, () => event())]
    const statement = () => [
      PAYLOAD_TYPES.inToto,
      {
        _type: 'https://in-toto.io/Statement/v1',
        predicateType: 'https://slsa.dev/provenance/v1',
        subject: DIGESTS.slice(below(3)).map((sha256) => ({ digest: { sha256 } })),
      },
    ]
    const decision = () => [
      PAYLOAD_TYPES.decision,
      event({ type: 'dev.quantum-audit-trail.decision.note.v1', source: '//admins', ledger: 'test.example' }),
    ]
    const single = () => [PAYLOAD_TYPES.event, event()]
    for (let i = 0; i < blocks; i++) {
      this.timeMs += below(3) * below(2 * HOUR_MS)
      this.addBlock(
        Array.from({ length: below(4) }, () => pick([single, single, batch, batch, statement, decision])()),
      )
    }
    return this
  }

  /** Returns how many entries it has removed. */
  prune(height: number, isDue: (view) => boolean): number {
    const gone = this.views.filter((view) => view.height === height && isDue(view))
    this.views = this.views.filter((view) => !gone.includes(view))
    this.prunedTo = Math.max(this.prunedTo, ...gone.map(({ index }) => index + 1))
    return gone.length
  }

  readonly reader = {
    view: () => ({ status: { size: this.size } }),
    minimumIndex: () => this.prunedTo,
    entry: async (by) => this.views.find(({ index }) => index === by.index),
    block: async (height: number) => {
      if (height > this.height) throw new ServiceError('not-found', 'There is no such block.')
      return { hash: `${this.#seed} ${height}` }
    },
    query: async ({ after = -1 }) => {
      const rest = this.views.filter(({ index }) => index > after)
      return { entries: rest.slice(0, 5), ...(rest.length > 5 && { next: rest[4].index }) }
    },
  }
}

/** The feature's index and methods, as after a start of the node. */
export function openIndex(ledger: Ledger, kv = memoryKv(), rows = 16) {
  const store = new SegmentStore({
    exists: async () => true,
    open: async () => kv,
    remove: async () => kv.map.clear(),
  })
  const { reader } = ledger
  const index = new EventIndex({ reader, pause: async () => {} }, store, {
    rows,
    leaves: 1_000,
    characters: 1e9,
  })
  const sensitive = new Set<number>()
  const kernel = { reader, clock: systemClock, sensitiveIndexes: async () => sensitive }
  const [count, list] = countMethods(kernel, index, { reach: async () => {} }).map(
    ({ handle }) =>
      (params = {}, scope = undefined) =>
        handle(params, {
          scope,
          content: readerIn(scope, reader),
          onRead: () => {},
          visitor: () => ({ isPage: false }),
        }),
  )
  const catchUp = async () => {
    while (await index.step());
  }
  return { kv, store, index, sensitive, count, list, catchUp }
}
