/** Summaries of the files that pipelines produce. The samples have the forms that their specifications describe. */
import assert from 'node:assert/strict'
import { zipSync } from 'fflate'
import { summarizer, summaryOf } from '../../node/capture/evidence/summary.ts'
import { utf8 } from '../../src/bytes.ts'
import { FormatError } from '../../src/errors.ts'
import { SAMPLES } from './scan-samples.ts'

const summary = (text: string | object) =>
  summaryOf(utf8(typeof text === 'string' ? text : JSON.stringify(text)))

describe('summaries of evidence', () => {
  it('read files that begin with a byte order mark', async () => {
    assert.equal((await summary('\ufeff{"version":"2.1.0","runs":[]}'))?.kind, 'sarif')
    assert.equal((await summary('\ufeff<testsuite/>'))?.kind, 'junit')
  })

  it('count the same components in both forms of CycloneDX, and no tools', async () => {
    const component = { type: 'library', components: [{ type: 'file' }] }
    const metadata = { tools: { components: [{ type: 'application' }] } }
    const bom = { bomFormat: 'CycloneDX', specVersion: '1.5', metadata, components: [component] }
    const xml = `<bom xmlns="http://cyclonedx.org/schema/bom/1.5">
      <metadata><tools><components><component type="application"/></components></tools></metadata>
      <components><component type="library"><components><component type="file"/></components></component></components></bom>`
    for (const form of [bom, xml])
      assert.deepEqual((await summary(form))?.facts.componentTypes, { file: 1, library: 1 })
  })

  it('name what a bill of materials is about', async () => {
    const bom = {
      bomFormat: 'CycloneDX',
      specVersion: '1.6',
      metadata: { component: { name: 'app', version: '1.0', purl: 'pkg:npm/app@1.0' } },
      components: [{ type: 'library' }, { type: 'library' }, { type: 'file' }],
    }
    assert.deepEqual((await summary(bom))?.facts, {
      specVersion: '1.6',
      about: { name: 'app', version: '1.0', purl: 'pkg:npm/app@1.0' },
      components: 3,
      componentTypes: { library: 2, file: 1 },
    })
    const xml = `<?xml version="1.0"?><bom xmlns="http://cyclonedx.org/schema/bom/1.5" serialNumber="urn:uuid:1">
      <metadata><component type="application"><name>app</name><version>1</version></component></metadata>
      <components><component type="library"><components><component type="file"/></components></component></components></bom>`
    assert.deepEqual((await summary(xml))?.facts, {
      specVersion: '1.5',
      serialNumber: 'urn:uuid:1',
      about: { name: 'app', version: '1' },
      components: 2,
      componentTypes: { file: 1, library: 1 },
    })
    const spdx = {
      spdxVersion: 'SPDX-2.3',
      name: 'app',
      documentNamespace: 'https://x/1',
      packages: [{}, {}],
    }
    const expected = {
      specVersion: 'SPDX-2.3',
      name: 'app',
      namespace: 'https://x/1',
      components: 2,
      files: 0,
    }
    assert.deepEqual((await summary(spdx))?.facts, expected)
    const tags =
      'SPDXVersion: SPDX-2.3\nDocumentName: app\nDocumentNamespace: https://x/1\nPackageName: a\nPackageName: b\n'
    assert.deepEqual((await summary(tags))?.facts, expected)
    const commented = `## Document Information\r\n\r\n# Made by a tool\n${tags}`
    assert.deepEqual((await summary(commented))?.facts, expected)
    const graph = [{ type: 'CreationInfo', specVersion: '3.0.1' }, { type: 'software_Package' }]
    assert.deepEqual(
      (await summary({ '@context': 'https://spdx.org/rdf/3.0.1/spdx-context.jsonld', '@graph': graph }))
        ?.facts,
      {
        specVersion: '3.0.1',
        elements: { CreationInfo: 1, software_Package: 1 },
      },
    )
  })

  it('count tests and name those that failed, without their output', async () => {
    const xml = `<testsuites><testsuite name="s" tests="3">
      <testcase classname="a.B" name="works" time="1.25"><system-out>canary</system-out></testcase>
      <testcase classname="a.B" name="fails" time="0.5"><failure message="canary">canary</failure><error/></testcase>
      <testsuite><testcase name="later"><skipped/></testcase></testsuite>
    </testsuite></testsuites>`
    assert.deepEqual((await summary(xml))?.facts, {
      tests: 3,
      errors: 1,
      passed: 1,
      skipped: 1,
      seconds: 1.75,
      failedTests: ['a.B fails'],
    })
  })

  it('count a test that has failed as failed, also if the report says that it was skipped', async () => {
    const { facts } = (await summary('<testsuite><testcase><failure/><skipped/></testcase></testsuite>'))!
    assert.deepEqual([facts.failed, facts.skipped], [1, undefined])
  })

  it('keeps whole characters of long names, because the spool cannot read half of one', async () => {
    const found = await summary(
      `<testsuite><testcase name="${'a'.repeat(199)}🚀"><failure/></testcase></testsuite>`,
    )
    assert.equal(JSON.stringify(found).includes('\\ud83d'), false)
    assert.match(JSON.stringify(found), /a{199}/)
  })

  it('count what VEX says, without its author and its free text', async () => {
    const statement = (name: string, status: string) => ({
      ...{ vulnerability: { name }, products: [{ '@id': 'pkg:npm/app@1.0' }], status },
      ...{ impact_statement: 'canary', justification: 'vulnerable_code_not_present' },
    })
    const vex = {
      ...{ '@context': 'https://openvex.dev/ns/v0.2.0', '@id': 'https://openvex.dev/docs/1', version: 2 },
      ...{ author: 'canary', timestamp: '2026-01-08T18:02:03Z' },
      statements: [
        statement('CVE-1', 'not_affected'),
        statement('CVE-2', 'fixed'),
        statement('CVE-2', 'fixed'),
      ],
    }
    const { type, facts } = (await summary(vex))!
    assert.equal(type, 'vex.report')
    assert.deepEqual(facts, {
      ...{ id: 'https://openvex.dev/docs/1', version: '2', statements: 3 },
      ...{ statuses: { fixed: 2, not_affected: 1 }, vulnerabilities: { 'CVE-2': 2, 'CVE-1': 1 } },
      assessments: [
        { names: ['CVE-1'], status: 'not_affected' },
        { names: ['CVE-2'], status: 'fixed' },
      ].map((each) => ({
        ...each,
        justification: 'vulnerable_code_not_present',
        product: 'pkg:npm/app@1.0',
      })),
    })
    const vulnerabilities = [{ id: 'CVE-1', analysis: { state: 'not_affected', detail: 'canary' } }]
    const found = await summary({ bomFormat: 'CycloneDX', specVersion: '1.6', vulnerabilities })
    assert.deepEqual([found?.type, found?.facts.severities], ['vex.report', undefined])
    const open = [...vulnerabilities, { id: 'CVE-2', analysis: { state: 'exploitable' } }]
    const scan = await summary({ bomFormat: 'CycloneDX', specVersion: '1.6', vulnerabilities: open })
    assert.deepEqual([scan?.type, scan?.facts.suppressed], ['scan.report', 1])
    assert.doesNotMatch(JSON.stringify([facts, found]), /canary/)
  })

  it('tell how much is covered', async () => {
    const cobertura = `<?xml version="1.0" ?><!DOCTYPE coverage SYSTEM "http://cobertura.sourceforge.net/xml/coverage-04.dtd">
      <coverage line-rate="0.7999" lines-covered="8" lines-valid="10" branch-rate="0.5"><packages><package><classes><class/></classes></package></packages></coverage>`
    assert.deepEqual((await summary(cobertura))?.facts, {
      classes: 1,
      lines: { covered: 8, of: 10, percent: 80 },
      branches: { percent: 50 },
    })
    const lcov =
      'TN:\nSF:/a.ts\nDA:1,1\nLF:3\nLH:2\nend_of_record\nSF:/b.ts\nLF:3\nLH:2\nBRF:0\nBRH:0\nend_of_record\n'
    assert.deepEqual((await summary(lcov))?.facts, { files: 2, lines: { covered: 4, of: 6, percent: 66.6 } })
  })

  it('refuse entities, endless nesting, damaged files, and what would fill the memory', async () => {
    const fvdl = (unpacked: number) => {
      const zip = Buffer.from(zipSync({ 'audit.fvdl': utf8(`<FVDL>${' '.repeat(99_994)}</FVDL>`) }))
      // Both headers of the file say how large it becomes.
      for (const [signature, offset] of [
        ['PK\x03\x04', 22],
        ['PK\x01\x02', 24],
      ] as const)
        zip.writeUInt32LE(unpacked, zip.indexOf(signature) + offset)
      return zip
    }
    const cases: [string | Uint8Array, RegExp][] = [
      ['<!DOCTYPE a [<!ENTITY x "xx">]><testsuite>&x;</testsuite>', /defines entities/],
      [`<testsuite>${'<a>'.repeat(300)}`, /nested more than 256/],
      ['<testsuite><testcase></testsuite>', /malformed/],
      ['<testsuite>&other;</testsuite>', /malformed/],
      ['<testsuite>', /malformed/],
      ['', /empty/],
      ['{"runs":', /JSON/],
      [`{"runs":${'['.repeat(1_000_000)}`, /nested 64 levels/],
      [`{"runs":[${'{},'.repeat(2_000_000)}{}]}`, /more than 2000000 objects/],
      [fvdl(4_000_000_000), /audit\.fvdl has more than/],
      // A file that says that it is small, and is not.
      [fvdl(10), /ZIP file is damaged/],
    ]
    for (const [file, sentence] of cases) {
      const found = summaryOf(typeof file === 'string' ? utf8(file) : file)
      await assert.rejects(found, (error) => error instanceof FormatError && sentence.test(error.message))
    }
  })

  it('read UTF-16 and the encodings that XML declares', async () => {
    const json = '{"version":"2.1.0","runs":[]}'
    for (const mark of ['', '\ufeff']) {
      assert.equal((await summaryOf(Buffer.from(mark + json, 'utf16le')))?.kind, 'sarif')
      assert.equal((await summaryOf(Buffer.from(mark + json, 'utf16le').swap16()))?.kind, 'sarif')
    }
    const xml = `<?xml version="1.0" encoding="ISO-8859-1"?><testsuite><testcase name="Prüfung"><error/></testcase></testsuite>`
    assert.deepEqual((await summaryOf(Buffer.from(xml, 'latin1')))?.facts.failedTests, ['Prüfung'])
  })

  it('are the same if the file arrives in pieces', async () => {
    for (const [name, { file }] of Object.entries(SAMPLES)) {
      const summary = summarizer()
      for (let at = 0; at < file.length; at += 97) summary.push(file.subarray(at, at + 97))
      assert.deepEqual(await summary.end(), await summaryOf(file), name)
    }
  })

  it('leave other files alone', async () => {
    for (const text of ['hello', '{"a":1}', '<html><p>not closed', '<coverage clover="3"/>', '[1]', '\0\x01'])
      assert.equal(await summary(text), undefined, text)
  })
})
