/** The error for a file of a LevelDB directory that is missing, or is not what was written. */
import { join } from 'node:path'
import { QatError } from '../../../src/errors.ts'

export class CorruptFile extends QatError<'store-damaged'> {
  readonly file: string
  /** Continues a sentence that begins with the name of the file. */
  readonly what: string

  constructor(directory: string, file: string, what: string) {
    super('store-damaged', `${join(directory, file)} ${what}.`, { file })
    this.file = file
    this.what = what
  }
}
