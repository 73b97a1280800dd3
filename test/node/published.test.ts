/**
 * What a node calls final if its operator demands outside witnesses, and which certificates it then proves entries
 * with.
 */
import assert from 'node:assert/strict'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import type { OutsideWitnesses } from '../../node/kernel/witnesses.ts'
import { PublishedFinality } from '../../node/ledger/finality/published.ts'
import { LedgerReader } from '../../node/ledger/reading/reader.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { policyOf } from '../../src/ledger/membership.ts'
import { bundleFromTexts } from '../../src/light/bundle.ts'
import { verifyBundle } from '../../src/light/verify.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { parseCheckpoint } from '../../src/notes/checkpoint.ts'
import { cosignatureKey, signCosignature } from '../../src/notes/cosignature.ts'
import { parseNote } from '../../src/notes/note.ts'
import { printPolicy } from '../../src/notes/policy.ts'
import { LEDGER, TIME } from '../ledger/fixture.ts'
import { type Chain, certify, makeChain, VOTED } from '../store/fixture.ts'
import { memoryKv } from '../support/memory-kv.ts'

/** Seconds after genesis, a full minute, at which the blocks are sealed. */
const SEALED = [1, 20, 70, 80, 130, 190]
const NAMES = ['north.example', 'south.example']

describe('what is final with outside witnesses', function () {
  this.timeout(30_000)
  let chain: Chain
  let store: LedgerStore
  let sizes: number[]
  let final: number[]
  const signers = NAMES.map((_, i) => opensslSuite.signer('ML-DSA-44', new Uint8Array(32).fill(77 + i)))
  const witnesses = NAMES.map((name, i) => {
    return { name, key: cosignatureKey(name, signers[i]!.publicKey), url: `https://${name}` }
  })

  before(async () => {
    chain = await makeChain(SEALED.length, 1, undefined, SEALED)
  })
  beforeEach(async () => {
    store = await LedgerStore.open(memoryKv(), chain.genesis.block.bytes, { fresh: true })
    sizes = []
    final = []
  })

  /** The newest certificate with lines by these witnesses, `lateBy` seconds after its block was sealed. */
  async function witnessedBy(names: readonly string[], lateBy = 2): Promise<string> {
    const { text, signatures } = parseNote((await store.certificates.newest())!)
    const checkpoint = parseCheckpoint(text)
    const seconds = TIME / 1_000 + SEALED[sizes.length - 1]! + lateBy
    const lines = names.map((name) =>
      signCosignature(signers[NAMES.indexOf(name)]!, name, checkpoint, seconds),
    )
    return assembleCertificate(checkpoint, [...signatures, ...(await Promise.all(lines))])
  }

  async function open(quorum: number) {
    let publish: (note: string) => Promise<void> = async () => assert.fail('No certificate came.')
    const given: OutsideWitnesses = {
      witnesses,
      quorum,
      note: undefined,
      onCertificate: (_note, publishIt) => {
        publish = publishIt
      },
    }
    let newest = await store.certificates.newest()
    const published = await PublishedFinality.open({
      store,
      suite: opensslSuite,
      witnesses: given,
      finality: {
        get size() {
          return sizes.at(-1) ?? 0
        },
        get note() {
          return newest
        },
        policyAt: (size) => policyOf(LEDGER, store.members.at(size)),
      },
      now: () => TIME + 1_000 * (SEALED.at(-1)! + 10),
      onFinal: (size) => final.push(size),
    })
    /** Orders and certifies the next block. */
    const next = async () => {
      const block = chain.blocks[sizes.length]!
      await store.log.put({ hardState: VOTED, blocks: [toRaftBlock(block.block)] })
      await store.chain.apply([block])
      const { size, root } = store.tip
      newest = await certify(size, root, TIME / 1_000 + SEALED[sizes.length]! + 1)
      await store.certificates.setNewest(newest, size)
      sizes.push(size)
      published.certified(size)
    }
    return { published, next, publish: (note: string) => publish(note) }
  }

  const bundleOf = (published: PublishedFinality, height: number) =>
    new LedgerReader(store, published).bundle(chain.blocks[height - 1]!.entries[0]!.id)

  it('is what their quorum has cosigned, also after a restart', async () => {
    const { published, next, publish } = await open(2)
    await next()
    await next()
    assert.deepEqual([published.size, published.note, final], [0, undefined, []])
    await assert.rejects(publish(await witnessedBy([])), { code: 'quorum-not-met' })
    await assert.rejects(publish(await witnessedBy(['north.example'])), { code: 'quorum-not-met' })
    await publish(await witnessedBy(NAMES))
    await next()
    assert.deepEqual([published.size, final], [sizes[1], [sizes[1]]])
    await assert.rejects(bundleOf(published, 3), { code: 'not-final' })
    const again = await open(2)
    assert.deepEqual([again.published.size, again.published.note], [sizes[1], published.note])
  })

  it('is on the disk before clients hear of it', async () => {
    const { published, next, publish } = await open(2)
    await next()
    const [begun, durable] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const { certificates } = store
    const write = certificates.setWitnessed.bind(certificates)
    certificates.setWitnessed = async (note, size) => {
      begun.resolve()
      await durable.promise
      await write(note, size)
    }
    const publishing = publish(await witnessedBy(NAMES))
    await begun.promise
    assert.deepEqual([published.size, final], [0, []])
    durable.resolve()
    await publishing
    assert.deepEqual([published.size, final], [sizes[0], [sizes[0]]])
  })

  it('is never a tree that this node does not have', async () => {
    const { published, next, publish } = await open(1)
    await next()
    const forked = await certify(sizes[0]!, new Uint8Array(32), TIME / 1_000 + SEALED[0]! + 1)
    await store.certificates.setNewest(forked, sizes[0]!)
    await assert.rejects(publish(await witnessedBy(NAMES)), { code: 'out-of-range' })
    assert.equal(published.size, 0)
  })

  it('needs the lines of witnesses whose time is possible, and names the other one', async () => {
    const { published, next, publish } = await open(1)
    await next()
    for (const lateBy of [-1_000, 1_000_000]) {
      await assert.rejects(publish(await witnessedBy(['south.example'], lateBy)), (error: unknown) => {
        return (error as { facts: { name: string } }).facts.name === 'south.example'
      })
    }
    assert.equal(published.size, 0)
  })

  it('does not depend on them if no quorum is demanded, and shows their lines all the same', async () => {
    const { published, next, publish } = await open(0)
    await next()
    assert.deepEqual([published.size, final], [sizes[0], [sizes[0]]])
    const note = await witnessedBy(['south.example'])
    await publish(note)
    assert.equal(published.note, note)
    await next()
    assert.deepEqual([published.size, published.note], [sizes[1], await store.certificates.newest()])
  })

  it('is proven by the oldest certificate that the quorum has cosigned', async () => {
    const { published, next, publish } = await open(1)
    for (const [i] of SEALED.entries()) {
      await next()
      // In the first minute, only the first certificate; none in the second.
      if (i !== 1 && i !== 2 && i !== 3) await publish(await witnessedBy([NAMES[i % 2]!]))
    }
    const treeOf = async (height: number) => {
      const files = await bundleOf(published, height)
      const verdict = await verifyBundle(opensslSuite, bundleFromTexts(files))
      assert.ok(verdict.ok, JSON.stringify(verdict))
      assert.ok(verdict.proves.cosigners.some(({ name }) => NAMES.includes(name)))
      assert.equal(files.policy, printPolicy(published.policyAt(verdict.proves.size)))
      return sizes.indexOf(verdict.proves.size) + 1
    }
    const found: number[] = []
    for (const [i] of SEALED.entries()) found.push(await treeOf(i + 1))
    assert.deepEqual(found, [1, 5, 5, 5, 5, 6])
    // With a greater quorum, the old certificates are not enough, and nothing is final before a new one.
    const stricter = await open(2)
    assert.equal(stricter.published.size, 0)
    stricter.published.askWitnesses()
    await stricter.publish(await witnessedBy(NAMES))
    const { proof } = await bundleOf(stricter.published, 1)
    assert.match(proof, new RegExp(`\n${sizes.at(-1)}\n`))
  })
})
