/** Who may call, read and see what, for each role, over real HTTP and WebSocket. */
import assert from 'node:assert/strict'
import { pino } from 'pino'
import type { EntryView } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { Alerts } from '../../node/features/alerts/alerts.ts'
import { alertMethods } from '../../node/features/alerts/methods.ts'
import type { AlertWatch } from '../../node/features/alerts/watch.ts'
import { pages } from '../../node/features/dashboard/pages.ts'
import type { Logins } from '../../node/features/login/logins.ts'
import { loginMethods } from '../../node/features/login/methods.ts'
import { qkdMethods } from '../../node/features/qkd/methods.ts'
import { newestMethod } from '../../node/features/quantum/newest.ts'
import { recordType } from '../../node/features/quantum/record-types.ts'
import { type SensitiveView, sensitiveMethods } from '../../node/features/sensitive/methods.ts'
import type { Sensitive } from '../../node/features/sensitive/sensitive.ts'
import type { Decided } from '../../node/features/vault/decided.ts'
import { vaultMethods } from '../../node/features/vault/methods.ts'
import type { Vault } from '../../node/features/vault/vault.ts'
import type { Kernel } from '../../node/kernel/kernel.ts'
import { type Reader, ServiceError } from '../../node/kernel/service.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { ROLES } from '../../node/rpc/roles.ts'
import { tokenMethods } from '../../node/rpc/token-methods.ts'
import { LOG_PATHS } from '../../node/sinks/tiles/log-file.ts'
import { toBase64 } from '../../src/bytes.ts'
import { canonicalJson, type Json } from '../../src/json.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { until } from '../support/cluster.ts'
import { BLOCK, call, ENVELOPE, EVENT, type Harness, sha256Hex, startServer, VIEW } from './fake-service.ts'

/** What each method and path needs. A change of a right shows here. */
const NEEDS = {
  nothing: [
    ...['entry.submit', 'submission.status', 'access.get', 'unsubscribe', 'rpc.discover'],
    ...['login.provider', 'login.begin', 'login.finish', 'vault.rules', 'vault.keep', 'vault.salts'],
    ...[
      '/rpc',
      '/ws',
      '/session',
      '/healthz',
      '/readyz',
      '/readyz/final',
      '/readyz/entries',
      '/readyz/reads',
    ],
    ...['/', '/verify', '/offline.js', '/app.webmanifest', '/assets/*'],
  ],
  read: [
    ...['entry.get', 'entry.query', 'entry.values', 'entry.prove', 'block.get', 'checkpoint.get'],
    ...['subscribe'],
    ...['proof.inclusion', 'proof.consistency', 'policy.get', 'policy.updates', 'membership.get'],
    ...['genesis.get', 'node.status', 'cluster.status', 'qkd.status', 'qkd.history'],
    ...['sensitive.get', 'quantum.newest', 'vault.get', 'vault.pseudonyms', 'vault.progress'],
    ...['/metrics', '/checkpoint', '/genesis', '/minimum-index', '/tile/*', '/policy-updates/*'],
  ],
  'read-all': ['ledger.sync', 'checkpoint.wait', 'alerts.list', '/tile/entries/*', '/pruning-proof'],
  submit: ['event.submit'],
  operate: ['qkd.disturb', 'alerts.acknowledge'],
  mark: ['sensitive.mark', 'sensitive.unmark'],
  manage: ['token.add', 'token.list', 'token.revoke', 'alerts.setRules', 'alerts.sendTest', 'vault.find'],
}
type Need = keyof typeof NEEDS

/** The callers: nobody, a role, and a role limited to one source. */
const MAY: Readonly<Record<string, readonly Need[]>> = {
  stranger: ['nothing'],
  reader: ['nothing', 'read', 'read-all'],
  'limited reader': ['nothing', 'read'],
  submitter: ['nothing', 'read', 'read-all', 'submit'],
  'limited submitter': ['nothing', 'read', 'submit'],
  gate: ['nothing', 'read', 'read-all', 'submit'],
  'limited gate': ['nothing', 'read', 'read-all', 'submit'],
  auditor: ['nothing', 'read', 'read-all', 'mark'],
  operator: ['nothing', 'read', 'read-all', 'operate'],
  admin: ['nothing', 'read', 'read-all', 'submit', 'operate', 'mark', 'manage'],
}
const CALLERS = Object.keys(MAY)
const OPEN: readonly Need[] = ['read', 'read-all']

const tokenOf = (caller: string) => `token-of-${caller.replace(' ', '-')}`
const headersOf = (caller: string): Record<string, string> =>
  caller === 'stranger' ? {} : { authorization: `Bearer ${tokenOf(caller)}` }
const MINE = { sources: ['//mine/*'], types: ['*'] }
const ANY = { sources: ['*'], types: ['*'] }
const TOKENS = CALLERS.slice(1).map((name) => {
  const role = ROLES.find((role) => name.endsWith(role))!
  return { name, sha256: sha256Hex(tokenOf(name)), role, ...(name.startsWith('limited') ? MINE : ANY) }
})

/** Sends calls on one WebSocket, where every method works, and returns the code of each error. */
async function codesOf(url: string, headers: Record<string, string>, methods: readonly string[]) {
  const socket = new (WebSocket as unknown as new (url: string, options: object) => WebSocket)(
    `${url.replace('http', 'ws')}/ws`,
    { headers },
  )
  await new Promise((resolve) => socket.addEventListener('open', resolve, { once: true }))
  const codes = new Map<string, string | undefined>()
  const answered = new Promise<void>((resolve) => {
    socket.addEventListener('message', ({ data }) => {
      const { id, error } = JSON.parse(String(data))
      codes.set(id, error?.data.code)
      if (codes.size === methods.length) resolve()
    })
  })
  for (const id of methods) socket.send(JSON.stringify({ jsonrpc: '2.0', id, method: id, params: {} }))
  await answered
  socket.close()
  return codes
}

describe('roles', () => {
  for (const openReads of [false, true]) {
    describe(openReads ? 'with open reads' : 'with closed reads', () => {
      let server: Harness
      let methods: readonly string[]
      let paths: readonly string[]
      before(async () => {
        const links = { links: async () => [], disturb: () => {} }
        const logins = { issuer: '', beginDevice: async () => ({}) } as unknown as Logins
        const file = { list: async () => [], change: async () => {} }
        const files = [pages, { ...pages, paths: LOG_PATHS }]
        server = await startServer(
          {},
          {
            openReads,
            files,
            methods: [
              ...qkdMethods(links, () => assert.fail()),
              ...loginMethods(logins, Date.now),
              ...alertMethods({ alerts: new Alerts('test.example') } as AlertWatch, () => []),
              ...sensitiveMethods({} as Sensitive, {} as Kernel),
              newestMethod({} as Kernel),
              ...vaultMethods({} as Vault, {} as Decided, {} as Kernel),
              ...tokenMethods(file, { clock: systemClock, logger: pino({ level: 'silent' }) }),
            ],
          },
        )
        server.tokens.replace(TOKENS)
        const { result } = await call(server.url, 'rpc.discover')
        const needs = (of: { 'x-needs': string }) => of['x-needs']
        methods = result.methods.map(({ name }: { name: string }) => name)
        paths = Object.keys(result['x-paths'])
        const declared = [
          ...result.methods.map((method: { name: string; 'x-needs': string }) => [
            method.name,
            needs(method),
          ]),
          ...Object.entries(result['x-paths']),
        ]
        const expected = Object.entries(NEEDS).flatMap(([need, names]) => names.map((name) => [name, need]))
        assert.deepEqual(declared.sort(), expected.sort())
      })
      after(() => server.close())

      for (const caller of CALLERS) {
        it(`let a ${caller} do what the table says, and nothing else`, async () => {
          const may = (name: string) =>
            Object.entries(NEEDS).some(
              ([need, names]) =>
                names.includes(name) &&
                (MAY[caller]!.includes(need as Need) || (openReads && OPEN.includes(need as Need))),
            )
          const refused = caller === 'stranger' ? 'unauthorized' : 'forbidden'
          const codes = await codesOf(server.url, headersOf(caller), methods)
          for (const method of methods) {
            const code = codes.get(method)
            const isRefused = code === 'unauthorized' || code === 'forbidden'
            assert.equal(isRefused ? code : 'passes', may(method) ? 'passes' : refused, method)
          }
          for (const path of paths) {
            const url = server.url + path.replace('*', 'x')
            const { status, headers } = await fetch(url, { headers: headersOf(caller) })
            const isRefused = status === 401 || status === 403
            const expected = may(path) ? 'passes' : caller === 'stranger' ? 401 : 403
            assert.equal(isRefused ? status : 'passes', expected, path)
            assert.equal(headers.get('www-authenticate'), status === 401 ? 'Bearer' : null)
          }
          const readiness = await fetch(`${server.url}/readyz`, { headers: headersOf(caller) })
          assert.deepEqual([readiness.status, (await readiness.text()) !== ''], [200, may('node.status')])
        })
      }
    })
  }
})

const view = (payloadType: string, payload: Json): EntryView => {
  const entry = { ...ENVELOPE, payloadType, payload: toBase64(canonicalJson(payload)) }
  return { ...VIEW, id: sha256Hex(payloadType + entry.payload), entry }
}
const eventOf = (source: string) => ({ ...EVENT, source })

describe('a reader who is limited to some sources', () => {
  const mine = view(PAYLOAD_TYPES.event, eventOf('//mine/a'))
  const foreign = view(PAYLOAD_TYPES.event, eventOf('//theirs/b'))
  const mixed = view(PAYLOAD_TYPES.batch, [eventOf('//mine/a'), eventOf('//theirs/b')])
  const change = view(PAYLOAD_TYPES.change, {})
  const unreadable = view(PAYLOAD_TYPES.event, {})
  const all = [foreign, mine, mixed, unreadable, { ...mine, index: 8 }]
  const circuits = ['//theirs/b', '//mine/a'].map((source) =>
    view(PAYLOAD_TYPES.event, { ...eventOf(source), type: recordType('circuit.version'), data: {} }),
  )
  let server: Harness
  const client = () => createClient(server.url, { token: tokenOf('limited reader') })
  const failure = (method: string, params: object) =>
    client()
      .call(method, params)
      .then(
        () => assert.fail('It was answered.'),
        ({ code, message, facts }) => ({ code, message, facts: { ...facts, id: '' } }),
      )
  before(async () => {
    const entry: Reader['entry'] = async (by) => {
      const found = [...all, ...circuits, change].find(({ id }) => 'id' in by && id === by.id)
      if (found) return found
      throw new ServiceError('not-found', 'Unknown.', { recordedAs: foreign.id })
    }
    const mark = { by: 'audit', reason: 'A test.', time: '2026-01-31T12:00:00Z', entry: change.id }
    const sensitive = { markOf: async () => mark, looks: () => assert.fail() } as unknown as Sensitive
    server = await startServer(
      {
        entry,
        query: async () => ({ entries: all, next: 42 }),
        values: async () => ({ values: ['//mine/a', '//mine/hidden', '//theirs/b'], more: false }),
      },
      {
        openReads: false,
        methods: [
          ...sensitiveMethods(sensitive, { ledger: 'x', reader: { entry } as Reader }),
          newestMethod({ reader: { query: async () => ({ entries: circuits }) } as unknown as Reader }),
        ],
      },
    )
    server.tokens.replace(TOKENS)
  })
  after(() => server.close())

  it('gets and proves what is in its scope, and the records of the ledger', async () => {
    for (const { id } of [mine, change]) {
      assert.equal((await client().call<EntryView>('entry.get', { id })).id, id)
      assert.equal((await client().call<EntryView>('entry.prove', { id })).id, id)
    }
  })

  it('sees why an entry in its scope is sensitive, and not who has read it', async () => {
    const answer = await client().call<SensitiveView>('sensitive.get', { id: mine.id })
    assert.deepEqual([answer.mark?.reason, answer.looks], ['A test.', undefined])
  })

  it('cannot tell a hidden entry from one that does not exist', async () => {
    const unknown = { id: '00'.repeat(32) }
    for (const method of ['entry.get', 'entry.prove', 'sensitive.get']) {
      const absent = await failure(method, unknown)
      assert.equal(absent.code, 'not-found')
      for (const { id } of [foreign, unreadable]) assert.deepEqual(await failure(method, { id }), absent)
      const { code, facts } = await failure(method, { id: mixed.id })
      assert.deepEqual([code, facts.reason], ['not-found', 'mixed-batch'])
    }
    const proven = server.service.asked.filter(([name]) => name === 'bundle').map(([, id]) => id)
    assert.ok(!proven.includes(foreign.id) && !proven.includes(mixed.id))
  })

  it('is told of a mixed entry on the page that would have it', async () => {
    const mixedIn = async (params: object) => (await client().call('entry.query', params)).mixed
    assert.deepEqual(await mixedIn({}), [mixed.index])
    assert.equal(await mixedIn({ limit: 1 }), undefined)
    assert.equal(await mixedIn({ source: '//t*' }), undefined)
    assert.equal(await mixedIn({ submitter: 'other' }), undefined)
  })

  it('finds only entries in its scope, by searches that do not depend on the others', async () => {
    const query = async (params: object) => {
      server.service.asked.length = 0
      const page = await client().call<{ entries: EntryView[]; next?: string }>('entry.query', params)
      const asked = server.service.asked.find(([name]) => name === 'query')?.[1]
      return { found: page.entries.map(({ id, index }) => [id, index]), next: page.next, asked }
    }
    const both = [mine, { ...mine, index: 8 }].map(({ id, index }) => [id, index])
    const whole = { order: 'desc', limit: 200 }
    assert.deepEqual(await query({}), { found: both, next: 'desc.42', asked: whole })
    assert.deepEqual(await query({ limit: 1 }), { found: [both[0]], next: 'desc.7', asked: whole })
    // The index of subjects has entries of others, too.
    assert.deepEqual(await query({ subject: EVENT.subject }), { found: both, next: 'desc.42', asked: whole })
    assert.deepEqual((await query({ subject: 'other' })).found, [])
    assert.deepEqual(await query({ text: ['MINE'] }), { found: both, next: 'desc.42', asked: whole })
    assert.deepEqual(await query({ text: ['theirs'] }), { found: [], next: 'desc.42', asked: whole })
    assert.deepEqual(await query({ submitter: 'other' }), { found: [], next: 'desc.42', asked: whole })
    const ownIndex = await query({ source: '//mine/a', type: EVENT.type })
    assert.deepEqual(ownIndex, { found: both, next: 'desc.42', asked: { ...whole, source: '//mine/a' } })
    assert.deepEqual(await query({ source: '//theirs/b' }), { found: [], next: undefined, asked: undefined })
  })

  it('finds only circuits in its scope', async () => {
    const { entries } = await client().call<{ entries: EntryView[] }>('quantum.newest', { of: 'circuit' })
    assert.deepEqual(
      entries.map(({ id }) => id),
      [circuits[1]!.id],
    )
  })

  it('finds by patterns, of which the store gets only those that no hidden entry fits', async () => {
    for (const [source, indexed] of [
      ['//mine/*', '//mine/*'],
      ['//mine/*a', '//mine/*a'],
      ['//m*', undefined],
      ['*/a', undefined],
    ]) {
      server.service.asked.length = 0
      const { entries } = await client().call<{ entries: EntryView[] }>('entry.query', { source })
      assert.deepEqual(
        entries.map(({ id }) => id),
        [mine.id, mine.id],
      )
      const [, asked] = server.service.asked.find(([name]) => name === 'query')!
      assert.equal((asked as { source?: string }).source, indexed)
    }
  })

  it('learns only the sources and types of entries that it may read', async () => {
    const ask = (params: object) => client().call('entry.values', params)
    assert.deepEqual(await ask({ attribute: 'source' }), { values: ['//mine/a'], more: true })
    assert.deepEqual(await ask({ attribute: 'source', pattern: '//t*' }), { values: [], more: true })
    assert.deepEqual(await ask({ attribute: 'type', pattern: 'dev.*' }), { values: [EVENT.type], more: true })
    assert.ok(!server.service.asked.some(([name]) => name === 'values'))
  })

  it('hears only of entries in its scope, from now on and from a cursor', async () => {
    for (const from of [undefined, 0]) {
      const heard: string[] = []
      const done = Promise.withResolvers<void>()
      const { close } = await client().subscribe({
        topics: ['entries', 'blocks'],
        ...(from !== undefined && { from }),
        onEvent: (event) => {
          heard.push(event.topic === 'entries' ? event.entry.id : event.topic)
          if (event.topic === 'blocks') done.resolve()
        },
      })
      await until(() => server.service.listeners() > 0)
      for (const entry of all) server.service.emit({ topic: 'entries', entry })
      server.service.emit({ topic: 'blocks', block: BLOCK })
      await done.promise
      assert.deepEqual(heard, [mine.id, mine.id, 'blocks'])
      close()
      await until(() => server.service.listeners() === 0)
    }
  })
})
