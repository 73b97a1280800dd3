/** The way to production, command by command, on four hosts. */
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { canIsolate } from '../../scripts/chaos/private-network.ts'
import { BIN, run } from '../cli/run-qat.ts'

const FOLLOW = fileURLToPath(new URL('../support/production-on-hosts.ts', import.meta.url))

describe('docs/getting-started/production.md', function () {
  this.timeout(900_000)

  it('leads four teams to a gated pipeline that survives the loss of a node', async function () {
    if (!(await canIsolate())) return this.skip() // it takes the right to make network namespaces
    // With a space of its own for processes, none of them outlives this one.
    const own = ['--net', '--pid', '--fork', '--kill-child', '--mount-proc', '--']
    const { code, stdout, stderr } = await run([...own, process.execPath, `${BIN}run.js`, FOLLOW], {
      node: 'unshare',
    })
    assert.equal(code, 0, stdout + stderr)
    assert.match(stdout, /^done: guides$/m)
  })
})
