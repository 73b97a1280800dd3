/** A small data directory with every kind of file that a node writes, and all that can be asked of it. */
import { createHash } from 'node:crypto'
import { cp, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { NOTHING_PRUNED, readState, writeState } from '../../../node/features/retention/state-file.ts'
import { KeyStore } from '../../../node/features/vault/key-store.ts'
import { openKeyFile } from '../../../node/platform/key-file.ts'
import { toRaftBlock } from '../../../node/store/chain/raft-log.ts'
import { LedgerStore } from '../../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../../node/store/open-store.ts'
import { checkedKv } from '../../../node/store/records/checked-kv.ts'
import { openLevel } from '../../../node/store/records/level.ts'
import { toHex, u64, utf8 } from '../../../src/bytes.ts'
import { errorCode } from '../../../src/errors.ts'
import { memoryKv } from '../../support/memory-kv.ts'
import { certify, fillStore, makeChain, VOTED } from '../fixture.ts'

/** Entries of each block. A block of eight gets a file of its own. */
const ENTRIES = [2, 8, 1, 2, 2, 1, 8, 2, 1, 1]
const ALL_KEYS = { from: Uint8Array.of(0), to: Uint8Array.of(254) }
const INBOX = join('webhooks', 'inbox')
const ERASED_KEY = 'ab'.repeat(32)

/** The answer of a part that reports its corruption. */
export const REFUSED = 'refused'

/**
 * Writes the directories `before`, `stopped` and `crashed` into `root`. A node that opens `before` and calls `finish` has
 * the same content as the other two.
 */
export async function makeSample(root: string) {
  const chain = await makeChain(ENTRIES.length + 1, (height) => ENTRIES[height - 1] ?? 2)
  const waiting = chain.blocks.at(-1)!.entries
  const blocks = chain.blocks.slice(0, -1)

  /** Each round replaces the promises and deletes records, so that older tables have stale versions of them. */
  async function round(node, number: number, from: number, to: number) {
    const { store, inbox } = node
    for (const applied of blocks.slice(from, to)) {
      await store.pending.add(applied.entries.slice(0, 1))
      await store.log.put({ blocks: [toRaftBlock(applied.block)] })
      await store.chain.apply([applied])
    }
    const { size, root } = store.tip
    await store.certificates.setNewest(certificates[number] ?? (await certify(size, root)), size)
    certificates[number] = await store.certificates.newest()
    await store.promises.setCosigned({ size, root })
    if (number > 0) await store.pending.remove(blocks.slice(0, to).map(({ entries }) => entries[0].hash))
    if (number === 1) await store.pending.add(waiting)
    for (let i = 0; i < 20; i++) {
      const delivery = { key: u64(20 * number + i), value: utf8(`delivery ${number} ${i} `.repeat(20)) }
      await inbox.write(number > 0 && i % 3 === 0 ? [delivery, { key: u64(i + number) }] : [delivery], false)
    }
    for (let term = 1; term <= 5; term++)
      await store.log.put({ hardState: { ...VOTED, term: 5 * number + term } })
  }
  const certificates = []

  async function open(dir: string) {
    const refusable = (opening) => opening.catch((error) => void refusal(error))
    const raw = await refusable(openStoreDirectory(join(dir, 'store'), { onRepaired() {} }))
    const store = raw && (await refusable(LedgerStore.open(raw, chain.genesis, { fresh: true })))
    const inbox = await refusable(openLevel(join(dir, INBOX)).then(checkedKv))
    const compact = () => Promise.all([raw.records, inbox].map((kv) => refusable(kv.compact(ALL_KEYS))))
    return { dir, store, inbox, compact, close: () => Promise.all([raw?.close(), inbox?.close()]) }
  }

  const dir = join(root, 'before')
  await mkdir(join(dir, 'vault'), { recursive: true })
  let node = await open(dir)
  await round(node, 0, 0, 4)
  await node.compact()
  await round(node, 1, 4, 8)
  await node.close()
  await writeState(dir, { ...NOTHING_PRUNED, next: { 30: 1_234 }, entries: 56 })
  const vault = memoryKv()
  const keys = await KeyStore.open(vault, await openKeyFile(join(dir, 'vault', 'keys')))
  await keys.announce({ subject: 'anna', salt: ERASED_KEY })
  await keys.close()
  const finish = (opened) => round(opened, 2, 8, blocks.length)
  await cp(dir, join(root, 'stopped'), { recursive: true })
  node = await open(join(root, 'stopped'))
  await finish(node)
  await node.close()
  await cp(join(root, 'stopped'), join(root, 'crashed'), { recursive: true })
  for (const store of ['store', INBOX]) await rm(join(root, 'crashed', store, 'STOPPED'))

  /** Each question, with a digest of its answer or REFUSED. Any other error is thrown. */
  async function ask({ dir, store, inbox }) {
    const answers = new Map<string, string>()
    const note = async (question: string, part: unknown, answer: () => Promise<unknown>) =>
      answers.set(question, part ? await answer().then(digest, refusal) : REFUSED)
    await note('promise: vote', store, () => store.log.hardState())
    await note('promise: lock', store, () => store.log.certified())
    await note('promise: cosigned', store, () => store.promises.cosigned())
    await note('promise: mark', store, () => store.promises.recovering())
    await note('queue: pending', store, () => store.pending.all())
    await note('certificate', store, () => store.certificates.newest())
    await note('tip', store, async () => store.tip)
    await note('unsent entry', store, () => store.leaves.recorded(waiting[0]))
    for (const { block, entries } of blocks) {
      const { height, firstIndex } = block.seal
      for (const [i, entry] of entries.entries()) {
        const index = firstIndex + i
        const signedAgain = { hash: new Uint8Array(32), names: entry.names }
        await note(`entry ${index} again`, store, () => store.leaves.recorded(entry))
        await note(`event ${index} again`, store, () => store.leaves.recorded(signedAgain))
        await note(`leaf ${index}`, store, () => store.chain.leaf(index))
      }
      await note(`block ${height}`, store, () => store.chain.blockBytes(height))
      await note(`proof ${firstIndex}`, store, () => store.tree.inclusionPath(firstIndex, store.tip.size))
    }
    const [{ source, type }] = waiting[0].claims
    for (const match of [{ source }, { type }, { type: '*' }, { subject: 'app-1' }]) {
      for (const reverse of [false, true]) {
        await note(`search ${JSON.stringify([match, reverse])}`, store, async () => {
          const steps = store.leaves.search(match, { from: 0, to: store.tip.size, reverse })
          return (await Array.fromAsync(steps)).flatMap(({ leaves }) => leaves)
        })
      }
    }
    await note('feature: inbox', inbox, () => Array.fromAsync(inbox.range(ALL_KEYS)))
    await note('feature: erasure', true, async () => {
      const slots = await openKeyFile(join(dir, 'vault', 'keys'))
      return KeyStore.open(vault, slots)
        .then((opened) => opened.saltsOf('anna'))
        .finally(() => slots.close())
    })
    // Without its state, retention warns and starts over.
    let warns = false
    const state = await readState(dir, { warn: () => (warns = true) })
    await note('feature: retention', !warns, async () => state)
    return answers
  }

  await cp(join(root, 'stopped'), join(root, 'asked'), { recursive: true })
  node = await open(join(root, 'asked'))
  const expected = await ask(node).finally(node.close)
  const peer = await fillStore(memoryKv(), { ...chain, blocks })
  await peer.certificates.setNewest(certificates[2], peer.tip.size)
  return { root, genesis: chain.genesis, peer, open, finish, ask, expected }
}

function refusal(error: unknown): string {
  if (errorCode(error) === 'store-damaged') return REFUSED
  throw error
}

function digest(answer: unknown): string {
  const text = JSON.stringify(answer ?? null, function (name, value) {
    return this[name] instanceof Uint8Array ? toHex(this[name]) : value
  })
  return createHash('sha256').update(text).digest('hex')
}
