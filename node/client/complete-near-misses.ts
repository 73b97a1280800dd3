/** Adds the rows that a question narrowly misses to its proof, so that every verifier warns of them. Runs in browsers, too. */
import { sha256 } from '../../src/crypto/hash.ts'
import { errorCode } from '../../src/errors.ts'
import { decodePostings, pairInKey } from '../../src/ledger/epoch-rows.ts'
import { isPseudonym } from '../../src/ledger/pseudonym.ts'
import { type Listed, listEpoch } from '../../src/light/complete.ts'
import type { CompleteFile, EpochProof, GivenRow } from '../../src/light/complete-file.ts'
import { kindOfType, questionsOfKind } from '../../src/light/complete-kinds.ts'
import type { Question } from '../../src/light/complete-question.ts'
import { showsNames } from '../../src/light/complete-rows.ts'
import { otherSubject } from '../../src/light/near-misses.ts'
import { type Call, fetchEpochs } from './complete-epochs.ts'

/** A few examples suffice for a warning, and each one discloses rows. */
const EXAMPLES_MAX = 3

/**
 * Adds only keys and digests, and only if a wider question lists more entries in the period. Throws ProofError or FormatError.
 * @param file its questions differ only in their types or pseudonyms
 * @param hasNames whether the node answers questions for the name of a subject
 */
export async function withNearMisses(
  call: Call,
  file: CompleteFile,
  list: readonly Listed[],
  hasNames: boolean,
): Promise<CompleteFile> {
  const first = file.questions[0]!
  // A pseudonym has no versions, and further rows would be about other people.
  if (isPseudonym(first.subject)) return file
  const { subject: _subject, subjectName: _name, ...rest } = first
  const [kind, other] = [kindOfType(first.type), hasNames ? otherSubject(first) : undefined]
  const wider = [first, ...(other ? [{ ...rest, ...other }] : [])].flatMap((each) =>
    kind ? questionsOfKind(kind, each) : [each],
  )
  if (wider.length === file.questions.length) return file

  const listed = new Set(list.map(({ index }) => index))
  const types = new Map<string, Question>()
  const affected = new Set<number>()
  let isSubjectMissed = false
  for (const epoch of (await epochsFor(call, file, wider)).values()) {
    const questions = wider.filter(({ subjectName }) => subjectName === undefined || showsNames(epoch))
    const missed = listEpoch(epoch, { ...file, questions }).filter(({ index }) => !listed.has(index))
    if (missed.length === 0) continue
    affected.add(epoch.record.number)
    isSubjectMissed ||= missed.some((each) =>
      each.questions.some((i) => questions[i]!.subject !== first.subject),
    )
    if (kind) for (const pair of pairsOf(epoch, missed)) types.set(pair.type, pair)
  }
  if (affected.size === 0) return file

  const examples = [...[...types.values()].slice(0, EXAMPLES_MAX), ...(isSubjectMissed ? [other!] : [])]
  const extended = await epochsFor(call, file, [...file.questions, ...examples])
  const epochs = file.epochs.map((epoch) => {
    const more = affected.has(epoch.record.number) && extended.get(epoch.record.number)
    return more ? withRowsOf(more, epoch) : epoch
  })
  return { ...file, epochs }
}

/** The file's epochs for other questions, by number. None if the answer is too large, which must not prevent the proof. */
async function epochsFor(
  call: Call,
  { from, to, epochs: own }: CompleteFile,
  questions: readonly Question[],
): Promise<Map<number, EpochProof>> {
  try {
    const { epochs } = await fetchEpochs(call, { questions, from, to })
    const wanted = epochs.filter(({ record }) => record.number >= own[0]!.record.number)
    return new Map(wanted.map((epoch) => [epoch.record.number, epoch]))
  } catch (error) {
    if (errorCode(error) === 'usage' || errorCode(error) === 'invalid-params') return new Map()
    throw error
  }
}

function pairsOf(
  { record, rows }: EpochProof,
  entries: readonly Listed[],
): { source: string; type: string }[] {
  const offsets = new Set(entries.map(({ index }) => index - record.first))
  return rows
    .filter(
      (row) => 'postings' in row && decodePostings(row.postings).some(({ offset }) => offsets.has(offset)),
    )
    .flatMap(({ key }) => pairInKey(key) ?? [])
}

function withRowsOf({ rows, hashes }: EpochProof, own: EpochProof): EpochProof {
  const known = new Map(own.rows.map((row) => [row.at, row]))
  const closed = (row: GivenRow): GivenRow =>
    'postings' in row ? { at: row.at, key: row.key, digest: sha256(row.postings) } : row
  return { record: own.record, rows: rows.map((row) => known.get(row.at) ?? closed(row)), hashes }
}
