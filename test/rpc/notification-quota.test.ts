/**
 * The quota for notifications: it closes sockets that exceed their share and leaves other subscribers and reads alone.
 */
import assert from 'node:assert/strict'
import { RPC_LIMITS } from '../../node/rpc/limits.ts'
import { NotificationQuota } from '../../node/rpc/notification-quota.ts'
import { until } from '../support/cluster.ts'
import { BLOCK, call, HASH, type Harness, startServer, TOKEN } from './fake-service.ts'

const SUBSCRIBE = '{"jsonrpc":"2.0","id":1,"method":"subscribe","params":{"topics":["blocks"]}}'
/** About 13 kB. */
const EVENT = { topic: 'blocks', block: { ...BLOCK, entries: new Array<string>(200).fill(HASH) } } as const

/** Opens Node's WebSocket, with a token if given, and subscribes `times` times. */
async function subscriber(url: string, times: number, token?: string) {
  const options = token === undefined ? {} : { headers: { authorization: `Bearer ${token}` } }
  const socket = new WebSocket(`${url.replace('http', 'ws')}/ws`, options as never)
  let told = 0
  let subscribed = 0
  let closed: number | undefined
  socket.addEventListener('message', ({ data }) => (String(data).includes('"event"') ? told++ : subscribed++))
  socket.addEventListener('close', ({ code }) => {
    closed = code
  })
  await new Promise((resolve) => socket.addEventListener('open', resolve))
  for (let i = 0; i < times; i++) socket.send(SUBSCRIBE)
  await until(() => subscribed >= times)
  return { told: () => told, closed: () => closed, close: () => socket.close() }
}

describe('the notification quota', () => {
  function setUp() {
    let now = 0
    const quota = new NotificationQuota(
      { bytesPerSecond: 1_000_000, windowMs: 1_000 },
      { elapsed: () => now },
    )
    const charge = (name: string, known: boolean, bytes: number) => quota.charge({ name, known }, bytes)
    const to = (ms: number) => {
      now = ms
    }
    return { charge, to }
  }

  it('limits the rate of a single caller, and does not count refused notifications', () => {
    const { charge, to } = setUp()
    let told = 0
    const greed = () => {
      for (let i = 0; i < 1_000; i++) if (charge('ci', true, 9_744) === 'fine') told += 10_000
    }
    for (let ms = 0; ms < 20_000; ms += 10) {
      to(ms)
      greed()
    }
    assert.ok(told > 20_000_000 && told < 22_500_000, `${told}`)
    to(21_000)
    assert.equal(charge('ci', true, 300_000), 'fine')
  })

  it('refuses only callers that exceed their share', () => {
    const { charge, to } = setUp()
    for (let ms = 0; ms < 5_000; ms += 10) {
      to(ms)
      while (charge('greedy', true, 100_000) === 'fine');
      for (const name of ['a', 'b', 'c']) assert.equal(charge(name, true, 2_000), 'fine', `${name} at ${ms}`)
    }
  })

  it('keeps the accounts of known and unknown callers apart', () => {
    const { charge } = setUp()
    while (charge('greedy', true, 100_000) === 'fine');
    assert.equal(charge('10.0.0.1', false, 900_000), 'fine')
    while (charge('10.0.0.1', false, 100_000) === 'fine');
    assert.equal(charge('quiet', true, 100_000), 'fine')
  })

  it('holds the limit for any number of callers', () => {
    const { charge } = setUp()
    let told = 0
    while (charge('first', false, 9_744) === 'fine') told += 10_000
    for (let i = 0; i < 250; i++) while (charge(`10.0.0.${i}`, false, 744) === 'fine') told += 1_000
    assert.ok(told < 8_000_000, `${told}`)
  })
})

describe('a subscriber that exceeds its share', () => {
  let server: Harness
  afterEach(() => server.close())

  for (const [who, token] of [
    ['with a token', TOKEN],
    ['without a token', undefined],
  ] as const) {
    it(`is closed (${who}), while other subscribers stay and reads are served`, async () => {
      const load = { ...RPC_LIMITS.load, costPerSecond: 1_000_000, costBurst: 100_000 }
      const notifications = { bytesPerSecond: 1_000_000, windowMs: 1_000 }
      server = await startServer({}, { limits: { load, notifications } })
      const greedy = await Promise.all(Array.from({ length: 4 }, () => subscriber(server.url, 16, token)))
      const honest = await subscriber(server.url, 1, token === undefined ? TOKEN : undefined)
      const events = 20
      for (let i = 0; i < events; i++) server.service.emit(EVENT)
      for (let i = 0; i < 4; i++) assert.ok((await call(server.url, 'block.get', { height: 1 })).result)
      await until(() => honest.told() === events)
      await until(() => greedy.filter((one) => one.closed() === 1013).length >= 3)
      assert.equal(honest.closed(), undefined)
      for (const one of [honest, ...greedy]) one.close()
    })
  }
})
