/** Other releases of the program in folders of their own, to run their nodes beside those of this one. */
import { execFile } from 'node:child_process'
import { cp, mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const ROOT = fileURLToPath(new URL('../../', import.meta.url))
const CODE = ['src', 'consensus', 'node']

/**
 * Puts the code of an earlier commit into `dir`, with the packages of this one. Returns its `qat.js`, or undefined if the
 * history has no such commit, as in a shallow clone.
 */
export async function earlierRelease(commit: string, dir: string): Promise<string | undefined> {
  const run = promisify(execFile)
  const archive = `${dir}.tar`
  try {
    await run('git', ['archive', '--output', archive, commit, 'package.json', ...CODE], { cwd: ROOT })
  } catch {
    return undefined
  }
  await mkdir(dir)
  await run('tar', ['-xf', archive, '-C', dir])
  return link(dir)
}

/** A text that occurs once in a file, and what takes its place. */
export type Edit = readonly [file: string, find: string, put: string]

/** Copies the code of this release into `dir`, with these edits. Returns its `qat.js`. */
export async function editedRelease(edits: readonly Edit[], dir: string): Promise<string> {
  for (const name of ['package.json', ...CODE])
    await cp(join(ROOT, name), join(dir, name), { recursive: true })
  for (const [file, find, put] of edits) {
    const parts = (await readFile(join(dir, file), 'utf8')).split(find)
    if (parts.length !== 2) throw new Error(`${file} has ${parts.length - 1} times: ${find}`)
    await writeFile(join(dir, file), parts.join(put))
  }
  return link(dir)
}

/** Links the installed packages, and what `npm install` has built beside the code. */
async function link(dir: string): Promise<string> {
  await symlink(join(ROOT, 'node_modules'), join(dir, 'node_modules'))
  await mkdir(join(dir, 'dist'))
  for (const name of await readdir(join(ROOT, 'dist'))) {
    if (!CODE.includes(name)) await symlink(join(ROOT, 'dist', name), join(dir, 'dist', name))
  }
  return join(dir, 'node', 'bin', 'qat.js')
}

/**
 * The command that runs a node of another release, for `through` of a devnet. What follows it is Node, the
 * `qat.js` of this release, and the arguments.
 */
export function inRelease(qat: string): readonly string[] {
  return ['/bin/sh', '-c', 'node=$1; shift 2; exec "$node" "$0" "$@"', qat]
}
