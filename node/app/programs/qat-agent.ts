/**
 * `qat` for machines that only record events: one file without dependencies, which starts fast. It is published as the
 * package `qat-agent` (scripts/build-agent-package.ts).
 */

import { chooseNode } from '../../cli/choose-node.ts'
import { addAttestCommand } from '../../cli/commands/attest.ts'
import { addHooksCommand } from '../../cli/commands/hooks.ts'
import { addLogCommand } from '../../cli/commands/log.ts'
import { addRunCommand } from '../../cli/commands/run.ts'
import { addSpoolCommand } from '../../cli/commands/spool.ts'
import { EXIT, exitHelp } from '../../cli/exit.ts'
import { useLogin } from '../../cli/logins.ts'
import { Program } from '../../cli/program.ts'
import { runAndExit } from '../../cli/run.ts'
import { completeOlderNode } from '../../client/older-node.ts'

completeOlderNode()

/** What the commands of the agent can end with. */
const EXITS = [EXIT.ok, EXIT.refused, EXIT.usage, EXIT.unreachable, EXIT.file, EXIT.internal]

const program = new Program('qat')
  .addHelpText('after', exitHelp(EXITS))
  .hook('preAction', (_program, command) => chooseNode(command))
  .hook('preAction', (_program, command) => useLogin(command))
addLogCommand(program)
addRunCommand(program)
addAttestCommand(program)
const agent = program
  .command('agent')
  .description('manage the spool and the Git hooks of this machine')
  .helpCommand(false)
addSpoolCommand(agent)
addHooksCommand(agent)
void runAndExit(program, process.argv.slice(2))
