/** A cluster of simulated nodes in which nothing fails by itself, for tests of a single matter. */
import { equal } from 'node:assert/strict'
import { useNativeCode } from '../../node/crypto/native.ts'
import { Random } from '../consensus/sim/random.ts'
import { castOf } from './cast.ts'
import { Client } from './clients.ts'
import { History } from './history.ts'
import { Judge } from './judge.ts'
import { EPOCH } from './life.ts'
import { SimNetwork } from './network.ts'
import { SimNode } from './node.ts'
import { standInSuite } from './suite.ts'
import { Timeline } from './timeline.ts'
import { Transcript } from './transcript.ts'

const ANNOUNCED_MS = 30_000

export async function calmCluster(size: number, seed = 1) {
  useNativeCode()
  const timeline = new Timeline()
  let skippedMs = 0
  const random = new Random(seed)
  const cast = await castOf(size, 0, standInSuite, false)
  const judge = new Judge(cast.genesis, cast.suite, false, () => EPOCH + skippedMs + timeline.now)
  const shared = { timeline, random, judge, transcript: new Transcript(seed, () => timeline.now) }
  const network = new SimNetwork(cast.names, shared)
  const pace = { syncMaxMs: 5, readMaxMs: 0, verifyMaxMs: 0 }
  const world = {
    ...shared,
    cast,
    network,
    pace,
    lies: false,
    suspended: false,
    accomplices: () => [],
    stops: {},
    lieCounts: {},
    hints: () => [],
  }
  const nodes = cast.names.map((name) => new SimNode(name, true, world))
  for (const { clock } of nodes) clock.fractions = new Random(seed)
  const history = new History(() => timeline.now)
  const fail = (finding: string) => judge.fail(finding)
  const client = new Client('client-0', cast.clients[0]!, {
    timeline,
    random,
    nodes,
    history,
    thinkMaxMs: 300,
    fail,
  })
  /** Until `done`, at most for so many simulated milliseconds: whether it came to that. */
  const until = async (ms: number, done: () => boolean) => {
    const end = timeline.now + ms
    while (!done()) {
      const event = timeline.next(end)
      if (event === undefined) break
      event.run()
      await new Promise((resolve) => setImmediate(resolve))
    }
    equal(judge.violation, undefined)
    return done()
  }
  // Asked after every step. The status of a node looks at all members, which takes most of the time if there are many.
  const leader = () => nodes.find(({ raft }) => raft?.role === 'leader')
  /** Whether an entry that comes to this node becomes final within twenty seconds, if it is sent again and again. */
  const logs = async (node: SimNode) => {
    let final = false
    const send = async () => {
      while (!final && !client.stopped) final = await client.log(node, 'final')
    }
    client.stopped = false
    void send()
    await until(20_000, () => final)
    client.stopped = true
    return final
  }
  /** From now on it is so much later for everybody, but nothing has happened meanwhile. */
  const skip = async (ms: number) => {
    skippedMs += ms
    for (const node of nodes) node.clock.jump(skippedMs)
    // A block's time follows what the validators have heard of each other's clocks.
    await until(ANNOUNCED_MS, () => false)
  }
  /** From now on, a node may log errors. */
  const expectErrors = () => Object.assign(world, { lies: true })
  return { expectErrors, nodes, until, leader, logs, skip, cast, timeline, random, network }
}
