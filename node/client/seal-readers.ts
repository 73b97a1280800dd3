/**
 * The readers of sealed fields, whom the admins have named. The client verifies their decision, and keeps it for the time when
 * no node answers. If it has none, it records nothing: a value never leaves the machine unsealed.
 */

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fromBase64, toHex, utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { errorMessage } from '../../src/errors.ts'
import { type Json, type JsonObject, object, parseJson } from '../../src/json.ts'
import { decodeEnvelope } from '../../src/ledger/dsse.ts'
import { decisionIn, readVaultRules, VAULT_DECISION } from '../../src/ledger/vault-decisions.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { policySequence } from '../../src/light/next-policy.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { ENTRY_BYTES_MAX, POLICY_BYTES_MAX } from '../../src/limits.ts'
import { parsePolicy } from '../../src/notes/policy.ts'
import { printVkey } from '../../src/notes/vkey.ts'
import { classify } from '../api/write-loop.ts'
import { sha256 } from '../crypto/openssl.ts'
import { verifierSuite } from '../crypto/verifier-suite.ts'
import { makeFolder, replaceFile } from '../platform/durable-file.ts'
import { inFile, readInput } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { cleanPolicy } from '../platform/policy-file.ts'
import { sentence } from '../platform/text.ts'
import { timestampMs } from '../platform/timestamp-ms.ts'
import { notify } from './notice.ts'
import { onlyNode } from './one-node.ts'
import { needPinnedPolicy } from './pinned-policies.ts'
import { bundleTexts, ledgerOf, readReply } from './replies.ts'
import { ask, type Target } from './rpc.ts'
import { vaultCalls } from './seal-calls.ts'
import type { KeyHolders } from './seal-keys.ts'
import type { TrustedPolicy } from './session.ts'

const OTHER_NODE_MS = 5_000
/** The clock of this machine may be behind by this much. */
const CLOCKS_MS = 600_000

/** The last decision about the readers that this process has verified. */
export interface ReadersCache {
  known?: JsonObject
  /** The time of the last erasure that a node has reported. */
  erasedMs?: number
}

export interface Place {
  readonly target: Target
  /** Without it, the token of the target counts. */
  readonly signer: Signer | undefined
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

export interface LedgerHolders extends KeyHolders {
  readonly ledger: string
  /** No node has responded, so the readers are those of the cache. */
  readonly isSilent: boolean
}

/** Asks the node whether the decision has changed. Without an answer, the last one that was verified counts. */
export async function holdersAt(policy: string | undefined, place: Place): Promise<LedgerHolders> {
  const { target, signer, spool, cache } = place
  const holdersIn = (decision: JsonObject, isSilent: boolean): LedgerHolders => {
    const ledger = String(decision.ledger)
    return {
      ...vaultCalls({ target, ledger, signer, timeoutMs: place.timeoutMs }),
      ledger,
      isSilent,
      decision: String(decision.id),
      readers: readVaultRules(decision.rules).readers,
      erasedMs: cache.erasedMs ?? 0,
      nowMs: Date.now(),
    }
  }
  const path = spool && join(spool, 'readers', `${toHex(sha256(utf8(target.rpc))).slice(0, 16)}.json`)
  const known = path ? await readKept(path) : cache.known
  try {
    const shown = await newestRules(known, policy, place)
    const found = known ? shown : await newestOfAll(shown, policy, place)
    cache.known = found
    if (path && found !== known) await keep(path, found, target)
    return holdersIn(found, false)
  } catch (error) {
    const isSilent = classify(error) === 'unavailable'
    if (known && isSilent) return holdersIn(known, true)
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
  const { id, proof, updates, erasedMs } = object(
    await ask(target, 'vault.rules', params, timeoutMs),
    'The response',
  )
  // A key that is dated far ahead would outlive a later erasure.
  if (Number.isSafeInteger(erasedMs) && Number(erasedMs) < Date.now() + CLOCKS_MS)
    place.cache.erasedMs = Math.max(place.cache.erasedMs ?? 0, Number(erasedMs))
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
