/** Which images a cluster may run: what a request brings, how decisions are shared, and when they end. */

import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { request } from 'node:https'
import type { FastifyInstance } from 'fastify'
import { pino } from 'pino'
import type { Reliance } from '../../node/capture/exception-facts.ts'
import { Admission } from '../../node/features/gate/admission.ts'
import { answerOf, readReview } from '../../node/features/gate/admission-review.ts'
import { createAdmissionServer } from '../../node/features/gate/admission-server.ts'
import type { Decision, Question } from '../../node/features/gate/gate.ts'
import { readGateRules } from '../../node/features/gate/gate-rules.ts'
import { imagesOf, readImage } from '../../node/features/gate/images.ts'
import { Judge, type Judged } from '../../node/features/gate/judge.ts'
import { createAuthority, issueCertificate } from '../../node/features/qkd/kme/certificates.ts'
import { recordedEvent } from '../../node/history/recorded-event.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { createMeters } from '../../node/platform/metrics.ts'
import { type CertifiedKey, TlsFiles } from '../../node/platform/tls-files.ts'
import { utf8 } from '../../src/bytes.ts'
import { FormatError } from '../../src/errors.ts'
import type { Json, JsonObject } from '../../src/json.ts'
import { asOf } from '../../src/light/view-age.ts'
import { scratch } from '../cli/run-qat.ts'
import { passTurns } from '../support/turns.ts'

const DIGEST = `sha256:${'a'.repeat(64)}`
const APP = `registry.example/app@${DIGEST}`
const RULES = readGateRules(
  `workloads: [{ name: image, subjects: ['registry.example/*'], needs: [{ phase: deploy, evidence: passed gate }] }]`,
)

describe('images of Kubernetes', () => {
  it('have the names that runtimes give them', () => {
    const names = {
      nginx: 'docker.io/library/nginx',
      'nginx:1.27': 'docker.io/library/nginx',
      'acme/web:1': 'docker.io/acme/web',
      'docker.io/nginx': 'docker.io/library/nginx',
      'index.docker.io/acme/web': 'docker.io/acme/web',
      'localhost/app': 'localhost/app',
      'Registry.Example:5000/team/app:1.2': 'registry.example:5000/team/app',
      // Without the capital letter, it would be docker.io/acme/web.
      'Acme/web': 'acme/web',
      'Index.Docker.io/web': 'docker.io/library/web',
      '[::1]:5000/app': '[::1]:5000/app',
      'registry.example:443/app': 'registry.example/app',
      'registry.example:0443/app': 'registry.example/app',
      'acme:443/web': 'acme/web',
    }
    for (const [reference, name] of Object.entries(names)) {
      assert.deepEqual(readImage(reference), { name })
      assert.deepEqual(readImage(`${reference}@${DIGEST}`), { name, digest: DIGEST })
    }
    for (const bad of [
      '',
      'a b',
      `app@${DIGEST}0`,
      'app@sha512:00',
      '/app',
      'acme/Web',
      `${'a/'.repeat(400)}a`,
      'a\n',
    ])
      assert.equal(readImage(bad), undefined, bad)
  })

  it('are those of all containers and volumes, of pods and of what makes pods', () => {
    const spec = {
      initContainers: [{ image: 'init' }],
      containers: [{ image: 'app' }, { image: 'app' }, {}],
      ephemeralContainers: [{ image: 'debug' }],
      volumes: [{ image: { reference: 'model' } }, { emptyDir: {} }],
    }
    const template = { spec }
    const objects = [
      { spec },
      { spec: { template } },
      { template },
      { spec: { jobTemplate: { spec: { template } } } },
    ]
    for (const object of objects) assert.deepEqual(imagesOf(object), ['init', 'app', 'debug', 'model'])
    assert.equal(imagesOf({ spec: { replicas: 1 } }), undefined)
  })

  it('are asked about only if the request brings them', () => {
    const pod = (...images: string[]) => ({ spec: { containers: images.map((image) => ({ image })) } })
    const read = (request: JsonObject, more: JsonObject = {}) => {
      const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request, ...more }
      return readReview(utf8(JSON.stringify(review)), 1_000_000)
    }
    const request = { uid: '1', object: pod('a', 'b'), oldObject: pod('a'), dryRun: true }
    assert.deepEqual(read(request), { uid: '1', images: ['b'], isTrial: true })
    assert.deepEqual(read({ uid: '1', object: pod('a'), oldObject: null }).images, ['a'])
    const many = pod(...Array.from({ length: 101 }, (_, i) => `a${i}`))
    const invalid: [JsonObject, JsonObject?][] = [
      [request, { apiVersion: 'admission.k8s.io/v1beta1' }],
      [{ uid: '1', object: { spec: {} }, kind: { kind: 'Service' } }],
      [{ uid: '1', object: { spec: {} }, kind: { kind: { toString: 1 } } }],
      [{ uid: '1', object: many }],
      [{ object: pod('a') }],
    ]
    for (const [request, more] of invalid) assert.throws(() => read(request, more), { name: 'FormatError' })
    const deep: Json = '['.repeat(100_000)
    assert.throws(() => readReview(utf8(deep), 1_000_000), { name: 'FormatError' })
  })
})

const AS_OF = asOf({ size: 9, signedMs: 0 }, 3_000)

describe('the admission of images', () => {
  /** A gate that lets pass what the ledger has let pass. */
  function create(mode: 'enforce' | 'warn' = 'enforce', reliance: Reliance = {}) {
    const state = { passed: new Set<string>(), rounds: [] as number[], now: 0, isDown: false }
    const digestOf = ({ event }: Question) => String((event.data as JsonObject).artifact)
    const judge = (question: Question): Judged[] => {
      const need = RULES.workloads[0]!.needs[0]!
      const isPassed = state.passed.has(digestOf(question))
      return [{ need, events: [], ...reliance, ...(!isPassed && { against: 'No passed gate is recorded.' }) }]
    }
    const gate = {
      read: async () => {},
      asOf: AS_OF,
      expect: judge,
      async decide(questions: readonly Question[]): Promise<Decision[]> {
        if (state.isDown) throw new Error('The node does not answer.')
        state.rounds.push(questions.length)
        await passTurns()
        return questions.map((question) => {
          const judged = judge(question)
          const isPassed = judged[0]!.against === undefined
          return { judged, isPassed, facts: {}, entry: '', index: state.rounds.length, asOf: AS_OF }
        })
      },
    }
    const record = async (events: readonly JsonObject[]) => {
      if (state.isDown) throw new Error('The node does not answer.')
      return events.map((event) => ({ event, id: '', index: state.rounds.push(1) }))
    }
    const rules = { rules: { ...RULES, mode }, file: { name: 'admission.yaml', sha256: '' } }
    const clock = { now: () => state.now }
    const admission = new Admission({ gate, record, rules, source: 'https://k8s.example', clock })
    const review = (...images: string[]) => admission.review({ images, isTrial: false })
    return { state, admission, review }
  }

  it('shares questions, and keeps decisions until the ledger speaks against them', async () => {
    const { state, review } = create()
    state.passed.add(DIGEST)
    const images = Array.from(
      { length: 50 },
      (_, i) => `registry.example/app@sha256:${String(i).padStart(64, '0')}`,
    )
    const first = await Promise.all([review(APP), review(APP), ...images.map((image) => review(image))])
    assert.deepEqual(
      first.slice(0, 2).map(({ isAllowed }) => isAllowed),
      [true, true],
    )
    assert.deepEqual(
      [first[2]!.isAllowed, first[2]!.message],
      [false, `${images[0]} may not run: No passed gate is recorded. The decision is entry 1.`],
    )
    assert.ok(state.rounds.length <= 2, `${state.rounds}`)
    assert.equal(
      state.rounds.reduce((sum, count) => sum + count, 0),
      51,
    )

    const before = state.rounds.length
    state.isDown = true
    assert.equal((await review(APP)).isAllowed, true)
    state.isDown = false
    state.passed.delete(DIGEST)
    assert.equal((await review(APP)).isAllowed, false)
    state.passed.add(DIGEST)
    assert.equal((await review(APP)).isAllowed, true)
    state.now += 300_001
    await review(APP)
    assert.equal(state.rounds.length, before + 3)
  })

  it('never reuses an admission by an exception, even if its own clock stands still', async () => {
    const granted = {
      entry: 1,
      subject: APP,
      evidence: 'passed gate',
      grantedBy: 'security',
      reason: 'Outage',
      endMs: 9,
    }
    const { state, review } = create('enforce', { exceptions: [granted] })
    state.passed.add(DIGEST)
    assert.match((await review(APP)).warnings[0]!, /relies on the exception in entry 1/)
    state.isDown = true
    await assert.rejects(review(APP), /does not answer/)
  })

  it('admits an image without rules in warning mode, once that is recorded', async () => {
    const { state, admission, review } = create('warn')
    const images = [`other.example/app@${DIGEST}`, 'other:1', 'no image']
    state.isDown = true
    assert.equal((await admission.review({ images, isTrial: true })).warnings.length, 3)
    for (const image of images) await assert.rejects(review(image), /does not answer/)
    state.isDown = false
    for (const { isAllowed } of await Promise.all([review(...images), review(...images)]))
      assert.ok(isAllowed)
    assert.equal(state.rounds.length, 3)
    // Its workload enforces the rules.
    assert.equal((await review('registry.example/app:1')).isAllowed, false)
  })

  it('does not take what is about another image of the same name, or does not say which', async () => {
    const place = { index: 0, seal: 0, recordedMs: 0, submitter: 'ci' }
    const data = { policy: { name: 'gate.yaml' } }
    const said = (subject: string, more: JsonObject = {}) =>
      recordedEvent({ type: 'gate.passed', source: '/ci', subject, data: { ...data, ...more } }, place)
    const isAllowed = async (...events: ReturnType<typeof said>[]) => {
      const expect = ({ event, workload }: Question) =>
        new Judge(events, RULES).judge(recordedEvent(event, { ...place, index: 1 }), workload)
      const gate = { read: async () => {}, expect, decide: () => assert.fail(), asOf: AS_OF }
      const rules = { rules: RULES, file: { name: 'admission.yaml', sha256: '' } }
      const admission = new Admission({
        gate,
        record: gate.decide,
        rules,
        source: '/k8s',
        clock: { now: () => 0 },
      })
      return (await admission.review({ images: [APP], isTrial: true })).isAllowed
    }
    assert.equal(await isAllowed(said('registry.example/app')), false)
    assert.equal(
      await isAllowed(said('registry.example/app', { artifact: `sha256:${'b'.repeat(64)}` })),
      false,
    )
    assert.equal(await isAllowed(said('app@1', { artifact: DIGEST })), true)
    assert.equal(await isAllowed(said(APP, { artifact: DIGEST })), true)
  })

  it('lets nobody wait for a request with many images, and asks nothing for those who have gone', async () => {
    const { state, review } = create()
    const image = (i: number) => `registry.example/app@sha256:${String(i).padStart(64, '0')}`
    const many = Array.from({ length: 20 }, (_, i) =>
      review(...Array.from({ length: 50 }, (_, j) => image(50 * i + j))),
    )
    await new Promise((resolve) => setImmediate(resolve))
    // The second one is the last of a request that waits.
    await Promise.all([review(APP), review(image(999))])
    assert.ok(state.rounds.length <= 3, `${state.rounds.length} rounds`)
    state.now += 9_001
    await Promise.all(many.map((each) => assert.rejects(each, /Too many images/)))
    assert.ok(state.rounds.length <= 4, `${state.rounds.length} rounds`)
  })

  it('says what to do about an image without digest or rules', async () => {
    const { state, review } = create()
    const { isAllowed, message } = await review('registry.example/app:1', `other.example/app@${DIGEST}`)
    assert.equal(isAllowed, false)
    assert.match(
      message,
      /Write it as registry\.example\/app@sha256:… admission\.yaml has no workload for other/,
    )
    assert.deepEqual(state.rounds, [])
  })

  it('records nothing for a trial, and gives no decision without the ledger', async () => {
    const { state, admission, review } = create()
    assert.equal((await admission.review({ images: [APP], isTrial: true })).isAllowed, false)
    assert.deepEqual(state.rounds, [])
    state.isDown = true
    await assert.rejects(review(APP), /does not answer/)
    state.isDown = false
    assert.equal((await review(APP)).isAllowed, false)
  })

  it('answers as the API server expects', () => {
    const answer = answerOf('1', {
      isAllowed: false,
      message: 'No.',
      warnings: [],
      entries: [4, 5],
      asOf: AS_OF,
    })
    assert.deepEqual(answer, {
      apiVersion: 'admission.k8s.io/v1',
      kind: 'AdmissionReview',
      response: {
        uid: '1',
        allowed: false,
        status: { code: 403, reason: 'Forbidden', message: 'No.' },
        auditAnnotations: { entries: '4,5', asOf: '1970-01-01 00:00:00 UTC, 3 s ago' },
      },
    })
  })
})

describe('the server for the admission of images', () => {
  const { path } = scratch()
  let app: FastifyInstance
  let tls: TlsFiles<CertifiedKey>
  let url: string
  const own: Partial<Record<'ca' | 'cert' | 'key', string>> = {}
  const asked: (readonly string[])[] = []

  before(async () => {
    const authority = await createAuthority('Test', Date.now())
    const issue = (commonName: string) =>
      issueCertificate(authority, { commonName, uri: `urn:${commonName}`, hosts: ['127.0.0.1'] }, Date.now())
    const { cert, key } = await issue('gate')
    Object.assign(own, await issue('api-server'), { ca: authority.cert })
    const paths = { cert: path('tls.crt'), key: path('tls.key'), ca: path('ca.crt') }
    await Promise.all([
      writeFile(paths.cert, cert),
      writeFile(paths.key, key),
      writeFile(paths.ca, authority.cert),
    ])
    const logger = pino({ level: 'silent' })
    const expiry = { use: 'gate', what: 'the certificate', remedy: 'Renew it' }
    tls = await TlsFiles.open<CertifiedKey>({ paths, clock: systemClock, logger, expiry })
    const admission = {
      async review({ images }: { readonly images: readonly string[] }) {
        asked.push(images)
        if (images.includes('down')) throw new FormatError('bad-block', 'The ledger is not valid.')
        return { isAllowed: true, message: '', warnings: [], entries: [7], asOf: AS_OF }
      },
    }
    app = createAdmissionServer({ admission, tls, meters: createMeters({}), logger })
    url = await app.listen({ host: '127.0.0.1', port: 0 })
  })
  after(async () => {
    await app?.close()
    tls?.close()
  })

  function post(body: string, identity: typeof own = own): Promise<{ status: number; text: string }> {
    return new Promise((resolve, reject) => {
      const options = { method: 'POST', ca: own.ca, ...identity, agent: false }
      request(`${url}/admission`, options, (answer) => {
        let text = ''
        answer.setEncoding('utf8').on('data', (part: string) => {
          text += part
        })
        answer.once('end', () => resolve({ status: answer.statusCode!, text }))
      })
        .once('error', reject)
        .end(body)
    })
  }
  const reviewOf = (image: string) =>
    JSON.stringify({
      ...{ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview' },
      request: { uid: '1', object: { spec: { containers: [{ image }] } } },
    })

  it('answers clients with a certificate alone', async () => {
    const { status, text } = await post(reviewOf(APP))
    assert.deepEqual([status, JSON.parse(text).response.allowed], [200, true])
    assert.equal((await post(reviewOf(APP), {})).status, 401)
    assert.deepEqual(asked, [[APP]])
  })

  it('tells an invalid request from a ledger without an answer', async () => {
    for (const body of ['', '{', '[]', '['.repeat(1_000_000)]) assert.equal((await post(body)).status, 400)
    const { status, text } = await post(reviewOf('down'))
    assert.deepEqual([status, text], [503, 'There is no decision. The ledger is not valid.'])
    const tooLarge = await post(' '.repeat(4_000_000)).catch(() => ({ status: 413 }))
    assert.equal(tooLarge.status, 413)
  })
})
