/** Why a database cannot be used, and what to do about it, by the codes of the drivers and of the system. */
import { errorMessage } from '../../src/errors.ts'

export interface Fault {
  readonly codes: readonly (string | number)[]
  /** Must also be in the message, where one code has several causes. */
  readonly says?: RegExp
  readonly advice: string
  /** It may pass by itself. */
  readonly passes?: true
}

/** SQLSTATEs are texts, and MongoDB's codes are numbers. */
const FAULTS: readonly Fault[] = [
  {
    // 08P01 is PgBouncer's code for all of its own errors.
    codes: ['28000', '08P01'],
    says: /no encryption|SSL off|SSL required/,
    advice:
      'It refuses this connection without TLS. Add ?sslmode=verify-full to the address. If that does not help, allow this host and user in its pg_hba.conf.',
  },
  {
    codes: ['28000'],
    says: /pg_hba\.conf/,
    advice: 'It does not admit this host and user to the database. Allow them in its pg_hba.conf.',
  },
  {
    codes: ['28000'],
    says: /certificate/,
    advice: 'It requires a client certificate. Name its files in the address: ?sslcert=FILE&sslkey=FILE.',
  },
  {
    codes: ['Error'],
    says: /does not support SSL/,
    advice: 'The address asks for TLS, which the server does not offer. Enable it there: ssl = on.',
    passes: true,
  },
  { codes: ['28P01', '28000', 18, 'SASL'], advice: 'The user or the password is wrong.' },
  {
    codes: ['08P01'],
    says: /authentication failed/,
    advice: 'The user or the password is wrong.',
    passes: true,
  },
  {
    codes: ['57014', '25P03'],
    advice: 'A statement took too long. Look for sessions that lock its tables: pg_stat_activity.',
    passes: true,
  },
  {
    codes: ['ERR_INVALID_URL', 'MongoParseError', 'MongoInvalidArgumentError', 73],
    advice:
      'The address is not valid. Special characters of a password are percent-encoded in it: %40 for @, %2F for /, %23 for #.',
  },
  {
    codes: [
      'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
      'SELF_SIGNED_CERT_IN_CHAIN',
      'DEPTH_ZERO_SELF_SIGNED_CERT',
      'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
    ],
    advice:
      'Its certificate was issued by an unknown CA. Name the CA certificate file in the address: ' +
      '?sslmode=verify-full&sslrootcert=FILE for PostgreSQL, ?tls=true&tlsCAFile=FILE for MongoDB.',
  },
  {
    codes: ['ENOENT'],
    advice: 'The address names a file that does not exist. If it is a socket, start the database.',
    passes: true,
  },
  { codes: ['3D000'], advice: 'There is no such database. Create it: createdb NAME.' },
  {
    codes: ['ENOTFOUND', 'EAI_AGAIN'],
    advice: 'Its host name is not known. Check the address.',
    passes: true,
  },
  {
    codes: ['ECONNREFUSED'],
    advice: 'No database responds there. Start it, or check the port.',
    passes: true,
  },
  { codes: ['53100', 14_031, 'ENOSPC'], advice: 'Its disk is full. Free some space.', passes: true },
  { codes: ['53300'], advice: 'It has too many connections.', passes: true },
]

/**
 * The message has no password.
 * @param own faults whose advice depends on what the database is used for
 */
export function explainFault(
  name: string,
  error: unknown,
  own: readonly Fault[],
): { readonly code: 'database' | 'database-access'; readonly message: string } {
  const codes = codesOf(error)
  // Drivers repeat an address that they cannot read.
  const said = errorMessage(error).replace(/(?<=:\/\/).*@/gs, '')
  const fault = [...own, ...FAULTS].find(
    (each) => each.codes.some((code) => codes.includes(code)) && (each.says?.test(said) ?? true),
  )
  const message = `The database ${name} cannot be used. ${[fault?.advice, said && `The error was: ${said}`].filter(Boolean).join(' ')}`
  return { code: fault && !fault.passes ? 'database-access' : 'database', message }
}

/** Those of the error and of its causes. MongoDB's driver has the system's codes in messages only. */
function codesOf(error: unknown): unknown[] {
  if (!(error instanceof Error)) return []
  const parts = error instanceof AggregateError ? error.errors : []
  const named = error.message.match(/\bE[A-Z_]{4,}\b/g) ?? []
  const [method] = /^SASL/.exec(error.message) ?? []
  return [
    'code' in error && error.code,
    error.name,
    method,
    ...named,
    ...[error.cause, ...parts].flatMap(codesOf),
  ]
}
