/** Checks the data of a record by its schema. */

import { FormatError } from '../../../src/errors.ts'
import type { Json } from '../../../src/json.ts'
import { compileSchema } from '../../platform/compile-schema.ts'
import type { RecordName } from './record-types.ts'
import { RECORDS } from './schemas.ts'

/** Throws FormatError bad-event, which names the member that is wrong. */
export function checkRecord(name: RecordName, data: Json): void {
  const fits = compileSchema(RECORDS[name])
  if (fits(data)) return
  const [error] = fits.errors ?? []
  const where = error?.instancePath ? `"${error.instancePath.slice(1)}"` : 'The data'
  const extra = error?.params.additionalProperty
  const what = extra === undefined ? (error?.message ?? 'is invalid') : `must not have the member "${extra}"`
  throw new FormatError(
    'bad-event',
    `${where} ${what}. See docs/guides/quantum.md for the members of ${name}.`,
  )
}
