/** Tests the tools of the benches: loops, percentiles, the client, and the page of results. */
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { changesOf } from '../../scripts/bench/against.ts'
import { besideAims } from '../../scripts/bench/aims.ts'
import { measureEtcd, measureHypercoreHere } from '../../scripts/bench/beside.ts'
import { outcomeOf } from '../../scripts/bench/cluster.ts'
import { percentile, spread } from '../../scripts/bench/figures.ts'
import { loadHypercore } from '../../scripts/bench/hypercore.ts'
import { bodyOf, LeanConnection, LeanPool, preparePost } from '../../scripts/bench/lean-http.ts'
import { closedLoop, type Outcome, openLoop } from '../../scripts/bench/load.ts'
import { cpuMsOf } from '../../scripts/bench/machine.ts'
import { metricIn } from '../../scripts/bench/meters.ts'
import { readOptions } from '../../scripts/bench/options.ts'
import { markdownTable, page, type Result, writeResult } from '../../scripts/bench/result.ts'
import { summaryOf } from '../../scripts/bench/rounds.ts'
import { fits } from '../../scripts/bench/workload.ts'
import { OptionsError } from '../../scripts/support/command-line.ts'

const silent = { update: () => {}, done: () => {} }

describe('the percentiles of a bench', () => {
  it('are measured values', () => {
    const { count, p50, p99, max } = spread(Array.from({ length: 1_000 }, (_, i) => 1_000 - i))
    assert.deepEqual({ count, p50, p99, max }, { count: 1_000, p50: 501, p99: 991, max: 1_000 })
    assert.equal(percentile([7], 0.99), 7)
    assert.ok(Number.isNaN(percentile([], 0.5)))
  })
})

describe('the rounds of a bench', () => {
  it('give the median of the ratios within each round, with its range', () => {
    const rounds = [
      { groupedPerS: 3_000, cometbftPerS: 1_000 },
      { groupedPerS: 4_000, cometbftPerS: 4_000 },
      { groupedPerS: 2_500, cometbftPerS: 2_000 },
    ].map((figures) => ({ figures: { ...figures, ...besideAims(figures).figures } }))
    const { figures, ranges } = summaryOf(rounds)
    const [row] = besideAims(figures, ranges).tables![0]!.rows
    assert.deepEqual(row!.slice(1), [3_000, 2_000, 1.25, '1 to 3', '≥ 1.2', null])
  })

  it('do not take the higher of two values as their median', () => {
    assert.equal(summaryOf([{ figures: { perS: 1 } }, { figures: { perS: 3 } }]).figures.perS, 2)
  })

  it('keep a failure, a peak and a figure that only one round has', () => {
    const first = { groupedFailed: 2, rssMaxMiB: 900, defaultPerS: 5 }
    const later = { figures: { groupedFailed: 0, rssMaxMiB: 100, defaultPerS: null } }
    assert.deepEqual(summaryOf([{ figures: first }, later, later]), {
      figures: first,
      ranges: {},
      tables: [],
    })
  })

  it('have a p99 only if they have 1,000 calls together', () => {
    const calls = (count: number, ms: number) => ({
      figures: {},
      latenciesMs: { final: Array(count).fill(ms) },
    })
    assert.deepEqual(summaryOf([calls(20, 90), calls(980, 5)]).figures, { finalP99Ms: 90, finalCalls: 1_000 })
    assert.ok(Number.isNaN(summaryOf([calls(20, 90), calls(979, 5)]).figures.finalP99Ms))
  })
})

describe('a closed loop', () => {
  it('goes on after its time until it has enough calls', async () => {
    const send = () => sleep<Outcome>(2, 'done')
    const { latencyMs } = await closedLoop({
      clients: 1,
      calls: 1_000,
      rampSeconds: 0,
      seconds: 0,
      callsMin: 50,
      send,
    })
    assert.ok(latencyMs.count >= 50 && latencyMs.count < 1_000, `${latencyMs.count} calls`)
  })

  it('keeps every client busy with one call, and ends after the last call', async () => {
    let underWay = 0
    let most = 0
    const send = async (): Promise<Outcome> => {
      most = Math.max(most, ++underWay)
      await sleep(2)
      underWay--
      return 'done'
    }
    const result = await closedLoop({ clients: 4, calls: 40, rampSeconds: 0, seconds: 60, send })
    assert.deepEqual([most, result.total], [4, 40])
    assert.ok(result.seconds < 10, 'the measured time ends when there is nothing more to send')
  })

  it('counts only calls within the measured time, between the readings of the counters', async () => {
    const steps: string[] = []
    const meter = { begin: async () => void steps.push('begin'), end: async () => void steps.push('end') }
    const send = async (): Promise<Outcome> => {
      await sleep(5)
      return 'done'
    }
    const calls = Number.POSITIVE_INFINITY
    const result = await closedLoop({ clients: 1, calls, rampSeconds: 0.1, seconds: 0.1, send, meter })
    assert.deepEqual(steps, ['begin', 'end'])
    assert.ok(result.done < result.total, `${result.done} of ${result.total}`)
    assert.ok(Math.abs(result.perS - result.done / result.seconds) < 1e-9)
  })

  it('tells refusals with a retry time from failures', async () => {
    const outcomes: Outcome[] = ['done', 'later', { failed: 'no' }]
    const send = async (number: number): Promise<Outcome> => {
      const outcome = outcomes[number % 4]
      if (outcome === undefined) throw new Error('gone')
      return outcome
    }
    const { total, later, failed, why } = await closedLoop({
      clients: 1,
      calls: 8,
      rampSeconds: 0,
      seconds: 60,
      send,
    })
    assert.deepEqual([total, later, failed], [2, 2, 4])
    assert.deepEqual(why, new Map([['no', 2]]).set('gone', 2))
  })
})

describe('an open loop', () => {
  it('sends at its rate regardless of the answers, and counts a stall for every call that was due in it', async () => {
    // A server that stalls for the first 200 ms and then answers at once.
    let openMs: number | undefined
    const send = async (): Promise<Outcome> => {
      openMs ??= performance.now() + 200
      await sleep(Math.max(0, openMs - performance.now()))
      return 'done'
    }
    const { total, latencyMs } = await openLoop({ perS: 200, calls: 60, rampSeconds: 0, send })
    assert.equal(total, 60)
    assert.ok(latencyMs.p50 > 20, `half of the calls were due in the stall: p50 ${latencyMs.p50} ms`)
    assert.ok(latencyMs.max >= 190)
  })

  it('counts latency from when a call was due, even if a busy client sent it late', async () => {
    let first = true
    const send = async (): Promise<Outcome> => {
      const untilMs = performance.now() + 100
      if (first) while (performance.now() < untilMs);
      first = false
      return 'done'
    }
    const { latencyMs, clientLateMs } = await openLoop({ perS: 1_000, calls: 50, rampSeconds: 0, send })
    assert.ok(latencyMs.p50 > 50, `p50 ${latencyMs.p50} ms`)
    assert.ok(clientLateMs > 50)
  })

  it('waits for answers that arrive after the last call was sent', async () => {
    const send = async (): Promise<Outcome> => {
      await sleep(100)
      return 'done'
    }
    const { total, latencyMs } = await openLoop({ perS: 1_000, calls: 10, rampSeconds: 0, send })
    assert.deepEqual([total, latencyMs.count], [10, 10])
  })
})

describe('the client of the benches', () => {
  let server: Server
  let url: string
  const seen: string[] = []
  before(async () => {
    server = createServer((request, response) => {
      let body = ''
      request.on('data', (chunk) => {
        body += chunk
      })
      request.on('end', () => {
        seen.push(`${request.method} ${request.url} ${body}`)
        if (body === '"close"') request.socket.destroy()
        else response.end(`answer to ${body}`)
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  })
  after(() => {
    server.closeAllConnections()
    server.close()
  })

  it('makes its calls in sequence over one connection', async () => {
    const connection = new LeanConnection(url)
    assert.equal(await connection.call(preparePost('/rpc', '"ä"')), 'answer to "ä"')
    assert.equal(await connection.call(preparePost('/rpc', '2')), 'answer to 2')
    assert.deepEqual(seen.splice(0), ['POST /rpc "ä"', 'POST /rpc 2'])
    connection.close()
  })

  it('fails a call if the connection closes, and reconnects for the next one', async () => {
    const connection = new LeanConnection(url)
    await assert.rejects(connection.call(preparePost('/', '"close"')))
    assert.equal(await connection.call(preparePost('/', '3')), 'answer to 3')
    connection.close()
  })

  it('queues calls while all connections are busy', async () => {
    const pool = new LeanPool([url], 2)
    const calls = Array.from({ length: 20 }, (_, i) => pool.call(preparePost('/', `${i}`)))
    assert.deepEqual(
      await Promise.all(calls),
      calls.map((_, i) => `answer to ${i}`),
    )
    pool.close()
  })

  it('reads an answer that arrives in pieces', () => {
    const whole = Buffer.from('HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello')
    for (let cut = 0; cut < whole.length; cut++) assert.equal(bodyOf(whole.subarray(0, cut)), undefined)
    assert.equal(bodyOf(whole), 'hello')
    assert.ok(bodyOf(Buffer.from('HTTP/1.1 200 OK\r\n\r\n')) instanceof Error)
  })

  it('counts only a refusal with a retry time as back-pressure', () => {
    assert.equal(outcomeOf('{"result":{"id":"a","status":"final"}}'), 'done')
    assert.equal(outcomeOf('{"error":{"message":"full","data":{"retryAfterMs":9}}}'), 'later')
    assert.deepEqual(outcomeOf('{"error":{"message":"bad","data":{}}}'), { failed: 'bad' })
    assert.deepEqual(outcomeOf('{"result":{"id":"a","status":"pending"}}'), { failed: 'stayed pending' })
  })
})

describe('other software in the bench', () => {
  it('is skipped if it is not installed', async () => {
    const path = process.env.PATH
    process.env.PATH = ''
    try {
      const { figures, tables } = await measureEtcd(
        { line: silent, dir: tmpdir(), port: 0, seconds: 1, onClose: () => {} },
        4,
      )
      assert.equal(figures.etcdPutsPerS, null)
      assert.equal(figures.etcdP50Ms, null)
      assert.equal(tables, undefined)
    } finally {
      process.env.PATH = path
    }
    assert.equal(await loadHypercore('a-package-that-nobody-has'), undefined)
    const { figures } = await measureHypercoreHere(silent, tmpdir(), 1, 'a-package-that-nobody-has')
    assert.deepEqual(figures, { hypercoreAppendsPerS: null })
  })
})

describe('the workloads', () => {
  it('include only those that fit into an entry', async () => {
    assert.equal(await fits({ events: 32, dataBytes: 1_024 }), true)
    assert.equal(await fits({ events: 64, dataBytes: 1_024 }), false)
  })
})

describe('the command line of the bench', () => {
  it('accepts parts by name', () => {
    assert.deepEqual([...readOptions(['--only', 'limits,closed']).parts], ['limits', 'closed'])
    assert.equal(readOptions([]).parts.size, 18)
    assert.deepEqual([readOptions([]).nodes, readOptions(['--nodes', '7']).nodes], [4, 7])
    for (const wrong of [
      ['--only', 'all'],
      ['--clients', '0'],
      ['--clients', 'x'],
      ['--nodes', '0'],
      ['--rounds', '0'],
      ['--seconds', '0'],
      ['--fast'],
    ]) {
      assert.throws(() => readOptions(wrong), OptionsError)
    }
  })
})

describe('a comparison with an earlier version', () => {
  it('gives each version the same task', () => {
    const { against } = readOptions(['--quick', '--only=one', '--against', 'v1', '--json', '--out', 'x'])
    assert.deepEqual(against, {
      ref: 'v1',
      args: ['--quick', '--only=one', '--clients=256', '--nodes=4', '--port=18480'],
    })
    assert.deepEqual(readOptions(against.args).against, undefined)
  })

  it('compares runs that follow each other, since the machine changes', () => {
    const pairs = [
      { before: { perS: 100, cpu: 'a', old: 1, zero: 0 }, now: { perS: 110, cpu: 'a', zero: 0, more: 1 } },
      { before: { perS: 10, nodes: 4 }, now: { perS: 12, nodes: 4 } },
      { before: { perS: 50 }, now: { perS: 50 } },
    ]
    assert.deepEqual(changesOf(pairs), [{ name: 'perS', before: 50, now: 50, ratio: 1.1, from: 1, to: 1.2 }])
  })
})

describe('a result', () => {
  const result: Result = {
    name: 'bench',
    command: 'npm run bench',
    date: '2026-01-31T12:00:00.000Z',
    machine: { cpu: 'a CPU', cores: 2, memoryGiB: 24, system: 'linux 6', fileSystem: 'ext4' },
    versions: { node: '24.0.0', etcd: '3.4.23' },
    figures: { perS: 12_345.678, etcdPutsPerS: null },
    tables: [{ title: 'By node', columns: ['node', 'ms'], rows: [['alpha', 0.25]], note: 'A note.' }],
  }

  it('is printed as a table', () => {
    const text = markdownTable({
      title: 'T',
      columns: ['a', 'wide'],
      rows: [
        ['x', null],
        [1_000_000, 0.5],
      ],
    })
    assert.equal(
      text,
      [
        '### T',
        '',
        '| a         | wide |',
        '| --------- | ---- |',
        '| x         | -    |',
        '| 1,000,000 | 0.5  |',
      ].join('\n'),
    )
  })

  it('names the machine, the date and the versions', () => {
    const text = page([result])
    for (const part of [
      '`npm run bench`',
      '2026-01-31',
      'a CPU, 2 cores',
      'etcd 3.4.23',
      '12,345.678',
      'A note.',
    ]) {
      assert.ok(text.includes(part), part)
    }
  })

  it('is on one page with earlier results', async () => {
    const dir = await mkdtemp(join(tmpdir(), 'qat-test-'))
    try {
      await writeResult(dir, { ...result, name: 'bench-growth', command: 'npm run bench:growth' })
      await writeResult(dir, result)
      assert.deepEqual(JSON.parse(await readFile(join(dir, 'bench.json'), 'utf8')), result)
      const text = await readFile(join(dir, 'README.md'), 'utf8')
      assert.ok(text.indexOf('`npm run bench`') < text.indexOf('`npm run bench:growth`'))
    } finally {
      await rm(dir, { recursive: true })
    }
  })
})

describe('the aims', () => {
  it('get a ratio where both sides were measured', () => {
    const { figures, tables } = besideAims({
      entriesPerS: 900,
      cometbftPerS: 3_600,
      tesseraPerS: null,
      idleRssMiB: 70,
    })
    assert.deepEqual(figures, { entriesToCometbft: 0.25 })
    assert.deepEqual(
      tables?.[0]?.rows.map((row) => row.slice(1)),
      [
        [900, 3_600, 0.25, null, '≥ 1', '≥ 0.6'],
        [null, null, 70, null, '≤ 60', '≤ 130'],
      ],
    )
  })

  it('have no table if the run measured none of them', () => {
    assert.deepEqual(besideAims({ finalP99Ms: 9, idleRssMiB: Number.NaN }), { figures: {}, tables: [] })
  })
})

describe('the processor time of a process', () => {
  it('is what the process itself reports', async function () {
    if (process.platform !== 'linux') this.skip()
    const ownMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1_000
    const [before, read, after] = [ownMs(), await cpuMsOf(process.pid), ownMs()]
    assert.ok(read! > before - 50 && read! < after + 50, `${before} ${read} ${after}`)
  })
})

describe('the metrics of a node', () => {
  it('are found by name', () => {
    const text = '# HELP qat_sent Sent\nqat_sent_total{node="a"} 1\nqat_sent{node="a",ledger="b"} 4.5\n'
    assert.equal(metricIn(text, 'sent'), 4.5)
    assert.ok(Number.isNaN(metricIn(text, 'received')))
  })
})
