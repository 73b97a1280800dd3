/** Next steps for commands that open a stopped node's store. The store words its own errors for a running node. */
import { QatError } from '../../../src/errors.ts'

/** Replaces the message of an error if `messageOf` has a better one. Its code, facts and exit code stay. */
export function reworded(error: unknown, messageOf: (error: QatError) => string | undefined): unknown {
  if (error instanceof QatError) error.message = messageOf(error) ?? error.message
  return error
}

export function inUseText(dir: string): string {
  return `Another process is using the store of ${dir}. If it is the node, stop it first.`
}

/** An archive that is not mounted looks like one that has lost its segments, and a repair would write below the mount. */
export function checkArchiveText(address: string): string {
  return `Old blocks are in the archive ${address}. Before a repair, check that this address is right, and mounted if it is a directory.`
}
