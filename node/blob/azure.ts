/** A container of Azure Blob Storage. */
import type { BlobItem, ContainerClient } from '@azure/storage-blob'
import { errorMessage } from '../../src/errors.ts'
import { OperationError } from '../platform/operation-error.ts'
import type { BlobEntry, Driver, Failure } from './driver.ts'
import { isTemporary, optionalSdk } from './sdk.ts'

/** @param url such as `https://acme.blob.core.windows.net/insights-activity-logs` */
export async function openAzure(url: string): Promise<Driver> {
  const client = await clientFor(url)
  return {
    name: url,
    prefix: '',
    isLocal: false,
    explain,

    async list(prefix, isDeep, continuationToken, abortSignal) {
      const options = { prefix, abortSignal }
      const listing = isDeep ? client.listBlobsFlat(options) : client.listBlobsByHierarchy('/', options)
      const { value } = await listing.byPage(continuationToken ? { continuationToken } : {}).next()
      const { blobItems = [], blobPrefixes = [] } = value.segment as Segment
      const entries: BlobEntry[] = [
        ...blobPrefixes.map(({ name }) => ({ path: name, version: async () => undefined })),
        ...blobItems.map(({ name, properties }) => ({ path: name, version: async () => properties.etag })),
      ]
      return { entries, next: value.continuationToken }
    },

    async open(path, abortSignal) {
      const blob = client.getBlobClient(path)
      const found = await blob.getProperties({ abortSignal }).catch((error: unknown) => {
        if (codeOf(error) === 'BlobNotFound') return undefined
        throw error
      })
      if (!found) return undefined
      const { contentLength: size = 0, createdOn, metadata = {} } = found
      return {
        size,
        createdMs: createdOn?.getTime(),
        metadata,
        // What is appended meanwhile is left for the next reader.
        async read(from, until) {
          const { readableStreamBody } = await blob.download(from, size - from, { abortSignal: until })
          return readableStreamBody as AsyncIterable<Buffer>
        },
        close: async () => {},
      }
    },

    async range(path, start, end, abortSignal) {
      try {
        const found = await client.getBlobClient(path).download(start, end - start, { abortSignal })
        return found.readableStreamBody as AsyncIterable<Buffer>
      } catch (error) {
        if (codeOf(error) === 'BlobNotFound') return undefined
        if (codeOf(error) === 'InvalidRange') return []
        throw error
      }
    },

    async write(path, bytes, headers, abortSignal) {
      const blobHTTPHeaders = headers
        ? { blobContentType: headers.type, blobCacheControl: headers.cacheControl }
        : {}
      await client.getBlockBlobClient(path).upload(bytes, bytes.length, { blobHTTPHeaders, abortSignal })
    },

    async remove(path, abortSignal) {
      await client.getBlobClient(path).deleteIfExists({ abortSignal })
    },

    async purge(path, abortSignal) {
      const blob = client.getBlobClient(path)
      const kept = async () => {
        const listing = client.listBlobsFlat({
          prefix: path,
          includeVersions: true,
          includeDeleted: true,
          abortSignal,
        })
        return (await Array.fromAsync(listing)).filter(({ name }) => name === path)
      }
      await blob.deleteIfExists({ deleteSnapshots: 'include', abortSignal })
      for (const { versionId, deleted } of await kept()) {
        if (versionId !== undefined && !deleted)
          await blob.withVersion(versionId).deleteIfExists({ abortSignal })
      }
      if ((await kept()).length > 0) throw new Error('soft delete keeps it until its retention period ends')
    },
  }
}

interface Segment {
  readonly blobItems?: readonly BlobItem[]
  readonly blobPrefixes?: readonly { readonly name: string }[]
}

/** A response to HEAD has no body, so the SDK has the code only among its details. */
function codeOf(error: unknown): unknown {
  const { code, details } = error as { code?: unknown; details?: { errorCode?: unknown } }
  return details?.errorCode ?? code
}

function explain(error: unknown): Failure {
  if (codeOf(error) === 'BlobArchived')
    return { reason: 'it is archived. Rehydrate it with "az storage blob set-tier"', isTemporary: false }
  // Azure adds lines with the id and time of the request.
  const reason = errorMessage(error).split('\n')[0] || String(codeOf(error))
  return { reason, isTemporary: isTemporary(error) }
}

/** With the connection string, if there is one. Otherwise with a managed identity, a service principal or "az login". */
async function clientFor(url: string): Promise<ContainerClient> {
  const sdk = await optionalSdk('@azure/storage-blob', () => import('@azure/storage-blob'))
  const connection = process.env.AZURE_STORAGE_CONNECTION_STRING
  if (!connection) {
    const { DefaultAzureCredential } = await optionalSdk('@azure/identity', () => import('@azure/identity'))
    return new sdk.ContainerClient(url, new DefaultAzureCredential())
  }
  let client: ContainerClient
  try {
    const name = url.slice(url.lastIndexOf('/') + 1)
    client = sdk.BlobServiceClient.fromConnectionString(connection).getContainerClient(name)
  } catch (cause) {
    const message = `AZURE_STORAGE_CONNECTION_STRING is not usable: ${errorMessage(cause)}`
    throw new OperationError('usage', message, {}, { cause })
  }
  if (client.url.split('?')[0] === url) return client
  throw new OperationError(
    'usage',
    `AZURE_STORAGE_CONNECTION_STRING is for another account than that of ${url}.`,
  )
}
