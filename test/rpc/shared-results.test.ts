/** Pages share the results of equal calls, but only where each of them would have got the same. */
import assert from 'node:assert/strict'
import { Type } from 'typebox'
import { method } from '../../node/rpc/method.ts'
import { params } from '../../node/rpc/schemas.ts'
import { until } from '../support/cluster.ts'
import {
  call,
  fakeService,
  HASH,
  type Harness,
  READER_TOKEN,
  sha256Hex,
  startServer,
  TOKEN,
  VIEW,
} from './fake-service.ts'

describe('results that pages share', () => {
  let server: Harness
  let size: number
  let runs: number
  let arrived: number
  let readers: string[]
  /** Results are computed until this resolves, so that no test depends on how long they are kept. */
  let gate: PromiseWithResolvers<void>

  beforeEach(async () => {
    ;[size, runs, arrived, readers, gate] = [1, 0, 0, [], Promise.withResolvers()]
    const { status } = fakeService().view()
    const search = method({
      name: 'toy.search',
      summary: 'Searches.',
      params: params({ text: Type.String() }),
      result: Type.Number(),
      errors: [],
      needs: 'read',
      reads: true,
      isShared: true,
      async handle({ text }, { content }) {
        const run = ++runs
        await gate.promise
        if (text === 'entry') await content.entry({ index: 0 })
        return run
      },
    })
    const view = () => {
      arrived++
      return { status: { ...status, size } }
    }
    server = await startServer(
      { view },
      {
        openReads: false,
        methods: [search],
        onShow: [async ({ account }, ids) => void readers.push(`${account?.name} ${ids()}`)],
      },
    )
    const any = { sources: ['*'], types: ['*'] }
    server.tokens.replace([
      { name: 'ci', sha256: sha256Hex(TOKEN), role: 'submitter', ...any },
      { name: 'reader', sha256: sha256Hex(READER_TOKEN), role: 'reader', ...any },
      { name: 'limited', sha256: sha256Hex('limited'), role: 'reader', ...any, sources: ['//one'] },
    ])
  })
  afterEach(() => server.close())

  const ask = (token: string, text: string) =>
    call(server.url, 'toy.search', { text }, { authorization: `Bearer ${token}`, 'sec-fetch-site': 'none' })
  /** Returns once the node has looked for a shared result. */
  const begin = async (token: string, text = 'a') => {
    const before = arrived
    const answer = ask(token, text)
    await until(() => arrived > before && runs > 0)
    return { answer }
  }
  const end = (calls: readonly { answer: Promise<{ result?: number }> }[]) => {
    gate.resolve()
    return Promise.all(calls.map(async ({ answer }) => (await answer).result))
  }

  it('are computed once, and each page counts as a reader of their entries', async () => {
    assert.deepEqual(await end([await begin(TOKEN, 'entry'), await begin(READER_TOKEN, 'entry')]), [1, 1])
    assert.deepEqual(readers.sort(), [`ci ${VIEW.id}`, `reader ${VIEW.id}`])
  })

  it('are not shared across parameters, scopes or a write', async () => {
    const calls = [await begin(TOKEN), await begin(TOKEN, 'b'), await begin('limited')]
    size++
    calls.push(await begin(TOKEN))
    assert.equal(new Set(await end(calls)).size, 4)
  })

  it('go neither to strangers nor to programs', async () => {
    const first = await begin(TOKEN)
    assert.equal((await ask('unknown', 'a')).error.data.code, 'unauthorized')
    const answer = call(server.url, 'toy.search', { text: 'a' }, { authorization: `Bearer ${TOKEN}` })
    await until(() => runs === 2)
    assert.deepEqual(await end([first, { answer }]), [1, 2])
  })

  it('do not delay a proof, even if they take all turns of searches', async () => {
    const calls = []
    for (const text of 'abcde') calls.push(await begin(TOKEN, text))
    const proof = await call(server.url, 'entry.prove', { id: HASH }, { authorization: `Bearer ${TOKEN}` })
    assert.ok(proof.result)
    assert.equal(runs, 4)
    await end(calls)
  })
})
