/** What the ledger keeps of a trail beside its records: enough to check its digests without AWS and without its files. */
import { createHash } from 'node:crypto'
import { toBase64 } from '../../../../src/bytes.ts'
import { formatInstant, type JsonObject } from '../../../../src/json.ts'
import { known } from '../../../capture/members.ts'
import { CLOUDTRAIL } from '../../common/cloudtrail-record.ts'
import { describe, type Finding } from './finding.ts'
import type { TrailFile } from './names.ts'

export const FILE_TYPE = `${CLOUDTRAIL}file`
export const DIGEST_TYPE = `${CLOUDTRAIL}digest`
export const FINDING_TYPE = `${CLOUDTRAIL}finding`
const WITHDRAWAL_TYPE = `${FINDING_TYPE}.withdrawn`
const UNREADABLE_TYPE = `${CLOUDTRAIL}unreadable`

/** In base64, with its signature and key, a part still fits into an entry. */
const PART_BYTES = 24_000

/** How the sources of all trails begin. */
export const SOURCES = 'arn:aws:cloudtrail:'

/** The same as that of the records. */
export function sourceOf(area: string): string {
  const [account, region] = area.split('/')
  return `${SOURCES}${region}:${account}`
}

function eventOf(type: string, id: string, subject: string, area: string, data: JsonObject): JsonObject {
  const source = sourceOf(area)
  return { specversion: '1.0', id, source, type, subject, datacontenttype: 'application/json', data }
}

/** Stands for a record that is too large, or no valid JSON. */
export function unreadableEvent(
  { path, area }: Pick<TrailFile, 'path' | 'area'>,
  sha256: string,
): JsonObject {
  return eventOf(UNREADABLE_TYPE, sha256, path, area, { sha256 })
}

/** Says that the ledger has all records of a log file. */
export function fileEvent({ path, area, time }: TrailFile, content: JsonObject): JsonObject {
  return { ...eventOf(FILE_TYPE, path, path, area, content), time: formatInstant(time) }
}

/**
 * @param packed the digest as it is in the bucket
 * @param publicKey in base64
 */
export function digestEvents(
  { path, area, time }: TrailFile,
  packed: Uint8Array,
  signature: string | undefined,
  publicKey: string | undefined,
): JsonObject[] {
  const parts = Math.max(1, Math.ceil(packed.length / PART_BYTES))
  const proof = known({ signature, publicKey })
  return Array.from({ length: parts }, (_, i) => {
    const gzip = toBase64(packed.subarray(i * PART_BYTES, (i + 1) * PART_BYTES))
    const id = i === 0 ? path : `${path}#${i + 1}`
    const data = { part: i + 1, parts, gzip, ...proof }
    return { ...eventOf(DIGEST_TYPE, id, path, area, data), time: formatInstant(time) }
  })
}

/** Has the source and id of the first event of a digest, to look for it in the ledger. */
export function digestProbe({ path, area, time }: TrailFile): JsonObject {
  return { ...eventOf(DIGEST_TYPE, path, path, area, {}), time: formatInstant(time) }
}

/** Says that a finding was wrong: AWS has since delivered the signed digest that was lacking. */
export function withdrawalEvent(finding: Finding, area: string): JsonObject {
  const id = String(findingEvent(finding, area).id)
  return eventOf(WITHDRAWAL_TYPE, `${id}/withdrawn`, finding.subject, area, {
    kind: finding.kind,
    finding: id,
  })
}

/** It has no time, so that nodes that find the same record it once. */
export function findingEvent(finding: Finding, area: string): JsonObject {
  const { kind, subject, facts } = finding
  const id = createHash('sha256')
    .update(JSON.stringify([kind, subject]))
    .digest('hex')
  return eventOf(FINDING_TYPE, id, subject, area, {
    kind,
    text: describe(finding),
    ...facts,
  })
}
