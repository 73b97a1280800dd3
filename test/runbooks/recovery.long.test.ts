/**
 * The procedures of recovery.md and archive.md that take too long for a landing, as the pages print them, on a ledger with a past
 * and closed reads. test/recovery and test/archive follow the others.
 */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { cp, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { ClusterStatus } from '../../node/api/results.ts'
import { NodeProcess } from '../../node/devnet/child.ts'
import { changeSettings } from '../../scripts/support/settings.ts'
import { event, until } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'
import { Operator } from '../support/operator.ts'
import { envOf, startUsedLedger, type UsedLedger, untilArchived } from '../support/used-ledger.ts'

const STEP_MS = 120_000
const BACKED_UP = ['node.key', 'cosigner.key', 'gateway.key', 'qat.yaml', 'tokens.json', 'genesis.block']

describe('the procedures for recovery', function () {
  this.timeout(5 * STEP_MS)
  let ledger: UsedLedger
  let operator: Operator
  const processes: NodeProcess[] = []
  afterEach(async () => {
    await Promise.all(processes.splice(0).map((each) => each.stop()))
    await ledger?.close()
  })

  async function begin(nodes: 1 | 4): Promise<void> {
    ledger = await startUsedLedger({ nodes, openReads: false })
    operator = await Operator.at(ledger.dir, () => envOf(ledger, 'alpha'))
  }
  const path = (...parts: string[]) => join(ledger.dir, ...parts)
  const status = (name: string) => ledger.running(name).status()
  const untilNote = (name: string, note: RegExp) => until(() => note.test(status(name).note ?? ''), STEP_MS)
  const untilTakesPart = (name: string) =>
    until(() => ['leader', 'follower'].includes(status(name).role) && status(name).ready.final, STEP_MS)
  const backUp = (chapter = 'recovery.md#what-to-back-up') =>
    operator.followChapter(
      chapter,
      'qat node backup --rpc https://alpha.example:8480 --token $TOKEN --out ledger.qat-backup',
      { here: { 'https://alpha.example:8480': ledger.url('alpha') }, env: { TOKEN: ledger.token } },
    )

  async function record(name: string): Promise<void> {
    const params = { event: event(), wait: 'final' }
    const submit = () => ledger.call(name, 'event.submit', params).catch(() => undefined)
    await until(async () => (await submit())?.status === 'final', STEP_MS)
  }

  /** Leaves what the manual says to back up. */
  async function loseDisk(name: string, ...kept: string[]): Promise<void> {
    await ledger.stop(name)
    for (const file of await readdir(path(name)))
      if (![...BACKED_UP, ...kept].includes(file)) await rm(path(name, file), { recursive: true })
  }

  async function assertNoEquivocation(): Promise<void> {
    for (const name of ledger.names)
      assert.deepEqual((await ledger.call<ClusterStatus>(name, 'cluster.status')).evidence, [])
  }

  it('bring back two of four validators that have lost their disks at once', async () => {
    await begin(4)
    const lost = ['bravo', 'delta']
    await Promise.all(lost.map((name) => loseDisk(name, 'archive')))
    await Promise.all(lost.map((name) => ledger.start(name)))
    await untilNote('delta', /hears nothing from bravo.*qat node restore .*--without/)
    const refused = await operator.shell('qat node rotate --dir delta --admin-key admin.key --timeout 10')
    assert.notEqual(refused.code, 0)
    assert.match(refused.stderr, /qat status/)

    await backUp()
    const line = 'qat node restore ledger.qat-backup --dir ledger/delta --force --without charlie'
    for (const [name, other] of [lost, lost.toReversed()]) {
      await ledger.stop(name)
      await operator.followChapter('recovery.md#without-a-quorum-to-admit-new-keys', line, {
        here: { 'ledger/delta': name, charlie: other },
      })
      await ledger.start(name)
    }
    for (const name of lost) await untilTakesPart(name)
    await record('delta')
    for (const name of lost) await ledger.assertPast(name)
    await assertNoEquivocation()
  })

  it('start a validator that has lost its disk from the archive of another', async () => {
    await begin(4)
    // An import ends at the archive's last certificate, and a node keeps only one for each minute.
    await untilArchived(ledger, 'alpha')
    await loseDisk('charlie')
    const node = new NodeProcess(path('charlie'), ['--from-archive', path('alpha', 'archive')])
    processes.push(node)
    const log = () => readFile(path('charlie', 'log'), 'utf8')
    await until(async () => /all imported blocks are verified|not usable/.test(await log()), STEP_MS)
    assert.match(await log(), /the import has ended/)
    await operator.followChapter(
      'recovery.md#a-disk-is-lost',
      'qat node rotate --dir ledger/delta --admin-key admin.key',
      { here: { 'ledger/delta': 'charlie' } },
    )
    await ledger.stop('delta')
    await record('charlie')
    await ledger.assertPast('charlie')
  })

  it('admit new keys of a validator whose backup has keys from before a rotation', async () => {
    await begin(4)
    const keys = 'node.key cosigner.key'
    await operator.succeed(`mkdir old && cd delta && cp ${keys} ../old`)
    const rotate = 'qat node rotate --dir delta --admin-key admin.key'
    await operator.succeed(rotate)
    await until(() => !existsSync(path('delta', 'next', 'node.key')), STEP_MS)
    await record('delta')
    await loseDisk('delta')
    await operator.succeed(`cd old && cp ${keys} ../delta`)
    await backUp()
    await operator.succeed('qat node restore ledger.qat-backup --dir delta')
    await ledger.start('delta')
    await operator.succeed(rotate)
    await untilTakesPart('delta')
    await ledger.assertPast('delta')
  })

  it('move all nodes to new addresses', async () => {
    await begin(4)
    const chapter = 'recovery.md#all-nodes-have-new-addresses'
    await Promise.all(ledger.names.map((name) => ledger.stop(name)))
    const ports = await freePorts(ledger.names.length)
    const addressOf = (name: string) => `/ip4/127.0.0.1/tcp/${ports[ledger.names.indexOf(name)]}`
    for (const name of ledger.names) await changeSettings(path(name), { listen: [addressOf(name)] })
    await ledger.start('alpha')
    await untilNote('alpha', /If they have moved, .*"peers"/)
    await ledger.stop('alpha')

    const peers = []
    for (const [i, name] of ledger.names.entries()) {
      await operator.followChapter(
        chapter,
        'qat ledger member record --kind node --dir ledger/alpha --host 10.1.0.1 --peer-port 9480 --rpc-port 8480 > alpha.json',
        {
          here: {
            'alpha.json': `${name}.json`,
            'ledger/alpha': name,
            '--peer-port 9480 --rpc-port 8480': `--peer-port ${ports[i]} --rpc-port ${new URL(ledger.url(name)).port}`,
            '10.1.0.1': '127.0.0.1',
          },
        },
      )
      const { peerId, addresses } = JSON.parse(await readFile(path(`${name}.json`), 'utf8'))
      peers.push({ name, peerId, addresses })
    }
    for (const name of ledger.names) await changeSettings(path(name), { peers })
    await Promise.all(ledger.names.map((name) => ledger.start(name)))
    await untilTakesPart('alpha')
    await operator.followChapter(
      chapter,
      'qat ledger member replace alpha.json bravo.json charlie.json delta.json --admin-key admin.key',
    )
    await ledger.settled()

    await Promise.all(ledger.names.map((name) => ledger.stop(name)))
    for (const name of ledger.names) await changeSettings(path(name), ({ peers: _, ...others }) => others)
    await Promise.all(ledger.names.map((name) => ledger.start(name)))
    await record('delta')
    await ledger.assertPast('delta')
  })

  it('replace a lost admin key, and keep a ledger running that has none left', async () => {
    await begin(4)
    const chapter = 'recovery.md#an-admin-key-is-lost'
    await operator.succeed(
      'qat keys generate --out bella.key --public bella.jwk && ' +
        'qat ledger member record --kind admin --name bella --team audit --key bella.jwk > bella.json && ' +
        'qat ledger member add bella.json --admin-key admin.key --admin-quorum 1 && rm admin.key',
    )
    for (const line of [
      'qat keys generate --out alice.key --public alice.jwk',
      'qat ledger member record --kind admin --name alice --team ops --key alice.jwk > alice.json',
      'qat ledger member replace alice.json --admin-key bella.key',
    ])
      await operator.followChapter(chapter, line, { here: { '--name alice': '--name admin' } })
    await operator.succeed('qat ledger member remove ci --admin-key alice.key && rm alice.key bella.key')

    await loseDisk('charlie', 'archive')
    await ledger.start('charlie')
    await untilNote('charlie', /If too few admin keys are left, see "An admin key is lost"/)
    await ledger.stop('charlie')
    await backUp()
    const said = await operator.followChapter(
      chapter,
      'qat node restore ledger.qat-backup --dir ledger/delta --force --without',
      { here: { 'ledger/delta': 'charlie' } },
    )
    assert.match(said, /keeps its keys.*has heard from alpha, bravo, delta/)
    await ledger.start('charlie')
    await untilTakesPart('charlie')
    await assertNoEquivocation()
    // Three of four must cosign.
    await ledger.stop('delta')
    await record('charlie')
    await ledger.assertPast('charlie')
  })

  it('move an archive', async () => {
    await begin(1)
    await ledger.stop('alpha')
    await changeSettings(path('alpha'), { archive: { to: '../moved', keepMiB: 1 } })
    const node = new NodeProcess(path('alpha'))
    processes.push(node)
    const log = () => readFile(path('alpha', 'log'), 'utf8')
    await until(async () => (await log()).includes('the archive has all segments'), STEP_MS)
    await node.stop()
    await rm(path('alpha', 'archive'), { recursive: true })
    await operator.succeed('qat node fsck alpha')
    await ledger.start('alpha')
    await ledger.assertPast('alpha')
  })

  describe('of the only validator', () => {
    const chapter = 'archive.md#if-the-archive-is-newer-than-the-backup'

    /** Returns the log of the import. */
    async function importArchive(): Promise<string> {
      await mkdir(path('rescue'))
      for (const file of BACKED_UP) await cp(path('alpha', file), path('rescue', file))
      await changeSettings(path('rescue'), { archive: { to: '../rescue-archive' } })
      const node = new NodeProcess(path('rescue'), ['--from-archive', path('alpha', 'archive')])
      processes.push(node)
      const log = () => readFile(path('rescue', 'log'), 'utf8')
      await until(async () => /the import has ended|the archive is not usable/.test(await log()), STEP_MS)
      await node.stop()
      return log()
    }

    it('recover the archived entries', async () => {
      await begin(1)
      await ledger.stop('alpha')
      // The keys of encrypted fields are in no archive.
      await rename(path('alpha', 'vault'), path('vault'))
      await loseDisk('alpha', 'archive')
      assert.match(await importArchive(), /the import has ended/)
      await operator.followChapter(chapter, 'qat node backup --dir rescue --out rescued.qat-backup')
      await operator.followChapter(chapter, 'qat node restore rescued.qat-backup --dir ledger/alpha', {
        here: { 'ledger/alpha': 'alpha' },
      })
      await rename(path('vault'), path('alpha', 'vault'))
      await ledger.start('alpha')
      await record('alpha')
      await ledger.assertPast('alpha')
      assert.match(await operator.succeed('qat audit'), /^VERIFIED.*\nPruned +4 entries/s)
    })

    it('serve a backup from before a rotation, and record again after either step that the warning names', async () => {
      await begin(1)
      const keys = 'node.key cosigner.key'
      await operator.succeed(`mkdir old new && cd alpha && cp ${keys} ../old`)
      await backUp()
      await operator.succeed('qat node rotate --dir alpha --admin-key admin.key')
      await until(() => !existsSync(path('alpha', 'next', 'node.key')), STEP_MS)
      await ledger.stop('alpha')
      await operator.succeed(
        `qat node backup --dir alpha --out newer.qat-backup && cd alpha && cp ${keys} ../new`,
      )
      await loseDisk('alpha', 'archive', 'vault')

      const warning = /names other keys.*put back node\.key and cosigner\.key.*qat node restore --force/s
      const { code, stderr } = await operator.shell('qat node restore ledger.qat-backup --dir alpha')
      assert.equal(code, 0, stderr)
      assert.match(stderr, warning)
      await ledger.start('alpha')
      await untilNote('alpha', warning)
      await ledger.assertPast('alpha')
      assert.match(await operator.succeed('qat audit'), /^VERIFIED/)

      await ledger.stop('alpha')
      await operator.succeed(`cd old && cp ${keys} ../alpha`)
      await ledger.start('alpha')
      await record('alpha')

      await ledger.stop('alpha')
      await operator.succeed(`cd new && cp ${keys} ../alpha`)
      const newer = await operator.succeed('qat node restore newer.qat-backup --dir alpha --force --json')
      assert.equal(JSON.parse(newer).warning, undefined)
      await ledger.start('alpha')
      await record('alpha')
      await ledger.assertPast('alpha')
    })
  })
})
