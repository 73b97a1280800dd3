/** Finds the rows in a proof of completeness that its questions narrowly miss (FORMATS.md, "Warnings"). */
import { toHex } from '../bytes.ts'
import { isSubjectName, KEY_KINDS, pairInKey, subjectKey, subjectNameKey } from '../ledger/epoch-rows.ts'
import { matches } from '../ledger/pattern.ts'
import type { CompleteFile } from './complete-file.ts'
import { kindAsked, kindOfType } from './complete-kinds.ts'
import type { Question } from './complete-question.ts'

const NAMED_TYPES_MAX = 3

/** The versions of an exact subject, or the subject without a version. */
export function otherSubject({ subject, subjectName }: Question): Question | undefined {
  if (subjectName !== undefined) return { subject: subjectName }
  return subject !== undefined && isSubjectName(subject) ? { subjectName: subject } : undefined
}

/** At most one message about subjects, and one about types. The caller has verified the rows. */
export function nearMissesIn({ questions, epochs }: CompleteFile): string[] {
  const keys = epochs.flatMap(({ rows }) => rows.flatMap((row) => ('digest' in row ? [row.key] : [])))
  return [missedSubject(questions, keys), missedTypes(questions, keys)].filter((each) => each !== undefined)
}

function missedSubject(questions: readonly Question[], keys: readonly Uint8Array[]): string | undefined {
  const given = new Set(
    keys
      .filter(([kind]) => kind === KEY_KINDS.subject || kind === KEY_KINDS.subjectName)
      .map((key) => toHex(key)),
  )
  for (const { subject, subjectName } of questions) {
    if (subject !== undefined && given.has(toHex(subjectNameKey(subject))))
      return `In or near this period, the ledger recorded events about versions of ${JSON.stringify(subject)}, which this question leaves out. Ask for the subject ${JSON.stringify(`${subject}@*`)}.`
    if (subjectName !== undefined && given.has(toHex(subjectKey(subjectName))))
      return `In or near this period, the ledger recorded events about ${JSON.stringify(subjectName)} without a version, which this question leaves out. Ask for that subject, too.`
  }
  return undefined
}

function missedTypes(questions: readonly Question[], keys: readonly Uint8Array[]): string | undefined {
  const kind = kindOfType(questions[0]!.type)
  if (!kind || questions.some(({ type }) => kindOfType(type) !== kind)) return undefined
  const missed = new Set<string>()
  for (const pair of keys.map(pairInKey)) {
    if (!pair || kindOfType(pair.type) !== kind) continue
    const ofSource = questions.filter(({ source = '*' }) => matches(source, pair.source))
    if (ofSource.length > 0 && !ofSource.some(({ type }) => matches(type!, pair.type))) missed.add(pair.type)
  }
  if (missed.size === 0) return undefined
  const types = [...missed].slice(0, NAMED_TYPES_MAX).map((type) => JSON.stringify(type))
  const advice = kindAsked(questions) ? 'Ask for each of them, too.' : `Ask for the kind "${kind}".`
  return `In or near this period, the ledger recorded other types of ${kind} events, which this question leaves out, such as ${types.join(', ')}. ${advice}`
}
