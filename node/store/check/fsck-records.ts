/** Checks the single records of a store, its certificates and pending entries against the verified chain. */
import type { Certified, HardState } from '../../../consensus/types.ts'
import { equalBytes, fromU64, fromUtf8, toHex, utf8 } from '../../../src/bytes.ts'
import { errorMessage } from '../../../src/errors.ts'
import type { Entry } from '../../../src/ledger/entry.ts'
import { decodePending } from '../../../src/ledger/group.ts'
import { cosignerName, policyOf } from '../../../src/ledger/membership.ts'
import { type Certificate, verifyCertificate } from '../../../src/notes/certificate.ts'
import type { Parts } from '../chain/parts.ts'
import {
  CERTIFICATES,
  CURSOR_BYTES,
  CURSORS,
  certificateKey,
  META,
  OUTBOX,
  outboxKey,
  PENDING,
} from '../records/keys.ts'
import * as meta from '../records/meta.ts'
import { ifReadable, keysIn, type Sifted, sift, siftValue } from '../records/sift.ts'
import type { Findings } from './finding.ts'
import type { ChainReport, StoreTask } from './fsck-chain.ts'

/** The records that a check needs before it goes through the chain; undefined where one is unusable. */
export interface Anchors {
  readonly applied: number | undefined
  readonly logEnd: number | undefined
  readonly hardState: HardState | undefined
  readonly certified: Certified | undefined
  readonly cosigned: meta.Checkpointed | undefined
  readonly certificate: string | undefined
}

/** Reads the single records and reports those that are corrupt or gone. */
export async function readAnchors(parts: Parts, findings: Findings): Promise<Anchors> {
  const read = async <T>(
    key: Uint8Array,
    kind: 'derived' | 'promise',
    where: string,
    decode: (bytes: Uint8Array) => T,
  ): Promise<T | undefined> => {
    const found = await sift(parts.records, key)
    if (found.is === 'there') {
      try {
        return decode(found.value)
      } catch (error) {
        findings.add(kind, where, `cannot be read: ${errorMessage(error)}`)
        return undefined
      }
    }
    findings.add(kind, where, found.is === 'missing' ? 'is missing' : 'is corrupt', found.is === 'missing')
    return undefined
  }
  const hardState = await read(META.hardState, 'promise', "Raft's term and vote", meta.readHardState)
  const certified = await read(META.certified, 'promise', 'the certified block', meta.readCertified)
  const cosigned = await read(META.cosigned, 'promise', 'the checkpoint cosigned last', meta.readCosigned)
  const logEnd = await read(META.logEnd, 'promise', 'the height of the log', meta.readLogEnd)
  const applied = await read(META.applied, 'derived', 'the height of the applied chain', meta.readApplied)
  const certificate = await sift(parts.records, META.certificate)
  reportCorrupt(certificate, findings, 'the newest certificate')
  return { applied, logEnd, hardState, certified, cosigned, certificate: textOf(certificate) }
}

/** The tree sizes in promises and certificates. */
export async function sizesOfInterest(
  parts: Parts,
  { cosigned, certificate }: Anchors,
): Promise<Set<number>> {
  const sizes = new Set<number>()
  if (cosigned) sizes.add(cosigned.size)
  if (certificate !== undefined) sizes.add(ifReadable(certificate, meta.certificateSize) ?? 0)
  for (const key of await keysIn(parts.records, CERTIFICATES)) sizes.add(fromU64(key, 1))
  return sizes
}

interface RecordsTask extends StoreTask {
  readonly anchors: Anchors
  readonly chain: ChainReport
  /** Whether the store is marked as one that may have forgotten signatures. Old promises are expected then. */
  readonly recovering: boolean
}

export async function checkRecords(task: RecordsTask): Promise<void> {
  await checkCertificates(task)
  await checkPromises(task)
  await checkPending(task)
  await checkCursors(task)
  await checkUnknown(task)
}

async function checkCertificates(task: RecordsTask): Promise<void> {
  const { parts, findings, anchors, chain } = task
  const { members } = chain.walk
  const note = anchors.certificate
  const newest = note === undefined ? undefined : await judge(task, note, 'the newest certificate')
  if (newest) checkOwnLine(task, newest)
  const certified = newest?.checkpoint.size ?? 0
  for (let size = members.boundaryAbove(0); size !== undefined; size = members.boundaryAbove(size)) {
    // Nothing above it is certified, so this one may not exist yet.
    if (certified < size || (await sift(parts.records, certificateKey(size))).is !== 'missing') continue
    findings.add('certificate', `the certificate of the change at size ${size}`, 'is missing', true)
  }
  for (const key of await keysIn(parts.records, CERTIFICATES)) {
    const where = `the certificate kept at size ${fromU64(key, 1)}`
    const found = await sift(parts.records, key)
    reportCorrupt(found, findings, where)
    const text = textOf(found)
    if (text === undefined) continue
    if (ifReadable(text, meta.certificateSize) !== fromU64(key, 1))
      findings.add('certificate', where, 'is of another size', true)
    else await judge(task, text, where)
  }
}

/** Verifies a certificate against policy and tree; undefined if it is invalid. */
async function judge(task: RecordsTask, note: string, where: string): Promise<Certificate | undefined> {
  const { findings, suite, chain } = task
  const size = ifReadable(note, meta.certificateSize)
  if (size === undefined) {
    findings.add('certificate', where, 'is not a signed note')
    return undefined
  }
  const { walk, roots } = chain
  const root = roots.get(size)
  if (size > chain.size) {
    // If the check of the chain has stopped below, that is reported already.
    if (chain.complete) {
      findings.add('promise', where, `is of ${size} leaves; the store holds ${chain.size}`, true)
    }
    return undefined
  }
  let certificate: Certificate
  try {
    const policy = policyOf(walk.genesis.parameters.ledger, walk.members.at(size))
    certificate = await verifyCertificate(suite, policy, note)
  } catch (error) {
    findings.add('certificate', where, `is invalid: ${errorMessage(error)}`)
    return undefined
  }
  if (root && equalBytes(root, certificate.checkpoint.root)) return certificate
  findings.add('fork', where, `certifies another tree of ${size} leaves than the one of this store`)
  return undefined
}

/** A cosignature of this node in a certificate proves what the node has signed, even if its record is older. */
function checkOwnLine(
  { name, findings, anchors, chain, recovering }: RecordsTask,
  certificate: Certificate,
): void {
  const { size } = certificate.checkpoint
  const signed = certificate.cosigners.some((cosigner) => cosigner.name === name)
  if (recovering || !signed || size <= (anchors.cosigned?.size ?? 0)) return
  const own = cosignerName(chain.walk.genesis.parameters.ledger, name)
  const what = `is older than the newest certificate, which ${own} has cosigned at size ${size}`
  findings.add('promise', 'the checkpoint cosigned last', what, true)
}

async function checkPromises({ findings, anchors, chain, recovering }: RecordsTask): Promise<void> {
  const { cosigned } = anchors
  if (cosigned) {
    const root = chain.roots.get(cosigned.size)
    if ((chain.complete || cosigned.size <= chain.size) && (!root || !equalBytes(root, cosigned.root))) {
      const what = `is of a tree of ${cosigned.size} leaves that this store does not have`
      findings.add('promise', 'the checkpoint cosigned last', what, true)
    }
  }
  if (!anchors.hardState || recovering) return
  const { term } = anchors.hardState
  if (term < chain.walk.state.term) {
    const what = `is of term ${term}, older than the newest block, which is of term ${chain.walk.state.term}`
    findings.add('promise', "Raft's term and vote", what, true)
  }
}

async function checkPending({ parts, findings }: RecordsTask): Promise<void> {
  try {
    for await (const key of parts.records.keys(PENDING)) {
      const value = await siftValue(parts.records, key)
      if (!pendingEntry(value, key)) findings.add('pending', `entry ${toHex(key.slice(1))}`, 'is corrupt')
    }
    for await (const key of parts.records.keys(OUTBOX)) {
      const value = await siftValue(parts.records, key)
      if (!value || !isOwnEvent(value, key))
        findings.add('pending', `event ${toHex(key.slice(1))} of this node`, 'is corrupt')
    }
  } catch {
    findings.add('pending', 'pending entries', 'cannot all be read')
  }
}

async function checkCursors({ parts, findings }: RecordsTask): Promise<void> {
  for (const key of await keysIn(parts.records, CURSORS)) {
    const value = await siftValue(parts.records, key)
    if (value?.length === CURSOR_BYTES) continue
    findings.add('derived', `the cursor of the follower ${fromUtf8(key.slice(1))}`, 'is corrupt')
  }
}

/** Whether a record of the outbox is a CloudEvent with the source and id of its key. */
export function isOwnEvent(bytes: Uint8Array, key: Uint8Array): boolean {
  const keyOf = ({ source, id }: { source: string; id: string }) => outboxKey(source, id)
  return ifReadable(bytes, () => equalBytes(keyOf(JSON.parse(fromUtf8(bytes))), key)) ?? false
}

/** Undefined unless the bytes are the entry that their key names. */
export function pendingEntry(bytes: Uint8Array | undefined, key: Uint8Array): Entry | undefined {
  const entry = ifReadable(bytes, decodePending)
  return entry && equalBytes(entry.hash, key.slice(1)) ? entry : undefined
}

/** Records under keys that no layout has. */
async function checkUnknown({ parts, findings }: RecordsTask): Promise<void> {
  const known = [...'ABCEFHIJLMOPSTVWXYZ']
  let from = new Uint8Array(0)
  for (const byte of [...known, undefined]) {
    const to = byte === undefined ? new Uint8Array(64).fill(255) : utf8(byte)
    const [next] = await keysIn(parts.records, { from, to, limit: 1 })
    if (next) findings.add('derived', `key ${toHex(next)}`, 'is not a key of any store layout', true)
    if (byte !== undefined) from = Uint8Array.of(byte.charCodeAt(0) + 1)
  }
  const single = new Set(Object.values(META).map(toHex))
  for (const key of await keysIn(parts.records, { from: utf8('M'), to: utf8('N') })) {
    if (!single.has(toHex(key)))
      findings.add('derived', `key ${toHex(key)}`, 'is not a key of any store layout', true)
  }
}

function reportCorrupt(found: Sifted, findings: Findings, where: string): void {
  if (found.is === 'corrupt') findings.add('certificate', where, 'is corrupt')
}

function textOf(found: Sifted): string | undefined {
  return found.is === 'there' ? meta.textOf(found.value) : undefined
}
