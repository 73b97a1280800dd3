/**
 * An operation: the changes of the members that belong together, or one decision, with the signatures collected so far.
 * src/FORMATS.md describes its file.
 */
import { equalBytes, fromBase64, utf8 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { FormatError, RefusedError } from '../../../src/errors.ts'
import { array, fields, type Json, object, text } from '../../../src/json.ts'
import { type Change, decodeChange } from '../../../src/ledger/change.ts'
import { type EnvelopeSignature, encodeEnvelope, envelopeToJson, pae } from '../../../src/ledger/dsse.ts'
import { type Entry, entryFromJson } from '../../../src/ledger/entry.ts'
import { readNewClaims } from '../../../src/ledger/event.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { ENTRY_BYTES_MAX, ENVELOPE_SIGNATURES_MAX } from '../../../src/limits.ts'

const FORMAT = 'quantum-audit-trail/operation/v1'
export const STEPS_MAX = 32

/** A change or a decision. Unlike an entry, it may have no signature yet. */
export type Step = Pick<Entry, 'envelope' | 'claims' | 'change'>

/** Never empty. Several steps are changes of one ledger with consecutive sequence numbers. */
export type Operation = readonly Step[]

/** Reads the payload, so that nothing malformed is signed. */
export function unsignedStep(payloadType: string, payload: Uint8Array): Step {
  const envelope = { payloadType, payload, signatures: [] }
  if (payloadType === PAYLOAD_TYPES.change) return { envelope, claims: [], change: decodeChange(payload) }
  if (payloadType === PAYLOAD_TYPES.decision) return { envelope, claims: readNewClaims(payloadType, payload) }
  throw notForAdmins()
}

/** One signed step is a plain envelope, which every release reads. */
export function encodeOperation(operation: Operation): Uint8Array {
  const envelopes = operation.map(({ envelope }) => envelope)
  // This also refuses a step that its signatures have made too large for a leaf.
  const [first] = envelopes.map(encodeEnvelope)
  if (envelopes.length === 1 && envelopes[0]!.signatures.length > 0) return first!
  return utf8(`${JSON.stringify({ format: FORMAT, steps: envelopes.map(envelopeToJson) })}\n`)
}

/** Verifies no signature. Throws FormatError or RefusedError. */
export function operationFromJson(value: Json): Operation {
  const { format } = object(value, 'The file')
  if (format === undefined) return [signedStep(value)]
  if (format !== FORMAT)
    throw new FormatError('bad-field', `Its format is not ${FORMAT}. A newer release may be able to read it.`)
  const { steps } = fields(value, 'The operation', ['format', 'steps'])
  const operation = array(steps, '"steps"', 1, STEPS_MAX).map(stepFromJson)
  const first = operation[0]!.change
  const follows = ({ change }: Step, i: number): boolean =>
    first !== undefined && change?.ledger === first.ledger && change.sequence === first.sequence + i
  if (operation.length === 1 || operation.every(follows)) return operation
  throw new FormatError('bad-field', 'Its steps are not consecutive membership changes of one ledger.')
}

function stepFromJson(value: Json): Step {
  const found = fields(value, 'A step', ['payload', 'payloadType', 'signatures'])
  if (array(found.signatures, '"signatures"', 0, ENVELOPE_SIGNATURES_MAX).length > 0) return signedStep(value)
  const payload = fromBase64(text(found.payload, '"payload"', ENTRY_BYTES_MAX))
  return unsignedStep(text(found.payloadType, '"payloadType"', ENTRY_BYTES_MAX), payload)
}

function signedStep(value: Json): Step {
  const entry = entryFromJson(value)
  if (entry.change || entry.envelope.payloadType === PAYLOAD_TYPES.decision) return entry
  throw notForAdmins()
}

function notForAdmins(): RefusedError {
  return new RefusedError(
    'bad-change',
    'It contains a signed entry, but neither a membership change nor a decision of the admins.',
  )
}

/** Empty for a decision. */
export function changesOf(operation: Operation): Change[] {
  return operation.flatMap(({ change }) => change ?? [])
}

/** The members of another ledger say nothing about it. Throws RefusedError `wrong-ledger`. */
export function checkLedger([first]: Operation, ledger: string): void {
  const other = first!.change?.ledger ?? first!.claims[0]!.ledger
  if (other === ledger) return
  const message = `It is for ${other}; this node serves ${ledger}. Name a node of ${other} by --rpc.`
  throw new RefusedError('wrong-ledger', message)
}

/** Whether the two differ at most in their signatures. */
export function isSameOperation(one: Operation, other: Operation): boolean {
  const isSame = ({ envelope }: Step, i: number): boolean =>
    envelope.payloadType === other[i]!.envelope.payloadType &&
    equalBytes(envelope.payload, other[i]!.envelope.payload)
  return one.length === other.length && one.every(isSame)
}

export function withSignatures(step: Step, signatures: readonly EnvelopeSignature[]): Step {
  const { envelope, claims, change } = step
  return { envelope: { ...envelope, signatures }, claims, ...(change && { change }) }
}

export function hasSigned({ envelope }: Step, { publicKey }: Signer): boolean {
  return envelope.signatures.some(({ keyid }) => keyid === keyId(publicKey))
}

/** Adds the signatures of those signers who have not signed the step yet. Throws RefusedError `bad-change`. */
export async function signStep(step: Step, signers: readonly Signer[]): Promise<Step> {
  const message = pae(step.envelope.payloadType, step.envelope.payload)
  let signed = step
  for (const signer of signers) {
    if (hasSigned(signed, signer)) continue
    const { signatures } = signed.envelope
    if (signatures.length === ENVELOPE_SIGNATURES_MAX)
      throw new RefusedError('bad-change', `At most ${ENVELOPE_SIGNATURES_MAX} admins can sign.`)
    const added = { keyid: keyId(signer.publicKey), sig: await signer.sign(message) }
    signed = withSignatures(signed, [...signatures, added])
  }
  return signed
}

/** One step after the other: a hardware token may ask for a touch each time. */
export async function signSteps(steps: readonly Step[], signers: readonly Signer[]): Promise<Step[]> {
  const signed: Step[] = []
  for (const step of steps) signed.push(await signStep(step, signers))
  return signed
}

/**
 * Joins the signatures of copies of one operation. A key may then have several signatures on a step, of which
 * `entryToSubmit` takes one. The result does not depend on the order of the copies.
 */
export function mergeCopies(copies: readonly Operation[]): Operation {
  if (copies.length === 1) return copies[0]!
  const order = (a: EnvelopeSignature, b: EnvelopeSignature): number =>
    Buffer.compare(utf8(a.keyid), utf8(b.keyid)) || Buffer.compare(a.sig, b.sig)
  return copies[0]!.map((step, i) =>
    withSignatures(step, copies.flatMap((copy) => copy[i]!.envelope.signatures).sort(order)),
  )
}
