/** For verdicts that rest on a node's search: the verified view shows whether the search has left an entry out. */
import type { Sought } from '../../src/light/find-leaves.ts'
import { type OpenLog, openLog } from '../../src/light/open-log.ts'
import type { AsOf } from '../../src/light/view-age.ts'
import { isDenied, readingFailure } from '../client/server-files.ts'
import { nodeLog } from '../client/trusted-log.ts'
import { OperationError } from '../platform/operation-error.ts'
import { printWarning } from './output.ts'
import { type ReadTarget, trustedText, verifiedAge } from './read-entries.ts'

/** Entries that the search has not returned, and that would change the verdict. */
export interface Omitted extends Sought {
  readonly from: number
  /** By default the end of the view. A view that ends earlier is refused. */
  readonly to?: number | undefined
  /** A time at which leaf `from` was not recorded yet. */
  readonly fromMs: number
}

/** What a verdict adds to its JSON. Both are absent without a trust policy. */
export interface CheckedSearch {
  /** The age of what was verified. */
  readonly asOf?: AsOf
  /** Why an entry may be missing nevertheless. The user was warned. */
  readonly incomplete?: string
}

/** Throws OperationError `verification-failed` if the ledger has such an entry, and warns if it cannot tell. */
export type CheckSearch = (omitted: Omitted) => Promise<CheckedSearch>

const NOT_READABLE = 'The node could have left out entries: only a reader of all entries can rule that out.'
const PRUNED = 'The ledger has pruned entries that could change this result.'

/** Call it before the search, which must then have all that the view has. */
export async function beforeSearch(target: ReadTarget): Promise<CheckSearch> {
  const policy = await trustedText(target)
  if (policy === undefined) return async () => ({})
  const explained = (error: unknown): never => {
    throw readingFailure(error, target.rpc)
  }
  const log = await openLog(await nodeLog(target, policy)).catch(explained)
  return async (omitted) => {
    const checked = await check(log, omitted, target.rpc).catch(async (error: unknown) => {
      if (!isDenied(error)) return explained(error)
      const asOf = await verifiedAge(target)
      return { ...(asOf && { asOf }), incomplete: NOT_READABLE }
    })
    if (checked.incomplete !== undefined) printWarning(checked.incomplete)
    return checked
  }
}

async function check(log: OpenLog, omitted: Omitted, rpc: string): Promise<CheckedSearch> {
  const { from, to = log.size, fromMs, ...sought } = omitted
  if (to > log.size) {
    const message = `${rpc} shows a ledger that ends before entry ${to}. It is lagging or faulty: ask another node.`
    throw new OperationError('verification-failed', message, { index: to })
  }
  const asOf = await log.age()
  const { leaves, isComplete } = await log.find(sought, { from, to, fromMs: async () => fromMs })
  if (leaves[0]) {
    const { index } = leaves[0]
    const message = `${rpc} has left entry ${index} out of a search. Ask another node.`
    throw new OperationError('verification-failed', message, { index })
  }
  return { asOf, ...(!isComplete && { incomplete: PRUNED }) }
}
