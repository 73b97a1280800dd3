/** Warns a reader with a limited scope that a result lacks some of its events. */
import { notify } from './notice.ts'
import type { Target } from './rpc.ts'

const LISTED_MAX = 5

/** @param indexes of the entries that the node has withheld */
export function notifyMixed(target: Target, indexes: readonly number[]): void {
  const more = indexes.length > LISTED_MAX ? ` and ${indexes.length - LISTED_MAX} more` : ''
  const message =
    'Incomplete: some of your events are in mixed batches with events outside your scope, which are withheld ' +
    `(index ${indexes.slice(0, LISTED_MAX).join(', ')}${more}). Ask for a token with a wider scope.`
  notify(target, { code: 'mixed-batch', level: 'warning', message })
}
