/** The facts of a release in what `qat log --file`, `qat run` and `qat attest` record, also in earlier releases. */
import type { Json, JsonObject } from '../../src/json.ts'
import { manifestsIn } from './image-index.ts'
import { at, objectsAt, textAt, textsAt } from './members.ts'
import type { Cause, ReleaseFacts, RunFacts } from './release-facts.ts'

/** GitLab and CircleCI number no attempts, but each has its own link. */
const JOB_ATTRIBUTES = ['repository', 'workflow', 'job', 'run', 'attempt', 'link']
const BUILD_ENDS = [
  'claims.finishedOn',
  'predicate.runDetails.metadata.finishedOn',
  'predicate.metadata.buildFinishedOn',
]

/** @param data with the members of a CDEvent's `customData` at the top */
export function capturedFacts(event: JsonObject, data: Json | undefined): ReleaseFacts | undefined {
  const type = String(event.type)
  if (at(data, 'file.name') !== undefined)
    return stated({
      run: runOf(event),
      examined: textsAt(data, 'examined'),
      statedMs: msAt(data, 'createdAt'),
      causes: causesIn(data),
    })
  if (type.startsWith('dev.cdevents.taskrun.finished.')) return stated({ run: commandRun(event, data) })
  if (type !== 'artifact.attested' && !type.includes('://')) return undefined
  const isSigned = typeof at(data, 'signed') === 'string' || undefined
  return stated({ isSigned, manifests: manifestsIn(at(data, 'claims')), statedMs: msAt(data, ...BUILD_ENDS) })
}

function stated(facts: ReleaseFacts): ReleaseFacts | undefined {
  const given = Object.entries(facts).filter(([, value]) => value !== undefined && value.length !== 0)
  return given.length > 0 ? Object.fromEntries(given) : undefined
}

/** Outside of a pipeline, `qat run` shares its trace with what its command records. */
function runOf(event: JsonObject): RunFacts | undefined {
  if (event.run !== undefined) return { id: JSON.stringify(JOB_ATTRIBUTES.map((name) => event[name])) }
  return typeof event.traceparent === 'string' ? { id: event.traceparent } : undefined
}

function commandRun(event: JsonObject, data: Json | undefined): RunFacts | undefined {
  const [run, exitCode, line] = [runOf(event), at(data, 'exitCode'), at(data, 'command')]
  if (!run || typeof exitCode !== 'number') return undefined
  // A command without --name has the name of its job, which the job's other commands share.
  const name = typeof line === 'string' ? line : (textAt(data, 'subject.content.taskName') ?? '')
  return { ...run, command: { name, exitCode } }
}

function causesIn(data: Json | undefined): Cause[] {
  const findings = [...objectsAt(data, 'worst'), ...objectsAt(data, 'further')].map((finding) => ({
    name: [textAt(finding, 'rule'), textAt(finding, 'in')].filter(Boolean).join(' in '),
    severity: textAt(finding, 'severity'),
    ...(typeof finding.version === 'string' && { version: finding.version }),
    ...(Number.isSafeInteger(finding.count) && Number(finding.count) > 1 && { count: Number(finding.count) }),
  }))
  return [...textsAt(data, 'failedTests').map((name) => ({ name })), ...findings]
}

function msAt(data: Json | undefined, ...paths: string[]): number | undefined {
  const ms = Date.parse(textAt(data, ...paths) ?? '')
  // Builders that do not know the time write the year 1 or 1970.
  return ms > 0 ? ms : undefined
}
