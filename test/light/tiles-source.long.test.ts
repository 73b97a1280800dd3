/** The audit of a ledger from its tiles: the same report as from a backup, and what it notices in a bad copy. */
import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditReport, audit } from '../../node/audit/audit.ts'
import { CheckedChain } from '../../node/audit/checked-chain.ts'
import { SavedAudit } from '../../node/audit/saved-audit.ts'
import type { AuditSource } from '../../node/audit/source.ts'
import { backupSource } from '../../node/audit/sync-source.ts'
import { tilesAuditSource } from '../../node/audit/tiles-source.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { storeFiles } from '../../node/sinks/tiles/store-files.ts'
import type { LedgerStore } from '../../node/store/ledger-store.ts'
import { writeBackup } from '../../node/store/transfer/backup.ts'
import { BlockInspector } from '../../node/store/verify/block-inspector.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import type { ReadFile } from '../../src/light/tile-source.ts'
import type { Policy } from '../../src/notes/policy.ts'
import { LEDGER } from '../ledger/fixture.ts'
import { type Chain, fillStore, makeChain } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const BLOCKS = 6

describe('an audit from tiles', function () {
  this.timeout(60_000)
  let chain: Chain
  let store: LedgerStore
  let log: ReadFile
  /** Before and after the change of the members in block 3. */
  let policies: Policy[]
  let dir = ''
  before(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-audit-'))
    chain = await makeChain(BLOCKS, 100, 3)
    store = await fillStore(memoryKv(), chain)
    log = await storeFiles(store)
    policies = [1, store.tip.size].map((size) => policyOf(LEDGER, store.members.at(size)))
  })
  after(() => rm(dir, { recursive: true, force: true }))

  const run = (
    source: AuditSource,
    policy = policies[0]!,
    saved?: SavedAudit,
    against?: AuditSource,
  ): Promise<AuditReport> =>
    audit({
      source,
      against,
      policy,
      suite: opensslSuite,
      inspector: (genesis) => new BlockInspector(opensslSuite, genesis, false),
      begin: (genesis) => saved?.begin(opensslSuite, genesis) ?? CheckedChain.begin(opensslSuite, genesis),
      ...(saved && {
        onBlock: async (checked, hashes) => {
          await saved.onBlock(checked, hashes)
          await saved.save(checked)
        },
      }),
    })

  const fromTiles = (read: ReadFile) => tilesAuditSource('the copy', read)

  /** The log with other content at some paths. */
  const altered =
    (path: string, change: (bytes: Uint8Array) => Uint8Array | undefined): ReadFile =>
    async (asked) => {
      const bytes = await log(asked)
      return bytes && asked === path ? change(bytes.slice()) : bytes
    }

  const findings = async (read: ReadFile): Promise<string> => {
    const { ok, findings } = await run(fromTiles(read))
    assert.equal(ok, findings.length === 0)
    return findings.map(({ what }) => what).join('\n')
  }

  it('has the same report as one from a backup, also under the policy from before a change', async () => {
    const path = join(dir, 'backup')
    const answer = async (from: number) =>
      encodeSyncAnswer(await answerFrom(store, await store.certificates.newest(), from))
    await writeBackup(path, chain.genesis.block.bytes, answer, opensslSuite, BLOCKS, () => {})
    for (const policy of policies) {
      const backup = await backupSource(path)
      const report = await run(fromTiles(log), policy)
      assert.deepEqual([report.ok, report.leaves, report.changes], [true, store.tip.size, 1])
      assert.deepEqual(report, await run(backup, policy))
      await backup.close()
    }
  })

  it('notices false hash tiles, although the entries are right', async () => {
    const rest = store.tip.size % 256
    for (const path of ['tile/0/000', 'tile/0/001', `tile/0/002.p/${rest}`, 'tile/1/000.p/2']) {
      const forged = altered(path, (bytes) => {
        bytes[33]! ^= 1
        return bytes
      })
      assert.match(
        await findings(forged),
        /^the copy is corrupt\. .* not belong to (?:the|its) checkpoint/,
        path,
      )
      assert.match(await findings(altered(path, () => undefined)), /^the copy is corrupt\. .* no file/, path)
    }
  })

  it('notices a changed entry, and a missing bundle', async () => {
    const path = 'tile/entries/001'
    const forged = altered(path, (bytes) => {
      const at = Buffer.from(bytes).indexOf('"payload":"') + 100
      bytes[at] = bytes[at] === 0x41 ? 0x42 : 0x41
      return bytes
    })
    assert.match(await findings(forged), /^the copy is corrupt\. The file tile\/entries\/001 does not belong/)
    const missing = await findings(altered(path, () => undefined))
    assert.match(missing, /No valid certificate covers the whole ledger/)
    assert.match(missing, /the copy is corrupt\. The log has no file tile\/entries\/001/)
  })

  it('does not call a log damaged whose old entries were pruned, and continues an earlier audit of it', async () => {
    const whole = await fillStore(memoryKv(), chain)
    const task = { isDue: () => true, why: { prunedAt: 0, decision: 9 }, pause: async () => {} }
    await whole.pruning.prune({ ...task, height: 1 })
    const pruned = await storeFiles(whole)
    await assert.rejects(run(fromTiles(pruned)), { code: 'pruned', kind: 'file', message: /Audit a node/ })
    const saved = () => new SavedAudit(join(dir, 'pruned'))
    await run(fromTiles(await storeFiles(await fillStore(memoryKv(), chain, 4))), policies[0], saved())
    assert.equal((await run(fromTiles(pruned), policies[0], saved())).ok, true)
  })

  it('notices a checkpoint that is older than what was verified before, and continues with a newer one', async () => {
    const path = join(dir, 'state')
    const [old, middle] = [
      await storeFiles(await fillStore(memoryKv(), chain, 2)),
      await storeFiles(await fillStore(memoryKv(), chain, 4)),
    ]
    const next = (read: ReadFile) => run(fromTiles(read), policies[0], new SavedAudit(path))
    assert.equal((await next(middle)).ok, true)
    const stale = await next(old)
    assert.equal(stale.ok, false)
    assert.match(stale.findings[0]!.what, /^The checkpoint of the copy is stale: it covers \d+ leaves/)
    // The finding was about that copy, not about the ledger.
    const { certificates, ...rest } = await next(log)
    const whole = await run(fromTiles(log))
    assert.deepEqual({ ...rest, certificates: whole.certificates }, whole)
    assert.equal(certificates, whole.certificates + 1, 'the one of the middle counts, too')
  })

  it('ends if the copy has a file for every number of a change of the members', async () => {
    const change = (await log('policy-updates/1'))!
    const endless: ReadFile = async (path) => {
      const number = Number(/^policy-updates\/(\d+)$/.exec(path)?.[1] ?? 0)
      assert.ok(number < 10, 'The audit does not end.')
      return number > 0 ? change : log(path)
    }
    assert.equal(await findings(endless), '')
  })

  it('notices a file with another change of the members', async () => {
    const earlier = await storeFiles(await fillStore(memoryKv(), await makeChain(3, 2, 3)))
    const other = (await earlier('policy-updates/1'))!
    assert.match(
      await findings(altered('policy-updates/1', () => other)),
      /The file policy-updates\/1 must have membership change 1/,
    )
  })

  it('continues with a copy in order after one that lacks the certificate of a change', async () => {
    const saved = () => new SavedAudit(join(dir, 'lacking'))
    const lacking = await run(fromTiles(altered('policy-updates/1', () => undefined)), policies[0], saved())
    assert.match(lacking.findings.map(({ what }) => what).join(), /The file policy-updates\/1 must have/)
    assert.deepEqual((await run(fromTiles(log), policies[0], saved())).findings, [])
  })

  it('needs no such file for a change in the last block', async () => {
    const atChange = await storeFiles(await fillStore(memoryKv(), chain, 3))
    assert.equal(await atChange('policy-updates/2'), undefined)
    const read: ReadFile = async (path) => (path === 'policy-updates/1' ? undefined : atChange(path))
    assert.equal(await findings(read), '')
  })

  describe('compared with a second copy', () => {
    const compare = async (read: ReadFile, first = log, saved?: SavedAudit) => {
      const { compared, ok, findings } = await run(
        fromTiles(first),
        policies[0],
        saved,
        tilesAuditSource('the mirror', read),
      )
      assert.equal(ok, findings.length === 0)
      return { compared, found: findings.map(({ what }) => what).join('\n') }
    }
    const sizeAt = (height: number) => chain.blocks[height - 1]!.block.seal.firstIndex + 101
    const whole = () => store.tip.size

    it('says how many leaves are the same, also if one copy is behind', async () => {
      const behind = await storeFiles(await fillStore(memoryKv(), chain, 2))
      assert.deepEqual(await compare(log), { compared: whole(), found: '' })
      assert.deepEqual(await compare(behind), { compared: sizeAt(2), found: '' })
      assert.deepEqual(await compare(log, behind), { compared: sizeAt(2), found: '' })
    })

    it('finds another ledger, also behind the end of the first copy', async () => {
      const other = await makeChain(BLOCKS, 100, 3)
      const fork = { ...chain, blocks: other.blocks }
      const files = await storeFiles(await fillStore(memoryKv(), fork))
      const behind = await storeFiles(await fillStore(memoryKv(), chain, 2))
      const genesis = chain.genesis.block.leaves.length
      for (const first of [log, behind]) {
        assert.deepEqual(await compare(files, first), {
          compared: genesis,
          found: 'The second source does not confirm the ledger. It differs in block 1.',
        })
      }
      // Its checkpoint is of the other ledger, its leaves are those of this one.
      const contradiction: ReadFile = (path) => (path === 'checkpoint' ? files(path) : log(path))
      assert.match(
        (await compare(contradiction)).found,
        /^The second source does not confirm .* do not belong to its checkpoint/,
      )
    })

    it('finds false and missing files, a false certificate, and a copy that does not answer', async () => {
      const forge = (bytes: Uint8Array) => {
        bytes[bytes.length - 100]! ^= 1
        return bytes
      }
      assert.match(
        (await compare(altered('tile/entries/001', forge))).found,
        /^The second source .* the mirror is corrupt.*entries\/001 does not belong/,
      )
      assert.match(
        (await compare(altered('tile/0/001', () => undefined))).found,
        /^The second source .* the mirror is corrupt.*no file tile\/0\/001/,
      )
      const text = (bytes: Uint8Array) =>
        Buffer.from(bytes)
          .toString()
          .replace(/.{20}\n$/, `${'A'.repeat(20)}\n`)
      const signed = altered('checkpoint', (bytes) => new Uint8Array(Buffer.from(text(bytes))))
      const behind = await storeFiles(await fillStore(memoryKv(), chain, 2))
      for (const first of [log, behind]) {
        const { found } = await compare(signed, first)
        assert.match(found, /^The second source does not confirm the ledger\. .*signature/)
      }
      const silent = () => Promise.reject(new Error('No answer.'))
      assert.deepEqual(await compare(silent), {
        compared: 0,
        found: 'The second source does not confirm the ledger. No answer.',
      })
    })

    it('compares all leaves also if the audit continues', async () => {
      const behind = await storeFiles(await fillStore(memoryKv(), chain, 4))
      const state = () => new SavedAudit(join(dir, 'compared'))
      await compare(log, behind, state())
      assert.deepEqual(await compare(log, log, state()), { compared: whole(), found: '' })
      const old = altered('tile/entries/000', (bytes) => {
        bytes[bytes.length - 100]! ^= 1
        return bytes
      })
      assert.match((await compare(old, log, state())).found, /entries\/000 does not belong/)
      assert.match(
        (await compare(behind, log, state())).found,
        /It has only \d+ leaves, and \d+ were verified before/,
      )
    })
  })
})
