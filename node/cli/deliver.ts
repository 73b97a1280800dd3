/**
 * Turns the options of a command that records, such as `qat log`, `qat run` or `qat attest`, into a call of the client's
 * recorder, and its results into what the command reports. Every event goes through the spool.
 */
import type { QatError } from '../../src/errors.ts'
import { RpcError } from '../api/errors.ts'
import type { Submission } from '../api/results.ts'
import { reached, type Stage } from '../api/stages.ts'
import { type Content, type EventName, nameOf } from '../client/content.ts'
import { Recorder, type RecorderCall } from '../client/recorder.ts'
import { noCredential } from '../client/spooler.ts'
import { type SubmitPolicy, summaryOf, type Verdict } from '../client/submitter.ts'
import { OperationError } from '../platform/operation-error.ts'
import { defaultSpool, Spool } from '../spool/spool.ts'
import { UnansweredError } from './exit.ts'
import { failureOf } from './failure.ts'
import { type Kept, keptMessage, reportLeftBehind } from './not-recorded.ts'
import { openSigner } from './open-signer.ts'
import { type DeliveryOptions, HASTY_S, PATIENT_S } from './options.ts'
import { withAdmission } from './unknown-key.ts'

/** What became of the events of one entry, or of one file in the spool. */
export type Delivery = { readonly events: readonly EventName[] } & (
  | { readonly outcome: 'recorded'; readonly submission: Submission }
  /** It waits in the spool. `reason` says why it was not sent. */
  | ({ readonly outcome: 'kept' } & Kept)
  /** The ledger refused it for good. It was set aside in the spool. */
  | { readonly outcome: 'refused'; readonly reason: QatError }
)

export interface Course extends Pick<RecorderCall, 'startMs' | 'onKept'> {
  /** An earlier call of this process has mentioned what waits for other credentials. */
  readonly isQuiet?: boolean
}

/** Commands report on whole entries, and set aside what the ledger refuses. */
export function commandPolicy(options: { readonly require?: true }): SubmitPolicy {
  return { isPatient: options.require === true, onConflict: 'reject-entry', onUnknownKey: 'reject' }
}

/** Delivers the contents in their order. */
export async function deliver(
  contents: readonly Content[],
  options: DeliveryOptions,
  { startMs = performance.now(), onKept, isQuiet }: Course = {},
): Promise<Delivery[]> {
  const { rpc, key, token, oidc, ledger, secretEnv, require } = options
  // CI systems give no secrets to pull requests from forks and to unprotected branches. That must fail no build.
  if (require && (key ?? token ?? oidc) === undefined) throw noCredential()
  const wait = options.wait ?? (require ? 'final' : 'ordered')
  const limitMs = 1_000 * (options.timeout ?? (require ? PATIENT_S : HASTY_S))
  const signer = key === undefined ? undefined : await openSigner(key)
  const policy = commandPolicy(options)
  const recorder = new Recorder({ signer, oidc, ledger, secretEnv, policy, mayUseTemporarySpool: true })
  const target = { rpc, ...(token !== undefined && { token }) }
  const { results, spool, leftBehind } = await recorder.keepAndSend(
    contents,
    new Spool(options.spool ?? defaultSpool()),
    { ...options, target, wait, limitMs, startMs, onKept },
  )
  const deliveries = results.flatMap((result): Delivery | Delivery[] => {
    const events = result.events.map(nameOf)
    if ('unconfirmed' in result)
      return { events, outcome: 'kept', reason: result.unconfirmed, spool, rpc, key }
    return byEntry(events, result.verdicts).map(({ events, verdicts }) => {
      const verdict = summaryOf(verdicts, wait)
      if (verdict instanceof RpcError)
        return { events, outcome: 'refused', reason: withAdmission(verdict, key, rpc) }
      return { events, outcome: 'recorded', submission: verdict }
    })
  })
  if (!isQuiet) await reportLeftBehind(leftBehind, spool, rpc)
  if (require) checkRecorded(deliveries, wait)
  return deliveries
}

interface Part {
  readonly events: EventName[]
  readonly verdicts: Verdict[]
}

/** Each event of a group has an entry of its own, and those of a batch share one. */
function byEntry(events: EventName[], verdicts: readonly Verdict[]): Part[] {
  if (verdicts.length === 1) return [{ events, verdicts: [...verdicts] }]
  const parts = new Map<string | RpcError, Part>()
  for (const [i, verdict] of verdicts.entries()) {
    const key = verdict instanceof RpcError ? verdict : verdict.id
    const part = parts.get(key) ?? { events: [], verdicts: [] }
    parts.set(key, part)
    part.events.push(events[i]!)
    part.verdicts.push(verdict)
  }
  return [...parts.values()]
}

/** For --require: an error unless the ledger has everything. */
function checkRecorded(deliveries: readonly Delivery[], wait: Stage): void {
  for (const delivery of deliveries) {
    if (delivery.outcome === 'refused') throw delivery.reason
    const { events } = delivery
    if (delivery.outcome === 'kept') {
      const { reason, spool } = delivery
      throw new UnansweredError(reason, failureOf(reason).exit, keptMessage(delivery), { events, spool })
    }
    const { submission } = delivery
    if (reached(submission, wait)) continue
    const message = `Entry ${submission.id} is ${submission.status}, not yet ${wait}. The ledger has it, so do not send it again.`
    throw new OperationError('timed-out', message, { ...submission, events })
  }
}
