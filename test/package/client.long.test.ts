/** The package `quantum-audit-client` in a new npm project, with the README's example. */
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { BIN, run, scratch } from '../cli/run-qat.ts'
import type { TestCluster } from '../support/cluster.ts'
import { startSingleNode } from '../support/single-node.ts'
import { type Machine, newMachine, toolchain } from './user-machine.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const EXAMPLE = /^```js\n(.*?)^```/ms.exec(readFileSync(join(ROOT, 'README.md'), 'utf8'))![1]!
const KILOBYTES_MAX = 10_000_000 / 1_024

describe('the package quantum-audit-client', function () {
  this.timeout(600_000)
  const { path } = scratch()
  let cluster: TestCluster
  let machine: Machine
  const node = (bin: string, args: string) => machine.sh(`QAT_TOKEN=${cluster.token} '${bin}/node' ${args}`)

  before(async () => {
    const built = await run([`${BIN}run.js`, join(ROOT, 'scripts/build-client-package.ts'), path('built')])
    assert.equal(built.code, 0, built.stdout + built.stderr)
    cluster = await startSingleNode(undefined, false)
    machine = await newMachine(path('user'))
    await machine.sh(`npm install --prefer-offline "$(npm pack --silent '${path('built')}')"`)
    await mkdir(join(machine.home, '.devnet'))
    await writeFile(join(machine.home, '.devnet/policy'), cluster.policy)
    await writeFile(
      join(machine.home, 'example.mjs'),
      EXAMPLE.replace('http://127.0.0.1:8480', cluster.url('alpha')),
    )
  })
  after(() => cluster?.close())

  it('takes less than 10 MB of the disk, and has no program', async () => {
    const kilobytes = Number.parseInt(await machine.sh('du -sk node_modules'), 10)
    assert.ok(kilobytes < KILOBYTES_MAX, `${kilobytes} kB`)
    assert.deepEqual(globSync('node_modules/{.bin,node*}', { cwd: machine.home }), [])
  })

  for (const version of ['20.18.0', '22.0.0', process.versions.node]) {
    it(`runs the README's example on Node ${version.split('.')[0]}`, async () => {
      const bin =
        version === process.versions.node
          ? dirname(process.execPath)
          : await toolchain(path(version), { node: version, npm: '10.9.2' })
      assert.match(await node(bin, 'example.mjs'), /web@1\.5\.1/)
    })
  }

  it('has type declarations with which a strict program compiles', async () => {
    const program = readFileSync(new URL('../client/typed-program.ts', import.meta.url), 'utf8')
    await writeFile(
      join(machine.home, 'program.mts'),
      program.replaceAll('quantum-audit-trail/client', 'quantum-audit-client'),
    )
    const flags = '--noEmit --strict --exactOptionalPropertyTypes --module nodenext --target es2024'
    assert.equal(await machine.sh(`'${ROOT}/node_modules/.bin/tsc' ${flags} program.mts || true`), '')
  })
})
