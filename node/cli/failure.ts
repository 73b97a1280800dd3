/** Converts an error to one sentence, a stable code and an exit code. QAT_DEBUG=1 adds stack traces. */
import { CommanderError } from 'commander'
import { errorMessage, QatError } from '../../src/errors.ts'
import { RpcError } from '../api/errors.ts'
import { OperationError } from '../platform/operation-error.ts'
import { isSystemError } from '../platform/system-code.ts'
import { printable } from '../platform/text.ts'
import { EXIT, EXIT_OF, UnansweredError } from './exit.ts'
import { printJson } from './output.ts'

export interface Failure {
  readonly code: string
  readonly message: string
  readonly exit: number
  readonly facts?: Readonly<Record<string, unknown>>
}

/** Errors of a node after which a retry may succeed. */
const TEMPORARY = new Set([
  'overloaded',
  'unavailable',
  'rate-limited',
  'not-final',
  'not-caught-up',
  'internal',
])

export function failureOf(error: unknown): Failure {
  const message = errorMessage(error)
  if (error instanceof CommanderError) {
    return {
      code: 'usage',
      message: message.replace(/^error: /, '').replace(/\s*\n\s*/g, ' '),
      exit: EXIT.usage,
    }
  }
  if (error instanceof QatError) {
    return { code: error.code, message, exit: exitOf(error), facts: error.facts }
  }
  if (isSystemError(error)) return { code: 'system', message, exit: EXIT.file }
  return { code: 'internal', message: `Internal error: ${message}`, exit: EXIT.internal }
}

/** Prints the failure: as a JSON line on standard output if `json`, else on standard error. */
export function report(failure: Failure, error: unknown, json: boolean): void {
  if (json) {
    const { code, message, facts } = failure
    printJson({ error: { code, message, ...(facts && Object.keys(facts).length > 0 ? { facts } : {}) } })
  } else {
    process.stderr.write(`qat: ${printable(failure.message.trim())}\n`)
  }
  if (process.env.QAT_DEBUG === '1') process.stderr.write(`${stackOf(error)}\n`)
}

function exitOf(error: QatError): number {
  if (error instanceof OperationError) return EXIT_OF[error.code]
  if (error instanceof UnansweredError) return error.exit
  return error instanceof RpcError && TEMPORARY.has(error.code) ? EXIT.unreachable : EXIT[error.kind]
}

function stackOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return error.cause === undefined
    ? String(error.stack)
    : `${error.stack}\nCaused by: ${stackOf(error.cause)}`
}
