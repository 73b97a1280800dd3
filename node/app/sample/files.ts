/** The files that the sample company's pipelines give to `qat`. */
import type { JsonObject } from '../../../src/json.ts'
import { digestOf, GITHUB, imageOf, JENKINS, REGISTRY, type Release, repositoryOf } from './company.ts'
import recorded from './quantum-job.json' with { type: 'json' }

const json = (value: unknown): string => `${JSON.stringify(value, undefined, 2)}\n`

const workload = (team: string, subjects: string, people: number): string => `  - name: ${team} service
    subjects: [${subjects}]
    needs:
      - { phase: code, evidence: approval, people: ${people}, notBy: edit, reporters: [webhook/github] }
      - { phase: build, evidence: provenance statement, reporters: [${team}-ci] }
      - { phase: release, evidence: list of components, reporters: [${team}-ci] }
      - { phase: test, evidence: successful test, reporters: [${team}-ci] }
      - { phase: test, evidence: security scan, withinDays: 7, findings: { critical: 0, high: 2 }, reporters: [${team}-ci] }
      - { phase: release, evidence: published artifact, reporters: [webhook/harbor] }
`

export const GATE_RULES = `# The gate rules of the sample data.
exceptions: { grantedBy: [security-lead], maxDays: 30 }
workloads:
${workload('storefront', "'web@*', 'search@*'", 1)}${workload('payments', "'checkout@*'", 2)}  - name: running image
    subjects: ['${REGISTRY}/*']
    needs:
      - { phase: deploy, evidence: passed gate, reporters: [release-gate] }
`

export function junitReport({ service }: Release): string {
  const cases = Array.from(
    { length: service.tests },
    (_, i) => `  <testcase classname="${service.name}" name="sample test ${i + 1}" time="0.04"/>\n`,
  )
  return `<testsuite name="${service.name}" tests="${service.tests}" failures="0" errors="0">\n${cases.join('')}</testsuite>\n`
}

export function trivyReport({ service, version, findings }: Release): string {
  const Vulnerabilities = findings.map(({ id, severity, packageName }) => ({
    VulnerabilityID: id,
    PkgName: packageName,
    InstalledVersion: service.packages[packageName],
    Severity: severity,
  }))
  return json({
    SchemaVersion: 2,
    ArtifactName: `${imageOf(service)}:${version}`,
    ArtifactType: 'container_image',
    Results: [{ Target: 'package-lock.json', Class: 'lang-pkgs', Type: 'npm', Vulnerabilities }],
  })
}

export function billOfMaterials({ service, version }: Release): string {
  return json({
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    version: 1,
    metadata: { component: { type: 'application', name: service.name, version } },
    components: Object.entries(service.packages).map(([name, version]) => ({
      type: 'library',
      name,
      version,
    })),
  })
}

export function provenance(release: Release): string {
  const { service, version, commit } = release
  const uri = `git+${GITHUB}/${repositoryOf(service)}@refs/heads/main`
  return json({
    _type: 'https://in-toto.io/Statement/v1',
    subject: [{ name: `${imageOf(service)}:${version}`, digest: { sha256: digestOf(release) } }],
    predicateType: 'https://slsa.dev/provenance/v1',
    predicate: {
      buildDefinition: {
        buildType: 'https://sample.example/container-build/v1',
        externalParameters: { version },
        resolvedDependencies: [{ uri, digest: { gitCommit: commit } }],
      },
      runDetails: { builder: { id: service.ci === 'jenkins' ? JENKINS : `${GITHUB}/actions` } },
    },
  })
}

/** The events of a real Qiskit run on simulators, moved in time so that the job ends at `endMs`. */
export function quantumJob(endMs: number): string {
  const events = recorded.events as readonly unknown[] as readonly JsonObject[]
  const shiftMs = endMs - Date.parse(String(events.at(-1)!.time))
  const moved = (name: string, value: unknown): unknown =>
    ['time', 'submitted', 'finished'].includes(name)
      ? new Date(Date.parse(String(value)) + shiftMs).toISOString()
      : value
  return JSON.stringify(
    // Only the client that sends an event may say which attributes it has filled in.
    events.map(({ filledin: _, ...event }) => ({ ...event, source: 'https://quantum.sample.example' })),
    moved,
  )
}
