/** The admins decide how long entries are kept, the nodes prune, and another node joins when nobody has all content. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { Pruning } from '../../node/features/retention/pruning.ts'
import { DECISION_TYPES } from '../../node/features/retention/rules.ts'
import { NOTHING_PRUNED, type PruningState } from '../../node/features/retention/state-file.ts'
import type { Clock } from '../../node/platform/clock.ts'
import { logFilesOf } from '../../node/sinks/tiles/log-file.ts'
import { utf8 } from '../../src/bytes.ts'
import type { Signer } from '../../src/crypto/suite.ts'
import type { JsonObject } from '../../src/json.ts'
import { signEntry } from '../../src/ledger/entry.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { sealOf } from '../../src/light/block-leaves.ts'
import { openLog } from '../../src/light/open-log.ts'
import { calmCluster } from './calm-cluster.ts'
import { LEDGER } from './cast.ts'
import type { SimNode } from './node.ts'
import { listeningLogger } from './silent.ts'

const DAY_MS = 86_400_000
const ENTRIES = 600
const AT_ONCE = 100

describe('a cluster that prunes old entries', () => {
  it('keeps what proves them, and lets a new node join', async function () {
    this.timeout(120_000)
    const { nodes, until, leader, logs, skip, cast, timeline } = await calmCluster(4)
    const [first, second, third, late] = nodes as [SimNode, SimNode, SimNode, SimNode]
    const early = [first, second, third]
    for (const node of early) node.start()
    ok(await until(10_000, () => leader() !== undefined))
    const eventOf = (type: string, subject: string, data: JsonObject) => ({
      specversion: '1.0',
      id: `${subject} ${timeline.now}`,
      source: `//${LEDGER}/test`,
      type,
      subject,
      time: new Date(first.clock.now()).toISOString(),
      datacontenttype: 'application/json',
      ledger: LEDGER,
      data,
    })
    /** Until the entries are final. */
    const submit = async (payloadType: string, events: readonly JsonObject[], ...signers: Signer[]) => {
      let final = 0
      for (const event of events) {
        const entry = await signEntry(payloadType, utf8(JSON.stringify(event)), ...signers)
        void first.ledger!.submit(entry, 'final', 10_000).then(({ status }) => {
          if (status === 'final') final++
        })
      }
      ok(await until(20_000, () => final === events.length))
    }
    for (let logged = 0; logged < ENTRIES; logged += AT_ONCE) {
      const subjects = Array.from({ length: AT_ONCE }, (_, i) => `build ${logged + i}`)
      const events = subjects.map((subject) => eventOf('dev.sim.build', subject, {}))
      await submit(PAYLOAD_TYPES.event, events, cast.clients[0]!)
    }
    await skip(2 * DAY_MS)
    const decide = (type: string, subject: string, data: JsonObject) =>
      submit(PAYLOAD_TYPES.decision, [eventOf(type, subject, data)], ...cast.admins)
    const all = { sources: ['*'], types: ['*'] }
    await decide(DECISION_TYPES.hold, 'case-1', { ...all, reason: 'A lawsuit.' })
    await decide(DECISION_TYPES.rules, 'retention', { rules: [{ ...all, days: 1 }] })
    ok(await logs(first))
    const recorded: JsonObject[] = []
    const prunings = early.map((node) => pruningOf(node, clockOf(node), recorded))
    const isAllFinal = ({ ledger }: SimNode) =>
      ledger!.view().status.finalSize === leader()?.ledger?.view().status.size
    const prune = async () => {
      ok(await until(10_000, () => early.every(isAllFinal)))
      let done = 0
      for (const pruning of prunings) {
        void pruning
          .look()
          .then(() => pruning.prune(new AbortController().signal))
          .then(() => done++)
      }
      ok(await until(120_000, () => done === prunings.length))
    }
    await prune()
    deepEqual(recorded, [], 'the hold keeps everything')
    await decide(DECISION_TYPES.release, 'case-1', {})
    ok(await until(10_000, () => early.every(isAllFinal)))
    const [, , interrupted] = prunings
    void interrupted!.look().then(() => interrupted!.prune(new AbortController().signal))
    // The power fails in the middle of a round.
    await until(30, () => false)
    equal(recorded.length, 0)
    third.crash(true)
    third.start()
    ok(await until(20_000, () => third.ledger !== undefined))
    prunings[2] = pruningOf(third, clockOf(third), recorded)
    await prune()
    equal(recorded.length, 3)
    ok(prunings.every(({ state }) => state.entries > 200 && state.next[1]! > 1))
    await prune()
    equal(recorded.length, 3, 'a round is due once a day')

    const { policy } = first.ledger!.view()
    const log = { read: logFilesOf(first.ledger!), policy, suite: cast.suite, now: () => first.clock.now() }
    let begin = 0
    void openLog(log).then(async (opened) => {
      const leaf = await opened.firstLeaf(() => true)
      await opened.submitters(leaf)
      const { value: block } = await opened.blocks(leaf).next()
      begin = sealOf(block!).firstIndex
    })
    ok(await until(10_000, () => begin > 0), 'a mirror begins after what was pruned')
    ok(begin >= first.ledger!.minimumIndex())

    // While they run, their memory still has the newest blocks as they were.
    for (const node of early) node.crash(true)
    for (const node of early) node.start()
    ok(await until(20_000, () => leader() !== undefined))
    late.start()
    const isThere = () => late.ledger?.view().status.finalSize === first.ledger!.view().status.finalSize
    ok(await until(60_000, isThere), `the new node comes to ${late.ledger?.view().status.height}`)
    await rejects(late.ledger!.entry({ index: 300 }), { code: 'pruned' })
    ok(await logs(late))
    ok(
      late.ledger!.minimumIndex() > 0,
      'it has pruned nothing itself, and says where the whole content begins',
    )
    late.crash(true)
    late.start()
    ok(await until(20_000, () => late.ledger !== undefined))
    ok(await logs(late))

    function clockOf({ clock }: SimNode): Clock {
      const after = (ms: number, fire: () => void) => {
        const event = timeline.after(ms, fire)
        return () => {
          event.cancelled = true
        }
      }
      return {
        now: () => clock.now(),
        elapsed: () => clock.elapsed(),
        after,
        every: () => () => {},
        soon: (fire) => void after(0, fire),
      }
    }
  })
})

function pruningOf(node: SimNode, clock: Clock, recorded: JsonObject[]): Pruning {
  let state: PruningState = NOTHING_PRUNED
  return new Pruning({
    name: node.name,
    ledger: LEDGER,
    clock,
    logger: listeningLogger(() => {}),
    outbox: { record: async (event) => void recorded.push(event), size: 0 },
    pruner: node.ledger!,
    reader: node.ledger!,
    readState: async () => state,
    writeState: async (written) => {
      state = written
    },
  })
}
