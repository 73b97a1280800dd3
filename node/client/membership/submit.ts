/** Submits signed changes and decisions, and waits until they are final. */
import { errorCode } from '../../../src/errors.ts'
import { object } from '../../../src/json.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import type { Submission } from '../../api/results.ts'
import { reached } from '../../api/stages.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { readReply, shortText, submission } from '../replies.ts'
import { ask, askUntil, awaitStage, type Target } from '../rpc.ts'
import { envelopeJson } from '../sign-input.ts'
import { type OnNote, untilCaughtUp } from './catch-up.ts'
import { confirmFinal } from './confirm-final.ts'
import type { Asked, MembersToSign } from './members-to-sign.ts'
import { type Plan, promotedBy, standstill } from './plan.ts'
import { presentCluster } from './present.ts'

export interface SubmitOptions extends Asked {
  readonly timeout: number
  readonly force?: true
}

export interface SignedPlan {
  readonly plan: Plan
  readonly entry: Entry
}

/**
 * Submits the changes in order, and yields each when it is final.
 * @param isGuarded wait for a learner before its promotion, and check before each change that the cluster can go on after it
 */
export async function* submitPlans(
  signed: readonly SignedPlan[],
  options: SubmitOptions,
  endMs: number,
  isGuarded: boolean,
  onNote: OnNote,
): AsyncGenerator<{ readonly plan: Plan; readonly submitted: Submission }> {
  for (const [i, { plan, entry }] of signed.entries()) {
    try {
      if (isGuarded) {
        const learner = promotedBy(plan)
        if (learner !== undefined) await untilCaughtUp(options, learner, options.timeout, endMs, onNote)
        await refuseStandstill([plan], options, endMs, false, onNote)
      }
      yield { plan, submitted: await submitSigned(options, entry, plan.present, endMs) }
    } catch (error) {
      if (i > 0 && errorCode(error) !== 'stale-change')
        onNote(
          `\nThe operation has stopped at change ${plan.change.sequence}. Rerun the command to continue it.`,
        )
      throw error
    }
  }
}

/**
 * Throws if the cluster could not go on after one of the changes.
 * @param awaitsLearners count the learners that they promote as online, because the command will wait for them
 */
export async function refuseStandstill(
  plans: readonly Plan[],
  options: SubmitOptions,
  endMs: number,
  awaitsLearners: boolean,
  onNote: OnNote,
): Promise<void> {
  // Otherwise the changes do not concern those who vote.
  if (plans.every((plan) => standstill(plan, new Set()) === undefined)) return
  const { nodes } = await presentCluster(options, endMs - performance.now())
  const online = new Set([
    ...nodes.filter((node) => node.online).map(({ name }) => name),
    ...(awaitsLearners ? plans.flatMap((plan) => promotedBy(plan) ?? []) : []),
  ])
  const why = plans.map((plan) => standstill(plan, online)).find(Boolean)
  if (why === undefined) return
  if (options.force) return onNote(`\nWarning: ${why}`)
  throw new OperationError(
    'would-stand-still',
    `${why} Start them first, or use --force. If they run, "qat status" against each says why it takes no part.`,
  )
}

/** A removed node stops, so it could not answer whether the change became final. */
export async function refuseAskingRemoved(
  plans: readonly Plan[],
  target: Target,
  endMs: number,
): Promise<void> {
  const removed = plans.flatMap(({ after }) => after.leaving ?? [])
  if (removed.length === 0) return
  const reply = await askUntil(target, 'node.status', () => ({}), endMs - performance.now())
  const name = readReply(reply, (value) => shortText(object(value, 'The status').name, '"name"'))
  if (!removed.includes(name)) return
  throw new OperationError(
    'usage',
    `${target.rpc} is the node ${name}, which will stop. Give the address of another node with --rpc.`,
  )
}

/** Submits a change or decision, and waits until it is proven final. The same signed entry may be submitted again. */
export async function submitSigned(
  target: Asked & { readonly timeout: number },
  entry: Entry,
  present: MembersToSign,
  endMs: number,
): Promise<Submission> {
  const params = (timeoutMs: number) => ({ entry: envelopeJson(entry), wait: 'final', timeoutMs }) as const
  const first = await askUntil(target, 'entry.submit', params, endMs - performance.now())
    .catch((error: unknown) => recordedBefore(target, entry, error))
    .then((reply) => readReply(reply, submission))
  const latest = await awaitStage(target, first, 'final', endMs)
  if (reached(latest, 'final')) {
    await confirmFinal(target, entry, present, endMs)
    return latest
  }
  const message = `It is ${latest.status}, not yet final, after ${target.timeout} s. If the ledger is stalled, "qat status" says why. To check again: qat get ${latest.id}`
  throw new OperationError('timed-out', message, { ...latest })
}

/**
 * If the answer to the first attempt was lost, the retry is refused as stale, because the change is already in force.
 */
async function recordedBefore(target: Target, { id }: Entry, error: unknown) {
  if (!(error instanceof Error && 'code' in error && error.code === 'stale-change')) throw error
  return ask(target, 'submission.status', { id }).catch(() => {
    throw error
  })
}
