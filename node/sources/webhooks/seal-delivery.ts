/** Encrypts a delivery by the rules before it reaches a disk, and removes every digest of its clear text. */
import type { QatError } from '../../../src/errors.ts'
import type { JsonObject } from '../../../src/json.ts'
import { textAt } from '../../capture/members.ts'
import { ruleFor, type SealRule, sealsSource } from '../../client/seal-rules.ts'
import type { Kernel } from '../../kernel/kernel.ts'
import { type DigestKey, digestKeyIn, keyedDigest, withoutDigests } from '../common/digests.ts'
import type { Hook, Received } from './receive.ts'
import { digestIn } from './repeated.ts'
import { UNREADABLE_TYPE } from './unreadable.ts'

export interface SealPorts extends Pick<Kernel, 'sealRules' | 'sealEvents'> {
  /** @param sender such as `webhook/NAME` */
  readonly digestKey: (sender: string) => Promise<DigestKey>
}

export interface SealedDelivery {
  readonly sealed: Received
  /** For each event that its rule does not fit, why. A substitute stands in its place. */
  readonly faults: readonly (QatError | undefined)[]
}

/** All nodes that serve a webhook have its secret, so they give a repeated delivery the same ids. */
export function digestKeys(dir: string, hooks: () => readonly Hook[]): SealPorts['digestKey'] {
  const own = digestKeyIn(dir)
  return async (sender) =>
    hooks()
      .find(({ name }) => `webhook/${name}` === sender)
      ?.secrets.at(-1)?.value ?? own()
}

/** Whether the rules may encrypt some of its content. */
export function isPrivate({ events, sender, isMapped }: Received, rules: readonly SealRule[]): boolean {
  if (!sealsSource(rules, sender.sources[0]!)) return false
  // These records come again in other batches, and must get the same ids there.
  if (isMapped || digestIn(sender.claims) === undefined) return true
  return events.some((event) => event.type === UNREADABLE_TYPE || ruleFor(event, rules))
}

/** Rejects as `sealEvents`. */
export async function sealDelivery(received: Received, ports: SealPorts): Promise<SealedDelivery> {
  const key = await ports.digestKey(received.sender.name)
  const results = await ports.sealEvents(
    received.events.map((event) => undigested(event, received, key)),
    received.sender.sources,
  )
  const events = results.map(({ event }) => event)
  const { bodysha256: _, ...claims } = JSON.parse(received.sender.claims ?? '{}') as JsonObject
  const sender = { ...received.sender, claims: JSON.stringify(claims) }
  return { sealed: { ...received, events, sender }, faults: results.map(({ fault }) => fault) }
}

/** The event without the digests that this node has put into it. */
export function undigested(
  event: JsonObject,
  { sender, isVerbatim, isMapped }: Received,
  key: DigestKey,
): JsonObject {
  const isOwn = event.type === UNREADABLE_TYPE
  // OpenTelemetry's records are verbatim, but their ids are the digest of the request and a position.
  if (isVerbatim && !isOwn)
    return {
      ...event,
      id: String(event.id).replace(/^[0-9a-f]{32}(?=-\d+$)/, (digest) => keyedDigest(key, digest)),
    }
  // A sender's own id may look like a digest. Only for the messages of streams is the real one not known here.
  const body = digestIn(sender.claims)
  const isUnknown = isOwn || (body === undefined && !isMapped)
  const digests = [body, textAt(event, 'data.sha256')]
  const id = String(event.id).replace(/[0-9a-f]{32,}/g, (digits) =>
    isUnknown || digests.some((digest) => digest?.startsWith(digits)) ? keyedDigest(key, digits) : digits,
  )
  return withoutDigests(event, id)
}

/** The message of a parser may quote a record. Those of mappings never do. */
export function messageForLog(
  message: string | undefined,
  { connector, source }: Pick<Hook, 'connector' | 'source'>,
  rules: readonly SealRule[],
): string | undefined {
  if (connector.mapping || !sealsSource(rules, source)) return message
  return 'The cause is not logged, because it may quote encrypted fields. "qat source preview" shows it.'
}
