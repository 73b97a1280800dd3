/** The Go toolchain of this machine, for the module in integrations/go. */
import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { findProgram } from '../support/find-program.ts'
import { GO_ENV } from '../support/go-module.ts'

export const MODULE = fileURLToPath(new URL('../../integrations/go', import.meta.url))
export const hasGo = (await findProgram('go')) !== undefined

export interface Ended {
  code: number
  stdout: string
  stderr: string
}

export function execute(program: string, args: string[], cwd: string, env = {}): Promise<Ended> {
  return new Promise((resolve) => {
    const options = { cwd, env: { ...GO_ENV, ...env }, maxBuffer: 2 ** 26 }
    execFile(program, args, options, (error, stdout, stderr) => {
      resolve({ code: error ? Number(error.code ?? -1) : 0, stdout, stderr })
    })
  })
}

/** Returns what `go` prints, and throws with it if the command fails. */
export async function go(args: string[], cwd = MODULE, env = {}): Promise<string> {
  const { code, stdout, stderr } = await execute('go', args, cwd, env)
  if (code !== 0) throw new Error(`go ${args.join(' ')} failed:\n${stdout}${stderr}`)
  return stdout
}
