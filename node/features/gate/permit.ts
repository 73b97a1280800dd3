/**
 * One-time permits for deployments: what they say, and why one is refused. Pure. A permit is an event of the ledger, so its
 * issuer has signed it with ML-DSA. In addition, a key that only issuer and deployer have authenticates it.
 */
import { canonicalJson, isObject, type Json, type JsonObject } from '../../../src/json.ts'
import type { WrappedKey } from '../../../src/ledger/key-record.ts'
import { matches } from '../../../src/ledger/pattern.ts'
import { isTimestamp } from '../../../src/ledger/timestamp.ts'
import { whyLapsed } from '../../history/model/exceptions.ts'
import type { RecordedEvent } from '../../history/recorded-event.ts'

export const PERMIT_TYPES = {
  issued: 'permit.issued',
  /** Somebody wants to use it. From then on nobody else can. */
  presented: 'permit.presented',
  used: 'permit.used',
  refused: 'permit.refused',
} as const

/** How the deployer gets the key: from its KME by this id, or encrypted with ML-KEM-768 for its public key. */
export type PermitKey = { readonly qkd: string } | { readonly mlkem: WrappedKey }

export interface Permit {
  /** 32 random hex digits. */
  readonly permit: string
  /** The index of the entry with the decision of the gate. */
  readonly decision: number
  readonly subject: string
  /** `sha256:…` */
  readonly artifact?: string
  /** Where it may be deployed. */
  readonly target: string
  readonly deployer: string
  readonly issuer: string
  /** RFC 3339. The time of the ledger counts. */
  readonly until: string
  readonly key: PermitKey
}

const LABEL = 'quantum-audit-trail/permit/v1'

/** What the code in a permit covers, and so what nobody can widen. */
export function permitBytes(ledger: string, permit: Permit): Uint8Array {
  return canonicalJson([LABEL, ledger, permit as unknown as JsonObject])
}

export interface IssuedPermit {
  readonly permit: Permit
  /** HMAC-SHA-256, in hex. */
  readonly mac: string
}

/** Undefined for data that is no permit. */
export function readPermit({ data, subject }: RecordedEvent): IssuedPermit | undefined {
  if (!data) return undefined
  const { mac, ...rest } = data
  const { permit, decision, artifact, target, deployer, issuer, until, key } = rest
  const texts: readonly (Json | undefined)[] = [mac, permit, target, deployer, issuer, until]
  if (!texts.every((each) => typeof each === 'string') || typeof decision !== 'number') return undefined
  if (!isTimestamp(until as string) || !isObject(key)) return undefined
  if (artifact !== undefined && typeof artifact !== 'string') return undefined
  return { permit: { ...rest, subject } as unknown as Permit, mac: mac as string }
}

/** What somebody wants to do with a permit. */
export interface Use {
  readonly permit: string
  readonly subject: string
  readonly artifact?: string
  readonly target: string
  /** Names of those who may issue permits, as patterns. */
  readonly issuers: readonly string[]
}

/**
 * Finds the permit, or says why it is refused.
 * @param presented the event that the user of the permit has just recorded
 * @param events in the order of the ledger
 */
export function checkUse(
  use: Use,
  presented: RecordedEvent,
  events: readonly RecordedEvent[],
): { readonly issued: IssuedPermit } | { readonly against: string } {
  const earlier = events.filter(({ index }) => index <= presented.index)
  const isOf = (event: RecordedEvent) => event.data?.permit === use.permit
  const event = earlier.find((each) => each.type === PERMIT_TYPES.issued && isOf(each))
  const issued = event && readPermit(event)
  if (!issued) return { against: `The ledger has no permit ${use.permit}, or it is too old.` }
  const against = whyRefused(use, event, issued.permit, presented, earlier)
  return against === undefined ? { issued } : { against }
}

function whyRefused(
  { permit: name, subject, artifact, target, issuers }: Use,
  { reporter }: RecordedEvent,
  permit: Permit,
  presented: RecordedEvent,
  earlier: readonly RecordedEvent[],
): string | undefined {
  if (!issuers.some((pattern) => matches(pattern, reporter))) return `${reporter} has issued it, and may not.`
  const decision = earlier.find(({ index, type }) => index === permit.decision && type === 'gate.passed')
  if (decision?.subject !== permit.subject || decision.data?.artifact !== permit.artifact)
    return 'It does not follow from the decision that it names.'
  const refused = refusedAfter(decision, earlier)
  if (refused) return `The gate has refused ${permit.subject} since, in entry ${refused.index}.`
  const lapsed = whyLapsed(decision.facts?.reliance ?? {}, earlier, presented.recordedMs)
  if (lapsed !== undefined) return `The gate passed in entry ${decision.index}, but ${lapsed}.`
  const first = earlier.find(({ type, data }) => type === PERMIT_TYPES.presented && data?.permit === name)
  if (first && (first.id !== presented.id || first.index !== presented.index))
    return `It was used before, in entry ${first.index}.`
  if (presented.recordedMs > Date.parse(permit.until)) return `It was valid until ${permit.until}.`
  if (target !== permit.target) return `It is for ${permit.target}, and not for ${target}.`
  if (subject !== permit.subject || artifact !== permit.artifact)
    return `It is for ${[permit.subject, permit.artifact].filter(Boolean).join(', ')} alone.`
  return undefined
}

/** The newest answer of the same gate, if it takes the decision back. */
export function refusedAfter(
  { index, source, subject, series, data }: RecordedEvent,
  events: readonly RecordedEvent[],
): RecordedEvent | undefined {
  const newest = events.findLast(
    (event) =>
      /^gate\.(?:passed|refused|warned)$/.test(event.type) &&
      event.index > index &&
      JSON.stringify([event.source, event.subject, event.series, event.data?.artifact]) ===
        JSON.stringify([source, subject, series, data?.artifact]),
  )
  return newest?.type === 'gate.passed' ? undefined : newest
}

export type PermitState = 'open' | 'presented' | 'used' | 'refused' | 'expired'

/** @param now in ms since 1970 */
export function stateOf(
  { permit }: IssuedPermit,
  events: readonly RecordedEvent[],
  now: number,
): PermitState {
  const types = events.filter(({ data }) => data?.permit === permit.permit).map(({ type }) => type)
  if (types.includes(PERMIT_TYPES.used)) return 'used'
  if (types.includes(PERMIT_TYPES.refused)) return 'refused'
  if (types.includes(PERMIT_TYPES.presented)) return 'presented'
  return now > Date.parse(permit.until) ? 'expired' : 'open'
}
