/** Runs the Python package from its source, with a Python that has ML-DSA. */
import { execFile, spawnSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

export const PYTHON_PACKAGE = fileURLToPath(new URL('../../integrations/python/', import.meta.url))

const PROBE =
  'from cryptography.hazmat.primitives.asymmetric import mldsa; mldsa.MLDSA44PrivateKey.generate()'
export const python = ['cryptography-python', 'python3'].find(
  (each) => spawnSync(each, ['-c', PROBE]).status === 0,
)

/** Rejects with the program's output unless it exits with 0. */
export async function runPython(
  args: string[],
  cwd: string,
  env: Record<string, string> = {},
): Promise<string> {
  const own = { PYTHONPATH: `${PYTHON_PACKAGE}src`, PYTHONDONTWRITEBYTECODE: '1', XDG_STATE_HOME: cwd }
  const options = { cwd, env: { ...process.env, ...own, ...env }, maxBuffer: 2 ** 28 }
  return (await promisify(execFile)(python!, args, options)).stdout
}
