/**
 * The Helm chart: a real API server takes its objects, and the commands of its pods run here with the files, modes and
 * user that Kubernetes would give them. There is no kubelet, so no container runs.
 */
import assert from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import { parse, parseAllDocuments, stringify } from 'yaml'
import { VERSION } from '../../node/platform/version.ts'
import type { JsonObject } from '../../src/json.ts'
import { QAT, qat, scratch } from '../cli/run-qat.ts'
import { until } from '../support/cluster.ts'
import { findProgram, type Program } from '../support/find-program.ts'
import { freePorts } from '../support/free-ports.ts'
import { type ApiServer, startApiServer } from '../support/kube-api-server.ts'
import { mountSecret } from '../support/mounted-secret.ts'

const CHART = fileURLToPath(new URL('../../docker/chart', import.meta.url))
/** Of the image. */
const USER = 1000

interface Container {
  readonly env?: readonly object[]
  readonly name: string
  readonly args: readonly string[]
  readonly securityContext: JsonObject
}

interface PodSpec {
  readonly initContainers?: readonly Container[]
  readonly containers: readonly Container[]
  readonly serviceAccountName?: string
}

type Objects = readonly {
  readonly kind: string
  readonly spec: PodSpec & { template?: { spec: PodSpec } }
}[]

describe('the Helm chart', function () {
  this.timeout(240_000)
  const { path } = scratch()
  let helm: Program
  /** Of a release with a node, and of one with observers. */
  let values: string[]
  let readers: string[]
  let objects: Objects

  before(async function () {
    const found = await findProgram('helm')
    if (!found) return this.skip()
    helm = found
    const node = ['--node', 'team-a/alpha=ledger-alpha.audit.svc']
    const made = await qat([
      'init',
      '--dir',
      path('ledger'),
      '--ledger',
      'a.example/b',
      ...node,
      '--token',
      'ops',
      '--json',
    ])
    assert.equal(made.code, 0, made.stderr)
    const config = `nodes.alpha.config=${path('ledger', 'alpha', 'qat.yaml')}`
    const set = [
      'nodes.alpha.secrets={alpha}',
      'nodes.alpha.newUntil=2100-01-01T00:00:00Z',
      'peerService.type=LoadBalancer',
    ]
    values = ['--set-file', config, '--set', set.join(',')]
    const observers = {
      replicas: 2,
      follow: ['http://ledger-alpha.audit.svc:8480'],
      genesisId: made.json()[0]!.genesis,
      secrets: ['readers'],
      env: { QAT_LOG_LEVEL: 'warn' },
    }
    await writeFile(path('readers.yaml'), stringify({ observers }))
    readers = ['--values', path('readers.yaml')]
    objects = await render('ledger', values)
  })

  const render = async (release: string, given: readonly string[]): Promise<Objects> => {
    const { code, output } = await helm.run(['template', release, CHART, '--namespace', 'audit', ...given])
    assert.equal(code, 0, output)
    return parseAllDocuments(output).map((document) => document.toJS())
  }
  const specOf = (wanted: string, among = objects): PodSpec => {
    const { spec } = among.find(({ kind }) => kind === wanted)!
    return spec.template?.spec ?? spec
  }

  it('has the version of the package, and passes its linter', async () => {
    const { version, appVersion } = parse(readFileSync(join(CHART, 'Chart.yaml'), 'utf8'))
    assert.deepEqual([version, appVersion], [VERSION, VERSION])
    const job = ['--set', 'snapshot.environment=live,snapshot.source=/k8s,snapshot.rpc=http://ledger:8480']
    for (const given of [values, readers, job, [...values, ...job]]) {
      const { code, output } = await helm.run(['lint', '--strict', CHART, ...given])
      assert.equal(code, 0, output)
    }
  })

  it('gives a node the variables that its values name', async () => {
    const given = [...values, '--set', 'nodes.alpha.env.QAT_VERIFIER=openssl']
    const [node] = specOf('StatefulSet', await render('ledger', given)).containers
    assert.deepEqual(node!.env!.at(-1), { name: 'QAT_VERIFIER', value: 'openssl' })
  })

  it('gives nodes and observers a service account, and secrets by reference', async () => {
    const valueFrom = { secretKeyRef: { name: 'mirror', key: 'password' } }
    const env = { PGPASSWORD: { valueFrom } }
    const serviceAccount = {
      create: true,
      annotations: { 'eks.amazonaws.com/role-arn': 'arn:aws:iam::1:role/a' },
    }
    const podLabels = { 'azure.workload.identity/use': 'true' }
    for (const [given, own] of [
      [values, { nodes: { alpha: { env } } }],
      [readers, { observers: { env } }],
    ] as const) {
      await writeFile(path('cloud.yaml'), stringify({ ...own, serviceAccount, podLabels }))
      const rendered = await render('ledger', [...given, '--values', path('cloud.yaml')])
      const { serviceAccountName, containers } = specOf('StatefulSet', rendered)
      assert.equal(serviceAccountName, 'ledger')
      assert.ok(
        containers[0]!.env!.some((each) => isDeepStrictEqual(each, { name: 'PGPASSWORD', valueFrom })),
      )
      const textOf = (wanted: string) => JSON.stringify(rendered.find(({ kind }) => kind === wanted))
      assert.match(textOf('ServiceAccount'), /role-arn/)
      assert.match(textOf('StatefulSet'), /workload\.identity\/use":"true"/)
    }
    const existing = await render('ledger', [...values, '--set', 'serviceAccount.name=audit'])
    assert.equal(specOf('StatefulSet', existing).serviceAccountName, 'audit')
    assert.ok(!existing.some(({ kind }) => kind === 'ServiceAccount'))
  })

  it('refuses values that would not work', async () => {
    for (const [wrong, message] of [
      [['--set-file', `nodes.alpha.config=${join(CHART, 'Chart.yaml')}`], /must be the qat.yaml of alpha/],
      [['--set', 'nodes.alpha.newUntil=tomorrow'], /newUntil/],
      [['--set', 'replicas=3'], /replicas/],
      [['--set', 'observers.replicas=3'], /genesisId/],
      [['--set', 'snapshot.environment=production'], /snapshot\.source/],
      [['--set', 'snapshot.rpc=https://audit.example'], /snapshot\.environment/],
      [readers, /either nodes or observers/],
    ] as const) {
      const { code, output } = await helm.run(['template', 'ledger', CHART, ...values, ...wrong])
      assert.equal(code, 1)
      assert.match(output, message)
    }
  })

  describe('on a real API server', () => {
    let server: ApiServer | undefined
    let controller: ChildProcess | undefined
    before(async function () {
      const manager = await findProgram('kube-controller-manager')
      server = manager && (await startApiServer(path, { 'disable-admission-plugins': 'ServiceAccount' }))
      if (!manager || !server) return this.skip()
      const options = ['--controllers=statefulset-controller', '--leader-elect=false', '--secure-port=0']
      controller = spawn(manager.path, [`--kubeconfig=${server.kubeconfig}`, ...options], {
        stdio: 'ignore',
      })
    })
    after(async () => {
      if (controller && controller.exitCode === null) {
        controller.kill('SIGKILL')
        await once(controller, 'exit')
      }
      await server?.close()
    })

    it('is installed and upgraded, and its pods fit the strictest security standard', async () => {
      const { call } = server!
      const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
      const namespace = { metadata: { name: 'audit', labels } }
      assert.equal((await call('POST', '/api/v1/namespaces', namespace)).status, 201)
      const run = async (...args: string[]) => {
        const options = ['--namespace', 'audit', '--kubeconfig', server!.kubeconfig]
        const { code, output } = await helm.run([...args, ...options])
        assert.equal(code, 0, output)
        assert.doesNotMatch(output, /warning|unknown field/i)
      }
      await run('install', 'ledger', CHART, ...values)
      await run('install', 'readers', CHART, ...readers)
      const made = [
        ...['pods/ledger-alpha-0', 'persistentvolumeclaims/data-ledger-alpha-0'],
        ...['pods/readers-0', 'pods/readers-1', 'persistentvolumeclaims/data-readers-1'],
      ]
      for (const place of made)
        await until(async () => (await call('GET', `/api/v1/namespaces/audit/${place}`)).status === 200)
      await run('upgrade', 'ledger', CHART, ...values, '--set', 'hosts={audit.example}')
      const test = { metadata: { name: 'test' }, spec: specOf('Pod') }
      const { status, body } = await call('POST', '/api/v1/namespaces/audit/pods', test)
      assert.equal(status, 201, JSON.stringify(body))
    })
  })

  describe('in a rehearsal of its pods', () => {
    const running: ChildProcess[] = []
    let root: string
    let url: string
    let places: [RegExp, string][]
    /** Of the image, as far as this user may change to it, and may then read the code. */
    const user = { uid: USER, gid: USER }
    const asUser =
      process.getuid?.() === 0 && spawnSync(process.execPath, [QAT, '--version'], user).status === 0
    const options = () => ({
      ...(asUser && user),
      cwd: '/',
      env: { PATH: process.env.PATH, HOME: '/nonexistent', TMPDIR: join(root, 'tmp') },
    })
    const argsOf = ({ args }: Container) =>
      [QAT, ...args].map((arg) => places.reduce((text, [from, to]) => text.replace(from, to), arg))
    /** As Kubernetes does for files of a Secret, and for volumes, with `fsGroup`. */
    const giveToGroup = (place: string, mode: string) => {
      if (asUser) execFileSync('chown', ['-R', `0:${USER}`, place])
      execFileSync('chmod', ['-R', mode, place])
    }

    before(async () => {
      root = await mkdtemp(join(tmpdir(), 'qat-pod-'))
      chmodSync(root, 0o755)
      const [rpc, peer] = await freePorts(2)
      url = `http://127.0.0.1:${rpc}`
      places = [
        [/\/data/, join(root, 'data')],
        [/\/run\/ledger/, root],
        [/http:\/\/ledger(-alpha\.audit\.svc)?:8480/, url],
      ]
      for (const name of ['data', 'tmp', 'settings', 'source', 'test']) await mkdir(join(root, name))
      const settings = objects.find((found) => 'stringData' in found) as unknown as {
        stringData: { 'qat.yaml': string }
      }
      const text = settings.stringData['qat.yaml'].replace('8480', String(rpc)).replace('9480', String(peer))
      await writeFile(join(root, 'settings', 'qat.yaml'), text)
      await mountSecret(join(root, 'files'), path('ledger', 'alpha'))
      if (asUser) giveToGroup(join(root, 'files'), 'u=rX,g=rX,o=')
      await writeFile(join(root, 'test', 'policy'), readFileSync(path('ledger', 'policy')))
      if (asUser) for (const name of ['data', 'tmp']) chownSync(join(root, name), 0, USER)
      for (const name of ['data', 'tmp']) chmodSync(join(root, name), 0o2775)
    })
    after(async () => {
      for (const child of running.reverse()) {
        if (child.exitCode !== null) continue
        child.kill('SIGTERM')
        await once(child, 'exit')
      }
      await rm(root, { recursive: true, force: true })
    })

    const isReady = async (node: string) => {
      for (const probe of ['/healthz', '/readyz/reads'])
        await until(async () => (await fetch(node + probe).catch(() => undefined))?.status === 200, 60_000)
    }
    const token = () => readFileSync(path('ledger', 'token'), 'utf8')
    const passes = (test: Container) => {
      const { env, ...others } = options()
      const tested = spawnSync(process.execPath, argsOf(test), {
        ...others,
        env: { ...env, QAT_TOKEN: token() },
        encoding: 'utf8',
      })
      assert.equal(tested.status, 0, tested.stdout + tested.stderr)
    }

    it('fills the volume, starts, answers the probes, and passes "helm test"', async () => {
      const { initContainers, containers } = specOf('StatefulSet')
      const filled = spawnSync(process.execPath, argsOf(initContainers![0]!), {
        ...options(),
        encoding: 'utf8',
      })
      assert.equal(filled.status, 0, filled.stderr)
      assert.match(filled.stdout, /empty store of a new node/)
      running.push(spawn(process.execPath, argsOf(containers[0]!), { ...options(), stdio: 'ignore' }))
      await isReady(url)
      passes(specOf('Pod').containers[0]!)
    })

    it('runs an observer, which takes its tokens from the Secret, and passes "helm test"', async () => {
      const release = await render('readers', readers)
      const [port] = await freePorts(1)
      const { env, ...others } = options()
      const start = () => {
        const child = spawn(process.execPath, argsOf(specOf('StatefulSet', release).containers[0]!), {
          ...others,
          env: { ...env, QAT_TOKEN: token(), QAT_RPC_PORT: String(port) },
          stdio: 'ignore',
        })
        running.push(child)
        return child
      }
      const child = start()
      const own = `http://127.0.0.1:${port}`
      await isReady(own)
      places.unshift([/http:\/\/readers:8480/, own])
      passes(specOf('Pod', release).containers[0]!)
      child.kill('SIGTERM')
      await once(child, 'exit')
      start()
      await isReady(own)
    })
  })
})
