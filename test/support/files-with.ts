/** Searches a node's or a client's files for what they must not have. */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'

/** The files below a folder that contain a text, in plain or in base64. */
export async function filesWith(dir: string, text: string | Buffer): Promise<string[]> {
  // Each of the three alignments that base64 can have.
  const spelled = [0, 1, 2].map((skip) => Buffer.from(text).subarray(skip).toString('base64').slice(0, 16))
  const found: string[] = []
  for (const entry of await readdir(dir, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const path = join(entry.parentPath, entry.name)
    const bytes = await readFile(path).catch(() => Buffer.alloc(0))
    if ([text, ...spelled].some((each) => bytes.includes(each))) found.push(path)
  }
  return found
}
