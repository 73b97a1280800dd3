/** The audit of a whole ledger: what it counts, what it finds, and that an interrupted one continues. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditReport, audit } from '../../node/audit/audit.ts'
import { CheckedChain } from '../../node/audit/checked-chain.ts'
import { SavedAudit } from '../../node/audit/saved-audit.ts'
import type { AuditSource } from '../../node/audit/source.ts'
import { backupSource, nodeSource } from '../../node/audit/sync-source.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { writeBackup } from '../../node/store/transfer/backup.ts'
import { BlockInspector } from '../../node/store/verify/block-inspector.ts'
import { utf8 } from '../../src/bytes.ts'
import { type Block, decodeBlock } from '../../src/ledger/block.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { encodeChange } from '../../src/ledger/change.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { membershipOf, policyOf } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { encodeSyncAnswer, type SyncAnswer } from '../../src/light/sync.ts'
import { Frontier } from '../../src/merkle/frontier.ts'
import type { Policy } from '../../src/notes/policy.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blockOn,
  CI,
  EVENT,
  exampleGenesis,
  LEDGER,
  nodeSigner,
  refused,
} from '../ledger/fixture.ts'
import { foundingGenesis } from '../light/changing-ledger.ts'
import { nextCosigner } from '../light/fixture.ts'
import { policyOf as otherPolicy } from '../notes/fixture.ts'
import { type Chain, certify, fillStore, makeChain, withUnknownRules } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const BLOCKS = 8

describe('an audit', function () {
  this.timeout(60_000)
  let chain: Chain
  let store: LedgerStore
  let founding: Policy
  before(async () => {
    chain = await makeChain(BLOCKS, 3, 4)
    store = await fillStore(memoryKv(), chain)
    founding = policyOf(LEDGER, (await exampleGenesis()).membership)
  })

  /** A node that serves the ledger, after `change` of each answer. */
  const node = (change = (answer: SyncAnswer) => answer, from = store): AuditSource =>
    nodeSource(
      'a node',
      async () => chain.genesis.block.bytes,
      async (height) =>
        encodeSyncAnswer(change(await answerFrom(from, await from.certificates.newest(), height))),
    )

  const run = (source: AuditSource, more: Partial<Parameters<typeof audit>[0]> = {}): Promise<AuditReport> =>
    audit({
      source,
      policy: founding,
      suite: opensslSuite,
      inspector: (genesis) => new BlockInspector(opensslSuite, genesis, false),
      begin: (genesis: Genesis) => CheckedChain.begin(opensslSuite, genesis),
      ...more,
    })

  /** The answers with one leaf of block `height` changed. */
  const tampered =
    (height: number, change: (block: Uint8Array) => void) =>
    (answer: SyncAnswer): SyncAnswer => ({
      ...answer,
      blocks: answer.blocks.map((bytes) => {
        const { block } = chain.blocks[height - 1]!
        if (Buffer.compare(bytes, block.bytes) !== 0) return bytes
        const changed = bytes.slice()
        change(changed)
        return changed
      }),
    })

  /** A node that serves these blocks one at a time, each with its certificate, or the first one with `other`. */
  async function serving(blocks: readonly Block[], other?: string): Promise<AuditSource> {
    const tree = new Frontier()
    const certificates: string[] = []
    for (const { leafHashes } of [chain.genesis.block, ...blocks]) {
      for (const hash of leafHashes) tree.append(hash)
      certificates.push(await certify(tree.size, tree.root()))
    }
    if (other !== undefined) certificates[1] = other
    return nodeSource(
      'a node',
      async () => chain.genesis.block.bytes,
      async (height) =>
        encodeSyncAnswer({
          certificate: certificates[height] ?? certificates.at(-1)!,
          path: [],
          blocks: blocks.slice(height - 1, height).map(({ bytes }) => bytes),
        }),
    )
  }

  it('counts what it has verified, from a node and from a backup alike', async () => {
    const report = await run(node())
    const { tip } = store
    assert.deepEqual([report.findings, report.ok], [[], true])
    assert.deepEqual([report.blocks, report.leaves, report.changes], [BLOCKS + 1, tip.size, 1])
    // Genesis is verified as a whole. Each later block has a seal, three entries, and one of them a change.
    assert.equal(report.signatures, 4 * BLOCKS + 1)
    assert.equal(report.certificates, 2)
    assert.equal(report.root, Buffer.from(tip.root).toString('hex'))

    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    try {
      const path = join(dir, 'backup')
      const answer = async (from: number) =>
        encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
      await writeBackup(path, chain.genesis.block.bytes, answer, opensslSuite, BLOCKS, () => {})
      const source = await backupSource(path)
      assert.deepEqual(await run(source), report)
      await source.close()
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('accuses nobody if the ledger has rules for blocks that it does not know', async () => {
    const newer = await withUnknownRules({ ...chain, blocks: chain.blocks.slice(0, 1) })
    const source = await serving(newer.blocks.map(({ block }) => block))
    await assert.rejects(run(source), refused('unknown-rules'))
    const shorter = await serving(newer.blocks.slice(0, 1).map(({ block }) => block))
    await assert.rejects(run(shorter, { against: source }), refused('unknown-rules'))
  })

  it('finds a changed entry and a forged signature, and names the block', async () => {
    const flip = (at: (bytes: Uint8Array) => number) => (bytes: Uint8Array) => {
      const place = at(bytes)
      bytes[place] = bytes[place] === 0x41 ? 0x42 : 0x41
    }
    const signature = (bytes: Uint8Array) => Buffer.from(bytes).lastIndexOf('"sig":"') + 100
    const payload = (bytes: Uint8Array) => Buffer.from(bytes).indexOf('"payload":"') + 100
    for (const place of [signature, payload]) {
      const { ok, findings } = await run(node(tampered(3, flip(place))))
      assert.equal(ok, false)
      assert.equal(findings[0]!.block, 3, JSON.stringify(findings))
    }
  })

  it('continues with a source that is in order after one with a changed entry', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    const next = async (source: AuditSource) => {
      const saved = new SavedAudit(join(dir, 'state'))
      let last: CheckedChain | undefined
      const report = await run(source, {
        begin: async (genesis) => {
          last = await saved.begin(opensslSuite, genesis)
          return last
        },
        onBlock: (checked, hashes) => saved.onBlock(checked, hashes),
      })
      await saved.save(last!)
      return report
    }
    try {
      const changed = tampered(3, (bytes) => {
        const at = Buffer.from(bytes).indexOf('"payload":"') + 100
        bytes[at] = bytes[at] === 0x41 ? 0x42 : 0x41
      })
      assert.equal((await next(node(changed))).findings[0]!.block, 3)
      assert.deepEqual((await next(node())).findings, [])
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('saves the leaves of a fast machine', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    try {
      const saved = new SavedAudit(join(dir, 'state'))
      const checked = await saved.begin(opensslSuite, chain.genesis)
      await saved.onBlock(checked, new Array(300_000).fill(new Uint8Array(32)))
      await saved.save(checked)
      const { size } = await stat(join(dir, 'state.leaves'))
      assert.equal(size, 16 * (300_000 + chain.genesis.block.leaves.length))
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('says that a saved audit is damaged, incomplete or of another ledger', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    const path = join(dir, 'state')
    const begin = (genesis = chain.genesis) => new SavedAudit(path).begin(opensslSuite, genesis)
    try {
      await begin()
      const [state, leaves] = await Promise.all([readFile(path, 'utf8'), readFile(`${path}.leaves`)])
      const { genesis, place, ...rest } = JSON.parse(state)
      const states = ['', '{', 'null', '{"version":1}', JSON.stringify({ version: 1, genesis })]
      states.push(JSON.stringify({ ...rest, genesis, place: { ...place, size: 'x' } }))
      for (const damaged of states) {
        await writeFile(path, damaged)
        await assert.rejects(begin(), { code: 'audit-state', message: /is corrupt.* new file/ }, damaged)
      }
      await writeFile(path, state)
      await assert.rejects(begin(await foundingGenesis()), { code: 'audit-state', message: /another ledger/ })
      await writeFile(`${path}.leaves`, leaves.subarray(1))
      await assert.rejects(begin(), { code: 'audit-state' })
      await rm(`${path}.leaves`)
      await assert.rejects(begin(), { code: 'audit-state' })
      const nowhere = new SavedAudit(join(dir, 'missing/state'))
      await assert.rejects(nowhere.begin(opensslSuite, chain.genesis), { code: 'audit-state' })
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('is false if blocks or certificates are missing', async () => {
    const without = await run(node((answer) => ({ ...answer, blocks: answer.blocks.slice(0, 2) })))
    assert.deepEqual(without.findings, [])
    const short = await fillStore(memoryKv(), chain, BLOCKS - 2)
    const newest = (await store.certificates.newest())!
    const ahead = await run(node((answer) => ({ ...answer, certificate: newest }), short))
    assert.match(
      ahead.findings.map(({ what }) => what).join(),
      /No valid certificate covers the whole ledger/,
    )
  })

  it('finds an entry that is in two blocks, and a certificate of half a block', async () => {
    const { genesis, blocks } = chain
    const { entries } = blocks[0]!
    const one = await blockOn(genesisState(genesis), entries, {}, nodeSigner)
    const two = await blockOn(
      extend(genesisState(genesis), one, entries),
      entries.slice(0, 1),
      {},
      nodeSigner,
    )
    const twice = { block: 2, what: `Leaf ${two.seal.firstIndex} is in the ledger twice.` }
    assert.deepEqual((await run(await serving([one, two]))).findings, [twice])
    const half = one.seal.firstIndex + 1
    const what = `A certificate covers ${half} leaves, where no block ends.`
    const misplaced = await serving([one, two], await certify(half, genesis.block.leafHashes[0]!))
    assert.deepEqual((await run(misplaced)).findings, [{ block: 1, what }, twice])
  })

  it('does not vouch for a ledger whose own changes replace the validators of the policy', async () => {
    const { genesis, blocks } = chain
    const put = { ...ADA, url: 'https://new.example' }
    const payload = encodeChange({ ledger: LEDGER, sequence: 1, cosigners: 1, adminQuorum: 1, what: { put } })
    const change = await signEntry(PAYLOAD_TYPES.change, payload, adminSigner)
    const one = await blockOn(genesisState(genesis), [change], {}, nodeSigner)
    const after = extend(genesisState(genesis), one, [change])
    const source = await serving([one, await blockOn(after, blocks[0]!.entries, {}, nodeSigner)])
    assert.deepEqual((await run(source)).findings, [])
    // In the ledger of the policy, ada has another key. A forger can give her theirs by a change.
    const members = [ALICE, { ...ADA, cosignerKey: nextCosigner.publicKey }, CI]
    const policy = policyOf(LEDGER, membershipOf(members, { cosigners: 1, adminQuorum: 1 }))
    const { findings } = await run(source, { policy })
    assert.match(findings[0]?.what ?? 'no finding', /^The policy does not vouch for this ledger\. /)
  })

  it('finds that a source hides a change of the members as if it were a pruned entry', async () => {
    const { genesis, blocks } = chain
    const put = { ...CI, team: 'another team' }
    const payload = encodeChange({ ledger: LEDGER, sequence: 1, cosigners: 1, adminQuorum: 1, what: { put } })
    const change = await signEntry(PAYLOAD_TYPES.change, payload, adminSigner)
    const one = await blockOn(genesisState(genesis), [change], {}, nodeSigner)
    const after = extend(genesisState(genesis), one, [change])
    const two = await blockOn(after, blocks[0]!.entries, {}, nodeSigner)
    const holes = new Map([[0, { hash: change.hash, names: [], prunedAt: 0, decision: 1 }]])
    const leaves = [new Uint8Array(0), one.leaves.at(-1)!]
    const hidden = decodeBlock(encodeLeaves({ leaves, holes }), true)
    const policy = policyOf(LEDGER, after.membership)
    assert.deepEqual((await run(await serving([one, two]), { policy })).findings, [])
    const { findings } = await run(await serving([hidden, two]), { policy })
    assert.match(findings.map(({ what }) => what).join(), /hides changes among the pruned entries/)
  })

  it('finds that a source hides an entry as if it were pruned', async () => {
    const { genesis, blocks } = chain
    const decide = (days: number) =>
      signEntry(
        PAYLOAD_TYPES.decision,
        utf8(
          JSON.stringify({
            ...EVENT,
            id: `rules-${days}`,
            ledger: LEDGER,
            type: 'dev.quantum-audit-trail.decision.retention.v1',
            data: { rules: [{ sources: ['*'], types: ['*'], days }] },
          }),
        ),
        adminSigner,
      )
    const [first] = blocks[0]!.entries
    const whole = await blockOn(genesisState(genesis), [first!], {}, nodeSigner)
    const state = extend(genesisState(genesis), whole, [first!])
    // A liar may have made the hole, so it does not matter which decision it names.
    const holes = new Map([[0, { hash: first!.hash, names: [], prunedAt: 0, decision: 1 }]])
    const hidden = decodeBlock(
      encodeLeaves({ leaves: [new Uint8Array(0), whole.leaves.at(-1)!], holes }),
      true,
    )
    const says = async (entries: readonly Entry[]) => {
      const later = await blockOn(state, entries, { time: state.time + 2 * 86_400_000 }, nodeSigner)
      return (await run(await serving([hidden, later]))).findings.map(({ block, what }) => `${block} ${what}`)
    }
    assert.deepEqual(await says([await decide(3), await decide(1)]), [])
    for (const entries of [[await decide(3)], []])
      assert.match((await says(entries)).join(), /^1 .* so soon\.$/)
  })

  it('does not vouch for the ledger of a stranger with the same name', async () => {
    const { findings } = await run(node(), { policy: otherPolicy(3) })
    assert.match(findings[0]!.what, /^The policy does not vouch for this ledger\. /)
  })

  it('says where two sources part', async () => {
    const other = await makeChain(BLOCKS, 3, 4)
    const blocks = [...chain.blocks.slice(0, 5), ...other.blocks.slice(5)].map(({ block }) => block.bytes)
    const against = node((answer) => ({ ...answer, blocks: answer.blocks.length > 0 ? blocks : [] }))
    const { findings, compared } = await run(node(), { against })
    const what = 'The second source does not confirm the ledger. It differs in block 6.'
    assert.deepEqual([findings, compared], [[{ what }], chain.blocks[5]!.block.seal.firstIndex])
    assert.deepEqual((await run(node(), { against: node() })).findings, [])
  })

  it('compares the leaves with those of a second source, not only the seals', async () => {
    const signature = (bytes: Uint8Array) => {
      const at = Buffer.from(bytes).indexOf('"sig":"') + 100
      bytes[at] = bytes[at] === 0x41 ? 0x42 : 0x41
    }
    const { findings } = await run(node(), { against: node(tampered(3, signature)) })
    assert.match(findings.map(({ what }) => what).join(), /It differs in block 3\.$/)
  })

  it('notices that a second source lacks leaves that its own certificate covers', async () => {
    const short = await fillStore(memoryKv(), chain, BLOCKS - 2)
    const newest = (await store.certificates.newest())!
    const against = node((answer) => ({ ...answer, certificate: newest }), short)
    const { findings } = await run(node(), { against })
    assert.match(
      findings.map(({ what }) => what).join(),
      /^The second source .* and its certificate covers \d+\.$/,
    )
  })

  it('keeps few certificates of trees that it has not reached', async () => {
    const checked = await CheckedChain.begin(opensslSuite, chain.genesis)
    const note = (await store.certificates.newest())!
    for (let size = 1_000; size < 3_000; size++) checked.addNote(note.replace(/\n\d+\n/, `\n${size}\n`))
    const { notes } = checked.save()
    assert.ok(notes.length < 1_000)
    assert.equal(notes.at(-1)!.size, 2_999)
  })

  it('continues with an honest source after one that sent something false', async () => {
    const whole = await run(node())
    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    const flip = (bytes: Uint8Array, at: number) => {
      bytes[at] = bytes[at] === 0x41 ? 0x42 : 0x41
    }
    const falseSources = {
      entry: node(tampered(3, (bytes) => flip(bytes, Buffer.from(bytes).indexOf('"payload":"') + 100))),
      seal: node(tampered(3, (bytes) => flip(bytes, Buffer.from(bytes).lastIndexOf('"sig":"') + 100))),
      certificate: node((answer) => ({ ...answer, certificate: 'no note' })),
    }
    try {
      for (const [what, source] of Object.entries(falseSources)) {
        const next = async (from: AuditSource) => {
          const saved = new SavedAudit(join(dir, what))
          let last: CheckedChain | undefined
          const report = await run(from, {
            begin: async (genesis) => {
              last = await saved.begin(opensslSuite, genesis)
              return last
            },
            onBlock: async (checked, hashes) => {
              await saved.onBlock(checked, hashes)
              await saved.save(checked)
            },
          })
          await saved.save(last!)
          return report
        }
        assert.equal((await next(source)).ok, false, what)
        assert.deepEqual(await next(node()), whole, what)
      }
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })

  it('ends with the same report after it was interrupted anywhere, and continues later with what is new', async () => {
    const whole = await run(node())
    const dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    try {
      for (let stopAt = 1; stopAt <= BLOCKS; stopAt++) {
        const path = join(dir, `state-${stopAt}`)
        const first = new SavedAudit(path)
        const interrupted = run(node(), {
          begin: (genesis) => first.begin(opensslSuite, genesis),
          onBlock: async (checked, hashes) => {
            await first.onBlock(checked, hashes)
            if (stopAt % 2 === 0) await first.save(checked)
            if (checked.walk.state.height === stopAt) throw new Error('killed')
          },
        })
        await assert.rejects(interrupted, /killed/)
        for (const again of ['the rest', 'nothing new']) {
          const saved = new SavedAudit(path)
          const report = await run(node(), {
            begin: (genesis) => saved.begin(opensslSuite, genesis),
            onBlock: async (checked, hashes) => {
              await saved.onBlock(checked, hashes)
              await saved.save(checked)
            },
          })
          assert.deepEqual(report, whole, `${stopAt}, ${again}`)
        }
      }
    } finally {
      await rm(dir, { recursive: true, force: true })
    }
  })
})
