/** Writes a proof as a folder, archive or page. The file appears only when it is complete and verified. */
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { zipSync } from 'fflate'
import { equalBytes, utf8 } from '../../src/bytes.ts'
import { BUNDLE_FILES } from '../../src/light/bundle.ts'
import { type ProofFiles, pageDataOf } from '../../src/light/handed-proof.ts'
import { type NodeCall, withPolicyHistory } from '../../src/light/policy-history.ts'
import type { Proven } from '../../src/light/verify.ts'
import { readProof } from '../client/proof-input.ts'
import { fillProofPage } from '../client/proof-page.ts'
import { checkReceived, type VerifiedLeaves, type Verifying } from '../client/verify-proof.ts'
import { opensslSuite } from '../crypto/openssl.ts'
import { draftOf, syncFolder, writeDurably } from '../platform/durable-file.ts'
import { isAbsent, reasonOf } from '../platform/files.ts'
import { OperationError } from '../platform/operation-error.ts'

/** The form of a proof follows from its file name. */
export function formOf(path: string): 'folder' | 'zip' | 'html' {
  return path.endsWith('.html') ? 'html' : path.endsWith('.zip') ? 'zip' : 'folder'
}

/**
 * Writes the proof of the entries `ids`, reads it back, and verifies it with its own policy and with `trusted`, if
 * given. If it throws OperationError `file` or `verification-failed`, it leaves no
 * file.
 * @param onProven gets each verified entry, and throws if it is not what the caller has asked for
 * @param renew for the verification with `trusted`
 * @param call asks a node for the history of a page's policy
 */
export async function writeProof(
  path: string,
  files: ProofFiles,
  ids: readonly string[],
  trusted?: Uint8Array,
  onProven?: (proven: Proven) => void,
  renew?: Verifying['renew'],
  call?: NodeCall,
): Promise<VerifiedLeaves> {
  const draft = draftOf(path)
  const parent = dirname(draft)
  try {
    await mkdir(parent, { recursive: true })
    if (formOf(path) === 'folder') {
      await mkdir(draft)
      for (const [name, bytes] of Object.entries(files)) await writeDurably(join(draft, name), bytes)
    } else await writeDurably(draft, await fileOf(path, files, call))
    const verified = await check(draft, ids, files[BUNDLE_FILES.policy]!, onProven)
    if (trusted && !equalBytes(trusted, files[BUNDLE_FILES.policy]!))
      await check(draft, ids, trusted, undefined, renew)
    await rename(draft, path)
    await syncFolder(parent)
    return verified
  } catch (cause) {
    await rm(draft, { recursive: true, force: true })
    if (!(cause instanceof Error && 'syscall' in cause)) throw cause
    throw new OperationError('file', `${path} could not be written: ${reasonOf(cause)}.`, { path }, { cause })
  }
}

async function fileOf(path: string, files: ProofFiles, call?: NodeCall): Promise<Uint8Array> {
  // With a fixed time, the same files always give the same archive.
  if (formOf(path) === 'zip') return zipSync(files, { level: 6, mtime: new Date(1980, 0, 1) })
  return utf8(await fillProofPage(await withPolicyHistory(pageDataOf(files), call)))
}

async function check(
  draft: string,
  ids: readonly string[],
  policy: Uint8Array,
  onProven?: (proven: Proven) => void,
  renew?: Verifying['renew'],
): Promise<VerifiedLeaves> {
  const { bundles, complete } = await readProof(draft)
  const how = { suite: opensslSuite, complete, ...(renew && { renew }) }
  return checkReceived(bundles(policy), ids, how, onProven)
}

/** Throws OperationError `file` if `path` exists. Call it before the proof is collected, which can take minutes. */
export async function refuseExisting(path: string): Promise<void> {
  const found = await stat(path).catch((cause: unknown) => {
    if (isAbsent(cause)) return undefined
    throw new OperationError('file', `${path} could not be read: ${reasonOf(cause)}.`, { path }, { cause })
  })
  if (!found) return
  const isEmptyFolder = found.isDirectory() && formOf(path) === 'folder' && (await readdir(path)).length === 0
  if (isEmptyFolder) return
  const message = found.isDirectory()
    ? `${path} is not empty. Give the name of a new directory.`
    : `${path} already exists. Give the name of a new file.`
  throw new OperationError('file', message, { path })
}
