/** The steps of `qat node selftest`, each with the time that it takes. */
import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { utf8 } from '../../src/bytes.ts'
import type { JsonObject } from '../../src/json.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { type Policy, printPolicy } from '../../src/notes/policy.ts'
import type { Submission } from '../api/results.ts'
import { contextOfCall } from '../capture/context/call-context.ts'
import { needPinnedPolicy } from '../client/pinned-policies.ts'
import { readFollowingPolicy, walkPolicy } from '../client/policy-walk.ts'
import { bundleTexts, ledgerOf, readReply, submission } from '../client/replies.ts'
import { askUntil, awaitStage, type Target } from '../client/rpc.ts'
import { envelopeJson, signEvents } from '../client/sign-input.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import { OperationError } from '../platform/operation-error.ts'
import { EXIT } from './exit.ts'
import { failureOf } from './failure.ts'
import { openSigner } from './open-signer.ts'
import type { RpcOptions } from './options.ts'
import { printJson, printText } from './output.ts'
import { stopRequest } from './stop-request.ts'

export interface SelftestOptions extends RpcOptions {
  readonly key?: string
  readonly second?: string
  readonly policy?: string
  /** Milliseconds. */
  readonly every?: number
  readonly timeout: number
}

/** Milliseconds after which a step is slow. A healthy cluster in one region needs a tenth of this. */
const SLOW_MS = {
  connect: 500,
  record: 1_000,
  finalize: 2_000,
  spread: 2_000,
  prove: 1_000,
  verify: 1_000,
} as const
type Step = keyof typeof SLOW_MS

const MEANING: Readonly<Record<Step, string>> = {
  connect: 'acknowledged by the node',
  record: 'recorded by the ledger',
  finalize: 'final: cosigned by a quorum',
  spread: 'final on the second node',
  prove: 'proof received',
  verify: 'proof verified with the policy',
}

/** Repeats with `every`, until the process is stopped. */
export async function selftest(options: SelftestOptions): Promise<void> {
  const stopped = options.every === undefined ? undefined : stopRequest()
  for (;;) {
    const startMs = performance.now()
    process.exitCode = await runOnce(options)
    if (stopped === undefined) return
    const restMs = Math.max(0, options.every! - (performance.now() - startMs))
    if ((await Promise.race([stopped, sleep(restMs, 'again')])) !== 'again') return
  }
}

/** Prints the result, and returns its exit code. */
async function runOnce(options: SelftestOptions): Promise<number> {
  const time = new Date().toISOString()
  const steps: { readonly step: Step; readonly ms: number }[] = []
  let current: Step = 'connect'
  const timed = async <T>(step: Step, work: () => Promise<T>): Promise<T> => {
    current = step
    const startMs = performance.now()
    const result = await work()
    steps.push({ step, ms: Math.round(performance.now() - startMs) })
    return result
  }
  let failure: ReturnType<typeof failureOf> | undefined
  try {
    await takeSteps(options, time, timed)
  } catch (error) {
    failure = failureOf(error)
  }
  const slow = steps.filter(({ step, ms }) => ms > SLOW_MS[step]).map(({ step }) => step)
  if (options.json) {
    const failed = failure && { step: current, code: failure.code, message: failure.message }
    printJson({
      time,
      ok: !failure,
      steps: Object.fromEntries(steps.map(({ step, ms }) => [step, ms])),
      slow,
      ...(failed && { failed }),
    })
  } else {
    const lines = steps.map(
      ({ step, ms }) =>
        `${String(ms).padStart(6)} ms  ${MEANING[step]}${slow.includes(step) ? '  (slow)' : ''}`,
    )
    if (failure) lines.push(`   failed  ${failure.message}`)
    printText([time, ...lines].join('\n'))
  }
  return failure?.exit ?? EXIT.ok
}

type Timed = <T>(step: Step, work: () => Promise<T>) => Promise<T>

async function takeSteps(options: SelftestOptions, time: string, timed: Timed): Promise<void> {
  const endMs = performance.now() + 1_000 * options.timeout
  const { rpc, token, second } = options
  const node: Target = { rpc, ...(token !== undefined && { token }) }
  const other: Target = second === undefined ? node : { ...node, rpc: second }
  const ledger = await timed('connect', async () =>
    readReply(await askUntil({ rpc }, 'access.get', () => ({}), endMs - performance.now()), ledgerOf),
  )
  const policy = await policyOf(options, ledger)
  const recorded = await timed('record', async () =>
    submit(await eventAt(time), ledger, node, options, endMs),
  )
  const isFinal = async (target: Target, first: Submission) => {
    const { status } = await awaitStage(target, first, 'final', endMs)
    if (status !== 'final')
      throw new OperationError(
        'timed-out',
        `Entry ${first.id} is ${status} at ${target.rpc}, not final, after ${options.timeout} s.`,
      )
  }
  await timed('finalize', () => isFinal(node, recorded))
  if (second !== undefined)
    await timed('spread', () => isFinal(other, { id: recorded.id, status: 'pending' }))
  const texts = await timed('prove', async () => {
    const asked = () => ({ id: recorded.id })
    return readReply(await askUntil(other, 'entry.prove', asked, endMs - performance.now()), bundleTexts)
  })
  await timed('verify', async () => {
    // Each change of the members since the trusted policy is verified by the policy before it.
    const { policy: latest } = await walkPolicy(other, policy)
    const bundle = { ...bundleFromTexts(texts), policy: utf8(printPolicy(latest)) }
    const verdict = await verifyBundle(opensslSuite, bundle, { now: Date.now() })
    if (!verdict.ok) throw new OperationError('verification-failed', verdict.reason, { step: verdict.code })
    if (verdict.proves.leafHash !== recorded.id)
      throw new OperationError('verification-failed', `${other.rpc} has sent the proof of another entry.`)
  })
}

async function eventAt(time: string): Promise<JsonObject> {
  const { source } = await contextOfCall(true)
  return {
    specversion: '1.0',
    id: randomUUID(),
    source,
    type: 'audit.selftest',
    subject: 'selftest',
    time,
    datacontenttype: 'application/json',
    data: {},
  }
}

/** Not through the spool: a test of the past is worth nothing. The event holds nothing that could be a secret. */
async function submit(
  event: JsonObject,
  ledger: string,
  node: Target,
  { key, token }: SelftestOptions,
  endMs: number,
): Promise<Submission> {
  if (key === undefined && token === undefined)
    throw new OperationError(
      'usage',
      'Give --key to sign with your own key, or --token (QAT_TOKEN) to let the node sign.',
    )
  const [method, target, params] =
    key === undefined
      ? (['event.submit', node, { event }] as const)
      : ([
          'entry.submit',
          { rpc: node.rpc },
          { entry: envelopeJson(await signEvents([event], ledger, await openSigner(key))) },
        ] as const)
  const ask = (timeoutMs: number) => ({ ...params, wait: 'ordered', timeoutMs }) as const
  return readReply(await askUntil(target, method, ask, endMs - performance.now()), submission)
}

async function policyOf({ policy }: SelftestOptions, ledger: string): Promise<Policy> {
  return readFollowingPolicy(policy ?? (await needPinnedPolicy(ledger, 'Nothing was tested.')).path)
}
