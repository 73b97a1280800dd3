/** Snapshots of what runs: their input, their verdicts, and what readers make of their events. */
import assert from 'node:assert/strict'
import type { Question } from '../../node/features/gate/gate.ts'
import { readGateRules } from '../../node/features/gate/gate-rules.ts'
import { Judge } from '../../node/features/gate/judge.ts'
import { partsOf, previousOf, withChanges } from '../../node/features/gate/snapshot/changes.ts'
import { readUses } from '../../node/features/gate/snapshot/input.ts'
import type { ImageUse } from '../../node/features/gate/snapshot/pod-list.ts'
import { judgeUses } from '../../node/features/gate/snapshot/verdicts.ts'
import {
  currentSnapshots,
  imagesWithoutPass,
  type RunningImage,
  SNAPSHOT,
  snapshotsIn,
} from '../../node/history/model/running.ts'
import { type RecordedEvent, recordedEvent } from '../../node/history/recorded-event.ts'
import type { JsonObject } from '../../src/json.ts'

const HOUR = 3_600_000
const APP = 'registry.example/app'
const [A, B, C] = ['a', 'b', 'c'].map((digit) => `sha256:${digit.repeat(64)}`) as [string, string, string]

describe('the input of a snapshot', () => {
  const read = (spec: object, status: object) =>
    readUses(JSON.stringify({ kind: 'List', items: [{ spec, status }] }))
  const digests = (spec: object, status: object) => read(spec, status).map(({ digest }) => digest)
  const asking = (image: string) => [{ name: 'c', image }]
  const having = (imageID: string, state: object = { running: {} }) => [{ name: 'c', imageID, state }]

  it('has the digest that the runtime reports, in each of its forms', () => {
    const digestOf = (image: string, id: string) =>
      digests({ containers: asking(image) }, { containerStatuses: having(id) })
    for (const id of [`${APP}@${A}`, `docker-pullable://${APP}@${A}`, `mirror.example:5000/app@${A}`])
      for (const image of [`${APP}:1`, `${APP}@${B}`]) assert.deepEqual(digestOf(image, id), [A], id)
    for (const id of [A, `docker://${A}`, `containerd://${A}`, A.slice(7)]) {
      assert.deepEqual(digestOf(`${APP}:1`, id), [A], id)
      assert.deepEqual(digestOf(`${APP}@${B}`, id), [B], id)
    }
    for (const id of ['', 'unknown']) assert.deepEqual(digestOf(`${APP}:1`, id), [undefined])
    assert.deepEqual(digestOf('no image', A), [A])
  })

  it('has all kinds of containers, and marks those that have finished', () => {
    const done = { terminated: { startedAt: '1970-01-01T01:00:00Z' } }
    const spec = {
      initContainers: asking('i'),
      containers: asking('c'),
      ephemeralContainers: asking('e'),
      volumes: [{ image: { reference: 'model:1' } }, {}],
    }
    const status = {
      initContainerStatuses: having(A, done),
      containerStatuses: having(B, done),
      ephemeralContainerStatuses: having(C, done),
    }
    assert.deepEqual(digests(spec, status), [A, B, C, undefined])
    const times = (phase: string) => read(spec, { ...status, phase }).map(({ ranAtMs }) => ranAtMs)
    assert.deepEqual(times('Running'), [undefined, undefined, HOUR, undefined])
    for (const phase of ['Succeeded', 'Failed']) assert.deepEqual(times(phase), [HOUR, HOUR, HOUR])
  })

  it('has an evicted pod whose container the runtime has lost', () => {
    const containerStatuses = having('', {
      terminated: { reason: 'ContainerStatusUnknown', startedAt: null },
    })
    const status = { phase: 'Failed', startTime: '1970-01-01T01:00:00Z', containerStatuses }
    const [use] = read({ containers: asking(`${APP}@${A}`) }, status)
    assert.deepEqual([use?.digest, use?.ranAtMs], [A, HOUR])
  })

  it('has a waiting container only if its digest is known', () => {
    for (const status of [{ phase: 'Pending' }, { containerStatuses: having('', { waiting: {} }) }]) {
      assert.deepEqual(digests({ containers: asking(`${APP}:1`) }, status), [])
      assert.deepEqual(digests({ containers: asking(`${APP}@${A}`) }, status), [A])
    }
    assert.deepEqual(
      digests({ containers: asking(APP) }, { containerStatuses: having(A, { waiting: {} }) }),
      [A],
    )
    assert.deepEqual(digests({ containers: asking(APP) }, { phase: 'Unknown' }), [undefined])
  })

  it('may be a list of names and digests', () => {
    const lists = [
      `${APP}:1@${A}`,
      `# Live\r\n\r\n ${APP}\t${A} # web\r\n`,
      `"${APP}";"${A}"`,
      `NAME  DIGEST\n${APP} ${A}`,
      `["${APP}@${A}"]`,
      JSON.stringify([{ name: APP, digest: A }]),
    ]
    for (const text of lists) assert.deepEqual(readUses(text), [{ name: APP, digest: A }], text)
    assert.deepEqual(readUses('none\n'), [])
  })

  it('is rejected if it is empty, truncated or something else', () => {
    for (const [text, message] of [
      ['', /lists nothing/],
      ['[]', /lists nothing/],
      ['name,digest\n', /lists nothing/],
      ['{"kind":"List","items":[]}', /lists nothing/],
      ['{"items":[{', /Invalid JSON/],
      ['{"metadata":{"continue":"x"},"items":[{}]}', /only one page/],
      ['{"kind":"Status"}', /no list of pods/],
      ['{"items":[{"kind":"Service"}]}', /Item 1 is no pod/],
      [`${APP}@${A}\n${APP}@${B.slice(0, 40)}`, /Line 2/],
      [`${APP}:1`, /Line 1/],
      [A, /Line 1/],
      ['[{"name":{}}]', /Item 1/],
    ] as const)
      assert.throws(() => readUses(text), { name: 'FormatError', message }, text)
  })
})

describe('the verdicts of a snapshot', () => {
  type Logged = readonly [type: string, data: JsonObject, submitter?: string]
  function verdicts(
    evidence: string | readonly object[],
    logged: readonly Logged[],
    uses: readonly ImageUse[] = [{ name: APP, digest: A }],
    ignored: string[] = [],
  ) {
    const needs = typeof evidence === 'string' ? [{ phase: 'test', evidence, reporters: ['ci'] }] : evidence
    const rules = readGateRules(JSON.stringify({ workloads: [{ name: 'app', subjects: [APP], needs }] }))
    const events = logged.map(([type, data, submitter = 'ci'], index) =>
      recordedEvent({ type, source: '/ci', subject: 'app@1', data }, { index, recordedMs: 0, submitter }),
    )
    const expect = ({ event, workload }: Question) =>
      new Judge(events, rules).judge(
        recordedEvent(event, { index: 99, recordedMs: 1, submitter: '' }),
        workload,
      )
    const asked = { source: '/cluster', subject: 'production', recordedMs: 1 }
    return judgeUses(uses, { gate: { expect }, rules: { rules, file: {} }, events, asked, ignored })
      .map(({ verdict }) => verdict)
      .join()
  }

  it('flag an image that meets the rules, but whose release nobody has recorded', () => {
    const given = (...more: Logged[]) =>
      verdicts('successful test', [['test.passed', { artifact: A }], ...more])
    assert.equal(given(), 'unrecorded')
    assert.equal(given(['gate.refused', { artifact: A }], ['gate.passed', { artifact: B }]), 'unrecorded')
    assert.equal(given(['deployment.succeeded', { artifact: A, environment: 'staging' }]), 'unrecorded')
    assert.equal(given(['deployment.succeeded', { artifact: A, environment: 'prod' }]), 'passed')
    assert.equal(given(['gate.passed', { artifact: A }]), 'passed')
  })

  it('agree with the gate about a requirement in warning mode', () => {
    const enforced = { phase: 'test', evidence: 'passed gate' }
    const tried = { phase: 'test', evidence: 'security scan', mode: 'warn' }
    const passed: Logged = ['gate.passed', { artifact: A }]
    assert.equal(verdicts([enforced, tried], [passed]), 'passed')
    assert.equal(verdicts([enforced, tried], []), 'refused')
    assert.equal(verdicts([tried], [passed]), 'refused')
  })

  it('give a manifest the pass of its index, but not on the word of others', () => {
    const listing = { artifact: B, manifests: [A] }
    const passed: Logged = ['gate.passed', { artifact: B }]
    assert.equal(verdicts('passed gate', [['gate.passed', listing]]), 'passed')
    assert.equal(
      verdicts('passed gate', [
        ['gate.passed', listing],
        ['gate.refused', { artifact: A }],
      ]),
      'refused',
    )
    assert.equal(verdicts('passed gate', [passed, ['gate.passed', listing, 'other']]), 'refused')
    assert.equal(verdicts('passed gate', [passed, ['gate.asked', listing]]), 'refused')
  })

  it('refuse what the rules cannot judge, and ignore an image only if all of its uses match', () => {
    const passed: Logged = ['gate.passed', { artifact: A }]
    assert.equal(
      verdicts('passed gate', [passed], [{ name: APP }, { name: 'other', digest: A }]),
      'refused,refused',
    )
    const within = (...names: string[]) =>
      verdicts(
        'passed gate',
        [],
        names.map((namespace) => ({ name: APP, digest: A, namespace })),
        ['kube-system/*'],
      )
    assert.equal(within('kube-system'), 'ignored')
    assert.equal(within('kube-system', 'default'), 'refused')
  })
})

describe('the events of snapshots', () => {
  let events: RecordedEvent[]
  beforeEach(() => {
    events = []
  })
  const image = (name: string, verdict: RunningImage['verdict']): RunningImage => ({
    name,
    digest: A,
    verdict,
    places: [],
  })
  const [good, bad] = [image('good', 'passed'), image('bad', 'refused')]
  /** Returns what it lists. */
  function take(hour: number, running: readonly RunningImage[], reporter = 'cluster'): string[] {
    const [recordedMs, asked] = [hour * HOUR, hour * 1_000]
    const previous = previousOf(snapshotsIn(events.filter((each) => each.reporter === reporter)), recordedMs)
    const parts = partsOf(withChanges(running, previous), {
      asked,
      base: previous?.base,
      policy: {},
      ignored: [],
    })
    const names = { type: SNAPSHOT, source: '/cluster', subject: 'production', reporter, recordedMs }
    events.push(...parts.map((data, i) => ({ ...names, index: asked + 1 + i, data })))
    return parts
      .flatMap(({ results }) => results as JsonObject[])
      .map(({ name, change = 'same' }) => `${name} ${change}`)
  }
  const spans = (among = events) =>
    imagesWithoutPass(among).map(
      ({ image, sinceMs, ended }) =>
        `${image.name} ${sinceMs / HOUR}-${ended ? ended.recordedMs / HOUR : ''}`,
    )

  it('list changes and all that lacks a pass, and everything twice a day', () => {
    assert.deepEqual(take(1, [good, bad]), ['good started', 'bad started'])
    assert.deepEqual(take(2, [good, bad]), ['bad same'])
    assert.deepEqual(take(3, [good, image('bad', 'excepted')]), ['bad changed'])
    assert.deepEqual(take(4, [good]), ['bad stopped'])
    assert.deepEqual(take(5, [good]), [])
    assert.deepEqual(take(13, [good, bad]), ['good same', 'bad started'])
    assert.deepEqual(spans(), ['bad 1-3', 'bad 13-'])
  })

  it('say since when an image lacks a pass, without the earlier ones', () => {
    for (const hour of [1, 2, 30, 31]) take(hour, [bad])
    assert.deepEqual(spans(events.slice(-1)), ['bad 1-'])
  })

  it('are not cleared by another reporter, a malformed event or an overtaken run', () => {
    take(2, [bad])
    take(3, [], 'other')
    const empty = { ...events[1]!, reporter: 'cluster' }
    for (const fault of [{ results: null }, { part: 2 }, { asked: 9_000 }, { asked: 1 }] as JsonObject[])
      events.push({ ...empty, data: { ...empty.data, ...fault } })
    assert.deepEqual(spans(), ['bad 2-'])
    assert.deepEqual(spans([...events, empty]), ['bad 2-3'])
  })

  it('are several for a large cluster, and clear nothing while one is missing', () => {
    take(1, [bad])
    assert.equal(
      take(
        2,
        Array.from({ length: 1_000 }, (_, i) => image(`app-${i}`, 'passed')),
      ).length,
      1_001,
    )
    assert.ok(events.every(({ data }) => JSON.stringify(data).length < 25_000))
    assert.deepEqual([spans(), currentSnapshots(events).length], [['bad 1-2'], 1])
    events.splice(2, 1)
    assert.deepEqual([spans(), currentSnapshots(events).length], [['bad 1-'], 2])
  })
})
