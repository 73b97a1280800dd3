/** What the library and `qat log` sign, on a real cluster before and after its change to protocol version 3. */
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { connect, readSigner, type Signer } from '../../node/client/index.ts'
import { signEvents, submittable } from '../../node/client/sign-input.ts'
import { Spool } from '../../node/spool/spool.ts'
import { summaryOf } from '../../node/spool/summary.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { DEFAULT_LIMITS } from '../../src/ledger/genesis.ts'
import { chainEvents, chainHash } from '../../src/ledger/spool-chain.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { event, startCluster, type TestCluster } from '../support/cluster.ts'

/** Nothing listens there. */
const DOWN = 'http://127.0.0.1:1'
/** One event for each letter, which is its type. */
const eventsOf = (subject: string, types: string) =>
  [...types].map((type) => event({ subject, type: `com.example.${type}` }))

describe('events that a client records together', function () {
  this.timeout(180_000)
  const { path } = scratch()
  let cluster: TestCluster
  let signer: Signer
  let key: string[]
  let admin: string[]
  before(async () => {
    cluster = await startCluster({ limits: DEFAULT_LIMITS, submitterKey: 'team' })
    key = ['--key', join(cluster.dir, 'team.key')]
    signer = await readSigner(key[1])
    await writeFile(path('policy'), cluster.policy)
    admin = ['--admin-key', join(cluster.dir, 'admin.key'), '--policy', path('policy'), '--yes']
  })
  after(() => cluster?.close())

  const open = (options = {}) =>
    connect({ rpc: cluster.url('alpha'), policy: cluster.policy, signer, ...options })
  const run = async (args: string[], events = []) => {
    const ended = await qat(args, { env: { QAT_RPC: cluster.url('alpha') }, stdin: JSON.stringify(events) })
    assert.equal(ended.code, 0, ended.stdout + ended.stderr)
    return ended
  }
  const log = async (events, ...args: string[]) =>
    (await run(['log', '--batch', '-', '--json', '--timeout', '60', ...args], events)).json()
  const payloadOf = ({ entry }) => JSON.parse(atob(entry.payload))
  const eventIdAt = async (id: string) => payloadOf(await cluster.call('alpha', 'entry.get', { id })).id
  /** For each entry about the subject: the size of its group, or how else it is signed. */
  const shapesOf = async (subject: string) => {
    const { entries } = await cluster.call('alpha', 'entry.query', { subject, order: 'asc', limit: 200 })
    return entries.map(
      (each) => each.entry.signatures[0].group?.size ?? (Array.isArray(payloadOf(each)) ? 'batch' : 'alone'),
    )
  }
  /** Leaves events in the spool of this name, signed while no node responds. */
  const keepOffline = async (name: string, types: string, hasGroups = false) => {
    await new Spool(path(name)).rememberLedger(DOWN, cluster.ledger, hasGroups)
    const offline = await open({ rpc: DOWN, spool: path(name) })
    await assert.rejects(
      offline.record(eventsOf(name, types), { timeoutMs: 100 }),
      ({ facts }) => facts.spool === path(name),
    )
  }
  const flush = async (name: string, options = {}) => {
    const { waiting, refused } = await (await open({ spool: path(name), ...options })).flush()
    assert.deepEqual([waiting, refused], [0, 0])
    return shapesOf(name)
  }
  const withoutKey = () => ({ signer: undefined, token: cluster.token })
  /** They stay open over the upgrade. */
  let connections: Awaited<ReturnType<typeof open>>[]

  describe('before version 3', () => {
    it('share batches of one type and one call', async () => {
      connections = [await open(), await open({ spool: path('lasting') })]
      for (const [i, ledger] of connections.entries()) {
        const [[a, b, c], [d]] = await Promise.all(
          ['aba', 'a'].map((types) => ledger.record(eventsOf(`old${i}`, types))),
        )
        assert.deepEqual([a.id, new Set([a.id, b.id, d.id]).size], [c.id, 3])
      }
      const lines = await log(eventsOf('old log', 'aba'), ...key)
      assert.deepEqual(
        lines.map(({ events }) => events.length),
        [2, 1],
      )
    })

    it('reach the ledger after an outage, with or without their key', async () => {
      await keepOffline('old-key', 'aab')
      assert.deepEqual(await flush('old-key'), ['batch', 'alone'])
      await keepOffline('old-keyless', 'aa')
      assert.deepEqual(await flush('old-keyless', withoutKey()), ['alone', 'alone'])
      await keepOffline('mistaken', 'aa', true)
      assert.deepEqual(await flush('mistaken'), ['alone', 'alone'])
    })
  })

  describe('under version 3', () => {
    before(async () => {
      while ((await cluster.call('alpha', 'access.get')).rules < 3)
        await run(['ledger', 'member', 'rules', ...admin])
      await cluster.settled()
    })

    it('share a group across types and concurrent calls, and each receipt proves its own event', async () => {
      for (const [i, ledger] of connections.entries()) {
        const calls = ['aba', 'c', 'a'].map((types) => ledger.record(eventsOf(`new${i}`, types)))
        const receipts = (await Promise.all(calls)).flat()
        assert.deepEqual(await shapesOf(`new${i}`), [5, 5, 5, 5, 5])
        for (const { id, event } of receipts) assert.equal(await eventIdAt(id), event.id)
        const proven = JSON.stringify(await ledger.verify(await ledger.prove(receipts[1].id)))
        assert.deepEqual(
          receipts.filter(({ event }) => proven.includes(`"${event.id}"`)),
          [receipts[1]],
        )
      }
    })

    it('share no group across calls that end at pending without a spool', async () => {
      const ledger = await open({ signer: cluster.submitter })
      const events = eventsOf('hasty', 'aaaaa')
      const calls = [events.slice(0, 2), events.slice(2)]
      await Promise.all(calls.map((each) => ledger.record(each, { wait: 'pending' })))
      await ledger.record(events)
      assert.deepEqual((await shapesOf('hasty')).sort(), [2, 2, 3, 3, 3])
    })

    it('are salted in a spool, so that the hash in the next event confirms no guess', async () => {
      const events = eventsOf('salted', 'aaa')
      for (const part of [events.slice(0, 2), events.slice(2)])
        await log(part, '--token', cluster.token, '--spool', path('salted'))
      const { entries } = await cluster.call('alpha', 'entry.query', { subject: 'salted', order: 'asc' })
      const recorded = entries.map(payloadOf)
      assert.equal(new Set(recorded.map(({ spoolsalt }) => /^[0-9a-f]{32}$/.exec(spoolsalt)[0])).size, 3)
      assert.equal(recorded[1].spoolprevious, chainHash(recorded[0]))
      assert.notEqual(recorded[1].spoolprevious, chainHash({ ...recorded[0], spoolsalt: '' }))
    })

    it('fill several groups in their order', async () => {
      const receipts = await connections[1].record(eventsOf('many', 'ab'.repeat(200)))
      assert.ok(receipts.every(({ index }, i) => i === 0 || index > receipts[i - 1].index))
      assert.ok((await shapesOf('many')).every((size) => size > 100))
    })

    it('fail only the concurrent call that is at fault, or aborted', async () => {
      const ledger = await open({ signer: cluster.submitter, spool: path('faults') })
      const [a, b, c, d, e] = eventsOf('faults', 'aaaaa')
      await ledger.record(a)
      const ending = new AbortController()
      const calls = [{ ...a, data: 1 }, b, { ...c, source: '//forbidden' }, d].map((each) =>
        ledger.record(each),
      )
      calls.push(ledger.record(e, { signal: ending.signal }))
      ending.abort({ code: 'enough' })
      const outcomes = (await Promise.allSettled(calls)).map(
        ({ value, reason }) => value?.status ?? reason.code,
      )
      assert.deepEqual(outcomes, ['event-conflict', 'final', 'not-permitted', 'final', 'enough'])
      assert.deepEqual(await shapesOf('faults'), ['alone', 2, 2])
      const { refused } = await summaryOf((await new Spool(path('faults')).queues())[0])
      assert.deepEqual(
        refused[0].events.map(({ id }) => id),
        [a.id, c.id],
      )
    })

    it('get a line each from qat log, which groups the rest of a partly repeated file', async () => {
      for (const [i, credential] of [key, ['--token', cluster.token]].entries()) {
        const events = eventsOf(`log${i}`, 'aabab')
        await log([events[1], events[3]], ...credential)
        const lines = await log(events, ...credential)
        assert.deepEqual(
          lines.map((line) => [line.events, line.duplicate === true]),
          events.map(({ source, id }, at) => [[{ source, id }], at % 2 === 1]),
        )
        for (const line of lines) assert.equal(await eventIdAt(line.id), line.events[0].id)
        assert.deepEqual(await shapesOf(`log${i}`), [2, 2, 3, 3, 3])
      }
    })

    it('share no entry after an outage, and keep the chain of their spool', async () => {
      await keepOffline('key', 'aab')
      await keepOffline('key', 'c')
      assert.deepEqual(await flush('key'), [4, 4, 4, 4])
      await cluster.settled()
      await run(['agent', 'spool', 'verify', '--spool', path('key'), '--policy', path('policy')])
      await keepOffline('keyless', 'aa')
      assert.deepEqual(await flush('keyless', withoutKey()), ['alone', 'alone'])
    })

    it('are exported as a group that needs no key, and are recorded once', async () => {
      await keepOffline('exported', 'ab', true)
      await run(['agent', 'spool', 'export', path('archive'), '--spool', path('exported')])
      await run(['agent', 'spool', 'import', path('archive'), '--spool', path('imported')])
      await flush('imported', withoutKey())
      assert.deepEqual(
        [await shapesOf('exported'), await flush('exported')],
        [
          [2, 2],
          [2, 2],
        ],
      )
    })

    it('leave a stored batch if the key is there, and cause a warning otherwise', async () => {
      const notices = []
      const onNotice = ({ code }) => notices.push(code)
      for (const name of ['stored', 'stored-keyless']) {
        await new Spool(path(name)).append(
          { rpc: DOWN, key: keyId(signer.publicKey) },
          async (before, id) => {
            const { events, last } = chainEvents(eventsOf(name, 'aa'), id, before, '')
            return {
              last,
              waiting: { signed: [submittable(await signEvents(events, cluster.ledger, signer))] },
            }
          },
        )
      }
      assert.deepEqual(
        [await flush('stored', { onNotice }), notices.includes('stored-batch')],
        [[2, 2], false],
      )
      assert.deepEqual(await flush('stored-keyless', { ...withoutKey(), onNotice }), ['batch'])
      assert.ok(notices.includes('stored-batch'))
    })

    it('are signed again if the address now has another ledger', async () => {
      await log(eventsOf('moved', 'ab'), ...key, '--ledger', 'test.example/former')
      assert.deepEqual(await shapesOf('moved'), [2, 2])
    })

    it('share a group although their fields are encrypted for different persons', async () => {
      await run(['vault', 'keygen', '--out', path('reader.key'), '--public', path('reader.jwk')])
      await run([
        'vault',
        'set',
        '--reader',
        `privacy=${path('reader.jwk')}`,
        '--holder',
        ...cluster.names,
        ...admin,
      ])
      await writeFile(
        path('rules'),
        JSON.stringify([{ source: '*', seal: ['data.email'], dataSubject: 'data.person' }]),
      )
      for (const [i, spool] of [undefined, path('sealed')].entries()) {
        const events = [...'aab'].map((person) =>
          event({ subject: `sealed${i}`, data: { person, email: `${person}@example.org` } }),
        )
        const receipts = await (await open({ spool, sealRules: path('rules') })).record(events)
        assert.deepEqual(await shapesOf(`sealed${i}`), [3, 3, 3])
        const opened = await run(['open', receipts[1].id, '--reader-key', path('reader.key'), '--json'])
        assert.ok(opened.json().some(({ value }) => value === 'a@example.org'))
      }
    })
  })
})
