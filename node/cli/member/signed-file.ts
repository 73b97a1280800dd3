/** Reads and writes files that admins exchange: member records, and operations with their signatures. */

import { writeFile } from 'node:fs/promises'
import { RefusedError } from '../../../src/errors.ts'
import { type Member, memberFromJson } from '../../../src/ledger/member.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import {
  encodeOperation,
  isSameOperation,
  mergeCopies,
  type Operation,
  operationFromJson,
  STEPS_MAX,
} from '../../client/membership/api.ts'
import { replaceFile } from '../../platform/durable-file.ts'
import { inFile, readJsonInput, reasonOf } from '../../platform/files.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { systemCode } from '../../platform/system-code.ts'

/** Other tools may have added white space, so the limit is twice that of the entries. */
const OPERATION_BYTES_MAX = 2 * STEPS_MAX * ENTRY_BYTES_MAX

/** Throws OperationError `file`. */
export async function readRecords(paths: readonly string[]): Promise<Member[]> {
  const records: Member[] = []
  for (const path of paths) {
    const value = await readJsonInput(path, ENTRY_BYTES_MAX)
    records.push(inFile(path, () => memberFromJson(value)))
  }
  return records
}

export async function readOperation(path: string): Promise<Operation> {
  const value = await readJsonInput(path, OPERATION_BYTES_MAX)
  return inFile(path, () => operationFromJson(value))
}

/** Reads copies of one operation, and merges them. Throws RefusedError `bad-change` if one holds another operation. */
export async function readCopies(paths: readonly string[]): Promise<Operation> {
  const copies: Operation[] = []
  for (const path of paths) {
    const copy = await readOperation(path)
    if (!isSameOperation(copies[0] ?? copy, copy)) {
      const message = `${paths[0]} and ${path} are not copies of the same operation, so their signatures cannot be merged. Nothing was sent. All admins must sign copies of one file.`
      throw new RefusedError('bad-change', message, { path })
    }
    copies.push(copy)
  }
  return mergeCopies(copies)
}

/** Writes an operation to a new file. With `replace`, replaces the file atomically. */
export async function writeOperation(path: string, operation: Operation, replace = false): Promise<void> {
  const bytes = encodeOperation(operation)
  try {
    if (!replace) return await writeFile(path, bytes, { flag: 'wx' })
    await replaceFile(path, bytes)
  } catch (cause) {
    const taken = systemCode(cause) === 'EEXIST'
    const why = taken ? 'it already exists' : reasonOf(cause)
    throw new OperationError('file', `${path} could not be written: ${why}.`, { path }, { cause })
  }
}
