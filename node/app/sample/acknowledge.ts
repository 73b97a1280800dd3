/** Waits for a real alert of the node, and acknowledges it. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createClient } from '../../client/transport.ts'
import type { AlertList } from '../../features/alerts/methods.ts'
import type { RuleName } from '../../features/alerts/rules.ts'
import { RETIRED_AGENT_RULE, submitWithUnknownKey } from './retired-agent.ts'
import { runQat, type Target } from './senders.ts'

const POLL_MS = 250
/** The retired agent's rule counts the entries of the last minute, which a slow machine or a restart may have left behind. */
const RESEND_MS = 20_000
const TIMEOUT_MS = 120_000

export async function acknowledgeAlert(
  name: RuleName,
  comment: string,
  target: Target,
  signal: AbortSignal,
): Promise<void> {
  const client = createClient(target.rpc, { token: target.token })
  const startMs = performance.now()
  for (let sentMs = startMs; performance.now() - startMs < TIMEOUT_MS; ) {
    const { open, past } = (await client.call('alerts.list', {})) as AlertList
    if ([...open, ...past].some(({ rule, acknowledged }) => rule === name && acknowledged)) return
    const alert = open.find(({ rule, entry }) => rule === name && entry !== undefined)
    if (alert) return runQat({ args: ['alerts', 'ack', alert.id, '--comment', comment] }, target)
    if (name === RETIRED_AGENT_RULE && performance.now() - sentMs > RESEND_MS) {
      await submitWithUnknownKey(target)
      sentMs = performance.now()
    }
    await sleep(POLL_MS, undefined, { signal })
  }
  throw new Error(`The node has not raised the alert ${name}.`)
}
