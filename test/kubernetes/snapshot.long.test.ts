/**
 * The chart's job takes snapshots of a real API server that enforces RBAC. There is no kubelet, so the test writes the statuses of
 * pods, and runs the commands of the job's containers itself.
 */
import assert from 'node:assert/strict'
import { copyFile, mkdir, readFile, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { stringify } from 'yaml'
import { at, objectsAt } from '../../node/capture/members.ts'
import type { JsonObject } from '../../src/json.ts'
import { type Ended, QAT, qat, run, scratch } from '../cli/run-qat.ts'
import { type TestCluster, until } from '../support/cluster.ts'
import { findProgram } from '../support/find-program.ts'
import { type ApiServer, startApiServer } from '../support/kube-api-server.ts'
import { startSingleNode } from '../support/single-node.ts'

const CHART = fileURLToPath(new URL('../../docker/chart', import.meta.url))
const RULES = `
exceptions: { grantedBy: [security] }
workloads:
  - { name: image, subjects: ['*'], needs: [{ phase: test, evidence: successful test, reporters: [ci] }] }
`
const imageOf = (name: string) =>
  `registry.example/${name}@sha256:${Buffer.from(name).toString('hex').padEnd(64, '0')}`

interface Container {
  readonly command?: readonly string[]
  readonly args: readonly string[]
  readonly env: readonly { name: string; value?: string }[]
}

describe('snapshots of a Kubernetes cluster', function () {
  this.timeout(240_000)
  const { path } = scratch()
  const tokens: Record<string, string> = {}
  let cluster: TestCluster
  let api: ApiServer
  let job: { initContainers: [Container]; containers: [Container]; serviceAccountName: string }

  const call = async (method: string, place: string, sent?: object) => {
    const { status, body } = await api.call(method, place, sent)
    assert.ok(status < 300, JSON.stringify(body))
    return body as JsonObject
  }
  const as = (name: string, line: string, stdin: string | Uint8Array = '', env = {}) =>
    qat(line.split(' '), {
      stdin,
      cwd: path('gate'),
      env: { QAT_RPC: cluster.url('alpha'), QAT_TOKEN: tokens[name] ?? cluster.token, ...env },
    })
  const succeed = async (name: string, line: string) => {
    const { code, stdout, stderr } = await as(name, line)
    assert.equal(code, 0, stdout + stderr)
    return stdout.trim()
  }
  const log = (type: string, data: object) =>
    succeed('ci', `log --require --wait final --type ${type} --subject app@1 --data ${JSON.stringify(data)}`)
  const snapshot = (environment: string, input: string | Uint8Array, env = {}) =>
    as(
      'cluster',
      `gate snapshot --environment ${environment} --rules admission.yaml --ledger-policy ledger.policy --json -`,
      input,
      env,
    )
  const resultsOf = (ended: Ended) => {
    assert.equal(ended.stderr, '')
    return objectsAt(ended.json()[0], 'images').map(
      ({ name, verdict, change = 'same' }) => `${String(name).split('/')[1]} ${verdict} ${change}`,
    )
  }
  const isAllowed = async (verb: string, resource: string) => {
    const spec = {
      user: `system:serviceaccount:image-gate:${job.serviceAccountName}`,
      resourceAttributes: { verb, resource },
    }
    return (
      at(
        await call('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', { spec }),
        'status.allowed',
      ) === true
    )
  }

  async function start(namespace: string, name: string, phase = 'Running', state: object = { running: {} }) {
    const pods = `/api/v1/namespaces/${namespace}/pods`
    const container = { name, image: `registry.example/${name}:1` }
    const spec = { containers: [{ ...container, env: [{ name: 'PASSWORD', value: 'not-for-the-ledger' }] }] }
    const pod = await call('POST', pods, { metadata: { name }, spec })
    const status = {
      ...(pod.status as JsonObject),
      phase,
      containerStatuses: [{ ...container, imageID: imageOf(name), state }],
    }
    await call('PUT', `${pods}/${name}/status`, { ...pod, status })
  }

  function runContainer({ command, args, env }: Container, ...more: string[]): Promise<Ended> {
    const local = (text: string) =>
      text.replace(/(?:\/run|\/etc)?\/(cluster|gate|tmp)\//, (_, name) => `${path(name)}/`)
    const { hostname, port } = new URL(api.url)
    const variables = Object.fromEntries(
      env.map(({ name, value }) => [name, value ? local(value) : tokens.cluster!]),
    )
    return run([...(command?.slice(1) ?? [QAT]), ...args.map(local), ...more], {
      env: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port, ...variables },
    })
  }

  async function runJob(...more: string[]): Promise<Ended> {
    const listed = await runContainer(job.initContainers[0])
    assert.equal(listed.code, 0, listed.stderr)
    return runContainer(job.containers[0], ...more)
  }

  before(async function () {
    const helm = await findProgram('helm')
    const options = { 'disable-admission-plugins': 'ServiceAccount', 'authorization-mode': 'RBAC' }
    const started = helm && (await startApiServer(path, options))
    if (!helm || !started) return this.skip()
    api = started
    cluster = await startSingleNode(async () => {}, false)
    for (const name of ['cluster', 'gate', 'tmp']) await mkdir(path(name))
    for (const [name, role] of Object.entries({ ci: 'submitter', security: 'submitter', cluster: 'gate' }))
      tokens[name] = await succeed('admin', `auth token add ${name} --role ${role}`)
    await writeFile(path('gate', 'admission.yaml'), RULES)
    await writeFile(path('gate', 'ledger.policy'), cluster.policy)
    await copyFile(path('certificates', 'apiserver.crt'), path('cluster', 'ca.crt'))
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' }
    await call('POST', '/api/v1/namespaces', { metadata: { name: 'image-gate', labels } })
    const values = {
      environment: 'production',
      source: 'https://k8s.example',
      rpc: cluster.url('alpha'),
      ignore: ['kube-system/*'],
      env: { TZ: 'UTC' },
    }
    await writeFile(path('values.yaml'), stringify({ snapshot: values }))
    const { code, output } = await helm.run([
      ...['install', 'live', CHART, '--namespace', 'image-gate', '--values', path('values.yaml')],
      ...['--kubeconfig', api.kubeconfig],
    ])
    assert.equal(code, 0, output)
    assert.doesNotMatch(output, /warning|unknown field/i)
    const cron = await call('GET', '/apis/batch/v1/namespaces/image-gate/cronjobs/live-snapshot')
    job = at(cron, 'spec.jobTemplate.spec.template.spec') as unknown as typeof job
    const issued = await call(
      'POST',
      `/api/v1/namespaces/image-gate/serviceaccounts/${job.serviceAccountName}/token`,
      {},
    )
    await writeFile(path('cluster', 'token'), String(at(issued, 'status.token')))
    await until(() => isAllowed('list', 'pods'))
  })
  after(async () => {
    await api?.close()
    await cluster?.close()
  })

  it('has a restricted pod that may only list pods', async () => {
    await call('POST', '/api/v1/namespaces/image-gate/pods?dryRun=All', {
      metadata: { name: 'job' },
      spec: job,
    })
    for (const verb of ['get', 'watch', 'create', 'delete'])
      assert.equal(await isAllowed(verb, 'pods'), false)
    assert.equal(await isAllowed('list', 'secrets'), false)
  })

  it("names what was deployed behind the ledger's back, also on a later page of the list", async () => {
    const pending = { metadata: { generateName: 'a-' }, spec: { containers: [{ name: 'a', image: 'a:1' }] } }
    for (let i = 0; i < 250; i++) await call('POST', '/api/v1/namespaces/default/pods', pending)
    for (const name of ['web', 'tested']) await log('test.passed', { artifact: imageOf(name) })
    for (const name of ['web', 'hotfix']) await log('deployment.succeeded', { artifact: imageOf(name) })
    for (const name of ['web', 'tested', 'hotfix']) await start('default', name)
    await start('kube-system', 'dns')
    await start('default', 'old', 'Succeeded', { terminated: { startedAt: '2020-01-01T00:00:00Z' } })
    const { code, stdout, stderr } = await runJob()
    assert.equal(code, 1, stderr)
    assert.match(stdout, /^production: 4 images \(1 ignored\)/)
    assert.match(stdout, /hotfix@sha256:\w{64}\s+No successful test is recorded\.\s+Found in default\/hotfix/)
    assert.match(stdout, /started +unrecorded +registry\.example\/tested/)
    assert.match(stdout, /2 images run without a pass\. The snapshot is entry \d+\./)
    assert.doesNotMatch(await readFile(path('tmp', 'pods.json'), 'utf8'), /not-for-the-ledger/)
  })

  it('records what has stopped, and follows an exception until it is withdrawn', async () => {
    await call('DELETE', '/api/v1/namespaces/default/pods/tested')
    const about = 'log --require --wait final --subject registry.example/hotfix@* --type'
    await succeed(
      'security',
      `${about} exception.granted --data {"evidence":"successful\\u0020test","reason":"Outage","seconds":3600}`,
    )
    const excepted = await runJob('--json')
    assert.deepEqual(resultsOf(excepted), [
      'dns ignored same',
      'hotfix excepted changed',
      'web passed same',
      'tested unrecorded stopped',
    ])
    assert.equal(excepted.code, 0)
    await succeed('security', `${about} exception.withdrawn --data {}`)
    // It has started before the previous snapshot was recorded, but is missing from that list.
    const startedAt = new Date(Date.now() - 60_000).toISOString()
    await start('default', 'brief', 'Succeeded', { terminated: { startedAt } })
    assert.deepEqual(resultsOf(await runJob('--json')), [
      'brief refused started',
      'dns ignored same',
      'hotfix refused changed',
      'web passed same',
    ])
  })

  it('reads the whole list of pods as PowerShell saves it, and rejects a truncated one', async () => {
    const text = JSON.stringify(await call('GET', '/api/v1/pods'), null, 4).replaceAll('\n', '\r\n')
    const saved = await snapshot('other', Buffer.from(`\ufeff${text}`, 'utf16le'))
    assert.deepEqual(resultsOf(saved), [
      'dns refused started',
      'hotfix refused started',
      'web passed started',
    ])
    assert.equal((await snapshot('other', text.slice(0, -9))).errorCode(), 'file')
  })

  it('does not count the evidence of the pipeline that takes it', async () => {
    const commit = 'c'.repeat(40)
    await log('test.passed', { commit })
    const env = {
      GITHUB_ACTIONS: 'true',
      GITHUB_SERVER_URL: 'https://git.example',
      GITHUB_REPOSITORY: 'acme/app',
      GITHUB_SHA: commit,
    }
    assert.deepEqual(resultsOf(await snapshot('third', imageOf('app'), env)), ['app refused started'])
  })

  it('records a large cluster in several entries, and reads them again', async () => {
    const list = Array.from({ length: 2_000 }, (_, i) => imageOf(`app-${i}`)).join('\n')
    assert.ok(((await snapshot('large', list)).json()[0]!.entries as number[]).length > 1)
    const stopped = await snapshot('large', 'none')
    assert.equal(resultsOf(stopped).filter((each) => each.endsWith('stopped')).length, 2_000)
    assert.equal(stopped.code, 0)
  })
})
