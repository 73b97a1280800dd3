/**
 * Writes a past for a devnet whose nodes are not running: blocks of signed entries, sealed by one validator and
 * certified by all, in the stores of the nodes that took part. Every signature is real.
 */
import { copyFile, link, mkdir, readdir, rm } from 'node:fs/promises'
import { dirname, join, relative, sep } from 'node:path'
import { readKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { FILES } from '../../node/folder/layout.ts'
import { LedgerStore } from '../../node/store/ledger-store.ts'
import { openStoreDirectory } from '../../node/store/open-store.ts'
import { BLOCKS_DIRECTORY } from '../../node/store/records/keys.ts'
import { keyId } from '../../src/crypto/keys.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { sealBlock } from '../../src/ledger/block.ts'
import { nextPlace } from '../../src/ledger/chain.ts'
import type { Entry } from '../../src/ledger/entry.ts'
import { leavesOf } from '../../src/ledger/group.ts'
import { cosignerName } from '../../src/ledger/membership.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { signCosignature } from '../../src/notes/cosignature.ts'

export interface HistoryOptions {
  readonly genesis: Uint8Array
  /** The nodes that took part. The first one proposed every block. */
  readonly nodes: readonly HistoryNode[]
  readonly entries: number
  readonly blockEntries: number
  /** Makes the entry or group with this number, counted from 0. */
  readonly entry: (number: number) => Promise<Entry>
  /** The blocks are spread evenly from this time until now. By default all are of now. */
  readonly fromMs?: number | undefined
  readonly onProgress: (entries: number) => void
}

export interface HistoryNode {
  readonly name: string
  readonly dir: string
}

const TERM = 1
/** Entries signed at a time: enough to fill the thread pool while the previous block is written. */
const SIGNED_AT_ONCE = 32

/** Writes the history, or the rest of one that was interrupted. Returns the size of the tree after it. */
export async function writeHistory(options: HistoryOptions): Promise<number> {
  const { genesis, nodes, entries, blockEntries, entry, onProgress } = options
  const proposer = nodes[0]!
  const signer = await signerOf(proposer.dir, FILES.nodeKey)
  const keyed = { keyid: keyId(signer.publicKey), signer }
  let size: number
  const kv = await openStoreDirectory(join(proposer.dir, FILES.store))
  try {
    const store = await LedgerStore.open(kv, genesis)
    // All nodes have cosigned the end, so the promises in one store are valid for all.
    await store.log.put({ hardState: { term: TERM, vote: undefined, abstains: true } })
    let written: Promise<void> = Promise.resolve()
    for (let done = store.tip.height * blockEntries; done < entries; ) {
      const count = Math.min(blockEntries, entries - done)
      const signed = (await signAll(count, (i) => entry(done + i))).flatMap(leavesOf)
      await written
      const agoMs = Math.floor((Date.now() - (options.fromMs ?? Date.now())) * (1 - (done + count) / entries))
      const place = nextPlace(store.state, TERM, proposer.name, Date.now() - agoMs)
      const block = await sealBlock(place, signed, [keyed])
      written = store.install([{ block, entries: signed }])
      // The next `await` receives the error. This handler only avoids an unhandled rejection until then.
      written.catch(() => {})
      done += count
      onProgress(done)
    }
    await written
    await certify(nodes, store)
    await store.indexes?.settle()
    size = store.tip.size
  } finally {
    await kv.close()
  }
  for (const { dir } of nodes.slice(1)) {
    const owner = await inStore(dir, genesis, ({ promises }) => promises.owner())
    await copyShared(join(proposer.dir, FILES.store), join(dir, FILES.store))
    await inStore(dir, genesis, ({ promises }) => promises.setOwner(owner!))
  }
  return size
}

async function inStore<T>(
  dir: string,
  genesis: Uint8Array,
  work: (store: LedgerStore) => Promise<T>,
): Promise<T> {
  const kv = await openStoreDirectory(join(dir, FILES.store))
  try {
    return await work(await LedgerStore.open(kv, genesis))
  } finally {
    await kv.close()
  }
}

async function signAll(count: number, entry: (number: number) => Promise<Entry>): Promise<Entry[]> {
  const signed: Entry[] = new Array(count)
  let next = 0
  const worker = async () => {
    for (let i = next++; i < count; i = next++) signed[i] = await entry(i)
  }
  await Promise.all(Array.from({ length: SIGNED_AT_ONCE }, worker))
  return signed
}

/**
 * The number of newest tables to copy and not to share. LevelDB may drop the table that it was writing when it closed,
 * and then reuse the number, and so the file, for the next one. One compaction writes fewer tables than this.
 */
const TABLES_COPIED = 64

/**
 * Replaces `target` by a copy of a stopped node's store, or of a directory that contains one. Shares LevelDB's finished
 * tables and the files of blocks and of the index by hard links, since they never change.
 */
export async function copyShared(source: string, target: string): Promise<void> {
  await rm(target, { recursive: true, force: true })
  await mkdir(target, { mode: 0o700 })
  const files: string[] = []
  for (const found of await readdir(source, { recursive: true, withFileTypes: true })) {
    const name = relative(source, join(found.parentPath, found.name))
    if (found.isDirectory()) await mkdir(join(target, name), { recursive: true })
    else files.push(name)
  }
  files.sort()
  const tables = files.filter((file) => file.endsWith('.ldb'))
  const shared = new Set(
    tables.filter((file, i) => dirname(tables[i + TABLES_COPIED] ?? '/') === dirname(file)),
  )
  for (const file of files) {
    const put =
      shared.has(file) || file.split(sep).includes(BLOCKS_DIRECTORY) || file.endsWith('.idx')
        ? link
        : copyFile
    await put(join(source, file), join(target, file))
  }
}

/** Writes one certificate for the whole history, cosigned by all nodes that took part. */
async function certify(nodes: readonly HistoryNode[], store: LedgerStore): Promise<void> {
  const origin = store.genesis.parameters.ledger
  const checkpoint = { origin, size: store.tip.size, root: store.tip.root }
  const seconds = Math.floor(Date.now() / 1_000)
  const lines = []
  for (const [i, { name, dir }] of nodes.entries()) {
    const cosigner = await signerOf(dir, FILES.cosignerKey)
    const names = i === 0 ? [origin, cosignerName(origin, name)] : [cosignerName(origin, name)]
    for (const key of names) lines.push(await signCosignature(cosigner, key, checkpoint, seconds))
  }
  await store.promises.setCosigned(checkpoint)
  await store.certificates.setNewest(assembleCertificate(checkpoint, lines), store.tip.size)
}

async function signerOf(dir: string, file: string): Promise<Signer> {
  const { alg, seed } = await readKeyFile(join(dir, file))
  const signer = opensslSuite.signer(alg, seed)
  seed.fill(0)
  return signer
}
