/** Events of gates and permits, and how they get into the ledger. */
import type { Signer } from '../../../src/crypto/suite.ts'
import { QatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { fillIn } from '../../../src/ledger/filled-in.ts'
import { reached } from '../../api/stages.ts'
import { contextOfCall } from '../../capture/context/call-context.ts'
import { checkEvent, completeEvent } from '../../client/complete-event.ts'
import { Recorder } from '../../client/recorder.ts'
import type { Target } from '../../client/rpc.ts'
import { OperationError } from '../../platform/operation-error.ts'

/**
 * @param subject by default repository and commit of the pipeline
 * @param source by default that of the pipeline
 */
export async function eventOf(
  type: string,
  subject: string | undefined,
  data: JsonObject,
  source?: string,
): Promise<JsonObject> {
  const context = await contextOfCall(source === undefined || subject === undefined)
  const names = { type, source: source ?? context.source, subject: subject ?? context.subject }
  if (names.subject === undefined) {
    const message = '--subject is needed, because this is neither a pipeline nor a clone with a remote.'
    throw new OperationError('usage', message)
  }
  const event = completeEvent({}, names, data)
  checkEvent(event)
  const { headcommit, attributes } = context
  return fillIn({ ...event, ...(headcommit !== undefined && { headcommit }) }, attributes)
}

export interface Recorded {
  /** As the ledger has it, without secrets. */
  readonly event: JsonObject
  readonly id: string
  readonly index: number
}

export interface Recording {
  readonly target: Target
  /** Without it, the node signs for the token of the target. */
  readonly signer: Signer | undefined
  readonly secretEnv: readonly string[] | undefined
  readonly limitMs: number
}

/** Resolves when all events are final. Throws if the ledger refuses one, or if there is no answer in time. */
export type RecordEvents = (events: readonly JsonObject[]) => Promise<Recorded[]>

/**
 * Records events while somebody waits for the answer. They do not wait in a spool, because a question that comes late helps
 * nobody, and a permit that is presented late would be used up.
 */
export function gateRecorder({ target, signer, secretEnv, limitMs }: Recording): RecordEvents {
  const policy = { isPatient: true, onConflict: 'reject-event', onUnknownKey: 'reject' } as const
  const recorder = new Recorder({ signer, secretEnv, policy })
  return async (events) => {
    const { results } = await recorder.record(events, undefined, { target, wait: 'final', limitMs })
    return results.map(({ event, verdict }) => {
      if (verdict instanceof QatError) throw verdict
      if (reached(verdict, 'final')) return { event, id: verdict.id, index: verdict.index! }
      throw new OperationError(
        'timed-out',
        'The ledger has the event, but it is not yet final. See "qat status".',
      )
    })
  }
}
