/** Verifies a request to a webhook, and makes events of it. Pure: the caller passes the time. */
import { hash } from 'node:crypto'
import { errorCode, FormatError } from '../../../src/errors.ts'
import { formatInstant, type Json, type JsonObject } from '../../../src/json.ts'
import type { Principal } from '../../kernel/service.ts'
import type { Connector } from './delivery/connector.ts'
import { decompressed, isCompressed } from './delivery/encoding.ts'
import { type Proof, type Request, type Secret, verify } from './delivery/schemes.ts'
import { type ReadDelivery, readInSteps, unreadableDelivery } from './read-delivery.ts'
import { atOnce, type Steps } from './steps.ts'
import { ownSource } from './unreadable.ts'

/** What the node decompresses for a sender that is not authenticated yet, and for each byte that it has sent. */
const UNVERIFIED_BYTES_MAX = 4_194_304
const UNVERIFIED_RATIO_MAX = 100

/** A webhook of this node, as qat.yaml describes it. */
export interface Hook {
  readonly name: string
  readonly connector: Connector
  /** Several while a secret is being replaced. None if `tokens` prove the sender. */
  readonly secrets: readonly Secret[]
  /** The path of a corrupt secret. The hook then has no secrets, and takes no deliveries. */
  readonly corruptSecret?: string
  readonly tokens?: { readonly verify: (request: Request, now: number) => Promise<Proof> }
  /** Pattern of the sources for which the sender may speak. */
  readonly source: string
  readonly fields: readonly string[]
  readonly mixedBatches?: true
  /** Where GitHub repeats deliveries. */
  readonly redeliver?: ApiAccess
  /** Where SonarQube tells the findings of an analysis. */
  readonly findings?: ApiAccess
}

/** An address without a slash at its end, and a token for it. */
export interface ApiAccess {
  readonly api: string
  readonly token: string
}

export interface Received {
  readonly events: readonly JsonObject[]
  /** For whom the gateway signs. Its claims say how the sender was verified. */
  readonly sender: Principal
  /** The sender wrote the events itself: see Connector. */
  readonly isVerbatim?: true
  /** A mapping has made the events. */
  readonly isMapped?: true
  /** The sender acts on the status. If none of its events can be recorded, it gets the error, and nothing is kept. */
  readonly mayRefuse?: true
}

/** What a sender is told about each event. */
export interface Taken {
  readonly source: Json
  readonly id: Json
  /** The ledger had it already, or it waits for the ledger. */
  readonly duplicate?: true
  /** Why the ledger gets a substitute, or an event that lacks mapped fields. */
  readonly error?: { readonly code: string; readonly message: string }
}

/**
 * Throws RpcError `unauthorized`. A delivery that its sender can correct and repeat is refused as a whole, by RpcError or
 * FormatError: one that is too large or only has foreign sources, and CloudEvents of which none is valid.
 * @param proof by the hook's `tokens` or `authenticate`, if the caller has it already
 */
export function* receiveInSteps(
  hook: Hook,
  request: Request,
  now: number,
  proof?: Proof,
): Steps<Received & Pick<ReadDelivery, 'faults'>> {
  const { scheme, key, covers } = proof ?? authenticate(hook, request, now)
  const { isVerbatim, mapping, protocol } = hook.connector
  const { digest, events, faults, isUnreadable } = yield* read(hook, request, covers)
  const mayRefuse = isVerbatim && !protocol
  const [first] = faults
  if (first && faults.every(Boolean)) {
    const isRefused = isUnreadable ? isVerbatim || first.code === 'too-large' : mayRefuse
    if (isRefused || faults.every((fault) => fault?.code === 'forbidden')) throw first
  }
  const verified = { scheme, key, covers, verified: formatInstant(now), bodysha256: digest }
  // The sender has written the event, and could name anybody in it.
  const claims = { ...verified, ...((isVerbatim || mapping) && { verbatim: true }) }
  const name = `webhook/${hook.name}`
  const { source, mixedBatches } = hook
  const sender = {
    name,
    claims: JSON.stringify(claims),
    sources: [source],
    types: ['*'],
    ...(mixedBatches && { mixedBatches }),
  }
  return {
    events,
    faults,
    sender,
    ...(isVerbatim && { isVerbatim }),
    ...(mapping && { isMapped: true }),
    ...(mayRefuse && { mayRefuse }),
  }
}

export function receive(hook: Hook, request: Request, now: number, proof?: Proof): Received {
  return atOnce(receiveInSteps(hook, request, now, proof))
}

/**
 * An HMAC may cover the body before or after its compression: senders differ, and a proxy may compress. Throws RpcError.
 */
export function authenticate({ connector, secrets }: Hook, request: Request, now: number): Proof {
  try {
    return verify(connector.verify, request, secrets, now)
  } catch (error) {
    const signing = connector.verify.filter(({ kind }) => kind !== 'shared-secret')
    if (signing.length === 0 || !isCompressed(request)) throw error
    const bytesMax = Math.min(UNVERIFIED_BYTES_MAX, UNVERIFIED_RATIO_MAX * request.body.length)
    try {
      return verify(signing, decompressed(request, bytesMax), secrets, now)
    } catch (second) {
      throw ['stale', 'wrong-content-encoding'].includes(errorCode(second)) ? second : error
    }
  }
}

function* read(
  hook: Hook,
  request: Request,
  covers: Proof['covers'],
): Steps<ReadDelivery & { readonly digest: string }> {
  const source = ownSource(hook.source, `/webhooks/${hook.name}`)
  let plain = request
  let fault: FormatError | undefined
  try {
    plain = decompressed(request)
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    fault = error
  }
  const digest = hash('sha256', plain.body, 'hex')
  const delivery = { ...plain, covers, digest, source, fields: hook.fields }
  if (fault) return { ...unreadableDelivery(hook, delivery, fault), digest }
  return { ...(yield* readInSteps(hook, delivery, `The webhook ${hook.name}`)), digest }
}
