/** What an event says about a gate: the reasons of a decision, an exception, an emergency release or a snapshot. */
import { readDecision } from '../../../features/gate/recorded-decision.ts'
import { emergencyIn, exceptionsIn, relianceClauses } from '../../../history/model/exceptions.ts'
import { lacksPass, readSnapshotPart, referenceOf } from '../../../history/model/running.ts'
import { Time } from '../components/index.ts'
import type { ListedEvent } from '../ledger/events.ts'
import { count, visible } from '../parts/format.ts'
import { releaseEvent } from '../releases/release.ts'
import { Fact } from './fact.tsx'

const LINES_MAX = 20

export function GateFacts({ of }: { readonly of: ListedEvent }) {
  const event = releaseEvent(of)
  const [grant] = exceptionsIn(event)
  const emergency = emergencyIn(event)
  const snapshot = readSnapshotPart(event)
  const unmet = readDecision(event)?.needs.map(({ against }) => against)
  const lacking = snapshot?.images
    .filter(lacksPass)
    .map((image) => `${referenceOf(image)}. ${image.why ?? ''}`)
  return (
    <>
      <Lines label="Reason" lines={unmet ?? [(grant ?? emergency)?.reason]} />
      <Lines label="Relies on" lines={relianceClauses(event.facts?.reliance ?? {})} />
      {grant && (
        <Fact label="Granted until">
          <Time at={grant.endMs} />{' '}
          <span class="muted">if the gate's rules accept it, and nobody withdraws it</span>
        </Fact>
      )}
      {emergency && (
        <Fact label="Approval due">
          <Time at={emergency.dueMs} />
        </Fact>
      )}
      {snapshot && (
        <Fact label="Running">
          {count(snapshot.running, 'image')}
          {snapshot.parts > 1 && `; this is part ${snapshot.part} of ${snapshot.parts}`}
        </Fact>
      )}
      <Lines label="Without a pass" lines={lacking ?? []} />
      <Lines label="Not judged" lines={[snapshot?.ignored.join(', ')]} />
    </>
  )
}

function Lines({
  label,
  lines,
}: {
  readonly label: string
  readonly lines: readonly (string | undefined)[]
}) {
  const all = lines.flatMap((line) => line || [])
  const rest = all.length > LINES_MAX ? [`and ${all.length - LINES_MAX} more`] : []
  return (
    <>
      {[...all.slice(0, LINES_MAX), ...rest].map((line, i) => (
        <Fact key={i} label={label}>
          {visible(line)}
        </Fact>
      ))}
    </>
  )
}
