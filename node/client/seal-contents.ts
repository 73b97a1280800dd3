/**
 * Seals fields of events on the submitter's machine, before anything is written, signed or sent. The keys are for the
 * readers that the admins have named. So the client verifies their decision, and keeps it for the time when no node
 * answers. If it has none, it records nothing: a value never leaves the machine unsealed.
 */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fromBase64, toHex, utf8 } from '../../src/bytes.ts'
import { errorMessage } from '../../src/errors.ts'
import { formatInstant, type Json, type JsonObject, object, parseJson } from '../../src/json.ts'
import { decodeEnvelope } from '../../src/ledger/dsse.ts'
import { keyRecordJson, newFieldKey, type ReaderGroup } from '../../src/ledger/key-record.ts'
import { sealFields } from '../../src/ledger/sealed.ts'
import { decisionIn, readVaultRules, VAULT_DECISION } from '../../src/ledger/vault-decisions.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { policySequence } from '../../src/light/next-policy.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { ENTRY_BYTES_MAX, POLICY_BYTES_MAX } from '../../src/limits.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { printVkey } from '../../src/notes/vkey.ts'
import { classify } from '../api/write-loop.ts'
import { sha256 } from '../crypto/openssl.ts'
import { sealing } from '../crypto/sealing.ts'
import { verifierSuite } from '../crypto/verifier-suite.ts'
import { makeFolder, replaceFile } from '../platform/durable-file.ts'
import { inFile, readInput, readJsonInput } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { cleanPolicy } from '../platform/policy-file.ts'
import { sentence } from '../platform/text.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import type { Content } from './content.ts'
import { notify } from './notice.ts'
import { onlyNode } from './one-node.ts'
import { needPinnedPolicy } from './pinned-policies.ts'
import { bundleTexts, ledgerOf, readReply } from './replies.ts'
import { ask, type Target } from './rpc.ts'
import { planFor, pointerOf, readSealRules, type SealPlan, withOtherSpellings } from './seal-rules.ts'
import type { TrustedPolicy } from './session.ts'

const OTHER_NODE_MS = 5_000

export interface SealOptions {
  /** Places of the values, such as `data.email` or `/email`. */
  readonly seal?: readonly string[]
  /** Whose data it is. */
  readonly dataSubject?: string
  /** A file that says what is sealed in which events: see seal-rules.ts. */
  readonly sealRules?: string
  /** The ledger's policy. By default the pinned one. */
  readonly policy?: string
}

/** The last decision about the readers that this process has verified. */
export interface ReadersCache {
  known?: JsonObject
}

interface Place {
  readonly target: Target
  /** The name of the ledger, if it is known. */
  readonly ledger: string | undefined
  /** It comes before the policy in a file. */
  readonly trusted: TrustedPolicy | undefined
  /** The directory of the spool, which keeps what was verified for later processes. */
  readonly spool: string | undefined
  readonly cache: ReadersCache
  /** How long the node may take. */
  readonly timeoutMs: number
}

/**
 * Returns the contents with sealed fields and the records of their keys, and the name of the ledger if something was sealed.
 * All sealed events of an entry are about one person, so that it has one key.
 */
export async function withSealedFields<T extends Content>(
  contents: readonly T[],
  options: SealOptions,
  place: Place,
): Promise<{ readonly contents: readonly T[]; readonly ledger?: string }> {
  if (options.seal && contents.some((content) => 'statement' in content))
    throw new OperationError(
      'usage',
      'The fields of a statement cannot be encrypted: its author has signed it.',
    )
  const planOf = await planner(options)
  const parts = contents.flatMap((content) => partsOf(content, planOf))
  if (parts.every(({ plans }) => plans[0] === undefined)) return { contents }
  const { ledger, groups } = await readerGroups(options.policy, place)
  const sealed = parts.map(({ content, plans }): T => {
    if (!plans[0] || !('events' in content)) return content
    const { key, record } = newFieldKey(sealing, plans[0].dataSubject, formatInstant(Date.now()), groups)
    try {
      const events = content.events.map((event, i) => sealFields(sealing, event, plans[i]!.pointers, key))
      return { ...content, events, keys: [keyRecordJson(record)] }
    } finally {
      key.bytes.fill(0)
    }
  })
  return { contents: sealed, ledger }
}

/** What the user has given for this call comes before the rules. */
async function planner({
  seal = [],
  dataSubject,
  sealRules,
}: SealOptions): Promise<(event: JsonObject) => SealPlan | undefined> {
  if (seal.length > 0 && dataSubject !== undefined) {
    const pointers = seal.map(pointerOf)
    return (event) => ({ pointers: withOtherSpellings(event, pointers), dataSubject })
  }
  if (seal.length > 0 || dataSubject !== undefined || sealRules === undefined) {
    const message = 'Give --seal and --data-subject together: what to encrypt, and whose data it is.'
    throw new OperationError('usage', message)
  }
  const json = await readJsonInput(sealRules, ENTRY_BYTES_MAX)
  const rules = inFile(sealRules, () => readSealRules(json))
  return (event) => planFor(event, rules)
}

interface Part<T> {
  readonly content: T
  /** For each event. All are about one person, or none has anything to seal. */
  readonly plans: readonly (SealPlan | undefined)[]
}

/** Splits a content where the person changes. The events keep their order. */
function partsOf<T extends Content>(
  content: T,
  planOf: (event: JsonObject) => SealPlan | undefined,
): Part<T>[] {
  if ('statement' in content) return [{ content, plans: [] }]
  const parts: { events: JsonObject[]; plans: (SealPlan | undefined)[] }[] = []
  for (const event of content.events) {
    const plan = planOf(event)
    const last = parts.at(-1)
    if (last && last.plans[0]?.dataSubject === plan?.dataSubject) {
      last.events.push(event)
      last.plans.push(plan)
    } else parts.push({ events: [event], plans: [plan] })
  }
  return parts.map(({ events, plans }) => ({ content: { ...content, events }, plans }))
}

/** Asks the node whether the decision has changed. Without an answer, the last one that was verified counts. */
async function readerGroups(policy: string | undefined, place: Place): Promise<Readers> {
  const { target, spool, cache } = place
  const path = spool && join(spool, 'readers', `${toHex(sha256(utf8(target.rpc))).slice(0, 16)}.json`)
  const known = path ? await readKept(path) : cache.known
  try {
    const shown = await newestRules(known, policy, place)
    const found = known ? shown : await newestOfAll(shown, policy, place)
    cache.known = found
    if (path && found !== known) await keep(path, found, target)
    return readersIn(found)
  } catch (error) {
    const isSilent = classify(error) === 'unavailable'
    if (known && isSilent) return readersIn(known)
    if (!isSilent) throw error
    const message =
      'Nothing was recorded, because the fields cannot be encrypted: this machine does not know the ' +
      `readers yet. ${errorMessage(error)}`
    throw new OperationError('timed-out', message, {}, { cause: error })
  }
}

/** Without a cache, nothing else shows that one node has sent an old decision. The others need not respond. */
async function newestOfAll(shown: JsonObject, policy: string | undefined, place: Place): Promise<JsonObject> {
  const { nodes } = place.target
  const others = nodes?.all.filter((rpc) => rpc !== nodes.current) ?? []
  const how = { ...place, ledger: String(shown.ledger), timeoutMs: Math.min(place.timeoutMs, OTHER_NODE_MS) }
  const answers = await Promise.allSettled(
    others.map((rpc) => newestRules(shown, policy, { ...how, target: onlyNode(place.target, rpc) })),
  )
  const found = answers.flatMap((answer) => (answer.status === 'fulfilled' ? [answer.value] : []))
  return found.reduce((newest, each) => (isBefore(newest, each) ? each : newest), shown)
}

/** As `byPrecedence`. The cache of an earlier release may lack the time. */
function isBefore(one: JsonObject, other: JsonObject): boolean {
  return (Number(one.timeMs) - Number(other.timeMs) || Number(one.index) - Number(other.index)) < 0
}

interface Readers {
  readonly ledger: string
  readonly groups: readonly ReaderGroup[]
}

const readersIn = ({ ledger, rules }: JsonObject): Readers => ({
  ledger: String(ledger),
  groups: readVaultRules(rules).readers,
})

async function newestRules(
  kept: JsonObject | undefined,
  policyPath: string | undefined,
  place: Place,
): Promise<JsonObject> {
  // Everybody may ask. A node that does not answer is not asked again, because the last decision will do.
  const { token: _, retryMs, ...anonymous } = place.target
  const target = {
    ...anonymous,
    ...(!kept && retryMs !== undefined && { retryMs: Math.min(retryMs, place.timeoutMs) }),
  }
  const timeoutMs = Math.ceil(place.timeoutMs / (target.nodes?.all.length ?? 1))
  const ledger = place.ledger ?? readReply(await ask(target, 'access.get', {}, timeoutMs), ledgerOf)
  const { name, bytes } = await policyFor(ledger, policyPath, place)
  const trusted = inFile(name, () => parsePolicy(cleanPolicy(bytes)), 'policy')
  const signers = trusted.logs.map(({ key }) => toHex(sha256(utf8(printVkey(key)))))
  // A new ledger may have the name and the address of an earlier one, as for trials. Its policy has other keys.
  const isSame =
    Array.isArray(kept?.signers) && kept.signers.some((signer) => signers.includes(String(signer)))
  const known = isSame ? kept : undefined
  const since = policySequence(trusted)
  const params = { ...(since !== undefined && { since }), ...(known && { known: String(known.id) }) }
  const { id, proof, updates } = object(await ask(target, 'vault.rules', params, timeoutMs), 'The response')
  if (known && id === known.id) return known
  if (proof === undefined) {
    const message =
      'Nothing was recorded: the admins of this ledger have named no readers of encrypted fields yet. ' +
      'See: qat privacy vault set --help'
    throw new OperationError('refused', message)
  }
  const verdict = await judgeDecision(proof, updates, bytes)
  if (!verdict.ok) {
    const message = `Nothing was recorded: the node does not prove who the readers of encrypted fields are. ${verdict.reason}`
    throw new OperationError('verification-failed', message, { step: verdict.code })
  }
  const { decision } = verdict
  const { index, origin } = verdict.proves
  // An old decision may name readers who were removed since.
  const timeMs = timestampMs(String(decision?.time))
  const isOlder = known?.ledger === ledger && isBefore({ index, timeMs }, known)
  if (!decision || origin !== ledger || isOlder) {
    const message =
      'Nothing was recorded: the node has sent another decision than the newest one about the readers.'
    throw new OperationError('verification-failed', message)
  }
  readVaultRules(decision.data)
  return { id: id!, ledger, signers, index, timeMs, rules: decision.data! }
}

async function policyFor(ledger: string, given: string | undefined, { trusted }: Place) {
  if (trusted) return { name: trusted.name, bytes: utf8(trusted.text) }
  const path = given ?? (await needPinnedPolicy(ledger, 'Nothing was recorded.')).path
  return { name: path, bytes: await readInput(path, POLICY_BYTES_MAX) }
}

/**
 * Verifies an answer of `vault.rules`. The decision about readers and holders is undefined if the entry is another one.
 * @param policy what the caller trusts, as a C2SP tlog-policy
 */
export async function judgeDecision(proof: Json, updates: Json | undefined, policy: Uint8Array) {
  const bundle = {
    ...bundleFromTexts(readReply(proof, bundleTexts)),
    ...(updates !== undefined && { updates: fromBase64(String(updates)) }),
    policy,
  }
  const verdict = await verifyBundle(verifierSuite(), bundle, { now: Date.now() })
  return verdict.ok
    ? { ...verdict, decision: decisionIn(decodeEnvelope(bundle.entry), VAULT_DECISION) }
    : verdict
}

function readKept(path: string): Promise<JsonObject | undefined> {
  return readFile(path).then(
    (bytes) => object(parseJson(bytes, 2 * ENTRY_BYTES_MAX), 'The readers'),
    () => undefined,
  )
}

async function keep(path: string, rules: JsonObject, target: Target): Promise<void> {
  try {
    await makeFolder(join(path, '..'), 0o700)
    await replaceFile(path, utf8(JSON.stringify(rules)))
  } catch (error) {
    const message = `The readers of encrypted fields could not be cached: ${sentence(error)}`
    notify(target, { code: 'readers-not-kept', level: 'warning', message })
  }
}
