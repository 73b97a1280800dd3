/** The decision of a gate. This browser can verify who recorded it, but not that it is right, so a pass is never green. */
import { gatewayName } from '../../../api/own-event.ts'
import type { RecordedNeed } from '../../../features/gate/recorded-decision.ts'
import { relianceOf } from '../../../history/declarations/exceptions.ts'
import { Card, Hash, Icon, Pill, phaseLabel, Time, useLoaded } from '../components/index.ts'
import { brief, visible } from '../parts/format.ts'
import { eventLink } from '../search/addresses.ts'
import { ask, refute, refuted, trusted, verifiedSize } from '../verifier/trust.ts'
import type { LoadedRelease } from './load.ts'
import { type Decision, type Deployment, lapseOf, type ReleaseEvent } from './release.ts'

const VERDICTS = {
  refused: ['bad', 'Refused'],
  warned: ['warn', 'Warned'],
  passed: ['ok', 'Passed'],
  excepted: ['warn', 'Passed by exception'],
  emergency: ['warn', 'Passed in an emergency'],
  lapsed: ['bad', 'Pass has ended'],
  unsupported: ['warn', 'Unsupported claim'],
} as const

const CITED_SHOWN = 3

/** For a deployment without a pass: the tone, the mark in the list, and the notice on the page. */
export const DOUBTS = {
  refusal: ['bad', 'Despite a refusal', 'Deployed despite a refusal.'],
  warning: ['warn', 'Despite a warning', 'Deployed despite a warning of the gate.'],
  lapse: ['warn', 'After its pass had ended', 'Deployed after its pass had ended.'],
  'no pass': ['warn', 'No gate pass found', 'Deployed, and no earlier gate pass was found.'],
} as const

function verdictOf(decision: Decision, { exceptionEvents, ledger }: LoadedRelease) {
  const lapse = ledger && lapseOf(decision, exceptionEvents, ledger.timeMs)
  const { exceptions, emergencies } = relianceOf(decision.needs)
  const pass = lapse ? 'lapsed' : emergencies ? 'emergency' : exceptions ? 'excepted' : 'passed'
  const [tone, word] = VERDICTS[decision.verdict === 'passed' ? pass : decision.verdict]
  return { tone, word, lapse }
}

export function Verdict({ release }: { readonly release: LoadedRelease }) {
  const {
    standing: [decision],
    isPartial,
  } = release
  if (!decision) return <Pill tone="neutral">{isPartial ? 'No decision visible' : 'No decision'}</Pill>
  const { tone, word, lapse } = verdictOf(decision, release)
  // A refusal or a withdrawal could be among the events that were not read.
  if (isPartial && decision.verdict === 'passed' && !lapse)
    return <Pill tone="pending">{word}, in a partial view</Pill>
  return <Pill tone={tone}>{word}</Pill>
}

export function DeploymentWarning({ deployment: { despite } }: { readonly deployment: Deployment }) {
  if (despite === undefined) return null
  const [tone, text] = DOUBTS[despite]
  return <Pill tone={tone}>{text}</Pill>
}

const isExcepted = ({ isMet, exceptions, emergencies }: RecordedNeed) =>
  isMet && (exceptions ?? emergencies) !== undefined

export function DecisionCard({
  decision,
  release,
}: {
  readonly decision: Decision
  readonly release: LoadedRelease
}) {
  const { event, verdict, needs } = decision
  const { tone, word, lapse } = verdictOf(decision, release)
  const excepted = needs.filter(isExcepted)
  const unmet = needs.filter(({ isMet }) => !isMet)
  const headline = {
    refused:
      needs.length > 0
        ? `Refused: ${unmet.length} of ${needs.length} requirements not met`
        : 'Refused, with no reasons recorded',
    warned: `Warned: ${unmet.length} of ${needs.length} requirements not met`,
    passed: `${word}: ${needs.length - excepted.length} of ${needs.length} requirements met`,
    unsupported: 'Unsupported claim: it says “passed”, but lacks the reasons that a gate records',
  }[verdict]
  const previous = release.decisions.find(
    ({ event: other }) =>
      other.index < event.index && other.reporter === event.reporter && other.series === event.series,
  )
  const isRelaxed =
    (verdict === 'passed' || verdict === 'warned') &&
    previous?.verdict === 'refused' &&
    previous.event.rules !== event.rules
  const { submitter = '' } = event.listed.view
  const isByNode = submitter.startsWith(gatewayName(''))
  return (
    <Card class="decision" isFlush>
      <div class="decision-head" data-tone={tone}>
        <Icon name={tone} />
        <div>
          <h2>{headline}</h2>
          {unmet.slice(0, CITED_SHOWN).map(
            ({ against }) =>
              against && (
                <p key={against} class="decision-reason">
                  {visible(against)}
                </p>
              ),
          )}
          {lapse && <p class="decision-reason">The gate passed it, but {visible(lapse)}.</p>}
          {verdict === 'warned' && (
            <p>The gate let it proceed only because these requirements are in warning mode.</p>
          )}
          <p class="small">
            Recorded by <b>{visible(event.reporter)}</b>{' '}
            {isByNode ? `(signed by ${visible(submitter)})` : 'with its own key'} at{' '}
            <Time at={event.recordedMs} />, in <a href={eventLink(event.listed)}>entry {event.index}</a>.{' '}
            <Signature event={event} />
          </p>
        </div>
      </div>
      <ul class="needs">
        {[...new Set([...unmet, ...excepted, ...needs])].map((need, i) => (
          <Need key={i} need={need} release={release} />
        ))}
      </ul>
      <p class="muted small">
        {event.rules !== undefined && (
          <>
            Gate rules: {visible(event.series ?? '')} <Hash of={event.rules} />.{' '}
          </>
        )}
        {isRelaxed && <Pill tone="warn">The rules changed after a refusal</Pill>} The verdict is the
        recorder's own. Check that {visible(event.reporter)} is your gate.
      </p>
    </Card>
  )
}

/** Verifies the proof of the entry, which covers its signer and its time. */
function Signature({ event: { index, listed } }: { readonly event: ReleaseEvent }) {
  const isCovered = index < verifiedSize.value
  const { value: isProven } = useLoaded(async () => {
    if (!isCovered) return false
    const { verdict } = await ask({ kind: 'prove', entry: listed.view, trusted: trusted.value! })
    if (!verdict.ok && verdict.unfit === undefined && verdict.part !== 'policy')
      refute(`This node shows a false proof. ${verdict.reason}`)
    return verdict.ok && verdict.proves.submitter !== undefined
  }, [isCovered])
  return isProven && isCovered && !refuted.value ? (
    <Pill tone="verified">Signer verified</Pill>
  ) : (
    <Pill tone="pending">Signer not verified</Pill>
  )
}

function Need({ need, release }: { readonly need: RecordedNeed; readonly release: LoadedRelease }) {
  const { phase, evidence, isMet, despite, against = despite, entries, isOpenToAnybody } = need
  return (
    <li>
      {isExcepted(need) ? (
        <Pill tone="warn">{need.emergencies ? 'Emergency' : 'Exception'}</Pill>
      ) : (
        <Pill tone={isMet ? 'ok' : 'bad'}>{isMet ? 'Met' : 'Not met'}</Pill>
      )}
      <span>
        <span class="muted">{phaseLabel(phase)}:</span> {visible(evidence)}
      </span>
      <div class="small">
        {against && <p>{visible(against)}</p>}
        {entries.slice(0, CITED_SHOWN).map((index) => (
          <Cited key={index} index={index} events={release.cited(index)} evidence={evidence} />
        ))}
        {entries.length > CITED_SHOWN && <p class="muted">and {entries.length - CITED_SHOWN} more</p>}
        {isOpenToAnybody && <p data-state="warn">The rules accept this evidence from any reporter.</p>}
      </div>
    </li>
  )
}

interface CitedProps {
  readonly index: number
  readonly events: readonly ReleaseEvent[] | undefined
  readonly evidence: string
}

/** What the cited entry itself says, whatever the decision says about it. */
function Cited({ index, events = [], evidence }: CitedProps) {
  const event = events.find((each) => each.evidence?.some(({ kind }) => kind === evidence)) ?? events[0]
  if (!event) return <p data-state="warn">No event of entry {index} could be read.</p>
  return (
    <p class="muted">
      <a href={eventLink(event.listed)}>{brief(event.listed.sentence)}</a>, reported by{' '}
      {visible(event.reporter)}
    </p>
  )
}
