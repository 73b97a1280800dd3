/** Webhooks of four real nodes: what GitHub sends comes out of the ledger with a proof, once, and without secrets. */
import assert from 'node:assert/strict'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type { EntryView } from '../../node/api/results.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { CONNECTORS } from '../../node/sources/webhooks/connectors/list.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import { type BundleTexts, bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { samplesOf, secretFor, send } from '../support/webhook-sender.ts'

const CANARY = 'canary-5ac1f0'

interface Answer {
  readonly events: readonly { readonly source: string; readonly id: string; readonly duplicate?: true }[]
}

/** Replaces the texts that people write, and e-mail addresses, by a secret. */
function withCanaries(value: Json): Json {
  if (Array.isArray(value)) return value.map(withCanaries)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [
      name,
      typeof member === 'string' && /message|title|body|description|email|token|secret/i.test(name)
        ? CANARY
        : withCanaries(member),
    ]),
  )
}

describe('webhooks of real nodes', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  const logged: string[] = []
  before(async () => {
    cluster = await startCluster({ start: false })
    const hooks = Object.entries(CONNECTORS).map(([name, { verify }]) => ({
      name,
      connector: name,
      secrets: verify.map(({ kind }) => ({
        file: `${kind === 'standard-webhooks' ? 'standard' : 'plain'}.secret`,
      })),
      source: '*',
    }))
    for (const name of cluster.names) {
      const folder = cluster.folder(name)
      await writeFile(join(folder, 'plain.secret'), secretFor({ kind: 'shared-secret', in: 'query' }))
      await writeFile(join(folder, 'standard.secret'), secretFor({ kind: 'standard-webhooks' }))
      await changeSettings(folder, { webhooks: { hooks } })
    }
    for (const each of await Promise.allSettled(cluster.names.map((name) => cluster.start(name))))
      if (each.status === 'rejected') throw each.reason
    await cluster.settled()
  })
  after(() => cluster?.close())

  const post = async (
    name: string,
    delivery: { readonly headers?: Record<string, string>; readonly body: unknown },
    node = 'alpha',
  ): Promise<Answer> => {
    const { headers, query, body } = send(CONNECTORS[name]!.verify[0]!, delivery, Date.now())
    const answer = await fetch(`${cluster.url(node)}/webhooks/${name}?${query}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: body as Uint8Array<ArrayBuffer>,
    })
    const text = await answer.text()
    logged.push(text)
    assert.equal(answer.status, 202, `${name}: ${text}`)
    return JSON.parse(text)
  }
  const nameOf = ({ source, id }: { readonly source?: unknown; readonly id?: unknown }) => `${source} ${id}`
  /** What nodes have signed for others, by source and id. */
  const recorded = async () => {
    const found = new Map<string, { readonly entry: string; readonly event: JsonObject }>()
    let cursor: string | undefined
    do {
      const page: { entries: readonly EntryView[]; next?: string } = await cluster.call(
        'charlie',
        'entry.query',
        { order: 'asc', limit: 100, ...(cursor && { cursor }) },
      )
      for (const { id, entry } of page.entries) {
        const events = [JSON.parse(Buffer.from(String(entry.payload), 'base64').toString())].flat()
        for (const event of events.filter(({ authid }) => authid !== undefined)) {
          assert.ok(!found.has(nameOf(event)), `${nameOf(event)} is recorded twice`)
          found.set(nameOf(event), { entry: id, event })
        }
      }
      cursor = page.next
    } while (cursor)
    return found
  }
  /** Waits until the ledger has all events of these answers. */
  const recordedAll = async (answers: readonly Answer[]) => {
    const names = answers.flatMap(({ events }) => events.map(nameOf))
    await until(async () => {
      const metrics = await (await fetch(`${cluster.url('alpha')}/metrics`)).text()
      if (!/^qat_webhook_waiting\{.*\} 0$/m.test(metrics)) return false
      const found = await recorded()
      return names.every((name) => found.has(name))
    })
    await cluster.settled()
    return recorded()
  }

  it('prove all examples of GitHub, and record none twice, also through another node', async () => {
    const kinds = createRequire(import.meta.url)('@octokit/webhooks-examples') as readonly {
      readonly name: string
      readonly examples: readonly JsonObject[]
    }[]
    const deliveries = kinds.flatMap(({ name, examples }) =>
      examples.map((body, i) => ({
        headers: { 'x-github-event': name, 'x-github-delivery': `${name}-${i}` },
        body: withCanaries(body),
      })),
    )
    assert.ok(deliveries.length > 300)
    const answers = await Promise.all(deliveries.map((delivery) => post('github', delivery)))
    assert.deepEqual(
      answers.flatMap(({ events }) => events.filter((event) => 'error' in event)),
      [],
    )
    const found = await recordedAll(answers)
    const again = await Promise.all(
      deliveries.slice(0, 50).map((delivery) => post('github', delivery, 'bravo')),
    )
    for (const { events } of again) assert.ok(events[0]!.duplicate)
    const policy = cluster.policy
    const entries = new Set([...found.values()].map(({ entry }) => entry))
    assert.equal(entries.size, found.size)
    let grouped = 0
    for (const id of entries) {
      const texts = await cluster.call<BundleTexts>('charlie', 'entry.prove', { id })
      assert.ok((await verifyBundle(opensslSuite, bundleFromTexts({ ...texts, policy }))).ok)
      if (JSON.parse(texts.entry).signatures[0].group) grouped++
    }
    assert.ok(grouped > 0, 'no events share a signature')
  })

  it('take the samples of every connector, and name the proof in the entry', async () => {
    const answers: [string, Answer][] = []
    for (const [name, { protocol }] of Object.entries(CONNECTORS)) {
      // Its responses name no events: see otlp.long.test.ts.
      if (protocol) continue
      for (const delivery of samplesOf(name).deliveries) {
        answers.push([name, await post(name, delivery)])
      }
    }
    const found = await recordedAll(answers.map(([, answer]) => answer))
    for (const [name, { events }] of answers) {
      for (const each of events) {
        const { authtype, authid, authclaims } = found.get(nameOf(each))!.event
        assert.deepEqual([authtype, authid], ['api_key', `webhook/${name}`])
        assert.match(String(authclaims), /"bodysha256":"[0-9a-f]{64}"/)
        assert.ok(!/signature|signed/.test(String(authclaims)))
      }
    }
    await cluster.settled()
  })

  it('leave no secret of a text in the ledger, on the disk or in the metrics', async () => {
    const metrics = await (await fetch(`${cluster.url('alpha')}/metrics`)).text()
    assert.match(metrics, /qat_webhook_deliveries_total\{hook="github",outcome="recorded"/)
    for (const text of [metrics, ...logged]) assert.ok(!text.includes(CANARY))
    // LevelDB removes files while it runs.
    await cluster.stop('alpha')
    const files = await readdir(cluster.folder('alpha'), { recursive: true, withFileTypes: true })
    const read = files.filter((file) => file.isFile())
    assert.ok(read.length > 10)
    const encoded = ['', ' ', '  '].map((pad) =>
      Buffer.from(pad + CANARY)
        .toString('base64')
        .slice(4, 16),
    )
    for (const file of read) {
      const bytes = await readFile(join(file.parentPath, file.name))
      for (const spelled of [CANARY, ...encoded]) assert.ok(!bytes.includes(spelled), file.name)
    }
  })
})
