/** `qat node backup` and `qat node restore` where the file is not what it should be, or cannot be written. */
import assert from 'node:assert/strict'
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import { startNode } from '../../node/app/start.ts'
import { BACKUP_MAGIC } from '../../node/store/transfer/backup-file.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { until } from '../support/cluster.ts'
import { freeDevnetPort } from '../support/free-ports.ts'

describe('qat node backup and restore', function () {
  this.timeout(60_000)
  const { path } = scratch()
  before(async () => {
    const port = await freeDevnetPort(1)
    const named = ['--ledger', 'a.example/b', '--nodes', '1', '--port', `${port}`]
    const made = await qat(['init', '--dir', path('ledger'), ...named])
    assert.equal(made.code, 0, made.stderr)
  })
  const node = () => path('ledger', 'alpha')

  it('name an incomplete backup file', async () => {
    const genesis = await readFile(path('ledger', 'genesis.block'))
    const length = Buffer.alloc(4)
    length.writeUInt32BE(genesis.length)
    const cut = Buffer.concat([BACKUP_MAGIC, length, genesis])
    for (const [name, bytes, reason] of [
      ['cut', cut, /The backup ends in the middle\./],
      ['empty', Buffer.alloc(0), /The backup ends in the middle\./],
      ['other', genesis, /no backup of a Quantum Audit Trail ledger/],
    ] as const) {
      await writeFile(path(name), bytes)
      const { code, stderr } = await qat(['restore', path(name), '--dir', node(), '--force'])
      assert.equal(code, 5, stderr)
      assert.ok(stderr.startsWith(`qat: ${path(name)} is not usable: `), stderr)
      assert.match(stderr, reason)
    }
  })

  it('use the node of QAT_RPC, like other commands, unless the user names another place', async () => {
    const env = { QAT_RPC: 'ftp://a.example' }
    for (const args of [['backup', '--out', path('from-node')], ['audit']]) {
      const { code, stderr } = await qat(args, { env })
      assert.deepEqual([code, /^qat: QAT_RPC takes an address/.test(stderr)], [2, true], stderr)
    }
    const { stderr } = await qat(['backup', '--dir', path('none'), '--out', path('from-dir')], { env })
    assert.doesNotMatch(stderr, /QAT_RPC/)
  })

  it('name a file that cannot be written, and leave no file behind', async () => {
    const out = path('no', 'such', 'folder')
    const { code, stderr } = await qat(['backup', '--dir', node(), '--out', out])
    assert.deepEqual([code, stderr], [5, `qat: ${out} could not be written: there is no such file.\n`])
    assert.ok(!(await readdir(path())).includes('no'))
  })

  it('let the node read the logs of other systems again, because the ledger may have lost events', async () => {
    const running = await startNode(node(), { logLevel: 'silent' })
    // The genesis may be certified before the first block, and a backup needs a block.
    await until(() => {
      const { height, size, finalSize } = running.status()
      return height > 0 && finalSize === size
    })
    await running.stop()
    const made = await qat(['backup', '--dir', node(), '--out', path('whole')])
    assert.equal(made.code, 0, made.stderr)
    await mkdir(path('ledger', 'alpha', 'cursors', 'collector'), { recursive: true })
    const { code, stderr } = await qat(['restore', path('whole'), '--dir', node(), '--force'])
    assert.equal(code, 0, stderr)
    assert.ok(!(await readdir(node())).includes('cursors'))
  })
})
