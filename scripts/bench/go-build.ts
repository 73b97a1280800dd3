/** Builds the Go programs that the bench measures. Each has a folder in `go/`, whose go.mod pins its version, and whose go.sum pins the hashes. */
import { cp, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorMessage } from '../../src/errors.ts'
import { cacheFolder } from './folder.ts'
import { Programs } from './programs.ts'
import type { Setup, Site } from './rival.ts'

export interface GoRival {
  /** In lower case it names the folder in `go/` and the figures. */
  readonly name: string
  /** The Go package of the command. */
  readonly main: string
  /** The title of its table. */
  readonly title: string
  /** What it calls its records. */
  readonly unit: string
  readonly setups: (program: string) => readonly Setup[]
}

export interface GoProgram {
  readonly path: string
  /** Of the module that go.mod requires. */
  readonly version: string
}

/**
 * Builds a program in the user's cache folder. The first build takes minutes; later Go finds that nothing has changed.
 * If the program cannot be had, says why and returns undefined.
 * @param main the Go package of the command
 */
export async function buildWithGo(site: Site, name: string, main: string): Promise<GoProgram | undefined> {
  const programs = new Programs(site.onClose)
  if ((await programs.run('go', ['version']).catch(() => undefined)) === undefined) {
    site.line.done(`Go is not installed, so ${name} is left out.`)
    return undefined
  }
  const source = join(import.meta.dirname, 'go', name.toLowerCase())
  const cwd = cacheFolder(name.toLowerCase())
  const path = join(cwd, name.toLowerCase())
  site.line.update(`building ${name} in ${cwd}; the first time takes minutes …`)
  try {
    await cp(source, cwd, { recursive: true })
    const env = { ...process.env, CGO_ENABLED: '0', GOWORK: 'off', GOTMPDIR: site.dir }
    await programs.run('go', ['build', '-mod=mod', '-buildvcs=false', '-o', path, main], { cwd, env })
  } catch (error) {
    site.line.done(`Go could not build ${name}, so it is left out. ${errorMessage(error)}`)
    return undefined
  }
  return { path, version: requiredVersion(await readFile(join(source, 'go.mod'), 'utf8')) }
}

/** The version of the one module that a go.mod requires. */
export function requiredVersion(goMod: string): string {
  return /^require \S+ v(\S+)$/m.exec(goMod)?.[1] ?? 'unknown'
}
