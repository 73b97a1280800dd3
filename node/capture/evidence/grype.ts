/** Scans in Grype's own JSON. */
import type { JsonObject } from '../../../src/json.ts'
import { at, known, objectsAt, textAt, textsAt } from '../members.ts'
import { originFacts } from './origin.ts'
import { type Finding, scanFacts, severityOfWord } from './scan.ts'

export function isGrype(report: JsonObject): boolean {
  return Array.isArray(report.matches) && textAt(report, 'descriptor.name') === 'grype'
}

export function grypeSummary(report: JsonObject): JsonObject {
  const tool = { name: 'Grype', version: textAt(report, 'descriptor.version') }
  const findings = (list: string, isSuppressed: boolean) =>
    objectsAt(report, list).map((match): Finding => {
      const level = textAt(match, 'vulnerability.severity') ?? 'Unknown'
      return {
        rule: textAt(match, 'vulnerability.id') ?? 'unnamed',
        level,
        severity: severityOfWord(level),
        identity: ['type', 'name', 'locations.0.path'].map((path) => at(match, `artifact.${path}`) ?? null),
        place: textAt(match, 'artifact.name'),
        version: textAt(match, 'artifact.version'),
        isSuppressed,
      }
    })
  const facts = scanFacts([tool], [...findings('matches', false), ...findings('ignoredMatches', true)])
  const origin = originFacts({
    // Its `manifestDigest` is not the registry's if the image came from a daemon.
    images: [...textsAt(report, 'source.target.repoDigests'), textAt(report, 'source.target.userInput')],
    imageId: textAt(report, 'source.target.imageID'),
    times: [textAt(report, 'descriptor.timestamp')],
  })
  return known({ category: textAt(report, 'source.type'), ...facts, ...origin })
}
