/** A ledger of one node inside the test process, with the token of an admin. */
import { foundingLimits } from '../../src/ledger/genesis.ts'
import { RULES } from '../../src/ledger/rules.ts'
import { startCluster, type TestCluster } from './cluster.ts'
import { freePorts } from './free-ports.ts'

/** @param prepare gets the node's folder before the node starts */
export async function startSingleNode(
  prepare?: (dir: string) => Promise<unknown>,
  openReads = true,
  rules = RULES,
): Promise<TestCluster> {
  const [peerPort, rpcPort] = (await freePorts(2)) as [number, number]
  const host = '127.0.0.1'
  const cluster = await startCluster({
    nodes: [{ name: 'alpha', team: 'team-alpha', host, peerPort, rpcHost: host, rpcPort }],
    token: { name: 'tester', role: 'admin', sources: ['*'], types: ['*'] },
    start: false,
    openReads,
    limits: foundingLimits(rules),
  })
  try {
    await prepare?.(cluster.folder('alpha'))
    await cluster.start('alpha')
    await cluster.settled()
    return cluster
  } catch (error) {
    await cluster.close()
    throw error
  }
}
