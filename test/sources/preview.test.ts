import { deepEqual, doesNotMatch, equal, match, ok, rejects } from 'node:assert/strict'
import { hash } from 'node:crypto'
import { copyFile, readdir, readFile, writeFile } from 'node:fs/promises'
import { previewSample } from '../../node/app/source-preview.ts'
import { parseYaml } from '../../node/platform/yaml-text.ts'
import { CONNECTORS } from '../../node/sources/webhooks/connectors/list.ts'
import type { JsonObject } from '../../src/json.ts'
import { scratch } from '../cli/run-qat.ts'
import { runHere } from '../support/run-here.ts'
import { describeShared } from '../support/shared.ts'
import { samplesOf, send } from '../support/webhook-sender.ts'
import { example, recipe } from './manual.ts'

const SETTINGS = example('Any JSON record', 'yaml')
const RECORD = JSON.parse(example('Preview a sample', 'json')) as JsonObject

describe('qat source preview', function () {
  this.timeout(20_000)
  const { path } = scratch()
  const preview = (body: string | Uint8Array, wanted?: string, headers = {}) =>
    previewSample(path(), wanted, { name: 'sample', body: Buffer.from(body), headers })
  const run = async (...records: JsonObject[]) => {
    await writeFile(path('qat.yaml'), SETTINGS)
    await writeFile(path('sample.json'), JSON.stringify(records))
    return runHere(['source', 'preview', path('sample.json'), '--dir', path(), '--for', 'ehr'])
  }

  it('prints what the manual shows, and writes no file', async () => {
    deepEqual(await run(RECORD), { code: 0, stdout: example('Preview a sample', 'text'), stderr: '' })
    deepEqual((await readdir(path())).sort(), ['qat.yaml', 'sample.json'])
  })

  it('fails for a record that names no person, reuses an id, or is from the future', async () => {
    const { code, stdout } = await run(
      RECORD,
      { ...RECORD, patient_id: null },
      { ...RECORD, event_id: 2, at: 9e9 },
    )
    equal(code, 1)
    match(
      stdout,
      /data.original +encrypted.*\n.*\nProblem: .*does not name the person.*\nProblem: Record 1 has the same id/,
    )
    match(stdout, /3 records, 3 with encrypted fields, 2 with problems/)
  })

  it('reads records as they are saved, or names the cause', async () => {
    const { webhooks } = parseYaml(SETTINGS).value as { webhooks: { hooks: JsonObject[] } }
    const { source, mapping } = webhooks.hooks[0]!
    const logs = [{ kind: 'json', from: 'log', source, mapping }]
    await writeFile(path('qat.yaml'), `${SETTINGS}collector: ${JSON.stringify({ logs })}`)
    const records = [RECORD, { ...RECORD, event_id: 'e-18' }]
    const lines = records.map((record) => JSON.stringify(record))
    const clean = lines.join('\n')
    const forms: [string | Uint8Array, RegExp?][] = [
      [`\ufeff${lines.join(' \r\n \r\n')}\r\n`],
      [lines.join('\r'), /CR alone/],
      [JSON.stringify(records, null, 2), /is a JSON array/],
      [Buffer.from(`\ufeff${clean}`, 'utf16le'), /UTF-16/],
    ]
    for (const [body, why] of forms) {
      deepEqual(await preview(body, 'ehr'), await preview(clean, 'ehr'))
      if (why) await rejects(preview(body, 'log'), why)
      else deepEqual(await preview(body, 'log'), await preview(clean, 'log'))
    }
    for (const name of ['ehr', 'log']) {
      const found = await preview(`${lines[0]},\n${lines[1]}`, name)
      deepEqual(
        found.records.map(({ problems }) => problems.length),
        [1, 0],
      )
    }
    await rejects(preview(clean), /Give --for with one of: webhook\/ehr, log/)
  })

  it('finds no digest of a body in the events of any connector under a rule', async () => {
    const hooks = Object.keys(CONNECTORS).map((name) => ({ name, connector: name, source: '*' }))
    const rules = [{ seal: ['data.absent'], dataSubject: 'data.nobody' }]
    await writeFile(path('qat.yaml'), JSON.stringify({ webhooks: { hooks }, vault: { rules } }))
    for (const [name, { verify }] of Object.entries(CONNECTORS)) {
      for (const delivery of [...samplesOf(name).deliveries, { body: '{', headers: {} }]) {
        const { body, headers } = send(
          verify[0]!,
          { ...delivery, headers: { 'webhook-id': 'one', ...delivery.headers } },
          Date.now(),
        )
        const events = JSON.stringify((await preview(body, name, headers)).records.map(({ event }) => event))
        doesNotMatch(events, new RegExp(`${hash('sha256', body).slice(0, 16)}|"(?:body)?sha256":`), name)
      }
    }
  })

  describeShared('payloads/fhir', 'the examples of the FHIR specification', (folder) => {
    before(async () => {
      await writeFile(path('qat.yaml'), example('FHIR AuditEvent', 'yaml'))
      await copyFile(recipe('fhir-audit-event.yaml'), path('fhir-audit-event.yaml'))
    })
    const IDENTIFIER = 'e3cdfc81a0d24bd^^^&2.16.840.1.113883.4.2&ISO'
    const R4 = {
      e: 'org.hl7.fhir.audit-event Grahame success',
      'e-disclosure': 'data.disclosed SomeIdiot@nowhere success example',
      'e-error': 'org.hl7.fhir.audit-event 95 failure',
      'e-login': 'org.hl7.fhir.audit-event 95 success',
      'e-logout': 'org.hl7.fhir.audit-event 95 success',
      'e-media': `data.exported 95 success ${IDENTIFIER}`,
      'e-pixQuery': `data.read 95 success ${IDENTIFIER}`,
      'e-rest': 'data.read 95 success example',
      'e-search': 'org.hl7.fhir.audit-event 95 success',
    }
    const R5 = {
      ...R4,
      'e-advanced-create': 'data.created Betty Jones success example',
      'e-breakglass-start': 'data.processed Practitioner/f001 success example',
      'e-consent-permit-authz': 'data.processed Org1 success example',
      'e-rest-create-traceID': 'data.created 95 success example',
    }

    it("do not fit where the event's id contains the patient's", async () => {
      const { records } = await preview(await readFile(new URL('r4/AuditEvent-example-rest.json', folder)))
      match(records[0]!.problems.join(), /also appears in "id"/)
    })

    for (const [release, expected] of Object.entries({ r4: R4, r5: R5 })) {
      it(`are mapped, as a Bundle of ${release}`, async () => {
        const names = await readdir(new URL(release, folder))
        const texts = await Promise.all(
          names.map((name) => readFile(new URL(`${release}/${name}`, folder), 'utf8')),
        )
        const entry = texts
          .map((text) => JSON.parse(text))
          .map((each) => ({ resource: { ...each, id: each.id.replace('example', 'e') } }))
        const { records } = await preview(JSON.stringify({ resourceType: 'Bundle', entry }))
        const found = records.map(({ event, dataSubject, encrypted, problems }) => {
          const { actor, outcome, resources } = event.data as JsonObject
          deepEqual(problems, [])
          ok(event.time)
          deepEqual(encrypted, dataSubject ? ['/patient', ...(resources ? ['/resources'] : [])] : [])
          return [event.id, [event.type, actor, outcome, dataSubject].filter(Boolean).join(' ')]
        })
        deepEqual(Object.fromEntries(found), expected)
      })
    }
  })
})
