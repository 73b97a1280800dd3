/** Finds out whether a trust policy and a fingerprint belong to one ledger, although its members have changed in between. */
import { fromHex, toHex, utf8 } from '../../src/bytes.ts'
import { sha256 } from '../../src/crypto/hash.ts'
import { QatError } from '../../src/errors.ts'
import { array, object, text } from '../../src/json.ts'
import { type Genesis, readGenesis } from '../../src/ledger/genesis.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { validatorsFingerprint } from '../../src/light/policy-history.ts'
import { withoutWitnesses } from '../../src/light/with-witnesses.ts'
import { HASH_BYTES } from '../../src/limits.ts'
import { verifyInclusion } from '../../src/merkle/verify.ts'
import { claimsQuorum, verifyCertificate } from '../../src/notes/certificate.ts'
import { withChangeCount } from '../../src/notes/fingerprint.ts'
import { type Policy, parsePolicy, printPolicy } from '../../src/notes/policy.ts'
import { walkMembers, walkPolicy } from '../client/policy-walk.ts'
import { genesisBytes, readReply } from '../client/replies.ts'
import { ask, type Target } from '../client/rpc.ts'
import { opensslSuite } from '../crypto/openssl.ts'

/** The SHA-256 of a policy file is recognized without a node, if its ledger has had no more changes than this. */
const COUNTS_MAX = 1_000
const PATH_HASHES_MAX = 64

/** As the node claims it. */
export async function genesisOf(node: Target): Promise<Genesis> {
  return readReply(await ask(node, 'genesis.get'), (reply) => readGenesis(genesisBytes(reply)))
}

/**
 * Verifies that the ledger of a trusted policy began with this genesis block. A chain of changes would not show that: anybody
 * can found a ledger, and hand it over to the public keys of another. Throws a QatError.
 */
export async function verifyOrigin(node: Target, trusted: Policy, genesis: Genesis): Promise<void> {
  const { steps } = await walkPolicy(node, trusted)
  const note = readReply(await ask(node, 'checkpoint.get'), (reply) =>
    String(object(reply, 'The response').note),
  )
  // After a change, the newest certificate may still be that of the earlier validators.
  const policy = steps.findLast((step) => claimsQuorum(step.policy, note))?.policy ?? trusted
  const { size, root } = (await verifyCertificate(opensslSuite, policy, note)).checkpoint
  const path = readReply(await ask(node, 'proof.inclusion', { index: 0, size }), (reply) =>
    array(object(reply, 'The proof').hashes, '"hashes"', 0, PATH_HASHES_MAX).map((hash) =>
      fromHex(text(hash, 'A hash', 2 * HASH_BYTES), HASH_BYTES),
    ),
  )
  verifyInclusion({ index: 0, size, leafHash: genesis.block.leafHashes[0]!, path, root })
}

/**
 * Why a policy is not known to be one of the ledger with this fingerprint, and what to do. Undefined if it is.
 * @param fingerprint of the ledger, or the SHA-256 of one of its policies
 * @param node is called only if the validators differ, and is not trusted
 */
export async function fingerprintMismatch(
  policy: string,
  fingerprint: string,
  node: () => Promise<Target | undefined>,
): Promise<string | undefined> {
  for (const form of new Set([policy, withoutWitnesses(policy)])) {
    if (hasHash(form, fingerprint)) return undefined
    for (let count = 0; count <= COUNTS_MAX; count++)
      if (toHex(sha256(utf8(withChangeCount(form, count)))) === fingerprint) return undefined
  }
  const target = await node()
  if (!target) {
    return 'It is the policy of another ledger, or of a time with other validators. To find out which, add --rpc with the address of a node.'
  }
  try {
    return await mismatchByHistory(policy, fingerprint, target)
  } catch (error) {
    if (!(error instanceof QatError)) throw error
    return `${target.rpc} has not shown that it is from a time with other validators. ${error.message}`
  }
}

/** The first policy of the ledger that `policy` is of. Undefined if the node's ledger has never had it. Throws a QatError. */
export async function verifiedFirstPolicy(node: Target, policy: string): Promise<string | undefined> {
  const { genesis, history } = await historyAt(node)
  const own = withoutWitnesses(policy)
  if (!history.includes(own)) return undefined
  await verifyOrigin(node, parsePolicy(own), genesis)
  return history[0]
}

const hasHash = (policy: string, fingerprint: string): boolean =>
  toHex(sha256(utf8(policy))) === fingerprint || validatorsFingerprint(policy) === fingerprint

/** The policies that follow from the node's genesis block, oldest first. */
async function historyAt(node: Target): Promise<{ genesis: Genesis; history: string[] }> {
  const genesis = await genesisOf(node)
  const { memberships } = await walkMembers(node, genesis)
  const { ledger } = genesis.parameters
  return { genesis, history: memberships.map((membership) => printPolicy(policyOf(ledger, membership))) }
}

async function mismatchByHistory(
  policy: string,
  fingerprint: string,
  node: Target,
): Promise<string | undefined> {
  const { genesis, history } = await historyAt(node)
  const trusted = history.findIndex((each) => hasHash(each, fingerprint))
  const given = history.indexOf(withoutWitnesses(policy))
  if (trusted < 0) {
    return `No policy of the ledger at ${node.rpc} has your fingerprint, unless it is one with witnesses. Check the digits with an admin.`
  }
  if (given < 0) {
    return 'The ledger with your fingerprint has never had this policy, unless somebody has edited it. Ask an admin for the file.'
  }
  if (given < trusted) await verifyOrigin(node, parsePolicy(history[trusted]!), genesis)
  return undefined
}
