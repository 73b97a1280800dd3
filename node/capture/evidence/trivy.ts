/** Scans in Trivy's own JSON: of images, folders and repositories, and of clusters. */
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, textAt, textsAt } from '../members.ts'
import { originFacts } from './origin.ts'
import { type Finding, scanFacts, severityOfWord } from './scan.ts'

const LISTS = ['Vulnerabilities', 'Misconfigurations', 'Secrets', 'Licenses'] as const

/** Where the resources of a cluster are: in new versions, in summaries, and in old versions. */
const CLUSTER_LISTS = ['Resources', 'Findings', 'Vulnerabilities', 'Misconfigurations'] as const

export function isTrivy(report: JsonObject): boolean {
  return (
    (report.SchemaVersion === 2 && (report.ArtifactName !== undefined || Array.isArray(report.Results))) ||
    legacyTrivy([...objectsAt(report, 'Results')]) !== undefined ||
    (typeof report.ClusterName === 'string' && CLUSTER_LISTS.some((list) => Array.isArray(report[list])))
  )
}

/** Before version 0.20, a report was only the list of its results. Undefined for other lists. */
export function legacyTrivy(list: Json[]): JsonObject | undefined {
  const isResult = (each: Json) =>
    isObject(each) && typeof each.Target === 'string' && ['Type', ...LISTS].some((name) => name in each)
  return list.some(isResult) ? { SchemaVersion: 2, Results: list } : undefined
}

export function trivySummary(report: JsonObject): JsonObject {
  const resources = CLUSTER_LISTS.flatMap((list) => objectsAt(report, list))
  const ofCluster = resources.flatMap((resource) => {
    const { Namespace = null, Kind = null, Name = null } = resource
    return resultsIn(resource, [Namespace, Kind, Name])
  })
  const tools = [{ name: 'Trivy', version: textAt(report, 'Trivy.Version') }]
  const facts = scanFacts(tools, [...resultsIn(report, null), ...ofCluster])
  return known({
    category: textAt(report, 'ArtifactType'),
    ...facts,
    ...originFacts({
      images: [...textsAt(report, 'Metadata.RepoDigests'), textAt(report, 'ArtifactName')],
      imageId: textAt(report, 'Metadata.ImageID'),
      commits: [textAt(report, 'Metadata.Commit')],
      times: [textAt(report, 'CreatedAt')],
    }),
    incomplete: resources.some((resource) => resource.Error) || undefined,
  })
}

function resultsIn(holder: JsonObject, resource: Json): Finding[] {
  return objectsAt(holder, 'Results').flatMap((result) => {
    // The target of packages of the system names the image and its version.
    const target = result.Class === 'os-pkgs' ? null : (result.Target ?? null)
    const findingOf = (found: JsonObject, isSuppressed: boolean): Finding => {
      const level = textAt(found, 'Severity') ?? 'UNKNOWN'
      return {
        rule: textAt(found, 'VulnerabilityID', 'RuleID', 'ID', 'Name') ?? 'unnamed',
        level,
        severity: severityOfWord(level),
        identity: [resource, target, found.PkgName ?? null, found.PkgPath ?? null],
        place: textAt(found, 'PkgName') ?? textAt(result, 'Target'),
        version: textAt(found, 'InstalledVersion'),
        isSuppressed,
      }
    }
    const listed = LISTS.flatMap((list) => objectsAt(result, list)).filter(({ Status }) => Status !== 'PASS')
    // What .trivyignore and VEX documents exclude.
    const modified = objectsAt(result, 'ExperimentalModifiedFindings').map((each) => at(each, 'Finding'))
    return [
      ...listed.map((found) => findingOf(found, found.Status === 'EXCEPTION')),
      ...modified.filter(isObject).map((found) => findingOf(found, true)),
    ]
  })
}
