/** What every source does, on the real runner. Pauses are shortened, and the test moves the clock that measures stalls. */
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { systemClock } from '../../node/platform/clock.ts'
import { SourceHealth } from '../../node/plugin/source-health.ts'
import { STUCK_MS } from '../../node/plugin/source-runner.ts'
import { scratch } from '../cli/run-qat.ts'
import { until } from '../support/cluster.ts'
import { SourceHost } from '../support/source-host.ts'
import { SUBJECTS, type Subject } from './subjects.ts'

const PATIENCE_MS = 90_000

for (const [name, start] of Object.entries(SUBJECTS)) {
  describe(`as a source, ${name}`, function () {
    this.timeout(2 * PATIENCE_MS)
    const { path } = scratch()
    const host = new SourceHost()
    const clock = {
      ...host.clock,
      after: (ms: number, fire: () => void) => systemClock.after(Math.min(ms, 200), fire),
    }
    const ports = { ...host.kernel, clock }
    let subject: Subject | undefined
    let stop = async () => {}
    let made = 0

    const run = () => {
      const ending = new AbortController()
      const running = subject!.run(ending.signal)
      stop = async () => {
        ending.abort()
        await running
      }
    }
    const metric = async (name: string) => (await ports.meters.values(name))[name]![0]?.value ?? 0
    const statuses = () => SourceHealth.of(ports).statuses()
    const isUnreadable = ({ type }) => type.endsWith('.unreadable')
    const deliver = async (...middle: string[]) => {
      await subject!.deliver!([subject!.good!(made++), ...middle, subject!.good!(made++)])
      await until(
        () =>
          host.events().filter((event) => !isUnreadable(event) && !event.type.endsWith('.file')).length ===
          made,
        PATIENCE_MS,
      )
    }

    before(async function () {
      subject = await start({ host, ports, dir: path() })
      if (!subject) {
        console.log('      skipped: its server is not installed')
        return this.skip()
      }
      run()
    })
    after(async () => {
      await stop()
      await subject?.stop?.()
    })

    if (!name.includes('redelivery')) {
      it('keeps a bad record or its digest, and records its neighbours', async () => {
        await deliver(subject!.bad!)
        await until(() => host.events().some(isUnreadable), PATIENCE_MS)
        if (subject!.removeBad) {
          await until(() => statuses()[0]!.reason !== undefined, PATIENCE_MS)
          assert.deepEqual(await subject!.removeBad(), [subject!.bad])
          return until(() => statuses()[0]!.reason === undefined, PATIENCE_MS)
        }
        const digests = host
          .events()
          .filter(isUnreadable)
          .map(({ data }) => data.sha256)
        assert.deepEqual(digests, [hash('sha256', subject!.bad!)])
      })
    }

    it('reports a stall, keeps trying, and catches up afterwards', async () => {
      await subject!.disturb()
      const before = await metric('source_failures_total')
      await until(async () => {
        await host.clock.pass(STUCK_MS)
        return (await metric('source_failures_total')) >= before + 2
      }, PATIENCE_MS)
      assert.ok((await metric('source_stalled_seconds')) >= STUCK_MS / 1_000)
      assert.match(statuses()[0]!.reason!, /\w+ \w+/)
      await subject!.mend()
      // Also an idle source must notice it.
      await until(() => statuses()[0]!.reason === undefined, PATIENCE_MS)
      assert.equal(await metric('source_stalled_seconds'), 0)
      if (subject!.deliver) await deliver()
    })

    it('stops, and goes on after a restart without recording anything twice', async () => {
      const before = host.events()
      await stop()
      assert.deepEqual(statuses(), [])
      if (!subject!.deliver) return
      await subject!.afterStop?.()
      run()
      await deliver()
      assert.deepEqual(host.events().slice(0, before.length), before)
      assert.equal(host.events().filter(isUnreadable).length, 1)
    })
  })
}
