/** Chains of real, signed blocks by the one validator of the example ledger, and stores that hold them. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { HardState } from '../../consensus/types.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { toRaftBlock } from '../../node/store/chain/raft-log.ts'
import type { AppliedBlock } from '../../node/store/index/derived.ts'
import { LedgerStore, type StoreParts } from '../../node/store/ledger-store.ts'
import { LOOKUP_BYTES } from '../../node/store/records/keys.ts'
import type { Kv } from '../../node/store/records/kv.ts'
import { fromU64, toHex, utf8 } from '../../src/bytes.ts'
import type { MlDsaAlg, Signer } from '../../src/crypto/suite.ts'
import { extend, genesisState } from '../../src/ledger/chain.ts'
import { encodeChange } from '../../src/ledger/change.ts'
import { type Entry, signEntry } from '../../src/ledger/entry.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import { cosignerName, type Membership } from '../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { RULES } from '../../src/ledger/rules.ts'
import { assembleCertificate } from '../../src/notes/certificate.ts'
import { signCosignature } from '../../src/notes/cosignature.ts'
import { blockOn, CI, EVENT, exampleGenesis, LEDGER, TIME } from '../ledger/fixture.ts'

/** The keys of the example, by OpenSSL: ten times faster, and not the same bytes on every run. */
const signer = (alg: MlDsaAlg, seed: number): Signer =>
  opensslSuite.signer(alg, new Uint8Array(32).fill(seed))
const node = signer('ML-DSA-65', 2)
const cosigner = signer('ML-DSA-44', 3)
const submitter = signer('ML-DSA-65', 4)

export interface Chain {
  readonly genesis: Genesis
  /** From height 1 on. */
  readonly blocks: readonly AppliedBlock[]
}

/**
 * `changeAt`: the height of a block that also admits another submitter.
 * @param secondsAt when each block is sealed, in seconds after genesis; by default each a second after the one before
 */
export async function makeChain(
  blocks: number,
  entriesEach: number | ((height: number) => number) = 2,
  changeAt = 0,
  secondsAt?: readonly number[],
): Promise<Chain> {
  const genesis = await exampleGenesis()
  const made: AppliedBlock[] = []
  let state = genesisState(genesis)
  for (let height = 1; height <= blocks; height++) {
    const entries = await Promise.all(
      Array.from({ length: typeof entriesEach === 'number' ? entriesEach : entriesEach(height) }, (_, i) => {
        const event = { ...EVENT, id: `build-${height}-${i}`, subject: `app-${i % 3}` }
        return signEntry(PAYLOAD_TYPES.event, utf8(JSON.stringify(event)), submitter)
      }),
    )
    if (height === changeAt) entries.push(await admission(genesis))
    const seconds = secondsAt?.[height - 1]
    const time = seconds === undefined ? {} : { time: TIME + 1_000 * seconds }
    const block = await blockOn(state, entries, time, node)
    made.push({ block, entries })
    state = extend(state, block, entries)
  }
  return { genesis, blocks: made }
}

function admission({ membership, parameters }: Genesis): Promise<Entry> {
  const put = { ...CI, name: 'cd', key: signer('ML-DSA-65', 77).publicKey }
  const { cosigners, adminQuorum } = membership
  const change = { ledger: parameters.ledger, sequence: 1, cosigners, adminQuorum, what: { put } }
  return signEntry(PAYLOAD_TYPES.change, encodeChange(change), signer('ML-DSA-65', 1))
}

/** The chain, with changes to rules for blocks that this release does not know, and one block after them. */
export async function withUnknownRules({ genesis, blocks }: Chain): Promise<Chain> {
  const made = [...blocks]
  let state = blocks.reduce(
    (before, { block, entries }) => extend(before, block, entries),
    genesisState(genesis),
  )
  const add = async (entries: readonly Entry[]) => {
    const block = await blockOn(state, entries, {}, node)
    made.push({ block, entries })
    state = extend(state, block, entries)
  }
  while (state.membership.rules <= RULES) await add([await newRules(state.membership)])
  await add([])
  return { genesis, blocks: made }
}

/** When the retention policy of `withRetention` is recorded. */
export const RETENTION_TIME = TIME + 2 * 86_400_000

/** The chain with a further block, in which the admins let entries be pruned after a day, and that leaf's index. */
export async function withRetention({ genesis, blocks }: Chain): Promise<Chain & { decision: number }> {
  const state = blocks.reduce(
    (before, { block, entries }) => extend(before, block, entries),
    genesisState(genesis),
  )
  const event = {
    ...EVENT,
    ledger: LEDGER,
    type: 'dev.quantum-audit-trail.decision.retention.v1',
    data: { rules: [{ sources: ['*'], types: ['*'], days: 1 }] },
  }
  const entries = [
    await signEntry(PAYLOAD_TYPES.decision, utf8(JSON.stringify(event)), signer('ML-DSA-65', 1)),
  ]
  const block = await blockOn(state, entries, { time: RETENTION_TIME }, node)
  return { genesis, blocks: [...blocks, { block, entries }], decision: block.seal.firstIndex }
}

function newRules({ sequence, rules, cosigners, adminQuorum, admins }: Membership): Promise<Entry> {
  const change = { ledger: LEDGER, sequence: sequence + 1, cosigners, adminQuorum, what: { put: admins[0]! } }
  const payload = encodeChange({ ...change, rules: rules + 1 })
  return signEntry(PAYLOAD_TYPES.change, payload, signer('ML-DSA-65', 1))
}

/** As a store remembers a vote. */
export const VOTED: HardState = {
  term: 1,
  vote: { candidate: 'ada', base: { height: 0, term: 0, hash: '00'.repeat(32) } },
  abstains: false,
}

/**
 * A store in which `applied` blocks of the chain are applied and certified and the others wait in the log,
 * as it stands on a validator's disk.
 */
export async function fillStore(
  kv: Kv | StoreParts,
  chain: Chain,
  applied = chain.blocks.length,
): Promise<LedgerStore> {
  const store = await LedgerStore.open(kv, chain.genesis.block.bytes, { fresh: true })
  for (const [i, block] of chain.blocks.entries()) {
    await store.log.put({ hardState: VOTED, blocks: [toRaftBlock(block.block)] })
    if (i >= applied) continue
    await store.chain.apply([block])
    const { size, root } = store.tip
    if (store.members.boundaryAbove(size - 1) === size) {
      await store.certificates.setNewest(await certify(size, root), size)
    }
  }
  const { size, root } = store.tip
  await store.promises.setCosigned({ size, root })
  await store.certificates.setNewest(await certify(size, root), size)
  return store
}

/** All that a store has, as layout 4 keeps it: key and value in hex, with whole blocks and the index, without amendments. */
export async function recordsOf({ records, blocks, index }: StoreParts): Promise<[string, string][]> {
  const found: [string, string][] = []
  for (const letter of 'ABCDEFGHIJKLMNOPQRSTUVWYZ') {
    const part = LOOKUP_BYTES.includes(letter) ? index.stored : records
    for await (const [key, value] of part.range({
      from: utf8(letter),
      to: Uint8Array.of(letter.charCodeAt(0) + 1),
    }))
      found.push([toHex(key), toHex(letter === 'B' ? (await blocks.local(fromU64(key, 1)))! : value)])
  }
  return found
}

/** The paths of the files of large blocks in the folder of a store, without that of genesis. */
export async function blockFilesOf(store: string): Promise<string[]> {
  const names = await readdir(store, { recursive: true })
  return names.filter((name) => /^blocks.\d+.[1-9]\d*-/.test(name)).map((name) => join(store, name))
}

/** The certificate of the example ledger's one validator. */
export async function certify(size: number, root: Uint8Array, time = TIME / 1_000 + 60): Promise<string> {
  const checkpoint = { origin: LEDGER, size, root }
  const names = [LEDGER, cosignerName(LEDGER, 'ada')]
  const lines = await Promise.all(names.map((name) => signCosignature(cosigner, name, checkpoint, time)))
  return assembleCertificate(checkpoint, lines)
}
