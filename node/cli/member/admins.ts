/** The keys and signatures of admins. An operation may change who the admins are, so each step has its own. */
import { type Command, Option } from 'commander'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { RefusedError } from '../../../src/errors.ts'
import { type EnvelopeSignature, encodeEnvelope } from '../../../src/ledger/dsse.ts'
import { decodeEntry, type Entry, signatureCheck, verifyAll } from '../../../src/ledger/entry.ts'
import type { Membership } from '../../../src/ledger/membership.ts'
import { ENVELOPE_SIGNATURES_MAX } from '../../../src/limits.ts'
import type { Step } from '../../client/membership/api.ts'
import { opensslSuite } from '../../crypto/openssl.ts'
import { OperationError } from '../../platform/operation-error.ts'
import { counted } from '../../platform/text.ts'
import { openSigner } from '../open-signer.ts'

export function adminKeyOption(): Option {
  return new Option('--admin-key <file>', 'private key of an admin; repeatable').argParser(
    (value: string, earlier: readonly string[] | undefined) => [...(earlier ?? []), value],
  )
}

/** Refuses to run the command without --admin-key, unless it only prepares or explains something. */
export function needAdminKey(command: Command): Command {
  return command.hook('preAction', () => {
    const { adminKey, out, dryRun } = command.opts()
    if (adminKey !== undefined || out !== undefined || dryRun) return
    throw new OperationError(
      'usage',
      "Required option '--admin-key <file>' not specified. To prepare a file for admins elsewhere, give --out FILE.",
    )
  })
}

/** Opens the key files. Each must belong to a different admin of one of these memberships. */
export async function openAdmins(
  paths: readonly string[],
  memberships: readonly Membership[],
): Promise<Signer[]> {
  const opened = new Map<string, Signer>()
  for (const path of paths) {
    const signer = await openSigner(path)
    const keyid = keyId(signer.publicKey)
    if (!memberships.some(({ adminByKeyId }) => adminByKeyId.has(keyid))) {
      const message =
        `${path} is not the key of an admin of this ledger. If it was admitted recently, the node at ` +
        '--rpc may not know it yet: ask another one.'
      throw new RefusedError('unknown-key', message, { keyid })
    }
    if (opened.has(keyid))
      throw new OperationError('usage', `${path} was given twice: each admin signs once.`)
    opened.set(keyid, signer)
  }
  return [...opened.values()]
}

/** How many more admins must sign, so that these keys and theirs are a quorum in each of the memberships. */
export function missingSignatures(keyids: readonly string[], memberships: readonly Membership[]): number {
  const missing = memberships.map(
    ({ adminByKeyId, adminQuorum }) => adminQuorum - keyids.filter((id) => adminByKeyId.has(id)).length,
  )
  return Math.max(0, ...missing)
}

/** Throws RefusedError if the signatures of further admins are needed. */
export function checkQuorum(signers: readonly Signer[], memberships: readonly Membership[]): void {
  const missing = missingSignatures(
    signers.map(({ publicKey }) => keyId(publicKey)),
    memberships,
  )
  if (missing === 0) return
  throw new RefusedError(
    'not-permitted',
    `${signers.length + missing} admins must sign this, but you gave ${counted(signers.length, 'key')}. ` +
      'Write it with --out FILE: the command then prints the steps for the others.',
  )
}

/**
 * The entry with one valid signature of each admin of `membership` who has signed the step. Signatures of other keys are
 * left out, because the ledger would refuse them. Throws RefusedError if a signature is invalid, or if there are too few.
 */
export async function entryToSubmit({ envelope, change }: Step, membership: Membership): Promise<Entry> {
  const { adminByKeyId, adminQuorum, admins } = membership
  const valid = new Map<string, EnvelopeSignature>()
  for (const [i, signature] of envelope.signatures.entries()) {
    const admin = adminByKeyId.get(signature.keyid)
    if (!admin || valid.has(signature.keyid)) continue
    if (await verifyAll(opensslSuite, [signatureCheck(envelope, i, admin.key)]))
      valid.set(signature.keyid, signature)
  }
  const unused = envelope.signatures.map(({ keyid }) => keyid).filter((keyid) => !valid.has(keyid))
  const name = unused.map((keyid) => adminByKeyId.get(keyid)?.name).find(Boolean)
  if (name !== undefined) {
    const message = `The signature of ${name} is invalid. Ask ${name} to sign again, in a copy without it.`
    throw new RefusedError('bad-signature', message)
  }
  if (valid.size >= adminQuorum) {
    const signatures = [...valid.values()].slice(0, ENVELOPE_SIGNATURES_MAX)
    return decodeEntry(encodeEnvelope({ ...envelope, signatures }))
  }
  const others = admins.filter(({ key }) => !valid.has(keyId(key))).map((admin) => admin.name)
  const message =
    `${change ? `Change ${change.sequence}` : 'The decision'} needs the signatures of ${counted(adminQuorum, 'admin')}, and has ${valid.size}. ` +
    `Nothing was sent. These admins have not signed it: ${others.join(', ')}.`
  const [keyid] = unused
  if (keyid === undefined) throw new RefusedError('not-permitted', message)
  throw new RefusedError(
    'unknown-key',
    `${message} The key ${keyid} has, but it is not an admin key at that point.`,
    {
      keyid,
    },
  )
}
