/** A real API server of Kubernetes reports to a webhook, by the files of integrations/kubernetes. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { fileURLToPath } from 'node:url'
import { pino } from 'pino'
import { parseAllDocuments } from 'yaml'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { type CertifiedKey, TlsFiles } from '../../node/platform/tls-files.ts'
import { kubernetesAudit } from '../../node/sources/webhooks/connectors/kubernetes-audit.ts'
import type { Received } from '../../node/sources/webhooks/receive.ts'
import { webhookRoutes } from '../../node/sources/webhooks/routes.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'
import { recordedBy } from '../integrations/recorded.ts'
import { fakeService, type Harness, startServer } from '../rpc/fake-service.ts'
import { until } from '../support/cluster.ts'
import { findProgram } from '../support/find-program.ts'
import { type ApiServer, startApiServer } from '../support/kube-api-server.ts'

const FILES = new URL('../../integrations/kubernetes/', import.meta.url)
const SECRET = 'a-secret-of-the-webhook'

describe('audit events of Kubernetes', function () {
  this.timeout(240_000)
  const { path } = scratch()
  const service = fakeService()
  let harness: Harness | undefined
  let tls: TlsFiles<CertifiedKey> | undefined
  let api: ApiServer | undefined

  before(async function () {
    if (!(await findProgram('kube-apiserver'))) return this.skip()
    const hook = {
      name: 'kubernetes',
      connector: kubernetesAudit,
      secrets: [{ name: 'kubernetes.secret', value: SECRET }],
      source: 'https://k8s.example',
      fields: [],
    }
    const kernel = {
      clock: systemClock,
      sealRules: () => [],
      meters: createMeters({}),
      logger: pino({ level: 'silent' }),
    }
    const take = async ({ events, sender }: Received) => {
      await service.submitEvents(events, sender, 'pending', 0)
      return events.map(({ source, id }) => ({ source: source!, id: id! }))
    }
    const authority = await createAuthority('Test', Date.now())
    const leaf = { commonName: 'node', uri: 'urn:node', hosts: ['127.0.0.1'] }
    const { cert, key } = await issueCertificate(authority, leaf, Date.now())
    const files = { cert: path('node.pem'), key: path('node.key') }
    await Promise.all([writeFile(files.cert, cert), writeFile(files.key, key)])
    await writeFile(path('authority.pem'), authority.cert)
    tls = await TlsFiles.open<CertifiedKey>({
      paths: files,
      clock: systemClock,
      logger: kernel.logger,
      expiry: { use: 'tls', what: 'the certificate', remedy: 'Renew it' },
    })
    harness = await startServer({}, { tls, routes: [webhookRoutes(() => [hook], kernel, take)] })
    // Without TLS, the API server would send no token.
    const config = (await readFile(new URL('audit-webhook.yaml', FILES), 'utf8'))
      .replace('https://audit.example', `https://127.0.0.1:${new URL(harness.url).port}`)
      .replace('  cluster:\n', `  cluster:\n      certificate-authority: ${path('authority.pem')}\n`)
      .replace('/etc/kubernetes/audit/ledger.secret', path('secret'))
    await writeFile(path('secret'), SECRET)
    await writeFile(path('webhook.yaml'), config)
    api = await startApiServer(path, {
      'audit-policy-file': fileURLToPath(new URL('audit-policy.yaml', FILES)),
      'audit-webhook-config-file': path('webhook.yaml'),
      'audit-webhook-batch-max-wait': '1s',
    })
    if (!api) this.skip()
  })
  after(async () => {
    await api?.close()
    await harness?.close()
    tls?.close()
  })

  const call = async (method: string, place: string, body?: unknown) =>
    (await api!.call(method, place, body)).status

  it('are recorded without the content of objects', async () => {
    const secret = { metadata: { name: 'db' }, stringData: { password: 'canary-7f3a' } }
    assert.equal(await call('POST', '/api/v1/namespaces/default/secrets', secret), 201)
    assert.equal(await call('GET', '/api/v1/namespaces/default/secrets/db'), 200)
    assert.equal(await call('GET', '/api/v1/namespaces/default/configmaps'), 200)
    const ofAda = () =>
      recordedBy({ service }).filter(({ data }) => JSON.stringify(data).includes('"username":"ada"'))
    await until(() => ofAda().length >= 2)
    assert.deepEqual(
      ofAda().map(({ type, subject }) => [type, subject]),
      [
        ['io.k8s.audit.create', 'https://k8s.example/secrets/default/db'],
        ['io.k8s.audit.get', 'https://k8s.example/secrets/default/db'],
      ],
    )
    assert.doesNotMatch(JSON.stringify(service.asked), /canary-7f3a/)
  })

  it('tell who runs commands in a pod, which kubectl asks for by GET', async () => {
    // There is no such pod, and the attempt counts.
    assert.equal(await call('GET', '/api/v1/namespaces/default/pods/web/exec?command=sh&stdin=true'), 404)
    const attempts = () =>
      recordedBy({ service }).filter(({ subject }) => subject === 'https://k8s.example/pods/default/web')
    await until(() => attempts().length > 0)
    const [{ data }] = attempts() as [{ data: { objectRef: JsonObject } }]
    assert.equal(data.objectRef.subresource, 'exec')
  })

  it('name the images that somebody deploys, by a policy of the cluster', async () => {
    const admission = '/apis/admissionregistration.k8s.io/v1'
    const documents = parseAllDocuments(await readFile(new URL('deployed-images.yaml', FILES), 'utf8'))
    const [policy, binding] = documents.map((document) => document.toJS())
    assert.equal(await call('POST', `${admission}/validatingadmissionpolicies`, policy), 201)
    assert.equal(await call('POST', `${admission}/validatingadmissionpolicybindings`, binding), 201)
    const containers = [{ name: 'web', image: 'registry.example/web:1.2' }]
    const initContainers = [{ name: 'init', image: 'registry.example/init:3' }]
    const metadata = { labels: { app: 'web' } }
    const template = { metadata, spec: { containers, initContainers, restartPolicy: 'Always' } }
    const once = { ...template, spec: { ...template.spec, restartPolicy: 'Never' } }
    const apps = '/apis/apps/v1/namespaces/default/deployments'
    const deployment = { spec: { selector: { matchLabels: metadata.labels }, template } }
    const imagesOf = (name: string) =>
      recordedBy({ service })
        .filter(({ subject }) => String(subject).endsWith(`/default/${name}`))
        .map(({ data }) => (data as JsonObject).images)
    // The API server takes a moment to load a policy.
    let name = ''
    for (let i = 0; imagesOf(name)[0] === undefined && i < 60; i++) {
      name = `web-${i}`
      assert.equal(await call('POST', apps, { ...deployment, metadata: { name } }), 201)
      await until(() => imagesOf(name).length > 0)
    }
    assert.deepEqual(imagesOf(name), [['registry.example/web:1.2', 'registry.example/init:3']])
    const spec = { schedule: '@daily', jobTemplate: { spec: { template: once } } }
    const job = { metadata: { name: 'nightly' }, spec }
    assert.equal(await call('POST', '/apis/batch/v1/namespaces/default/cronjobs', job), 201)
    await until(() => imagesOf('nightly').length > 0)
    assert.deepEqual(imagesOf('nightly'), [['registry.example/web:1.2', 'registry.example/init:3']])
  })
})
