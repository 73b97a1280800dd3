/** Reads and writes the files of disclosures. */
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { Disclosure } from '../../src/ledger/sealed.ts'
import { DISCLOSURES_BYTES_MAX, type Disclosures, disclosuresIn } from '../../src/light/disclosures.ts'
import { inFile, readJsonInput, reasonOf } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'

/** Joins the files. Nothing in them is verified yet. */
export async function readDisclosures(paths: readonly string[] = []): Promise<Disclosures> {
  const files = await Promise.all(
    paths.map(async (path) => {
      const json = await readJsonInput(path, DISCLOSURES_BYTES_MAX)
      return inFile(path, () => disclosuresIn(json))
    }),
  )
  return {
    salts: [...new Set(files.flatMap(({ salts }) => salts))],
    values: files.flatMap(({ values }) => values),
  }
}

/** Creates a file that only its owner can read. Throws OperationError `file`. */
export async function writeDisclosure(path: string, content: Disclosure | Disclosures): Promise<void> {
  try {
    await mkdir(dirname(path), { recursive: true })
    await writeFile(path, `${JSON.stringify(content)}\n`, { flag: 'wx', mode: 0o600 })
  } catch (cause) {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
}
