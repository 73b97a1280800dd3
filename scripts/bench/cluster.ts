/** Runs the nodes under test, each as a process on this machine, and reads their status. */
import { rm } from 'node:fs/promises'
import type { NodeStatus } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { readKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import { type Devnet, type DevnetNode, type DevnetOptions, startDevnet } from '../../node/devnet/devnet.ts'
import { RPC_LIMITS } from '../../node/rpc/limits.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { sum } from './figures.ts'
import { bytesIn } from './folder.ts'
import { LeanPool } from './lean-http.ts'
import type { Outcome } from './load.ts'

export class BenchCluster {
  readonly devnet: Devnet
  /** Key of a submitter who may log any source and type. */
  readonly signer: Signer
  readonly urls: readonly string[]
  /** Calls per second in the latest closed loop of each workload, by its name. */
  readonly rates = new Map<string, number>()

  private constructor(devnet: Devnet, signer: Signer) {
    this.devnet = devnet
    this.signer = signer
    this.urls = devnet.nodes.map(({ rpc }) => rpc)
  }

  static async start(options: DevnetOptions): Promise<BenchCluster> {
    const devnet = await startDevnet({ logLevel: 'warn', ...options })
    return new BenchCluster(devnet, await signerAt(devnet.keyPath))
  }

  get nodes(): readonly DevnetNode[] {
    return this.devnet.nodes
  }

  async leader(): Promise<DevnetNode | undefined> {
    const { leader } = await statusOf(this.urls[0]!)
    return this.nodes.find(({ name }) => name === leader)
  }

  /** The number of leaves, with two or three for each block. */
  async size(): Promise<number> {
    return (await statusOf(this.urls[0]!)).size
  }

  /** The mean size of the nodes' directories. */
  async storedBytes(): Promise<number> {
    return sum(await Promise.all(this.nodes.map(({ dir }) => bytesIn(dir)))) / this.nodes.length
  }

  async stop(): Promise<void> {
    await this.devnet.stop()
  }

  /** Stops the nodes and removes their folders. */
  async remove(): Promise<void> {
    await this.stop()
    await rm(this.devnet.dir, { recursive: true, force: true })
  }
}

export async function signerAt(path: string): Promise<Signer> {
  const { seed, alg } = await readKeyFile(path)
  const signer = opensslSuite.signer(alg, seed)
  seed.fill(0)
  return signer
}

export async function statusOf(rpc: string): Promise<NodeStatus> {
  return createClient(rpc).call<NodeStatus>('node.status')
}

/** Leaves room for the bench's calls for status and metrics. Above its limit, a node would close busy connections. */
const CONNECTIONS_PER_NODE = RPC_LIMITS.connections.perAddressMax - 24

/** Makes a client that submits prepared requests to these nodes and interprets the answers. */
export function submitter(urls: readonly string[]) {
  const pool = new LeanPool(urls, urls.length * CONNECTIONS_PER_NODE)
  return {
    submit: async (request: Buffer): Promise<Outcome> => outcomeOf(await pool.call(request)),
    close: () => pool.close(),
  }
}

/** Resolves once each of the prepared requests has reached its stage. */
export async function submitEach(
  urls: readonly string[],
  requests: readonly Buffer[],
  clients: number,
): Promise<void> {
  const { submit, close } = submitter(urls)
  const waiting = requests.values()
  const client = async (): Promise<void> => {
    for (const request of waiting) {
      let outcome = await submit(request)
      while (outcome === 'later') outcome = await submit(request)
      if (outcome !== 'done') throw new Error(`An entry failed: ${outcome.failed}`)
    }
  }
  await Promise.all(Array.from({ length: clients }, client)).finally(close)
}

interface Answer {
  readonly result?: { readonly status: string }
  readonly error?: { readonly message: string; readonly data?: { readonly retryAfterMs?: number } }
}

/**
 * Returns `done` if the entry reached the requested stage, `later` if the node refused it with a retry time
 * (back-pressure), else an error.
 */
export function outcomeOf(body: string): Outcome {
  const { result, error } = JSON.parse(body) as Answer
  if (result && result.status !== 'pending') return 'done'
  if (error?.data?.retryAfterMs !== undefined) return 'later'
  return { failed: error?.message ?? 'stayed pending' }
}
