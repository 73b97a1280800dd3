/** What a node loads and keeps: its memory and the time of its startup depend on both. */
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '../../node/client/transport.ts'
import { NodeProcess } from '../../node/devnet/child.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { startCluster, type TestCluster, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'

/** Prints the address of every module that the process loads, and the size of V8's young generation at SIGUSR2. */
const PROBE = `
  import { writeSync } from 'node:fs'
  import { registerHooks } from 'node:module'
  import { getHeapSpaceStatistics } from 'node:v8'
  registerHooks({ load: (url, context, next) => (writeSync(1, 'loaded ' + url + '\\n'), next(url, context)) })
  process.on('SIGUSR2', () => {
    const { space_size } = getHeapSpaceStatistics().find((each) => each.space_name === 'new_space')
    writeSync(1, 'young ' + space_size + '\\n')
  })`

/** Parts of paths. A node without settings for features has no use for them. */
const UNUSED = [
  'sources/webhooks/config.ts',
  'sources/webhooks/open.ts',
  'sources/collector/config.ts',
  'sources/postgres/config.ts',
  'sources/cloudtrail/files/',
  'sinks/mirrors/mirrors.ts',
  'features/qkd/kme/kme.ts',
  'features/witness/client.ts',
  'features/timestamps/stamping.ts',
  'features/tracing/tracer.ts',
  'features/login/provider.ts',
  'features/jobs/issuer.ts',
  'features/gate/',
  'features/reports/',
  ...[
    '@aws-sdk',
    '@azure',
    '@bufbuild',
    '@nats-io',
    '@peculiar',
    '@platformatic',
    '@sigstore',
    'fflate',
    'hyparquet',
  ]
    .concat('jose', 'mongodb', 'openid-client', 'pg', 'sax', '@fastify/ajv-compiler')
    .map((name) => `node_modules/${name}/`),
]

describe('a node without settings for features', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let node: NodeProcess
  let call: ReturnType<typeof createClient>['call']

  const printed = async (word: string) => {
    const log = await readFile(join(node.dir, 'log'), 'utf8')
    return [...log.matchAll(new RegExp(`^${word} (.*)\n`, 'gm'))].map(([, rest]) => rest!)
  }

  before(async () => {
    const [peerPort, rpcPort] = (await freePorts(2)) as [number, number]
    const host = '127.0.0.1'
    cluster = await startCluster({
      nodes: [{ name: 'alpha', team: 'team-alpha', host, peerPort, rpcHost: host, rpcPort }],
      token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
      start: false,
    })
    const probe = `NODE_OPTIONS=--import=data:text/javascript,${encodeURIComponent(PROBE)}`
    node = new NodeProcess(cluster.folder('alpha'), [], ['env', probe])
    await until(() => node.answers, 90_000)
    const client = createClient(`http://${host}:${rpcPort}`, { token: cluster.token })
    call = client.call.bind(client)
  })
  after(async () => {
    await node.stop()
    await cluster.close()
  })

  it('loads neither their code nor their libraries', async () => {
    const loaded = await printed('loaded')
    assert.ok(loaded.some((url) => url.endsWith('features/list.ts')))
    assert.deepEqual(
      loaded.filter((url) => UNUSED.some((part) => url.includes(part))),
      [],
    )
  })

  it('shrinks the young generation, which has grown during its startup', async () => {
    await until(async () => {
      node.signal('SIGUSR2')
      return (await printed('young')).some((bytes) => Number(bytes) <= 4 * 2 ** 20)
    })
  })

  it('checks a section that a reload adds', async () => {
    await changeSettings(node.dir, { webhooks: { hooks: [{ name: 'x', connector: 'githab', source: 'x' }] } })
    await assert.rejects(call('node.reload'), /Line \d+: .*connector.* Did you mean "github"\?/)
    await changeSettings(node.dir, { webhooks: {} })
    assert.deepEqual(await call('node.reload'), { changed: [], needRestart: ['webhooks'] })
  })

  it('can compile the schema of every method, which it does at the first call', async () => {
    const { methods } = await call<{ methods: { name: string }[] }>('rpc.discover')
    assert.ok(methods.length > 40)
    // Subscriptions need a WebSocket, and have their own tests.
    for (const { name } of methods.filter(({ name }) => !name.endsWith('subscribe')))
      await assert.rejects(call(name, { noSuchParameter: 1 }), { code: 'invalid-params' }, name)
  })
})
