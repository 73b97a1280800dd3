/** The ledger's fingerprint, for `qat status`. It is only the node's claim, unless a pinned policy confirms it. */
import { equalBytes, fromUtf8, utf8 } from '../../src/bytes.ts'
import { QatError } from '../../src/errors.ts'
import { object } from '../../src/json.ts'
import { firstPolicyOf, validatorsFingerprint } from '../../src/light/policy-history.ts'
import { fileHashOf, inGroups, withChangeCount } from '../../src/notes/fingerprint.ts'
import { type PinnedPolicy, pinnedPolicyOf } from '../client/pinned-policies.ts'
import { ask, type Target } from '../client/rpc.ts'
import { printable, shellWord } from '../platform/text.ts'
import { printWarning } from './output.ts'
import { genesisOf, verifyOrigin } from './same-ledger.ts'

interface Offered {
  /** The policy that the node offers now. */
  readonly bytes: Uint8Array
  /** Of the ledger. */
  readonly fingerprint: string
  /** For a ledger of the same name. */
  readonly pinned: PinnedPolicy | undefined
  readonly isConfirmed: boolean
}

/** The status of a node matters most when something is wrong, so failures here are only warnings. */
export function offeredPolicy(node: Target, ledger: string): Promise<Offered | undefined> {
  return orWarn('The fingerprint is not known.', async () => {
    const { policy } = object(await ask(node, 'policy.get'), 'The response')
    if (typeof policy !== 'string') return undefined
    const bytes = utf8(policy)
    const genesis = withChangeCount(policy, 0) === policy ? undefined : await genesisOf(node)
    const fingerprint = validatorsFingerprint(genesis ? firstPolicyOf(genesis) : policy)
    const pinned = await orWarn('The fingerprint is not compared.', () => pinnedPolicyOf(ledger))
    const confirms = async ({ bytes, policy }: PinnedPolicy) => {
      if (validatorsFingerprint(fromUtf8(bytes)) !== fingerprint)
        await verifyOrigin(node, policy, genesis ?? (await genesisOf(node)))
      return true
    }
    const isConfirmed =
      pinned && (await orWarn('Your pinned policy does not confirm the fingerprint.', () => confirms(pinned)))
    return { bytes, fingerprint, pinned, isConfirmed: isConfirmed === true }
  })
}

async function orWarn<T>(consequence: string, read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read()
  } catch (error) {
    if (!(error instanceof QatError)) throw error
    printWarning(`${consequence} ${error.message}`)
    return undefined
  }
}

/** Always has both members, so that they replace any of the same names in the node's response. */
export function offeredJson(offered: Offered | undefined): {
  readonly fingerprint: string | undefined
  readonly fingerprintIsPinned: boolean
} {
  return { fingerprint: offered?.fingerprint, fingerprintIsPinned: offered?.isConfirmed === true }
}

export function offeredText(offered: Offered): string {
  const present = validatorsFingerprint(fromUtf8(offered.bytes))
  const fileHash = fileHashOf(offered.bytes)
  return [
    `Fingerprint of the ledger, as this node reports it:\n  ${inGroups(offered.fingerprint)}`,
    verdictOf(offered),
    ...(present === offered.fingerprint
      ? []
      : [
          `\nA proof without the ledger's history, such as an archive, shows that of its present validators:\n  ${inGroups(present)}`,
        ]),
    ...(fileHash !== inGroups(offered.fingerprint)
      ? [`\nThe SHA-256 of its present policy file, with any witnesses:\n  ${fileHash}`]
      : []),
  ].join('\n')
}

function verdictOf({ bytes, pinned, isConfirmed }: Offered): string {
  if (!pinned) return 'Not verified. Compare it with the fingerprint from an admin of the ledger.'
  const yours = `the trust policy that you have pinned as ${printable(pinned.name)}`
  if (!isConfirmed)
    return `Not verified: it DIFFERS from ${yours}. Compare it with another node, and ask an admin.`
  if (equalBytes(pinned.bytes, bytes)) return `It matches ${yours}.`
  return `It matches ${yours}. That policy is from another time,
or lists other witnesses. To follow the membership changes, run:
  qat policy update --policy ${printable(shellWord(pinned.path))}`
}
