/**
 * The one reader of the events in a log that is not trusted. It decides what an event counts as: by who has signed it, and
 * not by what it claims. Gates, reports, the checks of collected logs and `verified.events` all read through it.
 */
import type { SignatureSuite } from '../../src/crypto/suite.ts'
import { isSendersFault } from '../../src/errors.ts'
import { decodeChange } from '../../src/ledger/change.ts'
import { accusedName, verifyEvidence } from '../../src/ledger/contradiction.ts'
import { EVIDENCE_EVENT_TYPE, evidenceFromEntry } from '../../src/ledger/evidence-event.ts'
import type { Validator } from '../../src/ledger/member.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import type { Leaf } from '../../src/light/block-leaves.ts'
import type { OpenLog } from '../../src/light/open-log.ts'
import { gatewayName } from '../api/own-event.ts'
import { eventsInEnvelope, type Signed } from './envelope-events.ts'
import type { AuditEvent } from './reader-types.ts'
import { type BlockRange, type SignedBlock, type SignedEntry, signedBlocks } from './signed-blocks.ts'

export interface EventEntry {
  readonly index: number
  /** A decision is by the admins. A change of the members appears as an event, although it holds none. */
  readonly kind: 'events' | 'statement' | 'decision' | 'membership'
  readonly submitter: string
  readonly events: readonly AuditEvent[]
}

export interface EventBlock extends Omit<SignedBlock, 'entries'> {
  readonly entries: readonly EventEntry[]
}

export interface EventRange extends BlockRange {
  readonly suite: SignatureSuite
  /** Returns false for a payload that need not be parsed. */
  readonly mayMatter?: (payload: Uint8Array) => boolean
}

export const ADMINS = 'administrators of the ledger'

/** The blocks must follow one another. Throws ProofError, RefusedError or FormatError if the log is not valid. */
export async function* eventBlocks(log: OpenLog, range: EventRange): AsyncGenerator<EventBlock> {
  const context = { ...range, ledger: log.ledger }
  for await (const { seal, hash, entries: signed } of signedBlocks(log, range)) {
    const entries: EventEntry[] = []
    for (const leaf of signed) {
      if (range.mayMatter?.(leaf.envelope.payload) === false) continue
      const entry = await eventEntry(leaf, context)
      if (entry) entries.push(entry)
    }
    yield { seal, hash, entries }
  }
}

/** `entryOf`, with accusations of validators checked. */
export async function eventEntry(
  leaf: SignedEntry,
  { suite, submitters, ledger }: Pick<EventRange, 'suite' | 'submitters'> & { readonly ledger: string },
): Promise<EventEntry | undefined> {
  const entry = entryOf(leaf)
  if (!entry?.events.some(isAccusation)) return entry
  const convicted = await convictedBy(leaf, suite, ledger, submitters.validators)
  return {
    ...entry,
    events: entry.events.map((event) => (isAccusation(event) ? accusation(event, convicted) : event)),
  }
}

type SignedPayload = Pick<SignedEntry, 'index' | 'submitter'> & { readonly envelope: Signed }

const isAccusation = ({ type }: AuditEvent) => type === EVIDENCE_EVENT_TYPE

/** Undefined for the ledger's own records. It does not check accusations of validators. */
export function entryOf({ envelope, index, submitter }: SignedPayload): EventEntry | undefined {
  const { payloadType } = envelope
  if (payloadType === PAYLOAD_TYPES.change)
    return { index, kind: 'membership', submitter: 'the ledger', events: [changeOfMembers(envelope)] }
  if (submitter === undefined) return undefined
  const events = eventsInEnvelope(envelope)
  if (payloadType === PAYLOAD_TYPES.decision) return { index, kind: 'decision', submitter: ADMINS, events }
  const kind = payloadType === PAYLOAD_TYPES.inToto ? 'statement' : 'events'
  const isByNode = kind === 'events' && submitter.startsWith(gatewayName(''))
  return {
    index,
    kind,
    submitter,
    events: events.map((event) => asWritten(event, isByNode && event.authid === undefined)),
  }
}

/** Only the administrators can write these. Their signatures tell, and not the type that an event claims to have. */
const OF_ADMINS = /^dev\.quantum-audit-trail\.(?:decision|member)\./

/** What only nodes observe: alerts, their rules and answers to them, who read entries, and destroyed keys. */
const OF_NODES = /^dev\.quantum-audit-trail\.(?:alert|alert-rules|ledger|retention|sensitive|vault)\./

/** The types that an event may have when it is read, if its entry has this one. */
export function typesAsRead(type: string): string[] {
  if (type === EVIDENCE_EVENT_TYPE) return [type, `not proven: ${type}`]
  if (OF_ADMINS.test(type)) return [type, `not by administrators: ${type}`]
  return OF_NODES.test(type) ? [type, `not by a node: ${type}`] : [type]
}

/**
 * What others write in their names counts as nothing that they have done.
 * @param isOwn whether a node has recorded the event itself
 */
function asWritten(event: AuditEvent, isOwn: boolean): AuditEvent {
  const { type } = event
  const by = OF_ADMINS.test(type) ? 'administrators' : OF_NODES.test(type) && !isOwn ? 'a node' : undefined
  return by === undefined ? event : { ...event, type: `not by ${by}: ${type}` }
}

/** The name of the validator whose contradiction the entry proves. Everybody can accuse a node. */
async function convictedBy(
  leaf: Leaf,
  suite: SignatureSuite,
  ledger: string,
  validators: readonly Validator[],
): Promise<string | undefined> {
  try {
    const evidence = evidenceFromEntry(leaf)
    const contradiction = await verifyEvidence(suite, evidence)
    return contradiction.ledger === ledger ? accusedName(evidence, { validators }) : undefined
  } catch (error) {
    if (isSendersFault(error)) return undefined
    throw error
  }
}

function accusation(event: AuditEvent, convicted: string | undefined): AuditEvent {
  return convicted === undefined
    ? { ...event, type: `not proven: ${event.type}` }
    : { ...event, subject: convicted }
}

/** The types under which membership changes appear. */
export const MEMBERSHIP_TYPES = ['rules.changed', 'member.admitted', 'member.removed'].map(
  (deed) => `dev.quantum-audit-trail.${deed}`,
)

/** The ledger's own record of who may write to it. The admins sign it. */
function changeOfMembers(envelope: Signed): AuditEvent {
  const { ledger, what, rules } = decodeChange(envelope.payload)
  const [raised, admitted, removed] = MEMBERSHIP_TYPES as [string, string, string]
  return {
    type: rules !== undefined ? raised : 'put' in what ? admitted : removed,
    source: `//${ledger}`,
    subject:
      rules !== undefined
        ? `version ${rules}`
        : 'put' in what
          ? `${what.put.kind} ${what.put.name}`
          : what.remove,
  }
}
