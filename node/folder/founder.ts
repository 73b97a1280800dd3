/**
 * What a node brings into a new ledger, and what its folder gets once genesis exists. `qat ledger init` does both for all nodes in
 * one place. In a ceremony, each team does it for its own node.
 */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { keyId } from '../../src/crypto/keys.ts'
import type { JsonObject } from '../../src/json.ts'
import type { Genesis } from '../../src/ledger/genesis.ts'
import type { Member } from '../../src/ledger/member.ts'
import type { TokenRecord } from '../rpc/tokens.ts'
import { createStore } from '../store/open-store.ts'
import { makeGatewayKey, makeIdentity, readEd25519Key } from './identity.ts'
import { FILES, writeGenesis, writeNodeConfig } from './layout.ts'
import { gatewayRecord, learnerRecord, multiaddrOf, type NodePlace } from './node-record.ts'

export interface ClusterNode extends NodePlace {
  readonly name: string
  readonly team: string
  /** Address that the node binds for JSON-RPC. Others reach it at `host`. */
  readonly rpcHost: string
  /** Address that the node binds for peers. By default `rpcHost`. */
  readonly bind?: string
}

/** What a feature adds to the nodes of a new ledger. */
export interface FeaturePlan {
  /** The feature's name, and its field in qat.yaml. */
  readonly name: string
  /** Further ports of a node, by who connects to them. `place` is the node's index. */
  readonly ports: (node: ClusterNode, place: number) => Readonly<Record<string, number>>
  /** Writes the feature's files for a node into the ledger's folder `dir` and into DIR/<name>. Undefined if the node does not get the feature. */
  readonly createFiles?: (dir: string, node: ClusterNode, place: number) => Promise<FeatureFiles | undefined>
  readonly connect?: ConnectFeature
  /** Arguments of `qat start` for the first node of a devnet, whenever it starts. */
  readonly startArgs?: readonly string[]
}

interface FeatureFiles {
  /** The feature's field in qat.yaml. */
  readonly config: JsonObject
  /** What the same feature of the other nodes must know. It is public. */
  readonly shared: JsonObject
}

/**
 * Completes the feature's files of the node `name` in DIR/<name>, once it is known what each node shares, by its name. Throws
 * FormatError if another node's part is malformed.
 */
type ConnectFeature = (dir: string, name: string, shared: ReadonlyMap<string, JsonObject>) => Promise<void>

/** A feature whose nodes must know something of one another. */
export interface SharedFeature {
  readonly name: string
  readonly connect: ConnectFeature
  /** Says for people what a node shares. Throws FormatError. */
  readonly describe: (node: string, shared: JsonObject) => Promise<string>
}

export interface Founder {
  /** The validator and its gateway. */
  readonly members: readonly Member[]
  /** What features share with the other nodes, by feature. */
  readonly shared: Readonly<Record<string, JsonObject>>
}

export interface FounderOptions {
  /** The node's index among those that are made in this folder. */
  readonly place?: number
  /** Adds an Ed25519 key to its record. */
  readonly hybrid?: boolean
  /** Encrypts the private keys. */
  readonly passphrase?: string
  readonly features?: readonly FeaturePlan[]
}

/** Makes DIR/<name> with the node's keys and configuration. Keeps keys that are there. */
export async function makeFounder(
  dir: string,
  node: ClusterNode,
  { place = 0, hybrid = false, passphrase, features = [] }: FounderOptions,
): Promise<Founder> {
  const folder = join(dir, node.name)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const learner = learnerRecord(node, await makeIdentity(folder, passphrase), node)
  const ed25519 = hybrid ? await readEd25519Key(folder, passphrase) : {}
  const gateway = gatewayRecord(node, await makeGatewayKey(folder, passphrase))
  const configs: Record<string, JsonObject> = {}
  const shared: Record<string, JsonObject> = {}
  for (const { name, createFiles } of features) {
    const made = await createFiles?.(dir, node, place)
    if (!made) continue
    configs[name] = made.config
    shared[name] = made.shared
  }
  await writeNodeConfig(folder, {
    name: node.name,
    listen: [multiaddrOf(node.bind ?? node.rpcHost, node.peerPort)],
    rpc: { host: node.rpcHost, port: node.rpcPort, ...(node.tls && { tls: node.tls }) },
    features: configs,
  })
  return { members: [{ ...learner, ...ed25519, kind: 'validator' }, gateway], shared }
}

export interface Founding {
  readonly genesis: Genesis
  /** By the names of their nodes. */
  readonly founders: ReadonlyMap<string, Pick<Founder, 'shared'>>
  readonly connect: readonly { readonly name: string; readonly connect?: ConnectFeature }[]
  readonly tokens?: readonly TokenRecord[]
}

/** Completes DIR/<name>, so that the node can start. Can be repeated after an interruption. */
export async function completeNode(
  dir: string,
  name: string,
  { genesis, founders, connect, tokens = [] }: Founding,
): Promise<void> {
  const folder = join(dir, name)
  for (const feature of connect) {
    const shared = new Map<string, JsonObject>()
    for (const [node, founder] of founders) {
      const part = founder.shared[feature.name]
      if (part) shared.set(node, part)
    }
    if (shared.has(name)) await feature.connect?.(dir, name, shared)
  }
  const { nodeKey, cosignerKey } = genesis.membership.nodeByName.get(name)!
  await createStore(join(folder, FILES.store), genesis.block.bytes, {
    name,
    keys: [keyId(nodeKey), keyId(cosignerKey)],
  })
  // Genesis comes last: a folder that has it is complete.
  await writeGenesis(folder, genesis.block.bytes, tokens)
}
