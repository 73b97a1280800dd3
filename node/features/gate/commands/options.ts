/** Options that the commands of gates and permits share. */
import type { Command } from 'commander'
import { QatError } from '../../../../src/errors.ts'
import { EXIT, UnansweredError } from '../../../cli/exit.ts'
import { failureOf } from '../../../cli/failure.ts'
import { type DeliveryOptions, rpcOption, tokenOption } from '../../../cli/options.ts'

/** For commands that read the ledger. */
export interface LogOptions extends DeliveryOptions {
  /** The policy of the ledger. By default the pinned one. */
  readonly ledgerPolicy?: string
}

export interface AskOptions extends LogOptions {
  /** The rules of the gate. */
  readonly policy: string
  readonly trustedRoot?: string
  readonly subject?: string
  readonly commit?: string
  /** One artifact, or an image index and then its manifests. */
  readonly artifact?: readonly string[]
  readonly explain?: boolean
  /** The reason for an emergency release. */
  readonly emergency?: string
}

export interface CoverageOptions extends LogOptions {
  readonly policy: string
  readonly trustedRoot?: string
  /** By default as many as the gate reads. */
  readonly days?: number
}

export function addLogOptions(command: Command): Command {
  return command
    .option(
      '--ledger-policy <file>',
      "the ledger's trust policy from somebody you trust (default: the pinned one)",
    )
    .addOption(rpcOption())
    .addOption(tokenOption())
}

/** Ends with 0 for yes and 1 for no. So an error that would end with 1 gets the exit code for "undecided". */
export async function answerByExit(answer: () => Promise<boolean>): Promise<void> {
  try {
    process.exitCode = (await answer()) ? EXIT.ok : EXIT.refused
  } catch (error) {
    if (!(error instanceof QatError) || failureOf(error).exit !== EXIT.refused) throw error
    throw new UnansweredError(error, EXIT.untrusted, error.message, {})
  }
}
