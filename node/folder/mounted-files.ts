/**
 * Fills a node's folder from read-only folders, such as the secrets that Kubernetes mounts. The node replaces some of its
 * files itself, so they cannot be mounted into its folder.
 */
import { chmod, copyFile, lstat, readdir, rename, rm, symlink } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import { errorMessage } from '../../src/errors.ts'
import { draftOf } from '../platform/durable-file.ts'
import { systemCode } from '../platform/system-code.ts'
import { createStore } from '../store/open-store.ts'
import { hasStore } from '../store/records/api.ts'
import { keysIn, NEXT } from './keys-folder.ts'
import { contentsOf, FILES, FolderError, readNodeFolder } from './layout.ts'

/**
 * Links the files of the folders `from` into the node's folder. So private keys stay where they are mounted, and renewed
 * files are seen. Files that the node has replaced, such as its keys after a rotation, stay as they are. Throws FolderError.
 */
export async function linkMounted(dir: string, from: readonly string[]): Promise<void> {
  for (const folder of from) {
    const names = await contentsOf(folder).catch(because(`${folder} cannot be read. Is it mounted?`))
    // Kubernetes keeps the files themselves in hidden folders.
    for (const name of names.filter((name) => !name.startsWith('.')))
      await linkFile(resolve(folder, name), join(dir, name)).catch(
        because(`${dir} cannot be written. Does it belong to the user, or to the "fsGroup" of the pod?`),
      )
  }
  await closeKeys(dir)
  await closeKeys(join(dir, NEXT))
}

async function linkFile(source: string, place: string): Promise<void> {
  const found = await lstat(place).catch((error: unknown) => {
    if (systemCode(error) !== 'ENOENT') throw error
  })
  if (found && !found.isSymbolicLink()) return
  const draft = draftOf(place)
  // "qat auth token" changes the tokens where they are.
  if (basename(place) === FILES.tokens) {
    await copyFile(source, draft)
    await chmod(draft, 0o600)
  } else await symlink(source, draft)
  await rename(draft, place)
}

function because(message: string) {
  return (cause: unknown): never => {
    throw new FolderError('folder-missing', `${message} ${errorMessage(cause)}`, {}, { cause })
  }
}

/** Kubernetes opens all files of a volume to the group of the pod. Nodes refuse keys that others can read. */
async function closeKeys(folder: string): Promise<void> {
  const files = await readdir(folder, { withFileTypes: true }).catch(() => [])
  for (const file of files)
    if (file.isFile() && file.name.endsWith('.key')) await chmod(join(folder, file.name), 0o600)
}

/** Makes the empty store of a new node, unless there is a store. Returns whether it did. */
export async function createMissingStore(dir: string, passphrase?: string): Promise<boolean> {
  const place = join(dir, FILES.store)
  if (await hasStore(place)) return false
  const { config, genesis } = await readNodeFolder(dir)
  const keys = (await keysIn(dir, passphrase)).map(keyId)
  // An interrupted call must not leave a part of a store: the node would take it for one that lost its data.
  const draft = draftOf(place)
  try {
    await createStore(draft, genesis.block.bytes, { name: config.name, keys })
    await rename(draft, place)
  } finally {
    await rm(draft, { recursive: true, force: true })
  }
  return true
}
