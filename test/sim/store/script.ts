/** The ledger that every simulated store is given: its blocks, a rival for each, and their certificates. */
import { utf8 } from '../../../src/bytes.ts'
import { keyId } from '../../../src/crypto/keys.ts'
import type { Signer } from '../../../src/crypto/suite.ts'
import { type Block, sealBlock } from '../../../src/ledger/block.ts'
import { extend, genesisState, nextPlace } from '../../../src/ledger/chain.ts'
import { type Entry, signEntry } from '../../../src/ledger/entry.ts'
import { createGenesis, DEFAULT_LIMITS, type Genesis } from '../../../src/ledger/genesis.ts'
import { cosignerName } from '../../../src/ledger/membership.ts'
import { PAYLOAD_TYPES } from '../../../src/ledger/payload-types.ts'
import { Frontier } from '../../../src/merkle/frontier.ts'
import { assembleCertificate } from '../../../src/notes/certificate.ts'
import { signCosignature } from '../../../src/notes/cosignature.ts'
import { LEDGER, type NodeKeys, nodeMember, submitter } from '../cast.ts'
import { EPOCH } from '../life.ts'
import { digestSeed, standInSuite } from '../suite.ts'

export const NODE = 'a'
export const SUBJECTS = ['app-0', 'app-1', 'app-2']
export const HEIGHT_MAX = 24
/** Long enough before the simulation that the retention policy of block 1 lets every entry go. */
const FOUNDED = EPOCH - 3 * 86_400_000

const EVENT = {
  ...{ specversion: '1.0', source: '/sim', type: 'sim.event', time: new Date(FOUNDED).toISOString() },
  ...{ datacontenttype: 'application/json', data: {} },
}

export interface Step {
  readonly block: Block
  readonly entries: readonly Entry[]
  /** Another block of the same height, which Raft may write first. */
  readonly rival: Block
  readonly certificate: string
}

export interface Script {
  readonly genesis: Genesis
  /** By height. */
  readonly steps: readonly Step[]
  /** The leaf index of the retention policy. */
  readonly decision: number
}

let script: Promise<Script> | undefined

export function theScript(): Promise<Script> {
  script ??= makeScript()
  return script
}

async function makeScript(): Promise<Script> {
  const [admin, client, node] = ['admin', 'client', 'node'].map((name) =>
    standInSuite.signer('ML-DSA-65', digestSeed(name)),
  ) as [Signer, Signer, Signer]
  const cosigner = standInSuite.signer('ML-DSA-44', digestSeed('cosigner'))
  const genesis = await createGenesis(
    { ledger: LEDGER, time: FOUNDED, cosigners: 1, adminQuorum: 1, limits: DEFAULT_LIMITS },
    [
      { kind: 'admin', name: 'admin', team: 'sim', key: admin.publicKey },
      nodeMember('validator', NODE, { node, cosigner, peerId: 'peer' } as NodeKeys, false),
      submitter('client', client),
    ],
    [admin],
  )
  const event = (fields: object) => utf8(JSON.stringify({ ...EVENT, ...fields }))
  const retention = event({
    ...{
      id: 'retention',
      subject: 'retention',
      ledger: LEDGER,
      type: 'dev.quantum-audit-trail.decision.retention.v1',
    },
    data: { rules: [{ sources: ['*'], types: ['*'], days: 1 }] },
  })
  const entriesOf = (name: string, count: number) =>
    Promise.all(
      Array.from({ length: count }, (_, i) => {
        const subject = SUBJECTS[(count + i) % SUBJECTS.length]
        return signEntry(PAYLOAD_TYPES.event, event({ id: `${name}-${i}`, subject }), client)
      }),
    )
  const tree = new Frontier()
  const steps: Step[] = []
  let state = genesisState(genesis)
  const add = async (block: Block, entries: readonly Entry[], rival: Block) => {
    for (const hash of block.leafHashes) tree.append(hash)
    const checkpoint = { origin: LEDGER, size: tree.size, root: tree.root() }
    const lines = [LEDGER, cosignerName(LEDGER, NODE)].map((name) =>
      signCosignature(cosigner, name, checkpoint, Math.ceil(block.seal.time / 1_000)),
    )
    steps.push({
      block,
      entries,
      rival,
      certificate: assembleCertificate(checkpoint, await Promise.all(lines)),
    })
  }
  await add(genesis.block, [], genesis.block)
  for (let height = 1; height <= HEIGHT_MAX; height++) {
    const place = nextPlace(state, 1, NODE, FOUNDED + 20_000 * height)
    const seal = (entries: readonly Entry[]) =>
      sealBlock(place, entries, [{ keyid: keyId(node.publicKey), signer: node }])
    const entries =
      height === 1
        ? [await signEntry(PAYLOAD_TYPES.decision, retention, admin)]
        : await entriesOf(`${height}`, 1 + ((height * 7) % 4))
    const block = await seal(entries)
    await add(block, entries, await seal(await entriesOf(`rival-${height}`, 1 + (height % 3))))
    state = extend(state, block, entries)
  }
  return { genesis, steps, decision: steps[1]!.block.seal.firstIndex }
}
