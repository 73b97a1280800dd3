/**
 * The keys that a ledger knows, and since when each is in force. A node sends the changes of the members, and every one is
 * verified from genesis on.
 */
import { toBase64Url, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { readerKeyId } from '../../src/crypto/sealing-suite.ts'
import type { PublicKey } from '../../src/crypto/suite.ts'
import { formatInstant, object } from '../../src/json.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import type { Member } from '../../src/ledger/member.ts'
import { isNode, type Membership, policyOf } from '../../src/ledger/membership.ts'
import { readVaultRules } from '../../src/ledger/vault-decisions.ts'
import { verifyCertificate } from '../../src/notes/certificate.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { gatewayName } from '../api/own-event.ts'
import { walkMembers } from '../client/policy-walk.ts'
import { ask, type Target } from '../client/rpc.ts'
import { judgeDecision } from '../client/seal-readers.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import type { KeyFact } from '../folder/key-fact.ts'
import { OperationError } from '../platform/operation-error.ts'

/** Members from one change to the next. */
interface Era {
  readonly sinceMs: number
  readonly membership: Membership
}

export type LedgerKey = Omit<KeyFact, 'atRest'>

const PURPOSES = {
  node: 'signs blocks, votes and link handshakes',
  cosigner: 'cosigns checkpoints',
  peer: 'identifies the node in libp2p',
  gateway: 'signs events for token clients',
  admin: 'signs membership changes',
  submitter: 'signs entries',
}
const ROTATE = 'qat node rotate --dir DIR --admin-key KEY'

/** The keys of the founders. */
export function foundingKeys(genesis: Genesis): LedgerKey[] {
  return keysIn([foundingEra(genesis)])
}

/** The keys of all members, also of former ones, and of the readers of sealed fields. Throws OperationError `verification-failed`. */
export async function ledgerKeys(target: Target, genesis: Genesis): Promise<LedgerKey[]> {
  const eras = await erasOf(target, genesis)
  return [...keysIn(eras), ...(await readerKeys(target, genesis.parameters.ledger, eras.at(-1)!.membership))]
}

const foundingEra = ({ parameters, membership }: Genesis): Era => ({ sinceMs: parameters.time, membership })

async function erasOf(target: Target, genesis: Genesis): Promise<Era[]> {
  const { updates, memberships } = await walkMembers(target, genesis)
  const eras = [foundingEra(genesis)]
  for (const [i, { proof }] of updates.entries()) {
    const policy = policyOf(genesis.parameters.ledger, memberships[i]!)
    const { cosigners } = await verifyCertificate(opensslSuite, policy, proof.checkpoint)
    const times = cosigners.map(({ timestamp }) => timestamp).toSorted((a, b) => a - b)
    // More than half had cosigned the change by then, so no single liar chooses the time.
    const since = times[Math.floor(times.length / 2)]!
    eras.push({ sinceMs: 1_000 * since, membership: memberships[i + 1]! })
  }
  return eras
}

/** Keys that a later change replaced or removed come first, with their end. */
function keysIn(eras: readonly Era[]): LedgerKey[] {
  const past: LedgerKey[] = []
  let present = new Map<string, LedgerKey>()
  for (const { sinceMs, membership } of eras) {
    const { validators, learners, admins, submitters } = membership
    const members = [...validators, ...learners, ...admins, ...submitters]
    const keys = new Map(
      members.flatMap((member) => keysOf(member, membership)).map((key) => [key.fingerprint, key]),
    )
    const now = formatInstant(sinceMs)
    for (const [fingerprint, key] of present) if (!keys.has(fingerprint)) past.push({ ...key, ends: now })
    present = new Map(
      [...keys].map(([fingerprint, key]) => [
        fingerprint,
        { ...key, since: present.get(fingerprint)?.since ?? now },
      ]),
    )
  }
  return [...past, ...present.values()]
}

function keysOf(
  member: Member,
  { nodeByName }: Membership,
): (LedgerKey & { readonly fingerprint: string })[] {
  const { name: owner } = member
  const row = (use: keyof typeof PURPOSES, key: PublicKey) => {
    const replace =
      use === 'node' || use === 'cosigner'
        ? ROTATE
        : use === 'gateway'
          ? 'qat node rotate --gateway --dir DIR --admin-key KEY'
          : 'qat ledger member replace RECORD --admin-key KEY'
    return { use, purpose: PURPOSES[use], owner, algorithm: key.alg, fingerprint: keyId(key), replace }
  }
  if (!isNode(member)) {
    const isGateway = [...nodeByName.keys()].some((node) => gatewayName(node) === owner)
    return [row(isGateway ? 'gateway' : member.kind, member.key)]
  }
  const { nodeKey, cosignerKey, ed25519Key, peerId } = member
  const classical = (use: 'cosigner' | 'peer', fingerprint: string) => {
    return { use, purpose: PURPOSES[use], owner, algorithm: 'Ed25519', fingerprint, replace: ROTATE }
  }
  return [
    row('node', nodeKey),
    row('cosigner', cosignerKey),
    ...(ed25519Key ? [classical('cosigner', thumbprint(ed25519Key))] : []),
    classical('peer', peerId),
  ]
}

/** RFC 7638 and RFC 8037. */
function thumbprint(ed25519: Uint8Array): string {
  return toBase64Url(sha256(utf8(`{"crv":"Ed25519","kty":"OKP","x":"${toBase64Url(ed25519)}"}`)))
}

/** The readers whom the admins have named in the newest decision that the node has. */
async function readerKeys(target: Target, ledger: string, membership: Membership): Promise<LedgerKey[]> {
  const { proof } = object(await ask(target, 'vault.rules', { since: membership.sequence }), 'The response')
  if (proof === undefined) return []
  const verdict = await judgeDecision(proof, undefined, utf8(printPolicy(policyOf(ledger, membership))))
  if (!verdict.ok || !verdict.decision) {
    const why = verdict.ok ? 'It has sent another entry.' : verdict.reason
    const message = `The node does not prove who the readers of encrypted fields are. ${why}`
    throw new OperationError('verification-failed', message, verdict.ok ? {} : { step: verdict.code })
  }
  const { time, data } = verdict.decision
  return readVaultRules(data).readers.map(({ name, publicKey }) => ({
    use: 'reader',
    purpose: 'decrypts encrypted fields',
    owner: name,
    algorithm: 'ML-KEM-768',
    fingerprint: readerKeyId(publicKey),
    since: String(time),
    replace: 'qat privacy vault set',
  }))
}
