/** What a ledger has of trails. An event counts if it is verified, and a node has collected it or the user names its reporter. */
import { concat, fromBase64 } from '../../../src/bytes.ts'
import type { JsonObject } from '../../../src/json.ts'
import type { LogToRead } from '../../../src/light/open-log.ts'
import { COLLECTORS } from '../../api/reporter.ts'
import type { Progress } from '../../platform/progress.ts'
import { CLOUDTRAIL } from '../common/cloudtrail-record.ts'
import { eventsOfLog, type Ignored, type LogExtent, shortDigest } from '../common/log-events.ts'
import { inflateDigest } from './files/inflate.ts'
import { problemOf } from './files/read-files.ts'
import type { DigestFile, LogFile } from './trail/audit.ts'
import { type PublicKeys, publicKey, readDigest, sha256Hex } from './trail/digest.ts'
import { DIGEST_TYPE, FILE_TYPE, SOURCES } from './trail/events.ts'
import { readName } from './trail/names.ts'

export interface LedgerCopy {
  /** Short digests of all records. */
  readonly records: ReadonlySet<string>
  /** Log files whose records the ledger has, by path. */
  readonly logs: ReadonlyMap<string, LogFile>
  readonly digests: readonly DigestFile[]
  /** Those that AWS had when the ledger got the digests. */
  readonly keys: PublicKeys
  readonly ignored: Ignored
  readonly extent: LogExtent
}

/** @param since in ms since 1970: blocks from this time on are read */
export async function readCopy(
  ledger: LogToRead,
  since: number,
  onProgress: Progress['update'],
  reporters: readonly string[] = [],
): Promise<LedgerCopy> {
  const records = new Set<string>()
  const logs = new Map<string, LogFile>()
  const digests = new Map<string, Map<number, JsonObject>>()
  const ignored: Ignored = new Map()
  const wanted = {
    types: [CLOUDTRAIL],
    collector: COLLECTORS.cloudtrail,
    reporters,
    ignored,
    since,
    onProgress,
  }
  const { extent, events } = await eventsOfLog(ledger, wanted)
  for await (const { source, type, subject: path, data, isByConnector } of events) {
    if (!source.startsWith(SOURCES)) continue
    const file = isByConnector ? undefined : readName(path)
    if (type === FILE_TYPE && file && typeof data.sha256 === 'string') {
      if (!logs.has(path)) logs.set(path, { file, sha256: data.sha256 })
    } else if (type === DIGEST_TYPE && file && typeof data.part === 'number') {
      const parts = digests.get(path) ?? new Map<number, JsonObject>()
      digests.set(path, parts)
      const earlier = parts.get(data.part)
      // The same digest may come again, with its signature or key.
      if (!earlier || earlier.gzip === data.gzip) parts.set(data.part, { ...earlier, ...data })
    } else if (typeof data.sha256 === 'string') {
      records.add(shortDigest(data.sha256))
    }
  }
  const keys = new Map<string, NonNullable<ReturnType<PublicKeys['get']>>>()
  const read = await Promise.all([...digests].map(([path, parts]) => digestOf(path, parts, keys)))
  return { records, logs, digests: read, keys, ignored, extent }
}

/** @param keys gets the public key that was recorded with the digest */
async function digestOf(
  path: string,
  parts: ReadonlyMap<number, JsonObject>,
  keys: Map<string, NonNullable<ReturnType<PublicKeys['get']>>>,
): Promise<DigestFile> {
  const file = readName(path)!
  try {
    const inOrder = [...parts].sort(([a], [b]) => a - b).map(([, { gzip }]) => fromBase64(String(gzip)))
    const bytes = await inflateDigest(concat(...inOrder))
    const digest = readDigest(bytes)
    const { signature, publicKey: base64 } = parts.get(1) ?? {}
    if (typeof base64 === 'string') {
      const [fingerprint, key] = publicKey(digest.fingerprint, base64)
      if (!keys.has(fingerprint)) keys.set(fingerprint, key)
    }
    return {
      file,
      sha256: sha256Hex(bytes),
      digest,
      ...(typeof signature === 'string' && { signature }),
    }
  } catch (error) {
    return { file, problem: problemOf(error) }
  }
}
