/** Compiles the ML-DSA verifier to `dist/ml-dsa.wasm`. A node may be reading that file, so it is replaced at once. */
import { execFileSync } from 'node:child_process'
import { renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const COMPILER = 'node_modules/assemblyscript/bin/asc.js'
const FLAGS = '-O3 --noAssert --runtime stub --use abort= --enable simd --disableWarning 112'.split(' ')

const draft = join(ROOT, `dist/ml-dsa.${process.pid}.wasm`)
try {
  execFileSync(process.execPath, [COMPILER, 'src/crypto/assembly/ml-dsa.ts', '-o', draft, ...FLAGS], {
    cwd: ROOT,
    stdio: 'inherit',
  })
  renameSync(draft, join(ROOT, 'dist/ml-dsa.wasm'))
} finally {
  rmSync(draft, { force: true })
}
