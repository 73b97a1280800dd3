/** The options of `qat verify` that keep a proof valid after the validators' keys are no longer secret. */
import { type Command, InvalidArgumentError, Option } from 'commander'
import type { CompromisedKey, Knowledge } from '../client/long-term.ts'
import { readCheckpointFile, readRootsFile } from './long-term-files.ts'
import { fromMs } from './time-options.ts'

export interface LongTermOptions {
  readonly checkpoint?: string
  readonly tsaRoots?: string
  readonly compromised?: readonly CompromisedKey[]
}

export const LONG_TERM_HELP = `--checkpoint: a checkpoint that you saved yourself, for example with "qat ledger
follow --checkpoints". The command then relies on SHA-256, and on no validator's
key. Get the proof with "qat prove --at FILE".

--tsa-roots: requires an RFC 3161 time stamp by an authority under these roots,
and shows before which time the entry existed. Get the proof with "qat prove
--time-stamp". Revocation is not checked. A stamp that is more than 64 days
later than the period of a list, or than the newest entry, counts only with
--compromised or --checkpoint.

--compromised: KEY is a key id, or the name of a validator or witness for all
its keys. Its signatures count only if a time stamp or other keys show that they
are older than TIME. See "qat help times" for the forms of TIME.`

export function addLongTermOptions(command: Command): Command {
  return command
    .addOption(
      new Option(
        '--checkpoint <file>',
        'verify against a checkpoint that you saved, instead of a policy',
      ).conflicts(['policy', 'trustBundledPolicy']),
    )
    .option('--tsa-roots <file>', 'require a time stamp under these root certificates (PEM)')
    .option(
      '--compromised <key@time>',
      'distrust this key from this time on; can be repeated',
      addCompromised,
    )
}

function addCompromised(value: string, earlier: readonly CompromisedKey[] = []): CompromisedKey[] {
  const at = value.lastIndexOf('@')
  if (at < 1) throw new InvalidArgumentError('Expected a key and a time, such as alpha@2031-05-01.')
  return [...earlier, { key: value.slice(0, at), sinceMs: fromMs(value.slice(at + 1)) }]
}

/** Throws OperationError `file`. */
export async function readKnowledge({
  checkpoint,
  tsaRoots,
  compromised,
}: LongTermOptions): Promise<Knowledge> {
  return {
    checkpoint: checkpoint === undefined ? undefined : await readCheckpointFile(checkpoint),
    checkToken: tsaRoots === undefined ? undefined : await readRootsFile(tsaRoots),
    compromised,
  }
}
