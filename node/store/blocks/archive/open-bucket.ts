/** Opens the address of an archive. */
import type { BlobStore } from '../../../blob/blob-store.ts'
import { openBlobStore } from '../../../blob/open.ts'
import { OperationError } from '../../../platform/operation-error.ts'

/** A query or a user name. A secret key of S3 may contain slashes, and a prefix may contain an at sign. */
const CREDENTIALS = /^(https?:.*[?@]|s3:\/\/([^/]*:.*|[^/]*)@)/i

/** Addresses appear in logs, errors and the status. Throws OperationError `usage`. */
export function refuseCredentials(address: string, what: string): void {
  if (!CREDENTIALS.test(address)) return
  const instead = /^s3:/i.test(address)
    ? 'AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY'
    : 'AZURE_STORAGE_CONNECTION_STRING'
  throw new OperationError('usage', `${what} must not have credentials. Set ${instead}.`)
}

/** Sends no request yet. Throws OperationError `usage`. */
export async function openBucket(address: string): Promise<BlobStore> {
  refuseCredentials(address, 'The address of an archive')
  return openBlobStore(address, { isPrivate: true })
}
