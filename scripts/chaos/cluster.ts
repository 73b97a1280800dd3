/** Founds and runs the nodes under test, and reads their status. */

import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { NodeStatus } from '../../node/api/results.ts'
import { createClient } from '../../node/client/transport.ts'
import { readKeyFile } from '../../node/crypto/keyfile.ts'
import { opensslSuite } from '../../node/crypto/openssl.ts'
import type { Exit } from '../../node/devnet/child.ts'
import { type Devnet, startDevnet } from '../../node/devnet/devnet.ts'
import { DEVNET_SUBMITTER, nodeNames } from '../../node/devnet/names.ts'
import { planQkd } from '../../node/features/qkd/commands/new-ledger.ts'
import { initCluster } from '../../node/folder/init.ts'
import type { LinkPolicy } from '../../node/links/messages.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import { PrivateNetwork } from './private-network.ts'

export interface ClusterOptions {
  readonly dir: string
  readonly nodes: number
  /** First port on 127.0.0.1. In a private network each node has its own address and ignores this. */
  readonly port: number
  readonly isolated: boolean
  /** Puts a simulated KME into each node. Without it, links use ML-KEM alone. */
  readonly qkd?: LinkPolicy
  /** Called when a node ended by itself. It is then restarted. */
  readonly onCrash: (name: string, exit: Exit) => void
}

const ANSWER_MS = 2_000
const POLL_MS = 100
const RPC_PORT = 8_480
const PEER_PORT = 9_480
export const LEDGER = 'chaos.example/audit'

export class ChaosCluster {
  readonly names: readonly string[]
  readonly devnet: Devnet
  /** Undefined if the nodes share the loopback interface. */
  readonly network: PrivateNetwork | undefined
  /** The founding policy, from before any node ran. */
  readonly policy: string
  /** Key of a submitter who may log any source and type. */
  readonly signer: Signer
  /** The number of nodes needed to elect, order and cosign. */
  readonly quorum: number

  private constructor(devnet: Devnet, network: PrivateNetwork | undefined, policy: string, signer: Signer) {
    this.devnet = devnet
    this.network = network
    this.policy = policy
    this.signer = signer
    this.names = devnet.nodes.map(({ name }) => name)
    // The default of genesis: n − ⌊(n−1)/3⌋ cosigners, never fewer than a majority.
    this.quorum = this.names.length - Math.floor((this.names.length - 1) / 3)
  }

  static async start(options: ClusterOptions): Promise<ChaosCluster> {
    const { dir, onCrash } = options
    const names = nodeNames(options.nodes)
    const network = options.isolated ? await PrivateNetwork.open(names) : undefined
    const { policy } = await initCluster({
      dir,
      ledger: LEDGER,
      nodes: names.map((name, i) => {
        const host = network?.host(name) ?? '127.0.0.1'
        const ports = network
          ? { rpcPort: RPC_PORT, peerPort: PEER_PORT }
          : { rpcPort: options.port + 2 * i, peerPort: options.port + 2 * i + 1 }
        return { name, team: `team-${name}`, host, rpcHost: host, ...ports }
      }),
      token: { name: 'chaos', role: 'admin', sources: ['*'], types: ['*'] },
      submitterKey: DEVNET_SUBMITTER,
      ...(options.qkd && { features: [planQkd({ mode: options.qkd })] }),
    })
    const devnet = await startDevnet({
      dir,
      restart: true,
      onExit: onCrash,
      ...(network && { through: (name: string) => network.through(name) }),
    })
    const { alg, seed } = await readKeyFile(join(dir, `${DEVNET_SUBMITTER}.key`))
    return new ChaosCluster(devnet, network, policy, opensslSuite.signer(alg, seed))
  }

  url(name: string): string {
    return this.devnet.nodes.find((node) => node.name === name)!.rpc
  }

  /** Reads a node's status; undefined if it does not answer. */
  async status(name: string): Promise<NodeStatus | undefined> {
    const client = createClient(this.url(name), { timeoutMs: ANSWER_MS })
    return client.call<NodeStatus>('node.status').catch(() => undefined)
  }

  async statuses(): Promise<readonly (NodeStatus | undefined)[]> {
    return Promise.all(this.names.map((name) => this.status(name)))
  }

  /** Waits for `probe`. Resolves to true once it holds, to false after `timeoutMs`. */
  async until(probe: () => Promise<boolean>, timeoutMs: number): Promise<boolean> {
    const deadline = performance.now() + timeoutMs
    while (!(await probe())) {
      if (performance.now() > deadline) return false
      await sleep(POLL_MS)
    }
    return true
  }

  /** Stops every node and releases the namespaces. */
  async stop(): Promise<void> {
    // A process stopped by SIGSTOP does not handle SIGTERM.
    for (const name of this.names) await this.devnet.kill(name, 'SIGCONT')
    await this.devnet.stop()
    this.network?.close()
  }
}
