/** Gates and reports skip entries by their types. So no data may make an event evidence of a kind that its type does not announce. */
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { EXCEPTION_TYPES } from '../../node/capture/exception-facts.ts'
import { MEMBERSHIP_TYPES } from '../../node/client/event-blocks.ts'
import { readEvidence } from '../../node/history/declarations/read-evidence.ts'
import { DECLARATIONS } from '../../node/sources/declarations.ts'
import { potentialOf, typePatternsOf } from '../../node/sources/declared-types.ts'
import { describesFile } from '../../src/ledger/event.ts'
import { matches } from '../../src/ledger/pattern.ts'
import { KIND_TYPES, kindOfType } from '../../src/light/complete-kinds.ts'

const NODE = join(import.meta.dirname, '../../node')
const SENDERS = ['sources/webhooks/connectors', 'sources/collector/kinds']

const textsIn = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, found]) => found)

/** Each name that a declaration mentions: alone, after its sender's prefix, and as a CDEvent. */
function declaredTypes(): string[] {
  const files = [...SENDERS, 'history/declarations'].flatMap((dir) =>
    readdirSync(join(NODE, dir))
      .filter((name) => name.endsWith('.evidence.ts') || (dir.startsWith('history') && name !== 'words.ts'))
      .map((name) => readFileSync(join(NODE, dir, name), 'utf8')),
  )
  return files.flatMap((text) => {
    const prefixes = ['', ...textsIn(text, /(?:after|startsWith)\('([a-z]+\.[\w.-]+\.)'/g)]
    const names = textsIn(text, /'([\w][\w. -]*)'/g)
    return names.flatMap((name) => [...prefixes.map((prefix) => prefix + name), `dev.cdevents.${name}.0.1.0`])
  })
}

/** Meets the conditions that declarations have on data. */
const RICH = {
  eventType: 'x',
  resource: { status: 'completed', run: { state: 'completed' } },
  votes: [{ id: 'a', vote: 10 }],
  pull_request: { merged: true },
  object_attributes: { oldrev: 'a' },
  ...{ pullrequest: {}, pullRequest: {}, review: {}, workflow_run: {}, build: { phase: 'COMPLETED' } },
  ...{ context: 'ci', state: 'success', type: 'workflow-completed', resourceType: 'GROUP_MEMBERSHIP' },
  involvedObject: { kind: 'Kustomization' },
  outcome: { result: 'failure' },
  event_data: { scan: { scan_type: 'sbom' } },
  claims: { predicateType: 'https://slsa.dev/provenance/v1' },
  severities: { critical: 0, high: 0, medium: 0, low: 0, info: 0 },
  unreadable: ['test', 'scan', 'sbom'],
}
const DATA = [
  {},
  RICH,
  { ...RICH, eventType: undefined },
  ...Object.entries(RICH).map(([name, value]) => ({ [name]: value })),
]

describe('the kinds of evidence that a type announces', () => {
  const source = '//node/alerts'
  const types = [
    ...new Set([...declaredTypes(), 'file.report', 'artifact.attested', 'org.keycloak.admin.CREATE']),
  ]
  const declared = types.filter((type) => potentialOf({ source, type }).isDeclared)

  it('include all that its declaration gives, with any data', () => {
    assert.ok(declared.length > 500)
    for (const type of declared) {
      const { kinds, isOfRequest } = potentialOf({ source, type })
      for (const data of DATA) {
        const reading = readEvidence({ source, type, subject: 's', data }, DECLARATIONS)
        for (const { kind } of reading.evidence) assert.ok(kinds.includes(kind), `${type}: ${kind}`)
        assert.ok(isOfRequest || !reading.isOfRequest, type)
      }
    }
  })

  it('are none for other types, unless the event describes a file', () => {
    for (const type of types.filter((each) => !declared.includes(each)))
      assert.equal(readEvidence({ source, type, subject: 's', data: RICH }, DECLARATIONS), undefined, type)
    const data = { file: { name: 'unit.xml' }, tests: 1, failed: 1 }
    assert.ok(
      readEvidence({ source, type: 'other', subject: 's', data }, DECLARATIONS) && describesFile(data),
    )
  })

  it('are covered by the types for which a kind stands in a proof of completeness', () => {
    const all = [...declared, ...declared.map((type) => `com.example.${type}.v1`)]
    const deployments = all.filter((type) => potentialOf({ source, type }).kinds.includes('deployment'))
    assert.ok(deployments.length > 20)
    assert.deepEqual(
      deployments.filter((type) => kindOfType(type) !== 'deployment'),
      [],
    )
    assert.deepEqual(KIND_TYPES.exception, EXCEPTION_TYPES)
  })

  it('are covered by the patterns with which a gap is proved', () => {
    // Membership changes are found by their payload type.
    for (const type of declared.filter((each) => !MEMBERSHIP_TYPES.includes(each))) {
      for (const { kind } of readEvidence({ source, type, subject: 's', data: {} }, DECLARATIONS).evidence)
        assert.ok(
          typePatternsOf(kind).some(
            (pattern) => matches(pattern, type.toLowerCase()) || matches(pattern, type),
          ),
          `${type}: ${kind}`,
        )
    }
  })
})
