/** The habits get each entry once, whether from an applied block or from a query. */
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as turn } from 'node:timers/promises'
import type { EntryView } from '../../../node/api/results.ts'
import { HabitLearner, type LearnerPorts } from '../../../node/features/alerts/habit-learner.ts'
import { Habits } from '../../../node/features/alerts/habits.ts'
import { type AppliedListener, decodeView } from '../../../node/kernel/decoded-entries.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { EVENT } from '../../ledger/fixture.ts'
import { viewOf } from './views.ts'

describe('the learner of habits', () => {
  const { signal } = new AbortController()
  let dir: string
  let log: EntryView[]
  let size: number
  let queried: number[]
  let listener: AppliedListener | undefined
  let learner: HabitLearner

  beforeEach(async () => {
    dir = mkdtempSync(join(tmpdir(), 'qat-habits-'))
    log = []
    size = 1
    queried = []
    const query = async ({ after = -1, limit }: { after?: number; limit: number }) => {
      const rest = log.filter(({ index }) => index! > after)
      const entries = rest.slice(0, limit)
      queried.push(...entries.map(({ index }) => index!))
      return { entries, next: rest.length > limit ? entries.at(-1)!.index : undefined }
    }
    learner = new HabitLearner({
      dir,
      clock: systemClock,
      logger: { warn: (facts: unknown) => assert.fail(JSON.stringify(facts)) },
      reader: { query, view: () => ({ status: { size } }) },
      onApplied(added: AppliedListener) {
        listener = added
        return () => {
          listener = undefined
        }
      },
    } as unknown as LearnerPorts)
    await learner.learn(signal)
  })

  afterEach(() => rmSync(dir, { recursive: true }))

  function apply(count: number): void {
    const firstIndex = size
    const views = Array.from({ length: count }, (_, i) => viewOf(EVENT, firstIndex + i, 'ci', 1e12))
    log.push(...views)
    size += count + 1
    listener?.({ firstIndex, size, entries: views.map(decodeView) })
  }

  /** Each entry counts as an event, so one that is missing or repeated shows. */
  async function assertLearnt(): Promise<void> {
    while (!learner.covering(size)) await turn()
    const expected = new Habits()
    for (const view of log) expected.add(decodeView(view))
    assert.deepEqual(learner.covering(size)!.save(), expected.save())
  }

  it('takes applied blocks without a query', async () => {
    for (const count of [3, 0, 40]) apply(count)
    await assertLearnt()
    assert.deepEqual(queried, [])
  })

  it('queries what it has missed in a pause, and counts a block that is applied meanwhile once', async () => {
    learner.pause()
    apply(40)
    const learning = learner.learn(signal)
    apply(5)
    await learning
    assert.equal(queried.length, 45)
    apply(2)
    await assertLearnt()
    assert.equal(queried.length, 45)
  })

  it('keeps few blocks, and skips none of the others', async () => {
    for (let i = 0; i < 9; i++) apply(2)
    while (!learner.covering(size)) await Promise.all([learner.learn(signal), turn()])
    await assertLearnt()
    assert.equal(queried.length, 16)
  })
})
