/**
 * Some judges from outside are libraries in Go. Each is a small module beside the test that asks it; where
 * there is no Go, or its modules cannot be had, the suite leaves itself out in one line.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

/** Runs the judge and returns its standard output. Throws with what it said if it exits other than with 0. */
export interface Judge {
  (...args: readonly string[]): string
  /** The program, for a judge that keeps running. It exists once the tests run. */
  readonly path: string
}

/** A cold cache compiles for half a minute, a warm one for one second. */
const BUILD_MS = 180_000
const DOWNLOAD_MS = 60_000

// The toolchain that is here must do: none is fetched. What go.sum does not name is refused.
export const GO_ENV = {
  ...process.env,
  GOTOOLCHAIN: 'local',
  GOFLAGS: '-mod=readonly -buildvcs=false',
  GOWORK: 'off',
}

/**
 * A `describe` with the judge built from the Go module in `folder`; one pending line where that cannot be.
 * @param prepare changes the copy of the module that is built
 */
export function describeGo(
  folder: URL,
  title: string,
  body: (judge: Judge) => void,
  prepare: (copy: string) => void = () => {},
): void {
  const cwd = fileURLToPath(folder)
  const missing = downloadFault(cwd)
  if (missing !== undefined) {
    if (process.env.QAT_CI === '1') throw new Error(`CI must not skip "${title}": ${missing}`)
    it(`${title} (skipped: ${missing})`)
    return
  }
  describe(title, () => {
    let scratch = ''
    before(function () {
      this.timeout(BUILD_MS)
      scratch = mkdtempSync(join(tmpdir(), 'qat-go-'))
      const copy = join(scratch, 'module')
      cpSync(cwd, copy, { recursive: true })
      prepare(copy)
      execFileSync('go', ['build', '-o', join(scratch, 'judge'), '.'], { cwd: copy, env: GO_ENV })
    })
    after(() => rmSync(scratch, { recursive: true, force: true }))
    const judge = (...args: readonly string[]) => {
      const { status, stdout, stderr } = spawnSync(join(scratch, 'judge'), args, { encoding: 'utf8' })
      if (status !== 0) throw new Error(`The judge refused: ${stderr}`)
      return stdout
    }
    body(Object.defineProperty(judge, 'path', { get: () => join(scratch, 'judge') }) as unknown as Judge)
  })
}

/** The archive of a Go module; undefined where it cannot be downloaded, or has another checksum. */
export function goModuleZip(module: string, sum: string): string | undefined {
  const env = { ...process.env, GOTOOLCHAIN: 'local', GOWORK: 'off' }
  const options = { cwd: tmpdir(), env, encoding: 'utf8', timeout: DOWNLOAD_MS } as const
  // An older Go reports that it cannot build the module, but has downloaded it.
  const { stdout } = spawnSync('go', ['mod', 'download', '-json', module], options)
  const found = JSON.parse(stdout || '{}') as { Zip?: string; Sum?: string }
  if (found.Sum === sum) return found.Zip
  if (process.env.QAT_CI === '1') throw new Error(`CI must not skip the tests that need ${module}: ${stdout}`)
  return undefined
}

/** Why the module's requirements cannot be downloaded; undefined if they are here. */
function downloadFault(cwd: string): string | undefined {
  const options = { cwd, env: GO_ENV, timeout: DOWNLOAD_MS, encoding: 'utf8' } as const
  const { status, error, stderr } = spawnSync('go', ['mod', 'download'], options)
  if (status === 0) return undefined
  return error ? 'there is no Go here' : stderr.split('\n', 1)[0]
}
