/** Which source an observer follows, if some of them fail, lie or keep back what they have. */
import assert from 'node:assert/strict'
import { Following, type FollowingPorts } from '../../node/ledger/sync/following.ts'
import { Unanswered } from '../../node/ledger/sync/puller.ts'
import type { Source } from '../../node/ledger/sync/source.ts'
import { FRAME } from '../../node/net/network.ts'
import { createLogger } from '../../node/platform/logger.ts'
import { encodeSyncAnswer, type SyncAnswer } from '../../src/light/sync.ts'
import { encodeEntryBundle } from '../../src/merkle/tiles.ts'
import { ManualClock } from '../support/manual-clock.ts'

describe('an observer', () => {
  /** Of a ledger in which each block has one leaf. */
  const place = (first: (clock: ManualClock) => Partial<Source>) => {
    const clock = new ManualClock()
    const tip = { height: 0, size: 0 }
    const ledger = { size: 3 }
    const honest = (name: string): Source => ({
      name,
      async wait(size, timeoutMs) {
        if (ledger.size <= size && timeoutMs > 0)
          await new Promise<void>((go) => void clock.after(timeoutMs, go))
        return { size: ledger.size, aliveMs: 0 }
      },
      sync: async (from) => {
        const blocks = Array.from({ length: ledger.size - from + 1 }, () => Uint8Array.of(1))
        return encodeSyncAnswer({ certificate: 'all', path: [], blocks })
      },
      submit: async () => {},
    })
    const sources = [{ ...honest('first'), ...first(clock) }, honest('second')]
    let fatal: unknown
    const ports = {
      sources,
      clock,
      // Chooses the first of those that it may choose.
      random: () => 0,
      store: { tip },
      puller: {
        async receive(_name: string, _from: number, { certificate, blocks }: SyncAnswer) {
          if (certificate === 'forged') throw new Unanswered('forged')
          tip.height += blocks.length
          tip.size = tip.height
        },
        isPeersFault(error: unknown) {
          if (!(error instanceof Unanswered)) fatal = error
          return error instanceof Unanswered
        },
      },
      logger: createLogger('test', 'silent'),
    } as unknown as FollowingPorts
    const following = new Following(ports)
    following.start()
    const pass = async (seconds: number) => {
      for (let i = 0; i < 10 * seconds; i++) await clock.pass(100)
      assert.equal(fatal, undefined)
    }
    return { following, tip, ledger, pass }
  }

  it('stays with a source that tells it of each block', async () => {
    const { following, tip, ledger, pass } = place(() => ({}))
    await pass(1)
    assert.equal(tip.size, 3)
    for (let i = 0; i < 5; i++) {
      ledger.size++
      await pass(6)
      assert.deepEqual([tip.size, following.source], [ledger.size, 'first'])
    }
    following.stop()
  })

  it('is behind until it has what its source had at first', async () => {
    const { following, tip, ledger, pass } = place((clock) => ({
      async sync() {
        await new Promise<void>((go) => void clock.after(1_000, go))
        return encodeSyncAnswer({ certificate: 'all', path: [], blocks: [Uint8Array.of(1)] })
      },
    }))
    assert.equal(following.isBehind, true)
    await pass(2)
    assert.deepEqual([tip.size, following.source, following.isBehind], [1, 'first', true])
    await pass(2)
    assert.deepEqual([tip.size, following.isBehind], [3, false])
    // A new block is no reason to send its readers away.
    ledger.size++
    await pass(0.5)
    assert.deepEqual([tip.size, following.isBehind], [3, false])
    following.stop()
  })

  it('hands on many entries, but few at a time', async () => {
    const submitted = new Set<number>()
    let open = 0
    let most = 0
    const { following, pass } = place((clock) => ({
      async submit([leaf]) {
        most = Math.max(most, ++open)
        await new Promise<void>((go) => void clock.after(100, go))
        open--
        submitted.add(leaf[0]!)
      },
    }))
    const leaves = Array.from({ length: 200 }, (_, i) => Uint8Array.of(i))
    following.send('source', FRAME.forward, encodeEntryBundle(leaves))
    await pass(2)
    assert.deepEqual([submitted.size, most], [200, 32])
    following.stop()
  })

  it('does not believe for long that entries become final if it hears so from itself alone', async () => {
    let validators = true
    const { following, pass } = place((clock) => ({
      // An observer that follows this one.
      async wait(_size, ms) {
        await new Promise<void>((go) => void clock.after(ms, go))
        const { aliveMs } = following
        return { size: 3, ...(validators ? { aliveMs: 0 } : aliveMs !== undefined && { aliveMs }) }
      },
    }))
    await pass(60)
    assert.ok(following.aliveMs! < 10_000)
    validators = false
    await pass(20)
    assert.ok(following.aliveMs! > 15_000)
    await pass(20)
    assert.deepEqual([following.aliveMs, following.source], [undefined, 'first'])
    following.stop()
  })

  const BAD: Record<string, (clock: ManualClock) => Partial<Source>> = {
    'cannot be reached': () => ({ wait: () => Promise.reject(new Error('refused')) }),
    'has no seat': () => ({
      wait: async (_, ms) => (ms > 0 ? Promise.reject(new Error('no seat')) : { size: 0 }),
    }),
    'never answers': () => ({ wait: () => new Promise(() => {}) }),
    'shows forged blocks': () => ({
      sync: async () => encodeSyncAnswer({ certificate: 'forged', path: [], blocks: [Uint8Array.of(1)] }),
    }),
    'promises more than it shows': () => ({
      wait: async (size) => ({ size: size + 9 }),
      sync: async () => encodeSyncAnswer({ certificate: 'all', path: [], blocks: [] }),
    }),
    'says at once that there is nothing': () => ({ wait: async () => ({ size: 0 }) }),
    'keeps back what is new': (clock) => ({
      async wait(_, ms) {
        if (ms > 0) await new Promise<void>((go) => void clock.after(ms, go))
        return { size: 0 }
      },
    }),
  }
  for (const [what, first] of Object.entries(BAD)) {
    it(`leaves a source that ${what}`, async () => {
      const { following, tip, pass } = place(first)
      await pass(18)
      assert.deepEqual([tip.size, following.source], [3, 'second'])
      following.stop()
    })
  }
})
