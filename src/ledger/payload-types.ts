import { FormatError } from '../errors.ts'
import { ENTRY_BYTES_MAX } from '../limits.ts'

/** The media types of payloads. The type determines how a payload is read. No others are accepted. */
export const PAYLOAD_TYPES = {
  event: 'application/cloudevents+json',
  batch: 'application/cloudevents-batch+json',
  inToto: 'application/vnd.in-toto+json',
  genesis: 'application/vnd.quantum-audit-trail.genesis+json',
  member: 'application/vnd.quantum-audit-trail.member+json',
  /** A membership change, signed by admins. */
  change: 'application/vnd.quantum-audit-trail.change+json',
  /** A decision of the admins that does not concern the members: one CloudEvent, signed by the admin quorum. */
  decision: 'application/vnd.quantum-audit-trail.decision+json',
  /** The record of an epoch: one CloudEvent, signed by a quorum of validators. Protocol version 2. */
  epoch: 'application/vnd.quantum-audit-trail.epoch+json',
  /** The signature leaf of a signed group, by its submitter. Protocol version 3. */
  group: 'application/vnd.quantum-audit-trail.group+json',
  seal: 'application/vnd.quantum-audit-trail.seal+json',
  /** Never a leaf: a node's announcement of its own state to its peers. */
  status: 'application/vnd.quantum-audit-trail.status+json',
  /** Never a leaf: a validator's vote for a candidate. Validators send only the signature. */
  vote: 'application/vnd.quantum-audit-trail.vote+json',
  /** Never a leaf: a validator's statement that a block is on its disk. Validators send only the signature. */
  acknowledgement: 'application/vnd.quantum-audit-trail.acknowledgement+json',
  /** Never a leaf: an auditor's summary of a whole ledger. */
  audit: 'application/vnd.quantum-audit-trail.audit+json',
} as const

/** The error for a payload or entry that does not fit into a leaf, with advice. `bytes` is the size of `what`. */
export function tooLarge(what: string, payloadType: string, bytes: number): FormatError {
  const fewer = payloadType === PAYLOAD_TYPES.batch ? ' Send fewer events at once.' : ''
  return new FormatError(
    'too-large',
    `${what} has ${bytes} bytes, and an entry at most ${ENTRY_BYTES_MAX} with its signature: about ` +
      `45,000 of payload.${fewer} Log large files by its SHA-256.`,
    { bytes },
  )
}

/**
 * The types in which submitters send events. They also send the signature leaves of groups, and admins send changes and
 * decisions. All other leaves come from genesis or from validators.
 */
export const SUBMITTED: readonly string[] = [PAYLOAD_TYPES.event, PAYLOAD_TYPES.batch, PAYLOAD_TYPES.inToto]

/** The types that have events, by which the ledger finds their entries. */
export const WITH_EVENTS: readonly string[] = [...SUBMITTED, PAYLOAD_TYPES.decision]
