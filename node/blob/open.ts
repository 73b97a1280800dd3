import { type BlobOptions, BlobStore } from './blob-store.ts'
import type { Driver } from './driver.ts'

export interface OpenOptions extends BlobOptions {
  /** If a directory must be created, only its owner gets access. */
  readonly isPrivate?: boolean
}

/**
 * Loads only the SDK that the address needs, and sends no request yet. Throws OperationError `usage`.
 * @param address a directory, `s3://bucket/prefix`, or the URL of an Azure container
 */
export async function openBlobStore(address: string, options?: OpenOptions): Promise<BlobStore> {
  return new BlobStore(await driverFor(address, options?.isPrivate), options)
}

async function driverFor(address: string, isPrivate?: boolean): Promise<Driver> {
  if (/^s3:/i.test(address)) return (await import('./s3.ts')).openS3(address)
  if (/^https?:/i.test(address)) return (await import('./azure.ts')).openAzure(address)
  return new (await import('./directory.ts')).Directory(address, isPrivate)
}
