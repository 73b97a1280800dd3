/** `qat gate exception`: grants and withdraws exceptions from gate rules. */
import { type Command, InvalidArgumentError } from 'commander'
import { REASON_CHARS_MAX } from '../../../capture/exception-facts.ts'
import { PHASES } from '../../../capture/shorthand.ts'
import { oidcOption, rpcOption, timeoutOption, tokenOption, withMainOptions } from '../../../cli/options.ts'
import { lifetimeMs } from '../../../cli/time-options.ts'
import { findName } from '../../../platform/names.ts'

const GRANT_EXAMPLES = `
Examples:
  qat gate exception grant --subject app@1.2 --evidence "security scan" \\
    --reason "The scanner is down, see OPS-17" --for 14d
  qat gate exception grant --subject 'app@*' --finding CVE-2026-1234 \\
    --reason "There is no fix yet" --for 30d

An exception covers one requirement or one finding. It counts only if the gate
rules allow it, and never from an author of the change:

  exceptions: { grantedBy: [security], maxDays: 30 }

If the rules need several people, each runs the command with their own
credential. See docs/guides/exceptions.md.
`

const WITHDRAW_EXAMPLES = `
Examples:
  qat gate exception withdraw --subject app@1.2 --evidence "security scan"
  qat gate exception withdraw --subject 'app@*' --finding CVE-2026-1234

Give the subject as it was granted. Without --evidence and --finding, all its
exceptions and emergency releases end. See docs/guides/exceptions.md.
`

export function addExceptionCommand(gate: Command, program: Command): void {
  const exception = withMainOptions(gate.command('exception'), program)
    .description('grant or withdraw an exception from the gate rules')
    .addHelpText('after', GRANT_EXAMPLES)
  const withScope = (name: string, description: string) =>
    withMainOptions(exception.command(name), program)
      .description(description)
      .option('--subject <name>', 'a release such as app@1.2, sha256:DIGEST, or a service such as app@*')
      .option('--evidence <name>', 'the requirement, as the gate rules name it', shortText)
      .option('--phase <name>', 'its phase, if several phases need that evidence', phase)
      .option('--finding <id>', 'the finding, such as CVE-2026-1234 or "CVE-2026-1234 in openssl"', shortText)
  const grant = withScope('grant', 'let a release pass without one requirement, or with one finding')
    .requiredOption('--reason <text>', 'why the risk is accepted', shortText)
    .requiredOption(
      '--for <duration>',
      "how long it lasts by the ledger's clock, such as 12h or 14d",
      lifetimeMs,
    )
  withSender(grant)
    .addHelpText('after', GRANT_EXAMPLES)
    .action(async (_options, command: Command) =>
      (await import('./record-exception.ts')).grant(command.optsWithGlobals()),
    )
  withSender(
    withScope('withdraw', 'end an exception early').option('--reason <text>', 'why it ends', shortText),
  )
    .addHelpText('after', WITHDRAW_EXAMPLES)
    .action(async (_options, command: Command) =>
      (await import('./record-exception.ts')).withdraw(command.optsWithGlobals()),
    )
}

function withSender(command: Command): Command {
  return command
    .option('--by <name>', 'your name on the forge, if the credential has another', shortText)
    .option('--source <uri>', 'source of the event (default: the pipeline, clone or machine)')
    .addOption(rpcOption())
    .addOption(tokenOption())
    .option('--key <file>', 'private key that signs the event, instead of the node')
    .addOption(oidcOption())
    .addOption(timeoutOption(30))
}

export function shortText(value: string): string {
  const text = value.trim()
  if (text !== '' && text.length <= REASON_CHARS_MAX) return text
  throw new InvalidArgumentError(`Expected 1 to ${REASON_CHARS_MAX} characters.`)
}

function phase(value: string): string {
  const found = findName(PHASES, value)
  if (found !== undefined) return found
  throw new InvalidArgumentError(`Expected one of: ${PHASES.join(', ')}.`)
}
