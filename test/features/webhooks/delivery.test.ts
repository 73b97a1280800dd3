/** What connectors build on: proofs and fields, where the samples of the connectors do not try them. */
import assert from 'node:assert/strict'
import { addressIn, textAt } from '../../../node/capture/members.ts'
import { eventOf } from '../../../node/sources/common/event.ts'
import { pick, pickPaths, timeOf } from '../../../node/sources/common/fields.ts'
import { kubernetesHappening } from '../../../node/sources/common/kubernetes-record.ts'
import { github } from '../../../node/sources/webhooks/connectors/github.ts'
import { kubernetesAudit } from '../../../node/sources/webhooks/connectors/kubernetes-audit.ts'
import { RECORDS_MAX } from '../../../node/sources/webhooks/delivery/records.ts'
import { verify } from '../../../node/sources/webhooks/delivery/schemes.ts'
import { readEvent } from '../../../src/ledger/event.ts'
import { PLAIN_SECRET, STANDARD_SECRET } from '../../support/webhook-sender.ts'

describe('the proof of a delivery', () => {
  const token = { kind: 'shared-secret', in: 'x-gitlab-token' } as const
  const secrets = [{ name: 'signs', value: STANDARD_SECRET }]
  const request = (value: string) => ({
    headers: { 'x-gitlab-token': value },
    query: '',
    body: Buffer.from('{}'),
  })

  it('is never a secret in clear that is there to sign', () => {
    const schemes = [{ kind: 'standard-webhooks' }, token] as const
    assert.throws(() => verify(schemes, request(STANDARD_SECRET), secrets, 0), { code: 'unauthorized' })
    const both = [...secrets, { name: 'token', value: PLAIN_SECRET }]
    assert.equal(verify(schemes, request(PLAIN_SECRET), both, 0).key, 'token')
  })

  it('is missing or wrong, and the error says which', () => {
    assert.throws(() => verify([token], request(''), secrets, 0), /is not authenticated/)
    assert.throws(
      () => verify([token], request('another'), secrets, 0),
      /uses a different secret than the node/,
    )
  })
})

describe('the event of a delivery', () => {
  it('has the trace of the sender only if it is valid', () => {
    const happening = { source: '/', type: 't', subject: 's', data: {} }
    const [trace, span, zeros] = ['a'.repeat(32), 'b'.repeat(16), '0'.repeat(32)]
    const of = (traceparent: string) => eventOf({ digest: '0' }, { ...happening, traceparent }).traceparent
    assert.equal(of(`00-${trace}-${span}-01`), `00-${trace}-${span}-01`)
    for (const wrong of [
      `ff-${trace}-${span}-01`,
      `00-${zeros}-${span}-01`,
      `00-${trace}-${zeros.slice(16)}-01`,
    ])
      assert.equal(of(wrong), undefined)
  })
})

describe('the subject of an event', () => {
  it('is printable, because the ledger takes no other', () => {
    // Anybody who may use a cluster can ask it for such a name.
    const event = { verb: 'get', objectRef: { resource: 'pods', name: 'a\u0001\u0085\uffff' } }
    const happening = kubernetesHappening(event, 'https://k8s.example')
    const { subject, ...others } = eventOf({ digest: '0' }, { ...happening, time: '2026-01-31T12:00:00Z' })
    assert.equal(subject, 'https://k8s.example/pods/a\ufffd\ufffd\ufffd')
    readEvent({ ...others, subject: subject! })
  })
})

describe('the fields of a delivery', () => {
  it('are short texts, numbers, true and false, and nothing else', () => {
    const body = {
      a: 'x'.repeat(256),
      b: 'x'.repeat(257),
      c: '\ud800',
      d: { e: 1, f: [2] },
      g: null,
      h: false,
    }
    assert.deepEqual(
      pick(body, { '': ['a', 'b', 'c', 'd', 'g', 'h', 'toString'], d: ['e', 'f'], x: ['y'] }),
      {
        a: body.a,
        h: false,
        d: { e: 1 },
      },
    )
    assert.deepEqual(pickPaths(body, ['d.e', 'h', 'no.such']), { d: { e: 1 }, h: false })
    assert.equal(textAt(body, 'g', 'b', 'd.e'), '1')
  })

  it('are addresses without what may be secret in them', () => {
    assert.equal(addressIn('https://me:pass@a.example:8443/b/?token=1#c'), 'https://a.example:8443/b/')
    assert.equal(addressIn('https://a.example/'), 'https://a.example')
    for (const other of ['a.example', 'mailto:me@a.example', `https://a.example/${'x'.repeat(900)}`, 7])
      assert.equal(addressIn(other), undefined)
  })

  it('are times in each spelling that senders use', () => {
    const noon = '2026-01-31T12:00:00'
    assert.equal(timeOf(undefined, null, 'soon', `${noon}.5+01:00`), `${noon}.5+01:00`)
    assert.equal(timeOf('2026-01-31 12:00:00 UTC'), `${noon}Z`)
    assert.equal(timeOf('2026-01-31 12:00:00 +0100'), `${noon}+01:00`)
    assert.equal(timeOf('2026-01-31T12:00:00+0100'), `${noon}+01:00`)
    for (const ms of [Date.parse(`${noon}Z`), Date.parse(`${noon}Z`) / 1_000])
      assert.equal(timeOf(ms), `${noon}.000Z`)
    assert.equal(timeOf('2026-02-31 12:00:00 UTC', -1, Number.NaN), undefined)
  })
})

describe('a delivery', () => {
  const delivery = (body: unknown, headers = {}) => {
    const bytes = Buffer.from(JSON.stringify(body))
    return {
      headers,
      query: '',
      body: bytes,
      digest: 'd',
      source: 'https://k8s.example',
      fields: [],
      covers: [],
    }
  }

  it('of a push keeps its id if somebody repeats it as another kind', () => {
    const push = { ref: 'refs/heads/main', after: 'a'.repeat(40), pusher: { name: 'ann' } }
    const headers = { 'x-github-event': 'deployment', 'x-github-delivery': 'invented' }
    assert.equal(github.map(delivery(push, headers))[0]!.id, 'd')
  })

  it('of a cluster has a limited number of events', () => {
    const items = (length: number) => delivery({ items: Array.from({ length }, () => ({ verb: 'get' })) })
    assert.equal(kubernetesAudit.map(items(RECORDS_MAX)).length, RECORDS_MAX)
    assert.throws(() => kubernetesAudit.map(items(RECORDS_MAX + 1)), { code: 'too-large' })
  })
})
