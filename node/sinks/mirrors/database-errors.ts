/** Why the database of a mirror cannot be used, and what to do about it. */
import { explainFault, type Fault } from '../../platform/database-faults.ts'
import { MirrorError } from './mirror-target.ts'

export const CREATE_UTF8 =
  'Create a database in UTF-8 (createdb --encoding UTF8 --locale C --template template0 NAME)'

const FAULTS: readonly Fault[] = [
  {
    codes: ['22P05'],
    advice: `Its encoding lacks a character of an event. ${CREATE_UTF8}, copy the mirror into it with pg_dump, and use that one.`,
  },
  {
    codes: ['42501', 13],
    advice:
      'The user lacks privileges. Writing a mirror requires the privilege to create tables and indexes, ' +
      'and comparing it the privilege to read all rows.',
  },
  {
    // Unknown columns, no place for a row, or a view, an index or a validator that does not let it in.
    codes: ['42703', '42P17', '42809', '23505', '23514', 11_000, 121, 166],
    advice:
      'Its tables differ from those that qat created: "qat export mirror verify" names what differs. If ' +
      'they belong to another program, give the mirror a database of its own.',
  },
]

/** Runs `work`. Throws MirrorError, without the password. */
export async function explained<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work()
  } catch (error) {
    if (error instanceof MirrorError) throw error
    const { code, message } = explainFault(name, error, FAULTS)
    throw new MirrorError(code, message, {}, { cause: error })
  }
}
