/** Connects to a ledger from Node. */

import type { Signer } from '../../src/crypto/suite.ts'
import { is, listOf, only, optional, type Shape, STRING } from '../../src/shape.ts'
import { OperationError } from '../platform/operation-error.ts'
import { checkArguments } from './arguments.ts'
import { NODE_PLATFORM } from './node-platform.ts'
import { completeOlderNode } from './older-node.ts'
import { readerOf } from './reader.ts'
import type { LedgerReader } from './reader-types.ts'
import type { Writer } from './record.ts'
import type { LedgerWriter, RecordingOptions } from './record-types.ts'
import { openSession, READ_OPTIONS, type ReadOptions, type Session } from './session.ts'

export interface ConnectOptions extends ReadOptions, RecordingOptions {}

export interface Ledger extends LedgerReader, LedgerWriter {}

const PATH = is('a path', (value) => typeof value === 'string' && value !== '')

const RECORDING_OPTIONS: Readonly<Record<keyof RecordingOptions, Shape>> = {
  signer: optional(
    is('a signer, as readSigner returns it', (value) => typeof Object(value).sign === 'function'),
  ),
  spool: optional(PATH),
  secretEnv: optional(listOf(STRING)),
  sealRules: optional(PATH),
}

/**
 * Returns a client for one ledger. It sends nothing yet, so a program can start while the ledger is down. Throws
 * OperationError `usage` for invalid options.
 */
export async function connect(options: ConnectOptions): Promise<Ledger> {
  // The package brings a newer Node for `qat`, but a program runs on its own.
  const [major, minor] = process.versions.node.split('.').map(Number) as [number, number]
  if (major < 22 && !(major === 20 && minor >= 18)) {
    const message = `The client needs Node 20.18, 22 or newer, and this is ${process.version}. Upgrade Node.`
    throw new OperationError('usage', message)
  }
  completeOlderNode()
  checkArguments('connect', [options], { options: only({ ...READ_OPTIONS, ...RECORDING_OPTIONS }) })
  const session = await openSession(options, NODE_PLATFORM)
  return { ...readerOf(session), ...writerOf(session, { ...options }) }
}

/** Loads the code for recording at the first call, so that importing the client stays cheap. */
function writerOf(session: Session, options: RecordingOptions): LedgerWriter {
  let loaded: Promise<Writer> | undefined
  const writer = () => {
    loaded ??= import('./record.ts').then(({ Writer }) => new Writer(session, options))
    return loaded
  }
  const record: Writer['record'] = async (...given) => (await writer()).record(...given)
  return { record: record as LedgerWriter['record'], flush: async (given) => (await writer()).flush(given) }
}

/**
 * Opens a private key from `qat keys generate`, for the option `signer` of `connect`. It never prompts.
 * @param path of the key file, or the name of a key in ~/.config/qat/keys
 * @param options the passphrase of an encrypted key; by default it comes from QAT_PASSPHRASE or QAT_PASSPHRASE_FILE
 */
export async function readSigner(
  path: string,
  options: { readonly passphrase?: string | undefined } = {},
): Promise<Signer> {
  checkArguments('readSigner', [path, options], {
    path: PATH,
    options: only({ passphrase: optional(STRING) }),
  })
  const { passphrase } = options
  const { openNamedKey } = await import('./sign-input.ts')
  return openNamedKey(path, passphrase === undefined ? undefined : async () => passphrase)
}
