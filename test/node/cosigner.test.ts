/** The rules by which a validator signs checkpoints, each with a store and a finality made up for it. */
import assert from 'node:assert/strict'
import { Cosigner, type CosignerPorts } from '../../node/ledger/finality/cosigner.ts'
import type { Checkpointed } from '../../node/store/records/meta.ts'
import { createGenesis } from '../../src/ledger/genesis.ts'
import { cosignerName } from '../../src/ledger/membership.ts'
import { claimedTime } from '../../src/notes/cosignature.ts'
import {
  ADA,
  ALICE,
  adminSigner,
  blankSigner,
  cosigner,
  LEDGER,
  PARAMETERS,
  signerOf,
  TIME,
} from '../ledger/fixture.ts'

const rootOf = (size: number) => new Uint8Array(32).fill(size)

describe('the cosigner', () => {
  let ports: CosignerPorts
  /** What has happened, in order. */
  let steps: string[]
  let promised: Checkpointed | undefined
  const finality = { size: 4, newestToSign: 9, boundary: Number.POSITIVE_INFINITY }
  let timeMs: number | undefined

  beforeEach(async () => {
    const { membership } = await createGenesis(PARAMETERS, [ALICE, ADA], [adminSigner])
    steps = []
    promised = undefined
    Object.assign(finality, { size: 4, newestToSign: 9, boundary: Number.POSITIVE_INFINITY })
    timeMs = TIME
    const signer = blankSigner(cosigner)
    ports = {
      origin: LEDGER,
      name: ADA.name,
      signer: {
        ...signer,
        sign(message) {
          steps.push('signs')
          return signer.sign(message)
        },
      },
      store: {
        members: { at: () => membership },
        chain: {
          tip: { size: 4, root: rootOf(4) },
          factsAtSize: async (size: number) => ({ size, root: rootOf(size), time: TIME + 5_000 }),
          /** A block is the size of the tree after it. */
          async apply(blocks: number[], _more: unknown, promises: boolean) {
            const size = blocks.at(-1)
            steps.push(promises ? `applies and writes ${size}` : 'applies')
            await new Promise((resolve) => setImmediate(resolve))
            this.tip = { size, root: rootOf(size) }
            if (promises) promised = this.tip
          },
        },
        promises: {
          cosigned: async () => promised,
          async setCosigned(checkpoint: Checkpointed) {
            steps.push(`writes ${checkpoint.size}`)
            await new Promise((resolve) => setImmediate(resolve))
            promised = checkpoint
            steps.push('has written')
          },
        },
      } as unknown as CosignerPorts['store'],
      finality,
      clocks: { sealTime: () => timeMs },
    }
  })

  async function joined(given = ports): Promise<Cosigner> {
    const opened = await Cosigner.open(given)
    opened.allowSigning()
    return opened
  }

  it('has size and root of its own tree on disk before it signs', async () => {
    const signed = await (await joined()).cosign(7, true)
    assert.deepEqual(steps, ['writes 7', 'has written', 'signs', 'signs'])
    assert.deepEqual(promised, { size: 7, root: rootOf(7) })
    assert.deepEqual(signed?.checkpoint, { origin: LEDGER, size: 7, root: rootOf(7) })
    assert.deepEqual(
      signed.lines.map(({ name }) => name),
      [LEDGER, cosignerName(LEDGER, ADA.name)],
    )
  })

  it('writes its promise together with the one block that follows the final tree', async () => {
    const each = await joined()
    const applying = each.apply([7])
    assert.equal(each.promisedSize, 0, 'not before it is on disk')
    await applying
    assert.ok(await each.cosign(7, false))
    assert.deepEqual(steps, ['applies and writes 7', 'signs'])
    assert.deepEqual(promised, { size: 7, root: rootOf(7) })
  })

  it('promises nothing with a block while the leader may choose a smaller tree', async () => {
    const each = await joined()
    await each.apply([6, 7])
    await each.apply([9])
    assert.ok(await each.cosign(6, false))
    assert.deepEqual(steps, ['applies', 'applies', 'writes 6', 'has written', 'signs'])
  })

  it('promises nothing with a block if it may not sign, or has promised more', async () => {
    const stopped = await joined()
    stopped.stop()
    const unable = [stopped, await Cosigner.open(ports), await joined({ ...ports, signer: undefined })]
    promised = { size: 9, root: rootOf(9) }
    for (const each of [...unable, await joined()]) {
      finality.size = ports.store.chain.tip.size
      await each.apply([finality.size + 1])
    }
    assert.deepEqual(steps, Array(4).fill('applies'))
  })

  it('signs no smaller tree than before, also after a restart', async () => {
    const first = await joined()
    await first.cosign(7, false)
    const second = await joined()
    for (const each of [first, second]) {
      assert.equal(await each.cosign(6, false), undefined)
      assert.ok(await each.cosign(7, false), 'it may repeat itself')
    }
    assert.equal(steps.filter((step) => step.startsWith('writes')).length, 1)
  })

  it('signs a smaller tree only for a change of membership that waits for its certificate', async () => {
    promised = { size: 9, root: rootOf(9) }
    Object.assign(finality, { newestToSign: 5, boundary: 5 })
    const each = await joined()
    assert.equal(await each.cosign(4, false), undefined)
    assert.ok(await each.cosign(5, false))
    assert.equal(await each.cosign(9, false), undefined, 'nothing above it')
    assert.equal(promised.size, 9)
  })

  it('signs nothing before it has joined, and nothing once it is stopped', async () => {
    const each = await Cosigner.open(ports)
    assert.equal(await each.cosign(7, false), undefined)
    each.allowSigning()
    const underWay = each.cosign(7, false)
    each.stop()
    assert.equal(await underWay, undefined)
    assert.equal(await each.cosign(8, false), undefined)
    assert.deepEqual(steps, [])
  })

  it('signs nothing without a key, or with one that the members do not have', async () => {
    for (const signer of [undefined, signerOf('ML-DSA-44', 99)])
      assert.equal(await (await joined({ ...ports, signer })).cosign(7, false), undefined)
    assert.equal(promised, undefined)
  })

  it("signs nothing until it knows the time, and never with a time before the block's seal", async () => {
    timeMs = undefined
    const each = await joined()
    assert.equal(await each.cosign(7, false), undefined)
    timeMs = TIME
    const signed = await each.cosign(7, false)
    assert.equal(claimedTime(signed!.lines[0]!), TIME / 1_000 + 5)
  })

  it('stops the node rather than sign a second root of one size', async () => {
    promised = { size: 7, root: rootOf(1) }
    await assert.rejects((await joined()).cosign(7, false), { code: 'invariant' })
    assert.deepEqual(steps, [])
  })
})
