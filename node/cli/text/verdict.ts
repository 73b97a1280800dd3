/** Says what verified proofs prove: in sentences for people, or as JSON for programs. */
import { parseExactJson } from '../../../src/exact-json.ts'
import { formatInstant, type JsonObject, parseJson } from '../../../src/json.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { describeRecorded } from '../../../src/light/recorded-text.ts'
import type { Proven } from '../../../src/light/verify.ts'
import { type AsOf, asOfText } from '../../../src/light/view-age.ts'
import type { ProofWarning } from '../../../src/light/warnings.ts'
import { ENTRY_BYTES_MAX } from '../../../src/limits.ts'
import type { Cosigner } from '../../../src/notes/certificate.ts'
import { spellTime } from '../../../src/notes/time.ts'
import { counted, factSheet, jsonWith, table } from '../../platform/text.ts'
import { changeEffect } from './change.ts'
import { chooseEvent, claimLines, payloadText, senderLines, sendersIn } from './entry.ts'
import { longTermJson, longTermText } from './long-term.ts'
import { type ProvenField, provenFieldLine } from './sealed-fields.ts'

export interface ProvenEntry {
  readonly proven: Proven
  /** What was signed, as JSON text. */
  readonly payload: string
  /** Describes one of the ledger's own records. */
  readonly record: string | undefined
  readonly sealed: readonly ProvenField[]
}

/** The policy that the proof satisfies, or the saved checkpoint that replaces it. */
export interface PolicyUsed {
  readonly path: string
  /** The names of its witnesses that are no validators of the ledger. */
  readonly outside: ReadonlySet<string>
  /** For --trust-bundled-policy: nobody but the sender of the proof vouches for the policy. */
  readonly isBundled: boolean
  /** Of the checkpoint that satisfies it; null for a saved one. */
  readonly asOf: AsOf | null
  /** What the verification with it has left in doubt. */
  readonly warnings: readonly ProofWarning[]
}

/** The members of one line of `qat verify --json`, as JSON texts where the payload must keep its digits. */
export function verdictJson(
  { proven, payload, sealed }: ProvenEntry,
  { path, outside, isBundled, asOf, warnings }: PolicyUsed,
): { readonly value: object; readonly members: Readonly<Record<string, string>> } {
  const { origin, index, size, root, recordedBy, changes, policySequence } = proven
  const { recorded, submitter, kind, leafHash: id, payloadType, keyids, entrySignature, claims } = proven
  const timed = ({ name, timestamp }: Cosigner) => ({ name, time: spellTime(timestamp), timestamp })
  const isOutside = ({ name }: Cosigner) => outside.has(name)
  const senders = payloadType === PAYLOAD_TYPES.inToto ? [] : sendersIn(parseJson(payload, ENTRY_BYTES_MAX))
  const entry = {
    id,
    kind,
    payloadType,
    keyids,
    signature: entrySignature,
    ...(proven.group && { group: proven.group }),
    ...(submitter && { submitter }),
    ...(recorded && { recorded: { ...recorded, time: formatInstant(recorded.time) } }),
    events: claims.map((claim, i) => ({ ...claim, ...senders[i] })),
    ...(sealed.length > 0 && { sealed }),
  }
  const policy = {
    file: path,
    trusted: !isBundled,
    ...(policySequence !== undefined && { changes: policySequence }),
  }
  const value = {
    ok: true,
    origin,
    index,
    size,
    root,
    recordedBy: proven.bySavedCheckpoint ? null : spellTime(recordedBy),
    cosigners: proven.cosigners.filter((each) => !isOutside(each)).map(timed),
    witnesses: proven.cosigners.filter(isOutside).map(timed),
    ...(proven.misdated.length > 0 && { misdated: proven.misdated.map(timed) }),
    ...(proven.bySavedCheckpoint ? { checkpoint: { file: path } } : { policy }),
    ...longTermJson(proven),
    asOf,
    warnings,
    changes,
    // The first release had these members at the top.
    ledger: origin,
    id,
    kind,
    payloadType,
    keyids,
    entrySignature,
    events: claims,
    ...(policySequence !== undefined && { policySequence }),
    policyFromBundle: isBundled,
  }
  return { value, members: { entry: jsonWith(entry, { payload }) } }
}

/** What the proof of one entry proves, and what it does not. */
export function verdictText(
  { proven, payload: whole, record, sealed }: ProvenEntry,
  policy: PolicyUsed,
  event?: string,
): string {
  const chosen =
    event === undefined
      ? undefined
      : chooseEvent(proven.claims, parseExactJson(whole, ENTRY_BYTES_MAX), event)
  const payload = chosen ? JSON.stringify(chosen.payload) : whole
  const claims = chosen ? [chosen.claim] : proven.claims
  const signed = proven.entrySignature === 'verified'
  const timed = ({ name, timestamp }: Cosigner) => `${name} at ${spellTime(timestamp)}`
  const longTerm = longTermText([proven])
  const isEntry = proven.kind === 'entry'
  const facts = factSheet([
    ['Ledger', proven.origin],
    ['Entry', proven.leafHash],
    ['Index', `${proven.index}, in a tree of ${proven.size}`],
    ['Recorded', describeRecorded(proven)],
    ...proven.cosigners.map(
      (cosigner) => [policy.outside.has(cosigner.name) ? 'Witnessed' : 'Cosigned', timed(cosigner)] as const,
    ),
    ...proven.misdated.map((line) => ['Left out', `${timed(line)}, which is impossible`] as const),
    [isEntry ? 'Submitter' : 'Signed by', signerText(proven)],
    ...(proven.group
      ? [
          [
            'Group',
            `event ${proven.group.position + 1} of ${proven.group.size} that share this signature`,
          ] as const,
        ]
      : []),
    ...(isEntry
      ? senderLines(parseJson(payload, ENTRY_BYTES_MAX)).map(
          (line) => ['Sent by', `${line}, as claimed by the submitter`] as const,
        )
      : []),
    ...proven.changes.map((change) => [`Change ${change.sequence}`, changeEffect(change)] as const),
    ...(record === undefined ? [] : [['Record', record] as const]),
    ...claimLines({ claims }, undefined, chosen?.place).map((line) => ['Event', line] as const),
    ...sealed.map((field) => ['Encrypted', provenFieldLine(field)] as const),
    trustedFact(proven, policy),
    ageFact(policy),
    ...longTerm.facts,
    ...warningFacts(policy),
  ])
  const validators = proven.cosigners.filter(({ name }) => !policy.outside.has(name))
  const isHybrid = validators.length > 0 && validators.every(({ ed25519 }) => ed25519 !== undefined)
  const kinds = `quantum-safe signatures (ML-DSA)${isHybrid ? ', and classical ones (Ed25519)' : ''}`
  const proves = [
    'this entry is at this index of the ledger, and neither it nor earlier entries can change.',
    ...(proven.bySavedCheckpoint
      ? []
      : [`the cosigners above signed that by the times above, with ${kinds}.`]),
    ...longTerm.proves,
    ...(proven.changes.length > 0
      ? ['the validators certified each membership change above, which were made after the policy.']
      : []),
    ...(signed ? ['the holder of the key named above signed the entry.'] : []),
  ]
  const open = [
    'that the content of the event is true.',
    ...longTerm.open,
    ...(proven.submitter
      ? ["that the submitter's name and team were the newest of its key: the sender chose the record."]
      : []),
    ...(signed
      ? []
      : [
          "that the key above signed the entry: the ledger's validators verified that, but this command did not.",
        ]),
  ]
  return [
    `VERIFIED\n\n${facts}`,
    `${chosen ? 'The event, as a part of what was signed' : 'What was signed'} (${proven.payloadType}):\n${payloadText(payload)}`,
    `It proves:\n${bullets(proves)}\n\nIt does not prove:\n${bullets(open)}`,
  ].join('\n\n')
}

/** What an auditor has signed about a whole ledger. */
export function summaryText(
  { origin, ok, leaves, root, until, audited, findings }: JsonObject,
  keyid: string,
  age: AsOf,
): string {
  const found = Array.isArray(findings) ? findings.length : 0
  const facts = factSheet([
    ['Ledger', String(origin)],
    ['Leaves', String(leaves)],
    ['Root', String(root)],
    ['Until', String(until)],
    ['As of', asOfText(age)],
    ['Audited', String(audited)],
    ['Auditor', `key ${keyid} (signature verified)`],
    ['Result', ok === true ? 'everything is valid' : counted(found, 'finding')],
  ])
  return `SIGNED BY THE AUDITOR\n\n${facts}\n\nIt proves that the holder of this key states the above. To verify the ledger yourself: qat audit`
}

/** Several entries under one certificate, with a line for each. */
export function setText(entries: readonly ProvenEntry[], policy: PolicyUsed): string {
  const proven = entries.map((entry) => entry.proven)
  const [first] = proven as [Proven]
  const longTerm = longTermText(proven)
  const isCosigned = !first.bySavedCheckpoint
  const rows = proven.map((proof) => [
    String(proof.index),
    proof.recorded ? formatInstant(proof.recorded.time) : '-',
    proof.recorded && isCosigned ? `${Math.ceil(proof.recorded.withinMs / 1_000)} s` : '-',
    proof.submitter?.name ?? '-',
    claimLines(proof, 1).join(', ') || proof.kind,
  ])
  const [from, to] = [first.index, proven.at(-1)!.index]
  const isWhole = proven.length > 1 && to - from === proven.length - 1
  const proves = [
    'these entries are at these indexes of the ledger, and neither they nor earlier entries can change.',
    ...(isWhole ? [`they are all records of the ledger from index ${from} to ${to}: none is missing.`] : []),
    `the submitters above signed them${isCosigned ? ', and the cosigners signed the ledger' : ''}, with quantum-safe signatures (ML-DSA).`,
    ...longTerm.proves,
  ]
  const open = [
    'that the content of the events is true.',
    "that the submitters' names were the newest of their keys: the sender chose the records.",
    ...(isCosigned
      ? [
          'that the times are closer to the clocks of the cosigners than WITHIN says. A proof of one entry has a tighter bound.',
        ]
      : []),
    ...longTerm.open,
    ...(isWhole ? [] : ['that there are no other entries: the sender chose these.']),
  ]
  return [
    `VERIFIED ${counted(proven.length, 'entry', 'entries')}\n\n${factSheet(setFacts(proven, policy))}`,
    table(['INDEX', 'RECORDED', 'WITHIN', 'SUBMITTER', 'EVENT'], rows),
    ...encryptedText(entries),
    `They prove:\n${bullets(proves)}\n\nThey do not prove:\n${bullets(open)}`,
  ].join('\n\n')
}

/** What the entries of one proof set have in common. */
export function setFacts(
  proven: readonly Proven[],
  policy: PolicyUsed,
): (readonly [string, string | undefined])[] {
  const first = proven[0]!
  const cosigned = first.cosigners.map(({ name, timestamp }) => `${name} at ${spellTime(timestamp)}`)
  return [
    ['Ledger', first.origin],
    ['Cosigned', first.bySavedCheckpoint ? undefined : cosigned.join(', ')],
    ...first.changes.map((change) => [`Change ${change.sequence}`, changeEffect(change)] as const),
    trustedFact(first, policy),
    ageFact(policy),
    ...longTermText(proven).facts,
    ...warningFacts(policy),
  ]
}

/** One paragraph, or none. */
export function encryptedText(entries: readonly ProvenEntry[]): string[] {
  const lines = entries.flatMap((entry) =>
    entry.sealed.map((field) => `at index ${entry.proven.index}, ${provenFieldLine(field)}`),
  )
  return lines.length > 0 ? [`Encrypted fields:\n${bullets(lines)}`] : []
}

function ageFact({ asOf }: PolicyUsed): readonly [string, string] {
  return ['As of', asOf ? asOfText(asOf) : 'the time when you saved the checkpoint']
}

function warningFacts({ warnings }: PolicyUsed): (readonly [string, string])[] {
  return warnings.map(({ code, message }) =>
    code === 'time-stamp-not-checked'
      ? ['Time stamp', 'not verified: give --tsa-roots']
      : ['Warning', message],
  )
}

function trustedFact(
  { bySavedCheckpoint }: Proven,
  { path, isBundled }: PolicyUsed,
): readonly [string, string] {
  if (bySavedCheckpoint) return ['Checkpoint', path]
  return ['Policy', isBundled ? 'the one in the proof, as you chose: only its sender vouches for it' : path]
}

function signerText({ submitter, keyids, entrySignature, group }: Proven): string {
  const key = `key ${keyids.join(', ')}`
  if (submitter)
    return `${submitter.name}, team ${submitter.team}, in the ledger's record: ${key} (signature verified)`
  if (group) return `${key} (signature not checked: the proof lacks the records that have it)`
  return `${key} (signature ${entrySignature === 'verified' ? 'verified' : 'not checked: give --keys'})`
}

export const bullets = (lines: readonly string[]): string => lines.map((line) => `  - ${line}`).join('\n')
