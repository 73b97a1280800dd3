/** Git, without the developer's own settings. */
import { execFile } from 'node:child_process'
import { devNull } from 'node:os'
import { promisify } from 'node:util'

export async function git(cwd: string, ...args: readonly string[]): Promise<string> {
  const env = { PATH: process.env.PATH, GIT_CONFIG_GLOBAL: devNull, GIT_CONFIG_NOSYSTEM: '1' }
  const user = ['-c', 'user.name=ada', '-c', 'user.email=ada@acme.example']
  return (await promisify(execFile)('git', [...user, ...args], { cwd, env })).stdout.trim()
}
