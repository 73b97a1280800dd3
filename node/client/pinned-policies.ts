/**
 * Pinned policies: the policies that this user trusts, one for each ledger. `qat verify` finds the policy by the name
 * of the ledger in the proof. Each is a file that other tools can read too.
 */

import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { equalBytes, utf8 } from '../../src/bytes.ts'
import { POLICY_BYTES_MAX } from '../../src/limits.ts'
import { type Policy, parsePolicy } from '../../src/notes/policy.ts'
import { createFile, replaceFile } from '../platform/durable-file.ts'
import { configFolder, inFile, isAbsent, readFileInput, reasonOf } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'
import { cleanPolicy, cleanPolicyBytes } from '../platform/policy-file.ts'
import { treeDirectory } from './policy-tree.ts'

const SUFFIX = '.policy'

export interface PinnedPolicy {
  readonly name: string
  readonly path: string
  readonly bytes: Uint8Array
  readonly policy: Policy
}

/** The folder: QAT_POLICIES, or `policies` in the folder of `qat`. */
export function policiesFolder(): string {
  return process.env.QAT_POLICIES || join(configFolder(), 'policies')
}

/** The policies by name. Throws OperationError `file` if one is damaged. */
export async function pinnedPolicies(): Promise<PinnedPolicy[]> {
  const folder = policiesFolder()
  const files = await readdir(folder).catch((cause: unknown) => {
    if (isAbsent(cause)) return []
    throw new OperationError(
      'file',
      `${folder} could not be read: ${reasonOf(cause)}.`,
      { path: folder },
      { cause },
    )
  })
  const names = files.filter((file) => file.endsWith(SUFFIX)).sort()
  return Promise.all(
    names.map(async (file) => {
      const path = join(folder, file)
      const bytes = await readFileInput(path, POLICY_BYTES_MAX)
      const policy = readPolicy(path, bytes)
      return { name: file.slice(0, -SUFFIX.length), path, bytes: cleanPolicyBytes(bytes), policy }
    }),
  )
}

export function readPolicy(path: string, bytes: Uint8Array): Policy {
  return inFile(path, () => parsePolicy(cleanPolicy(bytes)), 'policy')
}

/** The names of the ledgers that a policy is about. */
export function originsOf({ logs }: Policy): string[] {
  return [...new Set(logs.map(({ key }) => key.name))]
}

export async function pinnedPolicyOf(origin: string): Promise<PinnedPolicy | undefined> {
  return (await pinnedPolicies()).find(({ policy }) => originsOf(policy).includes(origin))
}

/**
 * For users who gave no --policy. Throws OperationError `no-trusted-policy` if none is pinned for the ledger.
 * @param undone what the command has not done, for the message
 */
export async function needPinnedPolicy(
  ledger: string,
  undone = 'Nothing is verified.',
): Promise<PinnedPolicy> {
  const pinned = await pinnedPolicyOf(ledger)
  if (pinned) return pinned
  const message = `${undone} Get the policy of the ledger ${ledger} from somebody you trust. Give it with --policy, or pin it: qat policy pin NAME FILE`
  throw new OperationError('no-trusted-policy', message, { ledger })
}

/**
 * Stores a policy, and returns its path. Does nothing if the same policy has this name already. Throws OperationError `file`
 * if another policy has the name, or is pinned for the same ledger.
 */
export async function pinPolicy(name: string, bytes: Uint8Array, policy: Policy): Promise<string> {
  const folder = policiesFolder()
  const path = join(folder, `${name}${SUFFIX}`)
  for (const other of await pinnedPolicies()) {
    if (other.name === name && equalBytes(other.bytes, bytes)) return path
    const origin = originsOf(policy).find((each) => originsOf(other.policy).includes(each))
    if (other.name !== name && origin === undefined) continue
    const why = origin === undefined ? 'for another ledger' : `for the ledger ${origin}`
    throw new OperationError(
      'file',
      `Another policy is pinned as ${other.name} ${why}. If the members have changed, update it: qat policy update --policy ${other.path}. To replace it, first run: qat policy unpin ${other.name}`,
      { path: other.path },
    )
  }
  try {
    await mkdir(folder, { recursive: true, mode: 0o700 })
    await rm(fingerprintFile(path), { force: true })
    if (await createFile(path, bytes, 0o600)) return path
  } catch (cause) {
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
  throw new OperationError('file', `${path} was written by another command at the same time. Try again.`, {
    path,
  })
}

/** An update replaces the policy, from which the ledger's fingerprint then no longer follows. */
const fingerprintFile = (path: string): string => `${path}.fingerprint`

/** Notes the ledger's fingerprint beside a pinned policy. Throws OperationError `file`. */
export async function keepFingerprint(path: string, digits: string): Promise<void> {
  const file = fingerprintFile(path)
  await replaceFile(file, utf8(`${digits}\n`)).catch((cause: unknown) => {
    throw new OperationError(
      'file',
      `${file} could not be written: ${reasonOf(cause)}.`,
      { path: file },
      { cause },
    )
  })
}

export async function keptFingerprint(path: string): Promise<string | undefined> {
  return /^[0-9a-f]{64}/.exec(await readFile(fingerprintFile(path), 'utf8').catch(() => ''))?.[0]
}

/** Throws OperationError `not-found` if no policy has this name. */
export async function unpinPolicy(name: string): Promise<PinnedPolicy> {
  const found = (await pinnedPolicies()).find((pinned) => pinned.name === name)
  if (!found) {
    throw new OperationError('not-found', `No policy is pinned as ${name}. See: qat policy list`, { name })
  }
  await rm(found.path)
  await rm(fingerprintFile(found.path), { force: true })
  await rm(treeDirectory(found.path), { recursive: true, force: true })
  return found
}
