/** The files that a log sink of Google Cloud writes to a bucket: https://cloud.google.com/logging/docs/export/storage */
import { googleHappening, googleSource } from '../../common/google-record.ts'
import { GOOGLE_AUDIT } from '../../common/log-records.evidence.ts'
import type { LogKind } from './kind.ts'

export const googleCloudAudit: LogKind = {
  types: GOOGLE_AUDIT,
  source: googleSource,
  identity: ['insertId', 'timestamp'],
  happeningOf: googleHappening,
}
