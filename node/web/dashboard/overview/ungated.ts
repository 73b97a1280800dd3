/** The deployments that went live without the pass of a gate, as the Releases page judges them. Pure. */
import { evidenceIn } from '../../../history/groups.ts'
import { mayBeLive } from '../../../history/model/environments.ts'
import { type Deployment, isVersioned, type ReleaseEvent, releaseOf } from '../releases/release.ts'

export interface Ungated extends Deployment {
  /** The subject of its release, if it has a page. */
  readonly release: string | undefined
}

/** Previews and staging come before the gate. */
export const isLive = (event: ReleaseEvent): boolean =>
  evidenceIn([event], { kinds: ['deployment'] }).some(mayBeLive)

/**
 * In the order of `deployments`.
 * @param events the decisions, and the withdrawals and approvals of what they rely on
 */
export function ungatedAmong(
  deployments: readonly ReleaseEvent[],
  events: readonly ReleaseEvent[],
): Ungated[] {
  const { decisions = [], updates = [] } = Object.groupBy(events, ({ type }) =>
    type.startsWith('gate.') ? 'decisions' : 'updates',
  )
  // Platforms name a deployment in their own way, so only its commit or artifact ties it to a release.
  const unnamed = deployments.filter(({ subject }) => !isVersioned(subject))
  const bySubject = Map.groupBy([...deployments, ...decisions], ({ subject }) => subject)
  const judged = [...bySubject].flatMap(([subject, own]) => {
    const isDecided = own.some(({ type }) => type.startsWith('gate.'))
    const release = isDecided || isVersioned(subject) ? subject : undefined
    const found = [...new Set([...own, ...(isDecided ? [...unnamed, ...updates] : [])])]
    return releaseOf(subject, found).deployments.map((deployment) => ({ ...deployment, release }))
  })
  const byEvent = Map.groupBy(judged, ({ event }) => event)
  return deployments.flatMap((event) => {
    const all = byEvent.get(event) ?? []
    if (all.some(({ despite }) => despite === undefined)) return []
    return all.find(({ despite }) => despite === 'refusal') ?? all.slice(0, 1)
  })
}
