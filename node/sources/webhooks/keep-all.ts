/** Keeps the events of a delivery, and a substitute for each one that the ledger would refuse. Nodes and gateways share it. */
import type { QatError } from '../../../src/errors.ts'
import { isObject, type Json, type JsonObject } from '../../../src/json.ts'
import { isSealed } from '../../../src/ledger/sealed.ts'
import type { EventVerdict } from '../../kernel/service.ts'
import { digestOfRecord } from './read-delivery.ts'
import type { Received, Taken } from './receive.ts'
import { digestIn } from './repeated.ts'
import { isPrivate, type SealedDelivery, type SealPorts, sealDelivery } from './seal-delivery.ts'
import { ownSource, unreadableEvent } from './unreadable.ts'

/**
 * Resolves once the events without a verdict are on the disk.
 * @param clear the delivery before its encryption, which must stay in memory
 */
export type Keep = (received: Received, clear: Received) => Promise<readonly EventVerdict[]>

/**
 * Returns what the sender is told about each event. Throws the first error if the delivery is refused (see `mayRefuse`), and
 * ServiceError if it cannot be encrypted now.
 */
export async function keepAll(received: Received, keep: Keep, ports: SealPorts): Promise<readonly Taken[]> {
  const { mayRefuse, ...clear } = received
  const { events } = clear
  const mustSeal = isPrivate(clear, ports.sealRules())
  const seal = async (each: Received): Promise<SealedDelivery> =>
    mustSeal ? sealDelivery(each, ports) : { sealed: each, faults: [] }
  const { sealed, faults } = await seal(clear)
  if (mayRefuse && faults[0] && faults.every(Boolean)) throw faults[0]
  const verdicts = await keep(sealed, clear)
  const refused = verdicts.flatMap((verdict, i) =>
    verdict && 'error' in verdict ? [{ i, error: verdict.error }] : [],
  )
  const answer = sealed.events.map((event, i) => takenOf(event, verdicts[i], faults[i]))
  if (refused.length === 0) return answer
  if (mayRefuse && refused.length === events.length) throw refused[0]!.error
  // A ciphertext is bound to the id of its event, so substitutes are made from the clear text.
  const substitutes = {
    ...clear,
    events: refused.map(({ i, error }) => substituteFor(events[i]!, error.code, clear)),
  }
  const again = await seal(substitutes)
  const second = await keep(again.sealed, substitutes)
  for (const [j, { i, error }] of refused.entries())
    if (isRenamed(error.code, clear)) answer[i] = takenOf(again.sealed.events[j]!, second[j], again.faults[j])
  return answer
}

/** The event that is recorded in place of one that the ledger refuses with this code. */
export function substituteFor(event: JsonObject, code: string, received: Received): JsonObject {
  return isRenamed(code, received) ? renamed(event, received) : unreadable(event, code, received)
}

function isRenamed(code: string, { isVerbatim }: Received): boolean {
  return code === 'event-conflict' && !isVerbatim
}

function takenOf({ source, id }: JsonObject, verdict: EventVerdict, fault: QatError | undefined): Taken {
  const isRefused = verdict && 'error' in verdict
  const error = isRefused ? verdict.error : fault
  return {
    ...{ source: source!, id: id! },
    ...(verdict && !isRefused && { duplicate: true }),
    ...(error && { error: { code: error.code, message: error.message } }),
  }
}

function digestOf(event: JsonObject, { sender, isVerbatim }: Received): string {
  return digestOfRecord(event, isVerbatim ? undefined : { digest: digestIn(sender.claims) })
}

/** The sender has used its key for a different delivery before, and its users cannot change that. */
function renamed(given: JsonObject, received: Received): JsonObject {
  const event = withoutSealedValues(given) as JsonObject
  return { ...event, id: `${event.id}/${digestOf(event, received).slice(0, 32)}` }
}

/** If a conflict shows only after the clear text is gone, nobody could decrypt them under the new id. */
function withoutSealedValues(value: Json): Json {
  if (isSealed(value)) return '[not recorded: id conflict]'
  if (Array.isArray(value)) return value.map(withoutSealedValues)
  if (!isObject(value)) return value
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, withoutSealedValues(each)]))
}

function unreadable(event: JsonObject, code: string, received: Received): JsonObject {
  const { name, sources } = received.sender
  const source = ownSource(sources[0]!, `/${name.replace('/', 's/')}`)
  return unreadableEvent(source, digestOf(event, received), code, String(event.id))
}
