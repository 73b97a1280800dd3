/** Takes a snapshot: judges what runs by the verified ledger, and records the result. */
import type { AsOf } from '../../../../src/light/view-age.ts'
import { type RunningImage, SNAPSHOT, SNAPSHOT_ASKED, snapshotsIn } from '../../../history/model/running.ts'
import { Gate } from '../gate.ts'
import type { GateLog, Wanted } from '../gate-log.ts'
import { daysOfAll } from '../gate-rules.ts'
import { selectionOf, unreadGroups } from '../gate-selection.ts'
import { eventOf } from '../record.ts'
import { dataFor, type LoadedRules } from '../rules-file.ts'
import { partsOf, previousOf, withChanges } from './changes.ts'
import type { ImageUse } from './pod-list.ts'
import { judgeUses } from './verdicts.ts'

export interface SnapshotRequest {
  readonly environment: string
  readonly source: string
  readonly uses: readonly ImageUse[]
  readonly ignored: readonly string[]
}

export interface Taken {
  /** All that runs, and what has stopped. */
  readonly images: readonly RunningImage[]
  /** The indexes of its entries. */
  readonly entries: readonly number[]
  readonly asOf: AsOf
}

/** What the admission webhook reads, and the recent snapshots of the environment. */
export function wantedFor(environment: string, rules: LoadedRules): Wanted {
  const earlier = selectionOf(unreadGroups(rules.rules, []))
  const selection = { ...earlier, subject: environment }
  return { days: daysOfAll(rules.rules), selection, earlier, withData: [...dataFor(rules), SNAPSHOT] }
}

/** Throws OperationError if the node may hide something. */
export async function takeSnapshot(
  log: GateLog,
  rules: LoadedRules,
  { environment, source, uses, ignored }: SnapshotRequest,
): Promise<Taken> {
  const policy = rules.file
  const [request] = await log.ask([await eventOf(SNAPSHOT_ASKED, environment, { policy }, source)])
  const asked = request!.own
  const { events, asOf } = log.recent
  const own = events.filter(
    ({ subject, reporter, index }) =>
      subject === asked.subject && reporter === asked.reporter && index < asked.index,
  )
  const previous = previousOf(snapshotsIn(own), asked.recordedMs)
  // What has started and finished between two snapshots counts once.
  const current = uses.filter(({ ranAtMs }) => ranAtMs === undefined || (previous && ranAtMs > previous.atMs))
  const running = judgeUses(current, { gate: new Gate(log, rules), rules, events, asked, ignored })
  const images = withChanges(running, previous)
  const parts = partsOf(images, { asked: asked.index, base: previous?.base, policy, ignored })
  const recorded = await log.record(
    await Promise.all(parts.map((data) => eventOf(SNAPSHOT, environment, data, source))),
  )
  return { images, entries: recorded.map(({ index }) => index), asOf }
}
