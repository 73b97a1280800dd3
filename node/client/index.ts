/** `quantum-audit-trail/client` in Node. */
export type { Signer } from '../../src/crypto/suite.ts'
export type { RecordAction } from '../capture/record-actions.ts'
export { type ConnectOptions, connect, type Ledger, readSigner } from './connect.ts'
export {
  type AuditRecord,
  type Flushed,
  type FlushOptions,
  type GivenEvent,
  type LedgerWriter,
  type NewEvent,
  type Receipt,
  type ReceiptAt,
  type RecordingOptions,
  type RecordOptions,
  UnconfirmedError,
} from './record-types.ts'
export * from './shared-exports.ts'
