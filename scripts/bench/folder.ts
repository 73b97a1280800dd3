/** The folders of a bench: a temporary one on the disk that it measures, which is always removed, and a cache. */
import { statSync } from 'node:fs'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { join } from 'node:path'
import { stopRequest } from '../../node/cli/stop-request.ts'
import { say } from './figures.ts'

const INTERRUPTED = 130

export type Close = () => Promise<unknown>

/**
 * Runs a bench. Afterwards closes everything that was given to `onClose`, in reverse order, even after a failure or an
 * interruption.
 */
export async function inFolder(
  name: string,
  bench: (dir: string, onClose: (close: Close) => void) => Promise<void>,
): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), `qat-${name}-`))
  const closers: Close[] = [() => rm(dir, { recursive: true, force: true })]
  const closeAll = async () => {
    for (let close = closers.pop(); close; close = closers.pop()) {
      await close().catch((error: unknown) => say(`while closing: ${error}`))
    }
  }
  let interrupted = false
  void stopRequest().then(async () => {
    interrupted = true
    await closeAll()
    process.exit(INTERRUPTED)
  })
  try {
    await bench(dir, (close) => {
      closers.push(close)
      // The next part must not start processes or write files while the folder is being removed.
      if (interrupted) throw new Error('The bench was interrupted.')
    })
  } catch (error) {
    // After an interruption the nodes are gone, so the bench fails; the process is about to end anyway.
    if (interrupted) await new Promise(() => {})
    throw error
  } finally {
    await closeAll()
    process.channel?.unref()
  }
}

/** Where the bench keeps a build between runs. */
export function cacheFolder(name: string): string {
  return join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'qat-bench', name)
}

/** The size of all files. A running node may delete some of them meanwhile. */
export async function bytesIn(dir: string, counts: (path: string) => boolean = () => true): Promise<number> {
  let bytes = 0
  for (const found of await readdir(dir, { recursive: true, withFileTypes: true })) {
    const path = join(found.parentPath, found.name)
    if (found.isFile() && counts(path)) bytes += statSync(path, { throwIfNoEntry: false })?.size ?? 0
  }
  return bytes
}
