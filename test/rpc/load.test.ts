/** Limits on the reads and the memory of callers, on a manual clock. */
import assert from 'node:assert/strict'
import { RPC_LIMITS } from '../../node/rpc/limits.ts'
import { Load } from '../../node/rpc/load.ts'

const LIMITS = {
  ...RPC_LIMITS.load,
  turns: { ...RPC_LIMITS.load.turns, atOnce: 2 },
  costPerSecond: 1_000_000,
  costBurst: 100_000,
  heldBytesMax: 100_000,
  heldForStrangersBytesMax: 50_000,
  heldForOneBytesMax: 30_000,
  staleMs: 1_000,
}

function setUp() {
  let now = 0
  const due: { at: number; fn: () => void }[] = []
  const clock = {
    elapsed: () => now,
    after(ms: number, fn: () => void) {
      due.push({ at: now + ms, fn })
      return () => {}
    },
    soon: (fn: () => void) => void setImmediate(fn),
  }
  const load = new Load(LIMITS, clock)
  const cut: string[] = []
  const take = (name: string, known = false) =>
    load.take({ name, known, connection: name }, () => void cut.push(name))
  const settle = async () => {
    for (let i = 0; i < 50; i++) await new Promise((resolve) => setImmediate(resolve))
  }
  /** Moves the clock, and runs all timers that were due by then. */
  const to = async (ms: number) => {
    now = ms
    for (const timer of due.splice(0)) {
      if (timer.at <= now) timer.fn()
      else due.push(timer)
    }
    await settle()
  }
  return { load, cut, take, settle, to }
}

describe('the load of callers', () => {
  it('is refused as overloaded once one caller, or all unknown ones, use too much memory', () => {
    const { load, take } = setUp()
    const first = take('10.0.0.1')
    first.awaitsNode()
    first.hold(30_000)
    assert.throws(() => first.hold(1), { code: 'overloaded' })
    assert.throws(() => take('10.0.0.1').hold(1), { code: 'overloaded' })
    const second = take('10.0.0.2')
    second.hold(20_000)
    assert.throws(() => take('10.0.0.3').hold(1), { code: 'overloaded' })
    // Some room stays reserved for known callers, and for short answers.
    take('token ci', true).hold(20_000)
    take('10.0.0.3').hold(100, 'few')
    first.release()
    take('10.0.0.3').hold(1)
    assert.ok(load.heldBytes > 40_000 && load.heldBytes < 60_000)
    const flood = () => {
      for (let i = 0; i < 10_000; i++) take('10.0.0.4').awaitsNode()
    }
    assert.throws(flood, { code: 'overloaded' })
  })

  it('does not let one caller spend the budget of the next seconds on shared results', async () => {
    const { take, settle, to } = setUp()
    for (let i = 0; i < 200; i++) void take('pages').pay(50_000)
    await settle()
    let proofs = 0
    for (let i = 0; i < 4; i++) void take('auditor').read(async () => proofs++, true)
    await settle()
    await to(200)
    assert.equal(proofs, 4)
  })

  it('serves the lookups that have arrived during a long turn together, and spreads a flood over turns', async () => {
    const { take, settle } = setUp()
    let proofs = 0
    const turnEnds = new Promise((resolve) => setImmediate(resolve))
    for (let i = 0; i < 20; i++) void take('auditor').read(async () => proofs++, true)
    await turnEnds
    assert.equal(proofs, 16)
    await settle()
    assert.equal(proofs, 20)
  })

  it('drops an answer that its client does not read once it is stale and room is needed', async () => {
    const { cut, take, to } = setUp()
    const stuck = take('10.0.0.1')
    stuck.hold(40_000)
    const working = take('10.0.0.1')
    working.awaitsNode()
    assert.throws(() => working.hold(1), { code: 'overloaded' })
    await to(2_000)
    working.hold(40_000)
    assert.deepEqual(cut, ['10.0.0.1'])
    await to(4_000)
    // This one waits for the node, so it stays.
    assert.throws(() => take('10.0.0.1').hold(1), { code: 'overloaded' })
    assert.equal(cut.length, 1)
  })

  it('drops stale answers of the largest holder when smaller ones need room', async () => {
    const { cut, take, to } = setUp()
    for (const [name, bytes] of [
      ['10.0.0.1', 20_000],
      ['10.0.0.2', 25_000],
    ] as const) {
      take(name).hold(bytes)
    }
    assert.throws(() => take('10.0.0.9').hold(1), { code: 'overloaded' })
    await to(2_000)
    take('10.0.0.3').hold(1)
    assert.deepEqual(cut, ['10.0.0.2'])
    // The largest holder's message now waits for the node, so it stays.
    const working = take('10.0.0.4')
    working.awaitsNode()
    working.hold(28_000)
    assert.throws(() => take('10.0.0.3').hold(1), { code: 'overloaded' })
    assert.deepEqual(cut, ['10.0.0.2'])
  })

  it('keeps a waiting message that holds no bytes', async () => {
    const { load, cut, take, to } = setUp()
    load.take({ name: '10.0.0.1', known: false }, () => void cut.push('idle'), 0)
    await to(2_000)
    const working = take('10.0.0.1')
    working.hold(40_000)
    assert.throws(() => working.hold(1), { code: 'overloaded' })
    assert.deepEqual(cut, [])
  })

  it('limits reads by their cost, and lets callers take turns', async () => {
    const { take, settle, to } = setUp()
    const done: string[] = []
    const read = (name: string, cost: number) =>
      void take(name).read(async (onRead) => {
        onRead(cost)
        done.push(name)
      })
    for (let i = 0; i < 5; i++) read('crowd', 500_000)
    read('alone', 1_000)
    await settle()
    // Two reads run at once. The first has overspent by 400,000, which takes 0.4 s to earn.
    assert.deepEqual(done, ['crowd', 'crowd'])
    await to(300)
    assert.equal(done.length, 2)
    await to(400)
    assert.equal(done.length, 3)
    await to(1_500)
    assert.deepEqual(done.slice(2, 4), ['crowd', 'alone'])
  })

  it('skips reads of callers that have disconnected', async () => {
    const { take, settle } = setUp()
    const burden = take('10.0.0.1')
    let reads = 0
    const answer = burden.read(async () => void reads++)
    burden.release()
    await assert.rejects(answer, { code: 'overloaded' })
    await settle()
    assert.equal(reads, 0)
  })
})
