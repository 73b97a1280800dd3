/** Sets up the erasure key store of a devnet, with the commands that its admin would use. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import type { Devnet } from '../../node/devnet/devnet.ts'

const QAT = fileURLToPath(new URL('../../node/bin/qat.js', import.meta.url))
/** In the devnet's directory. */
export const READER = { name: 'privacy', key: 'privacy.key', publicKey: 'privacy.jwk' }

/** Returns the standard output. Rejects if the command fails. */
export async function qatIn(cwd: string, args: readonly string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, [QAT, ...args], { cwd, maxBuffer: 2 ** 26 })).stdout
}

export async function createReaderKey(dir: string): Promise<void> {
  await qatIn(dir, ['privacy', 'vault', 'keygen', '--out', READER.key, '--public', READER.publicKey])
}

/** The first three nodes become the holders. */
export async function setVault({ dir, nodes }: Devnet): Promise<void> {
  await qatIn(dir, [
    ...['privacy', 'vault', 'set', '--reader', `${READER.name}=${READER.publicKey}`],
    ...['--holder', ...nodes.slice(0, 3).map(({ name }) => name)],
    ...['--timeout', '300', '--admin-key', 'admin.key', '--policy', 'policy', '--rpc', nodes[0]!.rpc],
  ])
}
