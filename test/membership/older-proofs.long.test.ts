/** After `qat policy update`, proofs of earlier validators verify, and forgeries by their retired keys do not. */
import assert from 'node:assert/strict'
import { cp, mkdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type RunningNode, startNode } from '../../node/app/start.ts'
import { keepPolicyTree } from '../../node/cli/keep-policy-tree.ts'
import { renewedBundle } from '../../node/client/policy-tree.ts'
import { codeOf, verifyEntries } from '../../node/client/verify-proof.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { NO_PROGRESS } from '../../node/platform/progress.ts'
import { utf8 } from '../../src/bytes.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { type Bundle, makeBundle } from '../../src/light/bundle.ts'
import { TileSource } from '../../src/light/tile-source.ts'
import { followChanges, type PolicyUpdate } from '../../src/light/updates.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { leafHash } from '../../src/merkle/hash.ts'
import { parseTilePath } from '../../src/merkle/tiles.ts'
import { type Policy, printPolicy } from '../../src/notes/policy.ts'
import { qat, scratch } from '../cli/run-qat.ts'
import { exampleEntry, LEDGER, signerOf } from '../ledger/fixture.ts'
import { ChangingLedger, validator } from '../light/changing-ledger.ts'
import { envelopeJson, signedEvent, startCluster, type TestCluster } from '../support/cluster.ts'
import { freePorts } from '../support/free-ports.ts'

describe('older proofs after an update of the policy', function () {
  this.timeout(120_000)
  const { path } = scratch()

  describe('on a real ledger', () => {
    let cluster: TestCluster
    let bravo: RunningNode | undefined
    let ports: number[]
    const host = '127.0.0.1'
    before(async () => {
      ports = await freePorts(4)
      const alpha = { name: 'alpha', team: 'a', host, peerPort: ports[0]!, rpcHost: host, rpcPort: ports[1]! }
      cluster = await startCluster({ nodes: [alpha], start: false })
      await cluster.start('alpha')
      await cluster.settled()
    })
    after(async () => {
      await bravo?.stop()
      await cluster?.close()
    })

    const run = (args: string[], home = 'home') =>
      qat(args, { cwd: path(), env: { XDG_CONFIG_HOME: path(home), QAT_POLICIES: path(home, 'pins') } })
    const online = async (...args: string[]) => {
      const ended = await run([...args, '--rpc', cluster.url('alpha')])
      assert.equal(ended.code, 0, ended.stderr)
      return ended
    }
    const record = async () => {
      const entry = await signedEvent(cluster.submitter)
      await cluster.call('alpha', 'entry.submit', { entry: envelopeJson(entry), wait: 'final' })
      return entry.id
    }
    const verify = (proof: string, home?: string) =>
      run(['verify', proof, '--policy', 'policy', '--json'], home)

    it('verify without further options, also if nothing was recorded since the change', async () => {
      await cp(join(cluster.dir, 'policy'), path('policy'))
      const ids = [await record(), await record()]
      await online('prove', ids[0]!, '--out', 'one')
      await online('prove', ...ids, '--out', 'both.zip')
      // The sole validator cannot satisfy the new policy. No node restarts, so no new leader appends a block.
      const { id } = await cluster.call<{ id: string }>('alpha', 'genesis.get')
      await online(
        ...['node', 'join', '--dir', 'bravo', '--name', 'bravo', '--team', 'b', '--host', host],
        ...['--peer-port', `${ports[2]}`, '--rpc-port', `${ports[3]}`, '--genesis-id', id],
      )
      const adding = online(
        ...['ledger', 'member', 'add', 'bravo/member.json', '--cosigners', '2', '--policy', 'policy'],
        ...['--admin-key', join(cluster.dir, 'admin.key')],
      )
      bravo = await startNode(path('bravo'), { logLevel: 'silent' })
      await adding
      assert.match(
        (await online('policy', 'update', '--policy', 'policy')).stdout,
        /^Older proofs +still verify/m,
      )
      for (const proof of ['one', 'both.zip']) {
        const { code, stdout } = await verify(proof)
        assert.equal(code, 0, stdout)
      }
      assert.equal((await verify('one')).json()[0]!.certificateFrom, 'policy.tree')
    })

    it('a quiet ledger can be proved and administered with the new policy, or the command says why not', async () => {
      const commands = (name: string) => [
        ['prove', '1', '--out', `${name}.zip`, '--policy', 'policy'],
        [
          'ledger',
          'member',
          'remove',
          'gateway-alpha',
          '--force',
          '--out',
          `${name}.json`,
          '--policy',
          'policy',
        ],
      ]
      for (const command of commands('mine')) await online(...command)
      assert.equal((await verify('mine.zip')).code, 0)
      for (const command of commands('theirs')) {
        const { code, stderr } = await run([...command, '--rpc', cluster.url('alpha')], 'another-home')
        assert.equal(code, 6, stderr)
        assert.match(stderr, /nothing was recorded since membership change 2/)
      }
    })

    it('verify with a pinned copy of the policy, and one from --out', async () => {
      await run(['policy', 'pin', 'ledger', 'policy'])
      assert.equal((await run(['verify', 'one'])).code, 0)
      assert.match(
        (await online('policy', 'update', '--policy', 'policy', '--out', 'copy')).stdout,
        /^Other users/m,
      )
      assert.equal((await run(['verify', 'one', '--policy', 'copy'])).code, 0)
    })

    it('verify for every user after the next entry', async () => {
      const before = (await run(['verify', 'one', '--policy', 'policy.0', '--json'])).json()[0]!
      await record()
      await online('policy', 'update', '--policy', 'policy')
      const elsewhere = await verify('one', 'another-home')
      assert.equal(elsewhere.code, 0, elsewhere.stdout)
      const after = elsewhere.json()[0]!
      assert.deepEqual([after.index, after.id, after.events], [before.index, before.id, before.events])
      await rm(path('policy.tree'), { recursive: true })
      assert.equal((await verify('one')).code, 6)
    })
  })

  describe('when the retired keys are stolen', () => {
    let ledger: ChangingLedger
    let thief: ChangingLedger
    let founding: Policy
    let genuine: Bundle
    let forged: Bundle
    const updates: PolicyUpdate[] = []
    const home = process.env.XDG_CONFIG_HOME
    const current = () => policyOf(LEDGER, ledger.membership)

    const proofIn = async (log: ChangingLedger, leaf: Uint8Array) => {
      log.append(leaf)
      return makeBundle(leaf, await log.prove(log.leaves.length - 2), founding)
    }
    /** Serves the leaf hashes of `log`, and counts the requests for them. */
    const source = (log: ChangingLedger, certificate: string, asked: string[] = []) =>
      new TileSource(async (file) => {
        if (file === 'checkpoint') return utf8(certificate)
        asked.push(file)
        const { index, width } = parseTilePath(file)
        return Buffer.concat(log.leaves.slice(256 * index, 256 * index + width).map(leafHash))
      })
    const keep = async (name: string, log: TileSource, from = founding, changes = updates) => {
      const steps = await followChanges(opensslSuite, from, changes)
      const policy = steps.at(-1)?.policy ?? from
      await writeFile(path(name), printPolicy(policy))
      return keepPolicyTree(log, path(name), from, { updates: changes, steps, from: 0, policy }, NO_PROGRESS)
    }
    const verifies = async (bundle: Bundle, name: string) => {
      const renewed = await renewedBundle({ ...bundle, policy: await readFile(path(name)) }, path(name))
      return renewed !== undefined && (await verifyBundle(opensslSuite, renewed)).ok
    }

    before(async () => {
      process.env.XDG_CONFIG_HOME = path('config')
      ledger = await ChangingLedger.found()
      thief = await ChangingLedger.found()
      founding = current()
      genuine = await proofIn(ledger, (await exampleEntry()).bytes)
      forged = await proofIn(thief, (await signedEvent(signerOf('ML-DSA-65', 77))).bytes)
      for (let i = 0; i < 300; i++) ledger.append(utf8(`leaf ${i}`))
      for (const [i, name] of ['ada', 'bob', 'cyd'].entries())
        updates.push(await ledger.change({ put: validator(name, 30 + 2 * i) }))
    })
    after(() => {
      if (home === undefined) delete process.env.XDG_CONFIG_HOME
      else process.env.XDG_CONFIG_HOME = home
    })

    it('a forgery fails, also with a tree of its own beside the policy', async () => {
      assert.equal((await verifyBundle(opensslSuite, forged)).ok, true)
      await keep('quiet', source(ledger, updates.at(-1)!.proof.checkpoint))
      assert.deepEqual([await verifies(genuine, 'quiet'), await verifies(forged, 'quiet')], [true, false])

      await mkdir(path('quiet.tree/tile/0/000.p'), { recursive: true })
      await writeFile(path('quiet.tree/checkpoint'), (await thief.prove(0)).checkpoint)
      await writeFile(
        path(`quiet.tree/tile/0/000.p/${thief.leaves.length}`),
        Buffer.concat(thief.leaves.map(leafHash)),
      )
      assert.ok(await renewedBundle(forged, path('quiet')))
      assert.equal(await verifies(forged, 'quiet'), false)
    })

    it('the update keeps no hashes that the new validators have not certified', async () => {
      ledger.append(utf8('later'))
      const { checkpoint } = await ledger.prove(0)
      const wrong = new ChangingLedger(ledger.membership, ledger.leaves.with(300, utf8('other')))
      await assert.rejects(keep('lied', source(wrong, checkpoint)), { code: 'verification-failed' })
      const retired = await new ChangingLedger(thief.membership, wrong.leaves).prove(0)
      await assert.rejects(keep('lied', source(wrong, retired.checkpoint)), { code: 'not-judged' })
      assert.equal(await verifies(genuine, 'lied'), false)
      await keep('lied', source(ledger, checkpoint), current(), [])
      assert.equal(await verifies(genuine, 'lied'), true)
    })

    it('damaged hashes leave a true proof undecided, and the next update repairs them', async () => {
      ledger.append(utf8('after the changes'))
      const log = source(ledger, (await ledger.prove(0)).checkpoint)
      await keep('damaged', log)
      const verdict = async () =>
        verifyEntries([{ ...genuine, policy: await readFile(path('damaged')) }], {
          suite: opensslSuite,
          renew: (bundle) => renewedBundle(bundle, path('damaged')),
          refuse: codeOf,
        }).then(
          () => 'verified',
          (code) => code,
        )
      const flip = (at: number) => (bytes: Buffer) => bytes.with(at, bytes.at(at) === 65 ? 66 : 65)
      const cut = (bytes: Buffer) => bytes.subarray(0, 40)
      const damages = [
        ['tile/0/000', flip(200 * 32)],
        ['tile/0/000', cut],
        ['checkpoint', flip(-100)],
        ['checkpoint', cut],
      ] as const
      for (const [name, damage] of damages) {
        const file = path('damaged.tree', name)
        await writeFile(file, damage(await readFile(file)))
        assert.equal(await verdict(), 'not-judged', name)
        await keep('damaged', log, current(), [])
        assert.equal(await verdict(), 'verified', name)
      }
    })

    it('a later update fetches only the new hashes', async () => {
      await keep('grown', source(ledger, (await ledger.prove(0)).checkpoint))
      const before = current()
      const change = await ledger.change({ put: validator('dee', 40) })
      for (let i = 0; i < 100; i++) ledger.append(utf8(`more ${i}`))
      const asked: string[] = []
      await keep('grown', source(ledger, (await ledger.prove(0)).checkpoint, asked), before, [change])
      assert.deepEqual(
        asked.map((file) => parseTilePath(file).index),
        [2, 3],
      )
      assert.equal(await verifies(genuine, 'grown'), true)
    })
  })
})
