/** `qat gate reconcile`: which commits have reached a branch without a recorded push or merge. */
import { type AsOf, asOfSentence } from '../../../../src/light/view-age.ts'
import { gitContext } from '../../../capture/context/pipeline-context.ts'
import { printJson, printStatus, printText } from '../../../cli/output.ts'
import { shortOf } from '../../../history/commits.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { printable, table } from '../../../platform/text.ts'
import { readBranch, resolveCommit } from '../reconcile/clone.ts'
import { type Reconciled, reconcile, WANTED } from '../reconcile/reconcile.ts'
import { openLog } from './open-log.ts'
import type { LogOptions } from './options.ts'

export interface ReconcileOptions extends LogOptions {
  readonly branch?: string
  readonly repository?: readonly string[]
  readonly reporter?: readonly string[]
  readonly since?: string
  readonly source?: string
  /** In seconds. */
  readonly grace: number
}

/** Returns whether the ledger has heard of every commit. */
export async function reconcileBranch(options: ReconcileOptions): Promise<boolean> {
  const { remote = '', branch, tip } = await readBranch(options.branch)
  const origin = gitContext({ remote, commit: undefined, ref: undefined })
  const names = options.repository ?? [String(origin.attributes.repository ?? '')]
  if (names.includes('')) {
    const message =
      'The remote "origin" does not name a repository. Give it with --repository, such as acme/app.'
    throw new OperationError('usage', message)
  }
  const since = options.since === undefined ? undefined : await resolveCommit(options.since)
  const log = await openLog(options, WANTED)
  const result = await reconcile(log, {
    repository: { names, host: origin.source?.split('/')[2]?.toLowerCase(), reporters: options.reporter },
    ...{ branch, tip, since, source: options.source },
    waitMs: 1_000 * options.grace,
    onWait() {
      if (!options.json) printStatus(`Waiting up to ${options.grace} s for late deliveries.`)
    },
  })
  const { asOf } = log.recent
  if (options.json) printJson({ ...result, asOf })
  else printText(textOf(result, asOf))
  return result.unreported.length === 0
}

function textOf(result: Reconciled, asOf: AsOf): string {
  const { repository, branch, since, tip, commits, unreported, late, warnings, index } = result
  const rows = unreported.map((each) => [
    each.commit,
    each.committed?.slice(0, 16).replace('T', ' ') ?? 'unknown',
    `entry ${each.index}${each.new ? ' (new)' : ''}`,
  ])
  const counted = `${rows.length} of ${commits} ${commits === 1 ? 'commit' : 'commits'}`
  return [
    `${printable(`${repository}, ${branch}`)}: after ${shortOf(since)}, up to ${shortOf(tip)}\n${asOfSentence(asOf)}`,
    ...(rows.length > 0 ? [table(['UNREPORTED COMMIT', 'COMMITTED (UTC)', 'RECORDED'], rows)] : []),
    ...(late.length > 0 ? [`Resolved by a late delivery: ${late.map(shortOf).join(', ')}.`] : []),
    ...warnings.map((warning) => `Warning: ${printable(warning)}`),
    `${counted} ${rows.length === 1 ? 'lacks' : 'lack'} a recorded push or merge. The comparison is entry ${index}.`,
  ].join('\n\n')
}
