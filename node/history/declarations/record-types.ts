/** The types of applications' audit records: `data.updated`, or an own one such as `hospital.chart.updated`. */
import type { EvidenceKind } from '../../capture/declaration.ts'
import { RECORD_ACTIONS, type RecordAction } from '../../capture/record-actions.ts'

/** Who exports data has also read it. */
export const RECORD_KINDS: Readonly<Record<RecordAction, readonly [EvidenceKind, ...EvidenceKind[]]>> = {
  read: ['read of protected data'],
  create: ['creation of protected data'],
  update: ['change of protected data'],
  delete: ['deletion of protected data'],
  export: ['export of protected data', 'read of protected data'],
  disclose: ['disclosure of protected data'],
}

/** Few, because the proof of a gap needs two questions for each. */
const WORDS: ReadonlyMap<string, RecordAction> = new Map([
  ...(Object.keys(RECORD_ACTIONS) as RecordAction[]).flatMap((action) =>
    [action, RECORD_ACTIONS[action]].map((word) => [word, action] as const),
  ),
  ['viewed', 'read'],
  ['changed', 'update'],
])

export interface RecordType {
  readonly action: RecordAction
  /** The type says that it is about data. Others, such as `ticket.created`, count only if `data.action` agrees. */
  readonly isOfData: boolean
  /** The words after the action, such as `denied`. */
  readonly words: readonly string[]
}

export function recordTypeOf(type: string): RecordType | undefined {
  const words = type.toLowerCase().split('.')
  const isAction = (word: string, i: number) => i > 0 && WORDS.has(word)
  const ofData = words.findIndex((word, i) => isAction(word, i) && ['data', 'record'].includes(words[i - 1]!))
  const place = ofData < 0 ? words.findLastIndex(isAction) : ofData
  if (place < 0) return undefined
  return { action: WORDS.get(words[place]!)!, isOfData: ofData > 0, words: words.slice(place + 1) }
}

/** The patterns of all types of records that can be evidence of this kind. */
export function recordPatternsOf(kind: EvidenceKind): string[] {
  return [...WORDS].flatMap(([word, action]) =>
    RECORD_KINDS[action].includes(kind) ? [`*.${word}`, `*.${word}.*`] : [],
  )
}
