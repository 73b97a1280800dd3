/** Tests how the bench runs other software and what it counts for it. No test needs that software, or Go. */
import assert from 'node:assert/strict'
import { existsSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { measureGoRival } from '../../scripts/bench/beside.ts'
import { COMETBFT, outcomeOf as cometOutcomeOf } from '../../scripts/bench/cometbft.ts'
import { configured } from '../../scripts/bench/cometbft-settings.ts'
import { commitRate, rateOf } from '../../scripts/bench/commit-rate.ts'
import { spread } from '../../scripts/bench/figures.ts'
import { requiredVersion } from '../../scripts/bench/go-build.ts'
import { Programs } from '../../scripts/bench/programs.ts'
import {
  bestOf,
  DEFAULTS,
  figuresOf,
  type Run,
  runSetups,
  type Site,
  tableOf,
} from '../../scripts/bench/rival.ts'
import { TESSERA, outcomeOf as tesseraOutcomeOf } from '../../scripts/bench/tessera.ts'

const site: Site = {
  line: { update: () => {}, done: () => {} },
  dir: tmpdir(),
  port: 0,
  seconds: 1,
  onClose: () => {},
}

describe('a rival in Go', () => {
  it('is left out if Go is not installed', async () => {
    const path = process.env.PATH
    process.env.PATH = ''
    try {
      const { figures, tables } = await measureGoRival(site, COMETBFT)
      assert.deepEqual([figures.cometbftPerS, figures.cometbftDefaultP50Ms, tables], [null, null, undefined])
    } finally {
      process.env.PATH = path
    }
  })

  it('has a pinned version', async () => {
    for (const { name } of [COMETBFT, TESSERA]) {
      const goMod = new URL(`../../scripts/bench/go/${name.toLowerCase()}/go.mod`, import.meta.url)
      assert.match(requiredVersion(await readFile(goMod, 'utf8')), /^\d+\.\d+\.\d+$/)
    }
  })
})

describe('the programs of a rival', () => {
  it('say why a server has ended', async () => {
    const programs = new Programs(() => {})
    programs.start('sh', ['-c', 'echo the port is taken >&2; exit 3'])
    await assert.rejects(
      programs.until('a server', async () => false),
      /sh ended with 3: the port is taken/,
    )
  })

  it('end with their children, and no more start', async () => {
    const programs = new Programs(() => {})
    // The child holds the output open, so the command cannot end before it.
    const ended = assert.rejects(programs.run('sh', ['-c', 'sleep 600 & wait']), /SIGKILL/)
    await programs.stop()
    await ended
    assert.throws(() => programs.start('sleep', ['600']), /stopped/)
  })

  it('get a second try', async () => {
    let tries = 0
    const start = async () => {
      if (++tries === 1) throw new Error('not ready')
      return async () => ({ perS: 7, latencyMs: undefined, failed: 0, why: new Map() })
    }
    const [run] = await runSetups(site, 'x', [{ name: 'a', clients: [1], start }])
    assert.deepEqual([tries, run?.perS], [2, 7])
  })

  it('leave no process and no file behind after a failure', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-test-'))
    let pid = 0
    const start = async (programs: Programs, own: string) => {
      const file = join(own, 'pid')
      programs.start('sh', ['-c', 'echo $$ > "$0.new"; mv "$0.new" "$0"; exec sleep 600', file])
      await programs.until('a server', async () => existsSync(file))
      pid = Number(await readFile(file, 'utf8'))
      return () => Promise.reject(new Error('no answer'))
    }
    try {
      await assert.rejects(
        runSetups({ ...site, dir }, 'x', [{ name: 'a', clients: [1], start }]),
        /no answer/,
      )
      assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' })
      assert.deepEqual(await readdir(dir), [])
    } finally {
      await rm(dir, { recursive: true })
    }
  })
})

describe('the figures of a rival', () => {
  const run = (setup: string, clients: number, perS: number, ms?: number): Run => ({
    setup,
    clients,
    perS,
    latencyMs: ms === undefined ? undefined : spread([ms, ms, 2 * ms]),
    failed: 0,
    why: new Map(),
  })
  const runs = [run(DEFAULTS, 1, 1, 900), run(DEFAULTS, 9, 50, 2), run('a', 1, 30, 30), run('b', 9, 80)]

  it('take the best setup for each, and latencies only from one client', () => {
    assert.deepEqual(figuresOf('x', runs), {
      xPerS: 80,
      xP50Ms: 30,
      xDefaultPerS: 50,
      xDefaultP50Ms: 900,
    })
    assert.deepEqual(bestOf(runs).latenciesMs, [30, 30, 60])
  })

  it('have no latency if the clients do not wait for the commit', () => {
    assert.deepEqual(tableOf('T', 'puts', runs).rows.at(-1), ['b', 9, 80, null, null, null, 0])
  })
})

describe('the rate of commits', () => {
  const everySecond = (...counts: number[]) => counts.map((count, i) => ({ count, ms: 1_000 * i }))

  it('counts from block to block', () => {
    assert.equal(rateOf(everySecond(7, 7, 107, 107, 207, 207, 307, 307)), 50)
  })

  it('includes the commits that follow the load, but not the last few', async () => {
    const counts = [10, 10, 50, 109, 110]
    const { perS } = await commitRate(
      async () => counts.shift()!,
      async () => ({ total: 100 }),
    )
    assert.deepEqual(counts, [110])
    assert.ok(perS > 0)
  })

  it('counts the whole time if there are fewer than two blocks', () => {
    assert.equal(rateOf(everySecond(0, 100, 100)), 50)
    assert.equal(rateOf(everySecond(5, 5)), 0)
    assert.equal(rateOf([]), 0)
  })
})

describe('the settings of CometBFT', () => {
  const toml = 'log = "info"\n[rpc]\n# laddr = "old"\nladdr = "a"\n[p2p]\nladdr = "b"\npex = true'

  it('replace the value in their own section', () => {
    assert.equal(
      configured(toml, { log: 'error', 'p2p.laddr': 'c', 'p2p.pex': false }),
      'log = "error"\n[rpc]\n# laddr = "old"\nladdr = "a"\n[p2p]\nladdr = "c"\npex = false',
    )
  })

  it('must exist', () => {
    assert.throws(() => configured(toml, { 'rpc.pex': false }), /no setting rpc\.pex/)
  })
})

describe('the answers of a rival', () => {
  it('tell a commit of CometBFT from a refusal', () => {
    const of = (answer: object) => cometOutcomeOf(JSON.stringify(answer))
    assert.equal(of({ result: { code: 0 } }), 'done')
    assert.equal(of({ result: { tx_result: { code: 0 }, height: '7' } }), 'done')
    assert.equal(of({ error: { data: 'mempool is full: number of txs 5000' } }), 'later')
    assert.deepEqual(of({ error: { data: 'timed out' } }), { failed: 'timed out' })
    assert.equal(typeof of({ result: { code: 2 } }), 'object')
    assert.equal(typeof of({ result: { tx_result: { code: 0 }, height: '0' } }), 'object')
  })

  it('tell an index of Tessera from an error', () => {
    assert.equal(tesseraOutcomeOf('0'), 'done')
    assert.deepEqual(tesseraOutcomeOf('pushback'), { failed: 'pushback' })
  })
})
