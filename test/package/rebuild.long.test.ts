/** Packing in a checkout from which a node runs. */
import assert from 'node:assert/strict'
import { statSync } from 'node:fs'
import { cp, link, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { scratch } from '../cli/run-qat.ts'
import { newMachine, pack, snapshot } from './user-machine.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const READ_BY_NODES = [
  'ml-dsa.wasm',
  'proof-page.html',
  'dashboard/index.html',
  'dashboard/app.js',
  'dashboard/report.css',
]

describe('npm pack', function () {
  this.timeout(900_000)
  const { path } = scratch()

  it('never removes or overwrites a file that a running node reads, but removes those of earlier builds', async () => {
    await snapshot(path('clone'))
    await symlink(join(ROOT, 'node_modules'), path('clone', 'node_modules'))
    await cp(join(ROOT, 'dist'), path('clone', 'dist'), { recursive: true })
    const stale = ['old.js', 'dashboard/chunk-AAAAAAAA.js']
    for (const name of stale) await writeFile(path('clone', 'dist', name), 'old')
    const isThere = (name: string) =>
      statSync(path('clone', 'dist', name), { throwIfNoEntry: false }) !== undefined
    const inodes = () => READ_BY_NODES.map((name) => statSync(path('clone', 'dist', name)).ino)
    // The links keep the old files, whose numbers could otherwise be used again.
    for (const [i, name] of READ_BY_NODES.entries()) await link(path('clone', 'dist', name), path(`old-${i}`))
    const before = inodes()
    const missed = new Set<string>()
    const timer = setInterval(() => {
      for (const name of READ_BY_NODES) if (!isThere(name)) missed.add(name)
    }, 50)
    await pack(await newMachine(path('user')), path('clone')).finally(() => clearInterval(timer))
    assert.deepEqual([...missed], [])
    const after = inodes()
    const overwritten = READ_BY_NODES.filter((_, i) => after[i] === before[i])
    assert.deepEqual(overwritten, [])
    assert.deepEqual(stale.filter(isThere), [])
    assert.ok(isThere('quantum-audit-client/node/client/index.js'))
  })
})
