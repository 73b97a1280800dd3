/** Takes a snapshot: judges what runs by the verified ledger, and records the result. */
import type { AsOf } from '../../../../src/light/view-age.ts'
import { type RunningImage, SNAPSHOT, SNAPSHOT_ASKED, snapshotsIn } from '../../../history/model/running.ts'
import type { RecordedEvent } from '../../../history/recorded-event.ts'
import { OperationError } from '../../../platform/operation-error.ts'
import { Gate } from '../gate.ts'
import type { GateLog, Wanted } from '../gate-log.ts'
import { daysOfAll } from '../gate-rules.ts'
import { selectionOf, unreadGroups } from '../gate-selection.ts'
import { eventOf } from '../record.ts'
import { dataFor, type LoadedRules } from '../rules-file.ts'
import { type Previous, partsOf, previousOf, withChanges } from './changes.ts'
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

/** How far back the previous snapshot is sought. A month of hourly ones can be large, so the short period comes first. */
const PREVIOUS_DAYS = [2, 40]
/** A list of pods is older than its snapshot, by at most the deadline of the chart's job. */
const LIST_AGE_MS = 900_000

/** What the admission webhook reads, and the requests for snapshots. */
export function wantedFor(rules: LoadedRules): Wanted {
  const groups = unreadGroups(rules.rules, [])
  const selection = selectionOf([...groups, { types: [SNAPSHOT_ASKED] }])
  return { days: daysOfAll(rules.rules), selection, earlier: selectionOf(groups), withData: dataFor(rules) }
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
  const previous = await readPrevious(log, asked)
  // What has started and finished between two lists counts too.
  const current = uses.filter(
    ({ ranAtMs }) => ranAtMs === undefined || (previous && ranAtMs > previous.atMs - LIST_AGE_MS),
  )
  const running = judgeUses(current, { gate: new Gate(log, rules), rules, events, asked, ignored })
  const images = withChanges(running, previous)
  const parts = partsOf(images, { asked: asked.index, base: previous?.base, policy, ignored })
  const recorded = await log.record(
    await Promise.all(parts.map((data) => eventOf(SNAPSHOT, environment, data, source))),
  )
  return { images, entries: recorded.map(({ index }) => index), asOf }
}

async function readPrevious(log: GateLog, asked: RecordedEvent): Promise<Previous | undefined> {
  const selection = { subject: asked.subject, wants: () => false, isByType: true }
  let previous: Previous | undefined
  for (const days of PREVIOUS_DAYS) {
    const history = await log.reopen({ days, selection, withData: [SNAPSHOT] })
    await history.readPast(asked.index)
    if (history.recent.size <= asked.index) {
      const message = `The node no longer shows entry ${asked.index}, which it has just recorded. Ask another node.`
      throw new OperationError('verification-failed', message)
    }
    const own = history.recent.events.filter(
      ({ subject, reporter, index }) =>
        subject === asked.subject && reporter === asked.reporter && index < asked.index,
    )
    previous = previousOf(snapshotsIn(own), asked.recordedMs)
    if (previous?.isWhole) break
  }
  return previous
}
