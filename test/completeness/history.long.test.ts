/** A simulated ledger that has pruned activates protocol version 2, indexes its past, and goes on pruning. */
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { DECISION_TYPES } from '../../node/features/retention/rules.ts'
import { utf8 } from '../../src/bytes.ts'
import { keyId } from '../../src/crypto/keys.ts'
import { encodeChange } from '../../src/ledger/change.ts'
import { encodeEnvelope, signEnvelope } from '../../src/ledger/dsse.ts'
import { decodeEntry, signEntry } from '../../src/ledger/entry.ts'
import { epochStartAfter } from '../../src/ledger/epoch.ts'
import { encodeEpochPayload } from '../../src/ledger/epoch-record.ts'
import { PAYLOAD_TYPES } from '../../src/ledger/payload-types.ts'
import { calmCluster } from '../sim/calm-cluster.ts'
import { LEDGER } from '../sim/cast.ts'
import { epochsOf, provenIndexes } from '../sim/judge-epochs.ts'
import type { SimNode } from '../sim/node.ts'

const DAY_MS = 86_400_000
/** More than a tile, because the blocks of the last one are not pruned. */
const PER_DAY = 260
const RULES = [{ sources: ['*'], types: ['*'], days: 3 }]

describe('epochs on a ledger that has pruned', function () {
  this.timeout(300_000)
  let world: Awaited<ReturnType<typeof calmCluster>>
  let [first, second, third, late]: SimNode[] = []
  let early: SimNode[]
  let ids = 0
  let decision: number
  /** For each day: when it began, and the entry with the subject `web`. */
  const days: { from: number; index: number; height: number }[] = []

  /** Runs the simulation until the work is done. */
  async function settle<T>(work: Promise<T>, ms = 60_000): Promise<T> {
    let isDone = false
    const end = () => {
      isDone = true
    }
    work.then(end, end)
    ok(await world.until(ms, () => isDone), 'it did not end in time')
    return work
  }
  const submit = async (payloadType, fields, ...signers) => {
    const event = {
      ...{ specversion: '1.0', id: `${ids++}`, source: '/ci', datacontenttype: 'application/json', data: {} },
      ...{ time: new Date(first.clock.now()).toISOString(), ledger: LEDGER, ...fields },
    }
    const entry = await signEntry(payloadType, utf8(JSON.stringify(event)), ...signers)
    return first.ledger!.submit(entry, 'final', 20_000)
  }
  const decide = async (data) => {
    const fields = { type: DECISION_TYPES.rules, subject: 'retention', data }
    decision = (await settle(submit(PAYLOAD_TYPES.decision, fields, ...world.cast.admins))).index!
    await together()
  }
  const together = async () => {
    const sizes = () => world.nodes.flatMap(({ ledger }) => ledger?.view().status ?? [])
    const isEven = () => new Set(sizes().flatMap(({ size, finalSize }) => [size, finalSize])).size === 1
    ok(await world.until(60_000, isEven))
  }
  async function workDay() {
    const from = first.clock.now() - 1_000
    const log = (subject) => submit(PAYLOAD_TYPES.event, { type: 'build', subject }, world.cast.clients[0])
    const { index, height } = await settle(log('web'))
    await settle(Promise.all(Array.from({ length: PER_DAY }, (_, i) => log(`job ${i}`))))
    days.push({ from, index: index!, height: height! })
    await world.skip(DAY_MS)
  }
  /** As the retention feature does, for the block with a day's first entry. */
  async function prune(node: SimNode, day: number) {
    const { height } = days[day]!
    const rules = { until: Number.POSITIVE_INFINITY, isDue: () => true, decision }
    equal((await settle(node.ledger!.prune(height, rules)))?.entries, 1)
    await settle(node.completeness!.rows.pruned(height))
  }
  const inquiry = (from: number, to: number) => ({
    questions: [{ subject: 'web' }],
    from: days[from]!.from,
    to: days[to]!.from + 60_000,
  })
  const proven = (node, from: number, to: number) => settle(provenIndexes(node, inquiry(from, to)))
  const logged = (from: number, to: number) => days.slice(from, to + 1).map(({ index }) => index)
  const epochs = (node: SimNode) => node.ledger?.view().cluster.epochs?.count
  const restart = async (nodes: readonly SimNode[]) => {
    for (const node of nodes) node.crash(true)
    for (const node of nodes) node.start()
    ok(await world.until(30_000, () => nodes.every(({ ledger }) => ledger) && world.leader() !== undefined))
  }

  before(async () => {
    world = await calmCluster(4)
    ;[first, second, third, late] = world.nodes
    early = [first, second, third]
    for (const node of world.nodes) node.rules = 2
    await restart(early)
    await decide({ rules: RULES })
    for (let day = 0; day < 5; day++) await workDay()
    // The nodes have different tombstones.
    await prune(first, 0)
    await prune(first, 1)
    await prune(second, 0)
  })

  it('start after everything that a node may have pruned, and pruning waits for them', async () => {
    equal((await settle(first.completeness!.closer.close(undefined, 0))).active, false)
    // Without this node's signature there is no quorum.
    await settle(third.completeness!.stop())
    const { cosigners, adminQuorum, admins } = world.cast.genesis.membership
    const change = {
      ledger: LEDGER,
      sequence: 1,
      cosigners,
      adminQuorum,
      what: { put: admins[0]! },
      rules: 2,
    }
    const entry = await signEntry(PAYLOAD_TYPES.change, encodeChange(change), ...world.cast.admins)
    await settle(first.ledger!.submit(entry, 'final', 20_000))
    await together()
    await prune(first, 2)
    await world.until(20_000, () => false)
    await rejects(prune(first, 3), { code: 'not-final' })
    ok(first.completeness!.progress.overdueMs > 10_000)

    await restart([third])
    ok(await world.until(60_000, () => early.every((node) => epochs(node) === 2)))
    for (const node of early) deepEqual(await proven(node, 3, 4), logged(3, 4))
    const { earliest } = await settle(epochsOf(first, inquiry(0, 4)))
    ok(earliest > days[2]!.from && earliest < days[3]!.from)
    await rejects(proven(first, 2, 4), { code: 'incomplete' })
    ok(await world.until(5_000, () => first.completeness!.progress.overdueMs === 0))
  })

  it('end at midnight although nothing is recorded', async () => {
    await world.skip(DAY_MS)
    ok(await world.until(30_000, () => early.every((node) => epochs(node) === 3)))
    const { height } = first.ledger!.view().status
    await world.until(20_000, () => false)
    equal(first.ledger!.view().status.height, height)
  })

  it('keep their rows if the admins say so, and a new validator fetches them', async () => {
    await decide({ rules: RULES, keepRows: true })
    for (const node of early) await prune(node, 3)
    await restart(early)
    late.start()
    ok(await world.until(60_000, () => epochs(late) === 3))
    await rejects(settle(late.ledger!.entry({ index: days[3]!.index })), { code: 'pruned' })
    // The first node that it asks has a corrupt file.
    const file = first.epochFiles.get('0.rows')!
    first.epochFiles.set('0.rows', file.with(2_000, file[2_000]! ^ 1))
    ok(await world.until(60_000, () => late.epochFiles.has('0.rows')))
    deepEqual(late.epochFiles.get('0.rows'), file)
    deepEqual(await proven(late, 3, 4), logged(3, 4))
    ok(
      await world.until(700_000, () => first.completeness!.rows.counts.fetched === 1),
      'no repair without a read',
    )
  })

  it('are signed by that validator', async () => {
    third.crash(false)
    ok(await world.logs(late))
    equal((await settle(late.completeness!.closer.close(undefined, 50_000))).closed, true)
    await restart([third])
    await together()
  })

  it('lose their rows otherwise, and the node says which are gone', async () => {
    await decide({ rules: RULES })
    ok(await world.until(30_000, () => world.nodes.every(({ epochFiles }) => !epochFiles.has('0.rows'))))
    const numbers = async (node: SimNode) => {
      const { epochs, gone } = await settle(epochsOf(node, inquiry(3, 4)))
      return [gone.map(({ number }) => number), epochs.map(({ record }) => record.number)]
    }
    deepEqual(await numbers(first), [[0], [1]])
    await prune(first, 4)
    equal(first.epochFiles.has('1.rows'), false)
    await restart([first])
    deepEqual(await numbers(first), [[0, 1], []])
    deepEqual(await proven(second, 4, 4), logged(4, 4))
  })

  it('end at most once a minute after many requests', async () => {
    const close = (timeoutMs: number) =>
      settle(second.completeness!.closer.close(undefined, timeoutMs), 90_000)
    let answer = await close(10_000)
    for (let i = 0; answer.closed && i < 40; i++) answer = await close(10_000)
    ok(!answer.closed && answer.waitMs! > 30_000 && answer.waitMs! <= 60_000, JSON.stringify(answer))
    equal((await close(60_000)).closed, true)
  })

  it('are no longer signed by a node that finds a false record in the ledger', async () => {
    const { leaves, blocks } = first.ledger!.epochs
    await together()
    const { record: newest, index } = (await settle(leaves.newest()))!
    const start = epochStartAfter(newest, await settle(blocks.timeOf(newest.end - 1)))
    const record = { ...newest, ...start, end: index, opened: newest.after }
    const quorum = early.map(({ keys }) => ({ keyid: keyId(keys.node.publicKey), signer: keys.node }))
    const payload = encodeEpochPayload({ ledger: LEDGER, record })
    const leaf = decodeEntry(encodeEnvelope(await signEnvelope(PAYLOAD_TYPES.epoch, payload, quorum)))
    world.expectErrors()
    equal((await settle(first.ledger!.submit(leaf, 'final', 20_000))).status, 'final')
    const differs = ({ epochFiles }: SimNode) => epochFiles.has(`${record.number}.differs`)
    ok(await world.until(30_000, () => world.nodes.every(differs)))
    await restart(world.nodes)
    await world.skip(DAY_MS)
    ok(await world.logs(first), 'the ledger goes on')
    equal(epochs(first), record.number + 1)
  })
})
