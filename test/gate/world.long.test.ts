/** Gates, reports and pages against a simulated world that knows the truth. `npm run sim:releases` plays more seeds. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { ReleaseFacts } from '../../node/capture/release-facts.ts'
import type { RecordedEvent } from '../../node/history/recorded-event.ts'
import { generate } from './world/generate.ts'
import { FORGE_NAMES, type History } from './world/history.ts'
import { type Played, play } from './world/play.ts'
import { REGRESSIONS } from './world/regressions.ts'
import type { Step } from './world/repository.ts'
import { describeShrunk, shrink } from './world/shrink.ts'

const SEEDS_OF_A_FORGE = 50
const DISORDERS = 60

const seeds = (count: number) => Array.from({ length: count }, (_, seed) => seed)

async function assertRight(history: History): Promise<Played> {
  const played = await play(history)
  const [fault] = played.faults
  if (fault) assert.fail(describeShrunk(await shrink(history, fault)))
  return played
}

describe('the simulated world', function () {
  this.timeout(900_000)

  it('takes its truth from no code of the product', () => {
    for (const name of ['history', 'repository', 'truth']) {
      const text = readFileSync(new URL(`world/${name}.ts`, import.meta.url), 'utf8')
      assert.doesNotMatch(text, /from '(?!node:|\.\/(?:history|repository)\.ts)/)
    }
  })

  for (const [i, forge] of FORGE_NAMES.entries()) {
    it(`gets the true answers on ${forge}, also with delayed and repeated deliveries`, async () => {
      const all: Played[] = []
      for (const seed of seeds(SEEDS_OF_A_FORGE)) {
        const history = generate(seed * FORGE_NAMES.length + i, forge)
        all.push(await assertRight(history))
        await assertRight({ ...history, disorder: seed })
      }
      const totals = Map.groupBy(
        all.flatMap(({ truths }) => Object.entries(truths)),
        ([question]) => question,
      )
      assert.equal(totals.size, 7)
      for (const [question, counts] of totals) {
        const [allowed, forbidden, open] = ['allowed', 'forbidden', 'open'].map((truth) =>
          counts.reduce((sum, [, each]) => sum + each[truth], 0),
        )
        assert.ok(
          allowed > 0 && forbidden > 0 && open < (allowed + forbidden) / 4,
          `${question}: ${[allowed, forbidden, open]}`,
        )
      }
    })
  }

  for (const [name, history] of Object.entries(REGRESSIONS)) {
    it(`gets the true answers if ${name}`, async () => {
      for (const disorder of [undefined, ...seeds(DISORDERS)]) await assertRight({ ...history, disorder })
    })
  }

  const without = (name: keyof ReleaseFacts, member?: string) => (event: RecordedEvent) => {
    const fact = member && event.facts?.[name] && { ...(event.facts[name] as object), [member]: undefined }
    return { ...event, facts: { ...event.facts, [name]: fact } }
  }
  const BLINDED = {
    'marks of strangers': ['wrong pass', 'github', without('nonMembers')],
    'marks of bots': ['wrong pass', 'gitlab', without('bots')],
    'the person behind an agent': ['wrong pass', 'github', without('request', 'authors')],
    'base branches': ['wrong pass', 'azure', without('request', 'base')],
    'earlier tips': ['wrong pass', 'gitea', without('push', 'before')],
    'own times': ['wrong pass', 'bitbucket-cloud', without('statedMs')],
    'exit codes': ['wrong pass', 'gitlab', without('run', 'command')],
    'the digests that scans examine': ['wrong pass', 'gitea', without('examined')],
    'the sources of artifacts': ['wrong refusal', 'gitea', without('builtFrom')],
    'updates of branches': ['wrong refusal', 'github', without('push', 'mergedBranch')],
    'classes of environments': ['wrong refusal', 'gitlab', without('environment', 'class')],
  } as const
  for (const [what, [kind, forge, distort]] of Object.entries(BLINDED)) {
    it(`finds a ${kind} by a product that ignores ${what}`, async () => {
      for (const seed of seeds(300)) {
        const history = generate(seed, forge)
        if (!(await play(history, { distort })).faults.some((fault) => fault.kind === kind)) continue
        await assertRight(history)
        return
      }
      assert.fail('It finds none.')
    })
  }

  it('passes wrongly only if a delivery is lost that docs/guides/evidence.md names', async () => {
    const isNamed = (step: Step) =>
      ['push', 'opened', 'synchronized', 'retargeted', 'merged', 'deployed'].includes(step.is) ||
      (step.is === 'reviewed' && ['rejected', 'withdrawn'].includes(step.review.state)) ||
      (step.is === 'tested' && step.test.result !== 'green') ||
      (step.is === 'scanned' && !step.scan.isClean)
    let harmless = 0
    for (const seed of seeds(6)) {
      const history = generate(seed)
      for (const [lost, step] of (await play(history)).sent.entries()) {
        if (isNamed(step)) continue
        assert.deepEqual(
          (await play({ ...history, lost })).faults,
          [],
          `Seed ${seed} without ${step.is} ${lost}`,
        )
        harmless++
      }
    }
    assert.ok(harmless > 50)
  })
})
