/**
 * What the ledger holds of a scan, the same for every scanner: counts on one scale of severities, and short
 * fingerprints by which two scans can be compared. ../README.md describes it.
 */
import { toBase64, toHex, utf8 } from '../../../src/bytes.ts'
import { sha256 } from '../../../src/crypto/hash.ts'
import { FormatError } from '../../../src/errors.ts'
import { canonicalJson, isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { known, tally } from '../members.ts'

/** The worst first. */
export const SEVERITIES = ['critical', 'high', 'medium', 'low', 'info'] as const
export type Severity = (typeof SEVERITIES)[number]

export interface Finding {
  readonly rule: string
  /** The severity in the tool's own words. */
  readonly level: string
  /** Undefined if nobody has rated it. It may be bad, so it counts as medium. */
  readonly severity: Severity | undefined
  /** What stays the same while the finding exists, beside its rule. No lines, versions, messages, code or secrets. */
  readonly identity: Json
  /** The package or file that has it. */
  readonly place?: string | undefined
  /** Of the package. */
  readonly version?: string | undefined
  /** The report says that it is accepted, false or not exploitable. */
  readonly isSuppressed?: boolean
}

export interface Tool {
  readonly name: string | undefined
  readonly version: string | undefined
}

/** Nobody can find another finding with a given fingerprint of 72 bits, to hide it behind an old one. */
export const FINGERPRINT_CHARS = 12
const FINGERPRINT_BYTES = 9
export const UNRATED: Severity = 'medium'
const FINGERPRINTS_MAX = 2_000
const RULES_BYTES_MAX = 8_000
const LEVELS_MAX = 20
const TOOLS_MAX = 20
const WORST_MAX = 10
const FURTHER_BYTES_MAX = 8_000
/** More than fit into these bytes. */
const NAMED_MAX = 300
/** An entry has room for 44,000, with the file's description and the pipeline's context. */
const FACTS_BYTES_MAX = 34_000
const NAME_CHARS_MAX = 120
/** Their fingerprints take some seconds. */
const FINDINGS_MAX = 500_000

/** With all fingerprints, also if an entry cannot hold them. Throws FormatError if there are too many findings. */
export function scanFacts(tools: readonly Tool[], findings: readonly Finding[]): JsonObject {
  if (findings.length > FINDINGS_MAX)
    throw new FormatError('too-large', `The report has more than ${FINDINGS_MAX} findings.`)
  const open = findings.filter(({ isSuppressed }) => !isSuppressed)
  const suppressed = findings.length - open.length
  const bySeverity = SEVERITIES.map((severity) => {
    return [severity, fingerprintsOf(open.filter((each) => (each.severity ?? UNRATED) === severity))] as const
  })
  const named = worstIn(open)
  return {
    tools: tools
      .filter(({ name }) => name !== undefined)
      .slice(0, TOOLS_MAX)
      .map(({ name, version }) => known({ name, version })),
    results: findings.length,
    severities: Object.fromEntries(bySeverity.map(([severity, { length }]) => [severity, length])),
    ...(suppressed > 0 && { suppressed }),
    findings: tally(
      findings.map(({ level }) => level),
      LEVELS_MAX,
    ),
    rules: rulesOf(findings),
    ...(open.length > 0 && { worst: named.slice(0, WORST_MAX) }),
    ...(named.length > WORST_MAX && { further: firstThatFit(named.slice(WORST_MAX), FURTHER_BYTES_MAX) }),
    fingerprints: Object.fromEntries(
      bySeverity.map(([severity, fingerprints]) => [severity, fingerprints.join('')]),
    ),
    resultsDigest: toHex(sha256(utf8(bySeverity.flatMap(([, fingerprints]) => fingerprints).join('')))),
  }
}

/** The facts with as many fingerprints as an entry has room for: those of the worst findings. */
export function fittedToEntry(facts: JsonObject): JsonObject {
  const { fingerprints } = facts
  if (!isObject(fingerprints)) return facts
  let room = FINGERPRINTS_MAX * FINGERPRINT_CHARS
  const listed = SEVERITIES.flatMap((severity) => {
    const some = String(fingerprints[severity]).slice(0, room)
    room -= some.length
    return some === '' ? [] : [[severity, some]]
  })
  const { further, ...fitted }: JsonObject = { ...facts, fingerprints: Object.fromEntries(listed) }
  if (!Array.isArray(further)) return fitted
  return { ...fitted, further: firstThatFit(further, FACTS_BYTES_MAX - bytesOf(fitted)) }
}

const bytesOf = (value: Json) => utf8(JSON.stringify(value)).length

export function firstThatFit<T extends Json>(items: readonly T[], bytes: number): T[] {
  let room = bytes
  const end = items.findIndex((item) => {
    room -= bytesOf(item) + 1
    return room < 0
  })
  return items.slice(0, end < 0 ? undefined : end)
}

/** One for each finding of a severity, in ascending order. */
function fingerprintsOf(findings: readonly Finding[]): string[] {
  const seen = new Map<string, number>()
  return findings
    .map(({ rule, identity }) => {
      const hash = sha256(canonicalJson([rule, identity]))
      const fingerprint = startOf(hash)
      const number = (seen.get(fingerprint) ?? 0) + 1
      seen.set(fingerprint, number)
      return number === 1 ? fingerprint : startOf(sha256(hash, utf8(String(number))))
    })
    .sort()
}

const startOf = (hash: Uint8Array) => toBase64(hash.subarray(0, FINGERPRINT_BYTES))

/** The findings that a refusal names, and that an exception can cover. */
function worstIn(open: readonly Finding[]): JsonObject[] {
  // The end of a rule's id or of a path says most.
  const short = (name: string) =>
    name.length > NAME_CHARS_MAX ? `…${name.slice(-NAME_CHARS_MAX).toWellFormed()}` : name
  const named = new Map<string, JsonObject>()
  for (const severity of SEVERITIES)
    for (const { rule, place, version, severity: own = UNRATED } of open) {
      if (own !== severity) continue
      const key = `${severity} ${rule} ${place} ${version}`
      const same = named.get(key)
      if (same) named.set(key, { ...same, count: Number(same.count ?? 1) + 1 })
      else if (named.size < NAMED_MAX)
        named.set(
          key,
          known({
            rule: short(rule),
            in: place && short(place),
            version: version && short(version),
            severity,
          }),
        )
    }
  return [...named.values()]
}

/** How many findings each rule has: those with the worst findings first, then the most frequent ones. */
function rulesOf(findings: readonly Finding[]): JsonObject {
  const rules = new Map<string, { worst: number; count: number }>()
  for (const { rule, severity = UNRATED } of findings) {
    const found = rules.get(rule) ?? { worst: SEVERITIES.length, count: 0 }
    const worst = Math.min(found.worst, SEVERITIES.indexOf(severity))
    rules.set(rule, { worst, count: found.count + 1 })
  }
  const sorted = [...rules].sort(
    ([a, one], [b, other]) => one.worst - other.worst || other.count - one.count || (a < b ? -1 : 1),
  )
  let room = RULES_BYTES_MAX
  return Object.fromEntries(
    sorted
      .filter(([rule]) => {
        room -= utf8(JSON.stringify(rule)).length
        return room >= 0
      })
      .map(([rule, { count }]) => [rule, count]),
  )
}

const WORDS: Readonly<Record<string, Severity>> = {
  blocker: 'critical',
  critical: 'critical',
  'very high': 'critical',
  error: 'high',
  important: 'high',
  high: 'high',
  moderate: 'medium',
  medium: 'medium',
  warning: 'medium',
  low: 'low',
  minor: 'low',
  note: 'low',
  info: 'info',
  informational: 'info',
  negligible: 'info',
  none: 'info',
}

/** For the words of most tools. Undefined for others, such as "unknown". */
export function severityOfWord(word: string | undefined): Severity | undefined {
  const lower = word?.toLowerCase() ?? ''
  return Object.hasOwn(WORDS, lower) ? WORDS[lower] : undefined
}

/** For scores of CVSS, by the scale of its specification (CVSS 4.0, section 6). Undefined for what is no score. */
export function severityOfScore(score: number): Severity | undefined {
  if (!(score >= 0 && score <= 10)) return undefined
  return score >= 9 ? 'critical' : score >= 7 ? 'high' : score >= 4 ? 'medium' : score > 0 ? 'low' : 'info'
}

/** The worst of several ratings, of which some may be missing. */
export function worstOf(severities: readonly (Severity | undefined)[]): Severity | undefined {
  return SEVERITIES.find((severity) => severities.includes(severity))
}

/** Such as `app` for `app@1.2`, and `pkg:npm/app` for `pkg:npm/app@1.2?os=linux`. */
export function withoutVersion(name: string): string {
  return (name.startsWith('pkg:') ? name.replace(/[?#].*$/s, '') : name).replace(/(?<=[^/])@[^@/]*$/, '')
}
