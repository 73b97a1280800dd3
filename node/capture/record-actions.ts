/** The six actions of an application's audit record, and the words that other systems have for them. */

/** Each with its past tense, which is the last word of a record's type. */
export const RECORD_ACTIONS = {
  read: 'read',
  create: 'created',
  update: 'updated',
  delete: 'deleted',
  export: 'exported',
  disclose: 'disclosed',
} as const

export type RecordAction = keyof typeof RECORD_ACTIONS

/** The letters are those of FHIR and Debezium. FHIR's E and SQL's COPY are missing, because they can mean several actions. */
const SYNONYMS: Readonly<Record<RecordAction, readonly string[]>> = {
  read: ['r', 'select', 'view', 'viewed', 'vread', 'search'],
  create: ['c', 'insert', 'inserted'],
  update: ['u', 'change', 'changed', 'modify', 'modified', 'edit', 'edited', 'patch'],
  delete: ['d', 'remove', 'removed', 'truncate'],
  export: ['download', 'downloaded'],
  disclose: ['disclosure'],
}

const BY_WORD: ReadonlyMap<string, RecordAction> = new Map(
  (Object.keys(RECORD_ACTIONS) as RecordAction[]).flatMap((action) =>
    [action, RECORD_ACTIONS[action], ...SYNONYMS[action]].map((word) => [word, action] as const),
  ),
)

/** The action that a word such as `SELECT`, `U` or `deleted` stands for. */
export function actionOf(word: string | undefined): RecordAction | undefined {
  return word === undefined ? undefined : BY_WORD.get(word.trim().toLowerCase())
}
