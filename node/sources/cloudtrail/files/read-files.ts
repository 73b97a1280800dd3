/** Reads and hashes the files of a trail, several at a time. */

import { Readable } from 'node:stream'
import { FormatError } from '../../../../src/errors.ts'
import type { JsonObject } from '../../../../src/json.ts'
import { type BlobStore, isUnavailable, type OpenBlob } from '../../../blob/blob-store.ts'
import { each } from '../../../platform/each.ts'
import { readableEvent } from '../../../plugin/readable-event.ts'
import { recordEvent } from '../../common/cloudtrail-record.ts'
import type { DigestFile, Flaw, LogFile } from '../trail/audit.ts'
import { readDigest, sha256Hex } from '../trail/digest.ts'
import { unreadableEvent } from '../trail/events.ts'
import type { TrailFile } from '../trail/names.ts'
import { parseRecord, RecordSplitter, type SplitRecord } from '../trail/split.ts'
import { TrailError } from '../trail/trail-error.ts'
import { openKey, type PlacedFile } from './areas.ts'
import { collect, inflate, inflateDigest } from './inflate.ts'

/** A bucket answers after some 50 ms. */
const AT_ONCE = 16

export interface ReadFiles {
  readonly digests: DigestFile[]
  /** By path. */
  readonly logs: Map<string, LogFile>
}

export interface ReadHow {
  /** Called after each file. */
  readonly onFile?: () => void
  /** Called for the event of each record in the log files. */
  readonly onEvent?: (event: JsonObject, file: PlacedFile) => void
}

/** Leaves out what is gone meanwhile. */
export async function readFiles(
  store: BlobStore,
  files: readonly PlacedFile[],
  { onFile, onEvent }: ReadHow = {},
): Promise<ReadFiles> {
  const found: ReadFiles = { digests: [], logs: new Map() }
  await each(files, AT_ONCE, async (file) => {
    if (file.kind === 'digest') {
      const digest = await readDigestFile(store, file)
      if (digest) found.digests.push(digest.read)
    } else {
      const log = await readLogFile(store, file, onEvent && ((event) => onEvent(event, file)))
      if (log) found.logs.set(file.path, log)
    }
    onFile?.()
  })
  return found
}

/** With its packed bytes. Returns undefined if there is no such file. */
export async function readDigestFile(
  store: BlobStore,
  file: PlacedFile,
): Promise<
  | { readonly read: DigestFile; readonly packed: Uint8Array; readonly signature: string | undefined }
  | undefined
> {
  let packed: Uint8Array = new Uint8Array()
  let signature: string | undefined
  let blob: OpenBlob | undefined
  try {
    blob = await openKey(store, file.key)
    if (!blob) return undefined
    // AWS signs each digest, so one without a signature is false. A copy has no metadata.
    signature = blob.metadata && (blob.metadata.signature ?? '')
    packed = await collect(blob.read())
    const bytes = await inflateDigest(packed)
    const read = { file, sha256: sha256Hex(bytes), digest: readDigest(bytes), signature }
    return { read, packed, signature }
  } catch (error) {
    return { read: { file, ...flawOf(error) }, packed, signature }
  } finally {
    await blob?.close()
  }
}

/** @param onEvent gets the event of each record, and the record if it is one. It may be slow: the file is read no faster */
export async function readLogFile(
  store: BlobStore,
  file: PlacedFile,
  onEvent?: (event: JsonObject, record?: JsonObject) => Promise<void> | void,
): Promise<(LogFile & { readonly bytes?: number }) | undefined> {
  const splitter = onEvent && new RecordSplitter()
  let blob: OpenBlob | undefined
  try {
    blob = await openKey(store, file.key)
    if (!blob) return undefined
    const content = await inflate(Readable.from(blob.read()), async (bytes) => {
      for (const record of splitter?.push(bytes) ?? []) await onEvent!(...eventIn(record, file))
    })
    splitter?.end()
    return { file, ...content }
  } catch (error) {
    return { file, ...flawOf(error) }
  } finally {
    await blob?.close()
  }
}

/** A record that nobody can read must not hold up the others. The ledger gets its digest. */
export function eventIn(
  bytes: SplitRecord,
  file: Pick<TrailFile, 'path' | 'area'>,
): [event: JsonObject, record?: JsonObject] {
  if (typeof bytes === 'string') return [unreadableEvent(file, bytes)]
  let record: JsonObject | undefined
  const event = readableEvent(() => {
    record = parseRecord(bytes)
    return recordEvent(record)
  })
  return event ? [event, record!] : [unreadableEvent(file, sha256Hex(bytes))]
}

function flawOf(error: unknown): Flaw {
  if (isUnavailable(error)) return { problem: error.message, isUnavailable: true }
  const isAppended = error instanceof TrailError && error.code === 'appended'
  return { problem: problemOf(error), ...(isAppended && { isAppended }) }
}

/** Why the content of a file is not usable. Throws errors that are not about the content. */
export function problemOf(error: unknown): string {
  if (error instanceof TrailError || error instanceof FormatError) return error.message
  throw error
}
