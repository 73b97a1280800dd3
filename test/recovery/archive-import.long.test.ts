/** Whatever an archive holds, and wherever an import ends, the store is a correct beginning of the ledger. */
import assert from 'node:assert/strict'
import { readFile, rm, truncate, writeFile } from 'node:fs/promises'
import { openBlobStore } from '../../node/blob/open.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { answerFrom } from '../../node/ledger/sync/answer.ts'
import { ArchiveImport } from '../../node/ledger/sync/import/archive-import.ts'
import { openArchive } from '../../node/ledger/sync/import/open-archive.ts'
import { skimEntry } from '../../node/ledger/sync/import/skim.ts'
import { verifyImported } from '../../node/ledger/sync/import/verify-imported.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { SegmentWriter } from '../../node/store/blocks/archive/segment.ts'
import { segmentPath } from '../../node/store/blocks/archive/segment-name.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { toHex, utf8 } from '../../src/bytes.ts'
import { decodeBlock } from '../../src/ledger/block.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { encodeEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, signEntry } from '../../src/ledger/entry.ts'
import { encodeLeaves } from '../../src/ledger/hole.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { encodeSyncAnswer } from '../../src/light/sync.ts'
import { scratch } from '../cli/run-qat.ts'
import { blockOn, EVENT } from '../ledger/fixture.ts'
import { type Chain, certify, fillStore, makeChain, RETENTION_TIME, withRetention } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

const CHANGE_AT = 4
/** The first and the last height of each segment. The last two overlap. */
const SEGMENTS = [
  [0, 2],
  [3, 6],
  [6, 9],
]
/** Block 9 has no certificate yet. */
const CERTIFIED = [1, CHANGE_AT, 8]
const clock = { ...systemClock, after: (_ms, work) => systemClock.after(0, work) }

describe('an import from an archive', function () {
  this.timeout(120_000)
  const { path } = scratch()
  let archives = 0
  let chain: Chain
  let peer: LedgerStore
  before(async () => {
    chain = await makeChain(9, 3, CHANGE_AT)
    peer = await fillStore(memoryKv(), chain)
  })

  /** @param swap returns what the archive has in place of a block */
  async function archiveOf({
    of = peer,
    certified = CERTIFIED,
    swap = (block) => block,
    note = certify,
  } = {}) {
    const address = path(`archive-${archives++}`)
    const bucket = await openBlobStore(address)
    const files = []
    for (const [first, last] of SEGMENTS) {
      const writer = new SegmentWriter(of.genesis.block.id)
      for (let height = first; height <= last; height++) {
        writer.addBlock(swap(decodeBlock(await of.chain.blockBytes(height), true)))
        const { size, root } = await of.chain.facts(height)
        if (certified.includes(height)) writer.addCertificate(size, await note(size, root))
      }
      const { head, bytes } = writer.finish()
      await bucket.write(segmentPath(head.name), bytes)
      files.push(`${address}/${segmentPath(head.name)}`)
    }
    return { address, files }
  }
  const emptyStore = (kv = memoryKv()) => LedgerStore.open(kv, chain.genesis, { fresh: true })
  const run = async (store, { address }, sources = [], name = 'new') => {
    const ports = { name, store, suite: opensslSuite, sources: () => sources, clock }
    await new ArchiveImport(ports, await openArchive(address, store), new AbortController().signal).run()
  }
  /** Returns the height that the store has reached. */
  const refused = async (archive, why: RegExp) => {
    const store = await emptyStore()
    await assert.rejects(run(store, archive), why)
    assert.deepEqual(store.tip, await peer.chain.facts(store.tip.height))
    return store.tip.height
  }
  /** The blocks, and all that is derived from them. */
  const recordsOf = async (kv) => {
    const all = await Array.fromAsync(kv.range({ from: utf8('A'), to: utf8('[') }))
    return all.filter(([key]) => !'CFM'.includes(String.fromCharCode(key[0]))).map((pair) => pair.map(toHex))
  }
  /** A store in which `edit` has replaced entries, and the validator has sealed and certified that. */
  const resealed = async (edit) => {
    const blocks = []
    let state = genesisState(chain.genesis)
    for (const { block: old, entries: before } of chain.blocks) {
      const entries = before.map((entry, place) => edit(entry, old.seal.height, place) ?? entry)
      const block =
        entries.every((entry, i) => entry === before[i]) && toHex(old.seal.previous) === state.hash
          ? old
          : await blockOn(state, entries, {}, opensslSuite.signer('ML-DSA-65', new Uint8Array(32).fill(2)))
      blocks.push({ block, entries })
      state = extend(state, block, entries)
    }
    return fillStore(memoryKv(), { genesis: chain.genesis, blocks })
  }
  const forged = ({ envelope }) => {
    const [{ keyid, sig }] = envelope.signatures
    return decodeEntry(encodeEnvelope({ ...envelope, signatures: [{ keyid, sig: sig.with(9, sig[9] ^ 1) }] }))
  }

  it('writes the same records as a validator, up to the last certificate, also after a crash', async () => {
    const [kv, expected] = [memoryKv(), memoryKv()]
    await fillStore(expected, { ...chain, blocks: chain.blocks.slice(0, 8) })
    const archive = await archiveOf()
    let writes = 0
    const failing = {
      ...kv,
      write: (...given) => (++writes > 4 ? Promise.reject(new Error('crash')) : kv.write(...given)),
    }
    await assert.rejects(run(await emptyStore(failing), archive), /crash/)
    const store = await emptyStore(kv)
    assert.deepEqual([store.tip.height, await store.imports.isOpen()], [6, true])
    await run(store, archive)
    assert.deepEqual(await recordsOf(kv), await recordsOf(expected))
    assert.deepEqual(await store.imports.state(), { imported: 8, verified: 0, invalid: undefined })
    assert.equal((await store.certificates.membersInForce()).sequence, 1)
    assert.ok(await store.certificates.at((await peer.chain.facts(CHANGE_AT)).size))
  })

  it('finds the same names and attributes as the strict decoder', async () => {
    const signer = opensslSuite.signer('ML-DSA-65', new Uint8Array(32))
    const odd = JSON.stringify({ ...EVENT, id: 'ü"\\😀', subject: 'ß', data: { id: 'inner' } }).replace(
      'ß',
      '\\u00df',
    )
    const texts = {
      [PAYLOAD_TYPES.event]: ` ${odd}\n`,
      [PAYLOAD_TYPES.batch]: `[${odd}, ${JSON.stringify(EVENT)}]`,
    }
    const indexed = ({ names, claims }) => [
      names,
      claims.map(({ source, type, subject }) => [source, type, subject]),
    ]
    for (const [type, text] of Object.entries(texts)) {
      const entry = await signEntry(type, utf8(text), signer)
      assert.deepEqual(indexed(skimEntry(entry.bytes, entry.hash)), indexed(entry))
    }
  })

  it('stops before a changed, truncated or missing segment', async () => {
    const archive = await archiveOf()
    const bytes = await readFile(archive.files[1])
    const at = bytes.indexOf('"sig":"') + 10
    await writeFile(archive.files[1], bytes.with(at, bytes[at] ^ 1))
    assert.equal(await refused(archive, /blocks 3 to 6 is not usable/), 2)
    await truncate(archive.files[1], at)
    assert.ok((await refused(archive, /blocks 3 to 6/)) <= 2)
    await rm(archive.files[1])
    const store = await emptyStore()
    await run(store, archive)
    assert.equal(store.tip.height, 1)
    await rm(archive.files[0])
    await refused(archive, /no segment with the first block/)
  })

  it('refuses blocks that the certificate does not cover, and certificates without a quorum', async () => {
    const other = await resealed((entry, height) => (height === 7 ? forged(entry) : undefined))
    const genuine = async (size) => certify(size, await peer.tree.root(size))
    assert.ok(
      (await refused(await archiveOf({ of: other, note: genuine }), /not those of the certified tree/)) <= 4,
    )
    const unsigned = async (size, root) => (await certify(size, root)).replace(/[^\n]+\n$/, '')
    assert.equal(await refused(await archiveOf({ note: unsigned }), /quorum/), 0)
  })

  it('refuses a membership change without its certificate, or with a forged signature', async () => {
    assert.equal(await refused(await archiveOf({ certified: [1, 8] }), /lacks its certificate/), 2)
    const of = await resealed((entry) => (entry.change ? forged(entry) : undefined))
    assert.equal(await refused(await archiveOf({ of }), /signature of block 4/), 2)
  })

  it('takes a tombstone only from other nodes, and only with its decision', async () => {
    const hide = (block, height, place) => {
      if (block.seal.height !== height) return block
      const holes = new Map([[place, { hash: block.leafHashes[place], names: [], prunedAt: 1, decision: 1 }]])
      return decodeBlock(encodeLeaves({ leaves: block.leaves.with(place, new Uint8Array(0)), holes }), true)
    }
    const archive = await archiveOf({ swap: (block) => hide(hide(block, CHANGE_AT, 3), 7, 0) })
    assert.equal(await refused(archive, /Block 4 has tombstones/), 2)
    // The only validator has nobody to ask, but needs the decision all the same.
    await assert.rejects(run(await emptyStore(), archive, [], 'ada'), /archive has no retention decision/)

    const decided = await withRetention(chain)
    let pruned: LedgerStore
    const sync = async (from) =>
      encodeSyncAnswer(await answerFrom(pruned, await pruned.certificates.newest(), from))
    const importFrom = async (of: Chain) => {
      pruned = await fillStore(memoryKv(), of)
      const why = { prunedAt: RETENTION_TIME, decision: decided.decision }
      await pruned.pruning.prune({ height: 7, isDue: () => true, why, pause: async () => {} })
      const store = await emptyStore()
      await run(store, archive, [{ name: 'ada', sync }])
      return store
    }
    await assert.rejects(importFrom(chain), /Block 7 has tombstones/)
    const store = await importFrom(decided)
    assert.deepEqual([store.tip.height, store.members.newest.sequence], [8, 1])
    assert.deepEqual(await store.chain.blockBytes(7), await pruned.chain.blockBytes(7))
    assert.notEqual((await store.leaves.recorded(chain.blocks[6].entries[0])).leaf, undefined)
  })

  it('leaves forged signatures and repeated entries to the later verification, which finds them', async () => {
    const edits = { 2: forged, 7: () => chain.blocks[4].entries[0] }
    const of = await resealed((entry, height, place) => (place === 0 ? edits[height]?.(entry) : undefined))
    const store = await emptyStore()
    await run(store, await archiveOf({ of }))
    const faults = []
    for (let height = 1; height <= 8; height++)
      faults.push(await verifyImported(store, height, opensslSuite, async (work) => work()))
    const [forgery, repetition, ...more] = faults.filter(Boolean)
    assert.deepEqual([forgery, more], [faults[1], []])
    assert.match(forgery, /signature does not verify/)
    assert.match(repetition, /already in the chain/)
  })
})
