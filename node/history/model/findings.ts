/** Checks the open findings of scans against the limits of a requirement. */
import { SEVERITIES, type Severity } from '../../capture/evidence/scan.ts'
import type { Cause } from '../../capture/release-facts.ts'
import { counted } from '../../platform/text.ts'
import { relianceOf } from '../declarations/exceptions.ts'
import type { EvidenceItem } from '../groups.ts'
import type { RecordedEvent } from '../recorded-event.ts'
import { firstOfEach, seriesOf } from '../series.ts'
import { NO_COVER, type ReleaseExceptions, withNotes } from './release-exceptions.ts'
import type { Cover, Requirement, Verdict } from './requirement.ts'

const CAUSES_SHOWN = 3

type Limits = NonNullable<Requirement['findings']>

/** Such as " It names login, logout and others.", or nothing if the report names no failed test or finding. */
export const causesOf = ({ facts }: RecordedEvent): string => namesOf(facts?.causes ?? [])

function namesOf(causes: readonly Cause[]): string {
  const names = [...new Set(causes.map(({ name }) => name))]
  const more = names.length > CAUSES_SHOWN ? ' and others' : ''
  return names.length === 0 ? '' : ` It names ${names.slice(0, CAUSES_SHOWN).join(', ')}${more}.`
}

export function toolOf({ scan, report, series, source }: RecordedEvent): string {
  return scan?.tools.join(' and ') || report?.path || report?.name || series || source
}

/**
 * @param current the scans in force
 * @param heard all items of the requirement, the newest first
 * @param met the verdict if the findings are within the limits
 */
export function checkFindings(
  requirement: Requirement,
  current: readonly EvidenceItem[],
  heard: readonly EvidenceItem[],
  met: Verdict,
  exceptions: ReleaseExceptions | undefined,
): Verdict {
  const { evidence, findings } = requirement
  if (findings === undefined) return met
  const coverOf = (cause: Cause) => exceptions?.ofFinding(cause, requirement) ?? NO_COVER
  const verdicts: Verdict[] = []
  for (const event of current) {
    if (event.scan) verdicts.push(...tooMany(event, findings, coverOf), ...tooManySuppressed(event, findings))
    else if (!current.some((other) => hasFindingsOf(event, other)))
      verdicts.push({
        against: `The ${evidence} of ${toolOf(event)} does not count findings by severity.`,
        events: [event],
      })
  }
  for (const open of firstOfEach(heard, seriesOf).filter(({ isOpenFinding }) => isOpenFinding)) {
    const against = `${open.subject} is an open finding that no scan counts.`
    const { notes, ...cover } = coverOf({ name: open.subject })
    verdicts.push(
      cover.exceptions.length > 0
        ? { ...cover, despite: against }
        : withNotes({ against, events: [open] }, notes),
    )
  }
  const all = [met, ...verdicts]
  return (
    verdicts.find(({ against }) => against !== undefined) ?? {
      ...verdicts[0],
      ...relianceOf(all),
      events: [...new Set(all.flatMap(({ events }) => events))],
    }
  )
}

/** SonarQube tells first that it has scanned. The node then asks for the findings, and records them as another event. */
function hasFindingsOf({ index, reporter, source, subject }: RecordedEvent, later: RecordedEvent): boolean {
  return (
    later.scan !== undefined &&
    later.isByPlatform === true &&
    later.index > index &&
    later.reporter === reporter &&
    later.source === source &&
    later.subject === subject
  )
}

const allowed = (limit: number) => `${limit} ${limit === 1 ? 'is' : 'are'} allowed.`

function tooManySuppressed(event: RecordedEvent, { suppressed: limit }: Limits): Verdict[] {
  const { suppressed } = event.scan!
  if (limit === undefined || suppressed <= limit) return []
  return [
    {
      against: `${toolOf(event)} has ${counted(suppressed, 'suppressed finding')}. ${allowed(limit)}`,
      events: [event],
    },
  ]
}

/** One verdict for each exceeded limit. It also covers the worse severities that have none: `high: 0` forbids critical findings. */
function tooMany(event: RecordedEvent, limits: Limits, coverOf: (cause: Cause) => Cover): Verdict[] {
  const { severities } = event.scan!
  const pending: Severity[] = []
  return SEVERITIES.flatMap((severity): Verdict | [] => {
    if (severities[severity] > 0) pending.push(severity)
    const limit = limits[severity]
    if (limit === undefined) return []
    const limited = pending.splice(0)
    const total = limited.reduce((sum, each) => sum + severities[each], 0)
    if (total <= limit) return []
    const named = (event.facts?.causes ?? [])
      .filter((cause) => limited.some((each) => each === cause.severity))
      .map((cause) => ({ ...cause, ...coverOf(cause) }))
    const covered = named.filter(({ exceptions }) => exceptions.length > 0)
    const left = total - covered.reduce((sum, { count = 1 }) => sum + count, 0)
    const sentence = (count: number, causes: readonly Cause[]) =>
      `${toolOf(event)} has ${counted(count, `open ${limited.join(' or ')} finding`)}${count < total ? ' without an exception' : ''}. ${allowed(limit)}${namesOf(causes)}`
    if (left <= limit)
      return {
        ...relianceOf(covered),
        events: covered.flatMap(({ events }) => events),
        despite: sentence(total, named),
      }
    const open = named.filter((each) => !covered.includes(each))
    return withNotes(
      { against: sentence(left, open), events: [event] },
      open.flatMap(({ notes }) => notes),
    )
  })
}
