/** The queue of a spool on a real disk: many writers at once, damaged files, and senders that remove what was sent. */
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, readdir, readFile, rm, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Queue } from '../../node/spool/queue.ts'
import { decodeRecord, encodeRecord, eventsIn } from '../../node/spool/record.ts'
import { parseExactJson } from '../../src/exact-json.ts'
import type { JsonObject } from '../../src/json.ts'
import { chainEvents, checkChain, type Link, placeOf } from '../../src/ledger/spool-chain.ts'

const ID = '5'.repeat(32)
const TIME = '2026-01-31T12:00:00.000Z'
const eventOf = (id: string, more: JsonObject = {}): JsonObject => {
  return { specversion: '1.0', id, source: '//ci', type: 't', subject: 's', ...more }
}

describe('the queue of a spool', () => {
  let dir: string
  beforeEach(async () => {
    dir = await mkdtemp(join(tmpdir(), 'qat-queue-'))
  })
  afterEach(() => rm(dir, { recursive: true, force: true }))

  const append = (queue: Queue, ...events: JsonObject[]) =>
    queue.append(async (last: Link) => {
      const chained = chainEvents(events, ID, last, TIME)
      return { last: chained.last, waiting: { events: chained.events } }
    })
  const allIn = async (queue: Queue) => {
    const found: JsonObject[] = []
    for (const number of (await queue.list()).files) {
      const record = await queue.read(number)
      if (record !== 'damaged' && record?.waiting) found.push(...eventsIn(record.waiting))
    }
    return found
  }

  it('gives 50 writers at once one number each, and chains all events', async () => {
    const writers = Array.from({ length: 50 }, (_, i) =>
      append(new Queue(dir), eventOf(`${i}`), eventOf(`${i}b`)),
    )
    const numbers = await Promise.all(writers)
    assert.deepEqual(
      numbers.sort((a, b) => a - b),
      Array.from({ length: 50 }, (_, i) => 2 * i + 1),
    )
    const places = (await allIn(new Queue(dir))).map((event) => placeOf(event)!)
    assert.equal(places.length, 100)
    assert.deepEqual(checkChain(places), { missing: [], broken: [] })
    const others = (await readdir(dir, { recursive: true })).filter((name) => !name.endsWith('.json'))
    assert.deepEqual(others, ['turns'])
  })

  it('serves writers in the order in which they came, so that none waits for long', async () => {
    const numbers: Promise<number>[] = []
    const turns = () => readdir(join(dir, 'turns')).catch((): string[] => [])
    for (let i = 0; i < 20; i++) {
      const before = await turns()
      let isDone = false
      numbers.push(append(new Queue(dir), eventOf(`${i}`)).finally(() => (isDone = true)))
      while (!isDone && (await turns()).every((turn) => before.includes(turn))) await sleep(1)
      await sleep(2)
    }
    const inOrder = Array.from({ length: 20 }, (_, i) => i + 1)
    assert.deepEqual(await Promise.all(numbers), inOrder)
  })

  it('goes on after a writer was killed while it was its turn', async () => {
    await mkdir(join(dir, 'turns'))
    // A build that is cancelled kills all steps that wait.
    for (let i = 10; i < 30; i++) await writeFile(join(dir, 'turns', `${'0'.repeat(13)}${i}.killed`), '')
    const startMs = performance.now()
    const numbers = await Promise.all([1, 2, 3].map((i) => append(new Queue(dir), eventOf(`${i}`))))
    assert.deepEqual(numbers.sort(), [1, 2, 3])
    assert.ok(performance.now() - startMs < 5_000)
  })

  it('keeps the numbers of what was refused and discarded', async () => {
    const queue = new Queue(dir)
    const number = await append(queue, eventOf('1'), eventOf('2'))
    const another = await append(queue, eventOf('3'))
    await append(queue, eventOf('4'))
    for (const each of [number, another])
      await queue.setAside(each, { code: 'not-permitted', message: 'No.' })
    await queue.discardRefused([number])
    assert.deepEqual(
      [[...(await queue.refused()).keys()], [...(await queue.discarded())]],
      [[another], [1, 2]],
    )
  })

  it('gives no number twice while a sender removes what was sent', async () => {
    const queue = new Queue(dir)
    const sent: JsonObject[] = []
    let isWriting = true
    const send = async () => {
      while (isWriting || (await allIn(queue)).length > 0) {
        for (const number of (await queue.list()).files) {
          const record = await queue.read(number)
          if (record === 'damaged' || !record?.waiting) continue
          sent.push(...eventsIn(record.waiting))
          await queue.settle(number)
        }
        await sleep(1)
      }
    }
    const write = async (writer: number) => {
      for (let i = 0; i < 10; i++) await append(new Queue(dir), eventOf(`${writer}.${i}`))
    }
    const sending = send()
    await Promise.all(Array.from({ length: 4 }, (_, i) => write(i)))
    isWriting = false
    await sending
    assert.deepEqual(
      sent.map(({ spoolnumber }) => spoolnumber),
      Array.from({ length: 40 }, (_, i) => i + 1),
    )
    assert.deepEqual(checkChain(sent.map((event) => placeOf(event)!)), { missing: [], broken: [] })
    // Only the newest file stays, without its content.
    assert.deepEqual(await readdir(dir), ['0000000040.json', 'turns'])
    assert.doesNotMatch(await readFile(join(dir, '0000000040.json'), 'utf8'), /specversion/)
  })

  it('lets a writer that was stopped for long begin again', async () => {
    const queue = new Queue(dir)
    await append(queue, eventOf('1'))
    let isFirst = true
    const number = await queue.append(async (last) => {
      if (isFirst) {
        isFirst = false
        // Meanwhile others write the same number and more, and a sender cleans up after what it takes for a dead writer.
        for (const id of ['2', '3', '4']) await append(queue, eventOf(id))
        const [draft] = (await readdir(dir)).filter((name) => name.endsWith('.draft'))
        await utimes(join(dir, draft!), 0, 0)
        await queue.settle(1, 2, 3)
        assert.deepEqual(
          (await queue.list()).files,
          [2, 3, 4],
          'its number is not removed while its draft is there',
        )
        await queue.removeOldDrafts()
        await queue.settle(1, 2, 3)
        assert.deepEqual((await queue.list()).files, [4])
      }
      const { last: newest, events } = chainEvents([eventOf('late')], ID, last, TIME)
      return { last: newest, waiting: { events } }
    })
    assert.equal(number, 5)
  })

  it('notices a file that is torn at any byte, or in which a bit has changed', async () => {
    const { events, last } = chainEvents([eventOf('1', { data: 'ü' })], ID, { number: 0 }, TIME)
    const bytes = encodeRecord({ last, time: 1, waiting: { events } })
    assert.deepEqual(decodeRecord(bytes).waiting, { events })
    for (let length = 0; length < bytes.length; length++)
      assert.throws(() => decodeRecord(bytes.slice(0, length)), { name: 'FormatError' })
    for (let i = 0; i < bytes.length; i++) {
      const changed = bytes.slice()
      changed[i]! ^= 1
      assert.throws(() => decodeRecord(changed), { name: 'FormatError' })
    }
  })

  it('reads the other files if one is damaged, and goes on behind it', async () => {
    const queue = new Queue(dir)
    for (const id of ['1', '2', '3']) await append(queue, eventOf(id))
    await writeFile(join(dir, '0000000002.json'), '{"number":2')
    assert.equal(await queue.read(2), 'damaged')
    assert.equal(await append(queue, eventOf('4')), 4)
    assert.deepEqual(
      (await allIn(queue)).map(({ id }) => id),
      ['1', '3', '4'],
    )
    await writeFile(join(dir, '0000000004.json'), '')
    await assert.rejects(append(queue, eventOf('5')), { code: 'spool-damaged' })
  })

  it('keeps the spelling of numbers, and data of any depth that an event may have', () => {
    const deep = `${'['.repeat(63)}1.10,-0,12345678901234567890${']'.repeat(63)}`
    const event = parseExactJson(`{"data":${deep}}`, 1_000)
    const { waiting } = decodeRecord(
      encodeRecord({ last: { number: 1 }, time: 1, waiting: { events: event } }),
    )
    assert.equal(JSON.stringify(waiting), `{"events":{"data":${deep}}}`)
  })
})
