/** The member `postgres` of qat.yaml: the outbox tables that this node reads. */
import { join } from 'node:path'
import { type Static, Type } from 'typebox'
import { errorMessage } from '../../../src/errors.ts'
import { isUriReference } from '../../../src/ledger/uri.ts'
import { FILES, FolderError } from '../../folder/layout.ts'
import { text } from '../../platform/setting.ts'
import { loadMapping, type Mapping, MappingSetting } from '../common/mapping.ts'

const OutboxSetting = Type.Object(
  {
    from: text('The address of the database: postgres://USER@HOST/DATABASE'),
    table: text('The table, as SQL names it. The node deletes the rows that it has recorded'),
    source: text('The source of the events, such as //hospital'),
    mapping: Type.Optional(MappingSetting),
  },
  { additionalProperties: false },
)

export const PostgresConfig = Type.Object(
  { outboxes: Type.Array(OutboxSetting, { maxItems: 16, description: 'The outbox tables' }) },
  {
    additionalProperties: false,
    description: 'Tables in PostgreSQL whose rows this node moves into the ledger',
  },
)

export interface OutboxConfig extends Omit<Static<typeof OutboxSetting>, 'mapping'> {
  /** Without one, each column is the field of its name. */
  readonly mapping?: Mapping
}

/** Throws FolderError, which names the file and the field. */
export function readOutboxes(
  dir: string,
  { outboxes }: Static<typeof PostgresConfig>,
): readonly OutboxConfig[] {
  return outboxes.map(({ from, table, source, mapping }, i) => {
    const refuse = (why: string): FolderError =>
      new FolderError(
        'folder-damaged',
        `${join(dir, FILES.config)} is not usable: "postgres.outboxes[${i}]": ${why}`,
      )
    if (!/^postgres(ql)?:\/\/./i.test(from))
      throw refuse('"from" must be an address such as "postgres://qat@db.example/hospital".')
    if (!isUriReference(source) || source.includes('*'))
      throw refuse('"source" must be an address without "*", such as "//hospital".')
    if (outboxes.findIndex((other) => other.from === from && other.table === table) < i)
      throw refuse('This table is listed twice. Remove one of the two.')
    try {
      return { from, table, source, ...(mapping && { mapping: loadMapping(dir, mapping) }) }
    } catch (error) {
      throw refuse(errorMessage(error))
    }
  })
}
