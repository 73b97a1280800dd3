/** A real API server of Kubernetes asks a gate, by the files of integrations/kubernetes. */
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { parseAllDocuments } from 'yaml'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import type { JsonObject } from '../../src/json.ts'
import { qat, scratch, untilPrinted } from '../cli/run-qat.ts'
import { type TestCluster, until } from '../support/cluster.ts'
import { findProgram } from '../support/find-program.ts'
import { freePorts } from '../support/free-ports.ts'
import { type ApiServer, type Reply, startApiServer } from '../support/kube-api-server.ts'
import { startSingleNode } from '../support/single-node.ts'

const FILE = new URL('../../integrations/kubernetes/image-gate.yaml', import.meta.url)
const CI_RULES = `
exceptions: { grantedBy: [security] }
emergencies: { releasedBy: [ci], approvedBy: [security], withinHours: 0.002 }
workloads: [{ name: app, subjects: ['*'], needs: [{ phase: test, evidence: successful test }] }]
`
const RULES = `
exceptions: { grantedBy: [security] }
workloads:
  - { name: new, subjects: [registry.example/new], mode: warn, needs: [{ phase: deploy, evidence: passed gate }] }
  - { name: image, subjects: ['*'], needs: [{ phase: deploy, evidence: passed gate, reporters: [ci] }] }
`
const [GOOD, UNKNOWN] = ['a', 'b'].map((digit) => `registry.example/app@sha256:${digit.repeat(64)}`)
const PODS = '/api/v1/namespaces/default/pods'

describe('the admission of images to Kubernetes', function () {
  this.timeout(300_000)
  const { path } = scratch()
  let cluster: TestCluster | undefined
  let api: ApiServer | undefined
  let gate: ChildProcess | undefined
  const tokens: Record<string, string> = {}
  let ended: Promise<unknown> | undefined

  before(async function () {
    if (!(await findProgram('kube-apiserver'))) return this.skip()
    cluster = await startSingleNode(async () => {}, false)
    for (const [name, role] of Object.entries({ ci: 'gate', cluster: 'gate', security: 'submitter' }))
      tokens[name] = await succeed('admin', `auth token add ${name} --role ${role}`)
    const authority = await createAuthority('Test', Date.now())
    const leaf = { commonName: 'gate', uri: 'urn:gate', hosts: ['127.0.0.1'] }
    const { cert, key } = await issueCertificate(authority, leaf, Date.now())
    const [port] = await freePorts(1)
    await Promise.all([
      writeFile(path('tls.crt'), cert),
      writeFile(path('tls.key'), key),
      writeFile(path('ledger.policy'), cluster.policy),
      writeFile(path('admission.yaml'), RULES),
      writeFile(path('gate.yaml'), CI_RULES),
    ])
    const args = ['--policy', path('admission.yaml'), '--ledger-policy', path('ledger.policy')]
    const tls = ['--tls-cert', path('tls.crt'), '--tls-key', path('tls.key'), '--port', String(port)]
    const node = ['--rpc', cluster.url('alpha'), '--source', 'https://k8s.example']
    let ready: Promise<string> | undefined
    ended = qat(['gate', 'serve', ...args, ...tls, ...node], {
      env: { QAT_TOKEN: tokens.cluster! },
      during(child) {
        gate = child
        ready = untilPrinted(child, /answers the API server/)
      },
    })
    await ready
    // There is no controller that would make the accounts of pods.
    api = await startApiServer(path, { 'disable-admission-plugins': 'ServiceAccount' })
    if (!api) return this.skip()

    await api.call('POST', '/api/v1/namespaces', { metadata: { name: 'image-gate' } })
    const url = `https://127.0.0.1:${port}/admission`
    for (const document of parseAllDocuments(await readFile(FILE, 'utf8'))) {
      const object = document.toJS() as JsonObject & { webhooks?: JsonObject[] }
      // No network leads from this API server to services.
      for (const webhook of object.webhooks ?? [])
        webhook.clientConfig = { url, caBundle: Buffer.from(authority.cert).toString('base64') }
      const { status, body } = await api.call(
        'POST',
        `${PLACES[String(object.kind)]}?fieldValidation=Strict`,
        object,
      )
      assert.equal(status, 201, JSON.stringify(body))
    }
    // The API server takes a moment to load the webhook.
    await until(async () => (await probe('registry.example/app:1')) === 403)
  })
  after(async () => {
    gate?.kill('SIGTERM')
    await ended
    await api?.close()
    await cluster?.close()
  })

  const run = (name: string, image: string, query = '') =>
    api!.call('POST', PODS + query, { metadata: { name }, spec: { containers: [{ name, image }] } })
  const probe = async (image: string) => (await run('probe', image, '?dryRun=All')).status
  const succeed = async (name: string, line: string, ...more: string[]) => {
    const env = { QAT_RPC: cluster!.url('alpha'), QAT_TOKEN: tokens[name] ?? cluster!.token }
    const { code, stdout, stderr } = await qat([...line.split(' '), ...more], { env, cwd: path() })
    assert.equal(code, 0, stdout + stderr)
    return stdout.trim()
  }
  const log = (name: string, type: string, subject: string, data: object = {}) =>
    succeed(
      name,
      `log --require --wait final --type ${type} --subject ${subject} --data`,
      JSON.stringify(data),
    )
  const say = (type: string, image: string) =>
    log('ci', type, 'app@1', { artifact: image, policy: { name: 'gate.yaml' } })
  const release = (subject: string, image: string, ...more: string[]) =>
    succeed(
      'ci',
      `gate --ledger-policy ledger.policy --subject ${subject} --artifact ${image.split('@')[1]}`,
      ...more,
    )
  const imageOf = (digit: string) => `registry.example/app@sha256:${digit.repeat(64)}`
  let pods = 0
  const expect = async (image: string, status: number, said: RegExp) => {
    const reply = await run(`pod-${++pods}`, image)
    assert.equal(reply.status, status, JSON.stringify(reply.body))
    assert.match(reply.warning ?? messageOf(reply), said)
  }
  const messageOf = ({ body }: Reply) => String((body as JsonObject).message)

  it('lets an image run that a gate has let pass, until the gate refuses it', async () => {
    await say('gate.passed', GOOD!)
    const passed = await run('passed', GOOD!)
    assert.equal(passed.status, 201, JSON.stringify(passed.body))
    await say('gate.refused', GOOD!)
    await until(async () => (await probe(GOOD!)) === 403)
    const refused = await run('refused', GOOD!)
    assert.equal(refused.status, 403, JSON.stringify(refused.body))
    assert.match(messageOf(refused), /ended with "refused"\. The decision is entry \d+\./)
    // What runs already can still be changed.
    const label = { metadata: { name: 'passed', labels: { a: 'b' } }, spec: {} }
    const { status, body } = await api!.call('GET', `${PODS}/passed`)
    assert.equal(status, 200)
    const pod = body as { metadata: JsonObject }
    const changed = { ...pod, metadata: { ...pod.metadata, labels: label.metadata.labels } }
    const updated = await api!.call('PUT', `${PODS}/passed`, changed)
    assert.equal(updated.status, 200, JSON.stringify(updated.body))
  })

  it('refuses an unknown image, also in a deployment, and one without a digest', async () => {
    const unknown = await run('unknown', UNKNOWN!)
    assert.equal(unknown.status, 403, JSON.stringify(unknown.body))
    assert.match(messageOf(unknown), /may not run: No passed gate is recorded\. The decision is entry \d+\./)
    const labels = { app: 'web' }
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: UNKNOWN }] } }
    const deployment = { metadata: { name: 'web' }, spec: { selector: { matchLabels: labels }, template } }
    const deployed = await api!.call('POST', '/apis/apps/v1/namespaces/default/deployments', deployment)
    assert.equal(deployed.status, 403, JSON.stringify(deployed.body))
    assert.match(messageOf(await run('tag', 'registry.example/app:1')), /has no digest/)
  })

  it('admits an image by an exception in CI, and none after its withdrawal', async () => {
    await succeed(
      'security',
      'gate exception grant --subject app@2 --reason Outage --for 1d --evidence',
      'successful test',
    )
    await release('app@2', imageOf('2'))
    await expect(imageOf('2'), 201, /relies on the exception in entry \d+ for successful test, by security/)
    await succeed('security', 'gate exception withdraw --subject app@2 --reason Over')
    await expect(imageOf('2'), 403, /was withdrawn by security/)
  })

  it('ends an exception and an unapproved emergency release on an idle ledger', async () => {
    const [excepted, urgent] = [imageOf('3'), imageOf('4')]
    await expect(excepted, 403, /No passed gate/)
    await release('app@4', urgent, '--emergency', 'Outage')
    await expect(urgent, 201, /relies on the emergency release/)
    await log('security', 'exception.granted', excepted, {
      evidence: 'passed gate',
      reason: 'Vendor',
      seconds: 7,
    })
    await until(async () => (await probe(excepted)) === 201)
    await expect(excepted, 201, /relies on the exception/)
    // A trial records nothing, so the ledger stays idle.
    await until(async () => (await probe(excepted)) === 403 && (await probe(urgent)) === 403)
    await expect(excepted, 403, /expired at/)
    await expect(urgent, 403, /needed an approval by/)
    await log('security', 'emergency.approved', 'app@4')
    await until(async () => (await probe(urgent)) === 201)
    await expect(urgent, 201, /relies on the emergency release/)
  })

  it('admits in warning mode what it would refuse, and records that once', async () => {
    for (const image of [UNKNOWN!.replace('/app', '/new'), 'registry.example/new:1']) {
      for (let i = 0; i < 2; i++) await expect(image, 201, /would refuse .* The decision is entry \d+/)
      const found = await cluster!.call('alpha', 'entry.query', { type: 'gate.warned', subject: image })
      assert.equal((found as { entries: unknown[] }).entries.length, 1)
    }
    await expect(UNKNOWN!, 403, /may not run/)
  })

  it('runs nothing new while the ledger does not answer, and what is known for some minutes', async () => {
    const known = `registry.example/app@sha256:${'c'.repeat(64)}`
    await say('gate.passed', known)
    assert.equal((await run('known', known)).status, 201)
    await cluster!.stop('alpha')
    assert.equal((await run('known-again', known)).status, 201)
    const other = await run('other', `registry.example/app@sha256:${'d'.repeat(64)}`)
    assert.equal(other.status, 500, JSON.stringify(other.body))
    assert.match(messageOf(other), /failed calling webhook/)
  })
})

const PLACES: Record<string, string> = {
  Deployment: '/apis/apps/v1/namespaces/image-gate/deployments',
  Service: '/api/v1/namespaces/image-gate/services',
  ValidatingWebhookConfiguration: '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations',
}
