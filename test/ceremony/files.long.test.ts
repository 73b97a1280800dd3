/** `qat ledger ceremony` without an address: two teams exchange files, and each learns how its node is reached. */
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { parseDocument } from 'yaml'
import { qat, scratch } from '../cli/run-qat.ts'

describe('a ceremony by files', function () {
  this.timeout(120_000)
  const { path } = scratch()
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await qat(['ceremony', ...args], { cwd: path() })
    assert.equal(code, 0, stderr)
    return stdout
  }

  it('warns of its weak quorums, and tells a team how clients on other machines reach its node, unless they do already', async () => {
    const places = [
      ['alpha', 'ledger.risk.example'],
      ['bravo', 'ledger.ops.example', '--rpc-host', '0.0.0.0'],
    ] as const
    for (const [name, host, ...more] of places)
      await run('join', '--dir', name, '--name', name, '--host', host, ...more)
    await run('propose', 'alpha.member', 'bravo.member', '--dir', 'alpha', '--ledger', 'a.example/b')
    const { stderr } = await qat(['ceremony', 'accept', 'genesis.proposal', '--dir', 'bravo'], {
      cwd: path(),
    })
    assert.match(stderr, /tolerates no outage.* Use at least four nodes/)
    assert.match(stderr, /If a single admin key is lost.* Use at least three teams/)
    const [, code] = /^Code +([\d ]{35})$/m.exec(await run('accept', 'genesis.proposal', '--dir', 'alpha'))!
    const accept = (dir: string) => run('accept', 'genesis.proposal', '--dir', dir, '--code', code!)
    const needed =
      /certificate for ledger\.risk\.example:\n +qat start --dir alpha\/alpha --rpc-host 0\.0\.0\.0 --tls-cert/
    assert.match(await accept('alpha'), needed)
    assert.doesNotMatch(await accept('bravo'), /--tls-cert/)
  })

  it('gives a node an https address in its record once it has a certificate', async () => {
    const urlOf = async (...more: string[]) => {
      const record = ['ledger', 'member', 'record', '--kind', 'node', '--dir', 'bravo/bravo', ...more]
      return (await qat(record, { cwd: path() })).json()[0]!.url
    }
    assert.equal(await urlOf(), 'http://ledger.ops.example:8480')
    const settings = parseDocument(await readFile(path('bravo/bravo/qat.yaml'), 'utf8'))
    settings.setIn(['rpc', 'tls'], { cert: 'node.pem', key: 'node.key' })
    await writeFile(path('bravo/bravo/qat.yaml'), String(settings))
    assert.equal(await urlOf(), 'https://ledger.ops.example:8480')
    const moved = ['--host', 'new.example', '--peer-port', '9480', '--rpc-port', '443']
    assert.equal(await urlOf(...moved), 'https://new.example:443')
  })
})
