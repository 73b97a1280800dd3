/** Takes deliveries into the inbox of this node. */
import { setImmediate } from 'node:timers/promises'
import { formatInstant, type JsonObject } from '../../../src/json.ts'
import { fillIn } from '../../../src/ledger/filled-in.ts'
import { EVENTS_PER_CALL_MAX } from '../../api/limits.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import type { EventVerdict } from '../../kernel/service.ts'
import type { Inbox } from './inbox.ts'
import { keepAll } from './keep-all.ts'
import type { Received, Taken } from './receive.ts'
import { compareWaiting, isRepeated } from './repeated.ts'
import type { SealPorts } from './seal-delivery.ts'

/** These concern the key of this node, because the events fit the webhook's own source. A change of members may lift them. */
const OWN_REFUSALS: readonly string[] = ['unknown-key', 'not-permitted']

export interface DeskPorts {
  readonly clock: Pick<Kernel['clock'], 'now'>
  readonly intake: Pick<Kernel['intake'], 'checkEvents'>
  readonly reader: Pick<Kernel['reader'], 'entry'>
}

/**
 * Resolves once the events are on the disk, or the ledger has them. Throws as `keepAll`, and ServiceError if the sender should
 * repeat them later.
 */
export function take(
  received: Received,
  inbox: Pick<Inbox, 'add' | 'with'>,
  ports: DeskPorts,
  sealing: SealPorts,
): Promise<readonly Taken[]> {
  return keepAll(received, (each) => keep(each, inbox, ports), sealing)
}

async function keep(
  received: Received,
  inbox: Pick<Inbox, 'add' | 'with'>,
  { clock, intake, reader }: DeskPorts,
): Promise<readonly EventVerdict[]> {
  const { sender } = received
  const now = clock.now()
  // The ledger may take them later.
  const events = received.events.map((event) => fillIn(event, { time: formatInstant(now) }))
  const found: EventVerdict[] = []
  for (const part of inParts(events)) {
    // A large delivery must not keep the node from ordering.
    if (found.length > 0) await setImmediate()
    // The inbox works without the ledger.
    found.push(...(await intake.checkEvents(part, sender).catch(() => part.map(() => undefined))))
  }
  const known = await Promise.all(
    found.map(async (verdict, i): Promise<EventVerdict> => {
      if (!verdict || !('error' in verdict)) return verdict
      if (OWN_REFUSALS.includes(verdict.error.code)) return undefined
      const isSame = await isRepeated(verdict.error, received, reader, events[i])
      // The recorder will find out.
      if (isSame === undefined) return undefined
      return isSame ? { duplicate: true } : verdict
    }),
  )
  const verdicts = compareWaiting({ ...received, events }, inbox).map((waiting, i) => known[i] ?? waiting)
  const fresh = events.filter((_, i) => !verdicts[i])
  // The parts share one write, and the recorder submits each in a call of its own.
  await Promise.all(inParts(fresh).map((part) => inbox.add({ ...received, events: part }, now)))
  return verdicts
}

function inParts(events: readonly JsonObject[]): (readonly JsonObject[])[] {
  return Array.from({ length: Math.ceil(events.length / EVENTS_PER_CALL_MAX) }, (_, i) =>
    events.slice(i * EVENTS_PER_CALL_MAX, (i + 1) * EVENTS_PER_CALL_MAX),
  )
}
