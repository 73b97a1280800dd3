/** `qat start --from-archive`: real processes start from an archive, beside three validators with a past. */
import assert from 'node:assert/strict'
import { cp, mkdir, readFile, rm, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { openBlobStore } from '../../node/blob/open.ts'
import { createClient } from '../../node/client/transport.ts'
import { openSigner } from '../../node/crypto/open-key.ts'
import { NodeProcess } from '../../node/devnet/child.ts'
import { chainOf, listSegments, segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { foundWithPast } from '../../scripts/bench/past.ts'
import { benchEntry } from '../../scripts/bench/workload.ts'
import { writeArchive } from '../../scripts/bench/write-archive.ts'
import { encodeEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry } from '../../src/ledger/entry.ts'
import { cosignerName } from '../../src/ledger/membership.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { signCosignature } from '../../src/notes/cosignature.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { envelopeJson, until } from '../support/cluster.ts'
import { freeDevnetPort, freePorts } from '../support/free-ports.ts'
import { Operator } from '../support/operator.ts'

const STEP_MS = 120_000
const line = { update() {}, done() {} }

async function certifyAt(store: LedgerStore, nodes, height: number) {
  const { size, root } = await store.chain.facts(height)
  const origin = store.genesis.parameters.ledger
  const checkpoint = { origin, size, root }
  const signers = [[origin, nodes[0].dir], ...nodes.map(({ name, dir }) => [cosignerName(origin, name), dir])]
  const lines = signers.map(async ([name, dir]) =>
    signCosignature(
      await openSigner(join(dir, 'cosigner.key')),
      name,
      checkpoint,
      Math.floor(Date.now() / 1_000),
    ),
  )
  await store.certificates.keep(assembleCertificate(checkpoint, await Promise.all(lines)), size)
}

describe('a node that starts from an archive', function () {
  this.timeout(3 * STEP_MS)
  const processes: NodeProcess[] = []
  after(() => Promise.all(processes.map((each) => each.stop())))
  const { path } = scratch()

  async function ledger(name: string, entries: number, pastEntry?) {
    const layout = { dir: path(name), nodes: 4, port: await freeDevnetPort(4) }
    const past = await foundWithPast({ layout, present: 3, entries, blockEntries: 10, line, pastEntry })
    const kv = await openStoreDirectory(join(past.nodes[0].dir, 'store'))
    const store = await LedgerStore.open(kv, await readFile(path(name, 'genesis.block')))
    const archive = path(`${name}-archive`)
    // A ledger that has really run has certificates within its past.
    await certifyAt(store, past.nodes.slice(0, 3), 2)
    await writeArchive(store, archive, 100_000).finally(() => store.close())
    return { ...past, archive, genesisId: store.genesis.block.id }
  }
  async function start({ dir, rpc }, ...args: string[]) {
    const process = new NodeProcess(dir, ['--open-reads', ...args])
    processes.push(process)
    await until(() => process.answers || !process.running, STEP_MS)
    const { call } = createClient(rpc)
    const log = () => readFile(join(dir, 'log'), 'utf8')
    return { process, call, log }
  }

  describe('of an honest ledger', () => {
    let past: Awaited<ReturnType<typeof ledger>>
    let validators = []
    before(async () => {
      past = await ledger('honest', 200)
      validators = await Promise.all(past.nodes.slice(0, 3).map((node) => start(node)))
    })
    after(() => Promise.all(processes.splice(0).map((each) => each.stop())))

    it('does not start if the archive is absent', async () => {
      const { code, stderr } = await qat([
        'start',
        '--dir',
        past.nodes[3].dir,
        '--from-archive',
        path('absent'),
      ])
      assert.notEqual(code, 0)
      assert.match(stderr, /absent has no segment.*Correct --from-archive, or omit it/s)
    })

    it('is an observer that gets from its upstream node what a truncated archive lacks', async () => {
      const archive = path('truncated')
      await cp(past.archive, archive, { recursive: true })
      const names = chainOf(await listSegments(await openBlobStore(archive)))
      await truncate(join(archive, segmentPath(names[4])), 50_000)
      const [port] = await freePorts(1)
      const rpc = `http://127.0.0.1:${port}`
      // The process keeps its log in one directory. That of a new observer must be empty.
      await mkdir(path('log'))
      const { process, call } = await start(
        { dir: path('log'), rpc },
        ...['--dir', path('observer'), '--from-archive', archive, '--observer', past.nodes[0].rpc],
        ...['--genesis-id', past.genesisId, '--rpc-port', String(port)],
      )
      await until(async () => (await call('node.status')).finalSize >= past.size, STEP_MS)
      await until(async () => (await call('cluster.status')).archiveStart.phase === 'verified', STEP_MS)
      const { stdout } = await qat(['status', '--rpc', rpc])
      assert.match(
        stdout,
        /^Import +verified the signatures of ([1-9]\d*) of \1 blocks; the import ended early: /m,
      )
      await process.stop()
    })

    it('is a validator that survives a kill, knows every old event, and then needs no archive', async () => {
      const node = past.nodes[3]
      const killed = await start(node, '--from-archive', past.archive)
      await until(async () => (await killed.call('node.status')).height > 0, STEP_MS)
      process.kill(killed.process.pid, 'SIGKILL')
      await killed.process.exited
      const delta = await start(node, '--from-archive', past.archive)
      await until(async () => (await delta.call('cluster.status')).archiveStart === undefined, STEP_MS)
      assert.doesNotMatch(await delta.log(), /the archive is not usable/)
      const metrics = await (await fetch(`${node.rpc}/metrics`)).text()
      assert.match(metrics, /^qat_import_remaining_blocks\{phase="verifying".*\} 0$/m)
      await rm(past.archive, { recursive: true })

      await until(async () => (await delta.call('node.status')).ready.final, STEP_MS)
      const submit = async (name) => {
        const entry = envelopeJson(await past.entry(name))
        let result = {}
        await until(async () => {
          result = await delta.call('entry.submit', { entry, wait: 'final' }).catch(() => undefined)
          return result?.status === 'final'
        }, STEP_MS)
        return result
      }
      // Without this one, nothing is final unless the new node acknowledges and cosigns.
      await validators[2].process.stop()
      assert.ok((await submit('new')).index >= past.size)
      assert.ok((await submit('past-7')).index < past.size)
      await delta.process.stop()
      const checked = await qat(['node', 'fsck', node.dir, '--json'])
      assert.deepEqual(checked.json()[0].findings, [])
    })
  })

  it('raises an alert about a forged old signature, and takes no part, also after a restart', async () => {
    const past = await ledger('forged', 30, async (number, signer) => {
      const entry = await benchEntry(`past-${number}`, signer)
      const [{ keyid, sig }] = entry.envelope.signatures
      const signatures = [{ keyid, sig: sig.with(9, sig[9] ^ 1) }]
      return number === 15 ? decodeEntry(encodeEnvelope({ ...entry.envelope, signatures })) : entry
    })
    const node = past.nodes[3]
    const first = await start(node, '--from-archive', past.archive)
    await until(async () => (await first.call('cluster.status')).archiveStart?.phase === 'invalid', STEP_MS)
    await first.process.stop()
    const { call } = await start(node)
    const operator = await Operator.at(path('forged'), () => ({ QAT_RPC: node.rpc }))
    await operator.untilListed(['history-invalid'], true, STEP_MS)
    assert.match(await operator.follow('history-invalid', 'qat status'), /^Import +block 2 is invalid$/m)
    const { role, ready } = await call('node.status')
    assert.deepEqual([role, ready], ['suspended', { reads: false, entries: false, final: false }])
    const entry = envelopeJson(await past.entry('new'))
    await assert.rejects(call('entry.submit', { entry }), /Block 2 is invalid/)
  })
})
